//! The site's languages, and the refusal of a language that a problem does not take.

use diesel_async::RunQueryDsl;
use judge_relay_judging::site_languages::SiteLanguages;

use crate::db::sql::{decoded, sql};
use crate::{Pool, StoreResult};

/// The names and time factors that a judger reported last, however long ago.
pub async fn of_site(pool: &Pool) -> StoreResult<SiteLanguages> {
    let statement = sql!("select coalesce((select languages from controller_reports), '{{}}')::text");
    decoded(&statement.get_result::<String>(&mut pool.get().await?).await?)
}

/// The rule for the field `language`. `languages` lists those of the problem. The trigger `judge_requests_linked`
/// raises the same text.
pub fn rule(languages: &str) -> String {
    format!("must be one that the problem takes: {languages}")
}
