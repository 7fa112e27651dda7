//! Reads the store's hand-written statements from its source, and composes them as `sql!` does.
//!
//! A parameter becomes `null`. A fragment is followed through variables, arguments and functions, and each of its
//! alternatives appears in at least one text. A fragment that the reader loses counts as a statement, and fails as one.

use std::collections::HashMap;
use std::path::Path;
use std::sync::LazyLock;
use std::{fs, ptr};

use judge_relay_store::reports::search::conditions;
use regex::{Captures, Regex};

use super::code::{Argument, Call, Code, Function, Part};

/// How the calls that take SQL begin. `fixed` is `Sql::fixed`.
const SQL_CALLS: [&str; 6] = ["sql!", "sql_file!", "fixed(", "batch_execute(", "sql_query(", "sql::<"];

static PLACEHOLDER: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"\{\{|\}\}|\{(\w+)\}").unwrap());

/// A place that sends SQL, and the texts that it can send.
pub struct Statement<'a> {
    pub call: &'a Call,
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

/// The calls that the reader has followed, the innermost last.
type Callers<'a> = [&'a Call];

struct Reader<'a> {
    code: &'a Code,
    /// The calls whose text is a part of another.
    fragments: Vec<&'a Call>,
}

pub fn statements(code: &Code) -> Vec<Statement<'_>> {
    let mut reader = Reader { code, fragments: Vec::new() };
    let calls = code.calls.iter().filter(|call| takes_sql(call));
    let mut all: Vec<_> = calls.map(|call| Statement { call, texts: reader.texts(call, &[]) }).collect();
    all.retain(|statement| !reader.fragments.iter().any(|fragment| ptr::eq(*fragment, statement.call)));
    all
}

fn takes_sql(call: &Call) -> bool {
    SQL_CALLS.iter().any(|beginning| call.onward.starts_with(beginning))
}

impl<'a> Reader<'a> {
    fn texts(&mut self, call: &'a Call, callers: &Callers<'a>) -> Vec<String> {
        let strings = self.values(&call.arguments[0].parts, Type::StaticStr, callers);
        let file = || fs::read_to_string(call.path.with_file_name(&strings[0])).unwrap();
        let template = match call.onward.split_once('!') {
            Some(("sql", _)) => strings[0].clone(),
            Some(("sql_file", _)) => file(),
            Some(("include_str", _)) => return vec![file()],
            _ => return strings,
        };
        let named = |argument: &'a Argument| (argument.name.as_str(), self.fragments_or_null(argument, callers));
        let parts: HashMap<_, _> = call.arguments[1..].iter().map(named).collect();
        let text = |number: usize| {
            let part = |found: &Captures<'_>| match found.get(1) {
                Some(name) => parts[name.as_str()].iter().cycle().nth(number).unwrap().clone(),
                None => found[0][..1].to_owned(),
            };
            PLACEHOLDER.replace_all(&template, part).into_owned()
        };
        (0..parts.values().map(Vec::len).max().unwrap_or(1)).map(text).collect()
    }

    fn fragments_or_null(&mut self, argument: &'a Argument, callers: &Callers<'a>) -> Vec<String> {
        let fragments = self.values(&argument.parts, Type::Sql, callers);
        if fragments.is_empty() { vec!["null".to_owned()] } else { fragments }
    }

    /// The texts that an expression can have; none if it has another type.
    fn values(&mut self, expression: &'a [Part], expected: Type, callers: &Callers<'a>) -> Vec<String> {
        let values_of_part = |part: &'a Part| match part {
            Part::Literal(text) if expected == Type::StaticStr => vec![text.clone()],
            Part::Call(call) => self.results(call, expected, callers),
            Part::Parameter { function, arity, position, declared_type } if expected.is_in(declared_type) => {
                if let Some((call, outer_callers)) = callers.split_last() {
                    return self.values(&call.arguments[*position].parts, expected, outer_callers);
                }
                let all =
                    self.code.calls.iter().filter(|call| call.name == *function && call.arguments.len() == *arity);
                all.flat_map(|call| self.values(&call.arguments[*position].parts, expected, &[])).collect()
            }
            _ => Vec::new(),
        };
        expression.iter().flat_map(values_of_part).collect()
    }

    fn results(&mut self, call: &'a Call, expected: Type, callers: &Callers<'a>) -> Vec<String> {
        let is_fragment = if expected == Type::Sql { takes_sql(call) } else { call.name == "include_str" };
        if is_fragment {
            self.fragments.push(call);
            return self.texts(call, callers);
        }
        let arguments = call.arguments.iter();
        match self.nearest_function(call, expected) {
            Some(function) if function.path.ends_with("search/words.rs") => {
                let texts: Vec<_> = arguments.map(|one| self.fragments_or_null(one, callers).remove(0)).collect();
                vec![search_condition(&function.name, &texts)]
            }
            Some(function) => self.values(&function.result, expected, &[callers, &[call]].concat()),
            // A call such as `Some` or `map` passes on what it is given.
            None => arguments.flat_map(|argument| self.values(&argument.parts, expected, callers)).collect(),
        }
    }

    /// Several modules may have a function of this name.
    fn nearest_function(&self, call: &Call, expected: Type) -> Option<&'a Function> {
        let nearness = |path: &Path| path.iter().zip(&call.path).take_while(|(a, b)| a == b).count();
        let fits = |function: &&Function| function.name == call.name && expected.is_in(&function.return_type);
        self.code.functions.iter().filter(fits).max_by_key(|function| nearness(&function.path))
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
