//! Reads the store's hand-written statements from its source, and composes them as `sql!` does.
//!
//! A parameter becomes `null`. A fragment is followed through variables, arguments and functions, and each of its
//! alternatives appears in at least one text. A fragment that the reader loses counts as a statement, and fails as one.

use std::collections::HashMap;
use std::path::Path;
use std::sync::LazyLock;

use judge_relay_store::reports::search::conditions;
use regex::{Captures, Regex};

use super::code::{Code, Found, Function, Module};

static SQL: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"\b(sql!|sql_file!|Sql::fixed|batch_execute|sql_query|sql::<.+?>)\(").unwrap());
static STRING: LazyLock<Regex> = LazyLock::new(|| Regex::new(r#"(include_str!\()?" *""#).unwrap());
static NAMED_ARGUMENT: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"^\s*(\w+) =").unwrap());
static CALL: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"^\s*[\w:.]*?(\w+)\(").unwrap());
static PLACEHOLDER: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"\{\{|\}\}|\{(\w+)\}").unwrap());

/// A place that sends SQL, and the texts that it can send.
pub struct Statement<'a> {
    pub code: Code<'a>,
    pub texts: Vec<String>,
}

/// The Rust type that an expression is expected to have.
#[derive(Clone, Copy, PartialEq)]
enum Type {
    Sql,
    StaticStr,
}

impl Type {
    fn is_in(self, declaration: &str) -> bool {
        declaration.contains(if self == Type::Sql { "Sql<" } else { "&'static str" })
    }
}

/// The arguments of the calls that the reader has followed, the innermost last.
type Calls<'a> = [Vec<Code<'a>>];

struct Reader<'a> {
    modules: &'a [Module],
    functions: Vec<Function<'a>>,
    /// The places whose text is a part of another.
    fragments: Vec<Code<'a>>,
}

pub fn statements(modules: &[Module]) -> Vec<Statement<'_>> {
    let functions = modules.iter().flat_map(|module| module.code().functions()).collect();
    let mut reader = Reader { modules, functions, fragments: Vec::new() };
    let places = modules.iter().flat_map(|module| module.code().find_all(&SQL));
    let mut all: Vec<_> = places.map(|place| Statement { code: place.code, texts: reader.texts(place, &[]) }).collect();
    all.retain(|statement| !reader.fragments.iter().any(|fragment| fragment.contains(statement.code)));
    all
}

impl<'a> Reader<'a> {
    fn texts(&mut self, place: Found<'a>, calls: &Calls<'a>) -> Vec<String> {
        let arguments = place.code.arguments();
        let template = match place.name {
            "sql!" => arguments[0].string(),
            "sql_file!" => arguments[0].file(),
            _ => return self.values(arguments[0], Type::StaticStr, calls),
        };
        let mut parts = HashMap::new();
        for &argument in &arguments[1..] {
            let (name, value) = match argument.find_all(&NAMED_ARGUMENT).pop() {
                Some(Found { name, code }) => (name, Code { start: code.end, ..argument }),
                None => (argument.masked(), argument),
            };
            parts.insert(name, self.fragments_or_null(value, calls));
        }
        let text = |number: usize| {
            let part = |found: &Captures<'_>| match found.get(1) {
                Some(name) => parts[name.as_str()].iter().cycle().nth(number).unwrap().clone(),
                None => found[0][..1].to_owned(),
            };
            PLACEHOLDER.replace_all(&template, part).into_owned()
        };
        (0..parts.values().map(Vec::len).max().unwrap_or(1)).map(text).collect()
    }

    fn fragments_or_null(&mut self, argument: Code<'a>, calls: &Calls<'a>) -> Vec<String> {
        let fragments = self.values(argument, Type::Sql, calls);
        if fragments.is_empty() { vec!["null".to_owned()] } else { fragments }
    }

    /// The texts that an expression can have; none if it has another type.
    fn values(&mut self, expression: Code<'a>, expected: Type, calls: &Calls<'a>) -> Vec<String> {
        let masked = expression.masked();
        // This is the result of a statement, not its text.
        if masked.contains(".await") {
            return Vec::new();
        }
        if masked.chars().all(|character| character.is_alphanumeric() || character == '_') {
            return self.values_of_variable(expression, expected, calls);
        }
        if let Some(call) = expression.find_all(&CALL).pop()
            && let Some(function) = self.nearest_function(call, expected)
        {
            let arguments = call.code.arguments();
            if function.last_expression.masked().contains("conditions::") {
                let texts: Vec<_> = arguments.iter().map(|one| self.fragments_or_null(*one, calls).remove(0)).collect();
                return vec![search_condition(function.name, &texts)];
            }
            return self.values(function.last_expression, expected, &[calls, &[arguments]].concat());
        }
        if expected == Type::StaticStr {
            let text = |found: Found<'_>| if found.name.is_empty() { found.code.string() } else { found.code.file() };
            return expression.find_all(&STRING).into_iter().map(text).collect();
        }
        // One fragment, or one in each branch. Those in the arguments of another are its parts.
        let mut texts = Vec::new();
        let mut read_until = 0;
        for place in expression.find_all(&SQL) {
            if place.code.start >= read_until {
                read_until = place.code.arguments().last().unwrap().end;
                self.fragments.push(place.code);
                texts.extend(self.texts(place, calls));
            }
        }
        texts
    }

    fn values_of_variable(&mut self, variable: Code<'a>, expected: Type, calls: &Calls<'a>) -> Vec<String> {
        let name = variable.masked();
        let function = self.functions.iter().rfind(|function| function.code.contains(variable)).cloned();
        let is_constant = name.starts_with(char::is_uppercase);
        let scope_start = function.as_ref().filter(|_| !is_constant).map_or(0, |function| function.code.start);
        if let Some(value) = (Code { start: scope_start, end: variable.start, ..variable }).definition(name) {
            return self.values(value, expected, calls);
        }
        let Some(function) = function else { return Vec::new() };
        let is_it = |parameter: &&str| parameter.starts_with(&format!("{name}: ")) && expected.is_in(parameter);
        let Some(position) = function.parameters.iter().position(is_it) else { return Vec::new() };
        if let Some((arguments, outer_calls)) = calls.split_last() {
            return self.values(arguments[position], expected, outer_calls);
        }
        let call = Regex::new(&format!(r"(fn )?\b{}\(", function.name)).unwrap();
        let modules = self.modules;
        let all_calls = modules.iter().flat_map(|module| module.code().find_all(&call));
        all_calls
            .filter(|found| found.name.is_empty())
            .map(|found| found.code.arguments())
            .filter(|arguments| arguments.len() == function.parameters.len())
            .flat_map(|arguments| self.values(arguments[position], expected, &[]))
            .collect()
    }

    /// Several modules may have a function of this name.
    fn nearest_function(&self, call: Found<'a>, expected: Type) -> Option<Function<'a>> {
        let nearness = |path: &Path| path.iter().zip(&call.code.module.path).take_while(|(a, b)| a == b).count();
        let fits = |function: &&Function<'a>| function.name == call.name && expected.is_in(function.return_type);
        self.functions.iter().filter(fits).max_by_key(|function| nearness(&function.code.module.path)).cloned()
    }
}

/// The conditions of the search are computed, so their own code makes them.
fn search_condition(name: &str, arguments: &[String]) -> String {
    match (name, arguments) {
        ("in_ascii", [text]) => conditions::in_ascii(text),
        ("named", [tenant, kind, words]) => conditions::named(tenant, kind, words),
        ("has_words", [tenant, external_id, words]) => conditions::has_words(tenant, external_id, words),
        ("submission_has_word", [tenant, words]) => conditions::submission_has_word(tenant, words),
        ("submission_has_words", [tenant, id, words]) => conditions::submission_has_words(tenant, id, words),
        _ => panic!("add conditions::{name} here"),
    }
}
