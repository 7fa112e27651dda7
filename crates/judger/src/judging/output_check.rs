//! Has the output of a case compared or checked.

use std::io;

use judge_relay_judging::job::result::Kind;
use judge_relay_judging::problem::Convention;

use super::cases::{ANSWER, CaseOutcome, CaseRun, INPUT};
use super::compiler::Executable;
use super::confirmation::Symptom;
use super::rulings::{self, MESSAGE_BYTES, Ruling};
use super::{comparison, icpc};
use crate::content::{Content, IN_MEMORY_BYTES};
use crate::digests::Recognition;
use crate::job::{CaseMode, ComparisonRules, OutputCheck};
use crate::sandbox::Descriptor::{Discard, Log, Message, Read};
use crate::sandbox::{Command, File, Outcome, SandboxError};

const OUTPUT: &str = "case.output";

impl CaseRun<'_> {
    /// Judges the output of a program that has ended well.
    pub async fn judge_output(&self, run: Outcome, input: &File, output: File) -> Result<CaseOutcome, SandboxError> {
        let (ruling, symptom) = match (&self.answer, &self.job.output_check) {
            (None, _) | (_, OutputCheck::Nobody) => {
                // Nothing is rejected here, but a person reads the output.
                let size = self.runner.sandbox.get(&output, 0).await?.size;
                (Ruling::new(Kind::Accepted, ""), Symptom::of_size(size).map(|_| Symptom::Error))
            }
            (Some(answer), OutputCheck::Comparison(rules)) => {
                let rules = rules.with(&self.spec.arguments).map_err(SandboxError::Failed)?;
                self.compare(rules, &output, answer).await?
            }
            (Some(answer), OutputCheck::Checker(checker)) => {
                Box::pin(self.check(&self.executable(checker), input, &output, answer)).await?
            }
        };
        Ok(CaseOutcome { run, output: Some(output), ruling, symptom })
    }

    async fn compare(
        &self,
        rules: ComparisonRules,
        output: &File,
        answer: &Content,
    ) -> Result<(Ruling, Option<Symptom>), SandboxError> {
        let recognition = match (&self.runner.digests, &self.job.mode) {
            (Some(digests), CaseMode::Alone) => {
                digests.recognise(output, &self.job.spec.origin.tenant, answer, rules).await
            }
            _ => Recognition::NoDigest,
        };
        if matches!(recognition, Recognition::Accepted) {
            return Ok((Ruling::new(Kind::Accepted, "AC"), None));
        }
        let received = self.runner.fetch(output, answer.size).await?;
        let size = received.bytes.len() as u64;
        let is_dialogue = match self.job.mode {
            CaseMode::Alone | CaseMode::Managed { .. } | CaseMode::Passes { .. } => false,
            CaseMode::Dialogue(_) => true,
        };
        if !is_dialogue && answer.is_tiny_copy_of(&received.bytes) {
            return Ok((Ruling::new(Kind::Accepted, "AC"), None));
        }
        let is_quick = size.max(answer.size) <= IN_MEMORY_BYTES;
        let answer = answer.clone();
        let compare = move || -> io::Result<_> {
            let _reservation = received.reservation;
            let expected = answer.beginning(answer.size as usize)?;
            // Many interactors judge by themselves, and then write nothing or have no answer.
            if is_dialogue && (received.bytes.trim_ascii().is_empty() || expected.trim_ascii().is_empty()) {
                return Ok((Kind::Accepted, String::new(), None));
            }
            // A whole ruling may hold a file of the sandbox, which must stay on its thread.
            let Ruling { kind, message, difference, .. } = comparison::compare(rules, &received.bytes, &expected);
            if kind == Kind::Accepted {
                recognition.remember(&received.bytes);
            }
            Ok((kind, message, difference))
        };
        let (kind, message, difference) = if is_quick {
            compare()?
        } else {
            tokio::task::spawn_blocking(compare).await.map_err(io::Error::from)??
        };
        let ruling = Ruling { difference, ..Ruling::new(kind, message) };
        let symptom = Symptom::of_size(size).filter(|_| ruling.kind != Kind::Accepted);
        Ok((ruling, symptom))
    }

    pub fn checker_command<'a>(
        &'a self,
        checker: &'a Executable<'_>,
        input: &'a File,
        output: &'a File,
        answer: &'a File,
    ) -> Command<'a> {
        if checker.program.convention == Convention::Icpc {
            return icpc::command(self, checker, [Read(output), Discard], input, answer);
        }
        let descriptors = vec![Read(output), Message(MESSAGE_BYTES), Log, Read(input), Read(answer)];
        let mut command = checker.command(descriptors, self.conditions.extra_time);
        command.files.extend([(INPUT, input), (OUTPUT, output), (ANSWER, answer)]);
        let is_cms = checker.program.convention == Convention::Cms;
        let paths = if is_cms { [INPUT, ANSWER, OUTPUT] } else { [INPUT, OUTPUT, ANSWER] };
        command.arguments.extend(paths.map(str::to_owned));
        command.arguments.extend_from_slice(&self.spec.arguments);
        command
    }

    async fn check(
        &self,
        checker: &Executable<'_>,
        input: &File,
        output: &File,
        answer: &Content,
    ) -> Result<(Ruling, Option<Symptom>), SandboxError> {
        let answer = self.runner.upload(answer).await?;
        let [mut outcome] = self.runner.run([self.checker_command(checker, input, output, &answer)]).await?;
        let ruling = self.ruling_of(checker, &mut outcome).await?;
        if ruling.kind == Kind::Accepted {
            return Ok((ruling, None));
        }
        let size = self.runner.sandbox.get(output, 0).await?.size;
        Ok((ruling, Symptom::stronger(rulings::symptom_of_jury(checker.program, &outcome), Symptom::of_size(size))))
    }
}
