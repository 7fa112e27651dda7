//! The languages that the judger offers, by its last status.

use std::collections::BTreeMap;

use chrono::{DateTime, Utc};
use judge_relay_judging::languages::{BUILT_IN_LANGUAGES, BuiltInLanguage, Extensions, KnownLanguage};
use judge_relay_judging::problem::stored::StoredRequest;
pub use judge_relay_package::{SourceText, decode_source};
use judge_relay_protocol::controller::report::SystemStatus;
use judge_relay_protocol::heng::request::Warning;
use judge_relay_protocol::judger_status::SandboxStatus;
use judge_relay_store::db::clock;
use judge_relay_store::delivery::controller;
use judge_relay_store::{Pool, StoreResult};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::submissions::from_file;

/// The languages that currently work.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct LanguageList {
    /// The items, sorted by name.
    pub items: Vec<Language>,
    /// When the judger reported the languages. Null while the judger isn't responding, and with heng-controller, which
    /// doesn't report its languages.
    pub reported_at: Option<DateTime<Utc>>,
    /// The file extensions that the judger's languages file assigns, keyed by language. They override the built-in
    /// ones, and they're listed even while a language isn't working. Left out if there aren't any.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub extensions: BTreeMap<String, Vec<String>>,
}

impl LanguageList {
    pub fn into_extensions(self) -> Extensions {
        let known = |(name, extensions)| KnownLanguage { name, extensions, ..KnownLanguage::default() };
        Extensions(self.extensions.into_iter().map(known).collect())
    }
}

/// A language that works in at least one sandbox.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct Language {
    /// The value to use for a submission's `language`.
    #[schema(example = "cpp")]
    pub name: String,
    /// Other names for the language.
    pub aliases: Vec<String>,
    /// The site's time limit multiplier for the language. A problem's own multiplier overrides it.
    #[schema(example = 1)]
    pub time_factor: f64,
    /// The version of the language's compiler or interpreter. If the sandboxes have different versions, all of them are
    /// listed.
    pub versions: Vec<String>,
}

pub async fn list(pool: &Pool) -> StoreResult<LanguageList> {
    let assigned = from_file::extensions(pool).await?.0.into_iter().filter(|language| !language.extensions.is_empty());
    let extensions = assigned.map(|language| (language.name, language.extensions)).collect();
    let Some(report) = current_report(pool).await? else {
        return Ok(LanguageList { extensions, ..LanguageList::default() });
    };
    let working = report.working_languages();
    let items = working.map(|KnownLanguage { name, aliases, time_percent, versions, .. }| Language {
        name,
        aliases,
        time_factor: f64::from(time_percent.unwrap_or(100)) / 100.0,
        versions,
    });
    Ok(LanguageList { items: items.collect(), reported_at: Some(report.at), extensions })
}

async fn current_report(pool: &Pool) -> StoreResult<Option<SystemStatus>> {
    let report = controller::report(pool).await?.filter(|report| !report.languages.is_empty());
    let Some(report) = report else { return Ok(None) };
    let now = clock::now(pool).await?;
    Ok(report.is_fresh(now).then_some(report))
}

/// The languages that the judger offers, also those that fail at the moment. Empty if the judge does not tell.
pub struct LanguageNames(Vec<KnownLanguage>);

impl LanguageNames {
    pub async fn read(pool: &Pool) -> StoreResult<LanguageNames> {
        // The active judger's list is then not all that is offered.
        if controller::awaits_languages(&mut *pool.get().await?).await? {
            return Ok(LanguageNames(Vec::new()));
        }
        Ok(LanguageNames::of(current_report(pool).await?.unwrap_or_default()))
    }

    /// Those of the judger's last report, however old. If there's none, the built-in ones.
    pub async fn last_known(pool: &Pool) -> StoreResult<LanguageNames> {
        let reported = LanguageNames::of(controller::report(pool).await?.unwrap_or_default());
        let known = |language: &BuiltInLanguage| KnownLanguage {
            name: language.name.to_owned(),
            aliases: language.aliases.iter().map(|alias| (*alias).to_owned()).collect(),
            ..KnownLanguage::default()
        };
        Ok(if reported.is_empty() { LanguageNames(BUILT_IN_LANGUAGES.iter().map(known).collect()) } else { reported })
    }

    /// Those of this report.
    pub(crate) fn of(SystemStatus { mut languages, sandboxes, .. }: SystemStatus) -> LanguageNames {
        let sandboxes = sandboxes.unwrap_or_default();
        languages.retain(|language| !is_not_installed(language, &sandboxes));
        LanguageNames(languages)
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// What is wrong with this name of a language, as the rest of a sentence.
    pub fn flaw(&self, name: &str) -> Option<String> {
        let mut names = self.0.iter().flat_map(|language| language.aliases.iter().chain([&language.name]));
        if self.0.is_empty() || names.any(|known| known.eq_ignore_ascii_case(name)) {
            return None;
        }
        let offered: Vec<&str> = self.0.iter().map(|language| language.name.as_str()).collect();
        Some(format!("is not a language that the judger offers; use one of {}", offered.join(", ")))
    }

    /// The warning for the stored text of a submission in the short form.
    pub fn warning(&self, request: &str) -> Option<Warning> {
        let message = self.flaw(StoredRequest::language_of(request)?)?;
        Some(Warning { path: "$.language".to_owned(), message })
    }
}

/// A language is also unused while its first test runs, so one sandbox must have failed that.
fn is_not_installed(language: &KnownLanguage, sandboxes: &[SandboxStatus]) -> bool {
    let mut failures = sandboxes.iter().flat_map(|sandbox| &sandbox.failed_languages);
    language.is_unused && failures.any(|failure| failure.language == language.name)
}
