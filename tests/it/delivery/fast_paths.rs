//! The fast way to write a verdict gives the same result as the general way.

use judge_relay_store::delivery::submissions::NewSubmission;

use crate::harness::database::TestDatabase;
use crate::harness::seed::{finish, new_submission};

const WRITTEN_TABLES: [&str; 9] = [
    "submissions",
    "judge_attempts",
    "results",
    "processed_events",
    "outbox_events",
    "dead_letters",
    "counter_moves",
    "accepted_submissions",
    "ledger_moves",
];
const ID_OR_TIME: &str = r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|\d{4}-\d\d-\d\dT[0-9:.+Z-]+";

/// The rows of the written tables, without the values that differ in each run.
async fn contents(database: &TestDatabase) -> Vec<String> {
    let query = |table| {
        format!(
            "select '{table}', regexp_replace((to_jsonb(t) - 'written_by' - 'stream_id')::text, '{ID_OR_TIME}', '', 'g')
             from {table} t order by 2"
        )
    };
    database.rows(&WRITTEN_TABLES.map(query).join(";")).await
}

/// Runs the steps on two databases, and compares their outcomes and rows. The second database refuses the inserts into
/// `table` for which `is_fast` holds, so the store takes the general way there.
async fn compare(table: &str, is_fast: &str, steps: impl AsyncFn(&TestDatabase) -> Vec<String>) {
    let fast = TestDatabase::fresh().await;
    let general = TestDatabase::fresh().await;
    let refuse = format!(
        "create sequence refusals;
         create function refuse() returns trigger language plpgsql as
             $$ begin raise exception 'refusal %', nextval('refusals'); end $$;
         create trigger refuse before insert on {table} when ({is_fast}) execute function refuse()"
    );
    general.execute(&refuse).await;
    let by_fast = [steps(&fast).await, contents(&fast).await].concat();
    let by_general = [steps(&general).await, contents(&general).await].concat();
    assert_eq!(general.row("select is_called from refusals").await, "t", "the fast way was not refused");
    by_fast.iter().zip(&by_general).for_each(|(fast, general)| assert_eq!(fast, general));
    assert_eq!(by_fast.len(), by_general.len());
}

#[tokio::test]
async fn both_ways_write_the_same_verdicts() {
    compare("processed_events", "current_query() not like '%on conflict%'", async |database| {
        let in_contest = NewSubmission { contest_id: Some("final".to_owned()), ..new_submission("c") };
        let ids = database.submit_all(&[new_submission("a"), new_submission("b"), in_contest]).await;
        let mut outcomes = Vec::new();
        for kinds in [["Accepted", "WrongAnswer", "CompileError"], ["WrongAnswer", "WrongAnswer", "Accepted"]] {
            let mut finishes = Vec::new();
            for (&id, kind) in ids.iter().zip(kinds) {
                if !outcomes.is_empty() {
                    database.rejudge(id).await;
                }
                finishes.push(finish(&database.accepted(id).await, kind));
            }
            outcomes.push(format!("{:?}", database.apply(&finishes).await));
        }
        outcomes
    })
    .await;
}
