//! Finds the drivers of a communication task that expect the paths of their pipes as arguments (CMS's `fifo_io`).
//!
//! Our processes get their pipes as standard streams, so with such a driver every submission would score zero. The
//! source can't prove that, because some drivers work both ways. If the settings say `std_io`, we only warn.

use judge_relay_judging::problem::included::BYTES_MAX;
use judge_relay_judging::tokenizer;

use crate::draft::Draft;
use crate::tree::Tree;
use crate::{Error, refuse, some_of};

pub fn check(tree: &Tree, draft: &Draft, warnings: &mut Vec<String>) -> Result<(), Error> {
    for (language, one) in &draft.included {
        let paths = || one.files.values().map(String::as_str).filter(|path| super::is_code(path));
        let texts = paths()
            .map(|path| tree.source(path, BYTES_MAX as usize).map(|source| source.normalized()))
            .collect::<Result<Vec<_>, _>>()?;
        if !reads_second_argument(language, &tokenizer::code(language, &texts.join("\n"))) {
            continue;
        }
        let driver = some_of(paths());
        if draft.is_user_io_unstated {
            refuse!(
                "the driver in {driver} takes its pipes as arguments (fifo_io), but it has to use standard input and \
                 output. If it also works without those arguments, add \"user_io\": \"std_io\" to problem.json"
            );
        }
        warnings.push(format!(
            "the driver in {driver} can read a second argument, which it never gets. If it needs its pipes as \
             arguments (fifo_io), even correct programs will score zero, so verify a model solution"
        ));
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
    names.into_iter().any(|name| code.windows(4).any(|window| window == [name, "[", index, "]"]))
}

/// The last parameter of `main`.
fn name_of_arguments<'a>(code: &[&'a str]) -> Option<&'a str> {
    let start = code.windows(2).position(|pair| pair == ["main", "("])? + 2;
    let parameters = code[start..].iter().copied().take_while(|token| *token != ")");
    parameters.filter(|token| token.starts_with(tokenizer::is_in_word)).last()
}
