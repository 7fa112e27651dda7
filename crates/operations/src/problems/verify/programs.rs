//! A problem's own programs: which ones a trial covers, and which of its findings are faults.
//!
//! A fault would leave submissions without a verdict. A checker may reject the jury's answer or crash on it, because
//! some answers only contain the optimal value, and an empty output may be right. So those only cause warnings.

use std::collections::BTreeSet;

use judge_relay_judging::job::result::ProblemProgram;
use judge_relay_judging::problem::{Definition, FileHash, Included};
use judge_relay_store::problems::Version;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::checker;
use super::plan::{Entry, Plan, Stage};

/// One of the problem's own programs that doesn't compile or has a syntax error.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct CompileFailure {
    pub program: ProblemProgram,
    /// The compiler's message, with the author's file names and line numbers.
    pub message: String,
}

impl std::fmt::Display for CompileFailure {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let CompileFailure { program, message } = self;
        write!(f, "the {program} does not compile; correct this error:\n{}", message.trim_end())
    }
}

/// The languages that have a driver, or other sources that are compiled with each submission.
pub fn with_driver(definition: &Definition) -> impl Iterator<Item = (&String, &Included<FileHash>)> {
    let has_sources = |files: &Included<FileHash>| files.driver.is_some() || !files.compiled.is_empty();
    definition.included.iter().filter(move |(language, files)| has_sources(files) && definition.takes(language))
}

pub fn has_programs(definition: &Definition) -> bool {
    definition.jury_programs().next().is_some() || with_driver(definition).next().is_some()
}

/// Whether both have the same programs, and call them in the same way.
pub fn have_same_programs(one: &Definition, other: &Definition) -> bool {
    // The arguments are stored by the index of their case, which a new case can change.
    let arguments = |definition: &Definition| BTreeSet::from_iter(definition.case_arguments.values().cloned());
    one.jury_programs().eq(other.jury_programs())
        && with_driver(one).eq(with_driver(other))
        && arguments(one) == arguments(other)
        && one.checker_points == other.checker_points
        && one.passes == other.passes
        && one.defines_eval == other.defines_eval
}

/// Each failure is listed once, however many trials it has ended.
pub fn compile_failures(version: &Version, plan: &Plan) -> Vec<CompileFailure> {
    let mut failures = Vec::new();
    for failure in plan.entries.iter().filter_map(|entry| checker::compile_failure(version, entry)) {
        if !failures.contains(&failure) {
            failures.push(failure);
        }
    }
    failures
}

/// The cause of each fault, and its fix.
pub fn faults(version: &Version, plan: &Plan) -> Vec<String> {
    let compile_failures = compile_failures(version, plan);
    if compile_failures.is_empty() {
        plan.entries.iter().find_map(checker::fault).into_iter().collect()
    } else {
        compile_failures.iter().map(CompileFailure::to_string).collect()
    }
}

/// Whether every program has had its trial, and none has a fault.
pub fn have_passed(version: &Version, plan: &Plan) -> bool {
    let definition = &version.definition;
    let has_verdict = |entry: &&Entry| entry.ending.as_ref().is_some_and(|ending| ending.trial.verdict.is_some());
    let judged = |stage| plan.in_stage(stage).filter(has_verdict).count();
    // A checker that has judged an output has also been compiled.
    let compiled = judged(Stage::Compile).max(judged(Stage::EmptyOutput));
    let is_checker_judged = judged(Stage::EmptyOutput) == usize::from(checker::of_one_output(definition).is_some());
    compiled == definition.jury_programs().count()
        && is_checker_judged
        && judged(Stage::Driver) == with_driver(definition).count()
        && faults(version, plan).is_empty()
}
