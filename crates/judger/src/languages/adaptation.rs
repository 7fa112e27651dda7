//! Fits a function, as a student has saved it, to the problem's driver. Every line keeps its number.

use std::collections::BTreeMap;

use super::java::Outline;
use super::tokens::{places, tokens};

const MAIN_RENAMED: &str = "Note: the problem has its own main function, so yours was renamed to unused_main.\n";
const PACKAGE_IGNORED: &str = "Note: the problem does not use your package, so that line was ignored.\n";

/// Changed sources, which are tried after the originals have failed to compile.
pub struct Adaptation {
    pub text: String,
    /// The changed ones among the submission's further files.
    pub files: BTreeMap<String, String>,
    /// Tells the author what was changed.
    pub note: &'static str,
}

/// The compiled sources of a submission.
pub struct Sources<'a> {
    pub start: &'a str,
    /// The texts of the further ones, by their paths.
    pub further: BTreeMap<&'a str, &'a str>,
}

impl Sources<'_> {
    pub fn without_main(&self) -> Option<Adaptation> {
        self.adapted(without_main, MAIN_RENAMED)
    }

    /// Moves the sources that share the start's package, unless the included sources are in that package or name one
    /// of their classes.
    pub fn in_package_of(&self, driver: &str, included_text: &str) -> Option<Adaptation> {
        let package = Outline::read(self.start).package;
        let is_in_package = |source: &&str| Outline::read(source).package == package;
        let moved = self.further.values().copied().chain([self.start]).filter(is_in_package);
        let outlines: Vec<Outline<'_>> = moved.map(Outline::read).collect();
        let own_package = package.as_deref()?;
        let drivers_package = driver.rsplit_once('.').map(|(package, _)| package);
        let prefix: Vec<&str> = own_package.split('.').flat_map(|name| [name, "."]).collect();
        let names_own_class = |window: &[&str]| match window.strip_prefix(prefix.as_slice()) {
            Some(&[class]) => class == "*" || outlines.iter().any(|outline| outline.declares(class)),
            _ => false,
        };
        let statement = [&["package"], &prefix[..prefix.len() - 1], &[";"]].concat();
        let uses_package = |window: &[&str]| window == statement || names_own_class(window);
        if drivers_package == Some(own_package) || tokens(included_text).windows(prefix.len() + 1).any(uses_package) {
            return None;
        }
        self.adapted(|source| in_package(drivers_package, source).filter(|_| is_in_package(&source)), PACKAGE_IGNORED)
    }

    /// `None` if `change` changes no source.
    fn adapted(&self, change: impl Fn(&str) -> Option<String>, note: &'static str) -> Option<Adaptation> {
        let changed = self.further.iter().filter_map(|(path, text)| Some((path.to_string(), change(text)?)));
        let files: BTreeMap<String, String> = changed.collect();
        let text = change(self.start).or_else(|| (!files.is_empty()).then(|| self.start.to_owned()))?;
        Some(Adaptation { text, files, note })
    }
}

/// Renames the function `main` in C or C++. A flag of the linker would allow every duplicate symbol, and would not help
/// a driver that includes the source.
fn without_main(source: &str) -> Option<String> {
    let tokens = tokens(source);
    let mut text = String::new();
    let mut copied = 0;
    let mut depth = 0_usize;
    for (index, place) in places(source).into_iter().enumerate() {
        match tokens[index..] {
            ["{", ..] => depth += 1,
            ["}", ..] => depth = depth.saturating_sub(1),
            ["main", "(", ..] => {
                // g++ lets only `main` do without a type.
                let lacks_type = depth == 0 && matches!(tokens[..index], [] | [.., ";" | "}" | ">"]);
                text += &source[copied..place.start];
                text += if lacks_type { "int unused_main" } else { "unused_main" };
                copied = place.end;
            }
            _ => {}
        }
    }
    (copied > 0).then(|| text + &source[copied..])
}

/// Replaces the first statement of a Java source, which names its package.
fn in_package(package: Option<&str>, source: &str) -> Option<String> {
    let places = places(source);
    let start = places.first()?.start;
    let end = places.into_iter().find(|place| &source[place.clone()] == ";")?.end;
    let mut statement = package.map(|package| format!("package {package};")).unwrap_or_default();
    statement.extend(source[start..end].matches(['\r', '\n']));
    Some([&source[..start], &statement, &source[end..]].concat())
}
