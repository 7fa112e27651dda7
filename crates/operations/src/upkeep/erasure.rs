//! Erases a user of a tenant, a contest or a course. A call works for some seconds. The caller repeats it, or else
//! UserChangeFinisher takes over.

use std::time::Duration;

use judge_relay_store::upkeep::erasure::{self, Remaining, ScopeCounts, UserInScope};
use serde::Serialize;
use tokio::time::{Instant, sleep};
use utoipa::ToSchema;

use super::similar_users;
pub use super::similar_users::SimilarUser;
use crate::common::command::{Input, Validation};
use crate::operator::user_changes::{self, Next, Worker};
use crate::{OperationError, Outcome, Session, command};

/// Some gateways cut a request after 15 s.
const WORK_FOR: Duration = Duration::from_secs(10);
const POLL: Duration = Duration::from_millis(500);

const SHARED_IDS: &str = "An ID from Moodle is a name, which several people can share. If these contests and courses \
    don't all belong to one person, erase the user in one of them at a time.";
const WAITING: &str = "The erasure is waiting until the judge can't resend a result and the user's events are deleted \
    from Redis. With heng-controller, that takes 80 seconds after the last verdict. If it takes several minutes, check \
    the status: a replica must be running, and no event may be in quarantine.";

command! {
    /// A user to erase.
    #[schema(as = EraseUserBody)]
    pub struct EraseUser {
        /// The user's ID. It's sent in the body so that it doesn't end up in a proxy's logs.
        pub user_id: String,
        /// Erase the user only in this contest.
        pub contest_id: Option<String>,
        /// Erase the user only in this course. You can't combine this with `contest_id`.
        pub course_id: Option<String>,
        /// Only count what would be erased.
        pub dry_run: Option<bool>,
        /// Must be true, except in a dry run. You can't undo an erasure.
        pub confirm: Option<bool>,
    }
}

/// The progress of an erasure. The counts show what's still stored.
#[derive(Clone, Debug, Default, Serialize, ToSchema)]
pub struct Erasure {
    /// Whether everything has been erased. If not, the service finishes the erasure by itself, and you can resend the
    /// request to wait for that. It's always false in a dry run.
    pub finished: bool,
    /// Whether anything was stored under this ID, in the contest or course, when the request arrived. If it's false for
    /// your first request, either the user was already erased or an ID is wrong.
    pub found: bool,
    /// The number of submissions, shadows and runs that this request deleted.
    pub deleted: usize,
    pub submissions: i64,
    /// The number of verdicts from expired submissions that are still in the counters.
    pub expired: i64,
    pub shadows_and_runs: i64,
    /// The user's contests and courses, or only the one specified in the request.
    pub scopes: Vec<ErasureScope>,
    /// Other IDs that may belong to the same person and aren't erased: numbered ones such as `Ann Lee (51)`, and similar
    /// IDs and names if nothing was found.
    pub similar_users: Vec<SimilarUser>,
    /// If you specified a contest or course, the other ones that the user has data in. That data isn't erased.
    pub other_scopes: Vec<ErasureScope>,
    /// If you specified a contest or course, the number of the user's submissions outside it. They aren't erased.
    pub other_submissions: i64,
    /// What to check before you confirm, or what the erasure is waiting for.
    pub warning: Option<String>,
}

/// A user's data in one contest or course.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct ErasureScope {
    /// `contest` or `course`.
    pub kind: String,
    pub id: String,
    pub submissions: i64,
    /// The number of verdicts from expired submissions that are still in the counters, not including compile errors.
    pub expired: i64,
}

impl From<ScopeCounts> for ErasureScope {
    fn from(ScopeCounts { kind, id, submissions, expired }: ScopeCounts) -> ErasureScope {
        ErasureScope { kind, id, submissions, expired }
    }
}

fn validate(command: EraseUser, validation: &mut Validation) -> EraseUser {
    validation.id("$.user_id", Some(&command.user_id));
    validation.id("$.contest_id", command.contest_id.as_deref());
    validation.id("$.course_id", command.course_id.as_deref());
    if command.contest_id.is_some() && command.course_id.is_some() {
        validation.report("$.course_id", "must not be given together with a contest; choose one of them");
    }
    if command.dry_run != Some(true) && command.confirm != Some(true) {
        validation.report("$.confirm", "must be true, because an erasure cannot be undone; try a dry run first");
    }
    command
}

pub async fn erase(session: Session<'_>, input: Input<EraseUser>) -> Outcome<Erasure> {
    let command = input.validated(validate)?;
    let session = Session { store_limit: session.store_limit.max(erasure::STATEMENT_LIMIT), ..session };
    let user = UserInScope {
        tenant: session.tenant,
        user_id: &command.user_id,
        contest_id: command.contest_id.as_deref(),
        course_id: command.course_id.as_deref(),
    };
    let found = session.store(erasure::is_stored(session.pool, user)).await?;
    let progress = if command.dry_run == Some(true) {
        Erasure { warning: found.then(|| SHARED_IDS.to_owned()), ..unfinished(session, user).await? }
    } else {
        work(session, user).await?
    };
    let elsewhere = session.store(erasure::elsewhere(session.pool, user)).await?;
    let other_scopes = elsewhere.scopes.into_iter().map(ErasureScope::from).collect();
    let progress = Erasure { other_scopes, other_submissions: elsewhere.submissions, ..progress };
    if found {
        return Ok(Erasure {
            found,
            similar_users: similar_users::namesakes(session, user.user_id).await?,
            ..progress
        });
    }
    // The search reads all of the tenant's users. Repeating a finished erasure must succeed even if that times out.
    let similar_users = match similar_users::suggestions(session, user.user_id).await {
        Err(OperationError::Store(error)) => {
            log::warn!("couldn't search for similar users after an erasure found nothing: {error}");
            Vec::new()
        }
        other => other?,
    };
    Ok(Erasure { similar_users, ..progress })
}

async fn work(session: Session<'_>, user: UserInScope<'_>) -> Outcome<Erasure> {
    let deadline = Instant::now() + WORK_FOR;
    let mut change = session.store(erasure::begin(session.pool, user, session.by)).await?;
    let mut deleted = 0;
    loop {
        let (next, count) = session.store(user_changes::step(session.pool, &mut change, Worker::Caller)).await?;
        deleted += count;
        match next {
            Next::Finished => return Ok(Erasure { finished: true, deleted, ..Erasure::default() }),
            Next::Continue => {}
            Next::Wait => sleep(POLL).await,
        }
        if Instant::now() >= deadline {
            let warning = (next == Next::Wait).then(|| WAITING.to_owned());
            return Ok(Erasure { deleted, warning, ..unfinished(session, user).await? });
        }
    }
}

async fn unfinished(session: Session<'_>, user: UserInScope<'_>) -> Outcome<Erasure> {
    let Remaining { submissions, expired, shadows_and_runs, scopes } =
        session.store(erasure::remaining(session.pool, user)).await?;
    let scopes = scopes.into_iter().map(ErasureScope::from).collect();
    Ok(Erasure { submissions, expired, shadows_and_runs, scopes, ..Erasure::default() })
}
