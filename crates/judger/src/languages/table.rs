//! The tables of the languages file: their keys, and how the operator's tables combine with the built-in ones.

use std::collections::BTreeMap;
use std::path::PathBuf;

use anyhow::{Context, bail};
use judge_relay_judging::languages::BUILT_IN_LANGUAGES;
use serde::Deserialize;
use serde_json::{Map, Value, json};

use super::prompts::Prompts;

const BUILT_IN: &str = include_str!("built_in.toml");
/// The key of the table with the changes for uploaded problems.
const CONTEST: &str = "contest";
/// The keys that define a language from scratch.
const REQUIRED: [&str; 3] = ["source", "run", "test"];
const OPTION_BYTES_MAX: usize = 64;

/// `docs/reference/language-keys.md` is generated from the comments on these fields.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Table {
    /// Other names for the language.
    #[serde(default)]
    pub aliases: Vec<String>,
    /// The language's file extensions.
    #[serde(default)]
    pub extensions: Vec<String>,
    /// Multiplies the time limit of every uploaded problem that doesn't have its own factor, by 0.1 to 100.
    #[serde(default = "one")]
    pub time_factor: f64,
    /// Paths outside `/usr` that the local sandbox makes available. They're read-only and visible to all languages, and
    /// they must not overlap the judger's data. For go-judge, edit `mount.yaml` instead.
    #[serde(default)]
    pub paths: Vec<PathBuf>,
    /// Required. The name of the source file.
    pub source: String,
    /// The command that compiles a program. It must write a single file, `{program}`.
    #[serde(default)]
    pub compile: Vec<String>,
    /// The warning flags to use when compiling submissions.
    #[serde(default)]
    pub warnings: Vec<String>,
    /// Required. The command that runs a program.
    pub run: Vec<String>,
    /// Read-only files that `run` needs, keyed by file name.
    #[serde(default)]
    pub run_files: BTreeMap<String, String>,
    /// A suffix for the name of `{program}`.
    #[serde(default)]
    pub program_suffix: String,
    /// A list of environment variables in the form `NAME=value`.
    #[serde(default)]
    pub environment: Vec<String>,
    /// A command that fails if a script has a syntax error.
    #[serde(default)]
    pub syntax_check: Vec<String>,
    /// A regular expression that captures the file path in a stack trace. If a script appears in a stack trace, the
    /// judger skips its `syntax_check`.
    pub stack_frame: Option<String>,
    /// A list of environment variables that turn off output buffering in runs with custom input.
    #[serde(default)]
    pub unbuffered: Vec<String>,
    /// The default values of a submission's options. Commands refer to an option as `{name}`. Write an on/off switch as
    /// `{ on = "-O2", off = "-O0" }`.
    #[serde(default)]
    pub options: BTreeMap<String, OptionDefault>,
    /// The memory that a program gets on top of the limit.
    #[serde(default)]
    pub extra_memory_mib: u16,
    /// Whether programs can ask for `testlib.h`.
    #[serde(default)]
    pub testlib: bool,
    /// Whether checkers can be written in this language.
    #[serde(default = "yes")]
    pub can_check: bool,
    /// A command whose first line of output is the language's version.
    #[serde(default)]
    pub version: Vec<String>,
    /// A command whose first line of output is shown as a warning in the status.
    #[serde(default)]
    pub setup_check: Vec<String>,
    /// Regular expressions that match the error output of a program that ran out of memory.
    #[serde(default)]
    pub out_of_memory: Vec<String>,
    /// Regular expressions that match the error output of a checker that couldn't start.
    #[serde(default)]
    pub cannot_start: Vec<String>,
    /// Regular expressions that match the error output of a checker that didn't catch an exception.
    #[serde(default)]
    pub uncaught_exception: Vec<String>,
    /// `hint.text` is a note to show when a program fails, and `hint.if_source` is a regular expression that the source
    /// must match for the note to appear. With `hint.is_about_output = true`, it appears only if the output is wrong.
    #[serde(default)]
    pub hint: Hint,
    /// The patterns behind the hint about prompts. `prompts.prints` lists statements that only print a literal, such as
    /// `puts(TEXT)`. `prompts.reads` lists the words that show that the next statement reads input.
    #[serde(default)]
    pub prompts: Prompts,
    /// Required. A program that prints `ok`, which the judger uses as a self-test.
    pub test: String,
}

/// A pitfall of the toolchain, for the author of a program that is not accepted.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Hint {
    pub text: String,
    /// A regular expression. The empty one matches every source.
    pub if_source: String,
    pub is_about_output: bool,
}

fn one() -> f64 {
    1.0
}

fn yes() -> bool {
    true
}

#[derive(Deserialize)]
#[serde(untagged, deny_unknown_fields, expecting = "an option must be a text, or a table with `on` and `off`")]
pub enum OptionDefault {
    Text(String),
    /// On, unless the request says exactly `false`.
    Switch {
        on: String,
        #[serde(default)]
        off: String,
    },
}

impl OptionDefault {
    /// A request's text is one plain word, so it is safe as an argument, in a file name and in a shell command.
    pub fn value(&self, given: &Value) -> Result<String, String> {
        let text = match (self, given) {
            (OptionDefault::Switch { off, .. }, Value::Bool(false)) => return Ok(off.clone()),
            (OptionDefault::Switch { on, .. }, _) => return Ok(on.clone()),
            (OptionDefault::Text(default), given) if given.is_null() || given == "" => return Ok(default.clone()),
            (_, Value::String(text)) => text.clone(),
            (_, Value::Number(number)) => number.to_string(),
            _ => String::new(),
        };
        let is_word = text.starts_with(|first: char| first.is_alphanumeric() || first == '_')
            && text.chars().all(|character| character.is_alphanumeric() || "_+.:-".contains(character));
        if is_word && text.len() <= OPTION_BYTES_MAX {
            Ok(text)
        } else {
            Err(format!("must be one word of at most {OPTION_BYTES_MAX} letters, digits and _+.:-"))
        }
    }
}

/// One language, for each kind of request.
pub struct Tables {
    pub long_form: Table,
    pub contest: Table,
    pub is_in_operators_file: bool,
}

/// All languages by name. `changes` is the text of the operator's file.
pub fn read(changes: &str) -> anyhow::Result<BTreeMap<String, Tables>> {
    let mut built_in: Map<String, Value> = toml::from_str(BUILT_IN)?;
    let changes: Map<String, Value> = toml::from_str(changes)?;
    check_names(&built_in, &changes)?;
    give_way(&mut built_in, &changes);
    let read_one = |name: &String| {
        let tables = combine(built_in.get(name), changes.get(name));
        Ok((name.clone(), tables.with_context(|| format!("language {name}"))?))
    };
    built_in.keys().chain(changes.keys()).map(read_one).collect()
}

/// Rejects a table that only changes a language, unless that's a built-in one.
fn check_names(built_in: &Map<String, Value>, changes: &Map<String, Value>) -> anyhow::Result<()> {
    for (name, table) in changes {
        if !built_in.contains_key(name) && REQUIRED.iter().all(|key| table.get(key).is_none()) {
            let names: Vec<&str> = built_in.keys().map(String::as_str).collect();
            bail!(
                "language {name} is unknown; use one of {}, or define it with source, run and test",
                names.join(", ")
            );
        }
    }
    Ok(())
}

/// Removes the optional languages, and those of their aliases, whose names the operator has given to other languages.
/// Operators have defined these languages before they were built in.
fn give_way(built_in: &mut Map<String, Value>, changes: &Map<String, Value>) {
    let mut taken = Vec::new();
    for (name, table) in changes {
        if REQUIRED.iter().all(|key| table.get(key).is_some()) {
            taken.push(name.as_str());
        }
        taken.extend(table["aliases"].as_array().into_iter().flatten().filter_map(Value::as_str));
    }
    let is_taken = |name: &str| taken.iter().any(|other| other.eq_ignore_ascii_case(name));
    let optional = BUILT_IN_LANGUAGES.iter().filter(|language| language.is_optional);
    for name in optional.map(|language| language.name) {
        if is_taken(name) {
            built_in.remove(name);
        } else if let Some(Value::Array(aliases)) = built_in.get_mut(name).and_then(|table| table.get_mut("aliases")) {
            aliases.retain(|alias| !alias.as_str().is_some_and(is_taken));
        }
    }
}

/// Whatever the operator sets wins over the built-in keys, also over those for uploaded problems.
fn combine(built_in: Option<&Value>, changes: Option<&Value>) -> anyhow::Result<Tables> {
    let (mut base, mut base_contest) = split(built_in);
    let (changed, changed_contest) = split(changes);
    // The extra memory and the version describe the built-in commands.
    if changed.get("run").is_some() {
        take(&mut base, "extra_memory_mib");
        take(&mut base_contest, "extra_memory_mib");
    }
    // Another interpreter may have another syntax.
    if changed.get("run").or(changed_contest.get("run")).is_some() {
        take(&mut base, "syntax_check");
    }
    // Another check may refuse a script that runs.
    if base.get("syntax_check").is_none() || changed.get("syntax_check").is_some() {
        take(&mut base, "stack_frame");
    }
    // Another command may need another set-up.
    if changed.get("compile").is_some() {
        take(&mut base, "setup_check");
    }
    // Another compiler may not know the flags.
    if changed.get("compile").or(changed_contest.get("compile")).is_some() {
        take(&mut base_contest, "warnings");
    }
    let toolchain = if base.get("compile").is_some() { "compile" } else { "run" };
    if changed.get(toolchain).is_some_and(|command| command[0] != base[toolchain][0]) {
        take(&mut base, "version");
        take(&mut base, "hint");
    }
    Ok(Tables {
        long_form: layered(&[&base, &changed])?,
        contest: layered(&[&base, &base_contest, &changed, &changed_contest]).context(CONTEST)?,
        is_in_operators_file: changes.is_some(),
    })
}

/// A table without [`CONTEST`], and the value of that key.
fn split(table: Option<&Value>) -> (Value, Value) {
    let mut table = table.cloned().unwrap_or_else(|| json!({}));
    let contest = take(&mut table, CONTEST).unwrap_or_else(|| json!({}));
    (table, contest)
}

fn take(table: &mut Value, key: &str) -> Option<Value> {
    table.as_object_mut()?.remove(key)
}

fn layered(layers: &[&Value]) -> serde_json::Result<Table> {
    let mut table = Value::Null;
    for &layer in layers {
        merge(&mut table, layer.clone());
    }
    serde_json::from_value(table)
}

/// Tables are merged key by key; any other value replaces the old one.
fn merge(old: &mut Value, new: Value) {
    match (old, new) {
        (Value::Object(old), Value::Object(new)) => {
            new.into_iter().for_each(|(key, value)| merge(old.entry(key).or_insert(Value::Null), value));
        }
        (old, new) => *old = new,
    }
}
