//! Keeps an option from an earlier upload from hiding a change that the author has made to the files since then.
//!
//! Each version records the settings that its files state, even if options replace them.

use std::collections::{BTreeMap, BTreeSet};

use judge_relay_judging::problem::{FileHash, UploadOptions};
use serde_json::Value;

use crate::draft::{Draft, Stated};
use crate::judging::Rules;
use crate::tree::Tree;
use crate::{Context, Error, groups, options, programs, refuse};

const CHECKER: &str = "checker";
const ARGUMENTS: &str = "arguments";
const SAMPLES: &str = "samples";
/// What the files say once they stop stating one of these. Dropping any other setting leaves it to the options.
const UNSTATED: [(&str, &str); 3] = [(SAMPLES, options::NONE), ("points", options::NONE), ("languages", "all")];
const VALUE_CHARACTERS_MAX: usize = 200;

/// The given options, completed by the kept ones.
pub fn merged(given: &UploadOptions, kept: &UploadOptions) -> UploadOptions {
    let mut options = kept.given();
    options.extend(given.given());
    serde_json::from_value(options.into()).unwrap_or_else(|_| given.clone())
}

/// Adds the kept options to a rejection, because the uploader may have forgotten them.
pub fn explain(error: Error, kept: &UploadOptions) -> Error {
    let options = Vec::from_iter(kept.given().iter().map(|(name, value)| option_text(name, value))).join(", ");
    match error {
        Error::Refused(why) if !options.is_empty() => Error::Refused(format!(
            "{why}. These options were kept from the current version: {options}. A kept option never overrides a \
             rejection, so give it again if you mean it, or drop them all with keep_options=false"
        )),
        other => other,
    }
}

/// An option as a parameter would spell it.
pub fn option_text(name: &str, value: &Value) -> String {
    value.as_str().map_or_else(|| format!("{name}={value}"), |text| format!("{name}={text}"))
}

/// As in [`Details::stated`](judge_relay_judging::problem::Details::stated).
pub fn stated(tree: &Tree, draft: &Draft) -> BTreeMap<String, String> {
    let limit = |stated: &Option<Stated>, scale: f64| {
        let text = &stated.as_ref()?.text;
        Some(text.parse::<f64>().map_or_else(|_| format!("{text:.40}"), |number| (number * scale).round().to_string()))
    };
    let program = |path: &str| {
        let source = tree.text(path, programs::SOURCE_BYTES_MAX).unwrap_or_default();
        format!("{path:.400} ({:.8})", FileHash::of(source.as_bytes()).to_string())
    };
    let programs = Vec::from_iter(draft.way.programs().iter().map(|jury| program(&jury.source.path)));
    // Adding a case changes the indexes, so only the distinct lists count.
    let of_cases: BTreeSet<&Vec<String>> = draft.case_arguments.values().collect();
    let arguments = Vec::from_iter(std::iter::once(&draft.arguments).chain(of_cases).flatten().map(String::as_str));
    let samples = draft.cases.iter().filter(|case| case.is_sample).map(|case| case.name.as_str());
    let points = draft.stated_points.clone().unwrap_or_else(|| groups::summary(&draft.groups));
    let values = [
        ("name", draft.name.as_deref().map(shortened)),
        (SAMPLES, Some(shortened(&Vec::from_iter(BTreeSet::from_iter(samples)).join(",")))),
        ("points", Some(shortened(&points))),
        ("checker_points", draft.checker_points.filter(|_| !programs.is_empty()).map(|unit| unit.to_string())),
        ("languages", Some(shortened(&Vec::from_iter(draft.languages.clone()).join(",")))),
        ("time_limit_ms", limit(&draft.time, 1e3)),
        ("memory_limit_mib", limit(&draft.memory, 1.0)),
        ("output_limit_mib", limit(&draft.output, 1.0)),
        ("time_factors", draft.time_factors.as_ref().map(|list| list.trim_end_matches(',').to_owned())),
        ("score_mode", draft.score_mode.map(|mode| mode.to_string())),
        (CHECKER, Some(programs.join(", "))),
        (ARGUMENTS, Some(format!("{:.1024}", arguments.join(" ")))),
    ];
    let values = values.into_iter().filter_map(|(name, value)| Some((name.to_owned(), value?)));
    values.filter(|(_, value)| !value.is_empty()).collect()
}

/// A long text ends with a hash, so that a change in the rest still shows.
fn shortened(text: &str) -> String {
    let text = text.replace(char::is_control, "");
    if text.chars().count() <= VALUE_CHARACTERS_MAX {
        return text;
    }
    format!("{text:.VALUE_CHARACTERS_MAX$}… ({:.8})", FileHash::of(text.as_bytes()).to_string())
}

/// Rejects the upload if a kept option would replace something that has changed in the files. If the current version
/// is too old to have a record, everything that the files state counts as changed.
pub fn check(
    stated: &BTreeMap<String, String>,
    draft: &Draft,
    rules: &Rules,
    context: Context<'_>,
) -> Result<(), Error> {
    let Some((_, current)) = &context.destination.current else { return Ok(()) };
    let given = context.given.given();
    let options = context.options.given();
    let changed = stated.iter().filter(|(name, value)| current.stated.get(*name) != Some(*value));
    let dropped =
        UNSTATED.into_iter().filter(|(name, _)| current.stated.contains_key(*name) && !stated.contains_key(*name));
    for (name, value) in changed.map(|(name, value)| (name.as_str(), value.as_str())).chain(dropped) {
        let replacing: &[&str] = match name {
            CHECKER if !rules.replaces_program => &[],
            ARGUMENTS if !rules.replaces_arguments => &[],
            SAMPLES if draft.samples(context.options)? == draft.samples(&UploadOptions::default())? => &[],
            CHECKER => &["comparison", "checker", "interactor"],
            ARGUMENTS => &["arguments", "comparison", "checker", "interactor"],
            other => &[other],
        };
        // The first of these that is in effect does the replacing.
        let option = replacing.iter().find_map(|option| options.get_key_value(*option));
        let kept = option.filter(|(name, _)| !given.contains_key(*name)).map(|(name, value)| option_text(name, value));
        let in_files = format!("{name}={value}");
        if let Some(kept) = kept.filter(|kept| *kept != in_files) {
            refuse!("the files now say {in_files}, but the kept option {kept} would replace that");
        }
    }
    Ok(())
}
