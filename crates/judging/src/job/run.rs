//! What is stored for a run, and the job that is built from it.
//!
//! The text is neither form of a submission. A replica that knows no runs sends it as heng's request, which every judge
//! refuses, so it never judges secret cases instead.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::result::EXPLANATIONS_MAX;
use super::{Case, Check, Envelope, Explain, File, Job, Program, build, submitted_program};
use crate::problem::stored::{LanguageOptions, StoredRequest};
use crate::problem::{COMPILE_MS, Definition, Details, FileHash, FurtherFiles, Limits, NamedFiles, Policy, case_files};
use crate::site_languages::SiteLanguages;

/// The most cases of a run. Each gets an explanation.
pub const CASES_MAX: usize = EXPLANATIONS_MAX;

#[derive(Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct StoredRun {
    pub language: String,
    pub options: LanguageOptions,
    pub source: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub further_files: Option<FurtherFiles>,
    pub limits: Limits,
    /// Empty: the samples of the problem.
    pub inputs: Vec<OwnInput>,
    pub problem: Option<RunProblem>,
}

#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct OwnInput {
    pub input: String,
    pub expected_output: Option<String>,
}

/// A copy of a problem's version. Its files outlast the run, because a replaced version is kept for a day.
#[derive(Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RunProblem {
    pub version: Uuid,
    pub definition: Definition,
    /// Its samples are the public cases that the run has chosen.
    pub details: Details,
}

impl StoredRun {
    /// The compiler's time limit, for the deadline.
    pub const COMPILE_MS: u32 = COMPILE_MS;

    /// The time that the deadline must allow for one case.
    pub fn case_ms(&self) -> u32 {
        self.problem.as_ref().map_or(self.limits.time_ms, |problem| problem.definition.case_ms(self.limits.time_ms))
    }

    pub fn case_count(&self) -> usize {
        match &self.problem {
            Some(problem) if self.inputs.is_empty() => problem.details.samples.len().min(CASES_MAX),
            _ => self.inputs.len(),
        }
    }

    /// `url` gives the address of a file of a problem's version.
    pub fn into_job(self, envelope: Envelope, site: &SiteLanguages, url: impl Fn(Uuid, FileHash) -> String) -> Job {
        let StoredRun { language, options, source, further_files, limits, inputs, problem } = self;
        let request = StoredRequest { version: Uuid::nil(), language, options, source, further_files };
        let mut job = match problem {
            Some(RunProblem { version, definition, details }) => {
                let whole = build(envelope, &definition, &details, &request, site, |hash| url(version, hash));
                Job {
                    program: Program { limits: submitted_program(&request, limits, true).limits, ..whole.program },
                    cases: whole.cases.into_iter().filter(|case| case.is_sample).take(CASES_MAX).collect(),
                    policy: Policy::All,
                    groups: Vec::new(),
                    folders: None,
                    explain: Explain::Every,
                    ..whole
                }
            }
            None => Job {
                id: envelope.id,
                origin: envelope.origin,
                callbacks: envelope.callbacks,
                program: submitted_program(&request, limits, true),
                named_files: NamedFiles::default(),
                interactor: None,
                manager: None,
                passes: None,
                folders: None,
                check: Check::HengComparison,
                checker_points: None,
                data: None,
                files: BTreeMap::new(),
                cases: Vec::new(),
                policy: Policy::All,
                groups: Vec::new(),
                explain: Explain::Every,
            },
        };
        if !inputs.is_empty() {
            replace_cases(&mut job, inputs);
        }
        job
    }
}

/// Checkers, interactors and managers trust their input, so they never get a user's own.
fn replace_cases(job: &mut Job, inputs: Vec<OwnInput>) {
    if job.interactor.take().is_some() || job.manager.take().is_some() || matches!(job.check, Check::Checker(_)) {
        job.check = Check::HengComparison;
    }
    job.passes = None;
    job.data = None;
    job.files.clear();
    job.cases.clear();
    for (index, own) in inputs.into_iter().enumerate() {
        let (input, answer) = case_files(index);
        let answer = own.expected_output.is_some().then_some(answer);
        job.files.insert(input.clone(), File::Text(own.input));
        job.files.extend(answer.clone().zip(own.expected_output.map(File::Text)));
        job.cases.push(Case {
            name: (index + 1).to_string(),
            input,
            answer,
            is_sample: true,
            is_public: true,
            arguments: Vec::new(),
        });
    }
}
