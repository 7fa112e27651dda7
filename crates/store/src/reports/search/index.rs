//! The indexer: moves the changes that triggers have queued into the search index and the counts, newest first.
//!
//! SearchIndexer runs it in the background. A search also takes one step first, so that it finds what was just submitted.

use std::collections::BTreeSet;

use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl, SimpleAsyncConnection};
use serde_json::{Value, json};
use uuid::Uuid;

use super::text::{fold, stored_tokens};
use crate::db::sql::{column, row, sql, sql_file};
use crate::{Pool, StoreResult};

/// Submissions, and names, in one step.
const STEP: i64 = 1_000;
/// One indexer at a time. A lost commit only repeats the step.
const BEGIN: &str = "set local synchronous_commit = off;
                     select pg_advisory_xact_lock(1936023922, 'submission_changes'::regclass::integer)";

row! {
    struct Changed {
        tenant: String,
        id: Uuid,
        exists: bool,
        external_id: Option<String>,
        user_id: Option<String>,
        problem_id: Option<String>,
        contest_id: Option<String>,
        language: Option<String>,
    }
}

/// Takes one step, after waiting for a step of another connection. Returns whether a backlog remains.
pub async fn step(pool: &Pool) -> StoreResult<bool> {
    let mut connection = pool.get().await?;
    if !sql_file!("has_work.sql").get_result::<bool>(&mut connection).await? {
        return Ok(false);
    }
    connection
        .transaction(async |connection| {
            connection.batch_execute(BEGIN).await?;
            // What arrives during the step is no backlog.
            let newest = newest_change(connection).await?;
            index_submissions(connection).await?;
            let has_more_names = index_names(connection).await?;
            let statement = sql!("select max(id) is not null from submission_changes where id <= {newest}", newest);
            let has_more: bool = statement.get_result(connection).await?;
            Ok(has_more || has_more_names)
        })
        .await
}

/// The end of the queue at one moment. Changes that are queued later come after it.
#[derive(Clone, Copy, Debug, Default)]
pub struct QueueEnd(i64);

impl QueueEnd {
    pub async fn now(pool: &Pool) -> StoreResult<QueueEnd> {
        Ok(QueueEnd(newest_change(&mut *pool.get().await?).await?))
    }
}

/// Takes steps until the changes that were queued between `start` and now are indexed. Newer changes go first, and
/// what remains of an older backlog is left to SearchIndexer.
pub async fn catch_up_since(pool: &Pool, start: QueueEnd) -> StoreResult<()> {
    let end = QueueEnd::now(pool).await?;
    loop {
        let statement = sql!(
            "select max(id) is not null from submission_changes where id > {start} and id <= {end}",
            start = start.0,
            end = end.0
        );
        if !statement.get_result::<bool>(&mut pool.get().await?).await? {
            return Ok(());
        }
        step(pool).await?;
    }
}

/// Zero if the queue is empty.
async fn newest_change(connection: &mut AsyncPgConnection) -> StoreResult<i64> {
    Ok(sql!("select coalesce(max(id), 0) from submission_changes").get_result(connection).await?)
}

async fn index_submissions(connection: &mut AsyncPgConnection) -> StoreResult<()> {
    let changed: Vec<Changed> = sql_file!("take_changes.sql", step = STEP).load(connection).await?;
    let (added, deleted): (Vec<_>, Vec<_>) = changed.into_iter().partition(|row| row.exists);
    if !deleted.is_empty() {
        let statement = sql_file!(
            "remove_submissions.sql",
            tenants = column(&deleted, |row| &*row.tenant),
            ids = column(&deleted, |row| row.id)
        );
        statement.execute(connection).await?;
    }
    if !added.is_empty() {
        let statement = sql_file!(
            "add_submissions.sql",
            submissions = added.iter().map(index_row).collect::<Value>().to_string(),
            names = dictionary_rows(&added).to_string()
        );
        statement.execute(connection).await?;
    }
    Ok(())
}

fn index_row(row: &Changed) -> Value {
    let text = fold(row.external_id.as_deref().unwrap_or_default());
    json!({
        "tenant": row.tenant, "submission_id": row.id, "user_id": row.user_id, "problem_id": row.problem_id,
        "contest_id": row.contest_id, "language": row.language, "search_text": text,
        "tokens": stored_tokens(&row.tenant, &text, row.language.as_deref()),
    })
}

fn dictionary_rows(rows: &[Changed]) -> Value {
    let mut used = BTreeSet::new();
    for row in rows {
        let ids = [
            ("user", &row.user_id),
            ("problem", &row.problem_id),
            ("contest", &row.contest_id),
            ("language", &row.language),
        ];
        used.extend(ids.into_iter().filter_map(|(kind, id)| Some((&row.tenant, kind, id.as_deref()?))));
    }
    used.into_iter()
        .map(|(tenant, kind, id)| json!({ "tenant": tenant, "kind": kind, "id": id, "search_text": fold(id) }))
        .collect()
}

/// Returns whether there may be more.
async fn index_names(connection: &mut AsyncPgConnection) -> StoreResult<bool> {
    let statement = sql!(
        "select version, coalesce(name, id) from names where search_text is null order by version desc limit {step}",
        step = STEP
    );
    let new: Vec<(i64, String)> = statement.load(connection).await?;
    if !new.is_empty() {
        let statement = sql_file!(
            "index_names.sql",
            versions = column(&new, |(version, _)| *version),
            search_texts = column(&new, |(_, name)| fold(name))
        );
        statement.execute(connection).await?;
    }
    Ok(i64::try_from(new.len()) == Ok(STEP))
}
