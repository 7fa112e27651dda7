//! Every hand-written statement and every PL/pgSQL function fits the migrated database, also if no test runs it.

mod code;
mod reader;

use std::collections::BTreeSet;
use std::path::Path;

use tokio_postgres::error::ErrorPosition;

use self::code::Code;
use self::reader::Statement;
use crate::harness::database::TestDatabase;

const STORE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/crates/store/src");
const GRADING_STORE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/crates/grading-operations/src/store");

/// The file or folder, and the beginning, of the places whose text is known only at run time. Tests must run these.
const COMPUTED: [(&str, &str); 5] = [
    ("db/migrations", "batch_execute("),
    ("db/migrations/history.rs", "sql::<Text>(&format!("),
    ("db/new_tables.rs", "fixed(analyse)"),
    ("events/webhooks/deliveries.rs", "sql::<Bool>(\"exists"),
    ("recovery/copies/sequences.rs", "sql::<Nullable<BigInt>>(&behind)"),
];

fn store_code() -> Code {
    let mut code = Code::default();
    for folder in [STORE, GRADING_STORE] {
        code.read(Path::new(folder), &Path::new(STORE).join("db/sql"));
    }
    code
}

/// PostgreSQL's message, and the line that it points to.
fn describe(error: &tokio_postgres::Error, text: &str) -> String {
    let error = error.as_db_error().unwrap();
    let Some(&ErrorPosition::Original(position)) = error.position() else { return error.message().to_owned() };
    let line_breaks = text.chars().take(position as usize).filter(|character| *character == '\n').count();
    format!("{}, in: {}", error.message(), text.lines().nth(line_breaks).unwrap_or_default().trim())
}

#[tokio::test]
async fn every_statement_prepares() {
    let database = TestDatabase::fresh().await;
    let code = store_code();
    let statements = reader::statements(&code);
    assert!(statements.len() > 400, "only {} statements were found", statements.len());
    let mut problems = BTreeSet::new();
    for Statement { call, texts } in statements {
        let path = call.path.strip_prefix(STORE).unwrap_or(&call.path);
        if COMPUTED.iter().any(|(place, beginning)| path.starts_with(place) && call.onward.starts_with(beginning)) {
            continue;
        }
        let place = format!("{}:{}", call.path.display(), call.line);
        if texts.is_empty() {
            problems.insert(format!("{place}: its text was not found; use a literal, or list it in COMPUTED"));
        }
        for text in &texts {
            let is_batch = call.onward.starts_with("batch_execute") && !text.contains("do $$");
            for statement in text.split(|character: char| is_batch && character == ';') {
                if let Err(error) = database.client.prepare(statement).await {
                    problems.insert(format!("{place}: {}", describe(&error, statement)));
                }
            }
        }
    }
    assert!(
        problems.is_empty(),
        "these statements do not fit the schema:\n{}\nEach parameter is `null` here. If a type is unknown, cast it.",
        Vec::from_iter(problems).join("\n")
    );
}

/// PostgreSQL itself checks a statement of a PL/pgSQL function only when it runs.
#[tokio::test]
async fn every_function_passes_plpgsql_check() {
    let database = TestDatabase::fresh().await;
    let extension = "create schema checker; create extension plpgsql_check schema checker";
    database.client.batch_execute(extension).await.expect("plpgsql_check is installed: scripts/install --system");
    for Statement { call, texts } in reader::statements(&store_code()) {
        for (_, body) in texts.iter().filter_map(|text| text.split_once("do $$")) {
            let name = format!("the block of {}:{}", call.path.file_name().unwrap().display(), call.line);
            database.execute(&format!("create function \"{name}\"() returns void language plpgsql as $${body}")).await;
        }
    }
    let problems = database.rows(include_str!("check_functions.sql")).await;
    assert!(problems.is_empty(), "these functions do not fit the schema:\n{}", problems.join("\n"));
}
