//! What all operator commands share: the audit log, their outcome ([`Answered`]), their idempotency keys and the values
//! that they expect ([`Expected`]). `reports::audit_log` lists the entries.
//!
//! Tables: `operator_actions`.
//!
//! Invariants:
//!
//! * An entry commits together with its action, unless that takes several transactions, as an import does.
//! * An idempotency key creates one command. The same key with other content is refused.

mod expected;
mod idempotency;

use diesel::ExpressionMethods;
use diesel_async::{AsyncPgConnection, RunQueryDsl};
use uuid::Uuid;

pub use self::expected::{ChangedMeanwhile, Expected};
pub(crate) use self::idempotency::find_by_key;
pub use self::idempotency::{Creation, hash_of};
use crate::db::sql::sql;
use crate::schema::operator_actions;
use crate::{Pool, StoreResult};

/// The outcome of a command for one object.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Answered<T> {
    /// It was done.
    Done(T),
    /// Nothing was changed, for this reason.
    Refused(String),
    /// The tenant has no such object.
    Missing,
}

/// The outcome of a successful action.
pub const DONE: &str = "done";

/// An operator action to record.
#[derive(Clone, Debug)]
pub struct Action<'a> {
    /// The name of the token, or the user of the command line.
    pub actor: &'a str,
    /// The action, as `<object>.<verb>`.
    pub action: &'static str,
    /// The object of the action.
    pub target: &'a str,
    /// [`DONE`], or why nothing was done.
    pub outcome: &'a str,
    /// Counts and other details.
    pub details: serde_json::Value,
}

/// Adds an entry to the audit log.
pub async fn record(connection: &mut AsyncPgConnection, action: &Action<'_>) -> StoreResult<()> {
    diesel::insert_into(operator_actions::table)
        .values((
            operator_actions::id.eq(Uuid::now_v7()),
            operator_actions::actor.eq(action.actor),
            operator_actions::action.eq(action.action),
            operator_actions::target.eq(action.target),
            operator_actions::outcome.eq(action.outcome),
            operator_actions::details.eq(&action.details),
        ))
        .execute(connection)
        .await?;
    Ok(())
}

/// How many rejections in a row are recorded for one actor per hour. Otherwise, even a viewer could flood the log.
pub const REJECTIONS_MAX: i64 = 100;

/// Adds an entry for an action that was rejected outside of a transaction, up to [`REJECTIONS_MAX`].
pub async fn record_rejection(pool: &Pool, action: &Action<'_>) -> StoreResult<()> {
    let mut connection = pool.get().await?;
    // The array and the order keep the planner on the actor's index.
    let statement = sql!(
        "select count(*) from (
             select at, outcome from operator_actions where actor = any(array[{actor}])
             order by actor desc, id desc limit {limit}
         ) latest
         where outcome <> {done} and at > clock_timestamp() - interval '1 hour'",
        actor = action.actor,
        limit = REJECTIONS_MAX,
        done = DONE
    );
    let rejections: i64 = statement.get_result(&mut connection).await?;
    if rejections < REJECTIONS_MAX {
        record(&mut connection, action).await?;
    }
    Ok(())
}
