//! The columns of an imported file, and the validation of a row. All problems of a row are reported at once.

use chrono::{DateTime, TimeDelta, Utc};
use judge_relay_protocol::Verdict;
use judge_relay_protocol::heng::request::JudgeRequest;
use judge_relay_protocol::import::{ForeignStatus as Status, OldSubmission};
use judge_relay_tabular::{Column, Row, TableOptions, quoted};

use super::ImportOptions;
use crate::common::fields::id_problem;
use crate::delivery::submissions::body::key_problem;
use crate::delivery::submissions::display_name;

/// Other names of the column `verdict`. The first is only for the files of a cutover.
pub(super) const VERDICT_NAMES: &[&str] = &["old_verdict", "result", "status", "结果", "状态"];

/// The columns. A bare `time` or `memory` is not among the aliases, because its unit is unknown.
pub const COLUMNS: &[Column] = &[
    Column::required(
        "external_id",
        &["submission_id", "solution_id", "run_id", "id", "提交编号", "提交ID", "idempotency_key", "key"],
    ),
    Column::required("user_id", &["uid", "user", "team_id", "用户ID", "用户"]),
    Column::required("problem_id", &["pid", "problem", "题目ID", "题号", "题目"]),
    Column::required("verdict", VERDICT_NAMES.split_at(1).1),
    Column::required(
        "submitted_at",
        &["submit_time", "submission_time", "submitted", "created_at", "提交时间", "create_time"],
    ),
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
    // An export may use these names for something else, so a bad value doesn't reject its row.
    Column::lenient("score", &["statistic_info.score", "得分", "分数"]),
    Column::lenient("max_score", &["full_score", "满分"]),
    Column::lenient("language", &["lang", "language_id", "语言"]),
    Column::lenient("source", &["source_code", "code", "源代码", "代码"]).untrimmed(),
];

/// How far two machines' clocks may differ.
const CLOCK_SKEW: TimeDelta = TimeDelta::minutes(1);

/// The submission in a row, or why it is refused. Its score and its program are added later: they need its problem.
pub(super) fn read(row: &Row, options: &ImportOptions) -> Result<OldSubmission, String> {
    if let Some(problem) = &row.problem {
        return Err(problem.clone());
    }
    let missing = COLUMNS.iter().filter(|column| column.required && row.get(column.name).is_none());
    let problems = missing.map(|column| format!("{} must have a value", column.name)).collect();
    let mut values = Values { row, options: &options.file, problems };
    let external_id = values.id("external_id");
    let default_key = external_id.as_deref().map(|id| options.key_prefix.clone().unwrap_or_default() + id);
    let submitted_at = values.time("submitted_at").unwrap_or_default();
    let submission = OldSubmission {
        key: values.key(default_key.as_deref()).unwrap_or_default(),
        external_id: external_id.unwrap_or_default(),
        user_id: values.id("user_id").unwrap_or_default(),
        problem_id: values.id("problem_id").unwrap_or_default(),
        contest_id: values.id("contest_id"),
        course_id: values.id("course_id"),
        verdict: values.verdict(),
        score: None,
        submitted_at,
        judged_at: values.judged_at(submitted_at).unwrap_or(submitted_at),
        time_max_ms: values.milliseconds("time_ms"),
        time_total_ms: values.milliseconds("time_total_ms"),
        memory_max_bytes: values.memory_bytes(),
        request: values.request(options.drop_invalid_requests),
        program: None,
        names: ["user_name", "problem_name", "contest_name"].map(|column| row.get(column).map(display_name::repaired)),
    };
    values.checked(submission)
}

/// Each method returns `None` for a value that is missing or that it has reported.
pub(super) struct Values<'a> {
    row: &'a Row,
    options: &'a TableOptions,
    problems: Vec<String>,
}

impl<'a> Values<'a> {
    pub(super) fn of(row: &'a Row, options: &'a TableOptions) -> Self {
        Values { row, options, problems: Vec::new() }
    }

    /// What was read, unless a value was reported.
    pub(super) fn checked<T>(self, read: T) -> Result<T, String> {
        if self.problems.is_empty() { Ok(read) } else { Err(self.problems.join(". ")) }
    }

    pub(super) fn report<T>(&mut self, problem: String) -> Option<T> {
        self.problems.push(problem);
        None
    }

    pub(super) fn id(&mut self, column: &str) -> Option<String> {
        let id = self.row.id(column).unwrap_or_else(|problem| self.report(problem))?;
        match id_problem(id) {
            Some(rule) => self.report(format!("{column} {} {rule}", quoted(id))),
            None => Some(id.to_owned()),
        }
    }

    pub(super) fn key(&mut self, default: Option<&str>) -> Option<String> {
        let key = self.row.id("idempotency_key").unwrap_or_else(|problem| self.report(problem)).or(default)?;
        match key_problem(key) {
            Some(rule) => self.report(format!("idempotency_key {} (by default the external_id) {rule}", quoted(key))),
            None => Some(key.to_owned()),
        }
    }

    pub(super) fn status(&mut self) -> Option<Status> {
        let status = self.options.status(self.row.get("verdict")?);
        status.map_or_else(|problem| self.report(format!("verdict {problem}")), Some)
    }

    fn verdict(&mut self) -> Option<Verdict> {
        match self.status()? {
            Status::Verdict(verdict) => Some(verdict),
            Status::PartiallyAccepted => Some(Verdict::WrongAnswer),
            Status::SystemError | Status::Cancelled => None,
            Status::Open => self.report("it has no verdict yet; export it again later, or submit it live".to_owned()),
        }
    }

    fn time(&mut self, column: &str) -> Option<DateTime<Utc>> {
        match self.options.time(self.row.get(column)?) {
            Ok(at) if at <= judge_relay_base::clock::now() + CLOCK_SKEW => Some(at),
            Ok(at) => self.report(format!("{column} {at} is in the future; check --time-zone and --date-order")),
            Err(problem) => self.report(format!("{column} {problem}")),
        }
    }

    pub(super) fn judged_at(&mut self, submitted_at: DateTime<Utc>) -> Option<DateTime<Utc>> {
        // MySQL's zero date means that there is none.
        self.row.get("judged_at").filter(|text| !text.starts_with("0000-00-00"))?;
        let at = self.time("judged_at")?;
        if at < submitted_at - CLOCK_SKEW {
            return self.report(format!("judged_at {at} is before submitted_at; correct it or leave it empty"));
        }
        Some(at.max(submitted_at))
    }

    pub(super) fn milliseconds(&mut self, column: &str) -> Option<i64> {
        self.number(column, &["ms"], 1)
    }

    pub(super) fn memory_bytes(&mut self) -> Option<i64> {
        (self.number("memory_bytes", &["bytes", "b"], 1))
            .or_else(|| self.number("memory_kib", &["kib", "kb", "k"], 1 << 10))
            .or_else(|| self.number("memory_mib", &["mib", "mb", "m"], 1 << 20))
    }

    fn number(&mut self, column: &str, units: &[&str], factor: u32) -> Option<i64> {
        let number = self.row.number(column, units).unwrap_or_else(|problem| self.report(problem))?;
        Some((number * f64::from(factor)).round() as i64)
    }

    fn request(&mut self, drops_invalid: bool) -> Option<JudgeRequest> {
        let text = self.row.get("request")?;
        // No real program has `\n` without any quote or line break.
        if text.contains("\\\\n") && !text.replace("\\\\", "").contains(['\\', '\'', '`']) {
            return self.report("request has doubled backslashes; export it with mysql --raw or psql -At".to_owned());
        }
        match JudgeRequest::parse(text.as_bytes()) {
            Ok(request) => Some(request),
            Err(_) if drops_invalid => None,
            Err(problems) => {
                let first = problems.iter().take(3).map(ToString::to_string).collect::<Vec<_>>().join("; ");
                self.report(format!("request {first}; --drop-invalid-requests imports the row without it"))
            }
        }
    }
}
