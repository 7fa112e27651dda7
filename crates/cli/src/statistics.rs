//! `statistics`: throughput, latency and failures for each processing stage.

use std::process::ExitCode;

use clap::{Args, ValueEnum};
use judge_relay_operations::delivery::lanes;
use judge_relay_protocol::histogram::Percentile;
use judge_relay_store::reports::statistics::{self, Span, Stage, StageStatistics, Statistics};

use super::operation::{self, CommandOutput, Operation, table, time};

/// What to show.
#[derive(Args)]
#[command(after_help = operation::HELP)]
pub struct Arguments {
    #[command(flatten)]
    operation: Operation,
    /// The period to show. An hour is shown in one-minute steps, a day in ten-minute steps and a month in four-hour
    /// steps.
    #[arg(long, value_enum, default_value_t = SpanArgument::Hour)]
    span: SpanArgument,
    /// Show only this lane.
    #[arg(long)]
    lane: Option<String>,
}

#[derive(Clone, Copy, ValueEnum)]
enum SpanArgument {
    Hour,
    Day,
    Month,
}

/// Prints the statistics.
pub(super) fn statistics(arguments: &Arguments) -> ExitCode {
    let span = match arguments.span {
        SpanArgument::Hour => Span::Hour,
        SpanArgument::Day => Span::Day,
        SpanArgument::Month => Span::Month,
    };
    let lane = arguments.lane.as_deref();
    arguments.operation.operate(async |session| {
        lanes::require(session, lane.as_slice()).await?;
        let found = statistics::read(session.pool, span, lane).await?;
        Ok(CommandOutput::of(&found, text(&found), true))
    })
}

fn text(found: &Statistics) -> String {
    let title = format!("last {}", found.span);
    let mut rows: Vec<Vec<String>> = found.stages.iter().map(row).collect();
    // The bars need the whole width, so they get a table of their own.
    let bars: Vec<Vec<String>> =
        rows.iter_mut().map(|row| vec![row[0].clone(), row.pop().unwrap_or_default()]).collect();
    let figures = table(&["stage", "passed", "failed", "p50", "p95", "p99"], &rows);
    let counted = time(found.counted_until);
    format!(
        "{figures}\n\n{}\n\nCounted until {counted}. Percentiles are accurate to 10 %.",
        table(&["stage", &title], &bars)
    )
}

fn row(stage: &StageStatistics) -> Vec<String> {
    let figures = &stage.figures;
    let percentile = |found: Option<Percentile>| found.map(duration).unwrap_or_default();
    let counts: Vec<i64> = stage.points.iter().map(|point| point.figures.passed).collect();
    vec![
        name(stage.stage).to_owned(),
        figures.passed.to_string(),
        figures.failed.to_string(),
        percentile(figures.p50),
        percentile(figures.p95),
        percentile(figures.p99),
        sparkline(&counts),
    ]
}

const fn name(stage: Stage) -> &'static str {
    match stage {
        Stage::Submit => "submitted",
        Stage::Post => "submit → POST",
        Stage::Judge => "POST → callback",
        Stage::Apply => "callback → applied",
        Stage::Verdict => "submit → verdict",
    }
}

/// Formats a duration with two significant digits and a suitable unit.
fn duration(found: Percentile) -> String {
    let units = [(86_400_000.0, "d"), (3_600_000.0, "h"), (60_000.0, "min"), (1_000.0, "s"), (1.0, "ms")];
    let (size, unit) = units.into_iter().find(|(size, _)| found.ms >= *size).unwrap_or((0.0, ""));
    match (unit, found.ms / size) {
        ("", _) => "under 1 ms".to_owned(),
        (unit, number) if number < 10.0 => format!("{number:.1} {unit}"),
        (unit, number) => format!("{number:.0} {unit}"),
    }
}

/// Maximum number of bars; further points are merged.
const BARS: usize = 60;

/// Bars scaled to the maximum. Zero is a dot; any other value is at least the lowest bar.
fn sparkline(counts: &[i64]) -> String {
    const LEVELS: [char; 8] = ['▁', '▂', '▃', '▄', '▅', '▆', '▇', '█'];
    let sums: Vec<i64> = counts.chunks(counts.len().div_ceil(BARS).max(1)).map(|chunk| chunk.iter().sum()).collect();
    let highest = sums.iter().copied().max().unwrap_or(0).max(1);
    let bar = |sum: i64| match usize::try_from((sum * 8 + highest - 1) / highest) {
        Ok(level @ 1..) => LEVELS[level.min(8) - 1],
        _ => '·',
    };
    sums.into_iter().map(bar).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bars_are_proportional_and_small_values_are_visible() {
        assert_eq!(sparkline(&[0, 1, 50, 100]), "·▁▄█");
        assert_eq!(sparkline(&[0, 0]), "··");
        assert_eq!(sparkline(&[1; 144]).chars().count(), 48);
    }

    #[test]
    fn durations_are_short() {
        let shown = |ms| duration(Percentile { ms, from_ms: ms, to_ms: None });
        let durations = [0.5, 1.0, 215.3, 1_500.0, 90_000.0, 7.2e6, 2e8].map(shown);
        assert_eq!(durations, ["under 1 ms", "1.0 ms", "215 ms", "1.5 s", "1.5 min", "2.0 h", "2.3 d"]);
    }
}
