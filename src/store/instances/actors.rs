//! The `instance_actors` and `actor_orders` tables: how the actors of every process are, and what people order them to do.

use std::collections::BTreeSet;

use chrono::{DateTime, Utc};
use diesel::sql_types::{Array, Bool, Integer, Jsonb, Text, Uuid as SqlUuid};
use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

use crate::store::instances::DEAD_AFTER_SECONDS;
use crate::store::operator::audit::{self, Action, DONE};
use crate::store::reports::decoded;
use crate::store::statement::{command, statement};
use crate::store::{Pool, StoreError, StoreResult};

/// One actor as its process told of it. The words are that process's, which may be of another version.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = ToldActor)]
pub struct ActorSnapshot {
    /// Its name.
    #[schema(example = "OutboxPoller")]
    pub name: String,
    /// `starting`, `running`, `backing_off`, `failing`, `draining` or `stopped`.
    #[schema(example = "running")]
    pub state: String,
    /// What it waits for, in words.
    pub waits_for: String,
    /// What outside keeps it from its work, in words; null: nothing.
    #[serde(default)]
    pub hindrance: Option<String>,
    /// Restarts since its process started, the ordered ones included.
    pub restarts: u64,
    /// Its last failure, if it ever failed.
    pub last_failure: Option<ReportedFailure>,
    /// Its last pass, if it runs a loop and one has ended.
    pub last_pass: Option<ReportedPass>,
    /// Passes in a row that ended in an error.
    pub consecutive_errors: u64,
}

/// How an actor failed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = ToldFailure)]
pub struct ReportedFailure {
    /// `panic`, `stop` or `hang`.
    #[schema(example = "panic")]
    pub kind: String,
    /// What it said.
    pub text: String,
    /// When, by its process's clock.
    pub at: DateTime<Utc>,
}

/// How the last pass of an actor ended.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = ToldPass)]
pub struct ReportedPass {
    /// `progress`, `idle` or `error`.
    #[schema(example = "idle")]
    pub outcome: String,
    /// Why it ended in an error.
    pub error: Option<String>,
    /// When it ended, by its process's clock.
    pub at: DateTime<Utc>,
}

/// The actors of one living process.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = ToldActors)]
pub struct InstanceActors {
    /// The process.
    pub instance_id: Uuid,
    /// Its host; in Kubernetes the pod.
    pub hostname: String,
    /// When it told this; null: it has not yet. It does so every few seconds.
    pub reported_at: Option<DateTime<Utc>>,
    /// May its actors be made to fail on purpose?
    pub drills: bool,
    /// Its actors, in the order in which they were started.
    pub actors: Vec<ActorSnapshot>,
}

/// Writes down how the actors of a process are; false while the process has no row of its own yet.
pub async fn report(pool: &Pool, instance: Uuid, drills: bool, actors: &[ActorSnapshot]) -> StoreResult<bool> {
    let sql = "insert into instance_actors (instance_id, drills, actors)
               select instance_id, $2, $3 from instances where instance_id = $1
               on conflict (instance_id) do update
               set reported_at = clock_timestamp(), drills = excluded.drills, actors = excluded.actors";
    let actors = serde_json::to_value(actors).map_err(|error| StoreError::Refused(error.to_string()))?;
    let told = command(sql)
        .bind::<SqlUuid, _>(instance)
        .bind::<Bool, _>(drills)
        .bind::<Jsonb, _>(&actors)
        .execute(&mut pool.get().await?)
        .await?;
    Ok(told > 0)
}

/// Only processes whose heartbeat is fresh, as in `instances::alive`.
const LIVING: &str = "
    select row_to_json(l)::text from (
        select i.instance_id, i.hostname, a.reported_at, coalesce(a.drills, false) as drills,
               coalesce(a.actors, '[]') as actors
        from instances i left join instance_actors a using (instance_id)
        where i.heartbeat_at > clock_timestamp() - $1 * interval '1 second'
          and i.heartbeat_at < clock_timestamp() + $1 * interval '1 second'
        order by i.hostname, i.instance_id
    ) l";

/// The actors of every living process.
pub async fn list(pool: &Pool) -> StoreResult<Vec<InstanceActors>> {
    let mut connection = pool.get().await?;
    living_in(&mut connection).await
}

async fn living_in(connection: &mut AsyncPgConnection) -> StoreResult<Vec<InstanceActors>> {
    let rows: Vec<String> = statement::<Text>(LIVING).bind::<Integer, _>(DEAD_AFTER_SECONDS).load(connection).await?;
    rows.iter().map(|text| decoded(text)).collect()
}

/// What an actor can be ordered to do.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = Deed)]
pub enum ActorAction {
    /// Begin anew in good order. It counts as no failure.
    Restart,
    /// Panic, on purpose.
    Panic,
    /// Stop itself, on purpose.
    Stop,
    /// Take no further turn, on purpose.
    Hang,
}

impl ActorAction {
    /// Everything that can be ordered.
    pub const ALL: [ActorAction; 4] = [ActorAction::Restart, ActorAction::Panic, ActorAction::Stop, ActorAction::Hang];

    /// The word used in the table.
    pub const fn as_str(self) -> &'static str {
        match self {
            ActorAction::Restart => "restart",
            ActorAction::Panic => "panic",
            ActorAction::Stop => "stop",
            ActorAction::Hang => "hang",
        }
    }
}

/// What somebody wants an actor to do.
#[derive(Clone, Copy, Debug)]
pub struct CommandRequest<'a> {
    /// The actor.
    pub actor: &'a str,
    /// In this process only; none: in every living one.
    pub instance: Option<Uuid>,
    /// What.
    pub action: ActorAction,
    /// Who wants it.
    pub by: &'a str,
}

/// An order to one process.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, ToSchema)]
#[schema(as = Order)]
pub struct IssuedCommand {
    /// Its id.
    pub id: Uuid,
    /// The process.
    pub instance_id: Uuid,
    /// Its host.
    pub hostname: String,
}

/// What became of a wish.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum IssueOutcome {
    /// Each of these processes has its order, and obeys within a second or so.
    Issued(Vec<IssuedCommand>),
    /// No living process has such an actor; these are the names that there are.
    NoSuchActor(Vec<String>),
    /// Nothing was ordered, for this reason.
    Refused(String),
}

/// Orders it from the processes that are meant, and writes down who did, also when it is refused.
pub async fn issue(pool: &Pool, wish: &CommandRequest<'_>) -> StoreResult<IssueOutcome> {
    let mut connection = pool.get().await?;
    connection.transaction(async |connection| order_in(connection, wish).await).await
}

async fn order_in(connection: &mut AsyncPgConnection, wish: &CommandRequest<'_>) -> StoreResult<IssueOutcome> {
    let living = living_in(connection).await?;
    let ordered = match refusal(&living, wish) {
        Some(refusal) => refusal,
        None => IssueOutcome::Issued(give(connection, &living, wish).await?),
    };
    let (outcome, orders) = match &ordered {
        IssueOutcome::Issued(orders) => (DONE, orders.as_slice()),
        IssueOutcome::Refused(why) => (why.as_str(), &[][..]),
        IssueOutcome::NoSuchActor(_) => return Ok(ordered),
    };
    let instances: Vec<Uuid> = orders.iter().map(|order| order.instance_id).collect();
    let details = serde_json::json!({ "count": orders.len(), "how": wish.action, "instances": instances });
    let action = if wish.action == ActorAction::Restart { "actor.restart" } else { "actor.crash" };
    let action = Action { actor: wish.by, action, target: wish.actor, outcome, details };
    audit::record(connection, &action).await?;
    Ok(ordered)
}

fn is_meant(process: &InstanceActors, wish: &CommandRequest<'_>) -> bool {
    wish.instance.is_none_or(|instance| instance == process.instance_id)
}

/// Why nothing is ordered, if so.
fn refusal(living: &[InstanceActors], wish: &CommandRequest<'_>) -> Option<IssueOutcome> {
    let names: BTreeSet<&str> = living.iter().flat_map(|process| &process.actors).map(|actor| &*actor.name).collect();
    if names.is_empty() {
        return Some(IssueOutcome::Refused("no process has told of its actors yet, or none lives".to_owned()));
    }
    if !names.contains(wish.actor) {
        return Some(IssueOutcome::NoSuchActor(names.into_iter().map(str::to_owned).collect()));
    }
    let mut meant = living.iter().filter(|process| is_meant(process, wish)).peekable();
    if meant.peek().is_none() {
        let living: Vec<String> = living.iter().map(|process| process.instance_id.to_string()).collect();
        return Some(IssueOutcome::Refused(format!("no such process lives; these do: {}", living.join(", "))));
    }
    let unwilling: Vec<&str> = meant.filter(|process| !process.drills).map(|process| &*process.hostname).collect();
    (wish.action != ActorAction::Restart && !unwilling.is_empty()).then(|| {
        let hosts = unwilling.join(", ");
        IssueOutcome::Refused(format!(
            "actors fail on purpose only where JUDGE_RELAY_DRILLS=true is set; it is not on {hosts}"
        ))
    })
}

async fn give(
    connection: &mut AsyncPgConnection,
    living: &[InstanceActors],
    wish: &CommandRequest<'_>,
) -> StoreResult<Vec<IssuedCommand>> {
    let meant = living.iter().filter(|process| is_meant(process, wish));
    let order = |process: &InstanceActors| IssuedCommand {
        id: Uuid::now_v7(),
        instance_id: process.instance_id,
        hostname: process.hostname.clone(),
    };
    let orders: Vec<IssuedCommand> = meant.map(order).collect();
    // A process that has left since has no row, and needs no order.
    let sql = "insert into actor_orders (id, instance_id, actor, what, ordered_by)
               select o.id, i.instance_id, $3, $4, $5
               from instances i join unnest($1::uuid[], $2::uuid[]) as o (id, instance_id) on o.instance_id = i.instance_id
               for key share of i";
    let (ids, instances): (Vec<Uuid>, Vec<Uuid>) = orders.iter().map(|order| (order.id, order.instance_id)).unzip();
    command(sql)
        .bind::<Array<SqlUuid>, _>(&ids)
        .bind::<Array<SqlUuid>, _>(&instances)
        .bind::<Text, _>(wish.actor)
        .bind::<Text, _>(wish.action.as_str())
        .bind::<Text, _>(wish.by)
        .execute(connection)
        .await?;
    Ok(orders)
}

/// An order that a process has not obeyed yet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PendingCommand {
    /// Its id.
    pub id: Uuid,
    /// The actor.
    pub actor: String,
    /// What it shall do; none: a word that this version does not know.
    pub action: Option<ActorAction>,
}

/// What this process has been ordered to do and has not done, the oldest first.
pub async fn pending_commands(pool: &Pool, instance: Uuid) -> StoreResult<Vec<PendingCommand>> {
    let sql =
        "select id, actor, what from actor_orders where instance_id = $1 and obeyed_at is null order by ordered_at, id";
    let rows: Vec<(Uuid, String, String)> =
        statement::<(SqlUuid, Text, Text)>(sql).bind::<SqlUuid, _>(instance).load(&mut pool.get().await?).await?;
    let action = |what: &str| ActorAction::ALL.into_iter().find(|action| action.as_str() == what);
    Ok(rows.into_iter().map(|(id, actor, what)| PendingCommand { id, actor, action: action(&what) }).collect())
}

/// Writes down that these orders were obeyed.
pub async fn acknowledge(pool: &Pool, orders: &[Uuid]) -> StoreResult<()> {
    command("update actor_orders set obeyed_at = clock_timestamp() where id = any($1) and obeyed_at is null")
        .bind::<Array<SqlUuid>, _>(orders)
        .execute(&mut pool.get().await?)
        .await?;
    Ok(())
}

/// Those of these orders that nobody has obeyed yet. The order to a process that has ended is gone with it.
pub async fn unacknowledged(pool: &Pool, orders: &[Uuid]) -> StoreResult<Vec<Uuid>> {
    let sql = "select id from actor_orders where id = any($1) and obeyed_at is null";
    Ok(statement::<SqlUuid>(sql).bind::<Array<SqlUuid>, _>(orders).load(&mut pool.get().await?).await?)
}
