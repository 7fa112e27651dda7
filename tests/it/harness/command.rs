//! The program's commands, run as an operator would run them.
//! Not the service: that is in `app`.

use std::process::{Command, Output};

use serde_json::Value;

use super::database::TestDatabase;
use super::seed::TENANT;

/// Runs a command of the program on this test's database.
pub fn run(database: &TestDatabase, arguments: &[&str]) -> Output {
    run_on(&database.stores.database_url, arguments)
}

/// Runs a command of the program on the database of that address.
pub fn run_on(database_url: &str, arguments: &[&str]) -> Output {
    Command::new(env!("CARGO_BIN_EXE_judge-relay"))
        .args(arguments)
        .env_clear()
        .env("DATABASE_URL", database_url)
        .env("JUDGE_RELAY_ADMIN_TENANT", TENANT)
        .env("USER", "ann")
        .output()
        .expect("the program starts")
}

/// The JSON that a command prints, and its exit code.
pub fn json_of(database: &TestDatabase, arguments: &[&str]) -> (Value, i32) {
    let output = run(database, arguments);
    let code = output.status.code().expect("an exit code");
    (serde_json::from_slice(&output.stdout).unwrap_or_else(|error| panic!("{error}: {output:?}")), code)
}
