//! Runs a grading on a thread of its own, and streams its progress and its end.

use std::cell::RefCell;
use std::convert::Infallible;
use std::fs::File;
use std::sync::Arc;
use std::time::Duration;

use actix_web::web::Bytes;
use futures_util::{Stream, StreamExt, stream};
use judge_relay_grading_operations::{self as grading, Input, Options, Progress};
use judge_relay_operations::InvalidField;
use serde::Serialize;
use tokio::runtime::Handle;
use tokio::sync::watch;
use tokio::time::{sleep, timeout};
use utoipa::ToSchema;

use super::rejection;
use super::report::GradingReport;
use crate::call::{Call, Operate};
use crate::limits::party;
use crate::{Api, ApiError, Caller, Permission, ProblemDetails};

/// It leaves time for the transfer within the hour that the chart's route allows.
const DEADLINE: Duration = Duration::from_secs(30 * 60);
/// The progress is sent this often. That keeps proxies from closing the stream, and reveals a client that has left.
const HEARTBEAT: Duration = Duration::from_secs(1);
/// The last event is sent in such parts, so that a slow reader holds the slot while the event is in memory.
const PART_BYTES: usize = 64 << 10;
/// So many notes explain why nothing could be submitted.
const NOTES_IN_ERROR: usize = 10;

pub(super) struct Grading {
    pub hand_ins: File,
    pub options: Options,
    pub slot: Arc<String>,
}

/// The data of one event in a grading's response. It has one of these fields.
#[derive(Default, Serialize, ToSchema)]
pub struct GradingEvent {
    /// How far the grading has come.
    #[serde(skip_serializing_if = "Option::is_none")]
    progress: Option<GradingProgress>,
    /// The grading has ended.
    #[serde(skip_serializing_if = "Option::is_none")]
    report: Option<GradingReport>,
    /// The files are refused, or the grading was interrupted.
    #[serde(skip_serializing_if = "Option::is_none")]
    error: Option<ProblemDetails>,
}

/// How far a grading has come.
#[derive(Clone, Copy, Default, Serialize, ToSchema)]
pub struct GradingProgress {
    /// The hand-ins that have their result.
    done: usize,
    /// The hand-ins that have a program; 0 while the files are being read.
    total: usize,
    /// Whether a verdict takes unusually long.
    waiting: bool,
    /// Whether the class has been judged, and the report is waiting for the problem's verification.
    verifying: bool,
}

impl GradingEvent {
    fn of_error(error: &ApiError) -> GradingEvent {
        GradingEvent { error: Some(error.problem_details()), ..GradingEvent::default() }
    }

    fn encode(self) -> Bytes {
        format!("data: {}\n\n", serde_json::to_string(&self).unwrap_or_default()).into()
    }
}

/// Dropping the stream stops the grading. The slot is free once both the thread and the stream have ended.
pub(super) fn start(mut call: Call<Operate>, grading: Grading) -> impl Stream<Item = Result<Bytes, Infallible>> {
    let (sender, receiver) = watch::channel(GradingProgress::default());
    let slot = Arc::clone(&grading.slot);
    let api = call.api.clone();
    let caller = call.caller.clone();
    let thread = tokio::task::spawn_blocking(move || {
        let _in_flight = api.in_flight.enter();
        let work = Box::pin(party::scope(run(&api, &caller, grading.hand_ins, &grading.options, &sender)));
        // The HTTP worker's runtime still drives the timers and the database connections.
        let ended = Handle::current().block_on(until_stopped(work, sender.closed(), api.registry.drain_begins()));
        drop(grading.slot);
        ended
    });
    let last_event = async move {
        let ended = thread.await.unwrap_or(Err(ApiError::Internal));
        let event = call.recheck().await.and(ended).unwrap_or_else(|error| GradingEvent::of_error(&error).encode());
        stream::iter((0..event.len()).step_by(PART_BYTES)).map(move |start| {
            let _held = &slot;
            event.slice(start..event.len().min(start + PART_BYTES))
        })
    };
    stream::unfold(receiver, next_heartbeat).chain(stream::once(last_event).flatten()).map(Ok)
}

/// `None` once the grading has ended, which closes the channel.
async fn next_heartbeat(
    mut receiver: watch::Receiver<GradingProgress>,
) -> Option<(Bytes, watch::Receiver<GradingProgress>)> {
    if timeout(HEARTBEAT, receiver.wait_for(|_| false)).await.is_ok() {
        return None;
    }
    let event = GradingEvent { progress: Some(*receiver.borrow()), ..GradingEvent::default() };
    Some((event.encode(), receiver))
}

async fn until_stopped(
    work: impl Future<Output = Result<Bytes, ApiError>>,
    client_leaves: impl Future<Output = ()>,
    drain_begins: impl Future<Output = ()>,
) -> Result<Bytes, ApiError> {
    tokio::select! {
        biased;
        () = client_leaves => Err(ApiError::GradingUnfinished),
        () = drain_begins => Err(ApiError::ShuttingDown),
        () = sleep(DEADLINE) => Err(ApiError::GradingUnfinished),
        ended = work => ended,
    }
}

/// Returns the event with the report.
async fn run(
    api: &Api,
    caller: &Caller,
    hand_ins: File,
    options: &Options,
    sender: &watch::Sender<GradingProgress>,
) -> Result<Bytes, ApiError> {
    party::set(&caller.tenant, Permission::Operate);
    let notes = RefCell::new(Vec::new());
    let warnings = RefCell::new(Vec::new());
    let observer = |progress: Progress<'_>| match progress {
        Progress::Submitting { total, .. } => sender.send_modify(|shown| shown.total = total),
        Progress::Waiting(_) => sender.send_modify(|shown| shown.waiting = true),
        Progress::Verifying => sender.send_modify(|shown| shown.verifying = true),
        Progress::Judged { done, total, .. } => {
            _ = sender.send_replace(GradingProgress { done, total, ..GradingProgress::default() })
        }
        Progress::Hint(text) | Progress::Warning(text) => warnings.borrow_mut().push(text),
        Progress::Note(text) => notes.borrow_mut().push(text),
    };
    let reasons: Vec<String> =
        match grading::grade(api.session(caller), Input::Uploaded(hand_ins), options, &observer).await {
            Ok(Some(report)) => {
                let report = GradingReport::of(report, warnings.take(), notes.take())?;
                return Ok(GradingEvent { report: Some(report), ..GradingEvent::default() }.encode());
            }
            Ok(None) => {
                let first = "the download has no program to submit".to_owned();
                [first].into_iter().chain(notes.take().into_iter().take(NOTES_IN_ERROR)).collect()
            }
            Err(error) => return Err(rejection(error)),
        };
    Err(ApiError::Invalid(reasons.into_iter().map(|why| InvalidField::new("$", why)).collect()))
}

#[cfg(test)]
mod tests {
    use std::future::pending;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn the_deadline_asks_for_a_repeat() {
        let work = async |time| {
            sleep(time).await;
            Ok(Bytes::new())
        };
        assert!(until_stopped(work(DEADLINE - HEARTBEAT), pending(), pending()).await.is_ok());
        let error = until_stopped(work(DEADLINE + HEARTBEAT), pending(), pending()).await.unwrap_err();
        assert!(error.problem_details().retry_after.is_some());
    }
}
