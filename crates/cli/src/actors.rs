//! `actors`: lists the actors of every running process, restarts them, or injects a failure.

use std::process::ExitCode;
use std::time::{Duration, Instant};

use clap::{Args, Subcommand};
use judge_relay_base::visible;
use judge_relay_operations::Outcome;
use judge_relay_operations::operator::actor_jobs::ActorJob;
use judge_relay_operations::operator::actors::{self, CrashActor, InjectedFailure, IssuedCommands, RestartActor};
use judge_relay_store::Pool;
use judge_relay_store::delivery::instances::actors::{self as store, ActorSnapshot, InstanceActors, IssuedCommand};
use serde::Serialize;
use uuid::Uuid;

use super::operation::{self, CommandOutput, Operation, table, time};
use super::waiting;

/// How long to wait for acknowledgements. A healthy process acknowledges within a second.
const PATIENCE: Duration = Duration::from_secs(10);

/// The arguments of the command.
#[derive(Args)]
#[command(after_help = operation::HELP)]
pub struct Arguments {
    #[command(flatten)]
    operation: Operation,
    #[command(subcommand)]
    verb: Verb,
}

#[derive(Subcommand)]
enum Verb {
    /// List the actors in every running process.
    ///
    /// The list shows each actor's job, its state, what it's waiting for, its restart count and its last failure.
    List,
    /// Restart an actor gracefully.
    ///
    /// The actor keeps the messages in its mailbox, and the restart doesn't count as a failure.
    Restart {
        /// The actor's name.
        name: String,
        /// Act only on the process with this ID or host name. In Kubernetes, the host name is the pod's name [default:
        /// all running processes].
        #[arg(long, value_name = "NAME_OR_ID")]
        instance: Option<String>,
    },
    /// Make an actor fail on purpose.
    ///
    /// This works only in processes that have JUDGE_RELAY_DRILLS=true, and it counts as a real failure.
    Crash {
        /// The actor's name.
        name: String,
        /// How the actor should fail.
        #[arg(long, value_enum)]
        how: InjectedFailure,
        /// Act on all running processes without printing a warning or, in a terminal, asking for confirmation.
        #[arg(long, conflicts_with = "instance")]
        all: bool,
        /// Act only on the process with this ID or host name. In Kubernetes, the host name is the pod's name [default:
        /// all running processes].
        #[arg(long, value_name = "NAME_OR_ID")]
        instance: Option<String>,
    },
}

/// Runs the subcommand.
pub(super) fn actors(arguments: &Arguments) -> ExitCode {
    arguments.operation.operate(async |session| {
        let issued = match arguments.verb {
            Verb::List => {
                let processes = store::list(session.pool).await?;
                return Ok(CommandOutput::of(&processes, job_table() + "\n\n" + &actor_table(&processes), true));
            }
            Verb::Restart { ref name, ref instance } => {
                actors::restart(session, name, RestartActor { instance: instance.clone() }.into()).await?
            }
            Verb::Crash { ref name, how, all, ref instance } => {
                if instance.is_none() && !all && !may_crash_everywhere(name, &store::list(session.pool).await?) {
                    return Ok(operation::refused("no actor was crashed".to_owned()));
                }
                actors::crash(session, name, CrashActor { how, instance: instance.clone() }.into()).await?
            }
        };
        acknowledgements(session.pool, issued).await
    })
}

/// Warns, and asks if a person is there. It is silent where the command will be refused anyway.
fn may_crash_everywhere(actor: &str, processes: &[InstanceActors]) -> bool {
    let is_known = processes.iter().flat_map(|process| &process.actors).any(|known| known.name == actor);
    if !is_known || processes.iter().any(|process| !process.drills) {
        return true;
    }
    let hosts: Vec<&str> = processes.iter().map(|process| &*process.hostname).collect();
    err!(
        "judge-relay: warning: this crashes {actor} in every replica ({}). Six failures of an essential actor within a minute end \
         its process, so all replicas could end at once. Choose one with --instance, or confirm with --all.",
        visible::line(&hosts.join(", "))
    );
    super::confirmation::ask_in_terminal("").unwrap_or(true)
}

/// The outcome of a command in one process.
#[derive(Serialize)]
struct Line {
    instance_id: Uuid,
    hostname: String,
    obeyed: bool,
}

async fn acknowledgements(pool: &Pool, issued: IssuedCommands) -> Outcome<CommandOutput> {
    let IssuedCommands { what: action, orders, .. } = issued;
    let ids: Vec<Uuid> = orders.iter().map(|order| order.id).collect();
    let began = Instant::now();
    let poll = async || {
        let open = store::unacknowledged(pool, &ids).await?;
        Ok((open.is_empty() || began.elapsed() >= PATIENCE).then_some(open))
    };
    let open = waiting::until(poll).await?;
    let line = |order: IssuedCommand| Line {
        instance_id: order.instance_id,
        hostname: order.hostname,
        obeyed: !open.contains(&order.id),
    };
    let lines: Vec<Line> = orders.into_iter().map(line).collect();
    let row = |line: &Line| {
        let state = if line.obeyed { "acknowledged" } else { "not acknowledged yet" };
        vec![line.instance_id.to_string(), line.hostname.clone(), state.to_owned()]
    };
    let text = table(&["process", "host", action.as_str()], &lines.iter().map(row).collect::<Vec<_>>());
    Ok(CommandOutput::of(&lines, text, open.is_empty()))
}

fn job_table() -> String {
    let rows: Vec<_> = ActorJob::ALL.iter().map(|job| vec![job.actor(), job.english().to_owned()]).collect();
    table(&["actor", "job"], &rows)
}

fn actor_table(processes: &[InstanceActors]) -> String {
    let row = |process: &InstanceActors, actor: &ActorSnapshot| {
        let error = actor.last_pass.as_ref().and_then(|pass| pass.error.as_deref());
        let failure = actor.last_failure.as_ref();
        let failure = failure.map(|failure| format!("{} at {}: {}", failure.kind, time(failure.at), failure.text));
        let mut cells = vec![process.hostname.clone(), actor.name.clone(), actor.state.to_string()];
        let waits_for = actor.blocked_by.as_ref().unwrap_or(&actor.waits_for);
        cells.extend([actor.restarts.to_string(), waits_for.clone()]);
        cells.push(error.map(|error| format!("passes fail: {error}")).or(failure).unwrap_or_default());
        cells
    };
    let mut rows = Vec::new();
    for process in processes {
        let mut actors: Vec<&ActorSnapshot> = process.actors.iter().collect();
        actors.sort_by_key(|actor| ActorJob::of(&actor.name).map_or(usize::MAX, |job| job as usize));
        rows.extend(actors.into_iter().map(|actor| row(process, actor)));
    }
    table(&["host", "actor", "state", "restarts", "waits for", "last failure"], &rows)
}
