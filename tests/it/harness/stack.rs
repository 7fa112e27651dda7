//! Private stores, a fake controller and the service inside the test's process, so that a test can reach the actors.

use std::net::SocketAddr;
use std::sync::mpsc;
use std::thread::JoinHandle;

use anyhow::{Context, anyhow};
use judge_relay::app::App;
use judge_relay_config::Config;
use judge_relay_fake_controller::{Config as FakeConfig, FakeController, FakeThread};
use judge_relay_lab::ports::free_port;
use judge_relay_lab::stores::{PrivatePostgres, PrivateRedis, StoreOptions};
use judge_relay_lab::variables::variables_for;
use judge_relay_supervision::Registry;
use tokio::sync::oneshot;

use super::engine::PATIENCE;
use super::process::GENEROUS_TIMEOUTS;

/// The service on a thread of its own, with a system of its own.
pub struct ServiceThread {
    address: SocketAddr,
    registry: Registry,
    stop: Option<oneshot::Sender<()>>,
    thread: Option<JoinHandle<()>>,
}

impl ServiceThread {
    /// Starts the service with these variables. Errors: the configuration cannot work, or the port is taken.
    pub fn start(variables: Vec<(String, String)>) -> anyhow::Result<ServiceThread> {
        let (stop, stopped) = oneshot::channel();
        let (report, started) = mpsc::channel();
        let thread = std::thread::Builder::new().name("service".to_owned()).spawn(move || {
            actix::System::new().block_on(serve(&variables, report, stopped));
        })?;
        let (address, registry) = started.recv().context("the service ended before it began")??;
        Ok(ServiceThread { address, registry, stop: Some(stop), thread: Some(thread) })
    }

    /// Where its HTTP server listens.
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Its actors.
    pub fn registry(&self) -> &Registry {
        &self.registry
    }
}

impl Drop for ServiceThread {
    fn drop(&mut self) {
        if self.stop.take().is_some_and(|stop| stop.send(()).is_err()) {
            log::debug!("the service had ended before it was asked to");
        }
        if let Some(thread) = self.thread.take()
            && thread.join().is_err()
        {
            log::error!("the service's thread panicked");
        }
    }
}

type StartSender = mpsc::Sender<anyhow::Result<(SocketAddr, Registry)>>;

async fn serve(variables: &[(String, String)], report: StartSender, stopped: oneshot::Receiver<()>) {
    let get = |name: &str| variables.iter().find(|(variable, _)| variable == name).map(|(_, value)| value.clone());
    let built = Config::read(&get).map_err(|problems| anyhow!(problems.join("; "))).and_then(App::build);
    let (app, address) = match built.and_then(|app| app.address().map(|at| (app, at)).map_err(anyhow::Error::from)) {
        Ok(started) => started,
        Err(error) => return drop(report.send(Err(error))),
    };
    drop(report.send(Ok((address, app.registry()))));
    let shutdown = async {
        // The handle that was dropped asks for the end, too.
        drop(stopped.await);
    };
    if let Err(error) = app.run(shutdown).await {
        log::error!("the service ended: {error:#}");
    }
}

/// How a stack is made.
#[derive(Clone, Debug)]
pub struct StackOptions {
    /// PostgreSQL and Redis.
    pub stores: StoreOptions,
    /// The controller.
    pub controller: FakeConfig,
    /// Variables of the service beside those that the stack needs.
    pub variables: Vec<(String, String)>,
}

/// Everything together. The fields are dropped in this order: the service drains while its stores still live.
pub struct Stack {
    /// The service.
    pub service: ServiceThread,
    /// The controller.
    pub controller: FakeThread,
    /// Redis.
    pub redis: PrivateRedis,
    /// PostgreSQL.
    pub postgres: PrivatePostgres,
}

impl Stack {
    /// Starts everything; returns when the service is ready.
    pub fn start(options: StackOptions) -> anyhow::Result<Stack> {
        let controller =
            FakeController::spawn_thread(options.controller).context("the fake controller cannot start")?;
        let url = controller.base_url();
        let StackOptions { stores, mut variables, .. } = options;
        let postgres = PrivatePostgres::start(&stores)?;
        let redis = PrivateRedis::start(&stores)?;
        let port = free_port()?;
        variables.extend(variables_for(&postgres.url(), &redis.url(), &url, port));
        variables.push((GENEROUS_TIMEOUTS.0.to_owned(), GENEROUS_TIMEOUTS.1.to_owned()));
        let service = ServiceThread::start(variables)?;
        let stack = Stack { service, controller, redis, postgres };
        stack.wait_until_ready()?;
        Ok(stack)
    }

    /// `http://…` of the service.
    pub fn base_url(&self) -> String {
        format!("http://{}", self.service.address())
    }

    fn wait_until_ready(&self) -> anyhow::Result<()> {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let registry = self.service.registry().clone();
        let ready = async {
            registry.until(|registry| registry.ready().is_ok()).await;
            // Working means that none fails now.
            let works = |registry: &Registry| registry.snapshot().iter().all(|actor| actor.consecutive_errors == 0);
            registry.until(works).await;
        };
        runtime.block_on(async { tokio::time::timeout(PATIENCE, ready).await }).with_context(|| {
            format!(
                "the service is not ready after {PATIENCE:?}: {}",
                registry.ready().err().unwrap_or_default().join("; ")
            )
        })
    }
}
