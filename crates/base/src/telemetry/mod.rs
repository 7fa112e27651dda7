//! Defines all metrics with their labels, and the log format. Other modules do the measuring.

pub mod logging;

use std::sync::LazyLock;

use prometheus::process_collector::ProcessCollector;
use prometheus::{
    Encoder, Gauge, GaugeVec, Histogram, HistogramOpts, HistogramVec, IntCounter, IntCounterVec, IntGauge, IntGaugeVec,
    Opts, Registry, TextEncoder,
};

/// All metrics of the process.
pub static METRICS: LazyLock<Metrics> = LazyLock::new(|| Metrics::fresh().with_process().begin_at_zero());

/// One line is one metric: its help, its name without the prefix `judge_relay_`, its kind and its labels.
macro_rules! metrics {
    ($($(#[doc = $help:literal])+ $name:ident: $kind:ty $([$($label:literal),+])?,)+) => {
        /// The metrics; each field's name is its metric's, without the prefix `judge_relay_`.
        #[derive(Debug)]
        pub struct Metrics {
            registry: Registry,
            $($(#[doc = $help])+ pub $name: $kind,)+
        }

        impl Metrics {
            /// Metrics in a registry of their own; the process's are `METRICS`.
            pub fn fresh() -> Metrics {
                let registry = Registry::new();
                $(let $name = <$kind as Made>::make(
                    &registry,
                    concat!("judge_relay_", stringify!($name)),
                    concat!($($help),+).trim(),
                    &[$($($label),+)?],
                );)+
                Metrics { registry, $($name),+ }
            }
        }
    };
}

metrics! {
    /// Always 1; the label has the version of this process.
    build_info: IntGaugeVec ["version"],
    /// HTTP responses, by the pattern of their route.
    http_responses_total: IntCounterVec ["route", "status"],
    /// Seconds from a submission to its first verdict. Runs, shadows and rejudges are left out.
    first_verdict_seconds: WaitHistogram ["lane"],
    /// Jobs that would run now if the judge had slots for all.
    slots_wanted: GaugeVec,
    /// Submission requests, by answer.
    submissions_total: IntCounterVec ["answer"],
    /// Submissions that wait for their commit.
    intake_uncommitted: IntGauge,
    /// Age of the oldest open transaction of PostgreSQL, if it is over a minute.
    long_transaction_seconds: GaugeVec ["pid", "user", "application"],
    /// Requests refused and connections closed by a resource limit.
    http_limited_total: IntCounterVec ["limit"],
    /// Requests answered with 503 because of an overload or a fault of PostgreSQL.
    http_refused_total: IntCounterVec ["request", "cause"],
    /// Open long polls and live status streams.
    http_waits_open: IntGauge,
    /// Database queries that all open waits have shared.
    http_wait_polls_total: IntCounter,
    /// Bytes reserved for API request bodies.
    http_body_bytes: IntGauge,
    /// 1 while this process refuses submissions for this cause.
    submissions_refused: IntGaugeVec ["cause"],
    /// 1 while this process is not ready because it is `starting` or `migrating`.
    start_waiting: IntGaugeVec ["cause"],
    /// 1 while this process cannot write to Redis for this cause.
    redis_failing: IntGaugeVec ["cause"],
    /// Losses of data in PostgreSQL that nobody has acknowledged.
    data_losses_open: Gauge,
    /// 1 while several servers of DATABASE_URL take writes.
    several_primaries: IntGauge,
    /// 1 while this process waits to hear whether its database is the original or a copy.
    awaits_copy_decision: IntGauge,
    /// Outbox rows leased, by destination kind.
    outbox_claimed_total: IntCounterVec ["destination"],
    /// Outbox rows appended to a stream, or found there already.
    outbox_published_total: IntCounterVec ["destination"],
    /// Rows that could not be marked as published because they had been claimed again.
    outbox_claim_lost_total: IntCounter,
    /// Rows that were claimed again because their lease had expired.
    outbox_lease_expired_total: IntCounter,
    /// Appends suppressed by a deduplication key.
    outbox_dedup_hits_total: IntCounter,
    /// Rows put into quarantine.
    outbox_quarantined_total: IntCounter,
    /// Failures to publish, by cause.
    outbox_errors_total: IntCounterVec ["cause"],
    /// Requests refused because their token is `missing` or `invalid`: unknown, revoked or expired.
    token_refusals_total: IntCounterVec ["reason"],
    /// Clients' tokens in use that are `expiring` within 14 days, or `expired` and still sent.
    client_tokens: IntGaugeVec ["state"],
    /// Webhook requests, by outcome.
    webhook_requests_total: IntCounterVec ["outcome"],
    /// 1 for the state of each webhook endpoint.
    webhook_endpoint_state: IntGaugeVec ["tenant", "name", "state"],
    /// Seconds from claiming a row to marking it as published.
    outbox_publish_seconds: Histogram,
    /// Unpublished rows, by destination.
    outbox_pending: IntGaugeVec ["destination"],
    /// Age of the oldest unpublished row that is not deferred, by destination.
    outbox_oldest_seconds: GaugeVec ["destination"],
    /// Rows in quarantine now.
    outbox_quarantined: Gauge,
    /// Submissions that failed by the workers' fault and wait for their retry.
    outbox_held: Gauge,
    /// Entries in a stream.
    stream_length: IntGaugeVec ["stream"],
    /// 1 while own events wait because their stream is at its size limit.
    own_stream_full: IntGauge,
    /// Events that were deleted early because Redis was short of memory.
    events_trimmed_total: IntCounterVec ["stream"],
    /// 1 while this consumer group's unacknowledged events keep Redis short of memory.
    group_fills_redis: IntGaugeVec ["name"],
    /// Entries read and not acked.
    stream_pending: IntGaugeVec ["stream"],
    /// Age of a stream's oldest entry since it was appended.
    stream_oldest_seconds: GaugeVec ["stream"],
    /// Events that a consumer has not processed.
    event_consumer_lag_events: IntGaugeVec ["kind", "tenant", "name"],
    /// Age of the oldest event that a consumer has not processed.
    event_consumer_lag_seconds: GaugeVec ["kind", "tenant", "name"],
    /// That age as a share of the retention period; at 1 the consumer loses events.
    event_consumer_retention_ratio: GaugeVec ["kind", "tenant", "name"],
    /// Seconds from writing an intent to reading it from the stream, including its backoff.
    stream_delay_seconds: Histogram,
    /// Streams or groups found missing and created again.
    stream_losses_total: IntCounterVec ["stream"],
    /// Entries taken over from a dead or stuck process.
    stream_reclaimed_total: IntCounterVec ["outcome"],
    /// POSTs to the judge, by outcome.
    dispatch_total: IntCounterVec ["outcome"],
    /// Seconds a POST to the judge took.
    dispatch_seconds: Histogram,
    /// Entries that needed no POST, by reason.
    dispatch_skipped_total: IntCounterVec ["reason"],
    /// Attempts at the judge, by lane.
    attempts_in_flight: IntGaugeVec ["lane"],
    /// Live attempts by state.
    attempts_live: IntGaugeVec ["state"],
    /// 1 while this process sends no job because the judge is unreachable or rejecting.
    breaker_open: IntGauge,
    /// Offset of the judge's clock.
    controller_clock_offset_seconds: Gauge,
    /// Seconds since the last authentic message from the judge; -1: never.
    controller_silent_seconds: Gauge,
    /// Seconds for which the workers have been failing every job; 0 if they are healthy.
    controller_failing_seconds: Gauge,
    /// 1 for the state that the judge is in, 0 for the others.
    controller_state: IntGaugeVec ["state"],
    /// 1 while the judge has this problem, else 0.
    controller_problem: IntGaugeVec ["problem"],
    /// 1 while this stage has had due work and no progress for 30 s, else 0.
    stage_stalled: IntGaugeVec ["stage"],
    /// Jobs that were sent and have not started; with the judge's status also queued and undelivered jobs.
    controller_jobs: GaugeVec ["stage"],
    /// The current limit on unstarted jobs.
    controller_unstarted_limit: Gauge,
    /// Jobs that the workers of this name take at once; needs the judge's status.
    judger_capacity: GaugeVec ["judger"],
    /// Jobs that the workers of this name hold; needs the judge's status.
    judger_load: GaugeVec ["judger"],
    /// Callbacks, by kind and outcome.
    callbacks_total: IntCounterVec ["kind", "outcome"],
    /// 1 when this process reaches its own callback endpoint through BASE_URL, 0 when it does not, -1 while that is not known.
    callbacks_would_arrive: IntGauge,
    /// Seconds from a callback's last byte to its answer.
    callback_seconds: Histogram,
    /// Finish callbacks, by their effect.
    results_total: IntCounterVec ["disposition"],
    /// Finish callbacks without effect that were not stored because their attempt has reached the limit.
    results_not_kept_total: IntCounter,
    /// Seconds of the transaction that applies a batch.
    apply_seconds: Histogram,
    /// Items of rejudge batches, by outcome.
    rejudge_items_total: IntCounterVec ["outcome"],
    /// Submissions that wait for a judging or are at the judge, by state.
    submissions_open: IntGaugeVec ["state"],
    /// Reconciliation counts of submissions: committed must equal the sum of all other entries.
    ledger: IntGaugeVec ["entry"],
    /// Problems that Reconciler found and repaired, by kind.
    reconciler_findings_total: IntCounterVec ["kind"],
    /// Open dead letters, by cause.
    dead_letters_open: IntGaugeVec ["cause"],
    /// Dead rows that vacuum has not removed, by table.
    table_dead_rows: IntGaugeVec ["table"],
    /// Live rows in each table of the service, as PostgreSQL estimates them.
    table_live_rows: IntGaugeVec ["table"],
    /// Size of each table of the service with its indexes.
    table_bytes: IntGaugeVec ["table"],
    /// Write-ahead log that a replication slot retains.
    slot_retained_bytes: GaugeVec ["slot"],
    /// Growth of the retained log, averaged over about ten minutes.
    slot_growth_bytes_per_second: GaugeVec ["slot"],
    /// 1 while a reader is connected to the slot.
    slot_active: IntGaugeVec ["slot"],
    /// 1 for the slot's `wal_status`: `reserved`, `extended`, `unreserved`, `lost`, or `unused` before its first use.
    slot_wal_status: IntGaugeVec ["slot", "status"],
    /// Estimated share of PostgreSQL's disk that is in use; only with `up`, or if the disk's size or path is set.
    disk_used_ratio: GaugeVec,
    /// Time until that disk is full; only if its size is known and its use is growing.
    disk_full_seconds: GaugeVec,
    /// Rows written to the archive.
    archived_rows_total: IntCounter,
    /// How long the oldest expired row has waited for the archive.
    archive_oldest_seconds: Gauge,
    /// Rows deleted after their retention period, by table.
    rows_swept_total: IntCounterVec ["table"],
    /// Restarts of an actor.
    actor_restarts: IntGaugeVec ["actor"],
    /// 1 while an actor's loop works.
    actor_up: IntGaugeVec ["actor"],
    /// Seconds since an actor's last pass ended.
    actor_last_pass_seconds: GaugeVec ["actor"],
    /// Seconds that an actor's pass took.
    actor_pass_seconds: HistogramVec ["actor"],
    /// Passes of an actor that ended with an error or timed out.
    actor_pass_errors_total: IntCounterVec ["actor"],
    /// 1 if the last collection of table and stream gauges succeeded. Gauges that could not be collected are absent.
    collector_up: IntGauge,
    /// Failed gauge collections, by source.
    collector_errors_total: IntCounterVec ["source"],
}

/// Seconds; from half a millisecond to ten seconds, each step about twice the one before.
const SECONDS: [f64; 15] =
    [0.0005, 0.001, 0.002, 0.004, 0.008, 0.016, 0.032, 0.064, 0.125, 0.25, 0.5, 1.0, 2.0, 5.0, 10.0];

/// Seconds that a person waits; round numbers, because objectives are stated in them.
const WAIT_SECONDS: [f64; 13] = [0.25, 0.5, 1.0, 2.0, 3.0, 5.0, 10.0, 20.0, 30.0, 60.0, 120.0, 300.0, 900.0];

/// A histogram of how long people wait.
#[derive(Debug)]
pub struct WaitHistogram(pub HistogramVec);

/// A kind of metric that can be made and registered.
trait Made: Sized {
    fn make(registry: &Registry, name: &str, help: &str, labels: &[&str]) -> Self;
}

/// Registers a metric. A duplicate or malformed name is a bug in this file and panics on first use.
#[expect(clippy::expect_used, reason = "names and labels are literals of this file")]
fn registered<C: prometheus::core::Collector + Clone + 'static>(registry: &Registry, made: prometheus::Result<C>) -> C {
    let made = made.expect("the name and the labels are well-formed");
    registry.register(Box::new(made.clone())).expect("the name is not taken");
    made
}

macro_rules! plain {
    ($($kind:ty),+) => {$(
        impl Made for $kind {
            fn make(registry: &Registry, name: &str, help: &str, _: &[&str]) -> Self {
                registered(registry, <$kind>::with_opts(Opts::new(name, help)))
            }
        }
    )+};
}

macro_rules! labelled {
    ($($kind:ty),+) => {$(
        impl Made for $kind {
            fn make(registry: &Registry, name: &str, help: &str, labels: &[&str]) -> Self {
                registered(registry, <$kind>::new(Opts::new(name, help), labels))
            }
        }
    )+};
}

plain!(IntCounter, IntGauge, Gauge);
labelled!(IntCounterVec, IntGaugeVec, GaugeVec);

impl Made for Histogram {
    fn make(registry: &Registry, name: &str, help: &str, _: &[&str]) -> Self {
        let opts = HistogramOpts::new(name, help).buckets(SECONDS.to_vec());
        registered(registry, Histogram::with_opts(opts))
    }
}

impl Made for HistogramVec {
    fn make(registry: &Registry, name: &str, help: &str, labels: &[&str]) -> Self {
        registered(registry, HistogramVec::new(HistogramOpts::new(name, help).buckets(SECONDS.to_vec()), labels))
    }
}

impl Made for WaitHistogram {
    fn make(registry: &Registry, name: &str, help: &str, labels: &[&str]) -> Self {
        let opts = HistogramOpts::new(name, help).buckets(WAIT_SECONDS.to_vec());
        WaitHistogram(registered(registry, HistogramVec::new(opts, labels)))
    }
}

impl Metrics {
    /// Adds Prometheus's standard metrics `process_*`.
    #[expect(clippy::expect_used, reason = "all other names have our prefix")]
    fn with_process(self) -> Metrics {
        self.registry.register(Box::new(ProcessCollector::for_self())).expect("the names are not taken");
        self
    }

    /// Initialises the series that alerts watch. Prometheus sees no increase in a series that first appears with the value 1.
    fn begin_at_zero(self) -> Metrics {
        for kind in ["entries", "events", "stranded", "overdue", "astray"] {
            self.reconciler_findings_total.with_label_values(&[kind]);
        }
        for (kind, outcome) in ["update", "finish"].iter().flat_map(|kind| [(kind, "unknown_key"), (kind, "wrong_tag")])
        {
            self.callbacks_total.with_label_values(&[*kind, outcome]);
        }
        for limit in [
            "body_bytes",
            "body_time",
            "anonymous_connections",
            "anonymous_time",
            "gradings",
            "live_pages",
            "open_files",
            "queue",
            "reports",
            "uploads",
            "waits",
        ] {
            self.http_limited_total.with_label_values(&[limit]);
        }
        self.webhook_requests_total.with_label_values(&["parked"]);
        for reason in ["missing", "invalid"] {
            self.token_refusals_total.with_label_values(&[reason]);
        }
        for disposition in ["future", "unknown"] {
            self.results_total.with_label_values(&[disposition]);
        }
        self
    }

    /// All metrics in Prometheus's text form.
    pub fn render(&self) -> String {
        let mut out = Vec::new();
        match TextEncoder::new().encode(&self.registry.gather(), &mut out) {
            Ok(()) => String::from_utf8_lossy(&out).into_owned(),
            Err(error) => format!("# the metrics cannot be printed: {error}\n"),
        }
    }
}

/// The current gauge values by first label. Looking a gauge up by its label would create it, and export it as 0 from then on.
pub fn by_label(gauges: &impl prometheus::core::Collector) -> Vec<(String, f64)> {
    let families = gauges.collect();
    let shown = families.iter().flat_map(|family| family.get_metric());
    let named = shown
        .filter_map(|metric| Some((metric.get_label().first()?.value().to_owned(), metric.get_gauge().get_value())));
    named.collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_metric_is_well_formed_and_named_once_and_can_be_printed() {
        METRICS.outbox_claim_lost_total.inc();
        METRICS.results_total.with_label_values(&["applied"]).inc();
        let text = METRICS.render();
        assert!(text.contains("judge_relay_outbox_claim_lost_total 1"), "{text}");
        assert!(text.contains(r#"judge_relay_results_total{disposition="applied"} 1"#), "{text}");
    }
}
