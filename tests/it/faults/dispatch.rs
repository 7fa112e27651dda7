//! Single POSTs in trouble: what they hold, how long, and what becomes of their submissions.

use judge_relay_fake_controller::When;

use crate::harness::app::TestApp;

#[actix::test]
async fn a_lost_job_is_found_by_its_deadline_and_judged() {
    let relay = &TestApp::builder().by_hand().await;
    relay.fake().set(|s| s.job_lost = When::Next(1).into());
    let id = relay.send("// verdict: ac").await;
    assert_eq!(relay.standing(id).await, "judging 1 ∅");
    for _ in 0..3 {
        relay.deadlines_pass(true).await;
        relay.reconcile().await;
    }
    let intents = format!(
        "select string_agg(cause, ' ' order by aggregate_sequence) from outbox_events
         where aggregate_id = '{}' and destination <> 'events'",
        id.0
    );
    assert_eq!(relay.database.row(&intents).await, "submit deadline", "one new intent, however often it is looked at");
    relay.run_until_settled().await;
    assert_eq!(relay.standing(id).await, "judged 2 accepted");
}
