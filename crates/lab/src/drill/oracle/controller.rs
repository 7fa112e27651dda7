//! Checks the controller's jobs and results against the tables. The result names come from the protocol's description,
//! not from the service's code.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use serde_json::Value;

/// One job that the controller took.
#[derive(Clone, Debug)]
pub struct Job {
    /// The submission that its callback address names, with dashes.
    pub submission: String,
    /// The attempt that its callback address names, 32 hex digits.
    pub judge_id: String,
    /// Every finish that was sent for it.
    pub finishes: Vec<Arc<str>>,
}

/// One submission as the tables have it.
#[derive(Clone, Debug)]
pub(super) struct Row {
    pub(super) submission: String,
    pub(super) state: String,
    pub(super) verdict: Option<String>,
    pub(super) judge_id: Option<String>,
    pub(super) has_dead_letter: bool,
    /// What it was judged as: itself, or the shadow whose verdict was applied.
    pub(super) judged_as: String,
}

pub(super) const ROWS: &str = "
    select s.id::text, s.state, s.verdict, replace(coalesce(shadow.verdict_judge_id, s.verdict_judge_id)::text, '-', ''),
           exists (select 1 from dead_letters d where d.submission_id = s.id)::text, coalesce(shadow.id, s.id)::text
    from submissions s
    left join rejudge_items i on i.submission_id = s.id and i.generation = s.verdict_generation and i.state = 'applied'
    left join submissions shadow on shadow.id = i.shadow_id";

/// Extracts the ids from a callback URL: `…/heng/finish/{submission}/{attempt}?…`.
pub fn whose(finish_url: &str) -> Option<(String, String)> {
    let path = finish_url.split('?').next()?;
    let mut parts = path.rsplit('/');
    let judge_id = parts.next()?;
    Some((parts.next()?.to_owned(), judge_id.to_owned()))
}

/// What does not fit together.
pub(super) fn violations(rows: &[Row], jobs: &[Job]) -> Vec<String> {
    let given: HashSet<&str> = jobs.iter().map(|job| &*job.submission).collect();
    let mut said: HashMap<(&str, &str), Vec<Option<&str>>> = HashMap::new();
    for job in jobs {
        let words = job.finishes.iter().map(|body| verdict_of(body));
        said.entry((&job.submission, &job.judge_id)).or_default().extend(words);
    }
    let mut found = Vec::new();
    for row in rows {
        let submission = &*row.submission;
        if !given.contains(submission) && !row.has_dead_letter && row.state != "cancelled" {
            found.push(format!("submission {submission} never reached the judge and has no dead letter"));
        }
        let (Some(verdict), Some(judge_id)) = (&row.verdict, &row.judge_id) else { continue };
        match said.get(&(&*row.judged_as, &**judge_id)) {
            Some(words) if words.contains(&Some(verdict)) => {}
            Some(words) => found.push(format!("submission {submission} stands as {verdict}, the judge said {words:?}")),
            None => {
                found.push(format!("submission {submission} stands by attempt {judge_id}, which the judge never had"))
            }
        }
    }
    let known: HashSet<&str> = rows.iter().map(|row| &*row.submission).collect();
    let unknown = given.iter().filter(|submission| !known.contains(*submission));
    found.extend(
        unknown.map(|submission| format!("the judge has a job of submission {submission}, which is not there")),
    );
    found
}

/// The controller's verdict names, misspellings included, and ours.
const WORDS: [(&str, &str); 11] = [
    ("Accepted", "accepted"),
    ("WrongAnswer", "wrong_answer"),
    ("PresentationError", "presentation_error"),
    ("TimeLimitExceeded", "time_limit_exceeded"),
    ("MemoryLimitExceeded", "memory_limit_exceeded"),
    ("OutpuLimitExceeded", "output_limit_exceeded"),
    ("RuntimeError", "runtime_error"),
    ("CompileError", "compile_error"),
    ("CompileTimeLimitExceeded", "compile_time_limit_exceeded"),
    ("CompileMemoryLimitExceed", "compile_memory_limit_exceeded"),
    ("CompileFileLimitExceed", "compile_file_limit_exceeded"),
];

/// What a finish says: its first case that is not accepted decides. None: it says nothing of the program.
fn verdict_of(body: &str) -> Option<&'static str> {
    let finish: Value = serde_json::from_str(body).ok()?;
    let cases = finish["result"]["cases"].as_array()?;
    let kinds = || cases.iter().map(|case| case["kind"].as_str().unwrap_or_default());
    let decisive = kinds().find(|kind| *kind != "Accepted").or_else(|| kinds().next())?;
    WORDS.iter().find(|(word, _)| *word == decisive).map(|(_, ours)| *ours)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_case_that_is_not_accepted_decides() {
        let finish = |kinds: &[&str]| {
            let cases: Vec<Value> = kinds.iter().map(|kind| serde_json::json!({ "kind": kind })).collect();
            serde_json::json!({ "result": { "cases": cases } }).to_string()
        };
        assert_eq!(verdict_of(&finish(&["Accepted", "Accepted"])), Some("accepted"));
        assert_eq!(verdict_of(&finish(&["Accepted", "OutpuLimitExceeded", "Unjudged"])), Some("output_limit_exceeded"));
        assert_eq!(verdict_of(&finish(&["Accepted", "SystemError"])), None);
        assert_eq!(verdict_of(&finish(&[])), None);
        assert_eq!(verdict_of("{}"), None);
    }

    #[test]
    fn whatever_does_not_fit_together_is_found() {
        let row = |submission: &str, judge_id: &str| Row {
            submission: submission.to_owned(),
            state: "judged".to_owned(),
            verdict: Some("accepted".to_owned()),
            judge_id: Some(judge_id.to_owned()),
            has_dead_letter: false,
            judged_as: submission.to_owned(),
        };
        let job = |submission: &str, judge_id: &str, kind: &str| Job {
            submission: submission.to_owned(),
            judge_id: judge_id.to_owned(),
            finishes: vec![format!(r#"{{"result":{{"cases":[{{"kind":"{kind}"}}]}}}}"#).into()],
        };
        let fits = [job("one", "a", "WrongAnswer"), job("one", "b", "Accepted")];
        assert_eq!(violations(&[row("one", "b")], &fits), Vec::<String>::new());
        let expect = |rows: &[Row], jobs: &[Job], what: &str| {
            let found = violations(rows, jobs);
            assert!(found.iter().any(|violation| violation.contains(what)), "{found:?}");
        };
        expect(&[row("one", "a")], &fits, "the judge said [Some(\"wrong_answer\")]");
        expect(&[row("one", "c")], &fits, "attempt c, which the judge never had");
        expect(&[row("one", "b"), row("two", "b")], &fits, "submission two never reached the judge");
        expect(&[], &fits, "a job of submission one, which is not there");
    }

    #[test]
    fn an_address_says_whose_callback_it_is() {
        let url = "http://127.0.0.1:1/heng/finish/0190-x/abc?g=1&k=a/b&t=c";
        assert_eq!(whose(url), Some(("0190-x".to_owned(), "abc".to_owned())));
    }
}
