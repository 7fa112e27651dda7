//! The languages: the built-in ones with the operator's changes, and the commands that a request's options make of them.

use std::collections::BTreeMap;
use std::sync::Arc;

use anyhow::{Context, bail, ensure};
use serde::Deserialize;
use serde_json::Value;

use crate::content::Content;
use crate::sandbox::PROGRAM;

const BUILT_IN: &str = include_str!("languages.toml");
const OPTION_BYTES_MAX: usize = 64;

pub struct Languages {
    all: Vec<Arc<Language>>,
    testlib: Option<Content>,
}

/// A table of the TOML file.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Language {
    #[serde(skip)]
    pub name: String,
    #[serde(default)]
    aliases: Vec<String>,
    source: String,
    #[serde(default)]
    compile: Vec<String>,
    run: Vec<String>,
    #[serde(default)]
    pub environment: Vec<String>,
    #[serde(default)]
    options: BTreeMap<String, OptionDefault>,
    #[serde(default)]
    testlib: bool,
    #[serde(default = "yes")]
    pub can_check: bool,
    /// A program that prints `ok`.
    pub test: String,
}

fn yes() -> bool {
    true
}

#[derive(Deserialize)]
#[serde(untagged, deny_unknown_fields, expecting = "an option must be a text, or a table with `on` and `off`")]
enum OptionDefault {
    Text(String),
    /// On, unless the request says exactly `false`.
    Switch {
        on: String,
        #[serde(default)]
        off: String,
    },
}

/// How one program is compiled and run.
pub struct Recipe {
    pub language: Arc<Language>,
    /// The name of the source file.
    pub source: String,
    /// Empty if the language has no compiler.
    pub compile: Vec<String>,
    pub run: Vec<String>,
    pub testlib: Option<Content>,
}

impl Languages {
    /// `changes` is the text of the operator's file.
    pub fn new(changes: &str, testlib: Option<Content>) -> anyhow::Result<Languages> {
        let mut tables: Value = toml::from_str(BUILT_IN)?;
        merge(&mut tables, toml::from_str(changes)?);
        let mut languages = Languages { all: Vec::new(), testlib };
        for (name, table) in tables.as_object().into_iter().flatten() {
            let language = Language::read(name, table).with_context(|| format!("language {name}"))?;
            if let Some(other) = language.names().find_map(|name| languages.find(name)) {
                bail!("the languages {} and {name} have a name or alias in common; remove it from one", other.name);
            }
            languages.all.push(language);
        }
        Ok(languages)
    }

    /// An empty list keeps all.
    pub fn keep_only(&mut self, names: &[String]) -> anyhow::Result<()> {
        let mut kept = Vec::new();
        for name in names.iter().map(|name| name.trim()).filter(|name| !name.is_empty()) {
            kept.push(self.find(name).with_context(|| self.unknown(name))?.name.clone());
        }
        self.all.retain(|language| kept.is_empty() || kept.contains(&language.name));
        Ok(())
    }

    pub fn all(&self) -> &[Arc<Language>] {
        &self.all
    }

    pub fn find(&self, name: &str) -> Option<&Arc<Language>> {
        self.all.iter().find(|language| language.names().any(|known| known.eq_ignore_ascii_case(name)))
    }

    /// The error begins with the field of `environment`.
    pub fn recipe(&self, name: &str, options: &Value, memory: u64) -> Result<Recipe, String> {
        let language = self.find(name).ok_or_else(|| format!("language {}", self.unknown(name)))?;
        let mut recipe = language.recipe(options, memory)?;
        if language.testlib && options["testlib"] == true {
            let missing = "options.testlib needs a testlib.h; start the judger with --testlib FILE";
            recipe.testlib = Some(self.testlib.clone().ok_or(missing)?);
        }
        Ok(recipe)
    }

    fn unknown(&self, name: &str) -> String {
        let known: Vec<&str> = self.all.iter().map(|language| language.name.as_str()).collect();
        format!("{name:.64} is unknown to the judger; use one of {}, or add it with --languages", known.join(", "))
    }
}

impl Language {
    fn read(name: &str, table: &Value) -> anyhow::Result<Arc<Language>> {
        let language = Arc::new(Language { name: name.to_owned(), ..Language::deserialize(table)? });
        let recipe = language.recipe(&Value::Null, 1 << 30).map_err(anyhow::Error::msg)?;
        ensure!(!recipe.run.is_empty(), "run must list a command and its arguments");
        ensure!(!recipe.source.is_empty() && !recipe.source.contains('/'), "source must be a file name without folder");
        ensure!(
            recipe.compile.is_empty() || recipe.compile.iter().any(|argument| argument.contains(PROGRAM)),
            "compile must write its result to {{program}}"
        );
        ensure!(language.environment.iter().all(|pair| pair.contains('=')), "environment must list NAME=value");
        Ok(language)
    }

    fn names(&self) -> impl Iterator<Item = &String> {
        std::iter::once(&self.name).chain(&self.aliases)
    }

    /// Fills in the placeholders. An argument that becomes empty is left out.
    pub fn recipe(self: &Arc<Self>, options: &Value, memory: u64) -> Result<Recipe, String> {
        let heap_kib = memory * 3 / 2 / 1024;
        let mut values = vec![
            ("program", PROGRAM.to_owned()),
            ("heap_kib", heap_kib.to_string()),
            ("initial_heap_kib", (heap_kib / 4).to_string()),
        ];
        for (name, default) in &self.options {
            values.push((name, default.value(&options[name]).map_err(|rule| format!("options.{name} {rule}"))?));
        }
        let source = filled(&self.source, &values);
        values.push(("source", source.clone()));
        let command = |arguments: &[String]| {
            arguments.iter().map(|argument| filled(argument, &values)).filter(|filled| !filled.is_empty()).collect()
        };
        let (compile, run) = (command(&self.compile), command(&self.run));
        Ok(Recipe { language: Arc::clone(self), source, compile, run, testlib: None })
    }
}

impl OptionDefault {
    /// A request's text is one plain word, so it is safe as an argument, in a file name and in a shell command.
    fn value(&self, given: &Value) -> Result<String, String> {
        let text = match (self, given) {
            (OptionDefault::Switch { off, .. }, Value::Bool(false)) => return Ok(off.clone()),
            (OptionDefault::Switch { on, .. }, _) => return Ok(on.clone()),
            (OptionDefault::Text(default), given) if given.is_null() || given == "" => return Ok(default.clone()),
            (_, Value::String(text)) => text.clone(),
            (_, Value::Number(number)) => number.to_string(),
            _ => String::new(),
        };
        let is_word = text.starts_with(|first: char| first.is_ascii_alphanumeric() || first == '_')
            && text.chars().all(|character| character.is_ascii_alphanumeric() || "_+.:-".contains(character));
        if is_word && text.len() <= OPTION_BYTES_MAX {
            Ok(text)
        } else {
            Err(format!("must be one word of at most {OPTION_BYTES_MAX} letters, digits and _+.:-"))
        }
    }
}

fn filled(template: &str, values: &[(&str, String)]) -> String {
    values.iter().fold(template.to_owned(), |text, (name, value)| text.replace(&format!("{{{name}}}"), value))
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
