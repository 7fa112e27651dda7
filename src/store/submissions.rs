//! The `submissions` table and its `judge_requests`: how a submission enters and how it is read.
//!
//! What a verdict changes is in `results`, what an attempt changes in `attempts`.

use std::collections::{HashMap, HashSet};

use diesel::sql_types::{Array, BigInt, Binary, Integer, Nullable, Text, Uuid as SqlUuid};
use diesel_async::RunQueryDsl;
use sha2::{Digest, Sha256};
use uuid::Uuid;

use super::outbox::{Lease, Leased, milliseconds};
use super::statement::statement;
use super::{Pool, StoreResult};
use crate::protocol::heng::request::JudgeRequest;
use crate::protocol::{Fence, Generation, SubmissionId};

/// A validated submission, ready to be stored.
#[derive(Clone, Debug)]
pub struct NewSubmission {
    /// Its id, should it be new.
    pub id: SubmissionId,
    /// The caller's key.
    pub idempotency_key: String,
    /// Its hash with the request's fields in the caller's order. Earlier versions know only this one.
    pub body_hash: [u8; 32],
    /// Its hash with the request's fields sorted.
    pub content_hash: [u8; 32],
    /// The caller's own id.
    pub external_id: Option<String>,
    /// Whose it is.
    pub user_id: String,
    /// For which problem.
    pub problem_id: String,
    /// In which contest.
    pub contest_id: Option<String>,
    /// In which course.
    pub course_id: Option<String>,
    /// Where it waits.
    pub lane: String,
    /// The canonical text to be sent.
    pub request: String,
    /// Cases of the request.
    pub case_count: i32,
    /// CPU limit of the user's program, milliseconds.
    pub cpu_time_ms: i32,
    /// CPU limit of its compiler, milliseconds.
    pub compile_time_ms: i32,
}

impl NewSubmission {
    /// SHA-256 over its ids, its lane and `request`. Each is preceded by its length, so that different submissions never have the same
    /// input. `enqueue()` computes the same in SQL.
    pub fn hash_with(&self, request: &str) -> [u8; 32] {
        let mut hash = Sha256::new();
        hash.update(b"judge-relay submission 1");
        let fields: [Option<&str>; 7] = [
            Some(&self.problem_id),
            Some(&self.user_id),
            self.contest_id.as_deref(),
            self.course_id.as_deref(),
            Some(&self.lane),
            self.external_id.as_deref(),
            Some(request),
        ];
        for field in fields {
            match field {
                None => hash.update([0]),
                Some(text) => {
                    hash.update([1]);
                    hash.update((text.len() as u64).to_be_bytes());
                    hash.update(text.as_bytes());
                }
            }
        }
        hash.finalize().into()
    }

    /// Is it a retry of the submission that has its key?
    fn repeats(&self, (_, _, _, body_hash, content_hash, request): &Known) -> bool {
        // A row of an earlier version: its hash shows that the other fields are the same, its text that the request is.
        let has_same_content = |stored: &str| {
            *body_hash == self.hash_with(stored)
                && JudgeRequest::read(stored).is_ok_and(|stored| self.hash_with(&stored.sorted) == self.content_hash)
        };
        match content_hash {
            Some(hash) => *hash == self.content_hash,
            None => *body_hash == self.body_hash || request.as_deref().is_some_and(has_same_content),
        }
    }
}

/// The rule that a tenant of new submissions breaks.
pub fn tenant_problem(tenant: &str) -> Option<&'static str> {
    tenant.starts_with("~shadow:").then_some("must not begin with ~shadow:, which is reserved for shadow rejudges")
}

/// What became of one submission of a batch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Submitted {
    /// It and its outbox event were committed together.
    New,
    /// The same, and this process publishes the event already.
    OnItsWay,
    /// The key is known with the same body: this is the submission of then.
    Known(SubmissionId),
    /// The key is known with another body.
    KeyTaken(SubmissionId),
    /// No such lane.
    NoLane,
}

/// Submission, request and outbox event of every new item, in one statement and so in one transaction.
///
/// The fair tag is the greater of the lane's clock and the user's last tag, plus the item's place among the user's items. Items
/// go in by the order of their keys, so that two batches with keys in common cannot deadlock. The requests, the bulk of it all, are only read
/// where they are written: whatever else they went through would copy them.
///
/// `created_at` follows the order of the items, not of their keys: it decides who solved a problem first.
///
/// A key that somebody's open transaction has just taken, by `enqueue()`, is waited for only a moment: others are in the same statement.
macro_rules! submit_sql {
    ($lease:literal, $columns:literal, $values:literal, $end:literal) => {
        concat!(
            "
    with tagged as materialized (
        select item.*, greatest(clock.virtual_tag, coalesce(last.fair_tag, 0)) + item.nth as fair_tag,
               (select clock_timestamp()) - (cardinality($2::uuid[]) - item.place) * interval '1 microsecond' as created_at
        from unnest($1::text[], $2::uuid[], $3::text[], $4::bytea[], $5::text[], $6::text[], $7::text[], $8::text[], $9::text[],
                    $10::text[], $11::int[], $12::uuid[], $17::bytea[]) with ordinality
            as item (tenant, id, key, body_hash, external_id, user_id, problem_id, contest_id, course_id, lane, nth, event_id,
                     content_hash, place)
        join lane_clocks clock on clock.lane = item.lane
        left join lateral (
            select s.fair_tag from submissions s
            where s.tenant = item.tenant and s.user_id = item.user_id and s.lane = item.lane
            order by s.id desc limit 1
        ) last on true
        where (select set_config('lock_timeout', '300ms', true)) is not null
    ), added as (
        insert into submissions (id, tenant, idempotency_key, body_hash, external_id, user_id, problem_id, contest_id,
                                 course_id, lane, fair_tag, created_at, content_hash)
        select id, tenant, key, body_hash, external_id, user_id, problem_id, contest_id, course_id, lane, fair_tag, created_at, content_hash
        from tagged order by tenant collate \"C\", key collate \"C\"
        on conflict (tenant, idempotency_key) do nothing
        returning id
    ), requests as (
        insert into judge_requests (submission_id, generation, body, case_count, cpu_time_ms, compile_time_ms)
        select id, 1, body, case_count, cpu_time_ms, compile_time_ms
        from unnest($2::uuid[], $13::text[], $14::int[], $15::int[], $16::int[])
            as request (id, body, case_count, cpu_time_ms, compile_time_ms)
        join added using (id)
    ), events as (
        insert into outbox_events (event_id, aggregate_id, aggregate_sequence, generation, destination, event_type,
                                   cause, fair_tag",
            $columns,
            ")
        select event_id, id, 1, 1, 'judge:' || lane, 'JudgeRequested', 'submit', fair_tag",
            $values,
            "
        from tagged join added using (id)",
            $lease,
            $end
        )
    };
}

const SUBMIT: &str = submit_sql!(
    "",
    "",
    "",
    "
    )
    select id, null::bigint from added"
);
/// The event is leased to whoever writes it, unless its lane is paused, and the lane's clock moves on as with a claim. For one submission at a
/// time: it is said when the event was written if it was leased.
const SUBMIT_LEASED: &str = submit_sql!(
    "
        left join lateral (
            select $18::uuid as owner, clock_timestamp() as since, clock_timestamp() + $19 * interval '1 ms' as until
            from lanes where lanes.name = tagged.lane and not lanes.paused
        ) lease on true",
    ", claimed_by, claimed_at, claim_until, claim_fence, attempt_count",
    ", owner, since, until, (owner is not null)::int, (owner is not null)::int",
    "
        returning fair_tag, claimed_by, (extract(epoch from occurred_at) * 1000)::bigint as occurred_ms
    ), clock as (
        update lane_clocks c set virtual_tag = events.fair_tag
        from events, tagged where claimed_by is not null and c.lane = tagged.lane and c.virtual_tag < events.fair_tag
    )
    select id, case when claimed_by is not null then occurred_ms end from added, events"
);

/// A row of [`KNOWN`].
type Known = (String, String, Uuid, Vec<u8>, Option<Vec<u8>>, Option<String>);

const KNOWN: &str = "
    select s.tenant, s.idempotency_key, s.id, s.body_hash, s.content_hash,
           (select body from judge_requests r where s.content_hash is null and r.submission_id = s.id and r.generation = 1)
    from unnest($1::text[], $2::text[]) as item (tenant, key)
    join submissions s on s.tenant = item.tenant and s.idempotency_key = item.key";

/// Stores the new ones among `items` of one tenant and says of each what became of it, in order.
pub async fn submit(pool: &Pool, tenant: &str, items: &[NewSubmission]) -> StoreResult<Vec<Submitted>> {
    submit_all(pool, &items.iter().map(|item| (tenant, item)).collect::<Vec<_>>()).await
}

/// Stores the new ones among `items`, each of its tenant, and says of each what became of it, in order.
pub async fn submit_all(pool: &Pool, items: &[(&str, &NewSubmission)]) -> StoreResult<Vec<Submitted>> {
    Ok(write(pool, items, None).await?.0)
}

/// Stores one submission, should it be new, and leases its event if its lane is not paused: the caller publishes it.
pub async fn submit_leased(
    pool: &Pool,
    tenant: &str,
    item: &NewSubmission,
    lease: Lease,
) -> StoreResult<(Submitted, Option<Leased>)> {
    let (became, leased) = write(pool, &[(tenant, item)], Some(lease)).await?;
    Ok((became.into_iter().next().unwrap_or(Submitted::NoLane), leased))
}

async fn write(
    pool: &Pool,
    items: &[(&str, &NewSubmission)],
    lease: Option<Lease>,
) -> StoreResult<(Vec<Submitted>, Option<Leased>)> {
    let mut connection = pool.get().await?;
    let tenants: Vec<&str> = items.iter().map(|(tenant, _)| *tenant).collect();
    let items: Vec<&NewSubmission> = items.iter().map(|(_, item)| *item).collect();
    let column = |pick: fn(&NewSubmission) -> &str| items.iter().copied().map(pick).collect::<Vec<_>>();
    let optional = |pick: fn(&NewSubmission) -> Option<&str>| items.iter().copied().map(pick).collect::<Vec<_>>();
    let numbers = |pick: fn(&NewSubmission) -> i32| items.iter().copied().map(pick).collect::<Vec<_>>();
    let event_ids: Vec<Uuid> = items.iter().map(|_| Uuid::now_v7()).collect();
    let added: Vec<(Uuid, Option<i64>)> =
        statement::<(SqlUuid, Nullable<BigInt>)>(if lease.is_some() { SUBMIT_LEASED } else { SUBMIT })
            .bind::<Array<Text>, _>(&tenants)
            .bind::<Array<SqlUuid>, _>(items.iter().map(|item| item.id.0).collect::<Vec<_>>())
            .bind::<Array<Text>, _>(column(|item| &item.idempotency_key))
            .bind::<Array<Binary>, _>(items.iter().map(|item| &item.body_hash[..]).collect::<Vec<_>>())
            .bind::<Array<Nullable<Text>>, _>(optional(|item| item.external_id.as_deref()))
            .bind::<Array<Text>, _>(column(|item| &item.user_id))
            .bind::<Array<Text>, _>(column(|item| &item.problem_id))
            .bind::<Array<Nullable<Text>>, _>(optional(|item| item.contest_id.as_deref()))
            .bind::<Array<Nullable<Text>>, _>(optional(|item| item.course_id.as_deref()))
            .bind::<Array<Text>, _>(column(|item| &item.lane))
            .bind::<Array<Integer>, _>(places_among_the_users_items(&tenants, &items))
            .bind::<Array<SqlUuid>, _>(&event_ids)
            .bind::<Array<Text>, _>(column(|item| &item.request))
            .bind::<Array<Integer>, _>(numbers(|item| item.case_count))
            .bind::<Array<Integer>, _>(numbers(|item| item.cpu_time_ms))
            .bind::<Array<Integer>, _>(numbers(|item| item.compile_time_ms))
            .bind::<Array<Binary>, _>(items.iter().map(|item| &item.content_hash[..]).collect::<Vec<_>>())
            // Only a statement that leases has a place for these.
            .bind::<Nullable<SqlUuid>, _>(lease.map(|lease| lease.owner))
            .bind::<Nullable<Integer>, _>(lease.map(|lease| milliseconds(lease.length)))
            .load(&mut connection)
            .await?;
    if added.len() == items.len() {
        let leased = match added[..] {
            [(id, Some(occurred_ms))] => Some(wanted(event_ids[0], id, &items[0].lane, occurred_ms)),
            _ => None,
        };
        return Ok((vec![Submitted::New; items.len()], leased));
    }
    let added: HashSet<Uuid> = added.into_iter().map(|(id, _)| id).collect();
    let all = || tenants.iter().copied().zip(items.iter().copied());
    let (of, rest): (Vec<&str>, Vec<&str>) = all()
        .filter(|(_, item)| !added.contains(&item.id.0))
        .map(|(tenant, item)| (tenant, &*item.idempotency_key))
        .unzip();
    let known: Vec<Known> = statement::<(Text, Text, SqlUuid, Binary, Nullable<Binary>, Nullable<Text>)>(KNOWN)
        .bind::<Array<Text>, _>(of)
        .bind::<Array<Text>, _>(rest)
        .load(&mut connection)
        .await?;
    let known: HashMap<(&str, &str), &Known> = known.iter().map(|row| ((&*row.0, &*row.1), row)).collect();
    let became = |(tenant, item): (&str, &NewSubmission)| {
        if added.contains(&item.id.0) {
            return Submitted::New;
        }
        match known.get(&(tenant, &*item.idempotency_key)) {
            Some(row @ (_, _, id, ..)) if item.repeats(row) => Submitted::Known(SubmissionId(*id)),
            Some((_, _, id, ..)) => Submitted::KeyTaken(SubmissionId(*id)),
            None => Submitted::NoLane,
        }
    };
    Ok((all().map(became).collect(), None))
}

/// The current generation and state of each of these submissions.
pub async fn states(pool: &Pool, ids: &[Uuid]) -> StoreResult<HashMap<Uuid, (Generation, String)>> {
    let sql = "select id, generation, state from submissions where id = any($1)";
    let rows: Vec<(Uuid, i32, String)> =
        statement::<(SqlUuid, Integer, Text)>(sql).bind::<Array<SqlUuid>, _>(ids).load(&mut pool.get().await?).await?;
    Ok(rows.into_iter().map(|(id, generation, state)| (id, (Generation(generation), state))).collect())
}

/// The event of a new submission as its statement has written and leased it.
fn wanted(event_id: Uuid, id: Uuid, lane: &str, occurred_ms: i64) -> Leased {
    Leased {
        event_id,
        fence: Fence(1),
        aggregate_id: id,
        aggregate_sequence: 1,
        generation: Generation(1),
        destination: format!("judge:{lane}"),
        event_type: "JudgeRequested".to_owned(),
        schema_version: 1,
        cause: "submit".to_owned(),
        payload: serde_json::json!({}),
        occurred_ms,
        replay: 0,
    }
}

/// The first item of a user in a lane has 1.
fn places_among_the_users_items(tenants: &[&str], items: &[&NewSubmission]) -> Vec<i32> {
    let mut counts: HashMap<(&str, &str, &str), i32> = HashMap::with_capacity(items.len());
    let mut places = Vec::with_capacity(items.len());
    for (tenant, item) in tenants.iter().zip(items) {
        let count = counts.entry((*tenant, &*item.lane, &*item.user_id)).or_default();
        *count += 1;
        places.push(*count);
    }
    places
}
