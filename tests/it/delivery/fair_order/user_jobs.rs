//! What OutboxPoller reads about each user's jobs before it admits more.

use chrono::TimeDelta;
use judge_relay_protocol::controller::judge::JudgeKind;
use judge_relay_protocol::controller::report::SystemStatus;
use judge_relay_protocol::controller::{ControllerModel, Time};
use judge_relay_protocol::fair_order::{FairTag, Line, Rank, WaitingRow};
use judge_relay_protocol::flow::{Bounds, Count, CountedJob, Flow, Publishing, Shared};
use judge_relay_store::db::clock;
use judge_relay_store::delivery::outbox::jobs_by_user;
use serde_json::json;
use uuid::Uuid;

use crate::harness::database::TestDatabase;
use crate::harness::seed::TENANT;

const LANE: &str = "default";
/// How many of the last intents are always read, with a limit of 1 and an empty stream.
const ALWAYS_READ: usize = 8;

async fn user(database: &TestDatabase) -> FairTag {
    FairTag(database.row(&format!("select user_tag('{TENANT}', 'user')")).await.parse().unwrap())
}

/// After a count that finds only these jobs, which the judger lists as blocked.
fn publishing(at: Time, slots: usize, blocked: &[Uuid], user: FairTag) -> Publishing {
    let listed: Vec<_> = blocked.iter().map(|id| json!({"id": id, "state": "blocked"})).collect();
    let status = json!({"queued": 1, "jobs": listed, "sandboxes": [{"slots": slots}]});
    let report = SystemStatus::default().with_judger(serde_json::from_value(status).unwrap(), at, at);
    let job = |id: &Uuid| CountedJob {
        judge_id: *id,
        lane: LANE.to_owned(),
        user,
        sent_at: at,
        answered_at: Some(at),
        has_started: false,
    };
    let model = ControllerModel { judge: JudgeKind::Judger, ..ControllerModel::default() };
    let mut flow = Flow::new(Bounds { limit_min: 1, cap: None });
    let shared = Shared { model: &model, report: Some(&report), lanes: &[], replicas: 1 };
    flow.counted(&Count { at, jobs: blocked.iter().map(job).collect() }, shared);
    flow.to_publish()
}

/// The waiting and the blocked jobs of each user.
async fn counts(database: &TestDatabase, publishing: &Publishing, line: &Line) -> Vec<[usize; 2]> {
    let users = jobs_by_user(&database.pool, LANE, line, 0, publishing.listing().unwrap()).await.unwrap();
    users.iter().map(|jobs| [jobs.waiting, jobs.blocked]).collect()
}

/// Returns the time at which all intents now count as published.
async fn backdate_intents(database: &TestDatabase) -> Time {
    let time = clock::now(&database.pool).await.unwrap() - TimeDelta::hours(1);
    let published_at = time.to_rfc3339();
    database.execute(&format!("update outbox_events set published_at = '{published_at}', stream_id = '1-1'")).await;
    time
}

#[tokio::test]
async fn idle_slots_add_only_the_intents_since_the_count() {
    let database = TestDatabase::fresh().await;
    database.submit(20).await;
    let published_at = backdate_intents(&database).await;
    for (count_after_s, idle_slots, expected) in
        [(-5, 100, 20), (0, 100, 20), (0, 3, ALWAYS_READ + 3), (2, 100, ALWAYS_READ)]
    {
        let publishing = publishing(published_at + TimeDelta::seconds(count_after_s), idle_slots, &[], FairTag(0));
        let found = counts(&database, &publishing, &Line::default()).await;
        assert_eq!(found, [[expected, 0]], "{count_after_s} s, {idle_slots} slots");
    }
}

#[tokio::test]
async fn a_user_in_line_gets_all_blocked_jobs_counted() {
    let database = TestDatabase::fresh().await;
    let mut blocked = Vec::new();
    for submission in database.submit(ALWAYS_READ + 2).await {
        blocked.push(database.accepted(submission).await.judge_id.0);
    }
    backdate_intents(&database).await;
    let user = user(&database).await;
    let publishing = publishing(clock::now(&database.pool).await.unwrap(), 1, &blocked, user);
    let mut line = Line::default();
    assert_eq!(counts(&database, &publishing, &line).await, [[0, ALWAYS_READ]]);
    line.add(WaitingRow { tag: user, id: Uuid::nil(), rank: Rank::Ordinary });
    assert_eq!(counts(&database, &publishing, &line).await, [[0, ALWAYS_READ + 2]]);

    database.execute("update judge_attempts set progress = 'judging', progress_at = now()").await;
    assert!(counts(&database, &publishing, &line).await.is_empty(), "running jobs alone hold no user back");
}
