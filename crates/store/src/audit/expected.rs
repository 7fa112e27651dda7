//! Keeps a change from overwriting one that its author hasn't seen.

use serde::Serialize;
use serde_json::{Map, Value};

/// The values that the author of a change last read, by field, in the form in which the API returned them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Expected(pub Map<String, Value>);

/// A field doesn't have its expected value. The message leaves out the values, because viewers read the audit log.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("someone else has changed `{0}` in the meantime; read the current values and try again")]
pub struct ChangedMeanwhile(pub String);

impl Expected {
    /// Compares the values with the stored object, which the caller keeps locked until it has written the change.
    pub(crate) fn check(&self, stored: &Value) -> Result<(), ChangedMeanwhile> {
        match self.0.iter().find(|(name, value)| stored.get(name.as_str()) != Some(*value)) {
            Some((name, _)) => Err(ChangedMeanwhile(name.clone())),
            None => Ok(()),
        }
    }
}
