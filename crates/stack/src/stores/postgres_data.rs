//! A data directory of PostgreSQL that stays: the programs of its version, and its lock files.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::{fs, io};

use rustix::process::Pid;

use super::directory::{StoreDirectory, or_missing};
use super::programs::{postgres_directories, postgres_directory};
use super::server::is_running;
use super::{PrivateStoreError, ends_with_owner, version_of};

/// The directory of the installed programs that have the major version of `data`, if that exists. Changes nothing.
pub(super) fn programs_for(data: &Path) -> Result<PathBuf, PrivateStoreError> {
    let preferred = postgres_directory()?;
    if !data.exists() {
        return Ok(preferred);
    }
    let path = data.join("PG_VERSION");
    let needed = fs::read_to_string(&path).map_err(|source| PrivateStoreError::Directory { path, source })?;
    let needed = needed.trim().to_owned();
    let matching = postgres_directories().find(|programs| major_version(programs) == needed);
    matching.ok_or_else(|| PrivateStoreError::OtherVersion {
        path: data.to_owned(),
        needed,
        installed: major_version(&preferred),
    })
}

/// A client program, such as `psql`, that connects as the superuser to the server that runs in a lasting directory.
pub(crate) fn postgres_client(directory: &Path, program: &'static str) -> Result<Command, PrivateStoreError> {
    let server = programs_for(&directory.join("data"))?.join("postgres");
    // PATH may hold links to some of the programs only.
    let client = server.canonicalize().unwrap_or(server).with_file_name(program);
    if !client.exists() {
        let searched = client.with_file_name("").display().to_string();
        return Err(PrivateStoreError::NotInstalled { program, package: "postgresql-client", searched });
    }
    // The port names the socket. If no server runs, the client says so.
    let lock_file = fs::read_to_string(directory.join("data/postmaster.pid")).unwrap_or_default();
    let port = lock_file.lines().nth(3).unwrap_or_default();
    let mut command = ends_with_owner(&client)?;
    command.env("PGHOST", directory).env("PGPORT", port).env("PGUSER", "postgres");
    // After `sudo --user`, the working directory may be closed to this user.
    command.current_dir("/");
    Ok(command)
}

fn major_version(programs: &Path) -> String {
    version_of(&programs.join("postgres")).split('.').next().unwrap_or_default().to_owned()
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
