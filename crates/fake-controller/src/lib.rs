//! A heng-controller that behaves as the real one does on the wire, its failures included: for tests, the demo and the
//! benches. It judges nothing; verdicts come from a directive in the source (see `directive`) or are random.
//!
//! Not simulated: other endpoints than creating a job, `POST /judges/testurl`, `GET /`, `GET /judger/systemStatus` and
//! `GET /key/allRoleType`; the time that judgers need to reconnect; jobs offered to dead judgers; compressed request
//! bodies (415); https towards callbacks; charsets other than UTF-8. Syntax errors of a body are worded as JavaScript
//! engines worded them for years, not as the newest one does.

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
