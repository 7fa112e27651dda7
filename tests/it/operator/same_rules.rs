//! The command line refuses what the API refuses.

use crate::harness::command::{json_of, run};
use crate::harness::database::TestDatabase;

const ID: &str = "01900000-0000-7000-8000-000000000000";

#[tokio::test]
async fn a_reason_for_a_quarantined_row_is_short_and_printable() {
    let database = TestDatabase::fresh().await;
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, "{}").unwrap();
    for action in [&["skip", ID][..], &["repair", ID, "--payload", file.path().to_str().unwrap()]] {
        for reason in ["", "a\tb", &"x".repeat(129)] {
            let (output, code) =
                json_of(&database, &[&["quarantine", "--json"], action, &["--reason", reason]].concat());
            assert!(
                code == 1 && output["refused"].as_str().is_some_and(|why| why.starts_with("--reason must")),
                "{output}"
            );
        }
    }
    assert_eq!(database.row("select count(*) from operator_actions").await, "0");
}

#[tokio::test]
async fn an_empty_condition_is_refused() {
    let database = TestDatabase::fresh().await;
    for command in [
        "audit --actor",
        "audit --action",
        "audit --target",
        "audit --search",
        "cutover report --problem",
        "outbox list",
        "quarantine list --problem",
        "webhooks deliveries hook --aggregate",
        "webhooks repeat hook --aggregate",
        "webhooks discard hook --aggregate",
    ] {
        let output = run(&database, &command.split(' ').chain([""]).collect::<Vec<_>>());
        let message = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.code() == Some(2) && message.contains(": must "), "{command}: {output:?}");
    }
}
