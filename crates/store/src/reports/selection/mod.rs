//! Filters on submissions, shared by lists, counts, previews and bulk commands.
//!
//! No request scans millions of rows. The state has no index, so open submissions are found through the tables that
//! refer to them (`open_ids.sql`). Every other scan uses the most selective index and ends after [`SCANNED_MAX`] rows.
//!
//! To add a filter, add a field to [`Selection`], and the compiler will point out the code that needs to handle it.
//! List the field in `Selection::FIELDS` too, and put its SQL condition in `matching.sql`. If the command-line option
//! has a different name from the field, list it in `crates/cli/src/refusal.rs`. The compiler won't remind you of these
//! steps:
//!
//! * To offer the filter in the search form, list it in `crates/dashboard/src/pages/submissions/filters.rs`.
//! * If it reads another table, list it in `Selection::has_lookups`. If it depends on the state or the verdict, clear
//!   it in `crates/store/src/operator/rejudge_batches/arrivals.rs`.
//! * Add it to `filtered_addresses` in `tests/it/db/growth`, which tries it on a large history.

mod export;
mod matching;
pub mod narrowing;
mod pages;
mod preview;
pub mod queued;
mod search;
pub(crate) mod windows;

use chrono::{DateTime, TimeDelta, Utc};
use diesel_async::{AsyncPgConnection, RunQueryDsl};
pub use export::ExportedRow;
use judge_relay_protocol::submission::State;
pub use matching::is_kept;
pub(crate) use pages::page_names;
pub use pages::{ListedRow, Page, StateRow, page, page_of};
pub use preview::{Accepted, COUNTED_MAX, Count, Group, Preview, count, preview, preview_of, rows_of};
pub use search::{Found, ids_beginning_with, look_up, short_id, typed_id};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use utoipa::openapi::{ObjectBuilder, OneOfBuilder, Ref, Type};
use uuid::Uuid;

use self::matching::Scan;
use crate::db::sql::{Sql, sql_file};
use crate::{Pool, StoreResult};

/// The maximum number of rows that one request scans.
pub const SCANNED_MAX: i64 = 50_000;
/// The same if each row needs lookups in other tables.
const SCANNED_WITH_LOOKUPS_MAX: i64 = 20_000;

/// The maximum number of ids in a selection.
pub const IDS_MAX: usize = 5_000;

/// The state filter that matches all unfinished submissions.
const OPEN: &str = "open";

/// The state filter that matches excluded submissions, whatever their state.
pub const EXCLUDED: &str = "excluded";

/// The valid values of the state filter.
pub fn states() -> Vec<&'static str> {
    State::ALL.map(State::as_str).into_iter().chain([OPEN, EXCLUDED]).collect()
}

/// A filter on the submissions of one tenant. All given conditions must match. Commands that change submissions reject
/// an empty filter.
///
/// serde gives the form that a rejudge batch stores. The schema, with the comments of the fields, describes a request's
/// body. That differs only in having the contest and the course in `scope`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = SelectionBody, description = "A filter on submissions.")]
pub struct Selection {
    /// Only these submissions, even if they're canceled. You can list up to 5,000.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(max_items = 5_000)]
    pub ids: Option<Vec<Uuid>>,
    /// Only submissions for this problem.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub problem_id: Option<String>,
    /// Only submissions from this user.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub user_id: Option<String>,
    /// Only submissions in this contest.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(rename = "scope", schema_with = scope_schema)]
    pub contest_id: Option<String>,
    /// Only submissions in this course.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(ignore)]
    pub course_id: Option<String>,
    /// Only submissions with this external ID.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub external_id: Option<String>,
    /// Only submissions in this lane.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lane: Option<String>,
    /// Only submissions with this current verdict.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub verdict: Option<String>,
    /// Only submissions in this state. You can also use `open` (pending, judging or parked) or `excluded`. By default,
    /// every state that the command applies to is included.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub state: Option<String>,
    /// Only pending or judging submissions that haven't changed for more than this many seconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 0)]
    pub stuck_seconds: Option<i32>,
    /// Only submissions made at or after this time.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub from: Option<DateTime<Utc>>,
    /// Only submissions made before this time.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub to: Option<DateTime<Utc>>,
    /// Only submissions in this language. You can use any of its names.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub language: Option<String>,
    /// If true, only submissions that were judged or queued with an outdated version of an uploaded problem, except for
    /// verdicts that an operator kept when applying a comparison with the current version. If false, only those that
    /// use the current version.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub outdated: Option<bool>,
    /// An ID to look for. It can be a complete external ID, the last 12 digits of a submission ID, or at least the
    /// first six digits of a submission, attempt or event ID. The first digits encode a time, so they match many
    /// submissions.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub q: Option<String>,
    /// An alternative to `q` that accepts the same values, or words to search for. Each word must appear in the
    /// external ID, or in the ID or name of the user, problem or contest. To search for a phrase, put it in double
    /// quotes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub search: Option<String>,
}

fn scope_schema() -> OneOfBuilder {
    let mut scope = Ref::from_schema_name("Scope");
    scope.description = "Only submissions in this contest, this course or both.".to_owned();
    OneOfBuilder::new().item(scope).item(ObjectBuilder::new().schema_type(Type::Null))
}

impl Selection {
    /// Whether no condition is set.
    pub fn is_everything(&self) -> bool {
        *self == Selection::default()
    }

    /// Does a command apply to a match in this state? It leaves out cancelled submissions unless it names them.
    pub fn commands(&self, state: State) -> bool {
        state != State::Cancelled || self.names_cancelled()
    }

    fn names_cancelled(&self) -> bool {
        self.ids.is_some() || self.state.as_deref() == Some("cancelled")
    }

    pub(crate) fn to_json(&self) -> serde_json::Value {
        // Serialising strings and timestamps cannot fail.
        serde_json::to_value(self).unwrap_or_default()
    }

    /// Whether a condition reads other tables for each submission. That is slow, and the planner cannot estimate it.
    pub(crate) const fn has_lookups(&self) -> bool {
        self.language.is_some() || self.outdated.is_some() || self.q.is_some() || self.search.is_some()
    }

    /// The maximum number of rows that one request scans for it.
    const fn scanned_max(&self) -> i64 {
        if self.has_lookups() { SCANNED_WITH_LOOKUPS_MAX } else { SCANNED_MAX }
    }

    /// Whether it matches only unfinished submissions.
    fn is_open_only(&self) -> bool {
        self.stuck_seconds.is_some() || matches!(self.state.as_deref(), Some("pending" | "judging" | "parked" | OPEN))
    }

    /// The id range that covers the time range. An id starts with the time of the replica that created it, whose clock
    /// may be hours off, so the range has a margin of one day. The statement compares the exact times too.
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

/// Expression: what people call a batch. Its arguments are expressions for the batch's fields.
pub(crate) fn batch_name(reason: &'static str, selection: &'static str, id: &'static str) -> Sql<'static> {
    sql_file!("batch_name.sql", reason = Sql::fixed(reason), selection = Sql::fixed(selection), id = Sql::fixed(id))
}

/// Scans the next `limit` submissions after the batch's cursor, and adds those that match as items. Returns their
/// number and the next cursor, which is `None` once the selection is complete.
pub(crate) async fn add_batch_items(
    connection: &mut AsyncPgConnection,
    batch: Uuid,
    tenant: &str,
    selection: &Selection,
    cursor: Option<Uuid>,
    limit: i32,
) -> StoreResult<(usize, Option<Uuid>)> {
    let (after, before) = windows::range(selection, cursor, None);
    let index_condition = selection.index_condition(tenant);
    let step_end = sql_file!("step_end.sql", tenant, index_condition, after, before, limit);
    let last_id = step_end.load::<Uuid>(connection).await?.pop();
    let range = (after, last_id.map_or(before, |id| Uuid::from_u128(id.as_u128() + 1)));
    let matching = selection.matching(tenant, range, Scan::All);
    let statement = sql_file!("add_batch_items.sql", matching, with_cancelled = selection.names_cancelled(), batch);
    Ok((statement.execute(connection).await?, last_id))
}

/// The matches that a batch hasn't selected although their version was outdated at its creation: their number, and their
/// ids, newest first. It scans only the newest submissions, and returns at most one more than [`COUNTED_MAX`].
pub(crate) async fn missed_by_batch(
    pool: &Pool,
    tenant: &str,
    selection: &Selection,
    batch: Uuid,
    created_at: DateTime<Utc>,
) -> StoreResult<(Count, Vec<Uuid>)> {
    // The statement's own test of the version implies this filter, and runs for far fewer rows.
    let outdated = selection.outdated.filter(|is_outdated| !is_outdated);
    let to = Some(selection.to.map_or(created_at, |to| to.min(created_at)));
    // A filter on the outcome also misses old submissions that were still waiting. Any other misses only those whose
    // transaction was open, and none stays open for a day.
    let waits_for_outcome =
        selection.verdict.is_some() || selection.state.is_some() || selection.stuck_seconds.is_some();
    let from = selection.from.max((!waits_for_outcome).then(|| created_at - TimeDelta::days(1)));
    let selection = Selection { outdated, from, to, ..selection.clone() };
    let range = selection.id_range();
    let matching = selection.matching(tenant, range, Scan::Newest);
    let statement = sql_file!("missed_by_batch.sql", matching, batch, created_at, limit = COUNTED_MAX + 1);
    let mut connection = pool.get().await?;
    let ids: Vec<Uuid> = statement.load(&mut connection).await?;
    let count = i64::try_from(ids.len()).unwrap_or(i64::MAX);
    let is_exact = preview::is_exact(&mut connection, tenant, &selection, range, count).await?;
    Ok((Count { count, is_exact }, ids))
}
