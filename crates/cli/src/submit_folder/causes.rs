//! Reads from the judge's reports why programs have earned nothing.

use std::collections::BTreeMap;

use judge_relay_grading::grades::cause::Failure;
use judge_relay_grading::grades::hand_in::Score;
use judge_relay_grading::projects::graded::Graded;
use judge_relay_operations::reports::submissions::details::Details;
use judge_relay_operations::{Outcome, Session};
use judge_relay_store::reports::journey;
use uuid::Uuid;

use crate::operation::again;

/// By submission. A cause can quote a secret case, so it is only for the teacher.
pub(super) async fn read(session: Session<'_>, graded: &[Graded]) -> Outcome<BTreeMap<Uuid, String>> {
    let mut causes = BTreeMap::new();
    for one in graded.iter().filter(|one| Score::of(one).is_some_and(Score::is_zero)) {
        let report = again(async || journey::report_text(session.pool, session.tenant, one.id).await).await?;
        let details = Details::for_operators(&report.and_then(|text| text.parse().ok()).unwrap_or_default());
        let failure = Failure {
            verdict: one.verdict.as_deref().unwrap_or_default(),
            case_verdicts: details.cases.iter().map(|case| case.verdict).collect(),
            compile_message: details.compile_message.as_deref().unwrap_or_default(),
            error_output: details.explanations.first().map_or("", |first| first.error_output.text.as_str()),
            case_message: details.cases.first().and_then(|case| case.extra_message.as_deref()),
        };
        causes.insert(one.id, failure.cause());
    }
    Ok(causes)
}
