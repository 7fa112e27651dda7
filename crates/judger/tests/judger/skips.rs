//! What a test needs and a machine may lack. Each function reports a skip if its answer is no.

use std::fs::File;
use std::io::Write;
use std::path::Path;

use judge_relay_judger::Isolation;

use crate::harness::{Rig, TOKEN};

/// A ready judger whose local sandbox has this isolation.
pub fn isolated_judger(isolation: Isolation, languages: &str, flags: &[&str]) -> Option<Rig> {
    let name = isolation.to_string();
    let own = ["--sandbox", "local", "--isolation", &name, "--only-languages", languages];
    match Rig::start(&[&own, flags].concat(), TOKEN) {
        Ok(rig) => Some(rig.ready()),
        Err(error) => {
            assert!(error.contains("programs cannot be isolated on this machine"), "{error}");
            report(&format!("the isolation {isolation}"));
            None
        }
    }
}

/// Looks where the sandbox does.
pub fn has_command(command: &str) -> bool {
    let exists = ["/usr/bin", "/usr/local/bin"].iter().any(|folder| Path::new(folder).join(command).exists());
    if !exists {
        report(&format!("the command {command}"));
    }
    exists
}

pub fn has_two_cores() -> bool {
    let has_two = rustix::thread::sched_getaffinity(None).unwrap().count() >= 2;
    if !has_two {
        report("two cores");
    }
    has_two
}

/// Test runners hide what a passing test prints, so `scripts/test` collects the skips in a file.
fn report(missing: &str) {
    let line = format!("{} skipped what needs {missing}\n", std::thread::current().name().unwrap_or("a test"));
    let written = match std::env::var_os("TEST_SKIPS_FILE") {
        Some(path) => File::options().create(true).append(true).open(path).unwrap().write_all(line.as_bytes()),
        None => std::io::stderr().write_all(line.as_bytes()),
    };
    written.unwrap();
}
