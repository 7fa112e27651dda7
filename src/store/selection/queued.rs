//! Queued submissions that the verdict filter of a rejudge batch misses: they match all other conditions, and will be judged with the
//! request that they have now.

use diesel::sql_types::{Array, Integer, Nullable, Text, Timestamptz, Uuid as SqlUuid};
use diesel_async::{AsyncPgConnection, RunQueryDsl};
use uuid::Uuid;

use super::pages::{narrowed, page};
use super::preview::counted;
use super::{Count, OPEN, Preview, Selection, bound, for_each_index};
use crate::store::reports::SubmissionRow;
use crate::store::statement::command;
use crate::store::{Pool, StoreResult};

/// A preview lists at most so many.
const LISTED_MAX: i64 = 100;

/// The queued submissions in a preview.
#[derive(Clone, Debug, PartialEq)]
pub struct Queued {
    /// How many.
    pub total: Count,
    /// The newest of them.
    pub examples: Vec<SubmissionRow>,
    /// Would the batch rejudge them?
    pub included: bool,
}

/// Does a batch include them? By default only if it has a patch: without one their request would not change.
pub fn are_included(requested: Option<bool>, has_patch: bool) -> bool {
    requested.unwrap_or(has_patch)
}

/// The same conditions for unfinished submissions. None without a verdict filter, or if another state is named.
fn unfinished(selection: &Selection) -> Option<Selection> {
    let state = selection.state.clone().or_else(|| Some(OPEN.to_owned()));
    let unfinished = Selection { verdict: None, state, ..selection.clone() };
    (selection.verdict.is_some() && unfinished.is_open_only()).then_some(unfinished)
}

/// What a batch would rejudge, and the queued submissions that its filter misses. If they are `included`, the totals count them.
pub async fn preview_batch(
    pool: &Pool,
    tenant: &str,
    selection: &Selection,
    included: bool,
) -> StoreResult<(Preview, Option<Queued>)> {
    let mut all = super::preview(pool, tenant, selection).await?;
    let Some(unfinished) = unfinished(selection) else { return Ok((all, None)) };
    let (mut total, groups) = counted(&mut *pool.get().await?, tenant, &unfinished, false).await?;
    // A submission that is being rejudged has a verdict, so the filter may match it already.
    let (matched, missed): (Vec<_>, Vec<_>) = groups.into_iter().partition(|group| group.verdict == selection.verdict);
    total.count -= matched.iter().map(|group| group.count).sum::<i64>();
    let mut examples = page(pool, tenant, &unfinished, None, LISTED_MAX).await?.rows;
    examples.retain(|row| row.verdict != selection.verdict);
    if included {
        all.total = Count { count: all.total.count + total.count, is_exact: all.total.is_exact && total.is_exact };
        all.by.extend(missed);
        all.by.sort_by_key(|group| -group.count);
    }
    Ok((all, Some(Queued { total, examples, included })))
}

const FREEZE: [&str; 6] = for_each_index!(
    "with added as (insert into rejudge_items (batch_id, submission_id, verdict_before) select $16, s.id, s.verdict",
    "",
    "returning 1) update rejudge_batches set item_count = (select count(*) from added) where id = $16"
);

/// Makes them items, in the transaction that creates the batch. A moment later they might have a verdict that the filter misses.
pub(in crate::store) async fn freeze(
    connection: &mut AsyncPgConnection,
    batch: Uuid,
    tenant: &str,
    selection: &Selection,
) -> StoreResult<()> {
    let Some(unfinished) = unfinished(selection) else { return Ok(()) };
    let unfinished = narrowed(connection, &unfinished).await?;
    bound!(command(unfinished.narrowest(FREEZE)), tenant, unfinished, unfinished.id_range())
        .bind::<SqlUuid, _>(batch)
        .execute(connection)
        .await?;
    Ok(())
}
