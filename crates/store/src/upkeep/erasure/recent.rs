//! A grading holds the hand-ins in its own files, so it could submit an erased user's program again. It asks here
//! first. Only a hash of the id is stored, and retention deletes it after a week.

use chrono::{DateTime, Utc};
use diesel_async::RunQueryDsl;

use super::UserInScope;
use crate::db::sql::sql;
use crate::{Pool, StoreResult};

/// The erasures that cover a contest and course, and that were still running at a given time or began later.
#[derive(Clone, Copy)]
pub struct Erasures<'a> {
    pub tenant: &'a str,
    pub contest_id: Option<&'a str>,
    pub course_id: Option<&'a str>,
    pub since: DateTime<Utc>,
}

pub(super) async fn record(pool: &Pool, user: UserInScope<'_>) -> StoreResult<()> {
    let statement = sql!(
        "insert into recent_erasures (tenant, user_hash, contest_id, course_id, erased_at)
         values ({tenant}, sha256(convert_to({user_id}, 'UTF8')), {contest_id}, {course_id}, clock_timestamp())
         on conflict (tenant, user_hash, contest_id, course_id) do update set erased_at = excluded.erased_at",
        tenant = user.tenant,
        user_id = user.user_id,
        contest_id = user.contest_id.unwrap_or_default(),
        course_id = user.course_id.unwrap_or_default()
    );
    statement.execute(&mut pool.get().await?).await?;
    Ok(())
}

/// Those of the users whom the erasures have erased, or are erasing.
pub async fn erased_users(pool: &Pool, erasures: Erasures<'_>, user_ids: &[&str]) -> StoreResult<Vec<String>> {
    let Erasures { tenant, contest_id, course_id, since } = erasures;
    let statement = sql!(
        "select user_id from unnest({user_ids}::text[]) as given (user_id)
         where exists (
             select from recent_erasures
             where tenant = {tenant} and user_hash = sha256(convert_to(user_id, 'UTF8')) and erased_at >= {since}
                 and contest_id in ('', {contest_id}) and course_id in ('', {course_id})
         )",
        user_ids = user_ids.to_vec(),
        tenant,
        since,
        contest_id,
        course_id
    );
    Ok(statement.load(&mut pool.get().await?).await?)
}
