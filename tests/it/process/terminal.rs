//! The command line in a terminal and in a pipe.

use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};

use judge_relay_base::table::{Layout, on_terminal, within};
use proptest::prelude::*;
use proptest::test_runner::TestRunner;
use textwrap::core::display_width;

use crate::harness::app::TestApp;
use crate::harness::command::{in_terminal, json_of, run};
use crate::harness::database::{TestDatabase, until};
use crate::harness::seed::{TENANT, request_text};
use crate::harness::wait::until_contains;

fn program() -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_judge-relay"));
    command.env_clear();
    command
}

#[tokio::test]
async fn options_of_a_command_also_work_after_its_subcommand() {
    let definition = judge_relay::commands::definition();
    for command in definition.get_subcommands().filter(|command| command.has_subcommands()) {
        assert!(command.get_arguments().all(clap::Arg::is_global_set), "{}", command.get_name());
    }
    definition.debug_assert();
    let database = TestDatabase::fresh().await;
    database.submit(1).await;
    database.execute("update submissions set tenant = 'other'").await;
    let before = json_of(&database, &["submissions", "--json", "--tenant=other", "list"]);
    assert_eq!(before.0.as_array().unwrap().len(), 1);
    assert_eq!(json_of(&database, &["submissions", "list", "--json", "--tenant=other"]), before);
    assert!(
        program()
            .args(["lanes", "list", "--database-url", &database.stores.database_url])
            .output()
            .unwrap()
            .status
            .success()
    );
    let without = program().args(["lanes", "list"]).output().unwrap();
    assert!(without.status.code() == Some(2) && String::from_utf8_lossy(&without.stderr).contains("DATABASE_URL"));
}

#[test]
fn a_closed_pipe_is_no_error_but_a_full_disk_is() {
    for arguments in [&["openapi"][..], &["drill", "list"]] {
        let (_, closed) = std::io::pipe().unwrap();
        let output = program().args(arguments).stdout(closed).output().unwrap();
        assert!(output.status.success() && output.stderr.is_empty(), "{output:?}");
        let full = std::fs::File::options().write(true).open("/dev/full").unwrap();
        assert_eq!(program().args(arguments).stdout(full).output().unwrap().status.code(), Some(1));
    }
}

#[tokio::test]
async fn tables_fit_into_80_columns_and_keep_ids_whole() {
    let database = TestDatabase::fresh().await;
    let id = database.submit(1).await[0].to_string();
    database.execute("update submissions set user_id = repeat('明', 128)").await;
    let with_id =
        ["submissions list".to_owned(), format!("submissions show {id}"), format!("cancel {id}"), "audit".to_owned()];
    for command in with_id.iter().map(String::as_str).chain(["lanes list", "statistics", "instances"]) {
        let output = run(&database, &command.split(' ').collect::<Vec<_>>());
        let text = String::from_utf8_lossy(&output.stdout);
        assert!(output.status.success() && text.lines().all(|line| display_width(line) <= 80), "{command}: {output:?}");
        assert!(text.contains(&id) || !with_id.iter().any(|one| one == command), "{command}: {text}");
    }
}

#[tokio::test]
async fn a_terminal_gets_submissions_as_a_table() {
    let database = TestDatabase::fresh().await;
    let id = database.submit(1).await[0].to_string();
    let program = env!("CARGO_BIN_EXE_judge-relay");
    let url = &database.stores.database_url;
    let list = format!("'{program}' submissions list --database-url '{url}' --tenant {TENANT}");
    for (user_length, shown_id) in [(20, &id[..]), (50, &id[24..])] {
        database.execute(&format!("update submissions set user_id = repeat('u', {user_length})")).await;
        let screen = in_terminal(&list, "");
        let [head, row] = screen.lines().collect::<Vec<_>>()[..] else { panic!("{screen}") };
        assert!(head.ends_with("result") && row.starts_with(shown_id) && row.ends_with("pending"), "{screen}");
        assert!(display_width(row) <= 120, "{screen}");
    }
    let piped = String::from_utf8(run(&database, &["submissions", "list"]).stdout).unwrap();
    assert!(piped.starts_with(&format!("submission: {id}")) && piped.contains("generation: 1"), "{piped}");
}

#[test]
fn a_terminal_wraps_several_columns() {
    let text = "one two three four five six seven".to_owned();
    let layout = Layout::new(&["a", "b"], &[vec![text.clone(), text]]);
    let wrapped =
        "a                     b\none two three four    one two three four\nfive six seven        five six seven";
    assert_eq!(on_terminal(42, &layout, &[]), wrapped);
    assert!(on_terminal(41, &layout, &[]).starts_with("a: one"));
}

#[test]
fn an_emoji_is_measured_as_a_whole() {
    let name = "❤\u{fe0f}ann";
    assert_eq!(within(80, &["a", "b"], &[vec![name.to_owned(), "1".to_owned()]]), format!("a      b\n{name}  1"));
}

#[test]
fn only_a_list_of_names_and_values_splits_a_long_word() {
    let long = "x".repeat(77);
    let split = format!("a     b\nname  {}\n      xxx", &long[..74]);
    assert_eq!(within(80, &["a", "b"], &[vec!["name".to_owned(), long.clone()]]), split);
    let row = vec![long.clone(), "1".to_owned(), "2".to_owned()];
    assert_eq!(within(80, &["a", "b", "c"], &[row]), format!("a: {long}\n  b: 1  c: 2"));
}

#[test]
fn a_field_of_a_paragraph_is_wrapped_only_if_it_does_not_fit() {
    let paragraph = |value: String| within(80, &["a", "b", "c"], &[vec!["1".to_owned(), value, "22 ".to_owned()]]);
    let word = "x".repeat(73);
    assert_eq!(paragraph(format!("{word} y")), format!("a: 1\n  b: {word} y\n  c: 22"));
    assert_eq!(paragraph(format!("{word} yz")), format!("a: 1\n  b: {word}\n    yz  c: 22 "));
}

#[tokio::test]
async fn a_wait_first_names_what_it_waits_for() {
    let database = TestDatabase::fresh().await;
    let body = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&body, format!(r#"{{"problem_id": "p", "user_id": "u", "request": {}}}"#, request_text(1))).unwrap();
    let submit = ["submissions", "submit", body.path().to_str().unwrap()];
    for (command, table) in [(submit, "submissions"), (["rejudge", "batch", "--problem=p"], "rejudge_batches")] {
        let mut waiting = program();
        waiting.args(command).args(["--wait", "--database-url", &database.stores.database_url]);
        let mut waiting = waiting.stderr(Stdio::piped()).spawn().unwrap();
        let mut lines = BufReader::new(waiting.stderr.take().unwrap()).lines().map(Result::unwrap);
        let first = lines.find(|line| !line.starts_with("warning")).unwrap();
        waiting.kill().unwrap();
        waiting.wait().unwrap();
        let id = database.row(&format!("select id from {table}")).await;
        assert!(first.starts_with("Waiting for") && first.contains(&id), "{first}");
    }
}

#[test]
fn no_table_is_too_wide_or_loses_a_character() {
    let rows = [vec!["明".to_owned(), "1".to_owned()], vec!["long".to_owned(), String::new()]];
    assert_eq!(within(80, &["a", "number"], &rows), "a     number\n明    1\nlong");
    let row = |columns| prop::collection::vec("x{0,9}|[x明 ]{0,120}|x{90}", columns);
    let tables = (1..9_usize).prop_flat_map(move |columns| prop::collection::vec(row(columns), 1..3));
    let fits = |rows: Vec<Vec<String>>| {
        let head = vec!["a heading"; rows[0].len()];
        for text in [within(80, &head, &rows), on_terminal(80, &Layout::new(&head, &rows), &[])] {
            prop_assert!(text.lines().all(|line| display_width(line) <= 80), "{text}");
            prop_assert_eq!(text.matches(['x', '明']).count(), rows.concat().concat().matches(['x', '明']).count());
        }
        Ok(())
    };
    TestRunner::deterministic().run(&tables, fits).unwrap();
}

#[actix::test]
async fn a_service_outside_a_container_has_the_machines_name_and_warns_of_an_open_schema() {
    let database = TestDatabase::fresh().await;
    database.execute("grant create on schema public to public").await;
    let service = TestApp::builder().database(database).spawn().await;
    let name = String::from_utf8(Command::new("uname").arg("-n").output().unwrap().stdout).unwrap();
    until(&service.database.client, "select hostname from instances", name.trim()).await;
    until_contains("REVOKE CREATE ON SCHEMA public FROM PUBLIC;", async || service.log()).await;
}
