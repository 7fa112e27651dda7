//! The `journey_statistics` table: how many submissions passed each stage of their journey, how many failed there, and how long it took.
//!
//! Counted afterwards from the rows that the stages leave anyway, a few seconds at a time; no stage writes a statement for it. What was
//! counted and how far are one transaction: nothing is counted twice, and a crash loses nothing that is still in the tables.

mod series;

use chrono::{DateTime, Utc};
use diesel::sql_types::{Array, BigInt, Bool, Double, Integer, Text, Timestamptz};
use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl};

use self::series::Cell;
pub use self::series::{Bin, Figures, LaneFigures, Point, Stage, StageStatistics, Statistics};
use super::statement::{command, statement};
use super::{Pool, StoreResult};
use crate::protocol::histogram;

/// How far back statistics are read, and how fine.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Span {
    /// The last hour by the minute.
    Hour,
    /// The last day by ten minutes.
    Day,
    /// The last thirty days by four hours.
    Month,
}

impl Span {
    /// All of them.
    pub const ALL: [Span; 3] = [Span::Hour, Span::Day, Span::Month];

    /// The word for it.
    pub const fn as_str(self) -> &'static str {
        match self {
            Span::Hour => "hour",
            Span::Day => "day",
            Span::Month => "month",
        }
    }

    /// Seconds of one point, and how many points there are.
    pub const fn points(self) -> (i32, i32) {
        match self {
            Span::Hour => (60, 60),
            Span::Day => (600, 144),
            Span::Month => (14_400, 180),
        }
    }
}

/// No more is counted at once, so that a long outage is caught up with in small pieces.
const MINUTES_TOGETHER: i32 = 10;

/// From when to when is to be counted, and whether there is more behind it.
///
/// A row shows its time before its transaction commits. So nothing is counted from the begin of the oldest running transaction on; one
/// that runs for more than half a minute changes nothing here (a backup, a forgotten session) and is not waited for. What is older than
/// a day is left out. A mark in the future, after a failover to a clock behind, moves back.
const NEXT: &str = "
    with settled as (
        select greatest(least(clock_timestamp() - interval '1 second', min(xact_start)),
                        clock_timestamp() - interval '30 seconds') as until
        from pg_stat_activity where datname = current_database() and pid <> pg_backend_pid() and backend_type = 'client backend'
    ), due as (
        select until, greatest(least(counted_until, until), until - interval '1 day') as since
        from journey_statistics_mark cross join settled
    )
    select since, least(until, since + $1 * interval '1 minute'), until > since + $1 * interval '1 minute' from due";

/// What passed a stage or failed at it from $1 to $2, counted by the minute, then by width of span, span, lane, stage and bin, and added to
/// what is there. All spans are whole minutes.
///
/// `submit`: also the noted submissions from before $1. Their transaction was still open then, or the note would be gone.
/// `post`: attempts, from when their judging was asked for; a back-off that was meant is no delay. `judge`: finishes, from the attempt.
/// `apply`: the same finishes, from their arrival. `verdict`: verdicts, from the first intent of their generation, which the first
/// generation has since it was submitted.
const COUNT: &str = "
    with noted as (
        delete from uncounted_submissions where created_at < $2 returning lane, created_at
    ), moment as (
        select 'submit' as stage, lane, created_at as at, null::interval as took, true as has_passed
        from submissions where created_at >= $1 and created_at < $2
        union all
        select 'submit', lane, created_at, null, true
        from noted where created_at < least($1, (select noted_until from journey_statistics_mark))
        union all
        select 'post', s.lane, a.started_at,
               a.started_at - case when o.cause in ('system_error', 'deadline', 'streak')
                                   then greatest(o.occurred_at, o.available_at) else coalesce(o.occurred_at, a.started_at) end, true
        from judge_attempts a
        join submissions s on s.id = a.submission_id
        left join outbox_events o on o.event_id = a.event_id
        where a.started_at >= $1 and a.started_at < $2
        union all
        select case when a.close_reason in ('door', 'refused', 'sender_died') then 'post' else 'judge' end, s.lane, a.finished_at,
               null, false
        from judge_attempts a join submissions s on s.id = a.submission_id
        where a.finished_at >= $1 and a.finished_at < $2
          and a.close_reason in ('door', 'refused', 'sender_died', 'system_error', 'deadline', 'probe')
        union all
        select stage, s.lane, r.applied_at, took, has_passed
        from results r join submissions s on s.id = r.submission_id
        cross join lateral (
            select 'judge' as stage, r.received_at - a.started_at as took, true as has_passed
            from judge_attempts a where a.judge_id = r.judge_id and r.disposition = 'applied'
            union all
            select 'apply', r.applied_at - r.received_at, r.disposition in ('applied', 'system_error')
            union all
            select 'verdict', r.applied_at - case when r.generation = 1 then s.created_at else coalesce(
                (select min(o.occurred_at) from outbox_events o
                 where o.aggregate_id = s.id and o.generation = r.generation), s.created_at) end, true
            where r.disposition = 'applied'
        ) counts
        where r.applied_at >= $1 and r.applied_at < $2 and r.disposition in ('applied', 'system_error', 'conflicting', 'future')
          and r.via <> 'shadow'
        union all
        select 'verdict', s.lane, d.created_at, null, false
        from dead_letters d join submissions s on s.id = d.submission_id
        where d.created_at >= $1 and d.created_at < $2
    ), minute as materialized (
        select date_bin('1 minute', at, '2000-01-01 00:00:00+00') as from_at, lane, stage,
               case when has_passed then width_bucket(extract(epoch from coalesce(took, '0'))::float8 * 1000, $3::float8[]) end as bin,
               count(*) filter (where has_passed) as passed, count(*) filter (where not has_passed) as failed
        from moment group by 1, 2, 3, 4
    ), counted as materialized (
        select span, date_bin(span * interval '1 second', from_at, '2000-01-01 00:00:00+00') as from_at, lane, stage, bin,
               sum(passed)::bigint as passed, sum(failed)::bigint as failed
        from minute cross join unnest($4::int[]) as span
        group by 1, 2, 3, 4, 5
    ), spread as (
        select span, from_at, lane, stage, array_agg(coalesce(c.passed, 0) order by bin) as histogram
        from (select distinct span, from_at, lane, stage from counted) present
        cross join generate_series(0, cardinality($3::float8[])) as bin (bin)
        left join counted c using (span, from_at, lane, stage, bin)
        group by 1, 2, 3, 4
    )
    insert into journey_statistics as s (span_seconds, from_at, lane, stage, passed, failed, histogram)
    select span, from_at, lane, stage, sum(c.passed), sum(c.failed), p.histogram
    from counted c join spread p using (span, from_at, lane, stage)
    group by span, from_at, lane, stage, p.histogram
    on conflict (span_seconds, from_at, lane, stage) do update
    set passed = s.passed + excluded.passed, failed = s.failed + excluded.failed,
        histogram = (select array_agg(old + new order by place)
                     from unnest(s.histogram, excluded.histogram) with ordinality as pair (old, new, place))";

/// Counts what has happened since the last time; true when there is more to be counted at once. Whoever finds another process at it
/// leaves it to that one.
pub async fn count(pool: &Pool) -> StoreResult<bool> {
    let mut connection = pool.get().await?;
    connection.transaction(async |connection| count_in(connection).await).await
}

async fn count_in(connection: &mut AsyncPgConnection) -> StoreResult<bool> {
    let turn: Vec<bool> = statement::<Bool>("select only_row from journey_statistics_mark for update skip locked")
        .load(connection)
        .await?;
    if turn.is_empty() {
        return Ok(false);
    }
    // A plan for any times would have to expect a large part of the tables, and would read them whole.
    command("set local plan_cache_mode = force_custom_plan").execute(connection).await?;
    let (since, until, has_more): (DateTime<Utc>, DateTime<Utc>, bool) =
        statement::<(Timestamptz, Timestamptz, Bool)>(NEXT)
            .bind::<Integer, _>(MINUTES_TOGETHER)
            .get_result(connection)
            .await?;
    command(COUNT)
        .bind::<Timestamptz, _>(since)
        .bind::<Timestamptz, _>(until)
        .bind::<Array<Double>, _>(histogram::limits())
        .bind::<Array<Integer>, _>(Span::ALL.map(|span| span.points().0).to_vec())
        .execute(connection)
        .await?;
    let sql = "update journey_statistics_mark set counted_until = $1, noted_until = $1";
    command(sql).bind::<Timestamptz, _>(until).execute(connection).await?;
    Ok(has_more)
}

/// The points of a span up to now: $1 seconds each, $2 of them.
const CELLS: &str = "
    select from_at, lane, stage, passed, failed, histogram from journey_statistics
    where span_seconds = $1 and from_at > clock_timestamp() - ($1::bigint * $2) * interval '1 second' order by from_at";

/// The statistics of the last hour, day or month, of all lanes together or of one.
pub async fn read(pool: &Pool, span: Span, lane: Option<&str>) -> StoreResult<Statistics> {
    type Types = (Timestamptz, Text, Text, BigInt, BigInt, Array<BigInt>);
    type Row = (DateTime<Utc>, String, String, i64, i64, Vec<i64>);
    let (step, points) = span.points();
    let mut connection = pool.get().await?;
    let (newest, counted_until): (DateTime<Utc>, DateTime<Utc>) = statement::<(Timestamptz, Timestamptz)>(
        "select date_bin($1 * interval '1 second', clock_timestamp(), '2000-01-01 00:00:00+00'), counted_until
         from journey_statistics_mark",
    )
    .bind::<Integer, _>(step)
    .get_result(&mut connection)
    .await?;
    let rows: Vec<Row> =
        statement::<Types>(CELLS).bind::<Integer, _>(step).bind::<Integer, _>(points).load(&mut connection).await?;
    let cell = |(from_at, lane, stage, passed, failed, histogram): Row| {
        Some(Cell { from_at, lane, stage: Stage::of(&stage)?, passed, failed, histogram })
    };
    let cells: Vec<Cell> = rows.into_iter().filter_map(cell).collect();
    Ok(series::arranged(span, lane, newest, counted_until, &cells))
}
