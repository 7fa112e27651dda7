//! What a result says: the verdict or the failure of the judge, times and memory, and a copy that can be stored.
//!
//! Reading never fails. A result that cannot be understood is a failure of the judge, which is tried again elsewhere.

use judge_relay_judging::problem::scoring::Score;

use super::super::super::Verdict;
use super::super::json::{self, Value};
use super::kinds::{Kind, is_of_checker, is_unsupported, kind_of};
use super::sanitised::sanitise;
use super::{WORD_CHARACTERS_MAX, storable};

/// A judger's message is cut to this many characters inside a reason.
const MESSAGE_CHARACTERS_MAX: usize = 300;

/// What the list of cases says by itself.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CasesDecision {
    /// Every reported case was accepted; whether there are enough of them depends on the request.
    AllAccepted,
    /// The first case that was not accepted decides.
    Failed(Verdict),
    /// The judge failed; the reason is a readable message.
    SystemError(String),
}

/// What a finish is for its submission.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FinishOutcome {
    /// A verdict on the user's program.
    Verdict(Verdict),
    /// A failure of the judge. It is never a verdict; the attempt is retried.
    SystemError(String),
}

/// A result as it was read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct JudgeReport {
    /// What the cases say.
    pub decision: CasesDecision,
    /// The distinct verdicts of the failing cases, in the order of their first case.
    pub failures: Vec<Verdict>,
    /// The first failure of the judge in any case that it ran.
    pub judge_failure: Option<String>,
    /// Does a case say that the problem's checker or interactor failed?
    pub checker_failed: bool,
    /// The program needs something that the sandbox can't give it.
    pub is_unsupported: bool,
    /// How many cases were reported.
    pub cases_reported: u32,
    /// The longest time of a case, milliseconds; none when no case has a time.
    pub time_max_ms: Option<i64>,
    /// The times of all cases together, milliseconds; none when no case has a time.
    pub time_total_ms: Option<i64>,
    /// The most memory that a case used, bytes; none when no case has it.
    pub memory_max_bytes: Option<i64>,
    /// The points; none when the result has none that can be read.
    pub score: Option<Score>,
    /// The whole body as JSON text that PostgreSQL's jsonb takes. `null` when the body is not JSON.
    pub sanitised: String,
    /// Whether sanitising changed anything, so that only the raw bytes are complete.
    pub sanitised_changed: bool,
}

impl JudgeReport {
    /// Like [`JudgeReport::outcome_by`], for a problem with points. A failure of the judge in any case could cost some.
    pub fn scored_outcome(&self, order: &[Verdict], cases_expected: u32) -> FinishOutcome {
        match (self.outcome_by(order, cases_expected), &self.judge_failure) {
            (FinishOutcome::Verdict(_), Some(reason)) => FinishOutcome::SystemError(reason.clone()),
            (FinishOutcome::Verdict(_), None) if self.score.is_none() => {
                FinishOutcome::SystemError("the problem has points, but the result has no valid score".to_owned())
            }
            (outcome, _) => outcome,
        }
    }

    /// Like [`JudgeReport::outcome`], but the failing case that is highest in `order` decides. The first entry is the highest; among
    /// verdicts that are not listed, the first case decides. Every case matters then, so none may have a failure of the judge.
    pub fn outcome_by(&self, order: &[Verdict], cases_expected: u32) -> FinishOutcome {
        match self.outcome(cases_expected) {
            FinishOutcome::Verdict(first) if !order.is_empty() => match &self.judge_failure {
                Some(reason) => FinishOutcome::SystemError(reason.clone()),
                None => FinishOutcome::Verdict(*order.iter().find(|one| self.failures.contains(one)).unwrap_or(&first)),
            },
            outcome => outcome,
        }
    }

    /// What the result is, given how many cases the request has. A judger reports one case for a request without any.
    pub fn outcome(&self, cases_expected: u32) -> FinishOutcome {
        let (reported, expected) = (self.cases_reported, cases_expected.max(1));
        match &self.decision {
            _ if reported > expected => {
                FinishOutcome::SystemError(format!("the result has {reported} cases, but the job has only {expected}"))
            }
            CasesDecision::Failed(verdict) => FinishOutcome::Verdict(*verdict),
            CasesDecision::SystemError(reason) => FinishOutcome::SystemError(reason.clone()),
            CasesDecision::AllAccepted if reported == expected => FinishOutcome::Verdict(Verdict::Accepted),
            CasesDecision::AllAccepted => {
                FinishOutcome::SystemError(format!("the result has only {reported} of {expected} cases"))
            }
        }
    }
}

/// Reads the body of a finish. Never fails.
pub fn parse_finish(body: &[u8]) -> JudgeReport {
    let value = match json::parse(body) {
        Ok(value) => value,
        Err(error) => return unreadable(&error),
    };
    let sanitised = sanitise(&value);
    let result = value.get("result");
    let cases = result.and_then(|result| result.get("cases")).and_then(Value::as_array);
    let listed = cases.unwrap_or_default();
    let times = measured(listed, "time");
    let (failures, judge_failure) = failures(listed);
    let kinds = || listed.iter().filter_map(|case| case.get("kind")?.as_str());
    JudgeReport {
        decision: decide(cases),
        failures,
        judge_failure,
        checker_failed: kinds().any(is_of_checker),
        is_unsupported: kinds().any(is_unsupported),
        cases_reported: u32::try_from(listed.len()).unwrap_or(u32::MAX),
        time_max_ms: times.clone().max(),
        time_total_ms: times.reduce(i64::saturating_add),
        memory_max_bytes: measured(listed, "memory").max(),
        score: result.and_then(|result| result.get("score")).and_then(read_score),
        sanitised: sanitised.text,
        sanitised_changed: sanitised.is_changed || std::str::from_utf8(body).is_err(),
    }
}

fn read_score(value: &Value) -> Option<Score> {
    serde_json::from_str(&sanitise(value).text).ok().filter(|read: &Score| read.score <= read.max_score)
}

fn unreadable(error: &json::ParseError) -> JudgeReport {
    JudgeReport {
        decision: CasesDecision::SystemError(format!("the result is not JSON: {error}")),
        failures: Vec::new(),
        judge_failure: None,
        checker_failed: false,
        is_unsupported: false,
        cases_reported: 0,
        time_max_ms: None,
        time_total_ms: None,
        memory_max_bytes: None,
        score: None,
        sanitised: "null".to_owned(),
        sanitised_changed: true,
    }
}

fn decide(cases: Option<&[Value]>) -> CasesDecision {
    let Some(cases) = cases else {
        return CasesDecision::SystemError("the result has no list of cases".to_owned());
    };
    if cases.is_empty() {
        // The compiler's message proves nothing: a warning looks like an error.
        return CasesDecision::SystemError("the result's list of cases is empty".to_owned());
    }
    for (at, case) in cases.iter().enumerate() {
        let word = case.get("kind").and_then(Value::as_str);
        match word.map_or(Kind::System, kind_of) {
            Kind::Accepted => {}
            Kind::User(verdict) => return CasesDecision::Failed(verdict),
            Kind::System => return CasesDecision::SystemError(system_reason(at, case)),
        }
    }
    CasesDecision::AllAccepted
}

fn failures(cases: &[Value]) -> (Vec<Verdict>, Option<String>) {
    let (mut verdicts, mut of_judge) = (Vec::new(), None);
    for (at, case) in cases.iter().enumerate() {
        let word = case.get("kind").and_then(Value::as_str);
        match word.map_or(Kind::System, kind_of) {
            Kind::User(verdict) if !verdicts.contains(&verdict) => verdicts.push(verdict),
            // A judger may skip the cases after a failing one.
            Kind::System if word != Some("Unjudged") && of_judge.is_none() => of_judge = Some(system_reason(at, case)),
            _ => {}
        }
    }
    (verdicts, of_judge)
}

fn system_reason(at: usize, case: &Value) -> String {
    let kind = match case.get("kind").and_then(Value::as_text) {
        Some(kind) => storable(kind, WORD_CHARACTERS_MAX),
        None => "without a kind".to_owned(),
    };
    let mut reason = format!("case {} is {kind}", at + 1);
    if let Some(message) = case.get("extraMessage").and_then(Value::as_text).filter(|message| !message.is_empty()) {
        reason.push_str(": ");
        reason.push_str(&storable(message, MESSAGE_CHARACTERS_MAX));
    }
    reason
}

/// The numeric values of one field across the cases.
fn measured<'a>(cases: &'a [Value], name: &'a str) -> impl Iterator<Item = i64> + Clone + 'a {
    let numbers = cases.iter().filter_map(move |case| case.get(name)?.as_number());
    numbers.map(|number| whole(number.as_f64()))
}

/// Rounded up, never negative; the conversion itself stops at the largest number.
fn whole(number: f64) -> i64 {
    number.ceil().max(0.0) as i64
}
