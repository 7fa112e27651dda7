//! Plans the tries of a hand-in, and submits them under keys that follow from their content.

use std::path::{Path, PathBuf};

use judge_relay_grading::download::file_types::{self, Extensions};
use judge_relay_grading::download::zips::{self, Reader};
use judge_relay_grading::hand_ins::files::Program;
use judge_relay_grading::hand_ins::skip::Skip;
use judge_relay_grading::projects::inventory::Inventory;
use judge_relay_grading::projects::plan::{Counting, Plan};
use judge_relay_grading::projects::problem_files::ProblemFiles;
use judge_relay_grading::projects::search::Search;
use judge_relay_operations::delivery::lanes;
use judge_relay_operations::delivery::languages::LanguageNames;
use judge_relay_operations::delivery::submissions::body::read_submission;
use judge_relay_operations::delivery::submissions::submit::{self, Receipt};
use judge_relay_operations::{InvalidField, OperationError, Outcome, Session};
use judge_relay_protocol::job::Feature;
use judge_relay_protocol::problem::FurtherFiles;
use judge_relay_store::delivery::controller;
use serde_json::Value;
use uuid::{Uuid, Version};

use super::earlier::Earlier;
use super::problem_files;
use crate::operation::{again, operate_again};
use crate::submit::Arguments;

pub(super) const KEY_PREFIX: &str = "folder-";

pub(super) struct Submitter<'a> {
    pub session: Session<'a>,
    arguments: &'a Arguments,
    /// The folder of all hand-ins.
    pub folder: &'a Path,
    extensions: Extensions,
    lanes: Vec<String>,
    languages: LanguageNames,
    problem: ProblemFiles,
}

impl<'a> Submitter<'a> {
    pub async fn new(
        session: Session<'a>,
        arguments: &'a Arguments,
        folder: &'a Path,
        extensions: Extensions,
    ) -> Outcome<Submitter<'a>> {
        let problem_id = arguments.problem.as_deref().unwrap_or_default();
        Ok(Submitter {
            session,
            arguments,
            folder,
            extensions,
            lanes: lanes::names(session).await?,
            languages: LanguageNames::read(session.pool).await?,
            problem: again(async || problem_files::read(session.pool, session.tenant, problem_id).await).await?,
        })
    }

    /// `programs` are those of the hand-in's `paths` that may be a start; there is at least one.
    pub async fn plan(&self, programs: &[Program], paths: &[PathBuf], inventory: &Inventory) -> Outcome<Plan> {
        let folder = self.folder;
        let first = &programs[0];
        let mut plan = Plan::default();
        let mut reader = Reader::default();
        let counting = if self.arguments.has_pattern() { Counting::EachProgram } else { Counting::OneProgram };
        let search = Search { folder, extensions: &self.extensions, language: self.arguments.language.as_deref() };
        let files = search.read(programs, paths, &inventory.folders, &mut reader);
        match &files {
            Ok(files) => {
                plan = Plan::of(files, &self.problem, counting, &mut |path| reader.read(path));
                if files.iter().all(|file| file.start_language.is_none()) {
                    plan.skipped.insert(first.file.clone(), Skip::WholeHandIn(Box::new(Skip::Hidden)));
                }
            }
            Err(why) => {
                plan.skipped.insert(first.file.clone(), Skip::NotSearched(why.to_string()));
                for program in programs {
                    plan.skipped.entry(program.file.clone()).or_insert(Skip::BesideProgram);
                }
            }
        }
        let is_loose_zip = zips::split(&first.file).is_some_and(|(zip, _)| zip.parent() == Some(folder));
        if is_loose_zip && !self.arguments.has_pattern() && self.arguments.language.is_none() {
            plan.excuse();
        }
        // The search passes over the programs that a tool has made.
        for program in programs {
            plan.skipped.entry(program.file.clone()).or_insert(Skip::Hidden);
        }
        let files = &files.unwrap_or_default();
        let earlier = Earlier { submitter: self, programs, files, reader: Reader::default() };
        earlier.add_to(&mut plan, self.arguments.result_filter()).await?;
        Ok(plan)
    }

    /// Whether the judge takes further files. Otherwise their submission would be parked.
    pub async fn takes_further_files(&self) -> Outcome<bool> {
        let features = again(async || controller::features(self.session.pool).await).await?;
        Ok(features.is_some_and(|features| features.has(Feature::FurtherFiles)))
    }

    /// The inner error says why the files are refused. Fails with invalid fields only if an option is at fault.
    pub async fn submit(
        &self,
        program: &Program,
        further: Option<&FurtherFiles>,
        is_rival: bool,
        reader: &mut Reader,
    ) -> Outcome<Result<Receipt, String>> {
        let stored = match self.body(program, further, reader) {
            Ok(body) => self.store(program, body, is_rival).await,
            Err(why) => return Ok(Err(why)),
        };
        match stored {
            Err(OperationError::NotNow(why)) => Ok(Err(why)),
            Err(OperationError::Invalid(fields)) => Ok(Err(fault_of_file(&fields).ok_or(fields)?)),
            other => other.map(Ok),
        }
    }

    /// `None` if the program cannot be submitted.
    pub fn key(&self, program: &Program, further: Option<&FurtherFiles>, reader: &mut Reader) -> Option<String> {
        Some(key_of(&self.body(program, further, reader).ok()?))
    }

    fn body(&self, program: &Program, further: Option<&FurtherFiles>, reader: &mut Reader) -> Result<String, String> {
        let source = file_types::text(reader.read(&program.file).map_err(|error| error.to_string())?);
        self.arguments.body(&program.file, &source, further, Some(&program.user), &self.extensions)
    }

    async fn store(&self, program: &Program, body: String, is_rival: bool) -> Outcome<Receipt> {
        // A rival's submission gets excluded. If the file becomes the main file, it needs one that counts.
        let key = if is_rival { key_of(&format!("rival {body}")) } else { key_of(&body) };
        let new = read_submission(&with_name(body, program.name.as_deref()), &key, &self.lanes)?;
        if let Some(warning) = self.languages.warning(&new.request) {
            return Err(vec![InvalidField::new(warning.path, warning.message)].into());
        }
        operate_again(async || submit::submit(self.session, &new).await).await
    }
}

/// The key follows from the content, so an unchanged program gets its earlier submission.
fn key_of(body: &str) -> String {
    format!("{KEY_PREFIX}{}", Uuid::new_v5(&Uuid::nil(), body.as_bytes()))
}

/// Whether this command has made the key.
pub(super) fn is_folder_key(key: &str) -> bool {
    let hash = key.strip_prefix(KEY_PREFIX).and_then(|hash| Uuid::try_parse(hash).ok());
    hash.is_some_and(|hash| hash.get_version() == Some(Version::Sha1))
}

/// The name is added after the key is made, because a new name makes no new submission.
fn with_name(body: String, name: Option<&str>) -> String {
    let (Some(name), Ok(mut fields)) = (name, body.parse::<Value>()) else { return body };
    fields["user_name"] = name.into();
    fields.to_string()
}

/// `None`: an option is at fault, so every other file would be refused too.
fn fault_of_file(fields: &[InvalidField]) -> Option<String> {
    let describe = |InvalidField { path, rule }: &InvalidField| match path.as_str() {
        "$.files" => Some(format!("the files that it uses {rule}")),
        "$.source" | "$.source_path" => Some(format!("it {rule}")),
        "$.user_id" | "$.user_name" => Some(format!("the user's name {rule}")),
        "$.language" => Some(format!("its language {rule}")),
        _ => None,
    };
    Some(fields.iter().map(describe).collect::<Option<Vec<_>>>()?.join("; "))
}
