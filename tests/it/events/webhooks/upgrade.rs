//! What becomes of the deliveries and endpoints that version 0.12.0 gave up on.

use judge_relay_store::db::migrations::{self, ALL};

use crate::db::migrations::apply;
use crate::harness::database::TestDatabase;

#[tokio::test]
async fn an_upgrade_resumes_parked_deliveries_and_failing_endpoints() {
    let database = TestDatabase::fresh().await;
    let url = &database.stores.database_url;
    database.execute("drop schema public cascade; create schema public").await;
    let first_new = ALL.iter().position(|migration| migration.name.ends_with("_parked_webhooks")).unwrap();
    apply(url, &ALL[..first_new]).await.unwrap();
    // Retention has deleted the event at position 1, but not its deliveries.
    let old_rows = "
        update event_log_start set position = 1;
        insert into webhook_endpoints (id, tenant, name, url, event_types, details, secrets, position, disabled_reason)
        select gen_random_uuid(), 't', reason, '', '{*}', false, '[]', 4, reason
        from unnest(array['failing', 'gone', 'manual']) as reason;
        insert into webhook_deliveries (endpoint_id, position, event_id, aggregate_type, aggregate_id, state, due_at)
        select id, number, gen_random_uuid(), 'order', 'a', state, case when number = 1 then now() end
        from webhook_endpoints, unnest(array['pending', 'parked', 'pending', 'pending']) with ordinality as d (state, number)
        where name = 'failing'";
    database.execute(old_rows).await;
    migrations::run(url).await.unwrap();

    let endpoints =
        "select disabled_reason, expired, (next_step_at is not null)::int from webhook_endpoints order by name";
    assert_eq!(database.rows(endpoints).await, ["∅ 1 1", "gone 0 0", "manual 0 0"]);
    let deliveries =
        "select position, state, num_nonnulls(due_at), num_nonnulls(parked_until) from webhook_deliveries order by 1";
    assert_eq!(database.rows(deliveries).await, ["2 parked 0 1", "3 pending 1 0", "4 pending 0 0"]);
}
