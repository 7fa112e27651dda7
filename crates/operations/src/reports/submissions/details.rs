//! The details of a verdict, read from the judge's report, and who may see which of them.

use judge_relay_judging::job::result::{CheckerFailure, EXPLANATIONS_MAX, ExceededLimit, Explanation, TeamMessage};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use utoipa::ToSchema;

use super::judgings::{CaseResult, case_result, read_case_result};
use super::secrets::Secrets;

/// The cases, explanations and compiler message of one verdict.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, ToSchema)]
#[schema(as = VerdictDetails)]
pub struct Details {
    /// The test cases.
    pub cases: Vec<ReportedCase>,
    /// The compiler's output for the user's program, without the source lines of the problem's files. Null for viewers.
    pub compile_message: Option<String>,
    /// What the program did in up to ten failing cases. Secret cases are left out.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub explanations: Vec<Explanation>,
    /// The sandbox that judged it. Only operators get it, in a read of the submission.
    #[serde(skip)]
    pub sandbox: Option<String>,
    /// A failure in a case that did not decide the verdict. Only operators get it, in the same way.
    #[serde(skip)]
    pub checker_failure: Option<CheckerFailure>,
    #[serde(skip)]
    pub(super) secrets: Secrets,
}

impl Details {
    /// What clients and events get of a judge's report.
    pub fn of(report: &Value) -> Details {
        let mut details = Details::for_operators(report);
        details.remove_secrets();
        details
    }

    /// Also what shows secret cases.
    pub fn for_operators(report: &Value) -> Details {
        let text = |pointer| Some(report.pointer(pointer)?.as_str()?.to_owned());
        let explanations = report["explanations"].as_array().into_iter().flatten().take(EXPLANATIONS_MAX);
        let secrets = Secrets::of(report);
        Details {
            cases: reported_cases(report, &secrets),
            compile_message: text("/result/extra/user/compileMessage"),
            explanations: explanations.filter_map(|one| Explanation::deserialize(one).ok()).collect(),
            sandbox: text("/result/sandbox"),
            checker_failure: CheckerFailure::read(&report["checker_failure"]),
            secrets,
        }
    }

    pub fn is_empty(&self) -> bool {
        *self == Details::default()
    }

    /// Removes what only operators may see.
    pub fn remove_secrets(&mut self) {
        self.explanations.retain(|explanation| explanation.public);
        for case in &mut self.cases {
            if case.is_team_message_secret() {
                case.remove_team_message();
            }
            if !case.public && self.secrets.is_uploaded() {
                case.extra_message = None;
            }
        }
        if let Some(message) = &mut self.compile_message {
            self.secrets.remove_quotes(message);
        }
        for explanation in &mut self.explanations {
            self.secrets.remove_quotes_from_excerpt(&mut explanation.error_output);
        }
        self.sandbox = None;
        self.checker_failure = None;
    }

    /// Removes the texts that can quote a program.
    pub fn remove_messages(&mut self) {
        self.compile_message = None;
        self.explanations.clear();
        self.cases.iter_mut().for_each(ReportedCase::remove_messages);
    }

    /// Gives the cases of a submission's current verdict the names that they have in the uploaded problem.
    pub fn name_cases(&mut self, names: &[String]) {
        for (case, name) in self.cases.iter_mut().zip(names) {
            case.name = Some(name.clone());
        }
    }

    /// Each explanation with its case.
    pub fn explained(&self) -> impl Iterator<Item = (&ReportedCase, &Explanation)> {
        self.explanations.iter().filter_map(|one| Some((self.cases.get(one.case.checked_sub(1)?)?, one)))
    }
}

/// A case as the judge reported it. Fields that were missing or had the wrong type are null.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ReportedCase {
    /// The judge's own name for the result.
    #[schema(example = "WrongAnswer")]
    pub kind: Option<String>,
    /// The time in milliseconds.
    #[schema(value_type = Option<f64>)]
    pub time: Option<serde_json::Number>,
    /// The memory in bytes.
    #[schema(value_type = Option<f64>)]
    pub memory: Option<serde_json::Number>,
    /// Whether the submitter is allowed to see the case's data. It's true for an uploaded problem's samples, and for
    /// all cases of an open problem.
    pub public: bool,
    /// The message from the judge or the checker. For a secret case of an uploaded problem, only operators can see it.
    pub extra_message: Option<String>,
    /// What an ICPC validator wrote to `teammessage.txt`, up to 1 KiB. For a secret case, only operators can see it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub team_message: Option<String>,
    /// Whether contestants are allowed to see `teamMessage`. This field is present whenever that message is.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub team_message_public: Option<bool>,
    /// The case's name. It's left out only if heng-controller or an older judger judged a submission in the long form.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub name: Option<String>,
    /// The case's result. It uses the same names as a submission's verdict, plus `not_run` and `system_error`.
    #[schema(value_type = String, example = "wrong_answer")]
    #[serde(deserialize_with = "read_case_result")]
    pub verdict: CaseResult,
    /// The wall time in milliseconds, if the judge reports it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub wall_time: Option<u64>,
    /// The limit that stopped the program, if any.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub limit: Option<ExceededLimit>,
}

impl ReportedCase {
    pub fn remove_messages(&mut self) {
        self.extra_message = None;
        self.remove_team_message();
    }

    pub fn is_team_message_secret(&self) -> bool {
        self.team_message_public == Some(false)
    }

    fn remove_team_message(&mut self) {
        self.team_message = None;
        self.team_message_public = None;
    }
}

/// The messages of the built-in comparison only abbreviate the verdict.
pub fn adds_to_verdict(message: &str) -> bool {
    !matches!(message.trim(), "" | "AC" | "WA" | "PE")
}

fn reported_cases(report: &Value, secrets: &Secrets) -> Vec<ReportedCase> {
    let text = |value: &Value| value.as_str().map(str::to_owned);
    let reported = |(index, case): (usize, &Value)| ReportedCase {
        kind: text(&case["kind"]),
        time: case["time"].as_number().cloned(),
        memory: case["memory"].as_number().cloned(),
        public: secrets.is_public(index),
        extra_message: text(&case["extraMessage"]),
        team_message: None,
        team_message_public: None,
        name: text(&report["case_names"][index]).or_else(|| text(&case["name"])),
        verdict: case_result(case["kind"].as_str().unwrap_or_default()),
        wall_time: case["wallTime"].as_u64(),
        limit: ExceededLimit::ALL.into_iter().find(|limit| case["limit"] == limit.as_str()),
    };
    let mut cases =
        Vec::from_iter(report["result"]["cases"].as_array().into_iter().flatten().enumerate().map(reported));
    let team_messages = report["team_messages"].as_array().into_iter().flatten();
    for message in team_messages.filter_map(|one| TeamMessage::deserialize(one).ok()) {
        if let Some(case) = message.case.checked_sub(1).and_then(|index| cases.get_mut(index)) {
            case.team_message = Some(message.text);
            case.team_message_public = Some(message.public);
        }
    }
    cases
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cases_are_shown_as_reported_and_nonsense_as_null() {
        let result = serde_json::json!({"cases": [
            {"kind": "Accepted", "time": 1.5, "memory": 9007199254740993_u64, "extraMessage": "fine", "more": 1},
            {"kind": 1, "time": "2", "memory": null},
            "nonsense",
        ]});
        let shown =
            serde_json::to_value(Details::of(&serde_json::json!({"result": result})).cases).expect("serialises");
        let nothing = serde_json::json!(
            {"kind": null, "verdict": "system_error", "time": null, "memory": null, "public": false,
             "extraMessage": null});
        let first = serde_json::json!({
            "kind": "Accepted", "verdict": "accepted", "time": 1.5, "memory": 9007199254740993_u64,
            "public": false, "extraMessage": "fine",
        });
        assert_eq!(shown, serde_json::json!([first, nothing, nothing]));
        assert!(Details::of(&serde_json::json!({"result": {"cases": null}})).cases.is_empty());
    }
}
