//! Reads what verifications and other submissions have shown about the problem's current version.

use std::collections::BTreeMap;

use judge_relay_grading::grades::evidence::{Evidence, Solution, accepted_languages};
use judge_relay_grading::projects::driver_errors::DriverFiles;
use judge_relay_grading::projects::graded::{CaseResult, Graded};
use judge_relay_judging::languages::canonical_language;
use judge_relay_judging::problem::further_files::languages;
use judge_relay_judging::problem::{Definition, Label};
use judge_relay_operations::common::retry::again;
use judge_relay_operations::problems::verify::{Trial, WaitingSolution};
use judge_relay_operations::reports::submissions::details::{Details, adds_to_verdict};
use judge_relay_operations::{Outcome, Session};
use judge_relay_protocol::Verdict;
use judge_relay_store::problems::Version;
use judge_relay_store::problems::languages::of_site;

use super::store::{confirmations, standings};
use super::stored::GradingKey;
use super::verdicts;
use super::verification::Verified;

/// How many of a problem's newest submissions are searched for one that proves a driver. The first few usually do.
const SEARCHED_SUBMISSIONS: [i64; 2] = [100, 20_000];

/// `graded` are the class's own results, which prove a driver however old they are.
pub(super) async fn read(
    session: Session<'_>,
    key: &GradingKey,
    version: &Version,
    verified: Verified,
    graded: &[&Graded],
) -> Outcome<Evidence> {
    let Session { pool, tenant, .. } = session;
    let definition = &version.definition;
    let site = again(async || of_site(pool).await).await?;
    let mut models = Vec::new();
    for trial in verified.trials.iter().filter(|trial| trial.expected == Label::Accepted) {
        let real_limit_ms = site.time_ms(definition, &trial.language);
        let is_too_slow =
            verified.with_derived_limit.contains(&trial.path) && trial.time_ms > Some(real_limit_ms.into());
        models.push(judged(session, definition, trial, is_too_slow.then_some(real_limit_ms)).await?);
    }
    let has_no_stand_in = |one: &WaitingSolution| !verified.trials.iter().any(|trial| trial.path == one.path);
    let missing = verified.missing.into_iter().filter(|one| one.expected == Label::Accepted && has_no_stand_in(one));
    models.extend(missing.map(unjudged));
    let with_driver = |language: &str| Some((language.to_owned(), driver_of(definition, language)?.to_owned()));
    let drivers: BTreeMap<String, String> = languages().into_iter().filter_map(with_driver).collect();
    let filter = key.result_filter();
    // The students only matter without a model solution.
    let students = if models.is_empty() {
        again(async || standings::count_students(pool, tenant, &filter, version.id).await).await?
    } else {
        Default::default()
    };
    let mut evidence = Evidence {
        case_names: definition.cases.clone(),
        drivers,
        accepted_languages: accepted_languages(graded.iter().copied()).cloned().collect(),
        students: usize::try_from(students.judged).unwrap_or_default(),
        accepted_students: usize::try_from(students.accepted).unwrap_or_default(),
        models,
        obstacles: verified.obstacles,
        confirmed: again(async || confirmations::read(pool, key, version.id).await).await?,
    };
    for newest in SEARCHED_SUBMISSIONS {
        if evidence.proves_every_driver() {
            break;
        }
        let read = async || standings::passed_languages(pool, tenant, &version.problem_id, version.id, newest).await;
        evidence.accepted_languages.extend(again(read).await?.iter().map(|language| canonical_language(language)));
    }
    Ok(evidence)
}

/// The language of the sources that the problem includes with a program in this language.
fn driver_of<'a>(definition: &Definition, language: &'a str) -> Option<&'a str> {
    let included = definition.included_for(language)?;
    let uses_pythons = language == "pypy" && definition.included_for("python") == Some(included);
    DriverFiles::of(language, included).map(|_| if uses_pythons { "python" } else { language })
}

fn unjudged(WaitingSolution { path, language, .. }: WaitingSolution) -> Solution {
    Solution {
        path,
        language: canonical_language(&language),
        verdict: None,
        submission_id: None,
        cases: Vec::new(),
        message: String::new(),
    }
}

/// `exceeded_ms` is the students' time limit, if the trial only finished because it had a longer one.
async fn judged(
    session: Session<'_>,
    definition: &Definition,
    trial: &Trial,
    exceeded_ms: Option<u32>,
) -> Outcome<Solution> {
    let has_passed = trial.verdict == Some(Verdict::Accepted) || trial.agrees;
    let verdict = match exceeded_ms {
        Some(_) if has_passed => Some(Verdict::TimeLimitExceeded),
        None if has_passed => Some(Verdict::Accepted),
        _ => trial.verdict,
    };
    let cases = match verdict {
        Some(Verdict::Accepted) => Vec::new(),
        _ => cases_of_failed_model(session, definition, trial, exceeded_ms).await?,
    };
    let message = trial.message.iter().filter(|text| adds_to_verdict(text));
    let messages = Vec::from_iter(message.chain(&trial.error_output).map(|text| text.trim_end()));
    Ok(Solution {
        path: trial.path.clone(),
        language: canonical_language(&trial.language),
        verdict,
        submission_id: Some(trial.submission_id.0),
        cases,
        message: messages.join("\n"),
    })
}

async fn cases_of_failed_model(
    session: Session<'_>,
    definition: &Definition,
    trial: &Trial,
    exceeded_ms: Option<u32>,
) -> Outcome<Vec<CaseResult>> {
    let report = verdicts::read_report(session, trial.submission_id.0).await?;
    let mut cases = verdicts::cases_of(&report);
    for (result, case) in cases.iter_mut().zip(Details::for_operators(&report).cases) {
        let time_ms = case.time.and_then(|time| time.as_f64());
        if exceeded_ms.is_some_and(|limit| time_ms > Some(limit.into())) {
            *result = CaseResult::Failed;
        }
    }
    // Retention may have deleted the report.
    let failing_index = definition.cases.iter().position(|name| Some(name) == trial.failing_case.as_ref());
    if let Some(index) = failing_index.filter(|_| !cases.contains(&CaseResult::Failed)) {
        cases.resize(definition.cases.len(), CaseResult::NotRun);
        cases[index] = CaseResult::Failed;
    }
    Ok(cases)
}
