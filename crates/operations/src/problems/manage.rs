//! Changes of a problem that need no files: new limits, the return to an earlier version, and deletion.

use std::ops::RangeInclusive;

use judge_relay_judging::problem::{MEMORY_MIB, OUTPUT_MIB, TIME_MS, UploadOptions};
use judge_relay_store::problems::upload::NewVersion;
use judge_relay_store::problems::{Version, deletion};
use judge_relay_store::reports::selection::{self, Count, Selection};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::support::{self, Support};
use super::upload::{self, UploadedProblem};
use super::{difference, report};
use crate::common::command::{Input, Validation};
use crate::{Outcome, Session, command, done};

command! {
    /// New limits for a problem. Any limits that you leave out stay unchanged.
    #[schema(as = ProblemLimitsBody)]
    pub struct SetLimits {
        /// The CPU time limit for each case.
        #[schema(minimum = 200, maximum = 60_000)]
        pub time_limit_ms: Option<i32>,
        /// The memory limit for each case.
        #[schema(minimum = 4, maximum = 2048)]
        pub memory_limit_mib: Option<i32>,
        /// The output limit for each case.
        #[schema(minimum = 4, maximum = 128)]
        pub output_limit_mib: Option<i32>,
        /// The complete set of time limit multipliers for individual languages, such as `java=2,python=3.5`. Use an
        /// empty string to remove them.
        pub time_factors: Option<String>,
    }
}

/// The result of a deletion.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct DeletedProblem {
    pub problem_id: String,
    /// The number of versions that the problem had.
    pub versions: usize,
}

/// What a deletion would affect.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = ProblemDeletionPreview)]
pub struct DeletionPreview {
    /// The number of versions that the problem has.
    pub versions: usize,
    /// The submissions that could no longer be rejudged.
    pub submissions: Count,
}

/// Stores the current version with other limits as the next one. They count as options of its upload from then on.
pub async fn set_limits(session: Session<'_>, problem_id: &str, input: Input<SetLimits>) -> Outcome<UploadedProblem> {
    let options = input.validated(validate)?;
    let current = report::find(session, problem_id, None).await?;
    let mut next = current.clone();
    let limits = &mut next.definition.limits;
    limits.time_ms = options.time_limit_ms.unwrap_or(limits.time_ms);
    limits.memory_mib = options.memory_limit_mib.unwrap_or(limits.memory_mib);
    limits.output_mib = options.output_limit_mib.unwrap_or(limits.output_mib);
    let factors = &mut next.definition.time_percent;
    if options.time_factors.is_some() {
        *factors = judge_relay_package::time_percent(options.time_factors.as_deref()).map_err(upload::unreadable)?;
    }
    judge_relay_package::check_scaled_times(limits.time_ms, factors).map_err(upload::unreadable)?;
    support::check_time_factors(session, &next.definition).await?;
    next.details.is_time_limit_guessed &= options.time_limit_ms.is_none();
    next.details.options.get_or_insert_default().extend(options.given());
    replace(session, &current, &next).await
}

fn validate(command: SetLimits, validation: &mut Validation) -> UploadOptions {
    let mut limit = |path, value: Option<i32>, range: RangeInclusive<u32>| {
        validation.range(path, value, range.start().cast_signed(), range.end().cast_signed());
        value.map(i32::unsigned_abs)
    };
    let options = UploadOptions {
        time_limit_ms: limit("$.time_limit_ms", command.time_limit_ms, TIME_MS),
        memory_limit_mib: limit("$.memory_limit_mib", command.memory_limit_mib, MEMORY_MIB),
        output_limit_mib: limit("$.output_limit_mib", command.output_limit_mib, OUTPUT_MIB),
        time_factors: command.time_factors,
        ..UploadOptions::default()
    };
    if options == UploadOptions::default() {
        validation.report("$", "give at least one limit, or the time factors");
    }
    options
}

/// Stores a copy of an earlier version as the next one.
pub async fn restore(session: Session<'_>, problem_id: &str, number: i32) -> Outcome<UploadedProblem> {
    let current = report::find(session, problem_id, None).await?;
    let earlier = report::find(session, problem_id, Some(number)).await?;
    replace(session, &current, &earlier).await
}

/// Adds a version with the content of `next`, whose files are stored.
pub(super) async fn replace(session: Session<'_>, current: &Version, next: &Version) -> Outcome<UploadedProblem> {
    let mut warnings = Vec::from_iter(Support::read(session).await?.check(&next.definition)?);
    warnings.extend(support::unknown_languages(session, &next.definition).await?);
    let changes = difference::between(session, current, next).await?;
    let new = NewVersion {
        tenant: session.tenant,
        problem_id: &current.problem_id,
        definition: &next.definition,
        details: &next.details,
        based_on: Some(current.id),
        tried_as: Some(next.id),
        by: session.by,
    };
    let (version, changed) = upload::add_version(session, new).await?;
    Ok(UploadedProblem::of(session, &version, changed, changes, warnings).await)
}

/// Deletes all versions, unless a submission or a batch still needs one.
pub async fn delete(session: Session<'_>, problem_id: &str) -> Outcome<DeletedProblem> {
    let Version { problem_id, .. } = report::find(session, problem_id, None).await?;
    let answered = session.store(deletion::delete(session.pool, session.tenant, &problem_id, session.by)).await?;
    Ok(DeletedProblem { problem_id, versions: done(answered, "problem")? })
}

/// Counts what [`delete`] would affect. It's refused whenever the deletion would be.
pub async fn preview_deletion(session: Session<'_>, problem_id: &str) -> Outcome<DeletionPreview> {
    let Session { pool, tenant, .. } = session;
    let Version { problem_id, .. } = report::find(session, problem_id, None).await?;
    let versions = done(session.store(deletion::preview(pool, tenant, &problem_id)).await?, "problem")?;
    let of_problem = Selection { problem_id: Some(problem_id), ..Selection::default() };
    Ok(DeletionPreview { versions, submissions: session.store(selection::count(pool, tenant, &of_problem)).await? })
}
