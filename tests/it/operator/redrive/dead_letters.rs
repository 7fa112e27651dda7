//! Dead letters: which of them lead to a submission that can be redriven.

use judge_relay_store::operator::dead_letters::{DeadLetterFilter, TenantScope, oldest_open};
use judge_relay_store::operator::redrive::dead_letters_by_id;

use crate::harness::database::TestDatabase;
use crate::harness::seed::{TENANT, finish, new_submission};

#[tokio::test]
async fn a_cause_shows_only_open_dead_letters_of_parked_submissions_of_the_tenant() {
    let database = TestDatabase::fresh().await;
    let first = database.parked(new_submission("first")).await;
    let second = database.parked(new_submission("second")).await;
    let resolved = database.parked(new_submission("resolved")).await;
    database.apply(&[finish(&resolved, "Accepted")]).await;
    let redrivable = async |tenant: &str, group: (&str, Option<&str>), limit: usize| {
        let scope = TenantScope { tenant, include_unowned: false };
        let (cause, actor) = group;
        let cause_class = Some(cause.to_owned());
        let filter = DeadLetterFilter { cause_class, boundary: actor.map(str::to_owned), ..Default::default() };
        let (ids, number) = oldest_open(&database.pool, scope, &filter, true, limit).await.unwrap();
        let found = dead_letters_by_id(&database.pool, tenant, &ids).await.unwrap();
        (found.iter().map(|one| one.submission).collect::<Vec<_>>(), number)
    };
    assert_eq!(redrivable(TENANT, ("refused_400", None), 1).await, (vec![first.submission], 2));
    assert_eq!(redrivable(TENANT, ("refused_400", None), 10).await, (vec![first.submission, second.submission], 2));
    for (tenant, cause, actor) in
        [("other", "refused_400", None), (TENANT, "refused_413", None), (TENANT, "refused_400", Some("PelReaper"))]
    {
        assert_eq!(redrivable(tenant, (cause, actor), 10).await, (Vec::new(), 0));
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
