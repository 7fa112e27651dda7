//! The list of submissions as a CSV file.

use judge_relay_api::error::ApiError;
use judge_relay_api::listing::patience;
use judge_relay_api::paging::cursor_of;
use judge_relay_store::problems::languages::of_site;
use judge_relay_store::reports::names::{NameKind, Names};
use judge_relay_store::reports::search::Search;
use judge_relay_store::reports::selection::{ExportedRow, Page};

use super::requested;
use crate::context::PageContext;
use crate::csv::{self, Sheet, maybe};

const COLUMNS: &str = "id external_id user_id user_name problem_id problem_name contest_id contest_name course_id \
    language lane state verdict time_max_ms memory_max_bytes created_at judged_at excluded_at score max_score groups";
const INDEXING: &str =
    "the search index is catching up, so the search would miss submissions; try again, or use other conditions";

/// One page of the download. `names` has those of the earlier pages, which aren't looked up again.
pub(in crate::pages) async fn sheet(context: &PageContext, names: &mut Names) -> Result<Sheet, ApiError> {
    let api = &context.api;
    let tenant = &context.caller.tenant;
    let list = requested(context, &api.lane_names().await?)?;
    let search = api.store(Search::start(&api.pool, tenant, &list.terms, patience(api))).await?;
    // A file cannot say that it is incomplete.
    if search.is_indexing {
        return Err(ApiError::NotNow(INDEXING.into()));
    }
    let page: Page<ExportedRow> =
        api.store(search.page_of(&list.selection, list.before, list.limit, patience(api))).await?;
    api.store(names.add(&api.pool, tenant, page.rows.iter().flat_map(named_ids))).await?;
    let languages = api.store(of_site(&api.pool)).await?;

    let cells = |row: ExportedRow| {
        let groups = row.group_scores()?.into_iter().map(|group| format!("{}: {}", group.name, group.score));
        let user_name = names.get(NameKind::User, &row.user_id);
        let problem_name = names.get(NameKind::Problem, &row.problem_id);
        let contest_name = row.contest_id.as_deref().and_then(|id| names.get(NameKind::Contest, id));
        Ok(vec![
            row.id.to_string(),
            row.external_id.unwrap_or_default(),
            row.user_id,
            maybe(user_name),
            row.problem_id,
            maybe(problem_name),
            row.contest_id.unwrap_or_default(),
            maybe(contest_name),
            row.course_id.unwrap_or_default(),
            row.spelling.map(|spelling| languages.language_of(&spelling)).unwrap_or_default(),
            row.lane,
            row.state,
            row.verdict.unwrap_or_default(),
            maybe(row.time_max_ms),
            maybe(row.memory_max_bytes),
            csv::time(context, row.created_at),
            csv::time(context, row.judged_at),
            csv::time(context, row.excluded_at),
            row.score.unwrap_or_default(),
            row.max_score.unwrap_or_default(),
            groups.collect::<Vec<_>>().join("; "),
        ])
    };
    let rows = page.rows.into_iter().map(cells).collect::<Result<_, ApiError>>()?;
    Ok(Sheet { name: "submissions", columns: COLUMNS.split(' ').collect(), rows, next: page.next.map(cursor_of) })
}

fn named_ids(row: &ExportedRow) -> impl Iterator<Item = (NameKind, &str)> {
    let contest = row.contest_id.as_deref().map(|id| (NameKind::Contest, id));
    [(NameKind::User, row.user_id.as_str()), (NameKind::Problem, row.problem_id.as_str())].into_iter().chain(contest)
}
