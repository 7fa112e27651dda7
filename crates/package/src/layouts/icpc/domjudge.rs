//! What DOMjudge adds to an ICPC package: `domjudge-problem.ini`, `.timelimit`, and the programs of its export.

use std::collections::BTreeMap;

use super::Kind;
use crate::draft::{self, Stated};
use crate::tree::Tree;
use crate::{Error, text, unsupported};

const INI: &str = "domjudge-problem.ini";
const BYTES_MAX: usize = 64 << 10;
/// No verdict depends on these.
const HARMLESS_KEYS: [&str; 8] =
    ["allow_judge", "allow_submit", "color", "externalid", "name", "points", "probid", "short-name"];

struct Value {
    text: String,
    /// DOMjudge's own spelling. A wrong value in any other gives a warning, and no refusal.
    is_strict: bool,
}

/// The settings by their keys in lower case.
pub struct Ini(BTreeMap<String, Value>);

impl Ini {
    pub fn read(tree: &Tree, warnings: &mut Vec<String>) -> Result<Ini, Error> {
        let saved = text_of(tree, INI)?;
        let text = text::with_line_feeds(&saved);
        let mut values: BTreeMap<String, Value> = BTreeMap::new();
        let mut unreadable = None;
        for (number, line) in (1..).zip(text.lines().map(str::trim)) {
            if line.is_empty() || line.starts_with([';', '#', '[']) {
                continue;
            }
            let Some((written, value)) = line.split_once('=') else {
                unreadable = unreadable.or(Some(number));
                continue;
            };
            let key = written.trim().to_lowercase();
            let value = value.split(';').next().unwrap_or_default().trim().trim_matches(['"', '\'']);
            let value = Value { text: value.to_owned(), is_strict: key == written.trim() && text == saved };
            if !value.text.is_empty() && (value.is_strict || values.get(&key).is_none_or(|other| !other.is_strict)) {
                values.insert(key, value);
            }
        }
        warnings.extend(unreadable.map(|line| format!("{INI}: line {line} is not read; write it as key=value")));
        Ok(Ini(values))
    }

    /// Takes out the names of programs. They must be in the package, as they are in DOMjudge's export.
    pub fn take_programs(&mut self, tree: &Tree, kind: &mut Kind, warnings: &mut Vec<String>) -> Result<(), Error> {
        for (key, value) in self.0.extract_if(.., |key, _| key.starts_with("special_")) {
            let is_exported = tree.has_below(&format!("output_validators/{}/", value.text));
            match key.as_str() {
                // The package's own validator replaces the named one, also in DOMjudge.
                "special_compare" if kind.is_custom || kind.is_interactive => {}
                "special_run" if kind.is_interactive => {}
                "special_compare" if is_exported && value.is_strict => kind.is_custom = true,
                "special_run" if is_exported && value.is_strict => kind.is_interactive = true,
                _ if value.is_strict => {
                    return Err(unsupported(&format!("{INI}: {key}"), "a program that is installed in DOMjudge"));
                }
                _ => warnings.push(format!(
                    "{INI}: {key:.40} is not used; put that program into output_validators/, and add \
                     `validation: custom` to problem.yaml"
                )),
            }
        }
        Ok(())
    }

    /// Takes out the time limit. That of `problem.yaml` comes first, and `.timelimit` last.
    pub fn take_time(
        &mut self,
        tree: &Tree,
        of_yaml: Option<Stated>,
        warnings: &mut Vec<String>,
    ) -> Result<Option<Stated>, Error> {
        let mut all = Vec::from_iter(of_yaml);
        if let Some(Value { text, is_strict }) = self.0.remove("timelimit") {
            let stated = Stated { place: format!("{INI}: timelimit"), text };
            match draft::check_time(&stated) {
                Err(why) if !is_strict => warnings.push(why.to_string()),
                _ => all.push(stated),
            }
        }
        let text = match text_of(tree, ".timelimit") {
            Err(_) if !all.is_empty() => String::new(),
            read => read?.trim().to_owned(),
        };
        all.extend((!text.is_empty()).then(|| Stated { place: ".timelimit".to_owned(), text }));
        let mut all = all.into_iter();
        let Some(first) = all.next() else { return Ok(None) };
        for other in all.filter(|other| other.text.parse::<f64>().ok() != first.text.parse().ok()) {
            warnings.push(format!("{} is not used, because {} states another limit", other.place, first.place));
        }
        Ok(Some(first))
    }

    /// The keys that nothing has taken out, and that may be meant to change a verdict.
    pub fn unknown_keys(self) -> impl Iterator<Item = String> {
        self.0.into_keys().filter(|key| !HARMLESS_KEYS.contains(&key.as_str())).map(|key| format!("{INI}: {key:.40}"))
    }
}

fn text_of(tree: &Tree, path: &str) -> Result<String, Error> {
    if tree.has(path) { tree.text(path, BYTES_MAX) } else { Ok(String::new()) }
}
