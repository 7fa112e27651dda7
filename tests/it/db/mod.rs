//! Connections, migrations, the schema, and what all statements share.

mod connections;
mod errors;
mod growth;
pub mod migrations;
mod missing_rows;
mod new_tables;
mod page_room;
mod pool;
mod pure;
mod schema;
mod statements;
mod together;
mod transactions;
mod upgrade;
