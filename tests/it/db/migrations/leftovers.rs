//! The migrations that drop what only old releases used.

use judge_relay_store::db::migrations;

use super::{apply, before, migrated_until};
use crate::harness::command::run;
use crate::harness::seed::{TENANT, new_submission, request_text};

const FIRST_AFTER_0_5_0: &str = "20261230200000";
const FIRST_WITHOUT_0_5_0: &str = "20261231164541";

/// A back end's session has compiled `enqueue()` for the rows of `submissions` as they were.
#[tokio::test]
async fn an_open_session_keeps_submitting() {
    let database = migrated_until(FIRST_WITHOUT_0_5_0).await;
    let enqueue = format!("select enqueue($${}$$, 'ann', 'problem', $1, '{TENANT}')::text", request_text(2));
    let enqueue = database.client.prepare(&enqueue).await.unwrap();
    let submit = async |key: &str| database.client.query_one(&enqueue, &[&key]).await.unwrap().get::<_, String>(0);
    let first = submit("first").await;
    assert_eq!(submit("first").await, first);
    migrations::run(&database.stores.database_url).await.unwrap();
    assert_eq!(submit("first").await, first);
    submit("second").await;
    assert_eq!(database.rows("select state, lane from submissions").await, ["pending default"; 2]);
}

#[tokio::test]
async fn what_users_depend_on_stays_and_is_logged() {
    // The next migration renames the overloads of enqueue(), and adds today's.
    let database = migrated_until("20261225140200").await;
    let request = request_text(2);
    let on_old_enqueue =
        format!("create view my_submit as select enqueue($${request}$$::jsonb, 7, 'problem', 'mine', '{TENANT}')");
    database.execute(&on_old_enqueue).await;
    apply(&database.stores.database_url, before(FIRST_AFTER_0_5_0)).await.unwrap();
    let dependents = "
        create view my_solves as select user_id, earlier_unjudged from first_solves_now where scope_kind = 'all';
        create view my_lanes as select lane from lane_clocks;
        create view my_failing as select failing from controller_state;
        create view my_submissions as select * from submissions;
        alter table instances add constraint my_check check (supports_jobs);
        create index my_index on judge_attempts (is_graced)";
    database.execute(dependents).await;

    let output = run(&database, &["migrate"]);
    assert!(output.status.success(), "{output:?}");
    let log = String::from_utf8(output.stderr).unwrap();
    let warnings: Vec<&str> = log.lines().filter(|line| line.contains("is obsolete")).collect();
    let expected = [
        ("function enqueue_without_options(anycompatible,bigint,text,", "view my_submit"),
        ("table lane_clocks", "view my_lanes"),
        ("column is_graced of table judge_attempts", "index my_index"),
        ("column failing of table controller_state", "view my_failing"),
        ("column supports_jobs of table instances", "constraint my_check on table instances"),
        ("column fair_tag of table submissions", "view my_submissions"),
        ("column body_hash of table submissions", "view my_submissions"),
    ];
    assert_eq!(warnings.len(), expected.len(), "{log}");
    for (warning, (kept, dependent)) in warnings.iter().zip(expected) {
        assert!(warning.contains(kept) && warning.ends_with(dependent), "{warning}");
    }
    assert_eq!(database.row("select count(*) from pg_proc where proname = 'enqueue_without_options'").await, "1");
    assert_eq!(database.row("select to_regclass('my_index'), failing from my_failing").await, "my_index {}");
    database.execute("insert into lanes (name, weight, position) values ('mine', 1, 9)").await;
    assert_eq!(database.row("select count(*) from my_lanes where lane = 'mine'").await, "1");

    let id = database.row("table my_submit").await;
    assert_eq!(database.row("select id from my_submissions where user_id = '7'").await, id);
    database.judged(new_submission("later"), "Accepted").await;
    assert_eq!(database.rows("table my_solves").await, ["user t"]);
}
