//! The conditions that select submissions, shared by lists and bulk commands.

use chrono::{DateTime, Utc};
use clap::Args;
use clap::builder::PossibleValuesParser;
use judge_relay_operations::delivery::submissions::body::Scope;
use judge_relay_operations::reports::submissions::selection::{SelectSubmissions, TimeBound};
use judge_relay_store::reports::journey::SubmissionRow;
use judge_relay_store::reports::selection::{self, Count, Preview};

use super::operation::{CommandOutput, table, time};
use super::scores::with_score;
use super::values::{self, VerdictName};

/// A submission must match all given conditions.
#[derive(Args, Default, PartialEq)]
pub(super) struct Conditions {
    /// For this problem.
    #[arg(long, help_heading = "Conditions")]
    problem: Option<String>,
    /// Of this user.
    #[arg(long, help_heading = "Conditions")]
    user: Option<String>,
    /// In this contest.
    #[arg(long, help_heading = "Conditions")]
    contest: Option<String>,
    /// In this course.
    #[arg(long, help_heading = "Conditions")]
    course: Option<String>,
    /// With this external id, assigned by the online judge.
    #[arg(long, help_heading = "Conditions")]
    external_id: Option<String>,
    /// In this lane.
    #[arg(long, value_name = "LANE", help_heading = "Conditions")]
    in_lane: Option<String>,
    /// With this current verdict. Abbreviations such as WA work too.
    #[arg(long, value_parser = VerdictName, help_heading = "Conditions")]
    verdict: Option<String>,
    /// In this state; open: pending, judging or parked; excluded: left out of the counters.
    #[arg(long, value_parser = PossibleValuesParser::new(selection::states()), help_heading = "Conditions")]
    state: Option<String>,
    /// Pending or judging, and unchanged for more than this many seconds.
    #[arg(long, value_name = "SECONDS", value_parser = clap::value_parser!(i32).range(0..), help_heading = "Conditions")]
    stuck: Option<i32>,
    /// Submitted at this time or later: 2030-01-31 or 2030-01-31T12:00:00Z.
    #[arg(long, value_name = "TIME", value_parser = values::time, help_heading = "Conditions")]
    from: Option<DateTime<Utc>>,
    /// Submitted before this time.
    #[arg(long, value_name = "TIME", value_parser = values::time, help_heading = "Conditions")]
    to: Option<DateTime<Utc>>,
    /// In this language.
    #[arg(long, help_heading = "Conditions")]
    language: Option<String>,
    /// Judged or queued with an older version of an uploaded problem.
    #[arg(long, help_heading = "Conditions")]
    outdated: bool,
    /// Words that are each part of the external id, or of the id or name of the user, problem or contest. Order, case and accents
    /// are ignored; double quotes keep words together.
    #[arg(long, value_name = "TEXT", help_heading = "Conditions")]
    search: Option<String>,
}

impl Conditions {
    pub(super) fn selection(&self) -> SelectSubmissions {
        SelectSubmissions {
            ids: None,
            problem_id: self.problem.clone(),
            user_id: self.user.clone(),
            scope: Some(Scope { contest: self.contest.clone(), course: self.course.clone() }),
            external_id: self.external_id.clone(),
            lane: self.in_lane.clone(),
            verdict: self.verdict.clone(),
            state: self.state.clone(),
            stuck_seconds: self.stuck,
            from: self.from.map(TimeBound),
            to: self.to.map(TimeBound),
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

/// Shows which submissions a command would affect.
pub(super) fn preview(found: &Preview, would_be: &str) -> CommandOutput {
    let group = |group: &selection::Group| {
        vec![
            group.state.to_string(),
            group.verdict.as_ref().map(ToString::to_string).unwrap_or_default(),
            group.count.to_string(),
        ]
    };
    let by = table(&["state", "verdict", "submissions"], &found.by.iter().map(group).collect::<Vec<_>>());
    let examples: Vec<_> = found.examples.iter().map(|row| row.id).collect();
    let json = serde_json::json!({
        "dry_run": true, "count": found.total.count, "is_exact": found.total.is_exact, "by": found.by, "examples": examples,
    });
    let text =
        format!("{by}\n\n{}\n\n{} submissions would be {would_be}", submissions(&found.examples), number(found.total));
    CommandOutput { json, text, is_done: true }
}

/// An id with its display name, if it has one.
pub(super) fn named(id: &str, name: Option<&str>) -> String {
    name.map_or_else(|| id.to_owned(), |name| format!("{id} ({name})"))
}

/// Submissions as a table.
pub(super) fn submissions(rows: &[SubmissionRow]) -> String {
    let row = |row: &SubmissionRow| {
        let verdict = with_score(row.verdict.as_ref(), row.score) + row.excluded_at.map_or("", |_| " (excluded)");
        let mut cells = vec![row.id.to_string(), row.external_id.clone().unwrap_or_default(), time(row.created_at)];
        cells.extend([
            named(&row.user_id, row.user_name.as_deref()),
            named(&row.problem_id, row.problem_name.as_deref()),
        ]);
        cells.extend([row.lane.clone(), row.state.to_string(), verdict, row.generation.to_string()]);
        cells
    };
    let head = ["submission", "external id", "submitted", "user", "problem", "lane", "state", "verdict", "generation"];
    table(&head, &rows.iter().map(row).collect::<Vec<_>>())
}
