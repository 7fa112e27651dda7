//! The short forms of the drills of the controller side. The scenarios and their limits are in `crates/lab/src/drill/scenarios`.

use crate::lab::drill::clean;

fn short(drill: &str, variant: &str, count: usize) {
    clean(&[drill, "--short", "--variant", variant, "--count", &count.to_string(), "--duration", "4"]);
}

#[test]
fn a_contest_submission_overtakes_a_rejudge() {
    short("priority", "2-judgers", 40);
}

#[test]
#[ignore = "slow"]
fn a_contest_submission_overtakes_a_rejudge_with_the_observer_key() {
    short("priority", "2-judgers-observer", 40);
}

#[test]
#[ignore = "slow"]
fn a_contest_submission_overtakes_a_rejudge_with_two_replicas() {
    short("priority", "8-judgers-2-replicas", 100);
}

#[test]
#[ignore = "slow"]
fn nothing_is_lost_during_downloads() {
    short("priority", "8-judgers-downloads", 100);
}

#[test]
#[ignore = "slow"]
fn nothing_is_lost_during_downloads_with_the_observer_key() {
    short("priority", "8-judgers-downloads-observer", 100);
}

#[test]
fn requests_that_always_get_500_are_parked_and_block_nobody() {
    short("bad-requests", "constructor", 10);
}

#[test]
#[ignore = "slow"]
fn submissions_with_a_broken_checker_are_judged_at_most_five_times() {
    short("broken-checker", "compile-error", 10);
}

#[test]
#[ignore = "slow"]
fn submissions_to_two_problems_with_one_broken_checker_are_judged_at_most_five_times() {
    short("broken-checker", "shared", 10);
}

#[test]
fn a_job_that_is_created_late_is_not_sent_again() {
    short("slow-controller", "late-job", 1);
}

#[test]
#[ignore = "slow"]
fn a_job_whose_answer_is_late_is_not_sent_again() {
    short("slow-controller", "late-answer", 1);
}

#[test]
fn judging_continues_after_the_controller_loses_its_jobs() {
    short("lost-jobs", "keys-kept", 20);
}

#[test]
#[ignore = "slow"]
fn judging_continues_after_the_controller_loses_its_jobs_and_keys() {
    short("lost-jobs", "keys-lost-observer", 20);
}

#[test]
#[ignore = "slow"]
fn judging_continues_after_a_restart_with_the_same_process_id() {
    short("lost-jobs", "same-pid", 20);
}

#[test]
#[ignore = "slow"]
fn one_broken_judger_of_four_parks_nothing() {
    short("broken-judgers", "one-of-four", 20);
}

#[test]
#[ignore = "slow"]
fn broken_judgers_park_nothing_while_only_one_problem_is_active() {
    short("broken-judgers", "all", 4);
}

#[test]
#[ignore = "slow"]
fn unread_events_do_not_fill_a_small_redis() {
    short("small-redis", "unread-events", 3_000);
}

#[test]
#[ignore = "slow"]
fn an_unread_group_does_not_fill_a_small_redis() {
    short("small-redis", "unread-group", 2_500);
}

#[test]
#[ignore = "slow"]
fn a_group_survives_the_restart_of_a_small_redis() {
    short("small-redis", "empty-restart", 2_500);
}

#[test]
#[ignore = "slow"]
fn a_group_that_is_far_behind_survives_the_flush_of_a_small_redis() {
    short("small-redis", "far-behind", 2_500);
}

#[test]
#[ignore = "slow"]
fn a_single_submission_recovers_from_unreachable() {
    short("recovery", "unreachable", 1);
}

#[test]
#[ignore = "slow"]
fn a_single_submission_recovers_from_rejecting() {
    short("recovery", "rejecting", 1);
}

#[test]
#[ignore = "slow"]
fn a_single_submission_recovers_from_silent() {
    short("recovery", "silent", 1);
}

#[test]
#[ignore = "slow"]
fn a_single_submission_recovers_from_failing() {
    short("recovery", "failing", 1);
}

#[cfg(feature = "kill-points")]
#[test]
#[ignore = "slow"]
fn a_change_to_a_user_is_finished_after_its_command_and_a_replica_die() {
    let (_, faults) = clean(&["user-changes", "--short", "--count", "1100"]);
    assert_eq!(faults.len(), 6, "{faults:?}");
}
