//! What people read: lists, searches, statistics, the status and the table of results.

mod gauge_collector;
mod open_transactions;
mod reads;
mod results;
mod search;
mod selection;
pub mod sources;
mod stalls;
mod statistics;
mod status;
