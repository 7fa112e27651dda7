//! Decides which folder of a teacher's own zip has the students. A zip that can be read in two ways needs an answer.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use super::file_types::{is_archive, may_hide_program};
use super::outer_folders::OuterFolder;
use super::paths::{is_litter, stem};
use super::zips::without_extension;

const NAMES_SHOWN: usize = 8;

/// The rule that a missing answer breaks.
#[derive(Debug, PartialEq, thiserror::Error)]
#[error(
    "must be `class` or `student`, because the folder {folder} could be either. As the class, it gives these students: \
     {}. As one student, it gives: {}",
    listed(as_class),
    listed(as_student)
)]
pub struct TwoReadings {
    folder: PathBuf,
    as_class: BTreeSet<String>,
    as_student: BTreeSet<String>,
}

#[derive(Clone, Copy, PartialEq)]
enum Kind {
    Program,
    Archive,
    Document,
}

/// The visible contents of a zip, or of a folder in it.
#[derive(Default)]
pub struct Folder {
    files: BTreeMap<String, Kind>,
    folders: BTreeMap<String, Folder>,
}

impl Folder {
    pub fn add_folder(&mut self, path: &Path) -> &mut Folder {
        path.iter().fold(self, |folder, name| folder.folders.entry(name.to_string_lossy().into()).or_default())
    }

    pub fn add_file(&mut self, path: &Path, is_source: bool) {
        let kind = match path {
            _ if is_archive(path) => Kind::Archive,
            _ if is_source || may_hide_program(path) => Kind::Program,
            _ => Kind::Document,
        };
        let folder = self.add_folder(path.parent().unwrap_or(path));
        if let Some(name) = path.file_name().filter(|_| !is_litter(path)) {
            folder.files.insert(name.to_string_lossy().into(), kind);
        }
    }

    /// The relative path of the folder that has the students. Without an outer folder, the answer plays no part.
    pub fn class(&self, answer: Option<OuterFolder>) -> Result<PathBuf, TwoReadings> {
        let mut path = PathBuf::new();
        let mut parent = self;
        let mut outer = self;
        let mut has_rivals = false;
        while let Some((name, inner)) = outer.fullest_folder() {
            let is_alone = outer.folders.len() == 1 && outer.hand_ins() == 1;
            let is_outer = if path.as_os_str().is_empty() {
                is_alone || inner.outnumbers_rest_of(outer)
            } else if is_alone {
                // A folder within an outer one is another only if it may have a class somewhere below.
                !outer.is_project() && inner.may_lead_to_students()
            } else {
                // A student often has an old and a new folder.
                inner.containers() > 2 && inner.outnumbers_rest_of(outer)
            };
            if !is_outer {
                break;
            }
            has_rivals |= !is_alone;
            path.push(name);
            parent = outer;
            outer = inner;
        }
        let Some(above) = path.parent() else { return Ok(path) };
        let is_clear =
            !has_rivals && outer.folders.len() + outer.count(Kind::Archive) > 1 && outer.has_only_containers();
        match answer {
            Some(OuterFolder::Student) => Ok(above.to_owned()),
            Some(OuterFolder::Class) => Ok(path),
            None if is_clear => Ok(path),
            None => Err(TwoReadings { folder: path, as_class: outer.students(), as_student: parent.students() }),
        }
    }

    /// Names the files and folders that aren't graded because they're outside `class`.
    pub fn note_about_rest(&self, class: &Path) -> Option<String> {
        let mut rest = BTreeSet::new();
        let mut folder = self;
        for name in class.iter().map(|name| name.to_string_lossy()) {
            rest.extend(folder.files.keys().chain(folder.folders.keys().filter(|other| **other != name)).cloned());
            folder = folder.folders.get(&*name)?;
        }
        (!rest.is_empty()).then(|| format!("ignored what's outside the class's folder: {}", listed(&rest)))
    }

    fn students(&self) -> BTreeSet<String> {
        let of_files = self.files.keys().map(|name| without_extension(name).to_owned());
        of_files.chain(self.folders.keys().cloned()).collect()
    }

    fn count(&self, kind: Kind) -> usize {
        self.files.values().filter(|own| **own == kind).count()
    }

    fn has_programs(&self) -> bool {
        self.files.values().any(|kind| *kind != Kind::Document) || self.folders.values().any(Folder::has_programs)
    }

    fn folders_with_programs(&self) -> impl Iterator<Item = (&String, &Folder)> {
        self.folders.iter().filter(|(_, folder)| folder.has_programs())
    }

    fn fullest_folder(&self) -> Option<(&String, &Folder)> {
        self.folders_with_programs().max_by_key(|(_, folder)| folder.containers())
    }

    /// The number of subfolders and archives that may have a program.
    fn containers(&self) -> usize {
        self.folders_with_programs().count() + self.count(Kind::Archive)
    }

    /// The number of hand-ins with a program, if this is the class.
    fn hand_ins(&self) -> usize {
        self.containers() + self.count(Kind::Program)
    }

    /// Nobody is called `main` or `src`.
    fn is_project(&self) -> bool {
        self.files.iter().any(|(name, kind)| *kind == Kind::Program && stem(name).eq_ignore_ascii_case("main"))
            || self.folders.keys().any(|name| name.eq_ignore_ascii_case("src"))
    }

    fn has_only_containers(&self) -> bool {
        self.count(Kind::Program) == 0 && !self.is_project()
    }

    fn may_lead_to_students(&self) -> bool {
        !self.is_project() && (self.hand_ins() > 1 || self.containers() > self.count(Kind::Archive))
    }

    /// Whether this may be the class, and the other programs in `top` stray ones, such as a model solution.
    fn outnumbers_rest_of(&self, top: &Folder) -> bool {
        let strays = top.hand_ins() - 1;
        let has_more_containers = self.containers() > strays.max(1);
        if top.folders_with_programs().count() == 1 {
            // A student often has two loose programs.
            return !self.is_project() && (has_more_containers || self.hand_ins() > strays + 1);
        }
        // If an exercise has parts, other students have subfolders too.
        let nested = top.folders_with_programs().filter(|(_, folder)| folder.containers() > 1).count();
        has_more_containers && !self.is_project() && nested == 1
    }
}

fn listed(names: &BTreeSet<String>) -> String {
    let shown = Vec::from_iter(names.iter().take(NAMES_SHOWN).map(String::as_str)).join(", ");
    if names.len() > NAMES_SHOWN { format!("{shown}, … ({})", names.len()) } else { shown }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The paths are separated by blanks. That of an empty folder ends with `/`.
    fn zip_of(paths: &str) -> Folder {
        let mut top = Folder::default();
        for path in paths.split(' ') {
            match path.strip_suffix('/') {
                Some(folder) => _ = top.add_folder(Path::new(folder)),
                None => top.add_file(Path::new(path), path.ends_with(".py")),
            }
        }
        top
    }

    #[test]
    fn a_clear_zip_needs_no_answer() {
        for (paths, class) in [
            ("ann.py", ""),
            ("ann.py bob.py notes.txt", ""),
            ("ann/total.py ann/helper.py bob/total.py", ""),
            ("ann.py bob/total.py bob/helper.py", ""),
            ("ann.zip bob.zip cem/old/a.py cem/new/a.py", ""),
            ("ann/total.py bob/", ""),
            ("ann/main.py ann/helper.py bob/report.pdf", ""),
            ("week2/ann/main.py week2/bob/main.py week2/cem/main.py notes.txt", "week2"),
            ("week2/ann/a.py week2/bob.tgz week2/task.pdf week2/Thumbs.db desktop.ini", "week2"),
            ("ann/a.py ann/b.py ann/c.py bob/a.py", ""),
            ("ann/1/a.py ann/2/a.py ann/3/a.py bob/1/a.py bob/2/a.py", ""),
            ("ann/old/a.py ann/new/a.py bob/a.py cem/a.py", ""),
            ("week2/ann.zip week2/bob/old/a.py week2/bob/new/a.py", "week2"),
            ("week2/ann/a.py week2/bob/", "week2"),
            ("cs1/week2/ann.zip cs1/week2/bob.zip cs1/grades.csv", "cs1/week2"),
            ("week2/week2/ann/src/a.py week2/week2/bob/a.py", "week2/week2"),
        ] {
            assert_eq!(zip_of(paths).class(None), Ok(class.into()), "{paths}");
        }
    }

    #[test]
    fn two_readings_need_an_answer() {
        for (paths, folder, as_class, as_student) in [
            ("zed/total.py zed/helper.py", "zed", "helper, total", "zed"),
            ("zed/main.py Thumbs.db", "zed", "main", "zed"),
            ("zed/work.tar.gz", "zed", "work", "zed"),
            ("zed/work.ipynb zed/lib/a.py", "zed", "lib, work", "zed"),
            ("zed/src/a.py zed/test/b.py", "zed", "src, test", "zed"),
            ("zed/src/a.py zed/src/b.py", "zed", "src", "zed"),
            ("week2/ann.py week2/bob/a.py week2/cem/a.py", "week2", "ann, bob, cem", "week2"),
            ("week2/ann.py week2/bob.py notes.txt", "week2", "ann, bob", "notes, week2"),
            // A latecomer, or a student with a project folder.
            ("week2/ann/total.py", "week2", "ann", "week2"),
            ("week2/ann/main.py week2/ann/helper.py", "week2", "ann", "week2"),
            ("cs1/week2/ann/src/a.py", "cs1/week2", "ann", "week2"),
            ("cs1/week2/ann.py cs1/week2/bob.py", "cs1/week2", "ann, bob", "week2"),
            // What lies beside the folder may be stray, or the hand-in of another student.
            ("week2/ann/a.py week2/bob/a.py solution.py", "week2", "ann, bob", "solution, week2"),
            ("week2/ann.py week2/bob.py week2/cem.py starter.zip", "week2", "ann, bob, cem", "starter, week2"),
            ("week2/ann/a.py week2/bob/a.py docs/task.pdf", "week2", "ann, bob", "docs, week2"),
            ("week2/ann/main.py week2/bob/main.py solution/main.py", "week2", "ann, bob", "solution, week2"),
            ("week2/ann/a.py week2/bob/a.py week2/cem.py model/a.py", "week2", "ann, bob, cem", "model, week2"),
            ("cs1/in/ann/a.py cs1/in/bob/a.py cs1/in/cem/a.py cs1/model/a.py", "cs1/in", "ann, bob, cem", "in, model"),
            ("week2/ann.py week2/bob.py feedback/", "week2", "ann, bob", "feedback, week2"),
        ] {
            let zip = zip_of(paths);
            let question = zip.class(None).expect_err(paths);
            assert_eq!([listed(&question.as_class), listed(&question.as_student)], [as_class, as_student], "{paths}");
            assert_eq!(zip.class(Some(OuterFolder::Class)), Ok(folder.into()), "{paths}");
            assert_eq!(zip.class(Some(OuterFolder::Student)).ok().as_deref(), Path::new(folder).parent(), "{paths}");
        }
    }

    #[test]
    fn an_answer_overrides_the_rule_but_invents_no_outer_folder() {
        assert_eq!(zip_of("zed/part1/a.py zed/part2/a.py").class(Some(OuterFolder::Student)), Ok("".into()));
        assert_eq!(zip_of("ann.py bob/a.py").class(Some(OuterFolder::Class)), Ok("".into()));
    }

    #[test]
    fn the_question_is_short_for_a_large_class() {
        let paths = Vec::from_iter((100..400).map(|number| format!("week2/{number}.py"))).join(" ");
        let rule = zip_of(&paths).class(None).unwrap_err().to_string();
        assert!(rule.ends_with("106, 107, … (300). As one student, it gives: week2"), "{rule}");
    }

    #[test]
    fn what_is_left_out_is_named() {
        let zip = zip_of("cs1/week2/ann/a.py cs1/week2/bob.pdf cs1/docs/task.pdf notes.txt Thumbs.db");
        assert!(zip.note_about_rest(Path::new("cs1/week2")).unwrap().ends_with(": docs, notes.txt"));
        assert_eq!(zip_of("week2/ann/a.py").note_about_rest(Path::new("week2")), None);
    }
}
