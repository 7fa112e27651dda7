//! When the intake begins a statement, and how many rows that may have.
//!
//! A lone caller never waits. Callers that arrive during a statement share the next one. A further statement runs beside
//! it if many callers wait, or one waits for long: the first is then blocked by a lock or a slow disk.
//!
//! The statements in flight divide the [window](super::window) among them. A batch request is committed as a whole, so it
//! may exceed its part, or even the window. Small requests are then stored beside it.

use std::collections::HashMap;
use std::time::Duration;

use tokio::time::Instant;

use super::window::{WINDOW_MIN, Window};
use crate::shared::mailbox::WAKE_EVERY;

/// The most submissions that share a statement. One batch request may have more.
const ROWS_MAX: usize = 128;
/// After a batch has timed out, its tenant's similar ones are refused for this multiple of a statement's time limit.
const REFUSE_FOR_LIMITS: u32 = 6;

/// How long callers wait in order to share a statement.
struct Batching {
    /// With this many waiting requests, a further statement begins.
    further_requests: usize,
    /// It also begins after a wait this long.
    further_after: Duration,
    /// After a shared statement with fewer rows, the next one waits for more, as long as the last one took.
    small_statement: usize,
    /// The longest such wait.
    gather_max: Duration,
}

/// The usual settings, which favour quick answers.
const USUAL: Batching = Batching {
    further_requests: WAKE_EVERY,
    further_after: Duration::from_millis(10),
    small_statement: 8,
    gather_max: Duration::from_millis(5),
};
/// The settings that favour few statements: beside two that run, and during a backlog. A submission that joins a backlog
/// waits anyway, and judging needs the database.
const SPARING: Batching = Batching {
    further_requests: ROWS_MAX,
    further_after: Duration::from_millis(100),
    small_statement: ROWS_MAX,
    gather_max: Duration::from_millis(20),
};

/// The request that is next in the queue.
pub(super) struct Next {
    pub(super) rows: usize,
    pub(super) queued_at: Instant,
    /// All that wait.
    pub(super) requests: usize,
}

/// A statement in flight.
pub(super) struct Statement {
    rows: usize,
    /// The tenant, if it is one batch request with more rows than a shared statement may have.
    large_batch_of: Option<String>,
    began: Instant,
    own_time_before: Duration,
}

#[derive(Clone, Copy)]
pub(super) enum Ending {
    Stored,
    Failed,
}

/// A tenant's last batch that has timed out.
struct TooLarge {
    rows: usize,
    /// If nothing was stored since, PostgreSQL may have stalled, and the size may not matter.
    began: Instant,
    until: Instant,
}

pub(super) struct Pace {
    pub(super) has_backlog: bool,
    connections: usize,
    /// The time limit of a statement.
    limit: Duration,
    window: Window,
    statements: usize,
    /// The rows in flight that belong to large statements.
    large_rows: usize,
    rows_in_flight: usize,
    /// The sum of all busy time, each moment divided by the number of statements that were in flight.
    own_time: Duration,
    own_time_at: Instant,
    gathers_until: Option<Instant>,
    stored_at: Option<Instant>,
    /// By tenant, because the rows of another may be quicker to store.
    too_large: HashMap<String, TooLarge>,
}

impl Pace {
    pub(super) fn new(connections: usize, limit: Duration, now: Instant) -> Pace {
        Pace {
            has_backlog: false,
            connections,
            limit,
            window: Window::new(limit),
            statements: 0,
            large_rows: 0,
            rows_in_flight: 0,
            own_time: Duration::ZERO,
            own_time_at: now,
            gathers_until: None,
            stored_at: None,
            too_large: HashMap::new(),
        }
    }

    fn batching(&self) -> &'static Batching {
        if self.has_backlog || self.statements >= 2 { &SPARING } else { &USUAL }
    }

    /// When the next statement begins. `None`: not before another has ended.
    pub(super) fn begins_at(&self, next: &Next) -> Option<Instant> {
        let is_first = self.statements == 0;
        if !self.has_room_for(next.rows) {
            return None;
        }
        let batching = self.batching();
        if next.rows > 1 || next.requests >= self.room() {
            return Some(next.queued_at);
        }
        let is_due = is_first || next.requests >= batching.further_requests;
        let due_at = if is_due { next.queued_at } else { next.queued_at + batching.further_after };
        Some(self.gathers_until.map_or(due_at, |until| until.max(due_at)))
    }

    fn has_room_for(&self, rows: usize) -> bool {
        let room = self.room();
        let has_connection = self.statements < self.connections.min(self.window.rows / room);
        has_connection
            && (rows <= room || self.rows_in_flight <= room || self.rows_in_flight + rows <= self.window.rows)
    }

    /// The most rows of a shared statement.
    pub(super) fn room(&self) -> usize {
        self.part_of_window().min(ROWS_MAX)
    }

    fn part_of_window(&self) -> usize {
        self.window.rows / self.connections.clamp(1, WINDOW_MIN)
    }

    /// Whether small requests may pass the next one, a batch that has to wait for the end of another anyway.
    pub(super) fn lets_pass(&self, next: &Next) -> bool {
        let waits_for_batch = self.large_rows > 0 && self.large_rows + next.rows > self.window.rows;
        waits_for_batch && !self.has_room_for(next.rows) && self.has_room_for(1)
    }

    /// Whether a batch would probably time out, and only hold up other requests until then.
    pub(super) fn is_too_large(&self, tenant: &str, rows: usize, now: Instant) -> bool {
        let is_like =
            |batch: &TooLarge| now < batch.until && rows > batch.rows / 2 && self.stored_at > Some(batch.began);
        rows / 2 > self.part_of_window() && self.too_large.get(tenant).is_some_and(is_like)
    }

    /// `tenant` is that of the statement's first request.
    pub(super) fn begin(&mut self, tenant: &str, rows: usize, now: Instant) -> Statement {
        self.advance_own_time(now);
        self.statements += 1;
        self.rows_in_flight += rows;
        let is_large = rows > self.room();
        self.large_rows += if is_large { rows } else { 0 };
        let large_batch_of = is_large.then(|| tenant.to_owned());
        Statement { rows, large_batch_of, began: now, own_time_before: self.own_time }
    }

    pub(super) fn end(&mut self, statement: Statement, ending: Ending, now: Instant) {
        let Statement { rows, large_batch_of, began, own_time_before } = statement;
        self.advance_own_time(now);
        self.statements -= 1;
        self.large_rows -= if large_batch_of.is_some() { rows } else { 0 };
        self.rows_in_flight -= rows;
        let took = now - began;
        let batching = self.batching();
        let is_small = (2..batching.small_statement).contains(&rows);
        self.gathers_until = is_small.then(|| now + took.min(batching.gather_max));
        match ending {
            Ending::Stored => {
                self.stored_at = Some(now);
                self.window.stored(rows, took, self.own_time - own_time_before);
            }
            Ending::Failed if took >= self.limit => {
                self.window.timed_out();
                if let Some(tenant) = large_batch_of {
                    self.too_large.retain(|_, batch| now < batch.until);
                    let until = now + self.limit * REFUSE_FOR_LIMITS;
                    self.too_large.insert(tenant, TooLarge { rows, began, until });
                }
            }
            Ending::Failed => {}
        }
    }

    fn advance_own_time(&mut self, now: Instant) {
        self.own_time += (now - self.own_time_at).checked_div(self.statements as u32).unwrap_or_default();
        self.own_time_at = now;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LIMIT: Duration = Duration::from_millis(1_800);

    /// The wait of a single submission that has just arrived.
    fn wait_ms(pace: &Pace, requests: usize, now: Instant) -> Option<u128> {
        pace.begins_at(&Next { rows: 1, queued_at: now, requests }).map(|at| (at - now).as_millis())
    }

    #[test]
    fn further_statements_wait_for_a_crowd_or_a_delay() {
        let now = Instant::now();
        for (has_backlog, running, requests, expected) in [
            (false, 0, 1, Some(0)),
            (false, 1, 31, Some(10)),
            (false, 1, 32, Some(0)),
            (false, 2, 127, Some(100)),
            (false, 2, 128, Some(0)),
            (false, 3, 128, None),
            (true, 0, 1, Some(0)),
            (true, 1, 127, Some(100)),
        ] {
            let mut pace = Pace { has_backlog, ..Pace::new(3, LIMIT, now) };
            pace.window.rows = 3 * ROWS_MAX;
            for _ in 0..running {
                pace.begin("a", 1, now);
            }
            assert_eq!(wait_ms(&pace, requests, now), expected, "{has_backlog} {running} {requests}");
        }
    }

    #[test]
    fn only_a_small_shared_statement_gathers() {
        let now = Instant::now();
        for (has_backlog, rows, expected) in [(false, 1, 0), (false, 7, 5), (false, 8, 0), (true, 8, 20)] {
            let mut pace = Pace { has_backlog, ..Pace::new(1, LIMIT, now) };
            let statement = pace.begin("a", rows, now);
            let now = now + Duration::from_millis(50);
            pace.end(statement, Ending::Stored, now);
            assert_eq!(wait_ms(&pace, 1, now), Some(expected), "{has_backlog} {rows}");
        }
    }

    #[test]
    fn only_small_requests_run_beside_a_large_batch() {
        let now = Instant::now();
        let mut pace = Pace::new(4, LIMIT, now);
        assert!(pace.has_room_for(500));
        pace.begin("a", 500, now);
        assert!(pace.has_room_for(pace.room()) && !pace.has_room_for(pace.room() + 1));
    }

    #[test]
    fn a_batch_that_timed_out_is_refused_for_a_while() {
        let began = Instant::now();
        let mut pace = Pace::new(4, LIMIT, began);
        let [batch, single] = [500, 1].map(|rows| pace.begin("a", rows, began));
        let now = began + LIMIT;
        pace.end(batch, Ending::Failed, now);
        assert!(!pace.is_too_large("a", 500, now), "it may have been a stall");
        pace.end(single, Ending::Stored, now);
        assert!(pace.is_too_large("a", 251, now) && !pace.is_too_large("a", 250, now));
        assert!(!pace.is_too_large("b", 500, now));
        assert!(!pace.is_too_large("a", 500, now + LIMIT * REFUSE_FOR_LIMITS));
    }

    /// The rows of the last of 20 full statements, and how many have timed out.
    fn settle(pace: &mut Pace, statement_ms: u64, row_ms: u64) -> (usize, usize) {
        let mut timeouts = 0;
        for _ in 0..20 {
            let now = pace.own_time_at;
            let statement = pace.begin("a", pace.room(), now);
            let took = Duration::from_millis(statement_ms + row_ms * statement.rows as u64);
            timeouts += usize::from(took >= LIMIT);
            pace.end(statement, if took < LIMIT { Ending::Stored } else { Ending::Failed }, now + took.min(LIMIT));
        }
        (pace.room(), timeouts)
    }

    #[test]
    fn the_window_follows_the_speed() {
        let mut pace = Pace::new(1, LIMIT, Instant::now());
        assert_eq!(settle(&mut pace, 0, 26), (31, 1));
        assert_eq!(settle(&mut pace, 5_000, 0), (WINDOW_MIN, 20));
        assert_eq!(settle(&mut pace, 400, 0), (ROWS_MAX, 0));
        assert_eq!(settle(&mut pace, 1_200, 0), (ROWS_MAX, 0), "slow round trips are no reason for small statements");
    }
}
