//! Many concurrent futures of one actor.
//!
//! actix polls all futures of an actor whenever one of them wakes, so each would cost as much as there are others.
//! Here only the woken ones are polled. As with `ctx.spawn`, a restart of the actor drops them all.

use std::future::ready;

use actix::{Actor, AsyncContext, Context, StreamHandler};
use futures_util::future::{AbortHandle, Abortable, LocalBoxFuture, abortable};
use futures_util::{FutureExt, StreamExt, stream};
use tokio::sync::mpsc::{UnboundedSender, unbounded_channel};

type Task<T> = Abortable<LocalBoxFuture<'static, T>>;

pub struct Tasks<T> {
    /// Nothing waits in this channel: the actor empties it each time it is polled.
    starting: Option<UnboundedSender<Task<T>>>,
}

impl<T> Default for Tasks<T> {
    fn default() -> Tasks<T> {
        Tasks { starting: None }
    }
}

impl<T: 'static> Tasks<T> {
    /// To be called at each start of the actor, whose `StreamHandler` then gets the outputs.
    pub fn attach<A: Actor<Context = Context<A>> + StreamHandler<T>>(&mut self, ctx: &mut Context<A>) {
        let (sender, mut receiver) = unbounded_channel::<Task<T>>();
        let results = stream::poll_fn(move |task| receiver.poll_recv(task)).buffer_unordered(usize::MAX);
        ctx.add_stream(results.filter_map(|result| ready(result.ok())));
        self.starting = Some(sender);
    }

    /// After an abort, the output never arrives.
    pub fn spawn(&self, future: impl Future<Output = T> + 'static) -> AbortHandle {
        let (task, handle) = abortable(future.boxed_local());
        if let Some(starting) = &self.starting {
            // This fails only while the actor restarts, which drops its futures anyway.
            drop(starting.send(task));
        }
        handle
    }
}
