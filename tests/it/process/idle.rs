//! A process with nothing to do: how often it asks the stores, counted by the stores themselves.

use std::time::Instant;

use judge_relay_lab::stores::{PrivatePostgres, PrivateRedis, StoreOptions};
use redis::aio::MultiplexedConnection;
use tokio_postgres::Client;

use crate::harness::app::TestApp;
use crate::harness::database::{connect, rows, until};
use crate::harness::seed::request_text;
use crate::harness::stores::connect_redis;
use crate::harness::wait::Wait;

/// Heartbeats during which queries are counted: about a minute, so that late counts weigh little.
const BEATS: u64 = 40;
/// Queries of both stores per second. About 25 are usual, and over 60 without idle waits.
const PER_SECOND_MAX: f64 = 27.0;

/// What the stores have been asked since they were started.
async fn questions(postgres: &Client, redis: &mut MultiplexedConnection) -> u64 {
    let asked = "select sum(xact_commit + xact_rollback) from pg_stat_database where datname = current_database()";
    let transactions: u64 = rows(postgres, asked).await[0].parse().unwrap();
    let stats: String = redis::cmd("INFO").arg("stats").query_async(redis).await.unwrap();
    let commands = stats.lines().find_map(|line| line.strip_prefix("total_commands_processed:")).unwrap();
    transactions + commands.trim().parse::<u64>().unwrap()
}

/// Waits for this many heartbeats of the service; returns how often it asked for them itself.
async fn beats(postgres: &Client, count: u64) -> u64 {
    let beat = "select max(heartbeat_at) from instances";
    let (mut last, mut seen, mut asked) = (rows(postgres, beat).await, 0, 1);
    let wait = Wait::new();
    while seen < count {
        wait.pause(format!("{seen} of {count} heartbeats")).await;
        let now = rows(postgres, beat).await;
        asked += 1;
        if now != last {
            (last, seen) = (now, seen + 1);
        }
    }
    asked
}

#[actix::test]
#[ignore = "slow"]
async fn a_process_with_nothing_to_do_asks_the_stores_rarely_and_wakes_for_what_others_write() {
    // Redis counts the commands of all its clients.
    let server = PrivateRedis::start(&StoreOptions::disposable()).unwrap();
    // Other tests' transactions on a shared server would make the service look for changes more often. Autovacuum's
    // transactions would count as queries.
    let database = PrivatePostgres::start(&StoreOptions::disposable().setting("autovacuum", "off")).unwrap();
    let _app = TestApp::builder().database_url(&database.url()).redis_url(&server.url()).serve().await;
    let postgres = &connect(&database.url()).await;
    let mut redis = connect_redis(&server.url()).await.unwrap();
    // The idle waits grow for half a minute, and PostgreSQL may count a query ten seconds late.
    beats(postgres, 28).await;
    let began = Instant::now();
    let before = questions(postgres, &mut redis).await;
    let own = beats(postgres, BEATS).await;
    let asked = questions(postgres, &mut redis).await.saturating_sub(before + own);
    let per_second = asked as f64 / began.elapsed().as_secs_f64();
    println!("{per_second:.1} questions a second");
    assert!(per_second <= PER_SECOND_MAX, "{per_second:.1} questions a second");

    // Nobody wakes it for this.
    let source = request_text(1).replace("int main(){}", "// verdict: ac");
    rows(postgres, &format!("select enqueue($${source}$$, 'user', 'problem', 'key')")).await;
    until(postgres, "select state from submissions", "judged").await;
}
