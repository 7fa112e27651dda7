//! Inspecting and repeating deliveries, and their retention.

use std::sync::LazyLock;

use chrono::{DateTime, Utc};
use diesel::dsl::{exists, not, sql};
use diesel::pg::Pg;
use diesel::sql_types::{Array, BigInt, Bool, Text};
use diesel::{BoolExpressionMethods, ExpressionMethods, NullableExpressionMethods, OptionalExtension, QueryDsl};
use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl};
use judge_relay_protocol::states::DeliveryState;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use utoipa::ToSchema;
use uuid::Uuid;

use super::endpoints::{Target, lock, record_action};
use super::{WebhookAttempt, decode, set_heads_due};
use crate::db::sql::{clock_timestamp, json_row, sql, sql_file};
use crate::events::event_log::Payload;
use crate::reports::search::{conditions, words_for_list};
use crate::schema::{webhook_deliveries as deliveries, webhook_endpoints as endpoints};
use crate::{OrUnknown, Pool, StoreResult};

/// The states of a delivery.
pub const STATES: [&str; 3] = ["pending", "delivered", "parked"];
/// Deliveries that one transaction repeats or deletes.
const BATCH: i64 = 1_000;
/// A dry run counts up to here.
const COUNT_MAX: i64 = 100_000;

/// The condition of a search, on the values `asked.tenant` and `asked.words`.
static HAS_WORDS: LazyLock<String> = LazyLock::new(|| {
    let id =
        "(case webhook_deliveries.aggregate_type when 'submission' then webhook_deliveries.aggregate_id::uuid end)";
    conditions::submission_has_words("asked.tenant", id, "asked.words")
});

json_row! {
    /// The delivery of one event to one endpoint.
    #[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
    pub struct WebhookDelivery {
        /// The event's position in the event log.
        pub position: i64,
        /// The value of the `webhook-id` header.
        pub event_id: Uuid,
        /// The event's type.
        pub event_type: String,
        /// `submission`, or one of your own aggregate types.
        pub aggregate_type: String,
        /// The ID of the submission or other aggregate.
        pub aggregate_id: String,
        /// When the event was logged.
        pub logged_at: DateTime<Utc>,
        /// `pending`, `delivered` or `parked`.
        #[schema(value_type = String)]
        pub state: OrUnknown<DeliveryState>,
        /// The earliest time at which the next request will be sent. Null while a pending delivery is waiting for an
        /// earlier event of the same aggregate.
        pub due_at: Option<DateTime<Utc>>,
        /// The number of requests since the delivery was created or resent.
        pub requests: u32,
        /// The number of failures that count toward parking the delivery.
        pub attempts_used: u32,
        /// The last ten requests, newest first.
        pub history: Vec<WebhookAttempt>,
        /// The body of its request, by the endpoint's current settings. Only a list by `event_id` or `position` has it.
        #[serde(skip_deserializing, skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<Object>, nullable = false)]
        pub payload: Option<Payload>,
    }
}

impl WebhookDelivery {
    /// The submission that its event is about.
    pub fn submission_id(&self) -> Option<Uuid> {
        self.aggregate_id.parse().ok().filter(|_| self.aggregate_type == "submission")
    }
}

json_row! {
    /// What became of a submission's events at one endpoint: the first one that waits, or else the latest one that
    /// was parked, or else the latest.
    #[derive(Clone, Debug, Serialize, Deserialize)]
    pub struct SubmissionWebhook {
        /// The endpoint's name.
        pub endpoint: String,
        pub endpoint_is_disabled: bool,
        pub event_type: String,
        pub state: OrUnknown<DeliveryState>,
        /// The earliest time of the next request.
        pub due_at: Option<DateTime<Utc>>,
        pub last_request: Option<WebhookAttempt>,
    }
}

/// A filter on deliveries. A delivery must match every condition that you specify.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, ToSchema)]
pub struct DeliveryFilter {
    /// Only the delivery at this position. A replayed event has several deliveries.
    pub position: Option<i64>,
    /// Only deliveries of this event.
    pub event_id: Option<Uuid>,
    /// Only deliveries for submissions that contain all these words in their external ID, user, problem or contest.
    pub search: Option<String>,
    /// Only deliveries for this submission or other aggregate.
    pub aggregate_id: Option<String>,
    /// `pending`, `delivered` or `parked`.
    pub state: Option<String>,
    /// Only deliveries of events logged at or after this time.
    pub from: Option<DateTime<Utc>>,
    /// Only deliveries of events logged before this time.
    pub to: Option<DateTime<Utc>>,
}

/// The result of resending deliveries.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct RepeatedDeliveries {
    /// The number of deliveries that were made pending. A dry run counts all the matching deliveries, up to 100,000.
    pub count: usize,
    /// Set if more deliveries may match. To continue, resend the request with this value as `after`.
    pub next: Option<i64>,
}

impl DeliveryFilter {
    /// The rule that it breaks as the selection of a repeat.
    pub fn repeat_problem(&self) -> Option<&'static str> {
        if *self == DeliveryFilter::default() {
            return Some("must name an event, an aggregate, a state or a time range");
        }
        self.from.zip(self.to).filter(|(from, to)| from >= to).map(|_| "must have `from` before `to`")
    }

    /// Selects the positions of the matching deliveries whose events still exist. `words` are those of the search.
    async fn query(
        &self,
        connection: &mut AsyncPgConnection,
        (tenant, endpoint): (&str, Uuid),
        words: Vec<String>,
    ) -> StoreResult<deliveries::BoxedQuery<'_, Pg, BigInt>> {
        let storable = |at: DateTime<Utc>| at.max(DateTime::UNIX_EPOCH);
        let bounds = sql!(
            "select greatest(position, case when {from} is not null then event_log_position_before({from}) end),
                    case when {to} is not null then event_log_position_before({to}) end from event_log_start",
            from = self.from.map(storable),
            to = self.to.map(storable)
        );
        let (after, through): (i64, Option<i64>) = bounds.get_result(connection).await?;
        let mut query = deliveries::table
            .select(deliveries::position)
            .filter(deliveries::endpoint_id.eq(endpoint))
            .filter(deliveries::position.between(after + 1, through.unwrap_or(i64::MAX)))
            .into_boxed();
        if let Some(position) = self.position {
            query = query.filter(deliveries::position.eq(position));
        }
        if !words.is_empty() {
            let tenant = sql::<Bool>("exists (select from (values (").bind::<Text, _>(tenant.to_owned());
            let asked = tenant.sql(", ").bind::<Array<Text>, _>(words);
            query = query.filter(asked.sql(&format!(")) asked (tenant, words) where {})", *HAS_WORDS)));
        }
        if let Some(id) = self.event_id {
            query = query.filter(deliveries::event_id.eq(id));
        }
        if let Some(id) = &self.aggregate_id {
            query = query.filter(deliveries::aggregate_id.eq(id));
        }
        if let Some(state) = &self.state {
            query = query.filter(deliveries::state.eq(state));
        }
        // The best index depends on the values.
        sql!("set local plan_cache_mode = force_custom_plan").execute(connection).await?;
        Ok(query)
    }
}

/// A page of an endpoint's deliveries before a position, the newest first. `None`: there is no such endpoint.
pub async fn list(
    pool: &Pool,
    target: Target<'_>,
    filter: &DeliveryFilter,
    before: Option<i64>,
    limit: i64,
) -> StoreResult<Option<Vec<WebhookDelivery>>> {
    let words = words_for_list(pool, filter.search.as_deref()).await;
    let mut connection = pool.get().await?;
    let list = connection.transaction(async |connection| {
        let named =
            endpoints::table.filter(endpoints::tenant.eq(target.tenant)).filter(endpoints::name.eq(target.name));
        let id = named.filter(endpoints::deleted_at.is_null()).select(endpoints::id).get_result::<Uuid>(connection);
        let Some(id) = id.await.optional()? else { return Ok(None) };
        let page = filter.query(connection, (target.tenant, id), words).await?;
        let page = page.filter(deliveries::position.lt(before.unwrap_or(i64::MAX)));
        let positions: Vec<i64> = page.order(deliveries::position.desc()).limit(limit).load(connection).await?;
        let rows = sql_file!("deliveries.sql", endpoint = id, positions);
        let rows: Vec<Value> = rows.load(connection).await?;
        rows.into_iter().map(decode).collect::<StoreResult<_>>().map(Some)
    });
    list.await
}

/// One entry for each endpoint that gets events of the submission, by name.
pub async fn of_submission(pool: &Pool, tenant: &str, id: Uuid) -> StoreResult<Vec<SubmissionWebhook>> {
    let query = sql_file!("of_submission.sql", tenant, submission = id.to_string());
    let rows: Vec<Value> = query.load(&mut *pool.get().await?).await?;
    rows.into_iter().map(decode).collect()
}

/// Makes the next matching deliveries after a position pending, with all their attempts. `None`: there is no such endpoint.
pub async fn repeat(
    pool: &Pool,
    target: Target<'_>,
    filter: &DeliveryFilter,
    after: i64,
    dry_run: bool,
) -> StoreResult<Option<RepeatedDeliveries>> {
    let words = words_for_list(pool, filter.search.as_deref()).await;
    let mut connection = pool.get().await?;
    let repeat = connection.transaction(async |connection| {
        let Some((id, _)) = lock(connection, target).await? else { return Ok(None) };
        let rest = filter.query(connection, (target.tenant, id), words).await?.filter(deliveries::position.gt(after));
        let limit = if dry_run { COUNT_MAX } else { BATCH };
        let positions: Vec<i64> = rest.order(deliveries::position).limit(limit).load(connection).await?;
        let count = positions.len();
        if dry_run {
            return Ok(Some(RepeatedDeliveries { count, next: None }));
        }
        // A repeated event goes before the later ones of its aggregate that are still pending.
        set_heads_due(connection, id, &positions, false).await?;
        let was_over = deliveries::state.ne(DeliveryState::Pending.as_str());
        diesel::update(deliveries::table)
            .filter(deliveries::endpoint_id.eq(id))
            .filter(deliveries::position.eq_any(&positions))
            .set((
                deliveries::state.eq(DeliveryState::Pending.as_str()),
                // One that is pending anyway keeps its place.
                deliveries::is_low_priority.eq(deliveries::is_low_priority.or(was_over)),
                deliveries::requests.eq(0),
                deliveries::attempts_used.eq(0),
                deliveries::successes_seen.eq(None::<i64>),
            ))
            .execute(connection)
            .await?;
        set_heads_due(connection, id, &positions, true).await?;
        record_action(connection, target, "webhook.repeat", json!({ "count": count, "selection": filter })).await?;
        Ok(Some(RepeatedDeliveries { count, next: positions.last().copied().filter(|_| count as i64 == BATCH) }))
    });
    repeat.await
}

/// Deletes a batch of each endpoint's deliveries whose events are gone, and deleted endpoints. Returns the number of deliveries.
pub async fn sweep(pool: &Pool) -> StoreResult<usize> {
    let ids: Vec<Uuid> = endpoints::table.select(endpoints::id).load(&mut pool.get().await?).await?;
    let mut deleted = 0;
    for id in ids {
        deleted += pool.get().await?.transaction(async |connection| sweep_endpoint(connection, id).await).await?;
    }
    Ok(deleted)
}

async fn sweep_endpoint(connection: &mut AsyncPgConnection, id: Uuid) -> StoreResult<usize> {
    let endpoint = endpoints::table.find(id);
    let columns = (endpoints::deleted_at.is_not_null(), sql::<BigInt>("(select position from event_log_start)"));
    let locked = endpoint.select(columns).for_no_key_update().get_result::<(bool, i64)>(connection).await.optional()?;
    let Some((is_deleted, start)) = locked else { return Ok(0) };
    let own = deliveries::table.filter(deliveries::endpoint_id.eq(id));
    let positions: Vec<i64> = own
        .filter(deliveries::position.le(if is_deleted { i64::MAX } else { start }))
        .select(deliveries::position)
        .order(deliveries::position)
        .limit(BATCH)
        .load(connection)
        .await?;
    if let Some(last) = positions.last() {
        let batch = own.filter(deliveries::position.le(last));
        // Parked first, so that the next events of their aggregates become heads.
        let parked =
            (deliveries::state.eq(DeliveryState::Parked.as_str()), deliveries::due_at.eq(None::<DateTime<Utc>>));
        let expired = diesel::update(batch.filter(deliveries::state.eq(DeliveryState::Pending.as_str())))
            .set(parked)
            .execute(connection)
            .await?;
        if expired > 0 {
            set_heads_due(connection, id, &positions, true).await?;
            let due = endpoints::next_step_at.eq(clock_timestamp().nullable());
            let counted = endpoints::expired.eq(endpoints::expired + expired as i64);
            diesel::update(endpoint).set((due, counted)).execute(connection).await?;
        }
        diesel::delete(batch).execute(connection).await?;
    }
    if is_deleted {
        diesel::delete(endpoint.filter(not(exists(own)))).execute(connection).await?;
    }
    Ok(positions.len())
}
