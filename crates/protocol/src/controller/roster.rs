//! Which `judge-relay judger` is active, and which ones stand by.
//!
//! A judger is known by its start id, so several addresses may lead to the same one. Each replica adds what it hears.
//! The active judger stays while any replica confirms it, so a replica that alone is cut off changes nothing.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::lost_judgers::REMEMBERED;
use super::report::IDLE_KEPT;
use super::starts::Succession;
use super::{Time, is_recent};
use crate::judger_status::{JudgerStatus, SandboxStatus};

/// An active judger that no replica has confirmed for this long gives way to a tested one.
const UNCONFIRMED_MAX: Duration = Duration::from_secs(5);
/// After the first doubt, the other replicas get this long to confirm it. They may all have been without PostgreSQL,
/// and they store the confirmation of an idle judger only every few seconds.
const DOUBT_MIN: Duration = Duration::from_secs(2);
/// Then a judger that does not answer gives way even to an untested one, whose status says what is wrong.
const UNTESTED_AFTER: Duration = Duration::from_secs(30);
/// A standby counts for this long after its last answer.
const STANDS_BY: Duration = Duration::from_secs(15);
/// The most standbys, and the most drained judgers, that are remembered.
const KNOWN_MAX: usize = 16;

/// What one replica has heard at all addresses.
#[derive(Clone, Debug, Default)]
pub struct Poll {
    /// One for each judger that answered.
    pub heard: Vec<Heard>,
    /// Nothing answered where this replica last reached the active judger, although that address is still listed.
    pub is_cut_off: bool,
}

/// A judger's answer.
#[derive(Clone, Debug)]
pub struct Heard {
    pub status: JudgerStatus,
    /// Whether DNS or `HENG_ADDRESSES` still names one of its addresses.
    pub is_listed: bool,
}

impl Poll {
    /// The answer of the judger with this start id.
    pub fn of(&self, start_id: &str) -> Option<&Heard> {
        self.heard.iter().find(|heard| heard.status.start_id == start_id)
    }
}

impl Heard {
    fn working_sandboxes(&self) -> impl Iterator<Item = &SandboxStatus> {
        self.status.sandboxes.iter().filter(|sandbox| sandbox.fault.is_none() && !sandbox.languages.is_empty())
    }

    /// May it stay active?
    fn can_judge(&self) -> bool {
        self.is_listed && self.working_sandboxes().next().is_some()
    }

    /// May it become active? One of its sandboxes must have ended the tests of all languages.
    fn is_tested(&self) -> bool {
        let tested = |sandbox: &SandboxStatus| sandbox.languages.len() + sandbox.failed_languages.len();
        self.is_listed && self.working_sandboxes().any(|sandbox| tested(sandbox) >= self.status.languages.len())
    }
}

/// What all replicas know of the judgers.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Roster {
    active: Option<Active>,
    /// The judgers that have run beside the active one, oldest entry first.
    standbys: Vec<Standby>,
    /// The start ids of judgers that got SIGTERM. An answer from before that may be stored later.
    drained: Vec<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Active {
    start_id: String,
    /// When a replica last heard that it can judge, or when it was chosen.
    confirmed_at: Time,
    /// When a replica first failed to hear that since.
    doubted_at: Option<Time>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Standby {
    start_id: String,
    heard_at: Time,
    /// When it could last have been chosen.
    ready_at: Option<Time>,
}

impl Active {
    fn is_unconfirmed_for(&self, span: Duration, now: Time) -> bool {
        self.doubted_at.is_some()
            && !is_recent(self.doubted_at, DOUBT_MIN, now)
            && !is_recent(Some(self.confirmed_at), span, now)
    }
}

impl Roster {
    /// The start id of the active judger.
    pub fn active(&self) -> Option<&str> {
        self.active.as_ref().map(|active| &*active.start_id)
    }

    /// How many standbys could take over.
    pub fn ready_standbys(&self, now: Time) -> usize {
        self.standbys.iter().filter(|standby| is_recent(standby.ready_at, STANDS_BY, now)).count()
    }

    /// Was there a standby within the last hour, and is there none now? One that drained was stopped on purpose.
    pub fn has_lost_standby(&self, now: Time) -> bool {
        self.ready_standbys(now) == 0
            && self.standbys.iter().any(|standby| is_recent(standby.ready_at, REMEMBERED, now))
    }

    /// Can it stay stored in place of `next` while the judge is idle? They may differ only by a few seconds in their
    /// times. Each judger is compared by itself, because one replica may be the only one that hears it.
    pub fn can_stand_for(&self, next: &Roster) -> bool {
        let is_near = |stored: Time, next: Time| is_recent(Some(stored), IDLE_KEPT, next);
        let is_same_active = |(stored, next): (&Active, &Active)| {
            stored.start_id == next.start_id
                && stored.doubted_at == next.doubted_at
                && is_near(stored.confirmed_at, next.confirmed_at)
        };
        let is_same_standby = |(stored, next): (&Standby, &Standby)| {
            stored.start_id == next.start_id
                && is_near(stored.heard_at, next.heard_at)
                && next.ready_at.is_none_or(|ready_at| is_recent(stored.ready_at, IDLE_KEPT, ready_at))
        };
        self.drained == next.drained
            && self.active.as_ref().zip(next.active.as_ref()).is_some_and(is_same_active)
            && self.standbys.len() == next.standbys.len()
            && self.standbys.iter().zip(&next.standbys).all(is_same_standby)
    }

    /// Records a replica's poll. If another judger becomes active, this says how.
    pub fn follow(&mut self, poll: &Poll, now: Time) -> Option<Succession> {
        self.note(poll, now);
        let start_id = self.successor(poll, now)?.status.start_id.clone();
        let former = self.active.replace(Active { start_id: start_id.clone(), confirmed_at: now, doubted_at: None });
        let was_standby = self.is_standby(&start_id);
        self.standbys.retain(|standby| standby.start_id != start_id);
        let succession = match former.filter(|_| was_standby) {
            None => Succession::Restart,
            Some(former) if self.drained.contains(&former.start_id) => Succession::Handover,
            Some(Active { start_id, confirmed_at, .. }) => {
                let succession = if poll.of(&start_id).is_some() { Succession::Handover } else { Succession::Failover };
                self.standbys.push(Standby { start_id, heard_at: confirmed_at, ready_at: Some(confirmed_at) });
                succession
            }
        };
        self.note(poll, now);
        Some(succession)
    }

    fn is_standby(&self, start_id: &str) -> bool {
        self.standbys.iter().any(|standby| standby.start_id == start_id)
    }

    fn note(&mut self, poll: &Poll, now: Time) {
        for Heard { status, .. } in &poll.heard {
            if status.draining && !self.drained.contains(&status.start_id) {
                self.drained.push(status.start_id.clone());
            }
        }
        self.drained.drain(..self.drained.len().saturating_sub(KNOWN_MAX));
        let Some(active) = &mut self.active else { return };
        let answer = poll.of(&active.start_id);
        if answer.is_some_and(Heard::can_judge) {
            active.confirmed_at = now;
            active.doubted_at = None;
        } else {
            active.doubted_at.get_or_insert(now);
        }
        for heard in poll.heard.iter().filter(|heard| heard.status.start_id != active.start_id) {
            let start_id = &heard.status.start_id;
            let ready_at = heard.is_tested().then_some(now);
            if let Some(standby) = self.standbys.iter_mut().find(|standby| standby.start_id == *start_id) {
                standby.heard_at = now;
                standby.ready_at = ready_at.or(standby.ready_at);
            } else if answer.is_some() {
                self.standbys.push(Standby { start_id: start_id.clone(), heard_at: now, ready_at });
            }
        }
        self.forget_standbys(now);
    }

    /// A lost standby is remembered until another is ready.
    fn forget_standbys(&mut self, now: Time) {
        self.standbys.retain(|standby| !self.drained.contains(&standby.start_id));
        let is_missed = self.ready_standbys(now) == 0;
        self.standbys.retain(|standby| {
            is_recent(Some(standby.heard_at), STANDS_BY, now)
                || is_missed && is_recent(standby.ready_at, REMEMBERED, now)
        });
        self.standbys.drain(..self.standbys.len().saturating_sub(KNOWN_MAX));
    }

    fn successor<'a>(&self, poll: &'a Poll, now: Time) -> Option<&'a Heard> {
        let Some(active) = &self.active else {
            // The oldest may have jobs from a release that kept no roster.
            let rank = |heard: &&Heard| (!heard.status.draining, heard.is_tested(), heard.status.uptime_ms);
            return poll.heard.iter().max_by_key(rank);
        };
        let is_other = |start_id: &String| *start_id != active.start_id && !self.drained.contains(start_id);
        let others = || poll.heard.iter().filter(|heard| heard.is_listed && is_other(&heard.status.start_id));
        // In a rolling upgrade, the newest is the one that stays.
        let best = others().min_by_key(|heard| (!heard.is_tested(), heard.status.uptime_ms))?;
        let has_failed = self.drained.contains(&active.start_id) || active.is_unconfirmed_for(UNCONFIRMED_MAX, now);
        let has_restarted = !poll.is_cut_off && !others().any(|heard| self.is_standby(&heard.status.start_id));
        let is_gone =
            poll.of(&active.start_id).is_none() && (has_restarted || active.is_unconfirmed_for(UNTESTED_AFTER, now));
        (is_gone || has_failed && best.is_tested()).then_some(best)
    }
}

#[cfg(test)]
mod tests {
    use chrono::TimeDelta;

    use super::Succession::{Failover, Handover, Restart};
    use super::*;
    use crate::judger_status::KnownLanguage;

    /// Each word is a judger: a letter, later ones for newer judgers, and what is special about it. The word `cut` sets
    /// [`Poll::is_cut_off`].
    fn poll(words: &str) -> Poll {
        let heard = |word: &str| {
            let (start_id, condition) = word.split_once(':').unwrap_or((word, ""));
            let sandbox = SandboxStatus {
                languages: vec![String::new(); if condition == "testing" { 1 } else { 2 }],
                fault: (condition == "no-sandbox").then(String::new),
                ..SandboxStatus::default()
            };
            let status = JudgerStatus {
                start_id: start_id.to_owned(),
                uptime_ms: u64::from(b'z' - start_id.as_bytes()[0]),
                draining: condition == "draining",
                sandboxes: vec![sandbox],
                languages: vec![KnownLanguage::default(); 2],
                ..JudgerStatus::default()
            };
            Heard { status, is_listed: condition != "unlisted" }
        };
        let judgers = words.split_whitespace().filter(|word| *word != "cut");
        Poll { heard: judgers.map(heard).collect(), is_cut_off: words.contains("cut") }
    }

    fn at(second: i64) -> Time {
        Time::UNIX_EPOCH + TimeDelta::seconds(second)
    }

    /// The polls are `second words`, with commas between them. Returns the changes after the first choice.
    fn play(roster: &mut Roster, polls: &str) -> Vec<(i64, char, Succession)> {
        let mut changes = Vec::new();
        for step in polls.split(", ") {
            let (second, words) = step.split_once(' ').unwrap();
            let second = second.parse().unwrap();
            if let Some(succession) = roster.follow(&poll(words), at(second)) {
                changes.push((second, roster.active().unwrap().chars().next().unwrap(), succession));
            }
        }
        changes.split_off(1)
    }

    #[test]
    fn the_first_choice() {
        for (words, chosen) in
            [("b a", "a"), ("a:testing b", "b"), ("a:draining b:testing", "b"), ("a:no-sandbox", "a")]
        {
            let mut roster = Roster::default();
            assert_eq!(roster.follow(&poll(words), at(0)), Some(Restart));
            assert_eq!(roster.active(), Some(chosen), "{words}");
        }
    }

    #[test]
    fn changes() {
        let cases: [(&str, &str, &[_]); 16] = [
            ("death", "0 a b, 1 cut b, 4 cut b, 5 cut b", &[(5, 'b', Failover)]),
            ("thaw", "0 a b, 1 b, 5 b, 6 a b, 60 a b, 61 a, 65 a", &[(5, 'b', Failover), (65, 'a', Failover)]),
            ("one replica is cut off", "0 a b, 3 cut b, 4 a b, 7 cut b, 8 a b, 11 b, 12 a b", &[]),
            ("and hears a new judger first", "0 a, 1 cut b, 2 a b", &[]),
            ("and is the first after an outage", "0 a b, 60 cut b, 61 cut b, 61 a b", &[]),
            ("drain", "0 a b c, 1 a:draining b c, 2 a b c", &[(1, 'c', Handover)]),
            ("drain before the tests end", "0 a, 1 a:draining b:testing, 2 b:testing, 3 b", &[(3, 'b', Handover)]),
            ("both drain", "0 a b, 1 a:draining b:draining, 60 b", &[]),
            ("out of DNS", "0 a b, 1 a:unlisted b, 5 a:unlisted b", &[(5, 'b', Handover)]),
            ("out of DNS and alone", "0 a, 1 a:unlisted, 60 a:unlisted b:unlisted", &[]),
            ("no sandbox", "0 a b, 1 a:no-sandbox b, 5 a:no-sandbox b", &[(5, 'b', Handover)]),
            ("no sandbox for both", "0 a b, 1 a:no-sandbox b:no-sandbox, 60 a:no-sandbox b:no-sandbox", &[]),
            ("untested", "0 a b:testing, 1 b:testing, 29 b:testing, 30 b:testing", &[(30, 'b', Failover)]),
            ("restart", "0 a, 1 b:no-sandbox", &[(1, 'b', Restart)]),
            ("restart beside a standby", "0 a b, 1 c:testing b, 5 c:testing b", &[(5, 'b', Failover)]),
            ("a load balancer", "0 a, 1 b, 2 a", &[(1, 'b', Restart), (2, 'a', Restart)]),
        ];
        for (name, polls, expected) in cases {
            assert_eq!(play(&mut Roster::default(), polls), expected, "{name}");
        }
    }

    #[test]
    fn lost_standbys() {
        for (polls, ready, is_lost) in [
            ("0 a, 60 a", 0, false),
            ("0 a b, 14 a", 1, false),
            ("0 a b, 15 a", 0, true),
            ("0 a b, 15 a b:no-sandbox", 0, true),
            ("0 a b, 3599 a", 0, true),
            ("0 a b, 3600 a", 0, false),
            ("0 a b:testing, 15 a", 0, false),
            ("0 a b, 1 b, 15 b", 0, true),
            ("0 a b, 20 a, 21 a c", 1, false),
            ("0 a b, 20 a c, 21 a c:draining, 60 a", 0, false),
            ("0 a b, 1 a b:draining, 2 a b, 60 a", 0, false),
            ("0 a, 1 a b, 40 a:draining b, 60 b", 0, false),
            ("0 a, 1 b, 60 b", 0, false),
        ] {
            let mut roster = Roster::default();
            play(&mut roster, polls);
            let now = roster.active.as_ref().unwrap().confirmed_at;
            assert_eq!((roster.ready_standbys(now), roster.has_lost_standby(now)), (ready, is_lost), "{polls}");
        }
    }

    #[test]
    fn only_news_must_be_stored() {
        for (polls, second, words, is_kept) in [
            ("0 a b", 6, "a b", true),
            ("0 a b", 7, "a b", false),
            ("0 a b, 6 a", 7, "a b", false),
            ("0 a", 1, "a b", false),
            ("0 a b:testing", 1, "a b", false),
            ("0 a b", 1, "a b:draining", false),
            ("0 a b, 1 cut b", 2, "a b", false),
        ] {
            let mut stored = Roster::default();
            play(&mut stored, polls);
            let mut next = stored.clone();
            next.follow(&poll(words), at(second));
            assert_eq!(stored.can_stand_for(&next), is_kept, "{polls}, {second} {words}");
        }
    }

    #[test]
    fn the_roster_is_bounded() {
        let mut roster = Roster::default();
        for number in 0..=KNOWN_MAX {
            roster.follow(&poll(&format!("a b{number} c{number}:draining")), at(0));
        }
        assert_eq!([roster.standbys.len(), roster.drained.len()], [KNOWN_MAX; 2]);
    }
}
