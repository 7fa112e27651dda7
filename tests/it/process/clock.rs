//! A service whose clock is hours off: it is shown and corrected towards the controller, and changes nothing else.

use judge_relay_fake_controller::{Restart, When};
use judge_relay_lab::variables::ADMIN_TOKEN;

use crate::harness::app::{HasApi, ServeProcess, TestApp};
use crate::harness::load::{JUDGED, STANDSTILL, assert_exactly_once, busy_judge, number, submit, until};
use crate::harness::process::PRODUCTION_TIMEOUTS;
use crate::harness::proxy::Proxy;
use crate::harness::wait::Wait;

/// Three of each verdict.
const COUNT: usize = 12;
const HOURS: i64 = 8;

/// Rows whose time is an hour or more away from PostgreSQL's own.
const MISDATED: &str = "
    select count(*) from (
        select created_at as at from submissions union all select judged_at from submissions
        union all select updated_at from submissions union all select occurred_at from outbox_events
        union all select published_at from outbox_events union all select started_at from judge_attempts
        union all select answered_at from judge_attempts union all select finished_at from judge_attempts
        union all select received_at from results union all select heartbeat_at from instances) times
    where abs(extract(epoch from clock_timestamp() - at)) > 3600";

/// A gauge of the stores is missing until the replica has first read them.
async fn metric(app: &TestApp<impl HasApi>, name: &str) -> Option<f64> {
    let text = app.get("/metrics", ADMIN_TOKEN).await.text;
    let line = text.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(' '));
    line.map(|value| value.parse().unwrap())
}

#[actix::test]
async fn a_clock_that_is_hours_off_changes_nothing_but_the_log() {
    for hours in [HOURS, -HOURS] {
        let offset_ms = (hours * 3_600_000).to_string();
        let builder = TestApp::builder().fake_judge(busy_judge()).variable("JUDGE_RELAY_CLOCK_OFFSET_MS", &offset_ms);
        let app = builder.log("error").serve().await;
        app.fake().set(|switches| switches.create_delay = When::Never.with(0.0));
        let database = &app.database.client;
        submit(&app, COUNT).await;
        let all = i64::try_from(COUNT).unwrap();
        until(database, "all are judged", JUDGED, |judged| judged == all).await;
        let unpublished = "select count(*) from outbox_events where published_at is null";
        until(database, "everything is published", unpublished, |unpublished| unpublished == 0).await;
        assert_exactly_once(&app.database, all).await;
        assert_eq!(number(database, MISDATED).await, 0);
        // The gauge is set with the next look at the lanes.
        let wait = Wait::new();
        loop {
            let shown = metric(&app, "judge_relay_controller_clock_offset_seconds").await;
            if shown.is_some_and(|shown| (shown + hours as f64 * 3600.0).abs() < 60.0) {
                break;
            }
            wait.pause(format!("the controller's clock is {shown:?} s ahead of ours")).await;
        }
        let delays = metric(&app, "judge_relay_stream_delay_seconds_sum").await.unwrap();
        // A single delay that was measured with the wrong clock would reach this sum.
        assert!((0.0..HOURS as f64 * 3600.0).contains(&delays), "{delays}");
    }
}

/// The metric, once it is above 0.
async fn above_zero(app: &TestApp, name: &str) -> f64 {
    let wait = Wait::new();
    loop {
        let shown = metric(app, name).await;
        if let Some(shown) = shown.filter(|shown| *shown > 0.0) {
            return shown;
        }
        wait.pause(format!("{name} stays {shown:?}")).await;
    }
}

#[actix::test]
#[ignore = "slow"]
async fn a_finish_that_waits_in_redis_comes_when_it_came_whatever_the_clocks_of_those_who_kept_and_applied_it() {
    for hours in [HOURS, -HOURS] {
        let app = TestApp::builder().fake_judge(busy_judge()).variables(&[PRODUCTION_TIMEOUTS]).without_actors().await;
        app.fake().set(|switches| {
            switches.create_delay = When::Never.with(0.0);
            switches.judge_seconds = 1e6;
        });
        let (tcp_proxy, database_url) = Proxy::before_postgresql(app.database_url()).await;
        let with_clock = |offset: i64| {
            let offset_ms = (offset * 3_600_000).to_string();
            let changes = [("JUDGE_RELAY_CLOCK_OFFSET_MS", &*offset_ms), ("DATABASE_URL", &database_url)];
            ServeProcess::spawn(app.variables_with(&changes))
        };
        let keeps = with_clock(-hours);
        keeps.until_ready().await;
        let database = &app.database.client;
        submit(&app, COUNT).await;
        let all = i64::try_from(COUNT).unwrap();
        let accepted = "select count(*) from judge_attempts where state = 'accepted'";
        until(database, "all are at the controller", accepted, |accepted| accepted == all).await;
        tcp_proxy.hang();
        app.fake().set(|switches| switches.judge_seconds = 0.0);
        app.fake().restart(Restart::default()).await;
        let enough = u64::try_from(COUNT / 2).unwrap();
        app.fake().wait_until(STANDSTILL, |journal| journal.counters.finishes_delivered >= enough).await.unwrap();
        keeps.kill();
        tcp_proxy.restore();
        let _applies = with_clock(hours);
        until(database, "all are judged", JUDGED, |judged| judged == all).await;
        let kept = "select count(*) from results where via = 'stream'";
        assert!(number(database, kept).await >= i64::try_from(enough).unwrap(), "they waited in Redis");
        assert_eq!(number(database, MISDATED).await, 0);
        let oldest = above_zero(&app, "judge_relay_stream_oldest_seconds{stream=\"events\"}").await;
        assert!(oldest < 3600.0, "{oldest}");
    }
}
