//! A crash at every await: a future is polled so often and then dropped where it stands.
//! It covers cancelled tasks; a killed process is the drills' subject.

use std::future::poll_fn;
use std::task::Poll;

/// Polls at most this many times, as often as the work is woken, then drops it. `None`: it was dropped.
pub async fn polled<T>(work: impl Future<Output = T>, polls: usize) -> Option<T> {
    let mut work = Box::pin(work);
    let mut left = polls;
    poll_fn(move |context| {
        left -= 1;
        match work.as_mut().poll(context) {
            Poll::Ready(output) => Poll::Ready(Some(output)),
            Poll::Pending if left == 0 => Poll::Ready(None),
            Poll::Pending => Poll::Pending,
        }
    })
    .await
}

/// The numbers of polls that a sweep tries: every one up to 60, then every seventh, without an end.
pub fn cut_points() -> impl Iterator<Item = usize> {
    (1..60).chain((60..).step_by(7))
}
