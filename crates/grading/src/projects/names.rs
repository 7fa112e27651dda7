//! What the name of a file in a hand-in tells: whether it is a test, or a tool has made it.

use std::sync::LazyLock;

use judge_relay_protocol::problem::further_files::is_loaded_unasked;
use regex::Regex;

use crate::download::paths::common_folder;

/// The folders and files of IDEs and build tools, as far as they can look like a program.
const OF_TOOLS: &str = r"(?x) (?:^|/) (?:
    (?: CMakeFiles | cmake-build-[^/]* | generated-sources | nbproject | site-packages | venv ) /
    | package-info\.java $ )";
/// Tools have such files, but a student may also give a module such a name.
const MAYBE_OF_TOOLS: &str = r"(?:^|/)setup\.py$|\.config\.[cm]?js$";
const TEST: &str = r"(?:^|/)(?i:test)|[_.-](?i:tests?|tester|spec)[\d_./-]|(?:Tests?|Tester)[\d_./-]";
/// A program may read such a file only on its author's computer, and would then ignore the case's input.
const TEST_DATA: &str =
    r"(?ix) (?:^|/) (?: input | output | sample | test | (?:in|out)[\d_.-] ) [^/]* $ | \.(?:in|inp|out|ans) $";

static PATTERNS: LazyLock<[Option<Regex>; 4]> =
    LazyLock::new(|| [OF_TOOLS, MAYBE_OF_TOOLS, TEST, TEST_DATA].map(|pattern| Regex::new(pattern).ok()));

pub(super) fn is_of_tool(name: &str) -> bool {
    let [of_tools, ..] = &*PATTERNS;
    is_loaded_unasked(name) || matches(of_tools, name)
}

/// Such a file is no start, but a program may use it.
pub(super) fn may_be_of_tool(name: &str) -> bool {
    let [_, maybe_of_tools, ..] = &*PATTERNS;
    matches(maybe_of_tools, name)
}

/// The folders that the file shares with the path `beside` tell nothing, because a project may be named `Test1`.
pub(super) fn is_test(name: &str, beside: &str) -> bool {
    let [.., test, _] = &*PATTERNS;
    matches(test, &name[common_folder(name, beside).len()..])
}

pub(super) fn is_test_data(name: &str) -> bool {
    let [.., test_data] = &*PATTERNS;
    matches(test_data, name)
}

fn matches(pattern: &Option<Regex>, name: &str) -> bool {
    pattern.as_ref().is_some_and(|pattern| pattern.is_match(name))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_tell_tests_and_tools() {
        for name in ["test_a.py", "a_test.c", "src/test/A.java", "StackTester.java", "a.spec.js", "__tests__/a.js"] {
            assert!(is_test(name, ""), "{name}");
        }
        for name in ["venv/bin/a.py", "build/CMakeFiles/3.28/id.c", "src/module-info.java"] {
            assert!(is_of_tool(name), "{name}");
        }
        for name in ["setup.py", "app/jest.config.js"] {
            assert!(may_be_of_tool(name) && !is_of_tool(name), "{name}");
        }
        for name in ["input.txt", "data/in1.txt", "1.in"] {
            assert!(is_test_data(name), "{name}");
        }
        for name in ["shortest.py", "contest/Main.java", "build.py", "inventory.txt", "special.c"] {
            assert!(!is_test(name, "") && !is_of_tool(name) && !is_test_data(name), "{name}");
        }
    }
}
