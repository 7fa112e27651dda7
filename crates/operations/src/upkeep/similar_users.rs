//! The other IDs under which a person may be stored.
//!
//! If the search fails or times out, the erasure still succeeds, but without suggestions.

use std::collections::BTreeSet;

use judge_relay_store::reports::search::fold;
use judge_relay_store::upkeep::erasure::other_users::{self, User};
use serde::Serialize;
use strsim::normalized_damerau_levenshtein;
use utoipa::ToSchema;

use crate::{Outcome, Session};

const SUGGESTIONS_MAX: usize = 10;
/// Only the first words are searched for.
const WORDS_MAX: usize = 6;
/// One typo in five letters.
const SIMILARITY_MIN: f64 = 0.8;

/// Another user who may be the same person.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct SimilarUser {
    pub user_id: String,
    pub user_name: Option<String>,
}

/// The IDs that differ only in the number that a grading gives to namesakes, such as `Ann Lee (51)`.
pub(super) async fn namesakes(session: Session<'_>, user_id: &str) -> Outcome<Vec<SimilarUser>> {
    let ids = session.store(other_users::namesakes(session.pool, session.tenant, without_number(user_id))).await?;
    let others = ids.into_iter().filter(|other| other != user_id);
    Ok(others.map(|user_id| SimilarUser { user_id, user_name: None }).collect())
}

/// The namesakes, and a few users whose ID or name resembles this ID.
pub(super) async fn suggestions(session: Session<'_>, user_id: &str) -> Outcome<Vec<SimilarUser>> {
    let mut users = namesakes(session, user_id).await?;
    let typed = Spelling::of(user_id);
    let candidates = session.store(other_users::containing(session.pool, session.tenant, &typed.parts())).await?;
    let mut listed = BTreeSet::from_iter(users.iter().map(|user| user.user_id.clone()).chain([user_id.to_owned()]));
    let is_similar = |user: &User| user.user_name.iter().chain([&user.user_id]).any(|text| typed.may_mean(text));
    let similar = candidates.into_iter().filter(|user| is_similar(user) && listed.insert(user.user_id.clone()));
    users.extend(similar.take(SUGGESTIONS_MAX).map(|User { user_id, user_name }| SimilarUser { user_id, user_name }));
    Ok(users)
}

fn without_number(user_id: &str) -> &str {
    let numbered = user_id.strip_suffix(')').and_then(|rest| rest.rsplit_once(" ("));
    numbered.filter(|(_, number)| number.parse::<u64>().is_ok()).map_or(user_id, |(name, _)| name)
}

/// A text without its case, accents and punctuation.
struct Spelling {
    words: Vec<String>,
    /// Without leading zeros.
    numbers: BTreeSet<String>,
}

impl Spelling {
    fn of(text: &str) -> Spelling {
        let is_separator =
            |c: char| c.is_whitespace() || fold(&c.to_string()).contains(|c: char| c.is_ascii_punctuation());
        let words = Vec::from_iter(text.split(is_separator).map(fold).filter(|word| !word.is_empty()));
        let numbers = words.iter().flat_map(|word| word.split(|c: char| !c.is_ascii_digit()));
        let numbers =
            numbers.filter(|number| !number.is_empty()).map(|number| number.trim_start_matches('0').to_owned());
        Spelling { numbers: numbers.collect(), words }
    }

    /// A text that this one may mean contains at least one of these. A typo leaves one half intact.
    fn parts(&self) -> Vec<String> {
        let joined = self.words.concat();
        let (first_half, second_half) = joined.split_at(joined.floor_char_boundary(joined.len() / 2));
        let words = self.words.iter().take(WORDS_MAX).chain(self.numbers.first()).map(String::as_str);
        words.chain([first_half, second_half]).filter(|part| !part.is_empty()).map(str::to_owned).collect()
    }

    /// Neighboring numbers belong to different people, so a number must match exactly.
    fn may_mean(&self, stored: &str) -> bool {
        let stored = Spelling::of(stored);
        let joined = stored.words.concat();
        let has_word = |word: &String| joined.contains(word.trim_start_matches('0'));
        let has_typo = || normalized_damerau_levenshtein(&self.words.concat(), &joined) >= SIMILARITY_MIN;
        self.numbers.is_subset(&stored.numbers) && (self.words.iter().all(has_word) || has_typo())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn other_spellings_are_found() {
        for (typed, stored) in [
            ("ann", "Ann"),
            ("Jose Nunez", "José Núñez"),
            ("Jon Berg", "Berg, Jon"),
            ("Berg, Jon", "bergjon"),
            ("Eva Twim", "Eva Twin"),
            ("eva twin", "Eva Twin (71)"),
            ("Zoë O'Hara", "Zoë OHara"),
            ("0042", "42"),
            ("S1234", "s1234"),
            ("王伟", "王 伟"),
        ] {
            let spelling = Spelling::of(typed);
            assert!(spelling.parts().iter().any(|part| fold(stored).contains(part)), "{typed}");
            assert!(spelling.may_mean(stored), "{typed}");
        }
    }

    #[test]
    fn other_people_are_not_suggested() {
        for (typed, stored) in [("student17", "student18"), ("17", "170"), ("Ann Lee", "Ann Roe"), ("bob", "rob")] {
            assert!(!Spelling::of(typed).may_mean(stored), "{typed}");
        }
    }

    #[test]
    fn only_a_number_marks_a_namesake() {
        assert_eq!(["Ann (51)", "Ann (B)", "Ann"].map(without_number), ["Ann", "Ann (B)", "Ann"]);
    }
}
