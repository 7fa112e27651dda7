//! The fair order from the outbox to the slot: a wait depends on how many users wait, and no slot idles beside work.

mod cluster;
mod turns;
mod user_jobs;

use std::ops::Range;

use rand::rngs::StdRng;
use rand::seq::SliceRandom;
use rand::{RngExt, SeedableRng};
use serde_json::json;

use self::turns::{HANGING, Turns};
use crate::harness::database::until;
use crate::harness::settled::violations;
use crate::harness::wait::{Wait, until_equal};

const TEAMS: [&str; 3] = ["team1", "team2", "team3"];

struct Scenario {
    seed: u64,
    /// Rounds of all events are repeated until this many jobs have started.
    turns_min: usize,
    turns_between_events: Range<usize>,
    hanging_backlog: usize,
}

#[derive(Clone, Copy, Debug)]
enum Event {
    Newcomers,
    CancelledFlood,
    HangingUser,
    Rejudges,
    Pause,
    ReplicaRestart,
}

#[actix::test]
async fn users_take_turns() {
    run(Scenario { seed: 1, turns_min: 40, turns_between_events: 17..20, hanging_backlog: 200 }).await;
}

#[actix::test]
#[ignore = "slow"]
async fn users_take_turns_for_long() {
    run(Scenario { seed: 2, turns_min: 5_000, turns_between_events: 115..135, hanging_backlog: 2_000 }).await;
}

/// Every kind of event happens at least once, beside three teams and a hanging user who all keep a backlog.
async fn run(Scenario { seed, turns_min, turns_between_events, hanging_backlog }: Scenario) {
    use Event::{CancelledFlood, HangingUser, Newcomers, Pause, Rejudges, ReplicaRestart};
    let mut random = StdRng::seed_from_u64(seed);
    let mut turns = Turns::start().await;
    for team in TEAMS {
        turns.submit(team, 100 + turns_min / TEAMS.len()).await;
    }
    newcomers_wait_one_round(&mut turns).await;
    turns.submit(HANGING, hanging_backlog).await;
    turns.restart_judger().await;
    while turns.started.len() < turns_min {
        let mut events = [Newcomers, CancelledFlood, HangingUser, Rejudges, Pause, ReplicaRestart];
        events.shuffle(&mut random);
        for event in events {
            cause(event, &mut turns, &mut random).await;
            let goal = turns.started.len() + random.random_range(turns_between_events.clone());
            while turns.started.len() < goal && turns.next().await {}
        }
    }
    assert!(turns.started.iter().any(|name| name.starts_with(HANGING)));
    finish(turns).await;
}

async fn newcomers_wait_one_round(turns: &mut Turns) {
    for number in 0..3 {
        turns.settle().await;
        let before = turns.started.len();
        let job = turns.submit(&format!("first{number}"), 1).await.remove(0);
        while turns.settle().await && !turns.started.contains(&job) {
            assert!(turns.started.len() - before <= TEAMS.len(), "{job} still waits after {:?}", turns.started);
            turns.end_oldest();
        }
        // The newcomer leaves.
        for _ in 0..cluster::SLOTS {
            turns.next().await;
        }
    }
}

async fn cause(event: Event, turns: &mut Turns, random: &mut StdRng) {
    let user = format!("user{}", random.random::<u32>());
    match event {
        Event::Newcomers => {
            for number in 0..random.random_range(1..=3) {
                turns.submit(&format!("{user}x{number}"), random.random_range(1..4)).await;
            }
        }
        Event::CancelledFlood => {
            turns.submit(&user, 200).await;
            turns.next().await;
            turns.cluster.cancel(json!({"user_id": user, "state": "pending"})).await;
            turns.submit(&user, 2).await;
        }
        Event::HangingUser => drop(turns.submit(&format!("{HANGING}{user}"), 3).await),
        Event::Rejudges => rejudge_behind_paused_batches(turns).await,
        Event::Pause => {
            turns.cluster.post("lanes/default:pause", &json!({})).await;
            while turns.next().await {}
            turns.submit(&user, 1).await;
            turns.cluster.post("lanes/default:resume", &json!({})).await;
            turns.reset_waits();
        }
        Event::ReplicaRestart => {
            turns.cluster.app.replicas[random.random_range(0..2)].restart().await;
            turns.reset_waits();
        }
    }
}

async fn rejudge_behind_paused_batches(turns: &mut Turns) {
    let judged =
        "select id from submissions where state = 'judged' and problem_id = 'short' and generation = 1 limit 22";
    while turns.cluster.app.database.rows(judged).await.len() < 22 {
        turns.next().await;
    }
    let cluster = &turns.cluster;
    let mut ids = cluster.app.database.rows(judged).await;
    let urgent = ids.remove(0);
    cluster.post("lanes/rejudge:pause", &json!({})).await;
    for id in ids {
        cluster.post("rejudge-batches", &json!({"selection": {"ids": [id]}})).await;
    }
    cluster.post("rejudge-batches", &json!({"selection": {"ids": [urgent]}, "priority": "high"})).await;
    let state = format!("select generation, state from submissions where id = '{urgent}'");
    until(&cluster.app.database.client, &state, "2 judging").await;
    cluster.post("lanes/rejudge:resume", &json!({})).await;
}

/// Cancels the backlogs, and checks that everything else has got one verdict.
async fn finish(mut turns: Turns) {
    for user in TEAMS.iter().chain([&HANGING]) {
        turns.cluster.cancel(json!({"user_id": user, "state": "pending"})).await;
    }
    while turns.next().await {}
    let open = "select id from submissions where state not in ('judged', 'cancelled')
                union all select id from rejudge_batches where finished_at is null";
    let wait = Wait::new();
    while let left @ [_, ..] = &turns.cluster.app.database.rows(open).await[..] {
        turns.end_oldest();
        wait.pause(format!("still open: {left:?}")).await;
    }
    let database = &turns.cluster.app.database;
    let verdicts = "select distinct problem_id, verdict from submissions where state = 'judged' order by 1";
    assert_eq!(database.rows(verdicts).await, ["long time_limit_exceeded", "short accepted"]);
    until_equal("violations", [""; 0], async || violations(&database.client).await).await;
}
