//! What one case earns, and how that follows from the number that a checker or interactor reports.

use utoipa::ToSchema;

use super::scoring::{self, Group, Points};
use crate::named_enum;

/// Points that differ from a case's worth by at most this share count as all of it. C++ prints six digits by default.
const TOLERANCE: f64 = 5e-6;
/// A fraction this close to 0 or 1 counts as that number. Ten shares of 0.1 do not add up to exactly 1.
const ROUNDING_ERROR: f64 = 1e-9;

named_enum! {
    /// The kind of score that a problem expects from its checker or interactor. With testlib, `_pc` reports a
    /// percentage. The values `fraction`, `percent` and `points` set the unit of `quitp`, and `pc_only` doesn't allow
    /// `quitp` at all. `hydro`, `icpc` and `icpc_legacy` follow the rules of those formats.
    #[derive(ToSchema)]
    pub enum CheckerPoints {
        Fraction = "fraction",
        Percent = "percent",
        Points = "points",
        PcOnly = "pc_only",
        Hydro = "hydro",
        Icpc = "icpc",
        IcpcLegacy = "icpc_legacy",
    }
}

impl CheckerPoints {
    pub fn is_icpc(self) -> bool {
        matches!(self, CheckerPoints::Icpc | CheckerPoints::IcpcLegacy)
    }
}

/// What a case earns of its worth in each of its groups. Only `Whole` is accepted.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub enum Credit {
    #[default]
    Nothing,
    Fraction(f64),
    Points(f64),
    Whole,
}

impl Credit {
    pub fn is_nothing(&self) -> bool {
        *self == Credit::Nothing
    }
}

/// A number as a checker or interactor reports it.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Reported {
    /// testlib's `quitp`.
    Quitp(f64),
    /// testlib's `_pc`.
    Pc(f64),
    /// `score(N)` in a message for Hydro.
    HydroScore(f64),
    /// ICPC's `score.txt`.
    IcpcScore(f64),
    /// ICPC's `score_multiplier.txt`.
    IcpcMultiplier(f64),
    /// The output of a checker for CMS.
    CmsOutcome(f64),
}

/// A fault of the jury. Each message continues "the checker or interactor".
#[derive(Debug, PartialEq, thiserror::Error)]
pub enum InvalidNumber {
    #[error("gives points that the problem does not expect; upload it with the option checker_points")]
    Unexpected,
    #[error("reports {number}, but must report a number from 0 to {most}")]
    OutOfRange { number: f64, most: f64 },
}

/// What a number means in one case.
#[derive(Clone, Copy, Debug, Default)]
pub struct Scale {
    pub expected: Option<CheckerPoints>,
    /// The most that the case is worth in any of its groups.
    pub worth: Points,
    /// Whether the number goes to a grader as it is. The case then has no worth of its own.
    pub is_for_grader: bool,
}

impl Scale {
    pub fn of_case(groups: &[Group], expected: Option<CheckerPoints>, case: usize) -> Scale {
        let is_pass_fail = groups.iter().any(|group| group.is_pass_fail && group.cases.contains(&case));
        Scale {
            expected: expected.filter(|_| !is_pass_fail),
            worth: scoring::worth(groups, case),
            is_for_grader: false,
        }
    }

    pub fn for_grader(expected: Option<CheckerPoints>) -> Scale {
        Scale { expected, worth: Points::default(), is_for_grader: true }
    }

    pub fn credit(self, reported: Reported) -> Result<Credit, InvalidNumber> {
        let credit = match (reported, self.expected) {
            (Reported::IcpcScore(number), _) => return self.by_icpc(self.of_points(number)),
            (Reported::IcpcMultiplier(number), _) => return self.by_icpc(share(number, 1.0)),
            (Reported::CmsOutcome(number), _) => share(number, 1.0)?,
            (Reported::HydroScore(number), None) if self.of_points(number) != Ok(Credit::Whole) => {
                return Err(InvalidNumber::Unexpected);
            }
            (Reported::HydroScore(number), _) => self.of_points(number)?,
            (Reported::Pc(_), None) => Credit::Nothing,
            (Reported::Pc(number), Some(CheckerPoints::Hydro)) => match hydro_share(number)? {
                Credit::Whole => Credit::Fraction(1.0),
                part => part,
            },
            (Reported::Pc(number), Some(_)) => share(number, 100.0)?,
            (Reported::Quitp(number), Some(CheckerPoints::Fraction)) => share(number, 1.0)?,
            (Reported::Quitp(number), Some(CheckerPoints::Percent)) => share(number, 100.0)?,
            (Reported::Quitp(number), Some(CheckerPoints::Points)) => self.of_points(number)?,
            (Reported::Quitp(number), Some(CheckerPoints::Hydro)) => hydro_share(number)?,
            (Reported::Quitp(_), _) => return Err(InvalidNumber::Unexpected),
        };
        Ok(if matches!(credit, Credit::Fraction(0.0) | Credit::Points(0.0)) { Credit::Nothing } else { credit })
    }

    /// What a credit earns of the worth.
    pub fn earned(self, credit: Credit) -> f64 {
        match credit {
            Credit::Nothing => 0.0,
            Credit::Fraction(fraction) => fraction * f64::from(self.worth),
            Credit::Points(points) => points,
            Credit::Whole => self.worth.into(),
        }
    }

    /// An ICPC case passes even with 0 points, and the number of a sample is ignored.
    fn by_icpc(self, credit: Result<Credit, InvalidNumber>) -> Result<Credit, InvalidNumber> {
        if self.worth == Points::default() || credit == Ok(Credit::Whole) {
            Ok(Credit::Whole)
        } else if self.expected.is_some_and(CheckerPoints::is_icpc) {
            credit
        } else {
            Err(InvalidNumber::Unexpected)
        }
    }

    /// A checker does not know that a sample is worth nothing, so any points accept such a case.
    fn of_points(self, number: f64) -> Result<Credit, InvalidNumber> {
        let most = f64::from(self.worth);
        if number > 0.0 && (most == 0.0 || is_all(number, self.worth)) {
            return Ok(Credit::Whole);
        }
        if !(-ROUNDING_ERROR..=most).contains(&number) {
            return Err(InvalidNumber::OutOfRange { number, most });
        }
        Ok(Credit::Points(number.max(0.0)))
    }
}

/// Whether a number of points is this worth, as far as a program prints it.
pub(super) fn is_all(number: f64, worth: Points) -> bool {
    let most = f64::from(worth);
    (number - most).abs() <= (most * TOLERANCE).clamp(1e-6, 1e-3)
}

fn share(number: f64, most: f64) -> Result<Credit, InvalidNumber> {
    match number / most {
        fraction if (fraction - 1.0).abs() <= ROUNDING_ERROR => Ok(Credit::Whole),
        fraction if fraction.abs() <= ROUNDING_ERROR => Ok(Credit::Fraction(0.0)),
        fraction @ 0.0..1.0 => Ok(Credit::Fraction(fraction)),
        _ => Err(InvalidNumber::OutOfRange { number, most }),
    }
}

fn hydro_share(number: f64) -> Result<Credit, InvalidNumber> {
    share(number, if number > 1.0 + ROUNDING_ERROR { 100.0 } else { 1.0 })
}

#[cfg(test)]
mod tests {
    use super::Reported::{CmsOutcome, IcpcMultiplier, IcpcScore, Pc, Quitp};
    use super::*;

    #[test]
    fn numbers_in_each_unit() {
        for (expected, worth, reported, credit) in [
            ("fraction", 20.0, Quitp(0.25), Some(Credit::Fraction(0.25))),
            ("fraction", 20.0, Quitp(25.0), None),
            ("percent", 20.0, Quitp(1.0), Some(Credit::Fraction(0.01))),
            ("percent", 20.0, Quitp(0.0), Some(Credit::Nothing)),
            ("points", 20.0, Quitp(4.0), Some(Credit::Points(4.0))),
            ("points", 20.0, Quitp(21.0), None),
            ("points", 100.0 / 6.0, Quitp(16.6667), Some(Credit::Whole)),
            ("points", 1e6, Quitp(999_999.0), Some(Credit::Points(999_999.0))),
            ("points", 0.0, Quitp(0.0), Some(Credit::Nothing)),
            ("pc_only", 20.0, Quitp(1.0), None),
            ("pc_only", 20.0, Pc(50.0), Some(Credit::Fraction(0.5))),
            ("hydro", 20.0, Quitp(1.0), Some(Credit::Whole)),
            ("hydro", 20.0, Quitp(50.0), Some(Credit::Fraction(0.5))),
            ("hydro", 20.0, Pc(100.0), Some(Credit::Fraction(1.0))),
            ("icpc", 20.0, IcpcScore(0.0), Some(Credit::Points(0.0))),
            ("icpc", 20.0, IcpcMultiplier(f64::NAN), None),
            ("icpc", 0.0, IcpcMultiplier(0.5), Some(Credit::Whole)),
            ("", 20.0, IcpcMultiplier(0.5), None),
            ("", 20.0, IcpcMultiplier(1.0), Some(Credit::Whole)),
            ("", 20.0, Pc(100.0), Some(Credit::Nothing)),
            ("", 20.0, Quitp(20.0), None),
            ("", 20.0, CmsOutcome(-0.5), None),
        ] {
            let scale =
                Scale { expected: expected.parse().ok(), worth: worth.try_into().unwrap(), is_for_grader: false };
            assert_eq!(scale.credit(reported).ok(), credit, "{scale:?} {reported:?}");
        }
    }
}
