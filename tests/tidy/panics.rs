//! An item's panic must cost only that item, or the actor would meet it again after each restart.

use std::collections::BTreeSet;

use super::{PRODUCT, actor_files, assert_none, sources};

/// The actors that interpret items in Rust, with calls that catch an item's panic.
const CATCHING: &[(&str, &[&str])] = &[
    ("intake", &["catch_item(statement)"]),
    ("shared_reader", &["catch_item(read(&keys))"]),
    ("stream_publisher", &["catch_item(async { unpublishable("]),
    (
        "judge_dispatcher",
        &["caught(attempts::begin(", "catch_item(self.build_request(", "catch_item(self.controller.send("],
    ),
    ("callback_verifier", &["catch_item(async { parse_finish(&body)", "catch_item(async { shared.note_progress("]),
    ("result_applier", &["isolation::limited(pool,", "catch_item(async { parse_finish(&finish.body)"]),
    ("webhook_sender", &["catch_item(self.post(", "catch_item(async { report."]),
    ("pel_reaper", &["catch_item(self.inspect_and_take("]),
    ("reconciler", &["isolation::limited(&engine.pool,"]),
    ("rejudge_runner", &["catch_item(async { prepare(", "suspended.step(replay.id", "caught(shadows::"]),
    ("grading_reviewer", &["catch_item(review::run("]),
    ("user_change_finisher", &["catch_item(user_changes::step("]),
    ("verification_runner", &["catch_item(verify::advance(", "catch_item(step(session"]),
    ("job_scheduler", &["catch_item(Box::pin(task.run("]),
];

/// The files with such calls outside their actor's module.
const PARTS_ELSEWHERE: &[(&str, &str)] = &[
    ("shared_reader", "crates/api/src/shared/lookup.rs"),
    ("webhook_sender", "crates/operations/src/events/payloads.rs"),
    ("rejudge_runner", "crates/operations/src/operator/rejudge_items.rs"),
    ("verification_runner", "crates/operations/src/problems/verify/steps.rs"),
];

/// PostgreSQL works on their items, or they only copy ids and text.
const COPYING: &[&str] = &[
    "archive_writer",
    "callback_sender",
    "counter_keeper",
    "event_log_writer",
    "event_trimmer",
    "loss_detector",
    "outbox_poller",
    "own_event_forwarder",
    "own_event_publisher",
    "retention_sweeper",
    "search_indexer",
    "statistics_keeper",
    "stream_eraser",
];

/// No item waits for them after a restart. Steward marks a command as executed before it executes it.
const WITHOUT_WAITING_ITEMS: &[&str] = &[
    "callback_prober",
    "controller_monitor",
    "gauge_collector",
    "health_reporter",
    "heartbeat",
    "sandbox_monitor",
    "steward",
    "storage_monitor",
];

#[test]
fn every_actor_is_checked() {
    let listed = CATCHING.iter().map(|(actor, _)| actor).chain(COPYING).chain(WITHOUT_WAITING_ITEMS);
    let listed: BTreeSet<String> = listed.map(ToString::to_string).collect();
    let actors: BTreeSet<String> = actor_files().into_iter().map(|actor| actor.module).collect();
    assert_eq!(actors, listed, "decide what an item's panic does to the actor, and list the actor in this file");
}

#[test]
fn panics_of_items_are_still_caught() {
    let sources = sources(PRODUCT);
    let mut problems = Vec::new();
    for (actor, calls) in CATCHING {
        let own = sources
            .iter()
            .filter(|(path, _)| path.contains(actor) || PARTS_ELSEWHERE.contains(&(*actor, path.as_str())));
        let code: String = own.map(|(_, text)| text.as_str()).collect();
        let missing = calls.iter().filter(|call| !code.contains(**call));
        problems.extend(missing.map(|call| format!("{actor} no longer catches a panic with {call}")));
    }
    assert_none(&problems);
}
