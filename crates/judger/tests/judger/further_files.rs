//! Submissions of several files.

use judge_relay_judging::job::hints::{HintCode, ReportedHint};
use judge_relay_judging::problem::further_files::FOLDERS_MAX;
use judge_relay_judging::problem::included::FILES_MAX;
use serde_json::{Value, json};

use crate::cases::run_cases;
use crate::harness::{Rig, Sandbox, languages_file, with};
use crate::typed::job;

type Files<'a> = &'a [(&'a str, &'a str)];

const ODD_FOLDER: &str = "Ann's \"größe\" $HOME {program} (#2); *";
const UTIL_PY: (&str, &str) = ("util.py", "def triple(n):\n    return 3 * n");
const MAIN_C: &str = "#include <stdio.h>\nint triple(int);\nint main(void) { printf(\"%d\", triple(2)); }";
const TRIPLE_C: &str = "int triple(int n) { return 3 * n; }";

#[test]
fn local() {
    check(Sandbox::Local);
}

#[test]
fn go_judge() {
    check(Sandbox::GoJudge);
}

fn check(sandbox: Sandbox) {
    run_cases(
        &Rig::new(sandbox, "c,cpp,javascript,python", &[]),
        &[
            &scripts,
            &names_of_pythons_library,
            &relative_imports,
            &compiled,
            &names_stay_text,
            &data_stays_in_place,
            &modules_of_javascript,
            &other_systems_are_explained,
            &the_problems_file_counts,
            &a_mistake_is_the_submitters,
            &the_most_files,
        ],
    );
}

/// A job that must triple 2. The first file is the source.
pub fn program(language: &str, files: Files<'_>) -> Value {
    let further = json!({"source_path": files[0].0, "texts": Value::from_iter(files[1..].iter().copied())});
    with(job(language, files[0].1, &[("2", "6")]), "/program/further_files", further)
}

/// The first file is the driver.
fn beside(job: Value, submission: &str, files: Files<'_>) -> Value {
    let driver = files[0].0;
    let included = json!({
        "files": Value::from_iter(files.iter().map(|(path, text)| (*path, json!({"text": text})))),
        "compiled": Vec::from_iter((driver.ends_with(".c") || driver.ends_with(".java")).then_some(driver)),
        "submission": submission,
        "includes_submission": false,
        "driver": driver.trim_end_matches(".java"),
    });
    with(job, "/program/included", included)
}

#[track_caller]
fn expect_compiler(rig: &Rig, job: &Value, kind: &str, part: &str) {
    let result = rig.expect(job, kind);
    assert!(result["extra"]["user"]["compileMessage"].as_str().unwrap_or_default().contains(part), "{result}");
}

#[track_caller]
fn expect_for_teacher(rig: &Rig, job: &Value, kind: &str, part: &str) {
    let result = rig.expect(job, kind);
    let hints = ReportedHint::all_in(&rig.finish(rig.last_job()));
    let doubt = hints.iter().find(|hint| hint.code.is_doubt() && hint.text.contains(part)).expect("it has the doubt");
    assert_ne!(doubt.code, HintCode::StoredDoubt);
    assert!(result["extra"]["user"]["compileMessage"].as_str().unwrap().contains(&doubt.line()), "{result}");
}

fn names_stay_text(rig: &Rig) {
    let source = format!("{ODD_FOLDER}/my list.c");
    let header = format!("{ODD_FOLDER}/my list.h");
    let main = format!("#include \"my list.h\"\n{MAIN_C}");
    rig.expect(&program("c", &[("Übung 1.c", &main), (&source, TRIPLE_C), (&header, "")]), "Accepted");

    let start = format!("{ODD_FOLDER}/-lab 1.py");
    let util = format!("{ODD_FOLDER}/util.py");
    let reading = "import util\nprint(util.triple(int(open('../zwei ü.txt').read())))";
    rig.expect(&program("python", &[(&start, reading), (&util, UTIL_PY.1), ("zwei ü.txt", "2")]), "Accepted");
    let broken = program("python", &[(&start, reading), (&util, "def (")]);
    expect_compiler(rig, &broken, "RuntimeError", "util.py\", line 1");
    let function = program("python", &[(&start, "from .util import triple"), (&util, UTIL_PY.1)]);
    let driver = ("main.py", "import solution\nprint(solution.triple(2))");
    rig.expect(&beside(function, "solution.py", &[driver]), "Accepted");
}

fn data_stays_in_place(rig: &Rig) {
    let data = ("data/six.txt", "6");
    let main = "#include <stdio.h>\nint main(void) { putchar(getc(fopen(\"../data/six.txt\", \"r\"))); }";
    rig.expect(&program("c", &[("src/main.c", main), data]), "Accepted");
    rig.expect(&program("c", &[("main.c", main), data]), "Accepted");
    let main = "console.log(require('fs').readFileSync('../data/six.txt', 'utf8'))";
    rig.expect(&program("javascript", &[("src/main.js", main), data]), "Accepted");
    let main = "import top, app.util\nprint(open('../../data/six.txt').read())";
    let project = [("src/app/main.py", main), ("src/app/util.py", ""), ("top.py", ""), data];
    rig.expect(&program("python", &project), "Accepted");
    let main = "#include <stdio.h>\nint main(void) { if (fopen(\"src/new.txt\", \"w\")) puts(\"6\"); }";
    rig.expect(&program("c", &[("src/main.c", main), data]), "Accepted");
    let main = "#include <stdio.h>\n#include <sys/stat.h>\nint main(void) { if (!mkdir(\"src/\", 0700)) puts(\"6\"); }";
    rig.expect(&program("c", &[("src/main.c", main), data]), "Accepted");
    let stale = program("python", &[("src/a.py", "print(open('saved.txt').read())"), ("src/saved.txt", "5")]);
    expect_for_teacher(rig, &stale, "WrongAnswer", "where it finds src/saved.txt");
}

fn modules_of_javascript(rig: &Rig) {
    let module = "export default 6";
    for (start, other, text) in [("a.js", "b.js", module), ("a.mjs", "b.js", "module.exports = 6")] {
        let main = format!("import six from './{other}'\nconsole.log(six)");
        rig.expect(&program("javascript", &[(start, &main), (other, text)]), "Accepted");
    }
    // A newer Node would run this without the file that an older one needs.
    let main = "import fs from 'fs'\nconsole.log(JSON.parse(fs.readFileSync('package.json')).type)";
    rig.expect(&job("javascript", main, &[("", "module")]), "Accepted");
}

/// Each file has the name of a module of the library, and ends the program if the driver loads it instead of that.
#[test]
fn only_loaded_modules_must_go() {
    // Without -S, packages of the host, such as Debian 12's matplotlib, load further modules before the driver starts.
    let languages = languages_file("python.run = ['python3', '-S', '{source}']");
    let rig = Rig::new(Sandbox::Local, "python", &["--languages", languages.to_str().unwrap()]);
    let names = "array ast bisect calendar code copy dis enum heapq keyword locale numbers operator random select \
                 signal stat statistics string struct token types";
    let paths: Vec<String> = names.split(' ').map(|name| format!("{name}.py")).collect();
    let solution = format!("from queue import SIX\ndef later(): import {}", names.replace(' ', ","));
    let mut files = vec![("solution.py", solution.as_str()), ("queue.py", "SIX = 6")];
    files.extend(paths.iter().map(|path| (path.as_str(), "raise SystemExit")));
    for module in ["fractions", "json", "random", "unittest"] {
        let driver = format!("import {module}, solution\nprint(solution.SIX)");
        rig.expect(&beside(program("python", &files), "solution.py", &[("main.py", &driver)]), "Accepted");
    }
    let in_subfolder = [("src/main.py", "from util import triple\nprint(triple(2))"), UTIL_PY];
    rig.expect(&program("python", &in_subfolder), "Accepted");
}

#[test]
fn no_file_replaces_a_module_while_python_starts() {
    // With this option, Python loads `warnings` at its start on every host.
    let languages = languages_file("python.run = ['python3', '-W', 'ignore', '{source}']");
    let rig = Rig::new(Sandbox::Local, "python", &["--languages", languages.to_str().unwrap()]);
    for path in ["main.py", "src/main.py"] {
        let files = [(path, "from util import triple\nprint(triple(2))"), UTIL_PY, ("warnings.py", "print(0)")];
        rig.expect(&program("python", &files), "Accepted");
    }
}

fn other_systems_are_explained(rig: &Rig) {
    let job = program("c", &[("main.c", "#include \"Util.h\""), ("util.h", "")]);
    expect_for_teacher(rig, &job, "CompileError", "main.c names \"Util.h\" instead of util.h");
    let job = program("python", &[("a.py", r"open(r'data\six.txt')"), ("data/six.txt", "6")]);
    expect_for_teacher(rig, &job, "RuntimeError", "only / separates folders");
}

fn scripts(rig: &Rig) {
    let package = [
        (
            "app/main.py",
            "from .util import triple\nfrom app import ONE\nprint(triple(int(open('two.txt').read())) * ONE)",
        ),
        ("app/__init__.py", "ONE = 1"),
        ("app/util.py", UTIL_PY.1),
        ("two.txt", "2"),
    ];
    rig.expect(&program("python", &package), "Accepted");
    let moved = program("python", &[("src/mine.py", "from util import triple"), ("src/util.py", UTIL_PY.1)]);
    rig.expect(&beside(moved, "solution.py", &[("main.py", "import solution\nprint(solution.triple(2))")]), "Accepted");

    let library = ("lib/index.js", "exports.triple = (n) => 3 * n");
    rig.expect(&program("javascript", &[("a.js", "console.log(require('./lib').triple(2))"), library]), "Accepted");
    let function = program("javascript", &[("a.js", "module.exports = require('./lib')"), library]);
    rig.expect(
        &beside(function, "solution.js", &[("main.js", "console.log(require('./solution').triple(2))")]),
        "Accepted",
    );
}

/// A host's `.pth` files, such as matplotlib's, load these modules while Python starts.
fn names_of_pythons_library(rig: &Rig) {
    let start = "from util import triple\nprint(triple(int(input())))";
    for name in ["operator.py", "types.py"] {
        rig.expect(&program("python", &[(name, start), UTIL_PY]), "Accepted");
        let unused = (name, "raise SystemExit(1)");
        for path in ["main.py", "src/main.py"] {
            rig.expect(&program("python", &[(path, start), UTIL_PY, unused]), "Accepted");
        }
    }
    let own_queue = [("src/main.py", "from queue import triple\nprint(triple(2))"), ("queue.py", UTIL_PY.1)];
    rig.expect(&program("python", &own_queue), "Accepted");
    let function = program("python", &[("solution.py", UTIL_PY.1)]);
    let driver = ("tests/main.py", "import solution\nprint(solution.triple(2))");
    rig.expect(&beside(function, "solution.py", &[driver]), "Accepted");
}

fn relative_imports(rig: &Rig) {
    let package = program("python", &[("pkg/mine.py", "from .util import triple"), ("pkg/util.py", UTIL_PY.1)]);
    let driver = ("main.py", "from solution import triple\nprint(triple(2))");
    rig.expect(&beside(package, "solution.py", &[driver]), "Accepted");

    let start = ("src/solution.js", "module.exports = require('../util')");
    let project = program("javascript", &[start, ("util.js", "exports.triple = (n) => 3 * n"), ("src/util.js", "")]);
    let driver = ("main.js", "console.log(require('./solution').triple(2))");
    rig.expect(&beside(project, "solution.js", &[driver]), "Accepted");
}

fn compiled(rig: &Rig) {
    let main = "#include <cstdio>\n#include \"box.h\"\nint main() { std::printf(\"%d\", same(Box().six())); }";
    let project = [
        ("src/main.cpp", main),
        ("include/box.h", "\u{feff}struct Box { int six(); };\n#include \"same.cpp\""),
        ("include/same.cpp", "#if __INCLUDE_LEVEL__ == 0\n#error\n#endif\ninline int same(int n) { return n; }"),
        ("src/box.cpp", "#include \"box.h\"\nint Box::six() { return 6; }"),
    ];
    rig.expect(&program("cpp", &project), "Accepted");

    for inactive in ["/*\n#include \"util.c\"\n*/", "#ifdef ALONE\n#include \"util.c\"\n#endif"] {
        rig.expect(&program("c", &[("main.c", &format!("{inactive}\n{MAIN_C}")), ("util.c", TRIPLE_C)]), "Accepted");
    }
    let main = format!("/*\n#include \"old.c\"\n*/\n{MAIN_C}");
    rig.expect(&program("c", &[("main.c", &main), ("util.c", TRIPLE_C), ("old.c", TRIPLE_C)]), "Accepted");
    // This also needs its function main renamed.
    let given_up = program("c", &[("mine.c", &main), ("util.c", TRIPLE_C), ("old.c", "mistake")]);
    rig.expect(&beside(given_up, "solution.c", &[("main.c", MAIN_C)]), "Accepted");

    // Only the further file differs, so a kept program would be accepted again.
    rig.expect(&program("c", &[("main.c", MAIN_C), ("util.c", TRIPLE_C)]), "Accepted");
    rig.expect(&program("c", &[("main.c", MAIN_C), ("util.c", &TRIPLE_C.replace('3', "4"))]), "WrongAnswer");

    let with_main = program("c", &[("mine.c", TRIPLE_C), ("try.c", "int main(void) { return 1; }")]);
    expect_compiler(rig, &beside(with_main, "solution.c", &[("main.c", MAIN_C)]), "Accepted", "renamed to unused_main");
}

fn the_problems_file_counts(rig: &Rig) {
    let problem =
        [("main.py", "import json, grader, solution\nprint(json.dumps(grader.TWO))"), ("grader.py", "TWO = 2")];
    for path in ["main.py", "grader.py", "grader/__init__.py", "json.py"] {
        let job = program("python", &[("solution.py", ""), (path, "print(6)\nraise SystemExit")]);
        expect_compiler(
            rig,
            &beside(job, "solution.py", &problem),
            "WrongAnswer",
            &format!("your {path} was left out"),
        );
    }
    let problem = [("main.js", "console.log(require('./grader'))"), ("grader.js", "module.exports = 2")];
    let job = program("javascript", &[("solution.js", ""), ("grader", "module.exports = 6")]);
    expect_compiler(rig, &beside(job, "solution.js", &problem), "WrongAnswer", "your grader was left out");

    let job = program("c", &[("solution.c", TRIPLE_C), ("main.c", "#error")]);
    expect_compiler(rig, &beside(job, "solution.c", &[("main.c", MAIN_C)]), "Accepted", "your main.c was left out");

    // The driver compiles only with the working folder first, where the submission has a header of the system's name.
    let driver =
        "#include <stdio.h>\n#include <assert.h>\n#include <memory.h>\nint main(void) { printf(\"%d\", SIX); }";
    let problem = [("main.c", driver), ("memory.h", "#define SIX 6")];
    for (header, kind) in [("own.h", "Accepted"), ("assert.h", "CompileError")] {
        rig.expect(&beside(program("c", &[("solution.c", TRIPLE_C), (header, "")]), "solution.c", &problem), kind);
    }

    let job = program("python", &[("a.py", "print(3 * int(open('in.txt').read()))"), ("in.txt", "5")]);
    expect_compiler(rig, &with(job, "/named_files/input", "in.txt"), "Accepted", "your in.txt was left out");

    rig.expect_refusal(&program("python", &[("a.py", ""), ("sitecustomize.py", "")]), "tools load unasked");
    rig.expect_refusal(&program("c", &[("a.c", ""), ("../b.c", "")]), "relative path");
}

fn a_mistake_is_the_submitters(rig: &Rig) {
    expect_compiler(
        rig,
        &program("c", &[("main.c", MAIN_C), ("lib/util.c", "\nmistake")]),
        "CompileError",
        "lib/util.c:2:",
    );
    let warned = program("c", &[("solution.c", TRIPLE_C), ("util.c", "#warning nougat")]);
    expect_compiler(rig, &beside(warned, "solution.c", &[("main.c", MAIN_C)]), "Accepted", "util.c:1:");

    // The driver names the broken module, as it would name one of the problem's.
    let broken = program("python", &[("solution.py", ""), ("util.py", "def triple(")]);
    let broken = beside(broken, "solution.py", &[("main.py", "import solution, util")]);
    expect_compiler(rig, &broken, "RuntimeError", "File \"util.py\", line 1");
    assert_eq!(rig.finish(rig.last_job())["checker_failure"], Value::Null);
    let broken = program("javascript", &[("a.js", "require('./util')"), ("util.js", "if (")]);
    expect_compiler(rig, &broken, "RuntimeError", "util.js:1");

    let crashing = program("python", &[("a.py", "import util"), ("util.py", "\n1 / 0"), ("unused.py", "def (")]);
    assert!(!rig.expect(&crashing, "RuntimeError").to_string().contains("unused.py"));
    let finish = rig.finish(rig.submit(&crashing));
    assert!(
        finish["explanations"][0]["error_output"]["text"].as_str().unwrap().contains("util.py\", line 2"),
        "{finish}"
    );
}

fn the_most_files(rig: &Rig) {
    let paths: Vec<String> = (0..FOLDERS_MAX).map(|number| format!("{number}/a.txt")).collect();
    let mut files = vec![("start/a.py", "import glob\nprint(len(glob.glob('*/a.*')) - 94)")];
    files.extend(paths.iter().map(|path| (path.as_str(), "")));
    rig.expect(&program("python", &files[..FILES_MAX]), "Accepted");
    rig.expect_refusal(&program("python", &files), "at most 100 files");
}

#[test]
#[ignore = "slow"]
fn java_with_packages() {
    let main = "package app; public class Start { public static void main(String[] a) { System.out.println(lib.Util.six()); } }";
    let util = "\u{feff}package lib; public class Util { public static int six() { return 6; } }";
    let driver = "public class Main { public static void main(String[] a) { System.out.println(Solution.six()); } }";
    for sandbox in [Sandbox::Local, Sandbox::GoJudge] {
        let rig = Rig::new(sandbox, "java", &[]);
        rig.expect(&program("java", &[("src/app/Start.java", main), ("src/lib/Util.java", util)]), "Accepted");
        let broken = program("java", &[("app/Start.java", main), ("lib/Util.java", "\nmistake")]);
        expect_compiler(&rig, &broken, "CompileError", "lib/Util.java:2:");
        let function = [
            ("hw/Solution.java", "package hw; public class Solution { static int six() { return Helper.SIX; } }"),
            ("hw/Helper.java", "package hw; class Helper { static int SIX = lib.Util.six(); }"),
            ("lib/Util.java", util),
            ("Main.java", "mistake"),
        ];
        let job = beside(program("java", &function), "Solution.java", &[("Main.java", driver)]);
        expect_compiler(&rig, &job, "Accepted", "your Main.java was left out");
    }
}

#[test]
#[ignore = "slow"]
fn java_as_an_ide_saves_it() {
    let main = |class: &str, value: &str| {
        format!("public class {class} {{ public static void main(String[] a) {{ System.out.println({value}); }} }}")
    };
    let resource = r#"new java.util.Scanner(Calc.class.getResourceAsStream("/three.txt")).nextInt()"#;
    let product = format!(r#"{resource} * new java.io.File("../data/two.txt").length()"#);
    let start = format!("import model.*; {}", main("Zähler", &product));
    let project = [
        (&*format!("{ODD_FOLDER}/Zähler.java"), &*start),
        ("Calc.java", "package model; public class Calc extends classes.Base {}"),
        ("classes/Base.java", "package classes; public class Base {}"),
        ("src/main/resources/three.txt", "3"),
        ("data/two.txt", "ab"),
    ];
    let driver = main("Main", "Math.abs(Six.VALUE)");
    let six = "public class Six { static int VALUE = 6; }";
    let driven = |files: Files<'_>| beside(program("java", files), "Solution.java", &[("Main.java", &driver)]);
    for sandbox in [Sandbox::Local, Sandbox::GoJudge] {
        let rig = Rig::new(sandbox, "java", &[]);
        rig.expect(&with(program("java", &project), "/program/options", json!({"className": "Zähler"})), "Accepted");
        for package in ["", "package hw;"] {
            let own_main = format!("{package}{}", main("Main", "0"));
            let job = driven(&[("hw/Main.java", &own_main), ("hw/Six.java", &format!("{package}{six}"))]);
            expect_for_teacher(&rig, &job, "Accepted", "Main.java was left out");
        }
        let hiding = driven(&[("Six.java", six), ("Math.java", "class Math {}")]);
        expect_for_teacher(&rig, &hiding, "CompileError", "Math.java");
        let twice = main("Main", &["new java.util.Scanner(System.in).nextInt()"; 2].join("*"));
        expect_for_teacher(&rig, &job("java", &twice, &[("2\n3", "6")]), "RuntimeError", "more than one Scanner");
    }
}

#[test]
fn a_shell_gets_names_as_text() {
    let languages = languages_file(r#"c.compile = ['sh', '-c', 'gcc -c {source} && gcc -o {program} "{source}"']"#);
    let rig = Rig::new(Sandbox::Local, "c", &["--languages", languages.to_str().unwrap()]);
    rig.expect(&program("c", &[("main.c", MAIN_C), (&format!("{ODD_FOLDER}/a.c"), TRIPLE_C)]), "Accepted");
}

#[test]
fn a_command_must_take_the_files() {
    let languages = languages_file("c.compile = ['gcc', '-o', '{program}', 'src.c']");
    let rig = Rig::new(Sandbox::Local, "c", &["--languages", languages.to_str().unwrap()]);
    rig.expect_refusal(&program("c", &[("main.c", MAIN_C), ("util.c", TRIPLE_C)]), "must use {source}");
}
