//! Outbox rows in quarantine: what they block, and the two ways out beside a redrive: another payload, or no publishing at all.

use chrono::{DateTime, Utc};
use diesel::sql_types::{Array, BigInt, Bool, Integer, Jsonb, Nullable, Text, Uuid as SqlUuid};
use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

use super::operator::audit::{self, Action, DONE};
use super::operator::{self, Answered};
use super::reports::decoded;
use super::statement::{command, statement};
use super::{Pool, StoreResult};
use crate::protocol::heng::json::Problem;
use crate::protocol::outgoing::{self, RowFacts};
use crate::protocol::{Generation, SubmissionId};

/// Most rows that are skipped in one transaction.
pub const TOGETHER_MAX: usize = 500;

/// A row in quarantine, without its payload.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Quarantined {
    /// The row.
    pub event_id: Uuid,
    /// The submission that it tells of.
    pub submission_id: Uuid,
    /// The submission's problem.
    pub problem_id: String,
    /// Where the submission is now.
    pub submission_state: String,
    /// `judge:<lane>` or `events`.
    #[schema(example = "events")]
    pub destination: String,
    /// What happened or is wanted.
    #[schema(example = "SubmissionJudged")]
    pub event_type: String,
    /// Which work of the submission.
    pub generation: i32,
    /// Its place among the submission's events.
    pub sequence: i64,
    /// When it was written.
    pub occurred_at: DateTime<Utc>,
    /// Since when it is in quarantine.
    pub quarantined_at: DateTime<Utc>,
    /// Why.
    pub reason: Option<String>,
    /// Bytes of its payload as text.
    pub payload_bytes: i64,
    /// How many later events of the submission wait for it.
    pub blocked_events: i64,
    /// Does the submission wait for this very row to be judged? Then it cannot be skipped.
    pub blocks_judging: bool,
}

/// A statement over the rows of tenant `$1` and problem `$2` that are older than `$3`.
macro_rules! quarantine_sql {
    ($before:literal, $after:literal) => {
        concat!(
            $before,
            " (select o.event_id, o.aggregate_id as submission_id, s.problem_id, s.state as submission_state, o.destination,
                      o.event_type, o.generation, o.aggregate_sequence as sequence, o.occurred_at, o.quarantined_at,
                      o.last_error as reason, octet_length(o.payload::text) as payload_bytes,
                      (select count(*) from outbox_events later
                       where o.destination = 'events' and later.aggregate_id = o.aggregate_id
                         and later.destination = 'events' and later.aggregate_sequence > o.aggregate_sequence
                         and later.published_at is null and later.superseded_at is null) as blocked_events,
                      o.destination <> 'events' and s.state = 'pending' and s.generation = o.generation as blocks_judging
               from outbox_events o join submissions s on s.id = o.aggregate_id
               where o.quarantined_at is not null and o.published_at is null and o.superseded_at is null
                 and s.tenant = $1 and ($2::text is null or s.problem_id = $2) and o.event_id < $3) q ",
            $after
        )
    };
}

/// Up to `limit` rows of a tenant, the newest first; only those of a problem and those older than `before`, if that is given.
pub async fn list(
    pool: &Pool,
    tenant: &str,
    problem_id: Option<&str>,
    before: Option<Uuid>,
    limit: i64,
) -> StoreResult<Vec<Quarantined>> {
    let sql = quarantine_sql!("select row_to_json(q)::text from", "order by q.event_id desc limit $4");
    let rows: Vec<String> = statement::<Text>(sql)
        .bind::<Text, _>(tenant)
        .bind::<Nullable<Text>, _>(problem_id)
        .bind::<SqlUuid, _>(before.unwrap_or(Uuid::max()))
        .bind::<BigInt, _>(limit)
        .load(&mut pool.get().await?)
        .await?;
    rows.iter().map(|text| decoded(text)).collect()
}

/// One row and its payload.
pub async fn read(pool: &Pool, tenant: &str, id: Uuid) -> StoreResult<Option<(Quarantined, serde_json::Value)>> {
    let sql = quarantine_sql!(
        "select row_to_json(q)::text, (select payload from outbox_events p where p.event_id = q.event_id) from",
        "where q.event_id = $4"
    );
    let rows: Vec<(String, serde_json::Value)> = statement::<(Text, Jsonb)>(sql)
        .bind::<Text, _>(tenant)
        .bind::<Nullable<Text>, _>(None::<&str>)
        .bind::<SqlUuid, _>(Uuid::max())
        .bind::<SqlUuid, _>(id)
        .load(&mut pool.get().await?)
        .await?;
    rows.into_iter().next().map(|(text, payload)| Ok((decoded(&text)?, payload))).transpose()
}

/// Searches the gaps between the known destinations in the index of due rows, so a backlog costs nothing. Rows of a newer version are
/// left to that version. Replicas of the previous version leave superseded rows in quarantine; that ends here, too.
const SWEEP: &str = "
    with known as (
        select 'judge:' || name as destination from lanes union all select 'events'
    ), gap as (
        select coalesce(lag(destination) over (order by destination) || chr(1), '') as first, destination as until from known
    ), ended as (
        update outbox_events set quarantined_at = null where event_id = any(array(
            select event_id from outbox_events
            where quarantined_at is not null and coalesce(published_at, superseded_at) is not null for update skip locked))
    ), due as not materialized (
        select event_id, destination from outbox_events
        where published_at is null and superseded_at is null and quarantined_at is null and schema_version <= 1
    )
    update outbox_events
    set quarantined_at = clock_timestamp(), claim_fence = claim_fence + 1, claimed_by = null, claim_until = null,
        last_error = format('there is no stream for the destination %s; redrive its submission to correct it', to_json(destination))
    where event_id = any(array(
        select event_id from outbox_events
        where coalesce(published_at, superseded_at, quarantined_at) is null and event_id = any(array(
            select event_id from gap cross join lateral (
                select event_id from due where destination >= gap.first and destination < gap.until order by destination limit 500) found
            union all
            (select event_id from due where destination > (select max(destination) from known) order by destination limit 500)))
        for update skip locked))
    returning event_id, last_error";

/// Quarantines rows whose destination is neither `events` nor a lane, which no claim would find. Returns each with the reason.
pub async fn sweep(pool: &Pool) -> StoreResult<Vec<(Uuid, String)>> {
    Ok(statement::<(SqlUuid, Text)>(SWEEP).load(&mut pool.get().await?).await?)
}

/// Another payload for a row.
#[derive(Clone, Copy, Debug)]
pub struct Repair<'a> {
    /// Whose row.
    pub tenant: &'a str,
    /// Who.
    pub by: &'a str,
    /// The row.
    pub event_id: Uuid,
    /// What it shall hold.
    pub payload: &'a serde_json::Value,
    /// Why, for people.
    pub reason: Option<&'a str>,
}

/// What became of a repair: like any command, or everything that is wrong with the payload.
pub type Repaired = Result<Answered<()>, Vec<Problem>>;

/// Gives a row in quarantine another payload; it is due in its place, under a higher fence. The payload of before is kept in
/// `outbox_repairs`.
pub async fn repair(pool: &Pool, repair: &Repair<'_>) -> StoreResult<Repaired> {
    let mut connection = pool.get().await?;
    connection.transaction(async |connection| repair_in(connection, repair).await).await
}

/// A row as it is under the lock of its submission.
struct Row {
    event_id: Uuid,
    is_quarantined: bool,
    blocks_judging: bool,
    told: RowFacts,
}

const ROWS: &str = "
    select o.event_id, o.aggregate_id, o.generation, o.aggregate_sequence, o.destination, o.event_type,
           o.quarantined_at is not null and o.published_at is null and o.superseded_at is null,
           o.destination <> 'events' and s.state = 'pending' and s.generation = o.generation,
           case when s.verdict_generation = o.generation then s.verdict end
    from outbox_events o join submissions s on s.id = o.aggregate_id
    where o.event_id = any($1) and s.tenant = $2
    order by o.event_id for update of o";

type RowTypes = (SqlUuid, SqlUuid, Integer, BigInt, Text, Text, Bool, Bool, Nullable<Text>);
type RowTuple = (Uuid, Uuid, i32, i64, String, String, bool, bool, Option<String>);

/// Locks the submissions of these rows, as everybody does first, and then the rows.
async fn locked(connection: &mut AsyncPgConnection, tenant: &str, ids: &[Uuid]) -> StoreResult<Vec<Row>> {
    let sql = "select distinct aggregate_id from outbox_events where event_id = any($1)";
    let submissions: Vec<Uuid> = statement::<SqlUuid>(sql).bind::<Array<SqlUuid>, _>(ids).load(connection).await?;
    let submissions: Vec<SubmissionId> = submissions.into_iter().map(SubmissionId).collect();
    operator::lock(connection, tenant, &submissions).await?;
    let rows: Vec<RowTuple> =
        statement::<RowTypes>(ROWS).bind::<Array<SqlUuid>, _>(ids).bind::<Text, _>(tenant).load(connection).await?;
    let row = |row: RowTuple| {
        let (
            event_id,
            submission,
            generation,
            sequence,
            destination,
            event_type,
            is_quarantined,
            blocks_judging,
            standing,
        ) = row;
        let (submission, generation) = (SubmissionId(submission), Generation(generation));
        let tenant = tenant.to_owned();
        let told = RowFacts { destination, event_type, tenant, submission, generation, sequence, standing };
        Row { event_id, is_quarantined, blocks_judging, told }
    };
    Ok(rows.into_iter().map(row).collect())
}

const NOT_IN_QUARANTINE: &str = "it is not in quarantine";

const REPAIR: &str = "
    with kept as (
        insert into outbox_repairs (id, event_id, repaired_by, reason, payload_before, payload_after)
        select $2, event_id, $3, $4, payload, $5 from outbox_events where event_id = $1
    )
    update outbox_events
    set payload = $5, quarantined_at = null, last_error = null, claim_fence = claim_fence + 1, claimed_by = null,
        claim_until = null, available_at = clock_timestamp()
    where event_id = $1";

async fn repair_in(connection: &mut AsyncPgConnection, repair: &Repair<'_>) -> StoreResult<Repaired> {
    let Some(row) = locked(connection, repair.tenant, &[repair.event_id]).await?.pop() else {
        return Ok(Ok(Answered::Missing));
    };
    if row.is_quarantined {
        let problems = outgoing::problems(&row.told, repair.payload);
        if !problems.is_empty() {
            return Ok(Err(problems));
        }
        command(REPAIR)
            .bind::<SqlUuid, _>(row.event_id)
            .bind::<SqlUuid, _>(Uuid::now_v7())
            .bind::<Text, _>(repair.by)
            .bind::<Nullable<Text>, _>(repair.reason)
            .bind::<Jsonb, _>(repair.payload)
            .execute(connection)
            .await?;
    }
    let outcome = if row.is_quarantined { DONE } else { NOT_IN_QUARANTINE };
    let details = serde_json::json!({
        "tenant": repair.tenant, "submission": row.told.submission, "count": i32::from(row.is_quarantined),
        "reason": repair.reason,
    });
    let target = row.event_id.to_string();
    let action = Action { actor: repair.by, action: "outbox.repair", target: &target, outcome, details };
    audit::record(connection, &action).await?;
    let refused = || Answered::Refused(NOT_IN_QUARANTINE.to_owned());
    Ok(Ok(if row.is_quarantined { Answered::Done(()) } else { refused() }))
}

/// Rows that shall never be published.
#[derive(Clone, Copy, Debug)]
pub struct Skip<'a> {
    /// Whose rows.
    pub tenant: &'a str,
    /// Who.
    pub by: &'a str,
    /// Why, for people.
    pub reason: &'a str,
    /// Only say what would become of each.
    pub dry_run: bool,
}

const SKIP: &str = "
    update outbox_events
    set superseded_at = clock_timestamp(), quarantined_at = null, claim_fence = claim_fence + 1, claimed_by = null,
        claim_until = null, last_error = format('skipped by %s: %s; was: %s', $2, $3, last_error)
    where event_id = any($1)";

/// Supersedes up to [`TOGETHER_MAX`] rows in quarantine in one transaction, so that later events of their submissions flow, and says of
/// each, in order, what became of it. What a submission waits for to be judged is refused.
pub async fn skip(pool: &Pool, ids: &[Uuid], skip: &Skip<'_>) -> StoreResult<Vec<Answered<()>>> {
    let mut connection = pool.get().await?;
    connection.transaction(async |connection| skip_in(connection, ids, skip).await).await
}

async fn skip_in(connection: &mut AsyncPgConnection, ids: &[Uuid], skip: &Skip<'_>) -> StoreResult<Vec<Answered<()>>> {
    let rows = locked(connection, skip.tenant, ids).await?;
    let answer = |id: &Uuid| match rows.iter().find(|row| row.event_id == *id) {
        None => Answered::Missing,
        Some(row) if !row.is_quarantined => Answered::Refused(NOT_IN_QUARANTINE.to_owned()),
        Some(row) if row.blocks_judging => Answered::Refused(
            "its submission waits for it to be judged; repair it, or redrive, rejudge or cancel the submission"
                .to_owned(),
        ),
        Some(_) => Answered::Done(()),
    };
    let answers: Vec<Answered<()>> = ids.iter().map(answer).collect();
    if skip.dry_run {
        return Ok(answers);
    }
    let done: Vec<Uuid> =
        ids.iter().zip(&answers).filter(|(_, answer)| **answer == Answered::Done(())).map(|(id, _)| *id).collect();
    command(SKIP)
        .bind::<Array<SqlUuid>, _>(&done)
        .bind::<Text, _>(skip.by)
        .bind::<Text, _>(skip.reason)
        .execute(connection)
        .await?;
    let refusals: Vec<&str> = answers
        .iter()
        .filter_map(|answer| match answer {
            Answered::Refused(reason) => Some(reason.as_str()),
            _ => None,
        })
        .collect();
    let outcome = match (done.is_empty(), refusals.as_slice()) {
        (false, _) => DONE,
        (true, [reason, ..]) => reason,
        (true, []) => return Ok(answers),
    };
    let details = serde_json::json!({
        "tenant": skip.tenant, "count": done.len(), "refused": refusals.len(), "reason": skip.reason, "events": done,
    });
    let target = format!("{} outbox rows", ids.len());
    let action = Action { actor: skip.by, action: "outbox.skip", target: &target, outcome, details };
    audit::record(connection, &action).await?;
    Ok(answers)
}
