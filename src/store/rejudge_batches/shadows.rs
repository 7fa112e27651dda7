//! Shadow batches: every submission is judged again as a submission of its own, its shadow, while what stands is left alone; then a person has
//! the differences applied, or discards them.
//!
//! A shadow takes the whole journey, so its system errors, deadlines, lost entries and retries are everybody's. What makes it one is its
//! tenant (`~shadow:…`): nobody's lists and counters have it, and its events are superseded when they are written.

use std::collections::HashMap;

use actix_web::web::Bytes;
use diesel::sql_types::{Array, Binary, Bool, Integer, Nullable, Text, Uuid as SqlUuid};
use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl};
use sha2::{Digest, Sha256};
use std::time::Duration;
use uuid::Uuid;

use crate::protocol::heng::request::JudgeRequest;
use crate::protocol::heng::result::parse_finish;
use crate::protocol::submission::Applied;
use crate::protocol::{Generation, JudgeId, SubmissionId};
use crate::store::operator::Answered;
use crate::store::operator::audit::{self, Action, DONE};
use crate::store::rejudge::{self, Anew, Command};
use crate::store::results::{self, Incoming, Rules, Via};
use crate::store::statement::{command, statement};
use crate::store::{Pool, StoreError, StoreResult, cancel};

/// Whose shadows are: nobody's. Statements that write events know tenants of this kind by the same beginning.
pub fn tenant_of_shadows(tenant: &str) -> String {
    format!("~shadow:{tenant}")
}

/// Begins the shadows of these items inside the caller's transaction; returns how many.
pub(super) async fn begin(
    connection: &mut AsyncPgConnection,
    batch: Uuid,
    items: &[Anew],
    command_of: &Command<'_>,
) -> StoreResult<usize> {
    let fact = |pick: fn(&JudgeRequest) -> u32| {
        let number = |item: &Anew| item.request.as_ref().map(|r| i32::try_from(pick(r)).unwrap_or(i32::MAX));
        items.iter().map(number).collect::<Vec<_>>()
    };
    let fresh = || items.iter().map(|_| Uuid::now_v7()).collect::<Vec<_>>();
    let begun = command(include_str!("begin_shadows.sql"))
        .bind::<SqlUuid, _>(batch)
        .bind::<Text, _>(tenant_of_shadows(command_of.tenant))
        .bind::<Array<SqlUuid>, _>(items.iter().map(|item| item.submission.0).collect::<Vec<_>>())
        .bind::<Array<Integer>, _>(items.iter().map(|item| item.from.0).collect::<Vec<_>>())
        .bind::<Array<Nullable<Text>>, _>(
            items.iter().map(|item| item.request.as_ref().map(|request| &*request.text)).collect::<Vec<_>>(),
        )
        .bind::<Array<Nullable<Integer>>, _>(fact(|request| request.facts.cases))
        .bind::<Array<Nullable<Integer>>, _>(fact(|request| request.facts.cpu_time_ms))
        .bind::<Array<Nullable<Integer>>, _>(fact(|request| request.facts.compile_time_ms))
        .bind::<Array<SqlUuid>, _>(fresh())
        .bind::<Array<SqlUuid>, _>(fresh())
        .bind::<Text, _>(command_of.lane)
        .execute(connection)
        .await?;
    Ok(begun)
}

/// Withdraws shadows that nobody waits for any more: those of a batch that was cancelled, and parked ones, whose dead letter would tell a person
/// of a submission that nobody made. Returns how many.
pub async fn withdraw(pool: &Pool, batch: Uuid, limit: i32) -> StoreResult<usize> {
    let sql = "
        select s.id, b.tenant from rejudge_batches b
        join rejudge_items i on i.batch_id = b.id and i.state = 'parked' and i.shadow_id is not null
        join submissions s on s.id = i.shadow_id and s.state = 'parked'
        where b.id = $1
        union all
        select s.id, b.tenant from rejudge_batches b
        join rejudge_items i on i.batch_id = b.id and i.state = 'begun' and i.shadow_id is not null
        join submissions s on s.id = i.shadow_id and s.state in ('pending', 'judging', 'parked')
        where b.id = $1 and b.state = 'cancelled'
        limit $2";
    let found: Vec<(Uuid, String)> = statement::<(SqlUuid, Text)>(sql)
        .bind::<SqlUuid, _>(batch)
        .bind::<Integer, _>(limit)
        .load(&mut pool.get().await?)
        .await?;
    let Some((_, tenant)) = found.as_slice().first() else { return Ok(0) };
    let ids: Vec<SubmissionId> = found.iter().map(|(id, _)| SubmissionId(*id)).collect();
    let target = format!("shadows of batch {batch}");
    let answered = cancel::cancel_many(pool, &tenant_of_shadows(tenant), &ids, "judge-relay", &target).await?;
    Ok(answered.iter().filter(|answer| matches!(answer, Answered::Done(_))).count())
}

/// Has a compared batch applied, but for these submissions, and writes down who did.
pub async fn apply(pool: &Pool, tenant: &str, id: Uuid, but: &[Uuid], by: &str) -> StoreResult<Answered<()>> {
    let mut connection = pool.get().await?;
    connection
        .transaction(async |connection| {
            let sql = "select state, is_shadow from rejudge_batches where id = $1 and tenant = $2 for update";
            let found: Vec<(String, bool)> =
                statement::<(Text, Bool)>(sql).bind::<SqlUuid, _>(id).bind::<Text, _>(tenant).load(connection).await?;
            let Some((state, is_shadow)) = found.into_iter().next() else { return Ok(Answered::Missing) };
            let refusal = match (is_shadow, &*state) {
                (true, "compared") => None,
                (false, _) => Some("it is no shadow batch: its verdicts stand as they come".to_owned()),
                (true, _) => Some(format!("it is {state}; only a batch that is compared can be applied")),
            };
            let mut excluded = 0;
            if refusal.is_none() {
                let sql = "update rejudge_items set state = 'excluded', updated_at = clock_timestamp()
                           where batch_id = $1 and submission_id = any($2) and state = 'judged'";
                excluded =
                    command(sql).bind::<SqlUuid, _>(id).bind::<Array<SqlUuid>, _>(but).execute(connection).await?;
                let sql =
                    "update rejudge_batches set state = 'applying', finished_at = null, updated_at = clock_timestamp()
                           where id = $1";
                command(sql).bind::<SqlUuid, _>(id).execute(connection).await?;
            }
            let details = serde_json::json!({ "tenant": tenant, "state_before": state, "excluded": excluded });
            let (outcome, target) = (refusal.as_deref().unwrap_or(DONE), id.to_string());
            let action = Action { actor: by, action: "rejudge_batch.apply", target: &target, outcome, details };
            audit::record(connection, &action).await?;
            Ok(refusal.map_or(Answered::Done(()), Answered::Refused))
        })
        .await
}

/// What a shadow came to, to be applied to its submission.
struct Judged {
    submission: SubmissionId,
    from: Generation,
    judge_id: Uuid,
    body: Vec<u8>,
    request: String,
}

const JUDGED: &str = "
    select i.submission_id, i.generation, shadow.verdict_judge_id, r.body, q.body
    from rejudge_items i
    join submissions shadow on shadow.id = i.shadow_id
    join results r on r.submission_id = shadow.id and r.judge_id = shadow.verdict_judge_id and r.disposition = 'applied'
    join judge_requests q on q.submission_id = shadow.id and q.generation = shadow.verdict_generation
    where i.batch_id = $1 and i.state = 'judged' and i.shadow_id is not null
    order by i.submission_id limit $2";

/// Applies the next verdicts of a batch, each as a new generation of its submission: the same transaction mints the generation, applies the
/// verdict as any other, and marks the item. A submission that was rejudged or cancelled meanwhile is left out. Returns how many items
/// it dealt with; none: another process has the batch, or it is not being applied.
pub async fn apply_next(pool: &Pool, batch: Uuid, rules: &Rules, limit: i32) -> StoreResult<Option<usize>> {
    let mut connection = pool.get().await?;
    connection
        .transaction(async |connection| {
            let lock = "select tenant, lane, created_by from rejudge_batches
                        where id = $1 and state = 'applying' for update skip locked";
            let found: Vec<(String, String, String)> =
                statement::<(Text, Text, Text)>(lock).bind::<SqlUuid, _>(batch).load(connection).await?;
            let Some((tenant, lane, by)) = found.into_iter().next() else { return Ok(None) };
            type Types = (SqlUuid, Integer, SqlUuid, Binary, Text);
            let rows: Vec<(Uuid, i32, Uuid, Vec<u8>, String)> =
                statement::<Types>(JUDGED).bind::<SqlUuid, _>(batch).bind::<Integer, _>(limit).load(connection).await?;
            let judged = |(id, from, judge_id, body, request)| Judged {
                submission: SubmissionId(id),
                from: Generation(from),
                judge_id,
                body,
                request,
            };
            let rows: Vec<Judged> = rows.into_iter().map(judged).collect();
            let command = Command { tenant: &tenant, lane: &lane, by: &by };
            apply_these(connection, batch, &rows, &command, rules).await?;
            Ok(Some(rows.len()))
        })
        .await
}

/// The submission whose shadow's verdict is the next to be applied.
pub async fn first_judged(pool: &Pool, batch: Uuid) -> StoreResult<Option<SubmissionId>> {
    let sql = "select submission_id from rejudge_items
               where batch_id = $1 and state = 'judged' and shadow_id is not null order by submission_id limit 1";
    let found: Vec<Uuid> = statement::<SqlUuid>(sql).bind::<SqlUuid, _>(batch).load(&mut pool.get().await?).await?;
    Ok(found.into_iter().next().map(SubmissionId))
}

async fn apply_these(
    connection: &mut AsyncPgConnection,
    batch: Uuid,
    rows: &[Judged],
    by: &Command<'_>,
    rules: &Rules,
) -> StoreResult<()> {
    let anew = |row: &Judged| {
        let request = JudgeRequest::parse(row.request.as_bytes())
            .map_err(|_| StoreError::Refused(format!("the request of {}'s shadow cannot be read", row.submission)))?;
        Ok(Anew { submission: row.submission, from: row.from, request: Some(request) })
    };
    let items: Vec<Anew> = rows.iter().map(anew).collect::<StoreResult<_>>()?;
    let cancelled = cancelled_among(connection, &items).await?;
    let items: Vec<Anew> = items.into_iter().filter(|item| !cancelled.contains(&item.submission.0)).collect();
    let minted = rejudge::mint(connection, &items, by, None).await?;
    let finish = |row: &Judged| {
        let generation = *minted.get(&row.submission)?;
        // A name of its own: the shadow's attempt has had its effect, on the shadow.
        let judge_id = JudgeId(JudgeId(row.judge_id).derived(row.submission.0.as_bytes()));
        Some(Incoming {
            judge_id,
            submission: row.submission,
            generation,
            report: parse_finish(&row.body),
            body: Bytes::copy_from_slice(&row.body),
            body_hash: Sha256::digest(&row.body).into(),
            age: Duration::ZERO,
            via: Via::Shadow,
        })
    };
    let incoming: Vec<Incoming> = rows.iter().filter_map(finish).collect();
    let done = results::apply_in(connection, &incoming, rules, 0.0).await?;
    if let Some(other) = done.applied.iter().find(|applied| !matches!(applied, Applied::Verdict(_))) {
        return Err(StoreError::Refused(format!("a shadow's verdict could not be applied: {}", other.disposition())));
    }
    mark(connection, batch, rows, &minted).await
}

/// Under their locks, in the order in which everybody takes them.
async fn cancelled_among(connection: &mut AsyncPgConnection, items: &[Anew]) -> StoreResult<Vec<Uuid>> {
    let ids: Vec<Uuid> = items.iter().map(|item| item.submission.0).collect();
    let lock = "select id from submissions where id = any($1) order by id for update";
    command(lock).bind::<Array<SqlUuid>, _>(&ids).execute(connection).await?;
    let sql = "select id from submissions where id = any($1) and state = 'cancelled'";
    Ok(statement::<SqlUuid>(sql).bind::<Array<SqlUuid>, _>(&ids).load(connection).await?)
}

async fn mark(
    connection: &mut AsyncPgConnection,
    batch: Uuid,
    rows: &[Judged],
    minted: &HashMap<SubmissionId, Generation>,
) -> StoreResult<()> {
    let sql = "update rejudge_items i
               set state = case when m.generation is null then 'overtaken' else 'applied' end,
                   generation = coalesce(m.generation, i.generation), updated_at = clock_timestamp()
               from unnest($2::uuid[], $3::int[]) as m (id, generation)
               where i.batch_id = $1 and i.submission_id = m.id and i.state = 'judged'";
    command(sql)
        .bind::<SqlUuid, _>(batch)
        .bind::<Array<SqlUuid>, _>(rows.iter().map(|row| row.submission.0).collect::<Vec<_>>())
        .bind::<Array<Nullable<Integer>>, _>(
            rows.iter().map(|row| minted.get(&row.submission).map(|generation| generation.0)).collect::<Vec<_>>(),
        )
        .execute(connection)
        .await?;
    Ok(())
}
