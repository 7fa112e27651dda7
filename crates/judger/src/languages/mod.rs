//! The languages: the built-in ones with the operator's changes.
//!
//! A language is a [table](table) of commands. [`recipe`] fills that for one program, and asks the language's
//! [`specifics`] for the rest.

mod adaptation;
mod c;
mod environment;
mod hints;
mod java;
mod javascript;
mod layout;
mod named_paths;
mod placeholders;
mod precompiled;
mod prompts;
mod python;
mod recipe;
mod relevance;
mod retry;
mod rust;
mod specifics;
mod table;
#[cfg(test)]
mod tests;

use std::path::PathBuf;
use std::sync::Arc;

use anyhow::{Context, bail, ensure};
use judge_relay_judging::job::{Defaults, File, Program};
use judge_relay_judging::problem::TIME_FACTOR;
use judge_relay_judging::problem::stored::LanguageOptions;
use regex_lite::Regex;
use serde_json::Value;

pub use self::c::GETS_PATH;
pub use self::hints::Hint;
pub use self::java::libraries;
pub use self::precompiled::{BuildPlan, Precompiled};
use self::recipe::Request;
pub use self::recipe::{BARE_TMP, Recipe, names_compile_time};
pub use self::relevance::Observed;
use self::table::Tables;
use crate::content::Content;
use crate::sandbox::PROGRAM;

const KNOWN_GOOD_MEMORY: u64 = 256 << 20;

pub struct Languages {
    all: Vec<Arc<Language>>,
    testlib: Option<Content>,
}

#[derive(Clone)]
pub struct Language {
    pub name: String,
    pub aliases: Vec<String>,
    /// The file extensions that the operator has given it, in lower case and without dot.
    pub extensions: Vec<String>,
    /// The time factor for the whole site, in percent. The service applies it when it builds a job.
    pub time_percent: u32,
    /// Further files that the local sandbox must show.
    pub paths: Vec<PathBuf>,
    pub can_check: bool,
    /// A program that prints `ok`.
    pub test: String,
    /// A command whose first line of output is the toolchain's version. May be empty.
    pub version: Vec<String>,
    /// A command whose first line of output says what the operator should change, if anything. May be empty.
    pub setup_check: Vec<String>,
    /// It is built in, and the operator has not named it.
    pub is_optional: bool,
    /// Finds the scripts in a stack trace; its first group is the path. Only for an interpreter that parses a whole
    /// script before it runs any of it.
    pub stack_frame: Option<Regex>,
    needs_hint: Regex,
    out_of_memory: Vec<Regex>,
    cannot_start: Vec<Regex>,
    uncaught_exception: Vec<Regex>,
    tables: Arc<Tables>,
}

impl Languages {
    /// `changes` is the text of the operator's file.
    pub fn new(changes: &str, testlib: Option<Content>) -> anyhow::Result<Languages> {
        let mut languages = Languages { all: Vec::new(), testlib };
        for (name, tables) in table::read(changes)? {
            let language = Language::new(&name, tables).with_context(|| format!("language {name}"))?;
            if let Some(other) = language.names().find_map(|name| languages.find(name)) {
                bail!("the languages {} and {name} have a name or alias in common; remove it from one", other.name);
            }
            for other in &languages.all {
                if let Some(shared) = other.extensions.iter().find(|one| language.extensions.contains(one)) {
                    bail!("{} and {name} have the extension {shared} in common; remove it from one", other.name);
                }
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
        if !kept.is_empty() {
            self.all.retain(|language| kept.contains(&language.name));
            self.all.iter_mut().for_each(|language| Arc::make_mut(language).is_optional = false);
        }
        Ok(())
    }

    pub fn all(&self) -> &[Arc<Language>] {
        &self.all
    }

    pub fn find(&self, name: &str) -> Option<&Arc<Language>> {
        self.all.iter().find(|language| language.names().any(|known| known.eq_ignore_ascii_case(name)))
    }

    /// The error begins with the field: `language` or `options`.
    pub fn recipe(&self, program: &Program) -> Result<Recipe, String> {
        let name = &program.language;
        let language = self.find(name).ok_or_else(|| format!("language {}", self.unknown(name)))?;
        let mut testlib = None;
        if language.tables.long_form.testlib && program.options.get("testlib") == Some(&Value::Bool(true)) {
            let missing = "options.testlib needs a testlib.h; start the judger with JUDGER_TESTLIB=FILE";
            testlib = Some(self.testlib.as_ref().ok_or(missing)?);
        }
        let text = match &program.source {
            File::Text(text) => text.as_str(),
            File::Uploaded { .. } | File::Remote { .. } => "",
        };
        Request::of(program, language, text, testlib).recipe()
    }

    fn unknown(&self, name: &str) -> String {
        let known: Vec<&str> = self.all.iter().map(|language| language.name.as_str()).collect();
        format!("{name:.64} is unknown to the judger; use one of {}, or add it with --languages", known.join(", "))
    }
}

impl Language {
    fn new(name: &str, tables: Tables) -> anyhow::Result<Arc<Language>> {
        let table = &tables.long_form;
        ensure!(tables.contest.paths == table.paths, "paths apply to all problems; move them out of contest");
        let time_factor = tables.contest.time_factor;
        ensure!(TIME_FACTOR.contains(&time_factor), "time_factor must be from 0.1 to 100, not {time_factor}");
        let language = Arc::new(Language {
            name: name.to_owned(),
            aliases: table.aliases.clone(),
            extensions: table.extensions.iter().map(|text| extension(text)).collect::<anyhow::Result<_>>()?,
            time_percent: (time_factor * 100.0).round() as u32,
            paths: table.paths.clone(),
            can_check: table.can_check,
            test: table.test.clone(),
            version: table.version.clone(),
            setup_check: table.setup_check.clone(),
            is_optional: !tables.is_in_operators_file,
            stack_frame: patterns(table.stack_frame.as_slice()).context("stack_frame")?.pop(),
            needs_hint: Regex::new(&table.hint.if_source).context("hint.if_source must be a regular expression")?,
            out_of_memory: patterns(&table.out_of_memory).context("out_of_memory")?,
            cannot_start: patterns(&table.cannot_start).context("cannot_start")?,
            uncaught_exception: patterns(&table.uncaught_exception).context("uncaught_exception")?,
            tables: Arc::new(tables),
        });
        for defaults in [Defaults::Heng, Defaults::Contest { online_judge: true }] {
            check(&language.test_recipe(defaults).map_err(anyhow::Error::msg)?)?;
        }
        Ok(language)
    }

    fn names(&self) -> impl Iterator<Item = &String> {
        std::iter::once(&self.name).chain(&self.aliases)
    }

    /// The recipe of [`Language::test`], for 256 MiB. An old compiler needs its fallback.
    pub fn known_good(self: &Arc<Self>) -> Result<Recipe, String> {
        self.test_recipe(Defaults::Contest { online_judge: true })
    }

    fn test_recipe(self: &Arc<Self>, defaults: Defaults) -> Result<Recipe, String> {
        let options = &LanguageOptions::new();
        let text = &self.test;
        Request {
            language: self,
            options,
            defaults,
            memory: KNOWN_GOOD_MEMORY,
            text,
            testlib: None,
            included: None,
            included_text: "",
            named_files: None,
            further_files: None,
            layout: None,
            defines_eval: false,
        }
        .recipe()
    }

    fn toolchain_hint(&self, source: &str) -> Option<Hint> {
        let table::Hint { text, is_about_output, .. } = &self.tables.long_form.hint;
        (!text.is_empty() && self.needs_hint.is_match(source))
            .then(|| Hint::Toolchain { text: text.clone(), is_about_output: *is_about_output })
    }

    /// Whether the operator's file defines or changes it.
    pub fn is_customized(&self) -> bool {
        self.tables.is_in_operators_file
    }

    /// Whether the runtime says that a failed program ran out of memory.
    pub fn is_out_of_memory(&self, error_output: &str) -> bool {
        self.out_of_memory.iter().any(|pattern| pattern.is_match(error_output))
    }

    /// Whether a checker or interactor failed before it could look at anything.
    pub fn cannot_start(&self, error_output: &str) -> bool {
        self.cannot_start.iter().any(|pattern| pattern.is_match(error_output))
    }

    /// Whether the runtime says that an exception ended one of the program's threads.
    pub fn has_thrown(&self, error_output: &str) -> bool {
        self.uncaught_exception.iter().any(|pattern| pattern.is_match(error_output))
    }
}

fn extension(text: &str) -> anyhow::Result<String> {
    let name = text.strip_prefix('.').unwrap_or(text);
    let is_word = !name.is_empty() && name.chars().all(|one| one.is_ascii_alphanumeric() || "+-_".contains(one));
    ensure!(is_word, "extensions must list what follows the last dot of a file's name, such as pl, not {text:?}");
    Ok(name.to_ascii_lowercase())
}

fn patterns(texts: &[String]) -> anyhow::Result<Vec<Regex>> {
    texts.iter().map(|text| Regex::new(text).with_context(|| format!("{text} must be a regular expression"))).collect()
}

fn check(recipe: &Recipe) -> anyhow::Result<()> {
    ensure!(!recipe.run.is_empty(), "run must list a command and its arguments");
    ensure!(!recipe.source.is_empty() && !recipe.source.contains('/'), "source must be a file name without folder");
    ensure!(!recipe.run_name.contains('/'), "program_suffix must be the end of a file name, such as .dll");
    for (name, _) in &recipe.run_files {
        let is_own_name = !["", ".", "..", &recipe.run_name].contains(&name.as_str()) && !name.contains('/');
        ensure!(is_own_name, "run_files must have file names without folder, other than the program's, not {name:?}");
    }
    ensure!(
        recipe.compile.is_empty() || recipe.compile.iter().any(|argument| argument.contains(PROGRAM)),
        "compile must write its result to {{program}}"
    );
    ensure!(recipe.environment.iter().all(|pair| pair.contains('=')), "environment must list NAME=value");
    Ok(())
}
