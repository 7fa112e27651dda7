//! Bearer tokens.

pub mod grant;
#[cfg(test)]
mod tests;

use sha2::{Digest, Sha256};
use utoipa::ToSchema;

use crate::named_enum;

named_enum! {
    /// The role of a token.
    #[derive(Default, ToSchema)]
    pub enum Role {
        /// The site's backend: submits, and reads its tenant's submissions.
        #[default]
        Client = "client",
        /// Reads its tenant's submissions and the service's status.
        Viewer = "viewer",
        /// A viewer who may also act: submit, redrive, rejudge, cancel.
        Operator = "operator",
        /// An operator who may also make and delete tokens of its tenant.
        Admin = "admin",
    }
}

impl Role {
    /// Is it an operator or an administrator?
    pub const fn operates(self) -> bool {
        matches!(self, Role::Operator | Role::Admin)
    }

    /// Parses a role's name.
    pub fn of(word: &str) -> Option<Role> {
        word.parse().ok()
    }
}

/// SHA-256 of a token: the form in which tokens are stored and configured.
pub fn hash_of(token: &str) -> [u8; 32] {
    Sha256::digest(token.as_bytes()).into()
}
