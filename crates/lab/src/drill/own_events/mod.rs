//! The drill `own-events`: an order service in Python publishes and consumes, and every party dies at each boundary.

pub(super) mod order_service;

use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context, ensure};
use judge_relay_base::kill_point::{self, KillPoint};
use judge_relay_fake_controller::FakeController;

use self::order_service::{Counts, OrderService};
use super::catalogue::{Drill, Kind, Size};
use super::environment::{self, PREFIX};
use super::fault::Plan;
use super::oracle;
use super::report::{DrillFigure, DrillReport, Injected};
use super::run::Course;
use crate::ports::free_port;
use crate::replica::Replica;
use crate::spawning::SpawningThread;
use crate::stores::{PrivatePostgres, PrivateRedis, StoreOptions};
use crate::variables::variables_for;

pub(super) const DRILL: Drill = Drill {
    name: "own-events",
    boundary: "from your own transaction to the consumer of its event",
    what: "A shop publishes its own events, also invalid and old ones, rolls transactions back, and builds a \
           backlog of --count events. The shop, its consumer and the replicas are killed between steps.",
    size: Size { count: 100_000, replicas: 3, seconds: 60.0 },
    dies_at_points: false,
    kind: Kind::OwnEvents,
};

const SHORT_BACKLOG: usize = 1_000;
/// Transactions before each fault.
const STEP: usize = 44;
const PATIENCE: Duration = Duration::from_secs(180);

struct Run<'a> {
    course: &'a Course<'a>,
    shop: OrderService<'a>,
    replicas: Vec<Replica>,
    redis: PrivateRedis,
    transactions: usize,
    began: Instant,
    report: DrillReport,
}

pub(super) async fn run(course: &Course<'_>) -> anyhow::Result<DrillReport> {
    let postgres = PrivatePostgres::start(&StoreOptions::disposable())?;
    let redis = PrivateRedis::start(&StoreOptions::disposable())?;
    let controller = FakeController::spawn_thread(environment::controller(&Plan::default(), course.seed))?;
    let spawner = Arc::new(SpawningThread::start("replicas")?);
    let files = tempfile::tempdir()?;
    let mut replicas = Vec::new();
    for number in 0..course.size.replicas {
        let mut variables = variables_for(&postgres.url(), &redis.url(), &controller.base_url(), free_port()?);
        variables.push(("JUDGE_RELAY_ARCHIVE_DIRECTORY".to_owned(), files.path().display().to_string()));
        let log = course.logs.join(format!("replica-{}.log", number + 1));
        replicas.push(Replica::new(number, variables, Arc::clone(&spawner), log));
    }
    let shop = OrderService {
        database_url: postgres.url(),
        redis_url: redis.url(),
        directory: files.path(),
        seed: course.seed,
    };
    shop.operate("migrate").await?;
    shop.run("setup").await?;
    let mut run =
        Run { course, shop, replicas, redis, transactions: 0, began: Instant::now(), report: DrillReport::default() };
    run.kill_producer().await?;
    run.kill_replicas().await?;
    run.damage_an_event().await?;
    run.kill_consumer().await?;
    run.drain_backlog().await?;
    let delivered = run.shop.consume().await?;
    run.replay_from_archive().await?;
    let replayed = run.shop.consume().await?;
    Ok(run.finish(delivered, replayed))
}

impl Run<'_> {
    fn note(&mut self, what: String) {
        (self.course.say)(&what);
        let at_seconds = self.began.elapsed().as_secs_f64();
        self.report.faults.push(Injected { at_seconds, judged: 0, what });
    }

    async fn sql(&self, sql: &str) -> anyhow::Result<Option<String>> {
        Ok(oracle::ask(&self.shop.database_url, sql).await?.pop())
    }

    async fn until(&self, condition: &str) -> anyhow::Result<()> {
        wait(condition, async || Ok(self.sql(&format!("select 'yes' where {condition}")).await?.is_some())).await
    }

    async fn produce(&mut self, count: usize, options: &str) -> anyhow::Result<()> {
        self.shop.run(&format!("produce --first {} --count {count} {options}", self.transactions)).await?;
        self.transactions += count;
        Ok(())
    }

    /// Starts all replicas, and waits until the stream has everything that may leave.
    async fn publish_all(&mut self) -> anyhow::Result<()> {
        self.replicas.iter_mut().try_for_each(Replica::start_if_dead)?;
        self.until(
            "not exists (select from own_events where state = 'pending') and not exists (select from event_log_queue)
             and not exists (select from event_replays where finished_at is null)",
        )
        .await?;
        let logged: u64 = self.sql("select count(*) from event_log").await?.unwrap_or_default().parse()?;
        let is_complete = async || {
            let reply = self.redis.tell(&format!("XLEN {PREFIX}:own-events"))?;
            Ok(reply.lines().find_map(|line| line.strip_prefix(':')?.parse().ok()) >= Some(logged))
        };
        wait("the stream", is_complete).await
    }

    async fn kill_producer(&mut self) -> anyhow::Result<()> {
        self.produce(STEP, "--version 1").await?;
        self.note("events of schema version 1 wait while the producer moves to version 2".to_owned());
        for boundary in ["before-commit", "after-commit"] {
            self.shop.run(&format!("produce --first {} --die {boundary}", self.transactions)).await?;
            self.note(format!("the producer dies {boundary} and repeats its command"));
            self.produce(STEP, "").await?;
        }
        Ok(())
    }

    async fn kill_replicas(&mut self) -> anyhow::Result<()> {
        // Holds the statement that takes the events after it has changed their rows.
        self.sql(
            "create function shop.hold() returns trigger language plpgsql as 'begin perform pg_sleep(600); return null; end';
             create trigger hold after update on own_events execute function shop.hold()",
        )
        .await?;
        self.replicas[0].start()?;
        self.until("exists (select from pg_stat_activity where wait_event = 'PgSleep')").await?;
        self.replicas[0].kill()?;
        self.sql("select pg_terminate_backend(pid) from pg_stat_activity where wait_event = 'PgSleep'").await?;
        self.sql("drop function shop.hold cascade").await?;
        self.note("a replica dies while it takes events".to_owned());
        for point in [KillPoint::OwnForwarded, KillPoint::OwnRead, KillPoint::OwnAppended] {
            self.produce(STEP, "").await?;
            self.kill_at(point, "not exists (select from own_events where state = 'pending')").await?;
        }
        Ok(())
    }

    /// Runs one replica until `point`. A build without kill points kills it from outside once `reached` holds.
    async fn kill_at(&mut self, point: KillPoint, reached: &str) -> anyhow::Result<()> {
        let (name, place) = point.names();
        self.replicas[0].set(kill_point::VARIABLE, KillPoint::ARE_BUILT.then(|| format!("{name}:1")));
        self.replicas[0].start()?;
        self.replicas[0].set(kill_point::VARIABLE, None);
        if KillPoint::ARE_BUILT {
            ensure!(self.replicas[0].until_killed(PATIENCE).await?, "no replica came to the point {place}");
            self.note(format!("a replica dies {place}"));
        } else {
            self.until(reached).await?;
            self.replicas[0].kill()?;
            self.note(format!("a replica dies near the point {name}; build with --features kill-points to hit it"));
        }
        Ok(())
    }

    async fn damage_an_event(&mut self) -> anyhow::Result<()> {
        self.produce(STEP, "").await?;
        let id = self.sql("select event_id from own_events where state = 'pending' order by serial limit 1").await?;
        let id = id.context("no event is pending")?;
        let damage = format!(
            "update own_events set payload = jsonb_build_array(payload) where event_id = '{id}' returning payload -> 0"
        );
        let payload = self.sql(&damage).await?.unwrap_or_default();
        self.publish_all().await?;
        self.until("exists (select from own_events where state = 'quarantined')").await?;
        self.produce(STEP, "").await?;
        std::fs::write(self.shop.directory.join("payload.json"), payload)?;
        self.shop.operate(&format!("quarantine repair {id} --payload payload.json")).await?;
        self.note("an invalid event is quarantined and repaired".to_owned());
        self.publish_all().await
    }

    async fn kill_consumer(&mut self) -> anyhow::Result<()> {
        for boundary in ["before-commit", "after-commit"] {
            self.shop.run(&format!("consume --die {boundary}")).await?;
            self.note(format!("the consumer dies {boundary}"));
        }
        self.shop.consume().await?;
        self.produce(STEP, "").await?;
        self.publish_all().await?;
        self.redis.kill()?;
        self.redis.start_again()?;
        self.note("Redis dies and loses everything, also unread events".to_owned());
        Ok(())
    }

    async fn drain_backlog(&mut self) -> anyhow::Result<()> {
        let count = self.course.size.count;
        let backlog = if self.course.is_short { count.min(SHORT_BACKLOG) } else { count };
        self.replicas.iter_mut().try_for_each(Replica::kill)?;
        self.note(format!("no replica runs while {backlog} events are committed"));
        // One transaction in eleven rolls back.
        self.produce(backlog + backlog / 10, "").await?;
        let began = Instant::now();
        self.publish_all().await?;
        self.report.recovery_seconds = Some(began.elapsed().as_secs_f64());
        Ok(())
    }

    async fn replay_from_archive(&mut self) -> anyhow::Result<()> {
        self.replicas.iter_mut().try_for_each(Replica::kill)?;
        self.sql("update own_events set changed_at = '2000-01-01' where schema_version = 1").await?;
        let is_deleted = "not exists (select from own_events where schema_version = 1)";
        self.kill_at(KillPoint::Archived, is_deleted).await?;
        self.publish_all().await?;
        self.until(&format!("{is_deleted} and not exists (select from archive_queue)")).await?;
        self.shop.operate("events replay --from-archive .").await?;
        self.publish_all().await
    }

    /// Publication is judged before the replay, which could hide a loss; effects are judged after it.
    fn finish(mut self, before: Counts, after: Counts) -> DrillReport {
        let report = &mut self.report;
        for (name, found, expected) in [
            ("committed changes", before.committed, None),
            ("1. committed changes with exactly one intent", before.with_one_intent, Some(before.committed)),
            ("rollbacks", before.rolled_back, None),
            ("2. intents of rollbacks", before.intents_without_change, Some(0)),
            ("3. intents published", before.published, Some(before.intents)),
            ("4. effects applied exactly once", after.applied_once, Some(before.committed)),
            ("effects out of order", after.out_of_order, Some(0)),
            ("effects of the old schema version", after.old_version, None),
            ("duplicates that the consumer skipped", after.duplicates, None),
            ("of these, replayed from the archive", after.duplicates - before.duplicates, Some(before.old_version)),
        ] {
            report.figures.push(DrillFigure::new(name, found.into(), ""));
            let missed = expected.filter(|expected| *expected != found);
            report.violations.extend(missed.map(|expected| format!("{name}: {found} instead of {expected}")));
        }
        report.violations.extend(self.replicas.iter_mut().filter_map(Replica::unexpected_exit));
        report.lost = before.committed.saturating_sub(before.published).into();
        report.doubled = after.applied_twice.into();
        report.seconds = self.began.elapsed().as_secs_f64();
        self.report
    }
}

async fn wait(what: &str, holds: impl AsyncFn() -> anyhow::Result<bool>) -> anyhow::Result<()> {
    let began = Instant::now();
    while !holds().await? {
        ensure!(began.elapsed() < PATIENCE, "waited {PATIENCE:?} for: {what}");
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    Ok(())
}
