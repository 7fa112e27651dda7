//! An upgrade that meets a backup: a replica starts with a pending migration, which waits for the backup's snapshot.

use super::environment::DrillEnvironment;
use super::oracle::Database;
use super::waiting::until;

/// Makes a migration pending again. It builds an index that no submission needs.
const FORGET_MIGRATION: [&str; 2] = [
    "drop index concurrently submissions_by_short_id",
    "delete from __diesel_schema_migrations where version = '20261229160000'",
];
const BEGIN_BACKUP: &str = "set application_name = pg_dump; begin isolation level repeatable read; select 1";

/// The backup ends when the status of every replica has named it. Returns when the replica is ready again.
pub(super) async fn beside_backup(environment: &DrillEnvironment, number: usize) -> anyhow::Result<()> {
    let replicas = &environment.replicas;
    let backup = Database::new(environment.database.url());
    {
        let mut replica = replicas.lock(number).await?;
        replica.terminate().await?;
        for statement in FORGET_MIGRATION.into_iter().chain([BEGIN_BACKUP]) {
            backup.ask(statement).await?;
        }
        replica.start()?;
    }
    for reader in 0..replicas.count() {
        let names_backup = async || {
            let notices = replicas.status.read(reader).await?;
            notices.into_iter().find(|notice| notice.code == "migration_waiting" && notice.text.contains("pg_dump"))
        };
        until(&format!("the status of replica {} to name the backup", reader + 1), names_backup).await?;
    }
    backup.ask("commit").await?;
    replicas.until_ready(number).await
}
