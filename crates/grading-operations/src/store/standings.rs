//! What a grading must know of a verdict before it makes a grade of it.

use diesel_async::RunQueryDsl;
use judge_relay_protocol::submission::State;
use judge_relay_protocol::{Verdict, named_enum};
use judge_relay_store::db::sql::{Sql, enum_columns, row, sql, sql_file};
use judge_relay_store::reports::result_table::ResultFilter;
use judge_relay_store::reports::selection::is_kept;
use judge_relay_store::{Pool, StoreResult};
use serde_json::Value;
use uuid::Uuid;

named_enum! {
    /// Whether an upload has outdated a submission's version of its problem.
    pub enum Age {
        Current = "current",
        /// It has an older one, but an operator has left it out when applying a comparison with the current one.
        Kept = "kept",
        Outdated = "outdated",
    }
}
enum_columns!(Age);

row! {
    /// The verdict of a submission at one moment.
    #[derive(Clone, Debug)]
    pub struct Standing {
        pub id: Uuid,
        pub state: State,
        pub generation: i32,
        /// The attempt that has given the verdict.
        pub verdict_judge_id: Option<Uuid>,
        pub verdict: Option<Verdict>,
        pub score: Option<f64>,
        pub max_score: Option<f64>,
        pub is_excluded: bool,
        pub age: Age,
        /// Whether a comparison is about to replace the verdict.
        pub is_being_applied: bool,
    }
}

impl Standing {
    pub fn is_judged(&self) -> bool {
        self.state == State::Judged
    }

    /// Whether both give the same grade. A retry of an unjudged submission changes nothing.
    pub fn agrees_with(&self, other: &Standing) -> bool {
        self.is_judged() == other.is_judged()
            && self.generation == other.generation
            && self.verdict_judge_id == other.verdict_judge_id
            && self.is_excluded == other.is_excluded
            && self.age == other.age
            && self.is_being_applied == other.is_being_applied
    }
}

fn age(tenant: &str) -> Sql<'_> {
    sql_file!("age.sql", tenant, is_kept = is_kept())
}

/// Those of the submissions that exist, from one snapshot.
pub async fn read(pool: &Pool, tenant: &str, ids: &[Uuid]) -> StoreResult<Vec<Standing>> {
    let statement = sql_file!("standings.sql", ids, tenant, age = age(tenant));
    Ok(statement.load(&mut pool.get().await?).await?)
}

/// The submissions of the filter's problem and scope that are [`Age::Outdated`].
pub async fn outdated(pool: &Pool, tenant: &str, filter: &ResultFilter) -> StoreResult<Vec<Uuid>> {
    let statement = sql!(
        "select s.id from submissions s
         join judge_requests r on r.submission_id = s.id and r.generation = s.generation
         where problem_id = {problem_id} and s.state <> 'cancelled' and {in_scope} and ({age}) = 'outdated'",
        problem_id = &filter.problem_id,
        in_scope = filter.in_scope(tenant),
        age = age(tenant)
    );
    Ok(statement.load(&mut pool.get().await?).await?)
}

/// The newest two failures of the problem's checker, interactor or driver in a generation of a submission.
pub async fn checker_failures(pool: &Pool, id: Uuid, generation: i32) -> StoreResult<Vec<Value>> {
    let statement = sql!(
        "select report -> 'checker_failure' from results
         where submission_id = {id} and generation = {generation} and disposition = 'system_error'
             and report -> 'checker_failure' is not null
         order by received_at desc limit 2",
        id,
        generation
    );
    Ok(statement.load(&mut pool.get().await?).await?)
}

/// As the submissions name them.
pub async fn passed_languages(
    pool: &Pool,
    tenant: &str,
    problem_id: &str,
    version: Uuid,
    newest: i64,
) -> StoreResult<Vec<String>> {
    let statement = sql_file!("passed_languages.sql", tenant, problem_id, version, newest);
    Ok(statement.load(&mut pool.get().await?).await?)
}

row! {
    #[derive(Default)]
    pub struct StudentCounts {
        pub judged: i64,
        pub accepted: i64,
    }
}

/// Counts the students of the filter's problem and scope who have a verdict from this version, or one with its
/// fingerprint.
pub async fn count_students(
    pool: &Pool,
    tenant: &str,
    filter: &ResultFilter,
    version: Uuid,
) -> StoreResult<StudentCounts> {
    let statement =
        sql_file!("students.sql", problem_id = &filter.problem_id, in_scope = filter.in_scope(tenant), version);
    Ok(statement.get_result(&mut pool.get().await?).await?)
}

/// Those of the submissions that are waiting for a verdict. One whose checker or driver has failed may never get it.
pub async fn pending(pool: &Pool, ids: &[Uuid]) -> StoreResult<Vec<Uuid>> {
    let statement = sql!(
        "select s.id from submissions s
         where s.id = any({ids}) and s.state not in ('judged', 'cancelled', 'parked') and s.excluded_at is null
             and not exists (
                 select from results r
                 where r.submission_id = s.id and r.generation = s.generation and r.disposition = 'system_error'
                     and r.report -> 'checker_failure' is not null
             )",
        ids
    );
    Ok(statement.load(&mut pool.get().await?).await?)
}
