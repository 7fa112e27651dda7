//! An imitation of a pipeline on Bull: a queue for jobs and one for results, each a list `wait` and a list `active` in Redis.

use std::time::Duration;

use redis::aio::MultiplexedConnection;
use redis::{AsyncCommands, Direction, RedisResult};

use super::judge::Judge;
use crate::drill::waiting::PATIENCE;

const JOBS: &str = "judge-tx";
const RESULTS: &str = "judge-rx";
const PAUSE: Duration = Duration::from_millis(100);

/// Works on the judge's old submissions until it is dropped.
pub(super) async fn run(redis_url: &str, judge: &Judge<'_>) {
    while let Err(error) = work(redis_url, judge).await {
        log::debug!("the old pipeline reconnects: {error}");
        tokio::time::sleep(PAUSE).await;
    }
}

async fn work(redis_url: &str, judge: &Judge<'_>) -> RedisResult<()> {
    let config =
        redis::AsyncConnectionConfig::new().set_connection_timeout(Some(PATIENCE)).set_response_timeout(Some(PATIENCE));
    let mut redis = redis::Client::open(redis_url)?.get_multiplexed_async_connection_with_config(&config).await?;
    loop {
        // This also queues the jobs that Redis has lost. The drill is not about the old pipeline's own faults.
        for number in judge.open_in_old_pipeline() {
            add(&mut redis, JOBS, number).await?;
        }
        tokio::time::sleep(PAUSE).await;
        while let Some(number) = take(&mut redis, JOBS).await? {
            add(&mut redis, RESULTS, number).await?;
            complete(&mut redis, JOBS, number).await?;
        }
        while let Some(number) = take(&mut redis, RESULTS).await? {
            judge.apply_old_verdict(number);
            complete(&mut redis, RESULTS, number).await?;
        }
    }
}

async fn add(redis: &mut MultiplexedConnection, queue: &str, number: usize) -> RedisResult<()> {
    redis.lpush(format!("bull:{queue}:wait"), number).await
}

async fn take(redis: &mut MultiplexedConnection, queue: &str) -> RedisResult<Option<usize>> {
    redis.lmove(format!("bull:{queue}:wait"), format!("bull:{queue}:active"), Direction::Right, Direction::Left).await
}

async fn complete(redis: &mut MultiplexedConnection, queue: &str, number: usize) -> RedisResult<()> {
    redis.lrem(format!("bull:{queue}:active"), 0, number).await
}
