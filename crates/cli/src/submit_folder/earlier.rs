//! Finds what earlier runs have submitted of a hand-in. An accepted hand-in keeps its submissions while their files are
//! unchanged, although another release may have chosen other files or paths.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use judge_relay_grading::download::file_types;
use judge_relay_grading::download::zips::Reader;
use judge_relay_grading::hand_ins::files::Program;
use judge_relay_grading::projects::plan::Plan;
use judge_relay_grading::projects::search::{self, File};
use judge_relay_grading::projects::tries::{Progress, Try};
use judge_relay_operations::{Outcome, Session};
use judge_relay_protocol::problem::FileHash;
use judge_relay_protocol::problem::stored::StoredRequest;
use judge_relay_store::reports::result_table::{self, KeyedSubmission, ResultFilter};

use super::submitter::{KEY_PREFIX, Submitter};
use crate::operation::again;

pub(super) struct Earlier<'a> {
    pub submitter: &'a Submitter<'a>,
    pub programs: &'a [Program],
    pub files: &'a [File],
    pub reader: Reader,
}

impl Earlier<'_> {
    /// Marks the tries that have a submission, and adds those that an accepted hand-in keeps.
    pub async fn add_to(mut self, plan: &mut Plan, filter: ResultFilter) -> Outcome<()> {
        let Session { pool, tenant, .. } = self.submitter.session;
        let filter = ResultFilter { user_id: Some(self.programs[0].user.clone()), ..filter };
        let stored = again(async || result_table::with_key_prefix(pool, tenant, &filter, KEY_PREFIX).await).await?;
        if stored.is_empty() {
            return Ok(());
        }
        let mut planned_keys = BTreeSet::new();
        for one in plan.projects.iter_mut().flat_map(|project| &mut project.tries) {
            if let Some(key) = self.key(one).filter(|key| stored.iter().any(|submission| submission.key == *key)) {
                one.progress = Progress::SubmittedEarlier;
                planned_keys.insert(key);
            }
        }
        let (planned, others): (Vec<_>, Vec<_>) = stored.iter().partition(|one| planned_keys.contains(&one.key));
        let unchanged = self.unchanged(others);
        if planned.iter().chain(unchanged.iter().map(|(submission, _)| submission)).any(|one| one.is_accepted) {
            unchanged.into_iter().for_each(|(_, one)| plan.keep(one));
        }
        Ok(())
    }

    fn key(&mut self, one: &Try) -> Option<String> {
        let program = self.programs.iter().find(|program| program.file == one.start)?;
        let further = one.read_further_files(&mut self.reader).ok()?;
        self.submitter.key(program, further.as_ref(), &mut self.reader)
    }

    /// The submissions that the hand-in's present files and the command's options would give again.
    fn unchanged<'s>(&mut self, submissions: Vec<&'s KeyedSubmission>) -> Vec<(&'s KeyedSubmission, Try)> {
        if submissions.is_empty() {
            return Vec::new();
        }
        let mut by_source: HashMap<FileHash, Vec<&Program>> = HashMap::new();
        for program in self.programs {
            let source = file_types::text(self.reader.read(&program.file).unwrap_or_default());
            by_source.entry(FileHash::of(source.as_bytes())).or_default().push(program);
        }
        let with_try = |submission: &'s KeyedSubmission| {
            let request = StoredRequest::read(&submission.request)?;
            let starts = by_source.get(&FileHash::of(request.source.as_bytes()))?;
            Some((submission, starts.iter().find_map(|start| self.repeat(start, &request, &submission.key))?))
        };
        submissions.into_iter().filter_map(with_try).collect()
    }

    /// The try with the request's paths and today's texts, if it has the same key.
    fn repeat(&mut self, start: &Program, request: &StoredRequest, key: &str) -> Option<Try> {
        let mut further_files = BTreeMap::new();
        for path in request.further_files.iter().flat_map(|files| files.texts.keys()) {
            further_files.insert(path.clone(), search::submitted_as(self.files, &start.file, path)?.to_owned());
        }
        let source_path = request.further_files.as_ref().and_then(|files| files.source_path.clone());
        let used = further_files.values().cloned().collect();
        let progress = Progress::SubmittedEarlier;
        let one = Try { start: start.file.clone(), source_path, further_files, used, progress, ..Try::default() };
        (self.key(&one)? == key).then_some(one)
    }
}
