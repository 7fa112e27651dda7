//! Measures the latency of dashboard pages on a large database. There is no baseline.

use std::time::Instant;

use super::environment::{BenchEnvironment, Plan};
use super::load::{Clients, Job};
use super::report::{Figure, print};
use super::{BenchSettings, ProgressSink, TENANT, median};
use crate::sql::baseline;

/// Submissions made by one statement.
const FILL: usize = 50_000;
/// Each page is opened so often in a round.
const VIEWS: usize = 7;
/// Those that show submissions or numbers of them, each with the conditions that people use.
const PAGES: [&str; 14] = [
    "",
    "submissions",
    "submissions?problem_id=problem-1",
    "submissions?user_id=user-1&verdict=accepted",
    "submissions?state=pending",
    "submissions?state=parked&problem_id=problem-1",
    // The first that is made.
    "submissions/01800000-0000-7000-8000-000000000000",
    "dead-letters",
    "quarantine",
    "rejudges",
    "lanes",
    "relay",
    "charts?span=day",
    "audit",
];

/// Opens every page some times, one after another.
pub(super) async fn measure(options: &BenchSettings, progress: ProgressSink<'_>) -> anyhow::Result<Vec<Figure>> {
    let mut here = BenchEnvironment::without_service(Plan::of(options)).await?;
    let count = options.pending;
    progress("desk: filling the tables");
    for from in (0..count).step_by(FILL) {
        baseline::finished(&here.pool, TENANT, from, FILL.min(count - from)).await?;
    }
    baseline::settle(&here.pool).await?;
    baseline::vacuum(&here.pool).await?;
    here.serve(1, &[]).await?;
    let reader = Clients::new(&here.urls, 1, Job::default());
    let mut pages = Vec::new();
    for page in PAGES {
        let mut took = Vec::new();
        for _ in 0..VIEWS * options.rounds {
            let began = Instant::now();
            reader.open_page(page).await?;
            took.push(began.elapsed().as_secs_f64() * 1000.0);
        }
        pages.push((median(&took), page));
    }
    pages.sort_by(|one, other| other.0.total_cmp(&one.0));
    let (slowest, usual) = (pages[0].0, median(&pages.iter().map(|page| page.0).collect::<Vec<_>>()));
    let note = pages.iter().take(3).map(|(ms, page)| format!("/{page} {} ms", print(*ms))).collect::<Vec<_>>();
    let note = format!("{count} submissions are there; the slowest: {}", note.join(", "));
    Ok(vec![
        Figure::alone("desk/slowest_ms", "slowest page of the dashboard, ms", slowest).note(note).scale(count),
        Figure::alone("desk/usual_ms", "  an ordinary one, ms", usual),
    ])
}
