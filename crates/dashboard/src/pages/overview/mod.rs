//! The overview: key figures and notices first, then lanes, judgers and the stages. The wall screen is its read-only
//! part. An actor appears only in a notice.

mod first_steps;
mod journey;
mod notices;
mod tiles;

use chrono::TimeDelta;
use judge_relay_api::admin::dead_letter_reads::whose;
use judge_relay_operations::reports::status::{Facts, Notice, NoticeCode, StatusText, oldest_seconds};
use judge_relay_protocol::controller::Availability;
use judge_relay_protocol::controller::judge::JudgeKind;
use judge_relay_protocol::judger_status::SandboxStatus;
use judge_relay_store::delivery::controller::status::{self, ControllerStatus};
use judge_relay_store::delivery::{attempts, lanes as lane_store};
use judge_relay_store::reports::statistics::{self, Span, markers};
use judge_relay_store::{Pool, StoreResult};
use maud::{Markup, html};

use self::tiles::Tiles;
use super::{charts, lanes};
use crate::chart::Timeline;
use crate::context::PageContext;
use crate::labels::Label as L;
use crate::layout::Page;
use crate::navigation::icon;
use crate::panels;
use crate::parts::{maybe_time, number, verbatim};

/// The key figures cover this period.
const RECENT: TimeDelta = TimeDelta::minutes(5);

/// Renders the overview or the wall screen.
pub(super) async fn page(context: &PageContext, is_wall: bool) -> Page {
    let now = context.now;
    let caller = &context.caller;
    let reader = format!("{:?}", whose(caller));
    let tenant = caller.tenant.clone();
    let (first_steps, statistics, lanes, controller, oldest, facts) = tokio::join!(
        async {
            if is_wall {
                html! {}
            } else {
                first_steps::section(context).await
            }
        },
        panels::load(context, &reader, async move |pool| {
            let hour = statistics::read(pool, Span::Hour, None).await?;
            let recent = statistics::read_range(pool, Span::Hour, now - RECENT..now, None).await?;
            Ok((hour, recent, markers::list(pool, now - TimeDelta::hours(1)..now, &tenant, None).await?))
        }),
        panels::load(context, "", lane_store::report),
        panels::load(context, "", async |pool| Ok((
            status::read(pool).await?,
            attempts::oldest_live_seconds(pool).await?
        ))),
        panels::load(context, "", lane_store::oldest_waiting),
        panels::load(context, &reader, facts_query(context)),
    );
    let facts = context.caller.view(facts);
    let notices = notices::of_panel(context, &facts, is_wall);
    let (status, oldest_attempt) = controller.current().map(|(status, oldest)| (status, *oldest)).unzip();
    let title = context.label(if is_wall { L::WallScreen } else { L::Overview });
    let recent = statistics.current().map(|(_, recent, _)| recent);
    let dead_letters = facts.current().map(|facts| facts.dead_letters.as_slice());
    let tiles = Tiles::of(context, recent, oldest.current(), dead_letters, status);
    let body = html! {
        @if is_wall { h1 { span.skip { (title) " " } (summary(context, &notices, &tiles, facts.current().is_some())) } } @else {
            div.lead {
                h1 { (title) }
                a.button.plain href=(context.to("wall")) data-command=(context.label(L::Pages)) { (icon("wall")) (context.label(L::WallScreen)) }
            }
        }
        (first_steps)
        (tiles.row(context))
        div.panels {
            section.sheet #notices { (notices::list(context, &facts, &notices, is_wall)) }
            section.sheet #throughput { (statistics.show(context, L::Throughput, |(statistics, _, markers)| {
                charts::throughput(context, &Timeline { statistics, markers })
            })) }
            section.sheet.bare.whole[!is_wall] #lanes { (lanes.show(context, L::Lanes, |all| {
                lanes::table(context, all, context.may_control() && !is_wall, false)
            })) }
            section.sheet.whole[!is_wall] #controller { (controller.show(context, L::Controller, |(status, _)| self::controller(context, status))) }
            @if !is_wall { section.sheet.whole #journey {
                (statistics.heading(context, context.label(L::Journey)))
                (journey::stages(context, facts.current(), statistics.last().map(|(hour, ..)| hour), oldest_attempt.flatten()))
            } }
        }
    };
    Page::live(title, body)
}

/// How many of the overview's notices are urgent for this reader.
pub(crate) async fn urgent_notices(context: &PageContext) -> usize {
    recent_notices(context).await.iter().filter(|notice| notice.urgent).count()
}

/// The notices that may explain why a submission waits, for the pages of submissions and batches.
pub(super) async fn outages(context: &PageContext) -> Markup {
    let notices = recent_notices(context).await;
    html! { @for notice in notices.iter().filter(|notice| notice.delays_judging()) {
        p.alarm data-code=(notice.code) {
            (context.label(L::MayBeDelayedBy)) " "
            a href=(context.to("")) { (context.preferences.phrase(&notice.phrase)) }
        }
    } }
}

async fn recent_notices(context: &PageContext) -> Vec<Notice> {
    let reader = format!("{:?}", whose(&context.caller));
    let facts = context.caller.view(panels::load_rarely(context, &reader, facts_query(context)).await);
    notices::of_panel(context, &facts, false)
}

fn facts_query(context: &PageContext) -> impl AsyncFnOnce(&Pool) -> StoreResult<Facts> + use<> {
    let caller = context.caller.clone();
    let streams = context.api.streams.clone();
    let sees_other_tenants = caller.sees_other_tenants(&context.api);
    async move |pool: &Pool| {
        let mut facts = Facts::read(pool, whose(&caller), oldest_seconds()).await?;
        if sees_other_tenants {
            facts.add_other_tenants(pool).await?;
        }
        facts.stores.add_groups(&streams).await;
        Ok(facts)
    }
}

/// The state in a few words, to be read from across a room.
fn summary(context: &PageContext, notices: &[Notice], tiles: &Tiles, is_current: bool) -> Markup {
    let (colour, text) = match notices {
        [] if tiles.has_alarm() => ("warn", context.label(L::VerdictsAreLate).to_owned()),
        [] if is_current => ("good", context.label(L::AllIsWell).to_owned()),
        [] => ("warn", context.label(L::NoticesUnknown).to_owned()),
        _ => {
            let colour = if notices.iter().any(notices::is_alarm) { "bad" } else { "warn" };
            (colour, context.named(L::NoticeCount, &number(notices.len())))
        }
    };
    html! { span.badge.(colour) { (text) } }
}

fn controller_state(controller: &ControllerStatus) -> L {
    match controller.state {
        Availability::Available if controller.judge == JudgeKind::Judger && controller.observer_error.is_some() => {
            L::JudgerIsNotResponding
        }
        Availability::Available if controller.no_judger => L::NothingIsJudged,
        Availability::Available => L::Available,
        Availability::Unreachable => L::NotReached,
        Availability::Rejecting => L::Rejecting,
        Availability::Silent => L::Silent,
        Availability::Failing => L::JudgersFail,
    }
}

fn controller(context: &PageContext, controller: &ControllerStatus) -> Markup {
    let state = controller_state(controller);
    let is_available = state == L::Available;
    html! {
        dl.facts {
            div { dt { (context.label(L::State)) } dd { span.badge.good[is_available].bad[!is_available] { (context.label(state)) } } }
            div { dt { (context.label(L::LastHeard)) } dd { (maybe_time(context, controller.last_heard_at)) } }
            div { dt { (context.label(L::Unstarted)) } dd { (number(controller.unstarted)) } }
            div { dt { (context.label(L::HeldForTheJudge)) } dd { (number(controller.held)) } }
            @if let Some(undelivered) = controller.undelivered { div { dt { (context.label(L::Undelivered)) } dd { (number(undelivered)) } } }
        }
        @match controller.judgers.as_deref() {
            None if needs_observer_key(controller) => p.quiet { (context.label(L::JudgersUnknown)) },
            None => p.quiet { (context.label(L::JudgeStatusIsMissingHelp)) },
            Some([]) if controller.judge == JudgeKind::Judger => p { (context.preferences.text(StatusText::NoSandbox)) },
            Some([]) => p { (context.preferences.text(NoticeCode::NoJudger)) },
            Some(judgers) => ul.judgers tabindex="0" aria-label=(context.label(judgers_label(controller))) { @for judger in judgers { li {
                div { span.clip { (verbatim(&judger.name)) } span.number { (number(judger.load)) " / " (number(judger.capacity)) } }
                progress max=(judger.capacity.max(1)) value=(judger.load) aria-label=(context.label(L::JudgerLoad)) {}
                @if let Some(sandbox) = controller.sandboxes.iter().flatten().find(|sandbox| sandbox.name == judger.name) { (sandbox_state(context, sandbox)) }
            } } },
        }
    }
}

/// Whether that is why the workers are unknown. The included judger needs no key, and a key that fails leaves an error.
fn needs_observer_key(controller: &ControllerStatus) -> bool {
    controller.judge == JudgeKind::Heng && controller.observer_error.is_none()
}

fn judgers_label(controller: &ControllerStatus) -> L {
    match controller.judge {
        JudgeKind::Judger => L::Sandboxes,
        JudgeKind::Heng => L::Judgers,
    }
}

/// Without error texts: this panel is the same for every reader. The notices have them.
fn sandbox_state(context: &PageContext, sandbox: &SandboxStatus) -> Markup {
    let failed = sandbox.broken_languages();
    html! {
        @if sandbox.fault.is_some() { div { span.badge.bad { (context.label(L::SandboxHasFault)) } } } @else {
            div { small { (verbatim(&sandbox.languages.join(", "))) } }
            @if !failed.is_empty() { div { small { (context.label(L::FailedLanguages)) " " (verbatim(&failed.join(", "))) } } }
        }
    }
}
