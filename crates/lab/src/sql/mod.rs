//! SQL for `bench`, `demo` and `drill`, which run on private stores. The service does not use it: it scans whole tables and writes
//! synthetic rows.

pub mod baseline;
pub mod histories;
pub mod import;
pub mod publish;
pub mod totals;
