//! What DOMjudge adds to an ICPC package: `domjudge-problem.ini`, `.timelimit`, and the programs of its export.

use std::collections::BTreeMap;

use judge_relay_judging::problem::UploadOptions;

use super::Kind;
use crate::draft::Stated;
use crate::tree::Tree;
use crate::{Error, refuse, text, unsupported};

const INI: &str = "domjudge-problem.ini";
const BYTES_MAX: usize = 64 << 10;
/// No verdict depends on these.
const HARMLESS_KEYS: [&str; 8] =
    ["allow_judge", "allow_submit", "color", "externalid", "name", "points", "probid", "short-name"];

/// The settings by their keys in lower case.
pub struct Ini(BTreeMap<String, String>);

impl Ini {
    pub fn read(tree: &Tree, warnings: &mut Vec<String>) -> Result<Ini, Error> {
        let text = text::with_line_feeds(&text_of(tree, INI)?);
        let mut values = BTreeMap::new();
        let mut unreadable = None;
        for (number, line) in (1..).zip(text.lines().map(str::trim)) {
            if line.is_empty() || line.starts_with([';', '#', '[']) {
                continue;
            }
            let Some((written, value)) = line.split_once('=') else {
                let finding = format!("{INI}: line {number} is not read; write it as key=value");
                if ["time", "special"].iter().any(|start| line.to_lowercase().starts_with(start)) {
                    refuse!("{finding}");
                }
                unreadable = unreadable.or(Some(finding));
                continue;
            };
            let key = written.trim().to_lowercase();
            let value = value.split(';').next().unwrap_or_default().trim().trim_matches(['"', '\'']);
            if !value.is_empty() {
                values.insert(key, value.to_owned());
            }
        }
        warnings.extend(unreadable);
        Ok(Ini(values))
    }

    /// Takes out the names of programs. They must be in the package, as they are in DOMjudge's export.
    pub fn take_programs(&mut self, tree: &Tree, kind: &mut Kind) -> Result<(), Error> {
        for (key, value) in self.0.extract_if(.., |key, _| key.starts_with("special_")) {
            let is_exported = tree.has_below(&format!("output_validators/{value}/"));
            match key.as_str() {
                // The package's own validator replaces the named one, also in DOMjudge.
                "special_compare" if kind.is_custom || kind.is_interactive => {}
                "special_run" if kind.is_interactive => {}
                "special_compare" if is_exported => kind.is_custom = true,
                "special_run" if is_exported => kind.is_interactive = true,
                _ => return Err(unsupported(&format!("{INI}: {key:.40}"), "a program that is installed in DOMjudge")),
            }
        }
        Ok(())
    }

    /// Takes out the time limit. Tools disagree about which file counts, so the files have to agree.
    pub fn take_time(
        &mut self,
        tree: &Tree,
        of_yaml: Option<Stated>,
        given: &UploadOptions,
    ) -> Result<Option<Stated>, Error> {
        let mut all = Vec::from_iter(of_yaml);
        all.extend(self.0.remove("timelimit").map(|text| Stated { place: format!("{INI}: timelimit"), text }));
        let text = match text_of(tree, ".timelimit") {
            Err(_) if !all.is_empty() => String::new(),
            read => read?.trim().to_owned(),
        };
        all.extend((!text.is_empty()).then(|| Stated { place: ".timelimit".to_owned(), text }));
        let mut all = all.into_iter();
        let Some(first) = all.next() else { return Ok(None) };
        match all.find(|other| other.text.parse::<f64>().ok() != first.text.parse().ok()) {
            Some(other) if given.time_limit_ms.is_none() => refuse!(
                "{} and {} state different time limits; make them agree, or give the option time_limit_ms",
                first.place,
                other.place
            ),
            _ => Ok(Some(first)),
        }
    }

    /// The keys that nothing has taken out, and that may be meant to change a verdict.
    pub fn unknown_keys(self) -> impl Iterator<Item = String> {
        self.0.into_keys().filter(|key| !HARMLESS_KEYS.contains(&key.as_str())).map(|key| format!("{INI}: {key:.40}"))
    }
}

fn text_of(tree: &Tree, path: &str) -> Result<String, Error> {
    if tree.has(path) { tree.text(path, BYTES_MAX) } else { Ok(String::new()) }
}
