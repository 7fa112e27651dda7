//! The archive of javac's own classes is used once it's built, and it changes no result.

use serde_json::Value;

use crate::harness::{GoJudge, Rig, Sandbox, languages_file, until};
use crate::sandboxes::judger;
use crate::skips::has_command;
use crate::typed::job;

const MAIN: &str = "public class Main { public static void main(String[] a) { System.out.println(3); } }";

/// The comment makes the judger compile the source again.
fn java(source: &str) -> Value {
    job("java", &format!("{source}\n// {}\n", uuid::Uuid::new_v4()), &[("", "3")])
}

fn message(result: &Value) -> &str {
    result["extra"]["user"]["compileMessage"].as_str().unwrap()
}

#[test]
fn javac_uses_it() {
    if !has_command("javac") {
        return;
    }
    // The virtual machine reads this variable after its command line, so the log stays on.
    let languages = languages_file("java.environment = ['_JAVA_OPTIONS=-Xlog:cds:stderr']");
    for sandbox in [Sandbox::Local, Sandbox::GoJudge] {
        let rig = Rig::new(sandbox, "java", &["--languages", languages.to_str().unwrap()]);
        let uses_archive = |result: &Value| message(result).contains("Opened archive judge-relay-javac.jsa");
        until(|| rig.expect(&java(MAIN), "Accepted"), uses_archive);
        rig.expect(&java("mistake"), "CompileError");
    }
}

#[test]
fn classes_are_packed_with_and_without_zip() {
    if !has_command("javac") {
        return;
    }
    let source = "package a.b; public class Main { static class Größe { int n = 3; } \
                  public static void main(String[] a) { System.out.println(new Größe().n); } }";
    let built_in = include_str!("../../src/languages/built_in.toml");
    let script = built_in.split("'''").find(|part| part.contains("command -v zip")).unwrap();
    for packer in ["zip", "no-such-program"] {
        let script = script.replace("command -v zip", &format!("command -v {packer}"));
        let languages = languages_file(&format!("java.compile = ['sh', '-c', '''{script}''']"));
        let rig = Rig::new(Sandbox::Local, "java", &["--languages", languages.to_str().unwrap()]);
        rig.expect(&java(source), "Accepted");
    }
}

#[test]
fn a_damaged_one_is_no_compile_error() {
    if !has_command("javac") {
        return;
    }
    let languages = languages_file(
        r#"java.compile = ['sh', '-c', '''
        if [ -n "$CLASS_ARCHIVE_FLAGS" ]; then
            head -c 100000 judge-relay-javac.jsa >cut.jsa
            exec javac -J-XX:+UseSerialGC -J-XX:SharedArchiveFile=cut.jsa {source}
        fi
        javac -J-XX:+UseSerialGC {source} && jar cf {program} Main.class''']"#,
    );
    let sandbox = GoJudge::start();
    let rig = judger(&[&sandbox], "java", &["--languages", languages.to_str().unwrap()]).ready();
    let compilations = || {
        let before = sandbox.server.runs_of("cut.jsa");
        rig.expect(&java(MAIN), "Accepted");
        sandbox.server.runs_of("cut.jsa") - before
    };
    until(compilations, |count| *count == 2);
    assert_eq!(sandbox.server.runs_of("ArchiveClassesAtExit"), 1);
}

#[test]
fn an_ordinary_compile_error_needs_no_self_test() {
    if !has_command("javac") {
        return;
    }
    let sandbox = GoJudge::start();
    let rig = judger(&[&sandbox], "java", &[]).ready();
    for (source, compilations) in [(MAIN.replace("(3);", "(3)"), 1), (format!("import no.such.Thing; {MAIN}"), 2)] {
        let before = sandbox.server.runs_of("judge-relay-classes");
        rig.expect(&java(&source), "CompileError");
        assert_eq!(sandbox.server.runs_of("judge-relay-classes") - before, compilations, "{source}");
    }
}

/// The operator's `test` may need a library, and javac blames the source if that has disappeared.
#[test]
fn a_customized_java_is_tested_after_every_compile_error() {
    if !has_command("javac") {
        return;
    }
    let languages = languages_file(&format!("java.test = '{}'", MAIN.replace('3', "\"ok\"")));
    let sandbox = GoJudge::start();
    let rig = judger(&[&sandbox], "java", &["--languages", languages.to_str().unwrap()]).ready();
    let before = sandbox.server.runs_of("judge-relay-classes");
    rig.expect(&java(&MAIN.replace("System.out", "StdOut")), "CompileError");
    assert_eq!(sandbox.server.runs_of("judge-relay-classes") - before, 2);
}
