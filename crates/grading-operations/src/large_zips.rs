//! Counts the files in the students' zips, before the paths of all are held in memory.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::path::{Path, PathBuf};

use judge_relay_grading::download::{Download, platforms, zips};
use judge_relay_grading::hand_ins::files::{Found, plain_files};
use judge_relay_grading::hand_ins::skip::Skip;
use judge_relay_operations::Outcome;
use judge_relay_operations::problems::upload::no_temporary_file;

use super::limits::{Excess, Limits, PlanningTime};

/// A longer path counts as several files.
const PATH_BYTES: usize = 256;

/// The zips with which a student has too many files.
#[derive(Default)]
pub(super) struct LargeZips(BTreeSet<PathBuf>);

impl LargeZips {
    /// Empties those zips, so that all later steps skip them. The download must be a temporary copy.
    pub async fn empty(download: &Download, limits: &Limits, time: &PlanningTime) -> Outcome<LargeZips> {
        let mut large = BTreeSet::new();
        let mut by_student: BTreeMap<String, usize> = BTreeMap::new();
        let mut total = 0;
        for zip in plain_files(download.folder(), &mut Vec::new()).into_iter().filter(|file| zips::is_zip(file)) {
            let count = time.spend(|| count_files(&zip)).await?;
            let path = download.relative(&zip);
            let student = platforms::recognise(&path).map_or(path.as_str(), |known| known.prefix);
            let of_student = by_student.entry(student.to_owned()).or_default();
            if *of_student + count > limits.zipped_files_of_hand_in {
                File::create(&zip).map_err(|error| no_temporary_file(&error))?;
                large.insert(zip);
                continue;
            }
            *of_student += count;
            total += count;
            if total > limits.zipped_files {
                return Err(Excess::ZippedFiles(limits.zipped_files).into());
            }
        }
        Ok(LargeZips(large))
    }

    /// Gives each emptied zip the true reason why it is skipped.
    pub fn explain(&self, found: &mut Found, limits: &Limits) {
        let most = limits.zipped_files_of_hand_in;
        for (_, why) in found.skipped.iter_mut().filter(|(file, why)| why.is_failure() && self.0.contains(file)) {
            *why = Skip::NotSearched(format!(
                "the zips of its hand-in have more than {most} files; remove those that the program does not need"
            ));
        }
    }
}

fn count_files(zip: &Path) -> usize {
    zips::members(zip, None).unwrap_or_default().iter().map(|file| file.as_os_str().len().div_ceil(PATH_BYTES)).sum()
}
