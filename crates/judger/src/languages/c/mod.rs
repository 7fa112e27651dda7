//! What is special to C and C++.

mod cpp14;
pub mod header;
pub mod main_function;

use judge_relay_judging::tokenizer;

use super::adaptation::{Adaptation, Sources};
use super::hints::Scanned;
use super::precompiled::Precompiled;
use super::recipe::Request;
use super::retry::{Retry, Sign};
use super::specifics::Specifics;
use super::{Hint, Recipe};
use crate::sandbox::PROGRAM;

const STANDARD_OPTION: &str = "version";
/// The default for uploaded problems. Under C23, old programs that define `bool` or declare `int f()` would fail.
const C17: &str = "gnu17";
/// The default of gcc 15, by the name that older versions know too.
const C23: &str = "gnu2x";
const CPP14: &str = "gnu++14";
/// The long form's default, and its counterpart.
const STRICT_CPP17: &str = "c++17";
const STRICT_CPP14: &str = "c++14";
const CPP20: &str = "gnu++20";
/// By the name that gcc 11 knows too.
const CPP23: &str = "gnu++2b";
/// Lets `#include <…>` find a problem's files, but only after the system's headers.
const OWN_HEADERS_LAST: &str = "-idirafter.";
const OWN_HEADERS_FIRST: &str = "-I.";
/// Unlike a header, a file with this extension is not given to the running program.
pub const GETS_PATH: &str = "judge-relay-gets.cpp";
/// C++14 has removed the declaration, but the C library still has the function.
const GETS_DECLARATION: &str = "extern \"C\" char *gets(char *);\nnamespace std { using ::gets; }\n";
/// C and C++ need one of these texts to send a signal, or to start a program that could. A crash or `abort()` ends a
/// program even if it ignores that signal.
const SIGNAL_WORDS: [&str; 11] =
    ["SIG", "signal", "sigqueue", "kill", "raise", "syscall", "fork", "exec", "spawn", "system", "popen"];

pub struct CAndCpp;

impl Specifics for CAndCpp {
    fn before_sources(&self, request: &Request<'_>) -> Vec<String> {
        let mut arguments = Vec::new();
        if !is_built_in(request) {
            return arguments;
        }
        arguments.extend(request.defines_eval.then(|| "-DEVAL".to_owned()));
        arguments.extend((request.included.is_some() || request.layout.is_some()).then(|| OWN_HEADERS_LAST.to_owned()));
        // The problem's headers are at the top, so that comes first.
        arguments.extend(request.layout.map(|_| "-iquote.".to_owned()));
        for folder in request.layout.iter().flat_map(|layout| &layout.header_folders) {
            arguments.extend([format!("-iquote{folder}"), format!("-idirafter{folder}")]);
        }
        arguments
    }

    fn first_try(&self, request: &Request<'_>, mut compile: Vec<String>) -> Vec<String> {
        if request.language.name == "c" && names_own_header(request) {
            // If a system header hides the problem's, C would take each of its functions to return an int.
            compile.push("-Werror=implicit-function-declaration".to_owned());
        }
        compile
    }

    fn retries(&self, request: &Request<'_>, general: Vec<Retry>) -> Result<Vec<Retry>, String> {
        let mut retries = Vec::from_iter(general.first().cloned());
        // This comes before the permissive command, which would take `auto x = 0.5` for an int.
        retries.extend(request.compile_with(STANDARD_OPTION, C17, C23)?.map(Retry::new));
        // The first standard is tried again before the older one, which would leave `strdup` and its like undeclared.
        retries.extend(general.into_iter().map(|retry| Retry { compile: permissive(retry.compile), ..retry }));
        // With the working folder first, an included source would get the submission's header for the system's.
        let hides_header =
            request.further_files().any(|(path, _)| request.included_text.contains(&format!("<{path}>")));
        if names_own_header(request) && !hides_header {
            retries = retries.into_iter().flat_map(|retry| [with_own_headers_first(&retry), retry]).collect();
        }
        if request.language.name == "cpp" && !request.names_option(STANDARD_OPTION) && request.texts().any(calls_gets) {
            // The commands without the declaration remain, because a program may have a `gets` of its own.
            retries = retries.into_iter().flat_map(|retry| [with_gets(&retry), retry]).collect();
        }
        Ok(retries)
    }

    fn latest_standard(&self, request: &Request<'_>) -> Result<Option<Vec<String>>, String> {
        request.compile_with(STANDARD_OPTION, CPP20, CPP23)
    }

    fn outdated_standard(&self, request: &Request<'_>) -> Result<Option<(Vec<String>, Sign)>, String> {
        let strict = request.compile_with(STANDARD_OPTION, STRICT_CPP17, STRICT_CPP14)?;
        let compile = request.compile_with(STANDARD_OPTION, CPP20, CPP14)?.or(strict);
        Ok(compile.map(|compile| (compile, cpp14::may_help as Sign)))
    }

    fn adaptation(&self, _: &Request<'_>, sources: &Sources<'_>) -> Option<Adaptation> {
        main_function::without_main(sources)
    }

    fn complete(&self, request: &Request<'_>, recipe: &mut Recipe) {
        // A header is kept for one command, and the names of other sources would be a part of that.
        let can_use_header = request.included.is_none()
            && request.layout.is_none()
            && header::suits(&request.table().compile, recipe.text.as_deref().unwrap_or(request.text));
        recipe.precompiled = can_use_header.then_some(Precompiled::Header);
        // Only C and C++ are known to send no signal that their source does not name.
        let is_plain = is_built_in(request) && recipe.run == [format!("./{PROGRAM}")];
        let has_whole_source = !request.text.is_empty() && request.included.is_none();
        recipe.may_use_signals =
            !is_plain || !has_whole_source || SIGNAL_WORDS.iter().any(|word| request.mentions(word));
    }

    fn hints(&self, program: &Scanned<'_>) -> Vec<Hint> {
        let starts_itself = program.language == "c" && program.driver.is_none();
        let lacks_int = starts_itself && program.files.iter().any(|tokens| main_function::lacks_int(tokens));
        Vec::from_iter(lacks_int.then_some(Hint::MainWithoutInt))
    }
}

fn is_built_in(request: &Request<'_>) -> bool {
    matches!(request.language.name.as_str(), "c" | "cpp")
}

/// Whether the command is gcc or g++, in any version and for any target.
pub fn is_gcc(compile: &[String]) -> bool {
    compiler_words(compile).any(|word| matches!(word, "gcc" | "g++"))
}

fn compiler_words(compile: &[String]) -> impl Iterator<Item = &str> {
    compile.first().and_then(|path| path.rsplit('/').next()).unwrap_or_default().split('-')
}

/// Whether an `#include <…>` names a file of the problem, which a system header such as `memory.h` could hide.
fn names_own_header(request: &Request<'_>) -> bool {
    let mut paths = request.included.iter().flat_map(|included| included.files.keys());
    paths.any(|path| request.mentions(&format!("<{path}>")))
}

fn with_own_headers_first(retry: &Retry) -> Retry {
    let compile = retry.compile.iter().map(|argument| argument.replace(OWN_HEADERS_LAST, OWN_HEADERS_FIRST));
    Retry { hints: retry.hints.clone(), ..Retry::new(compile.collect()) }
}

fn with_gets(retry: &Retry) -> Retry {
    let mut retry = retry.clone();
    retry.compile.extend(["-include", GETS_PATH].map(str::to_owned));
    retry.files.insert(GETS_PATH.to_owned(), GETS_DECLARATION.to_owned());
    retry
}

/// From version 14 on, gcc refuses textbook C, such as `main()` without a type. Older versions warn of the flag, so it
/// must not meet an operator's `-Werror`.
fn permissive(mut compile: Vec<String>) -> Vec<String> {
    if compiler_words(&compile).any(|word| word == "gcc") && !compile.iter().any(|argument| argument == "-Werror") {
        compile.push("-fpermissive".to_owned());
    }
    compile
}

fn calls_gets(text: &str) -> bool {
    text.contains("gets") && tokenizer::code("cpp", text).windows(2).any(|pair| pair == ["gets", "("])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_call_needs_gets() {
        assert!(calls_gets("while (std::gets (line));"));
        assert!(!calls_gets("int gets; fgets(line, 9, stdin); // gets(line);"));
    }
}
