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

mod common;
mod cutover;
mod layout;
mod overview;
mod problems;
pub(crate) mod status;
mod submissions;
