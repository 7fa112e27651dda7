//! `--feedback`: one text file for each hand-in, under the hand-in's own path in a folder or a zip.

use std::collections::{BTreeMap, HashSet};
use std::path::{Path, PathBuf};
use std::{fs, io};

use crate::download::file_types::has_zip_extension;
use crate::download::{Download, platforms, zips};
use crate::grades::memory::TeacherGrade;
use crate::grades::outcome::{Grade, Outcome};
use crate::grades::rounded;
use crate::grades::scaling::Scaling;
use crate::hand_ins::files::{Program, plain_files};
use crate::output_file;

const NO_GRADE: &str = "This hand-in has no automatic grade.";
const FILE_NAME: &str = "feedback.txt";

/// Whether the feedback goes into a zip, and not into a folder.
pub fn is_zipped(target: &Path) -> bool {
    has_zip_extension(target) && !target.is_dir()
}

pub struct FeedbackFile {
    pub user: String,
    /// Within the folder or the zip.
    pub path: PathBuf,
    pub text: String,
}

#[derive(Debug, thiserror::Error)]
#[error("{file} cannot be written: {error}")]
pub struct WriteError {
    file: PathBuf,
    error: io::Error,
}

#[derive(Default)]
pub struct Written {
    /// By user.
    pub files: BTreeMap<String, PathBuf>,
    /// The number of files that could not be written.
    pub failures: usize,
    pub errors: Vec<WriteError>,
    /// Other files in the folder. The feedback for a hand-in that has been removed would be uploaded too.
    pub leftovers: Vec<PathBuf>,
    /// The number of files that state no grade, because it cannot be relied on.
    pub without_grade: usize,
}

impl Written {
    pub fn is_complete(&self) -> bool {
        self.failures == 0 && self.without_grade == 0
    }

    pub fn summary(&self, target: &Path) -> String {
        let mut summary = format!("wrote feedback into {}; users: {}", target.display(), self.files.len());
        for (what, count) in [("without a grade", self.without_grade), ("not written", self.failures)] {
            if count > 0 {
                summary += &format!("; {what}: {count}");
            }
        }
        summary
    }
}

/// Moodle finds the student by the name of the folder, or else by the beginning of the file's name.
pub fn path_of_feedback(download: &Download, program: &Program) -> PathBuf {
    if let Some(own_folder) = &program.own_folder {
        return own_folder.join(FILE_NAME);
    }
    let file = zips::on_disk(&program.file);
    let mut path = file.strip_prefix(download.folder()).unwrap_or(file).as_os_str().to_owned();
    path.push(format!(".{FILE_NAME}"));
    path.into()
}

/// The path within the hand-in. The folders above it are the teacher's.
pub fn name_of(download: &Download, program: &Program) -> String {
    let own_folder = program.own_folder.as_ref().map(|own_folder| download.folder().join(own_folder));
    let within = own_folder.and_then(|own_folder| program.file.strip_prefix(own_folder).ok());
    within.map(Path::as_os_str).or(program.file.file_name()).unwrap_or_default().to_string_lossy().into_owned()
}

pub fn text_of_grade(outcome: &Outcome<'_>) -> String {
    match outcome.grade {
        Ok(Grade::Points { points, out_of }) => {
            let earned = outcome.hand_in.best.and_then(|best| best.points.zip(best.max_points));
            let scaled = earned.filter(|(_, all)| *all != out_of);
            let share = |points, all| format!("{} of {}", rounded(points), rounded(all));
            let origin = scaled.map(|(earned, all)| format!(", converted from {}", share(earned, all)));
            format!("points: {}{}", share(points, out_of), origin.unwrap_or_default())
        }
        Ok(Grade::Solved(is_solved)) => format!("solved: {}", if is_solved { "yes" } else { "no" }),
        Err(_) => match outcome.teacher_grade() {
            // The whole group reads the feedback.
            Some(_) if outcome.is_member => "Your grade in the course's gradebook stays as it is.".to_owned(),
            Some(grade) => text_of_teachers(grade, outcome.scaling),
            None => NO_GRADE.to_owned(),
        },
    }
}

fn text_of_teachers(grade: &TeacherGrade, scaling: Option<Scaling>) -> String {
    match grade.points().zip(scaling) {
        Some((points, scaling)) => {
            format!("points: {} of {}, entered by your teacher", rounded(points), rounded(scaling.maximum))
        }
        None => format!("grade: {grade}, entered by your teacher"),
    }
}

pub fn write(files: &[FeedbackFile], target: &Path) -> Written {
    if is_zipped(target) { write_zip(files, target) } else { write_folder(files, target) }
}

/// The zip that Moodle and Canvas take.
pub fn pack(files: &[FeedbackFile]) -> io::Result<Vec<u8>> {
    let paths: Vec<String> = files.iter().map(|file| path_for_moodle(&file.path)).collect();
    let texts = paths.iter().zip(files).map(|(path, file)| (path.as_str(), file.text.as_str()));
    judge_relay_package::pack(texts).map_err(io::Error::other)
}

fn write_zip(files: &[FeedbackFile], target: &Path) -> Written {
    if let Err(error) = pack(files).and_then(|zip| output_file::write(target, &zip)) {
        let errors = vec![WriteError { file: target.to_owned(), error }];
        return Written { failures: files.len(), errors, ..Written::default() };
    }
    let files = files.iter().map(|file| (file.user.clone(), target.join(path_for_moodle(&file.path))));
    Written { files: files.collect(), ..Written::default() }
}

/// Moodle takes the student's number from behind the first `_`, and a teacher may have put one into a name.
fn path_for_moodle(path: &Path) -> String {
    let path = path.to_string_lossy();
    let name = platforms::recognise(&path).and_then(|known| known.student_name).unwrap_or_default();
    name.replace('_', " ") + &path[name.len()..]
}

/// A file that cannot be written is reported, and does not keep the other students from theirs.
fn write_folder(files: &[FeedbackFile], target: &Path) -> Written {
    let mut written = Written::default();
    for FeedbackFile { user, path, text } in files {
        let file = target.join(path);
        match write_file(&file, text) {
            Ok(()) => drop(written.files.insert(user.clone(), file)),
            Err(error) => {
                written.failures += 1;
                written.errors.push(WriteError { file, error });
            }
        }
    }
    let own: HashSet<&PathBuf> = written.files.values().collect();
    written.leftovers = plain_files(target, &mut Vec::new());
    written.leftovers.retain(|file| !own.contains(file));
    written
}

fn write_file(file: &Path, text: &str) -> io::Result<()> {
    file.parent().map(fs::create_dir_all).transpose()?;
    output_file::replace(file, text)
}
