//! The tool commands, such as `up`, `backup` and `demo`. See this crate's README.md.

pub mod backup;
#[cfg(feature = "lab")]
pub mod bench;
#[cfg(feature = "lab")]
pub mod demo;
#[cfg(feature = "lab")]
pub mod drill;
pub mod fake_controller;
pub mod health;
pub mod installation;
pub mod installation_drill;
pub mod up;
