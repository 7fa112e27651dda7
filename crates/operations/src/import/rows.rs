//! The columns of an imported file, and the validation of a row. All problems of a row are reported at once.

use chrono::{DateTime, TimeDelta, Utc};
use judge_relay_protocol::Verdict;
use judge_relay_protocol::heng::request::JudgeRequest;
use judge_relay_protocol::import::{ForeignStatus as Status, OldSubmission};
use judge_relay_tabular::{Column, Row, quoted};
use unicode_normalization::UnicodeNormalization;

use super::ImportOptions;
use crate::fields::id_problem;
use crate::submissions::body::key_problem;

/// The columns. A bare `time` or `memory` is not among the aliases, because its unit is unknown.
pub const COLUMNS: &[Column] = &[
    Column::required(
        "external_id",
        &["submission_id", "solution_id", "run_id", "id", "提交编号", "提交ID", "idempotency_key", "key"],
    ),
    Column::required("user_id", &["uid", "user", "team_id", "用户ID", "用户"]),
    Column::required("problem_id", &["pid", "problem", "题目ID", "题号", "题目"]),
    Column::required("verdict", &["result", "status", "结果", "状态"]),
    Column::required("submitted_at", &["submit_time", "submission_time", "submitted", "created_at", "提交时间"]),
    Column::optional("idempotency_key", &["key"]),
    Column::optional("contest_id", &["contest", "scope.contest", "比赛ID"]),
    Column::optional("course_id", &["course", "scope.course", "课程ID"]),
    Column::optional("judged_at", &["judge_time", "评测时间"]),
    Column::optional("time_ms", &["time_max_ms", "runtime_ms"]),
    Column::optional("time_total_ms", &[]),
    Column::optional("memory_bytes", &["memory_max_bytes"]),
    Column::optional("memory_kib", &["memory_kb"]),
    Column::optional("memory_mib", &["memory_mb"]),
    Column::optional("user_name", &["用户名"]),
    Column::optional("problem_name", &["problem_title"]),
    Column::optional("contest_name", &["contest_title"]),
    Column::optional("request", &[]),
];

/// How far two machines' clocks may differ.
const CLOCK_SKEW: TimeDelta = TimeDelta::minutes(1);
const NAME_CHARACTERS_MAX: usize = 200;

/// The submission in a row, or why it is refused.
pub(super) fn read(row: &Row, options: &ImportOptions) -> Result<OldSubmission, String> {
    if let Some(problem) = &row.problem {
        return Err(problem.clone());
    }
    let missing = COLUMNS.iter().filter(|column| column.required && row.get(column.name).is_none());
    let problems = missing.map(|column| format!("{} must have a value", column.name)).collect();
    let mut values = Values { row, options, problems };
    let external_id = values.id("external_id");
    let submitted_at = values.time("submitted_at").unwrap_or_default();
    let submission = OldSubmission {
        key: values.key(external_id.as_deref()).unwrap_or_default(),
        external_id: external_id.unwrap_or_default(),
        user_id: values.id("user_id").unwrap_or_default(),
        problem_id: values.id("problem_id").unwrap_or_default(),
        contest_id: values.id("contest_id"),
        course_id: values.id("course_id"),
        verdict: values.verdict(),
        submitted_at,
        judged_at: values.judged_at(submitted_at).unwrap_or(submitted_at),
        time_max_ms: values.number("time_ms", &["ms"], 1),
        time_total_ms: values.number("time_total_ms", &["ms"], 1),
        memory_max_bytes: (values.number("memory_bytes", &["bytes", "b"], 1))
            .or_else(|| values.number("memory_kib", &["kib", "kb", "k"], 1 << 10))
            .or_else(|| values.number("memory_mib", &["mib", "mb", "m"], 1 << 20)),
        request: values.request(),
        names: ["user_name", "problem_name", "contest_name"].map(|column| row.get(column).map(name)),
    };
    if values.problems.is_empty() { Ok(submission) } else { Err(values.problems.join(". ")) }
}

/// A name is only displayed, so it is repaired instead of costing a verdict.
fn name(text: &str) -> String {
    let words = text.split(|c: char| c.is_control() || c.is_whitespace()).filter(|word| !word.is_empty());
    words.collect::<Vec<_>>().join(" ").nfc().take(NAME_CHARACTERS_MAX).collect()
}

/// Each method returns `None` for a value that is missing or that it has reported.
struct Values<'a> {
    row: &'a Row,
    options: &'a ImportOptions,
    problems: Vec<String>,
}

impl Values<'_> {
    fn report<T>(&mut self, problem: String) -> Option<T> {
        self.problems.push(problem);
        None
    }

    fn id(&mut self, column: &str) -> Option<String> {
        let id = self.row.id(column).unwrap_or_else(|problem| self.report(problem))?;
        match id_problem(id) {
            Some(rule) => self.report(format!("{column} {} {rule}", quoted(id))),
            None => Some(id.to_owned()),
        }
    }

    fn key(&mut self, external_id: Option<&str>) -> Option<String> {
        let default = external_id.map(|id| self.options.key_prefix.clone().unwrap_or_default() + id);
        let key =
            self.row.id("idempotency_key").unwrap_or_else(|problem| self.report(problem)).or(default.as_deref())?;
        match key_problem(key) {
            Some(rule) => self.report(format!("idempotency_key {} (by default the external_id) {rule}", quoted(key))),
            None => Some(key.to_owned()),
        }
    }

    fn verdict(&mut self) -> Option<Verdict> {
        match self.options.file.status(self.row.get("verdict")?) {
            Ok(Status::Verdict(verdict)) => Some(verdict),
            Ok(Status::SystemError | Status::Cancelled) => None,
            Ok(Status::Open) => {
                self.report("it has no verdict yet; export it again later, or submit it live".to_owned())
            }
            Err(problem) => self.report(format!("verdict {problem}")),
        }
    }

    fn time(&mut self, column: &str) -> Option<DateTime<Utc>> {
        match self.options.file.time(self.row.get(column)?) {
            Ok(at) if at <= judge_relay_base::clock::now() + CLOCK_SKEW => Some(at),
            Ok(at) => self.report(format!("{column} {at} is in the future; check --time-zone and --date-order")),
            Err(problem) => self.report(format!("{column} {problem}")),
        }
    }

    fn judged_at(&mut self, submitted_at: DateTime<Utc>) -> Option<DateTime<Utc>> {
        // MySQL's zero date means that there is none.
        self.row.get("judged_at").filter(|text| !text.starts_with("0000-00-00"))?;
        let at = self.time("judged_at")?;
        if at < submitted_at - CLOCK_SKEW {
            return self.report(format!("judged_at {at} is before submitted_at; correct it or leave it empty"));
        }
        Some(at.max(submitted_at))
    }

    fn number(&mut self, column: &str, units: &[&str], factor: u32) -> Option<i64> {
        let number = self.row.number(column, units).unwrap_or_else(|problem| self.report(problem))?;
        Some((number * f64::from(factor)).round() as i64)
    }

    fn request(&mut self) -> Option<JudgeRequest> {
        let text = self.row.get("request")?;
        // No real program has `\n` without any quote or line break.
        if text.contains("\\\\n") && !text.replace("\\\\", "").contains(['\\', '\'', '`']) {
            return self.report("request has doubled backslashes; export it with mysql --raw or psql -At".to_owned());
        }
        match JudgeRequest::parse(text.as_bytes()) {
            Ok(request) => Some(request),
            Err(_) if self.options.drop_invalid_requests => None,
            Err(problems) => {
                let first = problems.iter().take(3).map(ToString::to_string).collect::<Vec<_>>().join("; ");
                self.report(format!("request {first}; --drop-invalid-requests imports the row without it"))
            }
        }
    }
}
