//! A wrong problem gives every student a reliable wrong verdict. The problem's own solutions can show that. For the
//! parts that they don't cover, only the class as a whole can.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use judge_relay_judging::Verdict;
use judge_relay_judging::problem::Label;

use super::evidence::{Evidence, Scope, Solution};
use super::warning::{NamedCase, UsualCause, Warning};
use crate::projects::driver_errors::ErrorSite;
use crate::projects::graded::{CaseResult, Caveat, Graded, Withheld};

/// This many hand-ins that earn nothing are no coincidence.
const ZEROS_MIN: usize = 3;
/// This many hand-ins that fail one case are no coincidence.
const FAILURES_MIN: usize = 10;
const FAILED_MODELS_NAMED: usize = 3;

/// Whether the result tells something about the problem's current version.
pub(super) fn is_current(one: &Graded) -> bool {
    let counts = one.verdict.is_some() && !one.is_excluded && !one.is_verdict_kept;
    counts && matches!(one.withheld, None | Some(Withheld::UnprovenZero))
}

/// Marks the results that the warnings concern. Unless `writes_zeros`, it withholds zeros that may be the problem's.
pub fn review(graded: &mut [Graded], evidence: &Evidence, writes_zeros: bool) -> Vec<Warning> {
    let class = Vec::from_iter(graded.iter().filter(|one| is_current(one)));
    let mut review = Review { evidence, class: &class, findings: Findings::default() };
    review.check_solutions();
    let mut drivers = evidence.drivers_of(class.iter().copied());
    drivers.retain(|driver| !evidence.is_proven(Scope::Driver(driver)));
    for driver in &drivers {
        review.check_driver_breaks_hand_ins(Scope::Driver(driver));
    }
    if !review.check_class_earns() {
        review.check_cases(Scope::Everyone);
        for driver in drivers {
            review.check_driver_earns(driver);
            review.check_cases(Scope::Driver(driver));
        }
    }
    let is_doubted = |one: &Graded| review.findings.doubted_zeros.contains(one.program.user.as_str());
    let caveats = Vec::from_iter(class.iter().map(|one| (review.caveat(one), is_doubted(one))));
    let mut warnings = review.findings.warnings;
    let mut withheld = 0;
    for (one, (caveat, is_doubted)) in graded.iter_mut().filter(|one| is_current(one)).zip(caveats) {
        one.caveat = caveat;
        if is_doubted && !writes_zeros {
            one.withheld = Some(Withheld::UnprovenZero);
            withheld += 1;
        }
    }
    warnings.extend((withheld > 0).then_some(Warning::ZerosWithheld(withheld)));
    warnings
}

struct Review<'a> {
    evidence: &'a Evidence,
    /// The current results.
    class: &'a [&'a Graded],
    findings: Findings<'a>,
}

#[derive(Default)]
struct Findings<'a> {
    warnings: Vec<Warning>,
    /// The numbers of the cases that may be wrong, each with the programs that this would affect.
    doubted_cases: BTreeSet<(Scope<'a>, usize)>,
    /// The users whose zero may be the problem's fault.
    doubted_zeros: BTreeSet<&'a str>,
    /// The drivers that may be causing the compile errors in the students' files.
    breaking_drivers: BTreeSet<Scope<'a>>,
    nobody_earns: bool,
}

impl<'a> Review<'a> {
    fn check_solutions(&mut self) {
        let evidence = self.evidence;
        let failed = Vec::from_iter(evidence.models(Scope::Everyone).filter(|model| self.is_alarming(model)));
        let failed_cases = failed.iter().flat_map(|model| model.failed_cases());
        self.findings.doubted_cases.extend(failed_cases.map(|number| (Scope::Everyone, number)));
        for model in failed.into_iter().take(FAILED_MODELS_NAMED).cloned() {
            let cases = self.named(model.failed_cases());
            let suspect_driver = self.suspect_driver(&model);
            self.findings.warnings.push(match model.verdict {
                _ if cases.is_empty() => Warning::ModelFails { model },
                Some(verdict) if is_wrong_output(verdict) => match suspect_driver {
                    Some(driver) => Warning::ModelIsWrongIn { language: driver.to_owned(), model, cases },
                    None => Warning::ModelIsWrong { model, cases },
                },
                _ => Warning::ModelIsAborted { model, cases },
            });
        }
        let paths_of = |holds: fn(&Solution) -> bool| {
            let paths = Vec::from_iter(evidence.solutions.iter().filter(|one| holds(one)).map(|one| one.path.clone()));
            Some(paths).filter(|paths| !paths.is_empty())
        };
        // How a wrong solution fails makes no difference to the grades.
        if let Some(paths) = paths_of(|one| !one.is_model() && one.is_accepted()) {
            self.findings.warnings.push(Warning::WrongSolutionsPass { paths });
        }
        if let Some(paths) = paths_of(|one| one.verdict.is_none()) {
            self.findings.warnings.push(Warning::Unverified { paths, obstacles: evidence.obstacles.clone() });
        }
    }

    /// If another model solution passes, a timeout or a crash only concerns those who failed in the same language.
    fn is_alarming(&self, model: &Solution) -> bool {
        let Some(verdict) = model.verdict.filter(|_| !model.is_accepted()) else { return false };
        is_wrong_output(verdict)
            || !self.evidence.models(Scope::Everyone).any(Solution::is_accepted)
            || self.class.iter().any(|one| one.language == model.language && !one.is_accepted())
    }

    /// A failed model solution's driver, if only programs without it have confirmed the expected outputs.
    fn suspect_driver(&self, model: &Solution) -> Option<&'a str> {
        let evidence = self.evidence;
        let scope @ Scope::Driver(driver) = evidence.scope_of(&model.language) else { return None };
        let passes_elsewhere =
            |number| evidence.vouches_for(Scope::Everyone, number) && !evidence.vouches_for(scope, number);
        model.failed_cases().all(passes_elsewhere).then_some(driver)
    }

    /// A compiler often reports a mistake in the problem's header or class at the student's line that uses it.
    fn check_driver_breaks_hand_ins(&mut self, scope: Scope<'a>) {
        let group = self.group(scope);
        let has_site = |site| group.iter().any(|one| one.error_site == site);
        let dependent = group.iter().filter(|one| matches!(one.error_site, ErrorSite::DependentFile | ErrorSite::Both));
        let mut errors = dependent.filter_map(|one| one.diagnosis.first_cause()?.compile_error());
        let mut seen = BTreeSet::new();
        let is_error_repeated = errors.any(|error| !seen.insert(error));
        let is_broken = has_site(ErrorSite::Both)
            || self.evidence.models(scope).any(|model| model.verdict == Some(Verdict::CompileError));
        // A hand-in with errors only in the driver shows that the students' files can compile.
        if !self.has_worked(scope) && (is_error_repeated || (is_broken && !has_site(ErrorSite::Driver))) {
            self.findings.breaking_drivers.insert(scope);
        }
    }

    /// The site of a hand-in's error, given what the class shows about its driver.
    fn error_site(&self, one: &Graded) -> ErrorSite {
        let is_breaking = self.findings.breaking_drivers.contains(&self.evidence.scope_of(&one.language));
        match one.error_site {
            ErrorSite::DependentFile | ErrorSite::Both if is_breaking => ErrorSite::Driver,
            ErrorSite::DependentFile | ErrorSite::Both => ErrorSite::OwnFile,
            other => other,
        }
    }

    /// Whether a hand-in or a model solution has passed a case.
    fn has_worked(&self, scope: Scope<'_>) -> bool {
        let of_hand_ins = self.group(scope).into_iter().flat_map(|one| &one.cases);
        let of_models = self.evidence.models(scope).flat_map(|model| &model.cases);
        of_hand_ins.chain(of_models).any(|result| result.has_credit())
    }

    /// Returns whether it warned. No verification can tell that the teacher has chosen the wrong problem.
    fn check_class_earns(&mut self) -> bool {
        let Review { evidence, class, .. } = *self;
        let is_alarming = class.len() >= ZEROS_MIN && class.iter().all(|one| one.is_zero());
        if is_alarming {
            self.findings.warnings.push(Warning::NobodyEarns { count: class.len(), usual_cause: usual_cause(class) });
            let unproven = class.iter().filter(|one| !evidence.is_proven(evidence.scope_of(&one.language)));
            let doubted = Vec::from_iter(unproven.filter(|one| self.error_site(one) != ErrorSite::OwnFile));
            self.findings.doubted_zeros.extend(doubted.iter().map(|one| one.program.user.as_str()));
            self.findings.nobody_earns = true;
        }
        is_alarming
    }

    /// For a driver that isn't proven.
    fn check_driver_earns(&mut self, driver: &str) {
        let scope = Scope::Driver(driver);
        let mut zeros = self.group(scope);
        if !zeros.iter().all(|one| one.is_zero()) {
            return;
        }
        let has_model = self.evidence.models(scope).any(|model| model.verdict.is_some());
        let has_worked = self.has_worked(scope);
        zeros.retain(|one| self.error_site(one) != ErrorSite::OwnFile);
        if zeros.len() < ZEROS_MIN {
            zeros.retain(|one| !has_worked && (self.error_site(one) == ErrorSite::Driver || has_model));
        }
        if !zeros.is_empty() {
            let warning = Warning::NobodyEarnsIn { language: driver.to_owned(), usual_cause: usual_cause(&zeros) };
            self.findings.warnings.push(warning);
            self.findings.doubted_zeros.extend(zeros.iter().map(|one| one.program.user.as_str()));
        }
    }

    /// The warning leaves out the cases that an earlier one names.
    fn check_cases(&mut self, scope: Scope<'a>) {
        let group = self.group(scope);
        let all_fail = |number: &usize| {
            let results = || group.iter().filter_map(|one| one.cases.get(number - 1));
            results().filter(|result| **result == CaseResult::Failed).count() >= FAILURES_MIN
                && !results().any(|result| result.has_credit())
        };
        let is_open = |number: &usize| {
            !self.evidence.vouches_for(scope, *number)
                && !self.findings.doubted_cases.contains(&(Scope::Everyone, *number))
        };
        let cases = self.named((1..=self.evidence.case_names.len()).filter(is_open).filter(all_fail));
        if cases.is_empty() {
            return;
        }
        self.findings.doubted_cases.extend(cases.iter().map(|case| (scope, case.number)));
        self.findings.warnings.push(match scope {
            Scope::Everyone => Warning::AllFailCases { cases },
            Scope::Driver(driver) => Warning::AllFailCasesIn { language: driver.to_owned(), cases },
        });
    }

    fn caveat(&self, one: &Graded) -> Option<Caveat> {
        let may_be_other_problem = self.findings.nobody_earns && self.error_site(one) != ErrorSite::OwnFile;
        if may_be_other_problem || self.findings.doubted_zeros.contains(one.program.user.as_str()) {
            return Some(Caveat::Problem);
        }
        let own_scope = self.evidence.scope_of(&one.language);
        let is_doubted = |number: &usize| {
            [Scope::Everyone, own_scope].iter().any(|scope| self.findings.doubted_cases.contains(&(*scope, *number)))
                && !self.evidence.vouches_for(own_scope, *number)
        };
        one.cases_not_passed().find(is_doubted).map(Caveat::Case)
    }

    fn group(&self, scope: Scope<'_>) -> Vec<&'a Graded> {
        self.class.iter().copied().filter(|one| self.evidence.is_in(scope, &one.language)).collect()
    }

    fn named(&self, numbers: impl Iterator<Item = usize>) -> Vec<NamedCase> {
        let named = |number: usize| Some(NamedCase { number, name: self.evidence.case_names.get(number - 1)?.clone() });
        numbers.filter_map(named).collect()
    }
}

fn is_wrong_output(verdict: Verdict) -> bool {
    Label::WrongAnswer.agrees_with(verdict)
}

fn usual_cause(group: &[&Graded]) -> Option<UsualCause> {
    let mut counts: BTreeMap<_, usize> = BTreeMap::new();
    for one in group {
        if let Some(cause) = one.diagnosis.first_cause() {
            *counts.entry((cause, &one.diagnosis.hint)).or_default() += 1;
        }
    }
    let ((cause, hint), count) = counts.into_iter().max_by_key(|(_, count)| *count)?;
    Some(UsualCause { count, cause: cause.clone(), hint: hint.clone() })
}
