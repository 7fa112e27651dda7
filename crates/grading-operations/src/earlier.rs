//! Finds what earlier runs have accepted of a hand-in. It keeps such a submission while its files are unchanged,
//! although another release may have chosen other files or paths.

use std::collections::BTreeMap;

use judge_relay_grading::download::zips::{FOLDER_MARKER, Reader};
use judge_relay_grading::hand_ins::files::Program;
use judge_relay_grading::projects::plan::Plan;
use judge_relay_grading::projects::search::{self, File};
use judge_relay_grading::projects::tries::Try;
use judge_relay_judging::problem::stored::StoredRequest;
use judge_relay_operations::common::retry::again;
use judge_relay_operations::{Outcome, Session};
use judge_relay_store::reports::result_table::ResultFilter;

use super::store::submissions::{self, KeyedSubmission};
use super::submitter::{GRADING_KEY_PREFIX, Submitter};

pub(super) struct Earlier<'a> {
    pub submitter: &'a Submitter<'a>,
    pub programs: &'a [Program],
    pub files: &'a [File],
    pub reader: Reader,
}

impl Earlier<'_> {
    pub async fn add_to(mut self, plan: &mut Plan) -> Outcome<()> {
        let Session { pool, tenant, .. } = self.submitter.run.session;
        let filter = ResultFilter { user_id: Some(self.programs[0].user.clone()), ..self.submitter.run.filter.clone() };
        let stored =
            again(async || submissions::with_key_prefix(pool, tenant, &filter, GRADING_KEY_PREFIX).await).await?;
        for submission in stored.iter().rev().filter(|one| one.is_accepted) {
            self.submitter.run.time.spend(|| self.keep(submission, plan)).await?;
        }
        Ok(())
    }

    fn keep(&mut self, submission: &KeyedSubmission, plan: &mut Plan) {
        let Some(request) = StoredRequest::read(&submission.request) else { return };
        for start in self.programs {
            if let Some(one) = self.repeat(start, &request, &submission.key) {
                plan.keep(&start.file, one);
            }
        }
    }

    /// The try with the request's paths and today's texts, if it has the same key.
    fn repeat(&mut self, start: &Program, request: &StoredRequest, key: &str) -> Option<Try> {
        if self.reader.read(&start.file).ok()? != request.source {
            return None;
        }
        let mut further_files = BTreeMap::new();
        for path in request.further_files.iter().flat_map(|files| files.texts.keys()) {
            further_files.insert(path.clone(), search::submitted_as(self.files, &start.file, path)?.to_owned());
        }
        let source_path = request.further_files.as_ref().and_then(|files| files.source_path.clone());
        let used = further_files.values().filter(|file| !file.ends_with(FOLDER_MARKER)).cloned().collect();
        let one = Try { source_path, further_files, used, ..Try::default() };
        let further = one.read_further_files(&mut self.reader).ok()?;
        (self.submitter.key(start, further.as_ref(), &mut self.reader)? == key).then_some(one)
    }
}
