//! Rows that are loaded into a struct, column by column.
//!
//! The columns must have the same names as the fields, so name any computed column with `as`.

use diesel::pg::Pg;
use diesel::row::{Field, Row};

/// Declares a struct whose fields are the columns of a statement, with the same names and in the same order. Loading a
/// row with other names fails, so swapped columns cannot pass a test.
///
/// A field is one column, or itself a `row!`. An `Option` of a row is `None` if a required column is null.
#[macro_export]
macro_rules! row {
    (
        $(#[$attribute:meta])*
        $visibility:vis struct $name:ident {
            $($(#[$field_attribute:meta])* $field_visibility:vis $field:ident: $type:ty,)+
        }
    ) => {
        $(#[$attribute])*
        $visibility struct $name {
            $($(#[$field_attribute])* $field_visibility $field: $type,)+
        }

        const _: () = {
            use diesel::deserialize::{self, FromStaticSqlRow, Queryable};
            use diesel::pg::Pg;
            use $crate::db::sql::{RowLayout, SqlTyped};

            type SqlTypes = ($(<$type as SqlTyped>::SqlType,)+);
            const LAYOUT: RowLayout = RowLayout {
                name: stringify!($name),
                fields: &[$((stringify!($field), <$type as SqlTyped>::ROW_WIDTH),)+],
            };

            impl SqlTyped for $name {
                type SqlType = SqlTypes;
                const ROW_WIDTH: Option<usize> = Some(LAYOUT.width());
            }

            impl FromStaticSqlRow<SqlTypes, Pg> for $name {
                fn build_from_row<'a>(row: &impl diesel::row::Row<'a, Pg>) -> deserialize::Result<Self> {
                    LAYOUT.check(row)?;
                    let ($($field,)+) = <($($type,)+) as FromStaticSqlRow<SqlTypes, Pg>>::build_from_row(row)?;
                    Ok($name { $($field),+ })
                }
            }

            impl Queryable<SqlTypes, Pg> for $name {
                type Row = Self;

                fn build(row: Self) -> deserialize::Result<Self> {
                    Ok(row)
                }
            }
        };
    };
}
pub use row;

/// The columns that a [`row!`] expects.
pub struct RowLayout {
    pub name: &'static str,
    /// The name of each field, and its number of columns if it is a nested row.
    pub fields: &'static [(&'static str, Option<usize>)],
}

impl RowLayout {
    pub const fn width(&self) -> usize {
        let mut width = 0;
        let mut rest = self.fields;
        while let [(_, nested), later @ ..] = rest {
            width += if let Some(columns) = nested { *columns } else { 1 };
            rest = later;
        }
        width
    }

    /// Compares the names of the columns with those of the fields. A nested row checks its own columns.
    pub fn check<'a>(&self, row: &impl Row<'a, Pg>) -> Result<(), String> {
        let mut position = 0;
        for &(field, nested) in self.fields {
            if let Some(columns) = nested {
                position += columns;
                continue;
            }
            let column = row.get(position);
            let found = column.as_ref().and_then(Field::field_name);
            if found != Some(field) {
                return Err(self.mismatch(field, found));
            }
            position += 1;
        }
        Ok(())
    }

    fn mismatch(&self, field: &str, column: Option<&str>) -> String {
        let found = column.map_or_else(|| "no column".to_owned(), |name| format!("the column `{name}`"));
        format!("{}.{field} gets {found}; select the columns in the order of the fields, with their names", self.name)
    }
}
