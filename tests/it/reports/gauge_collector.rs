//! GaugeCollector: the gauges match the stores, and those that could not be read are absent.

use std::time::Duration;

use judge_relay::actors::operator::gauge_collector::collect;
use judge_relay::actors::upkeep::retention_sweeper;
use judge_relay_base::telemetry::Metrics;
use judge_relay_protocol::Destination;
use judge_relay_store::recovery::reconciliation;

use crate::db::migrations::register_replica;
use crate::harness::app::{ByHand, TestApp};
use crate::harness::engine::STREAMS;
use crate::harness::process::Timer;
use crate::harness::wait::until_ok;

/// The lines of the printed metrics that begin so, in their order.
fn lines(metrics: &Metrics, start: &str) -> Vec<String> {
    let prefix = "judge_relay_";
    let text = metrics.render();
    let shown = text.lines().filter_map(|line| line.strip_prefix(prefix)).filter(|line| line.starts_with(start));
    shown.map(str::to_owned).collect()
}

async fn collected(relay: &TestApp<ByHand>) -> Metrics {
    let metrics = Metrics::fresh();
    collect(relay.engine(), &metrics).await.unwrap();
    metrics
}

async fn open(relay: &TestApp<ByHand>) -> [i64; 2] {
    let metrics = collected(relay).await;
    ["pending", "judging"].map(|state| metrics.submissions_open.with_label_values(&[state]).get())
}

fn hold_judging(relay: &TestApp<ByHand>) {
    relay.fake().set(|s| {
        s.judge_updates = false;
        s.judge_seconds = 1e6;
    });
}

#[actix::test]
async fn a_submission_is_counted_once_wherever_it_waits() {
    let relay = &TestApp::builder().by_hand().await;
    hold_judging(relay);
    assert_eq!(open(relay).await, [0, 0]);
    relay.submit("// verdict: ac").await;
    relay.submit("// verdict: ac").await;
    assert_eq!(open(relay).await, [2, 0], "in the backlog");
    relay.publish().await;
    assert_eq!(open(relay).await, [2, 0], "in its stream");
    relay.time_passes().await;
    relay.reconcile().await;
    assert_eq!(open(relay).await, [2, 0], "still there");
    let lane = [(Destination::of_lane("default"), 1)];
    let read = relay.engine().streams.read_new(&relay.engine().consumer(), &lane).await.unwrap();
    assert_eq!((read.len(), open(relay).await), (1, [2, 0]), "in somebody's hand");
    relay.dispatch().await;
    assert_eq!(open(relay).await, [0, 2], "at the controller");
    relay.deadlines_pass(true).await;
    relay.reconcile().await;
    assert_eq!(open(relay).await, [2, 0], "due again after a back-off");
    relay.database.execute("update outbox_events set quarantined_at = now() where published_at is null").await;
    assert_eq!(open(relay).await, [2, 0], "in quarantine");
    relay.database.execute("update outbox_events set quarantined_at = null").await;
    relay.fake().set(|s| s.judge_seconds = 0.0);
    relay.run_until_settled().await;
    assert_eq!(open(relay).await, [0, 0]);
}

/// What was committed, and the sum of where everything is.
async fn counts(relay: &TestApp<ByHand>) -> [i64; 2] {
    let counts = reconciliation::read(&relay.engine().pool).await.unwrap();
    let (_, lanes_add_up) = reconciliation::check_lanes(&relay.engine().pool).await.unwrap();
    assert!(!lanes_add_up || counts.missing() == 0, "the lanes' report hides {counts:?}");
    let ended = counts.judged + counts.parked + counts.cancelled + counts.removed;
    [counts.committed, ended + counts.waiting + counts.at_controller]
}

#[actix::test]
async fn the_counts_reconcile_wherever_submissions_are_and_show_each_hole() {
    let relay = &TestApp::builder().by_hand().await;
    hold_judging(relay);
    let other = relay.send("// verdict: ac").await;
    let one = relay.submit("// verdict: ac").await;
    let parked = relay.submit("// verdict: ac").await;
    relay.database.park(parked).await;
    let cancelled = relay.submit("// verdict: ac").await;
    relay.database.cancel(cancelled).await;
    assert_eq!(counts(relay).await, [4, 4]);
    assert!(reconciliation::check_lanes(&relay.engine().pool).await.unwrap().1, "one scan is enough");
    let metrics = Metrics::fresh();
    collect(relay.engine(), &metrics).await.unwrap();
    assert_eq!(lines(&metrics, "ledger{entry=\"committed"), ["ledger{entry=\"committed\"} 4"]);
    assert_eq!(lines(&metrics, "ledger{entry=\"parked"), ["ledger{entry=\"parked\"} 1"]);

    let one = one.0;
    let other = other.0;
    relay.database.execute(&format!("delete from outbox_events where aggregate_id = '{one}'")).await;
    assert_eq!(counts(relay).await, [4, 3], "nothing asks for its judging any more");
    relay.database.execute(&format!("delete from judge_attempts where submission_id = '{other}'")).await;
    assert_eq!(counts(relay).await, [4, 2], "nobody waits for its result any more");
    reconciliation::fold(&relay.engine().pool, 100).await.unwrap();
    assert_eq!(relay.database.row("select count(*) from ledger_moves").await, "0");
    assert_eq!(counts(relay).await, [4, 2], "the same, folded");
    relay.database.execute(&format!("delete from submissions where id = '{}'", parked.0)).await;
    assert_eq!(counts(relay).await, [4, 1], "what is gone without a sweep is missing");
    relay.database.execute("update submissions set updated_at = updated_at - interval '2 minutes'").await;
    relay.reconcile().await;
    assert_eq!(counts(relay).await, [4, 3], "the Reconciler has found the two that are there");
    assert!(is_urgent(relay, "submissions_missing").await);
    relay.database.execute("update ledger set committed = committed - 1").await;
    assert!(!is_urgent(relay, "submissions_missing").await, "as the manual advises");
}

#[actix::test]
async fn a_lost_entry_and_its_new_intent_are_one_submission_and_a_paused_lane_s_wait_is_seen() {
    let relay = &TestApp::builder().by_hand().await;
    relay.submit("// verdict: ac").await;
    relay.publish().await;
    relay.flush_redis().await;
    relay.reconcile().await;
    assert_eq!(open(relay).await, [1, 0]);
    relay.publish().await;
    relay.database.execute("update lanes set paused = true").await;
    relay.time_passes().await;
    relay.reconcile().await;
    assert_eq!(open(relay).await, [1, 0]);
    relay.database.execute("update lanes set paused = false").await;
    relay.run_until_settled().await;
    assert_eq!(open(relay).await, [0, 0]);
}

#[actix::test]
async fn backlogs_streams_attempts_dead_letters_and_quarantine_are_shown_and_what_is_over_is_not() {
    let relay = &TestApp::builder().by_hand().await;
    hold_judging(relay);
    let metrics = Metrics::fresh();
    relay.send("// verdict: ac").await;
    relay.submit("// verdict: ac").await;
    relay
        .database
        .execute(
            "insert into dead_letters (id, boundary, cause_class, message)
             values (gen_random_uuid(), 'JudgeDispatcher', 'refused_400', 'why')",
        )
        .await;
    collect(relay.engine(), &metrics).await.unwrap();
    assert_eq!(
        lines(&metrics, "outbox_pending{destination=\"judge:default"),
        ["outbox_pending{destination=\"judge:default\"} 1"]
    );
    assert_eq!(lines(&metrics, "attempts_live"), ["attempts_live{state=\"accepted\"} 1"]);
    assert_eq!(lines(&metrics, "dead_letters_open"), ["dead_letters_open{cause=\"refused_400\"} 1"]);
    assert_eq!(lines(&metrics, "outbox_quarantined "), ["outbox_quarantined 0"]);
    assert_eq!(lines(&metrics, "controller_silent"), ["controller_silent_seconds -1"]);
    relay.publish().await;
    relay
        .database
        .execute("update dead_letters set resolved_at = now(), resolved_by = 'test', resolution = 'seen'")
        .await;
    collect(relay.engine(), &metrics).await.unwrap();
    assert_eq!(lines(&metrics, "dead_letters_open"), [""; 0], "a cause without letters");
    assert_eq!(lines(&metrics, "stream_length{stream=\"judge:default"), ["stream_length{stream=\"judge:default\"} 1"]);
}

const OF_TABLES: [&str; 3] = ["submissions_open", "outbox_pending", "outbox_oldest_seconds"];
const OF_STREAMS: [&str; 3] = ["stream_length", "stream_pending", "stream_oldest_seconds"];

fn shown(metrics: &Metrics, names: [&str; 3]) -> [bool; 3] {
    names.map(|name| !lines(metrics, &format!("{name}{{")).is_empty())
}

#[actix::test]
async fn what_cannot_be_read_is_not_shown_and_the_failure_is() {
    let relay = &TestApp::builder()
        .short_timers(&[Timer::PostgresConnect, Timer::RedisConnect, Timer::RedisResponse])
        .by_hand()
        .await;
    let metrics = Metrics::fresh();
    relay.submit("// verdict: ac").await;
    collect(relay.engine(), &metrics).await.unwrap();
    assert_eq!((shown(&metrics, OF_TABLES), shown(&metrics, OF_STREAMS)), ([true; 3], [true; 3]));
    assert_eq!(lines(&metrics, "collector"), ["collector_up 1"]);
    for is_silent in [false, true] {
        if is_silent {
            relay.redis.hang()
        } else {
            relay.redis.cut()
        }
        collect(relay.engine(), &metrics).await.unwrap_err();
        assert_eq!((shown(&metrics, OF_TABLES), shown(&metrics, OF_STREAMS)), ([true; 3], [false; 3]));
        assert_eq!(metrics.collector_up.get(), 0);
        relay.redis.restore();
        until_ok(async || collect(relay.engine(), &metrics).await).await;
        assert_eq!((shown(&metrics, OF_STREAMS), metrics.collector_up.get()), ([true; 3], 1));
    }
    relay.postgresql.cut();
    collect(relay.engine(), &metrics).await.unwrap_err();
    assert_eq!(shown(&metrics, OF_TABLES), [false; 3]);
    assert_eq!(lines(&metrics, "outbox_quarantined "), ["outbox_quarantined NaN"]);
    assert_eq!(lines(&metrics, "controller_silent"), ["controller_silent_seconds NaN"]);
    relay.postgresql.restore();

    // Connections that were cut fail once more.
    until_ok(async || collect(relay.engine(), &metrics).await).await;
    assert_eq!((shown(&metrics, OF_TABLES), metrics.collector_up.get()), ([true; 3], 1));
    // Given up by the loop around it.
    relay.postgresql.hang();
    let given_up = tokio::time::timeout(Duration::from_millis(300), collect(relay.engine(), &metrics)).await;
    assert!(!matches!(given_up, Ok(Ok(_))), "nobody answers");
    relay.postgresql.restore();
    assert_eq!((shown(&metrics, OF_TABLES), metrics.collector_up.get()), ([false; 3], 0));
    let errors = |source| metrics.collector_errors_total.with_label_values(&[source]).get();
    assert!(errors("tables") >= 2 && errors("streams") >= 4, "{:?}", lines(&metrics, "collector_errors_total"));
}

#[actix::test]
async fn every_stream_and_every_destination_is_shown_and_a_new_lane_is_too() {
    let relay = &TestApp::builder().by_hand().await;
    relay.database.execute("insert into lanes (name, weight, position) values ('exam', 1, 100)").await;
    relay.reconcile().await;
    let text = collected(relay).await.render();
    for stream in STREAMS.into_iter().chain(["judge:exam"]) {
        for gauge in ["stream_length", "stream_pending", "stream_oldest_seconds"] {
            assert!(text.contains(&format!("judge_relay_{gauge}{{stream=\"{stream}\"}} ")), "{gauge} of {stream}");
        }
        if stream != "results" {
            for gauge in ["outbox_pending", "outbox_oldest_seconds"] {
                let line = format!("judge_relay_{gauge}{{destination=\"{stream}\"}} ");
                assert!(text.contains(&line), "{gauge} of {stream}");
            }
        }
    }
}

#[actix::test]
async fn an_age_is_that_of_the_oldest_and_reading_it_again_makes_nothing_younger() {
    const LANE: &Destination = &Destination::from_static("judge:default");
    const HOUR: f64 = 3_600.0;
    let relay = &TestApp::builder().by_hand().await;
    relay.submit("// verdict: ac").await;
    relay.submit("// verdict: ac").await;
    let older = "update outbox_events set occurred_at = occurred_at - interval '1 hour'
                 where event_id = (select event_id from outbox_events limit 1)";
    relay.database.execute(older).await;
    let waiting = collected(relay).await.outbox_oldest_seconds.with_label_values(&[LANE.as_str()]).get();
    assert!(waiting >= HOUR, "{waiting}");
    let mut redis = relay.raw_redis().await;
    let an_hour_ago = judge_relay_base::clock::now().timestamp_millis() - 3_600_000;
    let key = relay.engine().streams.key(LANE);
    let add = [key, format!("{an_hour_ago}-0"), "schema_version".to_owned(), "2".to_owned()];
    let _: String = redis::cmd("XADD").arg(&add).query_async(&mut redis).await.unwrap();
    relay.publish().await;
    let streams = &relay.engine().streams;
    let consumer = relay.engine().consumer();
    let read = streams.read_new(&consumer, &[(LANE.clone(), 10)]).await.unwrap();
    assert_eq!(read.len(), 3);
    for _ in 0..3 {
        streams.read_own(&consumer, LANE, "0", 10).await.unwrap();
        let age = collected(relay).await.stream_oldest_seconds.with_label_values(&[LANE.as_str()]).get();
        assert!(age >= HOUR, "{age}");
    }
}

#[actix::test]
async fn only_work_that_could_start_wants_slots() {
    let relay = &TestApp::builder().variable("JUDGE_RELAY_IN_FLIGHT_CAP", "4").by_hand().await;
    hold_judging(relay);
    relay.send("// verdict: ac").await;
    for _ in 0..4 {
        relay.submit("// verdict: ac").await;
    }
    for (change, wanted) in [
        ("update lanes set in_flight_cap = 3", 3),
        ("update lanes set paused = true", 1),
        ("update lanes set paused = false, in_flight_cap = null", 4),
        ("update outbox_events set cause = 'door', available_at = now() + '1 hour' where published_at is null", 1),
    ] {
        relay.database.execute(change).await;
        assert_eq!(lines(&collected(relay).await, "slots_wanted"), [format!("slots_wanted {wanted}")], "{change}");
    }
}

#[actix::test]
async fn expiring_tokens_are_counted_without_names() {
    let relay = &TestApp::builder().by_hand().await;
    let tokens = "insert into api_tokens (token_hash, name, tenant, role, created_at, expires_at, last_used_at)
                  select sha256(name::bytea), name, name, 'client', '2020-01-01', now() + days * interval '1 day', now()
                  from (values ('a', -1), ('b', 1), ('c', 2), ('d', 99), ('installation-drill-1', 1)) as token (name, days)";
    relay.database.execute(tokens).await;
    let expected = [r#"client_tokens{state="expired"} 1"#, r#"client_tokens{state="expiring"} 2"#];
    assert_eq!(lines(&collected(relay).await, "client_tokens"), expected);
}

async fn is_urgent(relay: &TestApp<ByHand>, code: &str) -> bool {
    register_replica(&relay.database, "pod-1", "test").await;
    !lines(&collected(relay).await, &format!(r#"notices{{code="{code}",urgent="true"}}"#)).is_empty()
}

#[actix::test]
async fn only_a_complete_read_ends_a_notice() {
    const PARKED: &str = r#"notices{code="dead_letters",urgent="true"} 1"#;
    let relay = &TestApp::builder()
        .short_timers(&[Timer::PostgresConnect, Timer::RedisConnect, Timer::RedisResponse])
        .by_hand()
        .await;
    let metrics = Metrics::fresh();
    let state = || (lines(&metrics, PARKED).len(), metrics.notices_up.get());
    relay.database.park(relay.submit("// verdict: ac").await).await;
    relay.redis.cut();
    collect(relay.engine(), &metrics).await.unwrap_err();
    assert_eq!(state(), (1, 0), "a notice can begin without Redis");
    let resolve = "update dead_letters set resolved_at = now(), resolved_by = 'test', resolution = 'seen'";
    relay.database.execute(resolve).await;
    collect(relay.engine(), &metrics).await.unwrap_err();
    assert_eq!(state(), (1, 0));
    relay.redis.restore();
    until_ok(async || collect(relay.engine(), &metrics).await).await;
    assert_eq!(state(), (0, 1));

    relay.database.park(relay.submit("// verdict: ac").await).await;
    until_ok(async || collect(relay.engine(), &metrics).await).await;
    assert_eq!(state(), (1, 1));
    relay.postgresql.hang();
    let given_up = tokio::time::timeout(Duration::from_millis(300), collect(relay.engine(), &metrics)).await;
    assert!(!matches!(given_up, Ok(Ok(_))), "nobody answers");
    assert_eq!(state(), (1, 0));
}

#[actix::test]
async fn a_long_wait_is_urgent_unless_its_lane_is_paused() {
    let relay = &TestApp::builder().by_hand().await;
    hold_judging(relay);
    relay.send("// verdict: ac").await;
    relay.submit("// verdict: ac").await;
    // Otherwise, the wait is urgent sooner, because nothing is dispatching.
    relay.database.execute("update lanes set updated_at = now() + interval '1 hour'").await;
    let age = |minutes: u32| {
        let since = format!("now() - interval '{minutes} minutes'");
        format!("update outbox_events set occurred_at = {since}, available_at = {since} where published_at is null")
    };
    for (change, expected) in [(age(9), false), (age(11), true), ("update lanes set paused = true".to_owned(), false)] {
        relay.database.execute(&change).await;
        assert_eq!(is_urgent(relay, "backlog_old").await, expected, "{change}");
    }
}

#[actix::test]
async fn events_that_wait_or_are_about_to_expire_and_unknown_results_are_urgent() {
    let relay = &TestApp::builder().variable("JUDGE_RELAY_KEEP_EVENTS_DAYS", "10").by_hand().await;
    retention_sweeper::pass(relay.engine()).await.unwrap();
    relay.submit("// verdict: ac").await;
    let setup = "update outbox_events set destination = 'events';
        insert into event_log
        select 1, gen_random_uuid(), 'default', 'course', 'a', 'Opened', '{}', 1, 1, now(), now() - interval '4 days';
        insert into feed_readers (tenant, name, position) values ('default', 'slow', 0);
        insert into stream_marks (destination, settled_until, copied_through) values ('own-events', now(), 1);
        insert into results (id, judge_id, submission_id, generation, disposition, body, via, received_at, applied_at)
        select id, id, id, 1, 'unknown', '', 'callback', now(), now() - interval '2 hours' from gen_random_uuid() id";
    relay.database.execute(setup).await;
    for (code, change) in [
        ("events_waiting", "update outbox_events set occurred_at = now() - interval '3 minutes'"),
        ("events_waiting", "update stream_marks set copied_through = 0 where destination = 'own-events'"),
        ("events_expiring", "update event_log set logged_at = now() - interval '6 days'"),
        ("results_unknown", "update results set applied_at = now()"),
    ] {
        relay.database.execute("update outbox_events set occurred_at = now()").await;
        assert!(!is_urgent(relay, code).await, "before: {change}");
        relay.database.execute(change).await;
        assert!(is_urgent(relay, code).await, "{change}");
    }
}

#[actix::test]
async fn results_that_stay_in_redis_are_urgent() {
    let relay = &TestApp::builder().without_results_loop().by_hand().await;
    let mut redis = relay.raw_redis().await;
    let key = relay.engine().streams.key(&Destination::RESULTS);
    let now = judge_relay_base::clock::now().timestamp_millis();
    for (age_ms, expected) in [(180_000, true), (0, false)] {
        let add = [&key, "MAXLEN", "1", &format!("{}-0", now - age_ms), "body", ""];
        let _: String = redis::cmd("XADD").arg(&add).query_async(&mut redis).await.unwrap();
        assert_eq!(is_urgent(relay, "results_waiting").await, expected);
    }
}
