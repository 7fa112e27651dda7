//! Tells the errors in a problem's driver from those in the student's files, by the paths that the messages name.

use judge_relay_judging::job::result::is_error_line;
use judge_relay_judging::problem::further_files::is_source;
use judge_relay_judging::problem::{FileHash, Included};
use regex::Regex;

use super::failure::{error_line, names_missing_source};
use crate::download::paths::file_name;

/// Captures the file of a frame in a stack trace of Python, Node.js or Java.
const FRAME: &str = r#"^\s+File "([^"<]+)", line \d|([^\s(]+\.(?:[cm]?js|java)):\d"#;
const SYNTAX_ERRORS: [&str; 3] = ["SyntaxError", "IndentationError", "TabError"];
/// How javac's usual syntax errors end. It parses each file by itself.
const JAVA_SYNTAX_ERRORS: [&str; 2] = [" expected", " while parsing"];

/// Where a failed program's error is.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ErrorSite {
    /// Any wrong answer, and any crash in the student's code, because the driver may have passed it wrong arguments.
    #[default]
    Unknown,
    /// It's not in the student's files. The student may still have caused it, for example with a wrong signature.
    Driver,
    /// The student's own files don't compile or parse, regardless of the problem's.
    OwnFile,
    /// It's in the student's files, but a mistake in a header or class of the problem would show there too.
    DependentFile,
    /// The same, and the problem's files have an error of their own.
    Both,
    /// They use a file or a name that doesn't exist. The problem may have been meant to provide it.
    OwnReference,
}

/// The files that a problem puts beside a program.
#[derive(Clone, Copy)]
pub struct DriverFiles<'a>(&'a Included<FileHash>);

impl<'a> DriverFiles<'a> {
    /// `None` unless they include a source in this language.
    pub fn of(language: &str, included: &'a Included<FileHash>) -> Option<DriverFiles<'a>> {
        included.files.keys().any(|path| is_source(language, path)).then_some(DriverFiles(included))
    }

    pub fn site_of_compile_error(self, message: &str) -> ErrorSite {
        let Included { compiled, includes_submission, .. } = self.0;
        let errors = || message.lines().filter(|line| is_error_line(line));
        for line in errors() {
            let path = path_of(line);
            if self.is_students(path) {
                return if names_missing_source(line) {
                    ErrorSite::OwnReference
                } else if self.is_independent(line) {
                    ErrorSite::OwnFile
                } else if !includes_submission && errors().any(|other| self.has(path_of(other))) {
                    ErrorSite::Both
                } else {
                    ErrorSite::DependentFile
                };
            }
            // If both are compiled as one unit, this error can cause later ones in the student's files.
            if self.has(path) && (*includes_submission || !compiled.iter().any(|source| source == path)) {
                break;
            }
        }
        ErrorSite::Driver
    }

    pub fn site_of_crash(self, error_output: &str) -> ErrorSite {
        let Ok(frame) = Regex::new(FRAME) else { return ErrorSite::Unknown };
        let lines = error_output.lines().filter(|line| !line.trim_start().starts_with("at java."));
        let paths = Vec::from_iter(lines.filter_map(|line| path_of_frame(&frame, line)));
        let is_syntax_error = |line: &str| SYNTAX_ERRORS.iter().any(|name| line.starts_with(name));
        if paths.is_empty() {
            ErrorSite::Unknown
        } else if paths.iter().all(|path| self.has_named(path)) {
            ErrorSite::Driver
        } else if error_line(error_output).is_some_and(is_syntax_error) {
            ErrorSite::OwnFile
        } else {
            ErrorSite::Unknown
        }
    }

    /// Removes what a compiler says about the driver regardless of the student: its warnings, and its errors too if
    /// the student's files have their own. Quoted lines and notes stay with the warning or error that they follow.
    pub fn without_drivers_faults(self, message: &str, site: ErrorSite) -> String {
        let has_own_errors = !matches!(site, ErrorSite::Driver | ErrorSite::Unknown);
        let mut is_kept = true;
        let mut kept = String::new();
        for line in message.split_inclusive('\n') {
            let path = path_of(line);
            if is_error_line(line) {
                is_kept = !has_own_errors || !self.has(path);
            } else if !line.starts_with(char::is_whitespace) && !line.contains(": note: ") {
                let begins_diagnostic = line.contains(": warning: ") || line.contains(": In ");
                is_kept = !self.has(path) && if begins_diagnostic { self.is_students(path) } else { is_kept };
            }
            if is_kept {
                kept += line;
            }
        }
        kept
    }

    /// Removes the driver's frames and warnings from a program's error output, along with the lines that they quote.
    pub fn without_drivers_frames(self, error_output: &str) -> String {
        let Ok(frame) = Regex::new(FRAME) else { return String::new() };
        let indentation = |line: &str| line.len() - line.trim_start_matches([' ', '\t']).len();
        let mut lines = error_output.split_inclusive('\n').peekable();
        let mut kept = String::new();
        while let Some(line) = lines.next() {
            let frames_path = path_of_frame(&frame, line);
            if !self.has_named(frames_path.unwrap_or(path_of(line))) {
                kept += line;
                continue;
            }
            // Node.js begins with the place, and quotes its line without indenting it.
            if frames_path.is_some_and(|path| line.starts_with(path)) {
                lines.next();
                lines.next_if(|marker| marker.trim_start().starts_with('^'));
            }
            let is_quote = |next: &&str| indentation(next) > indentation(line) && !frame.is_match(next);
            while lines.next_if(is_quote).is_some() {}
        }
        kept
    }

    /// Whether the problem's files can't have caused this error in the student's file.
    fn is_independent(self, error: &str) -> bool {
        let Included { files, compiled, includes_submission, .. } = self.0;
        let may_have_header = files.keys().any(|path| !compiled.contains(path));
        let is_from_c_compiler = is_source("cpp", path_of(error)) && error.contains(" error: ");
        (is_from_c_compiler && !includes_submission && !may_have_header)
            || JAVA_SYNTAX_ERRORS.iter().any(|end| error.ends_with(end))
    }

    /// A stack trace has absolute paths, or only names.
    fn has_named(self, path: &str) -> bool {
        self.0.files.keys().any(|own| file_name(own) == file_name(path))
    }

    fn has(self, path: &str) -> bool {
        self.0.files.contains_key(path)
    }

    /// The toolchain's files have absolute paths, and a tool such as `collect2` has no extension.
    fn is_students(self, path: &str) -> bool {
        !self.has(path) && !path.starts_with(['/', '(']) && path.contains('.')
    }
}

/// `None` for a library's frame, and for any other line.
fn path_of_frame<'l>(frame: &Regex, line: &'l str) -> Option<&'l str> {
    let path = frame.captures(line)?.iter().skip(1).flatten().next()?.as_str();
    Some(path).filter(|path| !path.contains("/lib/"))
}

/// The file that a line of a compiler's or linker's message begins with.
fn path_of(line: &str) -> &str {
    let line = line.split_once("/ld: ").map_or(line, |(_, rest)| rest);
    line.split(':').next().unwrap_or_default().trim_start_matches("./")
}

#[cfg(test)]
mod tests {
    use super::ErrorSite::{Both, DependentFile, Driver, OwnFile, OwnReference, Unknown};
    use super::*;

    const IN_DRIVER: &str = "main.c: In function 'main':\nmain.c:3:9: error: expected ';'\n    3 | jury()\n";
    const IN_HEADER: &str = "In file included from solution.c:1:\nlist.h:2:1: error: unknown type name 'itn'\n";
    const IN_OWN_FILE: &str = "solution.c: In function 'f':\nsolution.c:1:5: error: 'm' undeclared\n    1 | m\n";
    const NOT_LINKED: &str = "/usr/bin/ld: main.o: in function `main':\n\
        main.c:(.text+0x1a): undefined reference to `twice'\ncollect2: error: ld returned 1 exit status\n";

    fn included(includes_submission: bool) -> Included<FileHash> {
        let paths = ["main.c", "list.h", "main.py", "main.js", "Main.java"];
        Included {
            files: paths.map(|path| (path.to_owned(), FileHash::of(b""))).into(),
            compiled: vec!["main.c".to_owned(), "Main.java".to_owned()],
            submission: None,
            includes_submission,
            driver: None,
            needs_class_path: false,
        }
    }

    #[test]
    fn a_compile_error_is_the_students_only_in_their_file() {
        for (parts, includes_submission, site) in [
            (&[IN_DRIVER][..], false, Driver),
            (&[NOT_LINKED], false, Driver),
            (&["/usr/include/vector:5:1: error: no match\n"], false, Driver),
            (&[], false, Driver),
            (&[IN_OWN_FILE], false, DependentFile),
            (&["/usr/bin/ld: solution.c:(.text+0x9): undefined reference to `helper'\n"], false, OwnReference),
            (&["solution.c:1:10: fatal error: stack.h: No such file or directory\n"], false, OwnReference),
            (&[IN_DRIVER, IN_OWN_FILE], false, Both),
            (&[IN_OWN_FILE, IN_DRIVER], false, Both),
            (&[IN_OWN_FILE, IN_DRIVER], true, DependentFile),
            (&[IN_DRIVER, IN_OWN_FILE], true, Driver),
            (&[IN_HEADER, IN_OWN_FILE], false, Driver),
        ] {
            let message = parts.concat();
            assert_eq!(DriverFiles(&included(includes_submission)).site_of_compile_error(&message), site, "{message}");
        }
    }

    #[test]
    fn an_error_is_certainly_the_students_if_the_problem_cannot_cause_it() {
        let in_java = "Main.java:3: error: cannot find symbol\n";
        for (driver, parts, site) in [
            ("main.c", [IN_DRIVER, IN_OWN_FILE], OwnFile),
            ("main.c", ["solution.c:(.text+0x0): multiple definition of `twice'\n", ""], DependentFile),
            ("Main.java", ["Twice.java:1: error: ';' expected\n", in_java], OwnFile),
            ("Main.java", ["Twice.java:1: error: Twice does not override twise(int)\n", in_java], Both),
        ] {
            let files = [(driver.to_owned(), FileHash::of(b""))].into();
            let without_headers = Included { files, compiled: vec![driver.to_owned()], ..included(false) };
            assert_eq!(DriverFiles(&without_headers).site_of_compile_error(&parts.concat()), site, "{parts:?}");
        }
    }

    #[test]
    fn a_stack_trace_keeps_the_exception_and_the_students_frames() {
        let driver = "  File \"/w/main.py\", line 2, in <module>\n    jury(twice(n))\n         ^^^^^^^^\n";
        let own = "  File \"/w/solution.py\", line 1\n    return n // 0\nZeroDivisionError\n";
        let import = "ImportError: cannot import name 'twice'\n";
        let in_node = "\nTypeError: x\n    at f (/w/solution.js:1:1)\n";
        let own_node = "/w/solution.js:1\nreturn x\n       ^\n\nReferenceError: x\n";
        let in_java = "Exception\n\tat Stack.pop(Stack.java:3)\n";
        for (before, kept, after) in [
            (driver, own, ""),
            (driver, import, driver),
            ("/w/main.py:3: SyntaxWarning: invalid escape\n  jury()\n", own, ""),
            ("/w/main.js:1\njury()\n^\n", in_node, "    at Object.f (/w/main.js:1:1)\n"),
            ("file:///w/main.js:1\n  jury()\n  ^\n", in_node, ""),
            ("", own_node, ""),
            ("", in_java, "\tat Main.main(Main.java:5)\n"),
        ] {
            assert_eq!(DriverFiles(&included(false)).without_drivers_frames(&[before, kept, after].concat()), kept);
        }
    }

    #[test]
    fn a_crash_is_the_drivers_unless_the_students_code_was_running() {
        let driver = "Traceback:\n  File \"/w/main.py\", line 2, in <module>\n";
        let own = "  File \"/w/solution.py\", line 1\n";
        let library = "  File \"/usr/lib/python3/json.py\", line 9\n";
        let scanner = "\tat java.base/java.util.Scanner.next(Scanner.java:9)\n";
        for (output, site) in [
            (format!("{driver}NameError: name 'sys' is not defined"), Driver),
            (format!("{driver}{library}ValueError"), Driver),
            (format!("{driver}{own}TypeError"), Unknown),
            (format!("{driver}{own}IndentationError: unexpected indent"), OwnFile),
            (format!("Exception\n{scanner}\tat Main.main(Main.java:5)"), Driver),
            ("Exception\n\tat Stack.pop(Stack.java:3)\n\tat Main.main(Main.java:5)".to_owned(), Unknown),
            ("/w/main.js:1\nReferenceError: x\n    at run (node:internal/loader:12:1)".to_owned(), Driver),
            ("/w/solution.js:1\nSyntaxError: x\n    at Object.f (/w/main.js:1:1)".to_owned(), OwnFile),
            (String::new(), Unknown),
        ] {
            assert_eq!(DriverFiles(&included(false)).site_of_crash(&output), site, "{output}");
        }
    }

    #[test]
    fn only_what_the_student_caused_is_quoted() {
        let warning = "main.c:2:1: warning: implicit declaration\n    2 | jury\nmain.c:1:1: note: include it\n";
        let conflict = "solution.c:1:6: error: conflicting types\nmain.c:2:5: note: declared here\n    2 | int f();\n";
        let in_java = "Main.java:3: error: ';' expected\njury()\n      ^\n";
        let own_java = "Stack.java:1: error: ';' expected\nint x\n     ^\n";
        let hint = "Note: a hint\n";
        for (message, site, kept) in [
            ([hint, IN_DRIVER, IN_OWN_FILE].concat(), OwnFile, [hint, IN_OWN_FILE].concat()),
            ([conflict, warning, IN_DRIVER].concat(), OwnFile, conflict.to_owned()),
            ([in_java, own_java].concat(), OwnReference, own_java.to_owned()),
            ([warning, in_java].concat(), Driver, in_java.to_owned()),
            (NOT_LINKED.to_owned(), Driver, NOT_LINKED.to_owned()),
        ] {
            assert_eq!(DriverFiles(&included(false)).without_drivers_faults(&message, site), kept);
        }
    }
}
