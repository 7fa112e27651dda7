//! An actor whose passes a test calls. It has a real mailbox, which is emptied into the actor each time the test uses it.

use std::cell::RefCell;
use std::ops::{Deref, DerefMut};
use std::rc::Rc;

use actix::dev::ContextFut;
use actix::{Actor, Addr, AsyncContext, Context, Handler};
use futures_util::FutureExt;
use judge_relay::actors::{Notice, Receives};

type Deliveries<T> = Rc<RefCell<Vec<Box<dyn FnOnce(&T)>>>>;

/// Takes the notices for a `T`. No runtime polls it.
pub struct Mailbox<T>(Deliveries<T>);

impl<T: 'static> Actor for Mailbox<T> {
    type Context = Context<Self>;
}

impl<T: Receives<M> + 'static, M: Notice> Handler<M> for Mailbox<T> {
    type Result = ();

    fn handle(&mut self, notice: M, _: &mut Self::Context) {
        self.0.borrow_mut().push(Box::new(move |actor| actor.receive(notice)));
    }
}

type Running<T> = ContextFut<Mailbox<T>, Context<Mailbox<T>>>;

/// Dereferences to the actor, after it has received every notice that was sent so far.
pub struct ManualActor<T: 'static> {
    actor: T,
    pub address: Addr<Mailbox<T>>,
    mailbox: Rc<RefCell<Running<T>>>,
    deliveries: Deliveries<T>,
}

impl<T> ManualActor<T> {
    pub fn new(actor: T) -> ManualActor<T> {
        let (mut context, deliveries) = (Context::new(), Deliveries::default());
        // Unbounded: a test may run any number of other passes first.
        context.set_mailbox_capacity(0);
        let address = context.address();
        let mailbox = Rc::new(RefCell::new(context.into_future(Mailbox(Rc::clone(&deliveries)))));
        ManualActor { actor, address, mailbox, deliveries }
    }

    /// The actor after a restart: it has new state and the same mailbox.
    pub fn restarted(&self, actor: T) -> ManualActor<T> {
        let (mailbox, deliveries) = (Rc::clone(&self.mailbox), Rc::clone(&self.deliveries));
        ManualActor { actor, address: self.address.clone(), mailbox, deliveries }
    }

    fn deliver(&self) {
        assert!((&mut *self.mailbox.borrow_mut()).now_or_never().is_none(), "its own address keeps it open");
        self.deliveries.take().into_iter().for_each(|deliver| deliver(&self.actor));
    }
}

impl<T> Deref for ManualActor<T> {
    type Target = T;

    fn deref(&self) -> &T {
        self.deliver();
        &self.actor
    }
}

impl<T> DerefMut for ManualActor<T> {
    fn deref_mut(&mut self) -> &mut T {
        self.deliver();
        &mut self.actor
    }
}
