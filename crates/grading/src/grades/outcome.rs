//! The outcome of a hand-in: its grade, or the reason for none.

use judge_relay_judging::problem::scoring::Points;
use judge_relay_tabular::quoted;

use super::assignment::{Assignment, Cell, Lock, Student};
use super::hand_in::{Gap, HandIn, OwnGrades, Score};
use super::rounded;
use crate::projects::graded::Withheld;

pub struct Outcome<'a> {
    pub hand_in: HandIn,
    /// Its row in the gradebook.
    pub student: Option<&'a Student>,
    pub grade: Result<Grade, NoGrade>,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Grade {
    Points {
        points: Points,
        out_of: Points,
    },
    /// For a pass-fail problem without a gradebook.
    Solved(bool),
}

#[derive(Clone, Debug, PartialEq, thiserror::Error)]
pub enum NoGrade {
    #[error(transparent)]
    Gap(Gap),
    #[error(transparent)]
    Withheld(Withheld),
    #[error("the submission is excluded")]
    Excluded,
    #[error("its path has no student number, so no gradebook row matches")]
    NoNumber,
    #[error("no student is number {0}")]
    NoRow(u64),
    #[error("the hand-in with this number is from {0}, and gets no feedback")]
    OtherName(String),
    #[error(
        "the hand-in with this number is from {0}, which may be this name garbled by a zip program. Grade the \
         platform's own zip, or correct the name"
    )]
    GarbledName(String),
    #[error("the grade {} exceeds the maximum; use --scale, or grade it yourself", rounded(*.0))]
    AboveMaximum(Points),
    #[error("the cell has {}; empty it to get the grade", quoted(.0))]
    TextInCell(String),
    #[error("the grade is locked or overridden in Moodle, which would ignore the new grade {}", rounded(*.0))]
    Locked(Points),
    #[error(
        "the grade {cell} is kept{}",
        earned.map(|new| format!("; the program earns {}", rounded(new))).unwrap_or_default()
    )]
    Kept { cell: String, earned: Option<Points> },
}

impl<'a> Outcome<'a> {
    /// `assignment` is `None` without a gradebook.
    pub fn decide(hand_in: HandIn, assignment: Option<&'a Assignment>) -> Outcome<'a> {
        let student = assignment.and_then(|assignment| assignment.students.get(&hand_in.number?));
        let grade = match (assignment, student) {
            (None, _) => reliable_score(&hand_in).map(Grade::of),
            (Some(_), None) => Err(hand_in.number.map_or(NoGrade::NoNumber, NoGrade::NoRow)),
            (Some(assignment), Some(student)) => grade_for_row(&hand_in, student, assignment),
        };
        Outcome { hand_in, student, grade }
    }

    pub fn points(&self) -> Option<Points> {
        self.grade.as_ref().ok()?.points()
    }

    /// The grade that goes into its cell, unless the cell already has it.
    pub fn written(&self) -> Option<Points> {
        let cell = &self.student?.cell;
        self.points().filter(|points| !cell.has(*points))
    }

    /// The other grade that the gradebook had.
    pub fn replaced(&self) -> Option<Points> {
        let cell = &self.student?.cell;
        match cell {
            Cell::Points(earlier) if !cell.has(self.points()?) => Some(*earlier),
            _ => None,
        }
    }

    /// Whether the teacher must still see to its grade.
    pub fn lacks_grade(&self) -> bool {
        self.grade.is_err() && !self.is_kept()
    }

    pub fn is_kept(&self) -> bool {
        matches!(self.grade, Err(NoGrade::Kept { .. }))
    }

    /// Moodle hands out feedback by the number alone, so a hand-in with another student's number gets none.
    /// Neither does one whose verdict may be the problem's fault.
    pub fn gets_feedback(&self) -> bool {
        !self.has_other_name() && self.hand_in.withheld != Some(Withheld::Unproven)
    }

    pub(super) fn has_other_name(&self) -> bool {
        matches!(self.grade, Err(NoGrade::OtherName(_) | NoGrade::GarbledName(_)))
    }
}

impl Grade {
    pub fn of(score: Score) -> Grade {
        match score.points.zip(score.max_points) {
            Some((points, out_of)) => Grade::Points { points, out_of },
            None => Grade::Solved(score.is_solved),
        }
    }

    pub(super) fn is_full(self) -> bool {
        match self {
            Grade::Points { points, out_of } => points >= out_of,
            Grade::Solved(is_solved) => is_solved,
        }
    }

    pub(super) fn out_of(self) -> Option<Points> {
        match self {
            Grade::Points { out_of, .. } => Some(out_of),
            Grade::Solved(_) => None,
        }
    }

    pub(super) fn points(self) -> Option<Points> {
        match self {
            Grade::Points { points, .. } => Some(points),
            Grade::Solved(_) => None,
        }
    }

    /// A gradebook takes only points.
    fn for_gradebook(score: Score, maximum: Points, scales: bool) -> Grade {
        let points = match Grade::of(score) {
            own @ Grade::Points { .. } if !scales => return own,
            Grade::Points { points, out_of } if points < out_of => {
                share(maximum, f64::from(points) / f64::from(out_of))
            }
            _ if score.is_zero() => Points::default(),
            _ => maximum,
        };
        Grade::Points { points, out_of: maximum }
    }
}

/// With the two decimal places that the platforms show.
fn share(maximum: Points, fraction: f64) -> Points {
    let hundredths = (f64::from(maximum) * fraction * 100.0).round();
    Points::try_from(hundredths / 100.0).unwrap_or(maximum).min(maximum)
}

fn reliable_score(hand_in: &HandIn) -> Result<Score, NoGrade> {
    match hand_in.why_withheld() {
        Some(why) => Err(why),
        None => hand_in.best.ok_or(NoGrade::Excluded),
    }
}

/// Whether we have given this grade, rather than the teacher.
fn is_ours(cell: &Cell, own: &OwnGrades, maximum: Points) -> bool {
    let grades_of = |score: &Score| [false, true].map(|scales| Grade::for_gradebook(*score, maximum, scales).points());
    let earlier = own.earlier_scores.iter().flat_map(grades_of).flatten();
    own.written.iter().copied().chain(earlier).any(|points| cell.has(points))
}

fn grade_for_row(hand_in: &HandIn, student: &Student, assignment: &Assignment) -> Result<Grade, NoGrade> {
    // If nothing was submitted, the reason for that says more: the name may be garbled.
    if let Some(name) = hand_in.name.as_ref().filter(|name| !hand_in.users.is_empty() && !student.may_be_named(name)) {
        let why = if hand_in.may_be_garbled { NoGrade::GarbledName } else { NoGrade::OtherName };
        return Err(why(name.clone()));
    }
    let Assignment { maximum, policy, .. } = *assignment;
    let grade = reliable_score(hand_in).map(|score| Grade::for_gradebook(score, maximum, policy.scales));
    let earned = grade.as_ref().ok().and_then(|grade| grade.points());
    let keeps_grades = policy.keeps_grades && !is_ours(&student.cell, &hand_in.own_grades, maximum);
    match (&student.cell, earned) {
        (cell, Some(points)) if cell.has(points) => grade,
        (Cell::Points(cell), _) if keeps_grades => Err(NoGrade::Kept { cell: cell.to_string(), earned }),
        (Cell::Text(cell), _) if keeps_grades => Err(NoGrade::Kept { cell: quoted(cell), earned }),
        (_, Some(points)) if student.lock == Lock::Locked => Err(NoGrade::Locked(points)),
        (_, Some(points)) if points > maximum => Err(NoGrade::AboveMaximum(points)),
        (Cell::Text(cell), Some(_)) => Err(NoGrade::TextInCell(cell.clone())),
        _ => grade,
    }
}
