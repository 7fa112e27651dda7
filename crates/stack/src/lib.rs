//! Runs PostgreSQL, Redis, the judger and the service as child processes. See this crate's README.md.

pub mod backup;
mod folder;
mod liveness;
pub mod local_sandbox;
mod parts;
pub mod ports;
pub mod probe;
pub mod replica;
pub mod settings;
pub mod spawning;
pub mod stores;
pub mod temporary_files;
mod variables;

pub use self::folder::{DataFolder, export_path, quoted};
pub use self::parts::{PrivateStack, Storage};
pub use self::variables::Variables;

/// Names the folder of `up`, also for the operator commands.
pub const DATA_VARIABLE: &str = "JUDGE_RELAY_DATA";
