//! What a student may read of a submission.

use std::collections::{HashMap, VecDeque};
use std::iter;
use std::sync::Arc;

use judge_relay_judging::job::result::Excerpt;
use judge_relay_store::problems::{self, Version};
use judge_relay_store::reports::journey::verdicts::{self, VerdictRow};
use serde_json::Value;
use uuid::Uuid;

use crate::common::retry::operate_again;
use crate::reports::submissions::details::{Details, ReportedCase};
use crate::{Outcome, Session};

/// The most submissions that one statement reads.
const PAGE: usize = 200;
/// The most versions of problems that stay in memory.
const VERSIONS_MAX: usize = 100;

/// A submission's current verdict.
pub struct Reported {
    pub submission: VerdictRow,
    /// Null if there is none.
    pub report: Value,
}

pub struct Feedback {
    pub submission: VerdictRow,
    pub details: Details,
    /// Whether the problem has included files that neither runs nor feedback may show.
    pub has_secret_files: bool,
}

#[derive(PartialEq, Eq, Hash)]
enum VersionKey {
    Id(Uuid),
    CurrentOf(String),
}

/// Reads submissions a page at a time, and each version of a problem once.
pub struct Reader<'a> {
    session: Session<'a>,
    upcoming: VecDeque<Uuid>,
    page: HashMap<Uuid, Option<VerdictRow>>,
    versions: HashMap<VersionKey, Option<Arc<Version>>>,
}

impl<'a> Reader<'a> {
    /// `upcoming` are the submissions that will be read, in that order. Reading others is only slower.
    pub fn new(session: Session<'a>, upcoming: VecDeque<Uuid>) -> Reader<'a> {
        Reader { session, upcoming, page: HashMap::new(), versions: HashMap::new() }
    }

    /// `None` if retention has deleted the submission.
    pub async fn read(&mut self, id: Uuid) -> Outcome<Option<Reported>> {
        if !self.page.contains_key(&id) {
            while self.upcoming.pop_front().is_some_and(|next| next != id) {}
            let ids = Vec::from_iter(iter::once(id).chain(self.upcoming.iter().copied()).take(PAGE));
            let session = self.session;
            let rows = operate_again(async || session.store(verdicts::read(session.pool, session.tenant, &ids)).await);
            let rows = rows.await?;
            self.page = ids.into_iter().zip(rows).collect();
        }
        Ok(self.page.remove(&id).flatten().map(|mut submission| {
            let report = submission.report.take().and_then(|text| text.parse().ok()).unwrap_or_default();
            Reported { submission, report }
        }))
    }

    pub async fn feedback(&mut self, reported: Option<Reported>) -> Outcome<Option<Feedback>> {
        let Some(reported) = reported else { return Ok(None) };
        let current = self.version(VersionKey::CurrentOf(reported.submission.problem_id.clone())).await?;
        let judged_with = match reported.submission.problem_version {
            Some(id) if current.as_ref().is_some_and(|current| current.id == id) => current.clone(),
            Some(id) => self.version(VersionKey::Id(id)).await?,
            None => None,
        };
        Ok(Some(feedback_of(reported, judged_with.as_deref(), current.as_deref())))
    }

    async fn version(&mut self, key: VersionKey) -> Outcome<Option<Arc<Version>>> {
        if let Some(known) = self.versions.get(&key) {
            return Ok(known.clone());
        }
        let session = self.session;
        let read = async || {
            let connection = &mut *session.pool.get().await?;
            match &key {
                VersionKey::Id(id) => problems::version(connection, *id).await,
                VersionKey::CurrentOf(problem) => problems::numbered(connection, session.tenant, problem, None).await,
            }
        };
        let version = operate_again(async || session.store(read()).await).await?.map(Arc::new);
        if self.versions.len() >= VERSIONS_MAX {
            self.versions.clear();
        }
        self.versions.insert(key, version.clone());
        Ok(version)
    }
}

fn feedback_of(reported: Reported, judged_with: Option<&Version>, current: Option<&Version>) -> Feedback {
    let mut details = Details::of(&reported.report);
    if let Some(version) = judged_with {
        details.name_cases(&version.definition.cases);
    }
    // A later upload without `--open` has made all cases but the samples secret.
    let is_closed = current.is_some_and(|version| !version.details.is_open);
    let is_public = |index: usize| match judged_with {
        Some(version) if is_closed => version.details.samples.contains(&index),
        Some(version) => version.details.is_public(index),
        None => false,
    };
    details.explanations.retain(|explanation| explanation.case.checked_sub(1).is_some_and(is_public));
    for (index, case) in details.cases.iter_mut().enumerate() {
        if !is_public(index) {
            *case = secret_case(case.verdict);
        }
    }
    if let Some(version) = judged_with.filter(|version| is_closed || !version.details.is_open)
        && version.definition.judging.is_interactive()
    {
        remove_interactors_texts(&mut details, version);
    }
    // A later upload may have made the files secret.
    let has_secret_files = judged_with.into_iter().chain(current).any(hides_output);
    if has_secret_files {
        remove_output(&mut details);
    }
    Feedback { submission: reported.submission, details, has_secret_files }
}

/// Even the name of a case, or the time that it took, can reveal its input.
fn secret_case(verdict: &'static str) -> ReportedCase {
    ReportedCase {
        name: Some("secret".to_owned()),
        verdict,
        kind: None,
        time: None,
        wall_time: None,
        memory: None,
        limit: None,
        public: false,
        extra_message: None,
        team_message: None,
        team_message_public: None,
    }
}

/// A result has them if the problem was open, or if an older judger gave it. The text of a sample's `.out` stays.
fn remove_interactors_texts(details: &mut Details, version: &Version) {
    for explanation in &mut details.explanations {
        let shown = explanation.case.checked_sub(1).and_then(|index| version.details.shown_answers.get(&index));
        explanation.expected.take_if(|expected| shown.is_none_or(|text| !text.starts_with(&expected.text)));
        explanation.input = Excerpt { text: String::new(), truncated: true };
        explanation.output = None;
        explanation.difference = None;
    }
}

fn hides_output(Version { definition, details, .. }: &Version) -> bool {
    definition.included_files().next().is_some() && !details.include_in_runs && !details.has_full_feedback
}

/// A program can print the files beside it, and a checker's message quotes the output.
fn remove_output(details: &mut Details) {
    details.cases.iter_mut().for_each(ReportedCase::remove_messages);
    for explanation in &mut details.explanations {
        explanation.output = None;
        explanation.difference = None;
        explanation.error_output = Excerpt::default();
    }
}
