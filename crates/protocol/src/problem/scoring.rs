//! Groups of cases with points, and the score that they give to a submission.

use std::fmt;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::named::named_enum;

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
    /// How a group earns its points: with `all` only if every case is accepted, with `each` a share for each case.
    #[derive(ToSchema)]
    pub enum GroupRule {
        All = "all",
        Each = "each",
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
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Score {
    pub score: Points,
    pub max_score: Points,
    pub groups: Vec<GroupScore>,
}

/// The points that a submission has earned in one group of cases.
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

/// The score, given which cases are accepted.
pub fn score(groups: &[Group], is_accepted: impl Fn(usize) -> bool) -> Score {
    let group_score = |(group, can_earn): (&Group, bool)| {
        let accepted = group.cases.iter().filter(|case| can_earn && is_accepted(**case)).count() as u128;
        let cases = group.cases.len().max(1) as u128;
        let millionths = ((u128::from(group.points.millionths) * accepted + cases / 2) / cases) as u64;
        GroupScore { name: group.name.clone(), score: Points { millionths }, max_score: group.points }
    };
    let can_earn = can_earn(groups, |case| !is_accepted(case));
    let scores: Vec<GroupScore> = groups.iter().zip(can_earn).map(group_score).collect();
    Score { score: scores.iter().map(|group| group.score).sum(), max_score: max_score(groups), groups: scores }
}

/// Whether the result of a case can still matter for the score, given which cases have failed so far.
pub fn matters(groups: &[Group], case: usize, has_failed: impl Fn(usize) -> bool) -> bool {
    groups.iter().zip(can_earn(groups, has_failed)).any(|(group, can_earn)| can_earn && group.cases.contains(&case))
}

/// For each group, whether its rule and its required groups still let it earn points.
fn can_earn(groups: &[Group], has_failed: impl Fn(usize) -> bool) -> Vec<bool> {
    let mut is_whole = Vec::new();
    let mut can_earn = Vec::new();
    for group in groups {
        let has_requirements = group.requires.iter().all(|required| is_whole.get(*required) == Some(&true));
        let has_failure = group.cases.iter().any(|case| has_failed(*case));
        is_whole.push(has_requirements && !has_failure);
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
        };
        vec![
            group(20.0, GroupRule::All, &[0, 1], &[]),
            group(10.0, GroupRule::Each, &[2, 3, 4], &[0]),
            group(30.0, GroupRule::All, &[5], &[1]),
            group(40.0, GroupRule::All, &[1, 6], &[]),
        ]
    }

    #[test]
    fn one_failure_costs_its_groups() {
        for (failing, expected) in [(9, "100"), (0, "40"), (1, "0"), (3, "66.666667"), (5, "70"), (6, "60")] {
            assert_eq!(score(&groups(), |case| case != failing).score.to_string(), expected, "case {failing}");
        }
    }

    #[test]
    fn skipping_changes_no_score() {
        let groups = groups();
        for pattern in 0..1 << 7 {
            let passes = |case: usize| pattern >> case & 1 == 1;
            let mut results = Vec::new();
            for case in 0..7 {
                let is_run = matters(&groups, case, |earlier| results.get(earlier) == Some(&false));
                results.push(is_run && passes(case));
            }
            assert_eq!(score(&groups, |case| results[case]), score(&groups, passes), "{pattern:b}");
        }
        assert!(!matters(&groups, 5, |case| case == 0));
    }

    #[test]
    fn wrong_indexes_are_refused() {
        assert_eq!(validate(&groups(), 7), Ok(()));
        assert!(validate(&groups(), 6).unwrap_err().contains("worth 40"));
        assert!(validate(&groups()[1..], 7).unwrap_err().contains("before it"));
    }
}
