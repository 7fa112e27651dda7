//! What JobScheduler knows of one sandbox: its fault, and the self-test of each language.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use judge_relay_protocol::controller::refusal::RefusalCode;
use judge_relay_protocol::judger_status::{FailedLanguage, SandboxStatus, UNTESTED};
use log::Level;
use tokio::time::Instant;

use super::DueTest;
use super::lending::Lending;
use super::probes::Probe;
use crate::job::{AdmittedJob, InvalidJob};
use crate::judging::{PassedTest, Runner};
use crate::languages::Language;
use crate::sandbox::SandboxError;
use crate::scheduling::Caches;

/// A failed self-test is repeated this often, so that a compiler that was installed later gets used.
const RETEST_AFTER: Duration = Duration::from_secs(60);
/// The same for a language that has worked here, because submissions may wait for it.
const RETEST_BROKEN_AFTER: Duration = Duration::from_secs(5);
/// A sandbox counts as impaired for this long after it has lacked room or memory.
const IMPAIRED_FOR: Duration = Duration::from_secs(60);

pub struct SandboxState {
    pub name: String,
    pub slots: usize,
    pub runner: Rc<Runner>,
    pub lending: Lending,
    pub warnings: Vec<String>,
    pub probe: Probe,
    /// It has worked after DNS omitted its address, so its end is no fault.
    pub is_unlisted: bool,
    /// Ends with the next self-test that runs to its end.
    fault: Option<String>,
    tests: BTreeMap<String, SelfTest>,
    /// The languages that have ever passed their self-test here.
    have_worked: BTreeSet<String>,
    /// The languages that aren't expected here, and whose last self-test found no toolchain.
    not_installed: BTreeSet<String>,
    last_shortage: Option<Instant>,
}

enum SelfTest {
    Passed(PassedTest),
    Failed { reason: String, due: Instant },
}

impl SandboxState {
    pub fn new(runner: Runner, slots: usize) -> SandboxState {
        SandboxState {
            name: runner.name.clone(),
            slots,
            runner: Rc::new(runner),
            lending: Lending::default(),
            warnings: Vec::new(),
            probe: Probe::new(),
            is_unlisted: false,
            fault: Some(UNTESTED.to_owned()),
            tests: BTreeMap::new(),
            have_worked: BTreeSet::new(),
            not_installed: BTreeSet::new(),
            last_shortage: None,
        }
    }

    /// The sandbox may come back as another machine, so all its self-tests are due again.
    pub fn fail(&mut self, error: &SandboxError) {
        let fault = error.to_string();
        if self.fault.as_ref() != Some(&fault) {
            log::warn!("sandbox {} gets no jobs: {fault}", self.name);
        }
        self.fault = Some(fault);
        match error {
            // If its test data is gone after all, the first run that needs it says so.
            SandboxError::Silent(_) => self.runner.forget_programs(),
            // The cached files may be gone, or be what fills its store.
            _ => self.runner.forget_files(),
        }
        self.tests.retain(|_, test| match test {
            SelfTest::Passed(_) => false,
            SelfTest::Failed { due, .. } => {
                *due = Instant::now();
                true
            }
        });
    }

    /// Takes the result of a self-test. The error says why it failed.
    pub fn record(&mut self, language: &Language, result: Result<PassedTest, String>, is_absent: bool) {
        if self.fault.take().is_some() {
            log::info!("sandbox {} works", self.name);
        }
        if is_absent {
            self.not_installed.insert(language.name.clone());
        } else {
            self.not_installed.remove(&language.name);
        }
        match result {
            Ok(passed) => {
                self.runner.note_passed_test(&language.name, &passed);
                self.have_worked.insert(language.name.clone());
                self.tests.insert(language.name.clone(), SelfTest::Passed(passed));
            }
            Err(reason) => {
                self.fail_language(&language.name, reason, if is_absent { Level::Info } else { Level::Warn });
            }
        }
    }

    pub fn fail_language(&mut self, language: &str, reason: String, level: Level) {
        if self.failure(language).is_none() {
            log::log!(level, "sandbox {} gets no jobs in {language}: {reason}", self.name);
        }
        let wait = if self.has_worked(language) { RETEST_BROKEN_AFTER } else { RETEST_AFTER };
        self.tests.insert(language.to_owned(), SelfTest::Failed { reason, due: Instant::now() + wait });
    }

    pub fn note_shortage(&mut self) {
        self.last_shortage = Some(Instant::now());
    }

    pub fn is_impaired(&self) -> bool {
        self.last_shortage.is_some_and(|at| at.elapsed() < IMPAIRED_FOR)
    }

    pub fn has_fault(&self) -> bool {
        self.fault.is_some()
    }

    /// Whether it has no fault, and has ended the self-tests of so many languages.
    pub fn has_tested(&self, language_count: usize) -> bool {
        !self.has_fault() && self.tests.len() >= language_count
    }

    pub fn has_worked(&self, language: &str) -> bool {
        self.have_worked.contains(language)
    }

    /// `None` unless the language works here now.
    pub fn version(&self, language: &str) -> Option<&String> {
        match self.tests.get(language)? {
            SelfTest::Passed(passed) => Some(&passed.version),
            SelfTest::Failed { .. } => None,
        }
    }

    pub fn is_due(&self, language: &str) -> bool {
        self.tests
            .get(language)
            .is_none_or(|test| matches!(test, SelfTest::Failed { due, .. } if *due <= Instant::now()))
    }

    /// A test that has failed gets its full limits, because the host may only have become slower.
    pub fn due_test(&self, language: Arc<Language>, is_awaited: bool) -> DueTest {
        let has_failed = self.failure(&language.name).is_some();
        let limit = if has_failed { Duration::MAX } else { self.runner.repeat_limit(&language.name) };
        let is_expected = !language.is_optional || self.has_worked(&language.name);
        DueTest { language, is_awaited, is_expected, has_failed, limit }
    }

    pub fn can_judge(&self, job: &AdmittedJob) -> bool {
        job.languages().all(|language| self.version(language).is_some())
    }

    /// Whether it can judge the job, or lacks only self-tests that have not ended yet.
    pub fn may_soon_judge(&self, job: &AdmittedJob) -> bool {
        self.fault.as_deref().is_none_or(|fault| fault == UNTESTED)
            && job.languages().all(|language| self.failure(language).is_none())
    }

    /// Why it will not judge the job, beginning with the field. A language that has worked here is worth waiting for.
    pub fn refusal(&self, job: &AdmittedJob) -> Option<InvalidJob> {
        job.programs().find_map(|program| {
            let role = program.role.field();
            let language = &program.recipe.language.name;
            let reason = self.failure(language).filter(|_| !self.has_worked(language))?;
            let (code, state) = match program.recipe.language.is_optional {
                true => (RefusalCode::LanguageNotOffered, "is not installed in any sandbox"),
                false => (RefusalCode::Invalid, "works in no sandbox"),
            };
            let message = format!(
                "judge.{role}.environment.language {language} failed its self-test, and {state} that could judge this \
                 request; install its toolchain. In {}, {reason}",
                self.name
            );
            Some(InvalidJob { code, message })
        })
    }

    fn failure(&self, language: &str) -> Option<&String> {
        match self.tests.get(language)? {
            SelfTest::Passed(_) => None,
            SelfTest::Failed { reason, .. } => Some(reason),
        }
    }

    pub fn status(&self, load: usize) -> SandboxStatus {
        let mut status = SandboxStatus {
            name: self.name.clone(),
            slots: self.slots,
            load,
            fault: self.fault.clone().or_else(|| self.probe.fault.clone()),
            protections: self.runner.sandbox.protections(),
            warnings: [self.runner.sandbox.warnings(), self.warnings.clone()].concat(),
            ..SandboxStatus::default()
        };
        for (language, test) in &self.tests {
            let language = language.clone();
            match test {
                SelfTest::Failed { reason, .. } => {
                    let not_installed = self.not_installed.contains(&language);
                    status.failed_languages.push(FailedLanguage { language, reason: reason.clone(), not_installed });
                }
                SelfTest::Passed(passed) => {
                    status.languages.push(language);
                    status.warnings.extend(passed.warning.clone());
                }
            }
        }
        status
    }
}

impl Caches for BTreeMap<String, SandboxState> {
    fn has(&self, sandbox: &str, hash: &str) -> bool {
        self.get(sandbox).is_some_and(|state| state.runner.has_upload(hash))
    }

    fn bytes(&self, sandbox: &str) -> u64 {
        self.get(sandbox).map_or(0, |state| state.runner.uploaded_bytes())
    }
}
