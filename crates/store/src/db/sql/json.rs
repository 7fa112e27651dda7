//! Rows that a statement returns as JSON. Wide and nested rows do so, because JSON matches columns by name.
//!
//! Read such a row with `decoded`. If its struct contains an `Option`, declare it with `json_row!` so that a forgotten
//! column causes an error.

use serde::de::DeserializeOwned;

use crate::{StoreError, StoreResult};

/// Declares a struct that a statement builds as JSON. A missing column is an error, also for an `Option`, which serde
/// alone would read as `None`. Mark a field `#[serde(default)]` if a statement omits it on purpose.
///
/// Do not use it for stored JSON: an earlier version did not write the newer fields.
#[macro_export]
macro_rules! json_row {
    (
        $(#[$attribute:meta])*
        $visibility:vis struct $name:ident {
            $($(#[$field_attribute:meta])* $field_visibility:vis $field:ident: $type:ty,)+
        }
    ) => {
        $(#[$attribute])*
        $visibility struct $name {
            $(
                $(#[$field_attribute])*
                // serde requires every field that names its own function.
                #[serde(deserialize_with = "serde::Deserialize::deserialize")]
                $field_visibility $field: $type,
            )+
        }
    };
}
pub use json_row;

/// Decodes a row that a statement returned as JSON text.
pub fn decoded<Row: DeserializeOwned>(text: &str) -> StoreResult<Row> {
    serde_json::from_str(text).map_err(|error| StoreError::refused(format!("a row cannot be decoded: {error}")))
}
