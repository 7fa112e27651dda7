//! Judgers or sandboxes that took jobs a short while ago, and no longer do.
//!
//! Nothing says how many there should be, and their names are not unique, so only their number is compared.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::{Time, is_recent};

/// This long after the last loss, the smaller number counts as intended.
pub(super) const REMEMBERED: Duration = Duration::from_secs(3_600);
/// How long a worker may be listed alongside a replacement that has another name or address.
const OVERLAP: Duration = Duration::from_secs(30);

/// heng-controller has just begun to list more workers. Until that lasts, the additional ones can't be lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Increase {
    /// How many there were before.
    pub from: usize,
    at: Time,
}

impl Increase {
    /// What follows `increase` when `working` workers are listed, and we `expected` that many.
    pub(super) fn after(increase: Option<Increase>, expected: usize, working: usize, now: Time) -> Option<Increase> {
        let increase = increase.filter(|increase| is_recent(Some(increase.at), OVERLAP, now));
        if expected == 0 || working <= expected {
            return increase;
        }
        Some(Increase { from: increase.map_or(expected, |increase| increase.from), at: now })
    }
}

/// Fewer judgers work than before.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LostJudgers {
    /// How many worked before the first loss.
    pub before: usize,
    /// How many work now.
    pub working: usize,
    /// When the last one was lost.
    pub at: Time,
}

impl LostJudgers {
    /// What follows `lost` when the number of working judgers goes from `previous` to `working`.
    pub(super) fn after(lost: Option<LostJudgers>, previous: usize, working: usize, now: Time) -> Option<LostJudgers> {
        let lost = lost.filter(|lost| is_recent(Some(lost.at), REMEMBERED, now));
        let before = lost.map_or(previous, |lost| lost.before);
        let at = lost.filter(|_| working >= previous).map_or(now, |lost| lost.at);
        (working < before).then_some(LostJudgers { before, working, at })
    }

    /// The same loss, after so many working judgers were removed on purpose.
    pub(super) const fn without(self, removed: usize) -> LostJudgers {
        LostJudgers {
            before: self.before.saturating_sub(removed),
            working: self.working.saturating_sub(removed),
            ..self
        }
    }

    /// How many are missing.
    pub const fn count(self) -> usize {
        self.before.saturating_sub(self.working)
    }

    /// Is a third or more of them missing?
    pub const fn are_many(self) -> bool {
        self.count() * 3 >= self.before
    }
}

#[cfg(test)]
mod tests {
    use chrono::TimeDelta;
    use serde_json::json;

    use super::*;
    use crate::controller::report::SystemStatus;
    use crate::judger_status::{JudgerStatus, SandboxStatus};

    #[test]
    fn a_loss_is_reported_until_all_are_back_or_an_hour_after_the_last_one() {
        let (mut lost, mut previous) = (None, 0);
        let steps = [(0, 8, 0), (1, 7, 1), (50, 3, 5), (70, 5, 3), (109, 5, 3), (110, 5, 0), (111, 4, 1), (112, 5, 0)];
        for (minute, working, missing) in steps {
            lost = LostJudgers::after(lost, previous, working, Time::UNIX_EPOCH + TimeDelta::minutes(minute));
            assert_eq!(lost.map_or(0, LostJudgers::count), missing, "minute {minute}");
            previous = working;
        }
    }

    /// For each poll of heng-controller, given by its second and its number of workers: how many are lost, of how many.
    fn losses(polls: &[(i64, usize)]) -> Vec<Option<(usize, usize)>> {
        let mut report = SystemStatus::default();
        let poll = |&(second, workers): &(i64, usize)| {
            let worker = json!({"status": "online", "info": {"name": "worker", "maxTaskCount": 2}});
            let task = json!({"inDb": 0, "inQueue": 0, "cbQueue": 0});
            let body = json!({"controller": {"task": task}, "judgers": vec![worker; workers]}).to_string();
            let at = Time::UNIX_EPOCH + TimeDelta::seconds(second);
            report = SystemStatus::read(body.as_bytes(), &report, at).unwrap();
            report.lost_judgers.map(|lost| (lost.count(), lost.before))
        };
        polls.iter().map(poll).collect()
    }

    #[test]
    fn a_worker_that_briefly_overlaps_its_replacement_is_not_lost() {
        assert_eq!(losses(&[(0, 2), (100, 3), (101, 4), (105, 3), (106, 2), (200, 2)]), [None; 6]);
        assert_eq!(losses(&[(0, 2), (100, 3), (105, 1), (106, 2)]), [None, None, Some((1, 2)), None]);
    }

    #[test]
    fn a_worker_that_stayed_or_came_back_can_be_lost() {
        assert_eq!(losses(&[(0, 2), (100, 3), (131, 3), (132, 2)]), [None, None, None, Some((1, 3))]);
        let lost = Some((1, 3));
        assert_eq!(losses(&[(0, 3), (1, 2), (2, 3), (3, 2)]), [None, lost, None, lost]);
        assert_eq!(losses(&[(0, 3), (1, 2), (100, 4), (105, 2)]), [None, lost, None, lost]);
    }

    #[test]
    fn a_sandbox_is_lost_if_it_fails_or_is_no_longer_listed() {
        let works = SandboxStatus { slots: 2, ..SandboxStatus::default() };
        let fails = SandboxStatus { fault: Some("no answer".to_owned()), ..works.clone() };
        let poll = |before: &SystemStatus, sandboxes, minute| {
            let at = Time::UNIX_EPOCH + TimeDelta::minutes(minute);
            before.with_judger(JudgerStatus { sandboxes, ..JudgerStatus::default() }, at, at)
        };
        let all = poll(&SystemStatus::default(), vec![works.clone(); 3], 0);
        let lost = |minute| poll(&all, vec![works.clone(), fails.clone()], minute).lost_judgers.map(LostJudgers::count);
        assert_eq!((lost(1), lost(60)), (Some(2), None), "an old report is not compared");
    }

    #[test]
    fn a_removed_sandbox_is_not_lost() {
        let sandbox = |name: char| SandboxStatus { name: name.into(), slots: 2, ..SandboxStatus::default() };
        let mut report = SystemStatus::default();
        // Each letter is a sandbox. `d` dies, and stays the only lost one until `f` replaces it.
        for (listed, removed, missing) in
            [("abcde", "", 0), ("abcd", "e", 0), ("abc", "e", 1), ("a", "bce", 1), ("a", "bce", 1), ("af", "bce", 0)]
        {
            let status = JudgerStatus {
                sandboxes: listed.chars().map(sandbox).collect(),
                removed_sandboxes: removed.chars().map(String::from).collect(),
                ..JudgerStatus::default()
            };
            report = report.with_judger(status, Time::UNIX_EPOCH, Time::UNIX_EPOCH);
            assert_eq!(report.lost_judgers.map_or(0, LostJudgers::count), missing, "{listed}");
        }
    }
}
