//! The menu, and each page's place in the manual. The command palette offers the same links.

use judge_relay_api::auth::Permission::{self, ManageTokens, Operate, ReadStatus};
use maud::{Markup, html};

use super::context::PageContext;
use super::counts::Counts;
use super::labels::Label as L;

/// A page's path, its name, who may see it, and where its Help link leads.
type MenuLink = (&'static str, L, Permission, &'static str);

/// The links that are always in view. A page whose link shows a count belongs here.
const EVERYDAY: &[MenuLink] = &[
    ("", L::Overview, ReadStatus, DASHBOARD_GUIDE),
    ("problems", L::UploadedProblems, ReadStatus, "docs/guides/problems.md"),
    ("submissions", L::Submissions, ReadStatus, "docs/guides/dashboard.md#search"),
    ("grading", L::Grading, Operate, "docs/start/course.md#3-grade-the-download"),
    ("results", L::Results, ReadStatus, "docs/guides/results.md"),
    ("rejudges", L::Rejudges, ReadStatus, "docs/guides/rejudging.md"),
    ("dead-letters", L::DeadLetters, ReadStatus, "docs/operating/operations.md#retry-parked-submissions"),
];

/// The groups that are collapsed, except on their own pages.
const GROUPS: [(L, &[MenuLink]); 2] = [
    (
        L::GroupSystem,
        &[
            ("lanes", L::Lanes, ReadStatus, "docs/operating/fair-order.md#change-the-priorities"),
            ("charts", L::Charts, ReadStatus, "docs/operating/monitoring.md#statistics"),
            ("actors", L::Actors, ReadStatus, "docs/guides/dashboard.md#check-the-actors"),
            ("relay", L::Relay, ReadStatus, "docs/guides/dashboard.md#look-into-the-outbox-and-streams"),
            ("quarantine", L::Quarantine, ReadStatus, "docs/operating/operations.md#clear-the-quarantine"),
            ("replays", L::EventReplays, ReadStatus, "docs/operating/operations.md#replay-events"),
        ],
    ),
    (
        L::GroupAdministration,
        &[
            ("disqualifications", L::Disqualifications, ReadStatus, "docs/operating/operations.md#disqualify-a-user"),
            ("tokens", L::Tokens, ManageTokens, "docs/reference/security.md"),
            ("webhooks", L::Webhooks, ManageTokens, "docs/guides/webhooks.md"),
            ("audit", L::Audit, ReadStatus, "docs/operating/operations.md#see-who-did-what"),
            ("cutover", L::Cutover, ReadStatus, "docs/guides/cutover.md#the-cutover-page"),
        ],
    ),
];

/// The forms that the command palette opens from any page: the page, the form's ID and its title.
const FORMS: [(&str, &str, L); 4] = [
    ("problems", "upload", L::UploadProblem),
    ("rejudges", "new", L::NewRejudge),
    ("tokens", "new", L::NewToken),
    ("webhooks", "new", L::NewEndpoint),
];

const DASHBOARD_GUIDE: &str = "docs/guides/dashboard.md";

/// The link of the menu that this address belongs to.
fn link_of(address: &str) -> Option<&'static MenuLink> {
    let mut links = EVERYDAY.iter().chain(GROUPS.iter().flat_map(|(_, links)| *links));
    links.find(|(path, ..)| address.split(['/', '?']).next() == Some(path))
}

/// Whether the reader may see the link that this address belongs to.
pub(super) fn may_open(context: &PageContext, address: &str) -> bool {
    link_of(address).is_none_or(|(_, _, permission, _)| context.caller.may(*permission))
}

/// The place in the manual that explains the current page.
pub(super) fn help(context: &PageContext) -> &'static str {
    match context.page.split_once('/') {
        Some(("submissions", _)) => "docs/guides/explanations.md",
        Some(("runs", _)) => "docs/guides/runs.md",
        None if context.page == "settings" => "docs/guides/dashboard.md#change-the-display",
        _ => link_of(&context.page).map_or(DASHBOARD_GUIDE, |(.., help)| help),
    }
}

/// The links to the pages that the reader may see.
pub(super) fn links(context: &PageContext, counts: &Counts) -> Markup {
    let here = link_of(&context.page);
    let list = |group: L, links: &[MenuLink]| {
        html! { @for link @ (path, label, permission, _) in links { @if context.caller.may(*permission) {
            a href=(context.to(path)) data-command=(context.label(group)) aria-current=[(here == Some(link)).then_some("page")] {
                (icon(path)) (context.label(*label))
                @if *path == "dead-letters" { " " span.badge.bad #parked-count { (counts.parked) } }
            }
        } } }
    };
    html! {
        nav aria-label=(context.label(L::Pages)) {
            (list(L::Pages, EVERYDAY))
            // Their shared name keeps at most one group open, so the menu fits a small screen.
            @for (group, links) in GROUPS { details name="menu" open[here.is_some_and(|here| links.contains(here))] {
                summary { (context.label(group)) } (list(group, links))
            } }
        }
        // On a form's own page, the palette offers its button instead.
        @for (page, id, title) in FORMS { @if context.may_operate() && may_open(context, page) && context.page != page {
            a hidden href={ (context.to(page)) "#" (id) } data-command=(context.label(L::Actions)) {
                (context.label(title))
            }
        } }
    }
}

/// A decorative icon for a page or a control.
pub(super) fn icon(name: &str) -> Markup {
    let path = match name {
        "" => "M1.5 8h3l2-5 3 10 2-5h3",
        "submissions" => "M5 4.5 1.5 8 5 11.5M11 4.5 14.5 8 11 11.5M9 3 7 13",
        "results" => "M2 2.5h12v11H2zM2 6h12M2 9.8h12M6 2.5v11",
        "problems" => "M2 5l6-3 6 3v6l-6 3-6-3zM2 5l6 3 6-3M8 8v6",
        "grading" => "M3 2h10v12H3zM5.5 8.5l2 2 3-4.5",
        "rejudges" => "M13.5 8a5.5 5.5 0 1 1-2-4.2M12 1.5v3H9",
        "cutover" => "M2 5h11M10 2l3 3-3 3M14 11H3M6 8l-3 3 3 3",
        "lanes" => "M2 4h12M2 8h12M2 12h12M5 2.5v3M11 6.5v3M7 10.5v3",
        "charts" => "M2 2v12h12M5.5 11V8M9 11V4M12.5 11V6",
        "wall" => "M1.5 2.5h13V11h-13zM5 14h6M8 11v3",
        "dead-letters" => "M2 3.5h12v9H2zM2 4l6 5 6-5",
        "quarantine" => "M8 2l6.5 11.5h-13zM8 6.5V9M8 11.2v.1",
        "disqualifications" => "M8 2a6 6 0 1 0 0 12A6 6 0 0 0 8 2zM4 4l8 8",
        "replays" => "M3 3v10M13 3v10L6 8z",
        "actors" => "M2 2.5h12v4H2zM2 9.5h12v4H2z",
        "relay" => "M2 9v4.5h12V9M8 10V2M5 5l3-3 3 3",
        "audit" => "M3 2h10v12H3zM6 6h4M6 9h4",
        "webhooks" => "M9 1.5 3 9h4.5L7 14.5 13 7H8.5z",
        "tokens" => "M8 11a3 3 0 1 1-6 0 3 3 0 0 1 6 0M7 9l6.5-6.5M11.5 4.5l2 2",
        "menu" => "M2 4h12M2 8h12M2 12h12",
        "search" => "M11.5 7a4.5 4.5 0 1 1-9 0 4.5 4.5 0 0 1 9 0M10.5 10.5 14 14",
        "help" => "M14.5 8a6.5 6.5 0 1 1-13 0 6.5 6.5 0 0 1 13 0M6.2 6.4A1.8 1.8 0 1 1 8 8.2V9M8 11.2v.1",
        "clock" => "M14 8A6 6 0 1 1 2 8a6 6 0 0 1 12 0M8 4.5V8l2.5 1.5",
        _ => "M2 5h12l-3-3M14 11H2l3 3",
    };
    html! { svg.icon viewBox="0 0 16 16" width="16" height="16" aria-hidden="true" { path d=(path) {} } }
}
