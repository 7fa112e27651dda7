//! What a student may read of a submission.

use judge_relay_judging::job::result::Excerpt;
use judge_relay_store::problems::{self, Version};
use judge_relay_store::reports::journey::{self, SubmissionRow};
use uuid::Uuid;

use crate::reports::submissions::details::{Details, ReportedCase};
use crate::{Outcome, Session};

pub struct Feedback {
    pub submission: SubmissionRow,
    pub details: Details,
    /// Whether the problem has included files that neither runs nor feedback may show.
    pub has_secret_files: bool,
}

/// `None` if retention has deleted the submission.
pub async fn read(session: Session<'_>, id: Uuid) -> Outcome<Option<Feedback>> {
    let Session { pool, tenant, .. } = session;
    let Some(journey) = session.store(journey::journey(pool, tenant, id)).await? else { return Ok(None) };
    let report = match &journey.report {
        Some(stored) => session.store(journey::report(pool, stored.id)).await?,
        None => None,
    };
    let problem_id = &journey.submission.problem_id;
    let current = async { problems::numbered(&mut *pool.get().await?, tenant, problem_id, None).await };
    let current = session.store(current).await?;
    let judged_with = match &journey.problem {
        Some(version) if current.as_ref().is_some_and(|current| current.id == version.id) => current.clone(),
        Some(version) => session.store(async { problems::version(&mut *pool.get().await?, version.id).await }).await?,
        None => None,
    };

    let mut details = Details::of(&report.unwrap_or_default());
    details.name_cases(&journey);
    // A later upload without `--open` has made all cases but the samples secret.
    let is_closed = current.as_ref().is_some_and(|version| !version.details.is_open);
    let is_public = |index: usize| match &judged_with {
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
    if let Some(version) = judged_with.as_ref().filter(|version| is_closed || !version.details.is_open)
        && version.definition.judging.is_interactive()
    {
        remove_interactors_texts(&mut details, version);
    }
    // A later upload may have made the files secret.
    let has_secret_files = judged_with.iter().chain(&current).any(hides_output);
    if has_secret_files {
        remove_output(&mut details);
    }
    Ok(Some(Feedback { submission: journey.submission, details, has_secret_files }))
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
