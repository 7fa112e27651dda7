//! The source files of functions, views and triggers make exactly what the migrations make. PostgreSQL prints both, so
//! the comparison holds on any of its versions.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::process::Command;

use judge_relay_store::db::migrations;

use crate::harness::database::TestDatabase;

const ROOT: &str = env!("CARGO_MANIFEST_DIR");
/// Not `public`, so that a source or a migration fails if it names that schema instead of `@schema@`.
const SCHEMA: &str = "postgres";

/// A function, view or trigger as the catalogue has it.
#[derive(Debug, PartialEq)]
struct Object {
    /// The end of its source file's path, such as `views/balloons_now.sql`.
    file: String,
    definition: String,
}

/// By signature.
type Objects = BTreeMap<String, Object>;

async fn objects(database: &TestDatabase) -> Objects {
    let mut objects = Objects::new();
    for row in database.client.query(include_str!("objects.sql"), &[]).await.unwrap() {
        let file = format!("{}/{}.sql", row.get::<_, &str>(0), row.get::<_, &str>(1));
        objects.insert(row.get(2), Object { file, definition: row.get(3) });
    }
    objects
}

fn entries(folder: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    std::fs::read_dir(folder).into_iter().flatten().map(|entry| entry.unwrap().path())
}

fn source_files() -> BTreeSet<PathBuf> {
    let subjects = entries(&Path::new(ROOT).join("crates/store/src"));
    let folders = subjects.flat_map(|subject| ["functions", "views", "triggers"].map(|kind| subject.join(kind)));
    folders.flat_map(|folder| entries(&folder)).collect()
}

/// Runs a source file, which must add its own object and change no other. A generator may add any names.
async fn run_source(database: &TestDatabase, file: &Path, made: &mut Objects) -> Result<(), tokio_postgres::Error> {
    let text = std::fs::read_to_string(file).unwrap();
    database.client.batch_execute(&text.replace("@schema@", SCHEMA)).await?;
    let now = objects(database).await;
    let path = file.display().to_string();
    assert!(now.len() > made.len(), "{path} makes no object of its own");
    for (signature, object) in &now {
        let is_own = file.ends_with(&object.file) || path.ends_with("_overloads.sql");
        let is_right = made.get(signature).map_or(is_own, |before| before == object);
        assert!(is_right, "{path} defines {signature}, which belongs in {}", object.file);
    }
    *made = now;
    Ok(())
}

/// Replaces all objects with those of the source files. A file that needs another object is tried again later.
async fn make_from_sources(database: &TestDatabase) -> Objects {
    database.execute(include_str!("drop_objects.sql")).await;
    let mut made = Objects::new();
    let mut pending = source_files();
    while !pending.is_empty() {
        let mut errors = BTreeMap::new();
        for file in &pending {
            if let Err(error) = run_source(database, file, &mut made).await {
                errors.insert(file.clone(), error);
            }
        }
        assert!(errors.len() < pending.len(), "these source files fail: {errors:#?}");
        pending = errors.into_keys().collect();
    }
    made
}

fn differences(migrated: &Objects, from_sources: &Objects) -> Vec<String> {
    let signatures: BTreeSet<&String> = migrated.keys().chain(from_sources.keys()).collect();
    let difference = |signature: &String| match (migrated.get(signature), from_sources.get(signature)) {
        (Some(object), None) => Some(format!("{signature} is missing from {}", object.file)),
        (None, Some(object)) => Some(format!("no migration makes {signature} of {}", object.file)),
        (Some(one), Some(other)) if one != other => {
            let first = one.definition.lines().zip(other.definition.lines()).find(|(one, other)| one != other);
            Some(format!("the migrations and {} differ in {signature}: {first:?}", one.file))
        }
        _ => None,
    };
    signatures.into_iter().filter_map(difference).collect()
}

#[tokio::test]
async fn sources_match_the_migrations() {
    let database = TestDatabase::fresh().await;
    database.execute(&format!("drop schema public cascade; create schema {SCHEMA}")).await;
    migrations::run(&database.stores.database_url).await.unwrap();
    let migrated = objects(&database).await;
    let differences = differences(&migrated, &make_from_sources(&database).await);
    assert!(
        differences.is_empty(),
        "{differences:#?}\nSee \"Change a function, view or trigger\" in docs/internals/database.md"
    );
}

#[tokio::test]
async fn the_script_makes_a_migration_from_sources() {
    let copy = tempfile::tempdir().unwrap();
    let script = copy.path().join("scripts/new-migration");
    std::fs::create_dir_all(copy.path().join("migrations/2999-12-31-235959_last")).unwrap();
    std::fs::create_dir(copy.path().join("scripts")).unwrap();
    std::fs::copy(Path::new(ROOT).join("scripts/new-migration"), &script).unwrap();
    let changed = ["functions/add_submissions.sql", "views/balloons_now.sql", "triggers/submissions_added.sql"];
    let files = source_files().into_iter().filter(|file| changed.iter().any(|name| file.ends_with(name)));
    let output = Command::new("bash").arg(script).arg("again").args(files).output().unwrap();
    assert!(output.status.success(), "{output:?}");

    let database = TestDatabase::fresh().await;
    let before = objects(&database).await;
    database.execute("drop function add_submissions; drop view balloons_now").await;
    database.execute("drop trigger submissions_added on submissions").await;
    let up = std::fs::read_to_string(copy.path().join("migrations/3000-01-01-000000_again/up.sql")).unwrap();
    database.execute(&up).await;
    assert_eq!(differences(&before, &objects(&database).await), [""; 0]);
}
