//! Lanes that are hot: what a claim costs and who gets his turn do not depend on how much waits.

use diesel_async::SimpleAsyncConnection;
use judge_relay::actors::Engine;
use judge_relay::store::outbox::claim_lanes;
use uuid::Uuid;

use crate::harness::database::{TestDatabase, pool};
use crate::harness::engine::{Options, on_relay, with_source};

use super::waiting;

/// Twenty thousand jobs of one user, waiting.
const MANY: &str = "
    insert into outbox_events (event_id, aggregate_id, aggregate_sequence, generation, destination, event_type, cause, fair_tag)
    select gen_random_uuid(), gen_random_uuid(), 1, 1, 'judge:default', 'JudgeRequested', 'submit', n
    from generate_series(1, 20000) n;
    analyze outbox_events";

/// What the claim really read, as this very connection keeps it prepared: the plan with its counts.
const READ: &str = "
    do $$
    declare name text; line text; plan text := '';
    begin
        set local plan_cache_mode = force_generic_plan;
        select p.name into name from pg_prepared_statements p
        where statement like '%with claimed as%' and statement like '%unnest%' and not from_sql;
        for line in execute format(
            'explain (analyze, timing off, summary off) execute %I(gen_random_uuid(), 10000, array[''judge:default''], array[10], array[0::bigint], 1000000)',
            name)
        loop
            plan := plan || line || chr(10);
        end loop;
        create table plans (plan text);
        insert into plans values (plan);
    end $$";

#[tokio::test]
async fn a_claim_reads_as_many_rows_as_it_takes_while_twenty_thousand_of_one_user_wait() {
    let database = TestDatabase::fresh().await;
    database.execute(MANY).await;
    // One connection, so that the prepared statement is found again.
    let single = pool(&database.stores.database_url, 1);
    let lane = [("judge:default".to_owned(), 10)];
    let lease = std::time::Duration::from_secs(10);
    assert_eq!(claim_lanes(&single, Uuid::new_v4(), lease, &lane).await.unwrap().len(), 10);
    single.get().await.unwrap().batch_execute(READ).await.unwrap();
    let plan = database.row("select plan from plans").await;
    assert!(!plan.contains("Seq Scan on outbox_events"), "{plan}");
    let scan = plan.lines().find(|line| line.contains("using outbox_events_due on outbox_events e"));
    let scan = scan.unwrap_or_else(|| panic!("{plan}"));
    let read: f64 = scan.split("actual rows=").nth(1).and_then(|rest| rest.split(' ').next()?.parse().ok()).unwrap();
    assert!(read <= 20.0, "{read} rows were read for 10:\n{plan}");
    let skipped = plan
        .split("Rows Removed by Filter: ")
        .skip(1)
        .filter_map(|rest| rest.split_whitespace().next()?.parse::<u32>().ok());
    assert!(skipped.sum::<u32>() <= 20, "{plan}");
}

#[test]
fn one_job_of_another_user_leaves_with_the_next_claim_however_many_wait_before_it() {
    on_relay(Options::default(), async |relay| {
        relay.database.execute(MANY).await;
        relay.database.execute("update lane_clocks set virtual_tag = 40 where lane = 'default'").await;
        let mut item = with_source("// verdict: ac");
        item.user_id = "another".to_owned();
        let id = relay.submit_item(item).await;
        let claimed = async |engine: &Engine| {
            let lane = [("judge:default".to_owned(), 60)];
            claim_lanes(&engine.pool, engine.instance, engine.config.pace.lease, &lane).await.unwrap()
        };
        let rows = claimed(relay.engine()).await;
        assert_eq!(rows.len(), 60);
        assert!(rows.iter().any(|row| row.aggregate_id == id.0), "it waits behind the many");
    });
}

#[test]
fn a_rejudge_of_thousands_waits_in_its_lane_while_a_contest_goes_on() {
    let variables = vec![("JUDGE_RELAY_IN_FLIGHT_CAP", "32"), ("JUDGE_RELAY_CONTROLLER_CONCURRENCY", "16")];
    on_relay(Options { variables, ..Options::default() }, async |relay| {
        for lane in [vec!["rejudge"; 120], vec!["contest"; 20]].concat() {
            let mut item = with_source("// verdict: ac");
            item.lane = lane.to_owned();
            relay.submit_item(item).await;
        }
        let judged = "select count(*) from submissions where lane = 'contest' and state <> 'pending'";
        let mut rounds = 0;
        while relay.database.row(judged).await != "20" {
            relay.publish().await;
            relay.process.desk.pass().await.unwrap();
            rounds += 1;
            assert!(rounds < 200, "the contest waits for the rejudge");
        }
        let others = "select count(*) from submissions where lane = 'rejudge' and state <> 'pending'";
        let others: usize = relay.database.row(others).await.parse().unwrap();
        assert!(others <= 60, "{others} rejudged before the contest was served");
        assert_ne!(waiting(&relay.database).await, "0", "the backlog stays in PostgreSQL");
        relay.run_until_settled().await;
    });
}
