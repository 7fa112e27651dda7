//! Points, verdicts, cases and explanations as plain text, for the terminal and for feedback files.

use chrono::SecondsFormat;
use judge_relay_base::{table, visible};
use judge_relay_judging::job::result::{Difference, ExceededLimit, Excerpt, Explanation};
use judge_relay_judging::problem::case_title;
use judge_relay_judging::problem::scoring::rounded;

use super::results::ResultCell;
use super::results::feedback::Feedback;
use super::submissions::details::{Details, ReportedCase, adds_to_verdict};

const FILE_WIDTH: usize = 80;
const MIB: f64 = 1_048_576.0;

/// Lays out a head and its rows.
type Table = fn(&[&str], &[Vec<String>]) -> String;

/// An id with its display name, if it has one.
pub fn named(id: &str, name: Option<&str>) -> String {
    name.map_or_else(|| id.to_owned(), |name| format!("{id} ({name})"))
}

pub fn text_of_points(cell: &ResultCell) -> String {
    let mut text = match cell.score.zip(cell.max_score.and_then(|points| points.try_into().ok())) {
        Some((score, max_score)) => format!("points: {} of {}", rounded(score), rounded(max_score)),
        None if cell.withheld => "The grade is withheld.".to_owned(),
        None => format!("solved: {}", if cell.solved { "yes" } else { "no" }),
    };
    if cell.combined {
        text += "\nThese points add up your best result for each subtask, from several submissions.";
    }
    if cell.unjudged {
        text += "\nA submission is not judged yet, so this result may change.";
    }
    text
}

pub fn text_of_submission(feedback: Option<&Feedback>) -> String {
    let Some(feedback) = feedback else { return "The submission is no longer stored.".to_owned() };
    let submission = &feedback.submission;
    let mut text =
        submission.verdict.as_ref().map(|verdict| text_of_verdict(verdict.as_str()) + "\n").unwrap_or_default();
    let received = submission.created_at.to_rfc3339_opts(SecondsFormat::Secs, true);
    text += &format!("submission: {}, received {received}", submission.id);
    if feedback.has_secret_files {
        text += "\nThe problem has secret files. Output and messages that could quote them are left out.";
    }
    text + paragraphs(&feedback.details, cases_for_student(&feedback.details.cases), in_words).as_str()
}

/// For a student.
pub fn text_of_verdict(verdict: &str) -> String {
    format!("verdict: {}", in_words(verdict))
}

fn in_words(code: &str) -> String {
    code.replace('_', " ")
}

/// It leaves out the empty columns, and doesn't depend on the terminal of the process that writes the file.
fn cases_for_student(cases: &[ReportedCase]) -> String {
    let row = |(case, number): (&ReportedCase, usize)| {
        let amount = |number: &Option<serde_json::Number>| number.as_ref()?.as_f64();
        let is_waiting = case.limit == Some(ExceededLimit::WallTime);
        [
            case_title(number, case.name.as_deref()),
            in_words(case.verdict) + if is_waiting { " (by the clock)" } else { "" },
            amount(&case.time).map(|ms| format!("{:.2} s", ms / 1e3)).unwrap_or_default(),
            amount(&case.memory).map(|bytes| format!("{:.1} MiB", bytes / MIB)).unwrap_or_default(),
            case.extra_message.clone().filter(|text| adds_to_verdict(text)).unwrap_or_default(),
        ]
    };
    let rows = Vec::from_iter(cases.iter().zip(1..).map(row));
    let head = ["case", "result", "time", "memory", "message"];
    let shown = || (0..head.len()).filter(|at| rows.iter().any(|row| !row[*at].is_empty()));
    let cells = Vec::from_iter(rows.iter().map(|row| shown().map(|at| row[at].clone()).collect()));
    table::within(FILE_WIDTH, &Vec::from_iter(shown().map(|at| head[at])), &cells)
}

/// For the terminal.
pub fn text_of_details(details: &Details, table: Table) -> String {
    paragraphs(details, cases(&details.cases, table), str::to_owned)
}

/// Each paragraph follows an empty line.
fn paragraphs(details: &Details, table_of_cases: String, spelled: fn(&str) -> String) -> String {
    let mut paragraphs = vec![details.compile_message.as_deref().unwrap_or_default().trim_end().to_owned()];
    if details.cases.first().is_some_and(|case| !case.verdict.starts_with("compile_")) {
        paragraphs.push(table_of_cases);
    }
    paragraphs.extend((1..).zip(&details.cases).filter_map(|(number, case)| team_message(number, case)));
    paragraphs.extend(details.explained().map(|(case, one)| explanation(case, &spelled(case.verdict), one)));
    paragraphs.extend(details.sandbox.iter().map(|name| format!("sandbox: {}", visible::line(name))));
    paragraphs.iter().filter(|text| !text.is_empty()).flat_map(|text| ["\n\n", text.as_str()]).collect()
}

fn cases(cases: &[ReportedCase], table: Table) -> String {
    let figure = |number: &Option<serde_json::Number>, unit: f64| {
        number.as_ref().and_then(|number| number.as_f64()).map(|n| (n / unit).ceil().to_string()).unwrap_or_default()
    };
    let rows = cases.iter().enumerate().map(|(at, case)| {
        vec![
            case_title(at + 1, case.name.as_deref()),
            case.limit.map_or_else(|| case.verdict.to_owned(), |limit| format!("{} ({limit})", case.verdict)),
            figure(&case.time, 1.0),
            case.wall_time.map(|ms| ms.to_string()).unwrap_or_default(),
            figure(&case.memory, 1024.0),
            case.extra_message.clone().unwrap_or_default(),
        ]
    });
    table(&["case", "result", "ms", "wall ms", "KiB", ""], &rows.collect::<Vec<_>>())
}

fn team_message(number: usize, case: &ReportedCase) -> Option<String> {
    let text = case.team_message.clone()?;
    let name = case_title(number, case.name.as_deref());
    let remark = if case.is_team_message_secret() { ", hidden from contestants" } else { "" };
    let message = excerpt("message for the submitter", "its beginning", &Excerpt { text, truncated: false });
    Some(format!("case {}{remark}\n{message}", visible::line(&name)))
}

fn explanation(case: &ReportedCase, verdict: &str, explanation: &Explanation) -> String {
    let name = case_title(explanation.case, case.name.as_deref());
    let mut head = vec![format!("case {name}: {verdict}")];
    head.extend(explanation.exit_code.map(|code| format!("exit code {code}")));
    head.extend(explanation.signal.iter().map(|name| format!("signal {name}")));
    head.extend((!explanation.public).then(|| "hidden from contestants".to_owned()));
    let mut lines = vec![visible::line(&head.join(", "))];
    lines.extend(explanation.difference.iter().map(difference));
    lines.push(excerpt("input", "its beginning", &explanation.input));
    if explanation.input_lacks_line_end() {
        lines.push("  the input has no line end after its last line".to_owned());
    }
    lines.extend(explanation.expected.iter().map(|text| excerpt("expected output", "its beginning", text)));
    lines.extend(explanation.output.iter().map(|text| excerpt("output", "its beginning", text)));
    if !explanation.error_output.text.is_empty() {
        lines.push(excerpt("error output", "a part", &explanation.error_output));
    }
    lines.join("\n")
}

/// Quotes and escapes show the blanks and invisible characters of both lines.
pub(crate) fn difference(Difference { line, expected, received }: &Difference) -> String {
    let quoted =
        |text: &Option<String>| text.as_ref().map_or("the end of the output".to_owned(), |text| format!("{text:?}"));
    format!("  first difference, in line {line}:\n    expected {}\n    received {}", quoted(expected), quoted(received))
}

/// The indentation keeps a program's lines apart from our own.
pub fn excerpt(title: &str, kept_part: &str, excerpt: &Excerpt) -> String {
    if excerpt.text.is_empty() {
        return format!("  {title}: {}", if excerpt.truncated { "not shown" } else { "empty" });
    }
    let remark = if excerpt.truncated { format!(" (only {kept_part})") } else { String::new() };
    let lines: String = excerpt.text.split_terminator('\n').flat_map(|line| ["\n    ", line]).collect();
    format!("  {title}{remark}:{lines}")
}
