//! What the previous version left in the tables goes on after the migration.

use judge_relay::store::migrations;

use crate::harness::engine::{Options, on_relay};

#[test]
fn held_submissions_and_live_attempts_of_the_previous_version_are_judged() {
    on_relay(Options::default(), async |relay| {
        relay.fake.set(|s| s.judge_parallel = 0);
        relay.send("// verdict: ac").await;
        relay.submit("// verdict: ac").await;
        relay.database.execute(include_str!("../../migrations/2026-12-24-230000_controller/down.sql")).await;
        let previous = "delete from __diesel_schema_migrations where version = '20261224230000';
                        update controller_state set failing_since = clock_timestamp(), failing = array(select id from submissions);
                        update outbox_events set cause = 'streak', available_at = occurred_at + interval '1 hour'
                        where published_at is null";
        relay.database.execute(previous).await;
        assert_eq!(migrations::run(&relay.database.stores.database_url).await.unwrap().len(), 1);
        relay.fake.set(|s| s.judge_parallel = 1);
        // No wait is cut short here: the Reconciler must release the held one.
        let judged = async {
            while relay.database.row("select count(verdict) from submissions").await != "2" {
                relay.round().await;
            }
        };
        tokio::time::timeout(crate::harness::engine::PATIENCE, judged).await.unwrap();
        assert_eq!(relay.jobs(), 2);
    });
}
