//! Shows how far the demo is: a bar in a terminal, a line now and then elsewhere. It measures nothing.

use std::io::{IsTerminal, Write};
use std::time::{Duration, Instant};

use indicatif::{ProgressBar, ProgressStyle};
use judge_relay_lab::sql::totals::RunProgress;

/// Between two lines, unless a tenth was done meanwhile.
const LINE_EVERY: Duration = Duration::from_secs(2);

/// Where progress is shown: always on standard error, so that standard output holds the result alone.
pub struct Display {
    count: u64,
    bar: Option<ProgressBar>,
    last_line: Instant,
    last_tenth: u64,
}

impl Display {
    /// For this many submissions.
    pub fn new(count: usize) -> Display {
        let count = count as u64;
        let bar = std::io::stderr().is_terminal().then(|| bar(count));
        Display { count, bar, last_line: Instant::now(), last_tenth: 0 }
    }

    /// Says what happens now.
    pub fn say(&self, text: &str) {
        match &self.bar {
            Some(bar) => bar.set_message(text.to_owned()),
            None => line(text),
        }
    }

    /// Shows counts.
    pub fn show(&mut self, progress: &RunProgress) {
        let settled = u64::try_from(progress.judged + progress.parked).unwrap_or(0);
        let text = format!("{} submitted, {} judged, {} parked", progress.submitted, progress.judged, progress.parked);
        if let Some(bar) = &self.bar {
            bar.set_position(settled);
            return bar.set_message(text);
        }
        let tenth = settled * 10 / self.count.max(1);
        if tenth > self.last_tenth || self.last_line.elapsed() >= LINE_EVERY {
            self.last_tenth = tenth;
            self.last_line = Instant::now();
            line(&text);
        }
    }

    /// Moves only the bar, for a run whose number of submissions grows.
    pub fn advance(&self, progress: &RunProgress) {
        if let Some(bar) = &self.bar {
            bar.set_length(progress.submitted.unsigned_abs());
            bar.set_position((progress.judged + progress.parked).unsigned_abs());
        }
    }

    /// Leaves the terminal as it was.
    pub fn close(&self) {
        if let Some(bar) = &self.bar {
            bar.finish_and_clear();
        }
    }
}

fn bar(count: u64) -> ProgressBar {
    let style = ProgressStyle::with_template("{bar:30} {pos}/{len} {elapsed} {msg}");
    let bar = ProgressBar::new(count).with_style(style.unwrap_or_else(|_| ProgressStyle::default_bar()));
    bar.enable_steady_tick(Duration::from_millis(200));
    bar
}

/// A reader that has gone away is no reason to stop.
fn line(text: &str) {
    writeln!(std::io::stderr(), "{text}").ok();
}
