//! The conditions that select submissions, shared by lists and bulk commands.

use chrono::{DateTime, Utc};
use clap::Args;
use clap::builder::PossibleValuesParser;
use judge_relay_protocol::{SubmissionId, Verdict};
use judge_relay_store::reports::SubmissionRow;
use judge_relay_store::selection::{self, Count, Preview, Selection};
use judge_relay_store::{Pool, StoreResult};

use super::operation::{CommandOutput, refused, table, time};

/// A submission must match all given conditions.
#[derive(Args)]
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
    /// With this current verdict.
    #[arg(long, value_parser = PossibleValuesParser::new(Verdict::ALL.map(Verdict::as_str)), help_heading = "Conditions")]
    verdict: Option<String>,
    /// In this state; open: pending, judging or parked; excluded: left out of the counters.
    #[arg(long, value_parser = PossibleValuesParser::new(selection::states()), help_heading = "Conditions")]
    state: Option<String>,
    /// Pending or judging, and unchanged for more than this many seconds.
    #[arg(long, value_name = "SECONDS", value_parser = clap::value_parser!(i32).range(0..), help_heading = "Conditions")]
    stuck: Option<i32>,
    /// Submitted at this time or later: 2030-01-31T12:00:00Z.
    #[arg(long, help_heading = "Conditions")]
    from: Option<DateTime<Utc>>,
    /// Submitted before this time.
    #[arg(long, help_heading = "Conditions")]
    to: Option<DateTime<Utc>>,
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
        }
    }
}

/// The error of a command that requires a condition and got none.
pub(super) const NOTHING_NAMED: &str = "name at least one condition: --problem, --user, --contest, --state …";

/// Page size.
const TOGETHER: i64 = 500;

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

/// Applies a command to a selection, page by page. `Err` is the output of a dry run, or of a call without conditions.
pub(super) async fn each<Line>(
    pool: &Pool,
    tenant: &str,
    mut selection: Selection,
    default_state: Option<&str>,
    dry_run: bool,
    would_be: &str,
    work: impl AsyncFn(&[SubmissionId], &str) -> StoreResult<Vec<Line>>,
) -> StoreResult<Result<Vec<Line>, CommandOutput>> {
    if selection.is_everything() {
        return Ok(Err(refused(format!("name submissions, or {NOTHING_NAMED}"))));
    }
    let target = serde_json::to_string(&selection).unwrap_or_default();
    selection.state = selection.state.or_else(|| default_state.map(str::to_owned));
    if dry_run {
        return Ok(Err(preview(&selection::preview(pool, tenant, &selection).await?, would_be)));
    }
    let (mut lines, mut before) = (Vec::new(), None);
    loop {
        let page = selection::page(pool, tenant, &selection, before, TOGETHER).await?;
        let ids: Vec<SubmissionId> =
            page.rows.iter().filter(|row| selection.commands(&row.state)).map(|row| SubmissionId(row.id)).collect();
        if !ids.is_empty() {
            lines.extend(work(&ids, &target).await?);
        }
        match page.next {
            Some(next) => before = Some(next),
            None => return Ok(Ok(lines)),
        }
    }
}

/// An id with its display name, if it has one.
pub(super) fn named(id: &str, name: Option<&str>) -> String {
    name.map_or_else(|| id.to_owned(), |name| format!("{id} ({name})"))
}

/// Submissions as a table.
pub(super) fn submissions(rows: &[SubmissionRow]) -> String {
    let row = |row: &SubmissionRow| {
        let verdict = row.verdict.as_ref().map(ToString::to_string).unwrap_or_default()
            + row.excluded_at.map_or("", |_| " (excluded)");
        let mut cells = vec![row.id.to_string(), time(row.created_at)];
        cells.extend([
            named(&row.user_id, row.user_name.as_deref()),
            named(&row.problem_id, row.problem_name.as_deref()),
        ]);
        cells.extend([row.lane.clone(), row.state.to_string(), verdict, row.generation.to_string()]);
        cells
    };
    let head = ["submission", "submitted", "user", "problem", "lane", "state", "verdict", "generation"];
    table(&head, &rows.iter().map(row).collect::<Vec<_>>())
}
