//! What moves a batch on, a bounded transaction at a time, each under the lock of the batch's row: whoever finds it locked leaves
//! it to the one who has it. After a crash the tables say where to go on.

use std::collections::HashMap;

use diesel::sql_types::{Array, BigInt, Bool, Integer, Jsonb, Nullable, Text, Uuid as SqlUuid};
use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl};
use uuid::Uuid;

use super::shadows;
use crate::protocol::{Generation, SubmissionId};
use crate::store::rejudge::{self, Anew, Command};
use crate::store::selection::{self, Selection};
use crate::store::statement::{command, statement};
use crate::store::{Pool, StoreError, StoreResult};

/// A batch that is not finished.
#[derive(Clone, Debug, PartialEq)]
pub struct Open {
    /// Which one.
    pub id: Uuid,
    /// Whose submissions.
    pub tenant: String,
    /// May it begin anything now?
    pub is_running: bool,
    /// Does it judge shadows, and leave what stands alone?
    pub is_shadow: bool,
    /// Are the verdicts of its shadows being applied?
    pub is_applying: bool,
    /// Are all its submissions selected?
    pub is_selected: bool,
    /// What changes in every request.
    pub patch: Option<String>,
}

/// Batches that are not finished: those that move first, so that paused ones never keep them back, and the oldest first.
pub async fn open(pool: &Pool, limit: i32) -> StoreResult<Vec<Open>> {
    let sql = "select id, tenant, state, is_shadow, selected_at is not null, patch
               from rejudge_batches where finished_at is null order by state not in ('running', 'applying'), id limit $1";
    type Types = (SqlUuid, Text, Text, Bool, Bool, Nullable<Text>);
    let rows: Vec<(Uuid, String, String, bool, bool, Option<String>)> =
        statement::<Types>(sql).bind::<Integer, _>(limit).load(&mut pool.get().await?).await?;
    let open = |(id, tenant, state, is_shadow, is_selected, patch): (_, _, String, _, _, _)| Open {
        id,
        tenant,
        is_running: state == "running",
        is_applying: state == "applying",
        is_shadow,
        is_selected,
        patch,
    };
    Ok(rows.into_iter().map(open).collect())
}

/// Selects the next submissions of a running batch; returns how many, none when another process has the batch or it does not run.
pub async fn select(pool: &Pool, batch: Uuid, limit: i32) -> StoreResult<Option<usize>> {
    let mut connection = pool.get().await?;
    connection
        .transaction(async |connection| {
            let lock = "select tenant, selection from rejudge_batches
                        where id = $1 and state = 'running' and selected_at is null for update skip locked";
            let found: Vec<(String, serde_json::Value)> =
                statement::<(Text, Jsonb)>(lock).bind::<SqlUuid, _>(batch).load(connection).await?;
            let Some((tenant, selection)) = found.into_iter().next() else { return Ok(None) };
            let selection: Selection = serde_json::from_value(selection).map_err(|error| {
                StoreError::Refused(format!("the selection of batch {batch} cannot be read: {error}"))
            })?;
            let found = selection::freeze(connection, batch, &tenant, &selection, limit).await?;
            let is_complete = found.len() < usize::try_from(limit).unwrap_or(usize::MAX);
            let moved = "update rejudge_batches
                         set selected_until = coalesce($2, selected_until), item_count = item_count + $3,
                             selected_at = case when $4 then clock_timestamp() end, updated_at = clock_timestamp()
                         where id = $1";
            command(moved)
                .bind::<SqlUuid, _>(batch)
                .bind::<Nullable<SqlUuid>, _>(found.last().copied())
                .bind::<Integer, _>(i32::try_from(found.len()).unwrap_or(i32::MAX))
                .bind::<Bool, _>(is_complete)
                .execute(connection)
                .await?;
            Ok(Some(found.len()))
        })
        .await
}

/// An item that may be begun now.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Next {
    /// Its submission.
    pub submission: SubmissionId,
    /// The submission's generation; none: it is not there.
    pub from: Option<Generation>,
    /// Is there a text to judge?
    pub has_request: bool,
    /// That text, if the batch has a patch.
    pub body: Option<String>,
}

/// The next waiting items of a batch: as many as its open generations leave room for, at most `limit`.
/// Submissions without a verdict go first, so that they are not judged twice.
pub async fn next(pool: &Pool, batch: Uuid, limit: i32) -> StoreResult<Vec<Next>> {
    let sql = "
        select i.submission_id, s.generation, r.submission_id is not null, case when b.patch is not null then r.body end
        from rejudge_batches b
        cross join lateral (
            (select submission_id, verdict_before is null as is_unjudged from rejudge_items
             where batch_id = b.id and state = 'waiting' and verdict_before is null order by submission_id limit $2)
            union
            (select submission_id, verdict_before is null as is_unjudged from rejudge_items
             where batch_id = b.id and state = 'waiting' order by submission_id limit $2)
            order by is_unjudged desc, submission_id
            limit least($2, greatest(b.open_max - (
                select count(*) from rejudge_items begun where begun.batch_id = b.id and begun.state = 'begun'), 0))
        ) i
        left join submissions s on s.id = i.submission_id and s.tenant = b.tenant
        left join judge_requests r on r.submission_id = s.id and r.generation = s.generation
        where b.id = $1 and b.state = 'running'
        order by i.submission_id";
    type Types = (SqlUuid, Nullable<Integer>, Bool, Nullable<Text>);
    let rows: Vec<(Uuid, Option<i32>, bool, Option<String>)> = statement::<Types>(sql)
        .bind::<SqlUuid, _>(batch)
        .bind::<Integer, _>(limit)
        .load(&mut pool.get().await?)
        .await?;
    let next = |(id, generation, has_request, body): (Uuid, Option<i32>, bool, Option<String>)| Next {
        submission: SubmissionId(id),
        from: generation.map(Generation),
        has_request,
        body,
    };
    Ok(rows.into_iter().map(next).collect())
}

/// Begins these items and marks them in one transaction; returns how many were begun. What is not waiting any more, has moved on
/// meanwhile or is beyond the room is left out. None: another process has the batch, or it does not run.
pub async fn begin(pool: &Pool, batch: Uuid, items: &[Anew]) -> StoreResult<Option<usize>> {
    let mut connection = pool.get().await?;
    connection
        .transaction(async |connection| {
            let lock = "select tenant, lane, created_by, open_max, is_shadow from rejudge_batches
                        where id = $1 and state = 'running' for update skip locked";
            let found: Vec<(String, String, String, i32, bool)> =
                statement::<(Text, Text, Text, Integer, Bool)>(lock).bind::<SqlUuid, _>(batch).load(connection).await?;
            let Some((tenant, lane, by, open_max, is_shadow)) = found.into_iter().next() else { return Ok(None) };
            let items = still_waiting(connection, batch, items, open_max).await?;
            let command = Command { tenant: &tenant, lane: &lane, by: &by };
            if is_shadow {
                return shadows::begin(connection, batch, &items, &command).await.map(Some);
            }
            let minted = rejudge::mint(connection, &items, &command, Some(batch)).await?;
            mark_begun(connection, batch, &minted).await?;
            Ok(Some(minted.len()))
        })
        .await
}

/// Read with a snapshot that is newer than the lock: what another process began before us is not begun again.
async fn still_waiting(
    connection: &mut AsyncPgConnection,
    batch: Uuid,
    items: &[Anew],
    open_max: i32,
) -> StoreResult<Vec<Anew>> {
    let waiting = "select submission_id from rejudge_items
                   where batch_id = $1 and state = 'waiting' and submission_id = any($2)";
    let begun = "select count(*) from rejudge_items where batch_id = $1 and state = 'begun'";
    let ids: Vec<Uuid> = items.iter().map(|item| item.submission.0).collect();
    let waiting: Vec<Uuid> =
        statement::<SqlUuid>(waiting).bind::<SqlUuid, _>(batch).bind::<Array<SqlUuid>, _>(ids).load(connection).await?;
    let begun: i64 = statement::<BigInt>(begun).bind::<SqlUuid, _>(batch).get_result(connection).await?;
    let room = usize::try_from(i64::from(open_max) - begun).unwrap_or(0);
    Ok(items.iter().filter(|item| waiting.contains(&item.submission.0)).take(room).cloned().collect())
}

async fn mark_begun(
    connection: &mut AsyncPgConnection,
    batch: Uuid,
    minted: &HashMap<SubmissionId, Generation>,
) -> StoreResult<()> {
    let sql = "update rejudge_items i
               set state = 'begun', generation = m.generation, verdict_before = s.verdict, updated_at = clock_timestamp()
               from unnest($2::uuid[], $3::int[]) as m (id, generation) join submissions s using (id)
               where i.batch_id = $1 and i.submission_id = m.id and i.state = 'waiting'";
    command(sql)
        .bind::<SqlUuid, _>(batch)
        .bind::<Array<SqlUuid>, _>(minted.keys().map(|id| id.0).collect::<Vec<_>>())
        .bind::<Array<Integer>, _>(minted.values().map(|generation| generation.0).collect::<Vec<_>>())
        .execute(connection)
        .await?;
    Ok(())
}

/// Reports items that cannot be begun, or not applied, each with its reason; the others go on.
pub async fn fail(pool: &Pool, batch: Uuid, failed: &[(SubmissionId, String)]) -> StoreResult<usize> {
    let sql = "update rejudge_items i set state = 'failed', message = f.message, updated_at = clock_timestamp()
               from unnest($2::uuid[], $3::text[]) as f (id, message)
               where i.batch_id = $1 and i.submission_id = f.id
                 and (i.state, (select b.state from rejudge_batches b where b.id = $1))
                     in (('waiting', 'running'), ('judged', 'applying'))";
    let marked = command(sql)
        .bind::<SqlUuid, _>(batch)
        .bind::<Array<SqlUuid>, _>(failed.iter().map(|item| item.0.0).collect::<Vec<_>>())
        .bind::<Array<Text>, _>(failed.iter().map(|item| &*item.1).collect::<Vec<_>>())
        .execute(&mut pool.get().await?)
        .await?;
    Ok(marked)
}

/// Writes down how the generations of begun items ended; returns each state that was written. A generation that went back was
/// cancelled; one that a newer rejudge overtook may have been judged before, and then its verdict still stands. Of a shadow its own end
/// is written down, whatever has become of its submission.
pub async fn settle(pool: &Pool, batch: Uuid) -> StoreResult<Vec<String>> {
    let sql = "
        with turn as (
            select id from rejudge_batches where id = $1 for update skip locked
        ), ended as (
            select i.submission_id, s.verdict,
                   case when i.shadow_id is not null then coalesce(s.state, 'cancelled')
                        when s.id is null or s.generation < i.generation then 'cancelled'
                        when s.verdict_generation = i.generation then 'judged'
                        when s.generation > i.generation then 'overtaken'
                        else s.state end as state
            from turn join rejudge_items i on i.batch_id = turn.id and i.state = 'begun'
            left join submissions s on s.id = coalesce(i.shadow_id, i.submission_id)
        )
        update rejudge_items i
        set state = e.state, verdict_after = case when e.state = 'judged' then e.verdict end, updated_at = clock_timestamp()
        from ended e
        where i.batch_id = $1 and i.submission_id = e.submission_id and i.state = 'begun'
          and e.state not in ('pending', 'judging')
        returning i.state";
    Ok(statement::<Text>(sql).bind::<SqlUuid, _>(batch).load(&mut pool.get().await?).await?)
}

/// Finishes a batch of which nothing is open and nothing will be; true if it was this call that did. A shadow batch waits for a person then.
pub async fn finish(pool: &Pool, batch: Uuid) -> StoreResult<bool> {
    let sql = "
        update rejudge_batches b
        set state = case when b.state = 'running' and b.is_shadow then 'compared'
                         when b.state in ('running', 'applying') then 'done' else b.state end,
            finished_at = clock_timestamp(), updated_at = clock_timestamp()
        where b.id = $1 and b.finished_at is null
          and (b.state = 'cancelled'
               or b.state = 'applying' and not exists (
                   select 1 from rejudge_items i where i.batch_id = b.id and i.state = 'judged' and i.shadow_id is not null)
               or b.state = 'running' and b.selected_at is not null and not exists (
                   select 1 from rejudge_items i where i.batch_id = b.id and i.state = 'waiting'))
          and not exists (select 1 from rejudge_items i where i.batch_id = b.id and i.state = 'begun')";
    Ok(command(sql).bind::<SqlUuid, _>(batch).execute(&mut pool.get().await?).await? > 0)
}
