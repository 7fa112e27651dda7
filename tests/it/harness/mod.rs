//! The shared setup of the integration tests. The stores are real servers, not mocks.

pub mod app;
pub mod cases;
pub mod command;
pub mod course;
pub mod database;
pub mod engine;
pub mod frozen;
pub mod generated;
pub mod load;
pub mod manual_actor;
pub mod problems;
pub mod process;
pub mod proxy;
pub mod seed;
pub mod settled;
pub mod socket;
pub mod stores;
pub mod sweep;
pub mod wait;

use std::sync::LazyLock;

use self::stores::Template;

/// The schema, applied once for this process; `SCHEMA.fresh()` is a copy for one test.
pub static SCHEMA: LazyLock<Template> =
    LazyLock::new(|| Template::given().unwrap_or_else(|| Template::made_by(migrate)));

fn migrate(url: &str) {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime starts");
    runtime.block_on(judge_relay_store::db::migrations::run(url)).expect("the migrations apply to an empty database");
}
