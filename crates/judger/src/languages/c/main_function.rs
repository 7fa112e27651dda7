//! Finds the function `main` in C and C++.

use judge_relay_judging::tokenizer::{self, Token};

use crate::languages::Hint;
use crate::languages::adaptation::{Adaptation, Sources};

pub fn lacks_int(tokens: &[&str]) -> bool {
    tokens.windows(3).any(|window| matches!(window, ["void" | "char" | "float" | "double", "main", "("]))
}

pub fn without_main(sources: &Sources<'_>) -> Option<Adaptation> {
    sources.adapted(renamed, vec![Hint::MainRenamed])
}

/// A flag of the linker would allow every duplicate symbol, and would not help a driver that includes the source.
fn renamed(source: &str) -> Option<String> {
    let places: Vec<Token<'_>> = tokenizer::scan("cpp", source).into_iter().filter(Token::is_code).collect();
    let tokens: Vec<&str> = places.iter().map(|token| token.text).collect();
    let mut text = String::new();
    let mut copied = 0;
    let mut depth = 0_usize;
    for (index, place) in places.iter().enumerate() {
        match tokens[index..] {
            ["{", ..] => depth += 1,
            ["}", ..] => depth = depth.saturating_sub(1),
            ["main", "(", ..] => {
                // g++ lets only `main` do without a type.
                let lacks_type = depth == 0 && matches!(tokens[..index], [] | [.., ";" | "}" | ">"]);
                text += &source[copied..place.start];
                text += if lacks_type { "int unused_main" } else { "unused_main" };
                copied = place.end();
            }
            _ => {}
        }
    }
    (copied > 0).then(|| text + &source[copied..])
}
