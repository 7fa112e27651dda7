//! What heng-controller accepts in a request, but a worker cannot judge or would judge otherwise than its author meant.
//!
//! Such a request is still stored: refusing it would lose the submission, and a rejudge with a patch can mend it.

use std::collections::HashSet;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::super::json::{Value, parse};

/// A flaw in a request that was accepted anyway. The judge will either fail on the request or ignore part of it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = RequestWarning)]
pub struct Warning {
    /// A JSON path into the submission. If the same flaw occurs more than once, only the first place is reported.
    #[schema(example = "$.request.test.cases")]
    pub path: String,
    /// What's wrong and how to fix it. The message doesn't quote anything from the request.
    pub message: String,
}

const NO_CASES: &str = "is empty, so no verdict is possible; add a case";
const UNUSED_CHECKER: &str = "is ignored; set judge.type to special, or leave the checker out";
const UNUSED_INTERACTOR: &str = "is ignored; set judge.type to interactive, or leave the interactor out";
const NO_FILE: &str = "names a file that the request does not have; add it to dynamicFiles as remote, or give data";
const SAME_NAME: &str = "repeats the name of an earlier file, which is then ignored; give each file its own name";
const DIRECT_ZIP: &str = "cannot be a zip, because it is text; give the zip as a file of type url";
const NOT_HTTP: &str = "cannot be downloaded; it must begin with http:// or https://";
const NOT_SHA_256: &str = "is no SHA-256 of 64 lower-case hex digits, so the download may be refused; correct it";

/// The warnings for a stored request. The short form has none.
pub fn warnings(text: &str) -> Vec<Warning> {
    parse(text.as_bytes()).as_ref().map(warnings_of).unwrap_or_default()
}

pub(super) fn warnings_of(request: &Value) -> Vec<Warning> {
    let mut found = Found(Vec::new());
    if let Some(judge) = request.get("judge").filter(|judge| judge.get("type").is_some()) {
        found.in_programs(judge);
    }
    let data = given(request, "data");
    if let Some(data) = data {
        if has_type(data, "direct") {
            found.add(DIRECT_ZIP, || "data".to_owned());
        }
        found.in_file(data, || "data".to_owned());
    }
    let names = found.in_dynamic_files(request.get("dynamicFiles").and_then(Value::as_array).unwrap_or_default());
    if let Some(cases) = request.get("test").and_then(|test| test.get("cases")?.as_array()) {
        // A zip may hold any name.
        found.in_cases(cases, |name| data.is_some() || names.contains(name));
    }
    found.0
}

fn given<'a>(object: &'a Value, name: &str) -> Option<&'a Value> {
    object.get(name).filter(|value| **value != Value::Null)
}

fn text<'a>(object: &'a Value, name: &str) -> Option<&'a str> {
    object.get(name)?.as_str()
}

fn has_type(object: &Value, kind: &str) -> bool {
    text(object, "type") == Some(kind)
}

struct Found(Vec<Warning>);

impl Found {
    fn add(&mut self, message: &'static str, path: impl FnOnce() -> String) {
        if self.0.iter().all(|known| known.message != message) {
            self.0.push(Warning { path: format!("$.request.{}", path()), message: message.to_owned() });
        }
    }

    fn in_programs(&mut self, judge: &Value) {
        let unless = |kind, message| (!has_type(judge, kind)).then_some(message);
        let (checker, interactor) = (unless("special", UNUSED_CHECKER), unless("interactive", UNUSED_INTERACTOR));
        for (role, unused) in [("user", None), ("spj", checker), ("interactor", interactor)] {
            match (given(judge, role).and_then(|program| program.get("source")), unused) {
                (None, _) => {}
                (Some(_), Some(message)) => self.add(message, || format!("judge.{role}")),
                (Some(source), None) => self.in_file(source, || format!("judge.{role}.source")),
            }
        }
    }

    /// Returns the names that cases can use.
    fn in_dynamic_files<'a>(&mut self, files: &'a [Value]) -> HashSet<&'a str> {
        let mut names = HashSet::new();
        for (at, entry) in files.iter().enumerate().filter(|(_, entry)| has_type(entry, "remote")) {
            if text(entry, "name").is_some_and(|name| !names.insert(name)) {
                self.add(SAME_NAME, || format!("dynamicFiles[{at}].name"));
            }
            if let Some(file) = entry.get("file") {
                self.in_file(file, || format!("dynamicFiles[{at}].file"));
            }
        }
        names
    }

    fn in_cases(&mut self, cases: &[Value], exists: impl Fn(&str) -> bool) {
        if cases.is_empty() {
            self.add(NO_CASES, || "test.cases".to_owned());
        }
        for (at, case) in cases.iter().enumerate() {
            for field in ["input", "output"] {
                if text(case, field).is_some_and(|name| !exists(name)) {
                    self.add(NO_FILE, || format!("test.cases[{at}].{field}"));
                }
            }
        }
    }

    fn in_file(&mut self, file: &Value, path: impl Fn() -> String) {
        if !has_type(file, "url") {
            return;
        }
        let scheme = text(file, "url").and_then(|url| url.split_once("://")).map_or("", |(scheme, _)| scheme);
        if !["http", "https"].iter().any(|known| scheme.eq_ignore_ascii_case(known)) {
            self.add(NOT_HTTP, || format!("{}.url", path()));
        }
        // Workers take an empty hash for none.
        let is_sound = |hash: &str| {
            matches!(hash.len(), 0 | 64) && hash.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f'))
        };
        if !text(file, "hashsum").is_none_or(is_sound) {
            self.add(NOT_SHA_256, || format!("{}.hashsum", path()));
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn url(url: &str, hash: &str) -> Value {
        json!({"type": "url", "url": url, "hashsum": hash})
    }

    /// The warnings of a sound request with another value at a JSON pointer.
    fn found(pointer: &str, value: Value) -> Vec<(String, String)> {
        let file = json!({"type": "direct", "content": "", "hashsum": "ignored"});
        let mut request = json!({
            "data": null,
            "dynamicFiles": [{"type": "remote", "name": "a", "file": file}, {"type": "remote", "name": "b", "file": file}],
            "judge": {"type": "normal", "user": {"source": file}, "spj": null, "interactor": {}},
            "test": {"cases": [{"input": "a", "output": "b"}, {"input": "a", "output": "b"}]},
        });
        *request.pointer_mut(pointer).expect("a field") = value;
        warnings(&request.to_string()).into_iter().map(|warning| (warning.path, warning.message)).collect()
    }

    #[test]
    fn each_flaw_is_named_once_at_its_first_place() {
        let program = json!({"source": url("ftp://a.test/", "")});
        for (pointer, value, path, message) in [
            ("/test/cases", json!([]), "test.cases", NO_CASES),
            ("/judge/spj", program.clone(), "judge.spj", UNUSED_CHECKER),
            ("/judge/interactor", program.clone(), "judge.interactor", UNUSED_INTERACTOR),
            ("/judge", json!({"type": "special", "spj": program}), "judge.spj.source.url", NOT_HTTP),
            ("/judge/user/source", url("a.test/x", ""), "judge.user.source.url", NOT_HTTP),
            ("/dynamicFiles", Value::Null, "test.cases[0].input", NO_FILE),
            ("/dynamicFiles/1/type", json!("builtin"), "test.cases[0].output", NO_FILE),
            ("/data", json!({"type": "direct", "content": "PK"}), "data", DIRECT_ZIP),
            ("/data", url("http://a.test/", &"a".repeat(32)), "data.hashsum", NOT_SHA_256),
            (
                "/dynamicFiles/1/file",
                url("http://a.test/", &"A".repeat(64)),
                "dynamicFiles[1].file.hashsum",
                NOT_SHA_256,
            ),
        ] {
            assert_eq!(found(pointer, value), [(format!("$.request.{path}"), message.to_owned())]);
        }
        assert_eq!(
            found("/dynamicFiles/1/name", json!("a"))[0],
            ("$.request.dynamicFiles[1].name".to_owned(), SAME_NAME.to_owned())
        );
    }

    #[test]
    fn sound_requests_have_none() {
        let zip = url("HTTPS://a.test/", &"0f".repeat(32));
        assert_eq!(found("/data", Value::Null), []);
        assert_eq!(found("", json!({"data": zip, "test": {"cases": [{"input": "x", "output": "y"}]}})), []);
    }
}
