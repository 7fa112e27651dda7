//! A problem's jars in Java.

use std::fs;
use std::process::Command;

use serde_json::{Value, json};

use crate::harness::{Rig, Sandbox, with};
use crate::skips::has_command;
use crate::typed::job;

const RIGHT: &str = "package course; public class Solution { public static int two() { return 2; } }";
const DRIVER: &str = r#"import org.junit.Report;
    public class Main {
        public static void main(String[] a) {
            // The problem's data files are resources.
            java.util.Objects.requireNonNull(Main.class.getResource("/rows.csv"));
            Report.print(Report.FACTOR * course.Marzipan.two());
        }
    }"#;
const TESTS: &str = "package course; public class Marzipan { public static int two() { return Solution.two(); } }";

#[test]
fn local() {
    check(Sandbox::Local);
}

#[test]
fn go_judge() {
    check(Sandbox::GoJudge);
}

fn check(sandbox: Sandbox) {
    if !has_command("javac") {
        return;
    }
    let rig = Rig::new(sandbox, "java", &["--download-allow", "127.0.0.1"]);
    let served = |path: &str, jar: Vec<u8>| json!({"remote": {"url": rig.web.file(path, jar)}});
    let triple = served("/triple", library(3));
    rig.expect(&exercise(RIGHT, Some(&triple)), "Accepted");
    // The compiler has copied the jar's constant into the program, so that must not come from the cache.
    rig.expect(&exercise(RIGHT, Some(&served("/double", library(2)))), "WrongAnswer");

    let own = rig.expect(&exercise(&RIGHT.replace("2;", "nougat;"), Some(&triple)), "CompileError").to_string();
    assert!(own.contains("nougat") && !own.contains("was ignored"), "{own}");
    for jar in [None, Some(&json!({"text": "no zip"}))] {
        let result = rig.expect(&exercise(RIGHT, jar), "SystemRuntimeError").to_string();
        assert!(result.contains("lacks a jar") && !result.contains("Marzipan"), "{result}");
        assert_eq!(rig.finish(rig.last_job())["checker_failure"]["program"], "driver");
    }
}

fn library(factor: u32) -> Vec<u8> {
    let folder = tempfile::tempdir().unwrap();
    let source = format!(
        "package org.junit; public class Report {{
            public static final int FACTOR = {factor};
            public static void print(int number) {{ System.out.println(number); }}
        }}"
    );
    fs::write(folder.path().join("Report.java"), source).unwrap();
    let script = "javac -d . Report.java && jar cf library.jar org";
    assert!(Command::new("sh").args(["-c", script]).current_dir(&folder).status().unwrap().success());
    fs::read(folder.path().join("library.jar")).unwrap()
}

fn exercise(source: &str, jar: Option<&Value>) -> Value {
    let mut files = json!({"Main.java": {"text": DRIVER}, "Marzipan.java": {"text": TESTS}, "rows.csv": {"text": ""}});
    if let Some(jar) = jar {
        files["lib/it's $unit (1).jar"] = jar.clone();
    }
    let included = json!({
        "files": files,
        "compiled": ["Main.java", "Marzipan.java"],
        "submission": "Solution.java",
        "includes_submission": false,
        "driver": "Main",
    });
    with(job("java", source, &[("", "6")]), "/program/included", included)
}
