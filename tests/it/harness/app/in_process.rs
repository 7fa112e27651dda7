//! The whole service on a thread of the test's process, so that a test can reach the actors.

use std::net::SocketAddr;
use std::sync::mpsc;
use std::thread::JoinHandle;

use judge_relay::app::App;
use judge_relay_supervision::Registry;
use tokio::sync::oneshot;

use super::{Builder, TestApp, Variables};
use crate::harness::engine::PATIENCE;
use crate::harness::process::config;

/// One replica, with an actix system of its own. It drains when dropped.
pub struct InProcess {
    pub address: SocketAddr,
    pub registry: Registry,
    stop: Option<oneshot::Sender<()>>,
    thread: Option<JoinHandle<()>>,
}

impl Builder {
    /// Starts the service, and returns when it is ready and no actor fails.
    pub async fn in_process(self) -> TestApp<InProcess> {
        let app = self.without_actors().await;
        let service = InProcess::start(app.variables.clone());
        let registry = &service.registry;
        let works = async {
            registry.until(|registry| registry.ready().is_ok()).await;
            registry.until(|registry| registry.snapshot().iter().all(|actor| actor.consecutive_errors == 0)).await;
        };
        let in_time = tokio::time::timeout(PATIENCE, works).await;
        assert!(in_time.is_ok(), "the service does not work after {PATIENCE:?}: {:?}", registry.ready());
        app.until_judger_is_known().await;
        app.with(service)
    }
}

impl InProcess {
    /// Returns when it listens.
    pub fn start(variables: Variables) -> InProcess {
        let (stop, stopped) = oneshot::channel();
        let (report, started) = mpsc::channel();
        let serve = async move || {
            let app = App::build(config(&variables)).expect("the service starts");
            report.send((app.address().expect("it listens"), app.registry())).expect("the test waits");
            if let Err(error) = app.run(async { drop(stopped.await) }).await {
                log::error!("the service ended: {error:#}");
            }
        };
        let thread = std::thread::Builder::new().name("service".to_owned());
        let thread = thread.spawn(move || actix::System::new().block_on(serve())).expect("a thread");
        let (address, registry) = started.recv().expect("the service's thread has started it");
        InProcess { address, registry, stop: Some(stop), thread: Some(thread) }
    }

    pub fn url(&self, path: &str) -> String {
        format!("http://{}{path}", self.address)
    }
}

impl Drop for InProcess {
    fn drop(&mut self) {
        drop(self.stop.take());
        if let Some(thread) = self.thread.take()
            && thread.join().is_err()
        {
            log::error!("the service's thread panicked");
        }
    }
}
