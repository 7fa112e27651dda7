//! What every part of a process may use: clock, disk, DNS, environment, logs, metrics, fair queues, TLS and terminal text.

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
