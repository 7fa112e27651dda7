//! Everything that differs between two versions of a problem. It names cases and sizes, but tells nothing of their content.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::graders::Folder;
use super::{AfterInteractor, Definition, Details, Judging, JuryProgram, Limits, NamedFiles, Program};
use crate::named_enum;

named_enum! {
    /// The part of a problem that changed. If the files have been deleted, `test_data` is used instead of `input` and
    /// `answer`.
    #[derive(PartialOrd, Ord, ToSchema)]
    #[schema(as = ProblemChangeSubject)]
    pub enum Subject {
        Name = "name",
        TimeLimit = "time_limit_ms",
        TimeLimitGuessed = "time_limit_guessed",
        TimeRule = "time_rule",
        TimeFactor = "time_factor",
        MemoryLimit = "memory_limit_mib",
        OutputLimit = "output_limit_mib",
        Policy = "policy",
        Comparison = "comparison",
        Checker = "checker",
        Interactor = "interactor",
        InteractorFile = "interactor_file",
        Manager = "manager",
        Passes = "passes",
        CaseArguments = "case_arguments",
        Grader = "grader",
        InputFile = "input_file",
        OutputFile = "output_file",
        OnlineJudge = "online_judge",
        Eval = "eval",
        Languages = "languages",
        IncludedFile = "included_file",
        SubmissionName = "submission_name",
        Driver = "driver",
        IncludeInRuns = "include_in_runs",
        FullFeedback = "full_feedback",
        CheckerPoints = "checker_points",
        ScoreMode = "score_mode",
        Open = "open",
        GroupPoints = "group_points",
        GroupRule = "group_rule",
        GroupCases = "group_cases",
        GroupRequires = "group_requires",
        GroupOrder = "group_order",
        CaseOrder = "case_order",
        TestData = "test_data",
        Case = "case",
        Input = "input",
        Answer = "answer",
        Sample = "sample",
        IcpcFormat = "icpc_format",
        Solution = "solution",
        SkippedSolution = "skipped_solution",
    }
}

named_enum! {
    /// What happened to a part of a problem.
    #[derive(ToSchema)]
    #[schema(as = ProblemChangeKind)]
    pub enum Kind {
        Added = "added",
        Removed = "removed",
        Changed = "changed",
    }
}

/// One difference between two versions of a problem.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = ProblemChange)]
pub struct Change {
    pub subject: Subject,
    /// The name of the case, group, language, file or solution that changed.
    pub name: Option<String>,
    pub kind: Kind,
    /// A human-readable summary of the old value. A file or list can change and still have the same summary.
    pub before: Option<String>,
    /// A summary of the new value.
    pub after: Option<String>,
}

impl fmt::Display for Change {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.kind, self.subject)?;
        if let Some(name) = &self.name {
            write!(f, " {name}")?;
        }
        match (&self.before, &self.after) {
            (Some(before), Some(after)) => write!(f, ": {before} → {after}"),
            (Some(value), None) | (None, Some(value)) => write!(f, ": {value}"),
            (None, None) => Ok(()),
        }
    }
}

/// What the directory of the flat zip says of one file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FileSummary {
    pub bytes: u64,
    pub crc32: u32,
}

/// One of the two versions.
#[derive(Clone, Copy, Debug)]
pub struct Side<'a> {
    pub definition: &'a Definition,
    pub details: &'a Details,
    /// The input and the answer of each case, unless the files were deleted.
    pub files: Option<&'a [[FileSummary; 2]]>,
}

/// The changes from `old` to `new`, in the order of [`Subject`].
pub fn between(old: Side<'_>, new: Side<'_>) -> Vec<Change> {
    let old_facts = Facts::of(old, new).0;
    let new_facts = Facts::of(new, old).0;
    let keys: BTreeSet<_> = old_facts.keys().chain(new_facts.keys()).collect();
    let mut changes = Vec::new();
    for key @ (subject, name) in keys {
        let before = old_facts.get(key);
        let after = new_facts.get(key);
        let kind = match (before, after) {
            _ if before == after => continue,
            (None, _) => Kind::Added,
            (_, None) => Kind::Removed,
            _ => Kind::Changed,
        };
        let summary = |fact: Option<&Fact>| fact.map(|fact| fact.summary.clone()).filter(|text| !text.is_empty());
        let name = name.clone();
        changes.push(Change { subject: *subject, name, kind, before: summary(before), after: summary(after) });
    }
    changes
}

#[derive(PartialEq)]
struct Fact {
    summary: String,
    /// What is compared beyond the summary. It is never shown: a short answer could be guessed from its checksum.
    content: String,
}

/// All that a version says, by subject and name.
#[derive(Default)]
struct Facts(BTreeMap<(Subject, Option<String>), Fact>);

impl Facts {
    fn of(side: Side<'_>, other: Side<'_>) -> Facts {
        // Every field is named, so that a new one cannot be forgotten.
        let Definition {
            limits: Limits { time_ms, memory_mib, output_mib },
            time_percent,
            policy,
            judging,
            after_interactor,
            named_files: NamedFiles { input, output, are_required },
            solutions,
            skipped_solutions,
            checker_points,
            languages,
            defines_eval,
            passes,
            case_arguments,
            folders: _,
            included: _,
            cases: _,
            data: _,
            groups: _,
        } = side.definition;
        let Details {
            name,
            is_open,
            online_judge,
            is_time_limit_guessed,
            time_rule,
            include_in_runs,
            has_full_feedback,
            is_icpc_2025,
            score_mode,
            jury_files: _,
            samples: _,
            shown_answers: _,
            stated: _,
            options: _,
        } = side.details;
        let mut facts = Facts::default();
        facts.value(Subject::TimeLimit, time_ms);
        facts.value(Subject::TimeLimitGuessed, is_time_limit_guessed);
        facts.value(Subject::MemoryLimit, memory_mib);
        facts.value(Subject::OutputLimit, output_mib);
        facts.value(Subject::Policy, policy);
        facts.value(Subject::ScoreMode, score_mode);
        facts.value(Subject::Open, is_open);
        facts.value(Subject::OnlineJudge, online_judge);
        facts.value(Subject::Eval, defines_eval);
        facts.value(Subject::IncludeInRuns, include_in_runs);
        facts.value(Subject::FullFeedback, has_full_feedback);
        if let Some(expected) = checker_points {
            facts.value(Subject::CheckerPoints, expected);
        }
        if let Some(passes) = passes {
            facts.value(Subject::Passes, passes);
        }
        for (index, arguments) in case_arguments {
            let case = side.definition.cases.get(*index).map(String::as_str);
            facts.add(Subject::CaseArguments, case, arguments.join(" "), ());
        }
        if !languages.is_empty() {
            facts.value(Subject::Languages, Vec::from_iter(languages.clone()).join(", "));
        }
        if let Some(name) = name {
            facts.value(Subject::Name, name);
        }
        for (subject, file) in [(Subject::InputFile, input), (Subject::OutputFile, output)] {
            if let Some(file) = file {
                facts.add(subject, None, file, are_required);
            }
        }
        if let Some(rule) = time_rule {
            facts.value(Subject::TimeRule, format!("{} %, {} ms", rule.percent, rule.resolution_ms));
        }
        if *is_icpc_2025 {
            facts.value(Subject::IcpcFormat, "2025-09");
        }
        for (language, percent) in time_percent {
            facts.add(Subject::TimeFactor, Some(language), f64::from(*percent) / 100.0, ());
        }
        for solution in solutions {
            facts.add(Subject::Solution, Some(&solution.path), program_summary(&solution.program), solution);
        }
        for skipped in skipped_solutions {
            facts.add(Subject::SkippedSolution, Some(&skipped.path), "", &skipped.reason);
        }
        facts.judging(judging, after_interactor.as_ref());
        facts.groups(side.definition, other.definition);
        facts.graders(side.definition);
        facts.included(side.definition);
        facts.cases(side, other);
        facts
    }

    fn add(&mut self, subject: Subject, name: Option<&str>, summary: impl ToString, content: impl fmt::Debug) {
        self.0.insert(
            (subject, name.map(str::to_owned)),
            Fact { summary: summary.to_string(), content: format!("{content:?}") },
        );
    }

    fn value(&mut self, subject: Subject, value: impl ToString) {
        self.add(subject, None, value, ());
    }

    fn judging(&mut self, judging: &Judging, after_interactor: Option<&AfterInteractor>) {
        match judging {
            Judging::HengComparison => self.value(Subject::Comparison, "heng"),
            Judging::CmsComparison => self.value(Subject::Comparison, "cms"),
            Judging::IcpcComparison { arguments } => {
                self.value(Subject::Comparison, format!("icpc {}", arguments.join(" ")).trim_end());
            }
            Judging::Checker(jury) => self.jury(Subject::Checker, jury),
            Judging::Interactor(jury) => self.jury(Subject::Interactor, jury),
            Judging::Manager { manager, processes } => {
                let summary = format!("{}, processes: {processes}", program_summary(&manager.program));
                self.add(Subject::Manager, None, summary, manager);
            }
        }
        match after_interactor {
            Some(AfterInteractor::Comparison) => self.value(Subject::InteractorFile, ""),
            Some(AfterInteractor::Checker(jury)) => self.jury(Subject::Checker, jury),
            None => {}
        }
    }

    fn jury(&mut self, subject: Subject, jury: &JuryProgram) {
        let details = if jury.whole_words { "(whole_words)".to_owned() } else { jury.arguments.join(" ") };
        let summary = format!("{}, {} {details}", program_summary(&jury.program), jury.convention);
        self.add(subject, None, summary.trim_end(), jury);
    }

    /// The problem's grader has no name, and the settings of each folder have the folder's.
    fn graders(&mut self, definition: &Definition) {
        if let Some(grader) = definition.grader() {
            self.add(Subject::Grader, None, program_summary(&grader.program), grader);
        }
        for folder in definition.folders.iter().flat_map(|folders| folders.data.with_subfolders()) {
            let Folder { name: _, children: _, stops_at_failure, is_custom, flags, accept_score, reject_score } =
                folder;
            let cases: Vec<&String> = folder.cases().filter_map(|case| definition.cases.get(case)).collect();
            let content = (stops_at_failure, is_custom, accept_score, reject_score, cases);
            self.add(Subject::Grader, Some(folder.group_name()), flags.join(" "), content);
        }
    }

    fn included(&mut self, definition: &Definition) {
        for (language, included) in &definition.included {
            for (path, hash) in &included.files {
                let content = (hash, included.compiled.contains(path));
                self.add(Subject::IncludedFile, Some(&format!("{language}/{path}")), "", content);
            }
            if let Some(name) = &included.submission {
                self.add(Subject::SubmissionName, Some(language), name, included.includes_submission);
            }
            if let Some(driver) = &included.driver {
                self.add(Subject::Driver, Some(language), driver, ());
            }
        }
    }

    /// A group that only one version has is one change, with its points.
    fn groups(&mut self, definition: &Definition, other: &Definition) {
        let others: BTreeSet<&String> = other.groups.iter().map(|group| &group.name).collect();
        let mut shared = Vec::new();
        for group in &definition.groups {
            let name = Some(group.name.as_str());
            self.add(Subject::GroupPoints, name, group.points, ());
            if !others.contains(&group.name) {
                continue;
            }
            shared.push(name);
            let cases: BTreeSet<&String> = group.cases.iter().filter_map(|case| definition.cases.get(*case)).collect();
            let required = group.requires.iter().filter_map(|index| definition.groups.get(*index));
            let required: Vec<&str> = required.map(|group| group.name.as_str()).collect();
            let rule = if group.is_pass_fail { "pass-fail" } else { group.rule.as_str() };
            self.add(Subject::GroupRule, name, rule, ());
            self.add(Subject::GroupCases, name, group.cases.len(), cases);
            if !required.is_empty() {
                self.add(Subject::GroupRequires, name, required.join(", "), ());
            }
        }
        self.add(Subject::GroupOrder, None, "", shared);
    }

    /// Cases are matched by name, so adding one in the middle changes no other.
    fn cases(&mut self, side: Side<'_>, other: Side<'_>) {
        let others: BTreeSet<&String> = other.definition.cases.iter().collect();
        let files = other.files.and(side.files);
        let mut shared = Vec::new();
        for (index, case) in side.definition.cases.iter().enumerate() {
            self.add(Subject::Case, Some(case), "", ());
            if side.details.samples.contains(&index) {
                self.add(Subject::Sample, Some(case), "", side.details.shown_answers.get(&index));
            }
            if !others.contains(case) {
                continue;
            }
            shared.push(case);
            if let Some([input, answer]) = files.and_then(|files| files.get(index)) {
                self.add(Subject::Input, Some(case), format!("{} B", input.bytes), input);
                self.add(Subject::Answer, Some(case), format!("{} B", answer.bytes), answer);
            }
        }
        self.add(Subject::CaseOrder, None, "", shared);
        if files.is_none() {
            self.add(Subject::TestData, None, "", side.definition.data.to_string());
        }
    }
}

/// The language, and the beginning of the source's hash.
fn program_summary(program: &Program) -> String {
    let hash = program.source.to_string();
    format!("{} {hash:.8}", program.language)
}
