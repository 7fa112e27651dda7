//! Submits the tries of hand-ins under keys that follow from their content.

use judge_relay_grading::download::Download;
use judge_relay_grading::download::zips::Reader;
use judge_relay_grading::hand_ins::files::Program;
use judge_relay_grading::hand_ins::skip::Skip;
use judge_relay_judging::problem::FurtherFiles;
use judge_relay_operations::common::retry::{again, operate_again};
use judge_relay_operations::delivery::lanes;
use judge_relay_operations::delivery::languages::LanguageNames;
use judge_relay_operations::delivery::submissions::body::read_submission;
use judge_relay_operations::delivery::submissions::submit::{self, Receipt};
use judge_relay_operations::{InvalidField, OperationError, Outcome};
use judge_relay_protocol::controller::judge::JudgeKind;
use judge_relay_store::delivery::controller;
use serde_json::Value;
use uuid::Uuid;

use super::run::Run;

/// A grading's idempotency keys are this text and a UUID of version 5.
pub(super) const GRADING_KEY_PREFIX: &str = "folder-";

pub(super) struct Submitter<'a> {
    pub run: &'a Run<'a>,
    pub download: &'a Download,
    lanes: Vec<String>,
    languages: LanguageNames,
}

impl<'a> Submitter<'a> {
    pub async fn new(run: &'a Run<'a>, download: &'a Download) -> Outcome<Submitter<'a>> {
        let lanes = lanes::names(run.session).await?;
        Ok(Submitter { run, download, lanes, languages: LanguageNames::read(run.session.pool).await? })
    }

    /// Whether the judge takes further files. Otherwise their submission would be parked.
    pub async fn takes_further_files(&self) -> Outcome<bool> {
        let judge = again(async || controller::judge(self.run.session.pool).await).await?;
        Ok(judge == Some(JudgeKind::Judger))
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
        let source = reader.read(&program.file).map_err(|error| error.to_string())?;
        self.run.options.template.body(&program.file, &source, further, Some(&program.user), &self.run.extensions)
    }

    async fn store(&self, program: &Program, body: String, is_rival: bool) -> Outcome<Receipt> {
        // A rival's submission is excluded. If the file becomes the main file, it needs one that counts.
        let key = if is_rival { key_of(&format!("rival {body}")) } else { key_of(&body) };
        let new = read_submission(&with_name(body, program.name.as_deref()), &key, &self.lanes)?;
        if let Some(warning) = self.languages.warning(&new.request) {
            return Err(vec![InvalidField::new(warning.path, warning.message)].into());
        }
        let submit_unless_erased = async || {
            if self.run.is_erased(&program.user).await? {
                return Err(OperationError::NotNow(Skip::Erased.to_string()));
            }
            if is_rival {
                submit::submit_excluded(self.run.session, &new, "only compared with the main file of its hand-in").await
            } else {
                submit::submit(self.run.session, &new).await
            }
        };
        operate_again(submit_unless_erased).await
    }
}

/// The key follows from the content, so an unchanged program gets its earlier submission.
fn key_of(body: &str) -> String {
    format!("{GRADING_KEY_PREFIX}{}", Uuid::new_v5(&Uuid::nil(), body.as_bytes()))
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
