//! Submissions under their row locks, as a person's command sees them. Nothing is changed here.

use std::collections::HashMap;

use diesel::sql_types::{Array, Bool, Integer, Nullable, Text, Uuid as SqlUuid};
use diesel_async::{AsyncPgConnection, RunQueryDsl};
use uuid::Uuid;

use super::statement::{command, statement};
use super::{StoreError, StoreResult};
use crate::protocol::submission::Standing;
use crate::protocol::{Generation, SubmissionId};

/// A submission under its lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Operated {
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
) -> StoreResult<HashMap<SubmissionId, Operated>> {
    let ids: Vec<Uuid> = ids.iter().map(|id| id.0).collect();
    command(LOCK).bind::<Array<SqlUuid>, _>(&ids).bind::<Text, _>(tenant).execute(connection).await?;
    let rows: Vec<Row> =
        statement::<Types>(READ).bind::<Array<SqlUuid>, _>(&ids).bind::<Text, _>(tenant).load(connection).await?;
    rows.into_iter().map(operated).collect()
}

fn operated(row: Row) -> StoreResult<(SubmissionId, Operated)> {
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
    Ok((SubmissionId(id), Operated { standing, verdict_generation, newest_heard, is_excluded }))
}
