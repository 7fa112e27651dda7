//! Formats drill results as JSON and as a table.

use std::fmt::Write as _;

use judge_relay_base::clock;
use serde::Serialize;

pub use super::inject::Injected;
use super::restart::{self, Recovery};
use super::speed::{MissedLimit, RepeatedRun};

/// Violations that the table repeats; the report has all of them.
const SHOWN: usize = 10;

/// A measured value.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct DrillFigure {
    /// What was measured.
    pub name: String,
    /// How much it was.
    pub value: f64,
    /// Of what: `ms`, `s`, or nothing for a number.
    pub unit: &'static str,
}

impl DrillFigure {
    pub(super) fn new(name: impl Into<String>, value: f64, unit: &'static str) -> DrillFigure {
        // Microseconds are noise.
        DrillFigure { name: name.into(), value: (value * 1000.0).round() / 1000.0, unit }
    }
}

/// What one drill has shown.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct DrillReport {
    /// Its name.
    pub drill: &'static str,
    /// The boundary that it is about.
    pub boundary: &'static str,
    /// What happens in it.
    pub what: &'static str,
    /// Whether all guarantees held.
    pub ok: bool,
    /// The seed of its faults.
    pub seed: u64,
    /// Replicas of the service.
    pub replicas: usize,
    /// Submissions in the tables.
    pub submissions: u64,
    /// Those with a verdict.
    pub judged: u64,
    /// Judgings that were asked for: one of each submission, and one more for each of its rejudges.
    pub generations: u64,
    /// The faults, in the order in which they came.
    pub faults: Vec<Injected>,
    /// Submissions that were accepted but are unfinished or missing.
    pub lost: u64,
    /// Effects that were applied more than once.
    pub doubled: u64,
    /// Parked submissions.
    pub parked: u64,
    /// Jobs that the controller got beyond the judgings that were asked for.
    pub duplicates_of_judging: u64,
    /// Published events that Redis has forgotten.
    pub events_gone: u64,
    /// First submission to last verdict.
    pub seconds: f64,
    /// The same without faults.
    pub seconds_without_faults: Option<f64>,
    /// End of the last fault to the last verdict; zero if that came before.
    pub recovery_seconds: Option<f64>,
    /// How long each actor took to work again, for each way in which it failed.
    pub recoveries: Vec<Recovery>,
    /// What else was measured.
    pub figures: Vec<DrillFigure>,
    /// The violations, one sentence each.
    pub violations: Vec<String>,
    /// The limits of speed that a run has missed. A finished report has them as violations or with its repeated runs.
    #[serde(skip)]
    pub missed_limits: Vec<MissedLimit>,
    /// The runs that were too slow while the host stole processor time.
    pub repeated_runs: Vec<RepeatedRun>,
    /// Where the replicas' logs are, if they are kept.
    pub logs: Option<String>,
}

/// All drills of one run.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct DrillRunReport {
    /// Of this program.
    pub version: &'static str,
    /// When it was made, UTC.
    pub made_at: String,
    /// `debug` builds say little about durations.
    pub profile: &'static str,
    /// Of this machine.
    pub cores: usize,
    /// Whether all guarantees held in every drill.
    pub ok: bool,
    /// One for each drill.
    pub drills: Vec<DrillReport>,
    /// Drills that this build cannot run, each with the reason.
    pub left_out: Vec<String>,
}

/// A column: its heading, and the cell of a drill.
type Column = (&'static str, fn(&DrillReport) -> String);

/// The columns.
pub(super) const COLUMNS: [Column; 11] = [
    ("drill", |drill| drill.drill.to_owned()),
    ("result", |drill| drill.result().to_owned()),
    ("submissions", |drill| drill.submissions.to_string()),
    // A drill that broke off has no record of its faults.
    ("faults", |drill| if drill.ok || !drill.faults.is_empty() { drill.faults.len().to_string() } else { "?".into() }),
    ("lost", |drill| drill.lost.to_string()),
    ("doubled", |drill| drill.doubled.to_string()),
    ("parked", |drill| drill.parked.to_string()),
    ("judged again", |drill| drill.duplicates_of_judging.to_string()),
    ("seconds", |drill| format!("{:.1}", drill.seconds)),
    ("without faults", |drill| drill.seconds_without_faults.map_or(String::new(), |seconds| format!("{seconds:.1}"))),
    ("recovery s", |drill| drill.recovery_seconds.map_or(String::new(), |seconds| format!("{seconds:.1}"))),
];

impl DrillRunReport {
    pub(super) fn of(drills: Vec<DrillReport>, left_out: Vec<String>) -> DrillRunReport {
        DrillRunReport {
            version: env!("CARGO_PKG_VERSION"),
            made_at: clock::now().format("%Y-%m-%d %H:%M").to_string(),
            profile: judge_relay_base::version::PROFILE,
            cores: std::thread::available_parallelism().map_or(1, std::num::NonZero::get),
            ok: drills.iter().all(|drill| drill.ok),
            drills,
            left_out,
        }
    }

    /// The table for a terminal, with figures and violations below it.
    pub fn table(&self) -> String {
        let rows = self.drills.iter().map(|drill| COLUMNS.iter().map(|(_, cell)| cell(drill)).collect());
        let mut text =
            judge_relay_base::table::table(&COLUMNS.map(|(heading, _)| heading), &rows.collect::<Vec<_>>()) + "\n";
        self.left_out.iter().for_each(|why| text.push_str(&format!("not run: {why}\n")));
        self.drills.iter().for_each(|drill| drill.details(&mut text));
        text
    }

    /// The result in one sentence.
    pub fn sentence(&self) -> String {
        let sum = |count: fn(&DrillReport) -> u64| self.drills.iter().map(count).sum::<u64>();
        let lost = sum(|drill| drill.lost);
        let doubled = sum(|drill| drill.doubled);
        let harm = format!("{lost} lost, {doubled} doubled");
        let failed: Vec<&str> = self.drills.iter().filter(|drill| !drill.ok).map(|drill| drill.drill).collect();
        if !failed.is_empty() {
            // A drill that broke off has counted nothing, so zeros would prove nothing.
            let harm = if lost + doubled > 0 { format!(", with {harm}") } else { String::new() };
            return format!("FAILED: {}{harm}; the violations are listed above.", failed.join(", "));
        }
        let drills = match (&self.drills[..], self.left_out.len()) {
            ([drill], 0) => format!("The drill {}", drill.drill),
            (drills, 0) => format!("All {} drills", drills.len()),
            (drills, left_out) => format!("The {} of {} drills that ran", drills.len(), drills.len() + left_out),
        };
        let submissions = sum(|drill| drill.submissions);
        let faults = sum(|drill| drill.faults.len() as u64);
        // The drill `own-events` submits nothing.
        let submissions = if submissions > 0 { format!("{submissions} submissions, ") } else { String::new() };
        format!("{drills} passed: {submissions}{faults} faults, {harm}.")
    }
}

impl DrillReport {
    pub(super) fn broken_off(error: &anyhow::Error) -> DrillReport {
        DrillReport { violations: vec![format!("the drill broke off: {error:#}")], ..DrillReport::default() }
    }

    /// Adds the report of a variant to that of its drill.
    pub(super) fn add_variant(&mut self, name: &str, report: DrillReport) {
        self.submissions += report.submissions;
        self.judged += report.judged;
        self.generations += report.generations;
        self.lost += report.lost;
        self.doubled += report.doubled;
        self.parked += report.parked;
        self.duplicates_of_judging += report.duplicates_of_judging;
        self.seconds += report.seconds;
        let named = |figure: DrillFigure| DrillFigure { name: format!("{name}: {}", figure.name), ..figure };
        self.figures.extend(report.figures.into_iter().map(named));
        let named = |fault: Injected| Injected { what: format!("{name}: {}", fault.what), ..fault };
        self.faults.extend(report.faults.into_iter().map(named));
        let named = |run: RepeatedRun| RepeatedRun { variant: Some(name.to_owned()), ..run };
        self.repeated_runs.extend(report.repeated_runs.into_iter().map(named));
        self.violations.extend(report.violations.iter().map(|text| format!("{name}: {text}")));
    }

    fn result(&self) -> &'static str {
        if !self.ok {
            "FAILED"
        } else if self.repeated_runs.is_empty() {
            "clean"
        } else {
            "clean, repeated"
        }
    }

    fn details(&self, text: &mut String) {
        let mut line = |words: String| {
            // Writing into a string cannot fail.
            writeln!(text, "{words}").ok();
        };
        if self.figures.is_empty()
            && self.violations.is_empty()
            && self.recoveries.is_empty()
            && self.repeated_runs.is_empty()
        {
            return;
        }
        line(format!("\n{} (seed {}, {} replicas)", self.drill, self.seed, self.replicas));
        let head = ["seconds until it works again after", "panic", "stop", "hang"].map(str::to_owned);
        let recoveries = restart::table(&self.recoveries);
        let head = (!recoveries.is_empty()).then_some(head);
        for [actor, panic, stop, hang] in head.into_iter().chain(recoveries) {
            line(format!("  {actor:<36}{panic:>8}{stop:>8}{hang:>8}"));
        }
        for DrillFigure { name, value, unit } in &self.figures {
            line(format!("  {name}: {value} {unit}").trim_end().to_owned());
        }
        for run in &self.repeated_runs {
            line(format!("  repeated: {run}"));
        }
        for violation in self.violations.iter().take(SHOWN) {
            line(format!("  WRONG: {violation}"));
        }
        if self.violations.len() > SHOWN {
            line(format!("  … and {} more", self.violations.len() - SHOWN));
        }
        if let Some(logs) = &self.logs {
            line(format!("  the replicas' logs are in {logs}"));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_table_has_a_line_for_each_drill_and_says_what_is_wrong() {
        let clean = DrillReport { drill: "storm", ok: true, submissions: 10_000, ..DrillReport::default() };
        let violations = (0..12).map(|number| format!("row {number} is lost")).collect();
        let failed = DrillReport { drill: "kill", lost: 12, violations, ..DrillReport::default() };
        let report = DrillRunReport::of(vec![clean, failed], vec!["kill-points: cannot".to_owned()]);
        assert!(!report.ok);
        let table = report.table();
        let has_line = |words: &[&str]| table.lines().any(|line| words.iter().all(|word| line.contains(word)));
        assert!(has_line(&["storm ", " clean ", " 10000 "]) && has_line(&["kill ", " FAILED "]), "{table}");
        assert!(table.contains("\nnot run: kill-points: cannot\n"), "{table}");
        assert!(table.contains("WRONG: row 9 is lost\n  … and 2 more"), "{table}");
    }

    #[test]
    fn one_sentence_gives_the_result() {
        let clean = DrillReport { drill: "storm", ok: true, submissions: 922, ..DrillReport::default() };
        let lossy = DrillReport { drill: "kill", lost: 12, ..DrillReport::default() };
        let broken_off = DrillReport { drill: "flush", ..DrillReport::default() };
        let sentence = |drills: &[&DrillReport], left_out| {
            DrillRunReport::of(drills.iter().copied().cloned().collect(), vec![String::new(); left_out]).sentence()
        };
        assert_eq!(sentence(&[&clean], 0), "The drill storm passed: 922 submissions, 0 faults, 0 lost, 0 doubled.");
        assert!(sentence(&[&clean, &clean], 1).starts_with("The 2 of 3 drills that ran passed: 1844 submissions"));
        assert!(sentence(&[&clean, &lossy], 0).starts_with("FAILED: kill, with 12 lost, 0 doubled;"));
        assert_eq!(sentence(&[&broken_off], 0), "FAILED: flush; the violations are listed above.");
    }

    #[test]
    fn every_format_shows_a_repeated_run() {
        let missed_limits = vec![MissedLimit("idle: 9.0".to_owned())];
        let repeated_runs = vec![RepeatedRun { variant: None, missed_limits, steal_percent: 41.0 }];
        let mut drill = DrillReport { drill: "priority", ok: true, ..DrillReport::default() };
        drill.add_variant("2-judgers", DrillReport { repeated_runs, ..DrillReport::default() });
        let report = DrillRunReport::of(vec![drill], Vec::new());
        for text in [report.table(), crate::drill::html::page(&report)] {
            assert!(text.contains("clean, repeated"), "{text}");
            assert!(text.contains("2-judgers: idle: 9.0 (the host stole 41 % of the processor time)"), "{text}");
        }
        assert_eq!(
            serde_json::to_value(&report).unwrap()["drills"][0]["repeated_runs"],
            serde_json::json!([{ "variant": "2-judgers", "missed_limits": ["idle: 9.0"], "steal_percent": 41.0 }])
        );
    }
}
