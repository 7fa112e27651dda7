//! Reads the stages of the journey at which work is due while nothing progresses.

use std::collections::BTreeMap;
use std::time::Duration;

use diesel_async::RunQueryDsl;
use judge_relay_protocol::controller::Time;
use judge_relay_protocol::controller::judge::Queue;
use judge_relay_protocol::controller::report::SystemStatus;
use judge_relay_protocol::flow::deferral::Missing;
use judge_relay_protocol::stall::{Activity, ActorError, DueLane, EndpointActivity, Stall};
use uuid::Uuid;

use crate::db::hidden_tenant::owner_of_submission;
use crate::db::sql::{row, sql_file};
use crate::delivery::controller::{self, CurrentModel, in_flight};
use crate::delivery::instances::actors::InstanceActors;
use crate::delivery::lanes::{self, LaneReport};
use crate::{Pool, StoreResult};

row! {
    struct ActivityRow {
        resumed_at: Option<Time>,
        last_result_at: Option<Time>,
        sent_since: Option<Time>,
        has_accepted_job: bool,
        running_until: Option<Time>,
        post_error: Option<String>,
        unlogged_since: Option<Time>,
        last_logged_at: Option<Time>,
    }
}

row! {
    struct EndpointRow {
        tenant: String,
        name: String,
        step_due_at: Option<Time>,
        delivery_due_at: Option<Time>,
        last_progress_at: Option<Time>,
        in_flight_until: Option<Time>,
        locker: String,
    }
}

/// The stalls of all tenants.
#[derive(Clone, Debug, Default)]
pub struct Stalls {
    /// In the order of the journey.
    pub all: Vec<Stall>,
    /// The transactions that last locked the rows of stalled endpoints. WebhookSender skips a locked row, so PostgreSQL
    /// shows no wait for it.
    pub endpoint_lockers: Vec<String>,
}

/// The stalls at `now`, a time of the database. Without `lanes`, the backlog is read only while nothing progresses.
pub async fn read(
    pool: &Pool,
    now: Time,
    processes: &[InstanceActors],
    lanes: Option<&[LaneReport]>,
) -> StoreResult<Stalls> {
    let CurrentModel { model, .. } = controller::read(pool).await?;
    let last_report = controller::report(pool).await?;
    let queue = Queue::of(last_report.as_ref(), now);
    let report = queue.fresh_report();
    let stuck = match queue {
        Queue::Jobs(_, waiting) => waiting.lacking.clone(),
        Queue::Length(_) | Queue::Stale(_) | Queue::Unknown => BTreeMap::new(),
    };
    let statement = sql_file!(
        "activity.sql",
        has_updates = model.limit.has_updates(),
        jobs = in_flight::jobs(),
        stuck = Vec::from_iter(stuck.keys().copied())
    );
    let row: ActivityRow = statement.get_result(&mut pool.get().await?).await?;
    let activity = row.into_activity(now, processes.iter().flat_map(errors).collect());

    let mut stalls = Stalls::default();
    // Results that are not stored hold back the stages before them.
    if let Some(stall) = activity.of_verdicts() {
        stalls.all.push(stall);
    } else if let Some(quiet_since) = activity.quiet_since(&model, queue) {
        stalls.all.extend(activity.of_jobs(quiet_since, due_lane(pool, lanes).await?, report));
    }
    if let Some(report) = report.filter(|report| !report.failing_transfers.is_empty()) {
        stalls.all.extend(of_test_data(pool, &activity, report, &stuck).await?);
    }
    stalls.all.extend(activity.of_log());
    let endpoints: Vec<EndpointRow> = sql_file!("endpoints.sql", now).load(&mut pool.get().await?).await?;
    for EndpointRow { tenant, name, step_due_at, delivery_due_at, last_progress_at, in_flight_until, locker } in
        endpoints
    {
        let endpoint =
            EndpointActivity { tenant, name, step_due_at, delivery_due_at, last_progress_at, in_flight_until };
        if let Some(stall) = activity.of_endpoint(endpoint) {
            stalls.all.push(stall);
            stalls.endpoint_lockers.push(locker);
        }
    }
    Ok(stalls)
}

impl ActivityRow {
    fn into_activity(self, now: Time, errors: Vec<ActorError>) -> Activity {
        Activity {
            now,
            resumed_at: self.resumed_at,
            last_result_at: self.last_result_at,
            sent_since: self.sent_since,
            has_accepted_job: self.has_accepted_job,
            running_until: self.running_until,
            post_error: self.post_error,
            unlogged_since: self.unlogged_since,
            last_logged_at: self.last_logged_at,
            errors,
        }
    }
}

/// For each actor, the series of errors that it has noted, and the error of its last pass.
fn errors(process: &InstanceActors) -> Vec<ActorError> {
    let Some(reported_at) = process.reported_at else { return Vec::new() };
    let mut found = Vec::new();
    for actor in &process.actors {
        let error = |text: &str, first_ms_ago, last_ms_ago, longest_wait_ms| ActorError {
            actor: actor.name.clone(),
            text: text.to_owned(),
            first_at: reported_at - Duration::from_millis(first_ms_ago),
            last_at: reported_at - Duration::from_millis(last_ms_ago),
            longest_wait: Duration::from_millis(longest_wait_ms),
        };
        if let Some(noted) = &actor.errors {
            found.push(error(&noted.text, noted.first_ms_ago, noted.last_ms_ago, noted.longest_wait_ms));
        }
        found.extend(actor.last_pass.as_ref().and_then(|pass| Some(error(pass.error.as_ref()?, 0, 0, 0))));
    }
    found
}

async fn due_lane(pool: &Pool, known: Option<&[LaneReport]>) -> StoreResult<Option<DueLane>> {
    let lanes = match known {
        Some(lanes) => lanes.to_vec(),
        None => lanes::report(pool).await?,
    };
    let open = lanes.into_iter().filter(|lane| !lane.paused && !lane.is_at_cap());
    let due = open.filter_map(|lane| Some((lane.waiting_since?.max(lane.updated_at), lane.name)));
    let Some((since, name)) = due.min() else { return Ok(None) };
    let has_entry = sql_file!("has_entry.sql", lane = &name).get_result(&mut pool.get().await?).await?;
    Ok(Some(DueLane { name, since, has_entry }))
}

/// One stall for each problem. The judger keeps a stuck job for each file that it lacks, so deferred jobs add none.
async fn of_test_data(
    pool: &Pool,
    activity: &Activity,
    report: &SystemStatus,
    stuck: &BTreeMap<Uuid, Missing>,
) -> StoreResult<Vec<Stall>> {
    let statement = sql_file!("problems.sql", jobs = Vec::from_iter(stuck.keys().copied()));
    let jobs: Vec<(Uuid, String, String)> = statement.load(&mut pool.get().await?).await?;
    let mut of_problem = BTreeMap::new();
    for (job, tenant, problem_id) in jobs {
        let transfer = report.failing_transfers.iter().find(|transfer| stuck.get(&job) == Some(&transfer.missing));
        of_problem.extend(transfer.map(|transfer| ((owner_of_submission(&tenant).to_owned(), problem_id), transfer)));
    }
    let stalls = of_problem.into_iter().filter_map(|((tenant, problem_id), transfer)| {
        let since = report.at - Duration::from_millis(transfer.failing_ms);
        activity.of_test_data(tenant, problem_id, since, &transfer.error)
    });
    Ok(stalls.collect())
}
