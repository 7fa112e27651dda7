//! Bearer tokens and their roles.

pub mod rules;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// Marks our tokens, so that a leaked one is recognised.
const PREFIX: &str = "jr_";

/// The name of the environment's token in the audit; no stored token may have it.
pub const ENVIRONMENT_ADMIN: &str = "environment-admin";

/// The role of a token.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Role {
    /// The judge's back end: submits, and reads its tenant's submissions.
    Client,
    /// Reads its tenant's submissions and the service's status.
    Viewer,
    /// A viewer who may also act: submit, redrive, rejudge, cancel.
    Operator,
    /// An operator who may also make and delete tokens of its tenant.
    Admin,
}

impl Role {
    /// All roles, the least powerful first.
    pub const ALL: [Role; 4] = [Role::Client, Role::Viewer, Role::Operator, Role::Admin];

    /// The name used in the database and the API.
    pub const fn as_str(self) -> &'static str {
        match self {
            Role::Client => "client",
            Role::Viewer => "viewer",
            Role::Operator => "operator",
            Role::Admin => "admin",
        }
    }

    /// Is it an operator or an administrator?
    pub const fn operates(self) -> bool {
        matches!(self, Role::Operator | Role::Admin)
    }

    /// Parses a role's name.
    pub fn of(word: &str) -> Option<Role> {
        Role::ALL.into_iter().find(|role| role.as_str() == word)
    }
}

/// Generates a token of 256 random bits. It cannot be guessed, so a single SHA-256 is enough for storing it.
pub fn fresh_token() -> String {
    format!("{PREFIX}{}", URL_SAFE_NO_PAD.encode(rand::random::<[u8; 32]>()))
}
