//! What a version of a problem says beside its [`Definition`].

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::Definition;
use super::scoring::ScoreMode;

/// A replica or a judge that does not know one of these fields may judge without it, so unknown fields are ignored.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Details {
    /// The title that the package gives to the problem.
    pub name: Option<String>,
    /// Indexes of the cases whose data submitters may see.
    pub samples: BTreeSet<usize>,
    /// By the index of a case, a text that is shown in place of its answer, which only the checker understands.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub shown_answers: BTreeMap<usize, String>,
    /// Whether submitters may see the data of all cases.
    pub is_open: bool,
    /// Whether submissions are compiled with `ONLINE_JUDGE`.
    pub online_judge: bool,
    /// Neither the files nor the options state a time limit.
    pub is_time_limit_guessed: bool,
    /// How the package's format derives a time limit, if it does.
    pub time_rule: Option<TimeRule>,
    /// Whether it came from an ICPC package in the 2025-09 format. Earlier releases didn't record this.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_icpc_2025: bool,
    /// Whether runs get the included files, which they can print.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub include_in_runs: bool,
    /// Whether feedback shows what a program printed, although that can quote included files that runs do not get.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_full_feedback: bool,
    /// The SQL function `note_problem_scale()` reads this.
    #[serde(skip_serializing_if = "ScoreMode::is_max")]
    pub score_mode: ScoreMode,
    /// The author's names for the files of [`Definition::jury_programs`], if known.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub jury_files: Vec<String>,
    /// The settings as the author's files state them, even if options replace them, and which ones a download has
    /// changed since. The next upload uses this to tell whether it would hide or undo a change.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub stated: BTreeMap<String, String>,
    /// The [`UploadOptions`](super::UploadOptions) that were given or kept, by name. A download leaves them out.
    pub options: Option<serde_json::Map<String, serde_json::Value>>,
}

impl Details {
    /// Only ICPC packages have a time rule.
    pub fn is_legacy_icpc(&self) -> bool {
        self.time_rule.is_some() && !self.is_icpc_2025
    }

    /// Whether submitters may see the data of the case with this index.
    pub fn is_public(&self, case: usize) -> bool {
        self.is_open || self.samples.contains(&case)
    }

    /// The texts that submitters see in place of a public case's input and answer. An interactor's files are withheld,
    /// unless the problem is open.
    pub fn shown_texts(&self, definition: &Definition, case: usize) -> [Option<&str>; 2] {
        let withheld = (definition.judging.is_interactive() && !self.is_open).then_some("");
        [withheld, self.shown_answers.get(&case).map(String::as_str).or(withheld)]
    }
}

/// How a time limit follows from the slowest accepted solution.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TimeRule {
    /// The limit is at least this share of the solution's time.
    pub percent: u32,
    /// The limit is a multiple of this.
    pub resolution_ms: u32,
}

impl TimeRule {
    /// The default of the legacy ICPC format.
    pub const LEGACY: TimeRule = TimeRule { percent: 500, resolution_ms: 1_000 };

    pub fn limit_ms(self, slowest_ms: u32) -> u64 {
        let least = (u64::from(slowest_ms) * u64::from(self.percent)).div_ceil(100);
        least.max(u64::from(*super::TIME_MS.start())).next_multiple_of(self.resolution_ms.max(1).into())
    }
}
