//! Lists and searches the audit log (`operator_actions`), which [`crate::audit`] writes.

use std::collections::BTreeMap;

use chrono::{DateTime, Utc};
use diesel_async::RunQueryDsl;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

use super::search::words::{submission_has_word, typed_words, words_for_list};
use crate::db::sql::{Sql, decoded, json_row, sql, sql_file};
use crate::{Pool, StoreResult};

/// How many submissions of a bulk action are shown and searched.
const SUBMISSIONS_MAX: usize = 10;

json_row! {
    /// An operator action that was carried out or rejected.
    #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
    pub struct RecordedAction {
        /// Its ID.
        pub id: Uuid,
        /// When it happened.
        pub at: DateTime<Utc>,
        /// The name of the token or of the command-line user.
        pub actor: String,
        /// The action, as `<object>.<verb>`.
        #[schema(example = "lane.pause")]
        pub action: String,
        /// The object of the action.
        pub target: String,
        /// `done`, or the reason why nothing was done.
        pub outcome: String,
        /// The tenant, or null if the action affects all tenants.
        pub tenant: Option<String>,
        /// Counts and other details.
        #[schema(value_type = Object)]
        pub details: serde_json::Value,
    }
}

impl RecordedAction {
    /// The target if it is an id, which may be that of a submission. Otherwise the first submissions of a bulk action.
    pub fn submissions(&self) -> Vec<Uuid> {
        let listed = self.details["submissions"].as_array().into_iter().flatten().take(SUBMISSIONS_MAX);
        let listed = listed.filter_map(|id| id.as_str()?.parse().ok());
        self.target.parse().map_or_else(|_| listed.collect(), |id| vec![id])
    }
}

/// A filter on the audit log. All given conditions must match.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AuditFilter {
    /// By this token or person.
    pub actor: Option<String>,
    /// This action, such as `lane.pause`, or all actions with a prefix, such as `lane`.
    pub action: Option<String>,
    /// With this target.
    pub target: Option<String>,
    /// Each word of this text is part of the actor, action, target, outcome or reason, whatever the case of ASCII letters. Or the
    /// [search](crate::reports::search) finds the word in one of [`RecordedAction::submissions`], the same for all words.
    pub search: Option<String>,
    /// What the reader sees for an action, an outcome or a target, which the search also looks at. A key can have `%`
    /// for any text. The keys `done` and `refused` stand for the two kinds of outcome.
    pub labels: BTreeMap<String, String>,
    /// At this time or later.
    pub from: Option<DateTime<Utc>>,
    /// Before this time.
    pub to: Option<DateTime<Utc>>,
    /// Only those older than this one.
    pub before: Option<Uuid>,
}

impl AuditFilter {
    /// The statement of [`list`], with the best index for this filter. Public so that tests can check its plan.
    pub fn sql<'a>(&'a self, tenant: &'a str, words: &'a [String], limit: i64) -> Sql<'a> {
        let index_condition = match self {
            AuditFilter { target: Some(target), .. } => sql!("target = {target}", target),
            AuditFilter { actor: Some(actor), .. } => sql!("actor = {actor}", actor),
            AuditFilter { action: Some(action), .. } => {
                sql!("split_part(action, '.', 1) = split_part({action}, '.', 1)", action)
            }
            _ => sql!("true"),
        };
        sql_file!(
            "list.sql",
            tenant,
            before = self.before.unwrap_or(Uuid::max()),
            target = &self.target,
            actor = &self.actor,
            action = &self.action,
            from = self.from,
            to = self.to,
            limit,
            typed_words = self.search.as_deref().map(typed_words).unwrap_or_default(),
            labels = serde_json::json!(self.labels),
            words,
            has_word = submission_has_word(tenant, words),
            submissions_max = Sql::new([], |[]| SUBMISSIONS_MAX.to_string()),
            index_condition
        )
    }
}

/// Lists up to `limit` entries that concern this tenant or all tenants, newest first.
pub async fn list(pool: &Pool, tenant: &str, filter: &AuditFilter, limit: i64) -> StoreResult<Vec<RecordedAction>> {
    let words = words_for_list(pool, filter.search.as_deref()).await;
    let rows: Vec<String> = filter.sql(tenant, &words, limit).load(&mut pool.get().await?).await?;
    rows.iter().map(|text| decoded(text)).collect()
}
