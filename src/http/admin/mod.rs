//! `/v1/admin`: operator actions. Each is one call of the store, which also writes the audit log.
//!
//! What a submission's state allows is decided in `protocol::submission::operator`.

pub(super) mod actors;
pub(super) mod audit;
pub(super) mod batches;
pub(super) mod cutover;
pub(super) mod data_losses;
pub(super) mod dead_letter_reads;
pub(super) mod dead_letter_redrives;
pub(super) mod dismissals;
pub(super) mod exclusions;
pub(super) mod lanes;
pub(super) mod many;
pub(super) mod outbox;
pub(super) mod quarantine;
pub(super) mod readers;
pub(super) mod replays;
pub(super) mod shadows;
pub(super) mod statistics;
pub(super) mod streams;
pub(super) mod submissions;
pub(super) mod texts;
pub(super) mod webhooks;

mod batch_body;
mod selection_body;

use serde::de::DeserializeOwned;
use uuid::Uuid;

use super::body::optional_json;
use super::error::ApiError;
use super::fields::Fields;
use crate::store::known_tenants;
use crate::store::operator::Answered;

/// A command over a selection would succeed without any effect on a misspelt tenant.
async fn known_tenant(api: &super::Api, caller: &super::Caller) -> Result<(), ApiError> {
    let is_named = caller.is_environment_admin && caller.tenant != api.admin_tenant;
    if is_named && !api.store(known_tenants::exists(&api.pool, &caller.tenant)).await? {
        let rule = "must be a tenant that has a token or a submission; check the spelling";
        return Err(ApiError::Invalid(vec![super::InvalidField::new("tenant", rule)]));
    }
    Ok(())
}

/// Parses an id in the path. A malformed id gives 404.
pub(super) fn id_in(address: &str, what: &'static str) -> Result<Uuid, ApiError> {
    Uuid::parse_str(address).map_err(|_| ApiError::NotFound(what))
}

/// Converts the outcome of an operator command into the API's result.
pub(super) fn done<T>(answered: Answered<T>, what: &'static str) -> Result<T, ApiError> {
    match answered {
        Answered::Done(done) => Ok(done),
        Answered::Refused(reason) => Err(ApiError::NotNow(reason)),
        Answered::Missing => Err(ApiError::NotFound(what)),
    }
}

/// Deserialises a field. `rule` is the error for a value of another type.
pub(super) fn typed<T: DeserializeOwned>(fields: &mut Fields<'_>, name: &str, rule: &str) -> Option<T> {
    let raw = fields.raw(name)?;
    let value = serde_json::from_str(raw.get()).ok();
    if value.is_none() {
        fields.report(name, rule);
    }
    value
}
