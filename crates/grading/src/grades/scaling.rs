//! How a problem's points become an assignment's grades.

use judge_relay_judging::problem::scoring::Points;

use super::assignment::are_alike;
use super::hand_in::Score;
use super::outcome::Grade;

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Scaling {
    /// That of the assignment.
    pub maximum: Points,
    /// The problem's points if scores are entered unchanged, or `None` if they're converted to the maximum.
    pub unscaled: Option<Points>,
}

/// It completes a sentence about `--scale`.
#[derive(Debug, PartialEq, thiserror::Error)]
#[error(
    "must be true or false, because the problem has {points} points but the assignment's maximum is {maximum}. Use \
     --scale to convert the grades, or --scale=false to enter the points unchanged"
)]
pub struct MaximumsDiffer {
    points: Points,
    maximum: Points,
}

impl Scaling {
    /// `points` is `None` for a pass-fail problem. A stored choice not to scale only holds for the same two numbers.
    pub fn choose(
        maximum: Points,
        points: Option<Points>,
        scales: Option<bool>,
        stored: Option<Scaling>,
    ) -> Result<Scaling, MaximumsDiffer> {
        let scaled = Scaling { maximum, unscaled: None };
        let unscaled = Scaling { maximum, unscaled: Some(points.unwrap_or_default()) };
        match (scales, points) {
            (Some(scales), _) => Ok(if scales { scaled } else { unscaled }),
            _ if stored.is_some_and(|stored| stored.unscaled.is_none()) => Ok(scaled),
            (None, Some(points)) if !are_alike(points, maximum) && stored != Some(unscaled) => {
                Err(MaximumsDiffer { points, maximum })
            }
            (None, _) => Ok(unscaled),
        }
    }

    /// A gradebook only takes points, so a pass-fail problem earns the maximum or nothing.
    pub(super) fn grade(self, score: Score) -> Grade {
        let points = match Grade::of(score) {
            own @ Grade::Points { .. } if self.unscaled.is_some() => return own,
            Grade::Points { points, out_of } if points < out_of => self.share(f64::from(points) / f64::from(out_of)),
            _ if score.is_zero() => Points::default(),
            _ => self.maximum,
        };
        Grade::Points { points, out_of: self.maximum }
    }

    /// With the two decimal places that the platforms show.
    fn share(self, fraction: f64) -> Points {
        let hundredths = (f64::from(self.maximum) * fraction * 100.0).round();
        Points::try_from(hundredths / 100.0).unwrap_or(self.maximum).min(self.maximum)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn choose(maximum: f64, points: f64, scales: Option<bool>, stored: Option<Scaling>) -> Option<Scaling> {
        Scaling::choose(maximum.try_into().unwrap(), points.try_into().ok(), scales, stored).ok()
    }

    #[test]
    fn only_different_maximums_need_an_answer() {
        assert!(choose(12.0, 12.0, None, None).is_some());
        assert!(choose(100.0, f64::NAN, None, None).is_some(), "a pass-fail problem");
        assert_eq!(choose(100.0, 12.0, None, None), None);
        assert_eq!(choose(10.0, 12.0, None, choose(10.0, 10.0, None, None)), None);
    }

    #[test]
    fn an_answer_is_remembered() {
        let scaled = choose(100.0, 12.0, Some(true), None);
        let unscaled = choose(100.0, 12.0, Some(false), scaled);
        assert_ne!(scaled, unscaled);
        assert_eq!(choose(100.0, 15.0, None, scaled), scaled);
        assert_eq!(choose(100.0, 12.0, None, unscaled), unscaled);
        assert_eq!(choose(100.0, 15.0, None, unscaled), None);
        assert_eq!(choose(50.0, 12.0, None, unscaled), None);
    }
}
