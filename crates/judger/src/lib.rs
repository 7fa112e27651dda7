//! `judge-relay judger`, the judge that runs real programs in sandboxes. See this crate's README.md.

mod actors;
mod app;
mod cache;
mod content;
mod digests;
mod heng_request;
mod http_client;
mod job;
mod judging;
#[cfg(feature = "lab")]
mod lab;
mod languages;
mod memory;
mod metrics;
mod network;
mod open_files;
mod options;
mod sandbox;
mod scheduling;
mod server;
mod settings;
mod tasks;
mod test_data;
mod work_folder;

pub use app::Judger;
#[cfg(feature = "lab")]
pub use lab::{direct::judge_directly, stand_in};
pub use options::{HELP, Options};
pub use sandbox::local::{Isolation, WorkingIsolation, check_local_sandbox, check_local_sandbox_in, children};
pub use work_folder::WorkFolder;
