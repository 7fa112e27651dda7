//! Groups of cases with points, and the score that they give to a submission.

use std::fmt;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::credit::{CheckerPoints, Credit};
use crate::named_enum;

/// The most points of a group, and of a problem.
pub const POINTS_MAX: f64 = 1e9;
const MILLION: f64 = 1e6;

/// A number of points with six decimal places. In JSON it is a plain number.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(into = "f64", try_from = "f64")]
pub struct Points {
    pub millionths: u64,
}

#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error("points must be a number from 0 to {POINTS_MAX}")]
pub struct InvalidPoints;

impl TryFrom<f64> for Points {
    type Error = InvalidPoints;

    fn try_from(points: f64) -> Result<Points, InvalidPoints> {
        if !(0.0..=POINTS_MAX).contains(&points) {
            return Err(InvalidPoints);
        }
        Ok(Points { millionths: (points * MILLION).round() as u64 })
    }
}

impl From<Points> for f64 {
    fn from(points: Points) -> f64 {
        points.millionths as f64 / MILLION
    }
}

/// With the two decimal places that gradebooks and feedback show.
pub fn rounded(points: Points) -> Points {
    const HUNDREDTH: u64 = 10_000;
    Points { millionths: (points.millionths + HUNDREDTH / 2) / HUNDREDTH * HUNDREDTH }
}

impl fmt::Display for Points {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f64::from(*self).fmt(f)
    }
}

impl std::iter::Sum for Points {
    fn sum<I: Iterator<Item = Points>>(all: I) -> Points {
        Points { millionths: all.fold(0, |sum, points| sum.saturating_add(points.millionths)) }
    }
}

named_enum! {
    /// How a group earns its points. With `all`, its worst case determines the score. With `each`, every case is worth
    /// a share. With `grader`, the ICPC package's graders compute the score.
    #[derive(ToSchema)]
    pub enum GroupRule {
        All = "all",
        Each = "each",
        Grader = "grader",
    }
}

named_enum! {
    /// How a user's submissions make up their result. With `max`, the best submission counts. With `max_subtask`, the
    /// best results for each group are added up, as at the IOI.
    #[derive(Default, ToSchema)]
    pub enum ScoreMode {
        #[default]
        Max = "max",
        MaxSubtask = "max_subtask",
    }
}

impl ScoreMode {
    pub fn is_max(&self) -> bool {
        *self == ScoreMode::Max
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Group {
    pub name: String,
    pub points: Points,
    pub rule: GroupRule,
    /// Indexes of the problem's cases; at least one. A case may be in several groups.
    pub cases: Vec<usize>,
    /// Indexes of earlier groups. This group earns nothing unless they, and those that they require, are wholly accepted.
    pub requires: Vec<usize>,
    /// The checker may give no part of the points in this group, although it may in others.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_pass_fail: bool,
}

impl Group {
    /// The number of equal shares into which the points are divided.
    fn shares(&self) -> u64 {
        match self.rule {
            GroupRule::All | GroupRule::Grader => 1,
            GroupRule::Each => self.cases.len().max(1) as u64,
        }
    }

    /// The millionths that the group would earn if all its cases had this credit.
    fn level(&self, credit: Credit, rules: Option<CheckerPoints>) -> u64 {
        let whole = self.points.millionths;
        let point_for_each = self.shares() * MILLION as u64;
        let part = match credit {
            Credit::Nothing => return 0,
            Credit::Whole => return whole,
            Credit::Fraction(fraction) => fraction * whole as f64,
            Credit::Points(points) => points * point_for_each as f64,
        };
        let part = whole.min(part.round() as u64);
        // Hydro rounds each case down to whole points.
        if rules == Some(CheckerPoints::Hydro) { part - part % point_for_each } else { part }
    }

    fn earned(&self, rules: Option<CheckerPoints>, credit_of: impl Fn(usize) -> Credit) -> Points {
        let levels = self.cases.iter().map(|case| self.level(credit_of(*case), rules));
        let shares = u128::from(self.shares());
        let millionths = match self.rule {
            GroupRule::All | GroupRule::Grader => levels.min().unwrap_or(0),
            GroupRule::Each => ((levels.map(u128::from).sum::<u128>() + shares / 2) / shares) as u64,
        };
        Points { millionths }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Score {
    pub score: Points,
    pub max_score: Points,
    pub groups: Vec<GroupScore>,
}

/// The points that a submission earned in one group of cases.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct GroupScore {
    pub name: String,
    #[schema(value_type = f64)]
    pub score: Points,
    #[schema(value_type = f64)]
    pub max_score: Points,
}

/// Checks the groups of a problem with this many cases. The error is a whole message.
pub fn validate(groups: &[Group], cases: usize) -> Result<(), String> {
    for (index, group) in groups.iter().enumerate() {
        if group.cases.is_empty() || group.cases.iter().any(|case| *case >= cases) {
            return Err(format!("the group {:.64} must have at least one case, and only cases that exist", group.name));
        }
        if group.requires.iter().any(|required| *required >= index) {
            return Err(format!("the group {:.64} may require only groups that come before it", group.name));
        }
    }
    if f64::from(max_score(groups)) > POINTS_MAX {
        return Err(format!("the groups must have at most {POINTS_MAX} points together"));
    }
    Ok(())
}

pub fn max_score(groups: &[Group]) -> Points {
    groups.iter().map(|group| group.points).sum()
}

/// The most that a case is worth in any of its groups.
pub fn worth(groups: &[Group], case: usize) -> Points {
    let own = groups.iter().filter(|group| group.cases.contains(&case));
    Points { millionths: own.map(|group| group.points.millionths / group.shares()).max().unwrap_or(0) }
}

/// The score of a program that has not run.
pub fn nothing(groups: &[Group]) -> Score {
    score(groups, None, |_| Credit::Nothing)
}

pub fn score(groups: &[Group], rules: Option<CheckerPoints>, credit_of: impl Fn(usize) -> Credit) -> Score {
    let group_score = |(group, can_earn): (&Group, bool)| GroupScore {
        name: group.name.clone(),
        score: if can_earn { group.earned(rules, &credit_of) } else { Points::default() },
        max_score: group.points,
    };
    let scores: Vec<GroupScore> = groups.iter().zip(can_earn(groups, rules, &credit_of)).map(group_score).collect();
    Score { score: scores.iter().map(|group| group.score).sum(), max_score: max_score(groups), groups: scores }
}

/// Whether the result of a case can still matter for the score. A case that has not run has the whole credit.
pub fn matters(
    groups: &[Group],
    rules: Option<CheckerPoints>,
    case: usize,
    credit_of: impl Fn(usize) -> Credit,
) -> bool {
    let can_earn = can_earn(groups, rules, credit_of);
    groups.iter().zip(can_earn).any(|(group, can_earn)| can_earn && group.cases.contains(&case))
}

/// For each group, whether its rule and its required groups still let it earn points.
fn can_earn(groups: &[Group], rules: Option<CheckerPoints>, credit_of: impl Fn(usize) -> Credit) -> Vec<bool> {
    let does_part_pass = rules.is_some_and(CheckerPoints::is_icpc);
    let mut has_passed = Vec::new();
    let mut can_earn = Vec::new();
    for group in groups {
        let has_requirements = group.requires.iter().all(|required| has_passed.get(*required) == Some(&true));
        let has_failure = group.cases.iter().any(|case| credit_of(*case) == Credit::Nothing);
        let is_whole = group.cases.iter().all(|case| credit_of(*case) == Credit::Whole);
        has_passed.push(has_requirements && (is_whole || (does_part_pass && !has_failure)));
        can_earn.push(has_requirements && (group.rule == GroupRule::Each || !has_failure));
    }
    can_earn
}

#[cfg(test)]
mod tests {
    use super::*;

    fn groups() -> Vec<Group> {
        let group = |points: f64, rule, cases: &[usize], requires: &[usize]| Group {
            name: format!("worth {points}"),
            points: points.try_into().unwrap(),
            rule,
            cases: cases.to_vec(),
            requires: requires.to_vec(),
            is_pass_fail: false,
        };
        vec![
            group(20.0, GroupRule::All, &[0, 1], &[]),
            group(10.0, GroupRule::Each, &[2, 3, 4], &[0]),
            group(30.0, GroupRule::All, &[5], &[1]),
            group(40.0, GroupRule::All, &[1, 6], &[]),
        ]
    }

    fn only(special: usize, credit: Credit) -> impl Fn(usize) -> Credit {
        move |case| if case == special { credit } else { Credit::Whole }
    }

    #[test]
    fn one_failure_costs_its_groups() {
        for (failing, expected) in [(9, "100"), (0, "40"), (1, "0"), (3, "66.666667"), (5, "70"), (6, "60")] {
            let score = score(&groups(), None, only(failing, Credit::Nothing)).score;
            assert_eq!(score.to_string(), expected, "case {failing}");
        }
    }

    #[test]
    fn a_part_counts_in_each_group() {
        for (rules, case, credit, expected) in [
            (CheckerPoints::Fraction, 1, Credit::Fraction(0.33), "19.8"),
            (CheckerPoints::Hydro, 1, Credit::Fraction(0.33), "19"),
            (CheckerPoints::Icpc, 1, Credit::Fraction(0.33), "59.8"),
            (CheckerPoints::Icpc, 1, Credit::Points(25.0), "85"),
            (CheckerPoints::Icpc, 2, Credit::Points(1.0), "97.666667"),
        ] {
            let score = score(&groups(), Some(rules), only(case, credit)).score;
            assert_eq!(score.to_string(), expected, "{rules} {credit:?}");
        }
    }

    #[test]
    fn skipping_changes_no_score() {
        let groups = groups();
        let credits = [Credit::Nothing, Credit::Fraction(0.5), Credit::Whole];
        for rules in [None, Some(CheckerPoints::Icpc)] {
            for pattern in 0..3_usize.pow(7) {
                let deserved = |case: usize| credits[pattern / 3_usize.pow(case as u32) % 3];
                let mut results = [Credit::Whole; 7];
                for case in 0..7 {
                    let is_run = matters(&groups, rules, case, |other| results[other]);
                    results[case] = if is_run { deserved(case) } else { Credit::Nothing };
                }
                assert_eq!(score(&groups, rules, |case| results[case]), score(&groups, rules, deserved), "{pattern}");
            }
        }
        assert!(!matters(&groups, None, 5, only(0, Credit::Nothing)));
    }

    #[test]
    fn wrong_indexes_are_refused() {
        assert_eq!(validate(&groups(), 7), Ok(()));
        assert!(validate(&groups(), 6).unwrap_err().contains("worth 40"));
        assert!(validate(&groups()[1..], 7).unwrap_err().contains("before it"));
    }
}
