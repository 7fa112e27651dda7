//! What the frame of every page counts: parked items in the menu, and urgent notices in the top bar.

use judge_relay_api::admin::dead_letter_reads::whose;
use judge_relay_store::operator::dead_letters;
use maud::{Markup, html};

use super::context::PageContext;
use super::labels::Label as L;
use super::panels;

/// The menu counts parked items up to this.
const PARKED_SHOWN_MAX: i64 = 99;

/// Each text is empty if there is nothing to count, or if the number is unknown.
pub(super) struct Counts {
    pub(super) parked: String,
    pub(super) urgent: String,
}

/// The data of its panel.
#[derive(Clone)]
struct Parked(i64);

impl Counts {
    pub(super) async fn read(context: &PageContext, urgent_notices: impl Future<Output = usize>) -> Counts {
        let caller = context.caller.clone();
        let reader = format!("{:?}", whose(&caller));
        let parked = panels::load(context, &reader, async move |pool| {
            Ok(Parked(dead_letters::count_open(pool, whose(&caller), PARKED_SHOWN_MAX + 1).await?))
        });
        let (parked, urgent) = tokio::join!(parked, urgent_notices);
        let parked = match parked.last().map_or(0, |parked| parked.0) {
            0 => String::new(),
            count @ ..=PARKED_SHOWN_MAX => count.to_string(),
            _ => format!("{PARKED_SHOWN_MAX}+"),
        };
        let urgent = if urgent == 0 { String::new() } else { context.named(L::UrgentCount, &urgent.to_string()) };
        Counts { parked, urgent }
    }

    /// An update replaces only a page's content. `live.js` copies the texts from there to the frame.
    pub(super) fn for_updates(&self) -> Markup {
        html! { template data-key="counts" data-parked=(self.parked) data-urgent=(self.urgent) {} }
    }
}
