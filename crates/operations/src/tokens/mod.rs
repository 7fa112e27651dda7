//! Bearer tokens and their roles.

pub mod rules;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
pub use judge_relay_protocol::token::Role;

/// Marks our tokens, so that a leaked one is recognised.
const PREFIX: &str = "jr_";

/// The name of the environment's token in the audit; no stored token may have it.
pub const ENVIRONMENT_ADMIN: &str = "environment-admin";

/// Generates a token of 256 random bits. It cannot be guessed, so a single SHA-256 is enough for storing it.
pub fn fresh_token() -> String {
    format!("{PREFIX}{}", URL_SAFE_NO_PAD.encode(rand::random::<[u8; 32]>()))
}
