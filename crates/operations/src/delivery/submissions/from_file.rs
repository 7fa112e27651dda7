//! Makes the body of a submission from a source file, whose name tells the language and some of its options.

use std::path::Path;

use judge_relay_judging::languages::Extensions;
use judge_relay_judging::problem::FurtherFiles;
use judge_relay_store::delivery::controller;
use judge_relay_store::reports::result_table::ResultFilter;
use judge_relay_store::{Pool, StoreResult};
use serde_json::{Map, Value, json};

/// The fields of a submission that do not come from its files.
#[derive(Default)]
pub struct Template {
    pub problem: String,
    pub contest: Option<String>,
    pub course: Option<String>,
    /// By default, it follows from the file's extension.
    pub language: Option<String>,
    /// The options of the language.
    pub options: Vec<(String, Value)>,
}

impl Template {
    /// The body that the API would get for a program. `text` is that of `file`.
    pub fn body(
        &self,
        file: &Path,
        text: &str,
        further: Option<&FurtherFiles>,
        user: Option<&str>,
        extensions: &Extensions,
    ) -> Result<String, String> {
        let language = language(file, self.language.as_deref(), extensions)?;
        let options = options(file, text, language, &self.options);
        let has_scope = self.contest.is_some() || self.course.is_some();
        let scope = has_scope.then(|| json!({"contest": self.contest, "course": self.course}));
        let mut body = json!({
            "problem_id": self.problem, "user_id": user, "language": language, "source": text,
            "options": options, "scope": scope,
        });
        // The key of a hand-in follows from this text, so a program of one file must not get these fields.
        if let Some(further) = further {
            body["source_path"] = json!(further.source_path);
            body["files"] = json!(further.texts);
        }
        Ok(body.to_string())
    }

    /// The results of the problem, in the contest or course.
    pub fn result_filter(&self) -> ResultFilter {
        ResultFilter {
            contest_id: self.contest.clone(),
            course_id: self.course.clone().filter(|_| self.contest.is_none()),
            problem_id: Some(self.problem.clone()),
            trust_submitted_at: true,
            ..ResultFilter::default()
        }
    }
}

/// An old report of the judger counts too, so that a file keeps its language while the judger is away.
pub async fn extensions(pool: &Pool) -> StoreResult<Extensions> {
    Ok(Extensions(controller::report(pool).await?.unwrap_or_default().languages))
}

/// Booleans and whole numbers keep their type: `o2=false` must not be a text.
pub fn parse_option(text: &str) -> Result<(String, Value), &'static str> {
    let (name, value) = text.split_once('=').ok_or("must be NAME=VALUE")?;
    let typed = value.parse::<Value>().ok().filter(|value| value.is_boolean() || value.is_i64());
    Ok((name.to_owned(), typed.unwrap_or_else(|| value.into())))
}

pub fn language_of<'a>(file: &Path, extensions: &'a Extensions) -> Option<&'a str> {
    let extension = file.extension()?.to_str()?;
    extensions.language_of(file).or(extension.eq_ignore_ascii_case("txt").then_some("plaintext"))
}

/// The name of the file, if the source declares a class of that name.
fn java_class<'a>(file: &'a Path, source: &str) -> Option<&'a str> {
    let name = file.file_stem()?.to_str()?;
    let words: Vec<&str> = source.split(|c: char| !c.is_alphanumeric() && c != '_').filter(|w| !w.is_empty()).collect();
    words.windows(2).any(|pair| pair == ["class", name]).then_some(name)
}

/// The language that was given, or that of the file's extension. The error is a whole message.
pub fn language<'a>(file: &Path, given: Option<&'a str>, extensions: &'a Extensions) -> Result<&'a str, String> {
    let unknown = || format!("the name {} does not tell the language: pass --language", file.display());
    given.or_else(|| language_of(file, extensions)).ok_or_else(unknown)
}

/// The options that were given, and for Java the name of the class.
pub fn options(file: &Path, source: &str, language: &str, given: &[(String, Value)]) -> Map<String, Value> {
    let mut options: Map<String, Value> = given.iter().cloned().collect();
    if let Some(class) = java_class(file, source).filter(|_| language.eq_ignore_ascii_case("java")) {
        options.entry("className").or_insert(class.into());
    }
    options
}
