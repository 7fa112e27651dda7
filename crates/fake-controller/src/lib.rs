//! A fake judge that imitates heng-controller, including its failures. See this crate's README.md.

mod acceptor;
mod answer;
mod auth;
mod callback_client;
mod callback_request;
mod callbacks;
mod clock;
mod config;
mod connection;
mod control;
mod create;
mod directive;
mod handle;
mod head;
mod journal;
mod judge;
mod judgers;
mod nonces;
mod port;
mod runs;
mod switches;
mod world;

pub use acceptor::Restart;
pub use config::{Config, JournalDetail, Key, KeyRole, Measurements, Timing, Weights};
pub use handle::{FakeController, FakeHandle, FakeThread, NotInTime, run};
pub use journal::{
    CallbackOutcome, CallbackRecord, Counters, CreateAnswer, InProgress, JobRecord, Journal, RejectionRecord,
    RequestRefusal, RunRecord,
};
pub use judge_relay_protocol::random::Random;
pub use switches::{
    DuplicateAfter, DuplicateFinish, LoseAnswer, OddBody, OrphanAnswer, Rejudge, StatusAnswer, Switch, Switches, When,
};
pub use world::Flush;
