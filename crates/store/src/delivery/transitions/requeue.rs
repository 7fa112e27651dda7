//! Requeue: a submission becomes pending and gets its next intent.
//!
//! Each retry is a new outbox row. This keeps the history in the table, and it means that a deduplication key can never
//! suppress a retry.

use std::time::Duration;

use diesel_async::{AsyncPgConnection, RunQueryDsl};
use judge_relay_protocol::fair_order::FairTag;
use judge_relay_protocol::retry::{Retry, RetryPlace};
use judge_relay_protocol::{OutboxCause, named_enum};
use uuid::Uuid;

use crate::StoreResult;
use crate::db::sql::{column, sql_file};
use crate::delivery::outbox::milliseconds;

named_enum! {
    /// What a requeue does to the budgets. An attempt is counted when it begins.
    pub enum BudgetChange {
        /// Nothing.
        Keep = "keep",
        /// The last attempt does not count.
        Refund = "refund",
        /// The last attempt counts as a rescue instead.
        Rescue = "rescue",
        /// Both budgets are whole again.
        Reset = "reset",
    }
}

/// A submission to be sent again.
#[derive(Clone, Copy, Debug)]
pub struct Requeue {
    pub submission: Uuid,
    pub cause: OutboxCause,
    pub budget: BudgetChange,
    pub retry: Retry,
}

impl Requeue {
    /// These submissions, due now and in their place.
    pub fn at_once(ids: &[Uuid], cause: OutboxCause, budget: BudgetChange) -> Vec<Requeue> {
        ids.iter()
            .map(|&submission| Requeue { submission, cause, budget, retry: Retry::after(Duration::ZERO) })
            .collect()
    }

    /// A user's intents leave in the order of their ids. One that keeps its place begins like its submission's id.
    fn event_id(&self) -> Uuid {
        let mut id = Uuid::now_v7().into_bytes();
        if matches!(self.retry.place, RetryPlace::Kept | RetryPlace::Deferred(_)) {
            // Time and counter; the last four bytes are random.
            id[..12].copy_from_slice(&self.submission.as_bytes()[..12]);
        }
        Uuid::from_bytes(id)
    }
}

/// Makes submissions pending with a new intent each, and returns how many. Name a submission once at most.
pub async fn requeue(connection: &mut AsyncPgConnection, all: &[Requeue]) -> StoreResult<usize> {
    if all.is_empty() {
        return Ok(0);
    }
    let tag_offset = |one: &Requeue| match one.retry.place {
        RetryPlace::Kept | RetryPlace::New => 0,
        RetryPlace::Behind => FairTag::BEHIND,
        RetryPlace::Deferred(missing) => FairTag::deferred(missing).0,
    };
    let statement = sql_file!(
        "requeue.sql",
        submissions = column(all, |one| one.submission),
        intent_ids = column(all, Requeue::event_id),
        causes = column(all, |one| one.cause.as_str()),
        budget_changes = column(all, |one| one.budget.as_str()),
        delay_ms = column(all, |one| milliseconds(one.retry.delay)),
        tag_offsets = column(all, tag_offset),
        first_deferred_tag = FairTag::DEFERRED
    );
    let requeued = statement.execute(connection).await?;
    Ok(requeued)
}
