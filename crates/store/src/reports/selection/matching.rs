//! Turns a [`Selection`] into the subquery that all statements over it share.

use super::Selection;
use super::search::{ids_beginning_with, typed_id};
use super::windows::Range;
use crate::db::sql::{Sql, sql, sql_file};
use crate::reports::search::languages::has_language;
use crate::reports::search::words::{has_words, words_of};

/// How `matching.sql` scans its index.
pub(super) enum Scan {
    /// Ends after the newest [`Selection::scanned_max`] rows.
    ///
    /// It compares the tenant with an array. With an equality, the primary key has this order too. Where tenants or
    /// courses are few, the planner would follow it through all newer submissions of the others.
    Newest,
    All,
}

/// The condition that an operator has kept the verdict of submission `s`, which therefore isn't outdated.
pub fn is_kept<'a>() -> Sql<'a> {
    sql_file!("is_kept.sql")
}

impl Selection {
    /// The subquery of the tenant's matching submissions within a range of ids.
    pub(super) fn matching<'a>(&'a self, tenant: &'a str, (after, before): Range, scan: Scan) -> Sql<'a> {
        // Without `..`, a new filter does not compile until it is listed here. The ids are in the index condition.
        let Selection {
            ids: _,
            problem_id,
            user_id,
            contest_id,
            course_id,
            external_id,
            lane,
            verdict,
            state,
            stuck_seconds,
            from,
            to,
            language,
            outdated,
            q,
            search,
        } = self;
        let tenant_condition = match scan {
            Scan::Newest => sql!("tenant = any(array[{tenant}])", tenant),
            Scan::All => sql!("tenant = {tenant}", tenant),
        };
        let scan_limit = match scan {
            Scan::Newest => sql!("order by tenant, id desc limit {limit}", limit = self.scanned_max()),
            Scan::All => sql!(""),
        };
        let text = search.as_deref().or(q.as_deref());
        let (first_id, last_id) = text.and_then(ids_beginning_with).unzip();
        let words = words_of(search.as_deref());
        let folded_external_id = sql!(
            "(select search_text from submission_search where tenant = {tenant} and submission_id = s.id)",
            tenant
        );
        sql_file!(
            "matching.sql",
            tenant,
            tenant_condition,
            index_condition = self.index_condition(tenant),
            after,
            before,
            scan_limit,
            problem_id,
            user_id,
            contest_id,
            course_id,
            external_id,
            lane,
            verdict,
            state,
            stuck_seconds,
            from,
            to,
            has_language = has_language(tenant, language.as_deref()),
            outdated,
            is_kept = is_kept(),
            text,
            short_id = text.map(typed_id),
            first_id,
            last_id,
            has_words = has_words(tenant, folded_external_id, &words),
            words
        )
    }

    /// The filter with the most selective index. A generic plan cannot know which parameters are null, so each index
    /// needs a statement with its own text.
    pub(super) fn index_condition<'a>(&'a self, tenant: &'a str) -> Sql<'a> {
        match self {
            // These two need no order, so they add the equality that `Scan::Newest` avoids.
            Selection { ids: Some(ids), .. } => sql!("tenant = {tenant} and id = any({ids})", tenant, ids),
            Selection { external_id: Some(id), .. } => sql!("tenant = {tenant} and external_id = {id}", tenant, id),
            Selection { user_id: Some(id), .. } => sql!("user_id = {id}", id),
            Selection { problem_id: Some(id), .. } => sql!("problem_id = {id}", id),
            Selection { contest_id: Some(id), .. } => sql!("contest_id = {id}", id),
            Selection { course_id: Some(id), .. } => sql!("course_id = {id}", id),
            _ => sql!("true"),
        }
    }
}
