//! Reads the cases that the warnings doubt, so that the teacher can see the mistake. They're secret, so they're read
//! only after the feedback and the gradebook have been written.

use std::collections::BTreeMap;

use judge_relay_grading::grades::warning::Warning;
use judge_relay_judging::job::result::{Difference, Excerpt};
use serde::Serialize;
use utoipa::ToSchema;
use uuid::Uuid;

use super::report::Report;
use super::verdicts;
use crate::common::retry::operate_again;
use crate::problems::cases::{self, ProblemCase};
use crate::problems::report::find_by_id;
use crate::reports::submissions::details::Details;
use crate::{OperationError, Outcome, Session};

const CASES_MAX: usize = 3;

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

pub(super) async fn read(session: Session<'_>, report: &Report) -> Outcome<Vec<DoubtedCase>> {
    let Some(version_id) = report.problem.version_id else { return Ok(Vec::new()) };
    let mut doubted: Vec<DoubtedCase> = Vec::new();
    for warning in &report.warnings {
        let (numbers, model) = match warning {
            Warning::ModelIsWrong { model, cases }
            | Warning::ModelIsWrongIn { model, cases, .. }
            | Warning::ModelIsAborted { model, cases } => (cases.iter().map(|case| case.number).collect(), Some(model)),
            Warning::AllFailCases { cases } | Warning::AllFailCasesIn { cases, .. } => {
                (cases.iter().map(|case| case.number).collect(), None)
            }
            // In a problem without points, one wrong case is enough for that.
            Warning::NobodyEarns { .. } => {
                (Vec::from_iter(report.statistics.failed_cases.first().map(|case| case.number)), None)
            }
            _ => continue,
        };
        for number in numbers {
            if doubted.len() == CASES_MAX || doubted.iter().any(|one| one.case.number == number) {
                continue;
            }
            let read = async || cases::read(session, &find_by_id(session, version_id).await?, number).await;
            let case = match operate_again(read).await {
                // The problem has just been deleted.
                Err(OperationError::NotFound(_) | OperationError::NotNow(_)) => return Ok(doubted),
                other => other?,
            };
            let flagged = report.graded.iter().filter(|one| one.caveat.is_some());
            let submissions = match model {
                Some(model) => Vec::from_iter(model.submission_id),
                None => flagged.filter(|one| one.cases_not_passed().any(|n| n == number)).map(|one| one.id).collect(),
            };
            let printed = common_output(session, &submissions, number).await?;
            doubted.push(DoubtedCase { case, model: model.map(|model| model.path.clone()), printed });
        }
    }
    Ok(doubted)
}

async fn common_output(session: Session<'_>, submissions: &[Uuid], number: usize) -> Outcome<Option<CommonOutput>> {
    let mut outputs = BTreeMap::new();
    let mut total = 0;
    for id in submissions {
        let explanations = Details::for_operators(&verdicts::read_report(session, *id).await?).explanations;
        let Some(explanation) = explanations.into_iter().find(|one| one.case == number) else { continue };
        let Some(output) = explanation.output else { continue };
        let difference = explanation.difference;
        // Long outputs may only differ after their excerpts.
        let key = (output.text.trim_end().to_owned(), difference.as_ref().map(|at| (at.line, at.received.clone())));
        outputs.entry(key).or_insert(CommonOutput { output, difference, count: 0, total: 0 }).count += 1;
        total += 1;
    }
    Ok(outputs.into_values().max_by_key(|common| common.count).map(|common| CommonOutput { total, ..common }))
}
