//! Sorts the results and the skipped files of a download by student. A user's other submissions play no part.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use judge_relay_judging::problem::scoring::Points;
use serde::{Deserialize, Serialize};
use unicode_normalization::char::is_combining_mark;
use uuid::Uuid;

use super::history::Held;
use super::memory::Memory;
use super::outcome::NoGrade;
use crate::download::platforms::{Layout, PlatformPath};
use crate::download::{Download, zips};
use crate::hand_ins::skip::{self, Skip};
use crate::projects::causes::Diagnosis;
use crate::projects::doubts::Doubt;
use crate::projects::graded::{Graded, Withheld};

/// The result of a program. The better one is the greater.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Score {
    /// `None` for a pass-fail problem.
    pub points: Option<Points>,
    pub is_solved: bool,
    pub max_points: Option<Points>,
}

impl Score {
    /// `None` if the submission is excluded, or has no verdict.
    pub fn of(one: &Graded) -> Option<Score> {
        let score = Score { points: one.score, is_solved: one.is_accepted(), max_points: one.max_score };
        (one.verdict.is_some() && !one.is_excluded).then_some(score)
    }

    pub fn is_perfect(self) -> bool {
        self.is_solved && self.points == self.max_points
    }

    pub fn is_zero(self) -> bool {
        !self.is_solved && self.points.unwrap_or_default() == Points::default()
    }
}

/// Why a hand-in may deserve more than its best score.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, thiserror::Error)]
pub enum Gap {
    #[error("{0}")]
    Skipped(String),
    #[error("a submission is parked or cancelled")]
    Unjudged,
    #[error("the grade may be too low: {0}")]
    Doubted(String),
    /// The doubt is about a file that wasn't read.
    #[error("the grade may be too low: {0}")]
    Unread(String),
    /// Its other tries weren't submitted, and nothing looked for doubts.
    #[error("its submission was excluded or unjudged when it was graded; grade it again")]
    Unfinished,
}

/// What has become of one student's files. A stored grading has its JSON, without what follows from the verdict.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct HandIn {
    /// What the teacher calls the student.
    pub student: String,
    /// The users of its submissions. Only a pattern can find more than one.
    pub users: BTreeSet<String>,
    /// The user whose submission counts, or else the one whose files were skipped.
    pub user: Option<String>,
    /// The student's number in the gradebook.
    pub number: Option<u64>,
    /// The student's name in the paths, if it can be compared with that in the gradebook.
    pub name: Option<String>,
    /// A path of it, for messages.
    pub file: String,
    #[serde(skip)]
    pub best: Option<Score>,
    /// The submission with the best score, or else any.
    #[serde(skip)]
    pub submission_id: Option<Uuid>,
    /// Names the start, if the teacher may expect another one.
    pub choice: Option<String>,
    #[serde(skip)]
    pub diagnosis: Diagnosis,
    /// The doubts that withhold no grade.
    pub doubts: Vec<String>,
    pub gap: Option<Gap>,
    pub withheld: Option<Withheld>,
    /// Whether the teacher has kept its verdict from an older version of the problem.
    #[serde(skip)]
    pub is_verdict_kept: bool,
    /// Whether a stored grading has its verdict from an outdated version of the problem.
    #[serde(skip)]
    pub is_outdated: bool,
    /// Whether a code page may have changed the name.
    pub may_be_garbled: bool,
    /// Only Canvas marks this in a path.
    pub is_late: bool,
    /// That of its files' contents. `None` if it was stored without one.
    pub digest: Option<Uuid>,
    #[serde(skip)]
    pub held: Option<Held>,
    #[serde(skip)]
    pub memory: Memory,
}

impl HandIn {
    /// Why its score can't be relied on.
    pub fn why_withheld(&self) -> Option<NoGrade> {
        let gap = self.gap.clone().filter(|_| !self.best.is_some_and(Score::is_perfect));
        self.withheld.map(NoGrade::Withheld).or(gap.map(NoGrade::Gap))
    }

    pub(super) fn reliable_score(&self) -> Result<Score, NoGrade> {
        match self.why_withheld() {
            Some(why) => Err(why),
            None => self.best.ok_or(NoGrade::Excluded),
        }
    }
}

/// What has become of the files of a download.
pub struct Run<'a> {
    pub download: &'a Download,
    /// Only for a platform's download.
    pub layout: Option<&'static Layout>,
    /// The user of each file.
    pub owners: &'a BTreeMap<PathBuf, String>,
    pub graded: &'a [Graded],
    pub skipped: &'a [(PathBuf, Skip)],
    pub doubts: &'a [Doubt],
    /// By user, with a path of the hand-in.
    pub held: &'a BTreeMap<String, (PathBuf, Held)>,
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Owner {
    /// With the platform's id.
    Student(String),
    /// The path isn't a platform's.
    User(String),
    /// Nobody's name is in this file or folder of a platform's download, but it may be someone's hand-in.
    Unknown(String),
}

impl Run<'_> {
    /// In the order of the students' names.
    pub fn hand_ins(&self) -> Vec<HandIn> {
        let mut all = BTreeMap::new();
        for one in self.graded {
            let user = &one.program.user;
            let Some(hand_in) = self.owner(&mut all, &one.program.file, Some(user)) else { continue };
            hand_in.student = one.program.name.as_ref().map_or_else(|| user.clone(), |name| format!("{name} ({user})"));
            hand_in.users.insert(user.clone());
            if Score::of(one) >= hand_in.best {
                hand_in.submission_id = Some(one.id);
                hand_in.user = Some(user.clone());
            }
            if !one.is_excluded {
                hand_in.best = hand_in.best.max(Score::of(one));
                hand_in.choice.clone_from(&one.choice);
                hand_in.diagnosis.clone_from(&one.diagnosis);
                hand_in.withheld = hand_in.withheld.or(one.withheld);
                hand_in.is_verdict_kept |= one.is_verdict_kept;
                if one.verdict.is_none() {
                    hand_in.gap = Some(Gap::Unjudged);
                }
            }
        }
        for (file, why) in skip::failures(self.skipped) {
            let user = self.owners.get(zips::on_disk(file));
            if let Some(hand_in) = self.owner(&mut all, file, user.map(String::as_str)) {
                hand_in.user = hand_in.user.take().or(user.cloned());
                hand_in.gap.get_or_insert_with(|| Gap::Skipped(self.download.shown(&why.remark(file))));
            }
        }
        for doubt in self.doubts {
            match self.owner(&mut all, &doubt.file, Some(&doubt.user)) {
                Some(hand_in) if doubt.withholds_grade => {
                    let gap = if doubt.is_about_unread_file { Gap::Unread } else { Gap::Doubted };
                    hand_in.gap.get_or_insert(gap(doubt.remark()));
                }
                Some(hand_in) => hand_in.doubts.push(doubt.remark()),
                None => {}
            }
        }
        for (user, (file, held)) in self.held {
            if let Some(hand_in) = self.owner(&mut all, file, Some(user)) {
                hand_in.user = Some(user.clone());
                hand_in.held = Some(held.clone());
            }
        }
        let mut hand_ins: Vec<HandIn> = all.into_values().collect();
        hand_ins.sort_by(|one, other| one.student.cmp(&other.student));
        hand_ins
    }

    /// A tool that lacks a letter puts `?` in its place, and one that misreads it puts signs.
    fn may_be_garbled(&self, name: &str) -> bool {
        let is_letter = |c: char| c.is_alphabetic() || is_combining_mark(c);
        name.chars().any(|c| c == '?' || (!c.is_ascii() && (self.download.encoding.is_some() || !is_letter(c))))
    }

    fn owner<'h>(
        &self,
        all: &'h mut BTreeMap<Owner, HandIn>,
        file: &Path,
        user: Option<&str>,
    ) -> Option<&'h mut HandIn> {
        let relative = self.download.relative(file);
        let new = HandIn { file: self.download.shown(&file.to_string_lossy()), ..HandIn::default() };
        let Some(path) = self.layout.and_then(|layout| layout.platform.recognise(&relative)) else {
            let (owner, student) = match user {
                Some(user) => (Owner::User(user.to_owned()), user),
                None => {
                    let top = relative.split('/').next().filter(|_| self.layout.is_some())?;
                    (Owner::Unknown(top.to_owned()), top)
                }
            };
            return Some(all.entry(owner).or_insert(HandIn { student: student.to_owned(), ..new }));
        };
        let PlatformPath { student, student_name, .. } = path;
        Some(all.entry(Owner::Student(student.to_owned())).or_insert(HandIn {
            student: student_name.map_or_else(|| student.to_owned(), |name| format!("{name} ({student})")),
            number: path.number(),
            name: student_name.filter(|_| self.layout.is_some_and(|layout| !layout.is_anonymous)).map(str::to_owned),
            may_be_garbled: student_name.is_some_and(|name| self.may_be_garbled(name)),
            is_late: path.is_late(),
            ..new
        }))
    }
}
