//! An actor that serves queues of requests. Unlike a periodic one, it goes on while the replica drains.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use actix::fut::wrap_future;
use actix::{Actor, ArbiterHandle, AsyncContext, Context, Supervised};
use futures_util::future::LocalBoxFuture;
use futures_util::stream::FuturesUnordered;
use futures_util::{FutureExt, StreamExt};
use judge_relay_supervision::{ActorHandle, Policy, PolicyError, Registry, supervise};

type Loop = Box<dyn Fn(ActorHandle) -> LocalBoxFuture<'static, Infallible> + Send>;

/// The loops of one actor, which fail and restart together. Their queues survive a restart.
pub struct ActorLoops {
    policy: Policy,
    loops: Vec<Loop>,
}

impl ActorLoops {
    pub(super) fn new(policy: Policy) -> ActorLoops {
        ActorLoops { policy, loops: Vec::new() }
    }

    /// `run` is called at each start of the actor.
    pub(crate) fn add(&mut self, run: impl AsyncFn(ActorHandle) -> Infallible + Send + Sync + 'static) {
        let run = Arc::new(run);
        self.loops.push(Box::new(move |handle| {
            let run = Arc::clone(&run);
            async move { run(handle).await }.boxed_local()
        }));
    }

    /// Starts the actor under supervision. It runs until its thread ends.
    pub fn start(self, thread: &ArbiterHandle, registry: &Registry, hang_after: Duration) -> Result<(), PolicyError> {
        let ActorLoops { policy, loops } = self;
        supervise(thread, registry, policy.checked()?.hung_after(hang_after)?, |handle| QueueActor { handle, loops });
        Ok(())
    }

    #[cfg(test)]
    pub(super) fn start_here(self) -> Registry {
        let registry = Registry::new(|_, _| {});
        self.start(&actix::Arbiter::current(), &registry, Duration::from_secs(6)).unwrap();
        registry
    }
}

struct QueueActor {
    handle: ActorHandle,
    loops: Vec<Loop>,
}

impl Actor for QueueActor {
    type Context = Context<Self>;

    fn started(&mut self, ctx: &mut Self::Context) {
        // The context would poll all loops whenever one is woken.
        let loops: FuturesUnordered<_> = self.loops.iter().map(|run| run(self.handle.clone())).collect();
        ctx.spawn(wrap_future(loops.into_future().map(drop)));
    }
}

impl Supervised for QueueActor {}
