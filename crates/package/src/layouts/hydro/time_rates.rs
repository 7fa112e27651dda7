//! Hydro's `time_limit_rate`: factors of the time limit, by Hydro's names of languages.

use std::collections::BTreeMap;

use judge_relay_judging::languages::{BuiltInLanguage, canonical_language, language_of_extension};
use judge_relay_judging::problem::TIME_FACTOR;

use crate::yaml::Settings;
use crate::{Error, refuse};

/// The factors in the form of the option `time_factors`. Adds the languages that we do not have to `unknown`.
pub fn read(mut rates: Settings, unknown: &mut Vec<String>, warnings: &mut Vec<String>) -> Result<String, Error> {
    let mut by_language: BTreeMap<&str, Vec<f64>> = BTreeMap::new();
    for key in Vec::from_iter(rates.fields.keys().cloned()) {
        let place = rates.place(&format!("{key:.40}"));
        let Some(text) = rates.text(&key)? else { continue };
        let Some(language) = language(&key) else {
            unknown.push(place);
            continue;
        };
        match text.parse() {
            Ok(factor) if TIME_FACTOR.contains(&factor) => by_language.entry(language).or_default().push(factor),
            _ => refuse!("{place} must be a number from 0.1 to 100; change it, or give the option time_factors"),
        }
    }
    let mut list = String::new();
    for (language, factors) in by_language {
        let largest = factors.iter().copied().fold(0.0, f64::max);
        if factors.iter().any(|factor| *factor < largest) {
            warnings
                .push(format!("time_limit_rate has several factors for {language}; the largest, {largest}, is used"));
        }
        list += &format!("{language}={largest},");
    }
    Ok(list)
}

/// Hydro names a language by its extension, and a variant after a dot: `cc.cc17o2`, `py.py3`.
fn language(key: &str) -> Option<&'static str> {
    match key.split_once('.').unwrap_or((key, "")) {
        ("py", "py2" | "pypy2") => None,
        ("py", "pypy3") => Some("pypy"),
        (family, _) => language_of_extension(family)
            .or_else(|| BuiltInLanguage::named(&canonical_language(family)).map(|language| language.name)),
    }
}
