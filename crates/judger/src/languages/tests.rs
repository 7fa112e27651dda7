//! The built-in commands, the names that the judger finds in a source, and its changes for a driver.

use std::os::unix::fs::symlink;
use std::path::Path;
use std::process::Command;

use judge_relay_judging::java_outline::Outline;
use judge_relay_judging::job::File;
use judge_relay_judging::problem::{FileHash, Included};

use super::Languages;
use super::adaptation::{Adaptation, Sources};
use super::c::main_function;
use super::java::package::in_drivers_package;
use super::recipe::ClassNames;
use crate::sandbox::local::children;

/// The class to start, and the name of the file. `MAIN` stands for the method.
fn names(source: &str) -> [String; 2] {
    let source = source.replace("MAIN", "public static void main(String[] a) {}");
    let outline = Outline::read(&source);
    let class = outline.main_class("Main");
    assert!(class == "Main" || outline.declares(class));
    let names = ClassNames::of(&outline, class);
    [names.main, names.file]
}

fn without_main(start: &str) -> Option<Adaptation> {
    main_function::without_main(&Sources { start, further: Default::default() })
}

fn with_driver(class: &str) -> Included<File> {
    Included::<()> { driver: Some(class.to_owned()), ..Included::default() }.map(|_, ()| File::Text(String::new()))
}

fn in_package_of(driver: &str, included_text: &str, start: &str) -> Option<Adaptation> {
    in_drivers_package(&Sources { start, further: Default::default() }, &with_driver(driver), included_text)
}

/// Otherwise, the status would list a language that was never installed as not working.
#[test]
fn a_missing_toolchain_reports_no_version() {
    let folder = tempfile::tempdir().unwrap();
    for (name, path) in [("env", "/usr/bin/env"), ("sh", "/bin/sh"), ("tail", "/usr/bin/tail")] {
        assert!(Path::new(path).exists(), "{path}");
        symlink(path, folder.path().join(name)).unwrap();
    }
    for language in Languages::new("", None).unwrap().all() {
        let Some((program, arguments)) = language.version.split_first() else { continue };
        let output = children::output(Command::new(program).args(arguments).env("PATH", folder.path()));
        assert!(!output.is_ok_and(|output| output.status.success()), "{:?}", language.version);
    }
}

#[test]
fn only_the_starts_package_moves() {
    let further = [("B.java", "package a; class B {}"), ("C.java", "package c; class C {}")].into();
    let sources = Sources { start: "package a; class A {}", further };
    let adapted = in_drivers_package(&sources, &with_driver("Main"), "").unwrap();
    assert_eq!(Vec::from_iter(adapted.files), [("B.java".to_owned(), " class B {}".to_owned())]);
    assert!(in_drivers_package(&sources, &with_driver("Main"), "import a.B;").is_none());
}

#[test]
fn the_class_with_main_is_started() {
    for (source, expected) in [
        ("class A {} class B { MAIN }", ["B", "B"]),
        ("public final class A {} class B { MAIN }", ["B", "A"]),
        ("class A { MAIN } public class B { MAIN }", ["B", "B"]),
        ("public class A { MAIN } class Main { MAIN }", ["Main", "A"]),
        ("class Main { void main() {} } public class A { MAIN }", ["A", "A"]),
        ("class Main { static int n; public void main(String[] a) {} } class A { MAIN }", ["A", "A"]),
        ("class Main { public static void main() {} } class A { public static void main(String... a) {} }", ["A", "A"]),
        ("class Main { static void main(String[] a) {} } class A { MAIN }", ["A", "A"]),
        ("class A { MAIN } interface Main { static void main(String a[]) {} }", ["Main", "Main"]),
        ("class A {} class B { void main() {} }", ["B", "B"]),
        ("class A { public static class Main {} MAIN }", ["A", "A"]),
        ("/* public class X { */ package a . b; // class Y {\n enum E { ; MAIN }", ["a.b.E", "E"]),
        (r#"class A { char c = '{', d = '"'; String s = "\"{\\", t = """ "{ """; MAIN }"#, ["A", "A"]),
        ("@Uses({B.class}) public record R(int x) { MAIN }", ["R", "R"]),
        ("public record Pair(int x) {} void main() {}", ["Main", "Main"]),
    ] {
        assert_eq!(names(source), expected, "{source}");
    }
}

/// Random texts from 16 pieces, which `|` separates.
fn random_texts(pieces: &str) -> impl Iterator<Item = String> {
    let pieces: Vec<&str> = pieces.split('|').collect();
    (0..20_000_usize).map(move |seed| {
        let digits = FileHash::of(&seed.to_le_bytes()).to_string();
        digits.chars().take(seed % 32).map(|digit| pieces[digit.to_digit(16).unwrap() as usize]).collect()
    })
}

#[test]
fn any_text_gives_plain_names() {
    for source in random_texts("package |public |class |class A{|MAIN|é|$|;|.|}|(|\"|'|\\|/|*") {
        for name in names(&source) {
            let is_word = |part: &str| !part.is_empty() && part.chars().all(char::is_alphanumeric);
            assert!(name.split('.').all(is_word), "{name} in {source}");
        }
    }
}

#[test]
fn any_text_keeps_its_lines() {
    for source in random_texts("package a|main(|\n|R|1|é|{|;|)|}|(|\"|'|\\|/|*") {
        for adapted in without_main(&source).into_iter().chain(in_package_of("b.Main", &source, &source)) {
            assert_eq!(
                adapted.text.matches('\n').count(),
                source.matches('\n').count(),
                "{:?}: {source}",
                adapted.hints
            );
        }
    }
}

#[test]
fn only_the_function_main_is_renamed() {
    for before in
        ["int main_a, domain();", "/* main() */ f(\"main()\");", "n = 1'000;", "R\"x(\" main() )x\";", "it's\n"]
    {
        let adapted = without_main(&format!("{before} int\nmain () {{ f(); main(); }}")).unwrap();
        assert_eq!(adapted.text, format!("{before} int\nunused_main () {{ f(); unused_main(); }}"));
        assert!(without_main(before).is_none(), "{before}");
    }
    assert_eq!(without_main("int n; main() {}").unwrap().text, "int n; int unused_main() {}");
}

#[test]
fn a_package_stays_if_the_driver_names_it() {
    for (driver, text, expected) in [
        ("Main", "a.b.f(); // a.b.S", Some("/* ; */ \n class S {}")),
        ("c.Main", "", Some("/* ; */ package c;\n class S {}")),
        ("a.b.Main", "", None),
        ("Main", "import a.b.*;", None),
        ("Main", "a.b.S.f();", None),
    ] {
        let adapted = in_package_of(driver, text, "/* ; */ package a\n.b; class S {}");
        assert_eq!(adapted.map(|adapted| adapted.text).as_deref(), expected, "{driver} {text}");
    }
}
