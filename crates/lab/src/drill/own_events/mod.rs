//! The drill `own-events`: an order service in Python publishes and consumes, and every party dies at each boundary.

pub(super) mod order_service;

use std::time::Instant;

use anyhow::{Context, ensure};
use judge_relay_base::kill_point::{self, KillPoint};

use self::order_service::{Counts, OrderService};
use super::catalogue::{Drill, Kind, Size};
use super::environment::{PREFIX, start_controller};
use super::fault::Plan;
use super::oracle::Database;
use super::oracle::status::Part;
use super::recorder::Recorder;
use super::replica_set::{ReplicaSet, Urls};
use super::report::{DrillFigure, DrillReport};
use super::run::DrillParameters;
use super::waiting::{PATIENCE, eventually, until_true};
use crate::stores::{PrivatePostgres, PrivateRedis, StoreOptions};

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

struct Run<'a> {
    parameters: &'a DrillParameters<'a>,
    shop: OrderService<'a>,
    replicas: ReplicaSet,
    database: Database,
    redis: PrivateRedis,
    transactions: usize,
    began: Instant,
    record: Recorder<'a>,
}

pub(super) async fn run(parameters: &DrillParameters<'_>) -> anyhow::Result<DrillReport> {
    let postgres = PrivatePostgres::start(&StoreOptions::disposable())?;
    let redis = PrivateRedis::start(&StoreOptions::disposable())?;
    let files = tempfile::tempdir()?;
    let variables = vec![("JUDGE_RELAY_ARCHIVE_DIRECTORY".to_owned(), files.path().display().to_string())];
    let plan = Plan { variables, breaks: Some(Part::Redis), ..Plan::default() };
    let controller = start_controller(&plan, parameters.seed)?;
    let urls = Urls { database: postgres.url(), redis: redis.url(), controller: controller.base_url() };
    let replicas = ReplicaSet::new(&plan, parameters, |_| urls.clone()).await?;
    let shop = OrderService {
        database_url: postgres.url(),
        redis_url: redis.url(),
        directory: files.path(),
        seed: parameters.seed,
    };
    shop.operate("migrate").await?;
    shop.run("setup").await?;
    let database = Database::new(&postgres.url());
    let record = Recorder::start(parameters, &database);
    let mut run = Run { parameters, shop, replicas, database, redis, transactions: 0, began: Instant::now(), record };
    run.kill_producer().await?;
    run.kill_replicas().await?;
    run.damage_an_event().await?;
    run.kill_consumer().await?;
    let recovery_seconds = run.drain_backlog().await?;
    let delivered = run.shop.consume().await?;
    run.replay_from_archive().await?;
    let replayed = run.shop.consume().await?;
    run.replicas.status.violations().await.into_iter().for_each(|sentence| run.record.violation(sentence));
    Ok(DrillReport { recovery_seconds: Some(recovery_seconds), ..run.finish(delivered, replayed) })
}

impl Run<'_> {
    async fn sql(&self, sql: &str) -> anyhow::Result<Option<String>> {
        Ok(self.database.ask(sql).await?.pop())
    }

    async fn until(&self, condition: &str) -> anyhow::Result<()> {
        until_true(self.parameters, &self.database, condition).await
    }

    async fn kill_all_replicas(&self) -> anyhow::Result<()> {
        for number in 0..self.replicas.count() {
            self.replicas.lock(number).await?.kill()?;
        }
        Ok(())
    }

    async fn produce(&mut self, count: usize, options: &str) -> anyhow::Result<()> {
        self.shop.run(&format!("produce --first {} --count {count} {options}", self.transactions)).await?;
        self.transactions += count;
        Ok(())
    }

    /// Starts all replicas, and waits until the stream has everything that may leave.
    async fn publish_all(&self) -> anyhow::Result<()> {
        self.replicas.start_dead().await?;
        self.until(
            "not exists (select from own_events where state = 'pending') and not exists (select from event_log_queue)
             and not exists (select from event_replays where finished_at is null)",
        )
        .await?;
        let logged: u64 = self.sql("select count(*) from event_log").await?.unwrap_or_default().parse()?;
        eventually(self.parameters, async || {
            let reply = self.redis.tell(&format!("XLEN {PREFIX}:own-events"))?;
            let length = reply.lines().find_map(|line| line.strip_prefix(':')?.parse().ok());
            ensure!(length >= Some(logged), "the stream has {length:?} of {logged} events");
            Ok(())
        })
        .await
    }

    async fn kill_producer(&mut self) -> anyhow::Result<()> {
        self.produce(STEP, "--version 1").await?;
        self.record.fault("events of schema version 1 wait while the producer moves to version 2").await?;
        for boundary in ["before-commit", "after-commit"] {
            self.shop.run(&format!("produce --first {} --die {boundary}", self.transactions)).await?;
            self.record.fault(&format!("the producer dies {boundary} and repeats its command")).await?;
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
        self.replicas.lock(0).await?.start()?;
        self.until("exists (select from pg_stat_activity where wait_event = 'PgSleep')").await?;
        self.replicas.lock(0).await?.kill()?;
        self.sql("select pg_terminate_backend(pid) from pg_stat_activity where wait_event = 'PgSleep'").await?;
        self.sql("drop function shop.hold cascade").await?;
        self.record.fault("a replica dies while it takes events").await?;
        for point in [KillPoint::OwnForwarded, KillPoint::OwnRead, KillPoint::OwnAppended] {
            self.produce(STEP, "").await?;
            self.kill_at(point, "not exists (select from own_events where state = 'pending')").await?;
        }
        Ok(())
    }

    /// Runs one replica until `point`. A build without kill points kills it from outside once `reached` holds.
    async fn kill_at(&self, point: KillPoint, reached: &str) -> anyhow::Result<()> {
        let (name, place) = point.names();
        let mut replica = self.replicas.lock(0).await?;
        replica.set(kill_point::VARIABLE, KillPoint::ARE_BUILT.then(|| format!("{name}:1")));
        replica.start()?;
        replica.set(kill_point::VARIABLE, None);
        if KillPoint::ARE_BUILT {
            ensure!(replica.until_killed(PATIENCE).await?, "no replica came to the point {place}");
            self.record.fault(&format!("a replica dies {place}")).await?;
        } else {
            self.until(reached).await?;
            replica.kill()?;
            self.record
                .fault(&format!("a replica dies near the point {name}; build with --features kill-points to hit it"))
                .await?;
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
        self.record.fault("an invalid event is quarantined and repaired").await?;
        self.publish_all().await
    }

    async fn kill_consumer(&mut self) -> anyhow::Result<()> {
        for boundary in ["before-commit", "after-commit"] {
            self.shop.run(&format!("consume --die {boundary}")).await?;
            self.record.fault(&format!("the consumer dies {boundary}")).await?;
        }
        self.shop.consume().await?;
        self.produce(STEP, "").await?;
        self.publish_all().await?;
        self.redis.kill()?;
        self.redis.start_again()?;
        self.record.fault("Redis dies and loses everything, also unread events").await?;
        Ok(())
    }

    /// Returns the seconds that the replicas needed for the backlog.
    async fn drain_backlog(&mut self) -> anyhow::Result<f64> {
        let count = self.parameters.size.count;
        let backlog = if self.parameters.is_short { count.min(SHORT_BACKLOG) } else { count };
        self.kill_all_replicas().await?;
        self.record.fault(&format!("no replica runs while {backlog} events are committed")).await?;
        // One transaction in eleven rolls back.
        self.produce(backlog + backlog / 10, "").await?;
        let began = Instant::now();
        self.publish_all().await?;
        Ok(began.elapsed().as_secs_f64())
    }

    async fn replay_from_archive(&self) -> anyhow::Result<()> {
        self.kill_all_replicas().await?;
        self.sql("update own_events set changed_at = '2000-01-01' where schema_version = 1").await?;
        let is_deleted = "not exists (select from own_events where schema_version = 1)";
        self.kill_at(KillPoint::Archived, is_deleted).await?;
        self.publish_all().await?;
        self.until(&format!("{is_deleted} and not exists (select from archive_queue)")).await?;
        self.shop.operate("events replay --from-archive .").await?;
        self.publish_all().await
    }

    /// Publication is judged before the replay, which could hide a loss; effects are judged after it.
    fn finish(self, before: Counts, after: Counts) -> DrillReport {
        let mut report = DrillReport::default();
        self.record.add_to(&mut report);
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
        report.violations.extend(self.replicas.anomalies());
        report.lost = before.committed.saturating_sub(before.published).into();
        report.doubled = after.applied_twice.into();
        report.seconds = self.began.elapsed().as_secs_f64();
        report
    }
}
