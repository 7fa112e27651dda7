//! Reads a dead letter, and redrives and dismisses dead letters, chosen by id or by cause; one page per call.

use std::collections::{HashMap, HashSet};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use judge_relay_judging::job::result::CheckerFailure;
use judge_relay_protocol::SubmissionId;
use judge_relay_store::audit::Answered;
use judge_relay_store::operator::dead_letters::{
    self as store, DeadLetter, DeadLetterFilter, Dismissal, Handled, TOGETHER_MAX, TenantScope,
};
use judge_relay_store::operator::redrive::{self, DeadLetterRef, Redriven};
use judge_relay_store::reports::journey;
use judge_relay_store::reports::names::{self, NamedSubmission};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

use crate::common::command::{Input, Validation};
use crate::{InvalidField, OperationError, Outcome, Session, command};

/// The values of a list's state filter. The first is the default.
pub const STATES: [&str; 3] = ["open", "resolved", "all"];

/// The store's filter for one of [`STATES`].
pub fn is_open(state: &str) -> Option<bool> {
    (state != "all").then_some(state == "open")
}

command! {
    /// The dead letters to act on. Specify either `ids` or `cause_class`.
    #[schema(as = LettersBody)]
    pub struct RedriveDeadLetters {
        /// The IDs of up to 500 dead letters.
        #[schema(max_items = 500)]
        pub ids: Option<Vec<Uuid>>,
        /// Selects the open dead letters with this cause whose submission is parked. Each request handles up to 500,
        /// oldest first.
        pub cause_class: Option<String>,
        /// Narrows `cause_class` to the dead letters that this actor wrote.
        pub boundary: Option<String>,
        /// Narrows `cause_class` to the dead letters of submissions for this problem.
        pub problem_id: Option<String>,
        /// Narrows `cause_class` to the dead letters with a lower ID. Use the `before` value from a dry run.
        pub before: Option<Uuid>,
        /// Only show which submissions would be affected.
        pub dry_run: Option<bool>,
    }
}

command! {
    /// The dead letters to act on. Specify either `ids` or `cause_class`.
    #[schema(as = DismissBody)]
    pub struct DismissDeadLetters {
        /// The IDs of up to 500 dead letters.
        #[schema(max_items = 500)]
        pub ids: Option<Vec<Uuid>>,
        /// Selects the open dead letters with this cause, except those of parked submissions. Each request handles up
        /// to 500, oldest first.
        pub cause_class: Option<String>,
        /// Narrows `cause_class` to the dead letters that this actor wrote.
        pub boundary: Option<String>,
        /// Narrows `cause_class` to the dead letters of submissions for this problem.
        pub problem_id: Option<String>,
        /// Narrows `cause_class` to the dead letters that don't have a known submission, and therefore don't have a
        /// problem.
        pub without_problem: Option<bool>,
        /// Narrows `cause_class` to the dead letters with a lower ID. Use the `before` value from a dry run.
        pub before: Option<Uuid>,
        /// The reason, as free text.
        pub reason: String,
        /// Show the outcome for each item without changing anything.
        pub dry_run: Option<bool>,
    }
}

/// The result of one call. The aliases let a command read it from the API's responses.
#[derive(Deserialize)]
pub struct DeadLetterPage {
    pub dry_run: bool,
    /// How many dead letters were named, or have the cause.
    pub matched: i64,
    /// How many submissions were redriven, or how many dead letters were or would be dismissed.
    #[serde(alias = "redriven", alias = "dismissed")]
    pub done: usize,
    pub items: Vec<DeadLetterAnswer>,
    /// For a dry run by cause: the bound that leaves out later dead letters.
    pub before: Option<Uuid>,
}

impl DeadLetterPage {
    /// How many dead letters of the cause are left for another call.
    pub fn left(&self) -> i64 {
        self.matched - i64::try_from(self.items.len()).unwrap_or(i64::MAX)
    }
}

/// The outcome for one dead letter.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = LetterAnswer)]
pub struct DeadLetterAnswer {
    /// The dead letter's ID.
    pub dead_letter_id: Uuid,
    /// Its submission.
    pub submission_id: Option<Uuid>,
    /// The submission's external ID.
    pub external_id: Option<String>,
    /// The submission's user.
    pub user_id: Option<String>,
    /// The user's display name.
    pub user_name: Option<String>,
    /// The submission's problem.
    pub problem_id: Option<String>,
    /// The problem's display name.
    pub problem_name: Option<String>,
    /// Why it was written.
    pub cause_class: Option<String>,
    /// `redriven`, `released`, `dismissed`, `refused` or `not_found`. A dry run returns `found` instead of the first
    /// three.
    #[schema(example = "redriven")]
    pub outcome: String,
    /// Why it was rejected.
    pub reason: Option<String>,
}

impl DeadLetterAnswer {
    fn named(self, names: &[NamedSubmission]) -> DeadLetterAnswer {
        let Some(one) = names.iter().find(|one| Some(one.id) == self.submission_id) else { return self };
        let NamedSubmission { external_id, user_id, user_name, problem_id, problem_name, .. } = one.clone();
        DeadLetterAnswer {
            external_id,
            user_id: Some(user_id),
            user_name,
            problem_id: Some(problem_id),
            problem_name,
            ..self
        }
    }
}

enum Which {
    Ids(Vec<Uuid>),
    /// The filter has a cause, and may narrow it.
    Cause(DeadLetterFilter),
}

impl Which {
    fn validate(ids: Option<Vec<Uuid>>, group: DeadLetterFilter, validation: &mut Validation) -> Which {
        let is_unreadable = validation.is_reported("$.ids") || validation.is_reported("$.cause_class");
        validation.count("$.ids", ids.as_deref(), TOGETHER_MAX);
        validation.id("$.cause_class", group.cause_class.as_deref());
        validation.id("$.boundary", group.boundary.as_deref());
        validation.id("$.problem_id", group.problem_id.as_deref());
        for (path, is_given) in [
            ("$.boundary", group.boundary.is_some()),
            ("$.problem_id", group.problem_id.is_some()),
            ("$.without_problem", group.has_problem.is_some()),
            ("$.before", group.before.is_some()),
        ] {
            if is_given && ids.is_some() {
                validation.report_all(vec![InvalidField::new(path, "must be left out when ids are given")]);
            }
        }
        if group.problem_id.is_some() && group.has_problem.is_some() {
            validation.report("$.without_problem", "cannot be combined with problem_id; give one of them");
        }
        if ids.is_some() == group.cause_class.is_some() && !is_unreadable {
            validation.report_all(vec![InvalidField::new("$.ids", "must be given, or cause_class, and not both")]);
        }
        if group.cause_class.is_some() { Which::Cause(group) } else { Which::Ids(ids.unwrap_or_default()) }
    }

    /// For the audit log.
    fn target(&self) -> String {
        match self {
            Which::Ids(ids) => format!("{} dead letters", ids.len()),
            Which::Cause(group) => {
                let cause = group.cause_class.as_deref().unwrap_or_default();
                let target = match &group.boundary {
                    Some(boundary) => format!("cause {cause} in {boundary}"),
                    None => format!("cause {cause}"),
                };
                match (&group.problem_id, group.has_problem) {
                    (Some(problem), _) => format!("problem {problem}, {target}"),
                    (None, Some(false)) => format!("no problem, {target}"),
                    (None, _) => target,
                }
            }
        }
    }

    /// Narrows a cause to the dead letters that exist now, and returns the bound.
    async fn narrow(&mut self, session: Session<'_>, scope: TenantScope<'_>) -> Outcome<Option<Uuid>> {
        let Which::Cause(group) = self else { return Ok(None) };
        let open = DeadLetterFilter { is_open: Some(true), ..group.clone() };
        let newest = session.store(store::list(session.pool, scope, &open, 1)).await?.pop();
        group.before = Some(newest.map_or(Uuid::nil(), |newest| Uuid::from_u128(newest.id.as_u128() + 1)));
        Ok(group.before)
    }

    /// The dead letters for one call, and how many there are in all.
    async fn page(
        &self,
        session: Session<'_>,
        scope: TenantScope<'_>,
        is_waited_for: bool,
    ) -> Outcome<(Vec<Uuid>, i64)> {
        match self {
            Which::Ids(ids) => Ok((ids.clone(), i64::try_from(ids.len()).unwrap_or(i64::MAX))),
            Which::Cause(group) => {
                session.store(store::oldest_open(session.pool, scope, group, is_waited_for, TOGETHER_MAX)).await
            }
        }
    }
}

/// Redrives the parked submissions of dead letters.
pub async fn redrive(session: Session<'_>, input: Input<RedriveDeadLetters>) -> Outcome<DeadLetterPage> {
    let Session { pool, tenant, by, .. } = session;
    let (mut which, dry_run) = input.validated(|command: RedriveDeadLetters, validation| {
        let RedriveDeadLetters { ids, cause_class, boundary, problem_id, before, dry_run } = command;
        let group = DeadLetterFilter { cause_class, boundary, problem_id, before, ..DeadLetterFilter::default() };
        (Which::validate(ids, group, validation), dry_run.unwrap_or(false))
    })?;
    let scope = TenantScope { tenant, include_unowned: false };
    let before = if dry_run { which.narrow(session, scope).await? } else { None };
    let (named, matched) = which.page(session, scope, true).await?;
    let found = session.store(redrive::dead_letters_by_id(pool, tenant, &named)).await?;
    let open = found.iter().filter(|dead_letter| dead_letter.resolved_by.is_none());
    let ids = Vec::from_iter(open.map(|dead_letter| dead_letter.submission).collect::<HashSet<_>>());
    let names = names_of(session, found.iter().map(|dead_letter| dead_letter.submission.0)).await?;
    let mut answers = HashMap::new();
    if !dry_run && !ids.is_empty() {
        let command = redrive::RedriveOrder { tenant, by, action: "dead_letters.redrive", target: &which.target() };
        answers.extend(ids.iter().copied().zip(session.store(redrive::redrive(pool, &ids, &command)).await?));
    }
    let missing = named.iter().copied().filter(|id| found.iter().all(|dead_letter| dead_letter.id != *id));
    let items = found.iter().map(|dead_letter| redriven(dead_letter, &answers)).chain(missing.map(not_found));
    let items = items.map(|item| item.named(&names)).collect();
    let done = answers.values().filter(|answer| matches!(answer, Answered::Done(_))).count();
    Ok(DeadLetterPage { dry_run, matched, done, items, before })
}

fn redriven(dead_letter: &DeadLetterRef, answers: &HashMap<SubmissionId, Answered<Redriven>>) -> DeadLetterAnswer {
    let (outcome, reason) = match (&dead_letter.resolved_by, answers.get(&dead_letter.submission)) {
        (Some(who), _) => ("refused", Some(format!("it was resolved by {who} already"))),
        (None, Some(Answered::Done(redriven))) => (redriven.outcome(), None),
        (None, Some(Answered::Refused(reason))) => {
            ("refused", Some(format!("its submission cannot be redriven: {reason}")))
        }
        (None, Some(Answered::Missing)) => ("not_found", None),
        (None, None) => ("found", None),
    };
    let (submission_id, cause_class) = (Some(dead_letter.submission.0), Some(dead_letter.cause_class.clone()));
    DeadLetterAnswer {
        dead_letter_id: dead_letter.id,
        submission_id,
        cause_class,
        outcome: outcome.to_owned(),
        reason,
        ..Default::default()
    }
}

fn not_found(id: Uuid) -> DeadLetterAnswer {
    DeadLetterAnswer { dead_letter_id: id, outcome: "not_found".to_owned(), ..Default::default() }
}

/// Closes those dead letters in `scope` that block no submission.
pub async fn dismiss(
    session: Session<'_>,
    scope: TenantScope<'_>,
    input: Input<DismissDeadLetters>,
) -> Outcome<DeadLetterPage> {
    let (mut which, reason, dry_run) = input.validated(|command: DismissDeadLetters, validation| {
        let DismissDeadLetters { ids, cause_class, boundary, problem_id, without_problem, before, reason, dry_run } =
            command;
        let has_problem = (without_problem == Some(true)).then_some(false);
        let group = DeadLetterFilter { cause_class, boundary, problem_id, has_problem, before, ..Default::default() };
        validation.id("$.reason", Some(&reason));
        (Which::validate(ids, group, validation), reason, dry_run.unwrap_or(false))
    })?;
    let before = if dry_run { which.narrow(session, scope).await? } else { None };
    let (ids, matched) = which.page(session, scope, false).await?;
    let dismissal = Dismissal { scope, by: session.by, reason: &reason, target: &which.target(), dry_run };
    let handled = session.store(store::dismiss(session.pool, &ids, &dismissal)).await?;
    let names = names_of(session, handled.iter().filter_map(|one| one.submission_id)).await?;
    let done = handled.iter().filter(|one| one.answer == Answered::Done(())).count();
    Ok(DeadLetterPage {
        dry_run,
        matched,
        done,
        items: handled.into_iter().map(|one| dismissed(one, dry_run).named(&names)).collect(),
        before,
    })
}

fn dismissed(Handled { id, submission_id, cause_class, answer }: Handled, dry_run: bool) -> DeadLetterAnswer {
    let (outcome, reason) = match answer {
        Answered::Done(()) if dry_run => ("found", None),
        Answered::Done(()) => ("dismissed", None),
        Answered::Refused(reason) => ("refused", Some(reason)),
        Answered::Missing => ("not_found", None),
    };
    DeadLetterAnswer {
        dead_letter_id: id,
        submission_id,
        cause_class,
        outcome: outcome.to_owned(),
        reason,
        ..Default::default()
    }
}

/// A dead letter with its payload.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = WholeLetter)]
pub struct DeadLetterDetails {
    /// The dead letter's ID.
    #[serde(flatten)]
    pub dead_letter: DeadLetter,
    /// The fields of a stream entry or the body of a result callback. Null if there isn't a payload, and for viewers.
    pub payload: Option<Payload>,
    /// Whether there's a payload that your role isn't allowed to see.
    pub payload_redacted: bool,
    /// While the submission is parked, the reason why the problem's checker, interactor or driver failed. Only
    /// operators can see this.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub checker_failure: Option<CheckerFailure>,
}

/// A payload, as text if possible.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(tag = "encoding", content = "content", rename_all = "snake_case")]
pub enum Payload {
    /// Valid UTF-8.
    Text(String),
    /// Other bytes, in Base64.
    Base64(String),
}

impl Payload {
    fn of(bytes: Vec<u8>) -> Payload {
        match String::from_utf8(bytes) {
            Ok(text) => Payload::Text(text),
            Err(error) => Payload::Base64(STANDARD.encode(error.as_bytes())),
        }
    }

    /// The text, with a replacement character wherever it isn't UTF-8.
    pub fn into_text(self) -> String {
        match self {
            Payload::Text(text) => text,
            Payload::Base64(text) => String::from_utf8_lossy(&STANDARD.decode(text).unwrap_or_default()).into_owned(),
        }
    }
}

/// Reads a dead letter with everything that only operators may see.
pub async fn details(session: Session<'_>, scope: TenantScope<'_>, id: Uuid) -> Outcome<DeadLetterDetails> {
    let found = session.store(store::read(session.pool, scope, id)).await?;
    let (dead_letter, payload) = found.ok_or(OperationError::NotFound("dead letter"))?;
    let journey = match dead_letter.submission_id.filter(|_| dead_letter.is_waited_for) {
        Some(id) => session.store(journey::journey(session.pool, session.tenant, id)).await?,
        None => None,
    };
    let checker_failure = journey.and_then(|journey| journey.checker_failure());
    Ok(DeadLetterDetails { dead_letter, payload: payload.map(Payload::of), payload_redacted: false, checker_failure })
}

async fn names_of(session: Session<'_>, ids: impl Iterator<Item = Uuid>) -> Outcome<Vec<NamedSubmission>> {
    session.store(names::of_submissions(session.pool, session.tenant, &Vec::from_iter(ids))).await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn binary_payloads_are_base64() {
        assert_eq!(Payload::of(b"{}".to_vec()), Payload::Text("{}".to_owned()));
        assert_eq!(Payload::of(vec![255, 0]), Payload::Base64("/wA=".to_owned()));
        assert_eq!(Payload::of(vec![255, 0]).into_text(), "\u{fffd}\0");
    }
}
