//! Bearer tokens.

use sha2::{Digest, Sha256};

/// SHA-256 of a token: the form in which tokens are stored and configured.
pub fn hash_of(token: &str) -> [u8; 32] {
    Sha256::digest(token.as_bytes()).into()
}
