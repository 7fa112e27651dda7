//! `events`: manages replays, which send published events again. The running replicas execute them.

use std::process::ExitCode;

use chrono::{DateTime, Utc};
use clap::{ArgGroup, Args, Subcommand};
use judge_relay_operations::archive::events::Found;
use judge_relay_store::event_replays::{IDS_MAX, NewReplay, Replay, Selection};
use judge_relay_store::operator::{Answered, Creation};
use judge_relay_store::{Pool, StoreResult, archive, event_replays as store};
use uuid::Uuid;

use super::operation::{self, CommandOutput, Operation, actor, again, refused, table, time};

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
    /// Send published events again, with their original ids. All later events of the same submissions or aggregates follow, to
    /// preserve the order. Events must match all given conditions; at least one is required.
    Replay(ReplayArguments),
    /// List the newest replays.
    List,
    /// Show a replay and its progress.
    Show {
        /// The replay.
        id: Uuid,
    },
    /// Cancel a replay. Events that are already due are still sent.
    Cancel {
        /// The replay.
        id: Uuid,
    },
}

const CONDITIONS: [&str; 7] = ["ids", "problem", "aggregate_type", "aggregate_id", "from", "to", "from_archive"];

#[derive(Args)]
// Not `#[group]`, which adds every field of the struct to the group.
#[command(group = ArgGroup::new("conditions").required(true).multiple(true).args(CONDITIONS))]
struct ReplayArguments {
    /// These events; may be given several times.
    #[arg(long = "id", value_name = "EVENT")]
    ids: Vec<Uuid>,
    /// Of submissions for this problem.
    #[arg(long)]
    problem: Option<String>,
    /// Own events of this aggregate type; or `submission` for no own events.
    #[arg(long, value_name = "TYPE")]
    aggregate_type: Option<String>,
    /// Own events of this aggregate; needs --aggregate-type.
    #[arg(long, value_name = "ID")]
    aggregate_id: Option<String>,
    /// Take the events from this archive directory or file; all of the tenant's, unless conditions are given.
    #[arg(long, value_name = "PATH")]
    from_archive: Option<String>,
    /// Last published at this time or later: 2030-01-31T12:00:00Z.
    #[arg(long)]
    from: Option<DateTime<Utc>>,
    /// Last published before this time.
    #[arg(long)]
    to: Option<DateTime<Utc>>,
    /// The reason, as free text.
    #[arg(long)]
    reason: Option<String>,
    /// The same key with the same conditions returns the same replay [default: a new key].
    #[arg(long, value_name = "KEY")]
    idempotency_key: Option<String>,
    /// Only count what would be sent.
    #[arg(long)]
    dry_run: bool,
}

/// Runs the subcommand.
pub(super) fn events(arguments: &Arguments) -> ExitCode {
    let tenant = &*arguments.operation.tenant;
    arguments.operation.run(async |pool| match &arguments.verb {
        Verb::Replay(asked) => match replay(pool, tenant, asked).await {
            Ok(output) => Ok(output),
            Err(error) => error.downcast().map_or_else(|error| Ok(refused(format!("{error:#}"))), Err),
        },
        Verb::List => {
            let rows = store::list(pool, tenant, None, 100).await?;
            let text = replay_table(&rows);
            Ok(CommandOutput::of(&rows, text, true))
        }
        Verb::Show { id } => show(pool, tenant, *id).await,
        Verb::Cancel { id } => match store::cancel(pool, tenant, *id, &actor()).await? {
            Answered::Refused(why) => Ok(refused(why)),
            Answered::Done(()) | Answered::Missing => show(pool, tenant, *id).await,
        },
    })
}

async fn replay(pool: &Pool, tenant: &str, asked: &ReplayArguments) -> anyhow::Result<CommandOutput> {
    if asked.ids.len() > IDS_MAX {
        return Ok(refused(format!("at most {IDS_MAX} events can be named one by one")));
    }
    if asked.from.zip(asked.to).is_some_and(|(from, to)| from >= to) {
        return Ok(refused("--to must be later than --from".to_owned()));
    }
    let selection = Selection {
        ids: (!asked.ids.is_empty()).then(|| asked.ids.clone()),
        problem_id: asked.problem.clone(),
        aggregate_type: asked.aggregate_type.clone(),
        aggregate_id: asked.aggregate_id.clone(),
        from: asked.from,
        to: asked.to,
    };
    if selection.lacks_aggregate_type() {
        return Ok(refused("--aggregate-id needs the --aggregate-type of an own event".to_owned()));
    }
    let path = asked.from_archive.as_deref();
    let archived = path.map(|path| Found::search(path.as_ref(), tenant, &selection)).transpose()?;
    if asked.dry_run {
        let counts = match &archived {
            Some(found) => found.preview()?,
            None => store::preview(pool, tenant, &selection).await?,
        };
        let text = format!(
            "{} events are selected; {} events of {} submissions or aggregates would be sent",
            counts.selected, counts.events, counts.submissions
        );
        let mut said = CommandOutput::of(&counts, text, true);
        said.json["dry_run"] = true.into();
        return Ok(said);
    }
    let new = NewReplay {
        id: Uuid::now_v7(),
        tenant: tenant.to_owned(),
        reason: asked.reason.clone(),
        created_by: actor(),
        selection,
        idempotency_key: Some(asked.idempotency_key.clone().unwrap_or_else(|| Uuid::new_v4().to_string())),
    };
    let creation = match path.zip(archived) {
        Some((path, found)) => archive::replay(pool, &new, path, found.batches()).await?,
        None => again(async || store::create(pool, &new).await).await?,
    };
    match creation {
        Creation::New => Ok(show(pool, tenant, new.id).await?),
        Creation::Known(id) => Ok(show(pool, tenant, id).await?),
        Creation::KeyTaken(id) => Ok(refused(format!("replay {id} was made with this key and other conditions"))),
    }
}

async fn show(pool: &Pool, tenant: &str, id: Uuid) -> StoreResult<CommandOutput> {
    let Some(row) = store::read(pool, tenant, id).await? else {
        return Ok(refused(format!("tenant {tenant} has no replay {id}")));
    };
    let text = replay_table(std::slice::from_ref(&row));
    Ok(CommandOutput::of(&row, text, true))
}

fn replay_table(rows: &[Replay]) -> String {
    let row = |row: &Replay| {
        let submissions = if row.is_selected { row.submissions.to_string() } else { format!("{}…", row.submissions) };
        let mut cells = vec![row.id.to_string(), row.state.to_string(), time(row.created_at), submissions];
        cells.extend([row.waiting, row.begun, row.events].map(|number| number.to_string()));
        cells.extend([row.created_by.clone(), row.reason.clone().unwrap_or_default()]);
        cells
    };
    let head = ["replay", "state", "made", "submissions", "waiting", "in flight", "events", "by", "reason"];
    table(&head, &rows.iter().map(row).collect::<Vec<_>>())
}
