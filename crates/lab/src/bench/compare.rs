//! Compares two reports. Machines vary from day to day, so figures are taken relative to their baselines.

use super::report::{BenchReport, Figure, ratio};

/// The new figure divided by the old one, each relative to its baseline if it has one. `None`: the old one is missing or zero.
pub(super) fn change(now: &Figure, earlier: &BenchReport) -> Option<f64> {
    let then = earlier.figures.iter().find(|figure| figure.id == now.id)?;
    let change = match (now.ratio, then.ratio) {
        (Some(now), Some(then)) => ratio(now, then),
        _ => ratio(now.figure, then.figure),
    };
    (change > 0.0).then_some(change)
}

/// How to read the comparison, and everything that makes it less than fair.
pub(super) fn differences(now: &BenchReport, earlier: &BenchReport) -> String {
    let mut text = format!(
        "now/then: the ratio to the floor by what it was on {}, or the figure where there is no floor. Above 1 is better for what is \
         counted per second, below 1 for everything else.",
        earlier.machine.measured()
    );
    let mut differences = now.machine.differences(&earlier.machine);
    differences.extend(now.options.differences(&earlier.options));
    if differences.is_empty() {
        text.push_str("\nThe same machine, program and amounts.");
    }
    differences.iter().for_each(|difference| text.push_str(&format!("\n  {difference}")));
    text
}

#[cfg(test)]
mod tests {
    use super::super::{BenchSettings, Machine};
    use super::*;

    fn report(figures: Vec<Figure>, rounds: usize) -> BenchReport {
        let machine = Machine { cores: 2, ..Machine::default() };
        BenchReport {
            machine,
            options: BenchSettings { rounds, ..BenchSettings::default() },
            figures,
            curves: Vec::new(),
        }
    }

    #[test]
    fn a_slower_machine_is_no_slower_program() {
        let then = report(vec![Figure::beside("a/per_second", "a", 50.0, 100.0), Figure::alone("b/ms", "b", 4.0)], 3);
        let now = [
            Figure::beside("a/per_second", "a", 30.0, 40.0),
            Figure::alone("b/ms", "b", 2.0),
            Figure::alone("c", "c", 1.0),
        ];
        let changes: Vec<Option<f64>> = now.iter().map(|figure| change(figure, &then)).collect();
        assert_eq!(changes, [Some(1.5), Some(0.5), None]);
    }

    #[test]
    fn differences_are_reported() {
        let (now, then) = (report(Vec::new(), 3), report(Vec::new(), 3));
        assert!(differences(&now, &then).contains("The same machine"));
        let mut then = report(Vec::new(), 5);
        then.machine.cores = 8;
        let text = differences(&now, &then);
        assert!(text.contains("cores: 2 now, 8 then") && text.contains("rounds: 3 now, 5 then"), "{text}");
    }
}
