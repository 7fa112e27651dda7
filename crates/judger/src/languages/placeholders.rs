//! Fills the placeholders of a language's commands. The name of a file stays text, whatever characters it has.

use std::collections::BTreeMap;

pub const SOURCE: &str = "{source}";

pub struct Placeholders<'a> {
    pub values: BTreeMap<&'a str, String>,
    /// The arguments that [`SOURCE`] stands for.
    pub sources: Vec<String>,
}

impl Placeholders<'_> {
    /// Fills all but [`SOURCE`].
    pub fn fill(&self, template: &str) -> String {
        if !template.contains('{') {
            return template.to_owned();
        }
        self.values.iter().fold(template.to_owned(), |text, (name, value)| {
            if text.contains(name) { text.replace(&format!("{{{name}}}"), value) } else { text }
        })
    }

    /// An argument is left out if it becomes empty, or names `{online_judge}` where that has no value.
    pub fn fill_all_but_sources(&self, templates: &[String]) -> Vec<String> {
        let filled = templates.iter().map(|template| self.fill(template));
        filled.filter(|argument| !argument.is_empty() && !argument.contains("{online_judge}")).collect()
    }

    /// The sources come last, because their names may look like placeholders.
    pub fn fill_all(&self, templates: &[String]) -> Vec<String> {
        with_sources(&self.fill_all_but_sources(templates), &self.sources)
    }
}

/// An argument with white space is taken to be a shell script.
pub fn with_sources(command: &[String], sources: &[String]) -> Vec<String> {
    let is_plain = |source: &String| source.chars().all(|one| one.is_ascii_alphanumeric() || "._-+/".contains(one));
    let expand = |argument: &String| {
        if !argument.contains('{') {
            return vec![argument.clone()];
        }
        if argument == SOURCE {
            return sources.to_vec();
        }
        if sources.iter().all(is_plain) || !argument.contains(char::is_whitespace) {
            return vec![argument.replace(SOURCE, &sources.join(" "))];
        }
        let quoted: Vec<String> = sources.iter().map(|source| format!("'{}'", source.replace('\'', r"'\''"))).collect();
        let script = argument.replace("\"{source}\"", SOURCE).replace("'{source}'", SOURCE);
        vec![script.replace(SOURCE, &quoted.join(" "))]
    };
    command.iter().flat_map(expand).collect()
}
