//! Helpers for the query builder and for `.sql` files.

diesel::define_sql_function! {
    /// PostgreSQL's current time. All stored times use it; diesel's `now` is the start of the transaction.
    fn clock_timestamp() -> diesel::sql_types::Timestamptz;
}

/// The text of a `.sql` file with its `{name}` placeholders filled in, as a `&'static str`.
///
/// A generic plan cannot know which optional filters are set, so a statement needs one variant for each index that it may
/// use. A placeholder also lets statements share a definition that must not diverge. The compiler checks the names, and
/// the values cannot refer to local variables, so no input reaches the text. Write a literal brace twice.
macro_rules! template {
    ($file:literal, $($name:ident = $value:expr),+ $(,)?) => {{
        static SQL: std::sync::LazyLock<String> =
            std::sync::LazyLock::new(|| format!(include_str!($file), $($name = $value),+));
        SQL.as_str()
    }};
}
pub(super) use template;
