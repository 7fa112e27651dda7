//! The words of a search text, and the SQL conditions that find them. Every list and command that searches uses these.
//!
//! The arguments of the conditions are SQL expressions, never input.

use std::time::Duration;

use super::{fold, index};
use crate::Pool;

/// Each word costs a comparison with every name, so further words join the last one.
const WORDS_MAX: usize = 8;
/// How long a list waits for the index.
const INDEX_TIMEOUT: Duration = Duration::from_millis(300);
/// Folded letters and marks that have no accent to drop, and their plain ASCII spelling.
const ASCII: [(&str, &str); 20] = [
    ("Æ", "AE"),
    ("Œ", "OE"),
    ("Þ", "TH"),
    ("Ɓ", "B"),
    ("ÐĐƉƊ", "D"),
    ("ƏƎƐ", "E"),
    ("Ƒ", "F"),
    ("ǤƔ", "G"),
    ("Ħ", "H"),
    ("Ɨ", "I"),
    ("Ƙ", "K"),
    ("Ł", "L"),
    ("ŊƝ", "N"),
    ("ØƆ", "O"),
    ("Ŧ", "T"),
    ("Ʉ", "U"),
    ("Ƴ", "Y"),
    ("ƵƷ", "Z"),
    ("‘’ʻʼ", "'"),
    ("‐–—", "-"),
];

/// The words of a text as they were typed. What stands in double quotes is one word. There is always at least one, so that
/// no text matches everything.
pub(crate) fn typed_words(text: &str) -> Vec<String> {
    let parts = text.split(['"', '“', '”']).enumerate();
    let words = parts.flat_map(|(at, part)| if at % 2 == 0 { part.split_whitespace().collect() } else { vec![part] });
    let mut words: Vec<String> = words.filter(|word| !fold(word).is_empty()).map(str::to_owned).collect();
    if words.len() > WORDS_MAX {
        let last = words.split_off(WORDS_MAX - 1).join(" ");
        words.push(last);
    }
    if words.is_empty() { vec![text.to_owned()] } else { words }
}

/// The same words as the search compares them; none without a text.
pub(crate) fn words_of(text: Option<&str>) -> Vec<String> {
    let folded = |word: String| Some(fold(&word)).filter(|folded| !folded.is_empty()).unwrap_or(word);
    text.into_iter().flat_map(typed_words).map(folded).collect()
}

/// The words for [`submission_has_words`]. If there are any, it first indexes the newest submissions.
pub(crate) async fn words_for_list(pool: &Pool, text: Option<&str>) -> Vec<String> {
    // A database that takes no writes can still be searched. SearchIndexer reports the error.
    if text.is_some() && !matches!(tokio::time::timeout(INDEX_TIMEOUT, index::step(pool)).await, Ok(Ok(_))) {
        log::debug!("a list is searched without updating the index");
    }
    words_of(text)
}

/// A folded text with its Latin letters in ASCII. This is not stored, so it also holds for what older replicas index.
pub(super) fn in_ascii(text: &str) -> String {
    let (mut replaced, mut from, mut to) = (text.to_owned(), String::new(), String::new());
    for (letters, plain) in ASCII {
        if plain.len() > 1 {
            replaced = format!("replace({replaced}, '{letters}', '{plain}')");
        } else {
            from += letters;
            to += &plain.replace('\'', "''").repeat(letters.chars().count());
        }
    }
    let letters = ASCII.map(|(letters, _)| letters).concat();
    // The comparison of the lengths is cheaper than the pattern.
    format!(
        "case when octet_length({text}) > length({text}) and {text} ~ '[{letters}]'
         then translate({replaced}, '{from}', '{to}') else {text} end"
    )
}

/// A query for `word`, `id` and `size`: each of `words` with the ids of this kind whose id or name contains it.
pub(super) fn named(tenant: &str, kind: &str, words: &str) -> String {
    let (name, word) = (in_ascii("search_text"), in_ascii("word"));
    // `offset 0` converts each text once.
    format!(
        "select w.word, n.id, length(n.plain) as size
         from (select id, {name} as plain from names where tenant = {tenant} and kind = {kind} offset 0) n
         join (select word, {word} as plain from unnest({words}::text[]) as word offset 0) w on strpos(n.plain, w.plain) > 0"
    )
}

/// Whether `word` is part of the folded `external_id`, or of the id or name of the user, problem or contest of the row `s`.
fn has_word(tenant: &str, external_id: &str, words: &str) -> String {
    // The array hides its size from the planner, which therefore always hashes it. A word has no spaces.
    let names = ["user", "problem", "contest"].map(|kind| {
        let named = named(tenant, &format!("'{kind}'"), words);
        format!("word || ' ' || s.{kind}_id in (select unnest(array(select word || ' ' || id from ({named}) named)))")
    });
    format!("strpos({external_id}, word) > 0 or {}", names.join(" or "))
}

/// Whether each of `words` is part of the folded `external_id`, or of the id or name of the user, problem or contest of the row `s`.
pub(crate) fn has_words(tenant: &str, external_id: &str, words: &str) -> String {
    every_word(words, &has_word(tenant, external_id, words))
}

/// Whether `word`, which is one of `words`, is found in the indexed submission `s` or is a part of its id.
pub(crate) fn submission_has_word(tenant: &str, words: &str) -> String {
    let has_word = has_word(tenant, "s.search_text", words);
    // Folding turns the ellipsis of a short id into dots.
    let digits = "btrim(word, '.')";
    format!("{has_word} or length({digits}) >= 6 and strpos(upper(s.submission_id::text collate \"C\"), {digits}) > 0")
}

/// Whether the tenant's submission with this id has all `words`; true if there are none. `id` must not refer to a row `s`.
pub(crate) fn submission_has_words(tenant: &str, id: &str, words: &str) -> String {
    let found = every_word(words, &submission_has_word(tenant, words));
    format!(
        "(cardinality({words}::text[]) = 0
          or (select {found} from submission_search s where s.tenant = {tenant} and s.submission_id = {id}) is true)"
    )
}

fn every_word(words: &str, condition: &str) -> String {
    format!("not exists (select from (select unnest({words}::text[]) as word) typed where ({condition}) is not true)")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_text_has_between_one_and_eight_words() {
        assert_eq!(words_of(Some("zola \u{200b} “Team 4”émile")), ["ZOLA", "TEAM4", "EMILE"]);
        assert_eq!(words_of(Some("\"\"")), ["\"\""]);
        assert_eq!(words_of(Some("1 2 3 4 5 6 7 8 9")).last().map(String::as_str), Some("89"));
    }

    #[test]
    fn the_letters_to_replace_are_folded() {
        for (letters, _) in ASCII {
            assert_eq!(fold(letters), letters);
        }
    }
}
