//! Prints the compiler's message, the cases and the explanations of a verdict.

use judge_relay_base::visible;
use judge_relay_judging::job::result::CheckerFailure;
use judge_relay_judging::problem::case_title;
use judge_relay_operations::reports::plain_text::{excerpt, text_of_details};
use judge_relay_operations::reports::submissions::SubmissionAnswer;
use serde_json::json;

use super::operation::{CommandOutput, table};

/// Appends the details of a submission's current verdict.
pub(super) fn add(submission: &SubmissionAnswer, output: &mut CommandOutput) {
    output.text += &text_of_details(&submission.details(), table);
    output.json["cases"] = json!(submission.cases);
    output.json["compile_message"] = json!(submission.compile_message);
    output.json["explanations"] = json!(submission.explanations);
    output.json["sandbox"] = json!(submission.sandbox);
    add_checker_failure(submission.checker_failure.as_ref(), output);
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
