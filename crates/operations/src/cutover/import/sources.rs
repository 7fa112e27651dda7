//! The program in a row, with which its uploaded problem can rejudge it. A row with an unusable program is imported
//! without it, and counts as incomplete.

use clap::{ArgAction, Args};
use judge_relay_judging::job::SOURCE_BYTES_MAX;
use judge_relay_judging::languages::{BuiltInLanguage, canonical_language};
use judge_relay_judging::problem::stored::{LanguageOptions, StoredRequest};
use judge_relay_judging::site_languages::SiteLanguages;
use judge_relay_protocol::import::OldSubmission;
use judge_relay_store::problems::Version;
use judge_relay_tabular::Row;
use serde::de::IgnoredAny;

use super::warnings::{Warning, WarningKind};
use crate::delivery::languages::LanguageNames;
use crate::delivery::submissions::short_form;

#[derive(Args, Clone, Debug)]
pub(super) struct SourceOptions {
    /// Import each row's program from the language and source columns, so that you can rejudge it with the uploaded
    /// problem. Set this to false to leave the programs out.
    #[arg(long, value_name = "BOOL", action = ArgAction::Set, default_value_t = true)]
    #[arg(num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    with_sources: bool,
    /// Map one of your language names to a language, as in 'GNU C++17=cpp' or 6=java. You can specify more than one.
    #[arg(long, value_name = "NAME=LANGUAGE", value_parser = language_mapping)]
    language: Vec<LanguageMapping>,
}

#[derive(Clone, Debug)]
struct LanguageMapping {
    site_name: String,
    language: String,
}

/// A site's name may be `g++ -std=c++17` or `C++ (GCC 9, O2)`, so an option holds only one mapping.
fn language_mapping(text: &str) -> Result<LanguageMapping, &'static str> {
    let (site_name, language) = text.rsplit_once('=').ok_or("must be two values joined by =, such as 6=java")?;
    if site_name.split_once('=').is_some_and(|(_, rest)| rest.contains(',')) {
        return Err("must map one language; repeat the option for the others");
    }
    Ok(LanguageMapping { site_name: site_name.trim().to_owned(), language: short_form::language(language.trim())? })
}

pub(super) struct SourceReader<'a> {
    pub(super) options: &'a SourceOptions,
    pub(super) offered: LanguageNames,
    pub(super) site: SiteLanguages,
}

impl SourceReader<'_> {
    /// Gives the submission its program, unless it has a whole request. `problem` is its uploaded problem.
    pub(super) fn add(&self, item: &mut OldSubmission, row: &Row, problem: Option<&Version>) -> Option<Warning> {
        let has_program = row.get("source").is_some() || row.get("language").is_some();
        if item.request.is_some() || !self.options.with_sources || !has_program {
            return None;
        }
        self.read(row, &item.problem_id, problem).map(|program| item.program = Some(program)).err()
    }

    fn read(&self, row: &Row, problem_id: &str, problem: Option<&Version>) -> Result<StoredRequest, Warning> {
        let source = source(row)?.to_owned();
        let language = self.language(row.get("language").ok_or(WarningKind::NoLanguage)?)?;
        let problem = problem.ok_or_else(|| WarningKind::ProblemNotUploaded.with(problem_id))?;
        if !self.site.is_taken(&problem.definition, &language) {
            return Err(WarningKind::LanguageNotAllowed.with(&format!("{language} in {problem_id}")));
        }
        let options = LanguageOptions::new();
        Ok(StoredRequest { version: problem.id, language, options, source, further_files: None })
    }

    fn language(&self, site_name: &str) -> Result<String, Warning> {
        let mapping = self.options.language.iter().rfind(|mapping| mapping.site_name.eq_ignore_ascii_case(site_name));
        let written = mapping.map_or(site_name, |mapping| &mapping.language);
        // Our names have no spaces, so `Python 3` can only mean `python3`.
        let name = &written.replace(' ', "");
        // Neither heng-controller nor a stopped judger lists its languages.
        let is_known = if self.offered.is_empty() {
            mapping.is_some() || BuiltInLanguage::named(&canonical_language(name)).is_some()
        } else {
            self.offered.flaw(name).is_none()
        };
        if is_known { Ok(name.to_ascii_lowercase()) } else { Err(WarningKind::UnknownLanguage.with(written)) }
    }
}

fn source(row: &Row) -> Result<&str, WarningKind> {
    let source = row.get("source").ok_or(WarningKind::NoSource)?;
    if row.has_invalid_bytes("source") {
        Err(WarningKind::SourceEncoding)
    } else if source.len() > SOURCE_BYTES_MAX {
        Err(WarningKind::SourceTooLarge)
    } else if has_escaped_line_breaks(source) {
        Err(WarningKind::SourceEscaped)
    } else if serde_json::from_str::<Vec<IgnoredAny>>(source).is_ok() {
        Err(WarningKind::SourceIsList)
    } else {
        Ok(source)
    }
}

/// MySQL's `INTO OUTFILE` puts a backslash before each line break. Other tools write `\n` in its place.
fn has_escaped_line_breaks(source: &str) -> bool {
    if let Some((whole_lines, _)) = source.rsplit_once('\n') {
        return whole_lines.split('\n').all(|line| line.ends_with('\\'));
    }
    let mut outside_strings = source.split(['"', '\'', '`']).step_by(2);
    outside_strings.any(|code| code.contains("\\n"))
}
