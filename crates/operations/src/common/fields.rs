//! Reads the fields of a JSON object, keeping their raw text and collecting all problems instead of stopping at the first.
//!
//! The specific documents are in modules such as `submission_body` and `tokens`.

use std::collections::{BTreeMap, HashMap};
use std::fmt;

use chrono::{DateTime, Datelike, Utc};
use judge_relay_protocol::heng::json::{self, PROBLEMS_MAX, Value, push_field};
use serde::de::{Deserialize, Deserializer, MapAccess, Visitor};
use serde_json::value::RawValue;

use crate::InvalidField;

/// The longest id, in characters.
const ID_CHARACTERS_MAX: usize = 128;

/// Longer field names are truncated in paths, so that the size of a response stays bounded.
const NAME_CHARACTERS_MAX: usize = 64;

/// The fields of one object, and what is wrong with them so far.
pub struct Fields<'a> {
    path: String,
    fields: Vec<(String, &'a RawValue)>,
    problems: Vec<InvalidField>,
}

/// The fields in the order in which they were written, repeated ones included.
struct Written<'a>(Vec<(String, &'a RawValue)>);

impl<'de> Deserialize<'de> for Written<'de> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct Object;

        impl<'de> Visitor<'de> for Object {
            type Value = Written<'de>;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("an object")
            }

            fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Self::Value, A::Error> {
                let mut fields = Vec::new();
                while let Some(field) = map.next_entry::<String, &'de RawValue>()? {
                    // An object with more fields is already invalid because of the first ones.
                    if fields.len() < 2 * PROBLEMS_MAX {
                        fields.push(field);
                    }
                }
                Ok(Written(fields))
            }
        }

        deserializer.deserialize_map(Object)
    }
}

impl<'a> Fields<'a> {
    /// The fields of the object at `path`. Only `known` fields are allowed, each once.
    ///
    /// Errors: the value is not an object.
    pub fn of(raw: &'a RawValue, path: &str, known: &[&str]) -> Result<Self, InvalidField> {
        let Ok(Written(fields)) = serde_json::from_str(raw.get()) else {
            let is_object = raw.get().starts_with('{');
            let rule = if is_object { "must have names that are valid Unicode" } else { "must be an object" };
            return Err(InvalidField::new(path, rule));
        };
        let mut parsed = Fields { path: path.to_owned(), fields, problems: Vec::new() };
        let unknown_rule = format!("is not a field of this object; it takes {}", known.join(", "));
        // Counted, not compared pairwise: a body of nothing but fields must not take quadratic time.
        let mut seen: HashMap<String, usize> = HashMap::new();
        for (name, _) in parsed.fields.clone() {
            let before = seen.entry(name.clone()).or_default();
            *before += 1;
            match *before {
                1 if !known.contains(&&*name) => parsed.report(&name, unknown_rule.clone()),
                2 => parsed.report(&name, "must appear only once in its object"),
                _ => {}
            }
        }
        Ok(parsed)
    }

    /// The path of a field.
    pub fn path_of(&self, name: &str) -> String {
        let mut path = self.path.clone();
        let shown: String = name.chars().take(NAME_CHARACTERS_MAX).collect();
        push_field(&mut path, &shown);
        path
    }

    /// Records a problem of a field. Their number is limited, so that the size of a response stays bounded.
    pub fn report(&mut self, name: &str, rule: impl Into<String>) {
        if self.problems.len() == PROBLEMS_MAX {
            return;
        }
        self.problems.push(InvalidField::new(self.path_of(name), rule));
    }

    pub fn report_all(&mut self, problems: Vec<InvalidField>) {
        self.problems.extend(problems);
    }

    /// Returns the value unless a problem was recorded.
    pub fn checked<T>(self, value: T) -> Result<T, Vec<InvalidField>> {
        let problems = self.into_problems();
        if problems.is_empty() { Ok(value) } else { Err(problems) }
    }

    /// All recorded problems.
    pub fn into_problems(self) -> Vec<InvalidField> {
        self.problems
    }

    /// The raw text of a field; a field that is null counts as missing.
    pub fn raw(&self, name: &str) -> Option<&'a RawValue> {
        let (_, raw) = self.fields.iter().find(|(key, _)| key == name)?;
        (raw.get() != "null").then_some(*raw)
    }

    /// Is a field there and null? Where null means something, it does not count as missing.
    pub fn is_null(&self, name: &str) -> bool {
        self.fields.iter().any(|(key, raw)| key == name && raw.get() == "null")
    }

    /// The raw text of a field that must be there.
    pub fn required_raw(&mut self, name: &str) -> Option<&'a RawValue> {
        let raw = self.raw(name);
        if raw.is_none() {
            self.report(name, "must be given");
        }
        raw
    }

    /// A text.
    pub fn text(&mut self, name: &str) -> Option<String> {
        let raw = self.raw(name)?;
        match json::parse(raw.get().as_bytes()) {
            Ok(Value::String(text)) => match text.as_str() {
                Some(text) => return Some(text.to_owned()),
                None => self.report(name, "must not hold half of a surrogate pair"),
            },
            _ => self.report(name, "must be a string"),
        }
        None
    }

    /// An object with any names, whose values are texts.
    pub fn texts(&mut self, name: &str) -> Option<BTreeMap<String, String>> {
        let Ok(Written(written)) = serde_json::from_str(self.raw(name)?.get()) else {
            self.report(name, "must be an object whose values are strings");
            return None;
        };
        let mut texts = BTreeMap::new();
        for (key, raw) in written {
            let rule = match serde_json::from_str(raw.get()) {
                Ok(_) if texts.contains_key(&key) => "must appear only once in its object",
                Ok(text) => {
                    texts.insert(key, text);
                    continue;
                }
                Err(_) => "must be a string of valid Unicode",
            };
            let mut path = self.path_of(name);
            push_field(&mut path, &key.chars().take(NAME_CHARACTERS_MAX).collect::<String>());
            self.problems.push(InvalidField::new(path, rule));
            return None;
        }
        Some(texts)
    }

    /// A text that follows the rules of an id.
    pub fn id(&mut self, name: &str) -> Option<String> {
        let text = self.text(name)?;
        match id_problem(&text) {
            Some(rule) => {
                self.report(name, rule);
                None
            }
            None => Some(text),
        }
    }

    /// A text that `parse` accepts. Its error is the broken rule.
    pub fn parsed<T, E: Into<String>>(&mut self, name: &str, parse: impl FnOnce(&str) -> Result<T, E>) -> Option<T> {
        parse(&self.text(name)?).map_err(|rule| self.report(name, rule)).ok()
    }

    /// A time with its offset.
    pub fn time(&mut self, name: &str) -> Option<DateTime<Utc>> {
        self.parsed(name, parse_time)
    }

    /// An id that must be there.
    pub fn required_id(&mut self, name: &str) -> Option<String> {
        self.required_raw(name).and_then(|_| self.id(name))
    }
}

/// Parses a time with its offset. The range refuses the zero dates that stand for "unknown" in some languages.
pub fn parse_time(text: &str) -> Result<DateTime<Utc>, &'static str> {
    let time = text.parse::<DateTime<Utc>>().ok().filter(|time| (1970..9999).contains(&time.year()));
    time.ok_or("must be a time after 1970 with its offset: 2030-01-31T20:00:00+08:00")
}

/// The text, if it follows the rules of an id.
pub fn parse_id(text: &str) -> Result<String, &'static str> {
    id_problem(text).map_or_else(|| Ok(text.to_owned()), Err)
}

/// A text to search for, without the spaces around it.
pub fn parse_search(text: &str) -> Result<String, &'static str> {
    let text = text.trim();
    let is_valid = (1..=255).contains(&text.len()) && !text.contains('\0');
    is_valid.then(|| text.to_owned()).ok_or("must have 1 to 255 bytes")
}

/// The rule that an id breaks.
pub fn id_problem(text: &str) -> Option<&'static str> {
    if text.is_empty() {
        Some("must not be empty")
    } else if text.chars().count() > ID_CHARACTERS_MAX {
        Some("must have at most 128 characters")
    } else if text.chars().any(char::is_control) {
        Some("must not hold control characters")
    } else {
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn raw(text: &str) -> Box<RawValue> {
        serde_json::from_str(text).expect("JSON")
    }

    fn paths(problems: Vec<InvalidField>) -> Vec<String> {
        problems.into_iter().map(|problem| problem.path).collect()
    }

    #[test]
    fn unknown_and_repeated_fields_are_reported_once_each() {
        let document = raw(r#"{"a":1,"b":2,"b":3,"a":4,"a":5}"#);
        let fields = Fields::of(&document, "$", &["a"]).expect("an object");
        assert_eq!(paths(fields.into_problems()), ["$.b", "$.b", "$.a"]);
    }

    #[test]
    fn many_invalid_fields_get_a_bounded_answer() {
        let document =
            raw(&format!("{{{}}}", (0..50_000).map(|n| format!("\"m{n}\":1")).collect::<Vec<_>>().join(",")));
        let fields = Fields::of(&document, "$", &["a"]).expect("an object");
        assert_eq!(fields.into_problems().len(), PROBLEMS_MAX);
    }

    #[test]
    fn only_objects_have_fields() {
        for text in ["[]", "1", "null", "\"a\""] {
            let document = raw(text);
            assert_eq!(Fields::of(&document, "$.x", &[]).err().expect("refused").path, "$.x", "{text}");
        }
    }

    #[test]
    fn ids_are_short_printable_texts() {
        let document = raw(
            "{\"empty\":\"\",\"null\":null,\"number\":1,\"zero\":\"a\\u0000\",\"tab\":\"\\t\",\"half\":\"\\ud800\",\"fine\":\"é\"}",
        );
        let known = ["empty", "null", "number", "zero", "tab", "half", "fine", "missing"];
        let mut fields = Fields::of(&document, "$", &known).expect("an object");
        let found: Vec<Option<String>> = known.iter().map(|name| fields.required_id(name)).collect();
        assert_eq!(found.iter().flatten().collect::<Vec<_>>(), ["é"]);
        let expected = ["$.empty", "$.null", "$.number", "$.zero", "$.tab", "$.half", "$.missing"];
        assert_eq!(paths(fields.into_problems()), expected);
    }

    #[test]
    fn the_length_of_an_id_counts_characters() {
        assert_eq!(id_problem(&"é".repeat(128)), None);
        assert!(id_problem(&"e".repeat(129)).is_some());
    }
}
