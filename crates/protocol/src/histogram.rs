//! A histogram of durations whose bins grow by about a fifth, and the percentile bounds that it gives.
//!
//! The bins never change, so counts from different days, lanes and versions can be added.

use serde::Serialize;
use utoipa::ToSchema;

/// How many bins there are: below a millisecond, then four for each doubling, the last for everything above two days.
pub const BINS: usize = 112;

/// The limits between the bins, milliseconds: bin 0 lies below the first, bin `n` from limit `n - 1` up to limit `n`.
pub fn limits() -> Vec<f64> {
    (0..BINS - 1).map(limit).collect()
}

fn limit(number: usize) -> f64 {
    2_f64.powf(number as f64 / 4.0)
}

/// A percentile estimated from a histogram.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, ToSchema)]
pub struct Percentile {
    /// The midpoint of the percentile's bin, in milliseconds. Above one millisecond, it's accurate to within 10%.
    #[schema(example = 215.3)]
    pub ms: f64,
    /// The lower bound, inclusive.
    #[schema(example = 197.4)]
    pub from_ms: f64,
    /// The upper bound, exclusive. Null if there isn't one.
    #[schema(example = 234.8)]
    pub to_ms: Option<f64>,
}

/// The bounds of a bin. The last one has no upper bound.
pub fn bounds(bin: usize) -> (f64, Option<f64>) {
    let from = bin.checked_sub(1).map_or(0.0, limit);
    (from, (bin < BINS - 1).then(|| limit(bin)))
}

/// The smallest duration that `share` of all do not exceed. None when nothing was counted.
pub fn percentile(counts: &[i64], share: f64) -> Option<Percentile> {
    let total: i64 = counts.iter().sum();
    let rank = (total as f64 * share).ceil().max(1.0);
    let mut below = 0_i64;
    let bin = counts.iter().position(|count| {
        below += count;
        below as f64 >= rank
    });
    let (from_ms, to_ms) = bounds(bin.filter(|_| total > 0)?);
    let middle = |to: f64| if from_ms > 0.0 { (from_ms * to).sqrt() } else { to / 2.0 };
    Some(Percentile { ms: to_ms.map_or(from_ms, middle), from_ms, to_ms })
}

/// Adds counts to others, bin by bin.
pub fn add(sum: &mut Vec<i64>, counts: &[i64]) {
    if sum.len() < counts.len() {
        sum.resize(counts.len(), 0);
    }
    for (sum, count) in sum.iter_mut().zip(counts) {
        *sum += count;
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn counted(durations: &[f64]) -> Vec<i64> {
        let limits = limits();
        let mut counts = vec![0; BINS];
        for duration in durations {
            counts[limits.iter().filter(|limit| *duration >= **limit).count()] += 1;
        }
        counts
    }

    #[test]
    fn nothing_counted_has_no_percentile() {
        assert_eq!(percentile(&[], 0.5), None);
        assert_eq!(percentile(&[0; BINS], 0.99), None);
    }

    #[test]
    fn the_longest_durations_have_no_upper_limit() {
        let found = percentile(&counted(&[1e12]), 0.5).expect("one was counted");
        assert!(found.to_ms.is_none() && found.from_ms > 2.0 * 86_400_000.0, "{found:?}");
    }

    proptest! {
        #[test]
        fn a_percentile_lies_between_its_limits_and_near_its_middle(
            mut durations in prop::collection::vec(0.0..1e8_f64, 1..200),
            share in 0.01..1.0_f64,
        ) {
            let found = percentile(&counted(&durations), share).expect("some were counted");
            durations.sort_by(f64::total_cmp);
            let rank = (durations.len() as f64 * share).ceil().max(1.0) as usize;
            let exact = durations[rank - 1];
            prop_assert!(exact >= found.from_ms && found.to_ms.is_some_and(|to| exact < to), "{exact}: {found:?}");
            prop_assert!(exact < 1.0 || (found.ms / exact - 1.0).abs() < 0.1, "{exact}: {found:?}");
        }
    }
}
