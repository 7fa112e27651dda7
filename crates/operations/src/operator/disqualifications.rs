//! Disqualifies and reinstates a user. UserChangeFinisher completes an interrupted command.

use judge_relay_store::operator::disqualifications as store;
use judge_relay_store::operator::user_changes::{UserChange, UserInScope};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::user_changes::{self, Next, Worker};
use crate::common::command::{Input, Validation};
use crate::{OperationError, Outcome, Session, command};

command! {
    /// A user to disqualify or reinstate. Without a contest or course, the disqualification applies everywhere.
    #[schema(as = DisqualificationBody)]
    pub struct ChangeDisqualification {
        /// The user's ID.
        pub user_id: String,
        /// The contest that the disqualification is limited to.
        pub contest_id: Option<String>,
        /// The course that the disqualification is limited to. You can't combine this with `contest_id`.
        pub course_id: Option<String>,
        /// The reason, in up to 128 characters.
        pub reason: Option<String>,
        /// Only count the submissions that would be affected.
        pub dry_run: Option<bool>,
    }
}

/// The outcome of disqualifying or reinstating a user, or a preview of it.
#[derive(Clone, Copy, Debug, Serialize, Deserialize, ToSchema)]
pub struct DisqualificationAnswer {
    /// True if this is only a preview.
    pub dry_run: bool,
    /// Whether the disqualification existed before this request.
    pub existed: bool,
    /// The number of submissions that this request excluded or included, or would in a dry run.
    pub submissions: i64,
}

impl ChangeDisqualification {
    fn subject<'a>(&'a self, tenant: &'a str) -> UserInScope<'a> {
        UserInScope {
            tenant,
            user_id: &self.user_id,
            contest_id: self.contest_id.as_deref(),
            course_id: self.course_id.as_deref(),
        }
    }
}

fn validate(command: ChangeDisqualification, validation: &mut Validation) -> ChangeDisqualification {
    validation.id("$.user_id", Some(&command.user_id));
    validation.id("$.contest_id", command.contest_id.as_deref());
    validation.id("$.course_id", command.course_id.as_deref());
    validation.id("$.reason", command.reason.as_deref());
    if command.contest_id.is_some() && command.course_id.is_some() {
        validation.report("$.course_id", "must not be given together with a contest; choose one of them");
    }
    command
}

/// Excludes the user's submissions, and those that arrive later.
pub async fn disqualify(session: Session<'_>, input: Input<ChangeDisqualification>) -> Outcome<DisqualificationAnswer> {
    let command = input.validated(validate)?;
    let subject = command.subject(session.tenant);
    if command.dry_run == Some(true) {
        let found = session.store(store::preview(session.pool, subject)).await?;
        return Ok(DisqualificationAnswer { dry_run: true, existed: found.is_stored, submissions: found.to_exclude });
    }
    let (is_new, change) =
        session.store(store::add(session.pool, subject, command.reason.as_deref(), session.by)).await?;
    Ok(DisqualificationAnswer { dry_run: false, existed: !is_new, submissions: follow(session, change).await? })
}

/// Lifts one disqualification, and includes the submissions that nothing else excludes.
pub async fn reinstate(session: Session<'_>, input: Input<ChangeDisqualification>) -> Outcome<DisqualificationAnswer> {
    let command = input.validated(validate)?;
    let subject = command.subject(session.tenant);
    let answer = if command.dry_run == Some(true) {
        let found = session.store(store::preview(session.pool, subject)).await?;
        DisqualificationAnswer { dry_run: true, existed: found.is_stored, submissions: found.to_include }
    } else {
        let (existed, change) =
            session.store(store::remove(session.pool, subject, command.reason.as_deref(), session.by)).await?;
        DisqualificationAnswer { dry_run: false, existed, submissions: follow(session, change).await? }
    };
    if answer.existed || answer.submissions > 0 {
        Ok(answer)
    } else {
        Err(OperationError::NotFound("disqualification"))
    }
}

/// Returns the number of submissions that have changed.
async fn follow(session: Session<'_>, mut change: UserChange) -> Outcome<i64> {
    let mut changed = 0;
    loop {
        let (next, count) = session.store(user_changes::step(session.pool, &mut change, Worker::Caller)).await?;
        changed += count;
        if next == Next::Finished {
            return Ok(i64::try_from(changed).unwrap_or(i64::MAX));
        }
    }
}
