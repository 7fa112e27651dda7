//! How the search compares texts. This is not left to PostgreSQL, whose `lower` depends on the database's locale.
//!
//! The results are stored, so a change here needs a migration that queues all submissions and names again.

use icu_properties::CodePointSetData;
use icu_properties::props::DefaultIgnorableCodePoint;
use unicode_normalization::UnicodeNormalization;

/// The text without case, spaces, accents, invisible characters and differences of width.
pub fn fold(text: &str) -> String {
    let is_ignored = |character: char| {
        character.is_whitespace()
            || ('\u{300}'..='\u{36f}').contains(&character)
            || CodePointSetData::new::<DefaultIgnorableCodePoint>().contains(character)
    };
    // Going through both cases also equates ẞ, ß and ss, and the two forms of sigma.
    let upper = text.nfkd().flat_map(char::to_lowercase).flat_map(char::to_uppercase);
    upper.filter(|character| !is_ignored(*character)).nfc().collect()
}

/// The tokens under which a submission is indexed.
pub(super) fn stored_tokens(tenant: &str, folded: &str, language: Option<&str>) -> Vec<i32> {
    let mut tokens = [tokens(tenant, folded, 1), tokens(tenant, folded, 3)].concat();
    tokens.extend(language.map(|spelling| language_token(tenant, spelling)));
    tokens.sort_unstable();
    tokens.dedup();
    tokens
}

/// Tokens that every submission has whose external id contains this text.
pub(super) fn required_tokens(tenant: &str, folded: &str) -> Vec<i32> {
    tokens(tenant, folded, if folded.chars().count() < 3 { 1 } else { 3 })
}

/// The token of every submission whose language has exactly this spelling.
pub(super) fn language_token(tenant: &str, spelling: &str) -> i32 {
    hash(tenant, " ".chars().chain(spelling.chars()))
}

fn tokens(tenant: &str, folded: &str, length: usize) -> Vec<i32> {
    let characters: Vec<char> = folded.chars().collect();
    characters.windows(length).map(|gram| hash(tenant, gram.iter().copied())).collect()
}

/// FNV-1a. It covers the tenant, so that other tenants add nothing to the cost of a search.
fn hash(tenant: &str, token: impl Iterator<Item = char>) -> i32 {
    let step = |hash: u32, character: char| (hash ^ u32::from(character)).wrapping_mul(0x0100_0193);
    tenant.chars().chain(['\0']).chain(token).fold(0x811c_9dc5, step).cast_signed()
}
