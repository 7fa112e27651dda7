//! What operators can do and see, whichever front end they use. The API, the command line and the dashboard parse their
//! input, call this crate and print the result.

pub mod actors;
pub mod api_client;
pub mod archive;
pub mod command;
pub mod copies;
pub mod creation;
pub mod cutover;
pub mod data_losses;
pub mod dead_letters;
mod error;
pub mod events;
pub mod fields;
pub mod health;
pub mod import;
mod invalid;
pub mod json_list;
pub mod known_timeline;
pub mod lanes;
pub mod languages;
pub mod outbox;
pub mod own_events;
pub mod phrase;
pub mod problems;
pub mod quarantine;
pub mod readers;
pub mod redaction;
pub mod rejudge;
pub mod rejudge_batches;
pub mod rejudge_items;
pub mod replays;
pub mod results;
pub mod runs;
pub mod self_test;
mod session;
pub mod shell;
pub mod spreadsheet;
pub mod status;
pub mod streams;
pub mod submissions;
pub mod tokens;
pub mod watermark_feed;
pub mod webhooks;

pub use error::{OperationError, Outcome, done};
pub use invalid::InvalidField;
pub use session::Session;
