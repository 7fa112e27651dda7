//! Prints the compiler's message, the cases and the explanations of a verdict.

use judge_relay_base::visible;
use judge_relay_operations::reports::submissions::details::{Details, ReportedCase};
use judge_relay_operations::{Outcome, Session};
use judge_relay_protocol::job::result::{CheckerFailure, Difference, Excerpt, Explanation};
use judge_relay_store::reports::journey::{self, Journey};
use serde_json::json;

use super::operation::{CommandOutput, again, table};

/// Appends the details of a submission's current verdict. The command line has the rights of an operator.
pub(super) async fn add(session: Session<'_>, journey: &Journey, output: &mut CommandOutput) -> Outcome<()> {
    let report = match &journey.report {
        Some(stored) => again(async || journey::report(session.pool, stored.id).await).await?,
        None => None,
    };
    let mut details = Details::for_operators(&report.unwrap_or_default());
    details.name_cases(journey);
    output.text += &text(&details);
    output.json["cases"] = json!(details.cases);
    output.json["compile_message"] = json!(details.compile_message);
    output.json["explanations"] = json!(details.explanations);
    output.json["sandbox"] = json!(details.sandbox);
    add_checker_failure(journey.checker_failure().or(details.checker_failure).as_ref(), output);
    Ok(())
}

/// Appends why a problem's checker, interactor or driver has failed, if one has.
pub(super) fn add_checker_failure(failure: Option<&CheckerFailure>, output: &mut CommandOutput) {
    let Some(failure) = failure else { return };
    let CheckerFailure { program, message, error_output, case } = failure;
    let place = case.as_ref().map(|case| format!(" in case {}", case.name)).unwrap_or_default();
    let mut lines = vec![visible::line(&format!("the {program} has failed{place}, hidden from contestants"))];
    lines.push(format!("  {}", visible::line(message)));
    lines.push(excerpt("its error output", "end", error_output));
    if let Some(case) = case {
        if !case.checker_output.text.is_empty() {
            lines.push(excerpt("its output", "beginning", &case.checker_output));
        }
        lines.push(excerpt("input", "beginning", &case.input));
        lines.extend(case.expected.iter().map(|text| excerpt("expected output", "beginning", text)));
        lines.extend(case.output.iter().map(|text| excerpt("output of the submitted program", "beginning", text)));
    }
    output.text += &format!("\n\n{}", lines.join("\n"));
    output.json["checker_failure"] = json!(failure);
}

/// Each paragraph follows an empty line.
pub(super) fn text(details: &Details) -> String {
    let mut paragraphs = vec![details.compile_message.as_deref().unwrap_or_default().trim_end().to_owned()];
    if details.cases.first().is_some_and(|case| !case.verdict.starts_with("compile_")) {
        paragraphs.push(cases(&details.cases));
    }
    paragraphs.extend(details.explained().map(|(case, one)| explanation(case, one)));
    paragraphs.extend(details.sandbox.iter().map(|name| format!("sandbox: {}", visible::line(name))));
    paragraphs.iter().filter(|text| !text.is_empty()).flat_map(|text| ["\n\n", text.as_str()]).collect()
}

fn cases(cases: &[ReportedCase]) -> String {
    let figure = |number: &Option<serde_json::Number>, unit: f64| {
        number.as_ref().and_then(|number| number.as_f64()).map(|n| (n / unit).ceil().to_string()).unwrap_or_default()
    };
    let rows = cases.iter().enumerate().map(|(at, case)| {
        vec![
            case.name.clone().unwrap_or_else(|| (at + 1).to_string()),
            case.limit.map_or_else(|| case.verdict.to_owned(), |limit| format!("{} ({limit})", case.verdict)),
            figure(&case.time, 1.0),
            case.wall_time.map(|ms| ms.to_string()).unwrap_or_default(),
            figure(&case.memory, 1024.0),
            case.extra_message.clone().unwrap_or_default(),
        ]
    });
    table(&["case", "result", "ms", "wall ms", "KiB", ""], &rows.collect::<Vec<_>>())
}

fn explanation(case: &ReportedCase, explanation: &Explanation) -> String {
    let name = case.name.clone().unwrap_or_else(|| explanation.case.to_string());
    let mut head = vec![format!("case {name}: {}", case.verdict)];
    head.extend(explanation.exit_code.map(|code| format!("exit code {code}")));
    head.extend(explanation.signal.iter().map(|name| format!("signal {name}")));
    head.extend((!explanation.public).then(|| "hidden from contestants".to_owned()));
    let mut lines = vec![visible::line(&head.join(", "))];
    lines.extend(explanation.difference.iter().map(difference));
    lines.push(excerpt("input", "beginning", &explanation.input));
    lines.extend(explanation.expected.iter().map(|text| excerpt("expected output", "beginning", text)));
    lines.extend(explanation.output.iter().map(|text| excerpt("output", "beginning", text)));
    if !explanation.error_output.text.is_empty() {
        lines.push(excerpt("error output", "end", &explanation.error_output));
    }
    lines.join("\n")
}

/// Quotes and escapes show the blanks and invisible characters of both lines.
fn difference(Difference { line, expected, received }: &Difference) -> String {
    let quoted =
        |text: &Option<String>| text.as_ref().map_or("the end of the output".to_owned(), |text| format!("{text:?}"));
    format!("  first difference, in line {line}:\n    expected {}\n    received {}", quoted(expected), quoted(received))
}

/// The indentation keeps a program's lines apart from our own.
fn excerpt(title: &str, kept_part: &str, excerpt: &Excerpt) -> String {
    if excerpt.text.is_empty() {
        return format!("  {title}: {}", if excerpt.truncated { "not shown" } else { "empty" });
    }
    let remark = if excerpt.truncated { format!(" (only its {kept_part})") } else { String::new() };
    let lines: String = excerpt.text.split_terminator('\n').flat_map(|line| ["\n    ", line]).collect();
    format!("  {title}{remark}:{lines}")
}
