//! Finds out whether a compile error in Java comes from a library that the problem lacks, or from a damaged one.

use judge_relay_judging::job::Program;
use judge_relay_judging::problem::included::is_jar;
use judge_relay_judging::problem::stored::LanguageOptions;
use judge_relay_judging::problem::{Included, NamedFiles};

use super::checker_failure::BrokenDriver;
use super::compiler::{Sources, symptom_of_failure};
use super::confirmation::Symptom;
use super::{Runner, StepError};
use crate::job::AdmittedProgram;
use crate::languages::libraries::framework_imports;
use crate::sandbox::{End, SandboxError};

const BROKEN: &str = "the problem lacks a jar of its test framework, or has a jar that this Java cannot read; put \
                      working jars into include/java/, and upload the problem again";

impl Runner {
    /// Compiles the language's known good program with the problem's jars and its imports of test frameworks. The
    /// submission has no part in that, so a failure is a [`BrokenDriver`].
    pub(super) async fn check_libraries(&self, program: &AdmittedProgram, sources: &Sources) -> Result<(), StepError> {
        let is_java = program.recipe.source.ends_with(".java");
        let Some(included) = program.spec.included.as_deref().filter(|_| is_java) else { return Ok(()) };
        let mut jars = Vec::new();
        let mut texts = Vec::new();
        for (path, content) in &sources.included {
            if is_jar(path) {
                jars.push((path.clone(), self.upload(content).await?));
            } else if included.compiled.contains(path) {
                let bytes = content.read().await.map_err(SandboxError::from)?;
                texts.push(String::from_utf8_lossy(&bytes).into_owned());
            }
        }
        let imports = framework_imports(&texts);
        if jars.is_empty() && imports.is_empty() {
            return Ok(());
        }
        let without_sources = Included { compiled: Vec::new(), submission: None, driver: None, ..included.clone() };
        let probe = Program {
            included: Some(Box::new(without_sources)),
            further_files: None,
            options: LanguageOptions::new(),
            ..program.spec.clone()
        };
        let text = imports + &program.recipe.language.test;
        let recipe = program.recipe.for_source(&probe, &text, "", &NamedFiles::default());
        let recipe = recipe.map_err(anyhow::Error::msg)?;
        let outcome = self.run_compiler(&recipe, &text.into(), &jars, None, probe.compiler_limits.into()).await?;
        let compiler_message = outcome.messages.concat();
        match outcome.end {
            End::Exited(0) => Ok(()),
            End::Exited(_) if symptom_of_failure(&outcome, &compiler_message) == Symptom::Error => {
                Err(StepError::Job(BrokenDriver { message: BROKEN.to_owned(), compiler_message }.into()))
            }
            end => Err(SandboxError::Failed(format!("the compiler {end} while it read the problem's jars")).into()),
        }
    }
}
