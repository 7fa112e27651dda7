//! Finds two things that work in a student's IDE and fail here: several readers of the input, and a hidden class.

use std::collections::BTreeMap;

use judge_relay_judging::java_outline::Outline;
use judge_relay_judging::tokenizer::{self, is_in_word};

use crate::languages::Hint;

/// The classes of `java.lang`, `java.util` and `java.io` whose names students also choose.
const LIBRARY: [(&str, &str); 3] = [
    (
        "lang",
        "Boolean Character Comparable Double Error Exception Integer Iterable Long Math Number Object Process Record \
         String StringBuilder System",
    ),
    (
        "util",
        "ArrayDeque ArrayList Arrays Calendar Collection Collections Comparator Date Deque HashMap HashSet Iterator \
         LinkedList List Map Objects Optional PriorityQueue Queue Random Scanner Set Stack StringTokenizer \
         TreeMap TreeSet Vector",
    ),
    ("io", "BufferedReader Console File FileReader FileWriter Reader Writer"),
];

/// Where a statement stands.
#[derive(Clone, Copy, Default)]
struct Scope<'a> {
    /// The method whose calls run it, or the class for a field of each object. Empty for a static field.
    owner: &'a str,
    is_in_loop: bool,
}

/// Whether `System.in` is wrapped in two places, in a loop, or in a method that is itself called in one of these ways.
pub fn has_several_readers<'a>(files: impl Iterator<Item = &'a Vec<&'a str>>) -> bool {
    let mut readers = Vec::new();
    let mut is_repeated = BTreeMap::new();
    let mut uses_readln = false;
    for tokens in files {
        uses_readln |= readln_arguments(tokens).next().is_some();
        let mut blocks = Vec::new();
        let mut scope = Scope::default();
        let mut parentheses = 0_usize;
        for index in 0..tokens.len() {
            match tokens[index..] {
                ["for" | "while" | "do", ..] => scope.is_in_loop = true,
                ["static", ..] => scope.owner = "",
                ["class", name, ..] => scope.owner = name,
                ["(", ..] => parentheses += 1,
                [")", ..] => parentheses = parentheses.saturating_sub(1),
                ["{", ..] => blocks.push(scope),
                ["}", ..] => _ = blocks.pop(),
                _ => {}
            }
            if tokens[index] == "}" || (tokens[index] == ";" && parentheses == 0) {
                scope = blocks.last().copied().unwrap_or_default();
            }
            match tokens[index..] {
                [_, "Scanner" | "InputStreamReader", "(", "System", ".", "in", ..] => readers.push(scope),
                [before, name, "(", ..] if is_type(before) && name.starts_with(is_in_word) => scope.owner = name,
                [_, name, "(", ..] => {
                    is_repeated.entry(name).and_modify(|again| *again = true).or_insert(scope.is_in_loop);
                }
                _ => {}
            }
        }
    }
    // All calls of `IO.readln` share one reader.
    readers.len() + usize::from(uses_readln) > 1
        || readers.iter().any(|scope| scope.is_in_loop || is_repeated.get(scope.owner) == Some(&true))
}

/// The token after the opening parenthesis, for each call of Java 25's `IO.readln`.
pub fn readln_arguments<'a>(tokens: &[&'a str]) -> impl Iterator<Item = &'a str> {
    let is_imported = tokens.windows(4).any(|window| matches!(window, ["IO", ".", "*" | "readln", ";"]));
    let has_own_class = tokens.windows(2).any(|window| window == ["class", "IO"]);
    tokens.windows(5).filter(move |_| !has_own_class).filter_map(move |window| match *window {
        ["IO", ".", "readln", "(", first] => Some(first),
        [_, before, "readln", "(", first] if is_imported && before != "." => Some(first),
        _ => None,
    })
}

/// Whether a method's name after this token is declared, and not called.
fn is_type(token: &str) -> bool {
    token == "]" || (token.starts_with(is_in_word) && !matches!(token, "do" | "else" | "new" | "return"))
}

/// A class of the submission wins over `import java.util.*`. It must stay, because the task may ask for a `Stack`.
pub fn hidden_class(start: &str, sources: &[&str], included_text: &str) -> Option<Hint> {
    let code = tokenizer::code("java", included_text);
    let has = |tokens: &[&str]| code.windows(tokens.len()).any(|window| window == tokens);
    let asked = Outline::read(start).public_class();
    let outlines: Vec<Outline<'_>> = sources.iter().map(|source| Outline::read(source)).collect();
    let mut imported = LIBRARY.into_iter().filter(|(package, _)| *package == "lang" || has(&[*package, ".", "*"]));
    imported.find_map(|(package, classes)| {
        let mut own = classes.split(' ').filter(|class| outlines.iter().any(|outline| outline.declares(class)));
        let class = own.find(|class| asked != Some(*class) && has(&[*class]) && !has(&[".", *class]))?;
        Some(Hint::HiddenClass { package, class })
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn several_readers() {
        for (members, is_found) in [
            ("void main() { a = NEW.next(); b = NEW.next(); }", true),
            ("void main() { for (;;) NEW.next(); }", true),
            ("static int read() { return NEW.next(); } void main() { f(read() + read()); }", true),
            ("int[] read() { if (a) { in = NEW; } } void main() { while (a) { read(); } }", true),
            ("Scanner in = NEW; static void main() { new A(); new A(); }", true),
            ("void main() { IO.readln(); NEW.next(); }", true),
            ("void main() { IO.readln(); for (;;) IO.readln(); }", false),
            ("static Scanner in = NEW; static void main() { new A(); new A(); }", false),
            ("void run() { for (;;) { } in = NEW; while (a) in.next(); } void main() { run(); /* NEW */ }", false),
        ] {
            let source = format!("class A {{ {members} }}").replace("NEW", "new Scanner(System.in)");
            assert_eq!(has_several_readers([tokenizer::code("java", &source)].iter()), is_found, "{members}");
        }
    }

    #[test]
    fn hidden_classes() {
        let sources = ["public class Stack {}", "class List {} class Math {}"];
        for (driver, is_found) in [
            ("import java.util.*; List a;", true),
            ("Math.abs(1)", true),
            ("import java.util.*; import java.util.List; List a;", false),
            ("import java.util.*; Stack a; // List", false),
            ("List a;", false),
        ] {
            assert_eq!(hidden_class(sources[0], &sources, driver).is_some(), is_found, "{driver}");
        }
    }
}
