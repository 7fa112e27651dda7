//! The drill `small-redis`: nobody reads the events, and Redis has room for only some of them.

use std::collections::BTreeSet;
use std::time::Duration;

use super::context::{Context, body};
use crate::drill::environment::PREFIX;
use crate::drill::oracle::memory::MemoryMeter;
use crate::drill::oracle::status::notices;

/// Just above the lease, which is the lower limit.
const DEDUP_TTL_MS: &str = "11000";
/// With so short a time for recent events, a group is soon far behind.
pub(super) const VARIABLES: [(&str, &str); 2] =
    [("JUDGE_RELAY_DEDUP_TTL_MS", DEDUP_TTL_MS), ("JUDGE_RELAY_EVENTS_RESEND_MS", "5000")];
/// The verdicts whose size is measured before Redis gets its limit.
const SAMPLE: usize = 200;
/// With less room, the buffers of Redis's connections would matter more than the events.
const ROOM_MIN: usize = 1_000_000;
/// A group's events fill Redis at most this many times. More would only be held back too.
const FILLS_OF_GROUP_MAX: usize = 3;
/// The group whose consumer is away until everything is judged.
const AWAY: &str = "away";
/// The group that an operator deletes before the restart.
const RETIRED: &str = "retired";

/// Who reads the events.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Consumers {
    None,
    /// A group exists, but its consumer is away.
    Away,
    /// The same, and Redis restarts without its data first.
    AwayDuringRestart,
    /// The consumer is away, and Redis is emptied once it's full of the group's events.
    BehindDuringFlush,
}

pub(super) async fn play(context: &Context<'_>, consumers: Consumers) -> anyhow::Result<()> {
    let mut redis = MemoryMeter::connect(&context.environment.redis_url).await?;
    let (mut count, record) = (context.parameters.size.count, &context.record);
    judge(context, 0, SAMPLE).await?;
    until_published(context).await?;
    let event_bytes = redis.bytes_of(&events_key()).await? / SAMPLE;
    record.figure("bytes of a verdict's event", event_bytes as f64, "");
    let room = ROOM_MIN.max(count / 10 * event_bytes);
    let capacity = room / event_bytes;

    if consumers != Consumers::None {
        redis.create_group(&events_key(), AWAY).await?;
        count = count.min(FILLS_OF_GROUP_MAX * capacity);
    }
    if consumers == Consumers::AwayDuringRestart {
        redis = restart_empty(context, redis).await?;
    }
    let limit = redis.leave_room(room).await?;
    record
        .fault(&format!("Redis is limited to {limit} bytes, with room for the events of {capacity} verdicts"))
        .await?;

    // The deduplication keys of one round fit easily, and expire before the next round ends.
    let mut rounds = tokio::time::interval(Duration::from_millis(DEDUP_TTL_MS.parse()?));
    rounds.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    for done in (0..count).step_by(capacity / 2) {
        rounds.tick().await;
        judge(context, SAMPLE + done, (capacity / 2).min(count - done)).await?;
        if consumers == Consumers::None {
            until_published(context).await?;
        }
    }
    record.figure("times that the events would have filled Redis", count as f64 / capacity as f64, "");

    if consumers == Consumers::BehindDuringFlush {
        record.fault("Redis is emptied").await?;
        redis.flush().await?;
        until_notice(context, "resend_waiting", &format!("events/{AWAY}")).await?;
    } else if consumers != Consumers::None {
        until_notice(context, "group_fills_redis", &format!("events/{AWAY}")).await?;
    }
    if consumers != Consumers::None {
        catch_up(context, &mut redis, SAMPLE + count).await?;
    }
    if matches!(consumers, Consumers::None | Consumers::Away) {
        check_published_once(context, &mut redis, SAMPLE + count).await?;
    }
    until_notice(context, "events_trimmed", "events").await?;
    record.speed_at_most("writes that Redis rejected", redis.rejected_writes().await? as f64, 0.0, "");
    Ok(())
}

/// Has `count` more submissions judged.
async fn judge(context: &Context<'_>, judged: usize, count: usize) -> anyhow::Result<()> {
    context.submit((0..count).map(|number| body(&(number % 20).to_string(), "default", "accepted"))).await?;
    context.settle(judged + count, 0).await
}

/// Creates and deletes a second group, restarts Redis without its data, and waits for the first group to return.
async fn restart_empty(context: &Context<'_>, mut redis: MemoryMeter) -> anyhow::Result<MemoryMeter> {
    let known = "select convert_from(name, 'utf8') from consumer_groups order by name";
    redis.create_group(&events_key(), RETIRED).await?;
    until_rows(context, "the service to know both groups", known, &[AWAY, RETIRED]).await?;
    redis.destroy_group(&events_key(), RETIRED).await?;
    until_rows(context, "the service to forget the deleted group", known, &[AWAY]).await?;

    context.record.fault("Redis restarts without its data").await?;
    let restart = context.environment.with_redis(|redis| {
        redis.kill()?;
        redis.forget()?;
        Ok(redis.start_again()?)
    });
    restart.await?;
    let redis = MemoryMeter::connect(&context.environment.redis_url).await?;
    let groups = async || redis.clone().groups(&events_key()).await.ok().filter(|groups| *groups == [AWAY]);
    context.until("the lost group, and no other", groups).await?;
    Ok(redis)
}

/// The feed must have every event. The group's consumer then returns and gets them too.
async fn catch_up(context: &Context<'_>, redis: &mut MemoryMeter, verdicts: usize) -> anyhow::Result<()> {
    let logged = "select count(*)::text from event_log";
    until_rows(context, "every event in the log", logged, &[&verdicts.to_string()]).await?;
    let mut received = BTreeSet::new();
    while received.len() < verdicts {
        let next = async || redis.clone().consume(&events_key(), AWAY).await.ok().filter(|ids| !ids.is_empty());
        received.extend(context.until(&format!("event {} of {verdicts}", received.len() + 1), next).await?);
    }
    until_published(context).await
}

/// Each verdict's event must have entered the stream exactly once.
async fn check_published_once(context: &Context<'_>, redis: &mut MemoryMeter, verdicts: usize) -> anyhow::Result<()> {
    let added = redis.entries_added(&events_key()).await?;
    if added != verdicts {
        context.record.violation(format!("{added} events entered the stream for {verdicts} verdicts"));
    }
    for loss in context.sql("select stream from stream_losses").await? {
        context.record.violation(format!("the service believes that Redis lost entries of {loss}"));
    }
    Ok(())
}

async fn until_published(context: &Context<'_>) -> anyhow::Result<()> {
    let waiting = "select 'event' from outbox_events where destination = 'events' and published_at is null limit 1";
    until_rows(context, "the last event", waiting, &[]).await
}

async fn until_rows(context: &Context<'_>, what: &str, sql: &str, expected: &[&str]) -> anyhow::Result<()> {
    context.until(what, async || (context.sql(sql).await.ok()? == expected).then_some(())).await
}

/// Waits for a notice that names a stream or a group.
async fn until_notice(context: &Context<'_>, code: &str, name: &str) -> anyhow::Result<()> {
    let is_mentioned = async || {
        let notices = notices(&context.client.get("/v1/status").await.ok()?)?;
        notices.iter().any(|notice| notice.code == code && notice.text.contains(name)).then_some(())
    };
    context.until(&format!("the notice {code}"), is_mentioned).await
}

fn events_key() -> String {
    format!("{PREFIX}:events")
}
