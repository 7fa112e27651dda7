//! Submissions that another system has judged: their ids, and what an import does with each.

use chrono::{DateTime, Utc};
use judge_relay_judging::languages::canonical_language;
use judge_relay_judging::problem::scoring::Points;
use judge_relay_judging::problem::stored::StoredRequest;
use serde::Serialize;
use sha2::{Digest, Sha256};
use uuid::Uuid;

use super::Verdict;
use super::heng::request::JudgeRequest;

/// What another system says about a submission.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ForeignStatus {
    /// It has this verdict.
    Verdict(Verdict),
    /// It passed some cases. The other system does not say how the rest failed.
    PartiallyAccepted,
    /// It is waiting or being judged.
    Open,
    /// The judge failed.
    SystemError,
    /// It was withdrawn.
    Cancelled,
}

/// The points that another system has given to a submission.
#[derive(Clone, Copy, Debug)]
pub struct OldScore {
    pub score: Points,
    pub max_score: Points,
    /// Is `max_score` from the file? Otherwise it is the problem's points, which a later upload may change.
    pub is_max_given: bool,
}

/// A validated row of an imported file.
#[derive(Clone, Debug)]
pub struct OldSubmission {
    /// Its id in the other system, by which a later import recognises it.
    pub external_id: String,
    /// Its idempotency key.
    pub key: String,
    pub user_id: String,
    pub problem_id: String,
    pub contest_id: Option<String>,
    pub course_id: Option<String>,
    /// `None` if it ended without one. It is then stored as cancelled.
    pub verdict: Option<Verdict>,
    pub score: Option<OldScore>,
    /// When it was submitted.
    pub submitted_at: DateTime<Utc>,
    /// When it ended. Retention counts from here.
    pub judged_at: DateTime<Utc>,
    /// The longest time of a case.
    pub time_max_ms: Option<i64>,
    /// The time of all cases.
    pub time_total_ms: Option<i64>,
    /// The most memory of a case.
    pub memory_max_bytes: Option<i64>,
    /// What a rejudge starts from.
    pub request: Option<JudgeRequest>,
    /// Instead of `request`: its language and source, for an uploaded problem.
    pub program: Option<StoredRequest>,
    /// The display names of user, problem and contest.
    pub names: [Option<String>; 3],
}

/// What a later import compares. They are stored, so their inputs must not change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Hashes {
    /// Of user, problem, contest, course and submission time.
    pub identity: i64,
    /// Of verdict, time and memory.
    pub result: i64,
    /// Of the request, or of language and source.
    pub request: Option<i64>,
    /// Of the score and the maximum that the file gives.
    pub score: Option<i64>,
}

fn hash(fields: impl Serialize) -> i64 {
    let digest = Sha256::digest(serde_json::to_vec(&fields).unwrap_or_default());
    i64::from_be_bytes(std::array::from_fn(|at| digest[at]))
}

impl OldSubmission {
    /// A version 7 UUID of the submission time. Old times often have whole seconds, so the number at the end of the
    /// external id comes next: it decides the order in lists, and who solved a problem first.
    pub fn id(&self, tenant: &str) -> Uuid {
        let hashed = |text: &str| hash((tenant, text)).cast_unsigned();
        let digits = self.external_id.rsplit(|c: char| !c.is_ascii_digit()).next().unwrap_or_default();
        let order = match digits.parse::<u64>() {
            Ok(number @ ..=0xffff_ffff) => (number << 32) | (hashed(&self.external_id) >> 32),
            // A larger number leaves no room for the hash, so all ids of one form share an offset.
            Ok(number) => {
                let prefix = self.external_id.strip_suffix(&number.to_string()).unwrap_or_default();
                number.wrapping_add(hashed(prefix) >> 2)
            }
            Err(_) => hashed(&self.external_id),
        };
        let microseconds = u128::from(self.submitted_at.timestamp_micros().unsigned_abs());
        // These 74 bits go around the variant.
        let rest = ((microseconds % 1000) << 64) | u128::from(order);
        let (high, low) = (rest >> 62, rest & ((1 << 62) - 1));
        Uuid::from_u128(((microseconds / 1000) << 80) | (7 << 76) | (high << 64) | (0b10 << 62) | low)
    }

    /// Its hashes. They ignore fractions of a second, which some export tools drop.
    pub fn hashes(&self) -> Hashes {
        let scope = (&self.contest_id, &self.course_id);
        let program = self.program.as_ref().map(|program| (canonical_language(&program.language), &program.source));
        Hashes {
            identity: hash((&self.user_id, &self.problem_id, scope, self.submitted_at.timestamp())),
            result: hash((self.verdict, self.time_max_ms, self.time_total_ms, self.memory_max_bytes)),
            request: self.request.as_ref().map(|request| hash(&request.sorted)).or(program.map(hash)),
            score: self
                .score
                .map(|old| hash((old.score.millionths, old.is_max_given.then_some(old.max_score.millionths)))),
        }
    }

    pub fn can_be_rejudged(&self) -> bool {
        self.request.is_some() || self.program.is_some()
    }

    /// Kind, id and name of each display name that it has.
    pub fn names(&self) -> impl Iterator<Item = [&str; 3]> {
        let ids =
            [("user", Some(&self.user_id)), ("problem", Some(&self.problem_id)), ("contest", self.contest_id.as_ref())];
        ids.into_iter().zip(&self.names).filter_map(|((kind, id), name)| Some([kind, id?.as_str(), name.as_deref()?]))
    }
}

/// What the database has for a row.
#[derive(Clone, Copy, Debug)]
pub enum StoredRow {
    /// Neither its external id nor its key is known.
    Nothing,
    /// Its external id was imported before.
    Imported {
        /// The submission.
        id: Uuid,
        /// What was imported.
        hashes: Hashes,
        /// False once it was rejudged or excluded, or has expired.
        can_change: bool,
        /// Has a live submission replaced it since?
        is_replaced: bool,
    },
    /// A submission has its key or external id.
    Other {
        /// That submission.
        id: Uuid,
        /// Is it this submission, sent live?
        is_same: bool,
        /// Did it end without a verdict?
        is_cancelled: bool,
    },
}

/// The rules of one import.
#[derive(Clone, Copy, Debug)]
pub struct ImportPolicy {
    /// May a row replace the result, score, request and source of an earlier import?
    pub update: bool,
    /// The first and last submission time of the live submissions that retention has deleted.
    pub expired_period: Option<[DateTime<Utc>; 2]>,
}

/// What happens to a row.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RowDecision {
    /// It is new.
    Insert,
    /// A rollback cancelled it here, and the other system judged it. The cancelled submission keeps the key.
    InsertBesideCancelled,
    /// It changes this imported submission.
    Update(Uuid),
    /// It was imported before.
    Unchanged,
    /// It was imported before, and only its score or source is new. They are not stored.
    NotUpdated {
        /// Would `--update` store them?
        can_change: bool,
    },
    /// It was submitted live, which an import never changes.
    Live,
    /// It is not imported.
    Refuse(RowRefusal),
}

/// Why a valid row is not imported.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[expect(missing_docs, reason = "the messages describe the variants")]
pub enum RowRefusal {
    #[error(
        "external_id was imported with another user, problem, contest, course or submission time, as submission {0}; \
             check the ids, --time-zone and --none. If the earlier import was wrong, undo it"
    )]
    OtherIdentity(Uuid),
    #[error("it was imported with another verdict, time, memory or request, as submission {0}; --update replaces them")]
    Changed(Uuid),
    #[error(
        "it has changed, but submission {0} was rejudged here, was excluded or has expired, so it cannot be updated"
    )]
    Final(Uuid),
    #[error("its idempotency_key or external_id belongs to a different submission, {0}; give the row its own")]
    Taken(Uuid),
    #[error(
        "retention has deleted live submissions from its time, so it may be counted already; pass --never-live if \
             judge-relay has not judged it"
    )]
    MaybeLive,
    #[error("it was submitted live, rejudged or deleted during the import; import it again")]
    Overtaken,
}

/// Decides so that no submission counts twice.
pub fn decide(item: &OldSubmission, stored: &StoredRow, policy: &ImportPolicy) -> RowDecision {
    match *stored {
        StoredRow::Imported { id, hashes: before, can_change, is_replaced } => {
            let now = item.hashes();
            let has_new_request = now.request.is_some() && now.request != before.request;
            let has_new_score = now.score.is_some() && now.score != before.score;
            // Scores and sources are optional, so a change in either doesn't reject the row.
            let conflicts = now.result != before.result || has_new_request && item.request.is_some();
            if now.identity != before.identity {
                RowDecision::Refuse(RowRefusal::OtherIdentity(id))
            } else if is_replaced {
                RowDecision::Live
            } else if !conflicts && !has_new_request && !has_new_score {
                RowDecision::Unchanged
            } else if can_change && policy.update {
                RowDecision::Update(id)
            } else if !conflicts {
                RowDecision::NotUpdated { can_change }
            } else if can_change {
                RowDecision::Refuse(RowRefusal::Changed(id))
            } else {
                RowDecision::Refuse(RowRefusal::Final(id))
            }
        }
        StoredRow::Other { id, is_same: false, .. } => RowDecision::Refuse(RowRefusal::Taken(id)),
        StoredRow::Other { is_cancelled: true, .. } if item.verdict.is_some() => RowDecision::InsertBesideCancelled,
        StoredRow::Other { .. } => RowDecision::Live,
        StoredRow::Nothing => match policy.expired_period {
            Some([first, last]) if (first..=last).contains(&item.submitted_at) => {
                RowDecision::Refuse(RowRefusal::MaybeLive)
            }
            _ => RowDecision::Insert,
        },
    }
}
