//! The page of the routes, from the OpenAPI document.

use judge_relay_api::{Endpoint, Permission};
use serde_json::Value;

use super::markdown::{escaped, sentences, table};
use super::other_routes::OTHER_ROUTES;
use super::schemas::{meaning_of, type_of};
use super::{fields, items, string};

/// The page of the types, seen from this one.
const TYPES: &str = "json.md";
/// The answers that the introduction explains for all routes.
const USUAL_ANSWERS: [&str; 3] = ["401", "408", "415"];

const INTRODUCTION: &str = "\
This page lists the API's routes, and the [JSON](json.md) page describes their request and response bodies. Both are
generated from the [OpenAPI document](openapi.json), which you can also get from `GET /openapi.json` or by running
`judge-relay openapi`.

If a route lists a permission, send your token in the `Authorization: Bearer TOKEN` header. Without a valid token, you'll
get a 401. If you use `JUDGE_RELAY_ADMIN_TOKEN`, you can add `?tenant=` to select a different tenant.

Errors are returned as [ProblemDetails](json.md#problemdetails) objects. In addition to the statuses listed below, you'll
get a 408 if the request body arrives too slowly, and a 415 if it's compressed or has the wrong content type.";

const OTHERS: &str = "\
The API's routes are also served under `/dashboard/api`, with the same [permissions](security.md#roles). This table
covers the dashboard's pages and the routes that don't take a token. A *ticket* is a signed URL that expires.";

pub fn blocks(document: &Value) -> Vec<String> {
    let endpoints = judge_relay_api::endpoints();
    let mut operations = Vec::new();
    for (path, methods) in fields(&document["paths"]) {
        let named = |(method, operation): (&String, _)| (format!("{} {path}", method.to_uppercase()), operation);
        operations.extend(fields(methods).map(named));
    }
    operations.extend(fields(&document["webhooks"]).map(|(event, methods)| (event.clone(), &methods["post"])));

    let mut blocks = vec!["# Routes".to_owned(), INTRODUCTION.to_owned()];
    for tag in items(&document["tags"]) {
        blocks.push(format!("## {}", string(&tag["description"])));
        for (name, operation) in operations.iter().filter(|(_, operation)| operation["tags"][0] == tag["name"]) {
            let endpoint = endpoints.iter().find(|one| format!("{} {}", one.method, one.path) == *name);
            blocks.extend(section(name, operation, endpoint.and_then(Endpoint::permission)));
        }
    }
    let sections = blocks.iter().filter(|block| block.starts_with("### ")).count();
    assert_eq!(sections, operations.len(), "a route has a tag that the document does not declare");
    blocks.extend(["## Other routes".to_owned(), OTHERS.to_owned(), other_routes()]);
    blocks
}

fn other_routes() -> String {
    let mut rows = Vec::new();
    for (needs, names) in OTHER_ROUTES {
        rows.extend(names.iter().map(|name| [format!("`{name}`"), (*needs).to_owned()]));
    }
    table(["Route", "Requires"], rows)
}

fn section(name: &str, operation: &Value, permission: Option<Permission>) -> Vec<String> {
    let description = ["summary", "description"].map(|key| escaped(string(&operation[key])));
    let mut blocks = vec![format!("### `{name}`"), sentences(&description)];
    blocks.extend(permission.map(|needed| format!("Permission: [{}](security.md#roles).", name_of(needed))));
    let request = &operation["requestBody"];
    if let Some(body) = content(request) {
        let label = if request["required"] == true { "Body" } else { "Optional body" };
        blocks.push(sentences(&[format!("{label}: {body}"), escaped(string(&request["description"]))]));
    }
    let parameters = items(&operation["parameters"]).filter(|parameter| parameter["name"] != "tenant");
    blocks.push(table(["Parameter", "Location", "Type", "Meaning"], parameters.map(parameter)));
    let answers = fields(&operation["responses"]).filter(|(status, _)| !USUAL_ANSWERS.contains(&status.as_str()));
    blocks.push(table(["Status", "Meaning"], answers.map(|(status, one)| [status.clone(), answer(one)])));
    blocks
}

/// The permission's name in the manual's table of roles.
fn name_of(permission: Permission) -> &'static str {
    match permission {
        Permission::Read => "read",
        Permission::Submit => "submit",
        Permission::ReadStatus => "inspect",
        Permission::Operate => "operate",
        Permission::SharedControls => "control",
        Permission::ManageTokens => "manage",
    }
}

fn parameter(parameter: &Value) -> [String; 4] {
    let place = string(&parameter["in"]);
    let place =
        if parameter["required"] == true && place != "path" { format!("{place}, required") } else { place.into() };
    let meaning = sentences(&[escaped(string(&parameter["description"])), meaning_of(&parameter["schema"])]);
    [format!("`{}`", string(&parameter["name"])), place, type_of(&parameter["schema"], TYPES), meaning]
}

fn answer(answer: &Value) -> String {
    let mut meaning = vec![escaped(string(&answer["description"]))];
    if answer["content"].get("application/problem+json").is_none() {
        meaning.extend(content(answer).map(|body| format!("Body: {body}")));
    }
    let header = |(name, header): (&String, &Value)| format!("`{name}`: {}", escaped(string(&header["description"])));
    meaning.extend(fields(&answer["headers"]).map(header));
    sentences(&meaning)
}

/// The type of a request's or an answer's body, if it has one.
fn content(message: &Value) -> Option<String> {
    let (media_type, content) = fields(&message["content"]).next()?;
    if media_type.ends_with("json") {
        return Some(type_of(&content["schema"], TYPES));
    }
    Some(sentences(&[format!("`{media_type}`"), meaning_of(&content["schema"])]))
}
