//! Checks a run's samples for unbounded growth and excessive cost.
//!
//! The first third of a run is warm-up (pools, caches, statistics) and is ignored. Under constant load, the median of
//! the last third must not exceed that of the middle third times a factor, plus an allowance for noise. Rows that are
//! retained on purpose are counted per submission. Longer runs reveal smaller leaks.

use super::meter::Sample;
use super::oracle::CONNECTIONS_MAX;
use super::report::{DrillFigure, DrillReport};
use super::speed::MissedLimit;

const MIB: f64 = 1024.0 * 1024.0;
/// The minimum number of samples needed to detect growth.
const THIRD_MIN: usize = 3;
/// What a verdict may cost PostgreSQL while a backlog is drained, against the same without one.
const COST_MAX: f64 = 2.5;

/// Something that must stay level while the load does.
struct Level {
    name: &'static str,
    unit: &'static str,
    of: fn(&Sample) -> f64,
    factor: f64,
    slack: f64,
    /// Whether it also grows on a machine that is too slow for the load.
    depends_on_speed: bool,
}

const LEVELS: [Level; 5] = [
    Level {
        name: "memory of all replicas",
        unit: "MiB",
        of: |sample| sample.memory_bytes as f64 / MIB,
        factor: 1.1,
        slack: 24.0,
        depends_on_speed: false,
    },
    Level {
        name: "submissions that wait for their verdict",
        unit: "",
        of: |sample| sample.held.open as f64,
        factor: 1.25,
        slack: 100.0,
        depends_on_speed: true,
    },
    Level {
        name: "entries in the work streams",
        unit: "",
        of: |sample| sample.held.entries as f64,
        factor: 1.25,
        slack: 100.0,
        depends_on_speed: false,
    },
    Level {
        name: "tables whose rows are not kept",
        unit: "MiB",
        of: |sample| sample.held.other_bytes as f64 / MIB,
        factor: 1.25,
        slack: 4.0,
        depends_on_speed: false,
    },
    Level {
        name: "tables whose rows are kept, for each submission",
        unit: "KiB",
        of: |sample| sample.held.kept_bytes as f64 / 1024.0 / (sample.held.submitted.max(1) as f64),
        factor: 1.1,
        slack: 0.5,
        depends_on_speed: false,
    },
];

/// Checks that nothing grows under constant load.
pub(super) fn growth(samples: &[Sample], replicas: usize, report: &mut DrillReport) {
    let third = samples.len() / 3;
    if third < THIRD_MIN {
        report.violations.push("the run was too short to see growth; --duration 15 is the least".to_owned());
        return;
    }
    let (middle, last) = (&samples[third..2 * third], &samples[2 * third..]);
    for Level { name, unit, of, factor, slack, depends_on_speed } in &LEVELS {
        let (before, after) = (median(middle, *of), median(last, *of));
        report.figures.push(DrillFigure::new(format!("{name}, after warm-up"), before, unit));
        report.figures.push(DrillFigure::new(format!("{name}, at the end"), after, unit));
        if after > before * factor + slack {
            let said = format!("{name}: from {before:.1} to {after:.1} {unit}").trim_end().to_owned();
            let sentence = format!("{said} while the load stayed the same");
            if *depends_on_speed {
                report.missed_limits.push(MissedLimit(sentence));
            } else {
                report.violations.push(sentence);
            }
        }
    }
    connections(samples, replicas, report);
}

/// Compares the draining of a backlog, which began at second `after`, with the time before.
pub(super) fn backlog(samples: &[Sample], after: f64, replicas: usize, report: &mut DrillReport) {
    connections(samples, replicas, report);
    let open = |sample: &Sample| sample.held.open;
    let calm: Vec<Sample> = samples.iter().filter(|sample| sample.at_seconds < after).cloned().collect();
    let usual = calm.iter().map(open).max().unwrap_or_default();
    let top = samples.iter().enumerate().max_by_key(|(_, sample)| open(sample)).map_or(0, |(at, _)| at);
    let height = samples.get(top).map(open).unwrap_or_default();
    report.figures.push(DrillFigure::new("submissions that waited at once", height as f64, ""));
    if height <= 4 * usual + 100 {
        report.violations.push(format!("no backlog arose: at most {height} waited (usual: {usual}); raise --count"));
        return;
    }
    let drained = samples[top..].iter().position(|sample| open(sample) <= 2 * usual + 50);
    let Some(length) = drained else {
        report.missed_limits.push(MissedLimit(format!(
            "of a backlog of {height} (usual: {usual}), {} still waited when the last submission came",
            samples.last().map(open).unwrap_or_default()
        )));
        return;
    };
    let drain = &samples[top..=top + length];
    let (before, during) = (cost(&calm), cost(drain));
    let seconds = drain.last().map_or(0.0, |end| end.at_seconds - drain[0].at_seconds);
    report.figures.push(DrillFigure::new("time until it was drained, while others kept coming", seconds, "s"));
    report.figures.push(DrillFigure::new("PostgreSQL's work for a verdict, before it", before, "ms"));
    report.figures.push(DrillFigure::new("PostgreSQL's work for a verdict, while it was drained", during, "ms"));
    if during > COST_MAX * before {
        report
            .violations
            .push(format!("a verdict cost PostgreSQL {before:.2} ms without a backlog, and {during:.2} ms with one"));
    }
}

/// Pools open connections as they need them, and hold no more than their size.
fn connections(samples: &[Sample], replicas: usize, report: &mut DrillReport) {
    let most = samples.iter().map(|sample| sample.held.connections.len()).max().unwrap_or_default();
    for (name, sample) in [("at the start", samples.first()), ("at the end", samples.last())] {
        let open = sample.map_or(0, |sample| sample.held.connections.len());
        report.figures.push(DrillFigure::new(format!("connections to PostgreSQL, {name}"), open as f64, ""));
    }
    report.figures.push(DrillFigure::new("connections to PostgreSQL, at most", most as f64, ""));
    if most > CONNECTIONS_MAX * replicas {
        report.violations.push(format!("{replicas} replicas held {most} connections to PostgreSQL"));
    }
}

/// Processor time of PostgreSQL for each verdict between the first and the last sample.
fn cost(samples: &[Sample]) -> f64 {
    let (Some(first), Some(last)) = (samples.first(), samples.last()) else { return 0.0 };
    let judged = last.held.judged.saturating_sub(first.held.judged).max(1);
    (last.processor_ms - first.processor_ms) / judged as f64
}

fn median(samples: &[Sample], of: fn(&Sample) -> f64) -> f64 {
    let mut values: Vec<f64> = samples.iter().map(of).collect();
    values.sort_by(f64::total_cmp);
    values.get(values.len() / 2).copied().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::drill::oracle::Held;

    /// Thirty samples, a second apart.
    fn run(change: fn(u64, &mut Sample)) -> Vec<Sample> {
        let look = |second: u64| {
            let (submitted, judged) = (100 * second + 100, 100 * second);
            let held = Held { submitted, judged, open: 100, kept_bytes: submitted * 8192, ..Held::default() };
            let processor_ms = 200.0 * second as f64;
            let mut sample = Sample { at_seconds: second as f64, held, memory_bytes: 64 << 20, processor_ms };
            change(second, &mut sample);
            sample
        };
        (0..30).map(look).collect()
    }

    fn found(judge: impl Fn(&mut DrillReport)) -> Vec<String> {
        let mut report = DrillReport::default();
        judge(&mut report);
        let missed = report.missed_limits.iter().map(|missed| format!("too slow: {}", missed.0));
        report.violations.into_iter().chain(missed).collect()
    }

    #[test]
    fn what_grows_for_ever_is_found_and_what_warms_up_or_is_kept_is_not() {
        let grown = |change| found(|report| growth(&run(change), 2, report));
        assert_eq!(grown(|_, _| {}), Vec::<String>::new());
        assert_eq!(grown(|second, sample| sample.memory_bytes += second.min(8) << 24), Vec::<String>::new());
        let expect = |change, what: &str| {
            let found = grown(change);
            assert!(found.len() == 1 && found[0].starts_with(what), "{what}: {found:?}");
        };
        expect(|second, sample| sample.memory_bytes += second << 22, "memory of all replicas: from ");
        expect(|second, sample| sample.held.open += 40 * second, "too slow: submissions that wait");
        expect(|second, sample| sample.held.entries += 40 * second, "entries in the work streams");
        expect(|second, sample| sample.held.other_bytes += second << 20, "tables whose rows are not kept");
        expect(|second, sample| sample.held.kept_bytes *= 1 + second / 10, "tables whose rows are kept");
        expect(|_, sample| sample.held.connections = vec![1; 83], "2 replicas held 83 connections");
        assert_eq!(found(|report| growth(&run(|_, _| {})[..8], 2, report)).len(), 1, "too short");
    }

    #[test]
    fn a_backlog_that_stays_or_makes_each_verdict_dearer_is_found() {
        let rise_and_fall = |second: u64| match second {
            0..10 => 100,
            10..20 => 100 * (second - 8),
            _ => 1100_u64.saturating_sub(300 * (second - 19)).max(100),
        };
        let drained = run(|_, _| {});
        let drained: Vec<Sample> = (0..)
            .zip(drained)
            .map(|(second, mut sample)| {
                sample.held.open = rise_and_fall(second);
                sample
            })
            .collect();
        assert_eq!(found(|report| backlog(&drained, 10.0, 2, report)), Vec::<String>::new());
        let stays = found(|report| backlog(&drained[..21], 10.0, 2, report));
        assert!(stays.len() == 1 && stays[0].starts_with("too slow: of a backlog of 1100"), "{stays:?}");
        let mut dear = drained.clone();
        dear[20..].iter_mut().for_each(|sample| sample.processor_ms *= 2.0);
        let dear = found(|report| backlog(&dear, 10.0, 2, report));
        assert!(dear.len() == 1 && dear[0].starts_with("a verdict cost PostgreSQL 2.00 ms"), "{dear:?}");
        assert_eq!(found(|report| backlog(&run(|_, _| {}), 10.0, 2, report)).len(), 1, "there was none");
    }
}
