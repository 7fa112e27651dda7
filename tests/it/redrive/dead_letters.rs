//! Dead letters: which of them lead to a submission that can be redriven.

use judge_relay_store::redrive::{dead_letters_by_cause, dead_letters_by_id};

use crate::harness::database::TestDatabase;
use crate::harness::seed::{TENANT, finish, new_submission};

#[tokio::test]
async fn a_cause_shows_only_open_dead_letters_of_parked_submissions_of_the_tenant() {
    let database = TestDatabase::fresh().await;
    let first = database.parked(new_submission("first")).await;
    let second = database.parked(new_submission("second")).await;
    let resolved = database.parked(new_submission("resolved")).await;
    database.apply(&[finish(&resolved, "Accepted")]).await;
    let (page, number) = dead_letters_by_cause(&database.pool, TENANT, "refused_400", 1).await.unwrap();
    assert_eq!((page.len(), page[0].submission, number), (1, first.submission, 2));
    let (page, number) = dead_letters_by_cause(&database.pool, TENANT, "refused_400", 10).await.unwrap();
    assert_eq!((page[1].submission, page.len(), number), (second.submission, 2, 2));
    for (tenant, cause) in [("other", "refused_400"), (TENANT, "refused_413")] {
        assert_eq!(dead_letters_by_cause(&database.pool, tenant, cause, 10).await.unwrap(), (Vec::new(), 0));
    }
}

#[tokio::test]
async fn dead_letters_are_found_by_their_ids_whether_resolved_or_not() {
    let database = TestDatabase::fresh().await;
    let parked = database.parked(new_submission("key")).await;
    let id = database.row("select id from dead_letters").await.parse().unwrap();
    let found = dead_letters_by_id(&database.pool, TENANT, &[id]).await.unwrap();
    assert_eq!((found[0].submission, found[0].resolved_by.as_deref()), (parked.submission, None));
    database.redrive(parked.submission).await;
    let found = dead_letters_by_id(&database.pool, TENANT, &[id]).await.unwrap();
    assert_eq!(found[0].resolved_by.as_deref(), Some("ann"));
    assert_eq!(dead_letters_by_id(&database.pool, "other", &[id]).await.unwrap(), Vec::new());
}
