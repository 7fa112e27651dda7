//! Where the model of the controller is stored: `controller_state` and `controller_reports`, one row each.

pub(crate) mod faults;
pub mod held;
mod idle_report;
pub mod in_flight;
pub mod listed_jobs;
pub mod status;

use std::time::Duration;

use diesel::QueryDsl;
use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl};
use judge_relay_judging::site_languages::SiteLanguages;
use judge_relay_protocol::controller::judge::JudgeKind;
use judge_relay_protocol::controller::report::SystemStatus;
use judge_relay_protocol::controller::roster::{Evidence, Poll, Roster};
use judge_relay_protocol::controller::{ControllerModel, Time};
use judge_relay_protocol::flow::limit::News;
use serde_json::{Value, json};

use crate::db::error::LOCK_NOT_AVAILABLE;
use crate::db::sql::{Sql, row, sql, sql_file};
use crate::schema::controller_reports;
use crate::{Pool, StoreError, StoreResult};

const READ: &str = "select model, last_heard_at, started_until, clock_timestamp() as now from controller_state";
/// The outer query reads the clock after the wait for the lock.
const LOCK: &str = "select *, clock_timestamp() as now
    from (select model, last_heard_at, started_until from controller_state for update) locked";

/// The model as it was read.
#[derive(Debug)]
pub struct CurrentModel {
    pub model: ControllerModel,
    /// The database's time at the read.
    pub now: Time,
}

row! {
    struct ModelRow {
        model: Value,
        last_heard_at: Option<Time>,
        started_until: Option<Time>,
        now: Time,
    }
}

async fn load(connection: &AsyncPgConnection, sql: &'static str) -> StoreResult<CurrentModel> {
    let ModelRow { model, last_heard_at, started_until, now } = Sql::fixed(sql).get_result(&mut &*connection).await?;
    // The model can be learned again, so an unreadable one is reset and times in the future (after a clock jump) are
    // dropped. Neither may block verdicts.
    let past = |at: Option<Time>| at.filter(|at| *at <= now);
    let model = serde_json::from_value(model).unwrap_or_default();
    let model = ControllerModel { last_heard_at: past(last_heard_at), started_until: past(started_until), ..model };
    Ok(CurrentModel { model, now })
}

/// Reads the model without locking it.
pub async fn read(pool: &Pool) -> StoreResult<CurrentModel> {
    read_in(&*pool.get().await?).await
}

/// The judge that last responded; `None` until a replica has reached one.
pub async fn judge(pool: &Pool) -> StoreResult<Option<JudgeKind>> {
    let read = sql!("select is_judger from controller_state");
    let is_judger: Option<bool> = read.get_result(&mut pool.get().await?).await?;
    Ok(is_judger.map(JudgeKind::from))
}

/// Stores which judge has responded.
pub async fn store_judge(pool: &Pool, judge: JudgeKind) -> StoreResult<()> {
    let statement = sql!(
        "update controller_state set is_judger = {is_judger}
         where is_judger is distinct from {is_judger}
             and (select set_config('synchronous_commit', 'off', true)) is not null",
        is_judger = judge == JudgeKind::Judger
    );
    statement.execute(&mut pool.get().await?).await?;
    Ok(())
}

pub(crate) async fn read_in(connection: &AsyncPgConnection) -> StoreResult<CurrentModel> {
    load(connection, READ).await
}

/// Reads the model and locks it until the end of the transaction: after submissions, before attempts.
pub(crate) async fn lock(connection: &AsyncPgConnection) -> StoreResult<CurrentModel> {
    load(connection, LOCK).await
}

/// Writes the model that the caller has locked.
pub(crate) async fn write(connection: &mut AsyncPgConnection, model: &ControllerModel) -> StoreResult<()> {
    let statement = sql!(
        "update controller_state
         set model = {model}, state = {state}, last_heard_at = {last_heard_at}, started_until = {started_until}",
        model = json!(model),
        state = model.state().as_str(),
        last_heard_at = model.last_heard_at,
        started_until = model.started_until
    );
    statement.execute(connection).await?;
    Ok(())
}

/// Changes the model under its lock. The commit does not wait for the disk.
pub async fn change<T: Send>(
    pool: &Pool,
    change: impl FnOnce(&mut ControllerModel, Time) -> T + Send,
) -> StoreResult<T> {
    pool.get().await?.transaction(async |connection| change_in(connection, change).await).await
}

/// Records the news of callbacks, and returns the model. If another session keeps the model locked, the news are
/// dropped, so that jobs are still sent. The next callback brings new ones.
pub async fn hear(pool: &Pool, news: &News) -> StoreResult<ControllerModel> {
    let mut connection = pool.get().await?;
    let heard = connection.transaction(async |connection| {
        sql!("select set_config('lock_timeout', '500ms', true)").execute(connection).await?;
        let hear = |model: &mut ControllerModel, now| {
            model.hear(news, now);
            model.clone()
        };
        change_in(connection, hear).await
    });
    match heard.await {
        Err(StoreError::Temporary { sqlstate, .. }) if sqlstate == LOCK_NOT_AVAILABLE => {
            Ok(read_in(&connection).await?.model)
        }
        heard => heard,
    }
}

async fn change_in<T>(
    connection: &mut AsyncPgConnection,
    change: impl FnOnce(&mut ControllerModel, Time) -> T,
) -> StoreResult<T> {
    limit_transaction(connection).await?;
    let CurrentModel { model: before, now } = lock(connection).await?;
    let mut model = before.clone();
    let result = change(&mut model, now);
    if model != before {
        write(connection, &model).await?;
    }
    Ok(result)
}

/// Reports travel as text, because one with hundreds of sandboxes is several times as slow through a [`Value`].
fn report_of(stored: Option<String>) -> Option<SystemStatus> {
    serde_json::from_str(&stored?).ok()
}

fn text_of(report: &SystemStatus) -> Option<String> {
    serde_json::to_string(report).ok()
}

/// The controller's last report, however old.
pub async fn report(pool: &Pool) -> StoreResult<Option<SystemStatus>> {
    report_in(&mut *pool.get().await?).await
}

/// The controller's last report, unless it's older than `age` by the database's clock.
pub async fn report_within(connection: &mut AsyncPgConnection, age: Duration) -> StoreResult<Option<SystemStatus>> {
    let now = read_in(connection).await?.now;
    Ok(report_in(connection).await?.filter(|report| report.at + age >= now))
}

pub(crate) async fn report_in(connection: &mut AsyncPgConnection) -> StoreResult<Option<SystemStatus>> {
    Ok(report_of(sql!("select report::text from controller_reports").get_result(connection).await?))
}

/// Claims the next poll for this replica, unless another poll began within the last second. Returns the last report and
/// the time.
pub async fn claim_poll(pool: &Pool) -> StoreResult<Option<(SystemStatus, Time)>> {
    let statement = sql!(
        "update controller_reports set polled_at = clock_timestamp()
         where (polled_at is null
                or polled_at not between clock_timestamp() - interval '950 ms' and clock_timestamp())
           and (select set_config('synchronous_commit', 'off', true)) is not null
         returning report::text, polled_at"
    );
    let mut claimed: Vec<(Option<String>, Time)> = statement.load(&mut pool.get().await?).await?;
    let claimed = claimed.pop().map(|(report, at)| (report_of(report).unwrap_or_default(), at));
    // The polls of an idle judger mostly write nothing, so its fresh report counts as another replica's poll.
    Ok(claimed.filter(|(report, at)| !(report.is_idle_judger() && report.is_fresh(*at))))
}

/// Stores what a poll found.
pub async fn store_poll(pool: &Pool, polled: &Result<SystemStatus, String>) -> StoreResult<()> {
    let statement = sql!(
        "update controller_reports set report = coalesce({report}::jsonb, report), error = {error}
         where (select set_config('synchronous_commit', 'off', true)) is not null",
        report = polled.as_ref().ok().and_then(text_of),
        error = polled.as_ref().err()
    );
    statement.execute(&mut pool.get().await?).await?;
    Ok(())
}

/// The judgers that have responded to the replicas.
pub async fn roster(pool: &Pool) -> StoreResult<Roster> {
    let stored = controller_reports::table.select((controller_reports::roster, controller_reports::evidence));
    let (roster, evidence) = stored.get_result(&mut pool.get().await?).await?;
    Ok(roster_of(roster, evidence))
}

/// An unreadable roster is learned again.
fn roster_of(roster: Option<Value>, evidence: Option<Value>) -> Roster {
    let mut roster: Roster = roster.and_then(|stored| serde_json::from_value(stored).ok()).unwrap_or_default();
    roster.evidence = evidence.and_then(|stored| serde_json::from_value(stored).ok()).unwrap_or_default();
    roster
}

/// Whether the active judger lacks a language that worked before it took over, or did so a moment ago.
pub async fn awaits_languages(connection: &mut AsyncPgConnection) -> StoreResult<bool> {
    let (evidence, now) = current_evidence(connection).await?;
    Ok(evidence.defers_refusals(now))
}

/// The roster's evidence, and the database's time.
pub(crate) async fn current_evidence(connection: &mut AsyncPgConnection) -> StoreResult<(Evidence, Time)> {
    let read = sql!("select evidence, clock_timestamp() from controller_reports");
    let (evidence, now): (Option<Value>, Time) = read.get_result(connection).await?;
    Ok((roster_of(None, evidence).evidence, now))
}

/// Begins a short transaction of a monitor. If its replica dies, PostgreSQL releases the locks before the other
/// replicas need them for a failover. The commit does not wait for the disk.
async fn limit_transaction(connection: &mut AsyncPgConnection) -> StoreResult<()> {
    let settings = sql!(
        "select set_config('synchronous_commit', 'off', true),
             set_config('idle_in_transaction_session_timeout', '3s', true)"
    );
    settings.execute(connection).await?;
    Ok(())
}

/// What follows from a poll of the judgers.
#[derive(Debug, Default)]
pub struct Choice {
    /// The start id of the active judger.
    pub active: Option<String>,
    /// Whether the jobs that were sent until now are lost.
    pub is_new: bool,
}

row! {
    struct ReportRow {
        report: Option<String>,
        roster: Option<Value>,
        evidence: Option<Value>,
        now: Time,
    }
}

/// Stores what the judgers have answered after `at`. All replicas do that, so the row is locked.
pub async fn store_judgers(pool: &Pool, poll: &Poll, at: Time) -> StoreResult<Choice> {
    let mut connection = pool.get().await?;
    if let Some(choice) = idle_report::unchanged_choice(&mut connection, poll, at).await? {
        return Ok(choice);
    }
    connection
        .transaction(async |connection| {
            limit_transaction(connection).await?;
            let lock = sql!(
                "select report::text, roster, evidence, clock_timestamp() as now
                 from (select report, roster, evidence from controller_reports for update) locked"
            );
            let ReportRow { report, roster, evidence, now } = lock.get_result(connection).await?;
            let before = report_of(report).unwrap_or_default();
            let changed_at = before.starts.changed_at;
            let mut roster = roster_of(roster, evidence);
            let report = before.with_poll(&mut roster, poll, at, now);
            if let Some(response) = roster.active().and_then(|active| poll.of(active)) {
                // With the report, because that makes the unconfirmed jobs of unanswered POSTs lost.
                listed_jobs::confirm_waiting(connection, &response.status).await?;
            }
            let write = sql_file!(
                "store_judgers.sql",
                roster = json!(roster),
                evidence = json!(roster.evidence),
                report = report.as_ref().and_then(text_of),
                languages = report.as_ref().map(|new| json!(SiteLanguages::of(&new.languages)))
            );
            write.execute(connection).await?;
            let is_new = report.is_some_and(|report| report.starts.changed_at != changed_at);
            Ok(Choice { active: roster.active().map(str::to_owned), is_new })
        })
        .await
}
