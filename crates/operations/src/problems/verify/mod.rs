//! Judges the solutions that came with a problem, compares each verdict with the solution's label, and derives a time
//! limit that the package leaves open. Or it only tries the problem's own programs.
//!
//! [`start`] stores a plan, and [`advance`] takes its next step. VerificationRunner calls that until the end.

pub(super) mod candidate;
mod checker;
mod deciding_case;
mod plan;
pub(super) mod programs;
mod python_2;
mod report;
mod steps;
mod time_limit;
mod trials;

use judge_relay_store::db::hidden_tenant::{HiddenTenant, owner_of_variant};
use judge_relay_store::problems::trials::{OpenTrial, Room};
use judge_relay_store::problems::verifications::{self, NewVerification, OPEN_MAX, VerificationRow};
use judge_relay_store::problems::{self, Version, deletion};
use uuid::Uuid;

pub use self::candidate::{Demands, ended_early};
use self::plan::{Plan, Requester};
pub use self::programs::CompileFailure;
pub use self::report::{StoppedVerifications, Verification, WaitingSolution};
pub use self::steps::advance;
pub use self::trials::Trial;
use super::upload::UploadedProblem;
use crate::common::command::Input;
use crate::delivery::lanes;
use crate::{OperationError, Outcome, Session, command};

pub const DEFAULT_LANE: &str = "rejudge";
/// Long enough for slow solutions to run on every case, or for a whole contest to be verified in one slot.
pub const DEFAULT_TIMEOUT_SECONDS: i32 = 3_600;

command! {
    /// The options for verifying a problem.
    #[schema(as = VerificationBody)]
    pub struct StartVerification {
        /// Only try the problem's own programs, as an upload does. Don't judge any solutions.
        pub checker_only: Option<bool>,
        /// If the time limit is a guess, derive one even if the package doesn't have a rule for doing so, as is the
        /// case with pairs.
        pub derive_time_limit: Option<bool>,
        /// Run all Python solutions with PyPy.
        pub pypy: Option<bool>,
        /// The lane that the solutions wait in. The default is `rejudge`.
        pub lane: Option<String>,
        /// Give up on any solutions that don't have a verdict after this many seconds. The default is 3600.
        #[schema(minimum = 0)]
        pub timeout_seconds: Option<i32>,
    }
}

/// Begins to verify the problem's current version.
pub async fn start(session: Session<'_>, problem_id: &str, input: Input<StartVerification>) -> Outcome<Verification> {
    let command = input.validated(|command, validation| {
        validation.range("$.timeout_seconds", command.timeout_seconds, 0, i32::MAX);
        command
    })?;
    let lane = command.lane.as_deref().unwrap_or(DEFAULT_LANE);
    lanes::require(session, &[lane]).await?;
    let version = super::report::find(session, problem_id, None).await?;
    let plan = Plan::make(session, &version, lane, &command, Requester::Operator).await?;
    read(session, add(session, &version, &plan, &command).await?).await
}

/// The solutions that [`start_for_grading`] would judge now.
pub async fn needed_for_grading(session: Session<'_>, version: &Version) -> Outcome<Vec<WaitingSolution>> {
    let mut plan = Plan::default();
    plan.add_solutions(session, version, &StartVerification::default(), Requester::Grading).await?;
    plan.skip_missing_languages(session).await?;
    Ok(plan.entries.iter().map(WaitingSolution::of).collect())
}

/// A site without the usual lane verifies in the one for submissions.
async fn usual_lane(session: Session<'_>) -> Outcome<&'static str> {
    let has_usual_lane = lanes::names(session).await?.iter().any(|name| name == DEFAULT_LANE);
    Ok(if has_usual_lane { DEFAULT_LANE } else { "default" })
}

/// Returns the verification's id.
pub async fn start_for_grading(session: Session<'_>, version: &Version) -> Outcome<Uuid> {
    let lane = usual_lane(session).await?;
    let command = StartVerification::default();
    let plan = Plan::make(session, version, lane, &command, Requester::Grading).await?;
    add(session, version, &plan, &command).await
}

async fn add(session: Session<'_>, version: &Version, plan: &Plan, command: &StartVerification) -> Outcome<Uuid> {
    let new = NewVerification {
        version,
        is_checker_only: command.checker_only == Some(true),
        plan: serde_json::json!(plan),
        timeout_seconds: command.timeout_seconds.unwrap_or(DEFAULT_TIMEOUT_SECONDS),
        by: session.by,
    };
    session.store(verifications::add(session.pool, new)).await?.ok_or_else(|| {
        OperationError::NotNow(format!(
            "{OPEN_MAX} verifications of this version are unfinished; wait until one has ended"
        ))
    })
}

pub async fn read(session: Session<'_>, id: Uuid) -> Outcome<Verification> {
    let (mut verification, _) = read_with_room(session, id).await?;
    verification.warnings.extend(verification.reason_for_wait.clone());
    Ok(verification)
}

/// The room is only read while the verification needs some.
async fn read_with_room(session: Session<'_>, id: Uuid) -> Outcome<(Verification, Option<Room>)> {
    let (row, version) = find(session, id).await?;
    let plan = Plan::of(&row)?;
    let mut verification = Verification::of(&row, &plan, &version);
    if row.is_finished || plan.entries.iter().any(|entry| entry.open_trial().is_some()) {
        return Ok((verification, None));
    }
    let room = session.store(Room::read(session.pool, &plan.lane, row.is_checker_only)).await?;
    verification.reason_for_wait = reason_for_wait(&room, session.tenant, &plan.lane);
    Ok((verification, Some(room)))
}

/// Whether an upload's verification says that its lane is paused.
pub fn is_paused(verification: &Verification) -> bool {
    [DEFAULT_LANE, "default"].into_iter().any(|lane| verification.warnings.contains(&wait_for_lane(lane)))
}

fn wait_for_lane(lane: &str) -> String {
    format!("this verification waits until the lane {lane} is resumed")
}

fn reason_for_wait(room: &Room, tenant: &str, lane: &str) -> Option<String> {
    Some(match room {
        Room::Free(_) => return None,
        Room::LanePaused => wait_for_lane(lane),
        Room::TakenBy(trials) => match trials.iter().find(|trial| owner_of_variant(&trial.tenant) == tenant) {
            Some(OpenTrial { problem_id, tenant, .. }) if HiddenTenant::Variants.matches(tenant) => {
                format!("this verification waits while an upload of problem {problem_id} is tried")
            }
            Some(OpenTrial { problem_id, version, .. }) => format!(
                "this verification waits while version {version} of problem {problem_id} is verified; stop that if \
                 you no longer need it"
            ),
            None => "this verification waits for another tenant's verification".to_owned(),
        },
    })
}

/// Ends a verification, and cancels its open trials. One that has finished stays as it is.
pub async fn stop(session: Session<'_>, id: Uuid) -> Outcome<Verification> {
    let (_, version) = find(session, id).await?;
    session.store(verifications::stop(session.pool, id, &version, session.by)).await?;
    read(session, id).await
}

/// Stops the unfinished verifications of all versions of a problem.
pub async fn stop_all(session: Session<'_>, problem_id: &str) -> Outcome<StoppedVerifications> {
    super::report::find(session, problem_id, None).await?;
    let mut stopped = Vec::new();
    for id in session.store(verifications::unfinished_of(session.pool, session.tenant, problem_id)).await? {
        stopped.push(stop(session, id).await?);
    }
    Ok(StoppedVerifications { items: stopped })
}

/// The version's newest verification of this kind.
pub async fn newest(session: Session<'_>, version_id: Uuid, is_checker_only: bool) -> Outcome<Option<Verification>> {
    match session.store(verifications::newest(session.pool, version_id, is_checker_only)).await? {
        Some(id) => read(session, id).await.map(Some),
        None => Ok(None),
    }
}

/// Stores the verified version with the derived time limit as the next one. It must still be the current one.
pub async fn store_time_limit(session: Session<'_>, id: Uuid) -> Outcome<UploadedProblem> {
    let (row, version) = find(session, id).await?;
    let Some(time_ms) = Verification::of(&row, &Plan::of(&row)?, &version).derived_time_limit_ms else {
        return Err(OperationError::NotNow("this verification has derived no time limit".to_owned()));
    };
    let mut next = Version { definition: time_limit::applied(&version.definition, time_ms), ..version.clone() };
    next.details.is_time_limit_guessed = false;
    next.details.options.get_or_insert_default().insert("time_limit_ms".to_owned(), time_ms.into());
    super::manage::replace(session, &version, &next).await
}

async fn find(session: Session<'_>, id: Uuid) -> Outcome<(VerificationRow, Version)> {
    match find_in_any_tenant(session, id).await? {
        Some((row, version)) if version.tenant == session.tenant => Ok((row, version)),
        _ => Err(OperationError::NotFound("verification")),
    }
}

/// A candidate is returned with its owner's tenant and the number that it would get.
async fn find_in_any_tenant(session: Session<'_>, id: Uuid) -> Outcome<Option<(VerificationRow, Version)>> {
    let Some(row) = session.store(verifications::read(session.pool, id)).await? else { return Ok(None) };
    let version = async {
        let mut connection = session.pool.get().await?;
        let mut found = problems::version(&mut connection, row.version_id).await?;
        if let Some(candidate) = found.as_mut().filter(|version| HiddenTenant::Variants.matches(&version.tenant)) {
            candidate.tenant = owner_of_variant(&candidate.tenant).to_owned();
            candidate.number = deletion::next_number(&mut connection, &candidate.tenant, &candidate.problem_id).await?;
        }
        Ok(found)
    };
    Ok(session.store(version).await?.map(|version| (row, version)))
}
