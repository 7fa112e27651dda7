//! Hand-ins as tables of names and texts, and the submissions that they give.

use judge_relay_protocol::job::SOURCE_BYTES_MAX;
use judge_relay_protocol::languages::{extension_of, language_of_extension};
use judge_relay_protocol::problem::included::FILES_MAX;
use judge_relay_protocol::problem::{FileHash, Included};

use super::super::doubts::{self, Kind};
use super::super::graded::Graded;
use super::super::names::may_be_of_tool;
use super::super::problem_files::Given;
use super::super::references::References;
use super::super::search::language_of_part;
use super::planner::PROGRAMS_MAX;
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
    Plan::of("ann", &files, problem, counting, &mut read)
}

fn plan(texts: Files<'_>) -> Plan {
    plan_beside(&ProblemFiles::default(), texts)
}

/// Each try as its paths, the start first.
fn describe<'a>(tries: impl Iterator<Item = &'a Try>) -> String {
    let paths = |one: &Try| match one.further_files.len() {
        0 => one.start.display().to_string(),
        _ => one.source_path.iter().chain(one.further_files.keys()).cloned().collect::<Vec<_>>().join(" "),
    };
    tries.map(paths).collect::<Vec<_>>().join(" | ")
}

/// The first try of each program.
fn submitted(plan: &Plan) -> String {
    describe(plan.projects.iter().map(|project| &project.tries[0]))
}

/// All tries of the first program.
fn tries(texts: Files<'_>) -> String {
    describe(plan(texts).projects[0].tries.iter())
}

fn doubts_of(plan: &Plan) -> Vec<&doubts::Doubt> {
    plan.projects.iter().flat_map(|project| &project.doubts).collect()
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
        (&[main, ("src/util.h", ""), ("src/util.c", twice), ("src/util2.c", twice)], "main.c util.c util.h"),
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
        let plan = plan(&texts);
        assert_eq!(submitted(&plan), format!("{} | {}", texts[0].0, texts[1].0));
        assert!(doubts_of(&plan).is_empty(), "{texts:?}");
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
fn an_unclear_start_is_named() {
    let texts = [("a.py", "import c\nf()"), ("b.py", "import c\nf()"), ("c.py", "")];
    let shared = plan_with_starts(&ProblemFiles::default(), &texts, Counting::OneProgram, |_| true);
    assert_eq!(submitted(&shared), "");
    let why = &shared.skipped[Path::new("a.py")];
    assert!(why.is_failure() && why.to_string().contains("a.py, b.py"), "{why}");

    let mut loose = shared;
    loose.excuse();
    let why = &loose.skipped[Path::new("a.py")];
    assert!(!why.is_failure() && why.to_string().contains("a.py, b.py"), "{why}");

    let tried = plan(&[("a.py", "print(input())"), ("demo.py", "import a\nf()")]);
    assert_eq!(submitted(&tried), "a.py");
    assert_eq!(doubts_of(&tried)[0].describe(), "a.py was judged, but the program may start at demo.py");
}

#[test]
fn no_file_is_dropped_in_silence() {
    let texts = [("a.c", "int main() { F(1); }"), ("b.c", "DEFINE(F)")];
    let with_pattern = plan_with_starts(&ProblemFiles::default(), &texts, Counting::EachProgram, |name| name == "a.c");
    for plan in [plan(&texts), with_pattern] {
        assert!(matches!(plan.skipped[Path::new("b.c")], Skip::Unused));
        assert_eq!(doubts_of(&plan)[0].describe(), "a.c does not compile, and was judged without b.c");
    }
}

#[test]
fn a_tools_name_counts_only_if_unused() {
    check(&[
        (&[("a.py", "from setup import board\nf()"), ("setup.py", "")], "a.py setup.py"),
        (&[("a.js", "require('./game.config')"), ("game.config.js", "")], "a.js game.config.js"),
    ]);
    let plan = plan(&[("a.py", "f()"), ("setup.py", "import a\nsetup()")]);
    assert!(matches!(plan.skipped[Path::new("setup.py")], Skip::Hidden) && doubts_of(&plan).is_empty());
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
    let too_large = with(&text);
    assert_eq!(submitted(&too_large), "a.py");
    assert_eq!(Vec::from_iter(too_large.skipped.keys()), [Path::new("a.png"), Path::new("data/words.txt")]);
}

#[test]
fn other_languages_get_a_doubt() {
    for (texts, kind) in [
        ([("a.cs", "Console.Write($\"{Util.Twice(1)}\");"), ("b.cs", "static class Util {}")], Kind::UsesDeclarations),
        ([("a.kt", "fun main() { println(\"${twice(1)}\") }"), ("b.kt", "fun twice() = 2")], Kind::UsesDeclarations),
        (
            [("a.go", "func main() { twice(1) }"), ("b.go", "package main\nfunc twice(x int) {}")],
            Kind::UsesDeclarations,
        ),
        ([("a.rs", "pub mod util;"), ("util/mod.rs", "")], Kind::ImportsOthers),
        ([("a.rb", "require_relative 'util'"), ("util.rb", "")], Kind::ImportsOthers),
        ([("a.php", "<?php require_once __DIR__ . '/util.php';"), ("util.php", "")], Kind::ImportsOthers),
        ([("a.pas", "program A; USES SysUtils, Util;"), ("util.pas", "")], Kind::ImportsOthers),
    ] {
        let plan = plan(&texts);
        assert_eq!(submitted(&plan), format!("{} | {}", texts[0].0, texts[1].0));
        assert_eq!(Vec::from_iter(doubts_of(&plan).iter().map(|doubt| doubt.kind.clone())), [kind], "{texts:?}");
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
fn up_to_three_starts_are_tried() {
    let start = "import m\nf()";
    let texts = [("m.py", ""), ("a.py", start), ("b.py", start), ("c.py", start), ("d.py", start)];
    assert_eq!(tries(&texts[..4]), "a.py m.py | b.py m.py | c.py m.py");
    assert_eq!(submitted(&plan(&texts)), "");
    let with_main = |count| tries(&[&texts[..count], &[("main.py", start)]].concat());
    assert_eq!(with_main(3), "main.py m.py | a.py m.py | b.py m.py");
    assert_eq!(with_main(4), "main.py m.py");
    assert_eq!(tries(&[("a.py", "import b\ngame = b.Game()"), ("b.py", "f()")]), "b.py | a.py b.py");
}

#[test]
fn the_whole_project_is_tried_next() {
    let main = ("hw/a.c", "int main() {}");
    let never = [
        ("hw/other.c", "int main() {}"),
        ("hw/old/a.c", "int main() {}"),
        ("hw/old/b.c", ""),
        ("hw/check.cpp", "#include <gtest.h>"),
        ("hw/tests/1.txt", ""),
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
    assert_eq!(with(&[("hw/1.txt", ""), ("notes.txt", "")]), "hw/a.c | hw/a.c hw/1.txt notes.txt | a.c 1.txt");
    assert_eq!(with(&[("hw/1.txt", ""), ("photo.bmp", "\0")]), "hw/a.c | a.c 1.txt");
    let named_folder = [("hw/src/a.py", "open('src/' + name)"), ("hw/src/1.txt", "")];
    assert_eq!(tries(&named_folder), "hw/src/a.py | src/a.py src/1.txt");
    assert_eq!(tries(&[("a.py", "system('python3 b.py')"), ("b.py", "f()"), ("c.py", "f()")]), "a.py | a.py b.py");
    assert_eq!(tries(&[("a.py", "import_module(name)"), ("b.py", "register()")]), "a.py | a.py b.py");
    assert_eq!(tries(&[("a.rs", ""), ("1.txt", "")]), "a.rs");
}

#[test]
fn a_start_in_a_subfolder_is_tried_without_data() {
    let with = |module| tries(&[("src/a.py", "import lib.b\nopen('save.txt')"), ("src/save.txt", ""), (module, "")]);
    assert_eq!(with("lib/b.py"), "src/a.py lib/b.py src/save.txt | src/a.py lib/b.py");
    assert_eq!(with("src/lib/b.py"), "a.py lib/b.py save.txt");
}

/// Plans `other` beside so many numbered files.
fn with_many(count: usize, (extension, text): (&str, &str), other: (&str, &str)) -> Plan {
    let names: Vec<String> = (1..=count).map(|number| format!("{number}.{extension}")).collect();
    plan(&Vec::from_iter(names.iter().map(|name| (name.as_str(), text)).chain([other])))
}

#[test]
fn what_no_try_has_is_named() {
    let main = ("a.py", "f('input.txt', 'output.txt')");
    assert!(doubts_of(&with_many(FILES_MAX - 1, ("txt", ""), main)).is_empty());
    for (plan, expected) in [
        (with_many(FILES_MAX, ("txt", ""), main), "100.txt, because a submission may have at most 100 files"),
        (with_many(2, ("txt", &"x".repeat(SOURCE_BYTES_MAX / 2)), main), "2.txt, because a submission may have at"),
        (with_many(2, ("dat", "\0"), main), "1.dat, 2.dat, because a submission may have only text"),
        (plan(&[("a.py", "f('input%d.txt')"), ("input1.txt", "")]), "input1.txt, because test data"),
        (plan(&[main, ("a:b.txt", "")]), "a:b.txt, because"),
        (plan(&[main, ("input.txt", ""), ("output.txt", ""), ("1.in", "")]), "input.txt, because test data"),
    ] {
        let line = doubts_of(&plan)[0].describe();
        assert!(line.starts_with(&format!("a.py was judged without {expected}")), "{line}");
    }
}

#[test]
fn a_printed_text_names_no_test_data() {
    assert!(doubts_of(&plan(&[("a.py", "print('test%d' % 1)"), ("test1.txt", "")])).is_empty());
}

#[test]
fn many_programs_get_one_try_each() {
    let with = |count| with_many(count, ("py", "f()"), ("a.txt", "")).projects.remove(0);
    assert_eq!(with(PROGRAMS_MAX).tries.len(), 2);
    assert_eq!(with(PROGRAMS_MAX + 1).tries.len(), 1);
    assert!(with(PROGRAMS_MAX).doubts.is_empty());
    assert!(with(PROGRAMS_MAX + 1).doubts[0].describe().contains("without a.txt, because the hand-in has too many"));
}

#[test]
fn results_settle_doubts() {
    let lines = |verdict: &str, score: f64| {
        let project = plan(&[("a.c", "int main() {}"), ("b.c", ""), ("c.dat", "\0")]).projects.remove(0);
        let verdict = Some(verdict.to_owned());
        let mut best = Graded { verdict, score: score.try_into().ok(), used: vec!["b.c".into()], ..Graded::default() };
        let unsettled = doubts::unsettled(project.doubts, &[], &mut best);
        (Vec::from_iter(unsettled.into_iter().map(|doubt| doubt.kind)), best.notes.len())
    };
    let binary = Kind::Unfit(doubts::Unfit::NoText);
    assert_eq!(lines("compile_error", 0.0), (vec![Kind::TriedWith], 0));
    assert_eq!(lines("runtime_error", 0.0), (vec![binary], 0));
    assert_eq!(lines("wrong_answer", 0.0), (vec![], 1));
    assert_eq!(lines("runtime_error", 5.0), (vec![], 1));
}
