//! What people look through is read through indexes, however long the tables are.

use judge_relay_protocol::fair_order::FairTag;
use judge_relay_store::reports::audit_log;
use judge_relay_store::reports::journey::{self, JourneyKey};
use judge_relay_store::reports::outbox_reads;

use crate::harness::database::TestDatabase;
use crate::harness::seed::TENANT;

/// A backlog of one lane, published rows in front of it, and a long record of two tenants.
const FILLED: &str = "
    insert into outbox_events (event_id, aggregate_id, aggregate_sequence, generation, destination, event_type, cause, fair_tag,
                               published_at, stream_id)
    select gen_random_uuid(), gen_random_uuid(), 1, 1, 'judge:default', 'JudgeRequested', 'submit', n,
           case when n <= 30000 then clock_timestamp() end, case when n <= 30000 then n || '-0' end
    from generate_series(1, 60000) n;
    insert into operator_actions (id, actor, action, target, outcome, details)
    select gen_random_uuid(), 'person ' || n % 500, 'submission.cancel', 'thing ' || n, 'done',
           json_build_object('tenant', 'tenant ' || n % 2)
    from generate_series(1, 40000) n;
    analyze outbox_events, operator_actions";

impl TestDatabase {
    /// The plan of a statement that is asked again and again, as the service does it: from the sixth time on PostgreSQL may keep one for all
    /// values.
    async fn plan(&self, sql: &str, values: &str) -> String {
        let values = if values.is_empty() { String::new() } else { format!("({values})") };
        let six_times = format!("execute looked {values};").repeat(6);
        self.execute(&format!("set jit = off; deallocate all; prepare looked as {sql}; {six_times}")).await;
        self.rows(&format!("explain execute looked {values}")).await.join("\n")
    }
}

#[tokio::test]
async fn a_shared_read_keeps_tenants_apart() {
    let database = TestDatabase::fresh().await;
    let ids = database.submit(2).await;
    let keys = [(TENANT, ids[1].0), ("other", ids[1].0), (TENANT, uuid::Uuid::nil()), (TENANT, ids[0].0)];
    let keys = keys.map(|(tenant, id)| JourneyKey { tenant: tenant.to_owned(), id });
    let found = journey::journeys(&database.pool, &keys).await.unwrap();
    let found: Vec<_> = found.iter().map(|one| Some(one.as_ref()?.decode().unwrap().submission.id)).collect();
    assert_eq!(found, [Some(ids[1].0), None, None, Some(ids[0].0)]);
}

#[tokio::test]
async fn no_list_reads_a_whole_table() {
    let database = TestDatabase::fresh().await;
    database.execute(FILLED).await;
    let (nil, max) = ("'00000000-0000-0000-0000-000000000000'", "'ffffffff-ffff-ffff-ffff-ffffffffffff'");
    // The values of the parameters, in the order of the statement's arguments.
    let record = |conditions: &str| {
        format!("'tenant 1', {max}, {conditions}, null, null, 51, '{{}}', '{{}}', '{{}}', 'tenant 1', '{{}}'")
    };
    let waiting = outbox_reads::Condition { tenant: "t", destination: "judge:default", after: None, state: None };
    let any = audit_log::AuditFilter::default();
    let by_action = audit_log::AuditFilter { action: Some(String::new()), ..Default::default() };
    let by_actor = audit_log::AuditFilter { actor: Some(String::new()), ..Default::default() };
    let by_target = audit_log::AuditFilter { target: Some(String::new()), ..Default::default() };
    for (sql, values, index) in [
        (outbox_reads::summary_sql(), FairTag::DEFERRED.to_string(), "outbox_events_due"),
        (
            outbox_reads::waiting_sql(&waiting, 51),
            format!("'t', 'judge:default', {nil}, null, 51, {}", FairTag::DEFERRED),
            "outbox_events_due",
        ),
        (any.sql("", &[], 51), record("null, null, null"), "operator_actions_by_tenant"),
        (by_action.sql("", &[], 51), record("null, null, 'lane'") + ", 'lane'", "operator_actions_by_thing"),
        (by_actor.sql("", &[], 51), record("null, 'person 7', null") + ", 'person 7'", "operator_actions_by_actor"),
        (by_target.sql("", &[], 51), record("'thing 7', null, null") + ", 'thing 7'", "operator_actions_by_target"),
    ] {
        let plan = database.plan(sql.text(), &values).await;
        let is_scanned = |table: &str| plan.contains(&format!("Seq Scan on {table}"));
        assert!(
            plan.contains(index) && !is_scanned("outbox_events") && !is_scanned("operator_actions"),
            "{index}\n{plan}"
        );
    }
}

#[tokio::test]
async fn a_page_looks_at_a_bounded_part_of_a_backlog_and_says_where_to_continue() {
    let database = TestDatabase::fresh().await;
    database.execute(FILLED).await;
    let ours = database.submit(1).await[0];
    // Behind a mass of rows that are nobody's.
    database.execute(&format!("update outbox_events set fair_tag = 70000 where aggregate_id = '{ours}'")).await;
    let (mut after, mut found, mut pages) = (None, Vec::new(), 0);
    loop {
        let tenant = crate::harness::seed::TENANT;
        let condition = outbox_reads::Condition { tenant, destination: "judge:default", state: Some("due"), after };
        let page = outbox_reads::waiting(&database.pool, &condition, 10).await.unwrap();
        found.extend(page.rows.into_iter().map(|row| row.submission_id));
        pages += 1;
        match page.next {
            Some(next) => after = Some(next),
            None => break,
        }
    }
    assert_eq!((found, pages), (vec![ours.0], 7), "30,000 rows, 5,000 a page, and ours");
}
