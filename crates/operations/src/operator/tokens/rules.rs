//! The rules for a token's name, tenant and expiry date.

use chrono::{DateTime, Utc};
use icu_properties::CodePointSetData;
use icu_properties::props::DefaultIgnorableCodePoint;
use judge_relay_store::db::hidden_tenant::{HiddenTenant, RESERVED_FOR_SHADOWS};
use unicode_normalization::UnicodeNormalization;
use unicode_security::skeleton;

use crate::common::fields::id_problem;
use crate::operator::tokens::ENVIRONMENT_ADMIN;

/// Actors of the audit log that are not tokens.
const RESERVED_NAMES: [&str; 3] = ["command line", "judge-relay", "drill"];
const RESERVED_PREFIXES: [&str; 2] = ["command line of", ENVIRONMENT_ADMIN];

/// The rule that the name of a new token breaks.
pub fn name_problem(name: &str) -> Option<&'static str> {
    id_problem(name).or_else(|| {
        let shape = shape_of(name);
        if name.chars().any(is_invisible) || name.trim() != name {
            Some("must not hold invisible or direction-changing characters, or begin or end with a space")
        } else if RESERVED_NAMES.iter().any(|reserved| shape == shape_of(reserved))
            || RESERVED_PREFIXES.iter().any(|reserved| shape.starts_with(&shape_of(reserved)))
        {
            Some("must not look like a name that the audit log uses: environment-admin, command line, judge-relay, drill")
        } else if !fits_in_path(name) {
            Some("must not be . or .., or end with :rotate, because the API couldn't address the token")
        } else {
            None
        }
    })
}

/// Whether a URL can name the token. Browsers resolve the dots, and the router takes the suffix for an action.
pub fn fits_in_path(name: &str) -> bool {
    !matches!(name, "." | "..") && !name.ends_with(":rotate")
}

fn is_invisible(character: char) -> bool {
    CodePointSetData::new::<DefaultIgnorableCodePoint>().contains(character)
        || character.is_whitespace() && character != ' '
        // The blank Braille pattern and the annotation marks are not ignorable, but have no visible glyph.
        || matches!(character, '\u{2800}' | '\u{fff9}'..='\u{fffc}')
}

/// The same for names that differ only in case, width, accents, punctuation or confusable letters (Unicode TS 39).
fn shape_of(name: &str) -> String {
    let lower = skeleton(&name.nfkd().collect::<String>()).collect::<String>().to_lowercase();
    // The skeleton of a capital I is l.
    skeleton(&lower).filter(|character| character.is_alphanumeric()).collect::<String>().replace('i', "l")
}

/// The rule that the tenant of a new token breaks.
pub fn token_tenant_problem(tenant: &str) -> Option<&'static str> {
    id_problem(tenant).or(HiddenTenant::Shadows.matches(tenant).then_some(RESERVED_FOR_SHADOWS))
}

/// The rule that an expiry date breaks.
pub fn expiry_problem(at: DateTime<Utc>) -> Option<&'static str> {
    (at <= judge_relay_base::clock::now()).then_some("must be in the future; to end a token now, revoke it")
}
