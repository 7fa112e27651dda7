//! The compiler warns of a beginner's mistakes, and that changes nothing else.

use serde_json::Value;

use crate::harness::{Rig, Sandbox, in_both_sandboxes, languages_file, program, request};
use crate::typed::job;

in_both_sandboxes!(mistakes_are_named, a_flood_hides_no_error);

const WRONG_FORMAT: &str = "printf(\"%d\", 1.5);\n";

/// A program that prints nothing, because it never calls the function with this body.
fn source(body: &str) -> String {
    format!("#include <stdio.h>\nint unused(char *text) {{\n{body}\n}}\nint main() {{}}")
}

fn with_body(language: &str, body: &str) -> Value {
    job(language, &source(body), &[("", "")])
}

#[track_caller]
fn message(rig: &Rig, job: &Value, kind: &str) -> String {
    rig.expect(job, kind)["extra"]["user"]["compileMessage"].as_str().unwrap_or_default().to_owned()
}

fn mistakes_are_named(sandbox: Sandbox) {
    let rig = Rig::new(sandbox, "c,cpp", &[]);
    for (body, warning) in [
        ("int sum; while (*text) sum += *text++; return sum;", "uninitialized"),
        ("if (*text) return 1;", "-Wreturn-type"),
        (WRONG_FORMAT, "-Wformat"),
        ("static int table[3]; table[*text] = 1; return table[3];", "-Warray-bounds"),
    ] {
        for language in ["c", "cpp"] {
            let text = message(&rig, &with_body(language, body), "Accepted");
            assert!(text.contains(warning), "{language}: {body}: {text}");
        }
    }
    let long_form = request(program("c", &source("")), &[("", "")]);
    assert_eq!(message(&rig, &long_form, "Accepted"), "");
}

fn a_flood_hides_no_error(sandbox: Sandbox) {
    let rig = Rig::new(sandbox, "c", &[]);
    // These warnings exceed what a sandbox keeps of a log.
    rig.expect(&with_body("c", &WRONG_FORMAT.repeat(800)), "Accepted");
    for (line, error) in [(WRONG_FORMAT, "nougat;"), ("*text = 999;\n", "nougat;"), ("*text = 999;\n", "nougat();")] {
        let text = message(&rig, &with_body("c", &(line.repeat(50) + error)), "CompileError");
        assert!(text.contains("nougat"), "{text}");
    }
}

#[test]
fn none_becomes_an_error() {
    let body = "if (*text) return 1;";
    for change in ["c.options.lm.on = '-Werror'", "c.compile = ['sh', '-c', '[ $# = 0 ] && gcc -o {program} {source}']"]
    {
        let languages = languages_file(change);
        let rig = Rig::new(Sandbox::Local, "c", &["--languages", languages.to_str().unwrap()]);
        assert_eq!(message(&rig, &with_body("c", body), "Accepted"), "");
    }
}
