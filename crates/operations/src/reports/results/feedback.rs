//! What a student may read of a submission.

use judge_relay_judging::job::notes;
use judge_relay_judging::job::result::{Excerpt, is_error_line};
use judge_relay_store::problems::{self, Version};
use judge_relay_store::reports::journey::{self, SubmissionRow};
use uuid::Uuid;

use crate::reports::submissions::details::{Details, ReportedCase};
use crate::{Outcome, Session};

pub struct Feedback {
    pub submission: SubmissionRow,
    pub details: Details,
    /// Whether the problem has included files that neither runs nor feedback may show.
    pub has_secret_files: bool,
}

/// `None` if retention has deleted the submission.
pub async fn read(session: Session<'_>, id: Uuid) -> Outcome<Option<Feedback>> {
    let Session { pool, tenant, .. } = session;
    let Some(journey) = session.store(journey::journey(pool, tenant, id)).await? else { return Ok(None) };
    let report = match &journey.report {
        Some(stored) => session.store(journey::report(pool, stored.id)).await?,
        None => None,
    };
    let judged_with = match &journey.problem {
        Some(version) => session.store(async { problems::version(&mut *pool.get().await?, version.id).await }).await?,
        None => None,
    };
    let problem_id = &journey.submission.problem_id;
    let current = async { problems::numbered(&mut *pool.get().await?, tenant, problem_id, None).await };
    let current = session.store(current).await?;

    let mut details = Details::of(&report.unwrap_or_default());
    details.name_cases(&journey);
    // A later upload without `--open` has made all cases but the samples secret.
    let is_closed = current.as_ref().is_some_and(|version| !version.details.is_open);
    let is_public = |index: usize| match &judged_with {
        Some(version) if is_closed => version.details.samples.contains(&index),
        Some(version) => version.details.is_public(index),
        None => false,
    };
    details.explanations.retain(|explanation| explanation.case.checked_sub(1).is_some_and(is_public));
    for (index, case) in details.cases.iter_mut().enumerate() {
        if !is_public(index) {
            *case = secret_case(index, case.verdict);
        }
    }
    if let Some(version) = judged_with.as_ref().filter(|version| is_closed || !version.details.is_open)
        && version.definition.judging.is_interactive()
    {
        remove_interactors_texts(&mut details, version);
    }
    // A later upload may have made the files secret.
    let versions = || judged_with.iter().chain(&current);
    let secret_files: Vec<&str> = versions().flat_map(secret_file_names).collect();
    let has_secret_files =
        versions().any(|version| !version.details.has_full_feedback && secret_file_names(version).next().is_some());
    if has_secret_files {
        remove_output(&mut details);
    }
    let errors = if has_secret_files { Errors::InOwnFiles } else { Errors::InAllFiles };
    details.compile_message = details.compile_message.map(|message| without_quotes(message, &secret_files, errors));
    Ok(Some(Feedback { submission: journey.submission, details, has_secret_files }))
}

/// Even the name of a case, or the time that it took, can reveal its input.
fn secret_case(index: usize, verdict: &'static str) -> ReportedCase {
    ReportedCase {
        name: Some(format!("{} (secret)", index + 1)),
        verdict,
        kind: None,
        time: None,
        wall_time: None,
        memory: None,
        limit: None,
        extra_message: None,
        team_message: None,
        team_message_public: None,
    }
}

/// A result has them if the problem was open, or if an older judger gave it. The text of a sample's `.out` stays.
fn remove_interactors_texts(details: &mut Details, version: &Version) {
    for explanation in &mut details.explanations {
        let shown = explanation.case.checked_sub(1).and_then(|index| version.details.shown_answers.get(&index));
        explanation.expected.take_if(|expected| shown.is_none_or(|text| !text.starts_with(&expected.text)));
        explanation.input = Excerpt { text: String::new(), truncated: true };
        explanation.output = None;
        explanation.difference = None;
    }
}

fn secret_file_names(version: &Version) -> impl Iterator<Item = &str> {
    let secret = version.definition.included.values().filter(|_| !version.details.include_in_runs);
    secret.flat_map(|included| included.files.keys()).filter_map(|path| path.rsplit('/').next())
}

/// A program can print the files beside it, a traceback quotes them, and a checker's message quotes the output.
fn remove_output(details: &mut Details) {
    details.cases.iter_mut().for_each(ReportedCase::remove_messages);
    for explanation in &mut details.explanations {
        explanation.output = None;
        explanation.difference = None;
        explanation.error_output = Excerpt::default();
    }
}

/// The compile errors that a student may read.
#[derive(Clone, Copy)]
enum Errors {
    InOwnFiles,
    /// An error in a unit test tells which method the submission lacks. Its line would reveal a secret test.
    InAllFiles,
}

/// A compiler names a file before it quotes from it. So the lines before the first name of a secret file stay, with
/// the judger's notes. After it, only the first lines of the `errors` do, such as
/// `solution.c:3:1: error: expected ';'`.
fn without_quotes(message: String, secret_files: &[&str], errors: Errors) -> String {
    let names_secret = |text: &str| secret_files.iter().any(|name| text.contains(name));
    if !names_secret(&message) {
        return message;
    }
    let is_quoted = |text: &str| text.starts_with(char::is_whitespace) || text.contains(['"', ';', '|']);
    let is_place = |text: &str| !is_quoted(text) && text.ends_with(char::is_numeric);
    let is_error_at_place = |line: &str| line.split_once(": error: ").is_some_and(|(place, _)| is_place(place));
    // javac quotes a line as it stands, and a test may have an error's text in a string.
    let begins_with_path = |line: &str| line.split_once(": ").is_some_and(|(path, _)| !path.contains([' ', '"']));
    let mut kept: Vec<&str> = message.lines().take_while(|line| line.starts_with(notes::PREFIX)).collect();
    kept.extend(message.lines().skip(kept.len()).take_while(|line| !names_secret(line)));
    let rest = message.lines().skip(kept.len());
    kept.extend(rest.filter(|line| match errors {
        Errors::InOwnFiles => is_error_at_place(line) && !names_secret(line),
        // javac names what it cannot find in a line of its own.
        Errors::InAllFiles => {
            is_error_at_place(line) || (is_error_line(line) && begins_with_path(line)) || line.starts_with("  symbol: ")
        }
    }));
    kept.join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn notes_stay_and_quotes_go() {
        let message = "Note: main.c\nmain.c:1:2: error: one\n 1 | password\nNote: password\nmy own.c:3:4: error: two\n";
        let kept = without_quotes(message.to_owned(), &["main.c"], Errors::InOwnFiles);
        assert_eq!(kept, "Note: main.c\nmy own.c:3:4: error: two");
    }

    #[test]
    fn full_feedback_quotes_no_test() {
        let error = "Tests.java:9: error: cannot find symbol";
        let symbol = "  symbol:   method size()";
        let message = format!("{error}\n    assertEquals(42, stack.size());\n         ^\n{symbol}\n1 error\n");
        assert_eq!(without_quotes(message, &["Tests.java"], Errors::InAllFiles), format!("{error}\n{symbol}"));
    }

    #[test]
    fn a_quoted_string_is_no_error() {
        let error = "Tests.java:9: error: cannot find symbol";
        let message = format!("{error}\nassertEquals(\"a:1: error: secret\", parse(text));\n");
        assert_eq!(without_quotes(message, &["Tests.java"], Errors::InAllFiles), error);
    }

    #[test]
    fn full_feedback_names_a_missing_function() {
        let message = "/usr/bin/ld: main.o: in function `main':\nmain.c:(.text+0x1a): undefined reference to `twice'";
        assert_eq!(without_quotes(message.to_owned(), &["main.c"], Errors::InAllFiles), message);
    }

    #[test]
    fn full_feedback_names_a_missing_header() {
        let error = "own.h:1:10: fatal error: conio.h: No such file or directory";
        let message = format!("In file included from main.c:2:\n{error}\n    3 | puts(\"a: error: secret\");\n");
        assert_eq!(without_quotes(message, &["main.c"], Errors::InAllFiles), error);
    }
}
