//! Divides permits and stream windows among lanes by weight. A lane that waits alone gets everything.

/// A lane's weight and demand.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Claimant {
    /// Its share while others wait, too.
    pub weight: u32,
    /// The most that it can use.
    pub wants: usize,
}

/// Divides `total` among the claimants. None gets more than it requests, unused shares go to the others, and each gets
/// at least one if there are enough. Otherwise they take turns, and each comes first in proportion to its weight.
pub fn share(total: usize, claimants: &[Claimant], turn: usize) -> Vec<usize> {
    let mut shares = vec![0; claimants.len()];
    let wanting: Vec<usize> = (0..claimants.len()).filter(|index| claimants[*index].wants > 0).collect();
    if total < wanting.len() {
        in_turn(claimants, &wanting, turn).take(total).for_each(|index| shares[index] = 1);
        return shares;
    }
    let mut left = total;
    while left > 0 {
        let hungry = |index: &usize| shares[*index] < claimants[*index].wants;
        let open: Vec<usize> = (0..claimants.len()).filter(hungry).collect();
        if open.is_empty() {
            break;
        }
        let weight = |index: usize| claimants[index].weight.max(1) as usize;
        let weights: usize = open.iter().map(|&index| weight(index)).sum();
        let round = left;
        for index in open {
            // At least one, so that a light lane is not starved. The order decides when there are too few.
            let fair = (round * weight(index) / weights).max(1);
            let given = fair.min(claimants[index].wants - shares[index]).min(left);
            shares[index] += given;
            left -= given;
        }
    }
    shares
}

/// Those that want something, beginning with the one whose turn it is.
fn in_turn<'a>(claimants: &[Claimant], wanting: &'a [usize], turn: usize) -> impl Iterator<Item = usize> + 'a {
    let weight = |index: usize| claimants[index].weight.max(1) as usize;
    let all: usize = wanting.iter().map(|&index| weight(index)).sum();
    let mut place = turn % all.max(1);
    let first = wanting.iter().position(|&index| {
        let is_first = place < weight(index);
        place = place.saturating_sub(weight(index));
        is_first
    });
    let first = first.unwrap_or(0);
    wanting[first..].iter().chain(&wanting[..first]).copied()
}

/// Start-time fair queueing between lanes, for places that become free one by one. Lanes that wait share by weight. A lane that was
/// empty is next as soon as it has work, and earns nothing by being empty.
#[derive(Clone, Debug, Default)]
pub struct Turns {
    clock: u128,
    /// By lane: the time of its next turn.
    next: Vec<u128>,
}

impl Turns {
    /// The time that one place costs a lane of weight 1.
    const COST: u128 = 1 << 32;

    /// Gives one place to the claimant whose turn it is, among those that `may` have it.
    pub fn give(&mut self, weights: &[u32], may: impl Fn(usize) -> bool) -> Option<usize> {
        self.next.resize(weights.len(), 0);
        let lane = (0..weights.len()).filter(|lane| may(*lane)).min_by_key(|lane| self.next[*lane].max(self.clock))?;
        self.clock = self.clock.max(self.next[lane]);
        self.next[lane] = self.clock + Turns::COST.div_ceil(weights[lane].max(1).into());
        Some(lane)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lanes(wants: [usize; 3]) -> Vec<Claimant> {
        [8, 4, 1].into_iter().zip(wants).map(|(weight, wants)| Claimant { weight, wants }).collect()
    }

    #[test]
    fn waiting_lanes_share_by_weight() {
        assert_eq!(share(130, &lanes([1000, 1000, 1000]), 0), [80, 40, 10]);
    }

    #[test]
    fn a_lane_that_was_empty_is_next_and_then_shares_by_weight() {
        let (mut turns, weights) = (Turns::default(), [8, 4, 1]);
        for others in 2..30 {
            for _ in 0..others {
                turns.give(&weights, |lane| lane > 0);
            }
            assert_eq!(turns.clone().give(&weights, |_| true), Some(0));
        }
        let mut got = [0_i32; 3];
        (0..130).for_each(|_| got[turns.give(&weights, |_| true).unwrap()] += 1);
        assert!(got.iter().zip([80, 40, 10]).all(|(got, share)| (got - share).abs() <= 1), "{got:?}");
    }

    #[test]
    fn a_lane_alone_gets_everything() {
        assert_eq!(share(64, &lanes([0, 0, 1000]), 0), [0, 0, 64]);
    }

    #[test]
    fn what_one_leaves_goes_to_the_others_and_nothing_is_wasted() {
        assert_eq!(share(100, &lanes([5, 1000, 1000]), 0).iter().sum::<usize>(), 100);
        assert_eq!(share(100, &lanes([5, 1000, 1000]), 0)[0], 5);
    }

    #[test]
    fn when_there_is_too_little_for_all_they_take_turns_by_weight() {
        let mut got = [0; 3];
        for turn in 0..13 {
            let shares = share(1, &lanes([9, 9, 9]), turn);
            assert_eq!(shares.iter().sum::<usize>(), 1);
            got.iter_mut().zip(shares).for_each(|(got, share)| *got += share);
        }
        assert_eq!(got, [8, 4, 1]);
        assert_eq!(share(2, &lanes([9, 9, 9]), 8), [0, 1, 1]);
        assert_eq!(share(2, &lanes([9, 9, 9]), 12), [1, 0, 1]);
        assert_eq!(share(1, &lanes([0, 9, 9]), 4), [0, 0, 1], "only those that want something have turns");
        assert_eq!(share(1, &lanes([9, 9, 9]), usize::MAX).iter().sum::<usize>(), 1);
        assert_eq!(share(0, &lanes([0, 0, 0]), 5), [0, 0, 0]);
    }

    #[test]
    fn nobody_is_starved_and_the_first_comes_first() {
        assert_eq!(share(3, &lanes([1000, 1000, 1000]), 0), [1, 1, 1]);
        assert_eq!(share(1, &lanes([1000, 1000, 1000]), 0), [1, 0, 0]);
    }

    #[test]
    fn shares_exceed_neither_the_request_nor_the_total() {
        for total in 0..40 {
            for wants in [[0, 0, 0], [1, 2, 3], [50, 0, 7], [9, 9, 9]] {
                let shares = share(total, &lanes(wants), 0);
                assert!(shares.iter().zip(wants).all(|(share, wants)| *share <= wants));
                assert_eq!(shares.iter().sum::<usize>(), total.min(wants.iter().sum()));
            }
        }
    }
}
