//! Injects the faults of a plan on schedule, and records them. The oracle checks their effects.

use std::cell::RefCell;
use std::time::{Duration, Instant, SystemTime};

use anyhow::{Context, ensure};
use futures_util::future::try_join_all;
use futures_util::stream::{self, StreamExt, TryStreamExt};
use judge_relay_base::kill_point::{self, KillPoint};
use judge_relay_store::Pool;
use serde::Serialize;
use tokio::sync::watch;

use super::callbacks;
use super::client::Client;
use super::environment::{DrillEnvironment, PREFIX};
use super::fault::{Act, Disturbance, DrillFault, Line, Plan, Trigger, WriteRefusal};
use super::upgrade;
use super::watch::Seen;
use crate::tcp_proxy::TcpProxy;

/// The time within which a replica must reach its kill point. That can take several verdicts, which are rare on a busy
/// host while the other replicas die too.
const REACH_LIMIT: Duration = Duration::from_secs(240);
/// How long PostgreSQL is cut off so that finishes are buffered in Redis, and how long they are then awaited.
const BUFFER: (Duration, Duration) = (Duration::from_secs(3), Duration::from_secs(5));
/// Commands in progress at once.
const REJUDGES: usize = 16;
const CLOCK: &str = "JUDGE_RELAY_CLOCK_OFFSET_MS";

/// One fault that was injected.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Injected {
    /// Seconds after the first submission.
    pub at_seconds: f64,
    /// How many submissions were judged then.
    pub judged: u64,
    /// What was done.
    pub what: String,
}

/// Injects faults into one environment.
pub(super) struct Injector<'a> {
    environment: &'a DrillEnvironment,
    plan: &'a Plan,
    client: &'a Client,
    pool: &'a Pool,
    seen: watch::Receiver<Seen>,
    began: Instant,
    done: RefCell<Vec<Injected>>,
    last: RefCell<Option<SystemTime>>,
    wrong: RefCell<Vec<String>>,
    say: &'a dyn Fn(&str),
}

impl<'a> Injector<'a> {
    pub(super) fn new(
        (environment, plan): (&'a DrillEnvironment, &'a Plan),
        (client, pool): (&'a Client, &'a Pool),
        seen: watch::Receiver<Seen>,
        say: &'a dyn Fn(&str),
    ) -> Injector<'a> {
        let (began, done, last, wrong) = (Instant::now(), RefCell::default(), RefCell::default(), RefCell::default());
        Injector { environment, plan, client, pool, seen, began, done, last, wrong, say }
    }

    /// Injects everything; returns when the last fault is over and every replica runs. Errors: a store or a replica cannot be started again.
    pub(super) async fn run(&self) -> anyhow::Result<()> {
        try_join_all(self.plan.tracks.iter().map(|track| self.track(track))).await?;
        self.environment.replicas.start_dead().await
    }

    /// The faults that did not go as planned.
    pub(super) fn wrong(&self) -> Vec<String> {
        self.wrong.borrow().clone()
    }

    /// What was injected, and when the last fault was over.
    pub(super) fn done(&self) -> (Vec<Injected>, Option<SystemTime>) {
        let mut done = self.done.borrow().clone();
        done.sort_by(|one, other| one.at_seconds.total_cmp(&other.at_seconds));
        (done, *self.last.borrow())
    }

    async fn track(&self, track: &[DrillFault]) -> anyhow::Result<()> {
        for fault in track {
            self.wait(fault.when).await;
            let judged = self.seen.borrow().judged;
            let what = fault.act.to_string();
            (self.say)(&format!("{what} ({judged} judged)"));
            let at_seconds = self.began.elapsed().as_secs_f64();
            self.act(&fault.act).await.with_context(|| what.clone())?;
            self.done.borrow_mut().push(Injected { at_seconds, judged, what });
            self.last.replace(Some(SystemTime::now()));
        }
        Ok(())
    }

    async fn wait(&self, when: Trigger) {
        match when {
            Trigger::Judged(count) => {
                let mut seen = self.seen.clone();
                // The sender lives as long as the drill.
                seen.wait_for(|seen| seen.judged >= count).await.ok();
            }
            Trigger::Seconds(seconds) => {
                tokio::time::sleep(Duration::from_secs_f64(seconds).saturating_sub(self.began.elapsed())).await;
            }
            Trigger::Later(seconds) => tokio::time::sleep(Duration::from_secs_f64(seconds)).await,
        }
    }

    async fn act(&self, act: &Act) -> anyhow::Result<()> {
        match act {
            Act::Kill { replica, down } => self.kill(*replica, *down).await,
            Act::Terminate { replica } => self.restart(*replica, None).await,
            Act::Upgrade { replica } => upgrade::beside_backup(self.environment, *replica).await,
            Act::DieAt { replica, point, passing } => self.die_at(*replica, *point, *passing).await,
            Act::Clock { replica, seconds } => self.restart(*replica, Some((CLOCK, seconds * 1000))).await,
            Act::FlushAll => self.redis("FLUSHALL".to_owned()).await,
            Act::Delete { stream } => self.redis(format!("DEL {PREFIX}:{stream}")).await,
            Act::DestroyGroup { stream } => self.redis(format!("XGROUP DESTROY {PREFIX}:{stream} judge-relay")).await,
            Act::RestartPostgres { down } => self.restart_postgres(Duration::from_secs_f64(*down)).await,
            Act::RestartRedis { down, keeps } => self.restart_redis(Duration::from_secs_f64(*down), *keeps).await,
            Act::Disturb { line, how, seconds } => self.disturb(*line, *how, Duration::from_secs_f64(*seconds)).await,
            Act::Refuse { refusal, seconds } => {
                self.refuse(*refusal, true).await?;
                tokio::time::sleep(Duration::from_secs_f64(*seconds)).await;
                self.refuse(*refusal, false).await
            }
            Act::Callbacks { sort, count } => {
                let wrong = callbacks::send(*sort, *count, (self.environment, self.client, self.pool)).await?;
                self.wrong.borrow_mut().extend(wrong);
                Ok(())
            }
            Act::Rejudge { count } => self.rejudge(*count).await,
            Act::Trouble { trouble, seconds } => {
                self.environment.controller.set(trouble.set);
                tokio::time::sleep(Duration::from_secs_f64(*seconds)).await;
                self.environment.controller.set(|switches| *switches = self.plan.calm.clone());
                Ok(())
            }
            Act::RestartController { restart } => {
                self.environment.controller.restart(*restart).await;
                self.environment.controller.restore_keys();
                Ok(())
            }
        }
    }

    async fn kill(&self, number: usize, down: f64) -> anyhow::Result<()> {
        let mut replica = self.environment.replicas.lock(number).await?;
        replica.kill()?;
        tokio::time::sleep(Duration::from_secs_f64(down)).await;
        replica.start()
    }

    /// Ends a replica gracefully and starts it again, with a variable changed.
    async fn restart(&self, number: usize, variable: Option<(&str, i64)>) -> anyhow::Result<()> {
        {
            let mut replica = self.environment.replicas.lock(number).await?;
            replica.terminate().await?;
            if let Some((name, value)) = variable {
                replica.set(name, Some(value.to_string()));
            }
            replica.start()?;
        }
        // As a Deployment does: the next one is only asked to end when this one is back.
        self.environment.replicas.until_ready(number).await
    }

    /// Starts a replica with a kill point and waits for its death. If it never gets there, it is killed and reported.
    async fn die_at(&self, number: usize, point: KillPoint, passing: u64) -> anyhow::Result<()> {
        let (name, place) = point.names();
        let mut replica = self.environment.replicas.lock(number).await?;
        replica.terminate().await?;
        replica.set(kill_point::VARIABLE, Some(format!("{name}:{passing}")));
        replica.start()?;
        replica.set(kill_point::VARIABLE, None);
        let died = if point == KillPoint::BufferedApplied {
            let died = tokio::select! {
                died = replica.until_killed(REACH_LIMIT) => died,
                Err(error) = self.buffer_finish(number) => Err(error),
            };
            self.tcp_proxy(Line::Postgres)?.restore();
            died?
        } else {
            replica.until_killed(REACH_LIMIT).await?
        };
        if !died {
            replica.kill()?;
            self.wrong.borrow_mut().push(format!("replica {} never came to the place {name}: {place}", number + 1));
        }
        Ok(())
    }

    /// Makes finishes wait in Redis, again and again: any replica may be the one that applies them.
    async fn buffer_finish(&self, number: usize) -> anyhow::Result<()> {
        let tcp_proxy = self.tcp_proxy(Line::Postgres)?;
        loop {
            self.environment.replicas.until_ready(number).await?;
            tcp_proxy.hang();
            tokio::time::sleep(BUFFER.0).await;
            tcp_proxy.restore();
            tokio::time::sleep(BUFFER.1).await;
        }
    }

    async fn restart_postgres(&self, down: Duration) -> anyhow::Result<()> {
        let restart = self.environment.with_postgres(move |postgres| {
            postgres.kill()?;
            std::thread::sleep(down);
            Ok(postgres.start_again()?)
        });
        restart.await
    }

    async fn restart_redis(&self, down: Duration, keeps: bool) -> anyhow::Result<()> {
        let restart = self.environment.with_redis(move |redis| {
            redis.kill()?;
            std::thread::sleep(down);
            if !keeps {
                redis.forget()?;
            }
            Ok(redis.start_again()?)
        });
        restart.await
    }

    async fn disturb(&self, line: Line, how: Disturbance, length: Duration) -> anyhow::Result<()> {
        let tcp_proxy = self.tcp_proxy(line)?;
        match how {
            Disturbance::Cut => tcp_proxy.cut(),
            Disturbance::Silent => tcp_proxy.hang(),
            Disturbance::Deaf => tcp_proxy.swallow_answers(),
            Disturbance::Slow(by) => tcp_proxy.slow_down(Duration::from_millis(by.into())),
        }
        tokio::time::sleep(length).await;
        tcp_proxy.restore();
        Ok(())
    }

    async fn refuse(&self, refusal: WriteRefusal, begins: bool) -> anyhow::Result<()> {
        match refusal {
            // One byte is always used already; 0 is no limit.
            WriteRefusal::RedisMemory => self.redis(format!("CONFIG SET maxmemory {}", u8::from(begins))).await,
            WriteRefusal::RedisDisk => {
                let change = self.environment.with_redis(move |redis| {
                    let changed = if begins { redis.lose_disk() } else { redis.find_disk() };
                    Ok(changed?)
                });
                change.await
            }
            WriteRefusal::PostgresReadOnly => {
                let settings: &[_] = if begins { &[("default_transaction_read_only", "on")] } else { &[] };
                self.environment.with_postgres(move |postgres| Ok(postgres.reconfigure(settings)?)).await
            }
        }
    }

    async fn rejudge(&self, count: usize) -> anyhow::Result<()> {
        let mut judged: Vec<String> = callbacks::judged(self.pool).await?.into_iter().collect();
        judged.sort_unstable();
        ensure!(judged.len() >= count, "only {} submissions are judged", judged.len());
        let commands = callbacks::spread(&judged, count).map(|submission| self.client.rejudge(submission));
        stream::iter(commands).buffer_unordered(REJUDGES).try_collect().await
    }

    /// A stream that is missing already was lost before, and is being made again: then this fault has nothing to take.
    async fn redis(&self, command: String) -> anyhow::Result<()> {
        let answer = self.environment.with_redis(move |redis| Ok(redis.tell(&command)?)).await?;
        ensure!(!answer.starts_with('-') || answer.contains("requires the key to exist"), "Redis answered {answer:?}");
        Ok(())
    }

    fn tcp_proxy(&self, line: Line) -> anyhow::Result<&TcpProxy> {
        let proxies = self.environment.proxies.as_ref().context("this drill has no TCP proxies")?;
        Ok(match line {
            Line::Postgres => &proxies.postgres,
            Line::Redis => &proxies.redis,
            Line::Controller => &proxies.controller,
            Line::Callbacks => &proxies.callbacks,
        })
    }
}
