//! What an operator means by a setting with a misspelt name or a relative path.

use std::path::Path;

use clap::CommandFactory;
use judge_relay_config::{closest_variable, known_variables, unknown_variable};

use crate::Variables;

/// The settings that are neither in the service's table nor a flag of the judger.
const UNLISTED: [&str; 3] = ["JUDGER_SANDBOX_TOKEN", "RUST_LOG", "TMPDIR"];
/// How the names of the settings end that hold a path.
const PATH_ENDINGS: [&str; 5] = ["_FILE", "DIR", "_DIRECTORY", "JUDGER_LANGUAGES", "JUDGER_TESTLIB"];

fn known_names() -> Vec<String> {
    let judger = judge_relay_judger::Options::command();
    let of_judger = judger.get_arguments().filter_map(|flag| flag.get_env()?.to_str());
    let of_service = known_variables().map(|variable| variable.name).chain(judge_relay_config::up::VARIABLES);
    of_judger.map(str::to_owned).chain(of_service.chain(UNLISTED).map(str::to_owned)).collect()
}

/// The setting that was probably meant.
pub(crate) fn closest_name(name: &str) -> String {
    closest_variable(name, known_names().iter().map(String::as_str)).to_owned()
}

/// Removes the variables that no part reads, and returns a warning for each.
pub fn remove_unknown(variables: &mut Variables) -> Vec<String> {
    let known = known_names();
    let mut warnings = Vec::new();
    for (name, value) in variables.clone().into_pairs() {
        let is_unknown = match name.starts_with("JUDGE_RELAY_") {
            true => unknown_variable(&name, &value).is_some(),
            false => !known.contains(&name),
        };
        if is_unknown {
            variables.set(&name, "");
            let closest = closest_name(&name);
            warnings.push(format!("{name} is not a known variable and is ignored; the closest is {closest}"));
        }
    }
    warnings
}

fn paths(settings: &Variables) -> Vec<(String, String)> {
    settings.only(|name| PATH_ENDINGS.iter().any(|ending| name.ends_with(ending))).into_pairs()
}

/// The names of the settings with an absolute path that is not in the data folder.
pub(crate) fn paths_outside(settings: &Variables, folder: &Path) -> Vec<String> {
    let is_outside = |path: &Path| path.is_absolute() && !path.starts_with(folder);
    paths(settings).into_iter().filter(|(_, path)| is_outside(Path::new(path))).map(|(name, _)| name).collect()
}

/// Points each relative path that the working directory lacks into the data folder, if it exists there.
pub(crate) fn resolve_paths(settings: &mut Variables, folder: &Path) {
    for (name, path) in paths(settings) {
        let in_folder = folder.join(&path);
        if !Path::new(&path).exists() && in_folder.exists() {
            settings.set(&name, in_folder.to_string_lossy());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_misspelt_setting_is_named() {
        for (wrong, meant) in [
            ("JUDGER_SLOT", "JUDGER_SLOTS"),
            ("JUDGE_RELAY_SLOTS", "JUDGER_SLOTS"),
            ("JUDGER_LISTN", "JUDGER_LISTEN"),
            ("JUDGE_RELAY_LISTN", "JUDGE_RELAY_LISTEN"),
            ("JUDGER_WEBHOOK_ALLOW", "JUDGE_RELAY_WEBHOOK_ALLOW"),
            ("HENG_BASEURL", "HENG_BASE_URL"),
        ] {
            let mut variables = Variables::parse(&format!("{wrong}=1\nJUDGER_SANDBOX_TOKEN=1\nHENG_AK=1")).unwrap();
            let warnings = remove_unknown(&mut variables);
            assert_eq!(warnings.len(), 1, "{warnings:?}");
            assert!(warnings[0].starts_with(wrong) && warnings[0].ends_with(meant), "{warnings:?}");
            assert_eq!(variables.into_pairs().len(), 2);
        }
    }

    #[test]
    fn a_refused_line_gets_a_hint() {
        let error = Variables::parse("DATABSE_URL=secret").err().unwrap().to_string();
        assert!(error.ends_with("DATABASE_URL") && !error.contains("secret"), "{error}");
    }

    #[test]
    fn the_working_directory_comes_first() {
        let folder = tempfile::tempdir().unwrap();
        for name in ["Cargo.toml", "python"] {
            std::fs::write(folder.path().join(name), "").unwrap();
        }
        let text = "JUDGER_LANGUAGES=Cargo.toml\nJUDGER_CA_FILE=python\nJUDGER_ONLY_LANGUAGES=python";
        let mut settings = Variables::parse(text).unwrap();
        resolve_paths(&mut settings, folder.path());
        assert_eq!(settings.get("JUDGER_LANGUAGES"), Some("Cargo.toml"));
        assert_eq!(settings.get("JUDGER_CA_FILE"), folder.path().join("python").to_str());
        assert_eq!(settings.get("JUDGER_ONLY_LANGUAGES"), Some("python"));
    }
}
