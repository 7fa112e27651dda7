//! Keeps a driver's own errors and warnings out of what a student reads, by the paths that the messages name.

use judge_relay_judging::job::result::is_error_line;
use judge_relay_judging::problem::further_files::is_source;
use judge_relay_judging::problem::{FileHash, Included};

/// The files that a problem puts beside a program.
#[derive(Clone, Copy)]
pub struct DriverFiles<'a>(&'a Included<FileHash>);

impl<'a> DriverFiles<'a> {
    /// `None` unless they include a source in this language.
    pub fn of(language: &str, included: &'a Included<FileHash>) -> Option<DriverFiles<'a>> {
        included.files.keys().any(|path| is_source(language, path)).then_some(DriverFiles(included))
    }

    /// Removes what a compiler says about the driver regardless of the student: its warnings, and its errors too if
    /// the student's files have their own. Quoted lines and notes stay with the warning or error that they follow.
    pub fn without_drivers_faults(self, message: &str) -> String {
        let has_own_errors = self.has_own_errors(message);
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

    /// Whether the student's files have an error that doesn't merely follow from one in the problem's.
    fn has_own_errors(self, message: &str) -> bool {
        let Included { compiled, includes_submission, .. } = self.0;
        // If both are compiled as one unit, such an error can cause later ones in the student's files.
        let spreads = |path: &str| self.has(path) && (*includes_submission || !compiled.iter().any(|one| one == path));
        let paths = message.lines().filter(|line| is_error_line(line)).map(path_of);
        paths.take_while(|path| !spreads(path)).any(|path| self.is_students(path))
    }

    fn has(self, path: &str) -> bool {
        self.0.files.contains_key(path)
    }

    /// The toolchain's files have absolute paths, and a tool such as `collect2` has no extension.
    fn is_students(self, path: &str) -> bool {
        !self.has(path) && !path.starts_with(['/', '(']) && path.contains('.')
    }
}

/// The file that a line of a compiler's or linker's message begins with.
fn path_of(line: &str) -> &str {
    let line = line.split_once("/ld: ").map_or(line, |(_, rest)| rest);
    line.split(':').next().unwrap_or_default().trim_start_matches("./")
}

#[cfg(test)]
mod tests {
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
    fn an_error_is_the_students_only_in_their_file() {
        for (parts, includes_submission, is_own) in [
            (&[IN_DRIVER][..], false, false),
            (&[NOT_LINKED], false, false),
            (&["/usr/include/vector:5:1: error: no match\n"], false, false),
            (&[IN_OWN_FILE], false, true),
            (&[IN_DRIVER, IN_OWN_FILE], false, true),
            (&[IN_OWN_FILE, IN_DRIVER], true, true),
            (&[IN_DRIVER, IN_OWN_FILE], true, false),
            (&[IN_HEADER, IN_OWN_FILE], false, false),
        ] {
            let message = parts.concat();
            assert_eq!(DriverFiles(&included(includes_submission)).has_own_errors(&message), is_own, "{message}");
        }
    }

    #[test]
    fn only_what_the_student_caused_is_quoted() {
        let warning = "main.c:2:1: warning: implicit declaration\n    2 | jury\nmain.c:1:1: note: include it\n";
        let conflict = "solution.c:1:6: error: conflicting types\nmain.c:2:5: note: declared here\n    2 | int f();\n";
        let in_java = "Main.java:3: error: ';' expected\njury()\n      ^\n";
        let own_java = "Stack.java:1: error: ';' expected\nint x\n     ^\n";
        let hint = "Note: a hint\n";
        for (message, kept) in [
            ([hint, IN_DRIVER, IN_OWN_FILE].concat(), [hint, IN_OWN_FILE].concat()),
            ([conflict, warning, IN_DRIVER].concat(), conflict.to_owned()),
            ([in_java, own_java].concat(), own_java.to_owned()),
            ([warning, in_java].concat(), in_java.to_owned()),
            (NOT_LINKED.to_owned(), NOT_LINKED.to_owned()),
        ] {
            assert_eq!(DriverFiles(&included(false)).without_drivers_faults(&message), kept);
        }
    }
}
