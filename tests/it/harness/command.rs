//! The program's commands, run as an operator would run them.
//! Not the service: that is in `app`.

use std::io::Write;
use std::process::{Command, Output, Stdio};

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

/// Runs a shell command in a terminal of 120 columns, and types these keys. Returns what the terminal got.
pub fn in_terminal(command: &str, keys: &str) -> String {
    let mut script = Command::new("script");
    script.args(["--quiet", "--command", &format!("stty cols 120 rows 40; {command}"), "/dev/null"]);
    script.env("SHELL", "/bin/sh").env("TERM", "xterm").stdin(Stdio::piped()).stdout(Stdio::piped());
    let mut process = script.spawn().expect("util-linux's script starts");
    // It stays open, because the terminal would get its end as Ctrl-D.
    let mut keyboard = process.stdin.take().expect("a pipe");
    keyboard.write_all(keys.as_bytes()).expect("the keys are typed");
    String::from_utf8_lossy(&process.wait_with_output().expect("it ends").stdout).into_owned()
}
