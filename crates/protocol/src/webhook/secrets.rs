//! The secrets of an endpoint, their rotation, and the Standard Webhooks signature.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use chrono::{DateTime, TimeDelta, Utc};
use serde::{Deserialize, Serialize};
use standardwebhooks::{Webhook, WebhookError};

/// How long older secrets keep signing after a rotation, by default.
pub const OVERLAP_SECONDS: u32 = 86_400;
/// The longest overlap: 30 days.
pub const OVERLAP_SECONDS_MAX: u32 = 30 * 86_400;
/// Bounds the length of the signature header.
const SECRETS_MAX: usize = 5;

/// The secrets of one endpoint, the newest first. It has no `Debug`, so it cannot reach a log.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Secrets(Vec<Secret>);

#[derive(Clone, Serialize, Deserialize)]
struct Secret {
    secret: String,
    expires_at: Option<DateTime<Utc>>,
}

impl Secrets {
    /// Adds a secret and returns its text. The older ones expire after `overlap` at the latest.
    pub fn rotate(&mut self, random: [u8; 32], now: DateTime<Utc>, overlap: TimeDelta) -> Result<String, String> {
        if !overlap.is_zero() && self.valid(now).count() >= SECRETS_MAX {
            return Err(format!(
                "the endpoint already has {SECRETS_MAX} secrets; wait until one expires, or rotate with an overlap of 0"
            ));
        }
        let end = now + overlap;
        for old in &mut self.0 {
            old.expires_at = Some(old.expires_at.map_or(end, |at| at.min(end)));
        }
        self.0 = self.valid(now).cloned().collect();
        let secret = format!("whsec_{}", STANDARD.encode(random));
        self.0.insert(0, Secret { secret: secret.clone(), expires_at: None });
        Ok(secret)
    }

    fn valid(&self, now: DateTime<Utc>) -> impl Iterator<Item = &Secret> {
        self.0.iter().filter(move |secret| secret.expires_at.is_none_or(|at| at > now))
    }

    /// The value of `webhook-signature`: one signature for each valid secret.
    pub fn sign(&self, id: &str, now: DateTime<Utc>, body: &[u8]) -> Result<String, WebhookError> {
        let signatures = self.valid(now).map(|one| Webhook::new(&one.secret)?.sign(id, now.timestamp(), body));
        Ok(signatures.collect::<Result<Vec<_>, _>>()?.join(" "))
    }
}
