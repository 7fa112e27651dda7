//! The program as a process: its start, limits, clock and output.

mod alerts;
mod check;
mod clock;
mod completion;
mod configuration;
mod control_characters;
pub mod demo;
mod drain;
mod full_disk;
mod idle;
mod inherited_files;
mod limits;
mod overload;
mod private_stores;
mod secrets;
mod stalled_log;
mod terminal;
mod up;
