//! Reads the cases that the warnings doubt, so that the teacher can see the mistake. They're secret, so they're read
//! only after the feedback and the gradebook have been written.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use judge_relay_grading::grades::warning::Warning;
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
        let (cases, model, hand_ins) = match warning {
            Warning::ModelIsWrong { model, cases } | Warning::ModelFails { model, cases } => {
                (cases, Some(model), &[][..])
            }
            Warning::FewAccepted { failures, .. }
            | Warning::DriverIsUnproven { failures, .. }
            | Warning::NobodyEarns { failures } => (&failures.cases, None, &failures.submissions[..]),
            _ => continue,
        };
        for number in cases.iter().map(|case| case.number) {
            if doubted.len() == CASES_MAX || doubted.iter().any(|one| one.case.number == number) {
                continue;
            }
            let read = async || cases::read(session, &find_by_id(session, version_id).await?, number).await;
            let case = match operate_again(read).await {
                // The problem has just been deleted.
                Err(OperationError::NotFound(_) | OperationError::NotNow(_)) => return Ok(doubted),
                other => other?,
            };
            let submissions = match model {
                Some(model) => Vec::from_iter(model.submission_id),
                None => hand_ins.iter().filter(|(_, failed)| failed.contains(&number)).map(|(id, _)| *id).collect(),
            };
            for id in &submissions {
                if let Entry::Vacant(unread) = explanations.entry(*id) {
                    unread.insert(Details::for_operators(&verdicts::read_report(session, *id).await?).explanations);
                }
            }
            let printed = common_output(submissions.iter().flat_map(|id| &explanations[id]), number);
            doubted.push(DoubtedCase { case, model: model.map(|model| model.path.clone()), printed });
        }
    }
    Ok(doubted)
}

fn common_output<'a>(explanations: impl Iterator<Item = &'a Explanation>, number: usize) -> Option<CommonOutput> {
    let mut outputs = BTreeMap::new();
    let mut total = 0;
    for explanation in explanations.filter(|one| one.case == number) {
        let Some(output) = explanation.output.clone() else { continue };
        let difference = explanation.difference.clone();
        // Long outputs may only differ after their excerpts.
        let key = (output.text.trim_end().to_owned(), difference.as_ref().map(|at| (at.line, at.received.clone())));
        outputs.entry(key).or_insert(CommonOutput { output, difference, count: 0, total: 0 }).count += 1;
        total += 1;
    }
    outputs.into_values().max_by_key(|common| common.count).map(|common| CommonOutput { total, ..common })
}
