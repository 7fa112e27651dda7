//! The feedback for each hand-in, from the stored reports of its submissions.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use judge_relay_base::visible;
use judge_relay_grading::download::Download;
use judge_relay_grading::feedback::{FeedbackFile, name_of, path_of_feedback, text_of_grade};
use judge_relay_grading::grades::evidence::Evidence;
use judge_relay_grading::grades::hand_in::HandIn;
use judge_relay_grading::grades::outcome::Outcome as HandInOutcome;
use judge_relay_grading::grades::rounded;
use judge_relay_grading::projects::doubts::Doubt;
use judge_relay_grading::projects::graded::Graded;
use judge_relay_grading::projects::problem_files::ProblemFiles;
use judge_relay_operations::common::retry::again;
use judge_relay_operations::reports::plain_text::{named, text_of_submission, text_of_verdict};
use judge_relay_operations::reports::results::feedback::{Reader, Reported};
use judge_relay_operations::{Outcome, Session};
use judge_relay_store::reports::names::{self, NameKind};
use serde::{Deserialize, Serialize, Serializer};

#[derive(Default)]
pub struct Feedback {
    pub files: Vec<FeedbackFile>,
    /// The number of files that state no grade, because it cannot be relied on.
    pub without_grade: usize,
    /// The users whose feedback is too long, each with the number of bytes that it has kept.
    pub cut_off: Vec<(String, usize)>,
}

/// What the student may read of a verdict, up to about `bytes_max`.
pub(super) async fn read(
    reader: &mut Reader<'_>,
    reported: Option<Reported>,
    one: &Graded,
    problem: &ProblemFiles,
    bytes_max: usize,
) -> Outcome<String> {
    if one.is_excluded || one.verdict.is_none() {
        return Ok(String::new());
    }
    let mut feedback = reader.feedback(reported).await?;
    if let Some(driver) = problem.driver_files(&one.language)
        && let Some(message) = feedback.as_mut().and_then(|feedback| feedback.details.compile_message.as_mut())
    {
        *message = driver.without_drivers_faults(message);
    }
    let text = text_of_submission(feedback.as_ref());
    Ok(text[..text.ceil_char_boundary(bytes_max)].to_owned())
}

/// The parts of a feedback file that follow from the download, and not from the verdict. A stored grading contains it.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Cover {
    #[serde(serialize_with = "serialize_lossily")]
    path: PathBuf,
    student: String,
    doubts: Vec<String>,
    /// The lines that name the judged files.
    files: Vec<String>,
}

fn serialize_lossily<S: Serializer>(path: &Path, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(&path.to_string_lossy())
}

/// By user.
pub(super) async fn covers(
    Session { pool, tenant, .. }: Session<'_>,
    download: &Download,
    graded: &[Graded],
    doubts: &[Doubt],
) -> Outcome<BTreeMap<String, Cover>> {
    let users = || graded.iter().map(|one| (NameKind::User, one.program.user.as_str()));
    let names = again(async || names::look_up(pool, tenant, users()).await).await?;
    let cover = |one: &Graded| {
        let user = &one.program.user;
        let doubts = doubts.iter().filter(|doubt| doubt.user == *user).filter_map(|doubt| doubt.for_student.as_deref());
        let mut files = vec![format!("\n== {} ==", visible::line(&name_of(download, &one.program)))];
        if !one.used.is_empty() {
            let name = |file: &PathBuf| file.file_name().unwrap_or_default().to_string_lossy().into_owned();
            let names: Vec<String> = one.used.iter().map(name).collect();
            files.push(format!("judged with: {}", visible::line(&names.join(", "))));
        }
        Cover {
            path: path_of_feedback(download, &one.program),
            student: named(user, names.get(NameKind::User, user)),
            doubts: doubts.map(|text| visible::line(text) + ".").collect(),
            files,
        }
    };
    Ok(graded.iter().map(|one| (one.program.user.clone(), cover(one))).collect())
}

pub(super) struct Writer<'a> {
    /// By user.
    pub covers: &'a BTreeMap<String, Cover>,
    pub outcomes: &'a [HandInOutcome<'a>],
    pub evidence: &'a Evidence,
    /// The hand-ins share these evenly.
    pub bytes: usize,
}

impl Writer<'_> {
    /// `verdicts` has each user's text from [`read`].
    pub fn write<'a>(
        &self,
        graded: impl IntoIterator<Item = &'a Graded>,
        mut verdicts: BTreeMap<String, String>,
    ) -> Feedback {
        let mut outcomes: BTreeMap<&String, &HandInOutcome<'_>> = BTreeMap::new();
        // A group's feedback states the group's grade, if any member gets it.
        let mut all = Vec::from_iter(self.outcomes.iter().filter(|outcome| outcome.gets_feedback()));
        all.sort_by_key(|outcome| outcome.grade.is_ok());
        for outcome in all {
            outcomes.extend(outcome.hand_in.users.iter().map(|user| (user, outcome)));
        }
        let without_grade = outcomes.values().filter(|one| one.lacks_grade()).count();
        let mut feedback = Feedback { without_grade, ..Feedback::default() };
        let bytes_max = self.bytes / verdicts.len().max(1);
        for one in graded {
            let user = &one.program.user;
            let Some((outcome, cover)) = outcomes.get(user).zip(self.covers.get(user)) else { continue };
            let mut text = self.text(one, cover, outcome, &verdicts.remove(user).unwrap_or_default());
            if text.len() > bytes_max {
                text = format!("{}\n(The rest is left out.)\n", &text[..text.floor_char_boundary(bytes_max)]);
                feedback.cut_off.push((user.clone(), bytes_max));
            }
            text.shrink_to_fit();
            feedback.files.push(FeedbackFile { user: user.clone(), path: cover.path.clone(), text });
        }
        feedback
    }

    fn text(&self, one: &Graded, cover: &Cover, outcome: &HandInOutcome<'_>, verdict: &str) -> String {
        let mut lines = vec![format!("Feedback for {}", cover.student), text_of_grade(outcome)];
        if one.withheld.is_none() {
            lines.extend_from_slice(&cover.doubts);
        }
        lines.extend_from_slice(&cover.files);
        lines.push(self.text_of_file(one, outcome, verdict));
        visible::lines(&lines.join("\n")) + "\n"
    }

    fn text_of_file(&self, one: &Graded, outcome: &HandInOutcome<'_>, verdict: &str) -> String {
        if one.is_excluded {
            return "This file does not count.".to_owned();
        }
        let Some(name) = &one.verdict else { return "This file is not judged.".to_owned() };
        // The verdict's details would mislead the student.
        if one.withheld.is_some() {
            return "The result of this file is not final.".to_owned();
        }
        let points = one.score.filter(|_| outcome.grade.is_ok());
        let points = points.map(|points| format!("points of this file: {}\n", rounded(points))).unwrap_or_default();
        if may_be_drivers_fault(one, &outcome.hand_in, self.evidence) {
            points + text_of_verdict(name).as_str()
        } else {
            points + verdict
        }
    }
}

/// Whether an older driver, whose errors can't be told from the student's, may have kept the program from compiling.
fn may_be_drivers_fault(one: &Graded, hand_in: &HandIn, evidence: &Evidence) -> bool {
    (one.is_verdict_kept || hand_in.is_outdated)
        && evidence.drivers.contains_key(&one.language)
        && one.verdict.as_deref() == Some("compile_error")
}
