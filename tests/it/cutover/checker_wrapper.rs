//! The manual's wrapper for the checkers of QingdaoU.

use judge_relay_lab::variables::ADMIN_TOKEN;
use serde_json::json;

use crate::harness::app::TestApp;
use crate::harness::database::until;

/// Accepts two numbers whose sum is the input. It relies on QingdaoU's arguments and standard input.
const CHECKER: &str = r#"#include <stdio.h>
int main(int argc, char **argv) {
    int sum, a, b;
    if (argc != 3 || scanf("%d", &sum) != 1) return -1;
    return fscanf(fopen(argv[2], "r"), "%d %d", &a, &b) != 2 || a + b != sum;
}
"#;

#[actix::test]
async fn it_accepts_and_rejects() {
    let page = std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/reference/formats.md")).unwrap();
    let wrapper = page.split("```").find(|block| block.contains("spj_main")).unwrap().trim_start_matches("text");
    let folder = tempfile::tempdir().unwrap();
    for (name, text) in [("1.in", "10\n"), ("1.out", ""), ("spj.c", CHECKER), ("wrapper.c", wrapper)] {
        std::fs::write(folder.path().join(name), text).unwrap();
    }
    let app = TestApp::builder().judger("c,python").serve().await;
    app.until_judger_is_known().await;
    let mut upload = vec!["problems", "upload", "p", folder.path().to_str().unwrap()];
    upload.extend("--layout pairs --checker wrapper.c --convention testlib".split(' '));
    app.print(&upload);
    for (source, verdict) in [("print(3, 7)", "accepted"), ("print(3, 8)", "wrong_answer")] {
        let body = json!({"problem_id": "p", "user_id": "ann", "language": "python", "source": source});
        assert_eq!(app.post("/v1/submissions", ADMIN_TOKEN, verdict, &body).await.status, 202);
        let stored = format!("select verdict from submissions where idempotency_key = '{verdict}'");
        until(&app.database.client, &stored, verdict).await;
    }
}
