//! A text by its key, with its values, before it is put into a language.
//!
//! The English here is that of the API and the command line. The dashboard has its own wording, by the same keys.

use std::fmt::{self, Display};

use chrono::{DateTime, SecondsFormat, TimeDelta, Utc};
use judge_relay_protocol::JudgeId;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use uuid::Uuid;

use crate::operator::actor_jobs::ActorJob;
use crate::reports::status::{NoticeCode, StatusText};
use crate::reports::submissions::current_status::StageText;
use crate::reports::submissions::history::HistoryText;

/// Defines a table of texts from lines of key and English. `{}` stands for the next value, and `{2}` for the second.
macro_rules! texts {
    ($table:ident: $($key:ident $english:literal)+) => {
        /// The key of a text.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum $table {
            $($key,)+
        }

        impl $table {
            pub const ALL: &[$table] = &[$($table::$key),+];

            pub const fn english(self) -> &'static str {
                match self {
                    $($table::$key => $english,)+
                }
            }
        }

        impl From<$table> for $crate::common::phrase::Text {
            fn from(key: $table) -> Self {
                Self::$table(key)
            }
        }
    };
}
pub(crate) use texts;

/// A key of any table.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Text {
    /// The text of a notice.
    Notice(NoticeCode),
    /// Its advice.
    Advice(NoticeCode),
    StatusText(StatusText),
    StageText(StageText),
    HistoryText(HistoryText),
    ActorJob(ActorJob),
    /// A phrase that was read from a response, which has only its English.
    Received,
}

impl From<NoticeCode> for Text {
    fn from(code: NoticeCode) -> Text {
        Text::Notice(code)
    }
}

impl Text {
    pub const fn english(self) -> &'static str {
        match self {
            Text::Notice(code) => code.english()[0],
            Text::Advice(code) => code.english()[1],
            Text::StatusText(key) => key.english(),
            Text::StageText(key) => key.english(),
            Text::HistoryText(key) => key.english(),
            Text::ActorJob(key) => key.english(),
            Text::Received => "{}",
        }
    }
}

/// A text with its values. It is displayed and serialised in English, with times in UTC.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Phrase {
    pub text: Text,
    pub values: Vec<Argument>,
}

/// What stands in place of a `{}`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Argument {
    /// A name or a number, the same in every language.
    Verbatim(String),
    /// A code such as `wrong_answer`, which pages show as words.
    Word(String),
    /// An English message from another part of the service.
    Message(String),
    /// A command to paste into a [shell](super::shell), which pages show as code.
    Command(String),
    /// The id of an attempt, which pages shorten.
    Attempt(Uuid),
    Time(DateTime<Utc>),
    /// A time with its milliseconds.
    ExactTime(DateTime<Utc>),
    Phrase(Phrase),
    /// An optional part that is left out.
    Nothing,
}

impl Phrase {
    pub fn new(text: impl Into<Text>, values: impl IntoIterator<Item = Argument>) -> Phrase {
        Phrase { text: text.into(), values: values.into_iter().collect() }
    }

    /// A length of time, in the largest unit of which it has two.
    pub fn span(length: TimeDelta) -> Phrase {
        let (number, unit) = match length.num_seconds() {
            seconds @ ..120 => (seconds, StatusText::Seconds),
            seconds @ ..7_200 => (seconds / 60, StatusText::Minutes),
            seconds @ ..172_800 => (seconds / 3_600, StatusText::Hours),
            seconds => (seconds / 86_400, StatusText::Days),
        };
        Phrase::new(unit, [Argument::verbatim(number)])
    }

    /// Splits a wording of this phrase into pieces of text, each with the value that follows it.
    pub fn pieces(&self, wording: &'static str) -> impl Iterator<Item = (&'static str, &Argument)> {
        wording.split_inclusive('}').enumerate().map(|(next, piece)| {
            let Some((text, position)) = piece.strip_suffix('}').and_then(|piece| piece.rsplit_once('{')) else {
                return (piece, &Argument::Nothing);
            };
            let at = position.parse::<usize>().map_or(next, |position| position.saturating_sub(1));
            (text, self.values.get(at).unwrap_or(&Argument::Nothing))
        })
    }
}

impl Display for Phrase {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.pieces(self.text.english()).try_for_each(|(text, value)| write!(out, "{text}{value}"))
    }
}

impl Serialize for Phrase {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Phrase {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Phrase, D::Error> {
        Ok(Phrase::new(Text::Received, [Argument::Message(String::deserialize(deserializer)?)]))
    }
}

impl Display for Argument {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Argument::Verbatim(text) | Argument::Word(text) | Argument::Message(text) => out.write_str(text),
            Argument::Command(command) => write!(out, "`{command}`"),
            Argument::Attempt(id) => JudgeId(*id).fmt(out),
            Argument::Time(at) => at.format("%Y-%m-%d %H:%M:%S UTC").fmt(out),
            Argument::ExactTime(at) => out.write_str(&at.to_rfc3339_opts(SecondsFormat::Millis, true)),
            Argument::Phrase(phrase) => phrase.fmt(out),
            Argument::Nothing => Ok(()),
        }
    }
}

impl Argument {
    pub fn verbatim(text: impl ToString) -> Argument {
        Argument::Verbatim(text.to_string())
    }

    pub fn word(code: impl ToString) -> Argument {
        Argument::Word(code.to_string())
    }

    pub fn message(text: &str) -> Argument {
        Argument::Message(text.to_owned())
    }

    pub fn count(count: impl TryInto<i64>) -> Argument {
        Argument::Verbatim(number(count))
    }

    pub fn span(length: TimeDelta) -> Argument {
        Argument::Phrase(Phrase::span(length))
    }

    pub fn seconds(seconds: f64) -> Argument {
        Argument::span(TimeDelta::seconds(seconds as i64))
    }

    pub fn text(text: impl Into<Text>) -> Argument {
        Argument::phrase(text, [])
    }

    pub fn phrase(text: impl Into<Text>, values: impl IntoIterator<Item = Argument>) -> Argument {
        Argument::Phrase(Phrase::new(text, values))
    }

    /// A text around one value, or nothing without the value.
    pub fn optional(text: impl Into<Text>, value: Option<Argument>) -> Argument {
        value.map_or(Argument::Nothing, |value| Argument::phrase(text, [value]))
    }
}

/// Puts values where the text has `{}`, in order.
pub fn fill(text: &str, values: &[&str]) -> String {
    let mut parts = text.split("{}");
    let mut filled = parts.next().unwrap_or_default().to_owned();
    for (at, part) in parts.enumerate() {
        filled.push_str(values.get(at).copied().unwrap_or_default());
        filled.push_str(part);
    }
    filled
}

/// A number with thousands separators.
pub fn number(value: impl TryInto<i64>) -> String {
    let Ok(value) = value.try_into() else { return "–".to_owned() };
    let digits = value.unsigned_abs().to_string();
    let mut text = String::with_capacity(digits.len() + digits.len() / 3 + 1);
    if value < 0 {
        text.push('−');
    }
    for (at, digit) in digits.char_indices() {
        if at > 0 && (digits.len() - at).is_multiple_of(3) {
            // A narrow space that does not break.
            text.push('\u{202f}');
        }
        text.push(digit);
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn placeholders_are_filled_in_order() {
        assert_eq!(fill("{} of {}!", &["1", "2"]), "1 of 2!");
        assert_eq!(fill("none", &["1"]), "none");
    }

    #[test]
    fn a_wording_may_reorder_and_omit_values() {
        let phrase = Phrase::new(NoticeCode::LanePaused, [Argument::verbatim("{2}"), Argument::count(7)]);
        let worded = |wording| phrase.pieces(wording).map(|(text, value)| format!("{text}{value}")).collect::<String>();
        assert_eq!(phrase.to_string(), "Lane {2} is paused; submissions waiting: 7");
        assert_eq!(worded("{2} wait in {1}."), "7 wait in {2}.");
        assert_eq!(worded("{2} wait"), "7 wait");
    }
}
