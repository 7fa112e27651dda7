//! Runs the commands of order_service.py.

use std::fs::{self, File};
use std::os::unix::process::ExitStatusExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::LazyLock;
use std::time::Duration;

use anyhow::{Context, ensure};
use serde::Deserialize;

use crate::stores::ends_with_owner;

/// A Python that has both drivers: the one in `PATH`, or the system's.
pub(in crate::drill) static PYTHON: LazyLock<Option<PathBuf>> = LazyLock::new(|| {
    ["python3", "/usr/bin/python3"].into_iter().find_map(|python| {
        let check =
            Command::new(python).args(["-c", "import psycopg, redis, sys; print(sys.executable)"]).output().ok()?;
        check.status.success().then(|| String::from_utf8_lossy(&check.stdout).trim().into())
    })
});

/// What the order service counts after it has consumed the stream.
#[derive(Clone, Copy, Debug, Deserialize)]
pub(super) struct Counts {
    pub(super) committed: u32,
    pub(super) with_one_intent: u32,
    pub(super) rolled_back: u32,
    pub(super) intents_without_change: u32,
    pub(super) intents: u32,
    pub(super) published: u32,
    pub(super) applied_once: u32,
    pub(super) applied_twice: u32,
    pub(super) out_of_order: u32,
    pub(super) old_version: u32,
    pub(super) duplicates: u32,
}

pub(super) struct OrderService<'a> {
    pub(super) database_url: String,
    pub(super) redis_url: String,
    /// The working directory of all commands.
    pub(super) directory: &'a Path,
    pub(super) seed: u64,
}

impl OrderService<'_> {
    /// Runs one command and returns its output. With `--die` it must end by SIGKILL.
    pub(super) async fn run(&self, arguments: &str) -> anyhow::Result<String> {
        let mut command = ends_with_owner(PYTHON.as_ref().context("Python or its drivers are missing")?)?;
        command.args(["-c", include_str!("order_service.py"), "--seed", &self.seed.to_string()]);
        self.finish(command, arguments).await
    }

    /// Runs an operator's command of this program.
    pub(super) async fn operate(&self, arguments: &str) -> anyhow::Result<String> {
        self.finish(ends_with_owner(&std::env::current_exe()?)?, arguments).await
    }

    async fn finish(&self, mut command: Command, arguments: &str) -> anyhow::Result<String> {
        let log = self.directory.join("last-command.log");
        let file = File::create(&log)?;
        command.args(arguments.split_whitespace()).current_dir(self.directory).stdout(file.try_clone()?).stderr(file);
        let mut child = command.env("DATABASE_URL", &self.database_url).env("REDIS_URL", &self.redis_url).spawn()?;
        while child.try_wait()?.is_none() {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        let (status, output) = (child.wait()?, fs::read_to_string(log)?);
        let is_expected = if arguments.contains("--die") { status.signal() == Some(9) } else { status.success() };
        ensure!(is_expected, "`{arguments}` ended with {status}: {output}");
        Ok(output)
    }

    pub(super) async fn consume(&self) -> anyhow::Result<Counts> {
        Ok(serde_json::from_str(self.run("consume").await?.lines().last().unwrap_or_default())?)
    }
}
