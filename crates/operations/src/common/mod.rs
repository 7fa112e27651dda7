//! What all subjects share: the session, reading commands, errors and texts.

pub mod api_client;
pub mod command;
pub mod creation;
pub mod cursor;
pub(crate) mod error;
pub mod fields;
pub(crate) mod invalid;
pub mod json_list;
pub mod phrase;
pub mod redaction;
pub mod retry;
pub(crate) mod session;
pub mod shell;
pub mod spreadsheet;
