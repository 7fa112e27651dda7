//! Decides which other commands are tried after a compile error.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use judge_relay_judging::problem::further_files::is_source;
use judge_relay_judging::tokenizer::imports::c_includes;
use regex_lite::Regex;

use super::Hint;
use super::adaptation::{Adaptation, Sources};
use super::layout::{self, Layout};
use super::recipe::{ONLINE_JUDGE, Request};

/// The usual use of the macro: statements that open the author's own files. More statements cure no compile error.
static OPENS_OWN_FILES: LazyLock<Option<Regex>> =
    LazyLock::new(|| Regex::new(r"[;{}]\s*#ifndef ONLINE_JUDGE\s+(?:(?:std::)?freopen *\([^()\n]*\);\s*)+#endif").ok());

/// Looks for something in a compiler's message.
pub type Sign = fn(&str) -> bool;

#[derive(Clone)]
pub struct Retry {
    pub compile: Vec<String>,
    /// Replaces the text of the source.
    pub text: Option<String>,
    /// Adds these further files, or replaces their texts.
    pub files: BTreeMap<String, String>,
    /// They tell the author what this try changes.
    pub hints: Vec<Hint>,
    /// If set, the try is skipped unless the message of an earlier one has this sign.
    pub only_after: Option<Sign>,
}

impl Retry {
    pub fn new(compile: Vec<String>) -> Retry {
        Retry { compile, text: None, files: BTreeMap::new(), hints: Vec::new(), only_after: None }
    }

    fn adapted(&self, Adaptation { text, files, hints }: &Adaptation) -> Retry {
        Retry {
            compile: self.compile.clone(),
            text: Some(text.clone()),
            files: self.files.clone().into_iter().chain(files.clone()).collect(),
            hints: hints.iter().chain(&self.hints).cloned().collect(),
            only_after: self.only_after,
        }
    }
}

impl Request<'_> {
    /// Only the compiler knows which sources a program needs, so each other choice of them gets all tries too. The
    /// latest standard comes after all that and an outdated one last, so they change no program that compiles without
    /// them.
    pub fn retries(&self) -> Result<Vec<Retry>, String> {
        let layouts = self.other_layouts();
        let others = layouts.iter().map(|layout| Request { layout: Some(layout), ..*self });
        let mut tries = Vec::new();
        let mut latest = Vec::new();
        let mut outdated = Vec::new();
        for request in [Request { ..*self }].into_iter().chain(others) {
            tries.extend(request.with_adaptation(request.commands()?));
            if let Some(compile) = self.specifics().latest_standard(&request)? {
                latest.extend(request.tries_with(compile)?);
            }
            if let Some((compile, sign)) = self.specifics().outdated_standard(&request)? {
                let tries = request.tries_with(compile)?;
                outdated.extend(tries.into_iter().map(|retry| Retry { only_after: Some(sign), ..retry }));
            }
        }
        // The first one is the recipe's own command.
        Ok(tries.into_iter().skip(1).chain(latest).chain(outdated).collect())
    }

    fn tries_with(&self, compile: Vec<String>) -> Result<Vec<Retry>, String> {
        Ok(self.with_adaptation(self.specifics().retries(self, vec![Retry::new(compile)])?))
    }

    /// The compile command with another value of an option, if the request leaves that option at `usual`.
    pub fn compile_with(&self, option: &'static str, usual: &str, other: &str) -> Result<Option<Vec<String>>, String> {
        let mut placeholders = self.placeholders(self.table())?;
        let is_usual = placeholders.values.insert(option, other.to_owned()).as_deref() == Some(usual);
        Ok((is_usual && !self.names_option(option)).then(|| placeholders.fill_all(&self.table().compile)))
    }

    pub fn names_option(&self, option: &str) -> bool {
        self.options.get(option).is_some_and(|given| !given.is_null() && given != "")
    }

    /// The commands that could compile these sources, in the order to try them.
    fn commands(&self) -> Result<Vec<Retry>, String> {
        let template = &self.table().compile;
        let usual = self.placeholders(self.table())?.fill_all(template);
        // The long form has the older standards.
        let mut older = self.placeholders(&self.language.tables.long_form)?;
        let mut general = vec![Retry::new(usual.clone()), Retry::new(older.fill_all(template))];
        let texts: Vec<&str> = self.further_files().map(|(_, text)| text).chain([self.text]).collect();
        if may_fail_by_macro(&texts.join("\n")) {
            older.values.remove("online_judge");
            general.push(Retry { hints: vec![Hint::MacroUndefined], ..Retry::new(older.fill_all(template)) });
        }
        let first = Retry::new(self.specifics().first_try(self, usual));
        Ok([first].into_iter().chain(self.specifics().retries(self, general)?).collect())
    }

    /// Each distinct command, followed by the same for the adapted sources.
    fn with_adaptation(&self, commands: Vec<Retry>) -> Vec<Retry> {
        let adaptation = self.adaptation();
        let mut tries: Vec<Retry> = Vec::new();
        for command in commands {
            if tries.iter().all(|earlier| earlier.compile != command.compile) {
                let adapted = adaptation.as_ref().map(|adaptation| command.adapted(adaptation));
                tries.push(command);
                tries.extend(adapted);
            }
        }
        tries
    }

    fn adaptation(&self) -> Option<Adaptation> {
        self.included?.driver.as_ref()?;
        let sources = Sources {
            start: self.text.trim_start_matches('\u{feff}'),
            further: self.further_files().filter(|(path, _)| is_source(&self.language.name, path)).collect(),
        };
        self.specifics().adaptation(self, &sources)
    }

    /// The same files with other choices of the compiled sources.
    fn other_layouts(&self) -> Vec<Layout> {
        let Some(layout) = self.layout else { return Vec::new() };
        // The author may have given up a source whose only include is in a comment.
        let lines = self.texts().flat_map(str::lines).filter(|line| line.contains("include"));
        let names: BTreeSet<String> = lines.flat_map(c_includes).map(|path| layout::name(&path).to_owned()).collect();
        let mut fewer = layout.compiled.clone();
        fewer.retain(|path| !names.contains(layout::name(path)));
        // An `#if` may have turned the includes of the pasted sources off.
        let more: Vec<String> = layout.compiled.iter().chain(&layout.pasted).cloned().collect();
        let choices = [fewer, more].into_iter().filter(|compiled| *compiled != layout.compiled);
        choices.map(|compiled| Layout { compiled, ..layout.clone() }).collect()
    }
}

fn may_fail_by_macro(text: &str) -> bool {
    let harmless = || OPENS_OWN_FILES.as_ref().map_or(0, |pattern| pattern.find_iter(text).count());
    text.contains(ONLINE_JUDGE) && text.matches(ONLINE_JUDGE).count() > harmless()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::languages::Languages;
    use crate::sandbox::PROGRAM;

    /// The flags of each retry in a language whose standard is `new` for uploaded problems.
    fn retries(compiler: &str, older_standard: &str, text: &str) -> Vec<String> {
        let words: Vec<&str> = compiler.split(' ').chain(["{standard}", "-D{online_judge}", "{program}"]).collect();
        let table = format!(
            "[own]\nsource = 'a'\ncompile = {words:?}\nrun = ['a']\ntest = '''{text}'''\n\
             options.standard = '{older_standard}'\ncontest.options.standard = 'new'"
        );
        let recipe = Languages::new(&table, None).unwrap().find("own").unwrap().known_good().unwrap();
        let flags = |retry: &Retry| retry.compile[1..].join(" ").replace(&format!(" {PROGRAM}"), "");
        recipe.retries.iter().map(|retry| flags(retry).replace(ONLINE_JUDGE, "")).collect()
    }

    #[test]
    fn only_c_becomes_permissive() {
        assert_eq!(retries("gcc", "old", ""), ["new -D -fpermissive", "old -D -fpermissive"]);
        assert_eq!(retries("/opt/bin/gcc-14", "new", ""), ["new -D -fpermissive"]);
        assert_eq!(retries("gcc -Werror", "old", ""), ["-Werror old -D"]);
        assert_eq!(retries("g++", "old", ""), ["old -D"]);
        assert!(retries("g++", "new", "").is_empty());
    }

    #[test]
    fn the_macro_goes_if_that_can_help() {
        let opens = "int main() {\r\n#ifndef ONLINE_JUDGE\r\n  freopen(\"in\", \"r\", stdin);\r\n";
        assert_eq!(retries("g++", "old", &format!("{opens}#endif")), ["old -D"]);
        for rest in ["int n;\n#endif", "#else\nmistake\n#endif", "#endif\nint ONLINE_JUDGE;"] {
            assert_eq!(retries("g++", "old", &format!("{opens}{rest}")), ["old -D", "old"], "{rest}");
        }
    }
}
