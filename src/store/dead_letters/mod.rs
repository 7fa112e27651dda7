//! Dead letters as people read them, and their dismissal: the end of a letter that nothing waits for.
//!
//! How letters come to be is in `dead_letters`; a redrive, a rejudge, a cancel and a late verdict resolve theirs by themselves.

use chrono::{DateTime, Utc};
use diesel::sql_types::{Array, BigInt, Binary, Bool, Integer, Nullable, Text, Timestamptz, Uuid as SqlUuid};
use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

use super::operator::audit::{self, Action, DONE};
use super::operator::{self, Answered};
use super::reports::decoded;
use super::statement::{command, statement};
use super::transitions::{Park, park_with};
use super::{Pool, StoreResult};
use crate::protocol::{Generation, SubmissionId};

/// Something that nobody can handle, kept whole.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DeadEntry {
    /// The actor that gave up.
    pub boundary: &'static str,
    /// Letters of one cause are shown together.
    pub cause_class: &'static str,
    /// What happened, for people.
    pub message: String,
    /// The stream, or what else it came by.
    pub stream: String,
    /// Its id in there: what has the same is the same, and one letter.
    pub stream_id: String,
    /// What it was: an entry's fields as JSON, a finish's body; none when ids are all that it held, which the letter has anyway.
    pub payload: Option<Vec<u8>>,
    /// The submission it speaks of, if that can be read; it is parked in the same transaction.
    pub submission: Option<(SubmissionId, Generation)>,
}

impl DeadEntry {
    /// What happened, without the foreign text that `message` may hold.
    fn summary(&self) -> &'static str {
        match self.cause_class {
            "undecodable_entry" => "a stream entry could not be read",
            "attempt_refused" => "its attempt could not be stored",
            "result_refused" => "its result could not be stored",
            "deadline_refused" => "its attempt has passed its deadline and cannot be ended",
            "delivery_budget_spent" => "every process that read its stream entry died",
            _ => "it could not be processed",
        }
    }
}

const KEEP: &str = "
    insert into dead_letters (id, boundary, cause_class, message, stream, stream_id, payload, submission_id, generation, summary)
    values ($1, $2, $3, $4, $5, $6, $7, $8, $9, $10)
    on conflict (stream, stream_id) where stream is not null do nothing";

/// Keeps something as a dead letter and parks the submission it speaks of; an entry may be acked afterwards. The same twice is
/// one letter, and so are the parking and what it was for.
pub async fn keep(pool: &Pool, entry: &DeadEntry) -> StoreResult<()> {
    let mut connection = pool.get().await?;
    connection
        .transaction(async |connection| {
            let is_new = match &entry.payload {
                Some(payload) => insert(connection, entry, payload).await?,
                None => false,
            };
            let Some((submission, generation)) = entry.submission else { return Ok(()) };
            let park_row = Park {
                submission,
                generation,
                boundary: entry.boundary,
                cause_class: entry.cause_class.to_owned(),
                summary: entry.summary(),
                message: entry.message.clone(),
                event_id: None,
            };
            // A letter of before may be resolved: whatever is parked now needs an open one.
            park_with(connection, &[park_row], !is_new).await
        })
        .await
}

/// Is the letter new?
async fn insert(connection: &mut AsyncPgConnection, entry: &DeadEntry, payload: &[u8]) -> StoreResult<bool> {
    let inserted = command(KEEP)
        .bind::<SqlUuid, _>(Uuid::now_v7())
        .bind::<Text, _>(entry.boundary)
        .bind::<Text, _>(entry.cause_class)
        .bind::<Text, _>(&entry.message)
        .bind::<Text, _>(&entry.stream)
        .bind::<Text, _>(&entry.stream_id)
        .bind::<Binary, _>(payload)
        .bind::<Nullable<SqlUuid>, _>(entry.submission.map(|(submission, _)| submission.0))
        .bind::<Nullable<Integer>, _>(entry.submission.map(|(_, generation)| generation.0))
        .bind::<Text, _>(entry.summary())
        .execute(connection)
        .await?;
    Ok(inserted > 0)
}

/// Most letters that are dismissed in one transaction.
pub const TOGETHER_MAX: usize = 500;

/// Whose letters.
#[derive(Clone, Copy, Debug)]
pub struct TenantScope<'a> {
    /// Those of this tenant's submissions.
    pub tenant: &'a str,
    /// And those that speak of no submission that is known: broken entries, finishes of nobody.
    pub include_unowned: bool,
}

/// Which letters. All that is given must hold.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Filter {
    /// Open ones, or resolved ones; none: both.
    pub is_open: Option<bool>,
    /// Of this cause.
    pub cause_class: Option<String>,
    /// Written by this actor.
    pub boundary: Option<String>,
    /// Of submissions for this problem.
    pub problem_id: Option<String>,
    /// Written at this time or later.
    pub since: Option<DateTime<Utc>>,
    /// Only those older than this one.
    pub before: Option<Uuid>,
}

/// A dead letter without its payload.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = Letter)]
pub struct DeadLetter {
    /// Its id.
    pub id: Uuid,
    /// The actor that gave up.
    #[schema(example = "JudgeDispatcher")]
    pub boundary: String,
    /// Letters of one cause are shown together.
    #[schema(example = "refused_400")]
    pub cause_class: String,
    /// What happened, without error texts of the controller, a judger or a store.
    pub summary: String,
    /// What happened. Only operators see error texts here; others get the summary.
    pub message: String,
    /// When it was written.
    pub created_at: DateTime<Utc>,
    /// The submission that it speaks of, if that is known.
    pub submission_id: Option<Uuid>,
    /// Which work of it.
    pub generation: Option<i32>,
    /// The submission's problem.
    pub problem_id: Option<String>,
    /// Where the submission is now.
    pub submission_state: Option<String>,
    /// Is the submission parked until somebody redrives, rejudges or cancels it? Then the letter cannot be dismissed.
    pub is_waited_for: bool,
    /// Bytes of what is kept with it; null: nothing.
    pub payload_bytes: Option<i64>,
    /// When it was resolved.
    pub resolved_at: Option<DateTime<Utc>>,
    /// Who resolved it: a person, or what did it by itself.
    pub resolved_by: Option<String>,
    /// How: `redriven`, `rejudged`, `cancelled`, `dismissed: …`, or what came instead.
    pub resolution: Option<String>,
}

/// Letters of one cause.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Group {
    /// The cause.
    #[schema(example = "refused_400")]
    pub cause_class: String,
    /// The actor that wrote them.
    pub boundary: String,
    /// How many.
    pub count: i64,
    /// When the first of them was written.
    pub first_seen: DateTime<Utc>,
    /// When the last of them was written.
    pub last_seen: DateTime<Utc>,
    /// The newest of them.
    pub example: DeadLetter,
}

/// A statement over the letters that `$1` to `$8` let through; `$leading` is the condition whose index leads.
macro_rules! letters_sql {
    ($before:literal, $leading:literal, $after:literal) => {
        concat!(
            $before,
            " (select d.id, d.boundary, d.cause_class, d.summary, d.message, d.created_at, d.submission_id, d.generation,
                      s.problem_id, s.state as submission_state, octet_length(d.payload) as payload_bytes,
                      coalesce(d.resolved_at is null and s.state = 'parked'
                               and coalesce(d.generation = s.generation, true), false) as is_waited_for,
                      d.resolved_at, d.resolved_by, d.resolution
               from dead_letters d left join submissions s on s.id = d.submission_id
               where (s.tenant = $1 or $2 and s.id is null) and ",
            $leading,
            "
                 and ($3::bool is null or (d.resolved_at is null) = $3)
                 and ($4::text is null or d.cause_class = $4) and ($5::text is null or d.boundary = $5)
                 and ($6::text is null or s.problem_id = $6) and ($7::timestamptz is null or d.created_at >= $7)
                 and d.id < $8) l ",
            $after
        )
    };
}

/// Open letters are few among many resolved ones, and have indexes of their own.
macro_rules! by_openness {
    ($filter:expr, $before:literal, $after:literal) => {
        match $filter.is_open {
            Some(true) => letters_sql!($before, "d.resolved_at is null", $after),
            _ => letters_sql!($before, "true", $after),
        }
    };
}

/// Binds `$1` to `$8`; a macro, because every bind is another type.
macro_rules! bound {
    ($statement:expr, $whose:expr, $filter:expr) => {
        $statement
            .bind::<Text, _>($whose.tenant)
            .bind::<Bool, _>($whose.include_unowned)
            .bind::<Nullable<Bool>, _>($filter.is_open)
            .bind::<Nullable<Text>, _>($filter.cause_class.as_deref())
            .bind::<Nullable<Text>, _>($filter.boundary.as_deref())
            .bind::<Nullable<Text>, _>($filter.problem_id.as_deref())
            .bind::<Nullable<Timestamptz>, _>($filter.since)
            .bind::<SqlUuid, _>($filter.before.unwrap_or(Uuid::max()))
    };
}

/// Up to `limit` letters, the newest first.
pub async fn list(pool: &Pool, whose: TenantScope<'_>, filter: &Filter, limit: i64) -> StoreResult<Vec<DeadLetter>> {
    let sql = by_openness!(filter, "select row_to_json(l)::text from", "order by l.id desc limit $9");
    let rows: Vec<String> =
        bound!(statement::<Text>(sql), whose, filter).bind::<BigInt, _>(limit).load(&mut pool.get().await?).await?;
    rows.iter().map(|text| decoded(text)).collect()
}

/// The letters by cause and actor, the most frequent first, at most two hundred groups.
pub async fn groups(pool: &Pool, whose: TenantScope<'_>, filter: &Filter) -> StoreResult<Vec<Group>> {
    let sql = by_openness!(
        filter,
        "select json_build_object('cause_class', cause_class, 'boundary', boundary, 'count', count(*),
                                  'first_seen', min(created_at), 'last_seen', max(created_at),
                                  'example', (array_agg(row_to_json(l) order by l.id desc))[1])::text
         from",
        "group by cause_class, boundary order by count(*) desc, cause_class, boundary limit 200"
    );
    let rows: Vec<String> = bound!(statement::<Text>(sql), whose, filter).load(&mut pool.get().await?).await?;
    rows.iter().map(|text| decoded(text)).collect()
}

/// One letter and what is kept with it.
pub async fn read(pool: &Pool, whose: TenantScope<'_>, id: Uuid) -> StoreResult<Option<(DeadLetter, Option<Vec<u8>>)>> {
    let sql = letters_sql!(
        "select row_to_json(l)::text, (select payload from dead_letters p where p.id = l.id) from",
        "d.id = $9",
        ""
    );
    let rows: Vec<(String, Option<Vec<u8>>)> =
        bound!(statement::<(Text, Nullable<Binary>)>(sql), whose, Filter::default())
            .bind::<SqlUuid, _>(id)
            .load(&mut pool.get().await?)
            .await?;
    rows.into_iter().next().map(|(text, payload)| Ok((decoded(&text)?, payload))).transpose()
}

/// The open letters of a cause that can be dismissed, the oldest first: one page of their ids, and how many there are.
pub async fn dismissable(
    pool: &Pool,
    whose: TenantScope<'_>,
    cause: &str,
    limit: usize,
) -> StoreResult<(Vec<Uuid>, i64)> {
    let filter = Filter { is_open: Some(true), cause_class: Some(cause.to_owned()), ..Filter::default() };
    let page =
        letters_sql!("select l.id from", "d.resolved_at is null", "where not l.is_waited_for order by l.id limit $9");
    let number = letters_sql!("select count(*) from", "d.resolved_at is null", "where not l.is_waited_for");
    let limit = i64::try_from(limit).unwrap_or(i64::MAX);
    let mut connection = pool.get().await?;
    let ids: Vec<Uuid> =
        bound!(statement::<SqlUuid>(page), whose, filter).bind::<BigInt, _>(limit).load(&mut connection).await?;
    let number: i64 = bound!(statement::<BigInt>(number), whose, filter).get_result(&mut connection).await?;
    Ok((ids, number))
}

/// Who dismisses what, for the record.
#[derive(Clone, Copy, Debug)]
pub struct Dismissal<'a> {
    /// Whose letters.
    pub whose: TenantScope<'a>,
    /// Who.
    pub by: &'a str,
    /// Why.
    pub reason: &'a str,
    /// What was named: a letter, a cause class, a number of letters.
    pub target: &'a str,
    /// Only say what would become of each.
    pub dry_run: bool,
}

/// What became of one letter.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Handled {
    /// The letter.
    pub id: Uuid,
    /// Its submission.
    pub submission_id: Option<Uuid>,
    /// Its cause.
    pub cause_class: Option<String>,
    /// What became of it.
    pub answer: Answered<()>,
}

/// Dismisses up to [`TOGETHER_MAX`] letters in one transaction and says of each, in order, what became of it. What a submission is
/// parked on stays open: nothing would show any more that it waits for a person.
pub async fn dismiss(pool: &Pool, ids: &[Uuid], dismissal: &Dismissal<'_>) -> StoreResult<Vec<Handled>> {
    let mut connection = pool.get().await?;
    connection.transaction(async |connection| dismiss_in(connection, ids, dismissal).await).await
}

const SUBMISSIONS: &str =
    "select distinct submission_id from dead_letters where id = any($1) and submission_id is not null";

/// Read under the submissions' locks: whoever parks one, or sends it again, comes before or after.
const STANDING: &str = "
    select d.id, d.submission_id, d.cause_class, d.resolved_by,
           coalesce(s.state = 'parked' and coalesce(d.generation = s.generation, true), false)
    from dead_letters d left join submissions s on s.id = d.submission_id
    where d.id = any($1) and (s.tenant = $2 or $3 and s.id is null)
    order by d.id for update of d";

type StandingTypes = (SqlUuid, Nullable<SqlUuid>, Text, Nullable<Text>, Bool);
type StandingRow = (Uuid, Option<Uuid>, String, Option<String>, bool);

async fn dismiss_in(
    connection: &mut AsyncPgConnection,
    ids: &[Uuid],
    dismissal: &Dismissal<'_>,
) -> StoreResult<Vec<Handled>> {
    let whose = dismissal.whose;
    let submissions: Vec<Uuid> =
        statement::<SqlUuid>(SUBMISSIONS).bind::<Array<SqlUuid>, _>(ids).load(connection).await?;
    let submissions: Vec<SubmissionId> = submissions.into_iter().map(SubmissionId).collect();
    operator::lock(connection, whose.tenant, &submissions).await?;
    let found: Vec<StandingRow> = statement::<StandingTypes>(STANDING)
        .bind::<Array<SqlUuid>, _>(ids)
        .bind::<Text, _>(whose.tenant)
        .bind::<Bool, _>(whose.include_unowned)
        .load(connection)
        .await?;
    let handled: Vec<Handled> = ids.iter().map(|id| judged(*id, &found)).collect();
    if !dismissal.dry_run {
        write(connection, &handled, dismissal).await?;
    }
    Ok(handled)
}

fn judged(id: Uuid, found: &[StandingRow]) -> Handled {
    let Some((_, submission_id, cause_class, resolved_by, is_waited_for)) = found.iter().find(|row| row.0 == id) else {
        return Handled { id, submission_id: None, cause_class: None, answer: Answered::Missing };
    };
    let answer = match (resolved_by, is_waited_for) {
        (Some(who), _) => Answered::Refused(format!("it was resolved by {who} already")),
        (None, true) => Answered::Refused(
            "its submission is parked on it; redrive, rejudge or cancel the submission, and the letter is resolved"
                .to_owned(),
        ),
        (None, false) => Answered::Done(()),
    };
    Handled { id, submission_id: *submission_id, cause_class: Some(cause_class.clone()), answer }
}

async fn write(connection: &mut AsyncPgConnection, handled: &[Handled], dismissal: &Dismissal<'_>) -> StoreResult<()> {
    let done: Vec<Uuid> = handled.iter().filter(|one| one.answer == Answered::Done(())).map(|one| one.id).collect();
    let sql =
        "update dead_letters set resolved_at = clock_timestamp(), resolved_by = $2, resolution = 'dismissed: ' || $3
               where id = any($1) and resolved_at is null";
    command(sql)
        .bind::<Array<SqlUuid>, _>(&done)
        .bind::<Text, _>(dismissal.by)
        .bind::<Text, _>(dismissal.reason)
        .execute(connection)
        .await?;
    let refusals: Vec<&str> = handled
        .iter()
        .filter_map(|one| match &one.answer {
            Answered::Refused(reason) => Some(reason.as_str()),
            _ => None,
        })
        .collect();
    let outcome = match (done.is_empty(), refusals.as_slice()) {
        (false, _) => DONE,
        (true, [reason, ..]) => reason,
        (true, []) => return Ok(()),
    };
    let details = serde_json::json!({
        "tenant": dismissal.whose.tenant, "count": done.len(), "refused": refusals.len(), "reason": dismissal.reason,
        "dead_letters": done,
    });
    let action =
        Action { actor: dismissal.by, action: "dead_letters.dismiss", target: dismissal.target, outcome, details };
    audit::record(connection, &action).await
}
