//! Chooses which numbers a problem expects from its checker or interactor.
//!
//! The judger sees the numbers when the program runs. The search of its source only finds trouble earlier.

use judge_relay_judging::problem::scoring::{self, Group, GroupRule, Points};
use judge_relay_judging::problem::{CheckerPoints, Convention, Details};

use crate::draft::Draft;
use crate::judging::Rules;
use crate::{Context, Error, programs, refuse};

/// The ways of giving points that a source seems to use.
#[derive(Clone, Copy, Default, PartialEq)]
pub struct Signs {
    quitp: bool,
    /// Also Hydro's `score(N)`.
    pc: bool,
    pub score_file: bool,
}

impl Signs {
    pub fn search(&mut self, language: &str, source: &str) {
        let lines = programs::code_lines(language, source);
        let has = |text| lines.iter().any(|line| line.contains(text));
        self.quitp |= has("quitp(") || has("(_points,");
        self.pc |= has("_pc(") || has("\"score(");
        // The usual validate.h defines this function, whether the validator calls it or not.
        let definition = "void accept_with_score(";
        let is_call = |line: &String| line.contains("accept_with_score(") && !line.contains(definition);
        let names_file = has("score_multiplier.txt") || (has("score.txt") && !has(definition));
        self.score_file |= lines.iter().any(is_call) || names_file;
    }
}

pub fn choose(
    draft: &Draft,
    rules: &Rules,
    groups: &[Group],
    details: &Details,
    context: Context<'_>,
    warnings: &mut Vec<String>,
) -> Result<Option<CheckerPoints>, Error> {
    // The upload then refuses the problem, and names the judge. No advice from here would help.
    if context.options.checker_points.is_some() && context.destination.is_heng {
        return Ok(context.options.checker_points);
    }
    let expected = expected(draft, rules, context)?;
    if rules.signs.quitp && rules.has_program_of(Convention::Testlib) {
        let is_worthless =
            |case: &usize| !details.samples.contains(case) && scoring::worth(groups, *case) == Points::default();
        let no_unit = "the checker or interactor gives points with quitp, which has no unit; set the option \
                       checker_points to fraction, percent or points";
        match (expected, (0..draft.cases.len()).find(is_worthless)) {
            (Some(CheckerPoints::Points), Some(case)) => refuse!(
                "the checker or interactor gives points, but the case {} is worth none; give each case its most \
                 points, in the package or with the option points",
                draft.cases[case].name
            ),
            (None | Some(CheckerPoints::PcOnly), _) if groups.is_empty() => {
                warnings.push(no_unit.to_owned());
            }
            (None | Some(CheckerPoints::PcOnly), _) => refuse!("{no_unit}"),
            _ => {}
        }
    }
    let has_own_scale = rules.signs.score_file || (rules.signs.quitp && expected == Some(CheckerPoints::Points));
    if has_own_scale && context.options.points.is_some() && !groups.is_empty() {
        let warning = "points from the checker or interactor are not scaled, so the option points must give each case \
                       the most that it can get from them";
        warnings.push(warning.to_owned());
    }
    let is_polygon = draft.checker_points == Some(CheckerPoints::Points) && !draft.is_download;
    if has_own_scale && is_polygon && context.options.points.is_none() {
        warnings.extend(complete_group_warning(groups));
    }
    let is_stated = context.options.checker_points.is_some() || (draft.is_download && expected == draft.checker_points);
    Ok(expected.filter(|expected| is_stated || is_useful(*expected, rules, groups, context)))
}

/// Polygon defines a `complete-group` only for tests that pass or fail.
fn complete_group_warning(groups: &[Group]) -> Option<String> {
    let has_several_tests = |group: &&Group| group.rule == GroupRule::All && group.cases.len() > 1;
    let Group { name, points, .. } =
        groups.iter().filter(has_several_tests).find(|group| group.points.millionths > 0)?;
    Some(format!(
        "a complete-group earns the least points that the checker or interactor gives to one of its tests, so each \
         test of the group {name:.64} needs {points} points for the full score; to add them up, use each-test"
    ))
}

/// The option, else the package's rule. Where options bring the points or the program, its convention decides.
fn expected(draft: &Draft, rules: &Rules, context: Context<'_>) -> Result<Option<CheckerPoints>, Error> {
    let options = context.options;
    let convention = |points: CheckerPoints| if points.is_icpc() { Convention::Icpc } else { Convention::Testlib };
    let suits = |points: &CheckerPoints| rules.has_program_of(convention(*points));
    if let Some(points) = options.checker_points.filter(|points| !suits(points)) {
        refuse!("checker_points={points} needs a checker or interactor with the convention {}", convention(points));
    }
    // A Hydro program gets heng's convention if the judge lacks testlib's. It must not lose its points that way.
    let is_lost = rules.signs != Signs::default() && !options.states_judging();
    let of_package = draft.checker_points.filter(|points| suits(points) || is_lost);
    let has_default = options.points.is_some() || (options.states_judging() && draft.folders.is_none());
    let default = [CheckerPoints::PcOnly, CheckerPoints::Icpc].into_iter().find(suits).filter(|_| has_default);
    Ok(options.checker_points.or(of_package).or(default))
}

/// A program without any sign of points is no reason to refuse heng-controller.
fn is_useful(expected: CheckerPoints, rules: &Rules, groups: &[Group], context: Context<'_>) -> bool {
    if groups.is_empty() {
        return rules.signs.quitp && expected != CheckerPoints::PcOnly;
    }
    let has_signs = rules.signs != Signs::default() || expected == CheckerPoints::IcpcLegacy;
    has_signs || !context.destination.is_heng
}
