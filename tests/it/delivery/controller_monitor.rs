//! ControllerMonitor: each wrong setting is named, and the controller's report is shown and used.

use std::process::Command;

use actix_web::{App, HttpServer, web};
use chrono::TimeDelta;
use judge_relay::actors::PostTimedOut;
use judge_relay::actors::operator::gauge_collector::collect;
use judge_relay::actors::periodic::Periodic;
use judge_relay_base::telemetry::{Metrics, by_label};
use judge_relay_config::up::SET_BY_UP;
use judge_relay_fake_controller::{Config as Fake, Flush, When};
use judge_relay_operations::reports::status::{Facts, NoticeCode};
use judge_relay_protocol::controller::ControllerModel;
use judge_relay_protocol::flow::limit::News;
use judge_relay_protocol::judger_status::KIND;
use judge_relay_store::delivery::controller;
use judge_relay_store::operator::dead_letters::TenantScope;
use judge_relay_supervision::Progress;
use serde_json::json;
use tokio::net::TcpSocket;

use crate::harness::app::{Builder, ByHand, TestApp};
use crate::harness::database::{TestDatabase, connect, rows};
use crate::harness::engine::PATIENCE;
use crate::harness::process;
use crate::harness::seed::TENANT;
use crate::harness::wait::Wait;

const STATE: &str = "select state from controller_state";

fn with(variables: &[(&'static str, &'static str)]) -> Builder {
    TestApp::builder().variables(variables)
}

fn observed() -> Builder {
    with(&[("HENG_OBSERVER_AK", Fake::OBSERVER_ACCESS_KEY), ("HENG_OBSERVER_SK", Fake::OBSERVER_SECRET_KEY)])
}

async fn poll(relay: &TestApp<ByHand>) {
    relay.database.execute("update controller_reports set polled_at = null").await;
    relay.process.monitor.lock().await.pass().await.unwrap();
}

async fn problems(relay: &TestApp<ByHand>) -> String {
    let facts = Facts::read(&relay.database.pool, TenantScope { tenant: TENANT, include_unowned: true }, Some(999.0))
        .await
        .unwrap();
    facts.problems().iter().map(|problem| format!("{}. {}\n", problem.text, problem.advice)).collect()
}

#[actix::test]
async fn each_wrong_setting_is_named() {
    let cases: [(&[_], _); 4] = [
        (&[("HENG_AK", "typo")], "does not know the access key"),
        (&[("HENG_SK", "typo")], "HENG_SK is the secret"),
        (&[("HENG_AK", Fake::JUDGER_ACCESS_KEY), ("HENG_SK", Fake::JUDGER_SECRET_KEY)], "wrong role"),
        (&[("HENG_SIGNED_PREFIX", "/outer/")], "Set HENG_SIGNED_PREFIX=/c/v1"),
    ];
    for (variables, cause) in cases {
        let relay = &with(variables).by_hand().await;
        relay.engine().addresses.post_timed_out.tell(PostTimedOut);
        relay.rounds_until(STATE, "rejecting").await;
        let shown = problems(relay).await;
        assert!(shown.contains(cause) && !shown.contains("typo") && !shown.contains("add workers"), "{shown}");
    }
    let relay = &TestApp::builder().by_hand().await;
    relay.submit("// verdict: ac").await;
    relay.publish().await;
    relay.dispatcher_state_for(&format!("http://{}/v1", relay.fake().address())).pass().await.unwrap();
    assert!(problems(relay).await.contains("has no route /v1/judges"));
}

#[actix::test]
async fn an_accepted_job_outweighs_a_check_request_whose_answer_a_proxy_replaces() {
    for (status, state) in [(400, "rejecting"), (200, "rejecting"), (403, "rejecting"), (502, "unreachable")] {
        let relay = &mut TestApp::builder().by_hand().await;
        relay.fake().set(|s| s.create_error_page = Some(status));
        relay.engine().addresses.post_timed_out.tell(PostTimedOut);
        relay.rounds_until(STATE, state).await;
        relay.database.submit(3).await;
        relay.run_until_settled().await;
        assert_eq!(relay.database.row(STATE).await, "available");

        // Another replica's check gets the same answer.
        relay.die().await;
        let before = relay.fake().journal().counters.requests;
        relay.engine().addresses.post_timed_out.tell(PostTimedOut);
        let wait = Wait::new();
        while relay.fake().journal().counters.requests == before {
            poll(relay).await;
            wait.pause(format!("the judge has had only {before} requests")).await;
        }
        relay.database.submit(3).await;
        relay.run_until_settled().await;
        let ended_before_second_job = "select (model -> 'requests' ->> 'changed_at')::timestamptz
            < (select started_at from judge_attempts order by 1 offset 1 limit 1) from controller_state";
        assert_eq!(relay.database.row(ended_before_second_job).await, "t", "{status}");
        assert_eq!((relay.database.row(STATE).await.as_str(), relay.jobs()), ("available", 6), "{status}");
    }
}

#[actix::test]
async fn a_return_of_the_judge_blames_no_replica() {
    let app = TestApp::builder().variable("HENG_AK", "typo").in_process().await;
    let whose = TenantScope { tenant: TENANT, include_unowned: true };
    let wait = Wait::new();
    let mut facts = loop {
        let facts = Facts::read(&app.database.pool, whose, Some(0.0)).await.unwrap();
        if facts.processes.iter().flat_map(|process| &process.actors).any(|actor| actor.blocked_by.is_some()) {
            break facts;
        }
        wait.pause("the replica is not blocked".to_owned()).await;
    };
    let mut model = ControllerModel::default();
    model.requests.changed_at = Some(facts.controller.now);
    facts.controller.state = model.state();
    for (seconds, is_blamed) in [(14, false), (15, true)] {
        facts.controller.has_just_returned =
            model.has_just_returned(facts.controller.now + TimeDelta::seconds(seconds));
        assert_eq!(facts.problems().iter().any(|notice| notice.code == NoticeCode::ReplicaBlocked), is_blamed);
    }
}

#[actix::test]
async fn a_replica_checks_at_once_when_another_ends_the_outage() {
    let relay = &with(&[("HENG_AK", "typo"), ("JUDGE_RELAY_RETRY_MAX_MS", "300000")]).by_hand().await;
    relay.engine().addresses.post_timed_out.tell(PostTimedOut);
    relay.rounds_until(STATE, "rejecting").await;
    let requests_after = async |field: &str, value: &str| {
        let change = format!("update controller_state set model = jsonb_set(model, '{{requests,{field}}}', '{value}')");
        relay.database.execute(&change).await;
        while matches!(relay.process.monitor.lock().await.pass().await.unwrap(), Progress::More) {}
        relay.fake().journal().counters.requests
    };
    let in_long_outage = requests_after("probes", "9").await;
    assert!(requests_after("fault", "null").await > in_long_outage);
}

#[actix::test]
async fn a_wrong_key_gives_one_log_line_without_any_submission() {
    let service = TestApp::builder().variable("HENG_AK", "typo").log("info").serve().await;
    service.fake().wait_until(PATIENCE, |journal| journal.counters.requests >= 3).await.unwrap();
    let log = service.log();
    assert_eq!(log.lines().filter(|line| line.contains("HENG_AK")).count(), 1, "{log}");
}

#[actix::test]
async fn a_controller_that_hangs_is_unreachable_and_the_post_is_not_repeated() {
    let relay = &with(&[("JUDGE_RELAY_CONTROLLER_TIMEOUT_MS", "2000")]).by_hand().await;
    relay.fake().set(|s| s.create_delay = When::Always.with(3_600.0));
    relay.send("// verdict: ac").await;
    relay.rounds_until(STATE, "unreachable").await;
    relay.fake().set(|s| s.create_delay = When::Never.with(0.0));
    relay.rounds_until(STATE, "available").await;
    assert_eq!(relay.database.rows("select state from judge_attempts").await, ["ambiguous"]);
}

#[actix::test]
async fn a_late_check_hides_no_outage() {
    let relay = &TestApp::builder().by_hand().await;
    relay.to_controller.cut();
    relay.send("// verdict: ac").await;
    assert_eq!(relay.database.row(STATE).await, "unreachable");
    // The result of a check that passed just before the outage.
    controller::change(&relay.database.pool, |model, now| model.requests.end(now)).await.unwrap();
    relay.rounds_until(STATE, "unreachable").await;
}

#[actix::test]
async fn the_observer_key_shows_the_judgers_and_at_once_that_there_is_none() {
    let relay = &observed().by_hand().await;
    for judgers in [3, 0] {
        relay.fake().set(|s| s.judge_parallel = judgers);
        poll(relay).await;
        let metrics = Metrics::fresh();
        collect(relay.engine(), &metrics).await.unwrap();
        let capacity: f64 = by_label(&metrics.judger_capacity).iter().map(|(_, capacity)| capacity).sum();
        assert_eq!(capacity as usize, judgers);
        assert_eq!(problems(relay).await.contains("No workers are connected"), judgers == 0);
    }
    relay.fake().remove_key(Fake::OBSERVER_ACCESS_KEY);
    poll(relay).await;
    assert!(problems(relay).await.contains("does not know the access key in HENG_OBSERVER_AK"));
    assert_eq!(relay.database.row(STATE).await, "available");
}

#[actix::test]
async fn without_the_observer_key_no_judger_is_reported_after_30_seconds() {
    let relay = &TestApp::builder().by_hand().await;
    relay.fake().set(|s| s.judge_parallel = 0);
    relay.send("// verdict: ac").await;
    assert!(!problems(relay).await.contains("No workers are connected"));
    relay.database.execute("update judge_attempts set answered_at = answered_at - interval '30 s'").await;
    assert!(problems(relay).await.contains("No workers are connected"));
}

#[actix::test]
async fn a_controller_that_holds_no_job_has_lost_ours_and_that_costs_no_attempt() {
    let relay = &observed().by_hand().await;
    relay.fake().set(|s| s.judge_parallel = 0);
    poll(relay).await;
    let id = relay.send("// verdict: ac").await;
    poll(relay).await;
    relay.reconcile().await;
    assert_eq!(relay.standing(id).await, "judging 1 ∅", "it was empty only before");
    relay.fake().flush(Flush { keep_keys: true });
    poll(relay).await;
    relay.reconcile().await;
    assert_eq!(relay.standing(id).await, "pending 0 ∅");
}

#[actix::test]
async fn an_idle_service_notices_that_the_controller_refuses_connections() {
    use judge_relay::actors::delivery::controller_monitor::ControllerMonitor;
    let relay = &TestApp::builder().by_hand().await;
    let passes = ControllerMonitor::new(relay.engine().clone(), crate::harness::process::controller(relay.engine()));
    *relay.process.monitor.lock().await = passes.checking_when_idle_for(std::time::Duration::ZERO);
    relay.to_controller.cut();
    relay.rounds_until("select state from controller_state", "unreachable").await;
}

#[actix::test]
async fn advice_names_no_variable_that_up_has_set() {
    let refusing = TcpSocket::new_v4().unwrap();
    refusing.bind(([127, 0, 0, 1], 0).into()).unwrap();
    let url = format!("http://{}/c/v1", refusing.local_addr().unwrap());
    let relay = &TestApp::builder().variable("HENG_BASE_URL", &url).by_hand().await;
    relay.engine().addresses.post_timed_out.tell(PostTimedOut);
    relay.rounds_until(STATE, "unreachable").await;
    for (set_by_up, is_named) in [("DATABASE_URL,REDIS_URL", true), ("REDIS_URL,HENG_BASE_URL", false)] {
        let mut status = Command::new(env!("CARGO_BIN_EXE_judge-relay"));
        status.args(["status", "--json"]).env_clear().env("DATABASE_URL", &relay.database.stores.database_url);
        let output = status.env(SET_BY_UP, set_by_up).output().unwrap();
        let status: serde_json::Value = serde_json::from_slice(&output.stdout).unwrap();
        let notices = status["problems"].as_array().unwrap();
        let notice = notices.iter().find(|notice| notice["code"] == "controller_unreachable").unwrap();
        assert_eq!(notice["advice"].as_str().unwrap().contains("HENG_BASE_URL"), is_named, "{notice}");
    }
}

#[actix::test]
async fn an_overlong_status_is_named() {
    const BYTES_MAX: usize = 16 << 20;
    let padded = async |bytes: web::Path<usize>| {
        let status = json!({"kind": KIND, "start_id": "a"}).to_string();
        " ".repeat(*bytes - status.len()) + &status
    };
    let server = HttpServer::new(move || App::new().route("/{bytes}/judger/status", web::get().to(padded)));
    let server = server.workers(1).disable_signals().bind("127.0.0.1:0").unwrap();
    let address = server.addrs()[0];
    #[expect(clippy::disallowed_methods, reason = "the server of one test; without it the test fails")]
    actix_rt::spawn(server.run());
    let relay = with(&[]).by_hand().await;
    for (bytes, expected) in [(BYTES_MAX, None), (BYTES_MAX + 1, Some("more than 16777216 bytes"))] {
        let mut config = relay.config_towards(&format!("http://{address}/{bytes}"));
        config.controller.timeout = PATIENCE;
        let error = process::controller(&process::engine(&config.into())).judger_status().await.err();
        assert_eq!(error.is_some(), expected.is_some(), "{error:?}");
        assert!(error.unwrap_or_default().contains(expected.unwrap_or_default()));
    }
}

#[tokio::test]
async fn news_wait_for_no_lock_on_the_model() {
    let database = TestDatabase::fresh().await;
    let holder = connect(&database.stores.database_url).await;
    for (statement, is_heard) in [
        ("lock table controller_state in share mode", false),
        ("select from controller_state for update", false),
        ("select", true),
    ] {
        rows(&holder, &format!("rollback; begin; {statement}")).await;
        let model = controller::hear(&database.pool, &News::default()).await.unwrap();
        assert_eq!(model.last_heard_at.is_some(), is_heard, "{statement}");
    }
}
