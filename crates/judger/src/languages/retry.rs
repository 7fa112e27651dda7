//! Decides which other commands are tried after a compile error.

use std::sync::LazyLock;

use regex_lite::Regex;

pub const ONLINE_JUDGE: &str = "ONLINE_JUDGE";
const WITHOUT_MACRO: &str = "Note: the source compiles only without ONLINE_JUDGE, so that was left undefined.\n";

/// The usual use of the macro: statements that open the author's own files. More statements cure no compile error.
static OPENS_OWN_FILES: LazyLock<Option<Regex>> =
    LazyLock::new(|| Regex::new(r"[;{}]\s*#ifndef ONLINE_JUDGE\s+(?:(?:std::)?freopen *\([^()\n]*\);\s*)+#endif").ok());

#[derive(Clone)]
pub struct Retry {
    pub compile: Vec<String>,
    /// Begins the compiler's message if this command succeeds. May be empty.
    pub note: &'static str,
}

/// The forms of one program's compile command.
pub struct Commands {
    pub first: Vec<String>,
    /// With the standard of the long form, unless the request names one.
    pub older: Vec<String>,
    pub older_without_macro: Vec<String>,
}

impl Commands {
    /// The commands that could compile this text although the first has failed, in the order to try them.
    pub fn retries(self, text: &str) -> Vec<Retry> {
        // The first standard is tried again before the older one, which would leave `strdup` and its like undeclared.
        let mut retries = vec![
            Retry { compile: permissive(self.first.clone()), note: "" },
            Retry { compile: permissive(self.older), note: "" },
        ];
        if may_fail_by_macro(text) {
            retries.push(Retry { compile: permissive(self.older_without_macro), note: WITHOUT_MACRO });
        }
        retries.dedup_by(|later, earlier| later.compile == earlier.compile);
        retries.retain(|retry| retry.compile != self.first);
        retries
    }
}

/// From version 14 on, gcc refuses textbook C, such as `main()` without a type. Older versions warn of the flag, so it
/// must not meet an operator's `-Werror`.
fn permissive(mut compile: Vec<String>) -> Vec<String> {
    let compiler = compile.first().and_then(|path| path.rsplit('/').next()).unwrap_or_default();
    let is_gcc = compiler.split('-').any(|word| word == "gcc");
    if is_gcc && !compile.iter().any(|argument| argument == "-Werror") {
        compile.push("-fpermissive".to_owned());
    }
    compile
}

fn may_fail_by_macro(text: &str) -> bool {
    let harmless = OPENS_OWN_FILES.as_ref().map_or(0, |pattern| pattern.find_iter(text).count());
    text.matches(ONLINE_JUDGE).count() > harmless
}

#[cfg(test)]
mod tests {
    use super::*;

    fn retries(compiler: &str, older_standard: &str, text: &str) -> Vec<String> {
        let command = |flags: &str| format!("{compiler} {flags}").split(' ').map(str::to_owned).collect();
        let commands = Commands {
            first: command("new -D"),
            older: command(&format!("{older_standard} -D")),
            older_without_macro: command(older_standard),
        };
        commands.retries(text).iter().map(|retry| retry.compile[1..].join(" ")).collect()
    }

    #[test]
    fn only_c_becomes_permissive() {
        assert_eq!(retries("gcc", "old", ""), ["new -D -fpermissive", "old -D -fpermissive"]);
        assert_eq!(retries("/opt/bin/gcc-14", "new", ""), ["new -D -fpermissive"]);
        assert_eq!(retries("gcc -Werror", "old", ""), ["-Werror old -D"]);
        assert_eq!(retries("g++", "old", ""), ["old -D"]);
        assert!(retries("g++", "new", "").is_empty());
    }

    #[test]
    fn the_macro_goes_if_that_can_help() {
        let opens = "int main() {\r\n#ifndef ONLINE_JUDGE\r\n  freopen(\"in\", \"r\", stdin);\r\n";
        assert_eq!(retries("g++", "old", &format!("{opens}#endif")), ["old -D"]);
        for rest in ["int n;\n#endif", "#else\nmistake\n#endif", "#endif\nint ONLINE_JUDGE;"] {
            assert_eq!(retries("g++", "old", &format!("{opens}{rest}")), ["old -D", "old"], "{rest}");
        }
    }
}
