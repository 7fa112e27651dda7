//! Decides whether g++ may take a precompiled `bits/stdc++.h`, and makes the commands that build and use it.
//!
//! The header accounts for most of a contest program's compile time.

use std::sync::LazyLock;

use regex_lite::Regex;

/// The source from which the header is built.
pub const SOURCE: &str = "#include <bits/stdc++.h>\n";
/// The header's place in the compiler's working folder.
pub const PATH: &str = "precompiled/bits/stdc++.h.gch";
/// g++ looks there only when it meets the `#include`, and ignores a header that does not suit its version or flags.
pub const ARGUMENTS: [&str; 2] = ["-isystem", "precompiled"];

/// Only comments may come before the `#include`. A macro or a pragma there would change what the header means.
static BEGINS_WITH_INCLUDE: LazyLock<Option<Regex>> = LazyLock::new(|| {
    let comments = r"(?:\s|//[^\r\n]*[\r\n]|/\*(?:[^*]|\*+[^*/])*\*+/)*";
    Regex::new(&format!(r#"\A{comments}#[ \t]*include[ \t]*[<"]bits/stdc\+\+\.h[>"]"#)).ok()
});

/// Whether this command gives the same program for this text with the precompiled header as without it.
pub fn suits(compile: &[String], text: &str) -> bool {
    let compiler = compile.first().and_then(|path| path.rsplit('/').next()).unwrap_or_default();
    compiler.starts_with("g++")
        && text.matches("bits/stdc++.h").count() == 1
        && BEGINS_WITH_INCLUDE.as_ref().is_some_and(|pattern| pattern.is_match(text))
}

/// The command that writes the header, with the same flags, where `compile` would write the program.
pub fn build_command(compile: &[String]) -> Vec<String> {
    let mut command = compile.to_vec();
    command.splice(1..1, ["-c", "-x", "c++-header"].map(str::to_owned));
    command
}
