//! What the operator should know about rows that were not refused, such as a score or a source that was left out.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use judge_relay_tabular::quoted;
use serde::Serialize;

/// Enough for the languages of a site.
const EXAMPLES_MAX: usize = 20;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum WarningKind {
    NeedsUpdate,
    CannotBeUpdated,
    ConflictingDuplicate,
    InvalidScore,
    ScoreAboveMaximum,
    NoMaxScore,
    NoScore,
    OtherMaxScore,
    NoSource,
    SourceEncoding,
    SourceEscaped,
    SourceIsList,
    SourceTooLarge,
    NoLanguage,
    UnknownLanguage,
    ProblemNotUploaded,
    LanguageNotAllowed,
}

impl WarningKind {
    /// `example` is a value of the row that helps to find the cause.
    pub(super) fn with(self, example: &str) -> Warning {
        Warning { kind: self, example: Some(example.chars().take(128).collect()) }
    }

    /// Whether the file has a score or source that the database lacks, and that `--update` should store. It mustn't
    /// replace the first of two duplicates, and it can't change a submission that was rejudged.
    fn loses_data(self) -> bool {
        !matches!(
            self,
            Self::NoScore | Self::OtherMaxScore | Self::NoSource | Self::ConflictingDuplicate | Self::CannotBeUpdated
        )
    }

    /// What follows the number of rows.
    fn message(self) -> &'static str {
        match self {
            Self::NeedsUpdate => "imported before, and now with a new score or source: pass --update to store it",
            Self::CannotBeUpdated => {
                "with a new score or source that is not stored: the submission was rejudged or excluded, or has expired"
            }
            Self::ConflictingDuplicate => {
                "ignored: an earlier row has the same external_id, but a different score or source"
            }
            Self::InvalidScore => {
                "score left out: score and max_score must be numbers, at least 0 and without thousands separators"
            }
            Self::ScoreAboveMaximum => {
                "score left out: it is above max_score (by default the problem's points). The lower scores of these \
                 problems are then probably wrong too: export scores on the problems' scale, and import with --update"
            }
            Self::NoMaxScore => {
                "score left out: its maximum is unknown; upload the problem with points, or add a column max_score"
            }
            Self::NoScore => "without a score, although their problem has points: add a column score",
            Self::OtherMaxScore => {
                "with a maximum score that differs from the uploaded problem's points: the results convert each score \
                 by its share of max_score, so check that column"
            }
            Self::NoSource => "source left out: it is missing; add it, or map it with --column source=HEADER",
            Self::SourceEncoding => "source left out: it is not valid in the file's encoding; check --encoding",
            Self::SourceEscaped => {
                "source left out: its line breaks are escaped; pass --escapes backslash, or export JSON with \
                 mysql --raw or psql -At"
            }
            Self::SourceIsList => "source left out: it is a JSON list, but must be the text of one file",
            Self::SourceTooLarge => "source left out: it has more than 256 KiB",
            Self::NoLanguage => "source left out: language is missing; add it, or map it with --column language=HEADER",
            Self::UnknownLanguage => {
                "source left out: the judge has no language of that name; map it with --language NAME=LANGUAGE"
            }
            Self::ProblemNotUploaded => {
                "source left out: the problem is not uploaded; upload it, and import with --update"
            }
            Self::LanguageNotAllowed => "source left out: the uploaded problem does not take their language",
        }
    }
}

/// A warning about one row.
#[derive(Debug)]
pub(super) struct Warning {
    kind: WarningKind,
    example: Option<String>,
}

impl Warning {
    /// Why the row's score or source isn't stored, if that's what this is about.
    pub(super) fn loss(&self) -> Option<&'static str> {
        self.kind.loses_data().then(|| self.kind.message())
    }
}

impl From<WarningKind> for Warning {
    fn from(kind: WarningKind) -> Warning {
        Warning { kind, example: None }
    }
}

/// The warnings of a whole file.
#[derive(Debug, Default, Serialize)]
pub(super) struct Warnings(BTreeMap<WarningKind, AffectedRows>);

#[derive(Debug, Serialize)]
struct AffectedRows {
    rows: u64,
    first_line: u64,
    examples: BTreeSet<String>,
}

impl Warnings {
    pub(super) fn count(&mut self, line: u64, warning: &Warning) {
        let none_yet = AffectedRows { rows: 0, first_line: line, examples: BTreeSet::new() };
        let affected = self.0.entry(warning.kind).or_insert(none_yet);
        affected.rows += 1;
        if affected.examples.len() < EXAMPLES_MAX {
            affected.examples.extend(warning.example.clone());
        }
    }
}

impl fmt::Display for Warnings {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if !self.0.is_empty() {
            writeln!(f, "\nWarnings about rows that are not refused:")?;
        }
        for (kind, AffectedRows { rows, first_line, examples }) in &self.0 {
            write!(f, "{rows:>9} {}\n{:9} first in line {first_line}", kind.message(), "")?;
            if !examples.is_empty() {
                let examples: Vec<String> = examples.iter().map(|example| quoted(example)).collect();
                write!(f, "; for example {}", examples.join(", "))?;
            }
            writeln!(f)?;
        }
        Ok(())
    }
}
