//! Decides about the keys of settings that nothing reads. Real packages have keys for other tools, which only get a
//! warning. A misspelled or misplaced key that judging depends on gets the upload rejected.

use crate::{Error, some_of};

const TIME_KEYS: &str = "time time_limit";
/// Shorter words differ from too many others by a single letter.
const TYPO_LENGTH_MIN: usize = 6;

/// Each place ends in its key. `judging_keys` is a list with spaces. Other tools keep their own copy of the time limit,
/// so that only matters if the problem has no other.
pub fn report(
    places: &[String],
    judging_keys: &str,
    has_time_limit: bool,
    warnings: &mut Vec<String>,
) -> Result<(), Error> {
    let time_keys = if has_time_limit { "" } else { TIME_KEYS };
    for place in places {
        let key = place.rsplit([' ', '.']).next().unwrap_or(place);
        if resembles(key, judging_keys) || resembles(key, time_keys) {
            return Err(rejection(place));
        }
    }
    warn(places, warnings);
    Ok(())
}

pub fn rejection(place: &str) -> Error {
    Error::Refused(format!(
        "{place} would have no effect, but it looks like a setting that changes verdicts or scores; correct its \
         spelling, or move it to where the format expects it"
    ))
}

pub fn warn(places: &[String], warnings: &mut Vec<String>) {
    if !places.is_empty() {
        warnings.push(format!("these keys have no effect: {}", some_of(places.iter().map(String::as_str))));
    }
}

/// Whether a word is in the list, apart from its letter case, its separators and one typo.
fn resembles(word: &str, list: &str) -> bool {
    let plain = |word: &str| word.to_lowercase().replace(['-', '_'], "");
    list.split_whitespace()
        .map(plain)
        .any(|known| strsim::damerau_levenshtein(&plain(word), &known) <= usize::from(known.len() >= TYPO_LENGTH_MIN))
}
