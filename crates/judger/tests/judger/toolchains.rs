//! A language's further paths and extensions, and the check of its set-up.

use std::fs::{self, Permissions};
use std::os::unix::fs::{PermissionsExt, symlink};
use std::process::Command;

use judge_relay_judger::Isolation;
use judge_relay_judger::stand_in::Impairment;
use serde_json::{Value, json};
use tempfile::NamedTempFile;

use crate::harness::{GoJudge, Rig, Sandbox, TOKEN, kinds_of, languages_file, until, with};
use crate::sandboxes::{judger, until_working};
use crate::skips::isolated_judger;
use crate::typed::{CPU, job};

const RECIPE: &str = include_str!("../../../../docs/examples/numpy.toml");
/// `TMPDIR` may be below /dev, where every path of a language is refused.
const PARENT: &str = "/tmp";

fn python(source: &str) -> Value {
    job("python", source, &[("", "3")])
}

#[test]
fn a_virtual_environment_is_readable() {
    let folder = tempfile::Builder::new().permissions(Permissions::from_mode(0o755)).tempdir_in(PARENT).unwrap();
    let install = "umask 022; /usr/bin/python3 -m venv --without-pip real; ln -s real linked
        cd real/lib/*/site-packages; echo 'THREE = 3' >numpy.py; chmod 666 numpy.py";
    assert!(Command::new("sh").args(["-ec", install]).current_dir(&folder).status().unwrap().success());
    let changes = RECIPE.replace("/opt/numpy", folder.path().join("linked").to_str().unwrap());
    let file = folder.path().join("languages.toml");
    fs::write(&file, changes).unwrap();
    for &isolation in Isolation::ANY {
        let Some(rig) = isolated_judger(isolation, "python", &["--languages", file.to_str().unwrap()]) else {
            continue;
        };
        rig.expect(&python("import numpy; print(numpy.THREE)"), "Accepted");
        if isolation != Isolation::None {
            rig.expect(&python("import numpy; open(numpy.__file__, 'a')"), "RuntimeError");
            rig.expect(&python(&format!("try: open('{}')\nexcept OSError: print(3)", file.display())), "Accepted");
        }
    }
}

#[test]
fn bad_paths_and_extensions_are_refused() {
    let folder = tempfile::tempdir_in(PARENT).unwrap();
    let work = folder.path().join("work");
    fs::create_dir(&work).unwrap();
    symlink(&work, folder.path().join("link")).unwrap();
    let file = folder.path().join("languages.toml");
    let flags = [
        "--sandbox",
        "local",
        "--only-languages",
        "plaintext,python",
        "--languages",
        file.to_str().unwrap(),
        "--work-dir",
        work.to_str().unwrap(),
    ];
    for (line, rule) in [
        ("paths = ['HERE']", "would show programs the data"),
        ("paths = ['HERE/link']", "would show programs the data"),
        ("paths = ['HERE/missing']", "cannot be read"),
        ("paths = ['venv']", "must begin with /"),
        ("contest.paths = ['HERE']", "move them out of contest"),
        ("extensions = ['tar.gz']", "extensions must"),
        ("extensions = ['x']\n[c]\nextensions = ['.X']", "the extension x in common"),
    ] {
        let changes = format!("[python]\n{}", line.replace("HERE", folder.path().to_str().unwrap()));
        fs::write(&file, changes).unwrap();
        let error = Rig::start(&flags, TOKEN).err().unwrap();
        assert!(error.contains(rule) && error.contains("python"), "{line}: {error}");
    }
}

#[test]
fn the_status_shows_advice_on_the_setup() {
    let languages = languages_file("plaintext.setup_check = ['echo', 'prepare it']\nshell.setup_check = ['true']");
    let rig = Rig::new(Sandbox::Local, "plaintext,shell", &["--languages", languages.to_str().unwrap()]);
    let warnings = rig.status().sandboxes.remove(0).warnings;
    assert!(warnings.contains(&"prepare it".to_owned()) && !warnings.contains(&String::new()), "{warnings:?}");
}

#[test]
fn unequal_versions_give_a_warning() {
    let languages = languages_file("plaintext.version = ['date', '+%s.%N']");
    let sandboxes = [GoJudge::start(), GoJudge::start()];
    let rig = judger(&sandboxes.each_ref(), "plaintext,python", &["--languages", languages.to_str().unwrap()]);
    until_working(&rig, 2);
    let both = until(|| rig.status().sandboxes, |all| all.iter().all(|one| one.languages.len() == 2));
    let warnings: Vec<_> = both.iter().flat_map(|one| &one.warnings).collect();
    assert_eq!(warnings.len(), 1, "{warnings:?}");
    assert!(warnings[0].starts_with("plaintext is") && warnings[0].contains(&both[0].name), "{warnings:?}");
}

/// A judger with a go-judge and, after it, a local sandbox.
struct UnequalCompilers {
    rig: Rig,
    go_judge: GoJudge,
    /// Only the local sandbox shows this file.
    header: NamedTempFile,
}

impl UnequalCompilers {
    /// `None` without bubblewrap, which hides the header from the go-judge.
    fn start() -> Option<UnequalCompilers> {
        let header = tempfile::Builder::new().permissions(Permissions::from_mode(0o644)).tempfile_in(PARENT).unwrap();
        let languages = languages_file(&format!("c.paths = ['{}']", header.path().display()));
        let go_judge = GoJudge::start();
        let flags = ["--sandbox", &go_judge.url(), "--slots", "1", "--languages", languages.to_str().unwrap()];
        let rig = isolated_judger(Isolation::Bubblewrap, "c", &flags)?;
        until_working(&rig, 2);
        Some(UnequalCompilers { rig, go_judge, header })
    }

    /// A job that compiles only in the go-judge.
    fn job(&self, source: &str) -> Value {
        let header = self.header.path().display();
        job("c", &format!("#if __has_include(\"{header}\")\n#error\n#endif\n{source}"), &[("", "")])
    }
}

#[test]
fn a_job_returns_to_the_compiler_that_took_it() {
    let Some(setup) = UnequalCompilers::start() else { return };
    setup.go_judge.server.impair(Some(Impairment::KillOnce));
    let result = setup.rig.expect(&setup.job("int main() {}"), "Accepted");
    assert_eq!(result["sandbox"], setup.go_judge.address.to_string());
}

#[test]
fn a_job_that_loses_its_compiler_is_a_system_error() {
    let Some(setup) = UnequalCompilers::start() else { return };
    let endless = with(setup.job("#include <unistd.h>\nint main() { pause(); }"), CPU, 60_000);
    let job = setup.rig.submit(&endless);
    until(|| setup.rig.updates(job), |states| states.contains(&json!("judging")));
    drop(setup.go_judge);

    let result = setup.rig.result(job);
    assert_eq!(kinds_of(&result), "SystemError", "{result}");
    assert!(result.to_string().contains("give all sandboxes the same compilers"), "{result}");
}

#[test]
fn programs_of_32_bits_get_no_filter() {
    let languages = languages_file("shell.compile = ['gcc', '-m32', '{source}', '-o', '{program}']");
    let flags = ["--languages", languages.to_str().unwrap()];
    let Some(rig) = isolated_judger(Isolation::Bubblewrap, "plaintext,shell", &flags) else { return };
    let status = rig.status().sandboxes.remove(0);
    assert!(!status.protections.contains(&"system_call_filter".to_owned()), "{status:?}");
    assert!(status.warnings.iter().any(|warning| warning.contains("64-bit toolchains")), "{status:?}");
}
