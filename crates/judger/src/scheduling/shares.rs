//! Shares slot time among parties, such as lanes, by their weights.
//!
//! A party's *lead* is the slot time that it has had beyond its share, divided by its weight. The waiting party with the
//! smallest lead is next. No lead is negative, so an idle party saves up nothing.

use std::collections::BTreeMap;
use std::time::Duration;

/// A lead over parties that no longer claim their share halves in this time. It does not end at once, because the
/// service sends a lane's jobs one by one: a lane with a long backlog is often empty here for a moment.
const HALF_LIFE: Duration = Duration::from_secs(2);
/// A party is ahead once it has had this many slot seconds beyond its share.
const AHEAD_SECONDS: f64 = 0.1;
/// Bounds a lead, for each slot. It would grow without end beside a party that waits for one particular sandbox.
const LEAD_SECONDS_MAX: f64 = 200.0;

pub struct Shares<K> {
    parties: BTreeMap<K, Party>,
}

#[derive(Default)]
struct Party {
    lead: f64,
    weight: f64,
    slots: usize,
    is_waiting: bool,
}

/// What one job has or wants.
#[derive(Clone, Copy)]
pub enum Claim {
    Holds { slots: usize },
    Waits,
}

impl<K> Default for Shares<K> {
    fn default() -> Shares<K> {
        Shares { parties: BTreeMap::new() }
    }
}

impl<K: Ord + Clone> Shares<K> {
    /// Notes a claim, which holds until the next [`advance`](Self::advance).
    pub fn claim(&mut self, key: &K, weight: u32, claim: Claim) {
        let party = self.parties.entry(key.clone()).or_default();
        party.weight = weight.max(1).into();
        match claim {
            Claim::Holds { slots } => party.slots += slots,
            Claim::Waits => party.is_waiting = true,
        }
    }

    /// Charges the claims for the time that has passed, and forgets them.
    pub fn advance(&mut self, time: Duration, all_slots: usize) {
        let fading = 0.5_f64.powf(time.div_duration_f64(HALF_LIFE));
        if let Some(before) = self.least_lead(|party| party.is_waiting) {
            let gap_before = self.gap_to_running();
            for party in self.parties.values_mut() {
                party.lead += time.as_secs_f64() * party.slots as f64 / party.weight;
            }
            // The lead that all waiting parties have in common never grows, because nobody waits for them.
            let caught_up = gap_before - self.gap_to_running();
            let common = if caught_up > 0.0 { before - caught_up } else { before * fading };
            let settled = self.least_lead(|party| party.is_waiting).unwrap_or(before) - common;
            for party in self.parties.values_mut() {
                let lead_max = LEAD_SECONDS_MAX * all_slots as f64 / party.weight;
                party.lead = (party.lead - settled).clamp(0.0, lead_max);
            }
        } else {
            // Slots that nobody waits for cost nothing.
            self.parties.values_mut().for_each(|party| party.lead *= fading);
        }
        self.parties.retain(|_, party| {
            party.slots = 0;
            party.is_waiting = false;
            !Duration::from_secs_f64(party.lead).is_zero()
        });
    }

    pub fn lead(&self, key: &K) -> Duration {
        self.parties.get(key).map_or(Duration::ZERO, |party| Duration::from_secs_f64(party.lead))
    }

    pub fn is_ahead(&self, key: &K) -> bool {
        self.parties.get(key).is_some_and(|party| party.lead * party.weight > AHEAD_SECONDS)
    }

    /// How far the waiting parties are ahead of one that only runs.
    fn gap_to_running(&self) -> f64 {
        let waiting = self.least_lead(|party| party.is_waiting);
        let running = self.least_lead(|party| party.slots > 0);
        waiting.zip(running).map_or(0.0, |(waiting, running)| (waiting - running).max(0.0))
    }

    fn least_lead(&self, is_included: impl Fn(&Party) -> bool) -> Option<f64> {
        self.parties.values().filter(|party| is_included(party)).map(|party| party.lead).min_by(f64::total_cmp)
    }
}
