//! Submit: a new submission is pending, with its request and its first intent.
//!
//! It is written as PostgreSQL functions, so that `enqueue()` can call it too. `accept_submissions` applies the cutover rule,
//! and `add_submissions` writes the rows.

use diesel_async::{AsyncPgConnection, RunQueryDsl};
use uuid::Uuid;

use crate::StoreResult;
use crate::db::sql::{column, row, sql_file};
use crate::delivery::submissions::{Mode, NewSubmission};

/// What the statement did with one submission.
#[derive(Clone, Copy)]
pub struct Accepted {
    /// The mode of its key; `None` if the key is cancelled.
    pub mode: Option<Mode>,
    /// Whether it was written.
    pub is_new: bool,
}

row! {
    struct AcceptedRow {
        mode: String,
        is_new: bool,
    }
}

/// Writes submissions, each of its tenant, in one statement. Returns the outcomes in the same order.
pub async fn submit(connection: &mut AsyncPgConnection, all: &[(&str, &NewSubmission)]) -> StoreResult<Vec<Accepted>> {
    let items = || all.iter().map(|(_, item)| *item);
    let texts = |pick: fn(&NewSubmission) -> &str| items().map(pick).collect::<Vec<_>>();
    let optional = |pick: fn(&NewSubmission) -> Option<&str>| items().map(pick).collect::<Vec<_>>();
    let numbers = |pick: fn(&NewSubmission) -> i32| items().map(pick).collect::<Vec<_>>();
    let statement = sql_file!(
        "submit.sql",
        ids = items().map(|item| item.id.0).collect::<Vec<_>>(),
        intent_ids = items().map(|_| Uuid::now_v7()).collect::<Vec<_>>(),
        tenants = column(all, |(tenant, _)| *tenant),
        idempotency_keys = texts(|item| &item.idempotency_key),
        content_hashes = items().map(|item| &item.content_hash[..]).collect::<Vec<_>>(),
        external_ids = optional(|item| item.external_id.as_deref()),
        user_ids = texts(|item| &item.user_id),
        problem_ids = texts(|item| &item.problem_id),
        contest_ids = optional(|item| item.contest_id.as_deref()),
        course_ids = optional(|item| item.course_id.as_deref()),
        lanes = texts(|item| &item.lane),
        requests = texts(|item| &item.request),
        case_counts = numbers(|item| item.case_count),
        cpu_time_ms = numbers(|item| item.cpu_time_ms),
        compile_time_ms = numbers(|item| item.compile_time_ms),
        submitted_at = items().map(|item| item.options.submitted_at).collect::<Vec<_>>(),
        modes = optional(|item| item.options.mode.map(Mode::as_str)),
        user_names = optional(|item| item.options.user_name.as_deref()),
        problem_names = optional(|item| item.options.problem_name.as_deref()),
        contest_names = optional(|item| item.options.contest_name.as_deref())
    );
    let rows: Vec<AcceptedRow> = statement.load(connection).await?;
    Ok(rows.into_iter().map(|row| Accepted { mode: row.mode.parse().ok(), is_new: row.is_new }).collect())
}
