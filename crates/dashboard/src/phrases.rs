//! Puts a text that has a key and values into the reader's language and time zone: notices, the current status and the history.

use chrono::{DateTime, SecondsFormat, Utc};
use judge_relay_operations::common::phrase::{Argument, Phrase, Text};
use maud::{Markup, html};

use super::context::PageContext;
use super::labels::Language;
use super::manual::with_links;
use super::parts::verbatim;
use super::preferences::Preferences;
use super::translations::{actors, history, notices, stage, status};

/// The first digits of an attempt's id that are shown. The search finds an attempt by them.
const ATTEMPT_DIGITS: usize = 16;

fn wording(text: Text, language: Language) -> &'static str {
    let row = match text {
        Text::Notice(_) | Text::Advice(_) if language == Language::English => return text.english(),
        Text::Notice(code) => return notices::chinese(code)[0],
        Text::Advice(code) => return notices::chinese(code)[1],
        Text::StatusText(key) => status::wording(key),
        Text::StageText(key) => stage::wording(key),
        Text::HistoryText(key) => history::wording(key),
        Text::ActorJob(key) => actors::wording(key),
        Text::Received => return text.english(),
    };
    match (language, row) {
        (Language::English, [worded, _]) | (Language::Chinese, [.., worded]) => worded,
        _ => text.english(),
    }
}

impl Preferences {
    /// The wording of a key.
    pub(super) fn text(self, text: impl Into<Text>) -> &'static str {
        wording(text.into(), self.language)
    }

    /// A phrase as plain text.
    pub(super) fn phrase(self, phrase: &Phrase) -> String {
        phrase.pieces(self.text(phrase.text)).map(|(text, value)| text.to_owned() + &self.value(value)).collect()
    }

    fn value(self, value: &Argument) -> String {
        match value {
            Argument::Word(code) => self.word(code),
            Argument::Message(text) => self.message(text),
            Argument::Time(at) => self.time(*at),
            Argument::ExactTime(at) => self.time_as(*at, "%Y-%m-%d %H:%M:%S%.3f"),
            Argument::Phrase(phrase) => self.phrase(phrase),
            Argument::Verbatim(_) | Argument::Command(_) | Argument::Attempt(_) | Argument::Nothing => {
                value.to_string()
            }
        }
    }
}

impl PageContext {
    /// A phrase for a page: names stay as they are, commands are code, and times and ids are short.
    pub(super) fn phrase(&self, phrase: &Phrase) -> Markup {
        html! { @for (text, value) in phrase.pieces(self.preferences.text(phrase.text)) { (with_links(&self.page, text)) (self.value(value)) } }
    }

    fn value(&self, value: &Argument) -> Markup {
        match value {
            Argument::Verbatim(text) => verbatim(text),
            Argument::Command(command) => html! { code translate="no" { (command) } },
            Argument::Message(text) => self.message(text),
            Argument::ExactTime(at) => clock(self, *at, "%H:%M:%S"),
            Argument::Phrase(phrase) => self.phrase(phrase),
            Argument::Attempt(_) => {
                let id = value.to_string();
                html! { code title=(id) { (id[..ATTEMPT_DIGITS]) "…" } }
            }
            Argument::Word(_) | Argument::Time(_) | Argument::Nothing => html! { (self.preferences.value(value)) },
        }
    }
}

/// A time of day, with the date unless it is today.
pub(super) fn clock(context: &PageContext, at: DateTime<Utc>, format: &str) -> Markup {
    let day = |at| context.preferences.local(at).date_naive();
    html! { time datetime=(at.to_rfc3339_opts(SecondsFormat::Millis, true)) {
        @if day(at) != day(context.now) { (day(at)) " " }
        (context.preferences.time_as(at, format))
    } }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use judge_relay_operations::operator::actor_jobs::ActorJob;
    use judge_relay_operations::reports::status::{NoticeCode, StatusText};
    use judge_relay_operations::reports::submissions::current_status::StageText;
    use judge_relay_operations::reports::submissions::history::HistoryText;

    use super::*;

    #[test]
    fn every_text_is_translated_and_has_the_same_values_in_both_languages() {
        let notices = NoticeCode::ALL.into_iter().flat_map(|code| [Text::Notice(code), Text::Advice(code)]);
        let status = StatusText::ALL.iter().copied().map(Text::from);
        let stages = StageText::ALL.iter().copied().map(Text::from);
        let history = HistoryText::ALL.iter().copied().map(Text::from);
        let jobs = ActorJob::ALL.iter().copied().map(Text::from);
        for text in notices.chain(status).chain(stages).chain(history).chain(jobs) {
            let phrase = Phrase::new(text, (1..=9).map(Argument::verbatim));
            let values = |wording| -> BTreeSet<String> {
                phrase.pieces(wording).map(|(_, value)| value.to_string()).filter(|value| !value.is_empty()).collect()
            };
            let [english, chinese] = Language::ALL.map(|language| wording(text, language));
            assert!(!chinese.is_ascii() || !english.contains(char::is_alphabetic), "{text:?}");
            assert_eq!(values(english), values(chinese), "{text:?}");
            for shown in [english, chinese].map(|wording| with_links("", wording).0) {
                assert!(
                    !shown.replace("href=\"./manual/docs/", "").contains("docs/"),
                    "a path didn't become a link: {shown}"
                );
            }
            assert!(values(english).is_subset(&values(text.english())), "{text:?}");
        }
    }

    /// The command line shows the same text, but pages have no placeholders and say "parked".
    #[test]
    fn notices_use_the_words_of_pages() {
        for text in NoticeCode::ALL.into_iter().flat_map(NoticeCode::english) {
            assert!(!text.contains(" NAME") && !text.contains("dead letter"), "{text}");
        }
    }
}
