//! The judger's metrics. Counters are kept here; gauges are made from the status for each request.

use std::sync::LazyLock;

use judge_relay_protocol::judger_status::JudgerStatus;
use judge_relay_supervision::{ActorState, ActorStatus};
use prometheus::process_collector::ProcessCollector;
use prometheus::{CounterVec, GaugeVec, Opts, Registry, TextEncoder};

const PREFIX: &str = "judge_relay_judger";

#[derive(Clone, Copy)]
pub enum Counter {
    Requests,
    Jobs,
    Repeats,
    UnconfirmedFailures,
    SlotSeconds,
    Downloads,
    Callbacks,
    Digests,
}

/// Name, labels and help, in the order of [`Counter`].
const COUNTERS: [(&str, &[&str], &str); 8] = [
    ("requests_total", &["status"], "Judge requests, by response status."),
    (
        "jobs_total",
        &["kind", "language"],
        "Finished jobs, by the result of their first case that wasn't accepted and by the main name of their \
         language.",
    ),
    ("repeats_total", &["sandbox"], "Jobs that were requeued because their sandbox failed."),
    (
        "unconfirmed_failures_total",
        &["sandbox"],
        "Program failures that didn't count, because confirmation showed that the sandbox was to blame.",
    ),
    ("slot_seconds_total", &["sandbox"], "The time that jobs have spent in a slot, not counting borrowed slots."),
    (
        "downloads_total",
        &["outcome"],
        "Files that were specified by URL. The outcome is `cached`, `unchanged`, `downloaded` or `failed`.",
    ),
    ("callbacks_total", &["outcome"], "Callback requests. The outcome is `confirmed` or `failed`."),
    (
        "digests_total",
        &["outcome"],
        "Digests of large outputs. With `answer` or `remembered`, the judger didn't need to fetch the output. The \
         other outcomes are `unknown` and `failed`.",
    ),
];

static COUNTS: LazyLock<[prometheus::Result<CounterVec>; 8]> =
    LazyLock::new(|| COUNTERS.map(|(name, labels, help)| CounterVec::new(options(name, help), labels)));

fn options(name: &str, help: &str) -> Opts {
    Opts::new(name, help).namespace(PREFIX)
}

impl Counter {
    pub fn count(self, label: &str) {
        self.add(label, 1.0);
    }

    pub fn add(self, label: &str, amount: f64) {
        self.add_with(&[label], amount);
    }

    /// For a counter with several labels.
    pub fn add_with(self, labels: &[&str], amount: f64) {
        if let Ok(counter) = &COUNTS[self as usize] {
            counter.with_label_values(labels).inc_by(amount);
        }
    }
}

/// All metrics in Prometheus's text form.
pub fn render(status: &JudgerStatus, actors: &[ActorStatus]) -> prometheus::Result<String> {
    let registry = Registry::new();
    registry.register(Box::new(ProcessCollector::for_self()))?;
    for counter in COUNTS.iter().flatten() {
        registry.register(Box::new(counter.clone()))?;
    }
    let gauge = |name: &str, labels: &[&str], help: &str| {
        let gauge = GaugeVec::new(options(name, help), labels)?;
        registry.register(Box::new(gauge.clone()))?;
        prometheus::Result::Ok(move |labels: &[&str], value: usize| gauge.with_label_values(labels).set(value as f64))
    };
    let build = gauge("build_info", &["version"], "Always 1. The label holds the version of this process.")?;
    build(&[judge_relay_base::version::get()], 1);

    let held = gauge("held_jobs", &["state"], "Jobs that are `queued`, `running` or `undelivered`.")?;
    held(&["queued"], status.queued);
    held(&["running"], status.running);
    held(&["undelivered"], status.undelivered);

    let up = gauge("sandbox_up", &["sandbox"], "1 while the sandbox is healthy.")?;
    let slots = gauge("sandbox_slots", &["sandbox"], "The number of jobs that the sandbox can run concurrently.")?;
    let load = gauge("sandbox_load", &["sandbox"], "The number of jobs that the sandbox is running now.")?;
    let passed =
        gauge("language_up", &["sandbox", "language"], "1 if the language passed its self-test, and 0 if it failed.")?;
    for sandbox in &status.sandboxes {
        let name = sandbox.name.as_str();
        up(&[name], usize::from(sandbox.fault.is_none()));
        slots(&[name], sandbox.slots);
        load(&[name], sandbox.load);
        sandbox.languages.iter().for_each(|language| passed(&[name, language], 1));
        sandbox.failed_languages.iter().for_each(|failed| passed(&[name, &failed.language], 0));
    }

    let works = gauge("actor_up", &["actor"], "1 while the actor is working.")?;
    let restarts = gauge("actor_restarts", &["actor"], "How often the actor has restarted since the process started.")?;
    for actor in actors {
        works(&[&actor.name], usize::from(actor.state == ActorState::Running));
        restarts(&[&actor.name], usize::try_from(actor.restarts).unwrap_or(usize::MAX));
    }
    TextEncoder::new().encode_to_string(&registry.gather())
}
