//! Finishes pass through the model of the controller, which says whether a system error counts and when its retry is due.

use std::collections::HashMap;

use diesel_async::{AsyncPgConnection, RunQueryDsl};
use judge_relay_protocol::controller::failures::{CheckedSubmission, FailedChecker, JudgeFailure};
use judge_relay_protocol::controller::{Availability, ControllerModel, Time};
use judge_relay_protocol::retry::Retry;
use judge_relay_protocol::submission::Applied;
use uuid::Uuid;

use super::{Incoming, ResultRules, SubmissionForVerdict, Via};
use crate::StoreResult;
use crate::db::sql::{row, sql_file};
use crate::delivery::controller::held::HOLD;
use crate::delivery::controller::{self, CurrentModel};

/// After so many failures of its checker, no verification is going to cancel a trial, and further failures count.
const UNCOUNTED_IN_TRIAL_MAX: i32 = 3;

row! {
    /// The earlier system errors of a submission's generation.
    #[derive(Clone, Default)]
    struct Earlier {
        submission_id: Uuid,
        count: i32,
        /// How many came after the last verdict of any job.
        since_verdict: i32,
        /// Their attempts; none if it has had a refund, so that broken test data parks in the end.
        refundable: Vec<Uuid>,
    }
}

/// The model under its lock, for one batch.
pub(super) struct Blame {
    pub(super) model: ControllerModel,
    now: Time,
    earlier: HashMap<Uuid, Earlier>,
}

impl Blame {
    /// Locks the model for a batch in which these submissions have failed.
    pub(super) async fn lock(connection: &mut AsyncPgConnection, failed: &[Uuid]) -> StoreResult<Blame> {
        let CurrentModel { model, now } = controller::lock(connection).await?;
        let statement = sql_file!("earlier_system_errors.sql", failed, verdict_at = model.failures.verdict_at);
        let earlier: Vec<Earlier> = statement.load(connection).await?;
        Ok(Blame { model, now, earlier: earlier.into_iter().map(|row| (row.submission_id, row)).collect() })
    }

    /// Records a finish in the model, and returns its effect given the recent failures of other jobs.
    pub(super) fn note(
        &mut self,
        incoming: &Incoming,
        row: &SubmissionForVerdict,
        applied: Applied,
        rules: &ResultRules,
    ) -> Applied {
        let (tenant, is_checker) = (row.real_tenant(), incoming.report.checker_failed);
        let checked = CheckedSubmission { id: incoming.submission, version: row.problem_version };
        match applied {
            // An applied shadow was judged long ago.
            Applied::Verdict(verdict) if incoming.via != Via::Shadow => {
                self.model.verdict(self.now);
                // A trial may be judged by a variant or a candidate, which says nothing about the current version.
                if !row.is_trial() {
                    self.model.failures.problem_judged(tenant, &row.problem_id, checked, verdict);
                }
            }
            // A draft's faults are for its setter, and raise no notice. The verification cancels a trial whose checker
            // has failed, so that one need not become a dead letter.
            Applied::Retry(_) | Applied::Park(_) if row.is_trial() => {
                let earlier = self.earlier.get(&incoming.submission.0).map_or(0, |earlier| earlier.count);
                let awaits_cancel = is_checker && earlier < UNCOUNTED_IN_TRIAL_MAX;
                return if awaits_cancel { applied.uncounted() } else { self.unless_judge_is_down(applied) };
            }
            // Any user's program can cause these failures, so they must never count as evidence against the judgers.
            Applied::Retry(_) | Applied::Park(_) if is_checker || incoming.report.is_unsupported => {
                if is_checker {
                    self.model.failures.checker_failed(FailedChecker {
                        tenant: tenant.to_owned(),
                        problem_id: row.problem_id.clone(),
                        at: self.now,
                        on: Some(checked),
                    });
                }
                return self.unless_judge_is_down(applied);
            }
            Applied::Retry(_) | Applied::Park(_) => {
                let Earlier { since_verdict, refundable, .. } =
                    self.earlier.get(&incoming.submission.0).cloned().unwrap_or_default();
                // All but the first attempt and this one: jobs that were running when the judgers broke may finish
                // after the first.
                let parks_unproven = matches!(applied, Applied::Park(_))
                    && since_verdict.unsigned_abs() + 2 >= rules.budget.attempts_max;
                let problem = format!("{tenant}\n{}", row.problem_id);
                let failure = JudgeFailure {
                    judge_id: incoming.judge_id.0,
                    submission: incoming.submission,
                    problem: Uuid::new_v5(&Uuid::nil(), problem.as_bytes()),
                    at: self.now,
                };
                if !self.model.system_error(failure, parks_unproven, rules.streak_max) {
                    if parks_unproven && self.model.judging.is_active() {
                        self.model.failures.to_refund.extend(refundable);
                    }
                    return applied.uncounted();
                }
            }
            _ => {}
        }
        applied
    }

    fn unless_judge_is_down(&self, applied: Applied) -> Applied {
        if self.model.state() == Availability::Available { applied } else { applied.uncounted() }
    }

    /// The retry after a system error that does not count.
    pub(super) fn uncounted_retry(&self, submission: Uuid, rules: &ResultRules, random: f64) -> Retry {
        let earlier = self.earlier.get(&submission).map_or(0, |earlier| earlier.count);
        let retry = rules.retry.retry(earlier.unsigned_abs() + 1, random);
        if self.model.judging.is_active() { Retry { delay: HOLD + retry.delay, ..retry } } else { retry }
    }
}
