//! How many slots one judger keeps busy, and what a case costs it. The sandboxes are stand-ins that run no programs.

mod contest;
mod link;
mod long_cases;
mod output;
mod script;
mod short_cases;
mod site;
mod stand_ins;

use std::fmt;
use std::str::FromStr;

use clap::ValueEnum;
pub use contest::Contest;
use serde::{Deserialize, Serialize};

use super::report::Figure;
use super::{BenchSettings, ProgressSink};

const SANDBOXES_MAX: usize = 5_000;
/// As `judger --slots`.
const SLOTS_MAX: usize = 256;

/// What the stand-in sandboxes judge.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum SlotsWorkload {
    /// Tiny files, with cases that take 0.1 seconds.
    ShortCases,
    /// Tiny files, with cases that take about 5 seconds.
    LongCases,
    /// Twelve problems of 20 to 200 MB, judged for one minute per round.
    Contest,
}

/// So many sandboxes with so many slots each, written as `250x8`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Layout {
    sandboxes: usize,
    slots_each: usize,
}

impl Layout {
    const OF_8_SLOTS: Layout = Layout { sandboxes: 1, slots_each: 8 };
    const OF_256_SLOTS: Layout = Layout { sandboxes: 32, slots_each: 8 };

    fn slots(self) -> usize {
        self.sandboxes * self.slots_each
    }
}

impl FromStr for Layout {
    type Err = String;

    fn from_str(text: &str) -> Result<Layout, String> {
        let number = |text: &str, max| text.parse().ok().filter(|number| (1..=max).contains(number));
        let layout = text.split_once('x').and_then(|(sandboxes, slots)| {
            Some(Layout { sandboxes: number(sandboxes, SANDBOXES_MAX)?, slots_each: number(slots, SLOTS_MAX)? })
        });
        layout.ok_or_else(|| format!("give 1 to {SANDBOXES_MAX} sandboxes with 1 to {SLOTS_MAX} slots, as in 250x8"))
    }
}

impl fmt::Display for Layout {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}x{}", self.sandboxes, self.slots_each)
    }
}

pub(super) async fn measure(options: &BenchSettings, progress: ProgressSink<'_>) -> anyhow::Result<Vec<Figure>> {
    let mut figures = Vec::new();
    for workload in &options.workloads {
        figures.extend(match workload {
            SlotsWorkload::ShortCases => short_cases::measure(options, progress).await?,
            SlotsWorkload::LongCases => long_cases::measure(options, progress).await?,
            SlotsWorkload::Contest => contest::measure(options, progress).await?,
        });
    }
    Ok(figures)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_layout_has_bounds() {
        assert_eq!("5000x256".parse::<Layout>().map(|layout| layout.to_string()).as_deref(), Ok("5000x256"));
        for wrong in ["5001x1", "1x257", "0x8", "8x0", "2000", "x"] {
            assert!(wrong.parse::<Layout>().unwrap_err().contains("250x8"), "{wrong}");
        }
    }
}
