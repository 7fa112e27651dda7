//! Recognizes a solution in Python 2. Old packages don't mark those, because it was their default.

use judge_relay_judging::tokenizer;

/// Whether a source has a `print` statement, or calls a function that Python 3 has removed.
pub fn is_used_by(source: &str) -> bool {
    let code = tokenizer::rewrite("python", source, |_| "text");
    let has_print_statement = code.lines().flat_map(|line| line.split([':', ';'])).any(|statement| {
        let operand = statement.trim_start().strip_prefix("print ").unwrap_or_default().trim_start();
        operand.starts_with(|first| !matches!(first, '(' | '='))
    });
    let tokens = tokenizer::code("python", source);
    let has = |pair: [&str; 2]| tokens.windows(2).any(|window| window == pair);
    let calls_removed = |name| has([name, "("]) && !has([name, "="]) && !has(["def", name]);
    has_print_statement || ["raw_input", "xrange"].into_iter().any(calls_removed)
}
