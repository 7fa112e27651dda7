//! What submitters may know of a problem: its limits, its languages and its public cases.

use judge_relay_judging::problem::scoring;
use judge_relay_store::problems::languages::of_site;
use serde::Serialize;
use utoipa::ToSchema;

use super::cases::{self, CaseFile, ProblemCase, TestData};
use super::report;
use crate::delivery::languages;
use crate::{OperationError, Outcome, Session};

const CASES_PER_PAGE: usize = 10;

/// The current version of a problem, without anything secret.
#[derive(Debug, Serialize, ToSchema)]
pub struct PublicProblem {
    pub problem_id: String,
    pub version: i32,
    /// The problem's title, if it has one.
    pub name: Option<String>,
    /// The CPU time limit for each case, before any language's multiplier is applied.
    pub time_limit_ms: u32,
    pub memory_limit_mib: u32,
    pub output_limit_mib: u32,
    /// The file that a program can read instead of standard input.
    pub input_file: Option<String>,
    /// The file that a program can write to instead of standard output.
    pub output_file: Option<String>,
    /// The maximum score, or null for a pass-fail problem.
    pub max_score: Option<f64>,
    /// The languages that the problem accepts and that currently work. Empty if the judge doesn't report its languages.
    pub languages: Vec<ProblemLanguage>,
    /// The total number of cases, including secret ones.
    pub case_count: usize,
    /// Whether all cases are public. If it's false, only the samples are.
    pub open: bool,
    /// Up to 10 public cases. For an interactive problem, their texts are empty unless the problem is open.
    pub cases: Vec<ProblemCase>,
    /// Pass this as `after` to get more public cases. Null if there aren't any more.
    pub next: Option<usize>,
}

/// A language that a problem can be solved in.
#[derive(Debug, Serialize, ToSchema)]
pub struct ProblemLanguage {
    pub name: String,
    /// The CPU time limit for each case in this language.
    pub time_limit_ms: u32,
}

/// The problem with those public cases whose number follows `after`.
pub async fn read(session: Session<'_>, problem_id: &str, after: usize) -> Outcome<PublicProblem> {
    let version = report::find(session, problem_id, None).await?;
    let definition = &version.definition;

    let mut data = TestData::open(session, &version).await?.ok_or(OperationError::NotFound("problem"))?;
    let mut public = (after..definition.cases.len()).filter(|index| version.details.is_public(*index));
    let mut cases = Vec::new();
    for index in public.by_ref().take(CASES_PER_PAGE) {
        let stored = cases::read_in(session, &version, &mut data, index + 1).await?;
        let [input, answer] = version.details.shown_texts(definition, index).map(|text| text.map(whole_file));
        cases.push(ProblemCase {
            input: input.unwrap_or(stored.input),
            answer: answer.unwrap_or(stored.answer),
            ..stored
        });
    }
    let next = public.next().and(cases.last()).map(|last| last.number);

    let working = session.store(languages::list(session.pool)).await?.items;
    let site = session.store(of_site(session.pool)).await?;
    let names = working.into_iter().map(|language| language.name).filter(|name| site.is_taken(definition, name));
    Ok(PublicProblem {
        problem_id: version.problem_id.clone(),
        version: version.number,
        name: version.details.name.clone(),
        time_limit_ms: definition.limits.time_ms,
        memory_limit_mib: definition.limits.memory_mib,
        output_limit_mib: definition.limits.output_mib,
        input_file: definition.named_files.input.clone(),
        output_file: definition.named_files.output.clone(),
        max_score: (!definition.groups.is_empty()).then(|| scoring::max_score(&definition.groups).into()),
        languages: names.map(|name| ProblemLanguage { time_limit_ms: site.time_ms(definition, &name), name }).collect(),
        case_count: definition.cases.len(),
        open: version.details.is_open,
        cases,
        next,
    })
}

fn whole_file(text: &str) -> CaseFile {
    CaseFile { text: text.to_owned(), bytes: text.len() as u64, truncated: false }
}
