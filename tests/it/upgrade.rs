//! What the previous version left in the tables continues after the migration.

use std::process::Command;

use judge_relay::actors::rejudge_runner;
use judge_relay_store::migrations;

use crate::harness::command::run;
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

/// `format-1.sql.gz` is a dump of a database that commit ee8b46a wrote, with submissions in every state.
#[test]
fn a_database_of_the_first_release_keeps_its_data_and_its_open_work_is_finished() {
    on_relay(Options::default(), async |relay| {
        let url = relay.database.stores.database_url.clone();
        relay.database.execute("drop schema public cascade; create schema public").await;
        // Older versions of psql do not know \restrict.
        let restore = r#"gunzip -c "$1" | grep -v '^\\.*restrict' | psql -X -v ON_ERROR_STOP=1 "$2""#;
        let dump = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/format-1.sql.gz");
        let restored = Command::new("sh").args(["-c", restore, "sh", dump, &url]).output().unwrap();
        assert!(restored.status.success(), "{restored:?}");
        let states = "select state, count(*) from submissions where tenant = 'default' group by 1 order by 1";
        assert_eq!(
            relay.database.rows(states).await,
            ["cancelled 1", "judged 14", "judging 2", "parked 2", "pending 4"]
        );

        // Every column of these tables, as the dump has them.
        let contents = "select format('select row(%s)::text collate \"C\" from %I order by 1', string_agg(quote_ident(column_name), ','), table_name)
                        from information_schema.columns where table_schema = 'public' and table_name in ('submissions', 'judge_requests',
                            'judge_attempts', 'results', 'outbox_events', 'dead_letters', 'rejudge_batches', 'rejudge_items',
                            'event_replays', 'api_tokens', 'operator_actions', 'lanes') group by table_name";
        let contents = relay.database.rows(contents).await.join(";");
        let before = relay.database.rows(&contents).await;
        migrations::run(&url).await.unwrap();
        assert_eq!(relay.database.rows(&contents).await, before);

        // The migration has closed the service's connections.
        while !relay.engine().pool.answers().await {}
        relay.die().await;
        let database = &relay.database;
        database
            .execute(
                "update judge_requests set body = regexp_replace(body, 'verdict: (never|system_error)', 'verdict: ac')",
            )
            .await;
        let batch = database.row("select id from rejudge_batches where state = 'compared'").await;
        let event = database.row("select event_id from outbox_events where quarantined_at is not null").await;
        for command in [
            "lanes resume default",
            "redrive --tenant default --cause-class attempt_budget_spent",
            &format!("rejudge --tenant default apply {batch}"),
            &format!("quarantine --tenant default skip {event} --reason invalid"),
        ] {
            let output = run(database, &command.split(' ').collect::<Vec<_>>());
            assert!(output.status.success(), "{command}: {output:?}");
        }
        // The controller has lost the two jobs that were being judged.
        relay.deadlines_pass(true).await;
        while rejudge_runner::pass(relay.engine()).await.unwrap() == judge_relay_supervision::Progress::More {}
        relay.rounds_until(states, "cancelled 1; judged 22").await;
        assert_eq!(database.row("select count(*) from rejudge_items where state = 'applied'").await, "4");
        assert_eq!(relay.jobs(), 8);
        // The quarantined row was added by hand and belongs to no change of state, which the final check would report.
        database
            .execute(&format!(
                "with gone as (delete from outbox_events where event_id = '{event}' returning aggregate_id)
                 update submissions set last_sequence = last_sequence - 1 from gone where id = aggregate_id"
            ))
            .await;
        relay.run_until_settled().await;
    });
}
