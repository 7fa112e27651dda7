//! How fast stream entries become jobs at the controller, with an attempt row before each POST and its outcome after it, beside a client that
//! only posts.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{bail, ensure};
use judge_relay_controller::Controller;
use judge_relay_fake_controller::{Switches, When};
use judge_relay_protocol::controller::answer::Answer;
use judge_relay_protocol::{Generation, JudgeId, SubmissionId};

use super::environment::{BenchEnvironment, Plan};
use super::load::{self, Job};
use super::report::Figure;
use super::rounds::{Effort, Rounds, nothing, observed, timed};
use super::{BenchSettings, ProgressSink, TENANT, relay};
use crate::sql::baseline::{self, SeedStage};

/// POSTs that the service has in progress at once, and the baseline as well.
const CONCURRENCY: usize = 64;

/// A controller that accepts jobs and never judges them.
pub(super) fn holding(switches: &Switches) -> Switches {
    Switches { job_lost: When::Always.into(), ..switches.clone() }
}

/// The service's variables for that.
pub(super) fn unlimited() -> [(&'static str, String); 2] {
    ["JUDGE_RELAY_IN_FLIGHT_CAP", "JUDGE_RELAY_RESERVE_MIN"].map(|name| (name, "100000".to_owned()))
}

/// Measures the dispatcher. What is at the controller at once is limited, so a round has at most this many.
pub(super) async fn measure(options: &BenchSettings, progress: ProgressSink<'_>) -> anyhow::Result<Vec<Figure>> {
    let plan = Plan::of(options);
    let mut here = BenchEnvironment::without_service(Plan { switches: holding(&plan.switches), ..plan }).await?;
    here.serve(1, &unlimited()).await?;
    let count = options.submissions.min(100_000);
    let tls = Arc::new(judge_relay_base::tls::client_config(None)?);
    let controller = Controller::new(here.config()?, tls);
    let service = async |round| service_round(&here, count, round).await;
    let baseline = async |_| baseline_round(&here, &controller, count).await;
    let rounds = Rounds::run(("dispatch", "dispatch, jobs", count), options, progress, service, baseline).await?;
    let created = here.controller.with_journal(|journal| journal.counters.created);
    let wanted = 2 * count * options.rounds;
    ensure!(usize::try_from(created)? == wanted, "the controller got {created} jobs instead of {wanted}");
    Ok(rounds.figures())
}

async fn service_round(here: &BenchEnvironment, count: usize, round: usize) -> anyhow::Result<Effort> {
    let request = Job::default().request;
    let prepare = async {
        baseline::pending(&here.pool, TENANT, round * count, count, &request, Duration::ZERO).await?;
        relay::plain_loop(here, "judge:default").await
    };
    let effort = observed(here, prepare, async |()| {
        let created = here.controller.with_journal(|journal| journal.counters.created);
        let wanted = i64::try_from(created)? + i64::try_from(count)?;
        let posted = async || Ok(here.controller.with_journal(|journal| i64::try_from(journal.counters.created))?);
        here.until("jobs at the controller", wanted, posted).await?;
        let answered = async || Ok(baseline::dispatched(&here.pool, TENANT).await?.0);
        here.until("attempts that were answered", i64::try_from(count)?, answered).await?;
        Ok(baseline::dispatched(&here.pool, TENANT).await?.1)
    })
    .await?;
    here.verify(TENANT, SeedStage::Sent, count).await?;
    baseline::delete_submissions(&here.pool, TENANT).await?;
    Ok(effort)
}

/// The service's own client posts the same job again and again; nothing is read or written beside it.
async fn baseline_round(here: &BenchEnvironment, controller: &Controller, count: usize) -> anyhow::Result<Effort> {
    let request = Job::default().request;
    let post = async |_| {
        let (submission, judge_id) = (SubmissionId(uuid::Uuid::now_v7()), JudgeId(uuid::Uuid::new_v4()));
        match controller.post(submission, Generation(1), judge_id, &request).await {
            Answer::Accepted => Ok(()),
            other => bail!("the controller did not take a job: {other:?}"),
        }
    };
    observed(here, nothing(), async |()| timed(load::all(0, count, CONCURRENCY, post)).await).await
}
