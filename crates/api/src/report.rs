//! What reads and pages show of a judge's report. A report can have ten megabytes: a large one is truncated, and read only once.

use std::collections::VecDeque;
use std::sync::{Mutex, MutexGuard, PoisonError};

use judge_relay_operations::reports::submissions::details::Details;
pub use judge_relay_operations::reports::submissions::details::ReportedCase;
use judge_relay_store::reports::journey::{self, Journey, StoredReport};
use uuid::Uuid;

use super::{Api, ApiError, Caller, Permission};

/// Reports up to this size are shown whole.
pub const WHOLE_BYTES_MAX: usize = 256 * 1024;
/// Of a larger one, so much is shown of the compiler's message, and of the messages of all cases together.
pub const TEXT_BYTES_MAX: usize = 16 * 1024;
const CASES_MAX: usize = 1_000;
const KIND_BYTES_MAX: usize = 64;
const NAME_BYTES_MAX: usize = 256;
/// This many excerpts are cached.
const CACHED_MAX: usize = 64;

/// The parts of a report that are shown.
#[derive(Clone, Debug, Default)]
pub struct Excerpt {
    details: Details,
    pub(super) is_truncated: bool,
}

impl Excerpt {
    fn of(report: &serde_json::Value) -> Excerpt {
        Excerpt { details: Details::for_operators(report), is_truncated: false }
    }

    /// Only operators see secret cases. Callers who may neither submit nor operate see no part of a program.
    pub(super) fn shown_to(mut self, caller: &Caller) -> Details {
        if !caller.may(Permission::Operate) {
            self.details.remove_secrets();
        }
        if !caller.may(Permission::Submit) {
            self.details.remove_messages();
        }
        self.details
    }

    fn truncate(&mut self) {
        let Details { cases, compile_message, .. } = &mut self.details;
        self.is_truncated = cases.len() > CASES_MAX;
        cases.truncate(CASES_MAX);
        let messages = cases.iter().flat_map(|case| case.extra_message.iter().chain(&case.team_message));
        let share = TEXT_BYTES_MAX / messages.count().max(1);
        let texts = cases.iter_mut().flat_map(|case| {
            [
                (&mut case.kind, KIND_BYTES_MAX),
                (&mut case.name, NAME_BYTES_MAX),
                (&mut case.extra_message, share),
                (&mut case.team_message, share),
            ]
        });
        for (text, limit) in texts.chain([(compile_message, TEXT_BYTES_MAX)]) {
            if let Some(text) = text.as_mut().filter(|text| text.len() > limit) {
                *text = beginning(text, limit);
                self.is_truncated = true;
            }
        }
    }
}

/// At most `limit` bytes of a text, and an ellipsis.
pub fn beginning(text: &str, limit: usize) -> String {
    format!("{}…", &text[..text.floor_char_boundary(limit)])
}

/// The latest excerpts of large reports by result id. An open page asks for its excerpt every two seconds.
#[derive(Default)]
pub struct Cache(Mutex<VecDeque<(Uuid, Excerpt)>>);

impl Cache {
    fn entries(&self) -> MutexGuard<'_, VecDeque<(Uuid, Excerpt)>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// All cases and messages behind the current verdict.
pub async fn whole(api: &Api, journey: &Journey) -> Result<Excerpt, ApiError> {
    Ok(match &journey.report {
        None => Excerpt::default(),
        Some(StoredReport { content: Some(report), .. }) => Excerpt::of(report),
        Some(large) => Excerpt::of(&api.store(journey::report(&api.verdict_pool, large.id)).await?.unwrap_or_default()),
    })
}

/// The same, truncated if the report is large.
pub async fn bounded(api: &Api, journey: &Journey) -> Result<Excerpt, ApiError> {
    let Some(StoredReport { id, bytes, content: None, .. }) = journey.report else { return whole(api, journey).await };
    if let Some((_, excerpt)) = api.excerpts.entries().iter().find(|(cached, _)| *cached == id) {
        return Ok(excerpt.clone());
    }
    let mut excerpt = whole(api, journey).await?;
    if bytes > WHOLE_BYTES_MAX {
        excerpt.truncate();
    }
    let mut entries = api.excerpts.entries();
    entries.push_front((id, excerpt.clone()));
    entries.truncate(CACHED_MAX);
    Ok(excerpt)
}
