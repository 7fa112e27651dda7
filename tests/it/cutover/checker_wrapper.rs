//! The manual's wrappers for the checkers of HUSTOJ and QingdaoU.

use judge_relay_lab::variables::ADMIN_TOKEN;
use serde_json::json;

use crate::harness::app::TestApp;
use crate::harness::database::until;

/// Accepts two numbers whose sum is the input. It relies on QingdaoU's arguments and standard input.
const OF_QINGDAOU: &str = r#"#include <stdio.h>
int main(int argc, char **argv) {
    int sum, a, b;
    if (argc != 3 || scanf("%d", &sum) != 1) return -1;
    return fscanf(fopen(argv[2], "r"), "%d %d", &a, &b) != 2 || a + b != sum;
}
"#;

/// Accepts two numbers whose sum is the answer, which comes before the output.
const OF_HUSTOJ: &str = r#"#include <stdio.h>
int main(int argc, char **argv) {
    int sum, a, b;
    if (fscanf(fopen(argv[2], "r"), "%d", &sum) != 1) return 0;
    return fscanf(fopen(argv[3], "r"), "%d %d", &a, &b) != 2 || a + b != sum ? 4 : 0;
}
"#;

#[actix::test]
async fn they_accept_and_reject() {
    let page = std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/reference/formats.md")).unwrap();
    let blocks = page.split("```").filter(|block| block.contains("spj_main")).map(|block| block["text".len()..].trim());
    let [whole, other_last_line] = Vec::from_iter(blocks)[..] else { panic!("the page must have two wrappers") };
    let changed = format!("{}\n{other_last_line}", whole.rsplit_once('\n').unwrap().0);
    let app = TestApp::builder().judger("c,python").serve().await;
    app.until_judger_is_known().await;
    for (id, answer, checker, wrapper) in
        [("hustoj", "10\n", OF_HUSTOJ, whole), ("qingdaou", "", OF_QINGDAOU, &changed)]
    {
        let folder = tempfile::tempdir().unwrap();
        for (name, text) in [("1.in", "10\n"), ("1.out", answer), ("spj.c", checker), ("wrapper.c", wrapper)] {
            std::fs::write(folder.path().join(name), text).unwrap();
        }
        let mut upload = vec!["problems", "upload", id, folder.path().to_str().unwrap()];
        upload.extend("--layout pairs --checker wrapper.c --convention testlib".split(' '));
        let printed = app.print(&upload);
        assert!(!printed.contains("empty output"), "{printed}");
        for (source, verdict) in [("print(3, 7)", "accepted"), ("print(3, 8)", "wrong_answer")] {
            let body = json!({"problem_id": id, "user_id": "ann", "language": "python", "source": source});
            let key = format!("{id}-{verdict}");
            assert_eq!(app.post("/v1/submissions", ADMIN_TOKEN, &key, &body).await.status, 202);
            let stored = format!("select verdict from submissions where idempotency_key = '{key}'");
            until(&app.database.client, &stored, verdict).await;
        }
    }
}
