//! Work that waits for a language or a file: when that is a fault, and which limits count it.

use std::sync::Arc;

use judge_relay::actors::operator::rejudge_runner;
use judge_relay::actors::recovery::reconciler::Reconciler;
use judge_relay_operations::Session;
use judge_relay_operations::common::redaction::Clearance;
use judge_relay_operations::problems::verify::{self, StartVerification};
use judge_relay_operations::reports::status::{Facts, NoticeCode};
use judge_relay_protocol::SubmissionId;
use judge_relay_protocol::flow::deferral::Missing;
use judge_relay_protocol::judger_status::UNTESTED;
use judge_relay_store::operator::dead_letters::TenantScope;
use judge_relay_store::operator::rejudge_batches;
use judge_relay_store::problems::runs;
use judge_relay_store::problems::trials::Room;
use judge_relay_supervision::Progress;
use serde_json::{Value, json};

use super::listed_jobs::{defer, report};
use crate::harness::app::{ADMIN, ByHand, TestApp};
use crate::harness::command::run;
use crate::harness::course::upload_echo;
use crate::harness::engine::PATIENCE;
use crate::harness::problems::{upload_zip, zip_of};
use crate::harness::seed::TENANT;

fn broken_java() -> Value {
    json!({"slots": 2, "languages": ["c"], "failed_languages": [{"language": "java", "reason": "no javac"}]})
}

#[actix::test]
async fn a_first_self_test_raises_no_notice() {
    use NoticeCode::{LanguageWaiting, NoJudger, SandboxFailing};
    let relay = &TestApp::builder().by_hand().await;
    for (sandboxes, expected) in [
        (json!([{"slots": 1, "fault": UNTESTED}]), &[][..]),
        (json!([{"slots": 1, "languages": ["c"]}]), &[]),
        (json!([broken_java(), {"slots": 1, "fault": UNTESTED}]), &[]),
        (json!([{"slots": 1, "fault": "it hangs"}, {"slots": 1, "fault": UNTESTED}]), &[NoJudger, SandboxFailing]),
        (json!([broken_java()]), &[LanguageWaiting]),
        (json!([{"slots": 1, "fault": "it hangs"}]), &[NoJudger, LanguageWaiting, SandboxFailing]),
    ] {
        report(relay, json!({"sandboxes": sandboxes, "waiting_languages": {"java": 1}})).await;
        let whose = TenantScope { tenant: TENANT, include_unowned: false };
        let facts = Facts::read(&relay.database.pool, whose, Some(0.0)).await.unwrap();
        assert_eq!(facts.controller.no_judger, expected.contains(&NoJudger), "{sandboxes}");
        assert_eq!(facts.controller.has_failing_sandbox(), expected.contains(&SandboxFailing), "{sandboxes}");
        let notices = Clearance::OwnTenant.view(facts).problems();
        let mut codes: Vec<NoticeCode> = notices.iter().map(|notice| notice.code).collect();
        codes.retain(|code| [NoJudger, LanguageWaiting, SandboxFailing].contains(code));
        assert_eq!(codes, expected, "{sandboxes}");
    }
}

#[actix::test]
async fn split_languages_are_urgent() {
    let relay = &TestApp::builder().by_hand().await;
    let sandboxes = json!([broken_java(), {"slots": 1, "languages": ["java"]}]);
    for (split, text, is_urgent) in [
        (json!({}), "All sandboxes that support java are busy; jobs waiting: 1", false),
        (json!({"java": ["c"]}), "No working sandbox supports java together with c; jobs waiting: 1", true),
    ] {
        let status = json!({"sandboxes": sandboxes, "waiting_languages": {"java": 1}, "split_languages": split});
        report(relay, status).await;
        let whose = TenantScope { tenant: TENANT, include_unowned: false };
        let facts = Facts::read(&relay.database.pool, whose, Some(0.0)).await.unwrap();
        assert_eq!(facts.controller.awaits_failing_language(), is_urgent);
        let notices = facts.problems();
        let notice = notices.iter().find(|notice| notice.code == NoticeCode::LanguageWaiting).unwrap();
        assert_eq!((&*notice.text, notice.urgent), (text, is_urgent));
    }
}

/// Leaves the first job in the judger and defers the second. Returns the judger's entry for the first.
async fn hold(relay: &TestApp<ByHand>, ids: &[SubmissionId], lacked: &str) -> Value {
    let database = &relay.database;
    let missing = Missing::named(lacked);
    let attempt = database.begin(&[database.entry(ids[0]).await]).await.remove(0);
    defer(database, ids[1], missing).await;
    json!({"id": attempt.judge_id.0, "state": "blocked", "missing": missing})
}

/// Java and the file `damaged` have been failing for this long, and Go has its first self-test.
async fn report_faults(relay: &TestApp<ByHand>, jobs: &[Value], failing_ms: u64) {
    let status = json!({
        "uptime_ms": 3_600_000,
        "queued": jobs.len(),
        "jobs": jobs,
        "languages": [{"name": "java"}, {"name": "go"}],
        "sandboxes": [broken_java()],
        "failing_transfers": [{"missing": Missing::named("damaged"), "error": "bad hash", "failing_ms": failing_ms}],
    });
    report(relay, status).await;
    let backdate = format!(
        "update controller_reports set report = jsonb_set(report, '{{failing_languages,java}}',
             to_jsonb((report ->> 'at')::timestamptz - interval '{failing_ms} ms'))"
    );
    relay.database.execute(&backdate).await;
}

#[actix::test]
async fn only_a_lasting_fault_ends_runs() {
    let relay = &TestApp::builder().by_hand().await;
    let database = &relay.database;
    let limits = json!({"time_ms": 1, "memory_mib": 64, "output_mib": 1});
    let stored = json!({"language": "c", "options": {}, "source": "", "limits": limits, "inputs": [{"input": ""}]});
    let stored = serde_json::from_value(stored).unwrap();
    let add = async || runs::add(&database.pool, TENANT, None, &stored).await.unwrap().unwrap();
    let mut jobs = vec![hold(relay, &database.submit(2).await, "java").await];
    for lacked in ["java", "damaged", "go", "arriving"] {
        jobs.push(hold(relay, &[add().await, add().await], lacked).await);
    }
    let open = async || database.row("select count(*) from submissions where state in ('pending', 'judging')").await;

    report_faults(relay, &jobs, 14_999).await;
    relay.reconcile().await;
    assert_eq!(open().await, "10");
    report_faults(relay, &jobs, 15_000).await;
    Reconciler::new(Arc::clone(relay.engine())).reconcile().await.unwrap();
    assert_eq!(open().await, "10", "the service has just started");
    report_faults(relay, &jobs, 15_000).await;
    relay.reconcile().await;
    assert_eq!(open().await, "6");
    let causes =
        database.rows("select cause_class, message, count(*) from dead_letters group by 1, 2 order by 1").await;
    assert_eq!(causes, ["language_failing java: no javac 2", "test_data_failing bad hash 2"]);
}

#[actix::test]
async fn a_batch_says_why_it_waits() {
    let relay = &TestApp::builder().by_hand().await;
    let database = &relay.database;
    let mut ids = database.submit(7).await;
    ids.sort_by_key(|id| id.0);
    assert!(run(database, &["rejudge", "batch", "--state", "pending", "--open-max", "6"]).status.success());
    let begin_items = async || while rejudge_runner::pass(relay.engine()).await.unwrap() == Progress::More {};
    begin_items().await;
    let mut jobs = Vec::new();
    for (pair, lacked) in ids.chunks(2).zip(["java", "damaged", "arriving"]) {
        jobs.push(hold(relay, pair, lacked).await);
    }
    begin_items().await;
    let batch = database.row("select id from rejudge_batches").await;
    report_faults(relay, &jobs, 0).await;
    let shown = rejudge_batches::read(&database.pool, TENANT, batch.parse().unwrap()).await.unwrap().unwrap();
    assert_eq!((shown.items.begun, shown.items.waiting), (6, 1));
    assert_eq!(json!(shown.blocked), json!([{"language": null, "count": 2}, {"language": "java", "count": 2}]));

    let builder = TestApp::builder().database_url(relay.database_url());
    let dashboard = builder.api_only(|options| options.admin_tenant = TENANT.to_owned()).await;
    let session = dashboard.session(ADMIN).await;
    // The first report may have become stale meanwhile.
    report_faults(relay, &jobs, 0).await;
    let page = dashboard.page(&session, &format!("rejudges/{batch}")).await.text;
    for words in
        ["no sandbox can judge java: 2", "can't fetch their test data: 2", "toward the limit of 6 concurrent rejudges"]
    {
        assert!(page.contains(words), "{words}: {page}");
    }
}

#[actix::test]
async fn a_fault_stops_no_other_verification() {
    for (lacked, free_slots) in [("java", 1), ("arriving", 0)] {
        let relay = &TestApp::builder().by_hand().await;
        let database = &relay.database;
        upload_echo(database, json!({})).await;
        let job = hold(relay, &database.submit(2).await, lacked).await;
        let verify = "insert into verifications (id, version_id, is_checker_only, started_by, deadline_at, plan)
             select gen_random_uuid(), (select id from problem_versions), false, 'ann', now() + interval '1 hour',
                 jsonb_build_object('entries', jsonb_agg(jsonb_build_object('submission', id)))
             from submissions";
        database.execute(verify).await;
        report_faults(relay, &[job], 0).await;
        assert_eq!(Room::read(&database.pool, "rejudge", false).await.unwrap().free_slots(), free_slots, "{lacked}");
    }
}

#[actix::test]
async fn waiting_trials_bound_their_verification() {
    let relay = &TestApp::builder().by_hand().await;
    let database = &relay.database;
    let pool = &database.pool;
    let zip = zip_of(&[
        ("1.in", "1"),
        ("1.out", "1"),
        ("submissions/accepted/A.java", "class A {}"),
        ("submissions/accepted/B.java", "class B {}"),
    ]);
    upload_zip(pool, TENANT, "p", &zip, Default::default()).await.unwrap();
    let session = Session { pool, tenant: TENANT, by: "the test", store_limit: PATIENCE };
    let id = verify::start(session, "p", StartVerification::default().into()).await.unwrap().id;
    verify::advance(session, id).await.unwrap();
    let trial = SubmissionId(database.row("select id from submissions").await.parse().unwrap());
    let attempt = database.begin(&[database.entry(trial).await]).await.remove(0);
    let job = json!({"id": attempt.judge_id.0, "state": "blocked", "missing": Missing::named("java")});
    report_faults(relay, &[job], 0).await;

    assert_eq!(Room::read(pool, "rejudge", false).await.unwrap().free_slots(), 1);
    verify::advance(session, id).await.unwrap();
    assert_eq!(database.rows("select id from submissions").await, [trial.0.to_string()]);
}
