//! Finds the settings of a scored package's groups that its format does not read, or whose values it does not know.

use crate::tree::{Tree, split_folder};
use crate::yaml::Settings;
use crate::{Error, unknown_keys};

const LEGACY_KEYS: [&str; 2] = ["accept_score", "grader_flags"];
const CURRENT_KEYS: [&str; 4] = ["max_score", "require_pass", "score_aggregation", "scoring"];
const GRADER_FLAGS: &str = "accept_if_any_accepted always_accept avg first_error ignore_sample max min sum worst_error";
/// Enough for the warning, which names only the first few.
const KEYS_MAX: usize = 100;

/// Returns the settings that only deserve a warning.
pub fn find(tree: &Tree, is_legacy: bool) -> Result<Vec<String>, Error> {
    let is_of_group = |path: &&str| {
        let (folder, name) = split_folder(path);
        let has_cases = folder == "data/" || folder.starts_with("data/sample/") || folder.starts_with("data/secret/");
        // A package for both formats has both files.
        let is_read =
            name == "test_group.yaml" || (name == "testdata.yaml" && !tree.has(&format!("{folder}test_group.yaml")));
        has_cases && is_read
    };
    let has_grader = tree.has_below(super::graders::FOLDER);
    let files = tree.below("data/").filter(is_of_group).filter_map(|path| Settings::read(tree, path).ok());
    let mut unused = Vec::new();
    for settings in files {
        unused.extend(if is_legacy { in_legacy(settings, has_grader)? } else { in_current(settings)? });
        unused.truncate(KEYS_MAX);
    }
    Ok(unused)
}

/// The keys of the other format. A file may repeat its settings in them, but it can't rely on them.
fn of_other_format(settings: &Settings, own_keys: &[&str], other_keys: &[&str]) -> Result<Vec<String>, Error> {
    let others = given(settings, other_keys);
    match others.first() {
        Some(place) if given(settings, own_keys).is_empty() => Err(unknown_keys::rejection(place)),
        _ => Ok(others),
    }
}

fn given(settings: &Settings, keys: &[&str]) -> Vec<String> {
    let is_given = |key: &&&str| settings.fields.get(**key).is_some_and(|value| !value.is_off());
    keys.iter().filter(is_given).map(|key| settings.place(key)).collect()
}

fn in_legacy(mut settings: Settings, has_grader: bool) -> Result<Vec<String>, Error> {
    let mut unused = of_other_format(&settings, &LEGACY_KEYS, &CURRENT_KEYS)?;
    if has_grader {
        // The package's own grader may take any words.
        settings.fields.remove("grader_flags");
    }
    for (key, known) in [("grader_flags", GRADER_FLAGS), ("on_reject", "break continue")] {
        let words = settings.words(key).ok().flatten().unwrap_or_default();
        for word in words.iter().map(|word| format!("{word:.40}")) {
            let place = format!("{} {word}", settings.place(key));
            match known.split(' ').map(|name| strsim::damerau_levenshtein(name, &word)).min() {
                Some(0) => {}
                Some(1) => return Err(unknown_keys::rejection(&place)),
                // Old packages have words that problemtools no longer knows.
                _ => unused.push(place),
            }
        }
    }
    Ok(unused)
}

fn in_current(mut settings: Settings) -> Result<Vec<String>, Error> {
    let unused = of_other_format(&settings, &CURRENT_KEYS, &LEGACY_KEYS)?;
    let of_draft = settings.inner("scoring").and_then(|draft| draft.finish(&[], "aggregation require_pass score"));
    match of_draft.unwrap_or_default().first() {
        Some(place) => Err(unknown_keys::rejection(place)),
        None => Ok(unused),
    }
}
