//! Slow reads wait for each other, and hold up no verdict.

use std::collections::BTreeSet;

use futures_util::StreamExt;
use futures_util::future::join_all;
use futures_util::stream::FuturesUnordered;
use judge_relay_lab::variables::ADMIN_TOKEN;
use serde_json::json;

use super::{connect, until};
use crate::harness::app::{Processes, TestApp};
use crate::harness::course::{course_site, judge_echo};
use crate::harness::database::rows;
use crate::harness::process::PRODUCTION_TIMEOUTS;
use crate::harness::socket::session_of;
use crate::harness::wait::until_equal;
use crate::http::{ADMIN, api};

const BLOCKED: &str = "select count(*) from pg_stat_activity
    where datname = current_database() and application_name <> 'judge-relay engine' and wait_event_type = 'Lock'";

/// Runs `work` while readers of a locked table hold all `connections` that they can get.
async fn beside_blocked_readers(service: &TestApp<Processes>, connections: &str, work: impl Future<Output = ()>) {
    let database = connect(service.database_url()).await;
    let holder = connect(service.database_url()).await;
    rows(&holder, "begin; lock table operator_actions").await;
    let reader = async |_| {
        while service
            .try_send("GET", "/v1/admin/audit", ADMIN_TOKEN, &[], "")
            .await
            .is_ok_and(|answer| answer.status == 503)
        {}
    };
    let working = async {
        until(&database, BLOCKED, connections).await;
        work.await;
    };
    tokio::select! {
        _ = join_all((0..20).map(reader)) => panic!("the reads were not blocked"),
        () = working => {}
    }
}

#[actix::test]
async fn verdicts_runs_and_test_data_pass_slow_reads() {
    let site = course_site("python").await;
    let work = async {
        let id = judge_echo(&site, "word = input(); print(word, word)").await;
        assert_eq!(rows(&site.database.client, "select count(*) from judge_attempts").await, ["1"]);
        assert_eq!(site.read(&format!("/v1/submissions/{id}?wait=1"), "client").await["verdict"], "accepted");
        site.read("/v1/events", "client").await;
        let run = json!({"language": "python", "source": "print(1)"});
        site.act("client", "/v1/runs?wait=60", &run).await.json_with(200);
    };
    beside_blocked_readers(&site, "3", work).await;
}

#[actix::test]
async fn verdicts_pass_slow_reads_with_the_fewest_connections() {
    let service = TestApp::builder().variable("JUDGE_RELAY_DATABASE_CONNECTIONS", "7").log("info").serve().await;
    let work = async {
        let id = service.submit("one", "// verdict: ac").await;
        until(&service.database.client, "select verdict from submissions", "accepted").await;
        assert_eq!(service.get(&format!("/v1/submissions/{id}"), ADMIN_TOKEN).await.status, 200);
    };
    beside_blocked_readers(&service, "1", work).await;
}

#[actix::test]
#[ignore = "slow"]
async fn reports_take_turns_and_the_surplus_is_refused() {
    let paths = [
        "api/v1/results",
        "api/v1/results.csv",
        "results",
        "api/v1/submissions?search=ann",
        "api/v1/submissions:count",
        "submissions?q=ann",
        "submissions?format=csv",
    ];
    let scene = api().await;
    let session = scene.session(ADMIN).await;
    let holder = connect(scene.database_url()).await;
    rows(&holder, "begin; set local deadlock_timeout = '1h'; lock table submissions, submission_counts").await;

    // Two requests of a path may get a turn: the first table ends at its time limit.
    // Their filters differ, because readers of the same Results page would share one turn.
    let read = async |path: &'static str, copy: u8| {
        let sign = if path.contains('?') { '&' } else { '?' };
        (path, scene.page(&session, &format!("{path}{sign}problem_id=p{copy}")).await)
    };
    let mut answers: FuturesUnordered<_> = (0..3).flat_map(|copy| paths.map(|path| read(path, copy))).collect();
    let mut not_refused = BTreeSet::from(paths);
    let mut others = Vec::new();
    while !not_refused.is_empty() {
        let (path, answer) = answers.next().await.unwrap_or_else(|| panic!("not refused: {not_refused:?}; {others:?}"));
        if answer.status == 503 && answer.text.contains("Too many reports are waiting") {
            not_refused.remove(path);
        } else {
            others.push((path, answer));
        }
    }
    assert_eq!(scene.get("/v1/admin/audit", ADMIN).await.status, 200);

    drop(holder);
    for (path, answer) in join_all(paths.map(|path| read(path, 0))).await {
        assert_eq!(answer.status, 200, "{path}: {answer:?}");
    }
}

/// Six seconds are beyond the limit of other pages, and beyond that at which a connection counts as silent.
#[actix::test]
#[ignore = "slow"]
async fn the_page_of_results_may_take_seconds() {
    let service = TestApp::builder().variables(&[PRODUCTION_TIMEOUTS]).log("info").serve().await;
    let slow = "alter table sweeps rename to fast_sweeps;
                create view sweeps as select * from fast_sweeps
                where current_setting('application_name') <> 'judge-relay edge' or (select pg_sleep(6)) is not null";
    rows(&service.database.client, slow).await;
    let session = session_of(ADMIN_TOKEN);
    let status =
        async || service.send("GET", "/dashboard/results", ADMIN_TOKEN, &[("Cookie", &session)], "").await.status;
    until_equal("the page's status", 200, status).await;
}
