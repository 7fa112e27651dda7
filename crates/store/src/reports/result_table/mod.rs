//! The table of users by problems, computed from the submissions when it is read. A page is a range of user ids.
//!
//! The rules are shared with the public views: `result_entries` says what counts and when, and `best_result()` makes a
//! score of it. This module adds the deadline.

pub mod activity;
pub mod sources;

use std::collections::BTreeSet;
use std::time::Duration;

use chrono::{DateTime, Utc};
use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl, SimpleAsyncConnection};
use uuid::Uuid;

use crate::db::sql::{Sql, row, sql, sql_file};
use crate::reports::scales;
use crate::reports::selection::is_kept;
use crate::{Pool, StoreResult};

/// The timeout of a page, as in [`SETTINGS`]. A page reads far more rows than any other request.
pub const READ_LIMIT: Duration = Duration::from_secs(10);

/// All statements share a snapshot. Their best plans depend on which filters are set, and on the size of the scope.
const SETTINGS: &str = "set transaction isolation level repeatable read;
                        set local plan_cache_mode = force_custom_plan;
                        set local enable_seqscan = on;
                        set local statement_timeout = '10s';
                        set local work_mem = '32MB'";
/// A page's submissions are spread over the whole table. A bitmap scan asks the disk for many blocks at once, and an
/// index scan waits for each. Where PostgreSQL cannot read ahead, the setting is 0 and must stay so.
const READ_AHEAD: &str = "set local enable_indexscan = off;
                          select set_config('effective_io_concurrency', '32', true)
                          where current_setting('effective_io_concurrency')::int between 1 and 32";
/// The planner expects far too few entries, especially in a new contest, and a loop over their groups could be quadratic.
const JOIN_IN_BULK: &str = "set local enable_nestloop = off";
const HAS_EXPIRED: &str = "select removed > 0 from sweeps where kind = 'verdicts'";

/// Which submissions count. At most one of contest and course is set.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct ResultFilter {
    pub contest_id: Option<String>,
    pub course_id: Option<String>,
    pub user_id: Option<String>,
    pub problem_id: Option<String>,
    /// The deadline: only earlier submissions count.
    pub to: Option<DateTime<Utc>>,
    /// Whether a submission's time is the `submitted_at` of its request, if that's before its arrival.
    pub trust_submitted_at: bool,
}

impl ResultFilter {
    /// The condition that a submission is in the filter's scope, and from its user if it has one.
    pub fn in_scope<'a>(&'a self, tenant: &'a str) -> Sql<'a> {
        PageQuery { tenant, filter: self, after: "", limit: 0 }.in_scope()
    }

    /// The condition that a hand-in replaces the submission `s`, even if that hand-in couldn't be submitted.
    pub fn yields_to_choice(&self) -> Sql<'_> {
        sql!(
            "exists (select from result_entries e
                     where e.source = 'submission' and e.id = s.id
                         and (e.is_replaced or e.is_withheld and not e.is_chosen) and {is_covered}
                     offset 0)",
            is_covered = self.is_covered()
        )
    }

    fn is_covered(&self) -> Sql<'_> {
        sql_file!("is_covered.sql", deadline = self.to, trust_submitted_at = self.trust_submitted_at)
    }

    /// The `scope_kind` and `scope_id` whose points the table has.
    pub fn scope(&self) -> (&'static str, &str) {
        scales::scope(self.contest_id.as_deref(), self.course_id.as_deref())
    }
}

row! {
    /// What one user has reached in one problem.
    #[derive(Debug)]
    pub struct Cell {
        pub user_id: String,
        pub problem_id: String,
        pub score: Option<f64>,
        pub max_score: Option<f64>,
        /// Whether the score adds up groups of several submissions.
        pub is_combined: bool,
        pub solved_at: Option<DateTime<Utc>>,
        pub submission_id: Option<Uuid>,
        pub submitted_at: Option<DateTime<Utc>>,
        /// Counts only stored submissions.
        pub attempts: i64,
        pub is_unjudged: bool,
        pub is_withheld: bool,
        pub last_submission_id: Option<Uuid>,
        /// Whether retention has deleted the submission that earned the result.
        pub is_expired: bool,
        /// What the teacher has entered in the gradebook instead of this hand-in's grade.
        pub teacher_grade: Option<String>,
    }
}

pub struct CellPage {
    pub cells: Vec<Cell>,
    /// The users of whom retention has deleted verdicts in the scope, each with their number.
    pub expired: Vec<(String, i64)>,
    /// The users of whom the deadline leaves out submissions, each with their number.
    pub late: Vec<(String, i64)>,
    /// The user and problem of each cell that has a verdict from an older version of the problem.
    pub outdated: BTreeSet<(String, String)>,
    /// The user with whom the page ends, unless it is the last page.
    pub last_user: Option<String>,
}

/// Which page of which table.
#[derive(Clone, Copy)]
pub struct PageQuery<'a> {
    pub tenant: &'a str,
    pub filter: &'a ResultFilter,
    /// Only users after this one.
    pub after: &'a str,
    /// The number of users. A user of whom only the score of an expired compile error is left comes on top.
    pub limit: u16,
}

pub async fn read(pool: &Pool, query: PageQuery<'_>) -> StoreResult<CellPage> {
    let mut connection = pool.get().await?;
    connection.expect_statements_up_to(READ_LIMIT);
    connection.transaction(async |connection| read_in(connection, query).await).await
}

/// A text that changes whenever an operator does something that may affect the table.
pub async fn latest_actions(pool: &Pool, tenant: &str, filter: &ResultFilter) -> StoreResult<String> {
    let statement = sql_file!("latest_actions.sql", tenant, course_id = &filter.course_id);
    Ok(statement.get_result(&mut pool.get().await?).await?)
}

/// Applies the settings to a new transaction. Returns whether retention has deleted any verdict.
async fn begin_read(connection: &mut AsyncPgConnection) -> StoreResult<bool> {
    connection.batch_execute(SETTINGS).await?;
    Ok(Sql::fixed(HAS_EXPIRED).get_result(connection).await?)
}

async fn read_in(connection: &mut AsyncPgConnection, query: PageQuery<'_>) -> StoreResult<CellPage> {
    let has_expired = begin_read(connection).await?;
    let problems_by_groups = query.problems_by_groups(connection).await?;

    let users = sql_file!(
        "users.sql",
        contest_id = &query.filter.contest_id,
        course_id = &query.filter.course_id,
        problem_id = &query.filter.problem_id,
        in_time = query.in_time(),
        in_scope = query.in_scope(),
        limit = i64::from(query.limit) + 1,
        counted = query.counted(),
        has_expired
    );
    let users: Vec<String> = users.load(connection).await?;
    let has_next = users.len() > query.limit.into();
    let last_user = users.into_iter().nth_back(1).filter(|_| has_next);

    connection.batch_execute(READ_AHEAD).await?;
    connection.batch_execute(JOIN_IN_BULK).await?;
    let entries = query.entries(has_expired, problems_by_groups, last_user.clone());
    let cells = sql_file!("cells.sql", results = query.results(entries));
    let cells: Vec<Cell> = cells.load(connection).await?;

    let mut late = Vec::new();
    if query.filter.to.is_some() {
        let counts = sql_file!("late.sql", in_time = query.in_time(), in_page = query.in_page(last_user.clone()));
        late = counts.load(connection).await?;
    }

    connection.batch_execute("set local enable_indexscan = on; set local enable_nestloop = on").await?;
    let problems: BTreeSet<String> = cells.iter().map(|cell| cell.problem_id.clone()).collect();
    let outdated = sql_file!(
        "outdated.sql",
        problems = Vec::from_iter(problems),
        is_kept = is_kept(),
        yields_to_choice = query.filter.yields_to_choice(),
        tenant = query.tenant,
        in_time = query.in_time(),
        in_page = query.in_page(last_user.clone())
    );
    let outdated: Vec<(String, String)> = outdated.load(connection).await?;

    let mut expired = Vec::new();
    if has_expired {
        let counts = sql_file!(
            "expired.sql",
            counted = query.counted(),
            contest_id = &query.filter.contest_id,
            course_id = &query.filter.course_id,
            in_scope = query.in_scope(),
            last_user = &last_user
        );
        expired = counts.load(connection).await?;
    }
    Ok(CellPage { cells, expired, late, outdated: outdated.into_iter().collect(), last_user })
}

impl<'a> PageQuery<'a> {
    fn in_scope(self) -> Sql<'a> {
        let ResultFilter { contest_id, course_id, user_id, .. } = self.filter;
        sql_file!("in_scope.sql", tenant = self.tenant, contest_id, course_id, user_id, after = self.after)
    }

    /// The last page has no `last_user`.
    fn in_page(self, last_user: Option<String>) -> Sql<'a> {
        sql!(
            "{in_scope}
             and ({problem_id}::text is null or problem_id = {problem_id})
             and ({last_user}::text is null or user_id <= {last_user})",
            in_scope = self.in_scope(),
            problem_id = &self.filter.problem_id,
            last_user
        )
    }

    fn in_time(self) -> Sql<'a> {
        sql_file!("in_time.sql", deadline = self.filter.to, trust_submitted_at = self.filter.trust_submitted_at)
    }

    async fn problems_by_groups(self, connection: &mut AsyncPgConnection) -> StoreResult<Vec<String>> {
        let (scope_kind, scope_id) = self.filter.scope();
        let statement = sql!(
            "select problem_id from problem_scales
             where (tenant, scope_kind, scope_id) = ({tenant}, {scope_kind}, {scope_id}) and goes_by_groups",
            tenant = self.tenant,
            scope_kind,
            scope_id
        );
        Ok(statement.load(connection).await?)
    }

    fn entries(self, has_expired: bool, problems_by_groups: Vec<String>, last_user: Option<String>) -> Sql<'a> {
        sql_file!(
            "entries.sql",
            problems_by_groups,
            is_covered = self.filter.is_covered(),
            in_page = self.in_page(last_user),
            has_expired,
            deadline = self.filter.to,
            trust_submitted_at = self.filter.trust_submitted_at
        )
    }

    fn results(self, entries: Sql<'a>) -> Sql<'a> {
        let (scope_kind, scope_id) = self.filter.scope();
        sql_file!("results.sql", entries, tenant = self.tenant, scope_kind, scope_id)
    }

    fn counted(self) -> Sql<'a> {
        let ResultFilter { contest_id, course_id, user_id, .. } = self.filter;
        sql_file!("counted.sql", tenant = self.tenant, contest_id, course_id, user_id, after = self.after)
    }
}
