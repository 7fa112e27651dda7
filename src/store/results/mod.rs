//! The `results` table and the one transaction in which a verdict takes effect.
//!
//! A batch of finishes is one transaction: lock the submissions, decide (`protocol::submission`), write the inbox rows, then all
//! effects together. Nothing here parses a callback or answers it.

mod blame;
mod counters;
mod effects;
mod read;

use std::collections::{HashMap, HashSet};

use diesel::sql_types::{Array, Text, Uuid as SqlUuid};
use diesel_async::{AsyncPgConnection, RunQueryDsl};
use std::time::Duration;
use uuid::Uuid;

use self::blame::Blame;
pub(super) use self::read::Row;
use self::read::{AttemptRow, Read, lock_and_read};
use super::statement::{command, statement};
use super::transaction::Transaction;
use super::{Pool, StoreError, StoreResult, controller};
use crate::kill_point::KillPoint;
use crate::protocol::controller::limit::Start;
use crate::protocol::heng::result::{Outcome, Report};
use crate::protocol::retry::Backoff;
use crate::protocol::submission::{Applied, AttemptState, Budget, Finish, State, finish as decide};
use crate::protocol::{Generation, JudgeId, SubmissionId, Verdict};

/// The consumer name of the service's own inbox rows.
pub const CONSUMER: &str = "judge-relay";

/// How a finish reached us.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Via {
    /// The controller waits for the answer.
    Callback,
    /// It was answered while PostgreSQL was silent and waited in Redis.
    Stream,
    /// It came for the submission's shadow, and a person had it applied.
    Shadow,
}

impl Via {
    const fn as_str(self) -> &'static str {
        match self {
            Via::Callback => "callback",
            Via::Stream => "stream",
            Via::Shadow => "shadow",
        }
    }
}

/// An authentic finish callback, read but not yet applied.
#[derive(Clone, Debug)]
pub struct Incoming {
    /// Which attempt.
    pub judge_id: JudgeId,
    /// Of which submission.
    pub submission: SubmissionId,
    /// Of which generation.
    pub generation: Generation,
    /// What its body says.
    pub report: Report,
    /// The body as it came.
    pub body: actix_web::web::Bytes,
    /// SHA-256 of the body.
    pub body_hash: [u8; 32],
    /// How long ago it came.
    pub age: Duration,
    /// How it came.
    pub via: Via,
}

/// Rules of the decision.
#[derive(Clone, Copy, Debug)]
pub struct Rules {
    /// How many tries a generation has.
    pub budget: Budget,
    /// Wait before the attempt after a system error.
    pub retry: Backoff,
    /// Judgers are blamed only for system errors of at least so many submissions.
    pub streak_max: usize,
}

/// A finish and what it does.
struct Decided<'a> {
    incoming: &'a Incoming,
    applied: Applied,
    attempt_is_known: bool,
    /// Does nothing but its own attempt wait for it? A live one is the only live one of its submission: an index sees to that.
    is_only: bool,
    /// Is it kept whole? Otherwise it is only counted.
    is_kept: bool,
}

/// What a transaction did.
#[derive(Clone, Debug, PartialEq)]
pub struct Done {
    /// What each finish did, in order.
    pub applied: Vec<Applied>,
    /// Finishes that came to nothing and were not kept either: enough of their attempt are.
    pub not_kept: usize,
    /// Jobs whose finish was their first callback.
    pub starts: Vec<Start>,
}

/// Applies finishes in one transaction and says what they did.
///
/// Errors: `Refused` when the rows of at least one of them break a rule; apply them one by one to find it.
pub async fn apply(pool: &Pool, incoming: &[Incoming], rules: &Rules, random: f64) -> StoreResult<Done> {
    match apply_as(pool, incoming, rules, random, Pace::Together).await {
        // Perhaps something of it has happened already, which is no error: it is looked at first then.
        Err(StoreError::Refused(_)) => apply_as(pool, incoming, rules, random, Pace::StepByStep).await,
        done => done,
    }
}

/// How effects are written.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Pace {
    /// All at once if there are only plain verdicts, the inbox rows and the commit among them.
    Together,
    /// Each step after the answer to the one before.
    StepByStep,
}

async fn apply_as(pool: &Pool, incoming: &[Incoming], rules: &Rules, random: f64, pace: Pace) -> StoreResult<Done> {
    let mut connection = pool.get().await?;
    let mut transaction = Transaction::on(&mut connection);
    let (begun, read) = tokio::join!(biased; transaction.begin(), lock_and_read(transaction.shared(), incoming));
    begun?;
    let mut batch = decide_all(transaction.alone(), incoming, read?, rules).await?;
    if pace == Pace::Together && batch.is_plain() {
        KillPoint::Applying.pass();
        write_together(&transaction, &batch).await?;
        transaction.over();
        return Ok(batch.done(0));
    }
    let not_kept = write_step_by_step(transaction.alone(), &mut batch, rules, random).await?;
    transaction.end().await?;
    Ok(batch.done(not_kept))
}

/// Applies finishes inside the caller's transaction.
pub(super) async fn apply_in(
    connection: &mut AsyncPgConnection,
    incoming: &[Incoming],
    rules: &Rules,
    random: f64,
) -> StoreResult<Done> {
    let read = lock_and_read(connection, incoming).await?;
    let mut batch = decide_all(connection, incoming, read, rules).await?;
    let not_kept = write_step_by_step(connection, &mut batch, rules, random).await?;
    Ok(batch.done(not_kept))
}

/// Finishes that are decided and not written.
struct Batch<'a> {
    decided: Vec<Decided<'a>>,
    rows: HashMap<Uuid, Row>,
    /// What each submission was counted as.
    before: HashMap<Uuid, Option<Verdict>>,
    /// None for ordinary traffic, which neither changes nor locks the model.
    blame: Option<Blame>,
    starts: Vec<Start>,
}

impl Batch<'_> {
    /// Are there only verdicts that nothing else waits for, and nothing to be noted of the judge's health?
    fn is_plain(&self) -> bool {
        let is_plain = |one: &Decided<'_>| one.is_only && matches!(one.applied, Applied::Verdict(_));
        self.blame.is_none() && self.decided.iter().all(is_plain)
    }

    fn done(self, not_kept: usize) -> Done {
        let applied = self.decided.into_iter().map(|one| one.applied).collect();
        Done { applied, not_kept, starts: self.starts }
    }
}

async fn decide_all<'a>(
    connection: &mut AsyncPgConnection,
    incoming: &'a [Incoming],
    (mut rows, mut attempts, model, starts): Read,
    rules: &Rules,
) -> StoreResult<Batch<'a>> {
    let is_failure = |one: &&Incoming| {
        matches!(one.report.outcome(case_count(rows.get(&one.submission.0))), Outcome::SystemError(_))
    };
    let failed: Vec<Uuid> = incoming.iter().filter(is_failure).map(|one| one.submission.0).collect();
    let is_ordinary = failed.is_empty() && !model.needs_verdict();
    let mut blame = if is_ordinary { None } else { Some(Blame::lock(connection, &failed).await?) };
    let before = rows.iter().map(|(id, row)| (*id, row.counted)).collect();
    let decided = incoming.iter().map(|one| decide_one(one, &mut rows, &mut attempts, blame.as_mut(), rules)).collect();
    Ok(Batch { decided, rows, before, blame, starts })
}

/// Plain verdicts: everything travels at once. Errors: `Refused` also when an inbox row is there already.
async fn write_together(transaction: &Transaction<'_>, batch: &Batch<'_>) -> StoreResult<()> {
    let shared = transaction.shared();
    let ids: Vec<Uuid> = batch.decided.iter().map(|one| inbox_id(one.incoming.judge_id, &one.applied)).collect();
    let (entered, written, committed) = tokio::join!(
        biased;
        async {
            let sql = "insert into processed_events (consumer_name, event_id) select $1, id from unnest($2::uuid[]) as id";
            command(sql).bind::<Text, _>(CONSUMER).bind::<Array<SqlUuid>, _>(&ids).execute(&mut &*shared).await
        },
        effects::write_verdicts(shared, &batch.decided, &batch.rows, &batch.before),
        transaction.commit("commit -- verdicts"),
    );
    StoreError::cause_among([entered.map(drop).map_err(StoreError::from), written, committed])
}

async fn write_step_by_step(
    connection: &mut AsyncPgConnection,
    batch: &mut Batch<'_>,
    rules: &Rules,
    random: f64,
) -> StoreResult<usize> {
    let Batch { decided, rows, before, blame, .. } = batch;
    enter_inbox(connection, decided).await?;
    if let Some(blame) = blame {
        controller::write(connection, &blame.model).await?;
    }
    let not_kept = choose_kept(connection, decided).await?;
    effects::write(connection, decided, rows, before, blame.as_ref(), rules, random).await?;
    KillPoint::Applying.pass();
    Ok(not_kept)
}

fn case_count(row: Option<&Row>) -> u32 {
    row.map_or(u32::MAX, |row| row.case_count)
}

/// Decides one finish and moves the in-memory rows on, so that the next one of the same batch sees what this one did.
fn decide_one<'a>(
    incoming: &'a Incoming,
    rows: &mut HashMap<Uuid, Row>,
    attempts: &mut HashMap<Uuid, AttemptRow>,
    blame: Option<&mut Blame>,
    rules: &Rules,
) -> Decided<'a> {
    let row = rows.get_mut(&incoming.submission.0);
    let attempt = attempts.get(&incoming.judge_id.0);
    let finish = Finish {
        generation: incoming.generation,
        outcome: incoming.report.outcome(case_count(row.as_deref())),
        attempt: attempt.map(|attempt| attempt.state),
        same_body_as_before: attempt
            .is_some_and(|attempt| attempt.finish_hash.as_deref() == Some(&incoming.body_hash[..])),
    };
    let alone = decide(row.as_ref().map(|row| &row.standing), &finish, rules.budget);
    let applied = match (blame, &row) {
        (Some(blame), Some(row)) => blame.note(incoming, row, alone, rules),
        _ => alone,
    };
    let attempt_is_known = attempt.is_some();
    let is_live = attempt.is_some_and(|attempt| attempt.state.is_live());
    let is_only = is_live && row.as_ref().is_some_and(|row| !row.needs_operator);
    if let (Some(row), true) = (row, applied.has_effect()) {
        move_on(row, &applied, attempt_is_known);
        let state = match applied {
            Applied::Verdict(_) => AttemptState::Finished,
            _ => AttemptState::Closed,
        };
        let finish_hash = Some(incoming.body_hash.to_vec());
        attempts.insert(incoming.judge_id.0, AttemptRow { state, finish_hash });
    }
    Decided { incoming, applied, attempt_is_known, is_only, is_kept: true }
}

fn move_on(row: &mut Row, applied: &Applied, attempt_is_known: bool) {
    match applied {
        Applied::Verdict(verdict) => {
            row.standing.state = State::Judged;
            row.counted = Some(*verdict);
        }
        Applied::Retry(_) => row.standing.state = State::Pending,
        Applied::Held(_) => {
            row.standing.state = State::Pending;
            // An attempt whose row was lost took no place of the budget that could be given back.
            row.standing.attempts_used = row.standing.attempts_used.saturating_sub(u32::from(attempt_is_known));
        }
        Applied::Park(_) => row.standing.state = State::Parked,
        _ => {}
    }
}

/// The inbox id of an effect. A system error and a later usable verdict of the same attempt are two effects, so their kind is
/// part of the id.
fn inbox_id(judge_id: JudgeId, applied: &Applied) -> Uuid {
    let kind: &[u8] = match applied {
        Applied::Verdict(_) => b"finish/verdict",
        _ => b"finish/system_error",
    };
    judge_id.derived(kind)
}

/// Writes the inbox rows of everything that has an effect. A row that is there already means that the effect has happened,
/// whatever the submission's row says: then it must not happen again.
async fn enter_inbox(connection: &mut AsyncPgConnection, decided: &mut [Decided<'_>]) -> StoreResult<()> {
    let effective = |one: &&mut Decided<'_>| one.applied.has_effect();
    let ids: Vec<Uuid> =
        decided.iter_mut().filter(effective).map(|one| inbox_id(one.incoming.judge_id, &one.applied)).collect();
    if ids.is_empty() {
        return Ok(());
    }
    let sql = "insert into processed_events (consumer_name, event_id) select $1, id from unnest($2::uuid[]) as id
               on conflict do nothing returning event_id";
    let entered: Vec<Uuid> =
        statement::<SqlUuid>(sql).bind::<Text, _>(CONSUMER).bind::<Array<SqlUuid>, _>(&ids).load(connection).await?;
    let entered: HashSet<Uuid> = entered.into_iter().collect();
    for one in decided.iter_mut().filter(effective) {
        if !entered.contains(&inbox_id(one.incoming.judge_id, &one.applied)) {
            one.applied = Applied::Duplicate;
        }
    }
    Ok(())
}

/// So many results of one attempt are kept. An attempt has one, two when its verdict came after all; the rest lets a person see how the
/// controller contradicts itself. One that sends finishes without end must not fill the disk, 10 MiB at a time.
const KEPT_MAX: i64 = 16;

const KEPT: &str = "
    select attempt.judge_id,
           (select count(*) from (select 1 from results r where r.judge_id = attempt.judge_id limit 16) kept)
    from unnest($1::uuid[]) as attempt (judge_id)";

/// Decides which finishes are kept whole: all that have an effect, and of the others the different ones, as long as their attempt has
/// not had enough. Returns how many were not kept for that. Ordinary traffic asks nothing here.
async fn choose_kept(connection: &mut AsyncPgConnection, decided: &mut [Decided<'_>]) -> StoreResult<usize> {
    let is_vain = |one: &Decided<'_>| !one.applied.has_effect() && one.applied != Applied::Duplicate;
    let vain: HashSet<Uuid> = decided.iter().filter(|one| is_vain(one)).map(|one| one.incoming.judge_id.0).collect();
    let mut kept: HashMap<Uuid, i64> = if vain.is_empty() {
        HashMap::new()
    } else {
        let rows: Vec<(Uuid, i64)> = statement::<(SqlUuid, diesel::sql_types::BigInt)>(KEPT)
            .bind::<Array<SqlUuid>, _>(vain.into_iter().collect::<Vec<_>>())
            .load(connection)
            .await?;
        rows.into_iter().collect()
    };
    let mut not_kept = 0;
    for one in decided {
        let count = kept.entry(one.incoming.judge_id.0).or_default();
        one.is_kept = one.applied.has_effect() || one.applied != Applied::Duplicate && *count < KEPT_MAX;
        *count += i64::from(one.is_kept);
        not_kept += usize::from(!one.is_kept && one.applied != Applied::Duplicate);
    }
    Ok(not_kept)
}

/// The outcome as a word for metrics, without applying anything.
pub fn outcome_word(outcome: &Outcome) -> &'static str {
    match outcome {
        Outcome::Verdict(verdict) => verdict.as_str(),
        Outcome::SystemError(_) => "system_error",
    }
}
