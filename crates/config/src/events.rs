//! The settings of the event log and its readers.

use super::read::{Environment, Reader};

/// How events are kept and delivered.
#[derive(Clone, Copy, Debug)]
pub struct EventsConfig {
    /// Days that an event stays in the log; 0: for ever.
    pub keep_days: i32,
    /// The largest details of a verdict that an event carries, as JSON.
    pub details_bytes: usize,
    /// Open long polls and live status streams of one replica.
    pub waits_max: usize,
}

impl Default for EventsConfig {
    fn default() -> Self {
        read(&mut Reader::new(&|_: &str| None))
    }
}

/// These settings alone, for the command line.
pub fn events_config(environment: &dyn Environment) -> Result<EventsConfig, String> {
    let mut reader = Reader::new(environment);
    let config = read(&mut reader);
    reader.problems().pop().map_or(Ok(config), Err)
}

pub(super) fn read(reader: &mut Reader<'_>) -> EventsConfig {
    EventsConfig {
        keep_days: reader.number("JUDGE_RELAY_KEEP_EVENTS_DAYS", 0, 36_500),
        details_bytes: reader.number("JUDGE_RELAY_EVENT_DETAILS_BYTES", 0, 1_000_000),
        waits_max: reader.number("JUDGE_RELAY_WAITS_MAX", 4, 20_000),
    }
}
