//! A text with its values, before it is put into a language.

use chrono::{DateTime, SecondsFormat, TimeDelta, Utc};

use super::StatusText;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Phrase {
    pub text: StatusText,
    pub values: Vec<Argument>,
}

/// What stands in place of a `{}`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Argument {
    /// A name or a number, the same in every language.
    Verbatim(String),
    /// An English message from another part of the service.
    Message(String),
    Time(DateTime<Utc>),
    /// A time with its milliseconds.
    ExactTime(DateTime<Utc>),
    Phrase(Phrase),
}

impl Phrase {
    pub fn new(text: StatusText, values: impl IntoIterator<Item = Argument>) -> Phrase {
        Phrase { text, values: values.into_iter().collect() }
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

    /// The phrase in English, with times in UTC.
    pub fn english(&self) -> String {
        self.render(StatusText::english, |value| match value {
            Argument::Verbatim(text) | Argument::Message(text) => text.clone(),
            Argument::Time(at) => at.format("%Y-%m-%d %H:%M:%S UTC").to_string(),
            Argument::ExactTime(at) => at.to_rfc3339_opts(SecondsFormat::Millis, true),
            Argument::Phrase(phrase) => phrase.english(),
        })
    }

    /// The phrase in a language, given its texts and its form of the values.
    pub fn render(&self, text: impl Fn(StatusText) -> &'static str, value: impl Fn(&Argument) -> String) -> String {
        let values: Vec<String> = self.values.iter().map(value).collect();
        fill(text(self.text), &values.iter().map(String::as_str).collect::<Vec<_>>())
    }
}

impl Argument {
    pub(super) fn verbatim(text: impl ToString) -> Argument {
        Argument::Verbatim(text.to_string())
    }

    pub(super) fn message(text: &str) -> Argument {
        Argument::Message(text.to_owned())
    }

    pub(super) fn count(count: impl TryInto<i64>) -> Argument {
        Argument::Verbatim(number(count))
    }

    pub(super) fn span(length: TimeDelta) -> Argument {
        Argument::Phrase(Phrase::span(length))
    }

    pub(super) fn seconds(seconds: f64) -> Argument {
        Argument::span(TimeDelta::seconds(seconds as i64))
    }

    pub(super) fn text(text: StatusText) -> Argument {
        Argument::Phrase(Phrase::new(text, []))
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
}
