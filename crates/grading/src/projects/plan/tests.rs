//! Hand-ins as tables of names and texts, and the submissions that they give.

use judge_relay_protocol::languages::{extension_of, language_of_extension};
use judge_relay_protocol::problem::{FileHash, Included};

use super::super::problem_files::Given;
use super::super::references::References;
use super::super::search::language_of_part;
use super::*;

type Files<'a> = &'a [(&'a str, &'a str)];

const JAVA_MAIN: &str = "public static void main(String[] arguments) {}";

fn plan_beside(problem: &ProblemFiles, texts: Files<'_>) -> Plan {
    plan_with_starts(problem, texts, |name| !may_be_of_tool(name))
}

fn plan_with_starts(problem: &ProblemFiles, texts: Files<'_>, may_start: fn(&str) -> bool) -> Plan {
    let file = |(name, text): &(&str, &str)| {
        let language = language_of_extension(name.rsplit_once('.').unwrap().1);
        let references = References::of(language.or(language_of_part(name)).unwrap_or_default(), text);
        let start_language = language.filter(|_| may_start(name)).map(str::to_owned);
        File { path: name.into(), name: name.to_string(), start_language, references }
    };
    let files: Vec<File> = texts.iter().map(file).collect();
    let mut read = |path: &Path| Ok(texts.iter().find(|(name, _)| path == Path::new(name)).unwrap().1.into());
    Plan::of("ann", &files, problem, &mut read)
}

fn plan(texts: Files<'_>) -> Plan {
    plan_beside(&ProblemFiles::default(), texts)
}

/// Each submission as its paths, the start first.
fn submitted(plan: &Plan) -> String {
    let describe = |planned: &Planned| match &planned.further_files {
        None => planned.start.display().to_string(),
        Some(files) => files.source_path.iter().chain(files.texts.keys()).cloned().collect::<Vec<_>>().join(" "),
    };
    plan.submissions.iter().map(describe).collect::<Vec<_>>().join(" | ")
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
        (&[("a b.py", "import b\nf()"), ("b.py", "")], "b.py"),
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
            "app/Main.java app/Cat.java src/classes/Dog.java",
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
        assert!(plan.doubts.is_empty(), "{texts:?}");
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
    let shared = plan(&[("a.py", "import c\nf()"), ("b.py", "import c\nf()"), ("c.py", "")]);
    assert_eq!(submitted(&shared), "");
    let why = &shared.skipped[Path::new("a.py")];
    assert!(why.is_failure() && why.to_string().contains("a.py, b.py"), "{why}");

    let mut loose = shared;
    loose.excuse();
    let why = &loose.skipped[Path::new("a.py")];
    assert!(!why.is_failure() && why.to_string().contains("a.py, b.py"), "{why}");

    let tried = plan(&[("a.py", "print(input())"), ("demo.py", "import a\nf()")]);
    assert_eq!(submitted(&tried), "a.py");
    assert_eq!(tried.doubts[0].describe(), "a.py was judged, but the program may start at demo.py");
}

#[test]
fn no_file_is_dropped_in_silence() {
    let texts = [("a.c", "int main() { F(1); }"), ("b.c", "DEFINE(F)")];
    let with_pattern = plan_with_starts(&ProblemFiles::default(), &texts, |name| name == "a.c");
    for plan in [plan(&texts), with_pattern] {
        assert!(matches!(plan.skipped[Path::new("b.c")], Skip::Unused));
        assert_eq!(plan.doubts[0].describe(), "a.c does not compile, and was judged without b.c");
    }
}

#[test]
fn a_tools_name_counts_only_if_unused() {
    check(&[
        (&[("a.py", "from setup import board\nf()"), ("setup.py", "")], "a.py setup.py"),
        (&[("a.js", "require('./game.config')"), ("game.config.js", "")], "a.js game.config.js"),
    ]);
    let plan = plan(&[("a.py", "f()"), ("setup.py", "import a\nsetup()")]);
    assert!(matches!(plan.skipped[Path::new("setup.py")], Skip::Hidden) && plan.doubts.is_empty());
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
        assert_eq!(Vec::from_iter(plan.doubts.iter().map(|doubt| doubt.kind)), [kind], "{texts:?}");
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
