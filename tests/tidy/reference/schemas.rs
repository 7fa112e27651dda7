//! The page of the JSON types, from the schemas of the OpenAPI document.

use serde_json::Value;

use super::markdown::{escaped, sentences, table};
use super::{fields, items, string};

/// A link to a type from this page needs no file name.
const THIS_PAGE: &str = "";

const INTRODUCTION: &str = "\
This page describes the JSON that the [routes](routes.md) accept and return, along with the events. It's generated from
the [OpenAPI document](openapi.json). Fields are required unless they're marked as optional.";

/// The keywords of JSON Schema that restrict or show a value, with the words for them.
const RULES: [(&str, &str); 8] = [
    ("minimum", "Minimum"),
    ("maximum", "Maximum"),
    ("minLength", "Minimum length"),
    ("maxLength", "Maximum length"),
    ("minItems", "Minimum number of items"),
    ("maxItems", "Maximum number of items"),
    ("default", "Default"),
    ("example", "Example"),
];

pub fn blocks(document: &Value) -> Vec<String> {
    let mut blocks = vec!["# JSON".to_owned(), INTRODUCTION.to_owned()];
    for (name, schema) in fields(&document["components"]["schemas"]) {
        blocks.push(format!("## {name}"));
        blocks.push(meaning_of(schema));
        if schema.get("allOf").is_some() {
            let bases = items(&schema["allOf"]).filter(|part| part.get("$ref").is_some());
            blocks.extend(bases.map(|base| format!("Includes all the fields of {}.", type_of(base, THIS_PAGE))));
        } else if schema.get("properties").is_none() {
            blocks.push(format!("The value is {}.", type_of(schema, THIS_PAGE)));
        }
        let parts = items(&schema["allOf"]).chain([schema]);
        blocks.push(table(["Field", "Type", "Meaning"], parts.flat_map(|part| rows("", part))));
    }
    blocks
}

/// A row for each field, also for those of a nested object that has no name.
fn rows(prefix: &str, object: &Value) -> Vec<[String; 3]> {
    let mut found = Vec::new();
    for (name, field) in fields(&object["properties"]) {
        let mut kind = if field.get("properties").is_some() { "object".to_owned() } else { type_of(field, THIS_PAGE) };
        if !items(&object["required"]).any(|required| required == name) {
            kind.push_str(", optional");
        }
        found.push([format!("`{prefix}{name}`"), kind, meaning_of(field)]);
        found.extend(rows(&format!("{prefix}{name}."), field));
    }
    found
}

/// The description and the limits of a value.
pub fn meaning_of(schema: &Value) -> String {
    // A reference that may be null has its description in that alternative.
    let mut described = [schema].into_iter().chain(items(&schema["oneOf"]));
    let description = described.find_map(|part| part["description"].as_str()).unwrap_or_default();
    let mut meaning = vec![escaped(description)];
    for (keyword, words) in RULES {
        // Every unsigned number has the minimum 0.
        let value = schema.get(keyword).filter(|value| keyword != "minimum" || **value != 0);
        meaning.extend(value.map(|value| format!("{words}: `{value}`")));
    }
    sentences(&meaning)
}

/// A type in words. Named types are links to the page `types`.
pub fn type_of(schema: &Value, types: &str) -> String {
    if let Some((_, name)) = string(&schema["$ref"]).rsplit_once('/') {
        return format!("[{name}]({types}#{})", name.to_lowercase());
    }
    if let Some(value) = schema.get("const") {
        return format!("`{value}`");
    }
    if schema.get("enum").is_some() {
        return items(&schema["enum"]).map(|value| format!("`{value}`")).collect::<Vec<_>>().join(" or ");
    }
    for (keyword, word) in [("oneOf", " or "), ("anyOf", " or "), ("allOf", ", as ")] {
        if schema.get(keyword).is_some() {
            return items(&schema[keyword]).map(|part| type_of(part, types)).collect::<Vec<_>>().join(word);
        }
    }
    let names = items(&schema["type"]).chain([&schema["type"]]).filter_map(Value::as_str);
    let alternatives: Vec<String> = names.map(|name| basic_type(name, schema, types)).collect();
    if alternatives.is_empty() { "any JSON".to_owned() } else { alternatives.join(" or ") }
}

fn basic_type(name: &str, schema: &Value, types: &str) -> String {
    match name {
        "array" => format!("array of {}", type_of(&schema["items"], types)),
        "object" if schema.get("properties").is_some() => {
            let field = |(name, field): (&String, &Value)| format!("`{name}` ({})", type_of(field, types));
            format!("an object with {}", fields(&schema["properties"]).map(field).collect::<Vec<_>>().join(" and "))
        }
        "object" if schema["additionalProperties"].is_object() => {
            format!("map of {}", type_of(&schema["additionalProperties"], types))
        }
        "string" => schema["format"].as_str().unwrap_or(name).to_owned(),
        _ => name.to_owned(),
    }
}
