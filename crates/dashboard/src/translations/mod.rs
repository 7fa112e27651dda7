//! The tables of labels: name, English, Chinese. Short sentences; the terms of the manual.

/// Defines constants of `Label`.
macro_rules! labels {
    ($($name:ident $english:literal $chinese:literal)+) => {
        #[allow(non_upper_case_globals, reason = "labels are used like the variants of an enum")]
        impl $crate::labels::Label {
            $(pub(crate) const $name: Self = Self::new($english, $chinese);)+
        }
    };
}

/// Words every key of a table of `judge_relay_operations::common::phrase`: key, English, Chinese. Without the English, pages show that
/// of the API. A missing key does not compile.
macro_rules! wording {
    ($table:ident: $($key:ident $($text:literal)+)+) => {
        pub(crate) const fn wording(key: $table) -> &'static [&'static str] {
            match key {
                $($table::$key => &[$($text),+],)+
            }
        }
    };
}

pub(crate) mod actors;
mod administration;
mod common;
mod cutover;
mod encodings;
mod grading;
pub(crate) mod history;
mod judgings;
mod layout;
mod lists;
pub(crate) mod notices;
mod overview;
mod problems;
mod rejudges;
mod results;
mod runs;
mod scores;
pub(crate) mod stage;
pub(crate) mod status;
mod submissions;
mod webhooks;
