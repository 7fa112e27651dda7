//! Undoing a run of the import: all of it, or nothing.

use std::assert_matches;

use judge_relay_store::delivery::counters;
use judge_relay_store::recovery::reconciliation;
use judge_relay_store::reports::search;
use judge_relay_store::upkeep::retention::{self, Keep};
use serde_json::Value;

use super::{assert_consistent, import, import_file, live, outcome};
use crate::harness::command::{json_of, run};
use crate::harness::database::{TestDatabase, connect, until};

fn undo(database: &TestDatabase, report: &Value, options: &[&str]) -> (Value, i32) {
    json_of(database, &[&["submissions", "undo-import", "--json", report["run"].as_str().unwrap()], options].concat())
}

/// All that an import changes, once the service has caught up.
async fn contents(database: &TestDatabase) -> Vec<String> {
    counters::sum(&database.pool, counters::SUM_VERDICTS_MAX).await.unwrap();
    while search::index::step(&database.pool).await.unwrap() {}
    let tables = "submissions judge_requests imported_submissions import_runs problem_stats_now user_stats_now scope_user_stats_now \
                  first_accepts first_accepts_now first_solves_now balloons_now display_names submission_search";
    let parts: Vec<_> =
        tables.split(' ').map(|table| format!("select '{table}' || t::text collate \"C\" from {table} t")).collect();
    let mut all = database.rows(&format!("{} order by 1", parts.join(" union all "))).await;
    all.push(format!("{:?}", reconciliation::read(&database.pool).await.unwrap()));
    all
}

#[tokio::test]
async fn it_restores_the_state_before_the_run_so_that_a_corrected_file_can_follow() {
    let database = TestDatabase::fresh().await;
    database.judged(live("live", "u0"), "Accepted").await;
    database.publish_the_rest().await;
    let file = |name: &str, count: usize| {
        let row = |n: usize| {
            format!("{n},u{},{name},p,{},{},{}\n", n % 7, n % 2, ["AC", "CE", "SE"][n % 3], 1_700_000_000 - n)
        };
        format!("id,user,user_name,problem,contest,verdict,submitted_at\n{}", (0..count).map(row).collect::<String>())
    };
    let url = &database.stores.database_url;
    import_file(url, &file("Ann", 1), &[]);
    let before = contents(&database).await;
    let report = import_file(url, &file("wrong", 2_100), &[]);
    assert_eq!(outcome(&report), "2099 imported, 1 unchanged");
    let runs = json_of(&database, &["submissions", "imports", "--json"]).0;
    assert!(runs[0]["id"] == report["run"] && runs[0]["added"] == 2_099 && runs[1]["added"] == 1, "{runs}");

    crate::http::token_row(&database.pool, "token", "other", "client").await.unwrap();
    assert_eq!(undo(&database, &report, &["--tenant", "other", "--confirm"]).1, 1);
    for (options, expected_code) in [(&["--dry-run"][..], 0), (&[], 1), (&["--confirm"], 0)] {
        let (answer, code) = undo(&database, &report, options);
        assert!(answer["removed"] == 2_099 && code == expected_code, "{options:?}: {answer}");
    }
    assert_eq!(contents(&database).await, before);
    assert_consistent(&database).await;
    assert!(undo(&database, &report, &["--confirm"]).0["refused"].as_str().unwrap().contains("was undone"));
    let audit = "select outcome, details -> 'count' from operator_actions where action = 'submission.import_undo'";
    assert_eq!(database.rows(audit).await, ["done 2099"]);

    assert_eq!(outcome(&import_file(url, &file("right", 3), &["--time-zone", "UTC"])), "2 imported, 1 unchanged");
    assert_eq!(database.rows("select name from display_names order by id").await, ["Ann", "right", "right"]);
    assert_consistent(&database).await;
}

#[tokio::test]
async fn it_leaves_an_older_backlog_of_the_search_index() {
    let database = TestDatabase::fresh().await;
    let report = import(&database, "0,ann,p,,AC,1700000000\n", &[]);
    while search::index::step(&database.pool).await.unwrap() {}
    let rows: String = (1..=3_000).map(|id| format!("{id},bob,p,,AC,1700000000\n")).collect();
    import(&database, &rows, &[]);

    assert_eq!(undo(&database, &report, &["--confirm"]).0["removed"], 1);
    assert_eq!(database.row("select count(*) from submission_search where user_id = 'ann'").await, "0");
    let indexed: usize = database.row("select count(*) from submission_search").await.parse().unwrap();
    assert!(indexed < 1_500, "{indexed} submissions were indexed");
}

#[tokio::test]
async fn it_is_refused_if_a_submission_has_changed_or_expired() {
    let database = TestDatabase::fresh().await;
    let now = database.row("select now()").await;
    let row = |id: u32, verdict: &str| format!("{id},ann,p,,{verdict},{}\n", if id == 3 { "1700000000" } else { &now });
    let runs = [1, 2, 3].map(|id| import(&database, &(row(id, "AC") + &row(id + 10, "AC")), &[]));
    assert!(import(&database, &row(1, "WA"), &["--update"])["run"].is_null());
    assert!(run(&database, &["exclude", "2"]).status.success());
    let keep = Keep { history: 0, reports: 0, submissions: 30, actions: 0 };
    retention::sweep(&database.pool, &keep, 100).await.1.unwrap();
    let before = contents(&database).await;
    for (report, why) in runs.iter().zip(["\"1\" was updated", "\"2\" was rejudged or excluded", "\"3\" has expired"]) {
        let (answer, code) = undo(&database, report, &["--confirm"]);
        let refusal = answer["refused"].as_str().unwrap();
        assert!(code == 1 && refusal.contains("1 of its 2") && refusal.contains(why), "{refusal}");
    }
    assert_eq!(contents(&database).await, before);
}

#[tokio::test]
async fn it_sees_a_change_that_commits_while_it_waits() {
    let database = TestDatabase::fresh().await;
    let report = import(&database, "1,ann,p,,AC,1700000000", &[]);
    let other = connect(&database.stores.database_url).await;
    other.batch_execute("begin; update submissions set last_generation = 2").await.unwrap();
    let id = report["run"].as_str().unwrap().parse().unwrap();
    let undone = judge_relay_store::cutover::imports::undo::undo(&database.pool, "tenant", id, "ann", false);
    let commit = async {
        let waiting =
            "select count(*) from pg_stat_activity where datname = current_database() and wait_event_type = 'Lock'";
        until(&database.client, waiting, "1").await;
        other.batch_execute("commit").await.unwrap();
    };
    let (answer, ()) = tokio::join!(undone, commit);
    assert_matches!(answer, Ok(judge_relay_store::audit::Answered::Refused(_)));
}
