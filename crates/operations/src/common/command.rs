//! Commands, each declared once: [`command!`](crate::command!) makes the struct, its JSON reader and writer, and its OpenAPI
//! schema.
//!
//! serde's derive would stop at the first problem, and the API lists all of them. The reader checks only the types. The rules for
//! values are in the operation, so they also hold for a command that the command line has built.

use std::collections::BTreeMap;

use chrono::{DateTime, Utc};
use judge_relay_judging::problem::scoring::Points;
use judge_relay_store::audit::Expected;
use serde::de::DeserializeOwned;
use serde_json::Value;
use serde_json::value::RawValue;
use uuid::Uuid;

use crate::InvalidField;
use crate::common::fields::{Fields, id_problem, parse_time};

/// Declares a command. A field that is no `Option` must be given. `impl Type { fields }` makes a struct of the store one.
#[macro_export]
macro_rules! command {
    ($(#[$meta:meta])* pub struct $name:ident { $($(#[$field_meta:meta])* pub $field:ident: $kind:ty,)+ }) => {
        #[derive(Clone, Debug, Default, utoipa::ToSchema)]
        $(#[$meta])*
        pub struct $name {
            $($(#[$field_meta])* pub $field: $kind,)+
        }

        // Not derived, because utoipa would take a field that may be skipped for an optional one.
        impl serde::Serialize for $name {
            fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                let mut map = serializer.serialize_map(None)?;
                $(if $crate::common::command::Field::is_given(&self.$field) {
                    serde::ser::SerializeMap::serialize_entry(&mut map, stringify!($field), &self.$field)?;
                })+
                serde::ser::SerializeMap::end(map)
            }
        }

        $crate::command!(impl $name { $($field),+ });
    };
    (impl $name:ident { $($field:ident),+ }) => {
        impl $crate::common::command::Command for $name {
            const FIELDS: &[&str] = &[$(stringify!($field)),+];

            fn from_fields(fields: &mut $crate::common::fields::Fields<'_>) -> Self {
                $name { $($field: $crate::common::command::Field::read_field(fields, stringify!($field)),)+ }
            }
        }
    };
}

/// A struct that [`command!`](crate::command!) has declared.
pub trait Command: Default {
    const FIELDS: &[&str];

    /// A field that cannot be read is reported, and gets its default.
    fn from_fields(fields: &mut Fields<'_>) -> Self;

    /// Reads the object at `path`.
    fn read_at(raw: &RawValue, path: &str) -> Input<Self> {
        match Fields::of(raw, path, Self::FIELDS) {
            Ok(mut fields) => Input { command: Self::from_fields(&mut fields), problems: fields.into_problems() },
            Err(problem) => Input { command: Self::default(), problems: vec![problem] },
        }
    }

    /// Reads a request's body.
    fn read(raw: &RawValue) -> Input<Self> {
        Self::read_at(raw, "$")
    }
}

/// A command before its validation, with the problems that reading it has shown.
#[derive(Clone, Debug)]
pub struct Input<C> {
    command: C,
    problems: Vec<InvalidField>,
}

impl<C> From<C> for Input<C> {
    fn from(command: C) -> Self {
        Input { command, problems: Vec::new() }
    }
}

impl<C: Command> Input<C> {
    /// The result of `validate`, unless it or the reader has found a problem. Problems come in the order of the fields.
    pub fn validated<T>(self, validate: impl FnOnce(C, &mut Validation) -> T) -> Result<T, Vec<InvalidField>> {
        let mut validation = Validation(self.problems);
        let valid = validate(self.command, &mut validation);
        let Validation(mut problems) = validation;
        problems.sort_by_key(|problem| {
            let field = problem.path.split(['.', '[']).nth(1);
            C::FIELDS.iter().position(|known| Some(*known) == field)
        });
        if problems.is_empty() { Ok(valid) } else { Err(problems) }
    }
}

/// The problems of a command so far. Paths are those of the JSON body; the command line prints them as its options.
pub struct Validation(Vec<InvalidField>);

impl Validation {
    /// Whether that value, a part of it or the object around it is already reported.
    pub fn is_reported(&self, path: &str) -> bool {
        let is_within = |inner: &str, outer: &str| {
            inner.strip_prefix(outer).is_some_and(|rest| rest.is_empty() || rest.starts_with(['.', '[']))
        };
        self.0.iter().any(|known| is_within(&known.path, path) || is_within(path, &known.path))
    }

    /// Records a broken rule, unless the value [is reported](Self::is_reported).
    pub fn report(&mut self, path: &str, rule: impl Into<String>) {
        if !self.is_reported(path) {
            self.0.push(InvalidField::new(path, rule));
        }
    }

    /// The value, or `None` after recording the rule that it breaks.
    pub fn parsed<T>(&mut self, path: &str, parsed: Result<T, impl Into<String>>) -> Option<T> {
        parsed.map_err(|rule| self.report(path, rule)).ok()
    }

    /// Records the rule that a value breaks, if any.
    pub fn check(&mut self, path: &str, broken: Option<&str>) {
        if let Some(rule) = broken {
            self.report(path, rule);
        }
    }

    /// Records all of these, also several problems of one value.
    pub fn report_all(&mut self, problems: Vec<InvalidField>) {
        self.0.extend(problems);
    }

    /// Checks the length of a list, if there is one.
    pub fn count<T>(&mut self, path: &str, list: Option<&[T]>, max: usize) {
        if list.is_some_and(|list| !(1..=max).contains(&list.len())) {
            self.report(path, format!("must have 1 to {max} items"));
        }
    }

    /// Checks an id, if there is one.
    pub fn id(&mut self, path: &str, id: Option<&str>) {
        self.check(path, id.and_then(id_problem));
    }

    /// Checks that the command's `expected` field names only these settings.
    pub fn expected(&mut self, expected: &Expected, settings: &[&str]) {
        if expected.0.keys().any(|name| !settings.contains(&name.as_str())) {
            self.report("$.expected", format!("must have only these fields: {}", settings.join(", ")));
        }
    }

    /// Checks a number, if there is one.
    pub fn range(&mut self, path: &str, number: Option<i32>, min: i32, max: i32) {
        if number.is_some_and(|number| !(min..=max).contains(&number)) {
            self.report(path, format!("must be a whole number between {min} and {max}"));
        }
    }
}

/// The type of a field's value.
pub trait FieldValue: Sized {
    /// `None`: the field is missing or null, or it has another type, which is then reported.
    fn read_value(fields: &mut Fields<'_>, name: &str) -> Option<Self>;
}

/// The type of a field: a [`FieldValue`] that must be given, or an `Option` of one.
pub trait Field {
    fn read_field(fields: &mut Fields<'_>, name: &str) -> Self;

    /// Whether a request's body has it.
    fn is_given(&self) -> bool {
        true
    }
}

impl<T: FieldValue + Default> Field for T {
    fn read_field(fields: &mut Fields<'_>, name: &str) -> T {
        fields.required_raw(name).and_then(|_| FieldValue::read_value(fields, name)).unwrap_or_default()
    }
}

impl<T: FieldValue> Field for Option<T> {
    fn read_field(fields: &mut Fields<'_>, name: &str) -> Option<T> {
        T::read_value(fields, name)
    }

    fn is_given(&self) -> bool {
        self.is_some()
    }
}

/// A field of a change, where null removes the setting and a missing field keeps it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, serde::Serialize)]
pub struct Nullable<T>(pub Option<Option<T>>);

impl<T: FieldValue> Field for Nullable<T> {
    fn read_field(fields: &mut Fields<'_>, name: &str) -> Nullable<T> {
        Nullable(if fields.is_null(name) { Some(None) } else { T::read_value(fields, name).map(Some) })
    }

    fn is_given(&self) -> bool {
        self.0.is_some()
    }
}

impl<C: Command> FieldValue for C {
    fn read_value(fields: &mut Fields<'_>, name: &str) -> Option<C> {
        let Input { command, problems } = C::read_at(fields.raw(name)?, &fields.path_of(name));
        fields.report_all(problems);
        Some(command)
    }
}

/// Reads a list of objects. Of a list above `max`, it reads one item too many, which the validation then refuses.
pub fn list_of_commands<C: Command>(fields: &mut Fields<'_>, name: &str, max: usize) -> Option<Vec<C>> {
    let items = serde_json::from_str::<Vec<&RawValue>>(fields.raw(name)?.get());
    let items = items.map_err(|_| fields.report(name, "must be a list of objects")).ok()?;
    let read = |(index, item): (usize, &RawValue)| {
        let Input { command, problems } = C::read_at(item, &format!("{}[{index}]", fields.path_of(name)));
        fields.report_all(problems);
        command
    };
    Some(items.into_iter().take(max + 1).enumerate().map(read).collect())
}

impl FieldValue for String {
    fn read_value(fields: &mut Fields<'_>, name: &str) -> Option<String> {
        fields.text(name)
    }
}

impl FieldValue for BTreeMap<String, String> {
    fn read_value(fields: &mut Fields<'_>, name: &str) -> Option<Self> {
        fields.texts(name)
    }
}

impl FieldValue for DateTime<Utc> {
    fn read_value(fields: &mut Fields<'_>, name: &str) -> Option<DateTime<Utc>> {
        fields.parsed(name, parse_time)
    }
}

/// A larger number counts as the largest.
impl FieldValue for i64 {
    fn read_value(fields: &mut Fields<'_>, name: &str) -> Option<i64> {
        let number: i128 = typed(fields, name, "must be an integer number")?;
        Some(i64::try_from(number).unwrap_or(if number < 0 { i64::MIN } else { i64::MAX }))
    }
}

impl FieldValue for Expected {
    fn read_value(fields: &mut Fields<'_>, name: &str) -> Option<Expected> {
        typed(fields, name, "must be an object").map(Expected)
    }
}

/// Any JSON, with its text as it came.
impl FieldValue for Box<RawValue> {
    fn read_value(fields: &mut Fields<'_>, name: &str) -> Option<Box<RawValue>> {
        fields.raw(name).map(RawValue::to_owned)
    }
}

/// Deserialises a field. `rule` is the error for a value of another type.
pub fn typed<T: DeserializeOwned>(fields: &mut Fields<'_>, name: &str, rule: &str) -> Option<T> {
    let text = fields.raw(name)?.get();
    let retry = |_| serde_json::from_str(text).map(with_integers).and_then(serde_json::from_value);
    serde_json::from_str(text).or_else(retry).map_err(|_| fields.report(name, rule)).ok()
}

/// JSON Schema counts `1500.0` and `1.5e3` as integers, but serde does not.
fn with_integers(value: Value) -> Value {
    match (value.as_f64(), value) {
        (Some(number), _) if number.fract() == 0.0 => format!("{number:.0}").parse().unwrap_or_default(),
        (_, Value::Array(items)) => items.into_iter().map(with_integers).collect(),
        (_, other) => other,
    }
}

/// Implements [`FieldValue`] with serde.
macro_rules! values {
    ($($kind:ty: $rule:literal,)+) => {$(
        impl FieldValue for $kind {
            fn read_value(fields: &mut Fields<'_>, name: &str) -> Option<$kind> {
                typed(fields, name, $rule)
            }
        }
    )+};
}

values! {
    bool: "must be true or false",
    i32: "must be a whole number below 2147483648",
    Points: "must be a number from 0 to 1000000000",
    Uuid: "must be an id",
    Vec<usize>: "must be a list of positive whole numbers",
    Vec<Uuid>: "must be a list of ids",
    Vec<String>: "must be a list of strings",
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read<T: FieldValue>(value: &str) -> Option<T> {
        let object = RawValue::from_string(format!(r#"{{"field": {value}}}"#)).expect("JSON");
        T::read_value(&mut Fields::of(&object, "$", &["field"]).expect("an object"), "field")
    }

    #[test]
    fn a_whole_number_may_have_a_point() {
        for text in ["1500", "1500.0", "1.5e3"] {
            assert_eq!(read::<i32>(text), Some(1500), "{text}");
            assert_eq!(read::<i64>(text), Some(1500), "{text}");
        }
        assert_eq!(read::<Vec<usize>>("[1.0, 2]"), Some(vec![1, 2]));
        for text in ["1500.5", "2147483648.0", "1e300", "\"1500\"", "[1.0]"] {
            assert_eq!(read::<i32>(text), None, "{text}");
        }
    }
}
