//! Filters on submissions, shared by lists, counts, previews and bulk commands.
//!
//! No request scans millions of rows. The state has no index, so open submissions are found through the tables that
//! refer to them (`open_ids.sql`). Every other scan uses the most selective index and ends after [`SCANNED_MAX`] rows.

mod pages;
mod preview;
pub mod queued;
mod search;
pub(super) mod windows;

use chrono::{DateTime, TimeDelta, Utc};
use diesel::sql_types::{Integer, Text, Uuid as SqlUuid};
use diesel_async::{AsyncPgConnection, RunQueryDsl};
use judge_relay_protocol::submission::State;
pub use pages::{Page, page};
pub use preview::{COUNTED_MAX, Count, Group, Preview, count, preview};
pub use search::{Found, look_up, short_id, without_ellipsis};
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::StoreResult;
use super::statement::statement;
use crate::OrUnknown;
use crate::sql::template;

/// The maximum number of rows that one request scans.
pub const SCANNED_MAX: i64 = 50_000;
/// The same if each row needs lookups in other tables.
const SCANNED_WITH_LOOKUPS_MAX: i64 = 20_000;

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
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Selection {
    /// Only these submissions.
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
    /// With this external id.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub external_id: Option<String>,
    /// In this lane.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lane: Option<String>,
    /// With this current verdict.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub verdict: Option<String>,
    /// In this state, [`OPEN`] or [`EXCLUDED`]. A rejudge batch includes cancelled submissions only if this is
    /// `cancelled`.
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
    /// In this language.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub language: Option<String>,
    /// True: with an older version of an uploaded problem. False: with its current version.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub outdated: Option<bool>,
    /// What [`look_up`] finds for this text. Ignored beside `search`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub q: Option<String>,
    /// What the [search](crate::search) finds for this text. It needs an index without a backlog.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub search: Option<String>,
}

impl Selection {
    /// Whether no condition is set.
    pub fn is_everything(&self) -> bool {
        *self == Selection::default()
    }

    /// Does a command apply to a match in this state? It leaves out cancelled submissions unless it names them.
    pub fn commands(&self, state: &OrUnknown<State>) -> bool {
        *state != State::Cancelled || self.state.as_deref() == Some("cancelled")
    }

    pub(super) fn to_json(&self) -> serde_json::Value {
        // Serialising strings and timestamps cannot fail.
        serde_json::to_value(self).unwrap_or_default()
    }

    /// Whether a condition reads other tables for each submission. That is slow, and the planner cannot estimate it.
    pub(super) const fn has_lookups(&self) -> bool {
        self.language.is_some() || self.outdated.is_some() || self.q.is_some() || self.search.is_some()
    }

    /// The maximum number of rows that one request scans for it.
    const fn scanned_max(&self) -> i64 {
        if self.has_lookups() { SCANNED_WITH_LOOKUPS_MAX } else { SCANNED_MAX }
    }

    /// Picks the variant with the most selective index. A generic plan cannot know which parameters are null.
    fn narrowest(&self, variants: [&'static str; 7]) -> &'static str {
        let [ids, external_id, user, problem, contest, course, tenant] = variants;
        match self {
            Selection { ids: Some(_), .. } => ids,
            Selection { external_id: Some(_), .. } => external_id,
            Selection { user_id: Some(_), .. } => user,
            Selection { problem_id: Some(_), .. } => problem,
            Selection { contest_id: Some(_), .. } => contest,
            Selection { course_id: Some(_), .. } => course,
            _ => tenant,
        }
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

/// The variants of a statement over `matching.sql`, one for each index, in the order that [`Selection::narrowest`] expects.
macro_rules! for_each_index {
    ($file:literal, $scan:expr) => {{
        use $crate::selection::matching;
        [
            template!($file, matching = matching("tenant = $1 and id = any($2)", $scan)),
            template!($file, matching = matching("tenant = $1 and external_id = $11", $scan)),
            template!($file, matching = matching("user_id = $3", $scan)),
            template!($file, matching = matching("problem_id = $4", $scan)),
            template!($file, matching = matching("contest_id = $5", $scan)),
            template!($file, matching = matching("course_id = $6", $scan)),
            template!($file, matching = matching("true", $scan)),
        ]
    }};
}
use for_each_index;

/// How `matching.sql` scans its index.
struct Scan {
    tenant_condition: &'static str,
    limit: &'static str,
}

/// Ends after the newest `$22` rows.
///
/// With `tenant = $1`, the primary key has this order too. Where tenants or courses are few, the planner would follow
/// it through all newer submissions of the others. The variants for ids add that equality, because they need no order.
const SCAN_NEWEST: Scan =
    Scan { tenant_condition: "tenant = any(array[$1])", limit: "order by tenant, id desc limit $22" };
const SCAN_ALL: Scan = Scan { tenant_condition: "tenant = $1", limit: "" };

fn matching(index_condition: &str, scan: Scan) -> String {
    let external_id = "(select search_text from submission_search where tenant = $1 and submission_id = s.id)";
    format!(
        include_str!("matching.sql"),
        index_condition = index_condition,
        tenant_condition = scan.tenant_condition,
        scan_limit = scan.limit,
        has_words = crate::search::words::has_words("$1", external_id, "$19"),
    )
}

/// Binds the parameters of `matching.sql`. It is a macro because each bind changes the statement's type.
macro_rules! bind_selection {
    ($statement:expr, $tenant:expr, $selection:expr, $range:expr) => {{
        use diesel::sql_types::{Array, Bool, Integer, Nullable, Text, Timestamptz, Uuid as SqlUuid};
        let text = $selection.search.as_deref().or($selection.q.as_deref());
        let (first, last) = text.and_then($crate::selection::search::ids_beginning_with).unzip();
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
            .bind::<Nullable<Text>, _>($selection.language.as_deref())
            .bind::<Nullable<Bool>, _>($selection.outdated)
            .bind::<Nullable<Text>, _>(text)
            .bind::<Array<Text>, _>($crate::search::words::words_of($selection.search.as_deref()))
            .bind::<Nullable<SqlUuid>, _>(first)
            .bind::<Nullable<SqlUuid>, _>(last)
    }};
}
use bind_selection;

/// Adds up to `limit` matches after the batch's cursor as items. Returns their number and the next cursor, which is `None` once the
/// selection is complete.
pub(super) async fn add_batch_items(
    connection: &mut AsyncPgConnection,
    batch: Uuid,
    tenant: &str,
    selection: &Selection,
    cursor: Option<Uuid>,
    limit: i32,
) -> StoreResult<(usize, Option<Uuid>)> {
    // With lookups, a scan for a few matches among millions of rows would never end within the time limit of a statement.
    const WINDOW_END: &str =
        "select id from submissions where tenant = $1 and id > $2 and id < $3 order by id offset 10000 limit 1";
    let (after, before) = windows::range(selection, cursor, None);
    let mut window_end: Option<Uuid> = None;
    if selection.has_lookups() && selection.ids.is_none() {
        let end = statement::<SqlUuid>(WINDOW_END).bind::<Text, _>(tenant);
        window_end = end.bind::<SqlUuid, _>(after).bind::<SqlUuid, _>(before).load::<Uuid>(connection).await?.pop();
    }
    let range = (after, window_end.map_or(before, |end| Uuid::from_u128(end.as_u128() + 1)));
    let sql = selection.narrowest(for_each_index!("add_batch_items.sql", SCAN_ALL));
    let found: Vec<Uuid> = bind_selection!(statement::<SqlUuid>(sql), tenant, selection, range)
        .bind::<SqlUuid, _>(batch)
        .bind::<Integer, _>(limit)
        .load(connection)
        .await?;
    let is_full = i32::try_from(found.len()) == Ok(limit);
    Ok((found.len(), if is_full { found.into_iter().max() } else { window_end }))
}
