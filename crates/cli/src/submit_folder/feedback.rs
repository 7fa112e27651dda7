//! `--feedback`: one text file for each hand-in, under the hand-in's own path in a folder or a zip.

use std::cmp::Reverse;
use std::collections::{BTreeMap, HashSet};
use std::path::{Path, PathBuf};
use std::{fs, io};

use judge_relay_base::visible;
use judge_relay_operations::reports::results::feedback::{self, Feedback};
use judge_relay_operations::reports::results::{ResultCell, ResultTable};
use judge_relay_operations::{Outcome, Session};
use judge_relay_protocol::Verdict;
use judge_relay_protocol::problem::scoring::Points;

use super::doubts::Doubt;
use super::download::Download;
use super::files::{Program, plain_files};
use super::grades::{Grade, HandIns};
use super::{Graded, output_file, platforms, zips};
use crate::conditions::named;
use crate::operation::operate_again;
use crate::results::feedback::{replace, text_of_points, text_of_submission};

const FILE_NAME: &str = "feedback.txt";
const BEST_COUNTS: &str = "The best of the files below counts.";

/// Whether the feedback goes into a zip, and not into a folder.
pub(crate) fn is_zipped(target: &Path) -> bool {
    zips::is_zip(target) && !target.is_dir()
}

pub(super) struct Writer<'a> {
    pub session: Session<'a>,
    pub download: &'a Download,
    /// The results of the one problem.
    pub results: &'a ResultTable,
    /// With these, the feedback states the grade of the hand-in by itself, and not the user's result.
    pub hand_ins: Option<HandIns>,
    pub doubts: &'a [Doubt],
}

struct FeedbackFile<'a> {
    user: &'a str,
    /// Within the folder or the zip.
    path: PathBuf,
    text: String,
}

#[derive(Default)]
pub(super) struct Written {
    /// By user.
    pub files: BTreeMap<String, PathBuf>,
    /// The number of files that could not be written.
    pub failures: usize,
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

impl Writer<'_> {
    pub async fn write(&self, graded: &[&Graded], target: &Path) -> Outcome<Written> {
        let mut by_user: BTreeMap<&str, Vec<&Graded>> = BTreeMap::new();
        for &one in graded {
            by_user.entry(&one.program.user).or_default().push(one);
        }
        let without_grade = by_user.values().filter(|programs| self.lacks_grade(programs)).count();
        let mut files = Vec::new();
        for (user, mut programs) in by_user {
            let Some(first) = programs.first() else { continue };
            let path = self.path_of_feedback(&first.program);
            programs.sort_by_key(|one| Reverse(Standing::of_file(one)));
            files.push(FeedbackFile { user, path, text: self.text(user, &programs).await? });
        }
        let written = if is_zipped(target) { write_zip(&files, target) } else { write_folder(&files, target) };
        Ok(Written { without_grade, ..written })
    }

    fn lacks_grade(&self, programs: &[&Graded]) -> bool {
        let Some(hand_ins) = &self.hand_ins else { return false };
        programs.iter().any(|one| hand_ins.lacks_grade(self.download, &one.program.file))
    }

    /// Moodle finds the student by the name of the folder, or else by the beginning of the file's name.
    fn path_of_feedback(&self, program: &Program) -> PathBuf {
        if let Some(own_folder) = &program.own_folder {
            return own_folder.join(FILE_NAME);
        }
        let file = zips::on_disk(&program.file);
        let mut path = file.strip_prefix(self.download.folder()).unwrap_or(file).as_os_str().to_owned();
        path.push(format!(".{FILE_NAME}"));
        path.into()
    }

    /// `programs` begins with the best one.
    async fn text(&self, user: &str, programs: &[&Graded]) -> Outcome<String> {
        let row = self.results.items.iter().find(|row| row.user_id == user);
        let mut lines = vec![format!("Feedback for {}", named(user, row.and_then(|row| row.user_name.as_deref())))];
        match row.and_then(|row| row.cells.values().next()) {
            _ if self.lacks_grade(programs) => lines.push(text_of_grade(None)),
            _ if self.hand_ins.is_some() => {
                lines.push(text_of_grade(programs.iter().filter_map(|one| Grade::of(one)).max()));
                lines.extend((programs.len() > 1).then(|| BEST_COUNTS.to_owned()));
            }
            Some(cell) => {
                lines.push(text_of_points(cell));
                if programs.iter().all(|one| Standing::of_file(one) < Standing::of_cell(cell)) {
                    lines.push("This result comes from another submission than the files below.".to_owned());
                } else if programs.len() > 1 {
                    lines.push(BEST_COUNTS.to_owned());
                }
            }
            None => lines.push("No submission counts.".to_owned()),
        }
        let doubts = self.doubts.iter().filter(|doubt| doubt.user == user);
        lines.extend(doubts.map(|doubt| visible::line(&doubt.describe()) + "."));
        for one in programs {
            lines.push(format!("\n== {} ==", visible::line(&self.name_of(&one.program))));
            if !one.used.is_empty() {
                let name = |file: &PathBuf| file.file_name().unwrap_or_default().to_string_lossy().into_owned();
                let names: Vec<String> = one.used.iter().map(name).collect();
                lines.push(format!("judged with: {}", visible::line(&names.join(", "))));
            }
            lines.push(self.text_of_file(one).await?);
        }
        Ok(visible::lines(&lines.join("\n")) + "\n")
    }

    /// The path within the hand-in. The folders above it are the teacher's.
    fn name_of(&self, program: &Program) -> String {
        let own_folder = program.own_folder.as_ref().map(|own_folder| self.download.folder().join(own_folder));
        let within = own_folder.and_then(|own_folder| program.file.strip_prefix(own_folder).ok());
        within.map(Path::as_os_str).or(program.file.file_name()).unwrap_or_default().to_string_lossy().into_owned()
    }

    async fn text_of_file(&self, one: &Graded) -> Outcome<String> {
        if one.status.excluded {
            return Ok("This file does not count.".to_owned());
        }
        if one.verdict().is_none() {
            return Ok("This file is not judged.".to_owned());
        }
        let feedback = operate_again(async || feedback::read(self.session, one.status.id).await).await?;
        let points = feedback.as_ref().and_then(|Feedback { submission, .. }| submission.score);
        let points = points.map(|points| format!("points of this file: {points}\n")).unwrap_or_default();
        Ok(points + text_of_submission(feedback.as_ref()).as_str())
    }
}

/// How good a result is. The default is that of a file that does not count.
#[derive(Default, PartialEq, Eq, PartialOrd, Ord)]
struct Standing {
    score: Points,
    is_solved: bool,
    counts: bool,
}

impl Standing {
    fn of_file(one: &Graded) -> Standing {
        if one.status.excluded {
            return Standing::default();
        }
        let score = one.status.score.and_then(|score| score.try_into().ok()).unwrap_or_default();
        Standing { score, is_solved: one.has_verdict(Verdict::Accepted), counts: true }
    }

    fn of_cell(cell: &ResultCell) -> Standing {
        Standing { score: cell.score.unwrap_or_default(), is_solved: cell.solved, counts: true }
    }
}

fn text_of_grade(grade: Option<Grade>) -> String {
    match grade {
        Some(Grade { score: Some(score), max_score: Some(max_score), .. }) => format!("points: {score} of {max_score}"),
        Some(Grade { is_solved, .. }) => format!("solved: {}", if is_solved { "yes" } else { "no" }),
        None => "This hand-in has no automatic grade.".to_owned(),
    }
}

fn write_zip(files: &[FeedbackFile<'_>], target: &Path) -> Written {
    let paths: Vec<String> = files.iter().map(|file| path_for_moodle(&file.path)).collect();
    let zip =
        judge_relay_package::pack(paths.iter().zip(files).map(|(path, file)| (path.as_str(), file.text.as_str())));
    if let Err(error) = zip.map_err(io::Error::other).and_then(|zip| output_file::write(target, &zip)) {
        report_failure(target, &error);
        return Written { failures: files.len(), ..Written::default() };
    }
    let files = files.iter().zip(paths).map(|(file, path)| (file.user.to_owned(), target.join(path)));
    Written { files: files.collect(), ..Written::default() }
}

/// Moodle takes the student's number from behind the first `_`, and a teacher may have put one into a name.
fn path_for_moodle(path: &Path) -> String {
    let path = path.to_string_lossy();
    let name = platforms::recognise(&path).and_then(|known| known.student_name).unwrap_or_default();
    name.replace('_', " ") + &path[name.len()..]
}

/// A file that cannot be written is reported, and does not keep the other students from theirs.
fn write_folder(files: &[FeedbackFile<'_>], target: &Path) -> Written {
    let mut written = Written::default();
    for FeedbackFile { user, path, text } in files {
        let file = target.join(path);
        match write_file(&file, text) {
            Ok(()) => drop(written.files.insert((*user).to_owned(), file)),
            Err(error) => {
                written.failures += 1;
                report_failure(&file, &error);
            }
        }
    }
    warn_of_leftovers(target, &written.files.values().collect());
    written
}

fn report_failure(file: &Path, error: &io::Error) {
    err!("{}", visible::line(&format!("{} cannot be written: {error}", file.display())));
}

fn write_file(file: &Path, text: &str) -> io::Result<()> {
    file.parent().map(fs::create_dir_all).transpose()?;
    replace(file, text)
}

/// The feedback for a hand-in that has been removed would go into the zip too.
fn warn_of_leftovers(target: &Path, written: &HashSet<&PathBuf>) {
    let mut leftovers = plain_files(target, &mut Vec::new());
    leftovers.retain(|file| !written.contains(file));
    if let Some(example) = leftovers.first() {
        let example = visible::line(&example.to_string_lossy());
        err!(
            "warning: the feedback's folder has files that this run has not written: {}, such as {example}",
            leftovers.len()
        );
    }
}
