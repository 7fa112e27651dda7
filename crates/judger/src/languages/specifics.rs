//! The questions that the general path asks of a language. Each language that needs own answers has a module.

use super::adaptation::{Adaptation, Sources};
use super::hints::Scanned;
use super::recipe::{ClassNames, Request};
use super::retry::{Retry, Sign};
use super::table::Table;
use super::{Hint, Recipe, c, java, javascript, python, rust};

/// What a language needs beyond its table. The defaults suit one that needs nothing.
pub trait Specifics {
    /// Whether a submission keeps the name that its table gives it, although the problem asks for another.
    fn needs_own_name(&self, _: &Request<'_>, _usual: &str) -> bool {
        false
    }

    /// `class` is the value of the option `className`, or its default.
    fn class_names(&self, _: &Request<'_>, class: &str) -> ClassNames {
        ClassNames::both(class)
    }

    /// The arguments with which the interpreter starts a program, if it needs others than the path of its start.
    fn start(&self, _: &Request<'_>) -> Option<Vec<String>> {
        None
    }

    /// The arguments that precede the sources.
    fn before_sources(&self, _: &Request<'_>) -> Vec<String> {
        Vec::new()
    }

    /// Makes the compile command of the first try from the usual one.
    fn first_try(&self, _: &Request<'_>, usual: Vec<String>) -> Vec<String> {
        usual
    }

    /// What to try after a compile error, given the general commands.
    fn retries(&self, _: &Request<'_>, general: Vec<Retry>) -> Result<Vec<Retry>, String> {
        Ok(general)
    }

    /// The compile command with the language's latest standard, if the request leaves the standard to the judger.
    fn latest_standard(&self, _: &Request<'_>) -> Result<Option<Vec<String>>, String> {
        Ok(None)
    }

    /// The same for an outdated standard, with the sign in a compiler's message that makes it worth a try.
    fn outdated_standard(&self, _: &Request<'_>) -> Result<Option<(Vec<String>, Sign)>, String> {
        Ok(None)
    }

    /// Fits a submission to the problem's driver.
    fn adaptation(&self, _: &Request<'_>, _: &Sources<'_>) -> Option<Adaptation> {
        None
    }

    /// Makes the last changes to a recipe.
    fn complete(&self, _: &Request<'_>, _: &mut Recipe) {}

    fn hints(&self, _: &Scanned<'_>) -> Vec<Hint> {
        Vec::new()
    }

    /// Whether a file gives a prompt to a function that reads the input.
    fn reads_with_prompt(&self, _tokens: &[&str]) -> bool {
        false
    }

    /// Whether a file has a start of its own, which does not run beside a driver.
    fn has_own_start(&self, tokens: &[&str]) -> bool {
        tokens.windows(2).any(|pair| pair == ["main", "("])
    }
}

struct Plain;

impl Specifics for Plain {}

pub fn by_name(language: &str) -> &'static dyn Specifics {
    built_in(language).unwrap_or(&Plain)
}

/// An operator's own language may use the toolchain of a built-in one.
pub fn by_table(language: &str, table: &Table) -> &'static dyn Specifics {
    match built_in(language) {
        Some(specifics) => specifics,
        None if c::is_gcc(&table.compile) => &c::CAndCpp,
        None if table.source.ends_with(".java") => &java::Java,
        None => &Plain,
    }
}

fn built_in(language: &str) -> Option<&'static dyn Specifics> {
    Some(match language {
        "c" | "cpp" => &c::CAndCpp,
        "java" => &java::Java,
        "javascript" => &javascript::JavaScript,
        "pypy" | "python" => &python::Python,
        "rust" => &rust::Rust,
        _ => return None,
    })
}
