//! A scheduler that advances futures one step at a time, each until its request is answered. The story chooses the
//! futures and their order.

use std::future::poll_fn;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, Wake, Waker};

use super::wire::Wire;

/// The wake flag of one task.
struct Flag(AtomicBool);

impl Wake for Flag {
    fn wake(self: Arc<Self>) {
        self.0.store(true, Ordering::Release);
    }
}

/// What a task does.
pub trait Work {
    /// One poll.
    fn poll(&mut self, context: &mut Context<'_>) -> Poll<()>;

    /// Is something in progress in it that a crash would cut? An actor that waits for work has nothing.
    fn is_busy(&self) -> bool;

    /// It is dropped where it stands and begins again, without its memory; false if it is gone for good.
    fn crash(&mut self) -> bool;
}

/// A future that ends.
pub struct Once(pub Pin<Box<dyn Future<Output = ()>>>);

impl Work for Once {
    fn poll(&mut self, context: &mut Context<'_>) -> Poll<()> {
        self.0.as_mut().poll(context)
    }

    fn is_busy(&self) -> bool {
        true
    }

    fn crash(&mut self) -> bool {
        false
    }
}

/// A task that runs only when it is scheduled.
pub struct Task {
    /// What it is: cuts are counted by this.
    pub kind: &'static str,
    /// The process that it dies with; callers from outside have none.
    pub process: Option<usize>,
    work: Box<dyn Work>,
    flag: Arc<Flag>,
    has_begun: bool,
    /// Steps since it began what is in progress.
    pub steps: usize,
}

/// How a turn ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Turn {
    /// It has ended and is gone.
    Ended,
    /// It has nothing in progress.
    Idle,
    /// It is in the middle of something.
    Waits,
}

/// All tasks, in the order in which they were begun.
pub struct Scheduler {
    /// The tasks.
    pub tasks: Vec<Task>,
}

impl Scheduler {
    /// Nothing to do.
    pub fn new() -> Scheduler {
        Scheduler { tasks: Vec::new() }
    }

    /// Adds a task that has not begun. One that nobody calls rests until it is roused.
    pub fn add(&mut self, kind: &'static str, process: Option<usize>, is_called: bool, work: impl Work + 'static) {
        let flag = Arc::new(Flag(AtomicBool::new(is_called)));
        self.tasks.push(Task { kind, process, work: Box::new(work), flag, has_begun: false, steps: 0 });
    }

    /// A task that has not begun can begin.
    pub fn rouse(&self, kind: &str, process: usize) {
        let is_it = |task: &&Task| task.kind == kind && task.process == Some(process) && !task.has_begun;
        self.tasks.iter().filter(is_it).for_each(|task| Arc::clone(&task.flag).wake());
    }

    /// The tasks that can continue.
    pub fn ready(&self) -> Vec<usize> {
        (0..self.tasks.len()).filter(|at| self.can_go_on(*at)).collect()
    }

    fn can_go_on(&self, at: usize) -> bool {
        self.tasks[at].flag.0.load(Ordering::Acquire)
    }

    /// One step: a task continues until it has asked the stores or the controller for something, and that is answered; or until it waits for
    /// somebody else, or has nothing more to do.
    pub async fn turn(&mut self, at: usize, wire: &mut Wire) -> (Turn, Vec<String>) {
        let mut all = Vec::new();
        loop {
            let mut turn = self.poll(at).await;
            wire.prepare().await;
            // Connections may have been made for it, or statements prepared.
            while turn == Turn::Waits && self.can_go_on(at) {
                turn = self.poll(at).await;
                wire.prepare().await;
            }
            let (has_more, asked) = wire.release().await;
            all.extend(asked);
            if turn == Turn::Waits && (all.is_empty() || has_more) && self.can_go_on(at) {
                continue;
            }
            if turn != Turn::Ended {
                let task = &mut self.tasks[at];
                task.steps = if turn == Turn::Waits { task.steps + 1 } else { 0 };
            }
            all.sort();
            return (turn, all);
        }
    }

    async fn poll(&mut self, at: usize) -> Turn {
        let task = &mut self.tasks[at];
        task.has_begun = true;
        task.flag.0.store(false, Ordering::Release);
        if poll_once(task).await {
            self.tasks.remove(at);
            return Turn::Ended;
        }
        if self.tasks[at].work.is_busy() { Turn::Waits } else { Turn::Idle }
    }

    /// A task is dropped where it stands.
    pub fn crash(&mut self, at: usize) {
        let task = &mut self.tasks[at];
        task.steps = 0;
        if task.work.crash() {
            Arc::clone(&task.flag).wake();
        } else {
            self.tasks.remove(at);
        }
    }

    /// A process is gone with all that it held in memory.
    pub fn kill(&mut self, process: usize) {
        self.tasks.retain(|task| task.process != Some(process));
    }

    /// Is nothing in progress?
    pub fn is_quiet(&self) -> bool {
        self.tasks.iter().all(|task| !task.work.is_busy())
    }
}

/// True when it has ended. The runtime counts one task's polls against a budget; here many share one.
async fn poll_once(task: &mut Task) -> bool {
    let waker = Waker::from(Arc::clone(&task.flag));
    let one = poll_fn(|_| Poll::Ready(task.work.poll(&mut Context::from_waker(&waker)).is_ready()));
    tokio::task::unconstrained(one).await
}
