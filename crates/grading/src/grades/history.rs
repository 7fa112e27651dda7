//! Whether a hand-in may replace the one that's stored for its student.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use uuid::Uuid;

/// A student's earlier hand-ins. Each is known by the digest of its files and by its submission.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct History(BTreeMap<Uuid, Fate>);

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Fate {
    /// It's only replaced if the stored hand-in stands.
    Displaced,
    Replaced,
    /// It has returned, and the teacher has kept the later one.
    Declined,
}

/// Why a hand-in is neither graded nor stored.
#[derive(Clone, Debug, PartialEq, thiserror::Error)]
pub enum Held {
    #[error("a later hand-in has replaced this one")]
    Replaced,
    #[error("you've kept the student's later hand-in, whose grade is in the stored grading")]
    Declined,
    #[error("the stored hand-in with this name is from participant {stored}, but this one is from participant {new}")]
    OtherNumber { stored: u64, new: u64 },
}

impl History {
    /// Decides about a hand-in that differs from the stored one, and records the teacher's answer. The stored one
    /// stands unless nobody in its download has earned anything, as happens with the wrong week's.
    pub fn admit(&mut self, hand_in: Uuid, stored_stands: bool, replaces: Option<bool>) -> Result<(), Held> {
        let Some(fate) = self.0.get_mut(&hand_in) else { return Ok(()) };
        match (*fate, replaces) {
            (_, Some(true)) => Ok(()),
            (Fate::Displaced, _) if !stored_stands => Ok(()),
            (Fate::Displaced | Fate::Replaced, None) => Err(Held::Replaced),
            (Fate::Declined, None) | (_, Some(false)) => {
                *fate = Fate::Declined;
                Err(Held::Declined)
            }
        }
    }

    /// Records that a new hand-in has taken the place of the stored one.
    pub fn replace(&mut self, stored: &[Uuid], stored_stands: bool, new: &[Uuid]) {
        for fate in self.0.values_mut().filter(|fate| stored_stands && **fate == Fate::Displaced) {
            *fate = Fate::Replaced;
        }
        self.0.extend(stored.iter().map(|stored| (*stored, Fate::Displaced)));
        self.0.retain(|hand_in, _| !new.contains(hand_in));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn id(name: char) -> Uuid {
        Uuid::from_u128(name.into())
    }

    /// Each letter is a hand-in, and `w` is from a withheld download.
    fn after(hand_ins: &str) -> History {
        let mut history = History::default();
        for (stored, new) in hand_ins.chars().zip(hand_ins.chars().skip(1)) {
            history.replace(&[id(stored)], stored != 'w', &[id(new)]);
        }
        history
    }

    #[test]
    fn only_a_replaced_hand_in_is_held() {
        for (graded, returns, is_held) in [
            ("ab", 'c', false),
            ("ab", 'a', true),
            ("aba", 'b', true),
            ("aw", 'a', false),
            ("awb", 'a', true),
            ("awa", 'w', true),
            ("abw", 'a', true),
            ("abw", 'b', false),
        ] {
            let admitted = after(graded).admit(id(returns), !graded.ends_with('w'), None);
            assert_eq!(admitted, if is_held { Err(Held::Replaced) } else { Ok(()) }, "{graded}, then {returns}");
        }
    }

    #[test]
    fn an_answer_holds_until_the_next_one() {
        let mut history = after("ab");
        assert_eq!(history.admit(id('c'), true, Some(false)), Ok(()));
        assert_eq!(history.admit(id('a'), true, Some(false)), Err(Held::Declined));
        assert_eq!(history.admit(id('a'), true, None), Err(Held::Declined));
        assert_eq!(history.admit(id('a'), true, Some(true)), Ok(()));
    }
}
