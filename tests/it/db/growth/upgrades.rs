//! An upgrade is downtime, so the work of each migration must be linear in the size of the database.

use judge_relay_lab::stores::{PrivatePostgres, StoreOptions};
use judge_relay_store::db::migrations::ALL;

use super::LOOKUP_BLOCKS;
use super::plans::{PlanLog, Work};
use crate::db::migrations::{apply, before};
use crate::harness::database::connect;

/// The rows of each release, by the first migration after it. A release that adds a growing table needs an entry.
const ROWS: [(&str, &str); 2] =
    [("20270105172246", include_str!("rows_of_0_12.sql")), ("20270108090000", include_str!("rows_of_0_13.sql"))];

const SMALL: u64 = 2_000;
const LARGE: u64 = 8 * SMALL;

/// The work of each migration since 0.12.0, by its name.
async fn upgrade(size: u64) -> Vec<(&'static str, Work)> {
    let postgres = PrivatePostgres::start(&StoreOptions::disposable().setting("autovacuum", "off")).unwrap();
    let (url, of_0_12) = (postgres.url(), before(ROWS[0].0));
    apply(&url, of_0_12).await.unwrap();
    let database = connect(&url).await;
    let mut log = PlanLog::start(&postgres, &database).await;
    let mut works = Vec::new();
    for (place, migration) in ALL.iter().enumerate().skip(of_0_12.len()) {
        if let Some((_, rows)) = ROWS.iter().find(|(version, _)| *version == migration.version()) {
            database.batch_execute(&rows.replace("$size", &size.to_string())).await.unwrap();
        }
        assert_eq!(apply(&url, &ALL[..=place]).await.unwrap(), [migration.version()]);
        works.push((migration.name, log.take_total()));
    }
    works
}

/// A submission may cost twice as much in the large database, plus a lookup where the small one was scanned.
fn is_linear(small: Work, large: Work) -> bool {
    let limit = |work: u64| 2 * work * LARGE / SMALL + LOOKUP_BLOCKS * LARGE;
    large.rows <= limit(small.rows) && large.blocks <= limit(small.blocks)
}

#[tokio::test]
#[ignore = "slow"]
async fn every_migration_since_0_12_is_linear() {
    let small = upgrade(SMALL).await;
    let large = upgrade(LARGE).await;
    assert!(large.iter().any(|(_, work)| work.rows > LARGE && work.blocks > LARGE), "PostgreSQL logs no work");
    let found: Vec<String> = std::iter::zip(small, large)
        .filter(|((_, small), (_, large))| !is_linear(*small, *large))
        .map(|((name, small), (_, large))| format!("{name}: {small:?} became {large:?}"))
        .collect();
    assert!(found.is_empty(), "these migrations aren't linear:\n{}", found.join("\n"));
}
