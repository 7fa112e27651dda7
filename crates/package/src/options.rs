//! Checks the uploader's options, as far as that needs no files.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use judge_relay_judging::languages::canonical_language;
use judge_relay_judging::problem::{Convention, MEMORY_MIB, OUTPUT_MIB, TIME_FACTOR, TIME_MS, UploadOptions};

use crate::{Error, groups, languages, refuse};

/// The value of a list that asks for no samples, or for no points.
pub const NONE: &str = "none";
pub const NAME_CHARACTERS_MAX: usize = 200;

const LIST_BYTES_MAX: usize = 4096;
const FACTORS_MAX: usize = 32;
const ARGUMENTS_MAX: usize = 32;
const ARGUMENTS_BYTES_MAX: usize = 1024;

/// Checks each option by itself. [`read`](crate::read) does this too, but calling it earlier saves a transfer.
pub fn check_values(options: &UploadOptions) -> Result<(), Error> {
    let check = |name: &str, value: Option<u32>, range: RangeInclusive<u32>| match value {
        Some(value) if !range.contains(&value) => {
            refuse!("the option {name} must be from {} to {}, not {value}", range.start(), range.end())
        }
        _ => Ok(()),
    };
    check("time_limit_ms", options.time_limit_ms, TIME_MS)?;
    check("memory_limit_mib", options.memory_limit_mib, MEMORY_MIB)?;
    check("output_limit_mib", options.output_limit_mib, OUTPUT_MIB)?;
    time_percent(options.time_factors.as_deref())?;
    if options.name.as_ref().is_some_and(|name| name.chars().count() > NAME_CHARACTERS_MAX) {
        refuse!("the option name may have {NAME_CHARACTERS_MAX} characters");
    }
    for (name, list) in [("samples", &options.samples), ("points", &options.points)] {
        if list.as_ref().is_some_and(|list| list.len() > LIST_BYTES_MAX) {
            refuse!("the option {name} may have {LIST_BYTES_MAX} bytes; name several cases at once with *");
        }
    }
    options.points.as_deref().map(groups::PointsOption::parse).transpose()?;
    options.languages.as_deref().map(languages::parse).transpose()?;
    let is_word = |name: &str| {
        (1..=64).contains(&name.len()) && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_-".contains(&byte))
    };
    if !options.submission_name.as_deref().is_none_or(is_word) {
        refuse!("the option submission_name must be 1 to 64 letters, digits, _ and -, without an extension");
    }
    check_arguments(&arguments(options).unwrap_or_default())
}

/// Also checks how the options combine, so they have to include the kept ones.
pub fn check_options(options: &UploadOptions) -> Result<(), Error> {
    check_values(options)?;
    let has_program = options.checker.is_some() || options.interactor.is_some();
    if has_program && options.comparison.is_some() {
        refuse!("give only one of the two: the option comparison, or a checker or interactor");
    }
    if options.comparison == Some(Convention::Testlib) {
        refuse!("the option comparison must be heng, icpc or cms; for testlib, give the option checker");
    }
    if options.ignore_interactor_file == Some(true) && options.checker.is_some() {
        refuse!("a checker judges the interactor's file; give only one of checker and ignore_interactor_file");
    }
    if options.convention.is_some() && !has_program {
        refuse!("the option convention needs the option checker or interactor");
    }
    Ok(())
}

pub fn arguments(options: &UploadOptions) -> Option<Vec<String>> {
    options.arguments.as_ref().map(|text| text.split_whitespace().map(str::to_owned).collect())
}

/// Arguments become a part of every request, and of a command line.
pub fn check_arguments(arguments: &[String]) -> Result<(), Error> {
    if arguments.len() > ARGUMENTS_MAX || arguments.join(" ").len() > ARGUMENTS_BYTES_MAX {
        refuse!("there may be {ARGUMENTS_MAX} arguments, with {ARGUMENTS_BYTES_MAX} bytes together");
    }
    let is_odd = |word: &&String| word.is_empty() || word.contains(|c: char| c.is_whitespace() || c.is_control());
    match arguments.iter().find(is_odd) {
        Some(word) => refuse!("the argument {word:?} must be one word, without spaces or control characters"),
        None => Ok(()),
    }
}

/// The time factors in percent. A factor of 1 is kept, because it overrides the site's.
pub fn time_percent(list: Option<&str>) -> Result<BTreeMap<String, u32>, Error> {
    let mut factors = BTreeMap::new();
    for item in items(list.unwrap_or_default()) {
        let (language, factor) = item.split_once('=').unwrap_or_default();
        let (language, factor) = (canonical_language(language.trim()), factor.trim().parse().unwrap_or(0.0_f64));
        let is_name = (1..=64).contains(&language.len()) && language.bytes().all(|byte| byte.is_ascii_graphic());
        if !is_name || !TIME_FACTOR.contains(&factor) {
            refuse!("the option time_factors must look like java=2,python=3.5, with factors from 0.1 to 100");
        }
        if factors.insert(language.clone(), (factor * 100.0).round() as u32).is_some() {
            refuse!("the option time_factors names {language} twice; keep one");
        }
        if factors.len() > FACTORS_MAX {
            refuse!("the option time_factors may name {FACTORS_MAX} languages");
        }
    }
    Ok(factors)
}

/// The items of an option that is a list.
pub fn items(list: &str) -> impl Iterator<Item = &str> {
    list.split([',', ';', '，']).map(str::trim).filter(|item| !item.is_empty())
}

/// Refuses a factor that takes the time limit out of its range.
pub fn check_scaled_times(time_ms: u32, factors: &BTreeMap<String, u32>) -> Result<(), Error> {
    let (least, most) = TIME_MS.into_inner();
    for (language, percent) in factors {
        let scaled = time_ms * percent / 100;
        if !TIME_MS.contains(&scaled) {
            refuse!("the option time_factors gives {language} {scaled} ms, and a limit must be from {least} to {most}");
        }
    }
    Ok(())
}
