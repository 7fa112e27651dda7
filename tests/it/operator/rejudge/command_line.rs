//! `judge-relay redrive | rejudge | cancel`: what they print, how they end, and that they do what the API does.

use serde_json::json;

use crate::harness::command::{json_of, run};
use crate::harness::database::TestDatabase;
use crate::harness::seed::new_submission;

#[tokio::test]
async fn parked_submissions_are_redriven_by_id_and_by_cause() {
    let database = TestDatabase::fresh().await;
    let first = database.parked(new_submission("first")).await.submission.to_string();
    let second = database.parked(new_submission("second")).await.submission.to_string();
    let pending = database.submit(1).await[0].to_string();
    let (lines, code) = json_of(&database, &["redrive", "--json", &first, &pending]);
    assert_eq!(
        (&lines[0]["outcome"], &lines[1]["outcome"], code),
        (&json!("redriven"), &json!("refused"), 1),
        "{lines}"
    );
    let dry = json_of(&database, &["redrive", "--json", "--cause-class", "refused_400", "--dry-run"]);
    assert_eq!(dry, (json!([{"id": second, "outcome": "found", "reason": null}]), 0));
    let (lines, code) = json_of(&database, &["redrive", "--json", "--cause-class", "refused_400"]);
    assert_eq!((&lines[0]["outcome"], code), (&json!("redriven"), 0), "{lines}");
    assert_eq!(database.row("select string_agg(distinct state, ' ') from submissions").await, "pending");
    let record = "select string_agg(distinct actor || ' ' || action, ', ') from operator_actions";
    assert_eq!(
        database.row(record).await,
        "command line of ann dead_letters.redrive, command line of ann submission.redrive"
    );
}

#[tokio::test]
async fn a_cancel_says_what_is_left_and_fails_when_it_is_refused() {
    let database = TestDatabase::fresh().await;
    let submission = database.submit(1).await[0].to_string();
    let first = run(&database, &["cancel", &submission]);
    let text = String::from_utf8(first.stdout).unwrap();
    assert!(first.status.success() && text.ends_with("cancelled  1           cancelled\n"), "{text}");
    let (lines, code) = json_of(&database, &["cancel", "--json", &submission]);
    assert_eq!((&lines[0]["reason"], code), (&json!("it is cancelled already"), 1));
    crate::http::token_row(&database.pool, "token", "other", "client").await.unwrap();
    let (lines, code) = json_of(&database, &["cancel", "--json", "--tenant", "other", &submission]);
    assert_eq!((&lines[0]["outcome"], code), (&json!("not found"), 1));
}

#[tokio::test]
async fn one_submission_is_rejudged_with_a_patch_from_a_file() {
    let database = TestDatabase::fresh().await;
    let submission = database.judged(new_submission("key"), "Accepted").await.submission.to_string();
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, r#"{"data":{"type":"url","url":"http://example.com/tests.zip"},"test":{"cases":[{"input":"a","output":"b"}],"policy":"fuse"}}"#).unwrap();
    let path = file.path().to_str().unwrap();
    let done = json_of(&database, &["rejudge", "--json", "submission", &submission, "--patch", path]);
    assert_eq!(done, (json!({"id": submission, "generation": 2}), 0));
    assert_eq!(database.row("select case_count from judge_requests where generation = 2").await, "1");
    std::fs::write(&file, r#"{"test":{"cases":[{"input":1,"output":"b"}],"policy":"never"}}"#).unwrap();
    let (answer, code) = json_of(&database, &["rejudge", "--json", "submission", &submission, "--patch", path]);
    let why = answer["refused"].as_str().unwrap();
    assert!(code == 1 && why.contains("$.test.policy") && why.contains("$.test.cases[0].input"), "{why}");
    let (answer, code) = json_of(&database, &["rejudge", "--json", "submission", &submission, "--lane", "none"]);
    assert_eq!(
        (answer["refused"].as_str().is_some_and(|why| why.contains("contest, default, rejudge")), code),
        (true, 1)
    );
    assert_eq!(database.row("select max(generation) from submissions").await, "2");
}

#[tokio::test]
async fn a_batch_is_counted_made_shown_and_controlled() {
    let database = TestDatabase::fresh().await;
    database.judged(new_submission("one"), "Accepted").await;
    database.judged(new_submission("other"), "WrongAnswer").await;
    let accepted = ["rejudge", "--json", "batch", "--problem", "problem", "--verdict", "accepted"];
    let (counted, code) = json_of(&database, &[&accepted[..], &["--dry-run"]].concat());
    assert_eq!((&counted["count"], code), (&json!(1), 0), "{counted}");
    let (made, code) = json_of(&database, &[&accepted[..], &["--reason", "new tests"]].concat());
    assert_eq!((&made["state"], &made["reason"], code), (&json!("running"), &json!("new tests"), 0), "{made}");
    let id = made["id"].as_str().unwrap();
    for (verb, state) in [("pause", "paused"), ("resume", "running"), ("cancel", "cancelled")] {
        let (batch, code) = json_of(&database, &["rejudge", "--json", verb, id]);
        assert_eq!((&batch["state"], code), (&json!(state), 0), "{batch}");
    }
    assert_eq!(json_of(&database, &["rejudge", "--json", "resume", id]).1, 1);
    let listed = String::from_utf8(run(&database, &["rejudge", "list"]).stdout).unwrap();
    assert!(listed.starts_with("batch") && listed.contains(id) && listed.contains("command line of ann"), "{listed}");
    let everything = run(&database, &["rejudge", "batch"]);
    assert_eq!(everything.status.code(), Some(1), "a batch over everything is refused");
}

#[tokio::test]
async fn a_replay_needs_a_condition_and_other_options_are_none() {
    let database = TestDatabase::fresh().await;
    for option in ["--reason=x", "--idempotency-key=k", "--dry-run"] {
        assert_eq!(run(&database, &["events", "replay", option]).status.code(), Some(2), "{option}");
    }
    let backward = ["events", "replay", "--from=2030-01-02T00:00:00Z", "--to=2030-01-01T00:00:00Z"];
    assert_eq!(run(&database, &backward).status.code(), Some(1));
    assert_eq!(database.row("select count(*) from event_replays").await, "0");
}

#[tokio::test]
async fn commands_refuse_a_tenant_until_it_has_a_token() {
    let database = TestDatabase::fresh().await;
    let commands = [
        "submissions list",
        "rejudge batch --user u",
        "events replay --problem p",
        "cancel --user u --confirm",
        "tokens list",
        "audit",
    ];
    let of_typo = |command: &str| {
        let mut words: Vec<&str> = command.split(' ').collect();
        words.splice(1..1, ["--json", "--tenant", "typo"]);
        json_of(&database, &words)
    };
    for command in commands {
        let (answer, code) = of_typo(command);
        assert!(code == 1 && answer["refused"].as_str().unwrap().starts_with("unknown tenant \"typo\""), "{command}");
    }
    assert_eq!(of_typo("tokens make first --role client").1, 0);
    assert_eq!(commands.map(|command| of_typo(command).1), [0; 6]);
}

#[tokio::test]
async fn a_rejudge_with_a_key_happens_once() {
    let database = TestDatabase::fresh().await;
    let id = database.submit(1).await[0].to_string();
    let rejudge =
        |priority| json_of(&database, &["rejudge", "--json", "submission", &id, "--idempotency-key=k", priority]);
    for _ in 0..2 {
        assert_eq!(rejudge("--priority=low"), (json!({"id": id, "generation": 2}), 0));
    }
    assert_eq!(rejudge("--priority=high").1, 1);
}

#[tokio::test]
async fn a_preview_lists_queued_submissions_and_an_option_includes_them() {
    let database = TestDatabase::fresh().await;
    let queued = database.submit(1).await[0].to_string();
    let preview =
        String::from_utf8(run(&database, &["rejudge", "batch", "--verdict=accepted", "--dry-run"]).stdout).unwrap();
    assert!(preview.contains("old tests: 1\nThey are not included") && preview.contains(&queued), "{preview}");
    let (batch, _) = json_of(&database, &["rejudge", "--json", "batch", "--verdict=accepted", "--include-queued"]);
    assert_eq!(batch["items"]["begun"], 1, "{batch}");
}
