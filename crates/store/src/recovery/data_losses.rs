//! The `data_losses` and `missing_submissions` tables: what PostgreSQL has lost, as far as it is known.

use chrono::{DateTime, Utc};
use diesel::{ExpressionMethods, NullableExpressionMethods, QueryDsl};
use diesel_async::{AsyncConnection, RunQueryDsl};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

use crate::audit::{self, Action, DONE};
use crate::db::sql::{clock_timestamp, column, decoded, json_row, sql, sql_file};
use crate::operator::dead_letters::TenantScope;
use crate::schema::data_losses;
use crate::{Pool, StoreResult};

/// The note that accompanies every list of losses or missing submissions.
pub const NOTE: &str = "The list of missing submissions may be incomplete. First repeat the problem uploads of the lost \
                        time range. Clients must repeat all requests of that range afterwards, \
                        with the same idempotency keys.";

json_row! {
    /// A time range in which PostgreSQL lost commits.
    #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
    pub struct DataLoss {
        /// Its ID.
        pub id: Uuid,
        /// Requests that got a response before this time are safe. Null if the start of the loss is unknown.
        pub lost_from: Option<DateTime<Utc>>,
        /// Requests that were sent after this time are safe.
        pub lost_until: DateTime<Utc>,
        /// When the service noticed the loss.
        pub found_at: DateTime<Utc>,
        /// When the service finished searching the streams for missing submissions. Null while the search is running.
        /// Callbacks can reveal more missing submissions later.
        pub searched_at: Option<DateTime<Utc>>,
        /// The number of submissions that are known to be missing and that you're allowed to see.
        pub missing: i64,
        /// The number of submissions, across all tenants, that were resent to the judge because their result was lost.
        pub resent: i64,
        /// When an operator marked the loss as handled.
        pub acknowledged_at: Option<DateTime<Utc>>,
    }
}

json_row! {
    /// A submission that's mentioned in a stream or a callback but isn't in the database.
    #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
    pub struct MissingSubmission {
        /// The ID that was returned to the client.
        pub submission_id: Uuid,
        /// `events`, `work_stream` or `callback`.
        pub found_in: String,
        /// Its tenant, which is known only if the submission was found in an event.
        pub tenant: Option<String>,
        /// Its external ID, which is known only if the submission was found in an event.
        pub external_id: Option<String>,
    }
}

impl MissingSubmission {
    /// A missing submission of which only the id is known.
    pub fn bare(submission_id: Uuid, found_in: &str) -> MissingSubmission {
        MissingSubmission { submission_id, found_in: found_in.to_owned(), tenant: None, external_id: None }
    }
}

json_row! {
    /// A loss, confirmed or not, for which evidence is still collected.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
    pub struct Recent {
        pub id: Uuid,
        /// Milliseconds since the lost range began, if that is known.
        pub began_ms_ago: Option<u64>,
        /// Is it confirmed and not acknowledged?
        pub is_open: bool,
        /// Have the streams been searched?
        pub is_searched: bool,
    }
}

/// The losses of the last day and those that were never searched, the oldest first.
pub async fn recent(pool: &Pool) -> StoreResult<Vec<Recent>> {
    let statement = sql!(
        "select json_build_object('id', id, 'is_open', is_confirmed and acknowledged_at is null,
                    'is_searched', searched_at is not null,
                    'began_ms_ago', abs(extract(epoch from clock_timestamp() - lost_from) * 1000)::bigint)::text
         from data_losses where searched_at is null or lost_until > clock_timestamp() - interval '1 day'
         order by after_number"
    );
    let rows: Vec<String> = statement.load(&mut pool.get().await?).await?;
    rows.iter().map(|text| decoded(text)).collect()
}

/// Records those of the `named` submissions that the database lacks. Any such submission confirms the loss.
pub async fn note_missing(pool: &Pool, loss: Uuid, named: &[MissingSubmission]) -> StoreResult<()> {
    if named.is_empty() {
        return Ok(());
    }
    let statement = sql_file!(
        "data_losses_note_missing.sql",
        loss,
        submission_ids = column(named, |one| one.submission_id),
        found_in = column(named, |one| &*one.found_in),
        tenants = column(named, |one| one.tenant.as_deref()),
        external_ids = column(named, |one| one.external_id.as_deref())
    );
    statement.execute(&mut pool.get().await?).await?;
    Ok(())
}

/// Records that the search of the streams has ended.
pub async fn searched(pool: &Pool, loss: Uuid) -> StoreResult<()> {
    diesel::update(data_losses::table.find(loss))
        .filter(data_losses::searched_at.is_null())
        .set(data_losses::searched_at.eq(clock_timestamp().nullable()))
        .execute(&mut pool.get().await?)
        .await?;
    Ok(())
}

/// The newest 100 confirmed losses; with `only_open` those that nobody has acknowledged.
pub async fn list(pool: &Pool, scope: TenantScope<'_>, only_open: bool) -> StoreResult<Vec<DataLoss>> {
    let statement = sql!(
        "select row_to_json(r)::text from (
             select l.*, (select count(*) from missing_submissions m
                          where m.loss_id = l.id and coalesce(m.tenant = {tenant}, {include_unowned})) as missing
             from data_losses l where is_confirmed and not ({only_open} and acknowledged_at is not null)
             order by after_number desc limit 100
         ) r",
        tenant = scope.tenant,
        include_unowned = scope.include_unowned,
        only_open
    );
    let rows: Vec<String> = statement.load(&mut pool.get().await?).await?;
    rows.iter().map(|text| decoded(text)).collect()
}

/// Up to `limit` missing submissions of a loss, in the order of their ids. `None`: there is no such loss.
pub async fn missing(
    pool: &Pool,
    loss: Uuid,
    scope: TenantScope<'_>,
    after: Option<Uuid>,
    limit: i64,
) -> StoreResult<Option<Vec<MissingSubmission>>> {
    let statement = sql!(
        "select to_json(array(
             select row_to_json(m) from missing_submissions m
             where m.loss_id = {loss} and coalesce(m.tenant = {tenant}, {include_unowned})
             and m.submission_id > {after}
             order by m.submission_id limit {limit}))::text
         from data_losses where id = {loss} and is_confirmed",
        loss,
        tenant = scope.tenant,
        include_unowned = scope.include_unowned,
        after = after.unwrap_or_default(),
        limit
    );
    let mut rows: Vec<String> = statement.load(&mut pool.get().await?).await?;
    rows.pop().map(|text| decoded(&text)).transpose()
}

/// Marks a loss as handled, or forgets a row of `missed_events`. False: there is no such loss.
pub async fn acknowledge(pool: &Pool, loss: Uuid, actor: &str) -> StoreResult<bool> {
    let target = loss.to_string();
    let action = Action {
        actor,
        action: "data_loss.acknowledge",
        target: &target,
        outcome: DONE,
        details: serde_json::json!({}),
    };
    let mut connection = pool.get().await?;
    connection
        .transaction(async |connection| {
            let statement = sql!(
                "update data_losses set acknowledged_at = coalesce(acknowledged_at, clock_timestamp())
                 where id = {loss} and is_confirmed",
                loss
            );
            let of_events = sql!("delete from missed_events where id = {loss}", loss);
            let exists = statement.execute(connection).await? + of_events.execute(connection).await? > 0;
            if exists {
                audit::record(connection, &action).await?;
            }
            Ok(exists)
        })
        .await
}

/// Writes to the audit log that an operator has accepted the server with this timeline.
pub async fn record_acceptance(pool: &Pool, target: &str, actor: &str, reason: Option<&str>) -> StoreResult<()> {
    let action = Action {
        actor,
        action: "server.accept",
        target,
        outcome: DONE,
        details: serde_json::json!({ "reason": reason }),
    };
    let mut connection = pool.get().await?;
    audit::record(&mut connection, &action).await
}
