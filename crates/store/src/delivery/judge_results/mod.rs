//! The `results` table and the one transaction in which a verdict takes effect.
//!
//! A batch of finishes is one transaction: lock the submissions, decide (`protocol::submission`), write the inbox rows, then all
//! effects together. Nothing here parses a callback or answers it.
//!
//! `protocol::submission::finish` recognises a duplicate by the submission's state, and gives it no effect. The inbox
//! (`processed_events`) is a second guard: it has one row for each effect, so none is written twice.

mod blame;
mod effects;
mod read;

use std::collections::{HashMap, HashSet};
use std::time::Duration;

use diesel_async::{AsyncPgConnection, RunQueryDsl};
use judge_relay_base::kill_point::KillPoint;
use judge_relay_protocol::controller::{Time, elapsed};
use judge_relay_protocol::flow::limit::Start;
use judge_relay_protocol::heng::result::{FinishOutcome, JudgeReport};
use judge_relay_protocol::retry::Backoff;
use judge_relay_protocol::submission::{Applied, AttemptState, Budget, Finish, State, finish as decide};
use judge_relay_protocol::{Generation, JudgeId, SubmissionId, Verdict, named_enum};
use uuid::Uuid;

use self::blame::Blame;
pub(crate) use self::read::SubmissionForVerdict;
use self::read::{AttemptRow, Read, lock_and_read};
use crate::db::hidden_tenant::HiddenTenant;
use crate::db::sql::{row, sql};
use crate::db::transaction::Transaction;
use crate::delivery::controller::{self, CurrentModel};
use crate::{Pool, StoreError, StoreResult};

/// The consumer name of the service's own inbox rows.
pub const CONSUMER: &str = "judge-relay";

named_enum! {
    /// How a finish reached us.
    pub enum Via {
        /// The controller waits for the answer.
        Callback = "callback",
        /// It was buffered in Redis while PostgreSQL did not answer.
        Stream = "stream",
        /// It is the result of the submission's shadow, which an operator applied.
        Shadow = "shadow",
    }
}

/// An authentic finish callback, read but not yet applied.
#[derive(Clone, Debug)]
pub struct Incoming {
    /// The attempt.
    pub judge_id: JudgeId,
    pub submission: SubmissionId,
    pub generation: Generation,
    /// The parsed body.
    pub report: JudgeReport,
    /// The body as it came.
    pub body: bytes::Bytes,
    /// SHA-256 of the body.
    pub body_hash: [u8; 32],
    /// How long ago it came.
    pub age: Duration,
    /// How it came.
    pub via: Via,
}

/// Rules of the decision.
#[derive(Clone, Copy, Debug)]
pub struct ResultRules {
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
    /// Whether its attempt is the submission's only open work. A unique index allows only one live attempt.
    leaves_nothing_open: bool,
    /// Whether it is stored. Otherwise it is only counted.
    is_kept: bool,
}

/// What a transaction did.
#[derive(Clone, Debug, PartialEq)]
pub struct Done {
    /// What each finish did, in order.
    pub applied: Vec<Applied>,
    /// Finishes without effect that were not stored, because their attempt has reached its limit of results.
    pub not_kept: usize,
    /// Jobs whose finish was their first callback.
    pub starts: Vec<Start>,
    pub first_verdicts: Vec<FirstVerdict>,
}

/// The verdict of a submission that had none. Runs and shadows are left out.
#[derive(Clone, Debug, PartialEq)]
pub struct FirstVerdict {
    pub lane: String,
    /// Since it was submitted.
    pub waited: Duration,
}

/// Applies finishes in one transaction and returns their effects.
///
/// Fails with `Refused` if the data of a finish is rejected. Apply them one by one to find it.
pub async fn apply(pool: &Pool, incoming: &[Incoming], rules: &ResultRules, random: f64) -> StoreResult<Done> {
    match apply_as(pool, incoming, rules, random, WriteMode::Pipelined).await {
        // An inbox row may exist already, which is not an error. The stepwise mode checks the inbox first.
        Err(StoreError::Refused(_)) => apply_as(pool, incoming, rules, random, WriteMode::StepByStep).await,
        done => done,
    }
}

/// How effects are written.
#[derive(Clone, Copy, PartialEq, Eq)]
enum WriteMode {
    /// In one round trip, including the inbox rows and the commit, if the batch has only plain verdicts.
    Pipelined,
    /// Each step after the answer to the one before.
    StepByStep,
}

async fn apply_as(
    pool: &Pool,
    incoming: &[Incoming],
    rules: &ResultRules,
    random: f64,
    mode: WriteMode,
) -> StoreResult<Done> {
    let mut connection = pool.get().await?;
    let mut transaction = Transaction::on(&mut connection);
    let (begun, read) = tokio::join!(biased; transaction.begin(), lock_and_read(transaction.shared(), incoming));
    begun?;
    let mut batch = decide_all(transaction.exclusive(), incoming, read?, rules).await?;
    if mode == WriteMode::Pipelined && batch.is_plain() {
        KillPoint::Applying.pass();
        write_pipelined(&transaction, &batch).await?;
        transaction.mark_committed();
        return Ok(batch.done(0));
    }
    let not_kept = write_step_by_step(transaction.exclusive(), &mut batch, rules, random).await?;
    transaction.end().await?;
    Ok(batch.done(not_kept))
}

/// Applies the finishes of shadows inside the caller's transaction. `orders` has, by submission, the verdict order under which its
/// shadow was judged, so that the verdict is the one that the operator has compared.
pub(crate) async fn apply_in(
    connection: &mut AsyncPgConnection,
    incoming: &[Incoming],
    mut orders: HashMap<Uuid, Vec<Verdict>>,
    rules: &ResultRules,
    random: f64,
) -> StoreResult<Done> {
    let mut read = lock_and_read(connection, incoming).await?;
    read.submissions.iter_mut().for_each(|(id, row)| row.verdict_order = orders.remove(id).unwrap_or_default());
    let mut batch = decide_all(connection, incoming, read, rules).await?;
    let not_kept = write_step_by_step(connection, &mut batch, rules, random).await?;
    Ok(batch.done(not_kept))
}

/// Finishes that are decided and not written.
struct Batch<'a> {
    decided: Vec<Decided<'a>>,
    rows: HashMap<Uuid, SubmissionForVerdict>,
    /// What each submission was counted as.
    before: HashMap<Uuid, Option<Verdict>>,
    /// None for ordinary traffic, which neither changes nor locks the model.
    blame: Option<Blame>,
    starts: Vec<Start>,
    now: Time,
}

impl Batch<'_> {
    /// Whether the batch has only verdicts that leave no other work open and do not change the controller's model.
    fn is_plain(&self) -> bool {
        let is_plain = |one: &Decided<'_>| one.leaves_nothing_open && matches!(one.applied, Applied::Verdict(_));
        self.blame.is_none() && self.decided.iter().all(is_plain)
    }

    fn first_verdict(&self, one: &Decided<'_>) -> Option<FirstVerdict> {
        let id = &one.incoming.submission.0;
        let row = self.rows.get(id)?;
        let is_first = matches!(one.applied, Applied::Verdict(_)) && self.before.get(id)?.is_none();
        if !is_first || HiddenTenant::Shadows.matches(&row.tenant) {
            return None;
        }
        Some(FirstVerdict { lane: row.lane.clone(), waited: elapsed(row.created_at, self.now) })
    }

    fn done(self, not_kept: usize) -> Done {
        let first_verdicts = self.decided.iter().filter_map(|one| self.first_verdict(one)).collect();
        let applied = self.decided.into_iter().map(|one| one.applied).collect();
        Done { applied, not_kept, starts: self.starts, first_verdicts }
    }
}

async fn decide_all<'a>(
    connection: &mut AsyncPgConnection,
    incoming: &'a [Incoming],
    read: Read,
    rules: &ResultRules,
) -> StoreResult<Batch<'a>> {
    let Read { submissions: mut rows, mut attempts, controller: CurrentModel { model, now }, starts } = read;
    let is_failure =
        |one: &&Incoming| matches!(outcome(one, rows.get(&one.submission.0)), FinishOutcome::SystemError(_));
    let failed: Vec<Uuid> = incoming.iter().filter(is_failure).map(|one| one.submission.0).collect();
    let has_failed_checker = model
        .failures
        .checkers(now)
        .any(|checker| rows.values().any(|row| checker.is_of(row.real_tenant(), &row.problem_id)));
    let is_ordinary = failed.is_empty() && !model.needs_verdict() && !has_failed_checker;
    let mut blame = if is_ordinary { None } else { Some(Blame::lock(connection, &failed).await?) };
    let before = rows.iter().map(|(id, row)| (*id, row.counted)).collect();
    let decided = incoming.iter().map(|one| decide_one(one, &mut rows, &mut attempts, blame.as_mut(), rules)).collect();
    Ok(Batch { decided, rows, before, blame, starts, now })
}

/// Writes and commits plain verdicts in one round trip. Also fails with `Refused` if an inbox row exists already.
async fn write_pipelined(transaction: &Transaction<'_>, batch: &Batch<'_>) -> StoreResult<()> {
    let shared = transaction.shared();
    let ids: Vec<Uuid> = batch.decided.iter().map(|one| inbox_id(one.incoming.judge_id, &one.applied)).collect();
    let enter = sql!(
        "insert into processed_events (consumer_name, event_id) select {consumer}, id from unnest({ids}::uuid[]) as id",
        consumer = CONSUMER,
        ids
    );
    let (entered, written, committed) = tokio::join!(
        biased;
        enter.execute(&mut &*shared),
        effects::write_verdicts(shared, &batch.decided, &batch.rows, &batch.before),
        transaction.commit("commit -- verdicts"),
    );
    StoreError::cause_among([entered.map(drop).map_err(StoreError::from), written, committed])
}

async fn write_step_by_step(
    connection: &mut AsyncPgConnection,
    batch: &mut Batch<'_>,
    rules: &ResultRules,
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

fn outcome(incoming: &Incoming, row: Option<&SubmissionForVerdict>) -> FinishOutcome {
    match row {
        Some(row) if row.is_scored => incoming.report.scored_outcome(&row.verdict_order, row.case_count),
        Some(row) => incoming.report.outcome_by(&row.verdict_order, row.case_count),
        None => incoming.report.outcome(u32::MAX),
    }
}

/// Decides one finish and updates the in-memory rows, so that later finishes of the batch see its effect.
fn decide_one<'a>(
    incoming: &'a Incoming,
    rows: &mut HashMap<Uuid, SubmissionForVerdict>,
    attempts: &mut HashMap<Uuid, AttemptRow>,
    blame: Option<&mut Blame>,
    rules: &ResultRules,
) -> Decided<'a> {
    let row = rows.get_mut(&incoming.submission.0);
    let attempt = attempts.get(&incoming.judge_id.0);
    let finish = Finish {
        generation: incoming.generation,
        outcome: outcome(incoming, row.as_deref()),
        attempt: attempt.map(|attempt| attempt.state),
        same_body_as_before: attempt
            .is_some_and(|attempt| attempt.finish_hash.as_deref() == Some(&incoming.body_hash[..])),
    };
    let alone = decide(row.as_ref().map(|row| &row.lifecycle), &finish, rules.budget);
    let applied = match (blame, &row) {
        (Some(blame), Some(row)) => blame.note(incoming, row, alone, rules),
        _ => alone,
    };
    let attempt_is_known = attempt.is_some();
    let is_live = attempt.is_some_and(|attempt| attempt.state.is_live());
    let leaves_nothing_open = is_live && row.as_ref().is_some_and(|row| !row.needs_operator && !row.replaces_import);
    if let (Some(row), true) = (row, applied.has_effect()) {
        update_row(row, &applied, attempt_is_known);
        let state = match applied {
            Applied::Verdict(_) => AttemptState::Finished,
            _ => AttemptState::Closed,
        };
        let finish_hash = Some(incoming.body_hash.to_vec());
        attempts.insert(incoming.judge_id.0, AttemptRow { state, finish_hash });
    }
    Decided { incoming, applied, attempt_is_known, leaves_nothing_open, is_kept: true }
}

fn update_row(row: &mut SubmissionForVerdict, applied: &Applied, attempt_is_known: bool) {
    match applied {
        Applied::Verdict(verdict) => {
            row.lifecycle.state = State::Judged;
            row.counted = Some(*verdict);
        }
        Applied::Retry(_) => row.lifecycle.state = State::Pending,
        Applied::Held(_) => {
            row.lifecycle.state = State::Pending;
            // An attempt whose row was lost was never counted, so there is nothing to refund.
            row.lifecycle.attempts_used = row.lifecycle.attempts_used.saturating_sub(u32::from(attempt_is_known));
        }
        Applied::Park(_) => row.lifecycle.state = State::Parked,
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

/// Writes an inbox row for each finish with an effect. If the row exists, the effect has happened and is not repeated,
/// whatever the submission's state.
async fn enter_inbox(connection: &mut AsyncPgConnection, decided: &mut [Decided<'_>]) -> StoreResult<()> {
    let effective = |one: &&mut Decided<'_>| one.applied.has_effect();
    let ids: Vec<Uuid> =
        decided.iter_mut().filter(effective).map(|one| inbox_id(one.incoming.judge_id, &one.applied)).collect();
    if ids.is_empty() {
        return Ok(());
    }
    let statement = sql!(
        "insert into processed_events (consumer_name, event_id) select {consumer}, id from unnest({ids}::uuid[]) as id
         on conflict do nothing returning event_id",
        consumer = CONSUMER,
        ids = &ids
    );
    let entered: Vec<Uuid> = statement.load(connection).await?;
    let entered: HashSet<Uuid> = entered.into_iter().collect();
    for one in decided.iter_mut().filter(effective) {
        if !entered.contains(&inbox_id(one.incoming.judge_id, &one.applied)) {
            one.applied = Applied::Duplicate;
        }
    }
    Ok(())
}

/// The maximum number of stored results per attempt. An attempt has one, or two with a late verdict; the others show an
/// operator how the controller contradicts itself. The limit keeps endless finishes of up to 10 MiB from filling the
/// disk.
const KEPT_MAX: i64 = 16;

row! {
    struct KeptResults {
        judge_id: Uuid,
        count: i64,
    }
}

/// Decides which finishes to store: all with an effect, and other non-duplicates up to [`KEPT_MAX`]. Returns the number
/// that the limit excluded. Ordinary traffic needs no query here.
async fn choose_kept(connection: &mut AsyncPgConnection, decided: &mut [Decided<'_>]) -> StoreResult<usize> {
    let is_ignored = |one: &Decided<'_>| !one.applied.has_effect() && one.applied != Applied::Duplicate;
    let ignored: HashSet<Uuid> =
        decided.iter().filter(|one| is_ignored(one)).map(|one| one.incoming.judge_id.0).collect();
    let mut kept: HashMap<Uuid, i64> = if ignored.is_empty() {
        HashMap::new()
    } else {
        let statement = sql!(
            "select attempt.judge_id,
                    (select count(*) from (select 1 from results r where r.judge_id = attempt.judge_id limit 16) kept)
                        as count
             from unnest({judge_ids}::uuid[]) as attempt (judge_id)",
            judge_ids = ignored.into_iter().collect::<Vec<_>>()
        );
        let rows: Vec<KeptResults> = statement.load(connection).await?;
        rows.into_iter().map(|row| (row.judge_id, row.count)).collect()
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

/// The outcome's label for metrics.
pub fn outcome_word(outcome: &FinishOutcome) -> &'static str {
    match outcome {
        FinishOutcome::Verdict(verdict) => verdict.as_str(),
        FinishOutcome::SystemError(_) => "system_error",
    }
}
