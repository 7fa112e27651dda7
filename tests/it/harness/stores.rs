//! One PostgreSQL and one Redis for all tests of this process; a database and a Redis key prefix for each test.
//! Not the schema: the caller of [`Template::made_by`] brings the migrations, which run once.
//!
//! The servers are private ones, which end with the test process however it ends. With `TEST_DATABASE_URL` or
//! `TEST_REDIS_URL` the tests use those servers instead: then the user must be a superuser, and one template per test
//! process stays there unless `TEST_DATABASE_TEMPLATE` names one. `scripts/test` sets all three.

use std::sync::LazyLock;
use std::{env, thread};

use judge_relay_lab::stores::{PrivatePostgres, PrivateRedis, StoreOptions};
use judge_relay_lab::test_stores;
use redis::aio::MultiplexedConnection;
use redis::{AsyncConnectionConfig, RedisResult};
use tokio_postgres::NoTls;
use url::Url;
use uuid::Uuid;

use super::engine::PATIENCE;

/// A server that the environment names, or one of our own.
enum Source<Server> {
    Given(String),
    Private(Server),
}

impl<Server> Source<Server> {
    fn url(&self, of: impl FnOnce(&Server) -> String) -> String {
        match self {
            Self::Given(url) => url.clone(),
            Self::Private(server) => of(server),
        }
    }
}

/// Statics are never dropped: the kernel ends the servers with the process, and the next start removes the directories.
static POSTGRES: LazyLock<Source<PrivatePostgres>> = LazyLock::new(|| match env::var(test_stores::DATABASE_URL) {
    Ok(url) => Source::Given(url),
    Err(_) => Source::Private(
        PrivatePostgres::start(&test_stores::postgres_options())
            .unwrap_or_else(|error| panic!("the tests need a PostgreSQL server: {error}")),
    ),
});

static REDIS: LazyLock<Source<PrivateRedis>> = LazyLock::new(|| match env::var(test_stores::REDIS_URL) {
    Ok(url) => Source::Given(url),
    Err(_) => Source::Private(
        PrivateRedis::start(&StoreOptions::disposable())
            .unwrap_or_else(|error| panic!("the tests need a Redis server: {error}")),
    ),
});

/// A database with the schema, from which each test's database is copied.
#[derive(Debug)]
pub struct Template(Database);

/// The stores of one test. The database is dropped with it.
#[derive(Debug)]
pub struct TestStores {
    /// A database of this test alone, with the schema.
    pub database_url: String,
    /// The Redis server that all tests share.
    pub redis_url: String,
    /// Goes before every Redis key of this test.
    pub redis_prefix: String,
    _database: Database,
}

impl Template {
    /// The template that the environment names. Other processes use it too, so it must never be dropped.
    pub(super) fn given() -> Option<Self> {
        env::var(test_stores::DATABASE_TEMPLATE).ok().map(|name| Self(Database(name)))
    }

    /// `migrate` gets the URL of an empty database, and must have closed its connections when it returns. It runs on a
    /// plain thread, outside every asynchronous runtime, so that it may block and start a runtime of its own.
    pub fn made_by(migrate: impl FnOnce(&str) + Send) -> Self {
        outside_every_runtime(|| {
            let database = Database::create("judge_relay_template", None);
            migrate(&database.url());
            // A connection to the template would make the next copy of it fail.
            administer(|_| format!("ALTER DATABASE {} WITH ALLOW_CONNECTIONS false", database.0)).unwrap();
            Self(database)
        })
    }

    /// A fresh database and prefix, for one test.
    pub fn fresh(&self) -> TestStores {
        let database = outside_every_runtime(|| Database::create("judge_relay_test", Some(&self.0)));
        TestStores {
            database_url: database.url(),
            redis_url: REDIS.url(PrivateRedis::url),
            redis_prefix: format!("{}:", unique("test")),
            _database: database,
        }
    }
}

/// A database by its name, dropped with this. Without that, hundreds of tests would fill the disk with 8 MB each.
#[derive(Debug)]
struct Database(String);

impl Database {
    fn create(kind: &str, template: Option<&Database>) -> Self {
        let name = unique(kind);
        let template = template.map_or("DEFAULT", |template| &template.0);
        let statement = |server_version: &str| {
            // Copying files takes half the time of the default strategy. PostgreSQL 14 knows no other way.
            let strategy = if server_version.starts_with("14") { "" } else { "STRATEGY file_copy" };
            format!("CREATE DATABASE {name} TEMPLATE {template} {strategy}")
        };
        administer(statement).unwrap();
        Self(name)
    }

    fn url(&self) -> String {
        let mut url = Url::parse(&POSTGRES.url(PrivatePostgres::url)).expect("the server's address is a URL");
        url.set_path(&self.0);
        url.into()
    }
}

impl Drop for Database {
    fn drop(&mut self) {
        let dropped = outside_every_runtime(|| administer(|_| format!("DROP DATABASE {} WITH (FORCE)", self.0)));
        // A second panic during a failed test's cleanup would abort all tests and hide the first.
        assert!(dropped.is_ok() || thread::panicking(), "{}: {dropped:?}", self.0);
    }
}

/// A plain connection to Redis. The library's own timeouts, of a second and less, are too short for a busy machine.
pub async fn connect_redis(url: &str) -> RedisResult<MultiplexedConnection> {
    let config =
        AsyncConnectionConfig::new().set_connection_timeout(Some(PATIENCE)).set_response_timeout(Some(PATIENCE));
    redis::Client::open(url)?.get_multiplexed_async_connection_with_config(&config).await
}

/// Runs one statement in the server's own database. `statement` gets the server's version.
fn administer(statement: impl FnOnce(&str) -> String) -> Result<(), tokio_postgres::Error> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime starts");
    runtime.block_on(async {
        let (client, connection) = tokio_postgres::connect(&POSTGRES.url(PrivatePostgres::url), NoTls).await?;
        let statement = statement(connection.parameter("server_version").unwrap_or_default());
        tokio::select! {
            done = client.batch_execute(&statement) => done,
            closed = connection => closed,
        }
    })
}

fn unique(kind: &str) -> String {
    format!("{kind}_{}", Uuid::new_v4().simple())
}

fn outside_every_runtime<T: Send>(work: impl FnOnce() -> T + Send) -> T {
    thread::scope(|scope| scope.spawn(work).join()).unwrap_or_else(|panic| std::panic::resume_unwind(panic))
}

/// The manual's rules for the user `relay`, with the password `secret`.
pub fn documented_acl() -> &'static str {
    include_str!("../../../docs/operating/stores.md").lines().find_map(|line| line.strip_prefix("user ")).unwrap()
}
