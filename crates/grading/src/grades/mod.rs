//! The grade of each hand-in by itself. Unlike the results, it ignores the user's other submissions.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::path::{Path, PathBuf};

use judge_relay_protocol::Verdict;
use judge_relay_protocol::problem::scoring::Points;

use crate::download::Download;
use crate::download::platforms::Platform;
use crate::hand_ins::skip::Skip;
use crate::projects::doubts::Doubt;
use crate::projects::graded::Graded;

/// The result of a submission. The better one is the greater.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Grade {
    /// `None` for a pass-fail problem.
    pub score: Option<Points>,
    pub is_solved: bool,
    pub max_score: Option<Points>,
}

impl Grade {
    /// `None` if the submission is excluded, or has no verdict.
    pub fn of(one: &Graded) -> Option<Grade> {
        let grade = Grade { score: one.score, is_solved: one.has_verdict(Verdict::Accepted), max_score: one.max_score };
        (one.verdict.is_some() && !one.is_excluded).then_some(grade)
    }

    fn is_perfect(self) -> bool {
        self.is_solved && self.score == self.max_score
    }
}

/// Why a hand-in has no grade that can be relied on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NoGrade {
    Skipped,
    Unjudged,
    Doubted,
    Outdated,
    Excluded,
}

impl fmt::Display for NoGrade {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            NoGrade::Skipped => "a file of the hand-in was skipped",
            NoGrade::Unjudged => "a submission is parked or cancelled",
            NoGrade::Doubted => "the grade may be too low; see the line that begins with `check`",
            NoGrade::Outdated => "a result is from an older version of the problem; rejudge it",
            NoGrade::Excluded => "the submission is excluded",
        })
    }
}

/// The files of a download that have one student's number.
#[derive(Default)]
pub struct HandIn {
    /// The student's name in the paths, if the platform puts one there that can be compared.
    pub name: Option<String>,
    /// A path of it, for messages.
    pub file: PathBuf,
    /// The best of its submissions.
    pub best: Option<Grade>,
    /// Why a better one may be missing.
    pub gap: Option<NoGrade>,
    pub is_outdated: bool,
}

impl HandIn {
    pub fn grade(&self) -> Result<Grade, NoGrade> {
        match (self.best, self.gap) {
            _ if self.is_outdated => Err(NoGrade::Outdated),
            (Some(best), None) => Ok(best),
            (Some(best), _) if best.is_perfect() => Ok(best),
            (_, gap) => Err(gap.unwrap_or(NoGrade::Excluded)),
        }
    }
}

/// What has become of the files of a download.
#[derive(Clone, Copy)]
pub struct Run<'a> {
    pub download: &'a Download,
    pub graded: &'a [Graded],
    pub skipped: &'a [(PathBuf, Skip)],
    pub doubts: &'a [Doubt],
}

pub struct HandIns {
    pub platform: Platform,
    pub by_number: BTreeMap<u64, HandIn>,
    /// Submitted programs whose path has no number. Only a pattern can select them.
    pub without_number: Vec<PathBuf>,
}

impl HandIns {
    /// `outdated` are the users with a result from an older version of the problem.
    pub fn of(run: Run<'_>, platform: Platform, outdated: &BTreeSet<&str>) -> HandIns {
        let mut all = HandIns { platform, by_number: BTreeMap::new(), without_number: Vec::new() };
        let download = run.download;
        for one in run.graded {
            let Some(hand_in) = all.owner(download, &one.program.file) else {
                all.without_number.push(one.program.file.clone());
                continue;
            };
            if !one.is_excluded {
                hand_in.best = hand_in.best.max(Grade::of(one));
                hand_in.is_outdated |= outdated.contains(one.program.user.as_str());
                hand_in.gap = hand_in.gap.or(one.verdict.is_none().then_some(NoGrade::Unjudged));
            }
        }
        let skipped = run.skipped.iter().filter(|(_, why)| why.is_failure());
        let skipped = skipped.map(|(file, _)| (file, NoGrade::Skipped));
        for (file, gap) in skipped.chain(run.doubts.iter().map(|doubt| (&doubt.file, NoGrade::Doubted))) {
            if let Some(hand_in) = all.owner(download, file) {
                hand_in.gap.get_or_insert(gap);
            }
        }
        all
    }

    /// Whether the hand-in with this file has no grade that can be relied on.
    pub fn lacks_grade(&self, download: &Download, file: &Path) -> bool {
        let number = download.relative(file).and_then(|path| self.platform.recognise(path)?.number());
        number.and_then(|number| self.by_number.get(&number)).is_some_and(|hand_in| hand_in.grade().is_err())
    }

    fn owner(&mut self, download: &Download, file: &Path) -> Option<&mut HandIn> {
        let path = self.platform.recognise(download.relative(file)?)?;
        let name = path.student_name.map(str::to_owned);
        let new = || HandIn { name, file: file.to_owned(), ..HandIn::default() };
        Some(self.by_number.entry(path.number()?).or_insert_with(new))
    }
}
