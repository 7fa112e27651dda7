//! Asks before `up` puts its tables into another application's database. A site's shell often has a `DATABASE_URL`.

use std::io::{self, IsTerminal};

use anyhow::{Context, ensure};
use judge_relay_cli::err;
use judge_relay_stack::{DataFolder, Variables};
use judge_relay_store::db::pool;
use judge_relay_store::recovery::copies::foreign;

/// Fails unless the operator agrees. Without a terminal, it asks nothing.
pub(super) fn confirm(variables: &Variables, folder: &DataFolder) -> anyhow::Result<()> {
    if variables.get("DATABASE_URL").is_none() || !io::stdin().is_terminal() || !io::stderr().is_terminal() {
        return Ok(());
    }
    let latest_start = DataFolder::published(folder.path()).unwrap_or_default();
    let finding = match inspect(variables) {
        Ok(None) => return Ok(()),
        Ok(Some(name)) => format!("names the database {name:?}, which has other tables and none of judge-relay"),
        // After a boot, the usual database may not be up yet.
        Err(_) if latest_start.get("DATABASE_URL") == variables.get("DATABASE_URL") => return Ok(()),
        // The service would wait for that database, and then migrate it.
        Err(error) => format!("names a database that cannot be inspected now ({error:#})"),
    };
    err!("\nDATABASE_URL {finding}.\nShould judge-relay keep its tables there? [y/N]");
    let mut answer = String::new();
    io::stdin().read_line(&mut answer).context("cannot read the answer")?;
    ensure!(
        ["y", "yes"].contains(&answer.trim().to_lowercase().as_str()),
        "that database was not changed. To give `up` a PostgreSQL of its own, run `unset DATABASE_URL`, or remove that \
         line from settings.env"
    );
    Ok(())
}

fn inspect(variables: &Variables) -> anyhow::Result<Option<String>> {
    let environment = |name: &str| variables.get(name).map(str::to_owned);
    let url = judge_relay_config::DATABASE_URL.read_from(&environment).map_err(anyhow::Error::msg)?;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    runtime.block_on(async {
        let mut session = pool::single(&url).await?;
        Ok(foreign::database(&mut session).await?)
    })
}
