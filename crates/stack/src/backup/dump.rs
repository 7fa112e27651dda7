//! Dumps and loads the running PostgreSQL of a data folder, with `pg_dumpall` and `psql`.

use std::io::{self, BufRead, BufReader, BufWriter, Read, Write};
use std::path::Path;
use std::process::Stdio;

use anyhow::{Context, ensure};

use crate::folder::POSTGRES;
use crate::stores::postgres_client;

/// A new server already has this role, and cannot drop it.
const DROP_SUPERUSER: &[u8] = b"DROP ROLE IF EXISTS postgres;\n";
const CREATE_SUPERUSER: &[u8] = b"CREATE ROLE postgres;\n";
const LAST_COMMENT: &[u8] = b"-- PostgreSQL database cluster dump complete\n";

pub(super) fn write(folder: &Path, dump: &mut impl Write) -> anyhow::Result<()> {
    let mut command = postgres_client(&folder.join(POSTGRES), "pg_dumpall")?;
    // Without --clean, the dump lacks the settings and grants of the database `postgres`.
    let mut process = command.args(["--clean", "--if-exists"]).stdout(Stdio::piped()).spawn()?;
    let copied = io::copy(&mut process.stdout.take().context("pg_dumpall has no output")?, dump);
    let status = process.wait()?;
    copied.context("cannot write the dump")?;
    ensure!(status.success(), "pg_dumpall failed; its messages are above");
    Ok(())
}

/// The server must be new.
pub(super) fn load(folder: &Path, dump: impl Read) -> anyhow::Result<()> {
    let mut command = postgres_client(&folder.join(POSTGRES), "psql")?;
    // The details of an error may quote a secret or a source.
    command.args(["--no-psqlrc", "--set=ON_ERROR_STOP=1", "--set=VERBOSITY=terse"]);
    command.args(["--file=-", r"--command=\connect postgres", "--command=analyze"]);
    command.env("PGOPTIONS", "-c client_min_messages=warning");
    let mut process = command.stdin(Stdio::piped()).stdout(Stdio::null()).spawn()?;
    let input = process.stdin.take().context("psql has no input")?;
    let copied = copy_statements(BufReader::new(dump), BufWriter::new(input));
    let status = process.wait()?;
    if let Err(error) = copied
        && error.kind() != io::ErrorKind::BrokenPipe
    {
        return Err(error).context("the dump is damaged; use another backup");
    }
    ensure!(status.success(), "psql cannot load the dump; its messages are above");
    Ok(())
}

/// The major version of the program that wrote the dump. An older server may not know all its statements.
pub(super) fn version(dump: impl Read) -> Option<u32> {
    let mut lines = BufReader::new(dump).lines().map_while(Result::ok);
    lines.find_map(|line| line.strip_prefix("-- Dumped by pg_dump version ")?.split('.').next()?.parse().ok())
}

/// Leaves out the superuser's creation. Fails if the dump was cut short, which psql would not notice.
fn copy_statements(mut dump: impl BufRead, mut psql: impl Write) -> io::Result<()> {
    let mut is_past_superuser = false;
    let mut is_complete = false;
    let mut line = Vec::new();
    while dump.read_until(b'\n', &mut line)? > 0 {
        if is_past_superuser || (line != DROP_SUPERUSER && line != CREATE_SUPERUSER) {
            psql.write_all(&line)?;
        }
        is_past_superuser |= line == CREATE_SUPERUSER;
        is_complete |= line == LAST_COMMENT;
        line.clear();
    }
    psql.flush()?;
    if is_complete { Ok(()) } else { Err(io::Error::other("it lacks the last line of pg_dumpall")) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_row_that_looks_like_a_statement_stays() {
        let kept = [DROP_SUPERUSER, CREATE_SUPERUSER, b"\xff\n", LAST_COMMENT].concat();
        let dump = [DROP_SUPERUSER, CREATE_SUPERUSER, &kept].concat();
        let mut copied = Vec::new();
        copy_statements(&dump[..], &mut copied).unwrap();
        assert_eq!(copied, kept);
    }

    #[test]
    fn a_dump_without_its_end_is_refused() {
        assert!(copy_statements(CREATE_SUPERUSER, io::sink()).is_err());
    }
}
