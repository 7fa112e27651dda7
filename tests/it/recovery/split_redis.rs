//! Two Redis masters at once, with a replica of the service on each.

use std::sync::Arc;

use judge_relay::actors::Engine;
use judge_relay::actors::recovery::reconciler;
use judge_relay_lab::stores::{PrivateRedis, StoreOptions};
use judge_relay_protocol::Destination;

use super::{events_in_stream, events_in_table, publish_events, redis_command, replica};
use crate::harness::database::TestDatabase;
use crate::harness::seed::new_submission;

/// The old master and the new one. Both give the same entry ids, as they do under load.
async fn masters(database: &TestDatabase) -> ([PrivateRedis; 2], [Arc<Engine>; 2]) {
    let servers = [(); 2].map(|()| PrivateRedis::start(&StoreOptions::disposable()).unwrap());
    let engines = servers.each_ref().map(|server| replica(&database.stores.database_url, &server.url()));
    for engine in &engines {
        reconciler::pass(engine).await.unwrap();
        redis_command::<()>(engine, &format!("XSETID {} 9000000000000-0", engine.streams.key(&Destination::EVENTS)))
            .await;
    }
    (servers, engines)
}

#[actix::test]
async fn events_on_the_replaced_master_are_found_by_event_id_and_sent_again_once() {
    let database = TestDatabase::fresh().await;
    let (_servers, [old, new]) = masters(&database).await;
    for round in 0..3 {
        for engine in [&new, &old] {
            database.judged(new_submission(&format!("{round} {}", engine.instance)), "Accepted").await;
            assert_eq!(publish_events(&database, engine).await, 1);
        }
        for engine in [&old, &new, &old] {
            reconciler::pass(engine).await.unwrap();
        }
        assert_eq!(publish_events(&database, &old).await, 0, "it would be lost again");
        assert_eq!(publish_events(&database, &new).await, 1);
        // The split lasts longer than a comparison.
        database.execute("update stream_losses set found_at = found_at - interval '1 minute'").await;
        reconciler::pass(&new).await.unwrap();
    }
    assert_eq!(events_in_stream(&new).await, events_in_table(&database).await);
    assert_eq!(database.row("select max(replay), sum(replay) from outbox_events").await, "1 3");
}

#[actix::test]
async fn the_replaced_master_counts_again_when_nobody_reaches_the_new_one() {
    let database = TestDatabase::fresh().await;
    let (_servers, [old, new]) = masters(&database).await;
    for engine in [&old, &new] {
        database.judged(new_submission(&engine.consumer()), "Accepted").await;
        publish_events(&database, engine).await;
    }
    database.execute("update stream_marks set history_seen_at = history_seen_at - interval '10 seconds'").await;
    reconciler::pass(&old).await.unwrap();
    assert_eq!(publish_events(&database, &old).await, 1);
    assert_eq!(events_in_stream(&old).await, events_in_table(&database).await);
}
