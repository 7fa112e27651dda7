//! The address book for messages without an answer. Actors send these in circles, so the addresses are filled in after the start.

use std::sync::{Arc, OnceLock};

use actix::{Actor, Addr, Context, Handler, Message, Recipient};

use super::{Backlog, CallbackNews, ControllerFault, DispatcherStatus, OutboxScanned, PostTimedOut, Wake};

/// The addresses of one process.
#[derive(Default)]
pub struct Addresses {
    /// Woken when intents were published, or there may be room at the controller.
    pub dispatcher: Address<Wake>,
    /// Woken when outbox rows were written, or there is room in the streams.
    pub poller: Address<Wake>,
    /// Woken when a stream is missing, or there are jobs to watch again.
    pub reconciler: Address<Wake>,
    /// Woken when the event log has grown.
    pub own_events: Address<Wake>,
    /// Woken when events were committed.
    pub event_log: Address<Wake>,
    /// Woken when events were logged, or a webhook request has ended.
    pub webhooks: Address<Wake>,
    /// Woken when deleted rows wait for the archive.
    pub archive_writer: Address<Wake>,
    /// Woken when the archive has caught up.
    pub sweeper: Address<Wake>,
    pub callback_news: Address<CallbackNews>,
    pub controller_fault: Address<ControllerFault>,
    pub post_timed_out: Address<PostTimedOut>,
    pub outbox_scanned: Address<OutboxScanned>,
    pub backlog: Address<Backlog>,
    pub dispatcher_status: Subscribers<DispatcherStatus>,
}

/// The recipient of a message. Connecting an address also connects its clones.
pub struct Address<M: Message<Result = ()> + Send>(Arc<OnceLock<Recipient<M>>>);

impl<M: Message<Result = ()> + Send> Default for Address<M> {
    fn default() -> Self {
        Address(Arc::default())
    }
}

impl<M: Message<Result = ()> + Send> Clone for Address<M> {
    fn clone(&self) -> Self {
        Address(Arc::clone(&self.0))
    }
}

impl<M: Message<Result = ()> + Send + 'static> Address<M> {
    pub fn connect<A: Actor<Context = Context<A>> + Handler<M>>(&self, actor: &Addr<A>) {
        self.0.get_or_init(|| actor.clone().recipient());
    }

    /// Never waits. The message is lost if the mailbox is full or the recipient has not started.
    pub fn tell(&self, message: M) {
        if let Some(actor) = self.0.get() {
            drop(actor.try_send(message));
        }
    }
}

impl Address<Wake> {
    /// Each address has a place of its own in the mailbox, so a wake-up is dropped only while another one waits.
    pub fn wake(&self) {
        self.tell(Wake);
    }
}

/// The recipients of a message that goes to several actors.
pub struct Subscribers<M: Message<Result = ()> + Send>(OnceLock<Vec<Recipient<M>>>);

impl<M: Message<Result = ()> + Send> Default for Subscribers<M> {
    fn default() -> Self {
        Subscribers(OnceLock::new())
    }
}

impl<M: Message<Result = ()> + Send + Clone> Subscribers<M> {
    pub fn connect(&self, actors: Vec<Recipient<M>>) {
        self.0.get_or_init(|| actors);
    }

    /// [`Address::tell`] for each of them.
    pub fn tell(&self, message: &M) {
        for actor in self.0.get().into_iter().flatten() {
            drop(actor.try_send(message.clone()));
        }
    }
}
