//! Utilities that any part of a process can use. See this crate's README.md.

pub mod clock;
pub mod disk;
pub mod dns;
pub mod environment;
pub mod fair_queue;
pub mod fair_semaphore;
pub mod jitter;
pub mod kill_point;
pub mod listener;
pub mod password_file;
pub mod per_thread;
pub mod pool_gate;
pub mod retries;
pub mod socket_group;
pub mod stale_connections;
pub mod table;
pub mod telemetry;
pub mod tls;
pub mod version;
pub mod visible;
