//! All SQL of the service, with one module per task.
//!
//! Each function is one statement or one transaction. A write repeats in its WHERE clause the state that it expects, and zero
//! affected rows is a normal outcome. Decisions belong in `protocol`; the exception is `attempts/begin_fast.sql`.
//!
//! * A long statement is a `.sql` file beside its module. Its header describes the result. See [`mod@sql`].
//! * A simple statement uses diesel's query builder with [`schema`], so that the compiler checks it.
//! * A short statement stays a string if it is on the hot path (diesel does not cache its UPDATEs), uses SQL that the builder lacks,
//!   or needs a literal: the builder binds every value, and a generic plan cannot match a parameter to a partial index.

pub mod connect;
pub mod pool;
pub mod timeline;
mod transaction;

pub mod sql;

pub mod migrations;

pub use judge_relay_schema as schema;

pub mod lanes;

pub mod submissions;

pub mod problems;

pub mod runs;

pub mod transitions;

pub mod outbox;

pub mod open_transactions;

pub mod clock;

pub mod attempts;

pub mod controller;

pub mod results;

pub mod dead_letters;

pub mod instances;

pub mod recovery;

pub mod copies;

pub mod operator;

pub mod quarantine;

pub mod known_tenants;

pub mod rejudge_batches;

pub mod event_replays;

pub mod event_log;

pub mod consumer_lag;

pub mod live_status;

pub mod cutover;
pub mod imports;

pub mod retention;

pub mod archive;
pub mod own_events;
pub mod storage;

pub mod tokens;
pub mod webhooks;

pub mod privileges;

pub mod reports;

pub mod outbox_reads;

pub mod names;
pub mod programs;
pub mod search;
pub mod selection;

pub mod gauges;
/// PostgreSQL's statistics of a new installation's tables.
pub mod new_tables;

pub mod statistics;

pub mod counters;
pub mod result_table;

pub mod reconciliation;

mod error;
mod hidden;
pub mod hidden_tenant;
mod or_unknown;
mod standing;

pub use error::{StoreError, StoreResult};
pub use operator::{cancel, exclusions, redrive, rejudge};
pub use or_unknown::OrUnknown;
pub use pool::{Connection, Pool};
