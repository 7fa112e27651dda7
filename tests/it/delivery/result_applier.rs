//! ResultApplier: every finish takes effect once, despite bad neighbours and outages. Refused finishes are dead-lettered.

use judge_relay::actors::{ApplyResult, Effect};
use judge_relay_protocol::{CallbackKind, Destination, Generation, JudgeId, SubmissionId};
use judge_relay_store::delivery::attempts::ToSend;
use judge_relay_stream::BufferedFinish;
use judge_relay_supervision::Progress;

use crate::harness::app::{ByHand, TestApp};
use crate::harness::database::connect;
use crate::harness::engine::PATIENCE;
use crate::harness::process::Timer;
use crate::harness::seed::{CASES, finish, finish_body};
use crate::harness::sweep::{cut_points, polled};
use crate::harness::wait::{Wait, until_equal};

const DEAD_LETTERS: &str = "select count(*) from dead_letters";
const REFUSED: &str = "select cause_class, stream, payload is not null, submission_id is not null from dead_letters";

/// Makes PostgreSQL raise an error with this SQLSTATE when a row of `table` is written for which `condition` holds.
pub async fn raise(relay: &TestApp<ByHand>, table: &str, sqlstate: &str, condition: &str) {
    relay
        .database
        .execute(&format!(
            "create function {table}_fails() returns trigger language plpgsql as
                 $$ begin if {condition} then raise exception 'for no reason' using errcode = '{sqlstate}'; end if; return new; end $$;
             create trigger fails before insert or update on {table} for each row execute function {table}_fails()"
        ))
        .await;
}

/// A submission at the controller, which never calls back, and its attempt.
pub async fn at_controller(relay: &TestApp<ByHand>) -> ToSend {
    relay.fake().set(|s| s.judge_updates = false);
    let submission = relay.send("// verdict: never").await;
    let url = relay.callback_url(submission, CallbackKind::Finish).await;
    let judge_id = url.split('?').next().unwrap().rsplit('/').next().unwrap();
    ToSend {
        judge_id: judge_id.parse::<JudgeId>().ok().unwrap(),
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

/// Puts a finish into the stream where finishes wait for PostgreSQL.
pub async fn buffer_finish(relay: &TestApp<ByHand>, attempt: &ToSend, kind: &str) {
    let finish = BufferedFinish {
        submission: attempt.submission,
        generation: attempt.generation,
        judge_id: attempt.judge_id,
        body: finish_body(&[kind; CASES]).into(),
    };
    relay.buffer_finish(&finish).await;
}

/// Entries in the stream, and how many of them somebody holds.
async fn waiting(relay: &TestApp<ByHand>) -> (u64, u64) {
    let depth = relay.engine().streams.depth(&Destination::RESULTS).await.unwrap();
    (depth.length, depth.pending)
}

/// Completes the initial reread of the pending list, so that the next pass reads new entries.
async fn started(relay: &TestApp<ByHand>) {
    assert_eq!(relay.process.applier_pass().await.unwrap(), Progress::More);
}

/// Passes until there is nothing more to do at once.
async fn passes(relay: &TestApp<ByHand>) {
    while relay.process.applier_pass().await.unwrap() == Progress::More {}
}

/// The stream may be looked at again.
async fn the_pause_is_over() {
    tokio::time::pause();
    tokio::time::advance(std::time::Duration::from_millis(510)).await;
    tokio::time::resume();
}

/// Passes until a query's single row is this.
async fn passes_until(relay: &TestApp<ByHand>, sql: &str, expected: &str) {
    until_equal(sql, expected, async || {
        passes(relay).await;
        relay.database.row(sql).await
    })
    .await;
}

async fn is(relay: &TestApp<ByHand>, id: SubmissionId, expected: &str) {
    assert_eq!(relay.standing(id).await, expected);
}

#[actix::test]
async fn finishes_that_waited_are_applied_together_and_acked() {
    let relay = &TestApp::builder().without_results_loop().by_hand().await;
    let attempts = [at_controller(relay).await, at_controller(relay).await];
    buffer_finish(relay, &attempts[0], "Accepted").await;
    buffer_finish(relay, &attempts[1], "WrongAnswer").await;
    assert_eq!(waiting(relay).await, (2, 0));
    passes(relay).await;
    assert_eq!(waiting(relay).await, (0, 0));
    is(relay, attempts[0].submission, "judged 1 accepted").await;
    is(relay, attempts[1].submission, "judged 1 wrong_answer").await;
    assert_eq!(relay.database.rows("select via, disposition from results").await, ["stream applied"; 2]);
    relay.run_until_settled().await;
}

#[actix::test]
async fn a_finish_that_is_refused_is_one_dead_letter_however_it_comes_and_its_neighbours_are_applied() {
    let relay = &TestApp::builder().without_results_loop().by_hand().await;
    let good = at_controller(relay).await;
    let bad = at_controller(relay).await;
    let check = "alter table results add constraint no check (submission_id <> ";
    relay.database.execute(&format!("{check}'{}')", bad.submission.0)).await;
    buffer_finish(relay, &bad, "Accepted").await;
    buffer_finish(relay, &good, "Accepted").await;
    passes(relay).await;
    is(relay, good.submission, "judged 1 accepted").await;
    is(relay, bad.submission, "parked 1 ∅").await;
    assert_eq!(waiting(relay).await, (0, 0));
    assert_eq!(relay.database.row(REFUSED).await, "result_refused callback t t");
    // The same again, by both ways.
    buffer_finish(relay, &bad, "Accepted").await;
    the_pause_is_over().await;
    passes(relay).await;
    assert_eq!(waiting(relay).await, (0, 0));
    let again = relay.process.apply_queue.apply(&[finish(&bad, "Accepted")]).await.unwrap();
    assert_eq!(again, [Some(Effect::DeadLettered)]);
    assert_eq!(relay.database.row(DEAD_LETTERS).await, "1");
    // Another body is another one.
    relay.process.apply_queue.apply(&[finish(&bad, "WrongAnswer")]).await.unwrap();
    assert_eq!(relay.database.row(DEAD_LETTERS).await, "2");
    relay.run_until_settled().await;
}

#[actix::test]
async fn a_finish_that_a_trigger_refuses_holds_up_nobody_and_is_a_dead_letter_at_once() {
    let relay = &TestApp::builder().without_results_loop().by_hand().await;
    let good = at_controller(relay).await;
    let bad = at_controller(relay).await;
    raise(relay, "results", "P0001", &format!("new.submission_id = '{}'", bad.submission.0)).await;
    buffer_finish(relay, &bad, "Accepted").await;
    buffer_finish(relay, &good, "Accepted").await;
    passes(relay).await;
    is(relay, good.submission, "judged 1 accepted").await;
    assert_eq!(waiting(relay).await, (0, 0));
    assert_eq!(relay.database.row(DEAD_LETTERS).await, "1");
    let later = at_controller(relay).await;
    buffer_finish(relay, &later, "Accepted").await;
    passes_until(relay, "select count(verdict) from submissions", "2").await;
    is(relay, later.submission, "judged 1 accepted").await;
    is(relay, bad.submission, "parked 1 ∅").await;
    assert_eq!(waiting(relay).await, (0, 0));
    relay.run_until_settled().await;
}

#[actix::test]
async fn a_temporary_refusal_is_never_a_dead_letter_however_often_others_get_through() {
    let relay = &TestApp::builder().without_results_loop().by_hand().await;
    let attempt = at_controller(relay).await;
    raise(relay, "results", "40P01", &format!("new.submission_id = '{}'", attempt.submission.0)).await;
    for _ in 0..6 {
        let finishes = [finish(&attempt, "Accepted"), finish(&at_controller(relay).await, "Accepted")];
        let applied = relay.process.apply_queue.apply(&finishes).await.unwrap();
        assert!(matches!(applied[..], [None, Some(_)]), "{applied:?}");
    }
    relay.database.execute("drop trigger fails on results").await;
    relay.process.apply_queue.apply(&[finish(&attempt, "Accepted")]).await.unwrap();
    is(relay, attempt.submission, "judged 1 accepted").await;
    assert_eq!(relay.database.row(DEAD_LETTERS).await, "0");
    relay.run_until_settled().await;
}

#[actix::test]
async fn when_every_finish_fails_for_no_reason_none_is_dead_lettered() {
    let relay = &TestApp::builder().without_results_loop().by_hand().await;
    raise(relay, "results", "XX000", "true").await;
    let mut attempts = Vec::new();
    for _ in 0..5 {
        attempts.push(at_controller(relay).await);
        buffer_finish(relay, attempts.last().unwrap(), "Accepted").await;
    }
    for _ in 0..6 {
        passes(relay).await;
        the_pause_is_over().await;
    }
    assert_eq!(relay.database.row(DEAD_LETTERS).await, "0");
    relay.database.execute("drop trigger fails on results").await;
    relay.run_until_settled().await;
    for attempt in attempts {
        is(relay, attempt.submission, "judged 1 accepted").await;
    }
}

#[actix::test]
async fn a_submission_that_cannot_even_be_parked_does_not_keep_its_finish_from_being_dead_lettered() {
    let relay = &TestApp::builder().without_results_loop().by_hand().await;
    let good = at_controller(relay).await;
    let bad = at_controller(relay).await;
    raise(relay, "submissions", "P0001", &format!("new.id = '{}'", bad.submission.0)).await;
    buffer_finish(relay, &bad, "Accepted").await;
    buffer_finish(relay, &good, "Accepted").await;
    passes_until(relay, DEAD_LETTERS, "1").await;
    assert_eq!(relay.database.row(REFUSED).await, "result_refused callback t f");
    is(relay, good.submission, "judged 1 accepted").await;
    is(relay, bad.submission, "judging 1 ∅").await;
    assert_eq!(waiting(relay).await, (0, 0));
}

#[actix::test]
async fn a_submission_that_somebody_has_locked_holds_up_its_own_finish_alone() {
    let relay = &TestApp::builder().without_results_loop().by_hand().await;
    let good = at_controller(relay).await;
    let locked = at_controller(relay).await;
    let other = connect(&relay.database.stores.database_url).await;
    let lock = format!("begin; select id from submissions where id = '{}' for update", locked.submission.0);
    other.batch_execute(&lock).await.unwrap();
    let batch = [finish(&locked, "Accepted"), finish(&good, "Accepted")];
    let applied = relay.process.apply_queue.apply(&batch).await.unwrap();
    assert!(applied[0].is_none() && applied[1].is_some(), "{applied:?}");
    is(relay, good.submission, "judged 1 accepted").await;
    other.batch_execute("commit").await.unwrap();
    relay.process.apply_queue.apply(&batch[..1]).await.unwrap();
    is(relay, locked.submission, "judged 1 accepted").await;
    assert_eq!(relay.database.row(DEAD_LETTERS).await, "0");
    relay.run_until_settled().await;
}

#[actix::test]
async fn an_entry_of_a_newer_version_and_a_broken_one_stand_in_nobodys_way() {
    let relay = &mut TestApp::builder().without_results_loop().by_hand().await;
    let mut redis = relay.raw_redis().await;
    for version in ["2", "none"] {
        let key = relay.engine().streams.results_key();
        let fields = [("schema_version", version), ("body", "")];
        let _: String = redis::cmd("XADD").arg(key).arg("*").arg(&fields).query_async(&mut redis).await.unwrap();
    }
    let good = at_controller(relay).await;
    buffer_finish(relay, &good, "Accepted").await;
    passes(relay).await;
    is(relay, good.submission, "judged 1 accepted").await;
    assert_eq!(waiting(relay).await, (1, 1), "it waits for a newer process");
    assert_eq!(relay.database.row(REFUSED).await.split(' ').next(), Some("undecodable_entry"));
    // A restart meets it first, and continues behind it.
    relay.restart_actors().await;
    let later = at_controller(relay).await;
    buffer_finish(relay, &later, "Accepted").await;
    passes(relay).await;
    is(relay, later.submission, "judged 1 accepted").await;
    assert_eq!(waiting(relay).await, (1, 1));
}

#[actix::test]
async fn with_postgresql_away_nothing_is_acked_nor_dead_lettered() {
    for hangs in [false, true] {
        let relay = &TestApp::builder().without_results_loop().short_timers(&[Timer::PostgresConnect]).by_hand().await;
        started(relay).await;
        let attempt = at_controller(relay).await;
        buffer_finish(relay, &attempt, "Accepted").await;
        if hangs {
            relay.postgresql.hang()
        } else {
            relay.postgresql.cut()
        }
        for _ in 0..if hangs { 1 } else { 5 } {
            assert!(relay.process.applier_pass().await.is_err());
        }
        assert_eq!(waiting(relay).await, (1, 1));
        relay.postgresql.restore();
        relay.run_until_settled().await;
        is(relay, attempt.submission, "judged 1 accepted").await;
        assert_eq!(relay.database.row(DEAD_LETTERS).await, "0");
    }
}

#[actix::test]
async fn with_redis_away_what_needs_only_postgresql_is_applied() {
    for hangs in [false, true] {
        let relay = &TestApp::builder()
            .without_results_loop()
            .short_timers(&[Timer::RedisConnect, Timer::RedisResponse])
            .by_hand()
            .await;
        let direct = at_controller(relay).await;
        let buffered = at_controller(relay).await;
        buffer_finish(relay, &buffered, "WrongAnswer").await;
        if hangs {
            relay.redis.hang()
        } else {
            relay.redis.cut()
        }
        assert_eq!(relay.process.applier_pass().await.unwrap(), Progress::Idle, "no error of this actor");
        relay.process.apply_queue.apply(&[finish(&direct, "Accepted")]).await.unwrap();
        is(relay, direct.submission, "judged 1 accepted").await;
        relay.redis.restore();
        relay.run_until_settled().await;
        is(relay, buffered.submission, "judged 1 wrong_answer").await;
    }
}

/// Redis may not return 200 large bodies in time, so repeating the same read would fail for ever.
#[actix::test]
async fn after_looks_that_ended_badly_fewer_entries_are_read_at_once() {
    let builder = TestApp::builder().variable("JUDGE_RELAY_BATCH", "4").without_results_loop();
    let relay = &builder.short_timers(&[Timer::PostgresConnect]).by_hand().await;
    let mut attempts = Vec::new();
    for _ in 0..5 {
        attempts.push(at_controller(relay).await);
        buffer_finish(relay, &attempts[attempts.len() - 1], "Accepted").await;
    }
    started(relay).await;
    relay.postgresql.cut();
    for _ in 0..2 {
        assert!(relay.process.applier_pass().await.is_err(), "they are read, and cannot be applied");
    }
    relay.postgresql.restore();
    let mut left = vec![5];
    let wait = Wait::new();
    while left[left.len() - 1] > 0 {
        // The first may still meet a broken connection.
        relay.process.applier_pass().await.ok();
        left.push(waiting(relay).await.0);
        left.dedup();
        wait.pause(format!("entries left: {left:?}")).await;
    }
    assert_eq!(left, [5, 4, 2, 1, 0], "one, then two, then what is left of the four that were read, then the last");
    relay.run_until_settled().await;
}

#[actix::test]
async fn with_redis_gone_before_the_ack_the_finish_is_met_again_and_has_no_second_effect() {
    let relay = &TestApp::builder().without_results_loop().short_timers(&[Timer::RedisConnect]).by_hand().await;
    started(relay).await;
    let attempt = at_controller(relay).await;
    buffer_finish(relay, &attempt, "Accepted").await;
    let other = connect(&relay.database.stores.database_url).await;
    other.batch_execute("begin; select id from submissions for update").await.unwrap();
    let mut pass = Box::pin(relay.process.applier_pass());
    let waits =
        "select count(*) > 0 from pg_stat_activity where wait_event_type = 'Lock' and datname = current_database()";
    tokio::select! {
        _ = &mut pass => panic!("the submission is locked"),
        () = relay.until(waits, "t") => {}
    }
    relay.redis.cut();
    other.batch_execute("commit").await.unwrap();
    assert!(pass.await.is_err(), "applied, and not acked");
    is(relay, attempt.submission, "judged 1 accepted").await;
    assert_eq!(waiting_without_proxy(relay).await, 1);
    relay.redis.restore();
    relay.run_until_settled().await;
    assert_eq!(relay.database.row("select submits, accepts from user_stats_now").await, "1 1");
}

async fn waiting_without_proxy(relay: &TestApp<ByHand>) -> u64 {
    let key = relay.engine().streams.results_key();
    redis::cmd("XLEN").arg(key).query_async(&mut relay.raw_redis().await).await.unwrap()
}

#[actix::test]
#[ignore = "slow"]
async fn a_crash_at_any_await_of_a_pass_is_survived_by_the_same_process_and_by_another() {
    let relay = &mut TestApp::builder().without_results_loop().by_hand().await;
    for polls in cut_points() {
        relay.restart_actors().await;
        started(relay).await;
        for kind in ["Accepted", "SystemError"] {
            let attempt = at_controller(relay).await;
            buffer_finish(relay, &attempt, kind).await;
        }
        relay.database.execute("update judge_requests set body = replace(body, 'never', 'ac')").await;
        // Also while it is what was read before that is applied.
        if polls % 3 == 0 {
            let consumer = relay.engine().consumer();
            relay.engine().streams.read_new(&consumer, &[(Destination::RESULTS, 10)]).await.unwrap();
            // By this reading, or by one that the pass before left behind at Redis.
            let delivered = relay.engine().streams.pending(&Destination::RESULTS, "-", 10).await.unwrap();
            assert_eq!(delivered.len(), 2);
            relay.restart_actors().await;
        }
        let done = polled(relay.process.applier_pass(), polls).await;
        if polls % 2 == 0 {
            relay.die().await
        } else {
            relay.restart_actors().await
        }
        relay.run_until_settled().await;
        if done.is_some() {
            assert!(polls > 5, "the sweep cut nothing");
            break;
        }
    }
}

#[actix::test]
async fn each_sender_gets_its_own_answer() {
    let relay = &TestApp::builder().without_results_loop().by_hand().await;
    let good = at_controller(relay).await;
    let bad = at_controller(relay).await;
    raise(relay, "results", "23514", &format!("new.submission_id = '{}'", bad.submission.0)).await;
    let send = |attempt: &ToSend| {
        relay.process.applier.send(ApplyResult { incoming: finish(attempt, "Accepted"), limit: PATIENCE })
    };
    // The actor runs on this thread, so both messages are queued before it takes a batch.
    let (bad_answer, good_answer) = tokio::join!(send(&bad), send(&good));
    assert_eq!(bad_answer.unwrap(), Ok(Effect::DeadLettered));
    assert!(matches!(good_answer.unwrap(), Ok(Effect::Applied(_))));
    is(relay, good.submission, "judged 1 accepted").await;
}
