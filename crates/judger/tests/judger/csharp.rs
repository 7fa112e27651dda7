//! The choice between .NET and Mono.

use std::fs::{self, Permissions};
use std::os::unix::fs::{PermissionsExt, symlink};

use judge_relay_judger::Isolation;
use tempfile::TempDir;

use crate::contract::check_local;
use crate::harness::{Rig, Sandbox, kinds_of, languages_file, until};
use crate::skips::{has_command, isolated_judger};
use crate::typed::job;

const MODERN: &str = "Console.Write(3);";
const CLASSIC: &str = "class A { static void Main() { System.Console.Write(3); } }";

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

fn warns_of_mono(rig: &Rig) -> bool {
    rig.status().sandboxes[0].warnings.concat().contains("uses Mono")
}

#[test]
#[ignore = "slow"]
fn mono_can_be_chosen() {
    if !has_command("mcs") {
        return;
    }
    let rig = start("preferred_toolchain = false");
    assert!(warns_of_mono(&rig));
    check_local(&rig, "csharp");
    assert!(warns_of_mono(&start("run = ['mono', '{program}']")));
}

#[test]
#[ignore = "slow"]
fn mono_replaces_a_dotnet_that_never_worked() {
    if !has_command("mcs") {
        return;
    }
    let (folder, changes) = folder_on_path();
    symlink("/bin/false", folder.path().join("dotnet")).unwrap();
    let rig = start(&changes);
    assert!(warns_of_mono(&rig));
    for (source, answer, kind) in
        [(CLASSIC, "3", "Accepted"), (CLASSIC, "4", "WrongAnswer"), (MODERN, "3", "CompileError")]
    {
        let result = rig.expect(&job("csharp", source, &[("", answer)]), kind);
        assert_eq!(result["extra"].to_string().contains("tuple assignment"), kind != "Accepted", "{result}");
    }
}

#[test]
#[ignore = "slow"]
fn a_job_waits_for_a_dotnet_that_has_worked() {
    if !has_command("dotnet") || !has_command("mcs") {
        return;
    }
    let (folder, changes) = folder_on_path();
    let rig = start(&changes);
    assert!(!warns_of_mono(&rig));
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
    for (command, is_preferred) in [("dotnet", true), ("mcs", false)] {
        if !has_command(command) {
            continue;
        }
        let file = languages_file(&format!("csharp.preferred_toolchain = {is_preferred}"));
        let flags = ["--slots", "1", "--languages", file.to_str().unwrap()];
        let Some(rig) = isolated_judger(Isolation::Bubblewrap, "csharp", &flags) else { return };
        assert_eq!(warns_of_mono(&rig), !is_preferred);
        rig.expect(&job("csharp", source, &[("", "True"), ("", "False")]), "Accepted Accepted");
    }
}
