//! A data directory of PostgreSQL that stays: the programs of its version, and its lock files.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::{fs, io};

use rustix::process::Pid;

use super::directory::{StoreDirectory, or_missing};
use super::programs::{postgres_clients, postgres_directories, postgres_directory};
use super::server::is_running;
use super::{PrivateStoreError, ends_with_owner, version_of};

/// The directory of the installed programs that have the major version of `data`, if that exists. Changes nothing.
pub(super) fn programs_for(data: &Path) -> Result<PathBuf, PrivateStoreError> {
    if !data.exists() {
        return postgres_directory();
    }
    let needed = data_version(data)?;
    let matching = postgres_directories().find(|programs| server_version(programs) == Some(needed));
    matching.ok_or_else(|| PrivateStoreError::OtherVersion { path: data.to_owned(), needed })
}

/// The major version that made `data`.
pub(crate) fn data_version(data: &Path) -> Result<u32, PrivateStoreError> {
    let path = data.join("PG_VERSION");
    let version = fs::read_to_string(&path).and_then(|text| text.trim().parse().map_err(io::Error::other));
    version.map_err(|source| PrivateStoreError::Directory { path, source })
}

/// An installed PostgreSQL with a later major version than the data has.
pub struct NewerPostgres {
    pub data_version: u32,
    pub version: u32,
    /// What must come first in PATH so that new data gets this version, if anything.
    pub path_entry: Option<PathBuf>,
}

impl NewerPostgres {
    /// The newest one.
    pub(crate) fn than(data: &Path) -> Option<NewerPostgres> {
        let data_version = data_version(data).ok()?;
        let installed = postgres_directories().filter_map(|programs| Some((server_version(&programs)?, programs)));
        let (version, programs) = installed.filter(|(version, _)| *version > data_version).max()?;
        let is_default = server_version(&postgres_directory().ok()?) == Some(version);
        Some(NewerPostgres { data_version, version, path_entry: (!is_default).then_some(programs) })
    }
}

/// A client program, such as `psql`, that connects as the superuser to the server that runs in a lasting directory.
pub(crate) fn postgres_client(directory: &Path, program: &'static str) -> Result<Command, PrivateStoreError> {
    let needed = data_version(&directory.join("data"))?;
    // A server keeps running when its package is removed. A newer client can still dump it.
    let installed = postgres_clients(program).filter_map(|client| Some((major_version(&client)?, client)));
    let closest = installed.filter(|(version, _)| *version >= needed).min_by_key(|(version, _)| *version);
    let (_, client) = closest.ok_or_else(|| PrivateStoreError::NotInstalled {
        program,
        package: "postgresql-client",
        searched: format!("any PostgreSQL of version {needed} or later"),
    })?;
    // The port names the socket. If no server runs, the client says so.
    let lock_file = fs::read_to_string(directory.join("data/postmaster.pid")).unwrap_or_default();
    let port = lock_file.lines().nth(3).unwrap_or_default();
    let mut command = ends_with_owner(&client)?;
    command.env("PGHOST", directory).env("PGPORT", port).env("PGUSER", "postgres");
    // After `sudo --user`, the working directory may be closed to this user.
    command.current_dir("/");
    Ok(command)
}

fn server_version(programs: &Path) -> Option<u32> {
    major_version(&programs.join("postgres"))
}

fn major_version(program: &Path) -> Option<u32> {
    version_of(program).split('.').next()?.parse().ok()
}

/// Removes the lock files of a killed server. PostgreSQL would refuse to start if the process id in them is in use
/// again, as it may be after a reboot.
pub(super) fn remove_stale_locks(directory: &StoreDirectory) -> Result<(), PrivateStoreError> {
    let _lock = directory.lock_when_unused()?;
    if is_started_by_hand(&directory.path().join("data")) {
        // PostgreSQL then refuses the start, and names that process.
        return Ok(());
    }
    remove_locks(directory.path()).map_err(|source| directory.error(source))
}

fn remove_locks(directory: &Path) -> io::Result<()> {
    for entry in fs::read_dir(directory)? {
        let entry = entry?;
        if entry.file_name().to_string_lossy().starts_with(".s.PGSQL.") {
            fs::remove_file(entry.path())?;
        }
    }
    or_missing(fs::remove_file(directory.join("data/postmaster.pid")))
}

/// Whether a server that does not hold our lock may be working in `data`.
fn is_started_by_hand(data: &Path) -> bool {
    let lock_file = fs::read_to_string(data.join("postmaster.pid")).unwrap_or_default();
    // In single-user mode the id is negative.
    let id = lock_file.lines().next().unwrap_or_default().trim_start_matches('-');
    let Some(process) = id.parse().ok().and_then(Pid::from_raw) else { return false };
    let name = fs::read_to_string(format!("/proc/{id}/comm")).unwrap_or_default();
    let works_elsewhere = fs::read_link(format!("/proc/{id}/cwd"))
        .is_ok_and(|directory| data.canonicalize().is_ok_and(|data| data != directory));
    is_running(process) && ["postgres", "postmaster"].contains(&name.trim()) && !works_elsewhere
}
