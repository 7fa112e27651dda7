//! What a change makes of a cutover rule. It changes only what it names.

use chrono::{DateTime, Utc};
use judge_relay_protocol::Verdict;

use super::{CONTESTS_MAX, CutoverRule};
use crate::audit::{ChangedMeanwhile, Expected};

/// New values for the fields of a [`CutoverRule`]. `None` keeps a field.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RuleChange {
    /// `Some(None)` removes the start time.
    pub live_from: Option<Option<DateTime<Utc>>>,
    /// Replaces the list, before contests are added and removed.
    pub contests: Option<Vec<String>>,
    pub add_contests: Vec<String>,
    pub remove_contests: Vec<String>,
    /// 0 to 100.
    pub percent: Option<i32>,
    /// From [`parse_order`](super::parse_order).
    pub verdict_order: Option<Vec<Verdict>>,
    pub expected: Expected,
}

/// Why a change isn't made. If a [field](Self::field) is at fault, the message continues a sentence that starts
/// with its name.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RuleRefusal {
    #[error("must come with what goes live at that time; add a percentage or a contest")]
    NothingScheduled,
    #[error(
        "must not be in the future while submissions are live, because they'd return to the old pipeline until then; \
         make the change at that time, or first set the percentage to 0 and remove all contests"
    )]
    InterruptsLive,
    #[error(
        "can't be removed by itself, because the scheduled switch would happen now; confirm that with a percentage, \
         or call the switch off by also setting the percentage to 0 and removing all contests"
    )]
    SwitchesEarly,
    #[error("must name only listed contests, and {0:?} isn't listed")]
    NotListed(String),
    #[error("must not make the list longer than {CONTESTS_MAX} contests")]
    TooManyContests,
    #[error(transparent)]
    Changed(#[from] ChangedMeanwhile),
}

impl RuleRefusal {
    /// The field of the change that's at fault.
    pub const fn field(&self) -> Option<&'static str> {
        match self {
            RuleRefusal::NothingScheduled | RuleRefusal::InterruptsLive | RuleRefusal::SwitchesEarly => {
                Some("live_from")
            }
            RuleRefusal::NotListed(_) => Some("remove_contests"),
            RuleRefusal::TooManyContests => Some("add_contests"),
            RuleRefusal::Changed(_) => None,
        }
    }
}

impl RuleChange {
    /// All new submissions become shadows.
    pub fn none_live() -> RuleChange {
        RuleChange { live_from: Some(None), contests: Some(Vec::new()), percent: Some(0), ..RuleChange::default() }
    }

    /// The rule after this change.
    pub(super) fn applied_to(&self, before: &CutoverRule) -> CutoverRule {
        let mut contests = self.contests.as_ref().unwrap_or(&before.contests).clone();
        for id in &self.add_contests {
            if !contests.contains(id) {
                contests.push(id.clone());
            }
        }
        contests.retain(|id| !self.remove_contests.contains(id));
        let mut after = CutoverRule {
            live_from: self.live_from.unwrap_or(before.live_from),
            contests,
            percent: self.percent.unwrap_or(before.percent),
            verdict_order: self.verdict_order.as_ref().unwrap_or(&before.verdict_order).clone(),
            ..before.clone()
        };
        if !after.is_none_live() {
            after.rolled_back_at = None;
        }
        after
    }

    /// Rejects a change that would switch more than it names, or wouldn't do what it says.
    pub(super) fn check(&self, before: &CutoverRule, now: DateTime<Utc>) -> Result<(), RuleRefusal> {
        self.expected.check(&serde_json::json!(before))?;
        // A mistyped ID would leave its contest live.
        if let Some(id) = self.remove_contests.iter().find(|id| !before.contests.contains(id)) {
            return Err(RuleRefusal::NotListed(id.clone()));
        }
        let after = self.applied_to(before);
        if after.contests.len() > CONTESTS_MAX {
            return Err(RuleRefusal::TooManyContests);
        }
        let is_live_now = !before.is_none_live() && !before.live_from_is_future;
        match self.live_from {
            Some(Some(_)) if after.is_none_live() => Err(RuleRefusal::NothingScheduled),
            Some(Some(from)) if from > now && is_live_now => Err(RuleRefusal::InterruptsLive),
            Some(None) if before.live_from_is_future && !after.is_none_live() && self.percent.is_none() => {
                Err(RuleRefusal::SwitchesEarly)
            }
            _ => Ok(()),
        }
    }
}
