//! Translates English text that other parts of the service made or stored: errors, causes, states of actors.
//!
//! A catalogue has one line for each text: English, a tab, Chinese. In the English, `{}` stands for a value that is kept,
//! and `{*}` for one that is translated in turn. The Chinese names them by position: `{1}`, `{2}`. Unknown text stays.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::LazyLock;

use actix_web::{HttpRequest, HttpResponse, web};

use super::labels::{Language, state_label};
use super::preferences::Preferences;

const CATALOGUES: &[&str] = &[
    // Values of enums and names of fields.
    include_str!("translations/words.tsv"),
    include_str!("translations/cutover.tsv"),
    include_str!("translations/history.tsv"),
    include_str!("translations/messages.tsv"),
    include_str!("translations/problems.tsv"),
];
/// How deep messages may quote each other.
const DEPTH_MAX: usize = 4;
/// The number of texts that one request may have translated.
const TEXTS_MAX: usize = 200;

/// The longest pattern comes first, because it is the most specific.
static ENTRIES: LazyLock<Vec<Entry>> = LazyLock::new(|| {
    let mut lines: Vec<_> =
        CATALOGUES.iter().flat_map(|text| text.lines()).filter_map(|line| line.split_once('\t')).collect();
    lines.sort_by_key(|(english, _)| Reverse(english.len()));
    lines.into_iter().map(Entry::parse).collect()
});

struct Entry {
    prefix: &'static str,
    /// For each value: whether it is translated, and the text that follows it.
    values: Vec<(bool, &'static str)>,
    chinese: &'static str,
}

impl Entry {
    fn parse((english, chinese): (&'static str, &'static str)) -> Entry {
        let mut parts = english.split('{');
        let prefix = parts.next().unwrap_or_default();
        let values = parts.filter_map(|part| part.split_once('}')).map(|(kind, after)| (kind == "*", after)).collect();
        Entry { prefix, values, chinese }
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

fn chinese(text: &str, depth: usize) -> Option<String> {
    let Some((entry, captures)) = ENTRIES.iter().find_map(|entry| Some((entry, entry.captures(text)?))) else {
        return state_label(text).map(|label| label.text(Language::Chinese).to_owned());
    };
    let mut parts = entry.chinese.split('{');
    let mut translated = parts.next()?.to_owned();
    for part in parts {
        let (position, after) = part.split_once('}')?;
        let (is_nested, value) = *captures.get(position.parse::<usize>().ok()?.checked_sub(1)?)?;
        let nested = if is_nested && depth < DEPTH_MAX { chinese(value, depth + 1) } else { None };
        translated.extend([nested.as_deref().unwrap_or(value), after]);
    }
    Some(translated)
}

impl Preferences {
    /// A message of the service in the reader's language.
    pub(super) fn message(self, text: &str) -> String {
        match self.language {
            Language::English => text.to_owned(),
            Language::Chinese => chinese(text, 0).unwrap_or_else(|| text.to_owned()),
        }
    }

    /// The English texts whose translation contains this text, so that a search finds what the reader sees.
    pub(super) fn originals_of(self, text: &str) -> Vec<String> {
        let is_searched = self.language == Language::Chinese && !text.is_empty();
        let found =
            ENTRIES.iter().filter(|entry| is_searched && entry.values.is_empty() && entry.chinese.contains(text));
        found.map(|entry| entry.prefix.to_owned()).collect()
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
