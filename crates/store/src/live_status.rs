//! What back ends and browsers poll: the status of some submissions, and whether a tenant has new events.

use std::collections::HashMap;

use chrono::{DateTime, Utc};
use diesel::sql_types::{Array, BigInt, Bool, Integer, Nullable, Text, Timestamptz, Uuid as SqlUuid};
use diesel::{ExpressionMethods, OptionalExtension, QueryDsl, Queryable};
use diesel_async::RunQueryDsl;
use judge_relay_protocol::Verdict;
use judge_relay_protocol::submission::State;
use serde::Serialize;
use uuid::Uuid;

use super::schema::submissions;
use super::statement::statement;
use super::{Pool, StoreResult};
use crate::OrUnknown;

/// The part of a submission whose change ends a wait. Browsers see all of it.
#[derive(Clone, Debug, PartialEq, Eq, Queryable, Serialize)]
pub struct LiveStatus {
    /// The submission.
    pub id: Uuid,
    pub state: OrUnknown<State>,
    pub generation: i32,
    /// Its current verdict, which is of an earlier generation during a rejudge.
    pub verdict: Option<OrUnknown<Verdict>>,
    /// Has an operator excluded it?
    pub excluded: bool,
}

impl LiveStatus {
    /// A text that differs between two statuses of a submission.
    pub fn version(&self) -> String {
        let verdict = self.verdict.as_ref().map_or("none", OrUnknown::as_str);
        format!("{}.{}.{verdict}.{}", self.generation, self.state, u8::from(self.excluded))
    }

    /// Can only an operator change it further?
    pub fn is_final(&self) -> bool {
        self.state.is_any_of(&[State::Judged, State::Cancelled])
    }
}

/// The tenant and the status of a submission.
pub async fn read(pool: &Pool, id: Uuid) -> StoreResult<Option<(String, LiveStatus)>> {
    use submissions::{excluded_at, generation, state, tenant, verdict};
    let columns = (tenant, (submissions::id, state, generation, verdict, excluded_at.is_not_null()));
    Ok(submissions::table.find(id).select(columns).get_result(&mut pool.get().await?).await.optional()?)
}

/// The result of one [`poll`].
#[derive(Debug, Default)]
pub struct Polled {
    /// The submissions that exist.
    pub statuses: HashMap<Uuid, LiveStatus>,
    /// Position and time of the newest logged event, for the tenants that have one.
    pub newest_events: HashMap<String, (i64, DateTime<Utc>)>,
}

/// Reads what all open waits of a replica wait for, in one statement.
pub async fn poll(pool: &Pool, ids: &[Uuid], tenants: &[&str]) -> StoreResult<Polled> {
    type Types = (Nullable<(SqlUuid, Text, Integer, Nullable<Text>, Bool)>, Nullable<(Text, BigInt, Timestamptz)>);
    type Row = (Option<LiveStatus>, Option<(String, i64, DateTime<Utc>)>);
    let rows: Vec<Row> = statement::<Types>(include_str!("live_status.sql"))
        .bind::<Array<SqlUuid>, _>(ids)
        .bind::<Array<Text>, _>(tenants)
        .load(&mut pool.get().await?)
        .await?;
    let mut polled = Polled::default();
    for (status, event) in rows {
        polled.statuses.extend(status.map(|status| (status.id, status)));
        polled.newest_events.extend(event.map(|(tenant, position, time)| (tenant, (position, time))));
    }
    Ok(polled)
}

/// A tenant's submissions with one of these external ids.
pub async fn with_external_ids(pool: &Pool, tenant: &str, external_ids: &[String]) -> StoreResult<Vec<Uuid>> {
    let sql = "select s.id from (select distinct unnest($2::text[]) as external_id) wanted
               cross join lateral (select id from submissions where tenant = $1 and external_id = wanted.external_id offset 0) s";
    let ids = statement::<SqlUuid>(sql).bind::<Text, _>(tenant).bind::<Array<Text>, _>(external_ids);
    Ok(ids.load(&mut pool.get().await?).await?)
}
