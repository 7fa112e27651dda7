//! The key figures of the overview. One that is not current shows as a dash, so that it cannot look healthy.

use chrono::TimeDelta;
use judge_relay_protocol::controller::report::working;
use judge_relay_store::delivery::controller::status::ControllerStatus;
use judge_relay_store::delivery::lanes::OldestWaiting;
use judge_relay_store::operator::dead_letters::Group;
use judge_relay_store::reports::statistics::{Stage, Statistics};
use maud::{Markup, html};

use super::{controller_state, needs_observer_key};
use crate::context::PageContext;
use crate::labels::{Label as L, fill};
use crate::parts::{number, rate, span, upper_bound};

/// A wait for a verdict stands out above the first of these, and is an alarm above the second.
const SLOW: [TimeDelta; 2] = [TimeDelta::minutes(1), TimeDelta::minutes(5)];
/// Statistics that end earlier than this are not current.
const COUNTED_WITHIN: TimeDelta = TimeDelta::minutes(1);

#[derive(Default)]
struct Tile {
    value: String,
    note: String,
    /// `warn`, `bad` or nothing.
    colour: &'static str,
    /// The page with details.
    page: Option<String>,
}

/// The tiles, each with its key and title.
pub(super) struct Tiles([(&'static str, L, Tile); 6]);

impl Tiles {
    /// An argument is `None` while its panel is not current.
    pub(super) fn of(
        context: &PageContext,
        recent: Option<&Statistics>,
        oldest: Option<&Option<OldestWaiting>>,
        dead_letters: Option<&[Group]>,
        controller: Option<&ControllerStatus>,
    ) -> Tiles {
        let recent = recent.filter(|recent| context.now - recent.counted_until < COUNTED_WITHIN);
        let tiles = [
            (
                "submissions",
                L::SubmissionsPerMinute,
                recent.and_then(|recent| per_minute(context, recent, Stage::Submit)),
            ),
            ("verdicts", L::VerdictsPerMinute, recent.and_then(|recent| per_minute(context, recent, Stage::Verdict))),
            ("latency", L::TimeToVerdict, recent.and_then(|recent| latency(context, recent))),
            ("oldest", L::OldestWaiting, oldest.map(|oldest| waiting(context, oldest.as_ref()))),
            ("parked", L::DeadLetters, dead_letters.map(|groups| parked(context, groups))),
            (
                "judgers",
                controller.map_or(L::Judgers, super::judgers_label),
                controller.map(|controller| judgers(context, controller)),
            ),
        ];
        let unknown = || Tile { value: "–".to_owned(), ..Tile::default() };
        Tiles(tiles.map(|(key, title, tile)| (key, title, tile.unwrap_or_else(unknown))))
    }

    /// Whether one of them stands out.
    pub(super) fn has_alarm(&self) -> bool {
        self.0.iter().any(|(.., tile)| !tile.colour.is_empty())
    }

    /// Renders them.
    pub(super) fn row(&self, context: &PageContext) -> Markup {
        html! { div.tiles.glance { @for (key, title, tile) in &self.0 {
            div.tile.(tile.colour) data-key=(key) {
                h2 { (context.label(*title)) }
                div.big { @if let Some(page) = &tile.page { a href=(context.to(page)) { (tile.value) } } @else { (tile.value) } }
                small title=(tile.note) { (tile.note) }
            }
        } } }
    }
}

fn colour_of(wait: TimeDelta) -> &'static str {
    ["", "warn", "bad"][SLOW.iter().filter(|limit| wait > **limit).count()]
}

/// The rate of live work. The verdicts of rejudges are in the note, and the copies that comparisons submit are left out.
fn per_minute(context: &PageContext, recent: &Statistics, stage: Stage) -> Option<Tile> {
    let counted = recent.stage(stage)?;
    let rate_of = |count| recent.per_minute(counted.points.first()?.from, counted.points.len(), count).map(rate);
    let note = match counted.figures.rejudged {
        rejudged @ 1.. if stage == Stage::Verdict => context.named(L::BesidesRejudges, &rate_of(rejudged)?),
        _ => context.label(L::LastFiveMinutes).to_owned(),
    };
    Some(Tile { value: rate_of(counted.figures.live())?, note, colour: "", page: Some("charts".to_owned()) })
}

/// The slowest lane, except the one for rejudges, which are meant to wait.
fn latency(context: &PageContext, recent: &Statistics) -> Option<Tile> {
    let lanes = recent.stage(Stage::Verdict)?.lanes.iter().filter(|one| one.lane != "rejudge");
    let (lane, most) = lanes
        .filter_map(|one| Some((&one.lane, one.figures.p95?)))
        .max_by(|one, other| one.1.ms.total_cmp(&other.1.ms))?;
    Some(Tile {
        value: upper_bound(context.preferences, most),
        note: context.named(L::InLane, lane),
        colour: colour_of(TimeDelta::milliseconds(most.ms as i64)),
        page: Some(format!("charts?lane={lane}")),
    })
}

fn waiting(context: &PageContext, oldest: Option<&OldestWaiting>) -> Tile {
    let Some(oldest) = oldest else {
        let value = span(context.preferences, TimeDelta::zero());
        return Tile { value, note: context.label(L::NoneIsWaiting).to_owned(), ..Tile::default() };
    };
    let wait = (context.now - oldest.created_at).max(TimeDelta::zero());
    Tile {
        value: span(context.preferences, wait),
        note: context.named(L::WaitsSince, &context.preferences.time_as(oldest.created_at, "%H:%M")),
        colour: colour_of(wait),
        page: (oldest.tenant == context.caller.tenant).then(|| format!("submissions/{}", oldest.id)),
    }
}

fn parked(context: &PageContext, groups: &[Group]) -> Tile {
    let count: i64 = groups.iter().map(|group| group.count).sum();
    let note = if count > 0 { L::ParkedNeedOperator } else { L::NothingIsParked };
    let colour = if count > 0 { "bad" } else { "" };
    Tile { value: number(count), note: context.label(note).to_owned(), colour, page: Some("dead-letters".to_owned()) }
}

fn judgers(context: &PageContext, controller: &ControllerStatus) -> Tile {
    let state = controller_state(controller);
    let colour = match controller.lost_judgers {
        _ if state != L::Available || controller.judgers_at_fault => "bad",
        Some(lost) if lost.are_many() => "bad",
        Some(_) => "warn",
        None => "",
    };
    let Some(judgers) = &controller.judgers else {
        let cause = match state {
            L::Available if needs_observer_key(controller) => L::NeedsObserverKey,
            L::Available => L::JudgeStatusIsMissing,
            _ => state,
        };
        return Tile { value: "–".to_owned(), note: context.label(cause).to_owned(), colour, page: None };
    };
    let (load, capacity) = judgers.iter().fold((0, 0), |sum, judger| (sum.0 + judger.load, sum.1 + judger.capacity));
    let note = match state {
        L::Available => fill(context.label(L::SlotsBusy), &[&number(load), &number(capacity)]),
        _ => context.label(state).to_owned(),
    };
    let before = controller.lost_judgers.map(|lost| format!(" / {}", number(lost.before))).unwrap_or_default();
    Tile { value: number(working(judgers)) + &before, note, colour, page: None }
}
