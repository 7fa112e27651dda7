//! What belongs to a submission goes together, once the submission is over: first its history, later, if that is wanted, the report behind
//! what stands, or the submission as a whole.
//!
//! The row of `sweeps` is the turn: whoever finds it locked leaves the work to the other process. Its cursor goes round after round through
//! what is old enough, so that what has to stay is passed by and holds nothing up.

use diesel::sql_types::{BigInt, Integer, Text};
use diesel_async::RunQueryDsl;

use super::{Keep, Swept};
use crate::store::statement::statement;
use crate::store::{Pool, StoreResult};

/// The turn, with the time before which everything must have happened. Nothing is removed while one of these commands still selects what it
/// is about.
macro_rules! turn {
    ($kind:literal, $commands:literal) => {
        concat!(
            "with turn as materialized (
                 select w.cursor_at, w.cursor_id, clock_timestamp() - $1 * interval '1 day' as cutoff
                 from sweeps w
                 where w.kind = '",
            $kind,
            "'
                   and not exists (select 1 from ",
            $commands,
            " where state = 'running' and selected_at is null)
                 for update of w skip locked
             ), "
        )
    };
}

/// Of the submissions in `page`, those that are over and have not changed since, with nothing that waits: no event to be published, no
/// letter, no item of a command. Events that were sent again lately stay, too: should Redis lose them, they are sent once more.
macro_rules! over {
    () => {
        "over as materialized (
             select s.id, s.generation, s.last_sequence, s.counted_verdict, s.excluded_at, s.verdict_generation, s.verdict_judge_id
             from turn join submissions s on s.id = any(array(select id from page))
             where s.state in ('judged', 'cancelled') and s.updated_at < turn.cutoff
               and not exists (
                   select 1 from outbox_events o
                   where o.aggregate_id = s.id
                     and (o.published_at is null and o.superseded_at is null
                          or greatest(o.published_at, o.superseded_at) >= turn.cutoff))
               and not exists (select 1 from dead_letters d where d.submission_id = s.id and d.resolved_at is null)
               and not exists (
                   select 1 from event_replays r join event_replay_items i on i.replay_id = r.id
                   where r.finished_at is null and i.submission_id = s.id)
               and not exists (
                   select 1 from rejudge_batches b join rejudge_items i on i.batch_id = b.id
                   where b.finished_at is null and i.submission_id = s.id)
             order by s.id for update of s skip locked
         ), "
    };
}

/// Whatever is finished has an event that was published: the oldest published rows lead to the oldest histories. What stays of one is
/// what stands, its report, and the text that a rejudge begins with.
const HISTORIES: &str = concat!(
    turn!("histories", "event_replays"),
    "page as materialized (
         select o.aggregate_id as id, o.published_at as at
         from turn
         cross join (select 'judge:' || name as destination from lanes union all select 'events') d
         cross join lateral (
             select e.aggregate_id, e.published_at from outbox_events e
             where e.destination = d.destination and e.published_at is not null
               and e.published_at > coalesce(turn.cursor_at, '-infinity') and e.published_at < turn.cutoff
             order by e.published_at limit $2
         ) o
         order by o.published_at limit $2
     ), ",
    over!(),
    "events as (
         delete from outbox_events where aggregate_id = any(array(select id from over)) returning 1
     ), attempts as (
         delete from judge_attempts where submission_id = any(array(select id from over)) returning 1
     ), requests as (
         delete from judge_requests r using over
         where r.submission_id = any(array(select id from over)) and r.submission_id = over.id and r.generation <> over.generation
         returning 1
     ), results as (
         delete from results r using over
         where r.submission_id = any(array(select id from over)) and r.submission_id = over.id
           and (r.disposition = 'applied' and r.generation = over.verdict_generation and r.judge_id = over.verdict_judge_id) is not true
         returning r.disposition
     ), marked as (
         update submissions s set swept_sequence = over.last_sequence, swept_at = clock_timestamp()
         from over where s.id = over.id
     ), counted as (
         update sweeps w
         set removed = removed + case w.kind
                 when 'histories' then (select count(*) from over)
                 else (select count(*) from results where disposition in ('applied', 'system_error')) end,
             cursor_at = case when w.kind = 'histories' and (select count(*) from page) >= $2 then (select max(at) from page) end
         from turn where w.kind in ('histories', 'effects')
     )
     select 'outbox_events', count(*) from events
     union all select 'judge_attempts', count(*) from attempts
     union all select 'judge_requests', count(*) from requests
     union all select 'results', count(*) from results"
);

/// The reports behind what stands, of submissions whose history is gone.
const REPORTS: &str = concat!(
    turn!("reports", "event_replays"),
    "page as materialized (
         select r.id, r.submission_id, r.applied_at
         from turn cross join lateral (
             select r.id, r.submission_id, r.applied_at from results r
             where r.id > coalesce(turn.cursor_id, '00000000-0000-0000-0000-000000000000') order by r.id limit $2
         ) r
     ), reports as (
         delete from results r using turn, submissions s
         where r.id = any(array(select id from page)) and r.applied_at < turn.cutoff and r.disposition = 'applied'
           and s.id = r.submission_id and s.swept_at is not null and s.state in ('judged', 'cancelled')
         returning 1
     ), counted as (
         update sweeps w
         set removed = removed + (select count(*) from reports),
             cursor_id = case when w.kind = 'reports' and (select count(*) from page) >= $2
                                   and (select min(applied_at) from page) < turn.cutoff
                              then (select id from page order by id desc limit 1) end
         from turn where w.kind in ('reports', 'effects')
     )
     select 'results', count(*) from reports"
);

/// Submissions by id, which is by time. Attempts and texts go with their submission's row. What it did to the counters stays: whoever
/// solved a problem has solved it.
const SUBMISSIONS: &str = concat!(
    turn!("submissions", "rejudge_batches"),
    "page as materialized (
         select s.id, s.created_at
         from turn cross join lateral (
             select s.id, s.created_at from submissions s
             where s.id > coalesce(turn.cursor_id, '00000000-0000-0000-0000-000000000000') order by s.id limit $2
         ) s
     ), ",
    over!(),
    "events as (
         delete from outbox_events where aggregate_id = any(array(select id from over)) returning 1
     ), results as (
         delete from results where submission_id = any(array(select id from over)) returning disposition
     ), gone as (
         delete from submissions where id = any(array(select id from over)) returning 1
     ), counted as (
         update sweeps w
         set removed = removed + case w.kind
                 when 'submissions' then (select count(*) from over)
                 when 'verdicts' then (select count(counted_verdict) from over where excluded_at is null)
                 else (select count(*) from results where disposition in ('applied', 'system_error')) end,
             cursor_id = case when w.kind = 'submissions' and (select count(*) from page) >= $2
                                   and (select min(created_at) from page) < turn.cutoff
                              then (select id from page order by id desc limit 1) end
         from turn where w.kind in ('submissions', 'verdicts', 'effects')
     )
     select 'submissions', count(*) from gone
     union all select 'outbox_events', count(*) from events
     union all select 'results', count(*) from results"
);

/// Removes what belongs to up to `limit` submissions, as far as its time has come.
pub(super) async fn sweep(pool: &Pool, keep: &Keep, limit: i32) -> StoreResult<Vec<Swept>> {
    let mut swept = Vec::new();
    for (sql, days) in [(SUBMISSIONS, keep.submissions), (HISTORIES, keep.history), (REPORTS, keep.reports)] {
        if days == 0 {
            continue;
        }
        let rows: Vec<(String, i64)> = statement::<(Text, BigInt)>(sql)
            .bind::<Integer, _>(days)
            .bind::<Integer, _>(limit)
            .load(&mut pool.get().await?)
            .await?;
        swept.extend(rows.into_iter().map(|(table, rows)| Swept { table, rows: usize::try_from(rows).unwrap_or(0) }));
    }
    Ok(swept)
}
