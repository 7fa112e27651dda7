//! What JobScheduler knows of one sandbox: its fault, and the self-test of each language.

use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use judge_relay_protocol::judger_status::{FailedLanguage, SandboxStatus};
use tokio::time::Instant;

use crate::job::Job;
use crate::judging::Runner;

/// A failed self-test is repeated this often, so that a compiler that was installed later gets used.
const RETEST_AFTER: Duration = Duration::from_secs(60);

pub struct Member {
    pub name: String,
    pub runner: Rc<Runner>,
    /// Ends with the next self-test that runs to its end.
    fault: Option<String>,
    tests: BTreeMap<String, SelfTest>,
}

enum SelfTest {
    Passed,
    Failed { reason: String, due: Instant },
}

impl Member {
    pub fn new(name: String, runner: Runner) -> Member {
        let fault = Some("it has not been tested yet".to_owned());
        Member { name, runner: Rc::new(runner), fault, tests: BTreeMap::new() }
    }

    /// The sandbox may come back as another machine, so all its self-tests are due again.
    pub fn fail(&mut self, fault: String) {
        if self.fault.as_ref() != Some(&fault) {
            log::warn!("sandbox {} gets no jobs: {fault}", self.name);
        }
        self.fault = Some(fault);
        self.tests.retain(|_, test| match test {
            SelfTest::Passed => false,
            SelfTest::Failed { due, .. } => {
                *due = Instant::now();
                true
            }
        });
    }

    pub fn record(&mut self, language: &str, result: Result<(), String>) {
        if self.fault.take().is_some() {
            log::info!("sandbox {} works", self.name);
        }
        let test = match result {
            Ok(()) => SelfTest::Passed,
            Err(reason) => {
                if self.failure(language).is_none() {
                    log::warn!("sandbox {} gets no jobs in {language}: {reason}", self.name);
                }
                SelfTest::Failed { reason, due: Instant::now() + RETEST_AFTER }
            }
        };
        self.tests.insert(language.to_owned(), test);
    }

    pub fn is_due(&self, language: &str) -> bool {
        self.tests
            .get(language)
            .is_none_or(|test| matches!(test, SelfTest::Failed { due, .. } if *due <= Instant::now()))
    }

    pub fn can_judge(&self, job: &Job) -> bool {
        job.programs().all(|program| matches!(self.tests.get(&program.recipe.language.name), Some(SelfTest::Passed)))
    }

    /// Why it will not judge the job, beginning with the field.
    pub fn refusal(&self, job: &Job) -> Option<String> {
        job.programs().find_map(|program| {
            let (role, language) = (program.role, &program.recipe.language.name);
            let reason = self.failure(language)?;
            Some(format!(
                "judge.{role}.environment.language {language} failed its self-test, and no sandbox can judge this \
                 request; install its toolchain. In {}, {reason}",
                self.name
            ))
        })
    }

    fn failure(&self, language: &str) -> Option<&String> {
        match self.tests.get(language)? {
            SelfTest::Passed => None,
            SelfTest::Failed { reason, .. } => Some(reason),
        }
    }

    pub fn status(&self, slots: usize, load: usize) -> SandboxStatus {
        let (name, fault) = (self.name.clone(), self.fault.clone());
        let mut status = SandboxStatus { name, slots, load, fault, ..SandboxStatus::default() };
        for language in self.tests.keys().cloned() {
            match self.failure(&language).cloned() {
                Some(reason) => status.failed_languages.push(FailedLanguage { language, reason }),
                None => status.languages.push(language),
            }
        }
        status
    }
}
