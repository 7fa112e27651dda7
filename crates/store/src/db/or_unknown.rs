//! A state, verdict or role as it was read from the database.

use std::fmt;

use diesel::deserialize::{self, FromSql, FromSqlRow};
use diesel::pg::{Pg, PgValue};
use diesel::sql_types::Text;
use judge_relay_protocol::named::Named;
use serde::{Deserialize, Serialize};

use crate::db::sql::SqlTyped;
use crate::{StoreError, StoreResult};

/// A value of the enum `T`, or a name that only a newer version knows. During an upgrade, an old replica shows such a
/// name as it is, and decides nothing by it. In JSON both are the name.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, FromSqlRow)]
#[serde(untagged)]
pub enum OrUnknown<T> {
    Known(T),
    Unknown(String),
}

impl<T: Named> OrUnknown<T> {
    pub fn named(name: &str) -> Self {
        name.parse().map_or_else(|_| OrUnknown::Unknown(name.to_owned()), OrUnknown::Known)
    }

    pub fn known(&self) -> Option<T> {
        match self {
            OrUnknown::Known(value) => Some(*value),
            OrUnknown::Unknown(_) => None,
        }
    }

    pub fn as_str(&self) -> &str {
        match self {
            OrUnknown::Known(value) => value.name(),
            OrUnknown::Unknown(name) => name,
        }
    }

    pub fn is_any_of(&self, values: &[T]) -> bool {
        self.known().is_some_and(|value| values.contains(&value))
    }

    /// The value for a decision about `owner`, such as "submission 1".
    pub fn required(&self, owner: fmt::Arguments<'_>) -> StoreResult<T> {
        let unknown = || format!("{owner} has a state or verdict that this version does not know: {self}");
        self.known().ok_or_else(|| StoreError::refused(unknown()))
    }
}

impl<T: Named> From<T> for OrUnknown<T> {
    fn from(value: T) -> Self {
        OrUnknown::Known(value)
    }
}

impl<T: Named> PartialEq<T> for OrUnknown<T> {
    fn eq(&self, other: &T) -> bool {
        self.known() == Some(*other)
    }
}

impl<T: Named> fmt::Display for OrUnknown<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

impl<T> SqlTyped for OrUnknown<T> {
    type SqlType = Text;
}

impl<T: Named> FromSql<Text, Pg> for OrUnknown<T> {
    fn from_sql(value: PgValue<'_>) -> deserialize::Result<Self> {
        Ok(OrUnknown::named(std::str::from_utf8(value.as_bytes())?))
    }
}
