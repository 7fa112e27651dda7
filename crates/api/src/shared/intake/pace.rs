//! When the intake begins a statement, and how many rows that may have.
//!
//! A lone caller never waits. Callers that arrive during a statement share the next one. A further statement runs beside
//! it if many callers wait, or one waits for long: the first is then blocked by a lock or a slow disk.
//!
//! The *window* bounds the rows of all statements in flight. It follows PostgreSQL's speed, so that a statement ends
//! well within its time limit. One that times out is work without an answer, which is what makes an overload collapse.

use std::time::Duration;

use tokio::time::Instant;

use crate::shared::owner::WAKE_EVERY;

/// The most submissions that share a statement. One batch request may have more.
const ROWS_MAX: usize = 128;
const WINDOW_MIN: usize = 8;
const WINDOW_AT_START: usize = 2 * ROWS_MAX;
/// Four of the largest batch requests.
const WINDOW_MAX: usize = 2_000;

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
    /// Of all statements when this one began, with its own.
    rows_in_flight: usize,
}

pub(super) struct Pace {
    pub(super) has_backlog: bool,
    connections: usize,
    /// The time limit of a statement.
    limit: Duration,
    window: usize,
    statements: usize,
    rows_in_flight: usize,
    gathers_until: Option<Instant>,
}

impl Pace {
    pub(super) fn new(connections: usize, limit: Duration) -> Pace {
        Pace {
            has_backlog: false,
            connections,
            limit,
            window: WINDOW_AT_START,
            statements: 0,
            rows_in_flight: 0,
            gathers_until: None,
        }
    }

    fn batching(&self) -> &'static Batching {
        if self.has_backlog || self.statements >= 2 { &SPARING } else { &USUAL }
    }

    /// When the next statement begins. `None`: not before another has ended.
    pub(super) fn begins_at(&self, next: &Next) -> Option<Instant> {
        let is_first = self.statements == 0;
        if !is_first && (self.statements >= self.connections || self.rows_in_flight + next.rows > self.window) {
            return None;
        }
        let batching = self.batching();
        if next.rows > 1 || next.requests >= ROWS_MAX {
            return Some(next.queued_at);
        }
        let is_due = is_first || next.requests >= batching.further_requests;
        let due_at = if is_due { next.queued_at } else { next.queued_at + batching.further_after };
        Some(self.gathers_until.map_or(due_at, |until| until.max(due_at)))
    }

    /// The most rows of the next statement.
    pub(super) fn room(&self) -> usize {
        self.window.saturating_sub(self.rows_in_flight).min(ROWS_MAX)
    }

    pub(super) fn begin(&mut self, rows: usize) -> Statement {
        self.statements += 1;
        self.rows_in_flight += rows;
        Statement { rows, rows_in_flight: self.rows_in_flight }
    }

    pub(super) fn end(&mut self, statement: Statement, took: Duration, now: Instant) {
        self.statements -= 1;
        self.rows_in_flight -= statement.rows;
        let batching = self.batching();
        let is_small = (2..batching.small_statement).contains(&statement.rows);
        self.gathers_until = is_small.then(|| now + took.min(batching.gather_max));
        self.window = self.window_after(statement.rows_in_flight, took).clamp(WINDOW_MIN, WINDOW_MAX);
    }

    /// Aims at half of the time limit, because other replicas can slow PostgreSQL as much again. Time grows at most in
    /// proportion to the rows, so the estimate is safe. The window shrinks only beyond two thirds of the limit: fewer rows
    /// do not help against slow round trips.
    fn window_after(&self, rows_in_flight: usize, took: Duration) -> usize {
        let fits_aim = (rows_in_flight as f64 * (self.limit / 2).div_duration_f64(took)) as usize;
        if took <= self.limit * 2 / 3 {
            fits_aim.clamp(self.window, 2 * self.window)
        } else if took < self.limit {
            fits_aim.min(self.window)
        } else {
            // A timeout does not show how long the statement would have taken.
            (fits_aim / 2).min(self.window)
        }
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
            let mut pace = Pace { has_backlog, ..Pace::new(3, LIMIT) };
            for _ in 0..running {
                pace.begin(1);
            }
            assert_eq!(wait_ms(&pace, requests, now), expected, "{has_backlog} {running} {requests}");
        }
    }

    #[test]
    fn only_a_small_shared_statement_gathers() {
        let now = Instant::now();
        for (has_backlog, rows, expected) in [(false, 1, 0), (false, 7, 5), (false, 8, 0), (true, 8, 20)] {
            let mut pace = Pace { has_backlog, ..Pace::new(1, LIMIT) };
            let statement = pace.begin(rows);
            pace.end(statement, Duration::from_millis(50), now);
            assert_eq!(wait_ms(&pace, 1, now), Some(expected), "{has_backlog} {rows}");
        }
    }

    #[test]
    fn a_request_beyond_the_window_runs_alone() {
        let mut pace = Pace::new(4, LIMIT);
        let large = Next { rows: WINDOW_AT_START + 1, queued_at: Instant::now(), requests: 1 };
        assert!(pace.begins_at(&large).is_some());
        pace.begin(large.rows);
        assert_eq!(wait_ms(&pace, ROWS_MAX, Instant::now()), None);
    }

    /// The rows of the last of 20 full statements, and how many have timed out.
    fn settle(pace: &mut Pace, statement_ms: u64, row_ms: u64) -> (usize, usize) {
        let mut timeouts = 0;
        for _ in 0..20 {
            let statement = pace.begin(pace.room());
            let took = Duration::from_millis(statement_ms + row_ms * statement.rows as u64);
            timeouts += usize::from(took >= LIMIT);
            pace.end(statement, took.min(LIMIT), Instant::now());
        }
        (pace.room(), timeouts)
    }

    #[test]
    fn the_window_follows_the_speed() {
        let mut pace = Pace::new(1, LIMIT);
        assert_eq!(settle(&mut pace, 0, 25), (36, 1));
        assert_eq!(settle(&mut pace, 5_000, 0), (WINDOW_MIN, 20));
        assert_eq!(settle(&mut pace, 400, 0), (ROWS_MAX, 0));
        assert_eq!(settle(&mut pace, 1_200, 0), (ROWS_MAX, 0), "slow round trips are no reason for small statements");
        settle(&mut pace, 1, 0);
        assert_eq!(pace.window, WINDOW_MAX);
    }
}
