//! A teacher may unpack a download, and zip its folder again. That folder is no hand-in, even if a name such as
//! `CS_101_2030_Homework` looks like one from Canvas.

use std::collections::BTreeSet;
use std::fs;
use std::iter::successors;
use std::path::{Path, PathBuf};

use clap::ValueEnum;

use super::paths::{composed, is_litter};
use super::{platforms, zips};

/// Canvas's ids are longer than this, except on a new server. The numbers in a student's `lab_1_2_a.py` are not.
const OWN_DIGITS_MAX: usize = 2;

/// What the outer folder of a plain zip is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum OuterFolder {
    /// It contains a file, subfolder or archive for each student.
    Class,
    /// It's one student's hand-in.
    Student,
}

impl OuterFolder {
    pub fn of_option(value: &str) -> Option<OuterFolder> {
        OuterFolder::from_str(value, false).ok()
    }
}

/// The relative path of the folders around the platform's files. It is empty if there are none.
pub(super) fn around_download(top: &Path) -> PathBuf {
    let levels =
        Vec::from_iter(successors(Some(PathBuf::new()), |outer| Some(outer.join(only_folder(&top.join(outer))?))));
    let names = |outer: &PathBuf| names_in(&top.join(outer));
    let may_have_hand_ins =
        |outer: &&PathBuf| names(outer).iter().any(|name| platforms::recognise(&composed(name)).is_some());
    let innermost_with_students = levels.iter().rfind(|outer| students(&names(outer)) > 0);
    innermost_with_students.or_else(|| levels.iter().find(may_have_hand_ins)).cloned().unwrap_or_default()
}

/// The name of the folder's only entry, if that is a folder, and is not clearly a hand-in.
fn only_folder(folder: &Path) -> Option<PathBuf> {
    let mut names = names_in(folder);
    // The gradebook or an empty folder may lie beside it.
    names.retain(|name| name.extension().is_none_or(|extension| !extension.eq_ignore_ascii_case("csv")));
    names.retain(|name| !fs::read_dir(folder.join(name)).is_ok_and(|mut entries| entries.next().is_none()));
    let [name] = <[PathBuf; 1]>::try_from(names).ok()?;
    let is_hand_in = platforms::recognise(&composed(&name)).is_some_and(|known| !known.layout.is_ambiguous);
    (!is_hand_in && fs::symlink_metadata(folder.join(&name)).ok()?.is_dir()).then_some(name)
}

/// Whether a folder or zip has the hand-ins of several students.
pub fn holds_class(file: &Path) -> bool {
    if !zips::is_zip(file) {
        return students(&names_in(&file.join(around_download(file)))) > 1;
    }
    let members = zips::members(file, None).unwrap_or_default();
    let within = members.iter().filter_map(|member| member.strip_prefix(file).ok());
    students(&Vec::from_iter(within.flat_map(Path::iter))) > 1
}

/// The number of students whom these names of files clearly denote.
fn students(paths: &[impl AsRef<Path>]) -> usize {
    let student = |path: &str| {
        let known = platforms::recognise(path)?;
        if !known.layout.is_ambiguous {
            return Some(known.student.to_owned());
        }
        // The name counts, because files such as `scan_100_1_a.png` and `scan_101_1_a.png` differ only in the number.
        (known.student.len() > OWN_DIGITS_MAX).then(|| known.owner().trim_end_matches(known.student).to_owned())
    };
    BTreeSet::from_iter(paths.iter().filter_map(|path| student(&composed(path.as_ref())))).len()
}

fn names_in(folder: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    entries.map(|entry| PathBuf::from(entry.file_name())).filter(|name| !is_litter(name)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn folder_with(files: &[&str]) -> tempfile::TempDir {
        let top = tempfile::tempdir().unwrap();
        for file in files {
            fs::create_dir_all(top.path().join(file).parent().unwrap()).unwrap();
            fs::write(top.path().join(file), "").unwrap();
        }
        top
    }

    #[test]
    fn only_a_folder_around_hand_ins_is_skipped() {
        for (files, outer) in [
            (&["hw/Ann_51_assignsubmission_file/a.py", "__MACOSX/._hw", ".DS_Store", "sheet.csv"][..], "hw"),
            (&["CS_101_2030_S/hw/Ann_51_assignsubmission_file/a.py"], "CS_101_2030_S/hw"),
            (&["all/CS_101_2030_S/leeann_101_9001_a.py", "all/Thumbs.db"], "all/CS_101_2030_S"),
            (&["Ann_51_assignsubmission_file/leeann_101_9001_a.py"], ""),
            (&["leeann_101_9001_project/lab_1_2_a.py"], ""),
            (&["hw/Ann_51_assignsubmission_file/a.py", "Bob_52_assignsubmission_file/a.py"], ""),
            (&["hw/leeann_7_9_project/lab_1_2_a.py"], "hw"),
            (&["ann/src/a.py"], ""),
        ] {
            assert_eq!(around_download(folder_with(files).path()), Path::new(outer), "{files:?}");
        }
    }

    #[test]
    fn an_empty_folder_does_not_hide_the_outer_one() {
        let top = folder_with(&["hw/Ann_51_assignsubmission_file/a.py"]);
        fs::create_dir(top.path().join("feedback")).unwrap();
        assert_eq!(around_download(top.path()), Path::new("hw"));
    }

    #[test]
    fn numbered_files_are_no_class() {
        for (files, is_class) in [
            (["Ann_51_assignsubmission_file/a.py", "Bob_52_assignsubmission_file/a.py"], true),
            (["leeann_101_9001_a.py", "roebob_102_9002_a.py"], true),
            (["scan_100_1_a.png", "scan_101_1_a.png"], false),
            (["lab_1_2_a.py", "test_2_2_a.py"], false),
        ] {
            assert_eq!(holds_class(folder_with(&files).path()), is_class, "{files:?}");
        }
    }
}
