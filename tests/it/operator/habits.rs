//! The command line follows the rules of the API, and the habits of other commands.

use judge_relay_store::delivery::submissions::NewSubmission;
use serde_json::json;

use crate::harness::command::{json_of, run};
use crate::harness::database::TestDatabase;
use crate::harness::problems::upload_pairs;
use crate::harness::seed::{TENANT, new_submission};

fn words(command: &str) -> Vec<&str> {
    command.split(' ').collect()
}

/// The standard output of a command that succeeds.
fn printed(database: &TestDatabase, command: &str) -> String {
    let output = run(database, &words(command));
    assert!(output.status.success(), "{command}: {output:?}");
    String::from_utf8(output.stdout).unwrap()
}

/// The standard error of a command that is refused and prints nothing else.
fn refusal(database: &TestDatabase, command: &str) -> String {
    let output = run(database, &words(command));
    assert!(output.status.code() == Some(1) && output.stdout.is_empty(), "{command}: {output:?}");
    String::from_utf8(output.stderr).unwrap()
}

fn external(key: &str, external_id: &str) -> NewSubmission {
    NewSubmission { external_id: Some(external_id.to_owned()), ..new_submission(key) }
}

#[tokio::test]
async fn a_misspelt_lane_is_refused_by_every_command_with_conditions() {
    let database = TestDatabase::fresh().await;
    for command in ["cancel", "redrive", "exclude", "include", "rejudge batch", "submissions list", "submissions count"]
    {
        let why = refusal(&database, &format!("{command} --in-lane contset"));
        assert_eq!(why, "judge-relay: --in-lane must be one of: contest, default, rejudge, run\n", "{command}");
    }
}

#[tokio::test]
async fn refusals_name_the_option_and_go_to_standard_error_unless_they_are_json() {
    let database = TestDatabase::fresh().await;
    printed(&database, "tokens make backend --role client");
    for (command, why) in [
        ("tokens make backend --role client", "backend"),
        ("cancel", "must name at least one condition"),
        ("cancel --user= --contest=", "--user must not be empty; --contest must not be empty"),
        ("rejudge batch --user u --idempotency-key=", "--idempotency-key must be 1 to 255"),
        ("rejudge diff 01890000-0000-7000-8000-000000000000", "there is no such batch"),
        ("events replay --aggregate-id 7", "--aggregate-id needs"),
        ("dead-letters dismiss --cause-class x --reason=", "--reason must not be empty"),
    ] {
        assert!(refusal(&database, command).contains(why), "{command}");
        let (answer, code) = json_of(&database, &words(&format!("{command} --json")));
        assert!(code == 1 && answer["refused"].as_str().unwrap().contains(why), "{command}: {answer}");
    }
}

#[tokio::test]
async fn an_external_id_is_listed_and_stands_for_its_submission() {
    let database = TestDatabase::fresh().await;
    let id = database.judged(external("key", "no-9001"), "WrongAnswer").await.submission.to_string();
    assert!(printed(&database, "submissions list").contains("no-9001"));
    for command in [
        "submissions show",
        "exclude",
        "include",
        "rejudge submission",
        "cancel",
        "outbox list --json --submission",
        "rejudge batch --dry-run --id",
    ] {
        assert!(printed(&database, &format!("{command} no-9001")).contains(&id), "{command}");
    }
    assert!(
        refusal(&database, "submissions show no-9002").contains("no submission with the id or external id no-9002")
    );
}

#[tokio::test]
async fn a_short_id_stands_for_its_submission() {
    let database = TestDatabase::fresh().await;
    let id = database.submit(1).await[0].to_string();
    assert!(refusal(&database, &format!("cancel {}", &id[..13])).contains("no submission"));
    for command in ["submissions find", "submissions show", "cancel"] {
        assert!(printed(&database, &format!("{command} …{}", &id[24..])).contains(&id), "{command}");
    }
}

#[tokio::test]
async fn an_ambiguous_external_id_changes_nothing_and_an_id_comes_before_an_external_id() {
    const FOREIGN: &str = "01890000-0000-7000-8000-000000000000";
    let database = TestDatabase::fresh().await;
    let ids = database.submit_all(&[external("a", "7"), external("b", "7"), external("c", FOREIGN)]).await;
    database.submit_all(&[external("d", &ids[0].to_string())]).await;
    let why = refusal(&database, &format!("cancel {} 7", ids[2]));
    assert!(ids[..2].iter().all(|id| why.contains(&id.to_string())), "{why}");
    assert_eq!(database.row("select string_agg(distinct state, ' ') from submissions").await, "pending");
    let shown = |text: &str| json_of(&database, &["submissions", "--json", "show", text]).0["id"].clone();
    assert_eq!([shown(FOREIGN), shown(&ids[0].to_string())], [json!(ids[2]), json!(ids[0])]);
}

#[tokio::test]
async fn verdicts_may_be_abbreviated_and_a_date_is_midnight_in_utc() {
    let database = TestDatabase::fresh().await;
    database.judged(new_submission("key"), "WrongAnswer").await;
    for (conditions, count) in
        [("--verdict WA", "1\n"), ("--verdict ac", "0\n"), ("--from 2024-10-19", "1\n"), ("--to 2024-10-19", "0\n")]
    {
        assert_eq!(printed(&database, &format!("submissions count {conditions}")), count, "{conditions}");
    }
    for command in [
        "audit --from",
        "audit --to",
        "cutover report --from",
        "dead-letters list --since",
        "events replay --dry-run --from",
        "tokens make dated --role client --expires-at",
    ] {
        printed(&database, &format!("{command} 2999-01-31"));
    }
    assert_eq!(
        database.row("select (expires_at at time zone 'UTC')::text from api_tokens").await,
        "2999-01-31 00:00:00"
    );
    for invalid in ["--verdict=pending", "--from=24-10-19", "--from=2024-10-19T12:00:00"] {
        assert_eq!(run(&database, &["submissions", "list", invalid]).status.code(), Some(2), "{invalid}");
    }
}

#[tokio::test]
async fn cancelling_by_conditions_needs_confirmation() {
    const STATES: &str = "select string_agg(state, ' ' order by idempotency_key) from submissions";
    const WARNING: &str = "the others would never get a verdict";
    let database = TestDatabase::fresh().await;
    let old = database.judged(new_submission("a"), "WrongAnswer").await.submission;
    database.rejudge(old).await;
    assert!(!printed(&database, "cancel --problem problem --dry-run").contains(WARNING));

    database.submit_all(&[new_submission("b")]).await;
    let output = run(&database, &words("cancel --problem problem"));
    let preview = String::from_utf8_lossy(&output.stdout);
    assert_eq!(output.status.code(), Some(1), "{output:?}");
    for part in ["2 submissions would be cancelled", WARNING, "use --confirm"] {
        assert!(preview.contains(part), "{preview}");
    }
    assert_eq!(run(&database, &words("cancel --problem problem --dry-run --confirm")).status.code(), Some(2));
    assert_eq!(database.row(STATES).await, "pending pending");

    printed(&database, "cancel --problem problem --confirm");
    assert_eq!(database.row(STATES).await, "judged cancelled");
}

#[tokio::test]
async fn conditions_without_a_match_get_a_warning() {
    let database = TestDatabase::fresh().await;
    database.judged(new_submission("judged"), "Accepted").await;
    database.parked(new_submission("parked")).await;
    for command in ["exclude", "include", "redrive", "cancel --confirm", "rejudge batch"] {
        for user in ["uesr", "user"] {
            let output = run(&database, &words(&format!("{command} --user {user}")));
            let warns = String::from_utf8_lossy(&output.stderr).contains("match no submission");
            assert_eq!(warns, user == "uesr", "{command} {user}: {output:?}");
            assert!(!warns || output.status.success(), "{command}: {output:?}");
        }
    }
}

#[tokio::test]
async fn words_of_other_commands_work_or_get_a_tip() {
    let database = TestDatabase::fresh().await;
    printed(&database, "tokens create site --role client");
    printed(&database, "tokens delete site");
    for command in ["status --data judge", "problems list --data=judge", "--data judge status"] {
        let output = run(&database, &words(command));
        assert_eq!(output.status.code(), Some(2));
        assert!(String::from_utf8_lossy(&output.stderr).contains("JUDGE_RELAY_DATA=DIR"), "{output:?}");
    }
}

#[tokio::test]
async fn a_dash_writes_only_the_file_to_standard_output() {
    let database = TestDatabase::fresh().await;
    upload_pairs(&database.pool, TENANT, "p", &[("1", "1")]).await;
    for command in ["problems download p", "cutover report --csv"] {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("file");
        printed(&database, &format!("{command} {}", file.display()));
        assert_eq!(run(&database, &words(&format!("{command} -"))).stdout, std::fs::read(file).unwrap(), "{command}");
    }
}
