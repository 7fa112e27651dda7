//! Programs of another standard than the default. Some are compile errors with an older compiler; see `other_folder`.

use serde_json::json;

use crate::further_files::program;
use crate::harness::{self, Rig, Sandbox, request, with};
use crate::typed::job;

/// The kind of a right program that needs this major version of the language's compiler.
fn kind_from(rig: &Rig, language: &str, needed: u32) -> &'static str {
    let known = rig.status().languages.into_iter().find(|known| known.name == language).unwrap();
    let mut words = known.versions[0].split([' ', '"', '.', '-']);
    let major: u32 = words.find_map(|word| word.parse().ok()).unwrap();
    if major >= needed { "Accepted" } else { "CompileError" }
}

#[test]
fn c23_is_tried_unless_a_standard_is_named() {
    let rig = Rig::new(Sandbox::Local, "c", &[]);
    let printing = |declarations| {
        job("c", &format!("#include <stdio.h>\n{declarations}\nint main() {{ printf(\"%d\", six); }}"), &[("", "6")])
    };
    let separated = printing("int six = 0'6;");
    rig.expect(&separated, kind_from(&rig, "c", 12));
    rig.expect(&with(separated, "/program/options", json!({"version": "gnu17"})), "CompileError");
    rig.expect(&printing("bool b = true; int *p = nullptr, six = 6;"), kind_from(&rig, "c", 13));
    rig.expect(&printing("typedef enum { false, true } bool; int six = 6;"), "Accepted");
}

#[test]
fn cpp14_is_tried_unless_a_standard_is_named() {
    let rig = Rig::new(Sandbox::Local, "cpp", &[]);
    let source = |rest| format!("#include <set>\nusing namespace std;\n{rest}");
    let cases = [("", "")];
    let global_size = source("int size[3]; int main() { return size[0]; }");
    rig.expect(&job("cpp", &global_size, &cases), "Accepted");
    rig.expect(&request(harness::program("cpp", &global_size), &cases), "Accepted");
    let named = with(job("cpp", &global_size, &cases), "/program/options", json!({"version": "gnu++20"}));
    rig.expect(&named, "CompileError");
    for rest in [
        "struct data {}; set<data *> all; int main() { return all.size(); }",
        "struct By { bool operator()(int a, int b) { return a > b; } }; int main() { set<int, By>().insert(1); }",
    ] {
        rig.expect(&job("cpp", &source(rest), &cases), "Accepted");
    }
}

#[test]
fn cpp23_is_tried_after_the_default() {
    let rig = Rig::new(Sandbox::Local, "cpp", &[]);
    let printing =
        |value| job("cpp", &format!("#include <cstdio>\nint main() {{ printf(\"%d\", {value}); }}"), &[("", "6")]);
    let newest = printing("[] { struct { int operator[](int a, int b) { return a * b; } } t; return t[2, 3]; }()");
    rig.expect(&newest, kind_from(&rig, "cpp", 12));
    rig.expect(&with(newest, "/program/options", json!({"version": "gnu++20"})), "CompileError");
    rig.expect(&printing("__cplusplus == 202002 ? 6 : 0"), "Accepted");
}

#[test]
fn rust_2024_is_tried_last() {
    let rig = Rig::new(Sandbox::Local, "rust", &[]);
    let printing = |body| job("rust", &format!("fn main() {{ {body} }}"), &[("", "6")]);
    let chained = printing(r#"if let Some(n) = Some(6) && n > 0 { print!("{n}") }"#);
    rig.expect(&chained, "Accepted");
    rig.expect(&with(chained, "/program/options", json!({"edition": "2021"})), "CompileError");
    rig.expect(&printing(r#"let gen = 6; print!("{gen}")"#), "Accepted");
}

#[test]
fn cpp_has_gets_unless_a_standard_is_named() {
    let rig = Rig::new(Sandbox::Local, "cpp", &[]);
    let source = "#include <cstdio>\nint main() { if (char line[9]; gets(line) && std::gets(line)) puts(line); }";
    let cases = [("a\nb c\n", "b c\n")];
    rig.expect(&job("cpp", source, &cases), "Accepted");
    rig.expect(&request(harness::program("cpp", source), &cases), "Accepted");
    rig.expect(&with(job("cpp", source, &cases), "/program/options", json!({"version": "c++20"})), "CompileError");

    let typo = "void gets(char *) {} int main() { char line[9]; gets(lien); }";
    let result = rig.expect(&job("cpp", typo, &[("", "")]), "CompileError").to_string();
    assert!(result.contains("lien") && !result.contains("judge-relay-gets"), "{result}");

    let own = "int gets(char *) { return 0; } int main() { char concept; return gets(&concept); }";
    rig.expect(&job("cpp", own, &[("", "")]), "Accepted");
    let result = rig.expect(&job("cpp", &format!("{source}\nint n = typo;"), &cases), "CompileError");
    let message = result["extra"].to_string();
    assert!(message.contains("src.cpp:3:9: error: 'typo'") && !message.contains("'gets'"), "{message}");
}

#[test]
#[ignore = "slow"]
fn java_25() {
    let rig = Rig::new(Sandbox::Local, "java", &[]);
    let kind = kind_from(&rig, "java", 25);
    let start = "void main() { IO.println(Calc.FACTOR * Integer.parseInt(IO.readln())); }";
    for path in ["src/Triple.java", "Triple (1).java"] {
        rig.expect(&program("java", &[(path, start), ("Calc.java", "class Calc { static int FACTOR = 3; }")]), kind);
    }
    let echo = harness::program("java", "void main() { IO.println(IO.readln()); }");
    rig.expect(&request(with(echo, "/limit/runtime/memory", 256 << 20), &[("Zoë\n", "Zoë\n")]), kind);
}
