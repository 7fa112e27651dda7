//! The lines that a new version changes in small cases. Unlike a [`Change`], they're only for those who may open cases.

use judge_relay_judging::problem::Definition;
use judge_relay_judging::problem::difference::{Change, Subject};
use serde::{Deserialize, Serialize};
use similar::{ChangeTag, TextDiff};
use utoipa::ToSchema;

use super::cases::TestData;
use super::report::{self, ProblemReport};
use crate::{Outcome, Session};

const FILE_BYTES_MAX: u64 = 4 << 10;
const FILES_MAX: usize = 10;

/// The changed lines of a case's input or answer.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ChangedFile {
    /// Its index in `changes`.
    pub change: usize,
    pub lines: Vec<ChangedLine>,
}

/// A line that only one of two versions contains.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ChangedLine {
    /// True if it's in the new version, and false if it's in the old one.
    pub added: bool,
    /// Its number in that version, from 1.
    pub number: usize,
    pub text: String,
}

/// What the report's version has changed since the previous one.
pub async fn of_report(session: Session<'_>, report: &ProblemReport) -> Outcome<Vec<ChangedFile>> {
    let previous = report.versions.iter().find(|one| Some(one.version) == report.previous_version);
    let has_changed_file = report.changes.iter().any(|change| file_index(change).is_some());
    let Some(previous) = previous.filter(|_| has_changed_file) else { return Ok(Vec::new()) };
    let old = report::find_by_id(session, previous.id).await?;
    let new = report::find_by_id(session, report.shown.id).await?;
    let (old_data, new_data) = (TestData::open(session, &old).await?, TestData::open(session, &new).await?);
    read(session, &report.changes, [(&old.definition, old_data), (&new.definition, new_data)]).await
}

/// `versions` are the old one and the new one.
pub(super) async fn read(
    session: Session<'_>,
    changes: &[Change],
    versions: [(&Definition, Option<TestData>); 2],
) -> Outcome<Vec<ChangedFile>> {
    let [(old, Some(mut old_data)), (new, Some(mut new_data))] = versions else { return Ok(Vec::new()) };
    let mut files = Vec::new();
    for (index, change) in changes.iter().enumerate() {
        let small_file = |definition: &Definition, data: &TestData| {
            let file = file_index(change)?;
            let case = definition.cases.iter().position(|name| Some(name) == change.name.as_ref())?;
            Some(data.zip.cases.get(case)?[file]).filter(|entry| entry.summary.bytes <= FILE_BYTES_MAX)
        };
        let Some((before, after)) = small_file(old, &old_data).zip(small_file(new, &new_data)) else { continue };
        let (before, after) = (old_data.beginning(session, before).await?, new_data.beginning(session, after).await?);
        let lines = between(&before.text, &after.text);
        // Files that differ only in invalid UTF-8 have the same text.
        if !lines.is_empty() {
            files.push(ChangedFile { change: index, lines });
        }
        if files.len() == FILES_MAX {
            break;
        }
    }
    Ok(files)
}

/// Which of its case's two files has changed.
fn file_index(change: &Change) -> Option<usize> {
    [Subject::Input, Subject::Answer].iter().position(|subject| *subject == change.subject)
}

fn between(old: &str, new: &str) -> Vec<ChangedLine> {
    let difference = TextDiff::from_lines(old, new);
    let changed = difference.iter_all_changes().filter(|line| line.tag() != ChangeTag::Equal);
    Vec::from_iter(changed.map(|line| ChangedLine {
        added: line.tag() == ChangeTag::Insert,
        number: line.new_index().or(line.old_index()).unwrap_or_default() + 1,
        text: line.value().trim_end_matches('\n').to_owned(),
    }))
}
