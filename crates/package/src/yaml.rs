//! Reads a small YAML file of settings. Scalars stay text, so that `1e-6` is passed on as it was written.

use std::collections::BTreeMap;

use judge_relay_judging::problem::scoring::Points;
use saphyr_parser::{Event, Parser, ScalarStyle, StrInput};

use crate::tree::Tree;
use crate::{Error, groups, refuse};

const BYTES_MAX: usize = 64 << 10;
const DEPTH_MAX: usize = 16;

pub type Map = BTreeMap<String, Yaml>;

#[derive(PartialEq)]
pub enum Yaml {
    Text {
        /// Empty for YAML's null.
        text: String,
        is_quoted: bool,
    },
    List(Vec<Yaml>),
    Map(Map),
}

impl Yaml {
    /// Whether the value asks for nothing.
    pub fn is_off(&self) -> bool {
        match self {
            Yaml::Text { text, .. } => matches!(text.to_ascii_lowercase().as_str(), "" | "false" | "no" | "off"),
            Yaml::List(items) => items.is_empty(),
            Yaml::Map(fields) => fields.is_empty(),
        }
    }
}

/// The keys of a file, or of a map in it.
pub struct Settings {
    /// What precedes a key in messages, such as `problem.yaml: limits.`.
    pub prefix: String,
    pub fields: Map,
    /// The keys that the file repeats with another value. The last one counts.
    pub repeated: Vec<String>,
}

impl Settings {
    pub fn new(prefix: String, fields: Map) -> Settings {
        Settings { prefix, fields, repeated: Vec::new() }
    }

    /// A file that is missing, or has only comments, has no keys.
    pub fn read(tree: &Tree, path: &str) -> Result<Settings, Error> {
        let text = if tree.has(path) { tree.text(path, BYTES_MAX)? } else { String::new() };
        // A common script that generates these files appends keys, and the format's own tool takes the last.
        let mut repeated = path.ends_with("/testdata.yaml").then(Vec::new);
        match parse(&text, &mut repeated) {
            Ok(Yaml::Map(fields)) => {
                Ok(Settings { repeated: repeated.unwrap_or_default(), ..Settings::new(format!("{path}: "), fields) })
            }
            Ok(value) if value.is_off() => Ok(Settings::new(format!("{path}: "), Map::new())),
            Ok(_) => refuse!("{path} must consist of lines such as `key: value`"),
            Err(why) => refuse!("{path} cannot be read as YAML: {why}"),
        }
    }

    /// Takes out a map.
    pub fn inner(&mut self, key: &str) -> Result<Settings, Error> {
        let fields = match self.fields.remove(key) {
            Some(Yaml::Map(fields)) => fields,
            Some(other) if !other.is_off() => refuse!("{}{key} must have keys below it", self.prefix),
            _ => Map::new(),
        };
        Ok(Settings::new(format!("{}{key}.", self.prefix), fields))
    }

    /// Takes out a list of maps.
    pub fn list(&mut self, key: &str) -> Result<Vec<Settings>, Error> {
        let items = match self.fields.remove(key) {
            Some(Yaml::List(items)) => items,
            Some(other) if !other.is_off() => refuse!("{}{key} must be a list", self.prefix),
            _ => Vec::new(),
        };
        let settings = |(index, item)| match item {
            Yaml::Map(fields) => Ok(Settings::new(format!("{}{key}[{index}].", self.prefix), fields)),
            _ => refuse!("{}{key}[{index}] must have keys below it", self.prefix),
        };
        items.into_iter().enumerate().map(settings).collect()
    }

    /// Takes out a number of points.
    pub fn points(&mut self, key: &str) -> Result<Option<Points>, Error> {
        self.text(key)?.map(|text| groups::parse_points(&self.place(key), &text)).transpose()
    }

    /// How messages name a key.
    pub fn place(&self, key: &str) -> String {
        format!("{}{key}", self.prefix)
    }

    /// Takes out a text, which is split at spaces, or a list of texts.
    pub fn words(&mut self, key: &str) -> Result<Option<Vec<String>>, Error> {
        let wrong = || Error::Refused(format!("{}{key} must be a text or a list of texts", self.prefix));
        let text_of = |item| if let Yaml::Text { text, .. } = item { Ok(text) } else { Err(wrong()) };
        match self.fields.remove(key) {
            None => Ok(None),
            Some(Yaml::Text { text, .. }) => Ok(Some(text.split_whitespace().map(str::to_owned).collect())),
            Some(Yaml::List(items)) => items.into_iter().map(text_of).collect::<Result<_, _>>().map(Some),
            Some(Yaml::Map(_)) => Err(wrong()),
        }
    }

    /// Takes out a single value.
    pub fn text(&mut self, key: &str) -> Result<Option<String>, Error> {
        Ok(self.words(key)?.map(|words| words.join(" ")).filter(|text| !text.is_empty()))
    }

    /// Refuses each key of `unsupported` that asks for its feature. Returns the other keys that remain and are not `harmless`.
    pub fn finish(self, unsupported: &[(&str, &str)], harmless: &str) -> Result<Vec<String>, Error> {
        let mut unknown = Vec::new();
        for (key, _) in self.fields.iter().filter(|(_, value)| !value.is_off()) {
            if let Some((_, feature)) = unsupported.iter().find(|(name, _)| name == key) {
                return Err(crate::unsupported(&format!("{}{key}", self.prefix), feature));
            }
            if !harmless.split_whitespace().any(|name| name == key) {
                unknown.push(format!("{}{}", self.prefix, key.chars().take(40).collect::<String>()));
            }
        }
        Ok(unknown)
    }
}

type Events<'a> = Parser<'a, StrInput<'a>>;

/// `repeated` gets the keys that are there twice with different values. If it is `None`, any repeated key is an error.
fn parse(text: &str, repeated: &mut Option<Vec<String>>) -> Result<Yaml, String> {
    let mut events = Parser::new_from_str(text);
    let first = value(&mut events, 0, repeated)?;
    while let Some(further) = value(&mut events, 0, repeated)? {
        if !further.is_off() {
            return Err("it has several documents; keep one".to_owned());
        }
    }
    Ok(first.unwrap_or(Yaml::Map(Map::new())))
}

/// The next value, or `None` at the end of its list, map or file.
fn value(events: &mut Events<'_>, depth: usize, repeated: &mut Option<Vec<String>>) -> Result<Option<Yaml>, String> {
    while let Some(event) = events.next_event() {
        let (event, span) = event.map_err(|error| format!("line {}: {}", error.marker().line(), error.info()))?;
        let wrong = |why: &str| Err(format!("line {}: {why}", span.start.line()));
        return match event {
            Event::Nothing | Event::StreamStart | Event::DocumentStart(_) | Event::DocumentEnd => continue,
            Event::SequenceEnd | Event::MappingEnd | Event::StreamEnd => Ok(None),
            _ if depth > DEPTH_MAX => wrong("it is nested too deeply"),
            // A few aliases can stand for gigabytes.
            Event::Alias(_) => wrong("aliases are not supported; write the value out"),
            Event::Scalar(text, ScalarStyle::Plain, ..) if matches!(&*text, "~" | "null" | "Null" | "NULL") => {
                Ok(Some(Yaml::Text { text: String::new(), is_quoted: false }))
            }
            Event::Scalar(text, style, ..) => {
                Ok(Some(Yaml::Text { text: text.into_owned(), is_quoted: style != ScalarStyle::Plain }))
            }
            Event::SequenceStart(..) => {
                let items = std::iter::from_fn(|| value(events, depth + 1, repeated).transpose());
                Ok(Some(Yaml::List(items.collect::<Result<_, _>>()?)))
            }
            Event::MappingStart(..) => {
                let mut fields = Map::new();
                while let Some(key) = value(events, depth + 1, repeated)? {
                    let (Yaml::Text { text: key, .. }, Some(field)) = (key, value(events, depth + 1, repeated)?) else {
                        return wrong("a key must be a text");
                    };
                    match (fields.get(&key), repeated.as_mut()) {
                        (Some(_), None) => return Err(format!("the key {key:?} is there twice; keep one")),
                        (Some(earlier), Some(keys)) if *earlier != field => keys.push(key.clone()),
                        _ => {}
                    }
                    fields.insert(key, field);
                }
                Ok(Some(Yaml::Map(fields)))
            }
        };
    }
    Ok(None)
}
