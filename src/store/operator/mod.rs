//! Submissions under their row locks, as a person's command sees them. Nothing is changed here.

pub mod audit;

use std::collections::HashMap;

use diesel::sql_types::{Array, Binary, Bool, Integer, Nullable, Text, Uuid as SqlUuid};
use diesel_async::{AsyncPgConnection, RunQueryDsl};
use sha2::{Digest, Sha256};
use uuid::Uuid;

use super::statement::{command, statement};
use super::{StoreError, StoreResult};
use crate::protocol::submission::Standing;
use crate::protocol::{Generation, SubmissionId};

/// A submission under its lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LockedSubmission {
    /// Where it is.
    pub standing: Standing,
    /// The generation of what stands.
    pub verdict_generation: Option<Generation>,
    /// The newest generation that a finish came for although nobody had minted it: PostgreSQL forgot it in a failover.
    pub newest_heard: Option<Generation>,
    /// Is it left out of the counters?
    pub is_excluded: bool,
}

/// What became of a command for one submission.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Answered<T> {
    /// It was done.
    Done(T),
    /// It was left as it is, for this reason.
    Refused(String),
    /// The tenant has no such submission.
    Missing,
}

const LOCK: &str = "select id from submissions where id = any($1) and tenant = $2 order by id for update";

const READ: &str = "
    select s.id, s.state, s.generation, s.last_generation, s.attempts_used, s.rescues_used, s.verdict_generation,
           (select max(r.generation) from results r where r.submission_id = s.id and r.disposition = 'future'), s.excluded_at is not null
    from submissions s where s.id = any($1) and s.tenant = $2";

type Types = (SqlUuid, Text, Integer, Integer, Integer, Integer, Nullable<Integer>, Nullable<Integer>, Bool);
type Row = (Uuid, String, i32, i32, i32, i32, Option<i32>, Option<i32>, bool);

/// Locks the submissions of a tenant in the order of their ids, as everybody does, and reads them with a newer snapshot.
pub(super) async fn lock(
    connection: &mut AsyncPgConnection,
    tenant: &str,
    ids: &[SubmissionId],
) -> StoreResult<HashMap<SubmissionId, LockedSubmission>> {
    let ids: Vec<Uuid> = ids.iter().map(|id| id.0).collect();
    command(LOCK).bind::<Array<SqlUuid>, _>(&ids).bind::<Text, _>(tenant).execute(connection).await?;
    let rows: Vec<Row> =
        statement::<Types>(READ).bind::<Array<SqlUuid>, _>(&ids).bind::<Text, _>(tenant).load(connection).await?;
    rows.into_iter().map(operated).collect()
}

fn operated(row: Row) -> StoreResult<(SubmissionId, LockedSubmission)> {
    let (id, state, generation, last_generation, attempts, rescues, verdict_generation, newest_heard, is_excluded) =
        row;
    let unknown = |_| StoreError::Refused(format!("submission {id} has a state this version does not know"));
    let standing = Standing {
        state: state.parse().map_err(unknown)?,
        generation: Generation(generation),
        last_generation: Generation(last_generation),
        attempts_used: attempts.unsigned_abs(),
        rescues_used: rescues.unsigned_abs(),
    };
    let (verdict_generation, newest_heard) = (verdict_generation.map(Generation), newest_heard.map(Generation));
    Ok((SubmissionId(id), LockedSubmission { standing, verdict_generation, newest_heard, is_excluded }))
}

/// What became of a command that was to be made.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Creation {
    /// It is on record and is carried out from now on.
    New,
    /// The key is known with the same content: this is the command of then.
    Known(Uuid),
    /// The key is known with another content.
    KeyTaken(Uuid),
}

/// SHA-256 of everything that makes it this command and no other. Members of JSON objects are sorted, so that their order is no
/// difference.
pub(super) fn hash_of(content: &serde_json::Value) -> [u8; 32] {
    Sha256::digest(content.to_string()).into()
}

/// The command that has the key. `sql` finds id and hash by tenant and key; it was found to be there by the insert before.
pub(super) async fn find_by_key(
    connection: &mut AsyncPgConnection,
    sql: &'static str,
    tenant: &str,
    key: &str,
    hash: &[u8; 32],
) -> StoreResult<Creation> {
    let (id, known): (Uuid, Vec<u8>) =
        statement::<(SqlUuid, Binary)>(sql).bind::<Text, _>(tenant).bind::<Text, _>(key).get_result(connection).await?;
    Ok(if known == hash { Creation::Known(id) } else { Creation::KeyTaken(id) })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_order_of_members_makes_no_difference_and_their_values_do() {
        assert_eq!(hash_of(&json!({"a": 1, "b": 2})), hash_of(&json!({"b": 2, "a": 1})));
        assert_ne!(hash_of(&json!({"a": 1})), hash_of(&json!({"a": 2})));
    }
}
