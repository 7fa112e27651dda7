//! A judge request as JSON Schema for the OpenAPI document, derived from the rules that check it.

use std::collections::BTreeMap;

use serde_json::{Map, Value, json};

use super::LISTS;
use super::rules::{Field, REQUEST, Rule, When};

type Schemas = BTreeMap<&'static str, Value>;

/// `JudgeRequest`, `RequestPatch` and their parts, by name.
pub fn schemas() -> Schemas {
    let mut schemas = Schemas::new();
    let request = object(&REQUEST[..REQUEST.len() - 1], &mut schemas);
    let fields = &request["properties"];
    let any_of = |fields: Value| json!({"type": "object", "additionalProperties": false, "properties": fields});
    let step = |name: &str| any_of(schemas[name]["properties"].clone());
    let some_limits = any_of(json!({"runtime": step("JudgeRuntimeLimits"), "compiler": step("JudgeCompilerLimits")}));
    let (limits, program) = (reference("PatchLimits"), reference("PatchProgram"));
    let patch = any_of(json!({
        "data": fields["data"], "dynamicFiles": fields["dynamicFiles"], "test": fields["test"], "spj": program, "interactor": program,
        "limits": any_of(json!({"user": limits, "spj": limits, "interactor": limits})),
    }));
    let program = any_of(
        json!({"source": reference("JudgeFile"), "environment": reference("JudgeEnvironment"), "limit": limits}),
    );
    schemas.extend([
        ("JudgeRequest", request),
        ("RequestPatch", patch),
        ("PatchLimits", some_limits),
        ("PatchProgram", program),
    ]);
    schemas
}

fn reference(name: &str) -> Value {
    json!({"$ref": format!("#/components/schemas/{name}")})
}

fn object(fields: &[Field], schemas: &mut Schemas) -> Value {
    let required = fields.iter().filter(|field| matches!(field.when, When::Always)).map(|field| field.name);
    let properties: Map<_, _> =
        fields.iter().map(|field| (field.name.to_owned(), field_schema(field, schemas))).collect();
    json!({"type": "object", "required": required.collect::<Vec<_>>(), "properties": properties, "additionalProperties": false})
}

fn field_schema(field: &Field, schemas: &mut Schemas) -> Value {
    let (name, meaning) = described(field.name);
    let mut schema = match field.nested {
        None => scalar(field.rules),
        Some(fields) => {
            let inner = object(fields, schemas);
            schemas.insert(name, inner);
            if LISTS.contains(&field.name) {
                json!({"type": "array", "items": reference(name)})
            } else {
                reference(name)
            }
        }
    };
    match field.when {
        When::TypeIs(kind) => {
            schema["description"] = format!("{meaning} Required if `type` is `{kind}`.").trim().into()
        }
        _ if meaning.is_empty() => {}
        _ => schema["description"] = meaning.into(),
    }
    schema
}

fn scalar(rules: &[Rule]) -> Value {
    let mut schema = json!({"type": if rules.is_empty() { "object" } else { "string" }});
    for rule in rules {
        match rule {
            Rule::Max(limit) => schema["maximum"] = json!(*limit as i64),
            Rule::Min(limit) => schema["minimum"] = json!(*limit as i64),
            Rule::Integer => (schema["type"], schema["format"]) = (json!("integer"), json!("int64")),
            Rule::NotEmpty => schema["minLength"] = json!(1),
            Rule::OneOf(words) => schema["enum"] = json!(words),
            Rule::Text | Rule::Url => {}
        }
    }
    schema
}

/// The name of a field's schema, should it be an object, and what the field means.
fn described(name: &'static str) -> (&'static str, &'static str) {
    match name {
        "data" => ("JudgeFile", "An archive that contains the test data."),
        "file" | "source" => ("JudgeFile", ""),
        "dynamicFiles" => ("JudgeDynamicFile", "Individual files that cases can refer to."),
        "judge" => ("JudgePrograms", ""),
        "user" => ("JudgeExecutable", "The submitted program."),
        "spj" => ("JudgeExecutable", "The special judge, which checks the output."),
        "interactor" => ("JudgeExecutable", "The program that talks to the submitted program."),
        "environment" => ("JudgeEnvironment", ""),
        "limit" => ("JudgeLimits", ""),
        "runtime" => (
            "JudgeRuntimeLimits",
            "The limits for each case. `cpuTime` is in milliseconds, and the others are in bytes.",
        ),
        "compiler" => {
            ("JudgeCompilerLimits", "The compiler's limits. `cpuTime` is in milliseconds, and the others are in bytes.")
        }
        "test" => ("JudgeTest", ""),
        "cases" => ("JudgeCase", "The file names of each case's input and expected output."),
        "policy" => (name, "`fuse` stops at the first case that fails."),
        "options" => (name, "Language options that are passed to the judge. Numbers must be integers."),
        _ => (name, ""),
    }
}
