//! System errors count against the submissions of one problem, and against nobody when the judgers are at fault.

use judge_relay::actors::operator::gauge_collector::collect;
use judge_relay_base::telemetry::Metrics;
use judge_relay_fake_controller::{OddBody, When};
use judge_relay_operations::Session;
use judge_relay_operations::problems::verify::{self, StartVerification};
use judge_relay_operations::reports::status::{Facts, Notice, NoticeCode, incidents};
use judge_relay_protocol::controller::Availability;
use judge_relay_protocol::submission::Applied;
use judge_relay_protocol::{Destination, Generation, JudgeId, SubmissionId};
use judge_relay_store::delivery::attempts::ToSend;
use judge_relay_store::delivery::judge_results::{self, Incoming};
use judge_relay_store::delivery::submissions::NewSubmission;
use judge_relay_store::delivery::{instances, outbox};
use judge_relay_store::operator::dead_letters::TenantScope;
use judge_relay_stream::BufferedFinish;

use crate::harness::app::{Builder, ByHand, TestApp};
use crate::harness::database::TestDatabase;
use crate::harness::engine::{PATIENCE, with_source};
use crate::harness::problems::{upload_pairs, upload_zip, zip_of};
use crate::harness::seed::{CASES, TENANT, finish, finish_body, result_rules, unknown_attempt};
use crate::harness::settled::violations;
use crate::harness::sweep::{cut_points, polled};
use crate::harness::wait::{Wait, until_equal};

const STATE: &str = "select state from controller_state";
const HELD: &str = "select count(*) from outbox_events where cause = 'streak' and published_at is null
                    and superseded_at is null and available_at > clock_timestamp() + interval '50 minutes'";
const DUE: &str = "select count(*) from outbox_events where cause = 'streak' and published_at is null
                   and superseded_at is null and available_at <= clock_timestamp()";
const RETRY_LATER: &str =
    "update outbox_events set available_at = clock_timestamp() + interval '30 minutes' where cause = 'system_error'";
const PARKED: &str = "select count(*) from submissions where state = 'parked'";
const JUDGING: &str = "select count(*) from submissions where state = 'judging'";

fn attempts_max(most: &'static str) -> Builder {
    TestApp::builder().variable("JUDGE_RELAY_ATTEMPTS_MAX", most)
}

/// Every judging ends as a system error, or none does any more.
fn break_judgers(relay: &TestApp<ByHand>, are_broken: bool) {
    let when = if are_broken { When::Always } else { When::Never };
    relay.fake().set(|s| s.cb_odd_body = when.with(OddBody::UnknownKind));
}

/// What is due goes to the controller and comes back.
async fn round_trip(relay: &TestApp<ByHand>) {
    relay.publish().await;
    relay.dispatch().await;
    relay.until(JUDGING, "0").await;
}

/// A submission for a problem of its own.
fn of_new_problem(source: &str) -> NewSubmission {
    NewSubmission { problem_id: uuid::Uuid::new_v4().to_string(), ..with_source(source) }
}

/// Submits for this many problems while every judging fails.
async fn fail(relay: &TestApp<ByHand>, count: usize) -> Vec<SubmissionId> {
    break_judgers(relay, true);
    let items: Vec<_> = (0..count).map(|_| of_new_problem("// verdict: ac")).collect();
    let all = relay.database.submit_all(&items).await;
    round_trip(relay).await;
    // The first two were counted; their backoff, which may be short, is not what these tests are about.
    relay.database.execute(RETRY_LATER).await;
    all
}

#[actix::test]
async fn however_long_the_judgers_fail_nothing_stays_parked_and_not_even_the_evidence_counts() {
    for most in ["1", "2"] {
        let relay = &attempts_max(most).by_hand().await;
        let all = fail(relay, 6).await;
        for _ in 0..8 {
            relay.time_passes().await;
            relay.reconcile().await;
            round_trip(relay).await;
        }
        let begun = "select count(*) >= 40 from judge_attempts where close_reason = 'system_error'";
        assert_eq!(relay.database.row(begun).await, "t", "they were all tried again and again");
        assert_eq!(relay.database.row(PARKED).await, "0");
        assert_eq!(relay.database.row("select sum(attempts_used) from submissions").await, "0");
        assert_eq!(relay.controller().await.state, Availability::Failing);
        break_judgers(relay, false);
        relay.run_until_settled().await;
        for id in all {
            assert_eq!(relay.standing(id).await, "judged 1 accepted");
        }
        assert_eq!(relay.controller().await.state, Availability::Available);
    }
}

#[actix::test]
async fn errors_of_one_problem_count_and_park_once_the_judgers_are_known_to_work() {
    for (error, parked) in [("system_compile_error", "6"), ("system_error", "0")] {
        let relay = &TestApp::builder().by_hand().await;
        for _ in 0..6 {
            relay.submit(&format!("// verdict: {error}")).await;
        }
        for _ in 0..5 {
            assert_eq!(relay.controller().await.state, Availability::Available);
            relay.time_passes().await;
            round_trip(relay).await;
        }
        assert_eq!((relay.database.row(PARKED).await.as_str(), relay.jobs()), (parked, 30), "{error}");
        relay.reconcile().await;
        let spent = "select count(*) from submissions where attempts_used > 0";
        assert_eq!(relay.database.row(spent).await, parked, "the evidence against the judgers does not count");
        for _ in 0..6 {
            relay.submit_item(of_new_problem("// verdict: ac")).await;
            relay.time_passes().await;
            round_trip(relay).await;
        }
        relay.run_until_settled().await;
        assert_eq!(relay.database.row(PARKED).await, "6");
    }
}

/// Six submissions to two problems whose checker does not compile.
async fn share_a_broken_checker(relay: &TestApp<ByHand>) {
    for problem in ["a", "b"].repeat(3) {
        let item = with_source("// verdict: system_compile_error");
        relay.submit_item(NewSubmission { problem_id: problem.to_owned(), ..item }).await;
    }
}

#[actix::test]
async fn a_checker_that_two_problems_share_counts_against_them_even_if_nothing_else_is_judged() {
    let relay = &TestApp::builder().by_hand().await;
    share_a_broken_checker(relay).await;
    for _ in 0..5 {
        relay.time_passes().await;
        round_trip(relay).await;
        relay.reconcile().await;
        let controller = relay.controller().await;
        assert!(!controller.judgers_at_fault && controller.state == Availability::Available);
    }
    assert_eq!(relay.database.row(PARKED).await, "6");
}

#[actix::test]
async fn a_failed_checker_is_named_to_its_tenant_at_once_and_until_it_accepts_something() {
    let relay = &TestApp::builder().by_hand().await;
    let named = async |tenant: &str| {
        let whose = TenantScope { tenant, include_unowned: true };
        let problems = Facts::read(&relay.database.pool, whose, Some(0.0)).await.unwrap().problems();
        let failing = problems.iter().filter(|problem| problem.code == NoticeCode::CheckerFailing);
        failing.filter(|problem| problem.text.contains("problem sum-of-two")).count()
    };
    for (verdict, expected) in [("system_compile_error", 1), ("ce", 1), ("ac", 0)] {
        let item = with_source(&format!("// verdict: {verdict}"));
        relay.submit_item(NewSubmission { problem_id: "sum-of-two".to_owned(), ..item }).await;
        round_trip(relay).await;
        assert_eq!((named(TENANT).await, named("other").await), (expected, 0), "after {verdict}");
        relay.database.execute(RETRY_LATER).await;
    }
}

#[actix::test]
async fn a_broken_checker_is_one_incident_until_it_is_mended() {
    let relay = &TestApp::builder().variable("JUDGE_RELAY_ATTEMPTS_MAX", "1").by_hand().await;
    let pool = &relay.database.pool;
    let judge = async |verdict: &str| {
        let key = uuid::Uuid::new_v4();
        let enqueue = format!("select enqueue_source('p', 'u', 'c', '// verdict: {verdict}', '{key}', '{TENANT}')");
        relay.database.execute(&enqueue).await;
        round_trip(relay).await;
    };
    let problems = async || {
        let whose = TenantScope { tenant: TENANT, include_unowned: false };
        let mut problems = Facts::read(pool, whose, Some(0.0)).await.unwrap().problems();
        problems.retain(|problem| !matches!(problem.code, NoticeCode::NoReplica | NoticeCode::UpdatesMissing));
        problems
    };
    let codes = |notices: Vec<Notice>| notices.into_iter().map(|notice| notice.code.as_str()).collect::<Vec<_>>();
    upload_pairs(pool, TENANT, "p", &[("1", "1")]).await;
    judge("system_compile_error").await;
    judge("system_compile_error").await;
    assert_eq!(codes(problems().await), ["checker_failing", "dead_letters"]);
    assert_eq!(codes(incidents(&problems().await)), ["checker_failing"]);

    judge("wa").await;
    relay.database.execute("update dead_letters set cause_class = 'refused_400'").await;
    assert_eq!(codes(incidents(&problems().await)), ["checker_failing", "dead_letters"]);

    upload_pairs(pool, TENANT, "p", &[("1", "2")]).await;
    judge("wa").await;
    assert_eq!(codes(problems().await), ["dead_letters"]);
}

#[actix::test]
async fn a_trial_of_a_variant_is_no_repair() {
    let relay = &TestApp::builder().variable("JUDGE_RELAY_ATTEMPTS_MAX", "1").by_hand().await;
    let pool = &relay.database.pool;
    let zip = zip_of(&[("1.in", "1"), ("1.out", "1"), ("submissions/accepted/a.c", "// verdict: ce")]);
    upload_zip(pool, TENANT, "p", &zip, Default::default()).await.unwrap();
    let failing = format!("select enqueue_source('p', 'u', 'c', '// verdict: system_compile_error', 'k', '{TENANT}')");
    relay.database.execute(&failing).await;
    round_trip(relay).await;

    let session = Session { pool, tenant: TENANT, by: "the test", store_limit: PATIENCE };
    let command = StartVerification { derive_time_limit: Some(true), ..StartVerification::default() };
    let id = verify::start(session, "p", command.into()).await.unwrap().id;
    verify::advance(session, id).await.unwrap();
    round_trip(relay).await;
    assert_eq!(relay.database.rows("select verdict from submissions where state = 'judged'").await, ["compile_error"]);
    let whose = TenantScope { tenant: TENANT, include_unowned: false };
    let problems = Facts::read(pool, whose, Some(0.0)).await.unwrap().problems();
    assert!(problems.iter().any(|problem| problem.code == NoticeCode::CheckerFailing));
}

#[actix::test]
async fn only_users_of_an_existing_problem_raise_its_notice() {
    let relay = &TestApp::builder().variable("JUDGE_RELAY_ATTEMPTS_MAX", "1").by_hand().await;
    let pool = &relay.database.pool;
    let has_notice = async |code: NoticeCode| {
        let whose = TenantScope { tenant: TENANT, include_unowned: true };
        Facts::read(pool, whose, Some(0.0)).await.unwrap().problems().iter().any(|problem| problem.code == code)
    };
    let source = "// verdict: system_compile_error";
    let zip = zip_of(&[("1.in", "1"), ("1.out", "1"), ("submissions/accepted/a.c", source)]);
    upload_zip(pool, TENANT, "p", &zip, Default::default()).await.unwrap();
    let session = Session { pool, tenant: TENANT, by: "the test", store_limit: PATIENCE };
    for _ in 0..2 {
        let id = verify::start(session, "p", StartVerification::default().into()).await.unwrap().id;
        verify::advance(session, id).await.unwrap();
        round_trip(relay).await;
        assert_eq!(relay.database.row(PARKED).await, "0");
        verify::advance(session, id).await.unwrap();
        assert!(verify::read(session, id).await.unwrap().finished);
    }
    assert!(!has_notice(NoticeCode::CheckerFailing).await && !has_notice(NoticeCode::SystemErrors).await);

    relay.database.execute(&format!("select enqueue_source('p', 'u', 'c', '{source}', 'k', '{TENANT}')")).await;
    round_trip(relay).await;
    judge_relay_store::cutover::keys::cancel(pool, TENANT, "k", "the test").await.unwrap();
    assert!(has_notice(NoticeCode::CheckerFailing).await);
    judge_relay_operations::problems::manage::delete(session, "p").await.unwrap();
    assert!(!has_notice(NoticeCode::CheckerFailing).await);
}

#[actix::test]
async fn a_forgotten_trial_parks_in_the_end() {
    let relay = &TestApp::builder().variable("JUDGE_RELAY_ATTEMPTS_MAX", "1").by_hand().await;
    let pool = &relay.database.pool;
    let zip = zip_of(&[("1.in", ""), ("1.out", ""), ("submissions/accepted/a.c", "// verdict: system_compile_error")]);
    upload_zip(pool, TENANT, "p", &zip, Default::default()).await.unwrap();
    let session = Session { pool, tenant: TENANT, by: "the test", store_limit: PATIENCE };
    let id = verify::start(session, "p", StartVerification::default().into()).await.unwrap().id;
    verify::advance(session, id).await.unwrap();
    relay.run_until_settled().await;
    assert_eq!(relay.database.row(PARKED).await, "1");
    assert_eq!(relay.database.row("select count(*) from results").await, "4");
}

#[actix::test]
async fn parking_is_logged_with_the_submission_and_the_cause() {
    let service = TestApp::builder().variable("JUDGE_RELAY_ATTEMPTS_MAX", "1").serve().await;
    let id = service.submit("key", "// verdict: system_compile_error").await;
    let is_logged =
        |line: &str| line.contains(&format!("parking submission {id}")) && line.contains("attempt_budget_spent");
    let wait = Wait::new();
    while !service.log().lines().any(is_logged) {
        wait.pause(service.log()).await;
    }
}

#[tokio::test]
async fn the_first_retry_keeps_its_place_and_later_ones_wait_behind_first_attempts() {
    let database = TestDatabase::fresh().await;
    let ids = database.submit(2).await;
    for failing in [ids[0], ids[0], ids[1]] {
        database.apply(&[finish(&database.accepted(failing).await, "SystemError")]).await;
    }
    let fresh = database.submit(2).await;
    database.execute("update outbox_events set available_at = clock_timestamp()").await;
    let lease = std::time::Duration::from_secs(60);
    let rooms = [(Destination::of_lane("default"), 9)];
    let claimed = outbox::claim_lanes(&database.pool, uuid::Uuid::nil(), lease, &rooms).await.unwrap();
    let order: Vec<_> = claimed.iter().map(|row| SubmissionId(row.aggregate_id)).collect();
    assert_eq!(order, [ids[1], fresh[0], fresh[1], ids[0]]);
}

#[actix::test]
async fn a_submission_that_always_fails_is_parked_after_its_budget_alone_and_while_others_are_judged() {
    let relay = &attempts_max("3").by_hand().await;
    for has_company in [false, true] {
        let bad = relay.submit("// verdict: system_error").await;
        for _ in 0..3 {
            if has_company {
                relay.submit("// verdict: ac").await;
                relay.submit("// verdict: wa").await;
            }
            relay.time_passes().await;
            round_trip(relay).await;
        }
        assert_eq!(relay.standing(bad).await, "parked 3 ∅");
        let dead_letter = format!("select cause_class from dead_letters where submission_id = '{}'", bad.0);
        assert_eq!(relay.database.row(&dead_letter).await, "attempt_budget_spent");
    }
    assert_eq!(relay.database.row("select count(*) from submissions where state = 'judged'").await, "6");
    assert_eq!(relay.database.row(HELD).await, "0");
    relay.run_until_settled().await;
}

#[actix::test]
async fn one_held_submission_at_a_time_is_tried_and_the_first_verdict_lets_all_others_go() {
    let relay = &TestApp::builder().by_hand().await;
    fail(relay, 7).await;
    assert_eq!(relay.database.row(HELD).await, "5");
    relay.probe_interval_passes().await;
    for _ in 0..3 {
        relay.reconcile().await;
    }
    assert_eq!(relay.database.row(DUE).await, "1", "one of five, however often they are looked at");
    round_trip(relay).await;
    relay.reconcile().await;
    assert_eq!((relay.database.row(DUE).await, relay.database.row(HELD).await), ("0".to_owned(), "5".to_owned()));
    let tried = "select count(distinct submission_id) from judge_attempts";
    assert_eq!(relay.database.row(tried).await, "7");
    relay.probe_interval_passes().await;
    relay.reconcile().await;
    let last =
        "select (select count(*) from judge_attempts a where a.submission_id = o.aggregate_id) from outbox_events o
                where o.cause = 'streak' and o.published_at is null and o.available_at <= clock_timestamp()";
    assert_eq!(relay.database.row(last).await, "1", "the one that was tried last waits behind the others");
    break_judgers(relay, false);
    round_trip(relay).await;
    assert_eq!(relay.database.row(STATE).await, "available");
    relay.reconcile().await;
    assert_eq!(relay.database.row(HELD).await, "0");
    relay.until(DUE, "4").await;
    relay.run_until_settled().await;
    assert_eq!(relay.database.row("select count(*) from submissions where verdict = 'accepted'").await, "7");
}

#[actix::test]
async fn none_is_tried_while_another_one_is_out_and_one_only_of_all_replicas() {
    let relay = &TestApp::builder().by_hand().await;
    fail(relay, 5).await;
    relay.fake().set(|s| {
        s.judge_updates = false;
        s.judge_seconds = 1e6;
    });
    relay.send("// verdict: ac").await;
    relay.probe_interval_passes().await;
    relay.reconcile().await;
    assert_eq!(relay.database.row(DUE).await, "0", "the new one is as good as a probe");
    relay.database.execute("update judge_attempts set started_at = started_at - interval '5 minutes'").await;
    relay.probe_interval_passes().await;
    let passes = (0..4).map(|_| judge_relay::actors::recovery::reconciler::pass(relay.engine()));
    for result in futures_util::future::join_all(passes).await {
        result.unwrap();
    }
    assert_eq!(relay.database.row(DUE).await, "1");
}

#[actix::test]
async fn a_job_that_is_lost_while_the_judgers_fail_does_not_count() {
    let relay = &attempts_max("1").by_hand().await;
    let lost = relay.database.accepted(relay.submit("// verdict: ac").await).await.submission;
    let failed: Vec<_> = at_controller(&relay.database, 2).await.iter().map(|one| finish(one, "SystemError")).collect();
    apply(&relay.database, &failed).await;
    relay.deadlines_pass(true).await;
    relay.reconcile().await;
    assert_eq!(relay.standing(lost).await, "pending 0 ∅");
}

#[actix::test]
async fn it_is_shown_as_long_as_it_lasts() {
    let relay = &TestApp::builder().by_hand().await;
    let shown = async |relay: &TestApp<ByHand>| {
        let metrics = Metrics::fresh();
        collect(relay.engine(), &metrics).await.unwrap();
        (metrics.controller_failing_seconds.get() > 0.0, metrics.outbox_held.get())
    };
    assert_eq!(shown(relay).await, (false, 0.0));
    fail(relay, 4).await;
    assert_eq!(shown(relay).await, (true, 2.0));
    break_judgers(relay, false);
    relay.run_until_settled().await;
    assert_eq!(shown(relay).await, (false, 0.0));
}

/// Rules by which two submissions are enough to blame the judgers.
fn rules() -> judge_results::ResultRules {
    judge_results::ResultRules { streak_max: 2, ..result_rules() }
}

async fn apply(database: &TestDatabase, incoming: &[Incoming]) -> Vec<Applied> {
    judge_results::apply(&database.pool, incoming, &rules(), 0.5).await.unwrap().applied
}

async fn at_controller(database: &TestDatabase, count: usize) -> Vec<ToSend> {
    let mut attempts = Vec::new();
    let items: Vec<_> = (0..count).map(|_| of_new_problem("")).collect();
    for submission in database.submit_all(&items).await {
        attempts.push(database.accepted(submission).await);
    }
    attempts
}

#[tokio::test]
async fn ordinary_verdicts_neither_write_nor_lock_the_model() {
    const VERSION: &str = "select xmin, xmax from controller_state";
    let database = TestDatabase::fresh().await;
    let all = at_controller(&database, 4).await;
    apply(&database, &[finish(&all[0], "SystemError"), finish(&all[1], "Accepted")]).await;
    let before = database.row(VERSION).await;
    apply(&database, &[finish(&all[2], "Accepted"), finish(&all[3], "WrongAnswer")]).await;
    assert_eq!(database.row(VERSION).await, before);
}

#[tokio::test]
async fn finishes_of_one_batch_are_looked_at_in_their_order() {
    let database = TestDatabase::fresh().await;
    let all = at_controller(&database, 5).await;
    let kinds = ["SystemError", "SystemError", "Accepted", "SystemError", "SystemError"];
    let batch: Vec<Incoming> = all.iter().zip(kinds).map(|(attempt, kind)| finish(attempt, kind)).collect();
    let applied = apply(&database, &batch).await;
    let is_held: Vec<bool> = applied.iter().map(|one| matches!(one, Applied::Held(_))).collect();
    assert_eq!(is_held, [false, true, false, true, true], "{applied:?}");
    assert_eq!(database.row(STATE).await, "available", "one judger works");
    let of = |attempt: &ToSend| {
        format!("select attempts_used, state from submissions where id = '{}'", attempt.submission.0)
    };
    assert_eq!(database.row(&of(&all[0])).await, "1 pending");
    assert_eq!(database.row(&of(&all[1])).await, "0 pending");
    // The same again changes nothing, and a verdict of one that was held ends it.
    assert!(apply(&database, &batch[4..]).await.iter().all(|one| *one == Applied::Duplicate));
    apply(&database, &[finish(&all[4], "Accepted")]).await;
    assert_eq!(database.row(STATE).await, "available");
    let superseded = "select count(*) from outbox_events where cause = 'streak' and superseded_at is not null";
    assert_eq!(database.row(superseded).await, "1");
    database.publish_the_rest().await;
    for attempt in [0, 1, 3] {
        let again = database.begin(&[entry(&database, all[attempt].submission).await]).await.remove(0);
        apply(&database, &[finish(&again, "Accepted")]).await;
    }
    database.publish_the_rest().await;
    assert_eq!(violations(&database.client).await, Vec::<String>::new());
}

/// The entry of the newest intent, which is marked as published.
async fn entry(
    database: &TestDatabase,
    submission: SubmissionId,
) -> judge_relay_store::delivery::attempts::JudgingRequest {
    database.entry(submission).await
}

#[tokio::test]
async fn an_attempt_that_only_its_address_knows_gives_no_place_back() {
    let database = TestDatabase::fresh().await;
    let all = at_controller(&database, 2).await;
    apply(&database, &[finish(&all[0], "SystemError")]).await;
    let lost = unknown_attempt(all[1].submission, 1);
    let applied = apply(&database, &[finish(&lost, "SystemError")]).await;
    assert!(matches!(applied[0], Applied::Held(_)), "{applied:?}");
    let used = format!("select attempts_used from submissions where id = '{}'", all[1].submission.0);
    assert_eq!(database.row(&used).await, "1", "the attempt that is known has it");
}

#[tokio::test]
async fn errors_that_a_program_can_cause_never_blame_the_judge() {
    for (kind, state) in
        [("SystemUnsupported", "available"), ("SystemRuntimeError", "available"), ("SystemError", "failing")]
    {
        let database = TestDatabase::fresh().await;
        for attempt in at_controller(&database, 6).await {
            apply(&database, &[finish(&attempt, kind)]).await;
        }
        assert_eq!(database.row(STATE).await, state, "{kind}");
    }
}

#[tokio::test]
async fn another_limit_is_believed_from_the_next_finish_on() {
    let database = TestDatabase::fresh().await;
    let all = at_controller(&database, 6).await;
    let with = async |at: usize, streak_max: usize| {
        let rules = judge_results::ResultRules { streak_max, ..result_rules() };
        judge_results::apply(&database.pool, &[finish(&all[at], "SystemError")], &rules, 0.5)
            .await
            .unwrap()
            .applied
            .remove(0)
    };
    for at in 0..3 {
        assert!(matches!(with(at, 10).await, Applied::Retry(_)));
    }
    assert_eq!(database.row(STATE).await, "available");
    assert!(matches!(with(3, 2).await, Applied::Held(_)));
    assert_eq!(database.row(STATE).await, "failing");
    assert!(matches!(with(4, 10).await, Applied::Held(_)), "only a verdict ends the state");
}

#[tokio::test]
async fn processes_that_apply_concurrently_count_together() {
    let database = TestDatabase::fresh().await;
    let all = at_controller(&database, 24).await;
    let rules = judge_results::ResultRules { streak_max: 5, ..result_rules() };
    let batches: Vec<Vec<Incoming>> =
        all.chunks(3).map(|some| some.iter().map(|attempt| finish(attempt, "SystemError")).collect()).collect();
    let applied = batches.iter().map(|batch| judge_results::apply(&database.pool, batch, &rules, 0.5));
    for applied in futures_util::future::join_all(applied).await {
        applied.unwrap();
    }
    assert_eq!(database.row(STATE).await, "failing");
    assert_eq!(database.row("select sum(attempts_used) from submissions").await, "4");
}

/// Puts a finish into the stream where finishes wait for PostgreSQL.
async fn buffer_finish(relay: &TestApp<ByHand>, attempt: &ToSend, kind: &str) {
    let finish = BufferedFinish {
        submission: attempt.submission,
        generation: attempt.generation,
        judge_id: attempt.judge_id,
        body: finish_body(&[kind; CASES]).into(),
    };
    relay.buffer_finish(&finish).await;
}

/// A submission at the controller, which never calls back, and its attempt.
async fn never_called_back(relay: &TestApp<ByHand>) -> ToSend {
    let submission = relay.submit_item(of_new_problem("// verdict: never")).await;
    relay.publish().await;
    relay.dispatch().await;
    let row = format!("select judge_id from judge_attempts where submission_id = '{}'", submission.0);
    let judge_id = JudgeId(relay.database.row(&row).await.parse().unwrap());
    ToSend {
        judge_id,
        submission,
        generation: Generation(1),
        body: String::new(),
        definition: None,
        details: None,
        site_languages: None,
        rejudge_age_ms: None,
        tenant: String::new(),
        user_id: String::new(),
        is_rescue: false,
    }
}

#[actix::test]
#[ignore = "slow"]
async fn a_crash_at_any_await_of_the_pass_counts_no_failure_twice_and_leaves_none_out() {
    let relay = &mut TestApp::builder().without_results_loop().by_hand().await;
    relay.fake().set(|s| s.judge_updates = false);
    for polls in cut_points() {
        relay.database.execute("update controller_state set model = '{}'").await;
        relay.restart_actors().await;
        relay.process.applier_pass().await.unwrap();
        let mut attempts = Vec::new();
        for _ in 0..4 {
            attempts.push(never_called_back(relay).await);
            buffer_finish(relay, &attempts[attempts.len() - 1], "SystemError").await;
        }
        let done = polled(relay.process.applier_pass(), polls).await;
        if polls % 2 == 0 {
            relay.die().await
        } else {
            relay.restart_actors().await
        }
        let before = relay.database.row("select count(*) from dead_letters").await;
        let open = "select count(*) from submissions where state in ('pending', 'judging')";
        assert_eq!((relay.database.row(open).await, before), ("4".to_owned(), "0".to_owned()));
        until_equal(JUDGING, "0", async || {
            // Nothing is sent: what is counted may be due again soon.
            instances::heartbeat(&relay.engine().pool, relay.engine().instance, "test").await.unwrap();
            relay.database.execute("update instances set started_at = started_at - interval '1 minute'").await;
            relay.process.reaper_pass().await.unwrap();
            relay.process.applier_pass().await.unwrap();
            relay.database.row(JUDGING).await
        })
        .await;
        let used = "select sum(attempts_used) from submissions where state = 'pending'";
        assert_eq!(relay.database.row(used).await, "2", "cut after {polls} polls");
        assert_eq!(relay.database.row(STATE).await, "failing", "cut after {polls} polls");
        relay.database.execute("update judge_requests set body = replace(body, 'never', 'ac')").await;
        relay.run_until_settled().await;
        if done.is_some() {
            assert!(polls > 5, "the sweep cut nothing");
            break;
        }
    }
}
