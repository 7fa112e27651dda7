//! How the users fare in one problem.

use diesel::sql_types::{BigInt, Bool, Text, Uuid as SqlUuid};
use diesel_async::RunQueryDsl;
use uuid::Uuid;

use crate::selection::{COUNTED_MAX, Count};
use crate::statement::statement;
use crate::{Pool, StoreResult, programs};

#[derive(Clone)]
pub struct Activity {
    pub users_who_tried: Count,
    pub users_who_solved: Count,
    /// For each recent submission that the version has judged, the judger's word for the result of each case.
    pub recent_cases: Vec<Vec<String>>,
}

pub async fn read(pool: &Pool, tenant: &str, problem_id: &str, version: Uuid) -> StoreResult<Activity> {
    type CountTypes = (BigInt, Bool);
    let (users_who_tried, users_who_solved) =
        statement::<(CountTypes, CountTypes)>(include_str!("users_of_problem.sql"))
            .bind::<Text, _>(tenant)
            .bind::<Text, _>(problem_id)
            .bind::<BigInt, _>(COUNTED_MAX)
            .get_result(&mut pool.get().await?)
            .await?;
    let recent: Vec<Uuid> = statement::<SqlUuid>(include_str!("recent_of_version.sql"))
        .bind::<Text, _>(tenant)
        .bind::<Text, _>(problem_id)
        .bind::<SqlUuid, _>(version)
        .load(&mut pool.get().await?)
        .await?;
    let outlines = programs::outlines(pool, &recent).await?.into_values();
    // An expired report has no cases.
    let recent_cases = outlines.map(|outline| outline.cases).filter(|cases| !cases.is_empty()).collect();
    Ok(Activity { users_who_tried, users_who_solved, recent_cases })
}
