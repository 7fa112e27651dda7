//! Builds the job for one attempt from a problem's version and a submission in the short form.

use std::collections::BTreeMap;

use uuid::Uuid;

use super::{
    Callbacks, Case, Check, Defaults, Explain, File, Job, JuryProgram, Limits, Manager, Origin, Program, SHOWN_PREFIX,
};
use crate::languages::canonical_language;
use crate::problem::further_files::is_compiled;
use crate::problem::stored::StoredRequest;
use crate::problem::{
    self, AfterInteractor, COMPILE_MS, Definition, Details, FileHash, FurtherFiles, JURY_MS, Judging, MIB, case_files,
};
use crate::site_languages::SiteLanguages;

const COMPILER_LIMITS: Limits = Limits { cpu_ms: COMPILE_MS as u64, memory_bytes: 2048 * MIB, output_bytes: 128 * MIB };
/// A source of C++ needs about this long for its headers alone, however short it is.
const COMPILE_MS_PER_FURTHER_SOURCE: u64 = 3_000;
/// The judger's updates renew a job's deadline meanwhile.
pub const COMPILE_MS_MAX: u64 = 90_000;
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
    site: &SiteLanguages,
    url: impl Fn(FileHash) -> String,
) -> Job {
    let file = |hash: FileHash| File::Uploaded { url: url(hash), sha256: hash.to_string() };
    let jury = |jury: &problem::JuryProgram, cpu_ms| jury_program(jury, file(jury.program.source), cpu_ms);
    let time_ms = site.time_ms(definition, &submission.language);
    let mut interactor = None;
    let mut manager = None;
    let check = match &definition.judging {
        Judging::HengComparison => Check::HengComparison,
        Judging::CmsComparison => Check::CmsComparison,
        Judging::IcpcComparison { arguments } => Check::IcpcComparison { arguments: arguments.clone() },
        Judging::Checker(checker) => Check::Checker(jury(checker, JURY_MS)),
        Judging::Interactor(program) => {
            interactor = Some(jury(program, time_ms + JURY_MS));
            match &definition.after_interactor {
                None => Check::None,
                Some(AfterInteractor::Comparison) => {
                    Check::IcpcComparison { arguments: vec!["case_sensitive".to_owned()] }
                }
                Some(AfterInteractor::Checker(checker)) => Check::Checker(jury(checker, JURY_MS)),
            }
        }
        Judging::Manager { manager: program, processes } => {
            manager = Some(Box::new(Manager { program: jury(program, time_ms + JURY_MS), processes: *processes }));
            Check::None
        }
    };
    let case = |(index, name): (usize, &String)| {
        let (input, answer) = case_files(index);
        let is_sample = details.samples.contains(&index);
        let arguments = definition.case_arguments.get(&index).cloned().unwrap_or_default();
        Case {
            name: name.clone(),
            input,
            answer: Some(answer),
            is_sample,
            is_public: details.is_public(index),
            arguments,
        }
    };
    let included = site.included(definition, &submission.language);
    let program = Program {
        included: included.map(|included| Box::new(included.map(|_, hash| file(*hash)))),
        defines_eval: definition.defines_eval,
        ..submitted_program(submission, problem::Limits { time_ms, ..definition.limits }, details.online_judge)
    };
    let grader = definition.grader().map(|grader| jury(grader, JURY_MS));
    Job {
        id: envelope.id,
        origin: envelope.origin,
        callbacks: envelope.callbacks,
        program,
        named_files: definition.named_files.clone(),
        interactor,
        manager,
        passes: definition.passes,
        check,
        data: Some(file(definition.data)),
        files: shown_files(definition, details),
        cases: definition.cases.iter().enumerate().map(case).collect(),
        policy: definition.policy,
        groups: definition.groups.clone(),
        checker_points: definition.checker_points,
        folders: definition.folders.as_ref().map(|folders| Box::new(folders.with_grader(grader))),
        explain: Explain::Failures,
    }
}

/// See [`Job::shown_text`].
fn shown_files(definition: &Definition, details: &Details) -> BTreeMap<String, File> {
    let mut files = BTreeMap::new();
    for index in (0..definition.cases.len()).filter(|index| details.is_public(*index)) {
        for (name, text) in <[String; 2]>::from(case_files(index)).iter().zip(details.shown_texts(definition, index)) {
            files.extend(text.map(|text| (format!("{SHOWN_PREFIX}{name}"), File::Text(text.to_owned()))));
        }
    }
    files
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
        compiler_limits: compiler_limits(&submission.language, submission.further_files.as_ref()),
        message_bytes: COMPILER_MESSAGE_BYTES,
    }
}

fn compiler_limits(language: &str, further_files: Option<&FurtherFiles>) -> Limits {
    let paths = further_files.iter().flat_map(|files| files.texts.keys());
    let sources = paths.filter(|path| is_compiled(&canonical_language(language), path)).count() as u64;
    let cpu_ms = COMPILER_LIMITS.cpu_ms + sources * COMPILE_MS_PER_FURTHER_SOURCE;
    Limits { cpu_ms: cpu_ms.min(COMPILE_MS_MAX), ..COMPILER_LIMITS }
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
    JuryProgram {
        convention: jury.convention,
        program,
        arguments: jury.arguments.clone(),
        whole_words: jury.whole_words,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_compilers_time_grows_with_the_sources() {
        for (count, extension, seconds) in [(0, "cpp", 30), (1, "cpp", 33), (20, "cc", 90), (21, "c", 90), (9, "h", 30)]
        {
            let texts = (0..count).map(|number| (format!("{number}.{extension}"), String::new())).collect();
            assert_eq!(compiler_limits("C++", FurtherFiles::new(None, texts).as_ref()).cpu_ms, seconds * 1000);
        }
    }
}
