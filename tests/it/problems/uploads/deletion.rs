//! Deleting a problem: what prevents it, what stays, and races with submissions.

use std::assert_matches;

use judge_relay_protocol::SubmissionId;
use judge_relay_store::audit::Answered;
use judge_relay_store::problems::deletion::{self, DELETED};

use super::expiry::{let_pass, sweep};
use super::{command, submit};
use crate::harness::database::{TestDatabase, connect, until};
use crate::harness::problems::upload_pairs;
use crate::harness::seed::{TENANT, finish};

const CASES: &[(&str, &str)] = &[("1", "1"), ("2", "2")];
const WAITING: &str =
    "select count(*) from pg_stat_activity where datname = current_database() and wait_event_type = 'Lock'";

#[tokio::test]
async fn a_deletion_keeps_what_others_need() {
    let database = TestDatabase::fresh().await;
    let refusal = |line: &str| command(&database, line)["refused"].as_str().unwrap_or_default().to_owned();
    upload_pairs(&database.pool, TENANT, "q", CASES).await;
    upload_pairs(&database.pool, TENANT, "p", CASES).await;
    let id = SubmissionId(database.row(&submit("k")).await.parse().unwrap());
    for line in ["problems delete p", "problems delete p --confirm"] {
        assert!(refusal(line).contains("open or parked"), "{line}");
    }
    database.park(id).await;
    assert!(refusal("problems delete p --confirm").contains("open or parked"));
    database.redrive(id).await;
    database.apply(&[finish(&database.accepted(id).await, "Accepted")]).await;
    upload_pairs(&database.pool, TENANT, "p", &[("only", "here")]).await;
    let batch = command(&database, "rejudge batch --problem p --shadow");
    let batch = batch["id"].as_str().unwrap();
    assert!(refusal("problems delete p --confirm").contains(batch));
    command(&database, &format!("rejudge cancel {batch}"));

    let preview = command(&database, "problems delete p");
    assert!(preview["versions"] == 2 && preview["submissions"]["count"] == 1, "{preview}");
    assert_eq!(command(&database, "problems delete p --confirm")["versions"], 2);
    let_pass(&database, "2 days").await;
    sweep(&database).await;
    sweep(&database).await;
    assert_eq!(database.row("select count(*) from problem_file_chunks").await, "1");
    assert_eq!(command(&database, "problems case q 2")["input"]["text"], "2");
    assert_eq!(command(&database, &format!("submissions show {id}"))["verdict"], "accepted");
    assert_eq!(refusal(&format!("rejudge submission {id}")), DELETED);
    assert_eq!(refusal("rejudge batch --problem p"), DELETED);
    assert_eq!(refusal("problems restore p 1"), "there is no such problem");
    assert!(database.client.batch_execute(&submit("later")).await.is_err());

    let again = upload_pairs(&database.pool, TENANT, "p", CASES).await;
    assert_eq!(again.current.version, 3);
    assert_eq!(again.outdated_verdicts.unwrap().count, 0, "the verdict is from the same cases");
    let changed = upload_pairs(&database.pool, TENANT, "p", &[("other", "case")]).await;
    assert_eq!(changed.outdated_verdicts.unwrap().count, 1);
    database.rejudge(id).await;
}

#[tokio::test]
async fn an_uncommitted_submission_wins() {
    let database = TestDatabase::fresh().await;
    upload_pairs(&database.pool, TENANT, "p", CASES).await;
    let site = connect(&database.stores.database_url).await;
    site.batch_execute(&format!("begin; {}", submit("k"))).await.unwrap();
    let (answered, ()) = tokio::join!(deletion::delete(&database.pool, TENANT, "p", "ann"), async {
        until(&database.client, WAITING, "1").await;
        site.batch_execute("commit").await.unwrap();
    });
    assert_matches!(answered, Ok(Answered::Refused(_)));
}

#[tokio::test]
async fn an_uncommitted_deletion_wins() {
    let database = TestDatabase::fresh().await;
    upload_pairs(&database.pool, TENANT, "p", CASES).await;
    let site = connect(&database.stores.database_url).await;
    let operator = connect(&database.stores.database_url).await;
    operator.batch_execute("begin; update problem_versions set tenant = '~deleted:' || tenant").await.unwrap();
    let sql = submit("k");
    let (submitted, ()) = tokio::join!(site.batch_execute(&sql), async {
        until(&database.client, WAITING, "1").await;
        operator.batch_execute("commit").await.unwrap();
    });
    assert_eq!(submitted.unwrap_err().as_db_error().unwrap().message(), DELETED);
}
