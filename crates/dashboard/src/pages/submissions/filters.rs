//! The search form, the filters in effect, and the counts by state and verdict.

use judge_relay_api::error::ApiError;
use judge_relay_api::listing::patience;
use judge_relay_operations::common::fields::id_problem;
use judge_relay_protocol::Verdict;
use judge_relay_protocol::submission::State;
use judge_relay_store::reports::names::{self, NameKind};
use judge_relay_store::reports::search::{Search, choices};
use judge_relay_store::reports::selection::{Count, EXCLUDED, Group, Selection};
use maud::{Markup, Render, html};
use tokio::time::{Instant, timeout_at};

use crate::chooser;
use crate::context::PageContext;
use crate::labels::Label as L;
use crate::pages::rejudge_form::{version_choice, version_label};
use crate::pages::submission_parts::{active_filter, facet, name_and_id};
use crate::parts::{at_least, choice, condition, tenant_field, time_input};

/// The filters that are folded away, with what can have a name.
const EXACT: [(&str, L, Option<NameKind>); 8] = [
    ("user_id", L::User, Some(NameKind::User)),
    ("problem_id", L::Problem, Some(NameKind::Problem)),
    ("contest_id", L::Contest, Some(NameKind::Contest)),
    ("course_id", L::Course, None),
    ("external_id", L::ExternalId, None),
    ("lane", L::Lane, None),
    ("stuck_seconds", L::StuckFor, None),
    ("outdated", L::JudgedWith, None),
];

/// The search form. For a search text, it offers the closest users, problems and contests as exact filters.
pub(crate) async fn form(context: &PageContext, lanes: &[String], text: Option<&str>) -> Result<Markup, ApiError> {
    let (api, tenant) = (&context.api, &context.caller.tenant);
    let known = api.store(choices::languages(&api.pool, tenant)).await?;
    let mut languages: Vec<&str> = known.iter().map(String::as_str).collect();
    languages.extend(Some(context.given("language")).filter(|given| !given.is_empty() && !languages.contains(given)));
    let lanes: Vec<&str> = lanes.iter().map(String::as_str).collect();
    let active: Vec<_> = EXACT.into_iter().filter(|(filter, ..)| !context.given(filter).is_empty()).collect();
    let ids = active.iter().filter_map(|(filter, _, kind)| Some(((*kind)?, context.given(filter))));
    let ids = ids.filter(|(_, id)| id_problem(id).is_none());
    let names = api.store(names::look_up(&api.pool, tenant, ids)).await?;
    let closest = match text {
        Some(text) => api.store(choices::closest(&api.pool, tenant, text)).await?,
        None => Vec::new(),
    };
    let folded = ["language", "from", "to", "state", "verdict"];
    let folded_in_effect = folded.into_iter().filter(|filter| !context.given(filter).is_empty()).count();
    Ok(html! {
        form.sheet.stack method="get" role="search" aria-label=(context.label(L::Submissions)) {
            div.search-fields {
                label {
                    span { (context.label(L::SearchSubmissions)) }
                    input type="search" name="q" value=(text.unwrap_or(context.given("q"))) maxlength="128" autocomplete="off" placeholder=(context.label(L::SearchWordsHint));
                }
                (choice(context, "language", L::ProgramLanguage, &languages))
                (time_input(context, "from", L::SubmittedFrom))
                (time_input(context, "to", L::SubmittedBefore))
                button { (context.label(L::Search)) }
                // On a phone, the style sheet hides the other filters until this is open.
                details #unfold-filters { summary {
                    (context.label(L::ShowFilters)) @if folded_in_effect > 0 { " (" (folded_in_effect) ")" }
                } }
            }
            details.exact-filters {
                summary { (context.label(L::MoreFilters)) }
                div.grid { @for (filter, label, kind) in EXACT {
                    @match (filter, kind) {
                        (_, Some(kind)) => (chooser::field(context, filter, kind)),
                        ("lane", _) => (choice(context, filter, label, &lanes)),
                        ("outdated", _) => (version_choice(context, filter)),
                        _ => (condition(context, filter, label)),
                    }
                } }
            }
            @for filter in ["state", "verdict"] { input type="hidden" name=(filter) value=(context.given(filter)); }
            (tenant_field(context))
            @if !active.is_empty() {
                div.facets { span { (context.label(L::FiltersInEffect)) } @for (filter, label, kind) in &active {
                    @let id = context.given(filter);
                    @if *filter == "outdated" {
                        (active_filter(context, filter, *label, &context.label(version_label(id == "true")).render()))
                    } @else {
                        (active_filter(context, filter, *label, &name_and_id(id, kind.and_then(|kind| names.get(kind, id)))))
                    }
                } }
            }
            @if !closest.is_empty() {
                div.facets #closest { span { (context.label(L::ShowOnly)) } @for one in &closest {
                    @let filter = format!("{}_id", one.kind);
                    a.facet href=(context.with(&[(&filter, &one.id), ("q", ""), ("search", ""), ("after", "")])) {
                        @for (_, label, _) in EXACT.iter().filter(|(name, ..)| *name == filter) { small { (context.label(*label)) } }
                        " " span.clip { (name_and_id(&one.id, one.name.as_deref())) }
                    }
                } }
            }
        }
    })
}

fn is_open(state: &str) -> bool {
    matches!(state, "open" | "pending" | "judging" | "parked")
}

/// The counts, as links. Each is the number of rows that its link leads to. A slow count is left out.
pub(super) async fn counts(context: &PageContext, search: &Search<'_>, selection: &Selection) -> Markup {
    let deadline = Instant::now() + context.api.store_limit / 2;
    let count = async |state: Option<&str>| {
        let wider = Selection { state: state.map(str::to_owned), verdict: None, ..selection.clone() };
        let counting = context.api.store(search.count(&wider, None, patience(&context.api) / 2));
        timeout_at(deadline, counting).await.ok()?.ok()
    };
    let (state, verdict) = (context.given("state"), context.given("verdict"));
    let all = count(None).await;
    // Unfinished submissions are few, and matter however old they are.
    let open = match &all {
        Some(counts) if !counts.is_exact => count(Some("open")).await,
        _ => all.clone(),
    };
    let excluded = if state == EXCLUDED { count(Some(EXCLUDED)).await } else { None };
    let sum = |state: &str, verdict: &str| {
        let counts = if state == EXCLUDED {
            excluded.as_ref()?
        } else if is_open(state) {
            open.as_ref()?
        } else {
            all.as_ref()?
        };
        let has_state = |group: &Group| {
            matches!(state, "" | EXCLUDED)
                || group.state.as_str() == state
                || state == "open" && is_open(group.state.as_str())
        };
        Some(counts.sum(|group| {
            has_state(group)
                && (verdict.is_empty() || group.verdict.as_ref().is_some_and(|its| its.as_str() == verdict))
        }))
    };
    let link = |filter, value, count: Option<Count>| {
        let label = match value {
            "" => context.label(L::EveryRow).to_owned(),
            "open" => context.label(L::Unfinished).to_owned(),
            _ => context.preferences.word(value),
        };
        facet(context, filter, value, &label, count.map(at_least))
    };
    html! {
        div.facet-rows {
            div.facets {
                span { (context.label(L::State)) }
                @for value in ["", "open"].into_iter().chain(State::ALL.map(State::as_str)).chain([EXCLUDED]) {
                    (link("state", value, sum(value, verdict)))
                }
            }
            div.facets {
                span { (context.label(L::Verdict)) }
                (link("verdict", "", None))
                @for value in Verdict::ALL.map(Verdict::as_str) {
                    @let count = sum(state, value);
                    @if value == verdict || count != Some(Count { count: 0, is_exact: true }) { (link("verdict", value, count)) }
                }
            }
        }
    }
}
