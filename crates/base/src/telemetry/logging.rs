//! The log format: time with milliseconds and zone, level, module, message and fields; as text or as JSON.

use std::collections::BTreeMap;
use std::io::Write;

use log::Record;
use log::kv::{self, Key, VisitSource, VisitValue};

use crate::environment::{clean, from_process};
use crate::visible;

/// Chooses the format.
pub const FORMAT_VARIABLE: &str = "JUDGE_RELAY_LOG_FORMAT";

/// Whether a value of [`FORMAT_VARIABLE`] asks for JSON. The error follows the variable's name.
pub fn is_json(format: &str) -> Result<bool, String> {
    match format {
        "" | "text" => Ok(false),
        "json" => Ok(true),
        other => Err(format!("must be text or json, not {other:?}")),
    }
}

/// Starts logging to standard error. `RUST_LOG` replaces the default filter.
pub fn start(default_filter: &str) {
    let variable = |name| from_process(name).and_then(|value| clean(&value).ok()).filter(|value| !value.is_empty());
    let format = is_json(&variable(FORMAT_VARIABLE).unwrap_or_default());
    let as_json = format == Ok(true);
    let started = env_logger::Builder::new()
        .parse_filters(variable("RUST_LOG").as_deref().unwrap_or(default_filter))
        .format(move |out, record| {
            let time = crate::clock::now().format("%Y-%m-%dT%H:%M:%S%.3fZ").to_string();
            writeln!(out, "{}", if as_json { json_line(&time, record) } else { text_line(&time, record) })
        })
        .try_init();
    match started {
        Ok(()) => escape_panics(as_json),
        Err(_) => log::debug!("logging was started before"),
    }
    if let Err(problem) = format {
        log::warn!("{FORMAT_VARIABLE} {problem}");
    }
}

/// A field with the name of a fixed one gets the prefix `field_`.
fn json_line(time: &str, record: &Record<'_>) -> String {
    let message = visible::line(&record.args().to_string());
    let fixed =
        [("time", time), ("level", record.level().as_str()), ("module", record.target()), ("message", &message)];
    let pair =
        |name: &str, value: &str| format!("{}:{}", serde_json::Value::from(name), serde_json::Value::from(value));
    let mut pairs = fixed.map(|(name, value)| pair(name, value)).to_vec();
    for (name, value) in Fields::of(record).0 {
        let prefix = if fixed.iter().any(|(taken, _)| *taken == name) { "field_" } else { "" };
        pairs.push(pair(&format!("{prefix}{name}"), &value));
    }
    format!("{{{}}}", pairs.join(","))
}

/// Ends with the fields whose values the message lacks.
fn text_line(time: &str, record: &Record<'_>) -> String {
    let message = visible::line(&record.args().to_string());
    let fields = Fields::of(record).0.into_iter().filter(|(_, value)| !message.contains(value));
    let fields: String = fields.map(|(name, value)| format!(" {name}={value}")).collect();
    format!("{time} {:5} {}: {message}{fields}", record.level(), record.target())
}

/// The key-values of a record as text, without those that are `None`.
#[derive(Default)]
struct Fields(BTreeMap<String, String>);

impl Fields {
    fn of(record: &Record<'_>) -> Fields {
        let mut fields = Fields::default();
        // Neither visitor fails.
        record.key_values().visit(&mut fields).ok();
        fields
    }
}

impl VisitSource<'_> for Fields {
    fn visit_pair(&mut self, key: Key<'_>, value: kv::Value<'_>) -> Result<(), kv::Error> {
        let mut text = FieldText(None);
        value.visit(&mut text)?;
        self.0.extend(text.0.map(|text| (key.to_string(), text)));
        Ok(())
    }
}

struct FieldText(Option<String>);

impl VisitValue<'_> for FieldText {
    fn visit_any(&mut self, value: kv::Value<'_>) -> Result<(), kv::Error> {
        self.0 = Some(visible::line(&value.to_string()));
        Ok(())
    }

    fn visit_null(&mut self) -> Result<(), kv::Error> {
        Ok(())
    }
}

/// A panic message can quote foreign text, which the default hook would print as it is. Nor does that hook write JSON.
fn escape_panics(as_json: bool) {
    let default_hook = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |panic| match panic.payload_as_str() {
        Some(message) if as_json || visible::line(message) != message => log::error!("{panic}"),
        _ => default_hook(panic),
    }));
}

/// What `serve` logs unless `RUST_LOG` says otherwise.
pub const SERVICE: &str = "warn,judge_relay=info";

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fields_follow_the_message_and_replace_nothing() {
        let fields = [("submission_id", Some("17")), ("attempt_id", None), ("level", Some("a\"\nb"))];
        let message = format_args!("parking submission 17");
        let record = Record::builder().level(log::Level::Warn).target("m").args(message).key_values(&fields).build();
        assert_eq!(text_line("t", &record), r#"t WARN  m: parking submission 17 level=a"\nb"#);
        assert_eq!(
            json_line("t", &record),
            concat!(
                r#"{"time":"t","level":"WARN","module":"m","message":"parking submission 17","#,
                r#""field_level":"a\"\\nb","submission_id":"17"}"#
            )
        );
    }
}
