//! The service before a real `judge-relay judger`: its status, its restarts, a second judger, and a refused language.

use std::net::TcpListener;
use std::sync::Arc;

use judge_relay::actors::PostTimedOut;
use judge_relay::actors::delivery::controller_monitor::ControllerMonitor;
use judge_relay::actors::periodic::Periodic;
use judge_relay_controller::Controller;
use judge_relay_fake_controller::{Config as FakeConfig, FakeController};
use judge_relay_lab::judger::PrivateJudger;
use judge_relay_operations::common::redaction::Clearance;
use judge_relay_operations::reports::status::{Facts, NoticeCode};
use judge_relay_protocol::judger_status::UNTESTED;
use judge_relay_store::delivery::submissions::NewSubmission;
use judge_relay_store::operator::dead_letters::TenantScope;

use crate::harness::app::{ByHand, TestApp};
use crate::harness::engine::with_source;
use crate::harness::problems::upload_pairs;
use crate::harness::seed::TENANT;
use crate::harness::wait::Wait;

const HAS_STATUS: &str = "select report -> 'sandboxes' -> 0 is not null from controller_reports";

fn start(options: &[&str]) -> PrivateJudger {
    PrivateJudger::start(env!("CARGO_BIN_EXE_judge-relay").into(), options, None).unwrap()
}

/// A judger whose only sandbox never answers, so that it keeps its jobs.
fn without_working_sandbox() -> (PrivateJudger, TcpListener) {
    let sandbox = TcpListener::bind("127.0.0.1:0").unwrap();
    (start(&["--sandbox", &format!("http://{}", sandbox.local_addr().unwrap())]), sandbox)
}

/// Runs the test once the service has the judger's status.
async fn before(mut judger: PrivateJudger, test: impl AsyncFnOnce(&mut TestApp<ByHand>, &mut PrivateJudger)) {
    let variables = [("HENG_BASE_URL", &*judger.base_url()), ("JUDGE_RELAY_RESERVE_MIN", "2")];
    let relay = &mut TestApp::builder().variables(&variables).by_hand().await;
    judger.until_listening().await.unwrap();
    relay.engine().addresses.post_timed_out.tell(PostTimedOut);
    relay.rounds_until(HAS_STATUS, "t").await;
    test(relay, &mut judger).await;
}

async fn poll(relay: &TestApp<ByHand>) {
    relay.process.monitor.lock().await.pass().await.unwrap();
}

async fn facts(relay: &TestApp<ByHand>) -> Facts {
    Facts::read(&relay.database.pool, TenantScope { tenant: TENANT, include_unowned: true }, Some(0.0)).await.unwrap()
}

async fn has_problem(relay: &TestApp<ByHand>, code: NoticeCode) -> bool {
    facts(relay).await.problems().iter().any(|problem| problem.code == code)
}

#[actix::test]
async fn the_jobs_of_an_earlier_start_are_sent_again_and_cost_no_attempt() {
    let (judger, _sandbox) = without_working_sandbox();
    before(judger, async |relay, judger| {
        let accepted = relay.submit("").await;
        let unanswered = relay.submit_item(NewSubmission { user_id: "another".to_owned(), ..with_source("") }).await;
        relay.rounds_until("select count(*) from judge_attempts where state = 'accepted'", "2").await;
        let ambiguous = "update judge_attempts set state = 'ambiguous', answered_at = clock_timestamp()";
        let sql = format!("{ambiguous} where submission_id = '{unanswered}'");
        relay.database.execute(&sql).await;
        poll(relay).await;
        relay.reconcile().await;
        assert_eq!(relay.standing(accepted).await, "judging 1 ∅");
        assert_eq!(
            relay.database.row("select distinct state from judge_attempts").await,
            "accepted",
            "both are listed"
        );

        judger.kill().unwrap();
        relay.database.execute(&sql).await;
        relay.rounds_until("select state from controller_state", "unreachable").await;
        judger.start_again().unwrap();
        let closed = "select count(*) from judge_attempts where close_reason = 'probe'";
        relay.rounds_until(closed, "2").await;
        relay.rounds_until("select count(*) from judge_attempts where state = 'accepted'", "2").await;
        poll(relay).await;
        relay.reconcile().await;
        assert_eq!(relay.database.row(closed).await, "2", "the new jobs are not lost");
        assert_eq!([relay.standing(accepted).await, relay.standing(unanswered).await], ["judging 1 ∅"; 2]);
        assert!(!has_problem(relay, NoticeCode::DifferentJudgers).await);
    })
    .await;
}

#[actix::test]
async fn a_failing_sandbox_is_a_problem() {
    let (judger, sandbox) = without_working_sandbox();
    before(judger, async |relay, _| {
        let is_tested = format!("select report #>> '{{sandboxes,0,fault}}' <> '{UNTESTED}' from controller_reports");
        relay.rounds_until(&is_tested, "t").await;
        assert!(has_problem(relay, NoticeCode::SandboxFailing).await && has_problem(relay, NoticeCode::NoJudger).await);
        let shown = Clearance::OwnTenant.view(facts(relay).await).controller.sandboxes.unwrap().remove(0);
        assert_eq!(shown.name, sandbox.local_addr().unwrap().to_string());
        assert_eq!(shown.fault.as_deref(), Some("the error text is in the judger's log"));
    })
    .await;
}

#[actix::test]
async fn replicas_with_different_judgers_agree_on_one() {
    let (mut second, _second_sandbox) = without_working_sandbox();
    second.until_listening().await.unwrap();
    let (judger, _sandbox) = without_working_sandbox();
    before(judger, async |relay, _| {
        let active = "select roster -> 'active' ->> 'start_id' from controller_reports";
        let first_choice = relay.database.row(active).await;
        let tls = Arc::new(judge_relay_base::tls::client_config(None).unwrap());
        let controller = Controller::new(Arc::new(relay.config_towards(&second.base_url())), tls);
        let mut other_replica = ControllerMonitor::starting(Arc::clone(relay.engine()), controller);
        let wait = Wait::new();
        while relay.database.row("select jsonb_array_length(roster -> 'standbys') from controller_reports").await != "1"
        {
            other_replica.pass().await.unwrap();
            assert_eq!(relay.database.row(active).await, first_choice);
            poll(relay).await;
            wait.pause("the second judger does not stand by").await;
        }
    })
    .await;
}

#[actix::test]
#[ignore = "slow"]
async fn a_standby_with_a_wrong_key_is_reported() {
    let (mut judger, _sandbox) = without_working_sandbox();
    let (mut standby, _standby_sandbox) = without_working_sandbox();
    standby.kill().unwrap();
    standby.set_variable("HENG_SK", "another secret");
    standby.start_again().unwrap();
    judger.until_listening().await.unwrap();
    let addresses = format!("{},{}", judger.address(), standby.address());
    let variables = [("HENG_BASE_URL", &*judger.base_url()), ("HENG_ADDRESSES", &addresses)];
    let relay = &TestApp::builder().variables(&variables).by_hand().await;
    relay.engine().addresses.post_timed_out.tell(PostTimedOut);
    let wait = Wait::new();
    while !has_problem(relay, NoticeCode::StandbyUnready).await {
        poll(relay).await;
        wait.pause("the status lacks the notice standby_unready").await;
    }
    let error = |facts: Facts| facts.controller.unready_standbys[0].error.clone();
    assert!(error(facts(relay).await).starts_with("403"));
    assert_eq!(error(Clearance::OwnTenant.view(facts(relay).await)), "the error text is in the judger's log");
}

#[actix::test]
async fn free_slots_are_filled_at_once_and_an_unknown_language_is_parked_with_the_reason() {
    before(start(&["--sandbox", "local", "--slots", "4", "--only-languages", "plaintext"]), async |relay, judger| {
        judger.until_ready().await.unwrap();
        for _ in 0..9 {
            relay.submit("int main() {}").await;
        }
        // A dispatcher's first pass tells the poller of the slots.
        let dispatcher = relay.process.fresh_dispatcher_state();
        poll(relay).await;
        assert_eq!(dispatcher.pass().await.unwrap(), 0);
        relay.publish().await;
        poll(relay).await;
        assert_eq!(dispatcher.pass().await.unwrap(), 5, "four slots and the user's next job");

        relay.rounds_until("select count(*) from submissions where state = 'parked' and attempts_used = 1", "9").await;
        let reasons = relay.database.rows("select distinct cause_class, message from dead_letters").await;
        assert!(reasons[0].starts_with("refused_400") && reasons[0].contains("environment.language"), "{reasons:?}");
    })
    .await;
}

#[actix::test]
async fn a_listed_job_is_not_lost() {
    let (judger, _sandbox) = without_working_sandbox();
    before(judger, async |relay, _| {
        relay.submit("").await;
        relay.rounds_until("select state from judge_attempts", "accepted").await;
        let long_ago = "update judge_attempts set deadline_at = now() - interval '1 hour', overtaken_at = now() - interval '1 hour'";
        relay.database.execute(long_ago).await;
        poll(relay).await;
        relay.reconcile().await;
        assert_eq!(relay.database.row("select state, deadline_at > now() from judge_attempts").await, "accepted t");
    }).await;
}

#[actix::test]
async fn a_frozen_judger_is_reported() {
    let (judger, _sandbox) = without_working_sandbox();
    before(judger, async |relay, judger| {
        judger.freeze().unwrap();
        // Another replica may get a status for as long as the stored one is fresh.
        let stale = "update controller_reports set report = report || '{\"at\": \"2020-01-01T00:00:00Z\"}'";
        relay.database.execute(stale).await;
        poll(relay).await;
        assert!(
            has_problem(relay, NoticeCode::JudgerFrozen).await
                && !has_problem(relay, NoticeCode::ObserverFailing).await
        );
        judger.kill().unwrap();
    })
    .await;
}

#[actix::test]
async fn a_replaced_judge_costs_no_attempt() {
    let (judger, _sandbox) = without_working_sandbox();
    before(judger, async |relay, judger| {
        upload_pairs(&relay.database.pool, TENANT, "p", &[("1", "1")]).await;
        let enqueue = |key| format!("select enqueue_source('p', 'u', 'c', '// verdict: ac', '{key}', '{TENANT}')");
        relay.database.execute(&enqueue("before")).await;
        relay.rounds_until("select state from judge_attempts", "accepted").await;

        judger.kill().unwrap();
        let address = url::Url::parse(&judger.base_url()).unwrap().authority().parse().unwrap();
        let _heng = FakeController::spawn_thread(FakeConfig { address, ..FakeConfig::default() }).unwrap();
        let id = relay.database.row(&enqueue("after")).await;
        relay
            .rounds_until(&format!("select state, attempts_used from submissions where id = '{id}'"), "judged 1")
            .await;
        relay.rounds_until("select is_judger from controller_state", "f").await;
    })
    .await;
}
