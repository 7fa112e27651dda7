//! Submits the programs of one hand-in, under keys that follow from their content.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use judge_relay_grading::download::file_types::{self, Extensions};
use judge_relay_grading::download::zips::{self, Reader};
use judge_relay_grading::hand_ins::files::Program;
use judge_relay_grading::hand_ins::skip::Skip;
use judge_relay_grading::projects::doubts::Doubt;
use judge_relay_grading::projects::plan::{Plan, Planned};
use judge_relay_grading::projects::problem_files::ProblemFiles;
use judge_relay_grading::projects::search::Search;
use judge_relay_operations::delivery::lanes;
use judge_relay_operations::delivery::languages::LanguageNames;
use judge_relay_operations::delivery::submissions::body::read_submission;
use judge_relay_operations::delivery::submissions::submit::{self, Receipt};
use judge_relay_operations::{InvalidField, OperationError, Outcome, Session};
use judge_relay_protocol::Verdict;
use judge_relay_protocol::problem::FurtherFiles;
use judge_relay_store::delivery::submissions::verdicts_by_key;
use serde_json::Value;
use uuid::{Uuid, Version};

use super::problem_files;
use crate::operation::{again, operate_again};
use crate::submit::Arguments;

const KEY_PREFIX: &str = "folder-";

pub(super) struct Submitted {
    pub program: Program,
    /// The other files of the hand-in that the program uses.
    pub used: Vec<PathBuf>,
    pub receipt: Receipt,
}

pub(super) struct SubmittedHandIn {
    pub submitted: Vec<Submitted>,
    pub skipped: BTreeMap<PathBuf, Skip>,
    pub doubts: Vec<Doubt>,
}

pub(super) struct Submitter<'a> {
    session: Session<'a>,
    arguments: &'a Arguments,
    /// The folder of all hand-ins.
    folder: &'a Path,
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

    /// `programs` are those of the hand-in's `files` that may be a start; there is at least one. Fails with invalid
    /// fields only if an option is at fault.
    pub async fn submit_hand_in(&self, programs: &[Program], files: &[PathBuf]) -> Outcome<SubmittedHandIn> {
        let mut reader = Reader::default();
        let mut plan = self.plan(programs, files, &mut reader);
        let is_each_alone = plan.submissions.iter().filter(|one| one.further_files.is_none()).count() == programs.len();
        if !is_each_alone && let Some(earlier) = self.accepted_alone(programs, &mut reader).await? {
            plan.keep(earlier);
        }
        let Plan { submissions, mut skipped, doubts } = plan;
        let mut submitted = Vec::new();
        for Planned { start, further_files, used } in submissions {
            let Some(program) = programs.iter().find(|program| program.file == start) else { continue };
            let why = match self.submit(program, further_files.as_ref(), &mut reader).await {
                Ok(receipt) => {
                    submitted.push(Submitted { program: program.clone(), used, receipt });
                    continue;
                }
                Err(OperationError::NotNow(why)) => Skip::Refused(why),
                Err(OperationError::Invalid(fields)) => Skip::Refused(fault_of_file(&fields).ok_or(fields)?),
                Err(error) => return Err(error),
            };
            skipped.extend(used.into_iter().map(|file| (file, Skip::BesideProgram)));
            skipped.insert(start, why);
        }
        Ok(SubmittedHandIn { submitted, skipped, doubts })
    }

    fn plan(&self, programs: &[Program], paths: &[PathBuf], reader: &mut Reader) -> Plan {
        let folder = self.folder;
        let first = &programs[0];
        let mut plan = Plan::default();
        if paths.len() == 1 {
            plan.submissions.push(Planned::alone(first.file.clone()));
            return plan;
        }
        let search = Search { folder, extensions: &self.extensions, language: self.arguments.language.as_deref() };
        match search.read(programs, paths, reader) {
            Ok(files) => {
                plan = Plan::of(&first.user, &files, &self.problem, &mut |path| reader.read(path));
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
        // Only a pattern or a platform says that each program of a user is meant for this problem.
        if !self.arguments.has_pattern() && plan.submissions.len() > 1 {
            plan.refuse(|| Skip::SeveralPrograms);
        }
        let is_loose_zip = zips::split(&first.file).is_some_and(|(zip, _)| zip.parent() == Some(folder));
        if is_loose_zip && !self.arguments.has_pattern() && self.arguments.language.is_none() {
            plan.excuse();
        }
        plan.skip_the_rest(programs.iter().map(|program| &program.file));
        plan
    }

    /// The files that an earlier run has submitted alone, if one of them is accepted. The hand-in then needs no other
    /// files, whatever the search guesses, and keeps its submissions.
    async fn accepted_alone(&self, programs: &[Program], reader: &mut Reader) -> Outcome<Option<Vec<PathBuf>>> {
        let key_alone =
            |program: &Program| Some((program.file.clone(), key_of(&self.body(program, None, reader).ok()?)));
        let on_disk = programs.iter().filter(|program| zips::split(&program.file).is_none());
        let (files, keys): (Vec<PathBuf>, Vec<String>) = on_disk.filter_map(key_alone).unzip();
        let Session { pool, tenant, .. } = self.session;
        let verdicts = again(async || verdicts_by_key(pool, tenant, &keys).await).await?;
        let is_accepted = verdicts.values().flatten().any(|verdict| *verdict == Verdict::Accepted);
        let earlier = files.into_iter().zip(&keys).filter(|(_, key)| verdicts.contains_key(*key));
        Ok(is_accepted.then(|| earlier.map(|(file, _)| file).collect()))
    }

    fn body(&self, program: &Program, further: Option<&FurtherFiles>, reader: &mut Reader) -> Result<String, String> {
        let source = file_types::text(reader.read(&program.file).map_err(|error| error.to_string())?);
        self.arguments.body(&program.file, &source, further, Some(&program.user), &self.extensions)
    }

    async fn submit(&self, program: &Program, further: Option<&FurtherFiles>, reader: &mut Reader) -> Outcome<Receipt> {
        let body = self.body(program, further, reader).map_err(OperationError::NotNow)?;
        let key = key_of(&body);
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
