//! The names, abbreviations and codes that online judges have for verdicts.

use judge_relay_protocol::Verdict;
use judge_relay_protocol::import::ForeignStatus as Status;

use super::{StatusCodes, TableOptions, folded, plain, quoted};

/// Folded names, separated by spaces. The misspelt ones are heng-controller's.
const NAMES: &[(Status, &str)] = &[
    (Status::Verdict(Verdict::Accepted), "accepted ac ok correct 正确 答案正确 通过"),
    (Status::Verdict(Verdict::WrongAnswer), "wronganswer wa 答案错误 解答错误"),
    (Status::Verdict(Verdict::PresentationError), "presentationerror pe 格式错误"),
    (
        Status::Verdict(Verdict::TimeLimitExceeded),
        "timelimitexceeded timelimitexceed timelimit tle 时间超限 运行超时 超时 超出时间限制",
    ),
    (
        Status::Verdict(Verdict::MemoryLimitExceeded),
        "memorylimitexceeded memorylimitexceed memorylimit mle 内存超限 超出内存限制",
    ),
    (
        Status::Verdict(Verdict::OutputLimitExceeded),
        "outputlimitexceeded outputlimitexceed outpulimitexceeded outputlimit ole 输出超限 超出输出限制",
    ),
    (Status::Verdict(Verdict::RuntimeError), "runtimeerror runerror re rte 运行错误 运行时错误"),
    (Status::Verdict(Verdict::CompileError), "compileerror compilationerror compilererror ce crle 编译错误"),
    (Status::Verdict(Verdict::CompileTimeLimitExceeded), "compiletimelimitexceeded 编译超时"),
    (Status::Verdict(Verdict::CompileMemoryLimitExceeded), "compilememorylimitexceeded compilememorylimitexceed"),
    (Status::Verdict(Verdict::CompileFileLimitExceeded), "compilefilelimitexceeded compilefilelimitexceed"),
    (Status::PartiallyAccepted, "partiallyaccepted partiallycorrect partialaccepted pac 部分正确 部分通过"),
    (Status::Open, "pending open waiting queued judging compiling running rejudging 等待 等待中 评测中 编译中"),
    (Status::SystemError, "systemerror se sandboxerror internalerror judgeerror 系统错误"),
    (Status::Cancelled, "cancelled canceled 已取消"),
];

/// Leverage's codes from 0. No judger result leads to its 13 (`SC`), so the user must say what that means.
const LEVERAGE: [&str; 13] =
    ["AC", "WA", "TLE", "MLE", "CE", "SE", "RE", "PE", "CRLE", "pending", "judging", "compiling", "OLE"];

/// The status that a name or an abbreviation stands for, such as `Wrong Answer` or `WA`.
pub fn status_named(text: &str) -> Result<Status, String> {
    let name = folded(text);
    let found = NAMES.iter().find(|(_, names)| names.split(' ').any(|known| known == name));
    found.map(|(status, _)| *status).ok_or_else(|| {
        let verdicts = Verdict::ALL.map(Verdict::as_str).join(", ");
        format!("{} must be one of {verdicts}, partially_accepted, pending, system_error or cancelled", quoted(text))
    })
}

impl TableOptions {
    /// The status that a name or code stands for. Judges number their verdicts differently, so a number needs an option.
    pub fn status(&self, text: &str) -> Result<Status, String> {
        let code = plain(text.trim());
        let code = code.strip_suffix(".0").unwrap_or(&code);
        if let Some((_, status)) = self.status.iter().rfind(|(mapped, _)| plain(mapped) == code) {
            return Ok(*status);
        }
        let built_in = self.status_codes.and_then(|StatusCodes::Leverage| LEVERAGE.get(code.parse::<usize>().ok()?));
        status_named(built_in.copied().unwrap_or(code)).map_err(|_| {
            format!("{} is not a known verdict; map it with --status CODE=VERDICT or --status-codes", quoted(text))
        })
    }
}
