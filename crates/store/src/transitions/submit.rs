//! Submit: a new submission is pending, with its request and its first intent.
//!
//! It is written as PostgreSQL functions, so that `enqueue()` can call it too. `accept_submissions` applies the cutover rule,
//! and `add_submissions` writes the rows.

use diesel::sql_types::{Array, Binary, Bool, Integer, Nullable, Text, Timestamptz, Uuid as SqlUuid};
use diesel_async::{AsyncPgConnection, RunQueryDsl};
use uuid::Uuid;

use crate::StoreResult;
use crate::statement::statement;
use crate::submissions::{Mode, NewSubmission};

/// Writes submissions, each of its tenant, in one statement. Returns for each the mode of its key, or none if the key is
/// cancelled, and whether it was written.
pub async fn submit(
    connection: &mut AsyncPgConnection,
    all: &[(&str, &NewSubmission)],
) -> StoreResult<Vec<(Option<Mode>, bool)>> {
    let items = || all.iter().map(|(_, item)| *item);
    let texts = |pick: fn(&NewSubmission) -> &str| items().map(pick).collect::<Vec<_>>();
    let optional = |pick: fn(&NewSubmission) -> Option<&str>| items().map(pick).collect::<Vec<_>>();
    let numbers = |pick: fn(&NewSubmission) -> i32| items().map(pick).collect::<Vec<_>>();
    let rows: Vec<(String, bool)> = statement::<(Text, Bool)>(include_str!("submit.sql"))
        .bind::<Array<SqlUuid>, _>(items().map(|item| item.id.0).collect::<Vec<_>>())
        .bind::<Array<SqlUuid>, _>(items().map(|_| Uuid::now_v7()).collect::<Vec<_>>())
        .bind::<Array<Text>, _>(all.iter().map(|(tenant, _)| *tenant).collect::<Vec<_>>())
        .bind::<Array<Text>, _>(texts(|item| &item.idempotency_key))
        .bind::<Array<Binary>, _>(items().map(|item| &item.body_hash[..]).collect::<Vec<_>>())
        .bind::<Array<Binary>, _>(items().map(|item| &item.content_hash[..]).collect::<Vec<_>>())
        .bind::<Array<Nullable<Text>>, _>(optional(|item| item.external_id.as_deref()))
        .bind::<Array<Text>, _>(texts(|item| &item.user_id))
        .bind::<Array<Text>, _>(texts(|item| &item.problem_id))
        .bind::<Array<Nullable<Text>>, _>(optional(|item| item.contest_id.as_deref()))
        .bind::<Array<Nullable<Text>>, _>(optional(|item| item.course_id.as_deref()))
        .bind::<Array<Text>, _>(texts(|item| &item.lane))
        .bind::<Array<Text>, _>(texts(|item| &item.request))
        .bind::<Array<Integer>, _>(numbers(|item| item.case_count))
        .bind::<Array<Integer>, _>(numbers(|item| item.cpu_time_ms))
        .bind::<Array<Integer>, _>(numbers(|item| item.compile_time_ms))
        .bind::<Array<Nullable<Timestamptz>>, _>(items().map(|item| item.options.submitted_at).collect::<Vec<_>>())
        .bind::<Array<Nullable<Text>>, _>(optional(|item| item.options.mode.map(Mode::as_str)))
        .bind::<Array<Nullable<Text>>, _>(optional(|item| item.options.user_name.as_deref()))
        .bind::<Array<Nullable<Text>>, _>(optional(|item| item.options.problem_name.as_deref()))
        .bind::<Array<Nullable<Text>>, _>(optional(|item| item.options.contest_name.as_deref()))
        .load(connection)
        .await?;
    Ok(rows.into_iter().map(|(mode, is_new)| (mode.parse().ok(), is_new)).collect())
}
