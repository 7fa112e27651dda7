//! Performance targets for two cores shared by all components, and whether a figure meets them.

use std::fmt;

use serde::Serialize;

use super::report::{Figure, print};

/// What is compared with the aim.
#[derive(Clone, Copy)]
enum Of {
    /// The figure itself.
    Figure,
    /// The ratio to the baseline.
    Ratio,
}

#[derive(Clone, Copy)]
enum Aim {
    AtLeast(f64),
    AtMost(f64),
}

struct Target {
    id: &'static str,
    of: Of,
    aim: Aim,
    /// The smallest scale to which the target applies.
    scale: u64,
}

const fn ratio(id: &'static str, least: f64, scale: u64) -> Target {
    Target { id, of: Of::Ratio, aim: Aim::AtLeast(least), scale }
}

const fn least(id: &'static str, least: f64) -> Target {
    Target { id, of: Of::Figure, aim: Aim::AtLeast(least), scale: 0 }
}

const fn most(id: &'static str, most: f64, scale: u64) -> Target {
    Target { id, of: Of::Figure, aim: Aim::AtMost(most), scale }
}

/// Finished rows beside which claims and effects must be nearly as fast as in empty tables.
const FINISHED: u64 = 10_000_000;
/// Seconds that a transaction was open.
const HELD: u64 = 600;

const TARGETS: &[Target] = &[
    ratio("relay/per_second", 0.7, 0),
    least("relay/per_second", 25_000.0),
    ratio("apply/per_second", 0.7, 0),
    ratio("callbacks/per_second", 0.7, 0),
    most("callbacks/paced_p99_ms", 5.0, 0),
    ratio("submit/per_second", 0.7, 0),
    ratio("submit_batch/per_second", 0.7, 0),
    ratio("waits/per_second", 0.9, 2_000),
    least("end_to_end/per_second", 4_000.0),
    most("end_to_end/processor_ms", 0.5, 0),
    ratio("judger/per_second", 0.8, 100),
    most("judger/run_added_ms", 50.0, 20),
    most("idle_latency/post_p50_ms", 2.0, 0),
    most("idle_latency/post_p99_ms", 8.0, 0),
    most("idle_latency/verdict_p50_ms", 4.0, 0),
    most("idle_latency/verdict_p99_ms", 12.0, 0),
    most("idle/processor_percent", 1.0, 0),
    most("idle/questions", 10.0, 0),
    most("memory/resident_mib", 96.0, 100_000),
    ratio("backlog_claim/per_second", 0.9, FINISHED),
    ratio("backlog_apply/per_second", 0.9, FINISHED),
    ratio("bloat/per_second", 0.7, HELD),
    most("bloat/recovery_seconds", 60.0, HELD),
    most("desk/slowest_ms", 100.0, 1_000_000),
];

/// Whether a target is met.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Judgement {
    /// The figure's.
    pub id: String,
    /// The target in words.
    pub target: String,
    /// None: it applies to a larger scale than what was measured.
    pub met: Option<bool>,
}

impl fmt::Display for Judgement {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let met = match self.met {
            Some(true) => "met",
            Some(false) => "not met",
            None => "not at this scale",
        };
        write!(f, "{}: {met}", self.target)
    }
}

/// Every target of a figure.
pub(super) fn judge(figure: &Figure) -> Vec<Judgement> {
    TARGETS.iter().filter(|target| target.id == figure.id).map(|target| judgement(target, figure)).collect()
}

fn judgement(target: &Target, figure: &Figure) -> Judgement {
    let (value, unit) = match target.of {
        Of::Figure => (figure.figure, ""),
        Of::Ratio => (figure.ratio.unwrap_or(0.0), " of the floor"),
    };
    // An aim has the decimals that it was set with.
    let aim = |aim: f64| if aim < 1.0 { aim.to_string() } else { print(aim) };
    let (is_met, text) = match target.aim {
        Aim::AtLeast(least) => (value >= least, format!("at least {}{unit}", aim(least))),
        Aim::AtMost(most) => (value <= most, format!("at most {}{unit}", aim(most))),
    };
    let is_at_scale = figure.scale.unwrap_or(0) >= target.scale;
    Judgement { id: figure.id.clone(), target: text, met: is_at_scale.then_some(is_met) }
}

/// The figures that have a target.
pub fn target_ids() -> impl Iterator<Item = &'static str> {
    TARGETS.iter().map(|target| target.id)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_target_is_met_by_the_figure_or_its_ratio_and_only_at_its_scale() {
        let relay = judge(&Figure::beside("relay/per_second", "", 24_000.0, 30_000.0));
        assert_eq!(relay.iter().map(|judged| judged.met).collect::<Vec<_>>(), [Some(true), Some(false)]);
        assert_eq!(relay[0].to_string(), "at least 0.7 of the floor: met");
        assert_eq!(relay[1].to_string(), "at least 25,000: not met");
        let claim = |scale| judge(&Figure::beside("backlog_claim/per_second", "", 95.0, 100.0).scale(scale))[0].met;
        assert_eq!((claim(1_000), claim(10_000_000)), (None, Some(true)));
        assert!(judge(&Figure::alone("unknown", "", 1.0)).is_empty());
    }
}
