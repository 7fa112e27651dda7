//! The rules about the event log, and about what a reader of the feed has received.

use std::collections::HashMap;

/// Each finds the rows that break one rule. They hold at any time, as long as retention has deleted nothing.
pub const RULES: &[&str] = &[
    "select format('event %s is logged or queued %s times', event_id, coalesce(copies, 0))
     from outbox_events left join (
         select id, count(*) as copies
         from (select id from event_log union all select unnest(outbox_ids) from event_log_queue
               union all select event_id from event_log_held) copies group by id) c on id = event_id
     where destination = 'events' and superseded_at is null and copies is distinct from 1",
    "select format('position %s of the event log differs from its outbox row', l.position)
     from event_log l left join outbox_events o on o.event_id = l.id
     where l.aggregatetype = 'submission' and l.type <> 'SubmissionJudging'
       and (l.tenant, l.aggregateid, l.type, l.sequence, l.payload)
           is distinct from (o.payload ->> 'tenant', o.aggregate_id::text, o.event_type, o.aggregate_sequence, o.payload)",
    "select format('position %s of the event log follows a gap or a later time', position)
     from (select position, position - 1 <> lag(position) over log or logged_at < lag(logged_at) over log as is_wrong
           from event_log window log as (order by position)) l where is_wrong",
    "select format('event %s of submission %s was logged after event %s', sequence, aggregateid, previous)
     from (select aggregateid, sequence, lag(sequence) over (partition by aggregateid order by position) as previous
           from event_log where aggregatetype = 'submission') l where sequence < previous",
];

/// What is wrong with these event ids, in the order in which a reader of the tenant `default` has received them.
///
/// # Errors
/// PostgreSQL does not answer.
pub async fn feed_violations(database_url: &str, received: &[String]) -> anyhow::Result<Vec<String>> {
    let sql = "select string_agg(event_id::text, ' ' order by aggregate_sequence) from outbox_events
               where destination = 'events' and superseded_at is null and payload ->> 'tenant' = 'default' group by aggregate_id";
    let first_arrival: HashMap<&str, usize> = received.iter().enumerate().rev().map(|(at, id)| (&**id, at)).collect();
    let mut found = Vec::new();
    for events in super::ask(database_url, sql).await? {
        match events.split(' ').map(|id| first_arrival.get(id).ok_or(id)).collect::<Result<Vec<_>, _>>() {
            Err(id) => found.push(format!("the feed has not delivered event {id}")),
            Ok(arrivals) if !arrivals.is_sorted() => found.push(format!("the feed has reordered the events {events}")),
            Ok(_) => {}
        }
    }
    Ok(found)
}
