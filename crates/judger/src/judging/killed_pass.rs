//! Reads from a compiler's message whether one of the compiler's own processes was killed.
//!
//! A message also quotes the source, which can hold any text. But a source that makes its compilation fail gets an
//! error of its own, and then a kill would not matter.

use std::sync::LazyLock;

use regex_lite::Regex;

/// The lines by which gcc, its linker, rustc and go report a kill. Each has the word `signal`.
const KILLS: [&str; 4] = [
    r"\S+: fatal error: Killed signal terminated program \S+$",
    r"( += note:)? *collect2: fatal error: ld terminated with signal 9 \[Killed\]$",
    r"error: linking with `\S+` failed: signal: 9\b",
    r"(go build )?(\S+: )?\S+/(asm|compile|link): signal: killed$",
];
/// The lines of an error in the source: as most compilers, the linker, rustc and go write them.
const SOURCE_ERRORS: [&str; 4] = [
    r"\S*[:(,]\d+\)?:? (?i:error|fatal)",
    r"collect2: error: ld returned",
    r"error.*\n( .*\n)*? +--> ",
    r"\S+\.go:\d+",
];

static KILL: LazyLock<Option<Regex>> = LazyLock::new(|| any_line(&KILLS));
static SOURCE_ERROR: LazyLock<Option<Regex>> = LazyLock::new(|| any_line(&SOURCE_ERRORS));

fn any_line(patterns: &[&str]) -> Option<Regex> {
    Regex::new(&format!("(?m)^(?:{})", patterns.join("|"))).ok()
}

pub fn is_reported(message: &str) -> bool {
    let has = |text: &str, lines: &Option<Regex>| lines.as_ref().is_some_and(|lines| lines.is_match(text));
    // The patterns are slow on a long message, and most messages have no such line.
    let mut candidates = message.split('\n').filter(|line| line.contains("signal"));
    candidates.any(|line| has(line, &KILL)) && !has(message, &SOURCE_ERROR)
}

#[cfg(test)]
mod tests {
    use super::is_reported;

    const GCC: &str = "g++: fatal error: Killed signal terminated program cc1plus\ncompilation terminated.\n";
    const LINKER: &str = "collect2: fatal error: ld terminated with signal 9 [Killed]\n";
    const RUSTC: &str = "error: linking with `cc` failed: signal: 9 (SIGKILL)\n";

    #[test]
    fn real_kills_are_found() {
        for message in [
            GCC,
            LINKER,
            &format!("src.cpp:1:9: warning: overflow\n    1 | char c = 999; // a.c:1: error\n{GCC}"),
            &format!("warning: unused\n --> src.rs:1:1\n\n{RUSTC}  |\n\nerror: aborting due to 1 previous error\n"),
            &format!("error: linking with `cc` failed: exit status: 1\n  |\n  = note: {LINKER}"),
            "command-line-arguments: /usr/lib/go/pkg/tool/linux_amd64/compile: signal: killed\n",
            "go build runtime: /usr/lib/go/pkg/tool/linux_amd64/asm: signal: killed\n",
            "/usr/lib/go/pkg/tool/linux_amd64/link: signal: killed\n",
        ] {
            assert!(is_reported(message), "{message}");
        }
    }

    #[test]
    fn quoted_text_is_no_kill() {
        for message in [
            "src.c:1:2: error: #error signal: 9\n    1 | #error signal: 9\n",
            &format!("src.cpp:1:15: error: static assertion failed: \n{GCC}"),
            &format!("src.c:1:9: note: '#pragma message: \n{GCC}'\ncollect2: error: ld returned 1 exit status\n"),
            &format!("Main.java:1: error: class expected\n{LINKER}"),
            &format!("{RUSTC} --> src.rs:1:1\n"),
            "./src.go:2:8: a/link: signal: killed\n",
        ] {
            assert!(!is_reported(message), "{message}");
        }
    }
}
