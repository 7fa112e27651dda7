//! `status` and `migrate` name row-level security and emptied tables, and the fixes that they print work.

use judge_relay_lab::stores::{PrivatePostgres, StoreOptions};
use judge_relay_store::db::{migrations, missing_rows};

use crate::harness::command::run_on;
use crate::harness::database::{TestDatabase, connect, rows};

/// Both outputs of a command.
fn output(url: &str, command: &str) -> String {
    let output = run_on(url, &[command]);
    String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
}

/// The first command that a message quotes and that begins with these words.
fn quoted<'a>(message: &'a str, words: &str) -> &'a str {
    message.split('`').find(|part| part.starts_with(words)).unwrap_or_else(|| panic!("no {words} in {message}"))
}

#[tokio::test]
async fn hidden_and_deleted_rows_are_named_with_a_fix() {
    let postgres = PrivatePostgres::start(&StoreOptions::disposable()).unwrap();
    migrations::run(&postgres.url()).await.unwrap();
    let owner = connect(&postgres.url()).await;
    rows(&owner, "create role server login; grant all on all tables in schema public to server").await;
    let url = &postgres.url().replace("//postgres", "//server");
    let healthy = output(url, "status");
    assert!(healthy.contains("No replica of the service is running"), "{healthy}");

    // The status reads the first table without an error, and fails on the second.
    for table in ["submissions", "controller_state"] {
        rows(&owner, &format!("alter table {table} enable row level security")).await;
        let status = output(url, "status");
        assert!(status.starts_with("URGENT  Row-level security is hiding"), "{status}");
        assert!(status.contains(&format!("all rows of {table} from the role server")), "{status}");
        assert_eq!(status.matches("URGENT").count(), 1, "{status}");
        rows(&owner, &quoted(&status, "CREATE POLICY").replace("ON name", &format!("ON {table}"))).await;
        assert_eq!(output(url, "status"), healthy, "a policy for the role is no fault");
    }

    rows(&owner, "alter table __diesel_schema_migrations enable row level security").await;
    let refusal = run_on(url, &["migrate", "--wait", "0"]);
    let refusal = String::from_utf8(refusal.stderr).unwrap();
    rows(&owner, quoted(&refusal, "ALTER ROLE")).await;
    assert_eq!(output(url, "status"), healthy);

    rows(&owner, "truncate controller_state").await;
    let status = output(url, "status");
    assert!(status.contains("truncated controller_state") && !status.contains("unreachable"), "{status}");
    rows(&owner, quoted(&status, "INSERT")).await;
    assert_eq!(output(url, "status"), healthy);
}

#[tokio::test]
async fn a_table_whose_emptiness_fails_no_read_is_named_too() {
    let database = TestDatabase::fresh().await;
    database.execute("truncate journey_statistics_mark").await;
    let status = output(&database.stores.database_url, "status");
    assert!(status.starts_with("URGENT") && status.contains("truncated journey_statistics_mark"), "{status}");
    assert!(status.contains("Copy the missing rows"), "{status}");
}

#[tokio::test]
async fn the_search_gives_up_at_a_locked_table() {
    let database = TestDatabase::fresh().await;
    let mut connection = database.pool.get().await.unwrap();
    database.execute("truncate journey_statistics_mark").await;
    database.execute("begin; lock table sweeps").await;
    assert_eq!(missing_rows::find(&mut connection, None).await.unwrap(), None);
    database.execute("rollback").await;
    assert!(missing_rows::find(&mut connection, None).await.unwrap().is_some());
}

#[tokio::test]
async fn a_monitoring_role_that_sees_less_than_the_service_raises_no_alarm() {
    let postgres = PrivatePostgres::start(&StoreOptions::disposable()).unwrap();
    migrations::run(&postgres.url()).await.unwrap();
    let owner = connect(&postgres.url()).await;
    rows(&owner, "insert into deployment_marks (mark, role) values ('a replica', 'postgres')").await;
    rows(&owner, "create role monitor login; grant select on all tables in schema public to monitor").await;
    let url = &postgres.url().replace("//postgres", "//monitor");
    let healthy = output(url, "status");

    rows(&owner, "revoke select on journey_statistics_mark from monitor").await;
    assert_eq!(output(url, "status"), healthy);
    let policy = "grant select on journey_statistics_mark to monitor;
        alter table journey_statistics_mark enable row level security;
        create policy nothing on journey_statistics_mark to monitor using (false)";
    rows(&owner, policy).await;
    assert_eq!(output(url, "status"), healthy);

    // The second table makes the read fail. The third leaves only the replica's session to name the service's role.
    rows(&owner, "set application_name = 'judge-relay engine'").await;
    for table in ["instances", "controller_state", "deployment_marks"] {
        rows(&owner, &format!("alter table {table} enable row level security")).await;
        let status = output(url, "status");
        assert!(status.contains("This status is incomplete") && !status.contains("URGENT"), "{table}: {status}");
    }

    rows(&owner, "truncate sweeps").await;
    let status = output(url, "status");
    assert!(status.contains("URGENT") && status.contains("truncated sweeps"), "{status}");
}
