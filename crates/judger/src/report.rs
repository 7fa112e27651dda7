//! The result of a job, as heng-controller sends it.

use std::collections::BTreeMap;

use serde::Serialize;

use crate::job::Job;

/// The messages of all cases together, so that a result stays far below the 10 MiB that the service takes.
const MESSAGES_BYTES_MAX: usize = 1 << 20;

/// The result of a case. The names are those on the wire, misspellings included.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum Kind {
    Accepted,
    WrongAnswer,
    PresentationError,
    TimeLimitExceeded,
    MemoryLimitExceeded,
    OutpuLimitExceeded,
    RuntimeError,
    CompileError,
    CompileTimeLimitExceeded,
    CompileMemoryLimitExceed,
    CompileFileLimitExceed,
    /// The judger failed. The other `System` kinds mean that the checker or interactor did.
    SystemError,
    SystemTimeLimitExceed,
    SystemMemoryLimitExceed,
    SystemOutpuLimitExceeded,
    SystemRuntimeError,
    SystemCompileError,
    Unjudged,
}

#[derive(Default, Serialize)]
pub struct JobReport {
    pub cases: Vec<CaseReport>,
    /// By the role of the program.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub extra: BTreeMap<&'static str, CompilerReport>,
}

#[derive(Clone, Serialize)]
pub struct CaseReport {
    pub kind: Kind,
    /// CPU time of the user's program in milliseconds.
    pub time: u64,
    /// Its peak memory in bytes.
    pub memory: u64,
    #[serde(rename = "extraMessage", skip_serializing_if = "String::is_empty")]
    pub message: String,
}

#[derive(Clone, Serialize)]
pub struct CompilerReport {
    #[serde(rename = "compileTime")]
    pub time: u64,
    #[serde(rename = "compileMessage")]
    pub message: String,
}

impl JobReport {
    /// Every case is a `SystemError` with this message.
    pub fn system_error(job: &Job, message: &str) -> JobReport {
        let mut report = JobReport::default();
        for _ in 0..job.test.cases.len().max(1) {
            report.add(job, CaseReport { kind: Kind::SystemError, time: 0, memory: 0, message: message.to_owned() });
        }
        report
    }

    pub fn add(&mut self, job: &Job, case: CaseReport) {
        let message = cut(&case.message, MESSAGES_BYTES_MAX / job.test.cases.len().max(1)).to_owned();
        self.cases.push(CaseReport { message, ..case });
    }

    /// Gives this kind to the cases that were not run.
    pub fn filled(mut self, job: &Job, kind: Kind) -> JobReport {
        self.cases.resize(job.test.cases.len(), CaseReport { kind, time: 0, memory: 0, message: String::new() });
        self
    }

    /// The kind of the first case that is not accepted.
    pub fn kind(&self) -> Kind {
        self.cases.iter().map(|case| case.kind).find(|kind| *kind != Kind::Accepted).unwrap_or(Kind::Accepted)
    }
}

/// At most the first `bytes` of a text.
pub fn cut(text: &str, bytes: usize) -> &str {
    &text[..text.floor_char_boundary(bytes)]
}
