//! Traces which tables the service writes and which Redis commands it calls, in a run without faults.

use std::time::Duration;

use anyhow::ensure;

use super::installation::Installation;
use crate::drill::run::DrillParameters;
use crate::drill::waiting::eventually;

/// Some actors follow the verdicts with a delay, such as those of the search and the statistics.
const AFTER_LOAD: Duration = Duration::from_secs(15);
/// The statistics of PostgreSQL would come late, and count the migrations' writes.
const NOTE_WRITES: &str = "
    create schema trace;
    create table trace.writes (name text);
    create function trace.note_write() returns trigger language plpgsql security definer as
        $$ begin insert into trace.writes values (tg_table_name); return null; end $$";

/// Both lists are sorted.
pub(super) struct Usage {
    pub tables: Vec<String>,
    /// Also those that scripts call.
    pub commands: Vec<String>,
}

pub(super) async fn trace(parameters: &DrillParameters<'_>) -> anyhow::Result<Usage> {
    let installation = Installation::start(parameters).await?;
    let database = &installation.environment.database;
    database.ask(NOTE_WRITES).await?;
    for table in database.ask("select tablename from pg_tables where schemaname = 'public'").await? {
        let when = format!("after insert or update or delete on {table} for each row");
        database.ask(&format!("create trigger note_write {when} execute function trace.note_write()")).await?;
    }
    installation.submit_load().await?;
    eventually(parameters, async || installation.check_settled().await).await?;
    tokio::time::sleep(AFTER_LOAD).await;
    let tables = database.ask("select distinct name from trace.writes order by name").await?;
    let statistics = installation.tell_redis("INFO commandstats".to_owned()).await?;
    let command = |line: &str| Some(line.strip_prefix("cmdstat_")?.split_once(':')?.0.to_owned());
    // Only the drill sends QUIT, which no ACL can forbid.
    let mut commands: Vec<String> = statistics.lines().filter_map(command).filter(|name| name != "quit").collect();
    commands.sort();
    ensure!(!tables.is_empty() && !commands.is_empty(), "the trace has no table or no command");
    Ok(Usage { tables, commands })
}
