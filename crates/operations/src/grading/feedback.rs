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
use judge_relay_grading::projects::driver_errors::ErrorSite;
use judge_relay_grading::projects::graded::{Caveat, Graded, Withheld};
use judge_relay_grading::projects::problem_files::ProblemFiles;

use super::run::Run;
use crate::Outcome;
use crate::common::retry::operate_again;
use crate::reports::plain_text::{named, text_of_points, text_of_submission};
use crate::reports::results::feedback;
use crate::reports::results::{ResultRow, ResultTable};

#[derive(Default)]
pub struct Feedback {
    pub files: Vec<FeedbackFile>,
    /// The number of files that state no grade, because it cannot be relied on.
    pub without_grade: usize,
}

/// What the student may read of the verdict. `total` is the number of all hand-ins.
pub(super) async fn read(run: &Run<'_>, one: &Graded, problem: &ProblemFiles, total: usize) -> Outcome<String> {
    if !run.options.with_feedback || one.is_excluded || one.verdict.is_none() {
        return Ok(String::new());
    }
    let mut feedback = operate_again(async || feedback::read(run.session, one.id).await).await?;
    if let Some(driver) = problem.driver_files(&one.language)
        && let Some(message) = feedback.as_mut().and_then(|feedback| feedback.details.compile_message.as_mut())
    {
        *message = driver.without_drivers_faults(message, one.error_site);
    }
    let text = text_of_submission(feedback.as_ref());
    Ok(text[..text.ceil_char_boundary(run.options.limits.feedback_bytes / total)].to_owned())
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
    pub fn write(&self, graded: &[Graded], mut verdicts: BTreeMap<String, String>) -> Feedback {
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
        verdict: &str,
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

    fn text_of_file(&self, one: &Graded, outcome: Option<&HandInOutcome<'_>>, verdict: &str) -> String {
        if one.is_excluded {
            return "This file does not count.".to_owned();
        }
        let Some(name) = &one.verdict else { return "This file is not judged.".to_owned() };
        if is_untrusted(one, outcome) {
            return "The result of this file is not final.".to_owned();
        }
        let points = one.score.filter(|_| outcome.is_none_or(|outcome| outcome.grade.is_ok()));
        let points = points.map(|points| format!("points of this file: {}\n", rounded(points))).unwrap_or_default();
        if may_quote_faulty_driver(one, self.evidence) { format!("{points}verdict: {name}") } else { points + verdict }
    }
}

fn may_quote_faulty_driver(one: &Graded, evidence: &Evidence) -> bool {
    let has_compile_error = one.verdict.as_deref() == Some("compile_error");
    let has_crashed_in_driver = one.error_site == ErrorSite::Driver && !has_compile_error;
    if one.is_verdict_kept || one.withheld == Some(Withheld::Outdated) {
        return evidence.drivers.contains_key(&one.language) && (has_compile_error || has_crashed_in_driver);
    }
    // A driver that passes some cases compiles, but it can still crash in others.
    evidence.has_unproven_driver(&one.language) && (one.caveat == Some(Caveat::Problem) || has_crashed_in_driver)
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
        for (language, verdict, error_site, withheld, caveat, is_hidden) in [
            ("c", "compile_error", ErrorSite::Driver, None, None, false),
            ("c", "runtime_error", ErrorSite::Unknown, None, None, false),
            ("c", "runtime_error", ErrorSite::Unknown, None, doubted, true),
            ("c", "runtime_error", ErrorSite::Driver, None, None, true),
            ("java", "runtime_error", ErrorSite::Driver, None, None, false),
            ("java", "compile_error", ErrorSite::OwnFile, outdated, None, true),
            ("java", "wrong_answer", ErrorSite::Unknown, outdated, None, false),
            ("cpp", "compile_error", ErrorSite::Unknown, outdated, None, false),
        ] {
            let one = Graded {
                language: language.to_owned(),
                verdict: Some(verdict.to_owned()),
                error_site,
                withheld,
                caveat,
                ..Graded::default()
            };
            assert_eq!(may_quote_faulty_driver(&one, &evidence), is_hidden, "{language}, {verdict}, {error_site:?}");
        }
    }
}
