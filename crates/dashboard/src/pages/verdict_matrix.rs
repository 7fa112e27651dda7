//! The old and new verdicts of a rejudge batch as a matrix. Each count links to its submissions.

use judge_relay_api::admin::batches::{BatchAnswer, ChangeAnswer};
use judge_relay_protocol::Verdict;
use judge_relay_store::operator::rejudge_batches::differences::NO_VERDICT;
use judge_relay_store::operator::rejudge_batches::items::ALL;
use maud::{Markup, html};

use super::differences::{left_out, rows_link};
use crate::context::PageContext;
use crate::labels::Label as L;
use crate::parts::{badge, empty, number};

/// A row for each old verdict, and a column for each new one.
pub(super) fn section(context: &PageContext, batch: &BatchAnswer) -> Markup {
    let (title, none) =
        if batch.shadow { (L::Differences, L::NoDifferences) } else { (L::ChangedVerdicts, L::NoChanges) };
    let cells: Vec<&ChangeAnswer> = batch.changes.iter().chain(&batch.unchanged).collect();
    let olds = in_order(cells.iter().map(|cell| before(cell)));
    let news = in_order(cells.iter().map(|cell| cell.after.as_str()));
    let find = |old: &str, new: &str| cells.iter().find(|cell| before(cell) == old && cell.after == new);
    html! { section.sheet.bare #matrix data-key="matrix" {
        h2 { (context.label(title)) }
        @if !cells.is_empty() {
            div.scroll { table.matrix {
                thead { tr {
                    th scope="col" { (context.label(L::MatrixCorner)) }
                    @for new in &news { th scope="col" { (badge(context, new)) } }
                } }
                tbody { @for old in &olds { tr {
                    th scope="row" { @if *old == NO_VERDICT { (context.label(L::HadNoVerdict)) } @else { (badge(context, old)) } }
                    @for new in &news { @if let Some(cell) = find(old, new) { (count(context, batch, cell)) } @else { td.quiet { "–" } } }
                } } }
            } }
        }
        @if left_out(batch) > 0 {
            p.table-notice { (context.named(L::LeftOutAreNotCounted, &number(left_out(batch)))) }
        }
        @if let rescored @ 1.. = batch.score_changes.unwrap_or_default().with_same_verdict {
            p.table-notice { (context.named(L::OnlyScoresChange, &number(rescored))) }
        } @else if batch.changes.is_empty() { (empty(context, none)) }
    } }
}

fn before(cell: &ChangeAnswer) -> &str {
    cell.before.as_deref().unwrap_or(NO_VERDICT)
}

/// Each verdict once, with Accepted first.
fn in_order<'a>(verdicts: impl Iterator<Item = &'a str>) -> Vec<&'a str> {
    let mut verdicts: Vec<&str> = verdicts.collect();
    let place = |name: &str| Verdict::ALL.iter().position(|known| known.as_str() == name).unwrap_or(usize::MAX);
    verdicts.sort_by_key(|name| (place(name), *name));
    verdicts.dedup();
    verdicts
}

fn count(context: &PageContext, batch: &BatchAnswer, cell: &ChangeAnswer) -> Markup {
    let (old, new) = (before(cell), cell.after.as_str());
    let (kind, state) = match (old, new) {
        _ if old == new => ("same", ALL),
        ("accepted", _) => ("loses", ""),
        (_, "accepted") => ("gains", ""),
        _ => ("other", ""),
    };
    let rows = rows_link(context, batch, &[("state", state), ("old_verdict", old), ("new_verdict", new)]);
    html! { td data-change=(kind) { a href=(rows) { (number(cell.count)) } } }
}
