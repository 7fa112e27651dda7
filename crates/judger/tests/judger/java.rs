//! javac gets an archive of its classes, and Java's programs are packed with or without Python.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;

use serde_json::Value;

use crate::harness::{Rig, Sandbox, languages_file, until};
use crate::typed::job;

/// Stands before the real javac. With `-Xshare:on`, a virtual machine fails if it cannot use its archive.
const JAVAC: &str = r#"#!/bin/sh
case "$*" in
*SharedArchiveFile*) grep -qs 'jsa is damaged' Main.java && exit 1; echo archived; set -- -J-Xshare:on "$@" ;;
esac
PATH=${PATH#*:} exec javac "$@""#;

fn java(comment: &str) -> Value {
    let mark = uuid::Uuid::new_v4();
    let source = format!(
        "package a.b; // {comment} {mark}\n\
         public class Main {{ public static void main(String[] a) {{ System.out.println(Größe.THREE); }} }}\n\
         class Größe {{ static int THREE = 3; }}"
    );
    job("java", &source, &[("", "3")])
}

/// A judger whose Java finds these scripts first in its `PATH`.
fn with_tools(tools: &[(&str, &str)], test: impl Fn(&Rig)) {
    let folder = tempfile::Builder::new().permissions(Permissions::from_mode(0o755)).tempdir_in("/tmp").unwrap();
    for (name, script) in tools {
        fs::write(folder.path().join(name), script).unwrap();
        fs::set_permissions(folder.path().join(name), Permissions::from_mode(0o755)).unwrap();
    }
    let path = folder.path().display();
    let languages = languages_file(&format!(
        "java.paths = ['{path}']\n\
         java.contest.environment = ['LC_CTYPE=C.UTF-8', 'PATH={path}:/usr/local/bin:/usr/bin']"
    ));
    test(&Rig::new(Sandbox::Local, "java", &["--languages", languages.to_str().unwrap()]));
}

#[test]
#[ignore = "slow"]
fn javac_takes_its_archive() {
    with_tools(&[("javac", JAVAC)], |rig| {
        let message = |comment| rig.expect(&java(comment), "Accepted")["extra"]["user"]["compileMessage"].take();
        until(|| message(""), |message| message == "archived\n");
        assert_eq!(message("jsa is damaged"), "");
    });
}

#[test]
#[ignore = "slow"]
fn jar_packs_without_python() {
    with_tools(&[("python3", "#!/bin/sh\nexit 127")], |rig| drop(rig.expect(&java(""), "Accepted")));
}
