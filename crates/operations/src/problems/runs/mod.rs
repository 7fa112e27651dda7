//! Runs: a program on the caller's own inputs or on a problem's samples, without a submission.

mod answer;
mod body;

use std::collections::BTreeSet;

use judge_relay_judging::job::run::{CASES_MAX, OwnInput, RunProblem, StoredRun};
use judge_relay_judging::problem::{Details, FurtherFiles, Limits};
use judge_relay_judging::site_languages::SiteLanguages;
use judge_relay_protocol::controller::judge::JudgeKind;
use judge_relay_store::delivery::controller;
use judge_relay_store::delivery::submissions::tenant_problem;
use judge_relay_store::problems::{self, Version, runs};
use uuid::Uuid;

pub use self::answer::{Run, RunState};
pub use self::body::{RunInput, StartRun};
use crate::common::command::Input;
use crate::delivery::languages::LanguageNames;
use crate::delivery::submissions::short_form::{no_problem, other_language};
use crate::{InvalidField, OperationError, Outcome, Session};

/// The limits without a problem.
const DEFAULT_LIMITS: Limits = Limits { time_ms: 2_000, memory_mib: 256, output_mib: 8 };

/// Queues a run and returns its id.
pub async fn start(session: Session<'_>, input: Input<StartRun>, languages: &LanguageNames) -> Outcome<Uuid> {
    if let Some(rule) = tenant_problem(session.tenant) {
        return Err(vec![InvalidField::new("query tenant", rule)].into());
    }
    let (command, options) = input.validated(|command, validation| {
        let options = command.validate(languages, validation);
        (command, options)
    })?;
    let further_files = command.further_files();
    require_support(session, further_files.as_ref()).await?;
    let site = session.store(problems::languages::of_site(session.pool)).await?;
    let problem = problem_of(session, &command, &site).await?;
    let limits = limits_of(&command, problem.as_ref(), &site);
    let keeps_bytes = command.keep_bytes.unwrap_or_else(|| problem.as_ref().is_some_and(has_kept_bytes));
    let inputs = match command.cases {
        Some(cases) => cases.into_iter().map(|case| case.into_stored(keeps_bytes)).collect(),
        None if problem.is_some() => Vec::new(),
        None => vec![OwnInput::default()],
    };
    let run = StoredRun {
        language: command.language,
        options,
        source: command.source,
        further_files,
        limits,
        inputs,
        problem,
    };
    let id = session.store(runs::add(session.pool, session.tenant, command.user_id.as_deref(), &run)).await?;
    Ok(id.ok_or(OperationError::TooManyRuns)?.0)
}

pub async fn read(session: Session<'_>, id: Uuid) -> Outcome<Run> {
    let row = session.store(runs::read(session.pool, session.tenant, id)).await?;
    Ok(Run::of(id, row.ok_or(OperationError::NotFound("run"))?))
}

/// Stops a run, and returns it. One that has ended stays as it is.
pub async fn cancel(session: Session<'_>, id: Uuid) -> Outcome<Run> {
    session.store(runs::withdraw(session.pool, session.tenant, id)).await?;
    read(session, id).await
}

async fn require_support(session: Session<'_>, further_files: Option<&FurtherFiles>) -> Outcome<()> {
    let reason = match session.store(controller::judge(session.pool)).await? {
        None => "no replica has reached the judge yet; see `judge-relay status`",
        Some(JudgeKind::Judger) => return Ok(()),
        Some(JudgeKind::Heng) if further_files.is_some() => {
            "heng-controller takes only one file; several need `judge-relay judger`"
        }
        Some(JudgeKind::Heng) => "heng-controller returns no output; runs need `judge-relay judger`",
    };
    Err(OperationError::NotNow(reason.to_owned()))
}

async fn problem_of(session: Session<'_>, command: &StartRun, site: &SiteLanguages) -> Outcome<Option<RunProblem>> {
    let Some(problem_id) = &command.problem_id else { return Ok(None) };
    let current = async { problems::numbered(&mut *session.pool.get().await?, session.tenant, problem_id, None).await };
    let Version { id, definition, mut details, .. } =
        session.store(current).await?.ok_or_else(|| vec![no_problem("$")])?;
    if !site.is_taken(&definition, &command.language) {
        return Err(vec![other_language("$", &Vec::from_iter(definition.languages).join(", "))].into());
    }
    if site.included(&definition, &command.language).is_some() && !details.include_in_runs {
        let rule = "names a problem with included files, which a run could print; submit instead, or upload the \
                    problem with the option include_in_runs";
        return Err(vec![InvalidField::new("$.problem_id", rule)].into());
    }
    details.samples = chosen_cases(command, &details, definition.cases.len())?;
    if command.cases.is_none() && details.samples.is_empty() {
        let rule = "has no samples to run; enter your own input, or upload the problem with the samples option";
        return Err(vec![InvalidField::new("$.problem_id", rule)].into());
    }
    let expects_output = command.cases.iter().flatten().any(|case| case.expected_output.is_some());
    if expects_output && definition.judging.jury_program().is_some() {
        let rule = "must have no expected output, because the problem's checker or interactor gets only its own cases";
        return Err(vec![InvalidField::new("$.cases", rule)].into());
    }
    Ok(Some(RunProblem { version: id, definition, details }))
}

/// The indexes of the problem's cases that run unless the caller gives inputs. All of them are public.
fn chosen_cases(command: &StartRun, details: &Details, case_count: usize) -> Outcome<BTreeSet<usize>> {
    let index_of = |number: &usize| {
        let index = number.checked_sub(1).filter(|index| *index < case_count && details.is_public(*index));
        let rule = format!("must name samples, or cases of an open problem; {number} is neither");
        index.ok_or_else(|| vec![InvalidField::new("$.case_numbers", rule)].into())
    };
    match &command.case_numbers {
        Some(numbers) => numbers.iter().map(index_of).collect(),
        None if details.is_open && details.samples.is_empty() => Ok((0..case_count).take(CASES_MAX).collect()),
        None => Ok(details.samples.clone()),
    }
}

fn has_kept_bytes(problem: &RunProblem) -> bool {
    let option = problem.details.options.as_ref().and_then(|options| options.get("keep_bytes"));
    option.is_some_and(|value| value == true)
}

fn limits_of(command: &StartRun, problem: Option<&RunProblem>, site: &SiteLanguages) -> Limits {
    let defaults = problem.map_or(DEFAULT_LIMITS, |RunProblem { definition, .. }| Limits {
        time_ms: site.time_ms(definition, &command.language),
        ..definition.limits
    });
    Limits {
        time_ms: command.time_limit_ms.map_or(defaults.time_ms, i32::unsigned_abs),
        memory_mib: command.memory_limit_mib.map_or(defaults.memory_mib, i32::unsigned_abs),
        ..defaults
    }
}
