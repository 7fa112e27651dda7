//! Rejects a communication task whose driver expects the paths of its pipes as arguments (CMS's `fifo_io`).
//!
//! Our processes get their pipes as standard streams. Such a driver would exit immediately, and every submission would
//! score zero. A task's settings often don't say which kind of driver it has, so we look at the source.

use judge_relay_judging::problem::included::BYTES_MAX;
use judge_relay_judging::tokenizer;

use super::ByLanguage;
use crate::tree::Tree;
use crate::{Error, refuse, some_of};

const STANDARD_INPUT: [&[&str]; 9] = [
    &["STDIN_FILENO"],
    &["System", ".", "in"],
    &["cin"],
    &["fdopen", "(", "0"],
    &["getchar"],
    &["input", "("],
    &["read", "(", "0"],
    &["scanf"],
    &["stdin"],
];
/// These functions replace a standard stream with a file.
const REDIRECTIONS: [&str; 3] = ["dup2", "freopen", "setIn"];

pub fn check(tree: &Tree, included: &ByLanguage) -> Result<(), Error> {
    for (language, one) in included {
        let paths = || one.files.values().map(String::as_str).filter(|path| super::is_code(path));
        let texts = paths().map(|path| tree.text(path, BYTES_MAX as usize)).collect::<Result<Vec<_>, _>>()?;
        let text = texts.join("\n");
        let code = tokenizer::code(language, &text);
        if reads_second_argument(language, &code) && !can_use_standard_input(&code) {
            refuse!(
                "the driver in {} takes its pipes as arguments (fifo_io), so even correct programs would score zero; \
                 change it to use standard input and output",
                some_of(paths())
            );
        }
    }
    Ok(())
}

/// We pass at most one argument, which is the index of the process.
fn reads_second_argument(language: &str, code: &[&str]) -> bool {
    let index = match language {
        "java" => "1",
        "javascript" => "3",
        _ => "2",
    };
    let names = [name_of_arguments(code).unwrap_or("argv"), "argv"];
    names.into_iter().any(|name| contains(code, &[name, "[", index, "]"]))
}

/// The last parameter of `main`.
fn name_of_arguments<'a>(code: &[&'a str]) -> Option<&'a str> {
    let start = code.windows(2).position(|pair| pair == ["main", "("])? + 2;
    let parameters = code[start..].iter().copied().take_while(|token| *token != ")");
    parameters.filter(|token| token.starts_with(tokenizer::is_in_word)).last()
}

/// Some drivers work both ways, and use the pipes only if they get the arguments.
fn can_use_standard_input(code: &[&str]) -> bool {
    if code.iter().any(|token| REDIRECTIONS.contains(token)) {
        let has_enough_arguments = |tokens: &[&str]| {
            matches!(tokens, ["if", "(", "argc", ">" | "=", ..] | ["if", "(", _, ".", "length", ">" | "="])
        };
        return code.windows(6).any(has_enough_arguments);
    }
    STANDARD_INPUT.iter().any(|tokens| contains(code, tokens))
}

fn contains(code: &[&str], tokens: &[&str]) -> bool {
    code.windows(tokens.len()).any(|window| window == tokens)
}
