//! The conditions that select submissions, shared by lists and bulk commands.

use chrono::{DateTime, Utc};
use clap::Args;
use clap::builder::PossibleValuesParser;
use judge_relay_base::table::{Layout, table_or_shorter};
use judge_relay_judging::problem::scoring::rounded;
pub(super) use judge_relay_operations::reports::plain_text::named;
use judge_relay_operations::reports::submissions::SubmissionSummary;
use judge_relay_protocol::submission::State;
use judge_relay_store::reports::selection::{self, Count, Selection};

use super::operation::time;
use super::scores::with_score;
use super::values::{self, VerdictName};

/// A submission must match all given conditions.
#[derive(Args, Default, PartialEq)]
pub(super) struct Conditions {
    /// Only submissions for this problem.
    #[arg(long, help_heading = "Conditions")]
    problem: Option<String>,
    /// Only submissions by this user.
    #[arg(long, help_heading = "Conditions")]
    user: Option<String>,
    /// Only submissions in this contest.
    #[arg(long, help_heading = "Conditions")]
    contest: Option<String>,
    /// Only submissions in this course.
    #[arg(long, help_heading = "Conditions")]
    course: Option<String>,
    /// Only submissions with this external ID, which is the ID that your site assigned.
    #[arg(long, help_heading = "Conditions")]
    external_id: Option<String>,
    /// Only submissions in this lane.
    #[arg(long, value_name = "LANE", help_heading = "Conditions")]
    in_lane: Option<String>,
    /// Only submissions that currently have this verdict. You can also use an abbreviation such as WA.
    #[arg(long, value_parser = VerdictName, help_heading = "Conditions")]
    verdict: Option<String>,
    /// Only submissions in this state. `open` means pending, judging or parked, and `excluded` means left out of the
    /// counters.
    #[arg(long, value_parser = PossibleValuesParser::new(selection::states()), help_heading = "Conditions")]
    state: Option<String>,
    /// Only pending or judging submissions that haven't changed for more than this many seconds.
    #[arg(long, value_name = "SECONDS", value_parser = clap::value_parser!(i32).range(0..), help_heading = "Conditions")]
    stuck: Option<i32>,
    /// Only submissions made at or after this time, such as 2030-01-31 or 2030-01-31T12:00:00Z.
    #[arg(long, value_name = "TIME", value_parser = values::time, help_heading = "Conditions")]
    from: Option<DateTime<Utc>>,
    /// Only submissions made before this time.
    #[arg(long, value_name = "TIME", value_parser = values::time, help_heading = "Conditions")]
    to: Option<DateTime<Utc>>,
    /// Only submissions in this language.
    #[arg(long, help_heading = "Conditions")]
    language: Option<String>,
    /// Only submissions that were judged or queued with an outdated version of an uploaded problem. Verdicts that you
    /// kept when applying a comparison with the current version are left out.
    #[arg(long, help_heading = "Conditions")]
    outdated: bool,
    /// Only submissions that match all of these words. The search covers the external ID and the ID and name of the
    /// user, problem and contest. It ignores word order, case and accents. To search for a phrase, put it in double
    /// quotes.
    #[arg(long, value_name = "TEXT", help_heading = "Conditions")]
    search: Option<String>,
}

impl Conditions {
    pub(super) fn selection(&self) -> Selection {
        Selection {
            ids: None,
            problem_id: self.problem.clone(),
            user_id: self.user.clone(),
            contest_id: self.contest.clone(),
            course_id: self.course.clone(),
            external_id: self.external_id.clone(),
            lane: self.in_lane.clone(),
            verdict: self.verdict.clone(),
            state: self.state.clone(),
            stuck_seconds: self.stuck,
            from: self.from,
            to: self.to,
            language: self.language.clone(),
            outdated: self.outdated.then_some(true),
            q: None,
            search: self.search.clone(),
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        *self == Conditions::default()
    }

    pub(super) fn has_more_than_problem(&self) -> bool {
        *self != Conditions { problem: self.problem.clone(), ..Conditions::default() }
    }
}

/// A misspelt id is no error, because conditions can name users and problems that were never registered.
pub(super) const NO_MATCH: &str =
    "warning: the conditions match no submission that this command can change; check them and their spelling";

/// Formats a count, marking it if it is not exact.
pub(super) fn number(count: Count) -> String {
    if count.is_exact { count.count.to_string() } else { format!("about {}", count.count) }
}

/// Submissions as a table. A narrow terminal gets fewer columns, and then the short ids.
pub(super) fn submissions(rows: &[SubmissionSummary]) -> String {
    let id: Column = ("submission", |row| row.id.to_string());
    let short_id: Column = ("submission", |row| selection::short_id(row.id));
    let external_id: Column = ("external id", |row| row.external_id.clone().unwrap_or_default());
    let submitted: Column = ("submitted", |row| time(row.created_at));
    let user: Column = ("user", |row| named(&row.user_id, row.user_name.as_deref()));
    let problem: Column = ("problem", |row| named(&row.problem_id, row.problem_name.as_deref()));
    let language: Column = ("language", |row| row.language.clone().unwrap_or_default());
    let lane: Column = ("lane", |row| row.lane.clone());
    let state: Column = ("state", |row| row.state.to_string());
    let verdict: Column = ("verdict", verdict_cell);
    let generation: Column = ("generation", |row| row.generation.to_string());
    let result: Column = ("result", result_cell);
    let layout = |columns: &[Column]| {
        let head: Vec<&str> = columns.iter().map(|(heading, _)| *heading).collect();
        let cells = |row| columns.iter().map(|(_, cell)| cell(row)).collect();
        Layout::new(&head, &rows.iter().map(cells).collect::<Vec<_>>())
    };
    let whole = layout(&[id, external_id, submitted, user, problem, language, lane, state, verdict, generation]);
    let shorter = if rows.iter().any(|row| row.external_id.is_some()) {
        vec![
            layout(&[id, external_id, submitted, user, problem, result]),
            layout(&[short_id, external_id, submitted, user, problem, result]),
            layout(&[short_id, submitted, user, problem, result]),
        ]
    } else {
        vec![layout(&[id, submitted, user, problem, result]), layout(&[short_id, submitted, user, problem, result])]
    };
    table_or_shorter(&whole, &shorter)
}

/// A heading, and the cell of a submission.
type Column = (&'static str, fn(&SubmissionSummary) -> String);

fn verdict_cell(row: &SubmissionSummary) -> String {
    with_score(row.verdict.as_ref(), row.score.map(rounded)) + row.excluded_at.map_or("", |_| " (excluded)")
}

/// State and verdict in one cell.
fn result_cell(row: &SubmissionSummary) -> String {
    match row.verdict {
        None => row.state.to_string(),
        Some(_) if row.state == State::Judged => verdict_cell(row),
        Some(_) => format!("{}, so far {}", row.state, verdict_cell(row)),
    }
}
