//! The guard against replicas of the releases that must be stopped before an upgrade.

use diesel_async::SimpleAsyncConnection;
use judge_relay_lab::variables::ADMIN_TOKEN;
use judge_relay_operations::reports::status::{Facts, NoticeCode};
use judge_relay_store::db::migrations::{self, ALL, older_replicas};
use judge_relay_store::operator::dead_letters::TenantScope;

use super::{apply, register_replica};
use crate::harness::app::TestApp;
use crate::harness::command::run;
use crate::harness::database::TestDatabase;
use crate::harness::seed::TENANT;
use crate::harness::wait::until_contains;

/// The version as each release writes it into `instances`, and its last migration.
const RELEASES: [(&str, &str); 13] = [
    ("0.1.0", "vacuum"),
    ("0.1.0+1a2b3c4d", "page_room"),
    ("0.2.0+1a2b3c4d", "rejudge_statistics"),
    ("0.3.0+1a2b3c4d", "deleted_problems"),
    ("0.4.0+1a2b3c4d", "problem_titles"),
    ("0.5.0+1a2b3c4d", "short_ids"),
    ("0.6.0+1a2b3c4d", "roster"),
    ("0.7.0+1a2b3c4d", "submission_tag"),
    ("0.8.0+1a2b3c4d", "old_scores"),
    ("0.9.0+1a2b3c4d", "old_scores"),
    ("0.10.0+1a2b3c4d", "old_scores"),
    ("0.11.0+1a2b3c4d", "old_scores"),
    ("0.12.0+1a2b3c4d", "graded_and_erased"),
];
/// A replica that is killed leaves its row.
const KILL_OLD_POD: &str =
    "update instances set heartbeat_at = clock_timestamp() - interval '7 s' where hostname = 'old-pod'";
const REFUSAL: &str = "older than 0.13.0 runs on old-pod;";

/// The text of the status's notice `older_replica`.
async fn notice(database: &TestDatabase) -> Option<String> {
    let whose = TenantScope { tenant: TENANT, include_unowned: true };
    let problems = Facts::read(&database.pool, whose, Some(0.0)).await.unwrap().problems();
    problems.into_iter().find(|problem| problem.code == NoticeCode::OlderReplica).map(|problem| problem.text)
}

#[tokio::test]
async fn each_older_release_keeps_all_migrations_pending() {
    let database = TestDatabase::fresh().await;
    let url = &database.stores.database_url;
    database.execute("drop schema public cascade; create schema public").await;
    for (version, last_name) in RELEASES {
        let last = ALL.iter().position(|migration| migration.name.ends_with(last_name)).unwrap();
        apply(url, &ALL[..=last]).await.unwrap();
        register_replica(&database, "old-pod", version).await;
        let error = migrations::run(url).await.unwrap_err().to_string();
        assert!(error.contains(REFUSAL), "{version}: {error}");
        let last_applied = database.row("select max(version) from __diesel_schema_migrations").await;
        assert_eq!(last_applied, ALL[last].version(), "{version}");
        database.execute(KILL_OLD_POD).await;
    }
    migrations::run(url).await.unwrap();
    assert_eq!(database.row("select count(*) from __diesel_schema_migrations").await, ALL.len().to_string());
}

#[actix::test]
async fn a_start_waits_although_no_migration_is_pending() {
    let database = TestDatabase::fresh().await;
    for version in ["0.13.0+1a2b3c4d", judge_relay::VERSION, "0.100.0+1a2b3c4d", "10.7.0+1a2b3c4d"] {
        register_replica(&database, "new-pod", version).await;
    }
    register_replica(&database, "old-pod", "0.12.0+1a2b3c4d").await;
    assert!(notice(&database).await.unwrap().contains("on old-pod is older"));
    let migrate = run(&database, &["migrate"]);
    assert_eq!(migrate.status.code(), Some(1));
    assert!(String::from_utf8_lossy(&migrate.stderr).contains(REFUSAL), "{migrate:?}");

    let service = TestApp::builder().database(database).log("info").spawn().await;
    until_contains(REFUSAL, async || service.log()).await;
    let readiness = async || service.get("/readyz", ADMIN_TOKEN).await.text;
    assert!(readiness().await.contains("an older release must stop first"));
    let check = service.command(&["check"]).output().unwrap();
    assert!(String::from_utf8_lossy(&check.stdout).contains(REFUSAL), "{check:?}");

    service.database.execute(KILL_OLD_POD).await;
    until_contains(r#""ready":true"#, readiness).await;
    assert_eq!(notice(&service.database).await, None);
    assert!(run(&service.database, &["migrate"]).status.success());
}

#[tokio::test]
async fn a_second_installation_ignores_the_replicas_of_the_first() {
    let database = TestDatabase::fresh().await;
    register_replica(&database, "old-pod", "0.7.0+1a2b3c4d").await;
    database.execute("create schema second").await;
    let mut url = url::Url::parse(&database.stores.database_url).unwrap();
    url.query_pairs_mut().append_pair("options", "-csearch_path=second,public");
    assert_eq!(apply(url.as_str(), &ALL[..1]).await.unwrap(), [ALL[0].version()]);
}

#[tokio::test]
async fn missing_rights_are_left_to_later_steps() {
    let database = TestDatabase::fresh().await;
    let mut session = database.pool.connector().single().await.unwrap();
    session.batch_execute("set role pg_monitor").await.unwrap();
    assert!(older_replicas::hosts(&mut session).await.is_err());
    assert_eq!(older_replicas::refusal(&mut session).await.unwrap(), None);
}
