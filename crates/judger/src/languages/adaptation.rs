//! Fits a function, as a student has saved it, to the problem's driver. Every line keeps its number.

use std::collections::BTreeMap;

use super::Hint;

/// Changed sources, which are tried after the originals have failed to compile.
pub struct Adaptation {
    pub text: String,
    /// The changed ones among the submission's further files.
    pub files: BTreeMap<String, String>,
    /// They tell the author what was changed.
    pub hints: Vec<Hint>,
}

/// The compiled sources of a submission.
pub struct Sources<'a> {
    pub start: &'a str,
    /// The texts of the further ones, by their paths.
    pub further: BTreeMap<&'a str, &'a str>,
}

impl Sources<'_> {
    /// `None` if `change` changes no source.
    pub fn adapted(&self, change: impl Fn(&str) -> Option<String>, hints: Vec<Hint>) -> Option<Adaptation> {
        let changed = self.further.iter().filter_map(|(path, text)| Some((path.to_string(), change(text)?)));
        let files: BTreeMap<String, String> = changed.collect();
        let text = change(self.start).or_else(|| (!files.is_empty()).then(|| self.start.to_owned()))?;
        Some(Adaptation { text, files, hints })
    }
}
