//! The actors of one process: which thread each lives on, whose address each needs, and so which starts first. It decides nothing.

use std::sync::Arc;

use actix::Addr;
use actix_rt::{Arbiter, ArbiterHandle};

use crate::actors::Engine;
use crate::actors::callback_verifier::{self, CallbackVerifier};
use crate::actors::controller_monitor::{self, ControllerMonitor};
use crate::actors::counter_keeper::{self, CounterKeeper};
use crate::actors::event_log_writer::{self, EventLogWriter};
use crate::actors::gauge_collector::{self, GaugeCollector};
use crate::actors::health_reporter::{self, HealthReporter};
use crate::actors::heartbeat::{self, Heartbeat};
use crate::actors::judge_dispatcher::{self, JudgeDispatcher};
use crate::actors::loss_detector::{self, LossDetector};
use crate::actors::outbox_poller::{self, OutboxPoller};
use crate::actors::pel_reaper::{self, PelReaper};
use crate::actors::reconciler::{self, Reconciler};
use crate::actors::rejudge_runner::{self, RejudgeRunner};
use crate::actors::result_applier::{self, ResultApplier};
use crate::actors::retention_sweeper::{self, RetentionSweeper};
use crate::actors::shortcut::Onward;
use crate::actors::statistics_keeper::{self, StatisticsKeeper};
use crate::actors::steward::{self, Steward};
use crate::actors::stream_publisher::{self, StreamPublisher};
use crate::controller::Controller;
use crate::pools::ACTOR_THREADS;
use crate::store::Pool;
use crate::supervision::{CheckedPolicy, PolicyError, Registry, Watchdog, supervise};

/// The actors whose addresses the HTTP server needs.
pub(crate) struct Crew {
    pub(crate) poller: Addr<OutboxPoller>,
    pub(crate) onward: Onward,
    pub(crate) verifier: Addr<CallbackVerifier>,
}

/// Starts every actor after those whose address it needs. Four threads: what relays, what talks to the controller,
/// what applies, and the heartbeat.
pub(crate) fn start(
    engine: &Arc<Engine>,
    heartbeat_pool: Pool,
    registry: &Registry,
    watchdog: &Watchdog,
) -> anyhow::Result<Crew> {
    let thread = |name: &'static str| {
        let arbiter = Arbiter::new().handle();
        watchdog.watch(name, &arbiter);
        arbiter
    };
    let [relay, dispatch, results] = std::array::from_fn(|part| {
        let (arbiter, pool) = (thread(ACTOR_THREADS[part]), engine.pool.clone());
        arbiter.spawn_fn(move || pool.assign_thread(part));
        arbiter
    });
    let poll = engine.config.pace.poll;
    let timed = |policy| hung_after(engine, policy);
    let reconciler = {
        let engine = Arc::clone(engine);
        supervise(&relay, registry, timed(reconciler::supervised())?, move |handle| Reconciler::new(handle, engine))
    };
    let publisher = {
        let (engine, reconciler) = (Arc::clone(engine), reconciler.recipient());
        let make = move |handle| StreamPublisher::new(handle, engine, Some(reconciler));
        supervise(&relay, registry, timed(stream_publisher::supervised())?, make)
    };
    let tls = Arc::new(crate::tls::client_config(engine.config.controller.ca_file.as_deref())?);
    let dispatcher = {
        let (engine, tls) = (Arc::clone(engine), Arc::clone(&tls));
        let make = move |handle| {
            let controller = Controller::new(Arc::clone(&engine.config), tls);
            JudgeDispatcher::new(handle, engine, controller)
        };
        supervise(&dispatch, registry, timed(judge_dispatcher::supervised(poll))?, make)
    };
    let poller = {
        let (engine, publisher, dispatcher) = (Arc::clone(engine), publisher.clone(), dispatcher.clone().recipient());
        let make = move |handle| OutboxPoller::new(handle, engine, publisher, Some(dispatcher));
        supervise(&relay, registry, timed(outbox_poller::supervised(poll))?, make)
    };
    engine.signals.dispatcher.connect(dispatcher.clone().recipient());
    engine.signals.poller.connect(poller.clone().recipient());
    let monitor = {
        let engine = Arc::clone(engine);
        move |handle| {
            let controller = Controller::new(Arc::clone(&engine.config), tls);
            ControllerMonitor::new(handle, engine, controller)
        }
    };
    drop(supervise(&dispatch, registry, timed(controller_monitor::supervised())?, monitor));
    let onward = Onward {
        engine: Arc::clone(engine),
        poller: Some(poller.clone().recipient()),
        publisher: publisher.recipient(),
        dispatcher: Some(dispatcher.clone().recipient()),
    };
    let applier = {
        let (engine, onward) = (Arc::clone(engine), onward.clone());
        let make = move |handle| ResultApplier::new(handle, engine, Some(onward));
        supervise(&results, registry, timed(result_applier::supervised())?, make)
    };
    let verifier = {
        let (engine, applier) = (Arc::clone(engine), applier.clone());
        let make = move |handle| CallbackVerifier::new(handle, engine, applier);
        supervise(&results, registry, timed(callback_verifier::supervised())?, make)
    };
    let beat = {
        let engine = Arc::clone(engine);
        move |handle| Heartbeat::new(handle, engine, heartbeat_pool)
    };
    drop(supervise(&thread("pulse"), registry, timed(heartbeat::supervised())?, beat));
    start_side_roads(&relay, engine, registry, dispatcher, applier)?;
    Ok(Crew { poller, onward, verifier })
}

/// The actors that nobody sends messages to; the registry keeps them.
fn start_side_roads(
    relay: &ArbiterHandle,
    engine: &Arc<Engine>,
    registry: &Registry,
    dispatcher: Addr<JudgeDispatcher>,
    applier: Addr<ResultApplier>,
) -> anyhow::Result<()> {
    let shared = || Arc::clone(engine);
    let timed = |policy| hung_after(engine, policy);
    let for_reaper = shared();
    let reaper = move |handle| PelReaper::new(handle, for_reaper, dispatcher, applier);
    drop(supervise(relay, registry, timed(pel_reaper::supervised())?, reaper));
    let for_log = shared();
    let writer =
        supervise(relay, registry, timed(event_log_writer::supervised())?, |h| EventLogWriter::new(h, for_log));
    engine.signals.event_log.connect(writer.recipient());
    let for_losses = shared();
    drop(supervise(relay, registry, timed(loss_detector::supervised())?, move |h| LossDetector::new(h, for_losses)));
    let for_health = shared();
    drop(supervise(relay, registry, timed(health_reporter::supervised())?, move |h| {
        HealthReporter::new(h, for_health)
    }));
    let for_gauges = shared();
    drop(supervise(relay, registry, timed(gauge_collector::supervised())?, move |h| {
        GaugeCollector::new(h, for_gauges)
    }));
    let for_counters = shared();
    drop(supervise(relay, registry, timed(counter_keeper::supervised())?, move |h| {
        CounterKeeper::new(h, for_counters)
    }));
    let for_keeper = shared();
    drop(supervise(relay, registry, timed(statistics_keeper::supervised())?, move |h| {
        StatisticsKeeper::new(h, for_keeper)
    }));
    let for_runner = shared();
    drop(supervise(relay, registry, timed(rejudge_runner::supervised())?, move |h| RejudgeRunner::new(h, for_runner)));
    let for_sweep = shared();
    drop(supervise(relay, registry, timed(retention_sweeper::supervised())?, move |h| {
        RetentionSweeper::new(h, for_sweep)
    }));
    let (for_steward, stewarded) = (shared(), registry.clone());
    drop(supervise(relay, registry, timed(steward::supervised())?, move |h| Steward::new(h, for_steward, stewarded)));
    Ok(())
}

/// Each actor with the hang period of this process.
fn hung_after(engine: &Engine, policy: Result<CheckedPolicy, PolicyError>) -> Result<CheckedPolicy, PolicyError> {
    policy?.hung_after(engine.config.hang_after)
}
