//! Lists and counts submissions by parts of ids and names, and by language, on top of a [`Selection`].
//!
//! A rare term is resolved to submission ids through indexes. For a frequent one, a scan from the newest row soon has enough matches.
//! Both proceed in windows of bounded size, until the result is complete or the caller's time is up.

pub mod choices;
pub mod conditions;
mod counts;
pub mod index;
pub(crate) mod languages;
mod text;
pub(crate) mod words;

use std::cmp::Reverse;
use std::collections::HashSet;
use std::time::{Duration, Instant};

use diesel_async::RunQueryDsl;
use uuid::Uuid;

pub use self::conditions::ASCII;
pub use self::counts::Counts;
pub use self::text::fold;
pub use self::words::words_of;
pub(crate) use self::words::{submission_has_words, words_for_list};
use crate::db::sql::{sql, sql_file};
use crate::reports::selection::windows::{self, Range};
use crate::reports::selection::{self, Found, ListedRow, Page, Selection};
use crate::{Pool, StoreResult};

/// A term with more matches is frequent. A count stops once it exceeds this.
const MATCHES_MAX: u16 = 20_000;
/// How many words are tried, the longest first, to find a rare one.
const PROBED_WORDS_MAX: usize = 3;
/// Matches in the first window of a list, which usually fill the page.
const FIRST_WINDOW: u16 = 500;
/// Rows of the index that one statement scans.
const SCANNED_MAX: i64 = 100_000;

/// What to search for. All given terms must match.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Terms {
    /// Words that are each part of the external id, or of the id or name of the user, problem or contest. Or what
    /// [`selection::look_up`] finds.
    pub text: Option<String>,
    /// Any name of the program's language.
    pub language: Option<String>,
}

impl Terms {
    /// Whether no term is given.
    pub const fn is_empty(&self) -> bool {
        self.text.is_none() && self.language.is_none()
    }
}

/// A search of one tenant.
pub struct Search<'a> {
    pool: &'a Pool,
    tenant: &'a str,
    terms: &'a Terms,
    /// Folded, the longest first.
    words: Vec<String>,
    /// How the index spells the language, if one is given.
    spellings: Option<Vec<String>>,
    /// All matches, newest first, if one of the terms is rare.
    probed: Option<Vec<Uuid>>,
    /// The index has a backlog, so matches may be missing.
    pub is_indexing: bool,
}

impl<'a> Search<'a> {
    /// Updates the index, for at most `patience`, and looks the terms up. Without terms it makes no query.
    pub async fn start(
        pool: &'a Pool,
        tenant: &'a str,
        terms: &'a Terms,
        patience: Duration,
    ) -> StoreResult<Search<'a>> {
        let mut words = words::words_of(terms.text.as_deref());
        words.sort_by_key(|word| Reverse(word.len()));
        let mut search = Search { pool, tenant, terms, words, spellings: None, probed: None, is_indexing: false };
        if terms.is_empty() {
            return Ok(search);
        }
        // A database that takes no writes can still be searched. SearchIndexer reports the error.
        let is_current = matches!(tokio::time::timeout(patience, index::step(pool)).await, Ok(Ok(false)));
        let mut connection = pool.get().await?;
        search.is_indexing = !is_current
            && sql!(
                "select exists (select from submission_changes where tenant = {tenant} and submission_ids <> '{{}}')
                 or exists (select from names where tenant = {tenant} and search_text is null)",
                tenant
            )
            .get_result::<bool>(&mut connection)
            .await?;
        if let Some(language) = &terms.language {
            let statement = sql!("select {spellings}", spellings = languages::spellings_of(tenant, Some(language)));
            search.spellings = Some(statement.get_result(&mut connection).await?);
        }
        // A submission has one spelling, so each needs its own lookup.
        let language_tokens: Vec<Option<i32>> = match &search.spellings {
            Some(spellings) => spellings.iter().map(|name| Some(text::language_token(tenant, name))).collect(),
            None => vec![None],
        };
        for at in 0..search.words.len().clamp(1, PROBED_WORDS_MAX) {
            let word = search.words.get(at).map_or("", String::as_str);
            let others: Vec<String> = search.words.iter().filter(|other| *other != word).cloned().collect();
            let probe = sql_file!(
                "probe.sql",
                tenant,
                word,
                spellings = &search.spellings,
                tokens = text::required_tokens(tenant, word),
                language_tokens = &language_tokens,
                candidates_max = i64::from(MATCHES_MAX),
                other_words = &others,
                ascii_name = words::in_ascii(sql!("search_text")),
                ascii_word = words::in_ascii(sql!("{word}::text", word)),
                has_words = words::has_words(tenant, sql!("s.search_text"), &others)
            );
            search.probed = probe.get_result(&mut connection).await?;
            if search.probed.is_some() {
                break;
            }
        }
        Ok(search)
    }

    /// Up to `limit` matches older than `before`, newest first. After `patience` it returns a short page that has a successor.
    pub async fn page(
        &self,
        selection: &Selection,
        before: Option<Uuid>,
        limit: i64,
        patience: Duration,
    ) -> StoreResult<Page> {
        self.page_of(selection, before, limit, patience).await
    }

    /// Like [`Self::page`], for any kind of row.
    pub async fn page_of<Row: ListedRow>(
        &self,
        selection: &Selection,
        before: Option<Uuid>,
        limit: i64,
        patience: Duration,
    ) -> StoreResult<Page<Row>> {
        let (started, mut size, mut wanted) = (Instant::now(), FIRST_WINDOW, limit);
        let mut page = Page { rows: Vec::new(), next: before };
        loop {
            let (window, end) = self.window(selection, windows::range(selection, None, page.next), size).await?;
            let part: Page<Row> = selection::page_of(self.pool, self.tenant, &window, page.next, wanted).await?;
            wanted -= i64::try_from(part.rows.len()).unwrap_or(wanted);
            page.rows.extend(part.rows);
            (page.next, size) = (part.next.or(end), MATCHES_MAX);
            if page.next.is_none() || wanted == 0 || started.elapsed() >= patience {
                return Ok(page);
            }
        }
    }

    /// Restricts a selection to about `size` of the newest matches in a range. Also returns where the next window begins.
    async fn window(&self, selection: &Selection, range: Range, size: u16) -> StoreResult<(Selection, Option<Uuid>)> {
        if self.terms.is_empty() {
            return Ok((selection.clone(), None));
        }
        let mut found = match &self.probed {
            Some(all) => {
                let ids: Vec<Uuid> =
                    all.iter().copied().filter(|id| range.0 < *id && *id < range.1).take(size.into()).collect();
                Found { next: ids.get(usize::from(size) - 1).copied(), ids }
            }
            None if windows::has_index(selection) => {
                let candidates = windows::ids(self.pool, self.tenant, selection, range).await?;
                self.scan(&self.words, Some(&candidates), range, size).await?
            }
            None => self.scan(&self.words, None, range, size).await?,
        };
        if let Some(text) = &self.terms.text {
            let mut by_id = selection::look_up(self.pool, self.tenant, text, Some(range.1)).await?;
            if self.terms.language.is_some() {
                by_id = self.scan(&[], Some(&by_id), range, size).await?;
            }
            found.ids.extend(by_id.ids);
            found.next = found.next.max(by_id.next);
        }
        let selected: Option<HashSet<&Uuid>> = selection.ids.as_ref().map(|ids| ids.iter().collect());
        found.ids.retain(|id| Some(*id) >= found.next && selected.as_ref().is_none_or(|ids| ids.contains(id)));
        Ok((Selection { ids: Some(found.ids), ..selection.clone() }, found.next))
    }

    async fn scan(&self, words: &[String], among: Option<&Found>, range: Range, size: u16) -> StoreResult<Found> {
        let rows = match among {
            Some(found) => sql!(
                "select s.* from unnest({ids}::uuid[]) as id,
                        lateral (select * from submission_search
                                 where tenant = {tenant} and submission_id = id offset 0) s",
                tenant = self.tenant,
                ids = &found.ids
            ),
            None => sql!(
                "select * from submission_search
                 where tenant = {tenant} and submission_id > {after} and submission_id < {before}
                 order by submission_id desc",
                tenant = self.tenant,
                after = range.0,
                before = range.1
            ),
        };
        let scan = sql_file!(
            "scan.sql",
            spellings = &self.spellings,
            scanned_max = SCANNED_MAX,
            limit = i64::from(size),
            rows,
            has_words = words::has_words(self.tenant, sql!("s.search_text"), words)
        );
        let rows: Vec<(Uuid, bool, bool)> = scan.load(&mut self.pool.get().await?).await?;
        let end = rows.last().filter(|(_, _, is_at_limit)| *is_at_limit || rows.len() == usize::from(size));
        let next = end.map(|(id, ..)| *id).or(among.and_then(|found| found.next));
        Ok(Found { ids: rows.into_iter().filter_map(|(id, is_match, _)| is_match.then_some(id)).collect(), next })
    }
}
