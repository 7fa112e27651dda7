//! The work of a statement must not grow with the number of finished submissions.
//!
//! New actors and routes join by themselves. A new filter belongs in [`filtered_addresses`], and a new table that grows
//! with the submissions in `history.sql`.

mod bounds;
mod history;
mod plans;
mod rejudges;
mod results;
mod search;
mod upgrades;

use self::history::{History, Measurement, STATUS};
use self::plans::Work;

/// The smaller history. The larger one has ten times as many submissions.
const HISTORY: u64 = 5_000;
const BACKLOG: u64 = 2_000;

/// Ten times the history may cost this many times the work. That admits the counts that stop at 10,000.
const FACTOR_MAX: u64 = 4;
/// Less work than this can depend on the size of a batch, or on how full the last range of a BRIN index is.
const NOISE: Work = Work { rows: 10_000, blocks: 1_000 };
/// A statement that exceeds this for each waiting submission probably compares all of them with each other.
const PER_WAITING_MAX: Work = Work { rows: 50, blocks: 50 };
/// Finding a row through an index reads at least so many blocks.
const LOOKUP_BLOCKS: u64 = 3;

/// The ends of the addresses whose work may grow.
const MAY_GROW: &[&str] = &[
    // A table of results is computed from the submissions of its scope, and has a longer time limit for that.
    "/results",
    "/results.csv",
    "/results?contest_id=busy",
    "/results?course_id=busy",
    // A zip of sources begins with such a table. This is the uploaded problem, which has most of the history.
    "/sources.zip?problem_id=00000000-0000-0000-0000-000000000000",
    // A grading counts the accepted students of its scope. This one has no course, so that's the whole problem.
    "/gradings/report",
    // These scans stop at `SCANNED_MAX` rows, which the larger history only just reaches. A verdict has no index, and
    // a course has no stored totals.
    "?verdict=compile_error",
    "/dashboard/submissions?course_id=busy",
];

fn filtered_addresses() -> Vec<String> {
    const SCOPES: &[&str] =
        &["user_id=old", "problem_id=old", "contest_id=old", "course_id=old", "contest_id=busy", "course_id=busy"];
    const OTHERS: &[&str] =
        &["external_id=7", "state=open", "state=parked", "q=7777", "search=old", "verdict=compile_error"];
    const SHORT_IDS: &[&str] = &["q=abcdef012345", "search=abcdef012345"];
    let lists = [SCOPES, OTHERS, SHORT_IDS].concat();
    let filters: [(&str, &[&str]); 11] = [
        ("/v1/submissions", &lists),
        ("/v1/submissions:count", &lists),
        ("/dashboard/submissions", &lists),
        ("/dashboard/submissions", &["course_id=old&format=csv"]),
        ("/v1/results", SCOPES),
        ("/dashboard/results", &["course_id=old"]),
        ("/v1/admin/sources.zip", &["problem_id=old", "contest_id=old", "course_id=old", "course_id=old&all=true"]),
        ("/dashboard/choices", &["kind=user", "kind=user&q=old"]),
        ("/v1/admin/outbox/rows", &["destination=judge:default"]),
        ("/v1/admin/dead-letters", &["state=resolved"]),
        ("/v1/admin/audit", &["actor=nobody"]),
    ];
    filters.iter().flat_map(|(path, queries)| queries.iter().map(move |query| format!("{path}?{query}"))).collect()
}

struct Measurements {
    idle: Measurement,
    with_backlog: Measurement,
}

async fn measure(size: u64) -> Measurements {
    let addresses = filtered_addresses();
    let mut history = History::of(size).await;
    let idle = history.measure(&addresses).await;
    history.add_backlog(BACKLOG).await;
    let with_backlog = history.measure(&addresses).await;
    assert!(idle[STATUS].values().any(|work| work.rows > 0 && work.blocks > 0), "PostgreSQL logs no work");
    Measurements { idle, with_backlog }
}

/// Every page counts the urgent notices from a cached status. Which page reads it again depends on timing, so a
/// statement that the reader has not run gets the work that it had for the status.
fn work_of(measurement: &Measurement, reader: &str, text: &str) -> Work {
    measurement[reader].get(text).or(measurement[STATUS].get(text)).copied().unwrap_or_default()
}

/// Describes the statements that exceed their limit. `limit` gets the reader and the earlier work.
fn excesses(cause: &str, earlier: &Measurement, later: &Measurement, limit: fn(&str, Work) -> Work) -> Vec<String> {
    let mut found = Vec::new();
    for (reader, statements) in later.iter().filter(|(reader, _)| !MAY_GROW.iter().any(|end| reader.ends_with(end))) {
        // The sizes of the tables come from the catalogue, and not every measurement includes a sample of them.
        for (text, after) in statements.iter().filter(|(text, _)| !text.contains("pg_total_relation_size")) {
            let before = work_of(earlier, reader, text);
            let limit = limit(reader, before);
            if after.rows > limit.rows || after.blocks > limit.blocks {
                let first_line = text.trim().lines().next().unwrap_or_default();
                found.push(format!("{reader}, {cause}: {before:?} became {after:?}\n    {first_line}"));
            }
        }
    }
    found
}

fn limit_for_history(_reader: &str, before: Work) -> Work {
    Work { rows: before.rows * FACTOR_MAX + NOISE.rows, blocks: before.blocks * FACTOR_MAX + NOISE.blocks }
}

/// The planner may scan the smaller history where it looks up the waiting submissions in the larger one.
fn limit_beside_backlog(reader: &str, before: Work) -> Work {
    let limit = limit_for_history(reader, before);
    Work { blocks: limit.blocks + BACKLOG * LOOKUP_BLOCKS, ..limit }
}

/// The status has the statements of the gauges and of the lanes' report. It must not look up each waiting submission.
fn limit_for_backlog(reader: &str, before: Work) -> Work {
    let blocks = if reader == STATUS { LOOKUP_BLOCKS } else { PER_WAITING_MAX.blocks };
    Work { rows: before.rows + BACKLOG * PER_WAITING_MAX.rows, blocks: before.blocks + BACKLOG * blocks }
}

#[actix::test]
#[ignore = "slow"]
async fn work_does_not_grow_with_history() {
    let small = measure(HISTORY).await;
    let large = measure(10 * HISTORY).await;
    let found = [
        excesses("more history", &small.idle, &large.idle, limit_for_history),
        excesses("more history beside a backlog", &small.with_backlog, &large.with_backlog, limit_beside_backlog),
        excesses("a backlog", &large.idle, &large.with_backlog, limit_for_backlog),
    ]
    .concat();
    assert!(found.is_empty(), "these statements do too much work:\n{}", found.join("\n"));
}
