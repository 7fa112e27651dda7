//! The names that the judger finds in a Java source.

#[path = "../../../crates/judger/src/languages/java.rs"]
mod java;

use judge_relay_protocol::problem::FileHash;

use self::java::Outline;

/// The class to start, and the name of the file. `MAIN` stands for the method.
fn names(source: &str) -> [String; 2] {
    let source = source.replace("MAIN", "public static void main(String[] a) {}");
    let outline = Outline::read(&source);
    let class = outline.main_class("Main");
    assert!(class == "Main" || outline.declares(class));
    let names = outline.names(class);
    [names.main, names.file]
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

#[test]
fn any_text_gives_plain_names() {
    let pieces: Vec<&str> = "package |public |class |class A{|MAIN|é|$|;|.|}|(|\"|'|\\|/|*".split('|').collect();
    for seed in 0..20_000_usize {
        let digits = FileHash::of(&seed.to_le_bytes()).to_string();
        let chosen = digits.chars().take(seed % 32).map(|digit| pieces[digit.to_digit(16).unwrap() as usize]);
        let source: String = chosen.collect();
        for name in names(&source) {
            let is_word = |part: &str| !part.is_empty() && part.chars().all(char::is_alphanumeric);
            assert!(name.split('.').all(is_word), "{name} in {source}");
        }
    }
}
