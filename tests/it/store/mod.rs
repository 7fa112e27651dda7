//! The store's functions on real PostgreSQL, one file per table.
//! Not the actors that call them, and not what a verdict counts: that is in `accounting`.

mod attempts;
mod counters;
mod errors;
mod instances;
mod lines;
mod new_tables;
mod open_transactions;
mod outbox;
mod page_room;
mod pool;
mod pure;
mod reads;
mod results;
mod search;
mod selection;
mod statements;
mod submissions;
mod together;
