//! What client generators need of the OpenAPI document beyond the annotations. A new route needs nothing here.

use judge_relay_protocol::Verdict;
use judge_relay_protocol::heng::request;
use judge_relay_protocol::submission::State;
use serde_json::{Value, json};

/// Generated Java clients pass parameters by position. These operations were published with their last parameters in
/// another order than the one in which they are read.
const LAST_PARAMETERS: [(&str, &[&str]); 5] = [
    ("list_submissions", &["q", "search", "language", "outdated", "tenant", "limit", "after"]),
    ("count_submissions", &["q", "search", "language", "outdated", "tenant", "limit", "after"]),
    ("list_results", &["tenant", "limit", "after"]),
    ("admin_list_problems", &["limit", "after", "tenant"]),
    (
        "admin_list_webhook_deliveries",
        &["tenant", "state", "position", "event_id", "search", "aggregate_id", "from", "to", "limit", "after"],
    ),
];

/// Adds operation ids, the schemas of a judge request and lists of names, and rewrites what generators misread.
pub(super) fn completed(mut document: Value) -> Value {
    for (path, item) in fields(&mut document["paths"]) {
        for (method, operation) in fields(item) {
            operation["operationId"] = operation_id(method, path).into();
            keep_published_order(operation);
            // An optional parameter or body is left out, never sent as null.
            let parameters = operation.get_mut("parameters").and_then(Value::as_array_mut).into_iter().flatten();
            parameters.for_each(|parameter| remove_null(&mut parameter["schema"]));
            if let Some(schema) = operation.pointer_mut("/requestBody/content/application~1json/schema") {
                remove_null(schema);
            }
        }
    }
    for (name, schema) in request::schemas() {
        document["components"]["schemas"][name] = schema;
    }
    complete_short_form(&mut document["components"]["schemas"]);
    list_names(&mut document["components"]["schemas"]);
    for (_, schema) in fields(&mut document["components"]["schemas"]) {
        if let Some(Value::Array(choices)) = schema.get_mut("oneOf") {
            simplify_choices(choices);
        }
    }
    open_free_form_objects(&mut document);
    document
}

fn keep_published_order(operation: &mut Value) {
    if let Some((_, last)) = LAST_PARAMETERS.iter().find(|(id, _)| operation["operationId"] == *id)
        && let Some(parameters) = operation["parameters"].as_array_mut()
    {
        parameters.sort_by_key(|parameter| last.iter().position(|name| parameter["name"] == *name));
    }
}

/// Copies the fields that both forms of a submission have. A shared base would change the classes that generators make of the long form.
fn complete_short_form(schemas: &mut Value) {
    let mut shared = schemas["SubmissionBody"]["properties"].clone();
    let short = &mut schemas["SourceSubmissionBody"];
    for (name, field) in fields(&mut shared).filter(|(name, _)| *name != "request") {
        short["properties"][name] = field.take();
    }
    short["required"] = json!(["problem_id", "user_id", "language", "source"]);
    // A batch of whole requests matches both choices.
    if let Some(choices) = schemas["AnyBatchBody"].as_object_mut().and_then(|batch| batch.remove("oneOf")) {
        schemas["AnyBatchBody"]["anyOf"] = choices;
    }
}

/// No field refers to these lists, because a generated client would then refuse a name that a later version adds.
fn list_names(schemas: &mut Value) {
    schemas["Verdict"] = json!({
        "description": "The verdicts that a submission can get. Later versions may add more.",
        "type": "string",
        "enum": Verdict::ALL,
    });
    schemas["SubmissionState"] = json!({
        "description": "The states that a submission can be in. Later versions may add more.",
        "type": "string",
        "enum": State::ALL,
    });
}

/// openapi-generator's Python client fails on a text that fits the type of two choices, so those become one. Its
/// TypeScript client does not import a reference that has a description.
fn simplify_choices(choices: &mut Vec<Value>) {
    let is_name = |choice: &Value| choice["type"] == "string" && choice["enum"].is_array();
    if choices.iter().filter(|choice| is_name(choice)).count() > 1 {
        let named: Vec<Value> = choices.extract_if(.., |choice| is_name(choice)).collect();
        let names: Vec<&Value> = named.iter().filter_map(|choice| choice["enum"].as_array()).flatten().collect();
        choices.insert(0, json!({"type": "string", "enum": names}));
    }
    for choice in choices {
        if let Some(reference) = choice.get("$ref") {
            *choice = json!({"$ref": reference});
        }
    }
}

fn fields(object: &mut Value) -> impl Iterator<Item = (&String, &mut Value)> {
    object.as_object_mut().into_iter().flatten()
}

/// A verb and the nouns of the path: `list_submissions`, `get_submission`, `admin_pause_lane`.
fn operation_id(method: &str, path: &str) -> String {
    const NO_LISTS: [&str; 3] = ["/status", "/metrics", "/statistics"];
    let (path, verb) = path.split_once(':').unwrap_or_else(|| match method {
        "get" if path.ends_with('s') && !NO_LISTS.iter().any(|end| path.ends_with(end)) => (path, "list"),
        "post" if path.ends_with('s') => (path, "create"),
        "patch" => (path, "update"),
        _ => (path, method),
    });
    let mut words = vec![verb];
    let mut segments = path.split('/').filter(|segment| !["", "v1"].contains(segment)).peekable();
    while let Some(segment) = segments.next() {
        let is_one = segments.peek().map_or(verb == "create", |next| next.starts_with('{'));
        match segment {
            "admin" => words.insert(0, segment),
            _ if segment.starts_with('{') => {}
            "quarantine" if is_one => words.push("quarantined_row"),
            _ if is_one => words.push(singular(segment)),
            _ => words.push(segment),
        }
    }
    words.join("_").replace(['-', '.'], "_")
}

fn singular(noun: &str) -> &str {
    let ending = if noun.ends_with("ches") || noun.ends_with("sses") { "es" } else { "s" };
    noun.strip_suffix(ending).unwrap_or(noun)
}

fn remove_null(schema: &mut Value) {
    let other = |choices: &Value, null: Value| match choices.as_array()?.as_slice() {
        [one, other] | [other, one] if *one == null => Some(other.clone()),
        _ => None,
    };
    if let Some(inner) = other(&schema["oneOf"], json!({"type": "null"})) {
        *schema = inner;
    } else if let Some(kind) = other(&schema["type"], json!("null")) {
        schema["type"] = kind;
    }
}

/// TypeScript generators take an object without declared fields for one that must be empty.
fn open_free_form_objects(value: &mut Value) {
    let is_object = value["type"] == "object" || value["type"][0] == "object";
    match value {
        Value::Object(schema) if is_object && !schema.contains_key("properties") => {
            schema.entry("additionalProperties").or_insert(true.into());
        }
        Value::Object(fields) => fields.values_mut().for_each(open_free_form_objects),
        Value::Array(items) => items.iter_mut().for_each(open_free_form_objects),
        _ => {}
    }
}
