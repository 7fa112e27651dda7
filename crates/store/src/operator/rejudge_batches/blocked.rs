//! Rejudges that wait for a repair. They count towards `open_max`, so they can stop their batch.

use std::collections::BTreeMap;

use diesel_async::RunQueryDsl;
use judge_relay_protocol::flow::faults::Subject;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

use crate::db::sql::sql;
use crate::delivery::controller::faults;
use crate::{Pool, StoreResult};

/// Rejudges in a batch that are waiting for something to be repaired. You can find the error in `/v1/status`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct BlockedRejudges {
    /// The language that doesn't work in any sandbox. After a takeover, it's a comma-separated list of all the
    /// languages that the new judger is missing. Null if the rejudges are blocked because the judger can't get their
    /// test data.
    #[schema(required)]
    pub language: Option<String>,
    pub count: i64,
}

pub(super) async fn of(pool: &Pool, batch: Uuid) -> StoreResult<Vec<BlockedRejudges>> {
    let mut connection = pool.get().await?;
    let current = faults::read(&mut connection).await?;
    if current.is_empty() {
        return Ok(Vec::new());
    }
    let begun = sql!(
        "select coalesce(shadow_id, submission_id) from rejudge_items where batch_id = {batch} and state = 'begun'",
        batch
    );
    let ids: Vec<Uuid> = begun.load(&mut connection).await?;
    let mut counts: BTreeMap<Option<String>, i64> = BTreeMap::new();
    for fault in faults::of_submissions(&mut connection, &current, &ids).await?.values() {
        let language = match &fault.subject {
            Subject::Language(name) => Some(name.clone()),
            Subject::File => None,
        };
        *counts.entry(language).or_default() += 1;
    }
    Ok(counts.into_iter().map(|(language, count)| BlockedRejudges { language, count }).collect())
}
