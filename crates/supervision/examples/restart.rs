//! Shows that a supervised actor keeps its mailbox when it panics or hangs, and that other actors don't notice.
//!
//! Run it with `cargo run -p judge-relay-supervision --example restart`.
#![allow(clippy::print_stdout, reason = "the example explains what it does")]

use std::time::Duration;

use actix::prelude::*;
use judge_relay_base::telemetry::logging;
use judge_relay_supervision::{ActorHandle, Escalation, Policy, Registry, crash, exit_process_hook, supervise};

/// An actor that records the jobs it has handled.
struct Worker {
    handle: ActorHandle,
    handled: Vec<u32>,
}

impl Actor for Worker {
    type Context = Context<Self>;
}

impl Supervised for Worker {
    // A real actor would rebuild any state that the failure may have left half-written.
    fn restarting(&mut self, _: &mut Self::Context) {
        println!("{} is restarting", self.handle.name());
    }
}

/// The reply lists every job that the actor has handled so far.
#[derive(Message)]
#[rtype(result = "Vec<u32>")]
struct Job(u32);

impl Handler<Job> for Worker {
    type Result = Vec<u32>;

    fn handle(&mut self, Job(number): Job, _: &mut Self::Context) -> Vec<u32> {
        println!("{} handled job {number}", self.handle.name());
        self.handled.push(number);
        self.handled.clone()
    }
}

#[derive(Debug, Message)]
#[rtype(result = "()")]
enum Fail {
    Panic,
    Hang,
}

impl Handler<Fail> for Worker {
    type Result = ();

    fn handle(&mut self, fail: Fail, context: &mut Self::Context) {
        match fail {
            Fail::Panic => crash("on purpose"),
            // An actor doesn't read its mailbox while it's waiting, and this wait never ends.
            Fail::Hang => context.wait(std::future::pending().into_actor(self)),
        }
    }
}

fn start(name: &str, registry: &Registry) -> anyhow::Result<Addr<Worker>> {
    let policy = Policy::new(name, Escalation::EndProcess).checked()?.hung_after(Duration::from_secs(1))?;
    Ok(supervise(&Arbiter::current(), registry, policy, |handle| Worker { handle, handled: Vec::new() }))
}

/// Returns the jobs that the failing actor handled.
async fn run(registry: &Registry) -> anyhow::Result<Vec<u32>> {
    let worker = start("Worker", registry)?;
    let bystander = start("Bystander", registry)?;
    let mut handled = Vec::new();
    for (fail, job) in [(Fail::Panic, 1), (Fail::Hang, 2)] {
        println!("\nSending {fail:?} to Worker, then job {job} to both actors");
        worker.try_send(fail)?;
        // The job waits in the mailbox until the supervisor has restarted the worker.
        let reply = worker.send(Job(job));
        bystander.send(Job(job)).await?;
        handled = reply.await?;
    }
    Ok(handled)
}

#[actix::main]
async fn main() -> anyhow::Result<()> {
    logging::start("warn");
    let registry = Registry::new(exit_process_hook());
    let handled = run(&registry).await?;
    println!("\nWorker handled jobs {handled:?}");
    for actor in registry.snapshot() {
        println!("{} was restarted {} times", actor.name, actor.restarts);
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use judge_relay_supervision::FailureKind;

    use super::*;

    #[actix::test]
    async fn the_mailbox_survives_a_panic_and_a_hang() {
        tokio::time::pause();
        let registry = Registry::new(|name, why| panic!("{name} was given up: {why}"));
        assert_eq!(run(&registry).await.unwrap(), [1, 2]);
        let worker = registry.status("Worker").unwrap();
        assert_eq!(worker.restarts, 2);
        assert_eq!(worker.last_failure.unwrap().kind, FailureKind::Hang);
        assert_eq!(registry.status("Bystander").unwrap().restarts, 0);
    }
}
