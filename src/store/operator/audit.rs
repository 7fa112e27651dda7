//! `operator_actions` as people look through it: who did what by hand, the newest first.

use chrono::{DateTime, Utc};
use diesel::sql_types::{BigInt, Jsonb, Nullable, Text, Timestamptz, Uuid as SqlUuid};
use diesel_async::{AsyncPgConnection, RunQueryDsl};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

use crate::store::reports::decoded;
use crate::store::statement::{command, statement};
use crate::store::{Pool, StoreResult};

/// The outcome of what was done.
pub const DONE: &str = "done";

/// An action of a person.
#[derive(Clone, Debug)]
pub struct Action<'a> {
    /// Who: a token's name, or whoever sits at the command line.
    pub actor: &'a str,
    /// What: `<thing>.<verb>`.
    pub action: &'static str,
    /// To what.
    pub target: &'a str,
    /// [`DONE`], or why nothing was done.
    pub outcome: &'a str,
    /// How many, and everything else.
    pub details: serde_json::Value,
}

/// Writes it down.
pub async fn record(connection: &mut AsyncPgConnection, action: &Action<'_>) -> StoreResult<()> {
    let sql =
        "insert into operator_actions (id, actor, action, target, outcome, details) values ($1, $2, $3, $4, $5, $6)";
    command(sql)
        .bind::<SqlUuid, _>(Uuid::now_v7())
        .bind::<Text, _>(action.actor)
        .bind::<Text, _>(action.action)
        .bind::<Text, _>(action.target)
        .bind::<Text, _>(action.outcome)
        .bind::<Jsonb, _>(&action.details)
        .execute(connection)
        .await?;
    Ok(())
}

/// Something that a person did, or was refused.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RecordedAction {
    /// Its id.
    pub id: Uuid,
    /// When.
    pub at: DateTime<Utc>,
    /// Who: a token's name, or whoever sat at the command line.
    pub actor: String,
    /// What: `<thing>.<verb>`.
    #[schema(example = "lane.pause")]
    pub action: String,
    /// To what.
    pub target: String,
    /// `done`, or why nothing was done.
    pub outcome: String,
    /// Whose; null: what all tenants share.
    pub tenant: Option<String>,
    /// How many, and everything else.
    #[schema(value_type = Object)]
    pub details: serde_json::Value,
}

/// Which actions are listed. All that is given must hold.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Filter {
    /// By this token or person.
    pub actor: Option<String>,
    /// Of this kind: `lane.pause`, or `lane` for all that is done to lanes.
    pub action: Option<String>,
    /// To this.
    pub target: Option<String>,
    /// At this time or later.
    pub from: Option<DateTime<Utc>>,
    /// Before this time.
    pub to: Option<DateTime<Utc>>,
    /// Only those older than this one.
    pub before: Option<Uuid>,
}

/// One page through the index that `$driver` names; `$whose` chooses the tenant.
macro_rules! page_sql {
    ($whose:literal, $driver:literal) => {
        concat!(
            "(select id, at, actor, action, target, outcome, tenant, details from operator_actions
              where ",
            $whose,
            " and id < $2 and ",
            $driver,
            "   and ($3::text is null or target = $3) and ($4::text is null or actor = $4)
                and ($5::text is null or action = $5 or starts_with(action, $5 || '.'))
                and ($6::timestamptz is null or at >= $6) and ($7::timestamptz is null or at < $7)
              order by id desc limit $8)"
        )
    };
}

/// A tenant's actions and those that concern all: two walks of one index, so that another tenant's are never read.
macro_rules! list_sql {
    ($driver:literal) => {
        concat!(
            "select row_to_json(a)::text from (",
            page_sql!("tenant = $1", $driver),
            " union all ",
            page_sql!("tenant is null", $driver),
            ") a order by a.id desc limit $8"
        )
    };
}

/// What was done to one thing.
pub const BY_TARGET: &str = list_sql!("target = $3");
/// What one person did.
pub const BY_ACTOR: &str = list_sql!("actor = $4");
/// What was done to one kind of thing.
pub const BY_THING: &str = list_sql!("split_part(action, '.', 1) = split_part($5, '.', 1)");
/// Everything.
pub const ALL: &str = list_sql!("true");

/// Up to `limit` actions of a tenant and of what all tenants share, the newest first.
pub async fn list(pool: &Pool, tenant: &str, filter: &Filter, limit: i64) -> StoreResult<Vec<RecordedAction>> {
    let sql = if filter.target.is_some() {
        BY_TARGET
    } else if filter.actor.is_some() {
        BY_ACTOR
    } else if filter.action.is_some() {
        BY_THING
    } else {
        ALL
    };
    let rows: Vec<String> = statement::<Text>(sql)
        .bind::<Text, _>(tenant)
        .bind::<SqlUuid, _>(filter.before.unwrap_or(Uuid::max()))
        .bind::<Nullable<Text>, _>(filter.target.as_deref())
        .bind::<Nullable<Text>, _>(filter.actor.as_deref())
        .bind::<Nullable<Text>, _>(filter.action.as_deref())
        .bind::<Nullable<Timestamptz>, _>(filter.from)
        .bind::<Nullable<Timestamptz>, _>(filter.to)
        .bind::<BigInt, _>(limit)
        .load(&mut pool.get().await?)
        .await?;
    rows.iter().map(|text| decoded(text)).collect()
}
