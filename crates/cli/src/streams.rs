//! `streams` and `instances`: list the Redis streams with their consumers, and the replicas.

use std::process::ExitCode;
use std::time::Duration;

use clap::Args;
use judge_relay_operations::delivery::lanes;
use judge_relay_operations::reports::streams::stream_reports;
use judge_relay_store::delivery::instances::{self, InstanceReport};
use judge_relay_stream::{GroupReport, StreamOptions, StreamReport, Streams};

use super::operation::{self, CommandOutput, Operation, refused, table, time};

/// The options of `streams`.
#[derive(Args)]
#[command(after_help = operation::HELP)]
pub struct StreamArguments {
    #[command(flatten)]
    operation: Operation,
    /// The Redis URL, such as redis://host:6379/0.
    #[arg(long, env = "REDIS_URL", hide_env_values = true)]
    redis_url: String,
    /// The prefix of every Redis key. Use the same value as for the service.
    #[arg(long, env = "JUDGE_RELAY_REDIS_PREFIX", default_value = "{judge-relay}", value_parser = judge_relay_base::environment::clean)]
    redis_prefix: String,
}

/// Only the common options.
#[derive(Args)]
#[command(after_help = operation::HELP)]
pub struct InstanceArguments {
    #[command(flatten)]
    operation: Operation,
}

/// Lists the streams.
pub(super) fn streams(arguments: &StreamArguments) -> ExitCode {
    arguments.operation.operate(async |session| {
        let limit = Duration::from_secs(3);
        let prefix = arguments.redis_prefix.clone();
        let options = StreamOptions { prefix, size: 1, connect_limit: limit, response_limit: limit };
        let lanes = lanes::names(session).await?;
        let url = judge_relay_config::REDIS_URL.complete(&arguments.redis_url).map_err(anyhow::Error::msg);
        let streams = match url.and_then(|url| Streams::new(&url, &options)) {
            Ok(streams) => streams,
            Err(error) => return Ok(refused(error.to_string())),
        };
        streams.look_up_hosts().await;
        match stream_reports(&streams, &lanes).await {
            Ok(reports) => {
                let text = stream_table(&reports);
                Ok(CommandOutput::of(&reports, text, true))
            }
            Err(error) => Ok(refused(error.to_string())),
        }
    })
}

fn seconds(seconds: Option<f64>) -> String {
    seconds.map(|seconds| format!("{seconds:.1} s")).unwrap_or_default()
}

fn stream_table(streams: &[StreamReport]) -> String {
    let own = |stream: &StreamReport| {
        let length = if stream.exists { stream.length.to_string() } else { "missing".to_owned() };
        vec![stream.name.clone(), length, seconds(stream.oldest_seconds)]
    };
    let of_group = |group: &GroupReport| {
        let lag = group.lag.map_or_else(|| "unknown".to_owned(), |lag| lag.to_string());
        let numbers = [group.consumers.len().to_string(), group.pending.to_string(), lag];
        let mut cells = vec![group.name.clone()];
        cells.extend(numbers);
        cells.push(seconds(group.behind_seconds));
        cells
    };
    // One line for each group, and one for a stream that nobody reads.
    let lines = |stream: &StreamReport| -> Vec<Vec<String>> {
        if stream.groups.is_empty() {
            return vec![own(stream)];
        }
        stream.groups.iter().map(|group| own(stream).into_iter().chain(of_group(group)).collect()).collect()
    };
    let head = ["stream", "length", "oldest", "group", "consumers", "pending", "unread", "behind"];
    table(&head, &streams.iter().flat_map(lines).collect::<Vec<_>>())
}

/// Lists the replicas.
pub(super) fn instances(arguments: &InstanceArguments) -> ExitCode {
    arguments.operation.run(async |pool| {
        let rows = instances::list(pool).await?;
        let row = |row: &InstanceReport| {
            let state = if row.is_alive { "up" } else { "down" };
            let mut cells =
                vec![row.instance_id.to_string(), row.hostname.clone(), row.version.clone(), state.to_owned()];
            cells.extend([time(row.started_at), time(row.heartbeat_at), row.sending.to_string()]);
            cells.push(row.troubled_actors.join(", "));
            cells
        };
        let head =
            ["replica", "host", "version", "state", "up since", "last heartbeat", "sending", "actors not running"];
        let text = table(&head, &rows.iter().map(row).collect::<Vec<_>>());
        Ok(CommandOutput::of(&rows, text, true))
    })
}
