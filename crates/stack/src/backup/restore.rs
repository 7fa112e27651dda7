//! Makes a new data folder from a backup.

use std::fs::{self, File};
use std::io;
use std::path::Path;
use std::process::Stdio;
use std::time::SystemTime;

use anyhow::{Context, bail, ensure};
use flate2::read::GzDecoder;
use judge_relay_config::up::POSTGRES_PORT;

use super::{DUMP, FILES, OTHER_SERVER, dump};
use crate::folder::{self, POSTGRES, SETTINGS};
use crate::parts::LISTEN;
use crate::ports::free_port;
use crate::settings::paths_outside;
use crate::stores::{POSTGRES_SOURCE, PrivatePostgres, data_version, ends_with_owner};
use crate::{DataFolder, Storage, Variables};

/// The output of `pg_dumpall` in a backup that was made by hand.
const PLAIN_DUMP: &str = "dump.sql";
/// The settings with which a copy would use the original's servers, ports or files.
const NOT_SHARED: [&str; 10] = [
    "BASE_URL",
    "JUDGE_RELAY_PROBE_LISTEN",
    "REDIS_URL",
    "JUDGE_RELAY_REDIS_PASSWORD_FILE",
    "HENG_BASE_URL",
    "HENG_ADDRESSES",
    "JUDGER_LISTEN",
    "JUDGER_SANDBOX",
    "JUDGE_RELAY_ARCHIVE_DIRECTORY",
    POSTGRES_PORT,
];

/// What the restored installation is for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Purpose {
    /// It takes the original's place.
    Replacement,
    /// It runs beside the original, and sends no webhooks.
    TrialCopy,
}

/// What the operator must know after a restore.
pub struct Restored {
    /// When the backup began. One that was made by hand does not say.
    pub began_at: Option<SystemTime>,
    /// The settings whose paths lead out of the new folder, perhaps into the old one.
    pub paths_outside: Vec<String>,
}

/// `backup` is an archive, or a folder with `settings.env` and `dump.sql`. `target` must be new or empty.
pub fn restore(backup: &Path, target: &Path, purpose: Purpose) -> anyhow::Result<Restored> {
    let file = File::open(backup).with_context(|| format!("cannot read {}", backup.display()))?;
    ensure!(!backup.join(DUMP).exists(), "{} is an unpacked backup; name its tar file", backup.display());
    ensure!(folder::is_empty(target), "{} has files; give --data a new or empty folder", target.display());
    let folder = DataFolder::open(target).with_context(|| format!("--data {}", target.display()))?;

    let unpacked = tempfile::Builder::new().prefix("unfinished-restore-").tempdir_in(folder.path())?;
    let source = if backup.is_dir() {
        backup
    } else {
        unpack(file, unpacked.path())?;
        unpacked.path()
    };
    let mut settings = fs::read_to_string(source.join(SETTINGS))
        .with_context(|| format!("{} is no complete backup: cannot read its {SETTINGS}", backup.display()))?;
    ensure!(Variables::parse(&settings).context(SETTINGS)?.get("DATABASE_URL").is_none(), OTHER_SERVER);
    if purpose == Purpose::TrialCopy {
        settings.push_str(&settings_of_copy(free_port()?));
    }

    if let Err(error) = load_database(source, &folder, purpose) {
        // The next try needs an empty folder.
        fs::remove_dir_all(folder.path().join(POSTGRES)).ok();
        return Err(error);
    }
    let began_at = fs::metadata(source.join(DUMP)).and_then(|dump| dump.modified()).ok();
    move_own_files(&unpacked.path().join(FILES), folder.path())?;
    unpacked.close()?;
    rustix::fs::syncfs(File::open(folder.path())?)?;
    // `up` refuses the folder until it has this file, so an interrupted restore cannot be started.
    folder.write(SETTINGS, &settings)?;
    Ok(Restored { began_at, paths_outside: paths_outside(&Variables::parse(&settings)?, folder.path()) })
}

fn unpack(archive: File, directory: &Path) -> anyhow::Result<()> {
    // The library's own messages quote the bytes of a wrong file, which may be secrets.
    tar::Archive::new(archive).unpack(directory).map_err(|error| match error.kind() {
        io::ErrorKind::Other => anyhow::anyhow!("the file is damaged, or was not made by `judge-relay backup`"),
        kind => anyhow::anyhow!("cannot unpack the backup: {kind}"),
    })
}

fn settings_of_copy(port: u16) -> String {
    let unset = NOT_SHARED.map(|name| format!("{name}=\n")).concat();
    format!(
        "\n# This is a trial copy. These lines replace those above, so that it does not disturb the original.\n\
         {LISTEN}=127.0.0.1:{port}\n{unset}"
    )
}

fn load_database(source: &Path, folder: &DataFolder, purpose: Purpose) -> anyhow::Result<()> {
    let statements = open_dump(source)?;
    let mut postgres = PrivatePostgres::start(&Storage::quiet_postgres(folder))?;
    if let Err(error) = dump::load(folder.path(), statements) {
        // Some dumps load on an older server, so the versions are compared only now.
        let used = data_version(&postgres.directory().join("data"))?;
        let Some(needed) = dump::version(open_dump(source)?).filter(|needed| *needed > used) else { return Err(error) };
        bail!(
            "{error:#}.\nThe backup needs PostgreSQL {needed} or later, but version {used} was used. Install the newer \
             one, and put its programs first on the PATH.\n{POSTGRES_SOURCE}"
        );
    }
    if purpose == Purpose::TrialCopy {
        run_on(&postgres, &["migrate"], Stdio::null())?;
        run_on(&postgres, &["database", "copy", "--confirm"], Stdio::inherit())?;
    }
    Ok(postgres.stop()?)
}

fn open_dump(source: &Path) -> anyhow::Result<Box<dyn io::Read>> {
    match File::open(source.join(DUMP)) {
        Ok(packed) => Ok(Box::new(GzDecoder::new(packed))),
        Err(_) => Ok(Box::new(File::open(source.join(PLAIN_DUMP)).context("cannot read the backup's dump.sql")?)),
    }
}

/// Runs a command of this program.
fn run_on(postgres: &PrivatePostgres, arguments: &[&str], output: Stdio) -> anyhow::Result<()> {
    let mut command = ends_with_owner(&std::env::current_exe()?)?;
    let status = command.args(arguments).env("DATABASE_URL", postgres.url()).stdout(output).status()?;
    ensure!(status.success(), "`judge-relay {}` failed; its messages are above", arguments.join(" "));
    Ok(())
}

fn move_own_files(files: &Path, folder: &Path) -> anyhow::Result<()> {
    if !fs::symlink_metadata(files).is_ok_and(|found| found.is_dir()) {
        return Ok(());
    }
    for entry in fs::read_dir(files)? {
        let entry = entry?;
        let path = folder.join(entry.file_name());
        fs::rename(entry.path(), &path).with_context(|| format!("cannot write {}", path.display()))?;
    }
    Ok(())
}
