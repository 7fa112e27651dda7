//! Reads the cases that the warnings doubt, so that the teacher can see the mistake. They're secret, so they're read
//! only after the feedback and the gradebook have been written.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use judge_relay_grading::grades::warning::Warning;
use judge_relay_grading::projects::graded::fingerprint;
use judge_relay_judging::job::result::{Difference, Excerpt, Explanation};
use judge_relay_operations::common::retry::operate_again;
use judge_relay_operations::problems::cases::{self, ProblemCase};
use judge_relay_operations::problems::report::find_by_id;
use judge_relay_operations::reports::submissions::details::Details;
use judge_relay_operations::{OperationError, Outcome, Session};
use serde::Serialize;
use utoipa::ToSchema;
use uuid::Uuid;

use super::options::{Observer, Progress};
use super::report::GradedProblem;
use super::verdicts;

/// A wrong driver or limit fails any number of cases, so a few examples are enough. A suspect case is always shown.
const CASES_MAX: usize = 3;
const UNREADABLE: &str = "the cases in doubt couldn't be read, so this report doesn't show them. Grade again to retry";

/// A case that may be wrong.
#[derive(Serialize, ToSchema)]
pub struct DoubtedCase {
    case: ProblemCase,
    /// The path of the model solution that fails it. If it's null, `printed` comes from the hand-ins that fail it.
    model: Option<String>,
    /// Null if the judge didn't keep any output.
    printed: Option<CommonOutput>,
}

/// The most common output of the programs that fail a case.
#[derive(Serialize, ToSchema)]
pub struct CommonOutput {
    output: Excerpt,
    /// Null unless a comparison rejected the output.
    difference: Option<Difference>,
    /// The number of programs that printed it.
    count: usize,
    /// The number of programs whose output is known.
    total: usize,
}

/// The grades don't depend on these cases, so a failure is only a warning.
pub(super) async fn read(
    session: Session<'_>,
    problem: &GradedProblem,
    warnings: &[Warning],
    observer: Observer<'_>,
) -> Vec<DoubtedCase> {
    let Some(version_id) = problem.version_id else { return Vec::new() };
    try_read(session, version_id, warnings).await.unwrap_or_else(|error| {
        log::warn!("a grading can't read its doubted cases: {error:?}");
        observer(Progress::Warning(UNREADABLE.to_owned()));
        Vec::new()
    })
}

async fn try_read(session: Session<'_>, version_id: Uuid, warnings: &[Warning]) -> Outcome<Vec<DoubtedCase>> {
    let mut doubted: Vec<DoubtedCase> = Vec::new();
    let mut explanations = BTreeMap::new();
    for warning in warnings {
        for number in warning.cases().iter().map(|case| case.number) {
            let has_room = doubted.len() < CASES_MAX || matches!(warning, Warning::SuspectCase { .. });
            if !has_room || doubted.iter().any(|one| one.case.number == number) {
                continue;
            }
            let read = async || cases::read(session, &find_by_id(session, version_id).await?, number).await;
            let case = match operate_again(read).await {
                // The problem has just been deleted.
                Err(OperationError::NotFound(_) | OperationError::NotNow(_)) => return Ok(doubted),
                other => other?,
            };
            let (model, submissions) = witnesses(warning, number);
            for id in &submissions {
                if let Entry::Vacant(unread) = explanations.entry(*id) {
                    unread.insert(Details::for_operators(&verdicts::read_report(session, *id).await?).explanations);
                }
            }
            let printed = common_output(submissions.iter().flat_map(|id| &explanations[id]), number);
            doubted.push(DoubtedCase { case, model, printed });
        }
    }
    Ok(doubted)
}

/// The submissions that fail one of the warning's cases, with the path if they're a model solution's.
fn witnesses(warning: &Warning, number: usize) -> (Option<String>, Vec<Uuid>) {
    match warning {
        Warning::ModelIsWrong { model, .. } | Warning::ModelFails { model, .. } => {
            (Some(model.path.clone()), Vec::from_iter(model.submission_id))
        }
        Warning::FewAccepted { failures, .. }
        | Warning::DriverIsUnproven { failures, .. }
        | Warning::NobodyEarns { failures } => {
            let failing = failures.submissions.iter().filter(|(_, failed)| failed.contains(&number));
            (None, failing.map(|(id, _)| *id).collect())
        }
        Warning::SuspectCase { failed, .. } => (None, failed.clone()),
        Warning::Faulty { .. } | Warning::Unverified { .. } | Warning::GradesWithheld(_) => (None, Vec::new()),
    }
}

fn common_output<'a>(explanations: impl Iterator<Item = &'a Explanation>, number: usize) -> Option<CommonOutput> {
    let mut outputs = BTreeMap::new();
    let mut total = 0;
    for explanation in explanations.filter(|one| one.case == number) {
        let Some((output, key)) = explanation.output.clone().zip(fingerprint(explanation)) else { continue };
        let difference = explanation.difference.clone();
        outputs.entry(key).or_insert(CommonOutput { output, difference, count: 0, total: 0 }).count += 1;
        total += 1;
    }
    outputs.into_values().max_by_key(|common| common.count).map(|common| CommonOutput { total, ..common })
}
