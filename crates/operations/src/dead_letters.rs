//! Redrives and dismisses dead letters, chosen by id or by cause; one page per call.

use std::collections::{HashMap, HashSet};

use judge_relay_protocol::SubmissionId;
use judge_relay_store::dead_letters::{self as store, Dismissal, Handled, TOGETHER_MAX, TenantScope};
use judge_relay_store::operator::Answered;
use judge_relay_store::redrive::{self, DeadLetterRef, Redriven};
use serde::Serialize;
use utoipa::ToSchema;
use uuid::Uuid;

use crate::command::{Input, Validation};
use crate::{InvalidField, Outcome, Session, command};

/// The values of a list's state filter. The first is the default.
pub const STATES: [&str; 3] = ["open", "resolved", "all"];

/// The store's filter for one of [`STATES`].
pub fn is_open(state: &str) -> Option<bool> {
    (state != "all").then_some(state == "open")
}

command! {
    /// Which dead letters. Either `ids` or `cause_class`.
    #[schema(as = LettersBody)]
    pub struct RedriveDeadLetters {
        /// These dead letters, at most 500.
        #[schema(max_items = 500)]
        pub ids: Option<Vec<Uuid>>,
        /// The open dead letters of this cause whose submission is parked; at most 500 at a time, oldest first.
        pub cause_class: Option<String>,
        /// Only show which submissions would be affected.
        pub dry_run: Option<bool>,
    }
}

command! {
    /// Which dead letters. Either `ids` or `cause_class`.
    #[schema(as = DismissBody)]
    pub struct DismissDeadLetters {
        /// These dead letters, at most 500.
        #[schema(max_items = 500)]
        pub ids: Option<Vec<Uuid>>,
        /// The open dead letters of this cause, except those of parked submissions; at most 500 at a time, oldest first.
        pub cause_class: Option<String>,
        /// The reason, as free text.
        pub reason: String,
        /// Only show the outcome for each, without changing anything.
        pub dry_run: Option<bool>,
    }
}

/// The result of one call.
pub struct DeadLetterPage {
    pub dry_run: bool,
    /// How many dead letters were named, or have the cause.
    pub matched: i64,
    /// How many submissions were redriven, or how many dead letters were or would be dismissed.
    pub done: usize,
    pub items: Vec<DeadLetterAnswer>,
}

impl DeadLetterPage {
    /// How many dead letters of the cause are left for another call.
    pub fn left(&self) -> i64 {
        self.matched - i64::try_from(self.items.len()).unwrap_or(i64::MAX)
    }
}

/// The outcome for one dead letter.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, ToSchema)]
#[schema(as = LetterAnswer)]
pub struct DeadLetterAnswer {
    /// The dead letter.
    pub dead_letter_id: Uuid,
    /// Its submission.
    pub submission_id: Option<Uuid>,
    /// Why it was written.
    pub cause_class: Option<String>,
    /// `redriven`, `released` or `dismissed`, `refused`, `not_found`; in a dry run `found` instead of the first three.
    #[schema(value_type = String, example = "redriven")]
    pub outcome: &'static str,
    /// Why it was refused.
    pub reason: Option<String>,
}

enum Which {
    Ids(Vec<Uuid>),
    Cause(String),
}

impl Which {
    fn validate(ids: Option<Vec<Uuid>>, cause: Option<String>, validation: &mut Validation) -> Which {
        let is_unreadable = validation.is_reported("$.ids") || validation.is_reported("$.cause_class");
        validation.count("$.ids", ids.as_deref(), TOGETHER_MAX);
        validation.id("$.cause_class", cause.as_deref());
        if ids.is_some() == cause.is_some() && !is_unreadable {
            validation.report_all(vec![InvalidField::new("$.ids", "must be given, or cause_class, and not both")]);
        }
        cause.map_or_else(|| Which::Ids(ids.unwrap_or_default()), Which::Cause)
    }

    /// For the audit log.
    fn target(&self) -> String {
        match self {
            Which::Ids(ids) => format!("{} dead letters", ids.len()),
            Which::Cause(cause) => format!("cause {cause}"),
        }
    }
}

/// Redrives the parked submissions of dead letters.
pub async fn redrive(session: Session<'_>, input: Input<RedriveDeadLetters>) -> Outcome<DeadLetterPage> {
    let Session { pool, tenant, by, .. } = session;
    let (which, dry_run) = input.validated(|RedriveDeadLetters { ids, cause_class, dry_run }, validation| {
        (Which::validate(ids, cause_class, validation), dry_run.unwrap_or(false))
    })?;
    let (named, (found, matched)) = match &which {
        Which::Ids(ids) => {
            (&ids[..], (session.store(redrive::dead_letters_by_id(pool, tenant, ids)).await?, count(ids)))
        }
        Which::Cause(cause) => {
            let limit = i32::try_from(redrive::TOGETHER_MAX).unwrap_or(i32::MAX);
            (&[][..], session.store(redrive::dead_letters_by_cause(pool, tenant, cause, limit)).await?)
        }
    };
    let open = found.iter().filter(|dead_letter| dead_letter.resolved_by.is_none());
    let ids = Vec::from_iter(open.map(|dead_letter| dead_letter.submission).collect::<HashSet<_>>());
    let mut answers = HashMap::new();
    if !dry_run && !ids.is_empty() {
        let command = redrive::RedriveOrder { tenant, by, action: "dead_letters.redrive", target: &which.target() };
        answers.extend(ids.iter().copied().zip(session.store(redrive::redrive(pool, &ids, &command)).await?));
    }
    let missing = named.iter().copied().filter(|id| found.iter().all(|dead_letter| dead_letter.id != *id));
    let items = found.iter().map(|dead_letter| redriven(dead_letter, &answers)).chain(missing.map(not_found)).collect();
    let done = answers.values().filter(|answer| matches!(answer, Answered::Done(_))).count();
    Ok(DeadLetterPage { dry_run, matched, done, items })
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
    DeadLetterAnswer { dead_letter_id: dead_letter.id, submission_id, cause_class, outcome, reason }
}

fn not_found(id: Uuid) -> DeadLetterAnswer {
    DeadLetterAnswer { dead_letter_id: id, submission_id: None, cause_class: None, outcome: "not_found", reason: None }
}

/// Closes those dead letters in `scope` that block no submission.
pub async fn dismiss(
    session: Session<'_>,
    scope: TenantScope<'_>,
    input: Input<DismissDeadLetters>,
) -> Outcome<DeadLetterPage> {
    let (which, reason, dry_run) =
        input.validated(|DismissDeadLetters { ids, cause_class, reason, dry_run }, validation| {
            validation.id("$.reason", Some(&reason));
            (Which::validate(ids, cause_class, validation), reason, dry_run.unwrap_or(false))
        })?;
    let (ids, matched) = match &which {
        Which::Ids(ids) => (ids.clone(), count(ids)),
        Which::Cause(cause) => session.store(store::dismissable(session.pool, scope, cause, TOGETHER_MAX)).await?,
    };
    let dismissal = Dismissal { scope, by: session.by, reason: &reason, target: &which.target(), dry_run };
    let handled = session.store(store::dismiss(session.pool, &ids, &dismissal)).await?;
    let done = handled.iter().filter(|one| one.answer == Answered::Done(())).count();
    Ok(DeadLetterPage {
        dry_run,
        matched,
        done,
        items: handled.into_iter().map(|one| dismissed(one, dry_run)).collect(),
    })
}

fn dismissed(Handled { id, submission_id, cause_class, answer }: Handled, dry_run: bool) -> DeadLetterAnswer {
    let (outcome, reason) = match answer {
        Answered::Done(()) if dry_run => ("found", None),
        Answered::Done(()) => ("dismissed", None),
        Answered::Refused(reason) => ("refused", Some(reason)),
        Answered::Missing => ("not_found", None),
    };
    DeadLetterAnswer { dead_letter_id: id, submission_id, cause_class, outcome, reason }
}

fn count(ids: &[Uuid]) -> i64 {
    i64::try_from(ids.len()).unwrap_or(i64::MAX)
}
