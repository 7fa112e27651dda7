//! How a checker or an interactor with testlib's convention rules.

use judge_relay_judging::job::result::Kind;
use judge_relay_judging::problem::CheckerPoints;
use judge_relay_judging::problem::credit::{Reported, Scale};
use judge_relay_judging::problem::scoring::Points;

use super::rulings::{Ruling, of_failed_jury, of_number, of_reported_failure};
use crate::sandbox::End;

/// testlib's exit codes.
pub const OK: i32 = 0;
pub const WRONG_ANSWER: i32 = 1;
pub const WRONG_FORMAT: i32 = 2;
pub const FAIL: i32 = 3;
const EXTRA_OUTPUT: i32 = 4;
const POINTS: i32 = 7;
pub const UNEXPECTED_END: i32 = 8;
/// The exit code of `_pc(n)` is `n`, or with the macro `TESTSYS` 50 more.
const PARTIAL_BASES: [i32; 2] = [0, 50];

const PARTIAL: &str = "partially correct (";
/// How testlib's message begins if the output earns nothing.
const REJECTIONS: [&str; 4] = ["wrong answer", "wrong output format", "unexpected eof", "FAIL"];

pub fn ruling(end: End, error_output: &str, message: String, scale: Scale) -> Ruling {
    let End::Exited(code) = end else { return of_failed_jury(end, "") };
    let is_hydro = scale.expected == Some(CheckerPoints::Hydro);
    let is_rejection = |line: &str| REJECTIONS.iter().any(|start| line.starts_with(start));
    // A rejection may quote the program's output, so nothing after its beginning counts.
    let lines: Vec<&str> = error_output.lines().take_while(|line| !is_rejection(line)).collect();
    let rejection = error_output.lines().nth(lines.len());
    match numbers(&lines, code, scale)[..] {
        [] => {}
        [number] => return of_number(number, scale, &message),
        _ => return of_failed_jury(end, "It must report only one number of points."),
    }
    if is_hydro && code == OK && lines.iter().any(|line| line.starts_with("ok status(")) {
        return of_failed_jury(end, "It uses Hydro's status(), which is not supported.");
    }
    let kind = match (code, rejection) {
        _ if error_output.contains(PARTIAL) && (code == OK || scale.expected.is_none()) => Kind::WrongAnswer,
        // Hydro goes by the message.
        (OK, Some(line)) if is_hydro && line.starts_with("FAIL") => return of_reported_failure(end),
        (OK, Some(_)) if is_hydro => Kind::WrongAnswer,
        (OK, _) => Kind::Accepted,
        (WRONG_ANSWER, _) => Kind::WrongAnswer,
        (WRONG_FORMAT | EXTRA_OUTPUT | UNEXPECTED_END, _) => Kind::PresentationError,
        _ => return of_failed_jury(end, ""),
    };
    Ruling::new(kind, message)
}

/// The numbers in the lines that suit the exit code. Other lines are the checker's own notes. Some builds of testlib
/// always exit with 0.
fn numbers(lines: &[&str], code: i32, scale: Scale) -> Vec<Reported> {
    let has_worth = scale.worth > Points::default();
    let says_ok = lines.iter().any(|line| line.starts_with("ok "));
    let may_give_points = code == POINTS || (code == OK && !says_ok && (has_worth || scale.expected.is_some()));
    // A version that was stored without a unit may be one of Hydro.
    let may_be_hydro = scale.expected.map_or(has_worth, |expected| expected == CheckerPoints::Hydro);
    // Hydro obeys `score(N)` at the start of the checker's own words.
    let hydro_score = |words: &str| {
        let (number, _) = words.trim_start().strip_prefix("score(")?.split_once(')')?;
        number.parse().ok().filter(|_| may_be_hydro).map(Reported::HydroScore)
    };
    let reported = |line: &&str| {
        if let Some(rest) = line.strip_prefix(PARTIAL) {
            let (number, words) = rest.split_once(')')?;
            let number: f64 = number.parse().ok()?;
            let suits_code = code == OK || PARTIAL_BASES.iter().any(|base| f64::from(code - base) == number);
            suits_code.then(|| hydro_score(words).unwrap_or(Reported::Pc(number)))
        } else if let Some(rest) = line.strip_prefix("points ").filter(|_| may_give_points) {
            let (number, words) = rest.split_once(' ').unwrap_or((rest, ""));
            hydro_score(words).or(number.parse().ok().map(Reported::Quitp))
        } else {
            hydro_score(line.strip_prefix("ok ").filter(|_| code == OK)?)
        }
    };
    let mut numbers: Vec<Reported> = lines.iter().filter_map(reported).collect();
    numbers.dedup();
    numbers
}
