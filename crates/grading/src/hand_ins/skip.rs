//! Why a file of a folder is not submitted, and the lines that say so.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::{fmt, io};

/// The file names that a line for many files gives as examples.
const NAMES_SHOWN: usize = 3;

pub enum Skip {
    Hidden,
    NoPlainFile,
    NoProgram,
    /// No other file of its user is a program either.
    NoProgramOfUser,
    EmptyFolder,
    SeveralPrograms,
    /// The pattern matches no file of its hand-in.
    NoMatch,
    /// Another file of its hand-in is the program.
    BesideProgram,
    Archive,
    /// With the reader's message.
    BadZip(String),
    ZipWithoutProgram,
    /// The reason would be a failure, but the zip is directly in the folder, and may be the teacher's own.
    LooseZip(Box<Skip>),
    /// With the limit of the search that its hand-in exceeds.
    NotSearched(String),
    Test,
    /// No submission of its hand-in uses this source.
    Unused,
    /// Another start counts.
    OtherStart,
    /// The pattern finds this user in several hand-ins.
    Namesakes(String),
    /// The reason would be harmless, but the hand-in has nothing else.
    WholeHandIn(Box<Skip>),
    NameIsNotUnicode,
    Unreadable(io::Error),
    /// With the rule that its submission breaks.
    Refused(String),
    /// Its user was erased while the grading was running.
    Erased,
}

impl Skip {
    /// Whether a user's program may have gone unjudged.
    pub fn is_failure(&self) -> bool {
        let is_no_program =
            matches!(self, Skip::Hidden | Skip::NoPlainFile | Skip::NoProgram | Skip::EmptyFolder | Skip::LooseZip(_));
        !is_no_program && !self.is_beside_program()
    }

    fn is_beside_program(&self) -> bool {
        matches!(self, Skip::BesideProgram | Skip::Test | Skip::Unused | Skip::OtherStart)
    }
}

impl fmt::Display for Skip {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Skip::Hidden => f.write_str("it is hidden, or a tool has made it"),
            Skip::NoPlainFile => f.write_str("it is a link or a special file"),
            Skip::NoProgram => f.write_str("its extension names no language"),
            Skip::NoProgramOfUser => f.write_str("its extension names no language, and this user has no program"),
            Skip::EmptyFolder => f.write_str("the folder is empty"),
            Skip::SeveralPrograms => f.write_str("this user has several programs; keep one, or choose with --pattern"),
            Skip::NoMatch => f.write_str(
                "its path does not match --pattern or --platform; rename it, or remove it if it is no hand-in",
            ),
            Skip::BesideProgram => f.write_str("another file of this user is the program"),
            Skip::Archive => f.write_str("it is an archive; replace it by a folder of that name with its files"),
            Skip::BadZip(why) => write!(f, "the zip cannot be read: {why}"),
            Skip::ZipWithoutProgram => f.write_str("the zip has no program"),
            Skip::LooseZip(why) => write!(f, "{why} (ignore this if the zip is your own)"),
            Skip::Test => f.write_str("it tests other files of this user"),
            Skip::Unused => f.write_str("the submitted program does not seem to use it"),
            Skip::OtherStart => f.write_str("another file of this user seems to be the start"),
            Skip::Namesakes(user) => {
                write!(f, "{user} has several hand-ins, and may be two students; rename one, or change --pattern")
            }
            Skip::WholeHandIn(why) => write!(f, "{why}, so this hand-in gets no grade"),
            Skip::NameIsNotUnicode => {
                f.write_str("the user's name is not UTF-8; rename it, or pass the download as a zip with --encoding")
            }
            Skip::Unreadable(error) => write!(f, "it cannot be read: {error}"),
            Skip::Erased => {
                f.write_str("the student was erased during this grading; remove their hand-in before you grade again")
            }
            Skip::NotSearched(rule) | Skip::Refused(rule) => f.write_str(rule),
        }
    }
}

/// Harmless files are summed up, so that they do not hide the lines that need the teacher.
pub fn lines(skipped: &[(PathBuf, Skip)]) -> Vec<String> {
    let mut hidden = Vec::new();
    let mut beside_programs = Vec::new();
    let mut lines = Vec::new();
    for (file, why) in skipped {
        match why {
            Skip::Hidden => hidden.push(file.as_path()),
            _ if why.is_beside_program() => beside_programs.push(file.as_path()),
            _ => lines.push(format!("skipped {}: {why}", file.display())),
        }
    }
    lines.extend(summary("hidden and system files", &hidden));
    lines.extend(summary("other files beside the programs", &beside_programs));
    lines
}

fn summary(what: &str, files: &[&Path]) -> Option<String> {
    let names: BTreeSet<_> = files.iter().filter_map(|file| Some(file.file_name()?.to_string_lossy())).collect();
    let more = if names.len() > NAMES_SHOWN { ", ..." } else { "" };
    let shown = names.into_iter().take(NAMES_SHOWN).collect::<Vec<_>>().join(", ");
    (!files.is_empty()).then(|| format!("ignored {what}: {} ({shown}{more})", files.len()))
}
