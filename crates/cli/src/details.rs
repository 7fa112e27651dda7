//! Prints the compiler's message, the cases and the explanations of a verdict.

use judge_relay_base::visible;
use judge_relay_judging::job::result::CheckerFailure;
use judge_relay_judging::problem::case_title;
use judge_relay_operations::reports::plain_text::{excerpt, text_of_details};
use judge_relay_operations::reports::submissions::details::Details;
use judge_relay_operations::{Outcome, Session};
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
    output.text += &text_of_details(&details, table);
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
    let title = case.as_ref().map(|case| case_title(case.number, Some(&case.name)));
    let place = title.map(|title| format!(" in case {title}")).unwrap_or_default();
    let mut lines = vec![visible::line(&format!("the {program} has failed{place}, hidden from contestants"))];
    lines.push(format!("  {}", visible::line(message)));
    lines.push(excerpt("its error output", "its end", error_output));
    if let Some(case) = case {
        if !case.checker_output.text.is_empty() {
            lines.push(excerpt("its output", "its beginning", &case.checker_output));
        }
        lines.push(excerpt("input", "its beginning", &case.input));
        lines.extend(case.expected.iter().map(|text| excerpt("expected output", "its beginning", text)));
        lines.extend(case.output.iter().map(|text| excerpt("output of the submitted program", "its beginning", text)));
    }
    output.text += &format!("\n\n{}", lines.join("\n"));
    output.json["checker_failure"] = json!(failure);
}
