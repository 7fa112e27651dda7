//! Selections: what people look for is found, by every condition, and no answer looks at more rows than it may.

use judge_relay_store::reports::selection::{Count, SCANNED_MAX, Selection, count, look_up, page, preview};
use uuid::Uuid;

use crate::harness::database::TestDatabase;
use crate::harness::seed::{TENANT, new_submission};

fn word(text: &str) -> Option<String> {
    Some(text.to_owned())
}

async fn found(database: &TestDatabase, selection: &Selection) -> Vec<Uuid> {
    let page = page(&database.pool, TENANT, selection, None, 100).await.unwrap();
    assert_eq!(page.next, None, "{selection:?}");
    let counted = count(&database.pool, TENANT, selection).await.unwrap();
    assert_eq!(counted, Count { count: i64::try_from(page.rows.len()).unwrap(), is_exact: true }, "{selection:?}");
    page.rows.into_iter().map(|row| row.id).collect()
}

#[actix::test]
async fn what_is_open_is_found_by_its_state_wherever_it_is() {
    let database = TestDatabase::fresh().await;
    let judged = database.judged(new_submission("judged"), "Accepted").await.submission.0;
    let parked = database.parked(new_submission("parked")).await.submission.0;
    let ids = database.submit(4).await;
    let [waiting, published, judging, quarantined] = ids[..] else { unreachable!() };
    database.entry(published).await;
    database.accepted(judging).await;
    database
        .execute(&format!(
            "update outbox_events set quarantined_at = clock_timestamp() where aggregate_id = '{quarantined}'"
        ))
        .await;
    let pending = [quarantined.0, published.0, waiting.0];
    let of = |state: &str| Selection { state: word(state), ..Selection::default() };
    assert_eq!(found(&database, &of("pending")).await, pending);
    assert_eq!(found(&database, &of("judging")).await, [judging.0]);
    assert_eq!(found(&database, &of("parked")).await, [parked]);
    assert_eq!(found(&database, &of("judged")).await, [judged]);
    assert_eq!(found(&database, &of("open")).await, [quarantined.0, judging.0, published.0, waiting.0, parked]);
    database
        .execute(&format!("update submissions set updated_at = updated_at - interval '1 hour' where id <> '{waiting}'"))
        .await;
    let stuck = Selection { stuck_seconds: Some(600), ..Selection::default() };
    assert_eq!(found(&database, &stuck).await, [quarantined.0, judging.0, published.0]);
}

#[actix::test]
async fn a_submission_is_found_by_any_of_its_ids() {
    let database = TestDatabase::fresh().await;
    let mut item = new_submission("one");
    item.external_id = word("4711-x");
    let attempt = database.judged(item, "Accepted").await;
    let id = attempt.submission.0;
    database.submit(1).await;
    let event = database.row(&format!("select event_id from outbox_events where aggregate_id = '{id}' limit 1")).await;
    let judge_id = attempt.judge_id.to_string();
    for text in [&*id.to_string(), &judge_id, &judge_id[..20], &judge_id[..18].to_uppercase(), &event, "4711-x"] {
        assert_eq!(look_up(&database.pool, TENANT, text, None).await.unwrap().ids, [id], "{text}");
        assert!(look_up(&database.pool, "other", text, None).await.unwrap().ids.is_empty(), "{text}");
    }
    assert_eq!(
        look_up(&database.pool, TENANT, &id.to_string()[..6], None).await.unwrap().ids.len(),
        2,
        "ids of the same hours"
    );
    for nothing in ["4711", "", "no id"] {
        assert!(look_up(&database.pool, TENANT, nothing, None).await.unwrap().ids.is_empty(), "{nothing}");
    }
}

#[actix::test]
async fn a_rare_condition_costs_no_scan_over_everything_and_says_so() {
    let database = TestDatabase::fresh().await;
    let rare = database.judged(new_submission("rare"), "WrongAnswer").await.submission.0;
    // Newer than that one, all of one state.
    database
        .execute(&format!(
            "insert into submissions (id, tenant, idempotency_key, user_id, problem_id, lane, state)
             select ('ffffffff' || substr(md5(n::text), 9))::uuid, '{TENANT}', n, 'u', 'p', 'default',
                    'cancelled'
             from generate_series(1, {SCANNED_MAX}) n;
             analyze submissions"
        ))
        .await;
    let selection = Selection { verdict: word("wrong_answer"), ..Selection::default() };
    let first = page(&database.pool, TENANT, &selection, None, 10).await.unwrap();
    assert!(first.rows.is_empty() && first.next.is_some(), "{first:?}");
    let second = page(&database.pool, TENANT, &selection, first.next, 10).await.unwrap();
    assert_eq!((second.rows[0].id, second.next), (rare, None));
    assert!(!count(&database.pool, TENANT, &selection).await.unwrap().is_exact);
    let many = Selection { user_id: word("u"), ..Selection::default() };
    let estimate = count(&database.pool, TENANT, &many).await.unwrap();
    let about = (SCANNED_MAX * 9 / 10)..(SCANNED_MAX * 11 / 10);
    assert!(!estimate.is_exact && about.contains(&estimate.count), "{estimate:?}");
    let cancelled = Selection { state: word("cancelled"), ..many.clone() };
    assert_eq!(preview(&database.pool, TENANT, &cancelled).await.unwrap().examples.len(), 5);
    let but_cancelled = preview(&database.pool, TENANT, &many).await.unwrap();
    assert!(but_cancelled.examples.is_empty() && but_cancelled.by.is_empty(), "{but_cancelled:?}");
}
