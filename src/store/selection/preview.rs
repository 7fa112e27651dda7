//! How many submissions are selected: exactly as far as that is cheap, an estimate that says so beyond.

use diesel::sql_types::{Array, BigInt, Bool, Integer, Nullable, Text, Timestamptz, Uuid as SqlUuid};
use diesel_async::{AsyncPgConnection, RunQueryDsl};
use serde::Serialize;
use utoipa::ToSchema;

use super::pages::{narrowed, page, walked_until};
use super::{SCANNED_MAX, Selection, bound, for_each_index};
use crate::store::reports::SubmissionRow;
use crate::store::statement::statement;
use crate::store::{Pool, StoreResult};

/// No count is exact beyond this.
pub const COUNTED_MAX: i64 = 10_000;
/// So many submissions are shown of those that are meant.
const EXAMPLES: i64 = 5;

/// How many.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, ToSchema)]
pub struct Count {
    /// How many submissions.
    pub count: i64,
    /// False: an estimate from the database's statistics, as they are too many to be counted.
    pub is_exact: bool,
}

/// Submissions of one state and standing verdict.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, ToSchema)]
#[schema(as = PreviewGroup)]
pub struct Group {
    /// The state.
    pub state: String,
    /// What stands.
    pub verdict: Option<String>,
    /// How many submissions.
    pub count: i64,
}

/// What a command over a selection would meet.
#[derive(Clone, Debug, PartialEq)]
pub struct Preview {
    /// How many.
    pub total: Count,
    /// By state and verdict, the most frequent first; of those that were counted.
    pub by: Vec<Group>,
    /// The newest few.
    pub examples: Vec<SubmissionRow>,
}

const COUNT: [&str; 6] = for_each_index!(
    "select state, verdict, count(*) from (select s.state, s.verdict",
    "order by id desc limit $16",
    "and ($17 or s.state <> 'cancelled' or $8 = 'cancelled') limit $18) counted group by 1, 2 order by 3 desc, 1, 2"
);

const ESTIMATE: [&str; 6] =
    for_each_index!("explain select 1", "", "and ($16 or s.state <> 'cancelled' or $8 = 'cancelled')");

/// Counts the submissions of a tenant that a list with these conditions has.
pub async fn count(pool: &Pool, tenant: &str, selection: &Selection) -> StoreResult<Count> {
    Ok(counted(&mut *pool.get().await?, tenant, selection, true).await?.0)
}

/// Says how many and which submissions a command would meet. Cancelled ones are left out unless the selection names them.
pub async fn preview(pool: &Pool, tenant: &str, selection: &Selection) -> StoreResult<Preview> {
    let (total, by) = counted(&mut *pool.get().await?, tenant, selection, false).await?;
    let mut examples = page(pool, tenant, selection, None, EXAMPLES * 4).await?.rows;
    examples.retain(|row| selection.commands(&row.state));
    examples.truncate(usize::try_from(EXAMPLES).unwrap_or(usize::MAX));
    Ok(Preview { total, by, examples })
}

pub(super) async fn counted(
    connection: &mut AsyncPgConnection,
    tenant: &str,
    selection: &Selection,
    with_cancelled: bool,
) -> StoreResult<(Count, Vec<Group>)> {
    let selection = narrowed(connection, selection).await?;
    let range = selection.id_range();
    type Types = (Text, Nullable<Text>, BigInt);
    let rows: Vec<(String, Option<String>, i64)> =
        bound!(statement::<Types>(selection.narrowest(COUNT)), tenant, selection, range)
            .bind::<BigInt, _>(SCANNED_MAX)
            .bind::<Bool, _>(with_cancelled)
            .bind::<BigInt, _>(COUNTED_MAX + 1)
            .load(connection)
            .await?;
    let by: Vec<Group> = rows.into_iter().map(|(state, verdict, count)| Group { state, verdict, count }).collect();
    let count: i64 = by.iter().map(|group| group.count).sum();
    if count <= COUNTED_MAX && walked_until(connection, tenant, &selection, range).await?.is_none() {
        return Ok((Count { count, is_exact: true }, by));
    }
    let plan: Vec<String> = bound!(statement::<Text>(selection.narrowest(ESTIMATE)), tenant, selection, range)
        .bind::<Bool, _>(with_cancelled)
        .load(connection)
        .await?;
    let estimate = plan.as_slice().first().and_then(|line| rows_of(line)).unwrap_or(0);
    Ok((Count { count: estimate.max(count), is_exact: false }, by))
}

/// The number of rows that a line of a plan expects.
fn rows_of(line: &str) -> Option<i64> {
    line.split_once("rows=")?.1.split(' ').next()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_line_of_a_plan_says_how_many_rows_are_expected() {
        assert_eq!(rows_of("Seq Scan on submissions  (cost=0.00..1.50 rows=1234567 width=4)"), Some(1_234_567));
        assert_eq!(rows_of("nothing of the kind"), None);
    }
}
