//! Decides what one token may give to another: never more than it has itself.
//!
//! Roles need no check here, because only admins manage tokens and no role can do more than theirs.

use chrono::{DateTime, Utc};

/// The settings of a token. What is `None` gets its default in a new token, and stays as it is in an existing one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Settings {
    /// May it control lanes and actors? By default, operators and admins may if their manager may and there's only one
    /// tenant.
    pub shared_controls: Option<bool>,
    /// When it expires; by default never.
    pub expires_at: Option<Option<DateTime<Utc>>>,
}

/// What a stored token gives access to, and for how long.
#[derive(Clone, Copy, Debug)]
pub struct Access<'a> {
    pub tenant: &'a str,
    pub shared_controls: bool,
    pub expires_at: Option<DateTime<Utc>>,
}

impl Access<'_> {
    fn with(self, settings: Settings) -> Self {
        Access {
            tenant: self.tenant,
            shared_controls: settings.shared_controls.unwrap_or(self.shared_controls),
            expires_at: settings.expires_at.unwrap_or(self.expires_at),
        }
    }
}

/// An action that can give access.
#[derive(Clone, Copy, Debug)]
pub enum Grant<'a> {
    /// Creates a token for this tenant.
    Create(&'a str, Settings),
    /// Changes a token's settings.
    Change(Access<'a>, Settings),
    /// Hands out a second secret for a token.
    Rotate(Access<'a>),
}

/// How a token would exceed its manager.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Excess {
    #[error("the token would belong to another tenant")]
    OtherTenant,
    #[error("this needs the right shared_controls")]
    SharedControls,
    /// The manager's own token expires at this time.
    #[error("the token would outlive the caller's")]
    Outlives(DateTime<Utc>),
}

/// Who creates or changes a token.
#[derive(Clone, Copy, Debug)]
pub struct Manager<'a> {
    /// The name for the audit log.
    pub name: &'a str,
    /// The tenant that the token must belong to; none: any.
    pub tenant: Option<&'a str>,
    /// Whether the manager may control lanes and actors.
    pub shared_controls: bool,
    /// When the manager's own token expires.
    pub expires_at: Option<DateTime<Utc>>,
}

impl Manager<'_> {
    /// Checks a grant and returns the settings to store.
    pub fn decide(self, grant: Grant<'_>) -> Result<Settings, Excess> {
        let (after, gains, settings) = match grant {
            Grant::Create(tenant, mut settings) => {
                if !self.shared_controls {
                    settings.shared_controls.get_or_insert(false);
                }
                // The database fills in the defaults, so assume the widest ones.
                (Access { tenant, shared_controls: true, expires_at: None }.with(settings), true, settings)
            }
            Grant::Change(before, settings) => {
                let after = before.with(settings);
                let gains_controls = after.shared_controls && !before.shared_controls;
                (after, gains_controls || is_later(after.expires_at, before.expires_at), settings)
            }
            Grant::Rotate(access) => (access, true, Settings::default()),
        };
        match self.expires_at {
            _ if self.tenant.is_some_and(|own| own != after.tenant) => Err(Excess::OtherTenant),
            _ if after.shared_controls && !self.shared_controls => Err(Excess::SharedControls),
            Some(own) if gains && is_later(after.expires_at, Some(own)) => Err(Excess::Outlives(own)),
            _ => Ok(settings),
        }
    }
}

/// Compares two expiry dates, where `None` means never.
fn is_later(one: Option<DateTime<Utc>>, other: Option<DateTime<Utc>>) -> bool {
    other.is_some_and(|other| one.is_none_or(|one| one > other))
}
