//! `rejudge`, with its batches and waits.

use std::process::Stdio;

use judge_relay_lab::variables::ADMIN_TOKEN;
use serde_json::{Value, json};
use tempfile::NamedTempFile;
use tokio::io::{AsyncBufReadExt, BufReader};

use super::actions::{Twins, UNKNOWN, named, paused_site, with_lost_response, words};
use super::{Site, local, remote, same, with_token};
use crate::harness::course::{course_site, judge_echo, upload_echo};
use crate::harness::database::{TestDatabase, until};
use crate::harness::problems::upload_pairs;
use crate::harness::seed::TENANT;

/// Has the accepted submission `a1`, and `b1` and `b2`, which a rejudge accepts. Its lanes are paused.
async fn judged_site() -> Site {
    let database = TestDatabase::fresh().await;
    for (name, kind) in [("a1", "Accepted"), ("b1", "WrongAnswer"), ("b2", "WrongAnswer")] {
        database.judged(named(name), kind).await;
    }
    paused_site(database).await
}

fn file_of(text: &str) -> NamedTempFile {
    let file = NamedTempFile::new().unwrap();
    std::fs::write(&file, text).unwrap();
    file
}

#[actix::test]
async fn rejudges_and_comparisons_do_the_same() {
    let files = [r#"{"limits": {"user": {"runtime": {"cpuTime": 2000}}}}"#, r#"{"judge": 1}"#, "null"].map(file_of);
    let [patch, invalid, null] = files.each_ref().map(|file| file.path().display());
    Twins::test(judged_site, async |twins| {
        twins.run("lanes resume rejudge contest", 0, "").await;
        twins.run(&format!("rejudge batch --verdict WA --contest c --patch {patch} --dry-run"), 0, "fits 1 of").await;
        twins.run("rejudge batch --problem problem --shadow --repeat 2 --reason new --wait", 0, "compared").await;
        twins.run("rejudge diff BATCH", 0, "wrong_answer").await;
        twins.run("rejudge diff BATCH --change gains_accepted --old-verdict WA --user b --language cpp", 0, "b2").await;
        twins.run("rejudge items BATCH --state judged --problem problem --new-verdict AC", 0, "a1").await;
        twins.run("rejudge apply BATCH --except b2 --wait", 0, "done").await;
        twins.run("rejudge apply BATCH", 1, "done").await;
        twins.run(&format!("rejudge batch --id a1 --id b1 --patch {patch} --wait"), 0, "cpuTime = 2000").await;
        twins.run("rejudge batch --user nobody --wait", 0, "match no submission").await;
        twins.run("rejudge list", 0, "new").await;
        for _ in 0..2 {
            twins.run("rejudge submission b2 --priority high --idempotency-key k --wait", 0, "generation 2").await;
        }
        twins.run("rejudge submission b2 --idempotency-key k", 1, "use a new key").await;
        twins.run("rejudge submission b2 --idempotency-key=", 1, "--idempotency-key must be").await;
        twins.run("rejudge submission b2 --lane nowhere", 1, "--lane").await;
        twins.run(&format!("rejudge submission b2 --patch {invalid}"), 1, "--patch").await;
        twins.run(&format!("rejudge batch --user b --patch {null}"), 1, "--patch must be a JSON object").await;
        twins.run(&format!("rejudge submission {UNKNOWN}"), 1, "there is no such submission").await;
        twins.run("rejudge batch", 1, "at least one condition").await;
        for verb in ["show", "pause", "diff", "items", "apply"] {
            twins.run(&format!("rejudge {verb} {UNKNOWN}"), 1, "there is no such batch").await;
        }
        twins.assert_same_effects().await;
    })
    .await;
}

#[actix::test]
async fn an_unfinished_batch_is_controlled_in_the_same_way() {
    Twins::test(judged_site, async |twins| {
        for site in &twins.sites {
            assert_eq!(local(site, &words("rejudge batch --user b --shadow")).await.code, 0);
            until(&site.database.client, "select count(*) from rejudge_items where state = 'begun'", "2").await;
        }
        twins.run("rejudge items BATCH --state unfinished", 0, "begun").await;
        twins.run("rejudge resume BATCH", 1, "it is running").await;
        twins.run("rejudge pause BATCH", 0, "paused").await;
        twins.run("rejudge show BATCH --wait", 1, "the batch is paused").await;
        twins.run("rejudge resume BATCH", 0, "running").await;
        twins.run("rejudge cancel-items BATCH a1", 1, "unfinished").await;
        twins.run("rejudge pause BATCH", 0, "paused").await;
        twins.run("rejudge cancel-items BATCH b1", 0, "paused").await;
        // RejudgeRunner may withdraw the open item before the command reads the batch, so the counts can differ.
        let site = &twins.sites[1];
        let batch = site.database.row("select id from rejudge_batches order by id desc limit 1").await;
        assert_eq!(remote(site, &["rejudge", "cancel", &batch, "--json"]).await.json()["state"], "cancelled");
    })
    .await;
}

#[actix::test]
async fn the_items_of_a_large_batch_are_all_listed() {
    let database = TestDatabase::fresh().await;
    database.submit(201).await;
    let site = paused_site(database).await;
    let batch = remote(&site, &words("rejudge batch --problem problem --json")).await.json();
    until(&site.database.client, "select count(*) from rejudge_items where state = 'begun'", "201").await;
    let items = same(&site, &["rejudge", "items", batch["id"].as_str().unwrap()]).await;
    assert_eq!(items.stdout.matches("begun").count(), 201);
}

#[actix::test]
async fn a_stale_comparison_and_its_versions_are_shown() {
    let site = course_site("python").await;
    judge_echo(&site, "print(1)").await;
    upload_echo(&site.database, json!({"time_limit_ms": 3000})).await;
    same(&site, &words("rejudge batch --problem echo --outdated --dry-run")).await;
    let batch = remote(&site, &words("rejudge batch --problem echo --outdated --shadow --wait --json")).await.json();
    upload_echo(&site.database, json!({"time_limit_ms": 4000})).await;
    let shown = same(&site, &["rejudge", "show", batch["id"].as_str().unwrap()]).await.stdout;
    assert!(shown.contains("It can't be applied") && shown.contains("version 1 by 2"), "{shown}");
}

#[actix::test]
async fn only_a_problem_that_is_uploaded_or_has_submissions_can_be_rejudged() {
    let site = judged_site().await;
    for options in ["", " --dry-run"] {
        let said = same(&site, &words(&format!("rejudge batch --problem echo{options}"))).await;
        assert!(said.code == 1 && said.stderr.contains("--problem must be a problem that was uploaded"), "{said:?}");
    }
    let create = async |problem: &str| {
        site.act(ADMIN_TOKEN, "/v1/admin/rejudge-batches", &json!({"selection": {"problem_id": problem}})).await
    };
    assert_eq!(create("echo").await.paths(), ["$.selection.problem_id"]);
    assert_eq!(site.database.row("select count(*) from rejudge_batches").await, "0");

    create("problem").await.json_with(201);
    upload_pairs(&site.database.pool, TENANT, "echo", &[("1", "1")]).await;
    create("echo").await.json_with(201);
}

#[actix::test]
async fn a_lost_response_does_not_cause_a_second_rejudge() {
    let site = judged_site().await;
    let single = with_lost_response(&site, "rejudge submission a1 --json").await;
    assert_eq!((&single.json()["generation"], single.code), (&json!(2), 0), "{single:?}");
    assert_eq!(site.database.row("select last_generation from submissions where external_id = 'a1'").await, "2");

    let batch = with_lost_response(&site, "rejudge batch --user b --json").await;
    assert_eq!(site.database.rows("select id from rejudge_batches").await, [batch.json()["id"].as_str().unwrap()]);
}

#[actix::test]
async fn waits_survive_a_restart() {
    let site = judged_site().await;
    let mut waits = Vec::new();
    for line in ["rejudge submission a1 --wait --json", "rejudge batch --user b --wait --json"] {
        let mut command = with_token(&site.base, ADMIN_TOKEN, &words(line));
        let mut wait = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
        let progress = BufReader::new(wait.stderr.as_mut().unwrap()).lines().next_line().await.unwrap().unwrap();
        assert!(progress.starts_with("Waiting for"), "{progress}");
        waits.push(wait);
    }
    site.kill();
    site.database.execute("update lanes set paused = false").await;
    site.start_again().await;
    for (wait, state) in waits.into_iter().zip(["judged", "done"]) {
        let output = wait.wait_with_output().await.unwrap();
        assert!(output.status.success(), "{output:?}");
        assert_eq!(serde_json::from_slice::<Value>(&output.stdout).unwrap()["state"], state);
    }
}
