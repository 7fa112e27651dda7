//! Hand-ins as tables of names and texts, and the submissions that they give.

use judge_relay_judging::job::SOURCE_BYTES_MAX;
use judge_relay_judging::languages::{extension_of, language_of_extension};
use judge_relay_judging::problem::included::FILES_MAX;
use judge_relay_judging::problem::{FileHash, Included};

use super::super::doubts;
use super::super::graded::Graded;
use super::super::inventory::Inventory;
use super::super::names::may_be_of_tool;
use super::super::problem_files::Given;
use super::super::references::References;
use super::super::search::language_of_part;
use super::super::tries::Progress;
use super::planner::STARTS_MAX;
use super::*;

type Files<'a> = &'a [(&'a str, &'a str)];

const JAVA_MAIN: &str = "public static void main(String[] arguments) {}";

fn plan_beside(problem: &ProblemFiles, texts: Files<'_>) -> Plan {
    plan_with_starts(problem, texts, Counting::EachProgram, |name| !may_be_of_tool(name))
}

fn plan_with_starts(problem: &ProblemFiles, texts: Files<'_>, counting: Counting, may_start: fn(&str) -> bool) -> Plan {
    let file = |(name, text): &(&str, &str)| {
        let language = language_of_extension(name.rsplit_once('.').unwrap_or_default().1);
        let references = References::of(language.or(language_of_part(name)).unwrap_or_default(), text);
        let start_language = language.filter(|_| may_start(name)).map(str::to_owned);
        File { path: name.into(), name: name.to_string(), start_language, references }
    };
    let files: Vec<File> = texts.iter().map(file).collect();
    let mut read = |path: &Path| Ok(texts.iter().find(|(name, _)| path == Path::new(name)).unwrap().1.into());
    Plan::of(&files, problem, counting, &Budget::new(usize::MAX), &mut read).unwrap()
}

fn plan(texts: Files<'_>) -> Plan {
    plan_beside(&ProblemFiles::default(), texts)
}

/// A try as its paths, the start first.
fn describe(start: &Start, one: &Try) -> String {
    match one.further_files.len() {
        0 => start.file.display().to_string(),
        _ => one.source_path.iter().chain(one.further_files.keys()).cloned().collect::<Vec<_>>().join(" "),
    }
}

/// The first try of each main file.
fn submitted(plan: &Plan) -> String {
    Vec::from_iter(plan.project.main_files().map(|start| describe(start, &start.tries[0]))).join(" | ")
}

/// All tries of the first start.
fn tries(texts: Files<'_>) -> String {
    let start = &plan(texts).project.starts[0];
    Vec::from_iter(start.tries.iter().map(|one| describe(start, one))).join(" | ")
}

/// The project once each try has ended. `message` gets the index of a try, and tells its verdict before a `: `.
fn judged(texts: Files<'_>, message: impl Fn(usize) -> &'static str) -> Project {
    let mut project = plan(&Vec::from_iter(texts.iter().copied().filter(|(name, _)| !name.starts_with('.')))).project;
    for count in 0.. {
        let Some((at, index)) = project.next_try() else { break };
        let start = &mut project.starts[at];
        let (verdict, text) = message(count).split_once(": ").unwrap_or((message(count), ""));
        if verdict == "refused" {
            start.tries[index].progress = Progress::Refused(text.to_owned());
            continue;
        }
        let used = start.tries[index].used.clone();
        let id = uuid::Uuid::from_u128(count as u128);
        let mut result = Graded { id, verdict: Some(verdict.to_owned()), used, ..Graded::default() };
        result.program.file.clone_from(&start.file);
        result.failure.compile_message = text.to_owned();
        start.tries[index].progress = Progress::Ended(Box::new(result));
    }
    project
}

fn doubts_after(texts: Files<'_>, message: impl Fn(usize) -> &'static str) -> String {
    let project = judged(texts, message);
    let mut inventory = Inventory::default();
    texts.iter().for_each(|(name, _)| inventory.add(Path::new(""), Path::new(name), false));
    let mut read = |path: &Path| Ok(texts.iter().find(|(name, _)| path == Path::new(name)).unwrap().1.into());
    let doubts = doubts::find(&project, &project.best().unwrap(), &inventory, &mut read);
    Vec::from_iter(doubts.into_iter().map(|doubt| doubt.text)).join(" | ")
}

fn check(cases: &[(Files<'_>, &str)]) {
    for (texts, expected) in cases {
        let plan = plan(texts);
        assert_eq!(submitted(&plan), *expected, "{texts:?}");
        assert!(!plan.skipped.values().any(Skip::is_failure), "{texts:?}");
    }
}

#[test]
fn python_takes_what_it_imports() {
    check(&[
        (
            &[("a.py", "\u{feff}import b\rb.f()"), ("b.py", "def f():\n\tfrom c import g"), ("c.py", "")],
            "a.py b.py c.py",
        ),
        (&[("a.py", "import sys as s, größe as g\nf()"), ("größe.py", "")], "a.py größe.py"),
        (
            &[
                ("hw/a.py", "from p import (b,\n c)\nf()"),
                ("hw/p/__init__.py", ""),
                ("hw/p/c.py", ""),
                ("hw/p/d.py", ""),
            ],
            "a.py p/__init__.py p/c.py",
        ),
        (&[("hw/src/a.py", "from src.b import *\nf()"), ("hw/src/b.py", "")], "src/a.py src/b.py"),
        (&[("hw/p/a.py", "from . import b\nf()"), ("hw/p/b.py", "")], "p/a.py p/b.py"),
        (&[("a.py", "import b\nf()"), ("b.py", ""), ("old/b.py", "")], "a.py b.py"),
        (&[("a.py", "importlib.import_module('p.b')"), ("p/b.py", "")], "a.py p/b.py"),
        (&[("a b.py", "import b\nf()"), ("b.py", "")], "a b.py b.py"),
    ]);
}

#[test]
fn c_takes_headers_and_their_sources() {
    let main = ("src/main.c", "# include \"util.h\"\nint main() { twice(1); }");
    let twice = "int twice(int x)\n{ }";
    check(&[
        (&[main, ("include/util.h", ""), ("src/b.c", twice), ("old/b.c", twice)], "src/main.c include/util.h src/b.c"),
        (
            &[main, ("src/util.h", "int twice();"), ("src/util.c", twice), ("src/util2.c", twice)],
            "main.c util.c util.h",
        ),
        (
            &[
                ("a.cpp", "#include \"stack.h\"\nint main() {}"),
                ("stack.h", ""),
                ("stack.cpp", "#include \"stack.h\"\nint Stack::size() const {}"),
                ("stack_old.cpp", "#include \"stack.h\"\nint Stack::size() const {}"),
            ],
            "a.cpp stack.cpp stack.h",
        ),
        (
            &[
                ("a.c", "#include \"all.h\"\nmain() {}"),
                ("all.h", ""),
                ("table.c", "#include \"all.h\"\nint table[9];"),
            ],
            "a.c all.h table.c",
        ),
    ]);
}

#[test]
fn java_and_javascript_follow_their_packages() {
    let main = format!("package app; import classes.Dog; class Main {{ Dog dog; Cat cat; {JAVA_MAIN} }}");
    check(&[
        (
            &[
                ("src/app/Main.java", &main),
                ("src/app/Cat.java", "package app; record Cat(int lives) {}"),
                ("src/classes/Dog.java", "package classes; public class Dog {}"),
                ("src/other/Dog.java", "package other; public class Dog {}"),
            ],
            "app/Main.java app/Cat.java classes/Dog.java",
        ),
        (
            &[("a.js", "const b = require('./lib')\nb.f()"), ("lib/index.js", "require('../c')"), ("c.json", "{}")],
            "a.js c.json lib/index.js",
        ),
        (&[("a.js", "import { f } from \"./b.mjs\"\nf()"), ("b.mjs", "")], "a.js b.mjs"),
    ]);
}

#[test]
fn unrelated_programs_stay_apart() {
    let java = |head: &str, body: &str| format!("{head} {{ {body} {JAVA_MAIN} }}");
    for texts in [
        [("a.py", "from math import gcd\nf()"), ("gcd.py", "f()")],
        [("a.py", "# import b\n'''\nimport b\n'''\nprint('import b')"), ("b.py", "f()")],
        [("a.py", "import os.path\nf()"), ("path.py", "f()")],
        [("a.py", "f()"), ("test.py", "f()")],
        [("a.cpp", "#include <stack>\n// #include \"stack.cpp\"\nint main() {}"), ("stack.cpp", "int main() {}")],
        [("a.cpp", "int main() { swap(a, b); }"), ("b.cpp", "void swap(int a, int b) {} int main() {}")],
        [("A.java", &java("class A", "Node n; class Node {}")), ("B.java", &java("class B", "class Node {}"))],
        [("A.java", &java("/* as in B */ class A", "String s = \"B\";")), ("B.java", &java("class B", ""))],
        [("A.java", &java("class A", "int[] B; int f() { return B[0]; }")), ("B.java", &java("class B", ""))],
        [("A.java", &java("import java.util.Stack; class A", "Stack s;")), ("Stack.java", &java("class Stack", ""))],
        [("a.js", "require('readline')"), ("readline.js", "f()")],
        [("a.go", "import \"sort\"\nfunc main() { max(1, 2) }"), ("sort.go", "func max() {}\nfunc main() {}")],
    ] {
        assert_eq!(submitted(&plan(&texts)), format!("{} | {}", texts[0].0, texts[1].0));
    }
}

#[test]
fn a_test_is_neither_start_nor_part() {
    let guarded = "if __name__ == '__main__':\n    f()";
    check(&[
        (&[("a.py", guarded), ("test_a.py", "import a\nf()")], "a.py"),
        (&[("a.py", "import b\nf()"), ("b.py", ""), ("c.py", "import unittest, b\nunittest.main()")], "a.py b.py"),
        (&[("b.py", guarded), ("main.py", "import b\nf()")], "main.py b.py"),
        (&[("a.py", "import b\nprint(input())"), ("b.py", guarded)], "a.py b.py"),
        (&[("a.py", "import b\nb.f()"), ("b.py", "def f(end=1): print(input())")], "a.py b.py"),
        (&[("b.py", ""), ("tester.py", "import b\nf()")], "tester.py b.py"),
    ]);
}

#[test]
fn a_tests_name_only_lowers_the_rank() {
    let beside = |main, tester| [("main.py", main), ("purse.py", ""), ("purse_tester.py", tester)];
    let tester = "import purse\nprint(input())";
    check(&[
        (&beside("print('Hi')", tester), "purse_tester.py purse.py"),
        (&beside("print(input())", tester), "main.py"),
        (&[("FileCopy.py", "print(input())"), ("FileCopyTest.py", "import FileCopy\nf()")], "FileCopy.py"),
    ]);
    let doubt =
        doubts_after(&beside("f()", "import purse\nf()"), |count| if count < 2 { "wrong_answer" } else { "accepted" });
    assert!(doubt.contains("does worse than purse_tester.py"), "{doubt}");
    assert_eq!(plan(&beside("print('Hi')", "import unittest, purse\nprint(input())")).project.starts.len(), 1);
}

#[test]
fn an_exceeded_limit_counts_like_a_crash() {
    for (verdict, is_withheld) in
        [("time_limit_exceeded", true), ("output_limit_exceeded", true), ("wrong_answer", false)]
    {
        let project = judged(&[("a.py", "f('b.dat')"), ("b.dat", "\0")], |_| verdict);
        let doubts =
            doubts::find(&project, &project.best().unwrap(), &Inventory::default(), &mut |_| Ok(String::new()));
        assert_eq!(doubts[0].withholds_grade, is_withheld, "{verdict}");
    }
}

#[test]
fn the_main_file_is_marked_and_reads() {
    let reads = "print(input())";
    check(&[
        (&[("demo.py", reads), ("main.py", reads), ("backup/main.py", reads), ("v1/main.py", reads)], "main.py"),
        (&[("a.py", reads), ("a_old.py", reads), ("v1/a.py", reads), ("src/b.py", reads)], "a.py | src/b.py"),
        (&[("a.py", reads), ("main.py", "print('Hi')")], "a.py"),
        (&[("main_old.py", reads), ("backup/main.py", reads), ("main.py", "print(42)")], "main.py"),
        (&[("a.py", reads), ("main.py", "def main(): input()")], "main.py"),
        (&[("a.js", "f('/dev/stdin')"), ("index.js", "f(process.stdin)")], "index.js"),
        (&[("app.py", reads), ("run.py", "import app\nf()")], "app.py | run.py app.py"),
        (&[("a.py", "import b\ngame = b.Game()"), ("b.py", "f()")], "a.py b.py | b.py"),
    ]);
}

#[test]
fn only_a_main_file_is_kept() {
    for (texts, expected) in [
        ([("solution.py", "print(input())"), ("main.py", "import solution")], "main.py solution.py"),
        ([("main.py", "print(1)"), ("ex2.py", "input()")], "main.py | ex2.py"),
        ([("main.py", "print(1)"), ("test_a.py", "import main\ninput()")], "main.py | test_a.py main.py"),
        ([("demo.py", "print(1)"), ("main.py", "input()")], "main.py"),
    ] {
        let mut plan = plan(&texts);
        plan.keep(Path::new(texts[0].0), Try::default());
        assert_eq!(submitted(&plan), expected);
    }
}

#[test]
fn a_plain_folder_needs_one_program() {
    let plain = |texts| plan_with_starts(&ProblemFiles::default(), texts, Counting::OneProgram, |_| true);
    let shared = plain(&[("a.py", "import c\nf()"), ("b.py", "import c\nf()"), ("c.py", "")]);
    assert!(submitted(&shared).is_empty() && shared.skipped[Path::new("a.py")].is_failure());
    assert_eq!(submitted(&plain(&[("a.py", "print(input())"), ("b.py", "import a\nf()")])), "a.py | b.py a.py");
}

#[test]
fn a_tools_name_counts_only_if_unused() {
    check(&[
        (&[("a.py", "from setup import board\nf()"), ("setup.py", "")], "a.py setup.py"),
        (&[("a.js", "require('./game.config')"), ("game.config.js", "")], "a.js game.config.js"),
    ]);
    let plan = plan(&[("a.py", "f()"), ("setup.py", "import a\nsetup()")]);
    assert!(matches!(plan.skipped[Path::new("setup.py")], Skip::Hidden));
}

#[test]
fn a_projects_name_makes_no_test() {
    let main = ("Test1/a.cpp", "#include \"Box.h\"\nint main() {}");
    let methods = "#include \"Box.h\"\nint Box::size() const {}";
    check(&[
        (&[main, ("Test1/Box.h", ""), ("Test1/Box.cpp", methods)], "a.cpp Box.cpp Box.h"),
        (&[main, ("Test1/Box.h", ""), ("Test1/tests/Box.cpp", methods)], "a.cpp Box.h"),
        (&[("Test1/a.py", "import b\nprint(input())"), ("Test1/b.py", "f()")], "a.py b.py"),
    ]);
}

#[test]
fn data_comes_along_if_it_fits() {
    let program = "f('data/words.txt', 'input.txt', 'a.png')";
    let with = |words| plan(&[("a.py", program), ("data/words.txt", words), ("input.txt", ""), ("a.png", "\0")]);
    let text = "x".repeat(SOURCE_BYTES_MAX - program.len() + 1);
    assert_eq!(submitted(&with(&text[1..])), "a.py data/words.txt");
    assert_eq!(submitted(&with(&text)), "a.py");
}

#[test]
fn other_languages_get_a_doubt() {
    for (texts, has_import) in [
        ([("a.cs", "Console.Write($\"{Util.Twice(1)}\");"), ("b.cs", "static class Util {}")], false),
        ([("a.kt", "fun main() { println(\"${twice(1)}\") }"), ("b.kt", "fun twice() = 2")], false),
        ([("a.go", "func main() { twice(1) }"), ("b.go", "package main\nfunc twice(x int) {}")], false),
        ([("a.rs", "pub mod util;"), ("util/mod.rs", "")], true),
        ([("a.rb", "require_relative 'util'"), ("util.rb", "")], true),
        ([("a.php", "<?php require_once __DIR__ . '/util.php';"), ("util.php", "")], true),
        ([("a.pas", "program A; USES SysUtils, Util;"), ("util.pas", "")], true),
    ] {
        assert!(doubts_after(&texts, |_| "compile_error").ends_with("each file is judged alone"), "{texts:?}");
        assert_eq!(doubts_after(&texts, |_| "wrong_answer").is_empty(), !has_import, "{texts:?}");
    }
}

#[test]
fn a_driver_chooses_the_start() {
    let beside = |language: &'static str, driver: &str, texts: Files<'_>| {
        let path = format!("main.{}", extension_of(language));
        let included = Included {
            files: [(path.clone(), FileHash::of(driver.as_bytes())), ("tools.py".to_owned(), FileHash::of(b"1\n"))]
                .into(),
            compiled: Vec::new(),
            submission: Some(format!("solution.{}", extension_of(language))),
            includes_submission: false,
            driver: Some(path),
            needs_class_path: false,
        };
        submitted(&plan_beside(&ProblemFiles([(language, Given::new(language, included, driver))].into()), texts))
    };
    let python = |texts: Files<'_>| beside("python", "from solution import median\nprint(median())", texts);
    let median = "import b\ndef median(): pass";
    assert_eq!(
        python(&[("b.py", ""), ("main.py", "import solution\nf()"), ("solution.py", median)]),
        "solution.py b.py"
    );
    assert_eq!(python(&[("b.py", ""), ("demo.py", "import mine\nf()"), ("mine.py", median)]), "mine.py b.py");
    assert_eq!(python(&[("b.py", ""), ("main.py", median)]), "main.py b.py");
    assert_eq!(python(&[("solution.py", "import tools"), ("tools.py", "1\r\n")]), "solution.py");
    assert_eq!(python(&[("solution.py", "import tools"), ("tools.py", "2\n")]), "solution.py tools.py");

    let classes = [("Queue.java", "package hw; class Queue {}"), ("Stack.java", "package hw; class Stack {}")];
    assert_eq!(beside("java", "class Main { Stack s; Queue q; }", &classes), "Queue.java Stack.java");
    let versions = [("a.c", "int twice() {}"), ("b.c", "int twice() {}")];
    assert_eq!(beside("c", "int main() { twice(); }", &versions), "a.c | b.c");
}

#[test]
fn a_digit_separator_begins_no_string() {
    check(&[(&[("a.cpp", "int main() { return 1'000 + f(); }"), ("b.cpp", "int f() {}")], "a.cpp b.cpp")]);
}

#[test]
fn the_whole_project_is_tried_next() {
    let main = ("hw/a.c", "int main() {}");
    let never = [
        ("hw/other.c", "int main() {}"),
        ("hw/old/a.c", "int main() {}"),
        ("hw/old/b.c", ""),
        ("hw/check.cpp", "#include <gtest.h>"),
        ("hw/tests/1.in", ""),
        ("hw/input.txt", ""),
        ("hw/Makefile", ""),
        ("hw/build/log.txt", ""),
        ("hw/a", "\0"),
        ("README.txt", ""),
        ("report.pdf", ""),
    ];
    let with = |more: Files<'_>| tries(&[&[main], &never[..], more].concat());
    assert_eq!(with(&[]), "hw/a.c");
    assert_eq!(with(&[("hw/b.c", "")]), "hw/a.c | a.c b.c");
    assert_eq!(with(&[("data/1.txt", "")]), "hw/a.c | hw/a.c data/1.txt");
    assert_eq!(with(&[("hw/b.c", ""), ("hw/words", "")]), "hw/a.c | a.c b.c words | a.c words");
    assert_eq!(with(&[("hw/1.txt", ""), ("notes.txt", "")]), "hw/a.c | a.c 1.txt | hw/a.c hw/1.txt notes.txt");
    assert_eq!(with(&[("hw/test1.txt", ""), ("photo.bmp", "\0")]), "hw/a.c | a.c test1.txt");
    let named_folder = [("hw/src/a.py", "open('src/' + name)"), ("hw/src/1.txt", "")];
    assert_eq!(tries(&named_folder), "hw/src/a.py | src/a.py src/1.txt");
    assert_eq!(tries(&[("a.py", "system('python3 b.py')"), ("b.py", "f()"), ("c.py", "f()")]), "a.py | a.py b.py");
    assert_eq!(tries(&[("a.py", "import_module(name)"), ("b.py", "register()")]), "a.py | a.py b.py");
    assert_eq!(tries(&[("a.rs", ""), ("1.txt", "")]), "a.rs");
    let verdicts = ["runtime_error", "wrong_answer", "accepted"];
    let project = judged(&[main, ("hw/1.txt", ""), ("2.txt", "")], |count| verdicts[count]);
    assert!(project.best().unwrap().is_accepted());
}

/// The doubts if `other` lies beside so many numbered files, and each try fails.
fn with_many(count: usize, (extension, text): (&str, &str), other: (&str, &str)) -> String {
    let names: Vec<String> = (1..=count).map(|number| format!("d/{number}.{extension}")).collect();
    doubts_after(&Vec::from_iter(names.iter().map(|name| (name.as_str(), text)).chain([other])), |_| "wrong_answer")
}

#[test]
fn a_source_names_what_no_try_has() {
    let main = ("a.py", "f('d/' + name, 'input_%s.txt', 'output.txt', '.env')");
    let beside = |name| doubts_after(&[main, (name, "")], |_| "wrong_answer");
    for (line, expected) in [
        (with_many(FILES_MAX, ("txt", ""), ("a.py", "listdir('d')")), "100.txt, because a submission may have at most"),
        (with_many(2, ("txt", &"x".repeat(SOURCE_BYTES_MAX / 2)), main), "2.txt, because a submission may have at"),
        (
            with_many(11, ("dat", "\0"), main),
            "1.dat, 10.dat, 11.dat, 2.dat, 3.dat, 4.dat, 5.dat, 6.dat, 7.dat, 8.dat, ...",
        ),
        (beside("input_a.txt"), "input_a.txt, because test data"),
        (beside("d/a:b.txt"), "a:b.txt, because a path"),
        (beside(".env"), ".env, because libraries, hidden"),
    ] {
        assert!(line.starts_with(&format!("a.py was judged without {expected}")), "{line}");
    }
    assert_eq!(with_many(FILES_MAX - 1, ("txt", ""), main), "");
    assert_eq!(["output.txt", "1.in", "b.dat", "d/README.md", ".gitignore"].map(beside).concat(), "");
}

#[test]
fn a_message_names_what_no_try_has() {
    let library = (".venv/lib/site-packages/rich/text.py", "");
    for (other, message, is_doubted) in [
        (library, "runtime_error: No module named 'rich'", true),
        (library, "runtime_error: No module named 'text'", false),
        (library, "runtime_error: NameError: name 'rich'", false),
        (("requirements.txt", "Rich==1\n"), "runtime_error: No module named 'rich'", true),
        (("package.json", r#"{"name": "own"}"#), "runtime_error: Cannot find module 'own'", false),
        (("lib/b.jar", "\0"), "compile_error: A.java:1: error: package org.b does not exist", true),
        (("lib/b.jar", "\0"), "compile_error: A.java:1: error: package b does not exist\nimport b.B;", true),
        (("lib/b.jar", "\0"), "compile_error: A.java:1: error: package system does not exist\nsystem.out", false),
        (("lib/b.jar", "\0"), "compile_error: A.java:1: error: ';' expected", false),
    ] {
        assert_eq!(doubts_after(&[("a.py", "f()"), other], |_| message).is_empty(), !is_doubted, "{message}");
    }
}

#[test]
fn the_same_error_is_the_students() {
    let undefined = "compile_error: a.c: undefined reference to `f'";
    let stray = "compile_error: b.c:1: error: x";
    let after =
        |text, second| doubts_after(&[("a.c", "int main() {}"), ("b.c", text)], |count| [undefined, second][count]);
    assert_eq!(after("DEFINE(f)", undefined) + &after("", stray), "");
    assert!(after("DEFINE(f)", stray).starts_with("a.c compiles neither with nor without b.c"));
    assert_eq!(after("float x // f", stray), "");
    let messages = ["compile_error: cannot find symbol\nsymbol: variable n", stray];
    assert_eq!(doubts_after(&[("A.java", JAVA_MAIN), ("B.java", "class B { int n }")], |count| messages[count]), "");
}

#[test]
fn a_better_or_untried_start_is_named() {
    let texts = [("main.py", "f()"), ("b.py", "f()")];
    let line = doubts_after(&texts, |count| ["wrong_answer", "accepted"][count]);
    assert!(line.starts_with("main.py seems to be the main file, but does worse than b.py."), "{line}");
    let refused = |main| doubts_after(&[("main.py", main), texts[1]], |count| ["wrong_answer", "refused"][count]);
    assert!(refused("f()").contains("may start at b.py.") && refused("input()").is_empty());
    assert_eq!(with_many(STARTS_MAX - 1, ("py", "f()"), texts[0]), "");
    assert!(with_many(STARTS_MAX, ("py", "f()"), texts[0]).contains("may start at d/20.py."));
    assert_eq!(with_many(STARTS_MAX, ("py", "f()"), ("main.py", "input()")), "");
}
