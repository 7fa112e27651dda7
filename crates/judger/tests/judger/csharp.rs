//! C#, which needs .NET.

use std::fs::{self, Permissions};
use std::os::unix::fs::{PermissionsExt, symlink};

use judge_relay_judger::Isolation;
use tempfile::TempDir;

use crate::harness::{Rig, Sandbox, kinds_of, languages_file, until};
use crate::skips::{has_command, isolated_judger};
use crate::typed::job;

const MODERN: &str = "Console.Write(3);";

fn start(changes: &str) -> Rig {
    let file = languages_file(&format!("[csharp]\n{changes}"));
    Rig::new(Sandbox::Local, "csharp", &["--languages", file.to_str().unwrap()])
}

/// A folder, and the changes that put it first on the `PATH` of C#.
fn folder_on_path() -> (TempDir, String) {
    let folder = tempfile::Builder::new().permissions(Permissions::from_mode(0o755)).tempdir_in("/tmp").unwrap();
    let path = folder.path().display();
    let changes = format!("paths = ['{path}']\nenvironment = ['PATH={path}:/usr/local/bin:/usr/bin:/bin']");
    (folder, changes)
}

#[test]
#[ignore = "slow"]
fn a_job_waits_for_a_dotnet_that_has_worked() {
    if !has_command("dotnet") {
        return;
    }
    let (folder, changes) = folder_on_path();
    let rig = start(&changes);
    let broken = folder.path().join("dotnet");
    let until_failure_names = |text: &str| {
        let failures = || rig.status().sandboxes.remove(0).failed_languages;
        until(failures, |failures| failures.iter().any(|failure| failure.reason.contains(text)));
    };
    symlink("/bin/false", &broken).unwrap();
    let waiting = rig.submit(&job("csharp", MODERN, &[("", "3")]));
    until_failure_names("exited with code 1");

    // Another reason shows that the self-test has run again.
    let other = folder.path().join("other");
    symlink("/bin/ls", &other).unwrap();
    fs::rename(other, &broken).unwrap();
    until_failure_names("exited with code 2");

    fs::remove_file(broken).unwrap();
    assert_eq!(kinds_of(&rig.result(waiting)), "Accepted");
}

#[test]
#[ignore = "slow"]
fn cases_share_a_sandbox() {
    // The first program of a sandbox has the process id 2.
    let source = "class A { static void Main() { \
                  System.Console.Write(System.Diagnostics.Process.GetCurrentProcess().Id == 2); } }";
    if !has_command("dotnet") {
        return;
    }
    let Some(rig) = isolated_judger(Isolation::Bubblewrap, "csharp", &["--slots", "1"]) else { return };
    rig.expect(&job("csharp", source, &[("", "True"), ("", "False")]), "Accepted Accepted");
}
