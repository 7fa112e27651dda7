//! Submits a problem's own solutions as shadows: they are judged as usual, but are in no list, counter or event.

use diesel::sql_types::{Text, Uuid as SqlUuid};
use diesel_async::RunQueryDsl;
use judge_relay_protocol::SubmissionId;
use judge_relay_protocol::problem::stored::StoredRequest;
use uuid::Uuid;

use super::Version;
use crate::rejudge_batches::shadows::tenant_of_shadows;
use crate::statement::statement;
use crate::{Pool, StoreError, StoreResult};

pub async fn submit(pool: &Pool, version: &Version, lane: &str, request: &StoredRequest) -> StoreResult<SubmissionId> {
    let added: Vec<Uuid> = statement::<SqlUuid>(include_str!("submit_trial.sql"))
        .bind::<SqlUuid, _>(Uuid::now_v7())
        .bind::<SqlUuid, _>(Uuid::now_v7())
        .bind::<Text, _>(tenant_of_shadows(&version.tenant))
        .bind::<Text, _>(&version.problem_id)
        .bind::<Text, _>(lane)
        .bind::<Text, _>(request.text())
        .load(&mut pool.get().await?)
        .await?;
    let missing = || StoreError::Refused(format!("lane {lane} was deleted just now"));
    added.into_iter().next().map(SubmissionId).ok_or_else(missing)
}
