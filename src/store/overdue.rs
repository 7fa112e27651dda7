//! Attempts whose deadline has passed: ended under the submission's row lock, their work due again or parked.

use diesel::sql_types::{Array, BigInt, Bool, Integer, Nullable, Text, Timestamptz, Uuid as SqlUuid};
use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl};
use std::time::Duration;
use uuid::Uuid;

use super::outbox::milliseconds;
use super::statement::{command, statement};
use super::transitions::{self, Park};
use super::{Pool, StoreResult};
use crate::protocol::retry::Backoff;
use crate::protocol::submission::Budget;
use crate::protocol::{Generation, JudgeId, SubmissionId};

/// Rules of the decision.
#[derive(Clone, Copy, Debug)]
pub struct Rules {
    /// How many tries a generation has.
    pub budget: Budget,
    /// Wait before the next attempt.
    pub retry: Backoff,
    /// No deadline is set further off.
    pub ceiling: Duration,
}

/// Which overdue attempts are looked at.
#[derive(Clone, Copy, Debug)]
pub enum Which<'a> {
    /// The oldest, so many of them, without those of these submissions.
    AllBut(&'a [SubmissionId], i32),
    /// The one of this submission.
    Of(SubmissionId),
}

/// An overdue attempt, for one who looks at them one by one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Overdue {
    /// Of which submission.
    pub submission: SubmissionId,
    /// Of which generation.
    pub generation: Generation,
    /// Its name.
    pub judge_id: JudgeId,
}

/// What a pass ended.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Ended {
    /// Submissions that are due again.
    pub due_again: usize,
    /// Submissions whose budget is spent.
    pub parked: usize,
}

/// After a failover the clock may have jumped back. A deadline further off than any that this software sets is drawn in to the longest
/// one, and what seems to have been heard in the future was heard by now.
const DRAW_IN: &str = "
    with state as (
        update controller_state
        set last_heard_at = least(last_heard_at, clock_timestamp()), probed_at = least(probed_at, clock_timestamp())
        where greatest(last_heard_at, probed_at) > clock_timestamp() + interval '1 minute'
    )
    update judge_attempts set deadline_at = clock_timestamp() + $1 * interval '1 ms'
    where finished_at is null and judge_id = any(array(
        select judge_id from judge_attempts
        where finished_at is null and deadline_at > clock_timestamp() + $1 * interval '1 ms' + interval '1 minute'
        order by judge_id for no key update))";

/// When the judge was found well after a streak of system errors, what it did meanwhile says nothing of the deadlines of then: the open
/// ones move to at least three minutes from now, before any is looked at.
const RECOVERED: &str = "
    with recovered as (
        update controller_state set recovered_at = null where recovered_at is not null returning 1
    )
    update judge_attempts set deadline_at = clock_timestamp() + interval '180 seconds'
    where finished_at is null and judge_id = any(array(
        select judge_id from judge_attempts
        where finished_at is null and deadline_at < clock_timestamp() + interval '180 seconds' and exists (select 1 from recovered)
        order by judge_id for no key update))";

/// A silence is evidence only while the controller is heard and well: when nothing authentic came for a minute, all of them are silent
/// because the controller is; when one submission after the other fails, it is as good as silent. Then one submission at a time goes out
/// to see whether it still is.
const IS_WELL: &str = "
    select coalesce(last_heard_at > clock_timestamp() - interval '60 seconds', false) and failing_since is null
    from controller_state";

/// While the controller is not well, one submission a minute goes out to see whether it still is not, whichever replica sends it.
const MAY_PROBE: &str = "
    update controller_state set probed_at = clock_timestamp()
    where probed_at is null or probed_at < clock_timestamp() - interval '60 seconds'";

/// Attempts whose deadline has passed, of submissions that still wait for them. Whose they are is found first: mostly nobody's, and PostgreSQL
/// would otherwise look through all submissions.
macro_rules! late {
    () => {
        "
    from judge_attempts a join submissions s on s.id = a.submission_id
    where s.id = any(array(
            select late.submission_id from judge_attempts late
            where late.finished_at is null and late.deadline_at < clock_timestamp()))
      and a.finished_at is null and a.purpose = 'live' and a.deadline_at < clock_timestamp()
      and s.state in ('pending', 'judging') and s.generation = a.generation"
    };
}

/// Overdue attempts, oldest first; while the controller is not well ($2 is false) none as long as any attempt of the last minute is
/// out: that one is as good as a probe. Each under its submission's lock and its own; what somebody else has locked is busy. Either
/// without those of the submissions $3, or the one of $4.
const OVERDUE: &str = concat!(
    "
    select s.id, s.generation, s.attempts_used, a.judge_id, a.deadline_at",
    late!(),
    "
      and (a.state <> 'sending' or a.deadline_at < clock_timestamp() - interval '60 seconds')
      and ($2 or not exists (
          select 1 from judge_attempts probe
          where probe.finished_at is null
            and probe.started_at between clock_timestamp() - interval '60 seconds' and clock_timestamp()))
      and s.id <> all($3) and ($4 is null or s.id = $4)
    order by a.deadline_at limit $1
    for update of s, a skip locked"
);

/// While the controller is silent: attempts that had more time after a silence, and have used it up. None while one submission after the other
/// fails: a sick judge gets one at a time. Without those of the submissions $2, or the one of $3.
const LOST: &str = concat!(
    "
    select s.id, s.generation, s.attempts_used, a.judge_id, a.deadline_at",
    late!(),
    "
      and a.is_graced and a.state <> 'sending' and s.id <> all($2) and ($3 is null or s.id = $3)
      and (select failing_since is null from controller_state)
    order by a.deadline_at limit $1
    for update of s, a skip locked"
);

/// The same rows as far as no lock and no probe are asked for.
const LIST: &str = concat!(
    "
    select s.id, s.generation, a.judge_id",
    late!(),
    "
      and (a.state <> 'sending' or a.deadline_at < clock_timestamp() - interval '60 seconds')
      and s.id <> all($2)
    order by a.deadline_at limit $1"
);

/// The oldest overdue attempts, unlocked, for one who ends them one by one; without those of the submissions in `aside`.
pub async fn list(pool: &Pool, limit: i32, aside: &[SubmissionId]) -> StoreResult<Vec<Overdue>> {
    let rows: Vec<(Uuid, i32, Uuid)> = statement::<(SqlUuid, Integer, SqlUuid)>(LIST)
        .bind::<Integer, _>(limit)
        .bind::<Array<SqlUuid>, _>(ids(aside))
        .load(&mut pool.get().await?)
        .await?;
    let overdue = |(submission, generation, judge_id)| Overdue {
        submission: SubmissionId(submission),
        generation: Generation(generation),
        judge_id: JudgeId(judge_id),
    };
    Ok(rows.into_iter().map(overdue).collect())
}

fn ids(submissions: &[SubmissionId]) -> Vec<Uuid> {
    submissions.iter().map(|submission| submission.0).collect()
}

type OverdueRow = (Uuid, i32, i32, Uuid, chrono::DateTime<chrono::Utc>);

/// Ends overdue attempts: due again within the budget, parked beyond it.
///
/// Errors: `Refused` when the rows of at least one of them break a rule; end them one by one to find it.
pub async fn end(pool: &Pool, rules: &Rules, which: Which<'_>, random: f64) -> StoreResult<Ended> {
    let (aside, only, limit) = match which {
        Which::AllBut(aside, limit) => (ids(aside), None, limit),
        Which::Of(submission) => (Vec::new(), Some(submission.0), 1),
    };
    let mut connection = pool.get().await?;
    connection
        .transaction(async |connection| {
            command(DRAW_IN).bind::<BigInt, _>(drawn_in_to(rules)).execute(connection).await?;
            command(RECOVERED).execute(connection).await?;
            let is_well: bool = statement::<Bool>(IS_WELL).get_result(connection).await?;
            type Types = (SqlUuid, Integer, Integer, SqlUuid, Timestamptz);
            if !is_well {
                let lost: Vec<OverdueRow> = statement::<Types>(LOST)
                    .bind::<Integer, _>(limit)
                    .bind::<Array<SqlUuid>, _>(&aside)
                    .bind::<Nullable<SqlUuid>, _>(only)
                    .load(connection)
                    .await?;
                if !lost.is_empty() {
                    // Should it be a silence after all, it costs them no budget.
                    return Ok(Ended {
                        due_again: due_again(connection, &lost, rules, random, false).await?,
                        parked: 0,
                    });
                }
            }
            let limit = if is_well { limit } else { 1 };
            let rows: Vec<OverdueRow> = statement::<Types>(OVERDUE)
                .bind::<Integer, _>(limit)
                .bind::<Bool, _>(is_well)
                .bind::<Array<SqlUuid>, _>(&aside)
                .bind::<Nullable<SqlUuid>, _>(only)
                .load(connection)
                .await?;
            if rows.is_empty() {
                return Ok(Ended::default());
            }
            if !is_well {
                if command(MAY_PROBE).execute(connection).await? == 0 {
                    return Ok(Ended::default());
                }
                // A probe costs no budget, and nothing else expires meanwhile.
                return Ok(Ended { due_again: due_again(connection, &rows, rules, random, false).await?, parked: 0 });
            }
            let is_spent = |row: &OverdueRow| row.2.unsigned_abs() >= rules.budget.attempts_max;
            let (spent, left): (Vec<_>, Vec<_>) = rows.into_iter().partition(is_spent);
            let parks: Vec<Park> = spent.iter().map(park).collect();
            if !parks.is_empty() {
                transitions::park(connection, &parks).await?;
            }
            let due_again = due_again(connection, &left, rules, random, true).await?;
            Ok(Ended { due_again, parked: parks.len() })
        })
        .await
}

/// Milliseconds; the grace that attempts are given after a silence may be longer than the ceiling.
fn drawn_in_to(rules: &Rules) -> i64 {
    i64::from(milliseconds(rules.ceiling.max(Duration::from_secs(180))))
}

fn park(row: &OverdueRow) -> Park {
    Park {
        submission: SubmissionId(row.0),
        generation: Generation(row.1),
        boundary: "Reconciler",
        cause_class: "attempt_budget_spent".to_owned(),
        message: format!(
            "no result of its last attempt {} came by {}",
            row.3.simple(),
            row.4.format("%Y-%m-%d %H:%M:%S UTC")
        ),
        event_id: None,
    }
}

const DUE_AGAIN: &str = "
    with overdue as (
        select * from unnest($1::uuid[], $2::uuid[], $3::uuid[], $4::int[]) as overdue (id, judge_id, event_id, delay_ms)
    ), closed as (
        update judge_attempts a set state = 'closed', close_reason = $5, finished_at = clock_timestamp()
        from overdue where a.judge_id = overdue.judge_id and a.state in ('sending', 'accepted', 'ambiguous')
        returning a.submission_id
    ), pending as (
        update submissions s
        set state = 'pending', updated_at = clock_timestamp(), last_sequence = s.last_sequence + 1,
            attempts_used = greatest(s.attempts_used - $6, 0)
        from overdue join closed on closed.submission_id = overdue.id
        where s.id = overdue.id and s.state in ('pending', 'judging')
        returning s.id, s.generation, s.lane, s.fair_tag, s.last_sequence, overdue.event_id, overdue.delay_ms
    )
    insert into outbox_events (event_id, aggregate_id, aggregate_sequence, generation, destination, event_type, cause,
                               fair_tag, available_at)
    select event_id, id, last_sequence, generation, 'judge:' || lane, 'JudgeRequested', 'deadline', fair_tag,
           clock_timestamp() + delay_ms * interval '1 ms'
    from pending";

/// An attempt that is given up is closed, not forgotten: its verdict still counts when it comes after all.
async fn due_again(
    connection: &mut AsyncPgConnection,
    rows: &[OverdueRow],
    rules: &Rules,
    random: f64,
    is_counted: bool,
) -> StoreResult<usize> {
    if rows.is_empty() {
        return Ok(0);
    }
    // A probe goes out at once: nothing is known to be wrong with it.
    let wait =
        |row: &OverdueRow| if is_counted { rules.retry.delay(row.2.unsigned_abs(), random) } else { Duration::ZERO };
    let delay = |row: &OverdueRow| milliseconds(wait(row));
    let due = command(DUE_AGAIN)
        .bind::<Array<SqlUuid>, _>(rows.iter().map(|row| row.0).collect::<Vec<_>>())
        .bind::<Array<SqlUuid>, _>(rows.iter().map(|row| row.3).collect::<Vec<_>>())
        .bind::<Array<SqlUuid>, _>(rows.iter().map(|_| Uuid::now_v7()).collect::<Vec<_>>())
        .bind::<Array<Integer>, _>(rows.iter().map(delay).collect::<Vec<_>>())
        .bind::<Text, _>(if is_counted { "deadline" } else { "probe" })
        .bind::<Integer, _>(if is_counted { 0 } else { 1 })
        .execute(connection)
        .await?;
    Ok(due)
}
