//! The connections and the simulated process lifecycle: up, down, restart.

use std::sync::Arc;

use serde::{Deserialize, Serialize};
use tokio::sync::{mpsc, oneshot};
use tokio::task::JoinSet;

use super::clock::seconds;
use super::port::Port;
use super::runs::{self, Run};
use super::world::{Flush, Shared, World, report};
use super::{callbacks, connection, judgers};

/// How the controller's process ends and comes back.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Restart {
    /// Redis is lost with it: everything is forgotten, the keys included.
    pub flush: bool,
    /// The new process has the old one's id: what judgers held is never judged again, and the dead judgers stay `online`.
    pub lose_held: bool,
    /// For how many seconds connections are refused.
    pub down_seconds: f64,
}

/// A command for the acceptor, acknowledged when it is done.
pub(super) enum Order {
    Down(oneshot::Sender<()>),
    Up(oneshot::Sender<()>),
    Restart(Restart, Option<oneshot::Sender<()>>),
}

/// Owns the port and its connections.
pub(super) struct Acceptor {
    shared: Arc<Shared>,
    port: Port,
    connections: JoinSet<()>,
}

impl Acceptor {
    pub(super) fn new(shared: Arc<Shared>, port: Port) -> Self {
        Self { shared, port, connections: JoinSet::new() }
    }

    /// Accepts connections and executes commands until it is dropped.
    pub(super) async fn keep(mut self, mut orders: mpsc::UnboundedReceiver<Order>) {
        self.start_work(Vec::new());
        loop {
            tokio::select! {
                stream = self.port.accept() => {
                    self.connections.spawn(connection::serve(self.shared.clone(), stream));
                }
                Some(ended) = self.connections.join_next(), if !self.connections.is_empty() => report(ended),
                order = orders.recv() => match order {
                    Some(order) => self.execute(order).await,
                    None => return,
                }
            }
        }
    }

    async fn execute(&mut self, order: Order) {
        let done = match order {
            Order::Down(done) => {
                self.close().await;
                Some(done)
            }
            Order::Up(done) => {
                self.open();
                Some(done)
            }
            Order::Restart(restart, done) => {
                self.restart(restart).await;
                done
            }
        };
        self.shared.change(|_| ());
        if done.is_some_and(|done| done.send(()).is_err()) {
            log::debug!("the caller no longer waits for the fake controller's acknowledgement");
        }
    }

    async fn restart(&mut self, restart: Restart) {
        self.close().await;
        self.shared.work.stop().await;
        let held = self.shared.change(|world| world.restarted(restart));
        tokio::time::sleep(seconds(restart.down_seconds)).await;
        self.open();
        self.start_work(held);
    }

    fn start_work(&self, held: Vec<Run>) {
        let shared = &self.shared;
        callbacks::start_workers(shared);
        shared.work.start(callbacks::retry(shared.clone()));
        if !held.is_empty() {
            let after = shared.with(|world| world.random.within(shared.config.timing.held_again));
            shared.work.start(runs::resume_held(shared.clone(), held, after));
        }
        runs::start(shared);
        shared.work.start(judgers::report(shared.clone()));
    }

    /// Refuses connections and drops those there are.
    async fn close(&mut self) {
        if let Err(error) = self.port.close() {
            log::error!("the fake controller cannot close its port {}: {error}", self.port.address());
        }
        self.connections.shutdown().await;
    }

    fn open(&mut self) {
        if let Err(error) = self.port.open() {
            log::error!("the fake controller cannot open its port {}: {error}", self.port.address());
        }
    }
}

impl World {
    /// What a new process finds; returns the judgings that are queued again in a while.
    fn restarted(&mut self, restart: Restart) -> Vec<Run> {
        self.journal.counters.restarts += 1;
        self.workers.clear();
        self.break_callbacks();
        let mut held = self.abort_runs();
        self.judgers.disconnect(restart.lose_held);
        if restart.flush {
            self.forget(Flush::default());
        }
        if restart.flush || restart.lose_held {
            for run in held.drain(..) {
                self.journal.change_job(run.job.number, |record| record.lost = true);
            }
        }
        held
    }
}
