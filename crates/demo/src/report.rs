//! The demo's report: each count with its expected value, and further figures.

use std::collections::HashMap;
use std::fmt::{self, Write};

use judge_relay_fake_controller::{Counters, CreateAnswer, Journal};
use judge_relay_lab::sql::totals::Totals;
use judge_relay_lab::workload::Expected;
use serde::Serialize;
use uuid::Uuid;

use super::client::Answers;

/// Everything that was counted when all was over.
pub struct Observed {
    /// How many submissions there were to be.
    pub count: usize,
    /// The responses that the client received.
    pub answers: Answers,
    /// What the tables hold.
    pub totals: Totals,
    /// The outcome for each submission: state and verdict.
    pub standings: Vec<(Uuid, String, Option<String>)>,
    /// Entries of the `events` stream.
    pub events_in_stream: u64,
    /// Entries left in the streams of the lanes and of the buffered results.
    pub work_in_streams: u64,
    /// What the controller counted.
    pub journal: Journal,
    /// Why the demo did not wait to the end.
    pub gave_up: Option<String>,
}

/// What a count must be.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Wanted {
    /// This number.
    Exactly(i64),
    /// This number or more.
    AtLeast(i64),
    /// Between these, both included.
    Between(i64, i64),
}

impl Wanted {
    fn is(self, found: i64) -> bool {
        match self {
            Wanted::Exactly(number) => found == number,
            Wanted::AtLeast(least) => found >= least,
            Wanted::Between(least, most) => (least..=most).contains(&found),
        }
    }
}

impl fmt::Display for Wanted {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Wanted::Exactly(number) => write!(f, "= {number}"),
            Wanted::AtLeast(least) => write!(f, "≥ {least}"),
            Wanted::Between(least, most) => write!(f, "{least} … {most}"),
        }
    }
}

/// One count and what it must be.
#[derive(Clone, Debug, Serialize)]
pub struct Check {
    /// What was counted.
    pub what: &'static str,
    /// The count.
    pub found: i64,
    /// What it must be.
    pub wanted: Wanted,
    /// Whether the count is as expected.
    pub holds: bool,
}

/// What the controller did wrong on purpose, and what else it counted.
#[derive(Clone, Debug, Serialize)]
pub struct ControllerFigures {
    /// Its own counters.
    pub counters: Counters,
    /// Jobs that it created but whose answer was lost.
    pub answers_lost: usize,
}

/// What the client counted.
#[derive(Clone, Debug, Serialize)]
pub struct ClientFigures {
    /// Requests, batches counted once.
    pub requests: usize,
    /// Requests sent again because there was no answer or 503.
    pub tried_again: usize,
    /// Replays: keys that were sent twice at once.
    pub replays: usize,
    /// Keys that were refused with another body.
    pub refused: usize,
}

/// The result of a demo.
#[derive(Clone, Debug, Serialize)]
pub struct DemoReport {
    /// Does every check hold, and was everything settled?
    pub ok: bool,
    /// What is off, in sentences.
    pub problems: Vec<String>,
    /// All checks.
    pub checks: Vec<Check>,
    /// What the tables hold.
    pub tables: Totals,
    /// What the controller counted.
    pub controller: ControllerFigures,
    /// What the client counted.
    pub client: ClientFigures,
}

impl DemoReport {
    /// Compares everything.
    pub fn of(observed: Observed) -> DemoReport {
        let checks: Vec<Check> =
            [service_checks(&observed), counter_checks(&observed), outside_checks(&observed)].concat();
        let mut problems: Vec<String> = observed.gave_up.clone().into_iter().collect();
        let off = checks.iter().filter(|check| !check.holds);
        problems.extend(off.map(|check| format!("{}: {} found, wanted {}", check.what, check.found, check.wanted)));
        problems.extend(mismatches(&observed));
        let answers_lost = observed.journal.jobs().filter(|job| job.answer == CreateAnswer::Nothing).count();
        DemoReport {
            ok: problems.is_empty(),
            problems,
            checks,
            tables: observed.totals,
            controller: ControllerFigures { counters: observed.journal.counters, answers_lost },
            client: ClientFigures {
                requests: observed.answers.requests,
                tried_again: observed.answers.tried_again,
                replays: observed.answers.sent_twice,
                refused: observed.answers.refused,
            },
        }
    }

    /// The table for people.
    pub fn table(&self) -> String {
        let mut text = String::new();
        for section in [figures(self), faults(self)] {
            for (name, value) in section {
                writeln!(text, "  {name:<44} {value}").ok();
            }
            text.push('\n');
        }
        for check in &self.checks {
            let mark = if check.holds { '✓' } else { '✗' };
            writeln!(text, "{mark} {:<44} {:>7}   {}", check.what, check.found, check.wanted).ok();
        }
        text.push('\n');
        match self.problems.split_first() {
            None => text.push_str("All the counts add up.\n"),
            Some(_) => self.problems.iter().for_each(|problem| writeln!(text, "✗ {problem}.").unwrap_or_default()),
        }
        text
    }
}

fn number(count: impl TryInto<i64>) -> i64 {
    count.try_into().unwrap_or(i64::MAX)
}

fn check(what: &'static str, found: i64, wanted: Wanted) -> Check {
    Check { what, found, wanted, holds: wanted.is(found) }
}

fn service_checks(observed: &Observed) -> Vec<Check> {
    let Observed { count, answers, totals, .. } = observed;
    let as_expected = observed.standings.iter().filter(|standing| is_expected(&answers.accepted, standing)).count();
    let parked = answers.accepted.values().filter(|expected| **expected == Expected::Parked).count();
    vec![
        check("submissions committed", totals.submitted, Wanted::Exactly(number(*count))),
        check("submissions settled", totals.judged + totals.parked, Wanted::Exactly(number(*count))),
        check("verdicts as the sources ask", number(as_expected), Wanted::Exactly(number(*count))),
        check("parked, because the judge failed every time", totals.parked, Wanted::Exactly(number(parked))),
        check("open dead letters, one for each of them", totals.open_letters, Wanted::Exactly(totals.parked)),
        check(
            "same key and body at once: one id",
            number(answers.got_one_id),
            Wanted::Exactly(number(answers.sent_twice)),
        ),
        check(
            "same key, other body: refused (409)",
            number(answers.refused),
            Wanted::Exactly(number(answers.sent_other_body)),
        ),
    ]
}

fn counter_checks(observed: &Observed) -> Vec<Check> {
    let totals = &observed.totals;
    let judged = Wanted::Exactly(totals.judged);
    let accepted = totals.verdicts.get("accepted").copied().unwrap_or(0);
    vec![
        check("finishes applied as a verdict", totals.applied, judged),
        check("SubmissionJudged rows in the outbox", totals.judged_events, judged),
        check("submissions with such a row", totals.submissions_with_judged_event, judged),
        check("problem_stats_now: submits", totals.problem_submits, judged),
        check("problem_stats_now: accepts", totals.problem_accepts, Wanted::Exactly(accepted)),
        check("user_stats_now: submits", totals.user_submits, judged),
        check("scope_user_stats_now: submits", totals.scope_submits, Wanted::Exactly(totals.scope_submits_expected)),
    ]
}

fn outside_checks(observed: &Observed) -> Vec<Check> {
    let totals = &observed.totals;
    let counters = &observed.journal.counters;
    let recorded = totals.applied + totals.system_errors + totals.duplicates + totals.conflicts + totals.other_results;
    // A finish whose connection the controller aborted may have been read, or not; it comes again in any case.
    let finishes = Wanted::Between(number(counters.finishes_delivered), number(counters.finishes_tried));
    vec![
        check("events in the stream, for consumers", number(observed.events_in_stream), Wanted::AtLeast(totals.events)),
        check("outbox rows unpublished", totals.unpublished, Wanted::Exactly(0)),
        check("entries left in work streams", number(observed.work_in_streams), Wanted::Exactly(0)),
        check("attempts still live", totals.live_attempts, Wanted::Exactly(0)),
        check(
            "jobs that the controller created",
            number(counters.created),
            Wanted::Exactly(totals.attempts_at_controller),
        ),
        check("finishes recorded, of those it sent", recorded, finishes),
    ]
}

/// The first few submissions whose outcome differs from what their source requests.
fn mismatches(observed: &Observed) -> Vec<String> {
    let mismatching = observed.standings.iter().filter(|standing| !is_expected(&observed.answers.accepted, standing));
    let describe = |(id, state, verdict): &(Uuid, String, Option<String>)| {
        let expected = observed.answers.accepted.get(id);
        format!("submission {id} is {state} with verdict {verdict:?}, and its source asks for {expected:?}")
    };
    mismatching.take(5).map(describe).collect()
}

fn is_expected(accepted: &HashMap<Uuid, Expected>, (id, state, verdict): &(Uuid, String, Option<String>)) -> bool {
    match accepted.get(id) {
        Some(Expected::Verdict(expected)) => state == "judged" && verdict.as_deref() == Some(expected.as_str()),
        Some(Expected::Parked) => state == "parked" && verdict.is_none(),
        None => false,
    }
}

type Line = (String, String);

fn figures(report: &DemoReport) -> Vec<Line> {
    let totals = &report.tables;
    let milliseconds = |p50: Option<f64>, p99: Option<f64>| match (p50, p99) {
        (Some(p50), Some(p99)) => format!("{p50:.0} ms, {p99:.0} ms"),
        _ => "-".to_owned(),
    };
    let mut lines = vec![("submitted".to_owned(), totals.submitted.to_string())];
    let mut verdicts: Vec<(&String, &i64)> = totals.verdicts.iter().collect();
    verdicts.sort_by_key(|(_, count)| -**count);
    lines.extend(verdicts.into_iter().map(|(verdict, count)| (format!("judged {verdict}"), count.to_string())));
    lines.push(("parked".to_owned(), totals.parked.to_string()));
    lines.push((
        "time to reach the judge (median, p99)".to_owned(),
        milliseconds(totals.to_post_p50_ms, totals.to_post_p99_ms),
    ));
    let to_verdict = milliseconds(totals.to_verdict_p50_ms, totals.to_verdict_p99_ms);
    lines.push(("time to verdict (median, p99)".to_owned(), to_verdict));
    if let Some(span) = totals.span_seconds {
        lines.push(("first commit to last verdict".to_owned(), format!("{span:.1} s")));
    }
    lines
}

fn faults(report: &DemoReport) -> Vec<Line> {
    let counters = &report.controller.counters;
    let line = |name: &str, value: String| (name.to_owned(), value);
    let refused: u64 = counters.refusals.values().sum();
    vec![
        line("client requests (total, retried)", format!("{}, {}", report.client.requests, report.client.tried_again)),
        line(
            "reused keys (replayed, rejected with 409)",
            format!("{}, {}", report.client.replays, report.client.refused),
        ),
        line("attempts (total, system errors)", format!("{}, {}", report.tables.attempts, report.tables.system_errors)),
        line("judge requests (total, rejected with 429)", format!("{}, {refused}", counters.created + refused)),
        line("judge responses lost", report.controller.answers_lost.to_string()),
        line(
            "callbacks (total, failed)",
            format!("{}, {}", counters.updates_tried + counters.finishes_tried, counters.callbacks_failed),
        ),
        line("duplicate results", report.tables.duplicates.to_string()),
        line("conflicting results", report.tables.conflicts.to_string()),
    ]
}
