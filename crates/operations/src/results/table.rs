//! The table of results with its columns and totals, as the API returns it.

use std::collections::{BTreeMap, BTreeSet};

use chrono::{DateTime, Utc};
use judge_relay_package::natural_order;
use judge_relay_protocol::problem::scoring::Points;
use judge_relay_store::result_table::Cell;
use serde::Serialize;
use utoipa::ToSchema;
use uuid::Uuid;

/// A page of the table of users by problems.
#[derive(Debug, Serialize, ToSchema)]
pub struct ResultTable {
    /// The problems in which a user of this page has a cell.
    pub problems: Vec<ResultProblem>,
    /// One row for each user, by id. A short or empty page can still have a next one.
    pub items: Vec<ResultRow>,
    /// The value of `after` for the next page; null on the last one.
    pub next: Option<String>,
}

/// A column of the results.
#[derive(Debug, Serialize, ToSchema)]
pub struct ResultProblem {
    pub problem_id: String,
    pub problem_name: Option<String>,
}

/// The results of one user.
#[derive(Debug, Default, Serialize, ToSchema)]
pub struct ResultRow {
    pub user_id: String,
    pub user_name: Option<String>,
    /// The number of solved problems.
    pub solved: usize,
    /// The sum of the best scores; null if no cell has a score.
    #[schema(value_type = Option<f64>)]
    pub score: Option<Points>,
    /// Whether a cell can still change, because a submission waits for a verdict.
    pub unjudged: bool,
    /// How many of the user's verdicts in this scope retention has deleted. If any, the attempts are unknown, and
    /// cells that had neither a score nor an accepted submission may be missing.
    pub expired_submissions: i64,
    /// By problem id.
    pub cells: BTreeMap<String, ResultCell>,
}

/// What a user has reached in one problem.
#[derive(Debug, Serialize, ToSchema)]
pub struct ResultCell {
    /// Whether a submission is accepted.
    pub solved: bool,
    /// When the first accepted one was submitted.
    pub solved_at: Option<DateTime<Utc>>,
    /// The best score; null for a pass-fail problem.
    #[schema(value_type = Option<f64>)]
    pub score: Option<Points>,
    pub max_score: Option<f64>,
    /// The earliest submission with the best score. For a pass-fail problem the earliest accepted one, or null.
    pub submission_id: Option<Uuid>,
    /// When that was submitted.
    pub submitted_at: Option<DateTime<Utc>>,
    /// Whether retention has deleted that submission. Its result still counts.
    pub expired: bool,
    /// The judged submissions before that one, or all if there is none, without compile errors. Null if the row has
    /// `expired_submissions`.
    pub attempts: Option<i64>,
    /// Whether a submission is pending, judging or parked, also in a rejudge.
    pub unjudged: bool,
    /// The newest submission; null if it has expired.
    pub last_submission_id: Option<Uuid>,
}

impl ResultTable {
    pub(super) fn new(items: Vec<ResultRow>, next: Option<String>) -> ResultTable {
        let ids: BTreeSet<&String> = items.iter().flat_map(|row| row.cells.keys()).collect();
        let problems = ids.into_iter().map(|id| ResultProblem { problem_id: id.clone(), problem_name: None }).collect();
        let mut table = ResultTable { problems, items, next };
        table.sort_problems();
        table
    }

    /// Adds the following page.
    pub(super) fn append(&mut self, page: ResultTable) {
        self.items.extend(page.items);
        self.next = page.next;
        self.problems.extend(page.problems);
        self.sort_problems();
        self.problems.dedup_by(|one, other| one.problem_id == other.problem_id);
    }

    /// `task2` comes before `task10`.
    fn sort_problems(&mut self) {
        self.problems.sort_by_cached_key(|problem| (natural_order(&problem.problem_id), problem.problem_id.clone()));
    }

    pub fn has_scores(&self) -> bool {
        self.items.iter().any(|row| row.score.is_some())
    }

    pub fn has_expired_submissions(&self) -> bool {
        self.items.iter().any(|row| row.expired_submissions > 0)
    }
}

impl ResultRow {
    pub(super) fn new(user_id: String, expired_submissions: i64) -> ResultRow {
        ResultRow { user_id, expired_submissions, ..ResultRow::default() }
    }

    pub(super) fn add(&mut self, stored: Cell) {
        let cell = ResultCell {
            solved: stored.solved_at.is_some(),
            solved_at: stored.solved_at,
            score: stored.score.and_then(|score| score.try_into().ok()),
            max_score: stored.max_score,
            submission_id: stored.submission_id,
            submitted_at: stored.submitted_at,
            expired: stored.is_expired,
            attempts: (self.expired_submissions == 0).then_some(stored.attempts),
            unjudged: stored.is_unjudged,
            last_submission_id: stored.last_submission_id,
        };
        self.solved += usize::from(cell.solved);
        self.unjudged |= cell.unjudged;
        if let Some(score) = cell.score {
            self.score = Some([self.score.unwrap_or_default(), score].into_iter().sum());
        }
        self.cells.insert(stored.problem_id, cell);
    }
}
