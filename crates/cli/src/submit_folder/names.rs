//! What the name of a file in a hand-in tells: what the student called it, and whether a tool has made it.

use std::path::Path;
use std::sync::LazyLock;

use judge_relay_protocol::problem::further_files::is_loaded_unasked;
use regex::Regex;
use unicode_normalization::UnicodeNormalization;

use super::files::Program;
use super::{platforms, zips};

/// What Canvas, Blackboard and browsers add to a name that they have seen before: `util-1.h`, `util(1).h`.
const UPLOAD_NUMBER: &str = r"(?:-\d+|-[[:xdigit:]]{8}(?:-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}| ?\(\d+\))+(\.\w+)$";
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

static PATTERNS: LazyLock<[Option<Regex>; 5]> = LazyLock::new(|| {
    [UPLOAD_NUMBER, OF_TOOLS, MAYBE_OF_TOOLS, TEST, TEST_DATA].map(|pattern| Regex::new(pattern).ok())
});

/// The path of a file within its hand-in, without what the platform has put before it. `program` is any program of
/// that hand-in, and `folder` has all hand-ins.
pub(super) fn within_hand_in(folder: &Path, program: &Program, file: &Path) -> String {
    let outer = zips::on_disk(file);
    let relative = outer.strip_prefix(folder).unwrap_or(outer);
    let name = match &program.own_folder {
        Some(own_folder) => composed(relative.strip_prefix(own_folder).unwrap_or(relative)),
        None => without_prefix(&composed(Path::new(outer.file_name().unwrap_or_default())), &program.user),
    };
    match zips::split(file) {
        Some((_, member)) => format!("{}/{}", stem(&name), composed(member)),
        None => name,
    }
}

/// macOS writes `ö` as two characters.
pub(super) fn composed(path: &Path) -> String {
    path.to_string_lossy().nfc().collect()
}

/// If all users share one folder, a file's name begins with its user: `leeann_101_9001_util.h` or `ann-util.h`.
fn without_prefix(name: &str, user: &str) -> String {
    let of_platform = platforms::recognise(name).and_then(|known| Some((known.attempt, known.file_name?)));
    match of_platform {
        Some((Some(attempt), file_name)) => format!("{attempt}/{file_name}"),
        Some((None, file_name)) => file_name.to_owned(),
        None => {
            name.split_once(user).and_then(|(_, rest)| rest.strip_prefix(['_', '-', ' '])).unwrap_or(name).to_owned()
        }
    }
}

pub(super) fn without_upload_number(name: &str) -> Option<String> {
    let [number, ..] = &*PATTERNS;
    number.as_ref().filter(|number| number.is_match(name)).map(|number| number.replace(name, "$1").into_owned())
}

pub(super) fn is_of_tool(name: &str) -> bool {
    let [_, of_tools, ..] = &*PATTERNS;
    is_loaded_unasked(name) || matches(of_tools, name)
}

/// Such a file is no start, but a program may use it.
pub(super) fn may_be_of_tool(name: &str) -> bool {
    let [_, _, maybe_of_tools, ..] = &*PATTERNS;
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

/// The path without its extension.
pub(super) fn stem(path: &str) -> &str {
    path.rsplit_once('.').filter(|(_, extension)| !extension.contains('/')).map_or(path, |(stem, _)| stem)
}

/// Empty, or with `/` at its end.
pub(super) fn folder(path: &str) -> &str {
    &path[..path.rfind('/').map_or(0, |at| at + 1)]
}

pub(super) fn file_name(path: &str) -> &str {
    &path[folder(path).len()..]
}

/// The deepest folder that has both paths.
pub(super) fn common_folder<'a>(one: &'a str, other: &str) -> &'a str {
    let equal_bytes = one.bytes().zip(other.bytes()).take_while(|(one, other)| one == other).count();
    folder(&one[..one.floor_char_boundary(equal_bytes)])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_platforms_name_is_restored() {
        for (name, restored) in [
            ("leeann_LATE_101_9001_my_util-2.py", "my_util.py"),
            ("leeann_101_9001_Util-0a1b2c3d-0000-4000-8000-0123456789ab-1.java", "Util.java"),
            ("anon_x7Kp2_9001_my_util.py", "my_util.py"),
            ("Ann Lee_51_assignsubmission_file_my_util.py", "my_util.py"),
            ("Week 1_alee_attempt_2030-01-31-10-00-00_my_util(1).py", "2030-01-31-10-00-00/my_util.py"),
            ("week1_ann-my_util.py", "my_util.py"),
        ] {
            let name = without_prefix(name, "ann");
            assert_eq!(without_upload_number(&name).unwrap_or(name), restored);
        }
    }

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
