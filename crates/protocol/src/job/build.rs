//! Builds the job for one attempt from a problem's version and a submission in the short form.

use std::collections::BTreeMap;

use uuid::Uuid;

use super::{Callbacks, Case, Check, Defaults, Explain, File, Job, JuryProgram, Limits, Origin, Program};
use crate::problem::request::{COMPILE_MS, JURY_MS, MIB};
use crate::problem::stored::StoredRequest;
use crate::problem::{self, AfterInteractor, Definition, Details, FileHash, Judging, case_files};

const COMPILER_LIMITS: Limits = Limits { cpu_ms: COMPILE_MS as u64, memory_bytes: 2048 * MIB, output_bytes: 128 * MIB };
const COMPILER_MESSAGE_BYTES: usize = 10 << 10;

/// The parts of a job that belong to its attempt.
pub struct Envelope {
    pub id: Uuid,
    pub origin: Origin,
    pub callbacks: Callbacks,
}

/// `url` gives the address of a file of the problem.
pub fn build(
    envelope: Envelope,
    definition: &Definition,
    details: &Details,
    submission: &StoredRequest,
    url: impl Fn(FileHash) -> String,
) -> Job {
    let file = |hash: FileHash| File::Uploaded { url: url(hash), sha256: hash.to_string() };
    let jury = |jury: &problem::JuryProgram, cpu_ms| jury_program(jury, file(jury.program.source), cpu_ms);
    let time_ms = definition.time_ms(&submission.language);
    let interactor = match &definition.judging {
        Judging::Interactor(interactor) => Some(jury(interactor, time_ms + JURY_MS)),
        _ => None,
    };
    let check = match &definition.judging {
        Judging::HengComparison => Check::HengComparison,
        Judging::CmsComparison => Check::CmsComparison,
        Judging::IcpcComparison { arguments } => Check::IcpcComparison { arguments: arguments.clone() },
        Judging::Checker(checker) => Check::Checker(jury(checker, JURY_MS)),
        Judging::Interactor(_) => match &definition.after_interactor {
            None => Check::None,
            Some(AfterInteractor::Comparison) => Check::IcpcComparison { arguments: vec!["case_sensitive".to_owned()] },
            Some(AfterInteractor::Checker(checker)) => Check::Checker(jury(checker, JURY_MS)),
        },
    };
    let case = |(index, name): (usize, &String)| {
        let (input, answer) = case_files(index);
        let is_sample = details.samples.contains(&index);
        Case { name: name.clone(), input, answer: Some(answer), is_sample, is_public: details.is_public(index) }
    };
    let included = definition.included_for(&submission.language);
    let program = Program {
        included: included.map(|included| Box::new(included.map(|_, hash| file(*hash)))),
        defines_eval: definition.defines_eval,
        ..submitted_program(submission, problem::Limits { time_ms, ..definition.limits }, details.online_judge)
    };
    Job {
        id: envelope.id,
        origin: envelope.origin,
        callbacks: envelope.callbacks,
        program,
        named_files: definition.named_files.clone(),
        interactor,
        check,
        data: Some(file(definition.data)),
        files: BTreeMap::new(),
        cases: definition.cases.iter().enumerate().map(case).collect(),
        policy: definition.policy,
        groups: definition.groups.clone(),
        checker_points: definition.checker_points,
        explain: Explain::Failures,
    }
}

/// The user's program of a job.
pub fn submitted_program(submission: &StoredRequest, limits: problem::Limits, online_judge: bool) -> Program {
    Program {
        language: submission.language.clone(),
        options: submission.options.clone(),
        defaults: Defaults::Contest { online_judge },
        source: File::Text(submission.source.clone()),
        further_files: submission.further_files.clone().map(Box::new),
        included: None,
        defines_eval: false,
        limits: Limits {
            cpu_ms: limits.time_ms.into(),
            memory_bytes: u64::from(limits.memory_mib) * MIB,
            output_bytes: u64::from(limits.output_mib) * MIB,
        },
        compiler_limits: COMPILER_LIMITS,
        message_bytes: COMPILER_MESSAGE_BYTES,
    }
}

fn jury_program(jury: &problem::JuryProgram, source: File, cpu_ms: u32) -> JuryProgram {
    let program = Program {
        language: jury.program.language.clone(),
        options: jury.program.options.clone(),
        defaults: Defaults::Contest { online_judge: false },
        source,
        further_files: None,
        included: None,
        defines_eval: false,
        limits: Limits { cpu_ms: cpu_ms.into(), memory_bytes: 2048 * MIB, output_bytes: 64 * MIB },
        compiler_limits: COMPILER_LIMITS,
        message_bytes: COMPILER_MESSAGE_BYTES,
    };
    JuryProgram { convention: jury.convention, program, arguments: jury.arguments.clone() }
}
