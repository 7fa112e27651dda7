//! Rejudge: starts a new generation of a submission. The current verdict stays until the new one arrives.

use std::collections::HashMap;

use diesel::{BoolExpressionMethods, ExpressionMethods, JoinOnDsl, NullableExpressionMethods, QueryDsl};
use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl};
use judge_relay_protocol::heng::request::Patch;
use judge_relay_protocol::submission::{State, operator};
use judge_relay_protocol::{Generation, SubmissionId};
use uuid::Uuid;

use crate::audit::{self, Action, Answered, Creation, DONE, hash_of};
use crate::db::hidden_tenant::HiddenTenant;
use crate::db::sql::{sql, sql_file};
use crate::delivery::lifecycle;
use crate::delivery::transitions::{self, RejudgeItem, RejudgeOrder};
use crate::reports::selection::{COUNTED_MAX, Count, SCANNED_MAX};
use crate::schema::{judge_requests, rejudge_keys, submissions};
use crate::{OwnRule, Pool, RefusedRows, StoreError, StoreResult};

/// The lane of rejudges unless another one is named.
pub const LANE: &str = "rejudge";

/// Why a submission without a request is refused.
pub const NO_REQUEST: &str = "it cannot be rejudged: it has no source; someone with access to the database can add one \
    with `submissions import FILE --update`";

/// Why a submission that another pipeline has taken over is refused.
const HANDED_OVER: &str = "it was handed over to the old pipeline, so a verdict here would count it twice";

/// How urgent a rejudge is. Each priority corresponds to one of the three standard lanes.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize, utoipa::ToSchema, clap::ValueEnum,
)]
#[serde(rename_all = "snake_case")]
pub enum Priority {
    /// Lane `rejudge`: after new submissions.
    Low,
    /// Lane `default`: with ordinary submissions.
    Normal,
    /// Lane `contest`: with contest submissions.
    High,
}

impl Priority {
    /// The lane that it stands for.
    pub const fn lane(self) -> &'static str {
        match self {
            Priority::Low => LANE,
            Priority::Normal => "default",
            Priority::High => "contest",
        }
    }
}

/// Whether one of these submissions was cancelled so that another pipeline judges it.
async fn is_any_handed_over(
    connection: &mut AsyncPgConnection,
    ids: impl Iterator<Item = &SubmissionId>,
) -> StoreResult<bool> {
    let ids: Vec<_> = ids.map(|id| id.0).collect();
    Ok(sql_file!("rejudge_handed_over.sql", ids).get_result(connection).await?)
}

/// Starts new generations in the caller's transaction and returns them. It skips submissions that belong to another
/// tenant, have changed generation, were replaced or have no request. Fails with `Refused` if one was handed over to
/// another pipeline.
pub(crate) async fn start_generations(
    connection: &mut AsyncPgConnection,
    items: &[RejudgeItem],
    command: &RejudgeOrder<'_>,
    batch: Option<Uuid>,
) -> StoreResult<HashMap<SubmissionId, Generation>> {
    let ids: Vec<SubmissionId> = items.iter().map(|item| item.submission).collect();
    let found = lifecycle::lock(connection, command.tenant, &ids).await?;
    let has_cancelled = found.values().any(|row| row.lifecycle.state == State::Cancelled);
    if has_cancelled && is_any_handed_over(connection, found.keys()).await? {
        return Err(StoreError::Refused(RefusedRows {
            message: HANDED_OVER.to_owned(),
            rule: Some(OwnRule::HandedOver),
        }));
    }
    let planned: Vec<(&RejudgeItem, Generation)> = items
        .iter()
        .filter_map(|item| {
            let row =
                found.get(&item.submission).filter(|row| row.lifecycle.generation == item.from && !row.is_replaced)?;
            Some((item, operator::rejudge(&row.lifecycle, row.newest_heard)))
        })
        .collect();
    transitions::rejudge(connection, &planned, command, batch).await
}

/// Rejudges one submission and writes the audit log.
pub async fn rejudge(pool: &Pool, item: RejudgeItem, command: &RejudgeOrder<'_>) -> StoreResult<Answered<Generation>> {
    let mut connection = pool.get().await?;
    connection.transaction(async |connection| rejudge_in(connection, item, command).await).await
}

/// The same, once per idempotency key. For a key that is known, the answer has the generation that its first use started.
pub async fn rejudge_once(
    pool: &Pool,
    item: RejudgeItem,
    command: &RejudgeOrder<'_>,
    key: &str,
) -> StoreResult<(Creation, Answered<Generation>)> {
    let hash = hash_of(&serde_json::json!({ "lane": command.lane, "patch": command.patch.map(Patch::sorted) }));
    let key_row = rejudge_keys::table.find((command.tenant, key));
    let mut connection = pool.get().await?;
    connection
        .transaction(async |connection| {
            // The update changes nothing; it waits for a concurrent use of the key, and returns its row.
            let take = sql!(
                "insert into rejudge_keys as k (tenant, idempotency_key, submission_id, body_hash)
                 values ({tenant}, {key}, {submission}, {hash})
                 on conflict (tenant, idempotency_key) do update set generation = k.generation
                 returning submission_id, submission_id = {submission} and body_hash = {hash}, generation",
                tenant = command.tenant,
                key,
                submission = item.submission.0,
                hash = hash.to_vec()
            );
            let (id, is_same, earlier): (Uuid, bool, Option<i32>) = take.get_result(connection).await?;
            if let Some(generation) = earlier {
                let creation = if is_same { Creation::Known(id) } else { Creation::KeyTaken(id) };
                return Ok((creation, Answered::Done(Generation(generation))));
            }
            let answered = rejudge_in(connection, item, command).await?;
            match &answered {
                Answered::Done(generation) => {
                    diesel::update(key_row).set(rejudge_keys::generation.eq(generation.0)).execute(connection).await?
                }
                _ => diesel::delete(key_row).execute(connection).await?,
            };
            Ok((Creation::New, answered))
        })
        .await
}

async fn rejudge_in(
    connection: &mut AsyncPgConnection,
    item: RejudgeItem,
    command: &RejudgeOrder<'_>,
) -> StoreResult<Answered<Generation>> {
    let is_patched = item.request.is_some();
    let (id, from) = (item.submission, item.from);
    let mut started = match start_generations(connection, &[item], command, None).await {
        Err(StoreError::Refused(why)) if why.rule == Some(OwnRule::HandedOver) => {
            return Ok(Answered::Refused(why.message));
        }
        started => started?,
    };
    let Some(generation) = started.remove(&id) else {
        if lifecycle::lock(connection, command.tenant, &[id]).await?.values().any(|row| row.is_replaced) {
            return Ok(Answered::Refused(operator::CommandRefusal::Replaced.to_string()));
        }
        let reason = "it changed while its request was read, or has no request text; try again".to_owned();
        return Ok(Answered::Refused(reason));
    };
    // No event has the verdict of an imported submission, so `reports::judgings` finds it here once it is replaced.
    let standing = sql!("select verdict, score::float8 from submissions where id = {id}", id = id.0);
    let (verdict, score): (Option<String>, Option<f64>) = standing.get_result(connection).await?;
    let mut details = serde_json::json!({
        "tenant": command.tenant, "count": 1, "from_generation": from, "generation": generation,
        "lane": command.lane, "patched": is_patched, "verdict_before": verdict,
    });
    if let Some(score) = score {
        details["score_before"] = score.into();
    }
    if let Some(reason) = command.reason {
        details["reason"] = reason.into();
    }
    let action =
        Action { actor: command.by, action: "submission.rejudge", target: &id.to_string(), outcome: DONE, details };
    audit::record(connection, &action).await?;
    Ok(Answered::Done(generation))
}

/// A submission's current generation, and its request if that is stored.
pub async fn request(pool: &Pool, tenant: &str, id: SubmissionId) -> StoreResult<Option<(Generation, Option<String>)>> {
    let is_current =
        judge_requests::submission_id.eq(submissions::id).and(judge_requests::generation.eq(submissions::generation));
    let rows: Vec<(i32, Option<String>)> = submissions::table
        .left_join(judge_requests::table.on(is_current))
        .filter(submissions::id.eq(id.0))
        .filter(submissions::tenant.eq(tenant))
        .select((submissions::generation, judge_requests::body.nullable()))
        .load(&mut pool.get().await?)
        .await?;
    Ok(rows.into_iter().next().map(|(generation, body)| (Generation(generation), body)))
}

/// Counts the submissions that have a verdict from an older version of the problem, or wait for one. A batch with the filter
/// `outdated` rejudges them.
pub async fn count_outdated(pool: &Pool, tenant: &str, problem_id: &str) -> StoreResult<Count> {
    let count = sql_file!(
        "count_outdated.sql",
        tenant,
        problem_id,
        counted_max = COUNTED_MAX,
        scanned_max = SCANNED_MAX,
        is_kept = crate::reports::selection::is_kept(),
        deleted_tenant = HiddenTenant::DeletedProblems.of(tenant)
    );
    Ok(count.get_result(&mut pool.get().await?).await?)
}
