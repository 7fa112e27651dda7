//! `/v1/admin`: the routes for operators. The actions themselves are in `judge_relay_operations`.

pub mod actors;
pub mod audit;
pub mod batches;
pub mod bulk;
pub mod cutover;
pub(super) mod data_losses;
pub(super) mod dead_letter_actions;
pub mod dead_letter_reads;
pub(super) mod disqualifications;
pub(super) mod erasure;
pub(super) mod exclusions;
pub(super) mod gradings;
pub(super) mod judgings;
pub mod lanes;
pub mod outbox;
pub(super) mod problem_actions;
pub(super) mod problem_data;
pub mod problems;
pub mod quarantine;
pub mod readers;
pub mod replays;
pub mod shadows;
pub(super) mod sources;
pub mod statistics;
pub mod streams;
pub mod submission_texts;
pub mod submission_webhooks;
pub mod submissions;
pub mod verifications;
pub mod webhooks;

use judge_relay_store::db::known_tenants;
use uuid::Uuid;

use super::call::{Call, Right};
use super::error::ApiError;

/// A command over a selection would succeed without any effect on a misspelt tenant.
pub(crate) async fn known_tenant(call: &Call<impl Right>) -> Result<(), ApiError> {
    let Call { api, caller, .. } = call;
    let is_named = caller.is_environment_admin && caller.tenant != api.admin_tenant;
    if is_named && !api.store(known_tenants::exists(&api.pool, &caller.tenant)).await? {
        let rule = "must be a tenant that has a token or a submission; check the spelling";
        return Err(ApiError::Invalid(vec![judge_relay_operations::InvalidField::new("tenant", rule)]));
    }
    Ok(())
}

/// Parses an id in the path. A malformed id gives 404.
pub fn id_in(address: &str, what: &'static str) -> Result<Uuid, ApiError> {
    Uuid::parse_str(address).map_err(|_| ApiError::NotFound(what))
}
