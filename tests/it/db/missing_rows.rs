//! `status` and `migrate` name row-level security and emptied tables, and the fixes that they print work.

use judge_relay_lab::stores::{PrivatePostgres, StoreOptions};
use judge_relay_store::db::migrations;

use crate::harness::command::run_on;
use crate::harness::database::{connect, rows};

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
    assert!(healthy.contains("No process of the service runs"), "{healthy}");

    // The status reads the first table without an error, and fails on the second.
    for table in ["submissions", "controller_state"] {
        rows(&owner, &format!("alter table {table} enable row level security")).await;
        let status = output(url, "status");
        assert!(status.starts_with("URGENT  Row-level security hides"), "{status}");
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
