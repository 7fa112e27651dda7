//! The table of results with its columns and totals, as the API returns it.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use chrono::{DateTime, Utc};
use judge_relay_judging::problem::scoring::Points;
use judge_relay_package::natural_order;
use judge_relay_store::reports::result_table::Cell;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

/// A page of the results table, which has a row for each user and a column for each problem.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct ResultTable {
    /// The problems for which at least one user on this page has a cell.
    pub problems: Vec<ResultProblem>,
    /// One row for each user, sorted by ID. A short or empty page doesn't mean you've reached the end.
    pub items: Vec<ResultRow>,
    /// Pass this as `after` to get the next page. Null on the last page.
    pub next: Option<String>,
    /// The number of submissions that were left out because of the `to` deadline, including those from users who don't
    /// have a row. To get the total, add up the values from all pages.
    pub late_submissions: i64,
}

/// By what the rows are sorted. The most solved problems or points come first.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum RowOrder {
    Name,
    Solved,
    Points,
}

/// A column of the results table.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct ResultProblem {
    pub problem_id: String,
    pub problem_name: Option<String>,
    /// The command that updates the problem's `outdated` cells. Null if there aren't any on this page.
    pub rejudge_command: Option<String>,
}

/// The results of one user.
#[derive(Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct ResultRow {
    pub user_id: String,
    pub user_name: Option<String>,
    /// The number of solved problems.
    pub solved: usize,
    /// The sum of the user's best scores. Null if none of the cells has a score.
    #[schema(value_type = Option<f64>)]
    pub score: Option<Points>,
    /// Whether a cell can still change because a submission is waiting for a verdict.
    pub unjudged: bool,
    /// The number of the user's verdicts in this scope that retention has deleted. If it isn't 0, the number of
    /// attempts is unknown, and cells that had neither a score nor an accepted submission may be missing.
    pub expired_submissions: i64,
    /// The user's cells, keyed by problem ID.
    pub cells: BTreeMap<String, ResultCell>,
}

/// A user's result for one problem.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct ResultCell {
    /// Whether the user has an accepted submission.
    pub solved: bool,
    /// When the first accepted submission was made.
    pub solved_at: Option<DateTime<Utc>>,
    /// The best score, or null for a pass-fail problem. If the problem's `score_mode` is `max_subtask`, it's the sum of
    /// the best result for each group. Scores are converted to the points of the contest or course, or else to the
    /// problem's current points.
    #[schema(value_type = Option<f64>)]
    pub score: Option<Points>,
    pub max_score: Option<f64>,
    /// Whether the score adds up groups from several submissions. If so, `submission_id` is the last of them.
    pub combined: bool,
    /// The earliest submission with the best score. For a pass-fail problem, it's the earliest accepted submission, or
    /// null if there isn't one. A graded hand-in replaces all of the user's earlier submissions.
    pub submission_id: Option<Uuid>,
    /// When that submission was made.
    pub submitted_at: Option<DateTime<Utc>>,
    /// Whether retention has deleted that submission. Its result still counts.
    pub expired: bool,
    /// The number of judged submissions before that one, or of all judged submissions if `submission_id` is null.
    /// Compile errors aren't counted. Null if the row has `expired_submissions`.
    pub attempts: Option<i64>,
    /// Whether any submission is pending, judging or parked, including during a rejudge.
    pub unjudged: bool,
    /// Whether a grading withholds the user's grade. The cell then has no score and isn't solved.
    pub withheld: bool,
    /// The grade that the teacher has entered in the gradebook instead of ours, as it appears there. It doesn't change
    /// the score.
    pub teacher_grade: Option<String>,
    /// Whether any submission got its verdict from an outdated version of the problem, in which case a rejudge may
    /// change the cell. Verdicts that an operator kept when applying a comparison don't count.
    pub outdated: bool,
    /// The newest submission, or null if it has expired.
    pub last_submission_id: Option<Uuid>,
}

impl ResultTable {
    pub fn has_teacher_grades(&self) -> bool {
        self.items.iter().flat_map(|row| row.cells.values()).any(|cell| cell.teacher_grade.is_some())
    }

    pub(super) fn new(items: Vec<ResultRow>, next: Option<String>, late_submissions: i64) -> ResultTable {
        let ids: BTreeSet<&String> = items.iter().flat_map(|row| row.cells.keys()).collect();
        let problems = ids
            .into_iter()
            .map(|id| ResultProblem { problem_id: id.clone(), problem_name: None, rejudge_command: None })
            .collect();
        let mut table = ResultTable { problems, items, next, late_submissions };
        table.sort_problems();
        table
    }

    /// Adds the following page.
    pub fn append(&mut self, page: ResultTable) {
        self.items.extend(page.items);
        self.next = page.next;
        self.late_submissions += page.late_submissions;
        self.problems.extend(page.problems);
        self.sort_problems();
        self.problems.dedup_by(|repeated, kept| {
            let is_repeated = repeated.problem_id == kept.problem_id;
            if is_repeated && kept.rejudge_command.is_none() {
                kept.rejudge_command = repeated.rejudge_command.take();
            }
            is_repeated
        });
    }

    /// `task2` comes before `task10`.
    fn sort_problems(&mut self) {
        self.problems.sort_by_cached_key(|problem| (natural_order(&problem.problem_id), problem.problem_id.clone()));
    }

    /// How many users have an outdated cell in this problem.
    pub fn outdated_users(&self, problem_id: &str) -> usize {
        self.items.iter().filter_map(|row| row.cells.get(problem_id)).filter(|cell| cell.outdated).count()
    }

    /// How many users have solved this problem.
    pub fn solvers(&self, problem_id: &str) -> usize {
        self.items.iter().filter_map(|row| row.cells.get(problem_id)).filter(|cell| cell.solved).count()
    }

    /// The rows in a reader's order. Users who tie are in the natural order of their names: `team2` before `team10`.
    pub fn sorted_rows(&self, order: RowOrder) -> Vec<&ResultRow> {
        let mut rows = Vec::from_iter(&self.items);
        rows.sort_by_cached_key(|row| {
            let solved = Reverse(row.solved);
            let points = Reverse(row.score.unwrap_or_default());
            let rank = match order {
                RowOrder::Name => None,
                RowOrder::Solved => Some((Some(solved), points, solved)),
                RowOrder::Points => Some((None, points, solved)),
            };
            (rank, natural_order(row.user_name.as_ref().unwrap_or(&row.user_id)))
        });
        rows
    }

    pub fn has_scores(&self) -> bool {
        self.items.iter().any(|row| row.score.is_some())
    }

    pub fn has_expired_submissions(&self) -> bool {
        self.items.iter().any(|row| row.expired_submissions > 0)
    }
}

impl ResultCell {
    /// The submission that has earned the result, or the newest if none has earned anything.
    pub fn shown_submission(&self) -> Option<Uuid> {
        self.submission_id.or(self.last_submission_id).filter(|_| !self.expired)
    }
}

impl ResultRow {
    pub(super) fn new(user_id: String, expired_submissions: i64) -> ResultRow {
        ResultRow { user_id, expired_submissions, ..ResultRow::default() }
    }

    pub(super) fn add(&mut self, stored: Cell, outdated: bool) {
        let cell = ResultCell {
            solved: stored.solved_at.is_some(),
            solved_at: stored.solved_at,
            score: stored.score.and_then(|score| score.try_into().ok()),
            max_score: stored.max_score,
            combined: stored.is_combined,
            submission_id: stored.submission_id,
            submitted_at: stored.submitted_at,
            expired: stored.is_expired,
            attempts: (self.expired_submissions == 0).then_some(stored.attempts),
            unjudged: stored.is_unjudged,
            withheld: stored.is_withheld,
            teacher_grade: stored.teacher_grade,
            outdated,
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
