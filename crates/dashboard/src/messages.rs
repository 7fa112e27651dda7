//! Translates text that other parts of the service made or stored: errors, causes, codes, states of actors.
//!
//! A catalogue has one line for each text, with tabs between the original, the Chinese and, if pages use other words than the
//! API, their English. In the original, `{}` stands for a value that is kept, and `{*}` for one that is translated in turn.
//! The translations name them by position: `{1}`, `{2}`. Unknown text stays; `tests/tidy/translations.rs` finds a line whose
//! original was reworded.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::LazyLock;

use actix_web::{HttpRequest, HttpResponse, web};
use serde_json::Value;

use super::labels::{Label, Language, state_label};
use super::preferences::Preferences;

const CATALOGUES: &[&str] = &[
    // Values of enums and names of fields.
    include_str!("translations/words.tsv"),
    include_str!("translations/administration.tsv"),
    include_str!("translations/cutover.tsv"),
    include_str!("translations/grading.tsv"),
    include_str!("translations/messages.tsv"),
    include_str!("translations/problems.tsv"),
    include_str!("translations/remarks.tsv"),
    include_str!("translations/runs.tsv"),
];
/// How deep messages may quote each other.
const DEPTH_MAX: usize = 4;
/// The number of texts that one request may have translated.
const TEXTS_MAX: usize = 200;

/// The longest pattern comes first, because it is the most specific.
static ENTRIES: LazyLock<Vec<Entry>> = LazyLock::new(|| {
    let mut lines: Vec<_> =
        CATALOGUES.iter().flat_map(|text| text.lines()).filter_map(|line| line.split_once('\t')).collect();
    lines.sort_by_key(|(original, _)| Reverse(original.len()));
    lines.into_iter().map(Entry::parse).collect()
});

struct Entry {
    prefix: &'static str,
    /// For each value: whether it is translated, and the text that follows it.
    values: Vec<(bool, &'static str)>,
    chinese: &'static str,
    english: Option<&'static str>,
}

impl Entry {
    fn parse((original, translations): (&'static str, &'static str)) -> Entry {
        let (chinese, english) =
            translations.split_once('\t').map_or((translations, None), |(chinese, english)| (chinese, Some(english)));
        let mut parts = original.split('{');
        let prefix = parts.next().unwrap_or_default();
        let values = parts.filter_map(|part| part.split_once('}')).map(|(kind, after)| (kind == "*", after)).collect();
        Entry { prefix, values, chinese, english }
    }

    const fn wording(&self, language: Language) -> Option<&'static str> {
        match language {
            Language::English => self.english,
            Language::Chinese => Some(self.chinese),
        }
    }

    fn captures<'a>(&self, text: &'a str) -> Option<Vec<(bool, &'a str)>> {
        let mut rest = text.strip_prefix(self.prefix)?;
        let mut captures = Vec::new();
        for (at, (is_nested, after)) in self.values.iter().enumerate() {
            let is_last = at + 1 == self.values.len();
            let (value, remainder) = if is_last { (rest.strip_suffix(after)?, "") } else { rest.split_once(after)? };
            captures.push((*is_nested, value));
            rest = remainder;
        }
        rest.is_empty().then_some(captures)
    }
}

fn translated(text: &str, language: Language, depth: usize) -> Option<String> {
    let Some((entry, captures)) = ENTRIES.iter().find_map(|entry| Some((entry, entry.captures(text)?))) else {
        return state_label(&text.replace(' ', "_"))
            .filter(|_| language == Language::Chinese)
            .map(|label| label.text(language).to_owned());
    };
    let value = |&(is_nested, value): &(bool, &str)| {
        let nested = if is_nested && depth < DEPTH_MAX { translated(value, language, depth + 1) } else { None };
        nested.unwrap_or_else(|| value.to_owned())
    };
    let Some(wording) = entry.wording(language) else {
        let rest: String =
            captures.iter().zip(&entry.values).map(|(capture, (_, after))| value(capture) + after).collect();
        return Some(format!("{}{rest}", entry.prefix));
    };
    let mut parts = wording.split('{');
    let mut whole = parts.next()?.to_owned();
    for part in parts {
        let (position, after) = part.split_once('}')?;
        whole.push_str(&value(captures.get(position.parse::<usize>().ok()?.checked_sub(1)?)?));
        whole.push_str(after);
    }
    Some(whole)
}

/// The message in the judge's answer to a refused job. That is stored as it came: JSON, perhaps after its status.
pub(super) fn message_of_judge(text: &str) -> Option<String> {
    let with_status = text.split_once(": ").filter(|(status, _)| status.parse::<u16>().is_ok());
    let body: Value = serde_json::from_str(with_status.map_or(text, |(_, body)| body)).ok()?;
    match body.get("message")? {
        Value::Array(rules) => Some(rules.iter().map(Value::as_str).collect::<Option<Vec<_>>>()?.join("; ")),
        message => message.as_str().map(str::to_owned),
    }
}

impl Preferences {
    /// A message of the service in the reader's language.
    pub(super) fn message(self, text: &str) -> String {
        if let Some(message) = message_of_judge(text) {
            return format!("{} {message}", self.label(Label::JudgeRefusedBecause));
        }
        translated(text, self.language, 0).unwrap_or_else(|| text.to_owned())
    }

    /// The wordings that contain a word of this text, so that a search finds what the reader sees. Each key is the
    /// original, with `%` for its values.
    pub(super) fn wordings_with(self, text: &str) -> BTreeMap<String, String> {
        let text = text.to_lowercase().replace(['"', '“', '”'], " ");
        let found = |entry: &Entry| {
            let pieces = entry.wording(self.language)?.split(['{', '}']).step_by(2);
            let wording = pieces.collect::<Vec<_>>().join(" ").to_lowercase();
            let pattern = || entry.values.iter().fold(entry.prefix.to_owned(), |start, (_, after)| start + "%" + after);
            text.split_whitespace().any(|word| wording.contains(word)).then(|| (pattern(), wording))
        };
        ENTRIES.iter().filter_map(found).collect()
    }

    /// The value of an enum or the name of a field, such as `wrong_answer`, in the reader's language.
    pub(super) fn word(self, word: &str) -> String {
        state_label(word).map_or_else(|| self.message(word).replace('_', " "), |label| self.label(label).to_owned())
    }
}

/// Translates what the script shows of the API's responses. It reads no data, so it also works while PostgreSQL is down.
pub(super) async fn translate(request: HttpRequest, form: web::Form<Vec<(String, String)>>) -> HttpResponse {
    let preferences = Preferences::of(&request);
    let one = |text: &str| if text.contains(' ') { preferences.message(text) } else { preferences.word(text) };
    let texts: BTreeMap<_, _> = form.iter().take(TEXTS_MAX).map(|(_, text)| (text, one(text))).collect();
    HttpResponse::Ok().json(texts)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn english_pages_have_their_own_words_also_inside_a_message() {
        let english = |text| Preferences::DEFAULT.message(text);
        assert_eq!(english("3 dead letters"), "3 parked items");
        assert_eq!(
            english("There is no such dead letter; there are: a."),
            "There is no such parked item; there are: a."
        );
        for same in ["must have at most 5 bytes", "it is judging, not parked: it is already being processed", "new {1}"]
        {
            assert_eq!(english(same), same);
        }
    }

    #[test]
    fn every_translation_names_only_values_that_its_original_has() {
        for entry in ENTRIES.iter() {
            for wording in Language::ALL.into_iter().filter_map(|language| entry.wording(language)) {
                let is_known = |part: &str| (1..=entry.values.len()).any(|at| part.starts_with(&format!("{at}}}")));
                assert!(wording.split('{').skip(1).all(is_known), "{wording}");
            }
        }
    }
}
