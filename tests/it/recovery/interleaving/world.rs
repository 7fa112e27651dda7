//! Where the stories happen: one database, one set of streams and one controller for many of them, as new for each; and the time there,
//! which continues only when a story says so.

use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime};

use judge_relay::actors::Engine;
use judge_relay_config::Config;
use judge_relay_controller::Controller;
use judge_relay_fake_controller::{Config as FakeConfig, FakeController, Switches, When};
use judge_relay_lab::drill::oracle::{self, CONNECTIONS_MAX, Job, Observations};
use judge_relay_lab::variables::variables_for;
use judge_relay_protocol::Destination;
use judge_relay_store::delivery::instances;
use redis::AsyncConnectionConfig;
use redis::aio::MultiplexedConnection;
use redis::streams::StreamPendingCountReply;
use uuid::Uuid;

use super::wire::{Wire, awake};
use crate::harness::database::{TestDatabase, connect};
use crate::harness::engine::{PATIENCE, STREAMS};
use crate::harness::process::{config, controller, engine, prefix, reborn};

/// As many processes live at once; each has pools of its own, which the next one in its place takes over.
pub const PROCESSES: usize = 2;

/// Between two steps.
const TICK: Duration = Duration::from_millis(50);

/// Nothing listens there: the story calls the callback endpoints directly.
const PORT: u16 = 9;

/// What is still to end: asked often, before the oracle is. Work that began with a command and losses that are not repaired yet are none of
/// the oracle's rules.
const UNFINISHED: &str = "
    select 'submission ' || idempotency_key || ' is still ' || state from submissions where state in ('pending', 'judging')
    union all select 'an event has not left: ' || event_type || ' ' || cause from outbox_events
              where published_at is null and superseded_at is null and quarantined_at is null
    union all select 'a rejudge batch is still ' || state from rejudge_batches where finished_at is null
    union all select 'a replay is still ' || state from event_replays where finished_at is null
    union all select 'the loss of ' || stream || ' is not repaired' from stream_losses where recovered_at is null";

/// A list of statements, made by the database from its own tables.
async fn made(database: &TestDatabase, sql: &str) -> String {
    database.rows(sql).await.join(";\n")
}

/// The stores, the judge and the simulated network that all stories of a test use in turn.
pub struct Simulation {
    /// The tables.
    pub database: TestDatabase,
    /// The controller. It takes jobs and never finishes one: the story does.
    pub fake: FakeController,
    /// The way to it.
    pub controller: Controller,
    /// What all processes speak over.
    pub wire: Wire,
    redis: MultiplexedConnection,
    config: Arc<Config>,
    engines: Vec<Arc<Engine>>,
    /// What is still wrong after so long stays wrong.
    pub patience: Duration,
    since: SystemTime,
    /// Makes all tables as they are after the migrations.
    reset_tables: String,
}

impl Simulation {
    /// A simulation in which nothing has happened.
    pub async fn new() -> Simulation {
        let since = SystemTime::now();
        let database = TestDatabase::fresh().await;
        let fake = FakeController::start(FakeConfig::default()).expect("a free port");
        let stores = &database.stores;
        stop_the_clock(&database).await;
        let mut wire = Wire::new(connect(&stores.database_url).await);
        let (postgresql, redis) = (wire.before_postgresql(&stores.database_url), wire.before_redis(&stores.redis_url));
        let address = fake.address().to_string();
        let base_url = fake.base_url().replace(&address, &wire.before_controller(fake.address()).to_string());
        let mut variables = variables_for(&postgresql, &redis, &base_url, PORT);
        variables.push(("JUDGE_RELAY_REDIS_PREFIX".to_owned(), prefix(&database)));
        // A story lasts for days, and every event of it is to be found at its end.
        variables.push(("JUDGE_RELAY_EVENTS_RESEND_MS".to_owned(), "500000000".to_owned()));
        // Several jobs at once, so that their steps interleave.
        variables.push(("JUDGE_RELAY_RESERVE_MIN".to_owned(), "8".to_owned()));
        let config = Arc::new(config(&variables));
        let engines: Vec<Arc<Engine>> = (0..PROCESSES).map(|_| engine(&config)).collect();
        let controller = controller(&engines[0]);
        let patient =
            AsyncConnectionConfig::new().set_connection_timeout(Some(PATIENCE)).set_response_timeout(Some(PATIENCE));
        let redis = redis::Client::open(&*stores.redis_url).expect("a Redis URL");
        let redis = redis.get_multiplexed_async_connection_with_config(&patient).await.expect("Redis is there");
        let reset_tables = reset_tables(&database).await;
        Simulation { database, fake, controller, wire, redis, config, engines, patience: PATIENCE, since, reset_tables }
    }

    /// Everything is as it was at the beginning, and every connection new.
    pub async fn begin(&mut self) {
        self.engines = (0..PROCESSES).map(|_| engine(&self.config)).collect();
        self.controller = controller(&self.engines[0]);
        self.wire.settle().await;
        let since = self.since.duration_since(SystemTime::UNIX_EPOCH).expect("after 1970").as_micros();
        awake(self.database.execute(&format!("{}; select setval('story.clock', {since})", self.reset_tables))).await;
        self.forget().await;
        for stream in STREAMS {
            self.wire
                .during(self.engines[0].streams.create(&Destination::named(stream)))
                .await
                .expect("Redis is there");
        }
        self.calm();
    }

    /// The controller does what it should, but finishes nothing by itself.
    pub fn calm(&self) {
        let job_lost = When::Always.into();
        self.fake.set(|switches| *switches = Switches { job_lost, judge_updates: false, ..Switches::default() });
    }

    /// The memory of a new process in this place.
    pub fn engine(&self, place: usize) -> Arc<Engine> {
        reborn(&self.engines[place], Uuid::new_v4())
    }

    /// Redis is empty, all at once.
    pub async fn forget(&mut self) {
        let pattern = format!("{}*", prefix(&self.database));
        let keys = awake(redis::cmd("KEYS").arg(pattern).query_async(&mut self.redis)).await;
        let keys: Vec<String> = keys.expect("keys");
        if !keys.is_empty() {
            let gone = awake(redis::cmd("DEL").arg(keys).query_async(&mut self.redis)).await;
            let _: () = gone.expect("they can be deleted");
        }
    }

    /// So much time passes for the tables. Processes in `beating` say all the while that they live. False: a transaction is open, and none
    /// stays open for this long.
    pub async fn pass(&mut self, seconds: u32, beating: &[Uuid]) -> bool {
        let open = "select count(*) from pg_stat_activity
                    where datname = current_database() and pid <> pg_backend_pid() and xact_start is not null
                      and backend_type = 'client backend'";
        if awake(self.database.row(open)).await != "0" {
            return false;
        }
        let beating: Vec<String> = beating.iter().map(|instance| format!("'{instance}'")).collect();
        let later = format!(
            "select setval('story.clock', nextval('story.clock') + {seconds} * 1000000::bigint);
             update instances set heartbeat_at = clock_timestamp()
             where instance_id::text = any(array[{}]::text[])",
            beating.join(",")
        );
        awake(self.database.execute(&later)).await;
        tokio::time::advance(Duration::from_secs(seconds.into())).await;
        self.wire.settle().await;
        true
    }

    /// Ages the pending entries, which follow Redis's own clock. A live process keeps an entry until it is old, so the number of
    /// rounds would otherwise depend on the speed of the machine.
    pub async fn age_pending_entries(&mut self, seconds: u32) {
        for key in STREAMS.map(|stream| self.engines[0].streams.key(&Destination::named(stream))) {
            let mut list = redis::cmd("XPENDING");
            list.arg((&key, "judge-relay", "-", "+", 1_000));
            let pending: StreamPendingCountReply = match awake(list.query_async(&mut self.redis)).await {
                Err(error) if error.code() == Some("NOGROUP") => continue,
                pending => pending.expect("Redis is there"),
            };
            for entry in pending.ids {
                let mut claim = redis::cmd("XCLAIM");
                claim.arg((&key, "judge-relay", entry.consumer, 0, entry.id, "IDLE", seconds * 1_000, "JUSTID"));
                awake(claim.exec_async(&mut self.redis)).await.expect("Redis is there");
            }
        }
    }

    /// A little time passes for the processes: enough for most pauses that they make.
    pub async fn tick(&mut self) {
        tokio::time::advance(TICK).await;
        self.wire.settle().await;
    }

    /// A process has been alive for long enough to take others for dead.
    pub async fn has_lived(&mut self, engine: &Engine) {
        // Not over the process's own connections: a statement of its predecessor may still wait there for a lock.
        awake(instances::heartbeat(&self.database.pool, engine.instance, "test")).await.expect("PostgreSQL is there");
        let since = format!(
            "update instances set started_at = started_at - interval '1 minute' where instance_id = '{}'",
            engine.instance
        );
        awake(self.database.execute(&since)).await;
    }

    /// What is not at its end yet.
    pub async fn unfinished(&self) -> Vec<String> {
        awake(self.database.rows(UNFINISHED)).await
    }

    /// Everything that the oracle of the drills finds.
    pub async fn judged(&self, answered: &[(String, String)], jobs: Vec<Job>) -> Vec<String> {
        let stores = &self.database.stores;
        let evidence = Observations {
            answered: answered.iter().cloned().collect(),
            jobs: Some(jobs),
            running_since: vec![self.since; PROCESSES],
            // Redis's own clock says how long they idle, and no story moves that.
            consumers_go_after: Duration::from_secs(24 * 3600),
            events_may_be_lost: false,
        };
        let prefix = prefix(&self.database);
        let database = oracle::Database::new(&stores.database_url);
        let begun = Instant::now();
        loop {
            match awake(oracle::examine(&database, (&stores.redis_url, &prefix), &evidence, CONNECTIONS_MAX)).await {
                Ok(findings) => return findings.violations,
                // Its patience is for drills; a machine may be busier than that.
                Err(error) => assert!(begun.elapsed() < PATIENCE, "{error:#}"),
            }
        }
    }
}

/// Empties all tables and fills those again that the migrations have filled.
async fn reset_tables(database: &TestDatabase) -> String {
    let filled = "select table_name from information_schema.tables
                  where table_schema = 'public' and table_name in ('lanes', 'controller_state', 'controller_reports')";
    let mut copies = String::from("create schema first");
    for table in database.rows(filled).await {
        copies += &format!("; create table first.{table} as table public.{table}");
    }
    database.execute(&copies).await;
    let emptied = "select 'truncate ' || string_agg(table_name, ', ') from information_schema.tables
                   where table_schema = 'public' and table_type = 'BASE TABLE' and table_name not like '\\_\\_%'";
    let refilled =
        "select format('insert into %I select * from first.%I on conflict do nothing', table_name, table_name)
                    from information_schema.tables where table_schema = 'first' order by table_name desc";
    format!("{};\n{}", made(database, emptied).await, made(database, refilled).await)
}

/// From now on PostgreSQL's clock stands still but for a microsecond at each look, for everybody in this database.
///
/// Its timeouts still follow real time. A short one would end a wait for a lock at a step that depends on the machine's
/// speed, so a transaction can't shorten them.
const CLOCK: &str = "
    create schema story;
    create sequence story.clock;
    create function story.clock_timestamp() returns timestamptz language sql volatile
        as $$ select pg_catalog.to_timestamp(pg_catalog.nextval('story.clock') / 1000000.0) $$;
    create function story.set_config(setting text, value text, is_local boolean) returns text language sql volatile
        as $$ select pg_catalog.set_config(
            setting, case when setting like '%timeout' then current_setting(setting) else value end, is_local) $$;
    do $$ begin
        execute format('alter database %I set search_path = story, pg_catalog, public', current_database());
    end $$;
    set search_path = story, pg_catalog, public";

async fn stop_the_clock(database: &TestDatabase) {
    database.execute(CLOCK).await;
    let defaults = "select format('alter table public.%I alter column %I set default story.clock_timestamp()',
                                  table_name, column_name)
                    from information_schema.columns
                    where table_schema = 'public' and column_default like '%clock_timestamp()%'";
    database.execute(&made(database, defaults).await).await;
}
