//! Failures of single requests, of one problem, of judgers and of the controller: none may block or park other submissions.

use std::collections::HashSet;
use std::time::{Duration, SystemTime};

use anyhow::ensure;
use judge_relay_fake_controller::{Config, Flush, Journal, LoseAnswer, RequestRefusal, Restart, When};
use serde_json::{Value, json};

use super::environment::{Environment, body};
use super::seconds;
use crate::drill::oracle::whose;
use crate::drill::waiting::eventually;

/// Normal submissions beside the failing ones.
const NORMAL: usize = 12;
/// The most that follow them, one each second.
const KEEP_JUDGING_MAX: usize = 240;
/// The default of `JUDGE_RELAY_ATTEMPTS_MAX`.
const BUDGET: f64 = 5.0;
/// One second more than the default of `JUDGE_RELAY_CONTROLLER_TIMEOUT_MS`.
const SLOW_SECONDS: f64 = 6.0;
/// How long the judgers stay away after a slow controller has become quick again.
const QUEUED_FOR: Duration = Duration::from_secs(25);

/// Retries of the bad requests then wait for [`skip_retry_delays`], however slowly the normal submissions start.
const HOLD_RETRIES: &str = "
    create function hold_retry() returns trigger language plpgsql as $$
    begin
        if (select problem_id from submissions where id = new.aggregate_id) = 'bad' then
            new.available_at := new.available_at + interval '1 hour';
        end if;
        return new;
    end
    $$;
    create trigger hold_retry before insert on outbox_events for each row
    when (new.event_type = 'JudgeRequested' and new.cause <> 'submit') execute function hold_retry()";

/// What a slow controller is late with.
#[derive(Clone, Copy, Debug)]
pub(super) enum Delay {
    /// It creates the job late, and answers then.
    Job,
    /// It creates the job at once, and answers late.
    Answer,
    /// As `Answer`, for the first requests only. Their jobs still wait in its queue when it answers quickly again.
    FirstAnswers,
}

/// What the controller forgets.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Loss {
    Jobs,
    JobsAndKeys,
    /// A restart with the same process id.
    RunningJobs,
}

/// The states of the controller other than `available`.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Outage {
    Unreachable,
    Rejecting,
    Silent,
    Failing,
}

fn normal(count: usize, problems: usize) -> impl Iterator<Item = Value> {
    (0..count).map(move |number| body(&format!("p{}", number % problems), "default", "accepted"))
}

/// Submits failing submissions with normal ones behind them in the same lane; exactly the failing ones must be parked. Returns their ids, and when
/// the last normal one started.
async fn beside_normal(env: &Environment<'_>, failing: &[Value]) -> anyhow::Result<(Vec<String>, SystemTime)> {
    let count = env.course.size.count;
    let mut ids = env.submit(failing.iter().cycle().take(count).cloned().chain(normal(NORMAL, NORMAL))).await?;
    let (committed, mut last_start) = (SystemTime::now(), SystemTime::UNIX_EPOCH);
    for id in ids.split_off(count) {
        last_start = last_start.max(env.until_started(&id).await?);
    }
    env.figure("longest time from commit to start of a normal submission", seconds(committed, last_start), "s");
    let later = if failing.len() > 1 { keep_judging(env, count).await? } else { 0 };
    if env.course.is_short {
        skip_retry_delays(env, count).await?;
    }
    env.settle(NORMAL + later, count).await?;
    Ok((ids, last_start))
}

/// Makes every retry due at once, until so many submissions are parked.
async fn skip_retry_delays(env: &Environment<'_>, parked: usize) -> anyhow::Result<()> {
    let make_due = "update outbox_events set available_at = clock_timestamp()
                    where published_at is null and available_at > clock_timestamp()";
    eventually(env.course, async || {
        env.sql(make_due).await?;
        let found = env.progress().await.map_or(0, |progress| progress.parked);
        ensure!(found >= parked as i64, "only {found} of {parked} submissions are parked");
        Ok(())
    })
    .await
}

/// Submits a normal submission each second until so many others are parked, and returns how many it took. Without any verdict, failures of
/// several problems cannot be told from broken judgers.
async fn keep_judging(env: &Environment<'_>, parked: usize) -> anyhow::Result<usize> {
    for submitted in 0..KEEP_JUDGING_MAX {
        if env.progress().await.is_some_and(|progress| progress.parked >= parked as i64) {
            return Ok(submitted);
        }
        env.submit_single().await?;
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
    Ok(KEEP_JUDGING_MAX)
}

/// The controller answers some requests with 500 every time.
pub(super) async fn bad_requests(env: &Environment<'_>) -> anyhow::Result<()> {
    env.faults.note("the judge answers some requests with 500").await?;
    if env.course.is_short {
        env.sql(HOLD_RETRIES).await?;
    }
    let mut bad = body("bad", "default", "accepted");
    bad["request"]["judge"]["user"]["environment"]["options"] = json!({ "constructor": "x" });
    let (_, last_start) = beside_normal(env, &[bad]).await?;
    let (journal, mut seen) = (env.fake.journal(), HashSet::new());
    let early = journal.rejections().filter(|record| record.at < last_start);
    let repeated = early.filter_map(|record| whose(&record.finish_url)).filter(|(id, _)| !seen.insert(id.clone()));
    env.at_most("bad requests repeated before the last normal submission started", repeated.count() as f64, 0.0, "");
    env.figure("bad requests in all", journal.rejections().len() as f64, "");
    Ok(())
}

/// The checker of these problems does not compile.
pub(super) async fn broken_checker(env: &Environment<'_>, problems: usize) -> anyhow::Result<()> {
    env.fake.set(|switches| switches.judge_seconds = 0.1);
    env.faults.note("a checker does not compile").await?;
    let broken = |problem| body(&format!("broken-{problem}"), "default", "system_compile_error");
    let (ids, _) = beside_normal(env, &(0..problems).map(broken).collect::<Vec<_>>()).await?;
    env.at_most("most judgings of one submission", env.most_judgings(&ids), BUDGET, "");
    Ok(())
}

/// The controller answers after the service's timeout.
pub(super) async fn slow_controller(env: &Environment<'_>, delay: Delay) -> anyhow::Result<()> {
    env.faults.note("the judge answers after the timeout").await?;
    let (count, healthy) = (env.course.size.count, env.fake.switches());
    env.fake.set(|switches| match delay {
        Delay::Job => switches.create_delay = When::Always.with(SLOW_SECONDS),
        Delay::Answer | Delay::FirstAnswers => {
            switches.create_lose_answer = When::Always.with(LoseAnswer::AnswerAfter(SLOW_SECONDS))
        }
    });
    // No judger is free before the first answer, so no callback tells the service in time that its job exists.
    env.fake.set(|switches| switches.judge_parallel = 0);
    let mut ids = env.submit(normal(count, count)).await?;
    env.until_recorded("the first answer", |journal| journal.counters.answers.contains_key(&201)).await?;
    if matches!(delay, Delay::FirstAnswers) {
        env.fake.set(|switches| switches.create_lose_answer = When::Never.into());
        ids.push(env.submit_single().await?.0);
        tokio::time::sleep(QUEUED_FOR).await;
    }
    env.fake.set(|switches| switches.judge_parallel = healthy.judge_parallel);
    env.settle(ids.len(), 0).await?;
    // A repeated request that is still delayed would create its job after the count.
    env.fake.set(|switches| *switches = healthy);
    let is_answered = |journal: &Journal| journal.counters.answers.values().sum::<u64>() == journal.counters.requests;
    env.until_recorded("the last answer", is_answered).await?;
    env.at_most("most jobs of one submission", env.most_judgings(&ids), 1.0, "");
    Ok(())
}

/// The controller forgets jobs while all judgers are busy and the reserve waits in its queue.
pub(super) async fn lost_jobs(env: &Environment<'_>, loss: Loss) -> anyhow::Result<()> {
    let count = env.course.size.count;
    env.fake.set(|switches| switches.judge_seconds = env.full_or_short(0.5, 1.0));
    env.submit(normal(count, NORMAL)).await?;
    let is_busy = |journal: &Journal| journal.counters.finishes_delivered > 0 && journal.pending.runs_queued > 0;
    env.until_recorded("a job in the controller's queue", is_busy).await?;
    match loss {
        Loss::Jobs | Loss::JobsAndKeys => env.fake.flush(Flush { keep_keys: loss == Loss::Jobs }),
        Loss::RunningJobs => env.fake.restart(Restart { lose_held: true, ..Restart::default() }).await,
    }
    let lost = env.fake.with_journal(|journal| journal.jobs().filter(|job| job.lost).count());
    ensure!(lost > 0, "the controller had no job to lose");
    env.faults.note(&format!("the judge forgets {lost} jobs")).await?;
    env.figure("jobs lost", lost as f64, "");
    let (id, committed) = env.submit_single().await?;
    if loss == Loss::JobsAndKeys {
        let is_rejected = |journal: &Journal| journal.counters.refusals.contains_key(&RequestRefusal::UnknownKey);
        env.until_recorded("a request with the unknown key", is_rejected).await?;
        env.fake.restore_keys();
    }
    let waited = seconds(committed, env.until_started(&id).await?);
    env.at_most("time from commit to start of a new submission", waited, env.course.speed_limit(10.0), "s");
    env.settle(count + 1, 0).await
}

/// Judgers fail every job at once. They are repaired when a submission has outlived its budget, or when none is left.
pub(super) async fn broken_judgers(env: &Environment<'_>, broken: usize, problems: usize) -> anyhow::Result<()> {
    let count = env.course.size.count;
    env.faults.note(&format!("workers that fail every job: {broken}")).await?;
    env.fake.set(|switches| (switches.judge_broken, switches.judge_seconds) = (broken, 0.5));
    let ids = env.submit(normal(count, problems)).await?;
    let look = async || {
        let progress = env.progress().await?;
        (progress.judged + progress.parked == count as i64 || env.most_judgings(&ids) > BUDGET).then_some(progress)
    };
    let progress = env.until("more judgings than the budget allows", look).await?;
    env.fake.set(|switches| switches.judge_broken = 0);
    let failed = env.fake.with_journal(|journal| journal.runs().filter(|run| run.slot < broken).count());
    env.figure("jobs that broken judgers failed", failed as f64, "");
    env.figure("judged before the repair", progress.judged as f64, "");
    env.at_most("parked before the repair", progress.parked as f64, 0.0, "");
    env.settle(count, 0).await
}

/// The only open submission meets an outage, and must get its verdict after the repair without help from other traffic.
pub(super) async fn recovery(env: &Environment<'_>, outage: Outage) -> anyhow::Result<()> {
    env.faults.note(&format!("the judge is {outage:?}").to_lowercase()).await?;
    let healthy = env.fake.switches();
    match outage {
        Outage::Unreachable => env.fake.go_down().await,
        Outage::Rejecting => env.fake.remove_key(Config::ACCESS_KEY),
        Outage::Silent => env.fake.set(|switches| switches.job_lost = When::Always.into()),
        Outage::Failing => env.fake.set(|switches| switches.judge_broken = switches.judge_parallel),
    }
    // The failures of one submission alone count against it, so `failing` needs two more. They are cancelled before the repair.
    let ids = env.submit(normal(if outage == Outage::Failing { 3 } else { 1 }, 3)).await?;
    let committed = SystemTime::now();
    env.until_state(&format!("{outage:?}").to_lowercase()).await?;
    env.figure("time until the status shows the state", seconds(committed, SystemTime::now()), "s");
    for id in ids.iter().skip(1) {
        env.client.send(&format!("/v1/admin/submissions/{id}:cancel"), None, &json!({}), 200).await?;
    }
    env.fake.set(|switches| *switches = healthy);
    env.fake.restore_keys();
    env.fake.come_up().await;
    let repaired = SystemTime::now();
    env.settle(1, 0).await?;
    env.figure("time from repair to verdict", seconds(repaired, SystemTime::now()), "s");
    env.until_state("available").await
}
