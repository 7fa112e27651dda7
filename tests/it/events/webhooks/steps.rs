//! The delivery rules on a real database, step by step. The test plays the replicas and makes up the answers; nothing is sent.

use std::sync::Arc;
use std::time::Duration;

use chrono::DateTime;
use judge_relay::actors::events::webhook_sender::WebhookSender;
use judge_relay::actors::periodic::Periodic;
use judge_relay_base::tls;
use judge_relay_protocol::retry::Backoff;
use judge_relay_protocol::webhook::delivery::{DeliveryOutcome, DeliveryRules};
use judge_relay_store::events::event_log::feed::{self, After};
use judge_relay_store::events::webhooks::WebhookAttempt;
use judge_relay_store::events::webhooks::deliveries::{self, DeliveryChange, DeliveryFilter};
use judge_relay_store::events::webhooks::endpoints::{self, EndpointChange, Target, WebhookEndpoint, WebhookSettings};
use judge_relay_store::events::webhooks::retention;
use judge_relay_store::events::webhooks::sending::{self, Finished, Sender};
use judge_relay_store::events::{consumer_lag, event_log};
use uuid::Uuid;

use crate::harness::app::TestApp;
use crate::harness::database::TestDatabase;
use crate::harness::process::panicking_at_first_item;

const HOUR: Duration = Duration::from_secs(3_600);
const TARGET: Target<'static> = Target { tenant: "t", name: "hook", by: "test" };

struct Endpoint {
    database: TestDatabase,
    id: Uuid,
    rules: DeliveryRules,
    replica: Uuid,
    /// Event names with their leases.
    running: Vec<(String, Uuid)>,
}

impl Endpoint {
    /// Retries are due at once.
    async fn with_events(names: &str) -> Endpoint {
        let database = TestDatabase::fresh().await;
        super::log_events(&database.client, "t", "before").await;
        endpoints::change(&database.pool, TARGET, &EndpointChange::Create(WebhookSettings::default())).await.unwrap();
        super::log_events(&database.client, "other", "foreign").await;
        super::log_events(&database.client, "t", names).await;
        let id = database.row("select id from webhook_endpoints").await.parse().unwrap();
        let backoff = Backoff { base: Duration::ZERO, max: HOUR };
        let rules = DeliveryRules { concurrency: 3, attempts_max: 3, backoff };
        Endpoint { database, id, rules, replica: Uuid::new_v4(), running: Vec::new() }
    }

    /// Records answers such as `a1=200 b1=500`, and returns the events that are sent next. 0 is no connection,
    /// 1 is a timeout, and a `!` after the status asks for a pause of an hour.
    async fn step(&mut self, answers: &str) -> String {
        let mut finished = Vec::new();
        for (name, status) in answers.split(' ').filter_map(|answer| answer.split_once('=')) {
            let (_, lease) = self.running.remove(self.running.iter().position(|(one, _)| one == name).expect(name));
            let (status, pause) = (status.trim_end_matches('!'), status.ends_with('!').then_some(HOUR));
            let outcome = match status.parse().unwrap() {
                0 => DeliveryOutcome::NotSent,
                1 => DeliveryOutcome::NoAnswer,
                status => DeliveryOutcome::Answered(status, pause),
            };
            let attempt = WebhookAttempt { duration_ms: 1, status: status.parse().ok(), ..Default::default() };
            finished.push(Finished { lease, outcome, attempt });
        }
        let running: Vec<Uuid> = self.running.iter().map(|(_, lease)| *lease).collect();
        let sender =
            Sender { instance: self.replica, running: &running, timeout: HOUR, lease: HOUR, rules: &self.rules };
        let mut names = Vec::new();
        for lease in sending::step(&self.database.pool, self.id, &sender, &finished).await.unwrap().unwrap().leased {
            let position = lease.head.as_ref().unwrap().position;
            let name = self.database.row(&format!("select type from event_log where position = {position}")).await;
            self.running.push((name.clone(), lease.id));
            names.push(name);
        }
        names.join(" ")
    }

    /// Pairs of answers and what must be sent after them.
    async fn play(&mut self, script: &[(&str, &str)]) {
        for (number, (answers, next)) in script.iter().enumerate() {
            assert_eq!(self.step(answers).await, *next, "step {number} of {script:?}");
        }
    }

    async fn read(&self) -> WebhookEndpoint {
        endpoints::read(&self.database.pool, "t", "hook").await.unwrap().unwrap()
    }

    async fn change(&self, change: EndpointChange) {
        endpoints::change(&self.database.pool, TARGET, &change).await.unwrap();
    }

    async fn has_failed_for(&self, time: &str) {
        let since = format!("jsonb_build_object('failing_since', clock_timestamp() - interval '{time}')");
        self.database.execute(&format!("update webhook_endpoints set health = health || {since}")).await;
    }

    /// Logs a verdict with this name as its type. `history` is the submission's earlier outbox rows, such as `(1, 'JudgeRequested')`.
    async fn log_verdict(&self, name: &str, generation: i32, history: &str) {
        let id = Uuid::new_v4();
        let sql = format!(
            "insert into outbox_events (event_id, aggregate_id, aggregate_sequence, generation, destination, event_type, cause, payload, superseded_at)
             select gen_random_uuid(), '{id}', row_number() over (), generation, 'events', type, 'verdict', '{{}}', now()
             from (values {history}, ({generation}, 'SubmissionJudged')) as row (generation, type);
             insert into event_log select (select position + 1 from event_log_head), gen_random_uuid(), 't', 'submission', '{id}', '{name}',
                    jsonb_build_object('generation', {generation}), count(*), 1, now(), now()
             from outbox_events where aggregate_id = '{id}'"
        );
        self.database.execute(&sql).await;
    }

    /// `a1` is parked, and `b1` is delivered.
    async fn with_parked_event() -> Endpoint {
        let mut endpoint = Endpoint::with_events("a1 b1").await;
        endpoint.play(&[("", "a1 b1"), ("a1=500", "a1"), ("b1=200 a1=500", "a1"), ("a1=500", "")]).await;
        endpoint
    }

    async fn let_an_hour_pass(&self) {
        self.database.execute("update webhook_deliveries set parked_until = parked_until - interval '1 hour'").await;
    }

    async fn skip_the_gap(&self) {
        self.database.execute("update webhook_endpoints set pace = pace - 'next_start_at'").await;
    }

    /// Lets the whole log expire, and returns the events that are still stored.
    async fn expire_log(&self) -> String {
        event_log::expire_through(&self.database.pool, i64::MAX).await.unwrap();
        retention::sweep(&self.database.pool).await.unwrap();
        self.database.row("select coalesce(string_agg(type, ' ' order by position), 'none') from event_log").await
    }

    async fn change_deliveries(&self, change: DeliveryChange, filter: DeliveryFilter) -> usize {
        deliveries::change(&self.database.pool, TARGET, change, &filter, 0, false).await.unwrap().unwrap().count
    }

    async fn next_step_in(&self) -> Option<f64> {
        sending::schedule(&self.database.pool).await.unwrap()[0].1
    }
}

fn in_state(state: &str) -> DeliveryFilter {
    DeliveryFilter { state: Some(state.to_owned()), ..Default::default() }
}

#[actix::test]
async fn a_rejected_event_holds_only_its_aggregate_until_it_is_parked() {
    let mut endpoint = Endpoint::with_events("a1 a2 b1 c1 d1 b2 SubmissionJudging").await;
    assert_eq!((endpoint.next_step_in().await, endpoint.read().await.pending), (Some(0.0), 6));
    endpoint
        .play(&[("", "a1 b1 c1"), ("", ""), ("b1=200 c1=204 a1=500", "a1 d1 b2"), ("d1=200 b2=200 a1=500", "a1")])
        .await;
    endpoint.play(&[("a1=500", "a2"), ("a2=200", "")]).await;
    let read = endpoint.read().await;
    assert_eq!((read.state.as_str(), read.pending, read.parked), ("active", 0, 1));
}

#[actix::test]
async fn a_parked_delivery_is_retried_hourly_and_its_failures_are_not_the_endpoints() {
    let mut endpoint = Endpoint::with_parked_event().await;
    for _ in 0..4 {
        assert!(endpoint.next_step_in().await.is_some_and(|seconds| (2_000.0..=3_600.0).contains(&seconds)));
        endpoint.let_an_hour_pass().await;
        endpoint.play(&[("", "a1"), ("a1=500", "")]).await;
    }
    let read = endpoint.read().await;
    assert_eq!((read.state.as_str(), read.failing_since, read.parked), ("active", None, 1));
    let listed = deliveries::list(&endpoint.database.pool, TARGET, &in_state("parked"), None, 1).await.unwrap();
    assert!(listed.unwrap()[0].due_at.is_some());

    endpoint.let_an_hour_pass().await;
    super::log_events(&endpoint.database.client, "t", "a2 a3").await;
    endpoint.play(&[("", "a2"), ("a2=200", "a3"), ("a3=200", "a1"), ("a1=200", "")]).await;
    assert_eq!((endpoint.read().await.parked, endpoint.next_step_in().await), (0, None));
}

#[actix::test]
async fn no_failure_of_a_parked_delivery_slows_down_the_others() {
    let mut endpoint = Endpoint::with_parked_event().await;
    for failure in ["0", "1", "410", "429", "429!", "500!", "503", "503!", "504"] {
        endpoint.change(EndpointChange::Enable).await;
        endpoint.play(&[("", "a1")]).await;
        let pace = endpoint.database.row("select pace::text from webhook_endpoints").await;
        endpoint.play(&[(&format!("a1={failure}"), "")]).await;
        assert_eq!(endpoint.database.row("select pace::text from webhook_endpoints").await, pace, "{failure}");
        assert_eq!(endpoint.read().await.state.as_str(), "active", "{failure}");
        super::log_events(&endpoint.database.client, "t", "a2 c1 d1").await;
        endpoint.play(&[("", "a2 c1 d1"), ("a2=200 c1=200 d1=200", "")]).await;
    }
    super::log_events(&endpoint.database.client, "t", "e1").await;
    endpoint.play(&[("", "e1"), ("e1=410", "")]).await;
    assert_eq!(endpoint.read().await.state.as_str(), "disabled");
}

#[actix::test]
async fn a_hanging_parked_retry_only_counts_toward_the_configured_limit() {
    for (configured, sent) in [(1, ""), (2, "c1"), (3, "c1")] {
        let mut endpoint = Endpoint::with_parked_event().await;
        endpoint.rules.concurrency = configured;
        endpoint.database.execute(r#"update webhook_endpoints set pace = '{"limit": 1}'"#).await;
        endpoint.let_an_hour_pass().await;
        endpoint.play(&[("", "a1")]).await;
        super::log_events(&endpoint.database.client, "t", "c1 d1").await;
        endpoint.play(&[("", sent)]).await;
    }
}

#[actix::test]
async fn a_probe_leaves_out_the_aggregate_of_a_hanging_parked_retry() {
    let mut endpoint = Endpoint::with_parked_event().await;
    endpoint.let_an_hour_pass().await;
    endpoint.play(&[("", "a1")]).await;
    super::log_events(&endpoint.database.client, "t", "c1 d1 a2").await;
    // The third probe of an outage takes the newest untried delivery.
    let outage = "update webhook_endpoints set health = health || jsonb_build_object('probe_at', now(), 'probes', 2)";
    endpoint.database.execute(outage).await;
    endpoint.play(&[("", "d1"), ("d1=200", "c1"), ("c1=200 a1=500", "a2")]).await;
}

#[actix::test]
async fn only_parked_deliveries_wait_for_the_gap_after_a_parked_retry() {
    let mut endpoint = Endpoint::with_parked_event().await;
    let throttled = r#"update webhook_endpoints set pace = '{"gap": {"secs": 3600, "nanos": 0}}';
        update webhook_deliveries set state = 'parked', parked_until = now() - (100 - position) * interval '1 s'"#;
    endpoint.database.execute(throttled).await;
    endpoint.play(&[("", "a1"), ("a1=500", "")]).await;
    super::log_events(&endpoint.database.client, "t", "c1").await;
    endpoint.play(&[("", "c1"), ("c1=200", "")]).await;

    endpoint.database.execute("update webhook_endpoints set health = health - 'parked_paused_until'").await;
    assert_eq!(endpoint.step("").await, "", "b1 also waits for the gap after c1");
    endpoint.skip_the_gap().await;
    endpoint.play(&[("", "b1")]).await;
}

#[actix::test]
async fn a_rate_limiter_that_rejects_a_parked_delivery_pauses_the_other_parked_ones() {
    let mut endpoint = Endpoint::with_parked_event().await;
    let pause = "select extract(epoch from next_step_at - (health ->> 'parked_paused_until')::timestamptz)::int,
                        next_step_at > now() + interval '1 minute' from webhook_endpoints";
    let park =
        "update webhook_deliveries set state = 'parked', parked_until = now() - (100 - position) * interval '1 s'";
    for (failure, expected) in [("429", "0 f"), ("503!", "0 f"), ("429!", "0 t")] {
        endpoint.change(EndpointChange::Enable).await;
        endpoint.database.execute(park).await;
        endpoint.play(&[("", "a1"), (&format!("a1={failure}"), "")]).await;
        assert_eq!(endpoint.database.row(pause).await, expected, "{failure}");
    }
}

#[actix::test]
async fn parked_deliveries_go_one_at_a_time_and_enabling_retries_them_now() {
    let mut endpoint = Endpoint::with_parked_event().await;
    let park = "update webhook_deliveries set state = 'parked', parked_until = now() where state = 'delivered'";
    endpoint.database.execute(park).await;
    endpoint.change(EndpointChange::Enable).await;
    endpoint.play(&[("", "b1"), ("", ""), ("b1=500", "a1"), ("a1=500", "")]).await;
}

#[actix::test]
async fn a_discarded_delivery_stays_discarded_and_holds_up_nothing() {
    let mut endpoint = Endpoint::with_events("a1 b1 a2").await;
    endpoint.play(&[("", "a1 b1"), ("b1=200", "")]).await;
    assert_eq!(endpoint.change_deliveries(DeliveryChange::Discard, in_state("delivered")).await, 0);
    let position = endpoint.database.row("select position from event_log where type = 'a1'").await.parse().ok();
    let a1 = DeliveryFilter { position, ..Default::default() };
    assert_eq!(endpoint.change_deliveries(DeliveryChange::Discard, a1).await, 1);
    endpoint.play(&[("", ""), ("a1=500", "a2"), ("a2=200", "")]).await;
    assert_eq!((endpoint.expire_log().await.as_str(), endpoint.read().await.expired), ("none", 0));
}

#[actix::test]
async fn a_503_is_throttling_only_soon_after_a_success() {
    for (seconds, state) in [(30, "active"), (61, "failing")] {
        let mut endpoint = Endpoint::with_events("a1 b1 c1 d1").await;
        endpoint.play(&[("", "a1 b1 c1"), ("a1=200", "d1")]).await;
        let age = format!(
            "update webhook_endpoints
             set health = jsonb_set(health, '{{succeeded_at}}', to_jsonb((health ->> 'succeeded_at')::timestamptz - interval '{seconds} s'))"
        );
        endpoint.database.execute(&age).await;
        endpoint.play(&[("b1=503 c1=503 d1=503", "")]).await;
        assert_eq!(endpoint.read().await.state.as_str(), state);
    }
}

#[actix::test]
async fn a_throttled_endpoint_is_slowed_down_and_only_fails_if_it_accepts_nothing() {
    let mut endpoint = Endpoint::with_events("a1 b1 c1 d1").await;
    endpoint.play(&[("", "a1 b1 c1"), ("a1=429 b1=429 c1=429", "")]).await;
    for request in 2..=18 {
        assert_eq!(endpoint.read().await.state.as_str(), "active", "before request {request}");
        endpoint.skip_the_gap().await;
        endpoint.play(&[("", "a1"), ("a1=429", "")]).await;
    }
    assert_eq!(endpoint.read().await.state.as_str(), "failing");
}

#[actix::test]
async fn aggregates_of_different_types_do_not_wait_for_each_other() {
    let mut endpoint = Endpoint::with_events("a1").await;
    let copy = "insert into event_log select position + 1, gen_random_uuid(), tenant, 'user', aggregateid, 'a2', payload, sequence,
                schema_version, occurred_at, logged_at from event_log where type = 'a1'";
    endpoint.play(&[("", "a1")]).await;
    endpoint.database.execute(copy).await;
    endpoint.play(&[("", "a2")]).await;
}

#[actix::test]
async fn an_outage_retries_only_the_oldest_uses_no_attempts_and_never_disables() {
    let mut endpoint = Endpoint::with_events("a1 b1 c1 d1 a2").await;
    endpoint.play(&[("", "a1 b1 c1"), ("b1=0", ""), ("a1=0 c1=0", "a1")]).await;
    endpoint.has_failed_for("400 days").await;
    endpoint.play(&[("a1=0", "a1"); 15]).await;
    assert_eq!(endpoint.read().await.state.as_str(), "failing");
    endpoint.change(EndpointChange::Disable).await;
    endpoint.play(&[("a1=0", "")]).await;
    let used = "select sum(attempts_used), max(jsonb_array_length(history)) from webhook_deliveries";
    assert_eq!(endpoint.database.row(used).await, "0 10");

    super::log_events(&endpoint.database.client, "t", "e1").await;
    let lags = consumer_lag::of_log(&endpoint.database.pool).await.unwrap();
    assert!(
        lags.iter().any(|lag| (&*lag.kind, &*lag.name, lag.events) == ("webhook", "hook", 6) && lag.seconds > 0.0),
        "{lags:?}"
    );
    endpoint.change(EndpointChange::Enable).await;
    endpoint.play(&[("", "a1"), ("a1=0", "a1"), ("a1=200", "b1 c1 d1"), ("b1=200 c1=200", "a2 e1")]).await;
}

#[actix::test]
async fn the_only_event_is_not_parked_until_another_succeeds() {
    let mut endpoint = Endpoint::with_events("a1 a2").await;
    endpoint.play(&[("", "a1")]).await;
    endpoint.play(&[("a1=500", "a1"); 8]).await;
    super::log_events(&endpoint.database.client, "t", "b1").await;
    endpoint.play(&[("", "b1"), ("b1=200 a1=500", "a2")]).await;
}

#[actix::test]
async fn the_only_event_that_is_in_flight_when_an_outage_begins_is_not_parked() {
    for answers in ["b1=200 a1=502", "a1=502 b1=200"] {
        let mut endpoint = Endpoint::with_events("a1 b1").await;
        endpoint.play(&[("", "a1 b1"), (answers, "a1")]).await;
        endpoint.play(&[("a1=502", "a1"); 8]).await;
        let read = endpoint.read().await;
        assert_eq!((read.state.as_str(), read.pending, read.parked), ("failing", 1, 0), "{answers}");
    }
}

#[actix::test]
async fn a_rejected_oldest_event_does_not_hide_the_end_of_an_outage() {
    let mut endpoint = Endpoint::with_events("a1 b1 c1 d1").await;
    endpoint
        .play(&[("", "a1 b1 c1"), ("a1=500 b1=500 c1=500", "a1"), ("a1=500", "a1"), ("a1=500", "d1"), ("d1=500", "a1")])
        .await;
    endpoint.play(&[("a1=500", "a1"); 7]).await;
    endpoint.play(&[("a1=500", "d1"), ("d1=200", "a1 b1 c1")]).await;
    assert_eq!(endpoint.database.row("select sum(attempts_used) from webhook_deliveries").await, "0");
}

#[actix::test]
async fn retry_after_and_backoff_wait_and_gone_disables() {
    let mut endpoint = Endpoint::with_events("a1 b1 b2").await;
    endpoint.play(&[("", "a1 b1"), ("a1=507!", ""), ("b1=200", "")]).await;
    assert!(endpoint.next_step_in().await > Some(3_000.0) && endpoint.read().await.paused_until.is_some());
    assert_eq!(endpoint.read().await.state.as_str(), "paused");
    endpoint.change(EndpointChange::Enable).await;
    endpoint.play(&[("", "a1 b2"), ("b2=200 a1=500", "a1")]).await;
    (endpoint.rules.backoff.base, endpoint.rules.attempts_max) = (HOUR, 4);
    endpoint.play(&[("a1=500", "")]).await;
    assert!(endpoint.next_step_in().await > Some(2_000.0));
    endpoint.change(EndpointChange::Enable).await;
    endpoint.play(&[("", "a1"), ("a1=410", "")]).await;
    let read = endpoint.read().await;
    assert_eq!((read.disabled_reason.as_deref(), read.pending), (Some("gone"), 1));
}

#[actix::test]
async fn a_lease_ends_with_its_replica_its_time_or_its_url_and_a_late_answer_is_ignored() {
    let mut endpoint = Endpoint::with_events("a1 a2").await;
    endpoint.play(&[("", "a1")]).await;
    for end in [
        "delete from instances",
        r#"update webhook_endpoints set leases = jsonb_set(leases, '{0,until}', '"2020-01-01T00:00:00Z"')"#,
    ] {
        let owner = std::mem::replace(&mut endpoint.replica, Uuid::new_v4());
        let alive = format!(
            "insert into instances (instance_id, hostname, version, heartbeat_at) values ('{owner}', 'h', 'v', 'infinity')"
        );
        endpoint.database.execute(&alive).await;
        endpoint.play(&[("", "")]).await;
        assert!(endpoint.next_step_in().await.is_some());
        endpoint.database.execute(end).await;
        endpoint.play(&[("", "a1"), ("a1=410", "")]).await;
    }
    // The actor restarts.
    endpoint.running.clear();
    endpoint.play(&[("", "a1")]).await;
    endpoint
        .change(EndpointChange::Update(WebhookSettings { url: Some("new".to_owned()), ..Default::default() }))
        .await;
    endpoint.play(&[("a1=410", "a1"), ("a1=200", "a2")]).await;
}

#[actix::test]
async fn repeated_events_keep_their_order_and_wait_for_a_request_in_flight() {
    let mut endpoint = Endpoint::with_events("a1 a2 a3").await;
    endpoint.play(&[("", "a1"), ("a1=200", "a2"), ("a2=200", "a3")]).await;
    assert_eq!(endpoint.change_deliveries(DeliveryChange::Repeat, in_state("delivered")).await, 2);
    endpoint.play(&[("", ""), ("a3=500", "a1"), ("a1=200", "a2"), ("a2=200", "a3")]).await;
}

#[actix::test]
async fn an_undelivered_event_outlives_the_log_for_its_endpoint_only() {
    let mut endpoint = Endpoint::with_parked_event().await;
    let pool = endpoint.database.pool.clone();
    let old_cursor = event_log::read(&pool, "t", 0, 2).await.unwrap()[1].cursor();
    super::log_events(&endpoint.database.client, "t", "c1").await;
    assert_eq!(endpoint.expire_log().await, "a1 c1", "c1 doesn't have a delivery yet");
    endpoint.play(&[("", "c1")]).await;
    assert_eq!(endpoint.expire_log().await, "a1 c1");
    let read = endpoint.read().await;
    assert_eq!((read.pending, read.parked, read.expired), (1, 1, 0));
    assert!(event_log::read(&pool, "t", 0, 10).await.unwrap().is_empty());
    assert!(feed::page(&pool, "t", After::Cursor(old_cursor), 10).await.unwrap().is_err());

    let time = endpoint.database.row("select to_json(logged_at) #>> '{}' from event_log where type = 'c1'").await;
    let time = Some(time.parse().unwrap());
    for (from, to, expected) in [(time, None, "c1"), (None, time, "a1")] {
        let filter = DeliveryFilter { from, to, ..Default::default() };
        let listed = deliveries::list(&pool, TARGET, &filter, None, 10).await.unwrap().unwrap();
        assert_eq!(Vec::from_iter(listed.iter().map(|one| &one.event_type)), [expected]);
    }
    endpoint.let_an_hour_pass().await;
    endpoint.play(&[("c1=200", "a1")]).await;
    assert_eq!(endpoint.expire_log().await, "a1");
    endpoint.play(&[("a1=200", "")]).await;
    assert_eq!(endpoint.expire_log().await, "none");
}

#[actix::test]
async fn a_parked_event_expires_for_a_disabled_endpoint_and_stays_for_another() {
    let endpoint = Endpoint::with_parked_event().await;
    let other = Target { name: "other", ..TARGET };
    let pool = &endpoint.database.pool;
    endpoints::change(pool, other, &EndpointChange::Create(WebhookSettings::default())).await.unwrap();
    let share = "insert into webhook_deliveries (endpoint_id, position, event_id, aggregate_type, aggregate_id)
                 select e.id, d.position, event_id, aggregate_type, aggregate_id
                 from webhook_endpoints e, webhook_deliveries d where name = 'other' and state = 'parked'";
    endpoint.database.execute(share).await;
    endpoint.change(EndpointChange::Disable).await;
    assert_eq!(endpoint.expire_log().await, "a1");
    let read = endpoint.read().await;
    assert_eq!((read.parked, read.expired), (0, 1));
    endpoints::change(pool, other, &EndpointChange::Delete).await.unwrap();
    assert_eq!(endpoint.expire_log().await, "none");
}

#[actix::test]
async fn a_disabled_endpoints_deliveries_expire_and_the_rest_continues() {
    let mut endpoint = Endpoint::with_events("b1 a1 a2").await;
    endpoint.play(&[("", "b1 a1"), ("b1=200 a1=410", "")]).await;
    let pool = endpoint.database.pool.clone();
    assert_eq!(retention::sweep(&pool).await.unwrap(), 0);
    let a1 = endpoint.database.row("select position from event_log where type = 'a1'").await;
    event_log::expire_through(&pool, a1.parse().unwrap()).await.unwrap();
    assert_eq!((retention::sweep(&pool).await.unwrap(), endpoint.read().await.expired), (2, 1));
    endpoint.change(EndpointChange::Enable).await;
    endpoint.play(&[("", "a2")]).await;
    endpoint.change(EndpointChange::Delete).await;
    assert!(sending::schedule(&pool).await.unwrap().is_empty());
    assert_eq!(retention::sweep(&pool).await.unwrap(), 1);
    assert_eq!(endpoint.database.row("select count(*) from webhook_endpoints").await, "0");
}

#[actix::test]
async fn a_late_success_at_the_start_of_an_outage_parks_nothing() {
    let mut endpoint = Endpoint::with_events("a1 b1 c1").await;
    endpoint.play(&[("", "a1 b1 c1"), ("a1=500 b1=500 c1=200", "a1 b1"), ("a1=500 b1=500", "a1 b1")]).await;
    let mut probe = endpoint.step("a1=500 b1=500").await;
    for _ in 0..15 {
        assert!(["a1", "b1"].contains(&&*probe), "{probe:?}");
        probe = endpoint.step(&format!("{probe}=500")).await;
    }
    let read = endpoint.read().await;
    assert_eq!((read.state.as_str(), read.pending, read.parked), ("failing", 2, 0));
}

#[actix::test]
async fn the_limit_starts_low_grows_with_answers_halves_after_a_timeout_and_obeys_the_endpoint() {
    let mut endpoint = Endpoint::with_events("a b c d e f g h i j k l m n o p q r").await;
    endpoint.rules.concurrency = 6;
    endpoint.play(&[("", "a b c d"), ("a=200", "e f"), ("b=200 c=200", "g h i"), ("i=504", "")]).await;
    assert_eq!(endpoint.read().await.concurrency, Some(3));
    endpoint.play(&[("d=200 e=200", ""), ("f=200", "i")]).await;

    let limited = |max| EndpointChange::Update(WebhookSettings { concurrency_max: Some(max), ..Default::default() });
    endpoint.change(limited(Some(1))).await;
    endpoint.change(EndpointChange::Enable).await;
    endpoint.play(&[("g=200 h=200", ""), ("i=200", "j"), ("j=200", "k")]).await;
    endpoint.change(limited(None)).await;
    endpoint.play(&[("k=200", "l m")]).await;
}

#[actix::test]
async fn first_verdicts_go_before_rejudges() {
    let mut endpoint = Endpoint::with_events("a1").await;
    endpoint.rules.concurrency = 1;
    endpoint.log_verdict("rejudged", 2, "(1, 'JudgeRequested'), (1, 'SubmissionJudged'), (2, 'JudgeRequested')").await;
    endpoint.log_verdict("imported", 2, "(2, 'JudgeRequested')").await;
    endpoint.log_verdict("first", 1, "(1, 'JudgeRequested')").await;
    endpoint.log_verdict("rejudged_while_waiting", 2, "(1, 'JudgeRequested'), (2, 'JudgeRequested')").await;
    endpoint.play(&[("", "a1"), ("a1=200", "first"), ("first=200", "rejudged_while_waiting")]).await;
    endpoint.play(&[("rejudged_while_waiting=200", "rejudged"), ("rejudged=200", "imported")]).await;
}

#[actix::test]
async fn new_events_go_before_repeats_and_replays_but_not_within_an_aggregate() {
    let mut endpoint = Endpoint::with_events("a1 b1 c1 d1").await;
    endpoint.rules.concurrency = 1;
    endpoint.play(&[("", "a1"), ("a1=200", "b1"), ("b1=200", "c1")]).await;
    let all = DeliveryFilter { from: Some(DateTime::UNIX_EPOCH), ..Default::default() };
    endpoint.change_deliveries(DeliveryChange::Repeat, all).await;
    for (name, id, age) in [("replayed", "id", "0"), ("archived", "gen_random_uuid()", "100 days")] {
        let again = format!(
            "insert into event_log select (select position + 1 from event_log_head), {id}, tenant, aggregatetype, '{name}', '{name}',
                    payload, sequence, schema_version, now() - interval '{age}', now() from event_log where type = 'a1'"
        );
        endpoint.database.execute(&again).await;
    }
    super::log_events(&endpoint.database.client, "t", "a2 e1").await;
    let mut last = "c1";
    for next in ["d1", "e1", "a1", "a2", "b1", "replayed", "archived"] {
        endpoint.play(&[(&format!("{last}=200"), next)]).await;
        last = next;
    }
}

#[actix::test]
async fn an_endpoint_that_panics_holds_up_no_other() {
    let app = TestApp::builder().by_hand().await;
    let pool = &app.database.pool;
    for tenant in ["a", "b"] {
        let create = EndpointChange::Create(WebhookSettings::default());
        endpoints::change(pool, Target { tenant, ..TARGET }, &create).await.unwrap();
        // The endpoint has not asked for this type, so its step sends nothing.
        super::log_events(&app.database.client, tenant, "SubmissionJudging").await;
    }
    let mut sender = WebhookSender::new(panicking_at_first_item(app.engine()), Arc::new(tls::system_client_config()));
    assert!(sender.pass().await.unwrap_err().to_string().contains("a bug"));
    sender.pass().await.unwrap();
    let schedule = sending::schedule(pool).await.unwrap();
    assert_eq!(schedule.iter().filter(|(_, seconds)| *seconds == Some(0.0)).count(), 1, "{schedule:?}");
}

#[tokio::test]
async fn a_submission_knows_its_open_webhook() {
    let mut endpoint = Endpoint::with_events("a1 a2").await;
    let id = Uuid::new_v4();
    let of_submission = format!("update event_log set aggregatetype = 'submission', aggregateid = '{id}'");
    endpoint.database.execute(&of_submission).await;
    let shown = async |endpoint: &Endpoint, tenant: &str| {
        let webhooks = deliveries::of_submission(&endpoint.database.pool, tenant, id).await.unwrap();
        let line = |one: &deliveries::SubmissionWebhook| {
            format!("{} {} {:?}", one.event_type, one.state, one.last_request.as_ref().and_then(|last| last.status))
        };
        webhooks.iter().map(line).collect::<String>()
    };
    assert_eq!(shown(&endpoint, "t").await, "a1 pending None", "before WebhookSender has seen it");
    endpoint.play(&[("", "a1"), ("a1=500", "a1")]).await;
    assert_eq!(shown(&endpoint, "t").await, "a1 pending Some(500)");
    assert_eq!(shown(&endpoint, "other").await, "");
    endpoint.play(&[("a1=200", "a2"), ("a2=204", "")]).await;
    assert_eq!(shown(&endpoint, "t").await, "a2 delivered Some(204)");
    endpoint.database.execute("update webhook_deliveries set state = 'parked' where requests = 2").await;
    assert_eq!(shown(&endpoint, "t").await, "a1 parked Some(200)", "a later success does not hide it");
}
