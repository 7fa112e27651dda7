//! Writes the effects of decided finishes: attempts, results, verdicts, counter deltas, retries and parkings.

use std::collections::HashMap;

use diesel_async::{AsyncPgConnection, RunQueryDsl};
use judge_relay_protocol::submission::{Applied, Deltas, State, deltas};
use judge_relay_protocol::{OutboxCause, Verdict};
use uuid::Uuid;

use super::{Blame, Decided, ResultRules, SubmissionForVerdict};
use crate::db::hidden_tenant::HiddenTenant;
use crate::db::sql::{column, sql, sql_file};
use crate::delivery::outbox::milliseconds;
use crate::delivery::replaced_imports;
use crate::delivery::transitions::{self, BudgetChange, Judge, Park, Requeue};
use crate::{StoreError, StoreResult};

/// Writes all effects of a batch.
pub(super) async fn write(
    connection: &mut AsyncPgConnection,
    decided: &[Decided<'_>],
    rows: &HashMap<Uuid, SubmissionForVerdict>,
    before: &HashMap<Uuid, Option<Verdict>>,
    blame: Option<&Blame>,
    rules: &ResultRules,
    random: f64,
) -> StoreResult<()> {
    lock_attempts(connection, decided).await?;
    write_verdicts(connection, decided, rows, before).await?;
    let judged = decided.iter().filter(|one| matches!(one.applied, Applied::Verdict(_)));
    let judged: Vec<Uuid> = judged.map(|one| one.incoming.submission.0).collect();
    transitions::end_overtaken_work(connection, &judged).await?;
    write_retries(connection, decided, rows, blame, rules, random).await?;
    let finished: Vec<Uuid> = decided.iter().map(|one| one.incoming.judge_id.0).collect();
    transitions::forget_withdrawn(connection, &finished).await?;
    write_parks(connection, decided).await?;
    // This comes last, because it ends a rejudge that the same batch may have retried or parked.
    let replacing: Vec<Uuid> =
        judged.into_iter().filter(|id| rows.get(id).is_some_and(|row| row.replaces_import)).collect();
    replaced_imports::replace(connection, &replacing).await
}

/// Locks the attempts of these finishes and the live attempts that they overtake, in id order. The submissions' locks
/// are not enough, because the outcomes of POSTs are written without them.
async fn lock_attempts(connection: &mut AsyncPgConnection, decided: &[Decided<'_>]) -> StoreResult<()> {
    let statement = sql!(
        "select a.judge_id from judge_attempts a
         where a.judge_id = any({judge_ids}::uuid[] || array(
             select b.judge_id from judge_attempts b
             where b.submission_id = any({submissions}::uuid[]) and b.finished_at is null))
         order by a.judge_id for update",
        judge_ids = column(decided, |one| one.incoming.judge_id.0),
        submissions = column(decided, |one| one.incoming.submission.0)
    );
    statement.execute(connection).await?;
    Ok(())
}

/// Writes attempts, results, verdicts and counter deltas in one round trip. Verdicts of live attempts need no more.
pub(super) async fn write_verdicts(
    shared: &AsyncPgConnection,
    decided: &[Decided<'_>],
    rows: &HashMap<Uuid, SubmissionForVerdict>,
    before: &HashMap<Uuid, Option<Verdict>>,
) -> StoreResult<()> {
    let verdicts: Vec<Judge<'_>> = decided
        .iter()
        .filter_map(|one| {
            let Applied::Verdict(verdict) = one.applied else { return None };
            Some(Judge { finish: one.incoming, verdict, row: rows.get(&one.incoming.submission.0)? })
        })
        .collect();
    // All are awaited even if one fails.
    let (attempts, results, verdicts, counters) = tokio::join!(
        biased;
        write_attempts(shared, decided),
        write_results(shared, decided, rows),
        transitions::judge(shared, &verdicts),
        write_counter_deltas(shared, decided, rows, before),
    );
    StoreError::cause_among([attempts, results, verdicts, counters])
}

/// What the finishes of one batch do to one attempt.
struct AttemptEnd<'a> {
    /// The last finish with an effect, or else the first.
    finish: &'a Decided<'a>,
    duplicates: i32,
    conflicts: i32,
}

impl AttemptEnd<'_> {
    fn state(&self) -> &'static str {
        if matches!(self.finish.applied, Applied::Verdict(_)) { "finished" } else { "closed" }
    }

    fn close_reason(&self) -> Option<&'static str> {
        match self.finish.applied {
            Applied::Verdict(_) => None,
            Applied::Retry(_) | Applied::Park(_) | Applied::Held(_) => Some("system_error"),
            // Only reached for attempts whose row exists: nothing but the counts is taken from this.
            _ => Some("late"),
        }
    }

    fn finish_hash(&self) -> Option<&[u8]> {
        self.finish.applied.has_effect().then_some(&self.finish.incoming.body_hash)
    }
}

async fn write_attempts(connection: &AsyncPgConnection, decided: &[Decided<'_>]) -> StoreResult<()> {
    let mut ends: Vec<AttemptEnd<'_>> = Vec::with_capacity(decided.len());
    let mut places: HashMap<Uuid, usize> = HashMap::new();
    for one in decided.iter().filter(|one| one.attempt_is_known || one.applied.has_effect()) {
        let place = *places.entry(one.incoming.judge_id.0).or_insert_with(|| {
            ends.push(AttemptEnd { finish: one, duplicates: 0, conflicts: 0 });
            ends.len() - 1
        });
        let end = &mut ends[place];
        if one.applied.has_effect() {
            end.finish = one;
        }
        let is_duplicate = one.applied == Applied::Duplicate;
        end.duplicates += i32::from(is_duplicate);
        // A finish that is not stored still counts as a conflict.
        end.conflicts += i32::from(one.applied == Applied::Conflicting || !one.is_kept && !is_duplicate);
    }
    if ends.is_empty() {
        return Ok(());
    }
    let statement = sql_file!(
        "end_attempts.sql",
        judge_ids = column(&ends, |end| end.finish.incoming.judge_id.0),
        submissions = column(&ends, |end| end.finish.incoming.submission.0),
        generations = column(&ends, |end| end.finish.incoming.generation.0),
        states = column(&ends, AttemptEnd::state),
        close_reasons = column(&ends, AttemptEnd::close_reason),
        finish_hashes = column(&ends, AttemptEnd::finish_hash),
        duplicates = column(&ends, |end| end.duplicates),
        conflicts = column(&ends, |end| end.conflicts)
    );
    statement.execute(&mut &*connection).await?;
    Ok(())
}

/// Stores the finishes, except duplicates and those beyond an attempt's limit, which are only counted.
async fn write_results(
    connection: &AsyncPgConnection,
    decided: &[Decided<'_>],
    rows: &HashMap<Uuid, SubmissionForVerdict>,
) -> StoreResult<()> {
    let kept: Vec<&Decided<'_>> = decided.iter().filter(|one| one.is_kept).collect();
    if kept.is_empty() {
        return Ok(());
    }
    let reason = |one: &&Decided<'_>| match &one.applied {
        Applied::Retry(reason) | Applied::Park(reason) | Applied::Held(reason) => Some(reason.clone()),
        _ => None,
    };
    let order = |one: &&Decided<'_>| {
        let order = &rows.get(&one.incoming.submission.0)?.verdict_order;
        Some(order.iter().map(|verdict| verdict.as_str()).collect::<Vec<_>>().join(","))
    };
    let statement = sql_file!(
        "insert.sql",
        ids = column(&kept, |_| Uuid::now_v7()),
        judge_ids = column(&kept, |one| one.incoming.judge_id.0),
        submissions = column(&kept, |one| one.incoming.submission.0),
        generations = column(&kept, |one| one.incoming.generation.0),
        dispositions = column(&kept, |one| one.applied.disposition()),
        reasons = column(&kept, reason),
        bodies = column(&kept, |one| &one.incoming.body[..]),
        reports = column(&kept, |one| &*one.incoming.report.sanitised),
        arrived_via = column(&kept, |one| one.incoming.via.as_str()),
        age_ms = column(&kept, |one| milliseconds(one.incoming.age)),
        verdict_orders = column(&kept, order)
    );
    statement.execute(&mut &*connection).await?;
    Ok(())
}

/// Appends the difference between each new verdict and the one that was counted before. `delivery::counters` sums the
/// deltas later, so that no verdict waits for the row of a user or a problem.
async fn write_counter_deltas(
    connection: &AsyncPgConnection,
    decided: &[Decided<'_>],
    rows: &HashMap<Uuid, SubmissionForVerdict>,
    before: &HashMap<Uuid, Option<Verdict>>,
) -> StoreResult<()> {
    let moved = |one: &Decided<'_>| {
        let Applied::Verdict(verdict) = one.applied else { return None };
        let row = rows.get(&one.incoming.submission.0).filter(|row| !HiddenTenant::Shadows.matches(&row.tenant))?;
        let counted = before.get(&one.incoming.submission.0).copied().flatten();
        let deltas = deltas(counted, verdict);
        (deltas != Deltas::default()).then_some((row, deltas))
    };
    let moved: Vec<_> = decided.iter().filter_map(moved).collect();
    if moved.is_empty() {
        return Ok(());
    }
    let counter_deltas = sql!(
        "insert into counter_moves (id, tenants, user_ids, problem_ids, contest_ids, course_ids, submits, accepts,
             eligible)
         values ({id}, {tenants}, {user_ids}, {problem_ids}, {contest_ids}, {course_ids}, {submits}, {accepts},
             {eligible})",
        id = Uuid::now_v7(),
        tenants = column(&moved, |(row, _)| &*row.tenant),
        user_ids = column(&moved, |(row, _)| &*row.user_id),
        problem_ids = column(&moved, |(row, _)| &*row.problem_id),
        contest_ids = column(&moved, |(row, _)| row.contest_id.as_deref()),
        course_ids = column(&moved, |(row, _)| row.course_id.as_deref()),
        submits = column(&moved, |(_, delta)| delta.submits),
        accepts = column(&moved, |(_, delta)| delta.accepts),
        eligible = column(&moved, |(_, delta)| delta.eligible)
    );
    counter_deltas.execute(&mut &*connection).await?;
    Ok(())
}

async fn write_retries(
    connection: &mut AsyncPgConnection,
    decided: &[Decided<'_>],
    rows: &HashMap<Uuid, SubmissionForVerdict>,
    blame: Option<&Blame>,
    rules: &ResultRules,
    random: f64,
) -> StoreResult<()> {
    let Some(blame) = blame else { return Ok(()) };
    let mut all: Vec<Requeue> = Vec::new();
    for one in decided {
        let submission = one.incoming.submission.0;
        // A later finish of the same batch may have judged it: then nothing is to be tried again.
        let Some(row) = rows.get(&submission).filter(|row| row.lifecycle.state == State::Pending) else { continue };
        let (cause, retry) = match one.applied {
            Applied::Retry(_) => (
                OutboxCause::SystemError,
                rules.retry.counted_retry(row.lifecycle.attempts_used, rules.budget.attempts_max, random),
            ),
            Applied::Held(_) => (OutboxCause::JudgeUnhealthy, blame.uncounted_retry(submission, rules, random)),
            _ => continue,
        };
        // An attempt whose row was lost took nothing from the budget.
        let is_refunded = cause == OutboxCause::JudgeUnhealthy && one.attempt_is_known;
        let budget = if is_refunded { BudgetChange::Refund } else { BudgetChange::Keep };
        match all.iter_mut().find(|earlier| earlier.submission == submission) {
            Some(earlier) if is_refunded => earlier.budget = budget,
            Some(_) => {}
            None => all.push(Requeue { submission, cause, budget, retry }),
        }
    }
    transitions::requeue(connection, &all).await.map(drop)
}

async fn write_parks(connection: &mut AsyncPgConnection, decided: &[Decided<'_>]) -> StoreResult<()> {
    let park = |one: &Decided<'_>| match &one.applied {
        Applied::Park(reason) => Some(Park {
            submission: one.incoming.submission,
            generation: one.incoming.generation,
            boundary: "ResultApplier",
            cause_class: "attempt_budget_spent".to_owned(),
            summary: "the last of its attempts ended in a system error",
            message: format!("the last of its attempts ended in a system error: {reason}"),
            event_id: None,
        }),
        _ => None,
    };
    let parks: Vec<Park> = decided.iter().filter_map(park).collect();
    transitions::park(connection, &parks).await
}
