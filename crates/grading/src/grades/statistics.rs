//! How the class has fared.

use std::cmp::Reverse;

use judge_relay_judging::problem::scoring::Points;
use serde::Serialize;
use utoipa::ToSchema;

use super::outcome::Grade;
use super::rounded;
use super::warning::NamedCase;
use crate::projects::graded::{CaseResult, Graded};

const RANGES: u64 = 5;
const CASES_NAMED: usize = 5;
/// The length of the longest bar in a terminal.
const BAR_WIDTH: usize = 20;

/// Figures about the hand-ins that have a grade.
#[derive(Debug, Default, Serialize, ToSchema)]
#[schema(as = GradeStatistics)]
pub struct Statistics {
    /// Their number.
    pub graded: usize,
    /// Those that are solved, or have all points.
    pub solved: usize,
    /// The points for a right program; null for a problem without points and without a gradebook.
    #[schema(value_type = Option<f64>)]
    pub maximum: Option<Points>,
    /// Null if no hand-in has points.
    #[schema(value_type = Option<f64>)]
    pub mean: Option<Points>,
    /// Five equal ranges; empty if no hand-in has points.
    pub histogram: Vec<GradeRange>,
    /// The five cases that most hand-ins fail with the problem's current version.
    pub failed_cases: Vec<FailedCase>,
}

/// A bar of the histogram.
#[derive(Debug, Serialize, ToSchema)]
pub struct GradeRange {
    /// Its lowest grade.
    #[schema(value_type = f64)]
    pub from: Points,
    /// Only the last range includes this grade.
    #[schema(value_type = f64)]
    pub to: Points,
    /// The number of hand-ins.
    pub count: usize,
}

/// A case in which hand-ins have lost points.
#[derive(Debug, Serialize, ToSchema)]
pub struct FailedCase {
    /// From 1. A student knows a secret case only by this number.
    pub number: usize,
    pub name: String,
    /// The hand-ins that have not passed it.
    pub failed: usize,
    /// The hand-ins that have run it.
    pub ran: usize,
}

impl Statistics {
    /// `problem_points` is the maximum if no hand-in has a grade.
    pub fn of(grades: &[Grade], problem_points: Option<Points>, graded: &[Graded], case_names: &[String]) -> Self {
        let points = Vec::from_iter(grades.iter().filter_map(|grade| grade.points()));
        let maximum = grades.iter().filter_map(|grade| grade.out_of()).max().or(problem_points);
        let sum: Points = points.iter().copied().sum();
        Statistics {
            graded: grades.len(),
            solved: grades.iter().filter(|grade| grade.is_full()).count(),
            maximum,
            mean: sum.millionths.checked_div(points.len() as u64).map(|millionths| Points { millionths }),
            histogram: maximum.filter(|_| !points.is_empty()).map(|all| histogram(&points, all)).unwrap_or_default(),
            failed_cases: failed_cases(graded, case_names),
        }
    }

    /// For the terminal.
    pub fn lines(&self) -> Vec<String> {
        let Statistics { graded, solved, .. } = self;
        let mut lines = vec![match self.mean.zip(self.maximum) {
            Some((mean, maximum)) => format!("graded: {graded}; mean: {} of {}", rounded(mean), rounded(maximum)),
            None => format!("graded: {graded}; solved: {solved}"),
        }];
        let label = |range: &GradeRange| format!("{} to {}", rounded(range.from), rounded(range.to));
        let width = self.histogram.iter().map(|range| label(range).len()).max().unwrap_or(0);
        let most = self.histogram.iter().map(|range| range.count).max().unwrap_or(0).max(BAR_WIDTH);
        for range in &self.histogram {
            let bar = "#".repeat((range.count * BAR_WIDTH).div_ceil(most));
            lines.push(format!("  {:>width$} |{bar} {}", label(range), range.count));
        }
        for FailedCase { number, name, failed, ran } in &self.failed_cases {
            let case = NamedCase { number: *number, name: name.clone() };
            lines.push(format!("case {case} is failed by {failed} of {ran}"));
        }
        lines
    }
}

fn histogram(grades: &[Points], maximum: Points) -> Vec<GradeRange> {
    let bound = |index: u64| Points { millionths: maximum.millionths * index / RANGES };
    let index_of = |grade: &Points| (1..RANGES).filter(|index| *grade >= bound(*index)).count() as u64;
    let count = |index: u64| grades.iter().filter(|grade| index_of(grade) == index).count();
    (0..RANGES).map(|index| GradeRange { from: bound(index), to: bound(index + 1), count: count(index) }).collect()
}

fn failed_cases(graded: &[Graded], names: &[String]) -> Vec<FailedCase> {
    let case = |(index, name): (usize, &String)| {
        let results = || graded.iter().filter(|one| one.is_current()).filter_map(|one| one.cases.get(index));
        let ran = results().filter(|result| **result != CaseResult::NotRun).count();
        let passed = results().filter(|result| **result == CaseResult::Passed).count();
        (ran > passed).then(|| FailedCase { number: index + 1, name: name.clone(), failed: ran - passed, ran })
    };
    let mut cases = Vec::from_iter(names.iter().enumerate().filter_map(case));
    cases.sort_by_key(|case| Reverse(case.failed));
    cases.truncate(CASES_NAMED);
    cases
}

#[cfg(test)]
mod tests {
    use super::CaseResult::{Failed, NotRun, Passed};
    use super::*;

    #[test]
    fn the_class_is_summed_up() {
        let grade =
            |points: f64| Grade::Points { points: points.try_into().unwrap(), out_of: 10.0.try_into().unwrap() };
        let result = |cases: [CaseResult; 3]| Graded {
            verdict: Some("wrong_answer".to_owned()),
            cases: cases.to_vec(),
            ..Graded::default()
        };
        let graded = [[Passed, Failed, Failed], [Passed, Passed, Failed], [Passed, NotRun, NotRun]].map(result);
        let names = ["1", "2", "large"].map(str::to_owned);
        assert_eq!(
            Statistics::of(&[1.999, 2.0, 10.0].map(grade), None, &graded, &names).lines(),
            [
                "graded: 3; mean: 4.67 of 10",
                "   0 to 2 |# 1",
                "   2 to 4 |# 1",
                "   4 to 6 | 0",
                "   6 to 8 | 0",
                "  8 to 10 |# 1",
                "case 3 (large) is failed by 2 of 2",
                "case 2 is failed by 1 of 2",
            ]
        );
    }
}
