//! What the monitor does with `judge-relay judger`: it polls all of them, follows the shared choice of the active one,
//! and ends the jobs that are of no use.

use judge_relay_protocol::JudgeId;
use judge_relay_protocol::controller::Time;
use judge_relay_protocol::controller::roster::{Poll, Response};
use judge_relay_protocol::judger_status::JobState;
use judge_relay_store::StoreResult;
use judge_relay_store::delivery::controller::{self as stored, Choice, listed_jobs};
use judge_relay_store::recovery::crash_suspects;
use uuid::Uuid;

use super::{ControllerMonitor, NAME, in_time};

impl ControllerMonitor {
    /// Every replica polls, because each must find its own way to the active judger.
    pub(super) async fn poll_judgers(&mut self, at: Time) -> StoreResult<()> {
        if self.own_fault.is_some() && !self.model.requests.is_active() {
            // The requests of another replica pass, so the judger is not at fault.
            self.judgers.forget_failed_posts();
        }
        let poll = self.judgers.poll(self.own_fault.as_ref()).await;
        let Choice { active, is_new } = if poll.responses.is_empty() {
            Choice::default()
        } else {
            stored::store_judgers(&self.engine.pool, &poll, at).await?
        };
        let is_rerouted = self.judgers.follow(active.clone());
        if let Some(start_id) = active.as_ref().filter(|_| is_new) {
            log::info!("{NAME}: the judger has the new start id {start_id}; earlier jobs are sent again");
            self.engine.addresses.reconciler.wake();
        }
        if is_rerouted {
            self.resume().await?;
        }
        let error = active.as_ref().and_then(|active| poll.of(active)).is_none().then(|| self.judgers.errors());
        self.log_poll(error.as_ref());
        if let Some(why) = error {
            self.needs_check = true;
            // Not while other replicas get a status.
            if stored::claim_poll(&self.engine.pool).await?.is_some() {
                stored::store_poll(&self.engine.pool, &Err(why)).await?;
            }
        }
        // A judger that a failover has replaced comes back as a standby, or as the next active one.
        let start_ids: Vec<String> = poll.responses.iter().map(|response| response.start_id().to_owned()).collect();
        if is_new || start_ids.iter().any(|start_id| Some(start_id) != active.as_ref()) {
            crash_suspects::reinstate(&self.engine.pool, &start_ids).await?;
        }
        self.withdraw_useless(&poll, active.as_deref()).await
    }

    /// Checks the judger that this replica now reaches at once, because jobs may be waiting for the end of an outage.
    async fn resume(&mut self) -> StoreResult<()> {
        if let Some(address) = self.judgers.chosen_address() {
            log::info!("{NAME}: the active judger is at {address}");
        }
        self.begin_check();
        self.check().await;
        self.sync().await?;
        self.engine.addresses.dispatcher.wake();
        Ok(())
    }

    /// Ends the jobs whose result can no longer count, and those that were taken from a replaced judger. Those that
    /// remain are in the next status again.
    async fn withdraw_useless(&self, poll: &Poll, active: Option<&str>) -> StoreResult<()> {
        for Response { status, .. } in &poll.responses {
            let unfinished =
                status.jobs.iter().filter(|job| job.state != JobState::Undelivered || status.cannot_deliver());
            let unfinished: Vec<Uuid> = unfinished.map(|job| job.id).collect();
            if unfinished.is_empty() {
                continue;
            }
            let useless = if active == Some(&status.start_id) {
                listed_jobs::obsolete(&self.engine.pool, &unfinished).await?
            } else {
                listed_jobs::closed(&self.engine.pool, &unfinished).await?
            };
            self.withdraw(&status.start_id, useless).await?;
        }
        Ok(())
    }

    async fn withdraw(&self, start_id: &str, judge_ids: Vec<Uuid>) -> StoreResult<()> {
        let Some(judger) = self.judgers.client_of(start_id) else { return Ok(()) };
        let mut ended = Vec::new();
        let withdraw_all = async {
            for judge_id in judge_ids {
                judger.withdraw(JudgeId(judge_id)).await?;
                ended.push(judge_id);
            }
            Ok(())
        };
        if let Err(why) = in_time(withdraw_all).await {
            log::warn!("{NAME}: the judger still has cancelled or superseded jobs: {why}");
        }
        if !ended.is_empty() {
            listed_jobs::forget(&self.engine.pool, &ended).await?;
            self.engine.addresses.dispatcher.wake();
        }
        Ok(())
    }
}
