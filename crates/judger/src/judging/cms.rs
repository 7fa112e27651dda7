//! How a checker or manager with the convention of CMS rules.

use judge_relay_judging::problem::credit::{Reported, Scale};

use super::cut;
use super::rulings::{MESSAGE_BYTES, Ruling, of_failed_jury, of_number, of_reported_failure};
use crate::sandbox::{End, Outcome};

/// What follows this in a line is not for contestants.
const ADMIN_MESSAGE: &str = "ADMIN_MESSAGE";
/// The IOI's testlib begins its message so if the checker or manager itself has failed. It still prints 0.
const OWN_FAILURE: &str = "Judge Failure";
/// Its other messages. Those of the usual testlib begin in lower case.
const IOI_MESSAGES: [&str; 4] = ["Output is", "Security Violation", "Protocol Violation", OWN_FAILURE];
pub const WRONG_CONVENTION: &str = "It uses a testlib.h that was changed for CMS, whose exit code says nothing. Upload \
                                    the problem again, with the convention cms.";

/// Whether a checker has reported as the IOI's testlib does.
pub fn is_from_its_testlib(end: End, outcome: &Outcome) -> bool {
    let [output, errors] = &outcome.messages[..] else { return false };
    end == End::Exited(0)
        && output.trim().parse::<f64>().is_ok()
        && IOI_MESSAGES.iter().any(|start| errors.starts_with(start))
}

pub fn ruling(end: End, output: &str, error_output: &str, scale: Scale) -> Ruling {
    let message = message(error_output);
    // A line that fills all that was kept may be only the beginning of a number.
    let first_line = output.lines().next().filter(|line| line.len() < MESSAGE_BYTES).unwrap_or_default();
    match (end, first_line.trim().parse()) {
        _ if message.starts_with(OWN_FAILURE) => of_reported_failure(end),
        (End::Exited(0), Ok(number)) => of_number(Reported::CmsOutcome(number), scale, message),
        _ => of_failed_jury(end, "It must print a number from 0 to 1, and exit with 0."),
    }
}

/// CMS shows a contestant only the first line, so the others may reveal the answer.
fn message(error_output: &str) -> &str {
    let first_line = error_output.lines().next().unwrap_or_default();
    let public = first_line.split(ADMIN_MESSAGE).next().unwrap_or_default();
    match cut(public, MESSAGE_BYTES).trim() {
        "translate:success" => "the output is correct",
        "translate:partial" => "the output is partly correct",
        "translate:wrong" => "the output is not correct",
        other => other,
    }
}
