//! The table, the gradebook and the feedback agree, whatever the hand-ins, the worksheet and the options are.

use judge_relay_judging::problem::scoring::Points;
use judge_relay_tabular::Sheet;
use proptest::prelude::*;
use proptest::sample::select;
use proptest::test_runner::RngSeed;

use crate::download::platforms;
use crate::feedback::text_of_grade;
use crate::gradebook::{ColumnChoice, Gradebook, Options};
use crate::grades::assignment::Policy;
use crate::grades::hand_in::{Gap, HandIn, Score};
use crate::grades::outcome::Outcome;
use crate::grades::table::{Row, Table};
use crate::projects::graded::Withheld;

const HEADER: &str = "Identifier,Full name,Grade,Maximum grade,Grade can be changed,Online text";
const GRADE: usize = 2;
const ONLINE_TEXT: usize = 5;

#[derive(Debug)]
struct Case {
    /// Of the problem's 12 points.
    sevenths: Option<u32>,
    name: &'static str,
    has_gap: bool,
    is_outdated: bool,
    cell: &'static str,
    is_locked: bool,
    online_text: String,
}

prop_compose! {
    fn case()(
        sevenths in prop::option::weighted(0.9, 0..=7_u32),
        name in select(vec!["Ann Lee", "Ann Lee", "Ann Lee B", "Bob"]),
        has_gap in prop::bool::weighted(0.2),
        is_outdated in prop::bool::weighted(0.1),
        cell in select(vec!["", "", "0.00", "1.71", "12.00", "EX"]),
        is_locked in prop::bool::weighted(0.2),
        online_text in r#"[=+@a\\", \n]{0,6}"#,
    ) -> Case {
        Case { sevenths, name, has_gap, is_outdated, cell, is_locked, online_text }
    }
}

impl Case {
    fn line(&self, number: u64, maximum: f64) -> String {
        let can_be_changed = if self.is_locked { "No" } else { "Yes" };
        let text = self.online_text.replace('"', "\"\"");
        format!("\nParticipant {number},Ann Lee,{},{maximum},{can_be_changed},\"{text}\"", self.cell)
    }

    fn hand_in(&self, number: u64, max_points: Option<Points>) -> HandIn {
        let score = |sevenths: u32| Score {
            points: max_points.map(|all| Points { millionths: all.millionths * u64::from(sevenths) / 7 }),
            is_solved: sevenths == 7,
            max_points,
        };
        HandIn {
            student: self.name.to_owned(),
            users: [self.name.to_owned()].into(),
            number: Some(number),
            name: Some(self.name.to_owned()),
            best: self.sevenths.map(score),
            gap: self.has_gap.then_some(Gap::Unjudged),
            withheld: self.is_outdated.then_some(Withheld::Outdated),
            ..HandIn::default()
        }
    }
}

fn check_agreement(cases: &[Case], maximum: f64, problem_points: Option<Points>, policy: Policy) {
    let lines = String::from_iter(cases.iter().zip(1..).map(|(case, number)| case.line(number, maximum)));
    let layout = platforms::of_download(["Ann_1_assignsubmission_file/a.py"].into_iter()).unwrap();
    let options =
        Options { layout, column: ColumnChoice { name: None, problem: "" }, problem_points, policy, scaling: None };
    let gradebook = Gradebook::of(Sheet::read(format!("{HEADER}{lines}").as_bytes()).unwrap(), options).unwrap();
    let hand_ins = cases.iter().zip(1..).map(|(case, number)| case.hand_in(number, problem_points));
    let outcomes = Outcome::all_of(&Vec::from_iter(hand_ins), Some(&gradebook.assignment), None);

    let csv = gradebook.fill(&outcomes);
    assert!(!csv.contains("\\\""), "{csv}");
    let sheet = Sheet::read(csv.as_bytes()).unwrap();
    let rows = Vec::from_iter(outcomes.iter().map(Row::of));
    let table = Table::of(&rows);
    assert_eq!(gradebook.summary(&outcomes).filled, rows.iter().filter(|row| row.grade.is_some() && !row.kept).count());
    for (at, case) in cases.iter().enumerate() {
        let cells = &sheet.rows[at].cells;
        assert!(!cells[ONLINE_TEXT].trim_start().starts_with(['=', '+', '@']));
        let printed = &table.rows[at][1];
        let feedback = text_of_grade(&outcomes[at]);
        let Ok(grade) = printed.parse::<f64>() else {
            assert_eq!(cells[GRADE], case.cell);
            assert!(rows[at].remark().is_some() && !feedback.contains(char::is_numeric), "{feedback}");
            continue;
        };
        assert!(cells[GRADE].split('.').nth(1).is_none_or(|decimals| decimals.len() <= 2), "{}", cells[GRADE]);
        assert_eq!(rows[at].kept, feedback.ends_with("entered by your teacher"), "{feedback}");
        let has_grade = |cell: &str| cell.parse().is_ok_and(|own: f64| (own - grade).abs() <= 0.005);
        assert!(has_grade(&cells[GRADE]) && feedback.starts_with(&format!("points: {printed} of ")), "{feedback}");
        assert_eq!(rows[at].replaces.is_some(), !case.cell.is_empty() && !has_grade(case.cell));
        let may_change = !case.is_locked && (case.cell.is_empty() || !policy.keeps_grades);
        assert!(has_grade(case.cell) || (may_change && grade <= maximum));
    }
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..Default::default() })]

    #[test]
    fn all_outputs_state_one_grade(
        cases in prop::collection::vec(case(), 1..8),
        maximum in select(vec![8.0, 12.0, 100.0]),
        problem_points in prop::option::weighted(0.8, Just(Points { millionths: 12_000_000 })),
        scales in any::<bool>(),
        keeps_grades in any::<bool>(),
    ) {
        check_agreement(&cases, maximum, problem_points, Policy { scales: Some(scales), keeps_grades, ..Policy::default() });
    }
}
