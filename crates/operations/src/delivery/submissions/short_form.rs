//! The fields of a submission for an uploaded problem that describe its program.
//!
//! `enqueue_source()` has the same rules for one file in SQL: a change here needs a migration.

use std::collections::BTreeMap;

use judge_relay_judging::job::SOURCE_BYTES_MAX;
use judge_relay_judging::problem::FurtherFiles;
use judge_relay_judging::problem::stored::{
    LANGUAGE_CHARACTERS_MAX, LanguageOptions, OPTIONS_BYTES_MAX, StoredRequest,
};
use judge_relay_protocol::heng::json::canonical;
use judge_relay_store::problems::languages;
use serde_json::Value;
use serde_json::value::RawValue;
use utoipa::ToSchema;
use uuid::Uuid;

use crate::InvalidField;
use crate::common::fields::Fields;

/// The fields that take the place of `request`.
pub(super) const FIELDS: [&str; 5] = ["language", "source", "options", "source_path", "files"];

/// A new submission for an uploaded problem. It's judged against the problem's current version.
// Used only for the OpenAPI document, which adds the fields that both forms have.
#[derive(ToSchema)]
pub struct SourceSubmissionBody {
    /// The program's language. Use a name that the judger knows.
    #[schema(min_length = 1, max_length = 64, example = "cpp")]
    pub language: String,
    /// The program's source code, or its main file if there are several. It can be up to 256 KiB. With heng-controller,
    /// the source code and the list of cases are limited to 99 KiB together.
    pub source: String,
    /// Language options, such as Java's `className`. The values can be strings, booleans or integers, and the options
    /// are limited to 512 bytes of JSON.
    #[schema(value_type = Option<Object>)]
    pub options: Option<LanguageOptions>,
    /// The relative path of `source` alongside `files`. It doesn't have any effect without `files`.
    #[schema(example = "main.cpp")]
    pub source_path: Option<String>,
    /// The contents of additional files, keyed by relative path. You can send up to 100 files and 256 KiB, including
    /// `source`. Only C, C++, Java, JavaScript and Python support this.
    pub files: Option<BTreeMap<String, String>>,
}

/// One item in a batch, for an uploaded problem.
// Used only for the OpenAPI document.
#[derive(ToSchema)]
pub struct SourceBatchItemBody {
    /// Works like the `Idempotency-Key` header of a single submission.
    #[schema(min_length = 1, max_length = 255)]
    pub idempotency_key: String,
    /// The submission.
    #[serde(flatten)]
    pub submission: SourceSubmissionBody,
}

/// What the client sent. The store adds the version.
pub(super) fn read(fields: &mut Fields<'_>) -> Option<StoredRequest> {
    let language = fields.required_raw("language").and_then(|_| fields.parsed("language", language));
    let source = fields.required_raw("source").and_then(|_| fields.text("source"));
    if source.as_ref().is_some_and(|source| source.len() > SOURCE_BYTES_MAX) {
        fields.report("source", "must have at most 262144 bytes (256 KiB)");
    }
    let options = fields.raw("options").map_or_else(|| Ok(LanguageOptions::new()), options);
    let options = options.map_err(|rule| fields.report("options", rule)).ok();
    let further_files = FurtherFiles::new(fields.text("source_path"), fields.texts("files").unwrap_or_default());
    if let Some((files, language)) = further_files.as_ref().zip(language.as_ref()) {
        for problem in files.problems(language, source.as_deref().unwrap_or_default()) {
            fields.report(problem.field(), problem.to_string());
        }
    }
    Some(StoredRequest { version: Uuid::nil(), language: language?, options: options?, source: source?, further_files })
}

pub(crate) fn language(text: &str) -> Result<String, &'static str> {
    let is_plain = |byte| matches!(byte, b' '..=b'~') && !matches!(byte, b'"' | b'\\');
    let is_sound = (1..=LANGUAGE_CHARACTERS_MAX).contains(&text.len()) && text.bytes().all(is_plain);
    is_sound
        .then(|| text.to_owned())
        .ok_or("must be 1 to 64 ASCII characters without quotes or backslashes, such as cpp")
}

pub(crate) fn options(raw: &RawValue) -> Result<LanguageOptions, &'static str> {
    const FLAT: &str = "must map names of letters and digits to texts, booleans or whole numbers of up to 15 digits";
    if !raw.get().starts_with('{') {
        return Err("must be an object");
    }
    let (_, text) = canonical(raw.get().as_bytes()).map_err(|_| FLAT)?;
    let options: LanguageOptions = serde_json::from_str(&text).map_err(|_| FLAT)?;
    let is_name = |name: &str| {
        name.starts_with(|c: char| c.is_ascii_alphabetic())
            && name.bytes().all(|b| b.is_ascii_alphanumeric() || b == b'_')
    };
    let is_scalar = |value: &Value| {
        value.is_string() || value.is_boolean() || value.as_i64().is_some_and(|n| n.unsigned_abs() < 10_u64.pow(15))
    };
    if !options.iter().all(|(name, value)| is_name(name) && is_scalar(value)) {
        return Err(FLAT);
    }
    (text.len() <= OPTIONS_BYTES_MAX).then_some(options).ok_or("must have at most 512 bytes as compact JSON")
}

/// The refusal for a problem that was never uploaded. `path` is that of the submission.
pub fn no_problem(path: &str) -> InvalidField {
    let rule = "must name an uploaded problem of this tenant; upload it with `judge-relay problems upload`";
    InvalidField::new(format!("{path}.problem_id"), rule)
}

/// The refusal for a language that is not in the problem's list.
pub fn other_language(path: &str, list: &str) -> InvalidField {
    InvalidField::new(format!("{path}.language"), languages::rule(list))
}

/// The refusal for a source that does not fit into the request of its problem.
pub fn too_large(path: &str, room: i32, bytes: i32) -> InvalidField {
    let rule = format!(
        "must have at most {room} bytes as JSON text, the room that this problem leaves in a request (it has {bytes})"
    );
    InvalidField::new(format!("{path}.source"), rule)
}
