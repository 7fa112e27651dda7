//! Situations that look like a failing link, and must cause neither an alarm about the judge nor a takeover.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use judge_relay_protocol::link::NOT_STORED;
use serde_json::json;

use super::RECOVERY_SECONDS;
use super::installation::{CORRECT, Installation, SLOTS};
use super::proxy::Action;
use super::table::{Fault, Link};
use crate::programs::ONE_LINE;

/// Longer than the service needs to report a stall or to replace a judger.
const SECONDS: usize = 40;
/// Within [`SECONDS`], its zip arrives at twice the speed that a judger demands.
const SLOW_INPUT_BYTES: usize = 16_000_000;
const LOOK_EVERY: Duration = Duration::from_secs(2);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Harmless {
    LongCases,
    /// As many jobs as there are slots need it, and those of another problem must go on.
    SlowDownload,
    BrokenChecker,
    PausedLane,
    /// Large results get the service's own 503, as when it has no memory for their bodies.
    BusyService,
    /// Downloads get the service's own 503, after a wait for PostgreSQL.
    LockedFiles,
    /// A download is refused for a moment, and then slow.
    SlowRetry,
    PostgresRestart,
}

pub(super) const HARMLESS: [(&str, Harmless); 8] = [
    ("long-cases", Harmless::LongCases),
    ("slow-download", Harmless::SlowDownload),
    ("broken-checker", Harmless::BrokenChecker),
    ("paused-lane", Harmless::PausedLane),
    ("busy-service", Harmless::BusyService),
    ("locked-files", Harmless::LockedFiles),
    ("slow-retry", Harmless::SlowRetry),
    ("postgres-restart", Harmless::PostgresRestart),
];

pub(super) async fn run(harmless: Harmless, installation: &mut Installation<'_>) -> anyhow::Result<()> {
    installation.start_standby().await?;
    let installation = &*installation;
    let active = installation.active().await?;
    begin(harmless, installation).await?;
    let mut alarms = BTreeSet::new();
    let began = Instant::now();
    while began.elapsed() < Duration::from_secs(SECONDS as u64) {
        if matches!(harmless, Harmless::BusyService | Harmless::LockedFiles) {
            installation.submit_small(CORRECT).await?;
        }
        // The status may be missing just after a restart of PostgreSQL.
        alarms.extend(installation.client.urgent_notices().await.unwrap_or_default());
        tokio::time::sleep(LOOK_EVERY).await;
    }
    if let Some(alarm) = alarms.iter().find(|alarm| !harmless.explains(alarm)) {
        installation.record.violation(format!("a false alarm: {alarm}"));
    }
    end(installation).await?;
    let lasting = (harmless == Harmless::BrokenChecker).then_some("checker_failing");
    installation
        .record
        .within("all verdicts", RECOVERY_SECONDS, async || installation.check_settled(lasting).await)
        .await;
    installation.record.at_most("takeovers", f64::from(installation.active().await? != active), 0.0);
    Ok(())
}

impl Harmless {
    fn explains(self, alarm: &str) -> bool {
        match self {
            Harmless::BrokenChecker => alarm.starts_with("checker_failing"),
            Harmless::PostgresRestart => ["postgres_", "no_replica"].iter().any(|code| alarm.starts_with(code)),
            // The lock does make statements time out, and a submission wait.
            Harmless::LockedFiles => alarm.starts_with("postgres_slow") || alarm.contains("the test data for problem"),
            _ => false,
        }
    }
}

async fn begin(harmless: Harmless, installation: &Installation<'_>) -> anyhow::Result<()> {
    let fill_slots = async |seconds: usize| {
        for _ in 0..SLOTS {
            installation.submit_small(&format!("import time; time.sleep({seconds}); {CORRECT}")).await?;
        }
        installation.submit_small(CORRECT).await.map(drop)
    };
    let trickle = Fault { link: Link::Data, action: Action::Trickle { seconds: SECONDS }, is_large_only: true };
    let environment = &installation.environment;
    match harmless {
        Harmless::LongCases => fill_slots(SECONDS).await,
        Harmless::SlowDownload => {
            let slow = installation.prepare_with_input(SLOW_INPUT_BYTES).await?;
            installation.inject(trickle)?;
            for _ in 0..SLOTS {
                installation.submit(slow.clone()).await?;
            }
            let small = installation.submit_small(CORRECT).await?;
            installation.until(&format!("(select state from submissions where id = '{small}') = 'judged'")).await?;
            let judged = installation.count("problem_id like 'large%' and state = 'judged'").await?;
            installation.record.at_most("verdicts for the slow problem before another's", judged, 0.0);
            Ok(())
        }
        Harmless::BusyService => {
            let action = Action::Respond { status: 503, body: NOT_STORED };
            installation.inject(Fault { link: Link::Callbacks, action, is_large_only: true })?;
            installation.submit(installation.prepare_large().await?).await.map(drop)
        }
        Harmless::BrokenChecker => {
            let mut request = ONE_LINE.request(1);
            let judge = &mut request["judge"];
            judge["type"] = json!("special");
            judge["spj"] = judge["user"].clone();
            judge["spj"]["source"]["content"] = json!("import os; os.abort()");
            installation.submit(json!({ "problem_id": "broken", "request": request })).await.map(drop)
        }
        Harmless::LockedFiles => {
            let large = installation.prepare_large().await?;
            environment.database.ask("begin; lock table problem_file_chunks").await?;
            installation.submit(large).await.map(drop)
        }
        Harmless::SlowRetry => {
            let slow = installation.prepare_with_input(SLOW_INPUT_BYTES).await?;
            installation.inject(Fault { action: Action::Refuse, ..trickle })?;
            installation.submit(slow).await?;
            installation.until("(select report ->> 'last_error' from controller_reports) is not null").await?;
            installation.inject(trickle)
        }
        Harmless::PausedLane => {
            environment.database.ask("update lanes set paused = true").await?;
            fill_slots(0).await
        }
        Harmless::PostgresRestart => {
            fill_slots(3).await?;
            environment.with_postgres(|postgres| Ok(postgres.stop()?)).await?;
            tokio::time::sleep(Duration::from_secs(SECONDS as u64)).await;
            environment.with_postgres(|postgres| Ok(postgres.start_again()?)).await
        }
    }
}

async fn end(installation: &Installation<'_>) -> anyhow::Result<()> {
    let database = &installation.environment.database;
    database.ask("rollback").await?;
    database.ask("update lanes set paused = false, updated_at = clock_timestamp() where paused").await?;
    for id in database.ask("select id from submissions where problem_id = 'broken'").await? {
        installation.client.send(&format!("/v1/admin/submissions/{id}:cancel"), None, &json!({}), 200).await?;
    }
    installation.repair()
}
