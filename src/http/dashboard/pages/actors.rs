//! The actors of every living process: what state they are in, what they wait for, what failed last; and their restart.

use maud::{Markup, html};

use super::super::super::error::ApiError;
use super::super::desk::Desk;
use super::super::labels::Label as L;
use super::super::layout::Page;
use super::super::parts::{Button, badge, empty, maybe_time, number, time};
use super::super::problems::is_unwell;
use crate::store::actors::{self as store, ToldActor, ToldActors};

/// The page.
pub(super) async fn page(desk: &Desk) -> Result<Page, ApiError> {
    let processes = desk.caller.view(desk.api.store(store::living(&desk.api.pool)).await?);
    let body = html! {
        div.lead { div { h1 { (desk.say(L::Actors)) } p.quiet { (desk.say(L::ActorsHelp)) } } }
        @if desk.may_operate() && !desk.may_control() { p.quiet { (desk.say(L::NeedsSharedControls)) } }
        @if processes.is_empty() { section.sheet.bare { (empty(desk, L::NoProcess)) } }
        @for process in &processes { (of_process(desk, process, processes.len() > 1)) }
    };
    Ok(Page::live(desk.say(L::Actors), body))
}

fn of_process(desk: &Desk, process: &ToldActors, has_others: bool) -> Markup {
    html! {
        section.sheet.bare data-key=(process.instance_id) {
            h2.panel { (process.hostname) " " small { (process.instance_id) " · " (desk.say(L::Told)) " " (maybe_time(desk, process.reported_at)) } }
            div.scroll { table {
                thead { tr {
                    th { (desk.say(L::Actor)) } th { (desk.say(L::State)) } th { (desk.say(L::WaitsFor)) } th.number { (desk.say(L::Restarts)) }
                    th { (desk.say(L::LastPass)) } th { (desk.say(L::LastFailure)) }
                    @if desk.may_control() { th { span.skip { (desk.say(L::Actions)) } } }
                } }
                tbody { @for actor in &process.actors { (row(desk, process, actor, has_others)) } }
            } }
        }
    }
}

fn row(desk: &Desk, process: &ToldActors, actor: &ToldActor, has_others: bool) -> Markup {
    let instance = process.instance_id.to_string();
    let sends = [("instance", instance.as_str())];
    let call = format!("admin/actors/{}:restart", actor.name);
    let object = format!("{} ({})", actor.name, process.hostname);
    let here = Button {
        sends: &sends,
        ..Button::plain(desk, call.clone(), [L::Restart, L::RestartActor, L::RestartAsks], &object)
    };
    let everywhere =
        Button::plain(desk, call, [L::RestartEverywhere, L::RestartActorEverywhere, L::RestartAsks], &actor.name);
    html! {
        tr data-key=(actor.name) {
            td { (actor.name) }
            td { (badge(desk, &actor.state)) }
            td { div.fixed { @if let Some(why) = &actor.hindrance { (why) } @else { (actor.waits_for) } } }
            td.number { (number(i64::try_from(actor.restarts).unwrap_or(i64::MAX))) }
            td { div.fixed { (maybe_time(desk, actor.last_pass.as_ref().map(|pass| pass.at)))
                @if let Some(error) = actor.last_pass.as_ref().and_then(|pass| pass.error.as_ref()) { " " span.alarm { (error) } } } }
            td { div.fixed { @if let Some(failure) = &actor.last_failure { (time(desk, failure.at)) " " (failure.text) } @else { "–" } } }
            @if desk.may_control() { td { div.bar { (here.of(desk)) @if has_others { (everywhere.of(desk)) } @if process.drills { (failure(desk, actor, &instance, &object)) } } } }
        }
    }
}

/// A rehearsal, in processes that allow it.
fn failure(desk: &Desk, actor: &ToldActor, instance: &str, object: &str) -> Markup {
    html! {
        form.act.bar data-url=(desk.api(&format!("admin/actors/{}:crash", actor.name)))
            data-confirm=(desk.named(L::CrashActor, object)) data-ask=(desk.say(L::MakeItFailAsks)) {
            input type="hidden" name="instance" value=(instance);
            select name="how" aria-label=(desk.say(L::MakeItFail)) { @for how in ["panic", "stop", "hang"] { option value=(how) { (how) } } }
            button.danger { (desk.say(L::MakeItFail)) }
        }
    }
}

/// The actors of the process that answers, in short.
pub(super) fn short(desk: &Desk, actors: &[ToldActor]) -> Markup {
    html! {
        div.scroll { table { tbody { @for actor in actors {
            tr data-key=(actor.name) {
                td { (actor.name) }
                td { (state(desk, actor)) }
                td.number { (number(i64::try_from(actor.restarts).unwrap_or(i64::MAX))) " " small { (desk.say(L::Restarts)) } }
                td.wide { @if let Some(failure) = &actor.last_failure { (time(desk, failure.at)) " " (failure.text) } }
            }
        } } } }
    }
}

fn state(desk: &Desk, actor: &ToldActor) -> Markup {
    let is_unwell = actor.state == "running" && is_unwell(actor);
    badge(desk, if is_unwell { "failing" } else { &actor.state })
}
