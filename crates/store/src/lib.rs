//! All SQL of the service, in one folder for each subject. CONTRIBUTING.md has their order: a subject uses only those
//! below it. Each folder's header names its job, its tables and its invariants.
//!
//! Each function is one statement or one transaction. A write repeats in its WHERE clause the state that it expects, and zero
//! affected rows is a normal outcome. Decisions belong in `protocol`; the exception is `delivery/attempts/begin_fast.sql`.
//!
//! * A long statement is a `.sql` file beside its module. Its header describes the result. See [`mod@db::sql`].
//! * A simple statement uses diesel's query builder with [`schema`], so that the compiler checks it.
//! * A short statement stays a string if it is on the hot path (diesel does not cache its UPDATEs), uses SQL that the builder lacks,
//!   or needs a literal: the builder binds every value, and a generic plan cannot match a parameter to a partial index.

pub mod audit;
pub mod cutover;
pub mod db;
pub mod delivery;
pub mod events;
pub mod operator;
pub mod problems;
pub mod recovery;
pub mod reports;
pub mod upkeep;

pub use db::error::{OwnRule, RefusedRows, StoreError, StoreResult};
pub use db::or_unknown::OrUnknown;
pub use db::pool::{Connection, Pool};
pub use judge_relay_schema as schema;
