//! The old pipeline's verdicts reach the counters through an import, and the answers to their keys stay.

use judge_relay::store::submissions::Submitted;

use super::{cutover, enqueue, judged_shadow, numbered, submit};
use crate::harness::database::TestDatabase;
use crate::import::{import_file, outcome};

#[tokio::test]
async fn shadows_and_cancelled_keys_count_once_after_an_import() {
    let database = TestDatabase::fresh().await;
    submit(&database, &numbered("1")).await;
    cutover(&database, "rollback");
    let shadow = numbered("2");
    judged_shadow(&database, &shadow, "WrongAnswer").await;
    cutover(&database, "cancel-key key-3");
    assert_eq!(database.row(&enqueue("key-4", ", external_id => '4'")).await, "shadow");

    let rows: String = (1..=4).map(|id| format!("{id},user,problem,AC,1700000000\n")).collect();
    let file = format!("id,user,problem,verdict,submitted_at\n{rows}");
    assert_eq!(outcome(&import_file(&database.stores.database_url, &file, &[])), "4 imported");

    // The imported verdicts are the old pipeline's own, so it must not be told to remove them.
    let open = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&open, "external_id\n1\n2\n").unwrap();
    let report = cutover(&database, &format!("rollback --old-open {}", open.path().display()));
    assert!(!report.to_string().contains("\"remove\""), "{report}");

    cutover(&database, "set --percent 100");
    assert_eq!(submit(&database, &numbered("2")).await, Submitted::Shadow(shadow.id));
    assert_eq!(submit(&database, &numbered("3")).await, Submitted::KeyCancelled);
    assert_eq!(database.row(&enqueue("key-4", ", external_id => '4', mode => 'live'")).await, "shadow");
    assert_eq!(database.row(&enqueue("key-4", ", external_id => '4'")).await, "shadow");
    assert_eq!(database.row("select submits, accepts from problem_stats_now where tenant = 'tenant'").await, "4 4");
}
