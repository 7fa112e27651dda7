//! The reader's time zone, language and theme.

use judge_relay_tabular::NamedZone;
use maud::html;

use crate::context::PageContext;
use crate::labels::{Label as L, Language};
use crate::layout::Page;
use crate::preferences::Preferences;

/// The other names of the time zone database are aliases and fixed offsets.
const REGIONS: [&str; 9] =
    ["Africa/", "America/", "Antarctica/", "Asia/", "Atlantic/", "Australia/", "Europe/", "Indian/", "Pacific/"];

/// Renders the page. Saving returns to the page in the parameter `back`.
pub(super) fn page(context: &PageContext) -> Page {
    let current = context.preferences;
    let is_offered = |zone: &NamedZone| {
        [NamedZone::UTC, current.zone].contains(zone) || REGIONS.iter().any(|region| zone.name().starts_with(region))
    };
    let offset = |zone| Preferences { zone, ..current }.offset(context.now);
    let body = html! {
        div.lead { div { h1 { (context.label(L::DisplaySettings)) } p.quiet { (context.label(L::DisplaySettingsHelp)) } } }
        form.sheet.stack.narrow method="get" action="look" {
            label { span { (context.label(L::TimeZone)) } select name="zone" translate="no" {
                @for zone in NamedZone::all().filter(is_offered) {
                    option value=(zone.name()) selected[zone == current.zone] { (zone.name()) @if zone != NamedZone::UTC { " (" (offset(zone)) ")" } }
                }
            } }
            label { span { (context.label(L::DisplayLanguage)) } select name="language" {
                @for language in Language::ALL {
                    option value=(language.word()) lang=(language.word()) selected[language == current.language] { (language.name()) }
                }
            } }
            label { span { (context.label(L::Theme)) } select name="colours" {
                @for (word, label) in [("system", L::AsTheSystem), ("light", L::Light), ("dark", L::Dark)] {
                    option value=(word) selected[current.colours == Some(word)] { (context.label(label)) }
                }
            } }
            input type="hidden" name="to" value=(context.given("back"));
            div { button #save { (context.label(L::Save)) } }
        }
    };
    Page::still(context.label(L::DisplaySettings), body)
}
