//! Which submissions people mean: conditions that must all hold, the same for lists, counts, previews and everything that is done to many.
//!
//! No answer costs a walk over millions of rows. What is open is found through the tables that hold it (`open_ids`), because the state has
//! no index of its own; every other walk follows the narrowest index there is, and ends after [`SCANNED_MAX`] rows.

mod hints;
mod pages;
mod preview;
pub mod queued;
mod search;

use chrono::{DateTime, TimeDelta, Utc};
use diesel::sql_types::{Array, Integer, Nullable, Text, Timestamptz, Uuid as SqlUuid};
use diesel_async::{AsyncPgConnection, RunQueryDsl};
use serde::{Deserialize, Serialize};
use uuid::Uuid;

pub use pages::{Page, page};
pub use preview::{COUNTED_MAX, Count, Group, Preview, count, preview};
pub use search::{Found, look_up};

use super::StoreResult;
use super::statement::statement;
use crate::protocol::submission::State;

/// So many rows are looked at for one answer, whatever the conditions are.
pub const SCANNED_MAX: i64 = 50_000;

/// The word for every state of a submission that is not over.
const OPEN: &str = "open";

/// The word for submissions that an operator has excluded, whatever their state.
pub const EXCLUDED: &str = "excluded";

/// The words that a selection takes for a state.
pub fn states() -> Vec<&'static str> {
    State::ALL.map(State::as_str).into_iter().chain([OPEN, EXCLUDED]).collect()
}

/// Conditions on submissions of one tenant. None at all is everything: whoever changes what is selected refuses that.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Selection {
    /// These, and no others.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ids: Option<Vec<Uuid>>,
    /// For this problem.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub problem_id: Option<String>,
    /// Of this user.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub user_id: Option<String>,
    /// In this contest.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub contest_id: Option<String>,
    /// In this course.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub course_id: Option<String>,
    /// With this id of the caller's.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub external_id: Option<String>,
    /// In this lane.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lane: Option<String>,
    /// With this standing verdict.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub verdict: Option<String>,
    /// In this state, [`OPEN`] or [`EXCLUDED`]. A batch of rejudges that does not name it leaves out what is cancelled.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub state: Option<String>,
    /// Pending or judging, and unchanged for longer than so many seconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stuck_seconds: Option<i32>,
    /// Submitted at this time or later.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub from: Option<DateTime<Utc>>,
    /// Submitted before this time.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub to: Option<DateTime<Utc>>,
}

impl Selection {
    /// Does it name no condition?
    pub fn is_everything(&self) -> bool {
        *self == Selection::default()
    }

    /// Does a command apply to a match in this state? It leaves out cancelled submissions unless it names them.
    pub fn commands(&self, state: &str) -> bool {
        state != "cancelled" || self.state.as_deref() == Some("cancelled")
    }

    pub(super) fn to_json(&self) -> serde_json::Value {
        // Texts and times only: this cannot fail.
        serde_json::to_value(self).unwrap_or_default()
    }

    /// Picks the text whose leading condition has an index: a plan that is cached cannot know which parameters are null.
    fn narrowest(&self, texts: [&'static str; 6]) -> &'static str {
        let [ids, external_id, user, problem, contest, tenant] = texts;
        match self {
            Selection { ids: Some(_), .. } => ids,
            Selection { external_id: Some(_), .. } => external_id,
            Selection { user_id: Some(_), .. } => user,
            Selection { problem_id: Some(_), .. } => problem,
            Selection { contest_id: Some(_), .. } => contest,
            _ => tenant,
        }
    }

    /// Does it ask only for what is not over?
    fn is_open_only(&self) -> bool {
        self.stuck_seconds.is_some() || matches!(self.state.as_deref(), Some("pending" | "judging" | "parked" | OPEN))
    }

    /// The ids between which its times lie. Ids sort by the clock of the process that took the submission, which may be hours off, so
    /// there is a day on both sides; the times themselves are compared exactly.
    fn id_range(&self) -> (Uuid, Uuid) {
        let id = |at: DateTime<Utc>| {
            let milliseconds = u128::try_from(at.timestamp_millis()).unwrap_or(0) & ((1 << 48) - 1);
            Uuid::from_u128(milliseconds << 80)
        };
        let (from, to) =
            (self.from.map(|at| id(at - TimeDelta::days(1))), self.to.map(|at| id(at + TimeDelta::days(1))));
        (from.unwrap_or(Uuid::nil()), to.unwrap_or(Uuid::max()))
    }
}

/// A statement over submissions, once for each index that may lead. The conditions are `$1` to `$15`; `$before` is followed by the
/// submissions `s` that the leading condition finds, `$after` by whatever the statement wants of those for which all conditions hold.
macro_rules! for_each_index {
    ($before:expr, $walk:expr, $after:expr) => {
        [
            for_each_index!(@one $before, "id = any($2)", $walk, $after),
            for_each_index!(@one $before, "external_id = $11", $walk, $after),
            for_each_index!(@one $before, "user_id = $3", $walk, $after),
            for_each_index!(@one $before, "problem_id = $4", $walk, $after),
            for_each_index!(@one $before, "contest_id = $5", $walk, $after),
            for_each_index!(@one $before, "true", $walk, $after),
        ]
    };
    (@one $before:expr, $leading:literal, $walk:expr, $after:expr) => {
        concat!(
            $before,
            " from (select * from submissions where tenant = $1 and ", $leading, " and id > $14 and id < $15 ", $walk, ") s
              where ($2::uuid[] is null or s.id = any($2)) and ($3::text is null or s.user_id = $3)
              and ($4::text is null or s.problem_id = $4) and ($5::text is null or s.contest_id = $5)
              and ($6::text is null or s.course_id = $6) and ($7::text is null or s.verdict = $7)
              and ($8::text is null or s.state = $8 or $8 = 'open' and s.state in ('pending', 'judging', 'parked')
                   or $8 = 'excluded' and s.excluded_at is not null)
              and ($9::timestamptz is null or s.created_at >= $9) and ($10::timestamptz is null or s.created_at < $10)
              and ($11::text is null or s.external_id = $11) and ($12::text is null or s.lane = $12)
              and ($13::int is null or s.state in ('pending', 'judging')
                                       and s.updated_at < clock_timestamp() - $13 * interval '1 second') ",
            $after
        )
    };
}
use for_each_index;

/// Binds the conditions, and the ids between which all is to lie; a macro, because every bind is another type.
macro_rules! bound {
    ($statement:expr, $tenant:expr, $selection:expr, $range:expr) => {
        $statement
            .bind::<Text, _>($tenant)
            .bind::<Nullable<Array<SqlUuid>>, _>($selection.ids.as_deref())
            .bind::<Nullable<Text>, _>($selection.user_id.as_deref())
            .bind::<Nullable<Text>, _>($selection.problem_id.as_deref())
            .bind::<Nullable<Text>, _>($selection.contest_id.as_deref())
            .bind::<Nullable<Text>, _>($selection.course_id.as_deref())
            .bind::<Nullable<Text>, _>($selection.verdict.as_deref())
            .bind::<Nullable<Text>, _>($selection.state.as_deref())
            .bind::<Nullable<Timestamptz>, _>($selection.from)
            .bind::<Nullable<Timestamptz>, _>($selection.to)
            .bind::<Nullable<Text>, _>($selection.external_id.as_deref())
            .bind::<Nullable<Text>, _>($selection.lane.as_deref())
            .bind::<Nullable<Integer>, _>($selection.stuck_seconds)
            .bind::<SqlUuid, _>($range.0)
            .bind::<SqlUuid, _>($range.1)
    };
}
use bound;

/// Only what was there when the batch was made, from its cursor on, in the order of the ids.
const FREEZE: [&str; 6] = for_each_index!(
    "with found as (select s.id, s.verdict",
    "",
    "   and (s.state <> 'cancelled' or $8 = 'cancelled')
        and s.id > coalesce((select selected_until from rejudge_batches where id = $16), '00000000-0000-0000-0000-000000000000')
        and s.created_at <= (select created_at from rejudge_batches where id = $16)
        and not exists (select 1 from rejudge_items i where i.batch_id = $16 and i.submission_id = s.id offset 0)
        order by s.id limit $17
     ), added as (
         insert into rejudge_items (batch_id, submission_id, verdict_before) select $16, id, verdict from found
         on conflict do nothing
     )
     select id from found"
);

/// Makes items of the next submissions behind the batch's cursor and returns their ids; fewer than `limit`: there are no more.
pub(super) async fn freeze(
    connection: &mut AsyncPgConnection,
    batch: Uuid,
    tenant: &str,
    selection: &Selection,
    limit: i32,
) -> StoreResult<Vec<Uuid>> {
    let sql = selection.narrowest(FREEZE);
    let mut found: Vec<Uuid> = bound!(statement::<SqlUuid>(sql), tenant, selection, selection.id_range())
        .bind::<SqlUuid, _>(batch)
        .bind::<Integer, _>(limit)
        .load(connection)
        .await?;
    found.sort_unstable();
    Ok(found)
}
