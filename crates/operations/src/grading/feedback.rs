//! The feedback for each hand-in, from the stored reports of its submissions.

use std::collections::BTreeMap;
use std::path::PathBuf;

use judge_relay_base::visible;
use judge_relay_grading::download::Download;
use judge_relay_grading::feedback::{FeedbackFile, NO_GRADE, name_of, path_of_feedback, text_of_grade};
use judge_relay_grading::grades::evidence::Evidence;
use judge_relay_grading::grades::outcome::Outcome as HandInOutcome;
use judge_relay_grading::grades::rounded;
use judge_relay_grading::projects::doubts::Doubt;
use judge_relay_grading::projects::graded::{Caveat, Graded, Withheld};
use judge_relay_grading::projects::problem_files::ProblemFiles;

use super::run::Run;
use crate::Outcome;
use crate::common::retry::operate_again;
use crate::reports::plain_text::{named, text_of_points, text_of_submission, text_of_verdict};
use crate::reports::results::feedback;
use crate::reports::results::{ResultRow, ResultTable};

#[derive(Default)]
pub struct Feedback {
    pub files: Vec<FeedbackFile>,
    /// The number of files that state no grade, because it cannot be relied on.
    pub without_grade: usize,
}

/// What the student may read of a verdict. It's read before anyone knows whether the driver works.
#[derive(Default)]
pub(super) struct VerdictText {
    whole: String,
    /// `None` unless a case's error output has some of the driver's frames.
    without_drivers_frames: Option<String>,
}

/// `total` is the number of all hand-ins.
pub(super) async fn read(run: &Run<'_>, one: &Graded, problem: &ProblemFiles, total: usize) -> Outcome<VerdictText> {
    if !run.options.with_feedback || one.is_excluded || one.verdict.is_none() {
        return Ok(VerdictText::default());
    }
    let text_of = |feedback: Option<&feedback::Feedback>| {
        let text = text_of_submission(feedback);
        text[..text.ceil_char_boundary(run.options.limits.feedback_bytes / total)].to_owned()
    };
    let mut feedback = operate_again(async || feedback::read(run.session, one.id).await).await?;
    let (Some(driver), Some(feedback)) = (problem.driver_files(&one.language), feedback.as_mut()) else {
        return Ok(VerdictText { whole: text_of(feedback.as_ref()), without_drivers_frames: None });
    };
    if let Some(message) = &mut feedback.details.compile_message {
        *message = driver.without_drivers_faults(message, one.error_site);
    }
    let whole = text_of(Some(feedback));
    for explanation in &mut feedback.details.explanations {
        explanation.error_output.text = driver.without_drivers_frames(&explanation.error_output.text);
    }
    let without_drivers_frames = Some(text_of(Some(feedback))).filter(|text| *text != whole);
    Ok(VerdictText { whole, without_drivers_frames })
}

pub(super) struct Writer<'a> {
    pub run: &'a Run<'a>,
    pub download: &'a Download,
    /// The results of the one problem.
    pub results: &'a ResultTable,
    /// Empty without a platform. The feedback then states the user's result.
    pub outcomes: &'a [HandInOutcome<'a>],
    pub doubts: &'a [Doubt],
    pub evidence: &'a Evidence,
}

impl Writer<'_> {
    /// `verdicts` has each user's text from [`read`].
    pub fn write(&self, graded: &[Graded], mut verdicts: BTreeMap<String, VerdictText>) -> Feedback {
        let rows: BTreeMap<&str, &ResultRow> = self.results.items.iter().map(|row| (&*row.user_id, row)).collect();
        let mut outcomes: BTreeMap<&str, &HandInOutcome<'_>> = BTreeMap::new();
        for outcome in self.outcomes {
            outcomes.extend(outcome.hand_in.users.iter().map(|user| (user.as_str(), outcome)));
        }
        let outcome = |one: &Graded| outcomes.get(one.program.user.as_str()).copied();
        let without_grade = outcomes.values().filter(|one| one.gets_feedback() && one.lacks_grade()).count();
        let bytes_max = self.run.options.limits.feedback_bytes / verdicts.len().max(1);
        let mut files = Vec::new();
        for one in graded.iter().filter(|one| outcome(one).is_none_or(HandInOutcome::gets_feedback)) {
            let user = one.program.user.as_str();
            let path = path_of_feedback(self.download, &one.program);
            let verdict = verdicts.remove(user).unwrap_or_default();
            let mut text = self.text(one, rows.get(user).copied(), outcome(one), &verdict);
            if text.len() > bytes_max {
                text = format!("{}\n(The rest is left out.)\n", &text[..text.floor_char_boundary(bytes_max)]);
                self.run.ask_to_check(user, &format!("the feedback is cut off after {bytes_max} bytes"));
            }
            text.shrink_to_fit();
            files.push(FeedbackFile { user: user.to_owned(), path, text });
        }
        Feedback { files, without_grade }
    }

    fn text(
        &self,
        one: &Graded,
        row: Option<&ResultRow>,
        outcome: Option<&HandInOutcome<'_>>,
        verdict: &VerdictText,
    ) -> String {
        let user = &one.program.user;
        let mut lines = vec![format!("Feedback for {}", named(user, row.and_then(|row| row.user_name.as_deref())))];
        match (outcome, row.and_then(|row| row.cells.values().next())) {
            (Some(outcome), _) => lines.push(text_of_grade(outcome)),
            (None, _) if is_untrusted(one, outcome) => lines.push(NO_GRADE.to_owned()),
            (None, Some(cell)) => {
                lines.push(text_of_points(cell));
                if one.is_excluded || one.merit() < (cell.solved, cell.score.unwrap_or_default()) {
                    lines.push("This result comes from another submission than the files below.".to_owned());
                }
            }
            (None, None) => lines.push("No submission counts.".to_owned()),
        }
        if !is_untrusted(one, outcome) {
            let doubts = self.doubts.iter().filter(|doubt| doubt.user == *user && !doubt.is_only_for_teacher);
            lines.extend(doubts.map(|doubt| visible::line(&doubt.text) + "."));
        }
        lines.push(format!("\n== {} ==", visible::line(&name_of(self.download, &one.program))));
        if !one.used.is_empty() {
            let name = |file: &PathBuf| file.file_name().unwrap_or_default().to_string_lossy().into_owned();
            let names: Vec<String> = one.used.iter().map(name).collect();
            lines.push(format!("judged with: {}", visible::line(&names.join(", "))));
        }
        lines.push(self.text_of_file(one, outcome, verdict));
        visible::lines(&lines.join("\n")) + "\n"
    }

    fn text_of_file(&self, one: &Graded, outcome: Option<&HandInOutcome<'_>>, verdict: &VerdictText) -> String {
        if one.is_excluded {
            return "This file does not count.".to_owned();
        }
        let Some(name) = &one.verdict else { return "This file is not judged.".to_owned() };
        if is_untrusted(one, outcome) {
            return "The result of this file is not final.".to_owned();
        }
        let points = one.score.filter(|_| outcome.is_none_or(|outcome| outcome.grade.is_ok()));
        let points = points.map(|points| format!("points of this file: {}\n", rounded(points))).unwrap_or_default();
        match verdict.shown(one, self.evidence) {
            Some(text) => points + text,
            None => points + text_of_verdict(name).as_str(),
        }
    }
}

impl VerdictText {
    /// Only a proven, current driver is quoted. `None` if the whole failure may be the driver's.
    fn shown(&self, one: &Graded, evidence: &Evidence) -> Option<&str> {
        let is_older = one.is_verdict_kept || one.withheld == Some(Withheld::Outdated);
        let has_older_driver = is_older && evidence.drivers.contains_key(&one.language);
        if !has_older_driver && !evidence.has_unproven_driver(&one.language) {
            return Some(&self.whole);
        }
        let has_compile_error = one.verdict.as_deref() == Some("compile_error");
        if one.caveat == Some(Caveat::Problem) || (has_older_driver && has_compile_error) {
            return None;
        }
        Some(self.without_drivers_frames.as_ref().unwrap_or(&self.whole))
    }
}

/// Whether the verdict's details would mislead the student, or may quote a faulty driver. The results, which a folder's
/// feedback states, count an outdated verdict too.
fn is_untrusted(one: &Graded, outcome: Option<&HandInOutcome<'_>>) -> bool {
    one.withheld.is_some_and(|why| why != Withheld::Outdated || outcome.is_some())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_proven_current_driver_is_quoted() {
        let drivers = ["c", "java"].map(|language| (language.to_owned(), language.to_owned())).into();
        let evidence = Evidence { drivers, accepted_languages: ["java".to_owned()].into(), ..Evidence::default() };
        let outdated = Some(Withheld::Outdated);
        let doubted = Some(Caveat::Problem);
        let text = VerdictText { whole: "whole".to_owned(), without_drivers_frames: Some("filtered".to_owned()) };
        for (language, verdict, withheld, caveat, shown) in [
            ("c", "compile_error", None, None, Some("filtered")),
            ("c", "runtime_error", None, None, Some("filtered")),
            ("c", "wrong_answer", None, None, Some("filtered")),
            ("c", "runtime_error", None, doubted, None),
            ("java", "runtime_error", None, None, Some("whole")),
            ("java", "runtime_error", None, doubted, Some("whole")),
            ("java", "compile_error", outdated, None, None),
            ("java", "wrong_answer", outdated, None, Some("filtered")),
            ("cpp", "compile_error", outdated, None, Some("whole")),
        ] {
            let one = Graded {
                language: language.to_owned(),
                verdict: Some(verdict.to_owned()),
                withheld,
                caveat,
                ..Graded::default()
            };
            assert_eq!(text.shown(&one, &evidence), shown, "{language}, {verdict}");
        }
    }
}
