//! Rejudges of submissions in the short form: which version of the problem they get.

use judge_relay_protocol::SubmissionId;
use judge_relay_store::operator::rejudge::count_outdated;
use judge_relay_store::reports::selection::SCANNED_MAX;
use serde_json::{Value, json};

use super::overlaps::{paused, rejudge, resume};
use super::shadows::{apply, judged, read, run_until, start_run};
use crate::harness::app::{ByHand, TestApp};
use crate::harness::command::{json_of, run};
use crate::harness::database::connect;
use crate::harness::seed::TENANT;

/// Generation, version and number of cases of each submission in the short form.
const VERSIONS: &str = "select s.generation, v.number, r.case_count
                        from submissions s join judge_requests r on (r.submission_id, r.generation) = (s.id, s.generation)
                        join problem_versions v on v.id = r.problem_version where s.tenant = 'tenant' order by s.idempotency_key";

/// Version n of problem `p` has n cases.
fn upload(relay: &TestApp<ByHand>, version: usize) {
    let folder = tempfile::tempdir().unwrap();
    for name in (1..=version).flat_map(|case| [format!("{case}.in"), format!("{case}.out")]) {
        std::fs::write(folder.path().join(&name), &name).unwrap();
    }
    let output =
        run(&relay.database, &["problems", "upload", "p", folder.path().to_str().unwrap(), "--time-limit-ms=1000"]);
    assert!(output.status.success(), "{output:?}");
}

async fn submit(relay: &TestApp<ByHand>, key: &str) -> SubmissionId {
    let sql = format!("select enqueue_source('p', 'ann', 'cpp', '// verdict: wa', '{key}', '{TENANT}')");
    SubmissionId(relay.database.row(&sql).await.parse().unwrap())
}

/// The count after an upload, which a batch must agree with.
async fn outdated(relay: &TestApp<ByHand>) -> i64 {
    let count = count_outdated(&relay.database.pool, TENANT, "p").await.unwrap().count;
    let (preview, _) =
        json_of(&relay.database, &["rejudge", "--json", "batch", "--problem=p", "--outdated", "--dry-run"]);
    assert_eq!(preview["count"], count);
    count
}

#[actix::test]
async fn a_rejudge_takes_the_current_version_and_a_filter_selects_the_rest() {
    let relay = &TestApp::builder().by_hand().await;
    upload(relay, 1);
    let single = submit(relay, "a").await;
    submit(relay, "b").await;
    judged(relay, "p", 1).await;
    submit(relay, "c-queued").await;
    relay.database.cancel(submit(relay, "d-cancelled").await).await;
    assert_eq!(outdated(relay).await, 0);
    upload(relay, 2);
    submit(relay, "e-current").await;
    assert_eq!(outdated(relay).await, 3);
    rejudge(relay, &format!("submission {single}"), &Value::Null);
    assert_eq!(outdated(relay).await, 2);
    let batch = rejudge(relay, "batch --outdated --verdict wrong_answer", &Value::Null);
    assert_eq!(run_until(relay, batch, "done").await.item_count, 2);
    assert_eq!(relay.database.rows(VERSIONS).await, ["2 2 2", "2 2 2", "2 2 2", "1 1 1", "1 2 2"]);
    assert_eq!(outdated(relay).await, 0);
}

#[actix::test]
async fn a_kept_verdict_is_not_outdated_until_the_next_version() {
    let relay = &TestApp::builder().by_hand().await;
    let show = |id: SubmissionId| run(&relay.database, &["submissions", "show", &id.to_string()]).stdout;
    let has_changed = |id| String::from_utf8(show(id)).unwrap().contains("changed since this verdict");
    let is_cell_outdated =
        || json_of(&relay.database, &["results", "--json"]).0["items"][0]["cells"]["p"]["outdated"].clone();
    upload(relay, 1);
    let kept = submit(relay, "a").await;
    let other = submit(relay, "b").await;
    relay.run_until_settled().await;
    assert!(!has_changed(kept));

    upload(relay, 2);
    let comparison = rejudge(relay, "batch --outdated --shadow", &Value::Null);
    run_until(relay, comparison, "compared").await;
    assert_eq!((outdated(relay).await, is_cell_outdated()), (2, json!(true)));
    apply(relay, comparison, &[kept.0]).await;
    run_until(relay, comparison, "done").await;
    assert_eq!((outdated(relay).await, is_cell_outdated()), (0, json!(false)));
    let batch = run_until(relay, rejudge(relay, "batch --outdated", &Value::Null), "done").await;
    assert_eq!((batch.item_count, batch.missed.unwrap().count), (0, 0));
    assert_eq!([kept, other].map(has_changed), [true, false]);

    upload(relay, 3);
    assert_eq!((outdated(relay).await, is_cell_outdated()), (2, json!(true)));
    assert_eq!(run_until(relay, rejudge(relay, "batch --outdated", &Value::Null), "done").await.item_count, 2);
}

#[actix::test]
async fn a_submission_that_commits_after_the_selection_is_reported() {
    let relay = &TestApp::builder().by_hand().await;
    upload(relay, 1);
    submit(relay, "in-time").await;
    let site = connect(relay.database_url()).await;
    let enqueue = format!("begin; select enqueue_source('p', 'bob', 'cpp', '// verdict: wa', 'late', '{TENANT}')");
    site.batch_execute(&enqueue).await.unwrap();
    upload(relay, 2);
    submit(relay, "current").await;
    let batch = rejudge(relay, "batch --problem p --outdated", &Value::Null);
    assert_eq!(run_until(relay, batch, "done").await.missed.unwrap().count, 0);

    site.batch_execute("commit").await.unwrap();
    relay.run_until_settled().await;
    let late = relay.database.row("select id from submissions where user_id = 'bob'").await;
    let shown = String::from_utf8(run(&relay.database, &["rejudge", "show", &batch.to_string()]).stdout).unwrap();
    assert!(shown.contains(&format!("older version of the problem: 1\n  {late}")), "{shown}");

    upload(relay, 3);
    assert_eq!(read(relay, batch).await.missed.unwrap().count, 1, "a later version is no fault of the batch");
    run_until(relay, rejudge(relay, "batch --problem p --outdated", &Value::Null), "done").await;
    assert_eq!(read(relay, batch).await.missed.unwrap().count, 0);
}

#[actix::test]
async fn an_old_submission_that_is_judged_after_the_selection_is_reported() {
    let relay = &TestApp::builder().by_hand().await;
    upload(relay, 1);
    let waiting = submit(relay, "waiting").await;
    relay.run_until_settled().await;
    upload(relay, 2);
    relay.database.execute("update submissions set created_at = now() - interval '3 days'").await;
    let batch = rejudge(relay, "batch --problem p --verdict compile_error", &Value::Null);
    assert_eq!(run_until(relay, batch, "done").await.missed.unwrap().count, 0);

    let judged_late = "update submissions
        set verdict = 'compile_error', counted_verdict = 'compile_error', judged_at = clock_timestamp()";
    relay.database.execute(judged_late).await;
    assert_eq!(read(relay, batch).await.missed.unwrap().examples, [waiting.0]);
}

#[actix::test]
async fn the_number_of_missed_submissions_is_exact_only_if_all_were_checked() {
    let relay = &TestApp::builder().by_hand().await;
    upload(relay, 1);
    let batch = rejudge(relay, "batch --verdict compile_error", &Value::Null);
    run_until(relay, batch, "done").await;
    for (numbers, is_exact) in [(format!("2, {SCANNED_MAX}"), true), ("0, 1".to_owned(), false)] {
        let add_old_submissions = format!(
            "insert into submissions (id, tenant, idempotency_key, user_id, problem_id, lane, state)
             select lpad((n + 1)::text, 32, '0')::uuid, '{TENANT}', n, 'ann', 'p', 'default', 'cancelled'
             from generate_series({numbers}) n;
             analyze submissions"
        );
        relay.database.execute(&add_old_submissions).await;
        let missed = read(relay, batch).await.missed.unwrap();
        assert_eq!((missed.count, missed.is_exact), (0, is_exact));
    }
}

#[actix::test]
async fn a_patch_is_refused_with_the_advice_to_upload() {
    let relay = &TestApp::builder().by_hand().await;
    upload(relay, 1);
    let id = submit(relay, "a").await.to_string();
    let patch = json!({"limits": {"user": {"runtime": {"cpuTime": 5_000}}}});
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, patch.to_string()).unwrap();
    for words in [["submission", &id], ["batch", "--problem=p"]] {
        let command = ["rejudge", "--json", words[0], words[1], "--patch", file.path().to_str().unwrap()];
        let (answer, _) = json_of(&relay.database, &command);
        assert!(answer["refused"].as_str().unwrap().contains("upload the problem with the change"), "{answer}");
    }
    // Beside a submission that the patch fits, only its item fails.
    judged(relay, "p", 1).await;
    let batch = run_until(relay, rejudge(relay, "batch --problem p", &patch), "done").await;
    assert_eq!((batch.items.judged, batch.items.failed), (1, 1));
    assert_eq!(relay.database.rows(VERSIONS).await, ["1 1 1"]);
}

#[actix::test]
async fn a_comparison_runs_one_version_and_is_stale_after_an_upload() {
    let relay = &TestApp::builder().by_hand().await;
    upload(relay, 1);
    submit(relay, "a").await;
    relay.run_until_settled().await;
    upload(relay, 2);
    let batch = rejudge(relay, "batch --problem p --shadow --repeat 2", &Value::Null);
    start_run(relay).await;
    let older_arrival = submit(relay, "b").await;
    upload(relay, 3);
    submit(relay, "c").await;
    let arrived = run_until(relay, batch, "compared").await.arrived.unwrap();
    assert_eq!((arrived.count, arrived.examples), (1, vec![older_arrival.0]));
    assert_eq!(relay.database.rows(VERSIONS).await, ["1 1 1", "1 2 2", "1 3 3"]);
    let stale = read(relay, batch).await.stale.unwrap();
    assert_eq!(Vec::from_iter(stale.iter().map(|one| (one.compared_version, one.current_version))), [(2, 3)]);
    assert_eq!(outdated(relay).await, 2);
}

#[actix::test]
async fn a_comparison_does_not_move_a_submission_back_to_an_older_version() {
    let relay = &TestApp::builder().by_hand().await;
    upload(relay, 1);
    let ids = [submit(relay, "a").await, submit(relay, "b").await];
    relay.run_until_settled().await;
    let early = paused(relay, &format!("--id {}", ids[0]), &Value::Null).await;
    let late = paused(relay, &format!("--id {}", ids[1]), &Value::Null).await;
    upload(relay, 2);
    let comparison = rejudge(relay, "batch --problem p --shadow", &Value::Null);
    run_until(relay, comparison, "compared").await;
    // The uploads come between the operator's decision and the first step that applies it.
    apply(relay, comparison, &[]).await;
    let set_state = |state| format!("update rejudge_batches set state = '{state}' where id = '{comparison}'");
    relay.database.execute(&set_state("compared")).await;
    for (older, next_version) in [(early, 3), (late, 4)] {
        resume(relay, older).await;
        run_until(relay, older, "done").await;
        upload(relay, next_version);
    }
    relay.database.execute(&set_state("applying")).await;
    run_until(relay, comparison, "done").await;
    assert_eq!(read(relay, comparison).await.overtaken, [ids[1].0]);
    assert_eq!(relay.database.rows(VERSIONS).await, ["3 2 2", "2 3 3"]);
}

#[actix::test]
async fn a_redrive_starts_a_generation_only_if_there_is_a_newer_version() {
    let relay = &TestApp::builder().by_hand().await;
    upload(relay, 1);
    let id = submit(relay, "a").await;
    for (version, expected) in [(1, "1 1 1"), (2, "2 2 2")] {
        relay.database.park(id).await;
        upload(relay, version);
        relay.database.redrive(id).await;
        assert_eq!(relay.database.rows(VERSIONS).await, [expected]);
    }
    relay.run_until_settled().await;
    assert_eq!(relay.database.row("select state, lane from submissions").await, "judged default");
}
