//! Writes the filled gradebook and the feedback, and tells the teacher what to do with them.

use std::path::Path;

use judge_relay_base::visible;
use judge_relay_grading::download::platforms::Platform;
use judge_relay_grading::feedback::{self, Written, is_zipped};
use judge_relay_grading::gradebook::Summary;
use judge_relay_grading::grades::question::GradingQuestion;
use judge_relay_grading::output_file;
use judge_relay_grading_operations::{Feedback, FilledGradebook};
use serde_json::json;

use super::report::visible_lines;
use crate::operation::CommandOutput;

const HOW_TO_OVERWRITE: &str = "To overwrite the grades that were kept, add --keep-grades=false.";

/// What the teacher has asked for, each with its target.
pub(crate) struct Files<'a> {
    pub platform: Option<Platform>,
    pub gradebook: Option<(&'a FilledGradebook, &'a Path)>,
    pub feedback: Option<(&'a Feedback, &'a Path)>,
    /// The number of hand-ins that lack a grade.
    pub without_grade: usize,
    pub questions: &'a [GradingQuestion],
}

impl Files<'_> {
    /// Continues the command's output.
    pub fn write(&self, CommandOutput { mut json, text, mut is_done }: CommandOutput) -> CommandOutput {
        let mut paragraphs = vec![text];
        let mut next_steps = Vec::from_iter(missing_grades(self.without_grade));
        next_steps.extend(self.questions.iter().map(|question| visible::line(&question.text())));
        json["questions"] = json!(self.questions);
        if let Some((gradebook, target)) = self.gradebook {
            let filled = match output_file::write(target, gradebook.csv.as_bytes()) {
                Ok(()) => {
                    next_steps.extend((!gradebook.summary.kept.is_empty()).then(|| HOW_TO_OVERWRITE.to_owned()));
                    next_steps.push(how_to_import(self.platform, target));
                    summary_of_grades(&gradebook.summary, target)
                }
                Err(error) => {
                    let text = format!("{} cannot be written: {error}", target.display());
                    CommandOutput { json: json!({ "error": text }), text, is_done: false }
                }
            };
            is_done &= filled.is_done;
            paragraphs.push(filled.text);
            json["gradebook"] = filled.json;
        }
        if let Some((texts, target)) = self.feedback {
            let written = write_feedback(texts, target);
            is_done &= written.is_complete();
            paragraphs.push(written.summary(target));
            if is_zipped(target) && written.failures == 0 {
                next_steps.extend(how_to_upload(self.platform, target));
            }
            let files = written.files.iter().map(|(user, file)| (user.as_str(), file.to_string_lossy()));
            json["feedback"] = files.collect();
        }
        paragraphs.extend((!next_steps.is_empty()).then(|| next_steps.join("\n")));
        CommandOutput { json, text: paragraphs.join("\n\n"), is_done }
    }
}

fn missing_grades(count: usize) -> Option<String> {
    (count > 0).then(|| format!("Hand-ins without a grade: {count}. Follow their remarks, or grade them yourself."))
}

fn summary_of_grades(summary: &Summary, target: &Path) -> CommandOutput {
    let first = format!("wrote {}; grades in {:?}: {}", target.display(), summary.column, summary.filled);
    let lines = [vec![first], summary.lines()].concat();
    CommandOutput::of(summary, visible_lines(&lines), summary.is_complete())
}

fn how_to_import(platform: Option<Platform>, grades: &Path) -> String {
    let file = grades.display();
    match platform {
        Some(Platform::Moodle) => format!(
            "Next: in Moodle, choose \"Upload grading worksheet\" for {file}. After any earlier upload, tick\n\
             \"Allow updating records that have been modified more recently\", or Moodle skips the new grades.\n\
             With that box ticked, the upload overwrites grades entered since the download.\n\
             If there are any, download the worksheet again, and repeat this command."
        ),
        _ => format!(
            "Next: in Canvas's gradebook, choose Import for {file}.\n\
             If you've entered grades for this assignment since the export, export again and repeat this command."
        ),
    }
}

fn how_to_upload(platform: Option<Platform>, feedback: &Path) -> Option<String> {
    let zip = feedback.display();
    match platform? {
        Platform::Moodle => {
            Some(format!("After the grades, choose \"Upload multiple feedback files in a zip\" for {zip}."))
        }
        Platform::Canvas => Some(format!(
            "In the menu of the assignment's column in Canvas, choose \"Re-Upload Submissions\" for {zip}.\n\
             Each student gets a comment with the feedback: a text under the name of the file that they handed in."
        )),
        Platform::Blackboard => None,
    }
}

fn write_feedback(texts: &Feedback, target: &Path) -> Written {
    let written = feedback::write(&texts.files, target);
    for error in &written.errors {
        err!("{}", visible::line(&error.to_string()));
    }
    if let Some(example) = written.leftovers.first() {
        let example = visible::line(&example.to_string_lossy());
        let count = written.leftovers.len();
        err!("warning: the feedback's folder has files that this run has not written: {count}, such as {example}");
    }
    Written { without_grade: texts.without_grade, ..written }
}
