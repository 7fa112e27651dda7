//! Submits a problem's own solutions as shadows: they are judged as usual, but are in no list, counter or event.

use std::collections::HashMap;

use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl};
use judge_relay_judging::problem::Definition;
use judge_relay_judging::problem::stored::StoredRequest;
use judge_relay_protocol::SubmissionId;
use serde_json::Value;
use uuid::Uuid;

use super::Version;
use super::upload::{self, NewVersion};
use crate::db::hidden_tenant::HiddenTenant;
use crate::db::sql::{row, sql, sql_file};
use crate::delivery::controller::{self, faults};
use crate::delivery::submissions::TRIAL_USER;
use crate::{Pool, StoreError, StoreResult};

pub struct NewTrial {
    pub id: SubmissionId,
    pub lane: String,
    pub request: StoredRequest,
}

row! {
    /// The version of a problem that an open trial verifies.
    pub struct OpenTrial {
        pub id: Uuid,
        pub tenant: String,
        pub problem_id: String,
        pub version: i32,
    }
}

/// Whether further trials may be submitted to a lane. All verifications share the judge's slots but one.
/// The few short jobs that only try a problem's own programs don't wait for solutions, which can take minutes.
pub enum Room {
    Free(usize),
    TakenBy(Vec<OpenTrial>),
    LanePaused,
}

impl Room {
    pub async fn read(pool: &Pool, lane: &str, is_checker_only: bool) -> StoreResult<Room> {
        Room::read_in(&mut *pool.get().await?, lane, is_checker_only).await
    }

    /// No other transaction can take the room until this one ends.
    pub(super) async fn lock(
        connection: &mut AsyncPgConnection,
        lane: &str,
        is_checker_only: bool,
    ) -> StoreResult<Room> {
        sql!("select pg_advisory_xact_lock(hashtextextended('judge-relay trials', 0))").execute(connection).await?;
        Room::read_in(connection, lane, is_checker_only).await
    }

    async fn read_in(connection: &mut AsyncPgConnection, lane: &str, is_checker_only: bool) -> StoreResult<Room> {
        let statement = sql!("select exists (select from lanes where name = {lane} and paused)", lane);
        let is_paused: bool = statement.get_result(connection).await?;
        if is_paused {
            return Ok(Room::LanePaused);
        }
        let slots = controller::report_in(connection).await?.unwrap_or_default().slots_for_verifications();
        let mut open: Vec<OpenTrial> = sql_file!("open_trials.sql", is_checker_only).load(connection).await?;
        // A trial that waits for a repair takes no slot, and must not stop the verification of other problems.
        let ids: Vec<Uuid> = open.iter().map(|trial| trial.id).collect();
        let current = faults::read(connection).await?;
        let affected = faults::of_submissions(connection, &current, &ids).await?;
        open.retain(|trial| !affected.contains_key(&trial.id));
        Ok(if open.len() < slots { Room::Free(slots - open.len()) } else { Room::TakenBy(open) })
    }

    pub fn free_slots(&self) -> usize {
        match self {
            Room::Free(slots) => *slots,
            Room::TakenBy(_) | Room::LanePaused => 0,
        }
    }
}

pub(super) async fn submit(connection: &mut AsyncPgConnection, version: &Version, trial: &NewTrial) -> StoreResult<()> {
    let lane = &trial.lane;
    let statement = sql_file!(
        "submit_trial.sql",
        shadow_id = trial.id.0,
        intent_id = Uuid::now_v7(),
        tenant = HiddenTenant::Shadows.of(&version.tenant),
        user_id = TRIAL_USER,
        problem_id = &version.problem_id,
        lane,
        request = trial.request.text()
    );
    let added: Vec<Uuid> = statement.load(connection).await?;
    if added.is_empty() { Err(StoreError::refused(format!("lane {lane} was deleted just now"))) } else { Ok(()) }
}

row! {
    /// How one of the problem's own programs has failed in a trial.
    pub struct ProgramFailure {
        pub trial: Uuid,
        /// What the judge has said, and what the program has written.
        pub message: String,
        /// The judger's `CheckerFailure`. heng-controller doesn't send one.
        pub details: Option<Value>,
    }
}

/// One failure for each of those of the trials in which a program of the problem has failed.
pub async fn checker_failures(pool: &Pool, trials: &[Uuid]) -> StoreResult<HashMap<Uuid, ProgramFailure>> {
    let rows: Vec<ProgramFailure> = sql_file!("checker_failures.sql", trials).load(&mut pool.get().await?).await?;
    Ok(rows.into_iter().map(|row| (row.trial, row)).collect())
}

/// Stores a candidate, or a version with other rules for trials, and returns its id. Its tenant is hidden, and is not that of the
/// shadows either, so no submission takes it as its problem's current version.
pub async fn add_variant(pool: &Pool, of: &Version, definition: &Definition, by: &str) -> StoreResult<Uuid> {
    let tenant = &HiddenTenant::Variants.of(&of.tenant);
    let Version { problem_id, details, .. } = of;
    let new = NewVersion { tenant, problem_id, definition, details, based_on: None, tried_as: None, by };
    let mut connection = pool.get().await?;
    connection
        .transaction(async |connection| {
            upload::lock(connection, tenant).await?;
            let last = super::numbered(connection, tenant, new.problem_id, None).await?;
            let variant = upload::insert(connection, new, last.map_or(1, |last| last.number + 1)).await?;
            upload::link_files(connection, &variant, &of.tenant).await?;
            Ok(variant.id)
        })
        .await
}
