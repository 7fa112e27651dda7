//! Exercises with drivers before a real judger.

use serde_json::{Value, json};

use super::properties::{files_of, folder};
use super::verify::{problems, start};
use crate::harness::command::run_on;

const EXAMPLE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/docs/examples/largest");

#[actix::test]
#[ignore = "slow"]
async fn drivers_in_each_language() {
    let service = start("cpp,java,javascript,python").await;
    let verdicts = async |path: &str| -> Value {
        problems(&service, &["upload", "p", path, "--time-limit-ms=10000"]).await;
        let report = problems(&service, &["verify", "p"]).await;
        report["solutions"].as_array().unwrap().iter().map(|one| one["verdict"].clone()).collect()
    };
    assert_eq!(verdicts(EXAMPLE).await, json!(["accepted", "accepted", "accepted", "wrong_answer"]));
    let files = "@1.in\n2\n@1.out\n6\n@include/javascript/main.js\n\
        console.log(require('./solution').triple(+require('fs').readFileSync('/dev/stdin', 'utf8')))\n\
        @include/java/Main.java\nclass Main { public static void main(String[] a) { System.out.print(T.of(2)); } }\n\
        @submissions/accepted/1.js\nexports.triple = n => 3 * n\n\
        @submissions/accepted/2.java\npublic class T { static int of(int n) { return 3 * n; }\n\
            public static void main(String[] a) {} }\n\
        @submissions/accepted/3.java\npublic class Main { public static void main(String[] a) {} }\n\
        @submissions/accepted/4.py\n";
    let folder = folder(&files_of(files.as_bytes()));
    assert_eq!(verdicts(folder.path().to_str().unwrap()).await, json!(["accepted", "accepted", "compile_error"]));
}

#[actix::test]
async fn runs_need_permission_and_a_language() {
    let service = start("python").await;
    for (option, expected) in [
        ("--include-in-runs", "accepted"),
        ("--include-in-runs=false", "which a run could print"),
        ("--languages=cpp,java", "the problem takes: cpp, java"),
    ] {
        problems(&service, &["upload", "p", EXAMPLE, option]).await;
        let url = service.database_url().to_owned();
        let run = move || run_on(&url, &["run", &format!("{EXAMPLE}/submissions/accepted/largest.py"), "--problem=p"]);
        let output = tokio::task::spawn_blocking(run).await.unwrap();
        assert!(format!("{output:?}").contains(expected), "{output:?}");
    }
}
