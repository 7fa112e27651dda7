//! Turns statistics rows into one gapless time series per stage, with totals by lane.

use std::collections::BTreeMap;

use chrono::{DateTime, Utc};
use judge_relay_protocol::histogram::{self, Percentile};
use judge_relay_protocol::named_enum;
use serde::Serialize;
use utoipa::ToSchema;

use super::Span;

named_enum! {
    /// A stage in a submission's path through the service.
    #[derive(PartialOrd, Ord, ToSchema)]
    #[schema(as = MeasuredStage)]
    pub enum Stage {
        /// Accepted submissions; this stage has no duration.
        Submit = "submit",
        /// From the submit, retry or rejudge to the POST. Failed: the judge rejected it or was unavailable, or the
        /// sender died.
        Post = "post",
        /// From the POST to the callback with a verdict. Failed: system errors and deadlines.
        Judge = "judge",
        /// From the callback until it is applied. Failed: finishes that conflict with the verdict or name an unknown
        /// generation.
        Apply = "apply",
        /// From the submit, or the rejudge, to the verdict. Failed: dead letters of submissions.
        Verdict = "verdict",
    }
}

/// A row of the table.
pub(super) struct Cell {
    pub(super) from_at: DateTime<Utc>,
    pub(super) lane: String,
    pub(super) stage: Stage,
    pub(super) passed: i64,
    pub(super) failed: i64,
    pub(super) rejudged: i64,
    pub(super) histogram: Vec<i64>,
}

/// How many items passed a stage, how many failed, and how long they took.
#[derive(Clone, Debug, Default, PartialEq, Serialize, ToSchema)]
pub struct Figures {
    /// The number that passed.
    pub passed: i64,
    /// The number that failed. Some of them pass later.
    pub failed: i64,
    /// How many of those that passed belong to rejudges. In `submit`, this counts the copies that comparisons judge. In
    /// `verdict`, it counts the verdicts of those copies and the verdicts that replace an earlier one. It's 0 in the
    /// other stages.
    pub rejudged: i64,
    /// The median duration of those that passed.
    pub p50: Option<Percentile>,
    /// The 95th percentile of the duration.
    pub p95: Option<Percentile>,
    /// The 99th percentile of the duration.
    pub p99: Option<Percentile>,
}

impl Figures {
    /// How many passed, without rejudges.
    pub const fn live(&self) -> i64 {
        self.passed - self.rejudged
    }
}

/// The figures for one time interval.
#[derive(Clone, Debug, PartialEq, Serialize, ToSchema)]
pub struct Point {
    /// The start of the interval. Each interval lasts for `step_seconds`, except the last one, which ends now.
    pub from: DateTime<Utc>,
    /// Its figures.
    #[serde(flatten)]
    pub figures: Figures,
}

/// The figures for one lane.
#[derive(Clone, Debug, PartialEq, Serialize, ToSchema)]
pub struct LaneFigures {
    /// Its name.
    #[schema(example = "default")]
    pub lane: String,
    /// Its figures.
    #[serde(flatten)]
    pub figures: Figures,
}

/// A non-empty bin of a histogram.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, ToSchema)]
pub struct Bin {
    /// The lower bound in milliseconds, inclusive.
    pub from_ms: f64,
    /// The upper bound in milliseconds, exclusive. Null for the last bin.
    pub to_ms: Option<f64>,
    /// The count.
    pub count: i64,
}

/// The statistics for one stage over the whole span.
#[derive(Clone, Debug, PartialEq, Serialize, ToSchema)]
pub struct StageStatistics {
    /// The stage.
    pub stage: Stage,
    /// Its figures over the whole span.
    #[serde(flatten)]
    pub figures: Figures,
    /// The durations of those that passed. Empty for `submit`.
    pub histogram: Vec<Bin>,
    /// The time series, without gaps.
    pub points: Vec<Point>,
    /// Each lane's totals for the span, regardless of the lane filter.
    pub lanes: Vec<LaneFigures>,
}

/// The statistics for the last hour, day or month.
#[derive(Clone, Debug, PartialEq, Serialize, ToSchema)]
pub struct Statistics {
    /// `hour`, `day` or `month`.
    #[schema(example = "hour")]
    pub span: &'static str,
    /// The lane that you asked for, or null for all lanes together.
    pub lane: Option<String>,
    /// The number of seconds from one point to the next.
    pub step_seconds: i32,
    /// The time up to which everything has been counted. It's normally a few seconds ago.
    pub counted_until: DateTime<Utc>,
    /// The stages, in the order that a submission goes through them.
    pub stages: Vec<StageStatistics>,
}

impl Statistics {
    /// The figures of one stage.
    pub fn stage(&self, stage: Stage) -> Option<&StageStatistics> {
        self.stages.iter().find(|one| one.stage == stage)
    }

    /// The count of some consecutive points as a rate, over the part of their time that is counted. `None` while that
    /// part is so short that the rate would be noise.
    pub fn per_minute(&self, from: DateTime<Utc>, points: usize, count: i64) -> Option<f64> {
        let seconds = (self.counted_until - from).as_seconds_f64().min(f64::from(self.step_seconds) * points as f64);
        (seconds >= f64::from(self.step_seconds) / 4.0).then(|| count as f64 * 60.0 / seconds)
    }
}

#[derive(Default)]
struct Sum {
    passed: i64,
    failed: i64,
    rejudged: i64,
    histogram: Vec<i64>,
}

impl Sum {
    fn add(&mut self, cell: &Cell) {
        self.passed += cell.passed;
        self.failed += cell.failed;
        self.rejudged += cell.rejudged;
        histogram::add(&mut self.histogram, &cell.histogram);
    }

    /// The `submit` stage has no duration, and therefore no percentiles.
    fn figures(&self, stage: Stage) -> Figures {
        let percentile =
            |share| (stage != Stage::Submit).then(|| histogram::percentile(&self.histogram, share)).flatten();
        let (p50, p95, p99) = (percentile(0.5), percentile(0.95), percentile(0.99));
        Figures { passed: self.passed, failed: self.failed, rejudged: self.rejudged, p50, p95, p99 }
    }

    fn bins(&self, stage: Stage) -> Vec<Bin> {
        let counts = self.histogram.iter().enumerate().filter(|(_, count)| stage != Stage::Submit && **count > 0);
        let bin = |(bin, count): (usize, &i64)| {
            let (from_ms, to_ms) = histogram::bounds(bin);
            Bin { from_ms, to_ms, count: *count }
        };
        counts.map(bin).collect()
    }
}

/// Arranges cells as the points that begin at these times.
pub(super) fn arrange(
    span: Span,
    lane: Option<&str>,
    begins: &[DateTime<Utc>],
    counted_until: DateTime<Utc>,
    cells: &[Cell],
) -> Statistics {
    let step_seconds = span.points().0;
    let stage = |stage: Stage| {
        let (mut whole, mut lanes, mut points) = (Sum::default(), BTreeMap::new(), BTreeMap::new());
        for cell in cells.iter().filter(|cell| cell.stage == stage) {
            lanes.entry(cell.lane.clone()).or_insert_with(Sum::default).add(cell);
            if lane.is_none_or(|lane| lane == cell.lane) {
                whole.add(cell);
                points.entry(cell.from_at).or_insert_with(Sum::default).add(cell);
            }
        }
        let point = |from: &DateTime<Utc>| Point {
            from: *from,
            figures: points.get(from).map(|sum| sum.figures(stage)).unwrap_or_default(),
        };
        let of_lane = |(lane, sum): (String, Sum)| LaneFigures { lane, figures: sum.figures(stage) };
        StageStatistics {
            stage,
            figures: whole.figures(stage),
            histogram: whole.bins(stage),
            points: begins.iter().map(point).collect(),
            lanes: lanes.into_iter().map(of_lane).collect(),
        }
    };
    Statistics {
        span: span.as_str(),
        lane: lane.map(str::to_owned),
        step_seconds,
        counted_until,
        stages: Stage::ALL.map(stage).into(),
    }
}
