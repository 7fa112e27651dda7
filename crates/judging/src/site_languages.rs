//! Which language a name stands for on this site, and what a problem's rules say about that language.
//!
//! Submissions and problems keep the names that they were given. The names are resolved whenever they're used, so an
//! alias that an operator adds also applies to what is already stored.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::languages::{KnownLanguage, canonical_language};
use crate::problem::{Definition, FileHash, Included, TIME_MS};

/// What the operator's languages file adds to the built-in languages. The default adds nothing.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct SiteLanguages {
    /// The language of each lower-case name that [`canonical_language`] doesn't resolve to it.
    names: BTreeMap<String, String>,
    /// The site's time factors in percent, by language.
    time_percent: BTreeMap<String, u32>,
}

impl SiteLanguages {
    /// From the languages that a judger reports.
    pub fn of(reported: &[KnownLanguage]) -> SiteLanguages {
        let mut site = SiteLanguages::default();
        for language in reported {
            for name in language.aliases.iter().chain([&language.name]) {
                if canonical_language(name) != language.name {
                    site.names.insert(name.to_ascii_lowercase(), language.name.clone());
                }
            }
            if let Some(percent) = language.time_percent {
                site.time_percent.insert(language.name.clone(), percent);
            }
        }
        site
    }

    /// The one name for all names of a language. The SQL function `language_of()` decides the same.
    pub fn language_of(&self, name: &str) -> String {
        let built_in = canonical_language(name);
        let added = self.names.get(&name.to_ascii_lowercase()).or_else(|| self.names.get(&built_in));
        added.cloned().unwrap_or(built_in)
    }

    /// The SQL function `refusing_languages()` decides the same.
    pub fn is_taken(&self, definition: &Definition, language: &str) -> bool {
        definition.languages.is_empty() || self.find(definition.languages.iter(), language).is_some()
    }

    /// The problem's files beside a program in this language.
    pub fn included<'a>(&self, definition: &'a Definition, language: &str) -> Option<&'a Included<FileHash>> {
        match self.find(definition.included.keys(), language) {
            Some(name) => definition.included.get(name),
            None => definition.included_for(&self.language_of(language)),
        }
    }

    /// The problem's time factor for a language, or else the site's.
    pub fn time_percent(&self, definition: &Definition, language: &str) -> u32 {
        let own = self.find(definition.time_percent.keys(), language).map(|name| &definition.time_percent[name]);
        own.or_else(|| self.time_percent.get(&self.language_of(language))).copied().unwrap_or(100)
    }

    /// The time limit for a program in this language.
    pub fn time_ms(&self, definition: &Definition, language: &str) -> u32 {
        let scaled = definition.limits.time_ms.saturating_mul(self.time_percent(definition, language)) / 100;
        scaled.clamp(*TIME_MS.start(), *TIME_MS.end())
    }

    /// Two names of one language to which the problem gives different time factors.
    pub fn conflicting_factors<'a>(&self, definition: &'a Definition) -> Option<(&'a str, &'a str)> {
        let mut by_language = BTreeMap::new();
        for (name, percent) in &definition.time_percent {
            let (first_name, first_percent) = *by_language.entry(self.language_of(name)).or_insert((name, percent));
            if first_percent != percent {
                return Some((first_name.as_str(), name.as_str()));
            }
        }
        None
    }

    /// Which of a problem's names stands for the same language as `name`. The language's main name comes first.
    fn find<'a>(&self, names: impl Iterator<Item = &'a String> + Clone, name: &str) -> Option<&'a String> {
        let language = self.language_of(name);
        let main = || names.clone().find(|one| one.eq_ignore_ascii_case(&language));
        let other = || names.clone().find(|one| self.language_of(one) == language);
        // An upload stores a built-in alias under the built-in name, even if the operator's language has taken it.
        let built_in = || names.clone().find(|one| **one == canonical_language(name));
        main().or_else(other).or_else(built_in)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn site() -> SiteLanguages {
        let reported = json!([
            {"name": "python", "aliases": ["py", "Python3.11"], "time_percent": 300},
            {"name": "pypy", "aliases": ["pypy3", "fast"]},
            {"name": "Snake", "aliases": ["SNK", "adder"], "time_percent": 400},
            {"name": "javascript", "aliases": ["js"], "time_percent": 200},
            {"name": "node"},
        ]);
        SiteLanguages::of(&Vec::<KnownLanguage>::deserialize(reported).unwrap())
    }

    fn problem(changes: Value) -> Definition {
        let mut definition = json!({
            "limits": {"time_ms": 1000, "memory_mib": 256, "output_mib": 8}, "time_percent": {}, "policy": "all",
            "cases": ["1"], "data": FileHash::of(b""), "judging": "heng_comparison", "solutions": [],
            "skipped_solutions": [],
        });
        for (field, value) in changes.as_object().unwrap() {
            definition[field] = value.clone();
        }
        Definition::deserialize(definition).unwrap()
    }

    #[test]
    fn all_names_of_a_language_give_one() {
        for (language, names) in [
            ("python", ["Python", "PY3", "python3.11"]),
            ("Snake", ["snake", "snk", "Adder"]),
            ("cpp", ["cpp", "C++", "cxx"]),
            ("node", ["node", "Node", "NODE"]),
            ("cobol", ["cobol", "Cobol", "COBOL"]),
        ] {
            assert_eq!(names.map(|name| site().language_of(name)), [language; 3]);
        }
    }

    #[test]
    fn a_problems_factor_overrides_the_sites() {
        for (factors, language, time_ms) in [
            (json!({}), "c", 1000),
            (json!({}), "py3", 3000),
            (json!({}), "SNK", 4000),
            (json!({}), "node", 1000),
            (json!({"java": 200}), "python", 3000),
            (json!({"python": 100}), "python3.11", 1000),
            (json!({"python3.11": 150}), "py", 1500),
            (json!({"snk": 200}), "adder", 2000),
            (json!({"adder": 200, "snake": 500}), "adder", 5000),
            (json!({"javascript": 700}), "node", 7000),
        ] {
            let definition = problem(json!({"time_percent": factors}));
            assert_eq!(site().time_ms(&definition, language), time_ms, "{language} with {factors}");
        }
    }

    #[test]
    fn the_sites_factor_stops_at_the_longest_limit() {
        let definition = problem(json!({"limits": {"time_ms": 30_000, "memory_mib": 256, "output_mib": 8}}));
        assert_eq!(site().time_ms(&definition, "python"), *TIME_MS.end());
    }

    #[test]
    fn only_different_factors_for_one_language_conflict() {
        let different = problem(json!({"time_percent": {"snake": 200, "snk": 300}}));
        assert_eq!(site().conflicting_factors(&different), Some(("snake", "snk")));
        let equal = problem(json!({"time_percent": {"c": 300, "snake": 200, "snk": 200}}));
        assert_eq!(site().conflicting_factors(&equal), None);
    }

    #[test]
    fn an_added_alias_is_taken_and_gets_the_driver() {
        let driver = Included::<()> { driver: Some("main.py".to_owned()), ..Included::default() };
        let definition = problem(json!({"languages": ["python", "pypy", "snk"], "included": {"python": driver}}));
        for (language, is_taken, has_driver) in
            [("Python3.11", true, true), ("fast", true, true), ("adder", true, false), ("c", false, false)]
        {
            assert_eq!(site().is_taken(&definition, language), is_taken, "{language}");
            assert_eq!(site().included(&definition, language).is_some(), has_driver, "{language}");
        }
    }
}
