//! Plans the tries of one hand-in.

use std::path::PathBuf;

use judge_relay_grading::download::zips::{self, Reader};
use judge_relay_grading::hand_ins::files::Program;
use judge_relay_grading::hand_ins::skip::Skip;
use judge_relay_grading::projects::budget::Budget;
use judge_relay_grading::projects::inventory::Inventory;
use judge_relay_grading::projects::plan::{Counting, Plan};
use judge_relay_grading::projects::problem_files::ProblemFiles;
use judge_relay_grading::projects::search::{File, Search};
use judge_relay_operations::Outcome;

use super::earlier::Earlier;
use super::submitter::Submitter;

pub(super) struct Planning<'a> {
    pub submitter: &'a Submitter<'a>,
    pub problem: &'a ProblemFiles,
    /// All files of the hand-in.
    pub paths: &'a [PathBuf],
    /// Those that may be a start; there is at least one.
    pub programs: &'a [Program],
    pub budget: &'a Budget,
}

impl Planning<'_> {
    pub async fn plan(&self) -> Outcome<Plan> {
        let Planning { submitter, programs, .. } = *self;
        let Submitter { run, download, .. } = submitter;
        let (mut plan, files) = match run.time.spend(|| self.search()).await? {
            Ok(found) => found,
            Err(why) => (self.skip_all(why.to_string()), Vec::new()),
        };
        let is_loose_zip =
            zips::split(&programs[0].file).is_some_and(|(zip, _)| zip.parent() == Some(download.folder()));
        let is_selected = programs[0].is_by_pattern || run.options.template.language.is_some();
        if is_loose_zip && !is_selected && download.may_have_own_files() {
            plan.excuse();
        }
        // The search passes over the programs that a tool has made.
        for program in programs {
            plan.skipped.entry(program.file.clone()).or_insert(Skip::Hidden);
        }
        Earlier { submitter, programs, files: &files, reader: Reader::new(download.encoding) }
            .add_to(&mut plan)
            .await?;
        Ok(plan)
    }

    /// The error names the limit that the hand-in exceeds.
    fn search(&self) -> anyhow::Result<(Plan, Vec<File>)> {
        let Submitter { run, download, .. } = self.submitter;
        let first = &self.programs[0];
        let search = Search {
            folder: download.folder(),
            extensions: &run.extensions,
            language: run.options.template.language.as_deref(),
            bytes_max: run.options.limits.source_bytes_of_hand_in,
        };
        let folders = Inventory::read(download.folder(), first, self.paths, download.encoding).folders;
        let mut reader = Reader::new(download.encoding);
        let files = search.read(self.programs, self.paths, &folders, &mut reader)?;
        let counting = if first.is_by_pattern { Counting::EachProgram } else { Counting::OneProgram };
        let mut plan = Plan::of(&files, self.problem, counting, self.budget, &mut |path| reader.read(path))?;
        if files.iter().all(|file| file.start_language.is_none()) {
            plan.skipped.insert(first.file.clone(), Skip::WholeHandIn(Box::new(Skip::Hidden)));
        }
        Ok((plan, files))
    }

    fn skip_all(&self, why: String) -> Plan {
        let mut plan = Plan::default();
        plan.skipped.extend(self.programs.iter().map(|program| (program.file.clone(), Skip::BesideProgram)));
        plan.skipped.insert(self.programs[0].file.clone(), Skip::NotSearched(why));
        plan
    }
}
