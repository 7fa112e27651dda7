//! What users get where a count or a scan reaches its bound, or fails.

use judge_relay_store::operator::rejudge::count_outdated;
use judge_relay_store::reports::result_table::activity;
use judge_relay_store::reports::search::choices::{self, SCOPES_MAX};
use judge_relay_store::reports::selection::{self, COUNTED_MAX, Count, SCANNED_MAX, Selection};
use uuid::Uuid;

use crate::harness::database::{TestDatabase, rows};
use crate::harness::problems::upload_pairs;
use crate::harness::seed::TENANT;
use crate::http::{ADMIN, api};

/// Adds rejudged submissions to the problem `p`, each from another user. They are newer than all that exist.
async fn add_submissions(database: &TestDatabase, course: &str, count: i64) {
    let sql = format!(
        "insert into submissions (
             id, tenant, idempotency_key, user_id, problem_id, course_id, lane, state,
             generation, last_generation, verdict_generation, verdict, counted_verdict, judged_at
         )
         select
             lpad(n::text, 32, '0')::uuid, '{TENANT}', n, n, 'p', '{course}', 'default', 'judged',
             2, 2, 2, 'wrong_answer', 'wrong_answer', now()
         from (select count(*) as stored from submissions) s, generate_series(stored + 1, stored + {count}) n"
    );
    database.execute(&sql).await;
}

#[actix::test]
#[ignore = "slow"]
async fn an_old_course_is_on_the_first_page() {
    let database = TestDatabase::fresh().await;
    add_submissions(&database, "old", 3).await;
    add_submissions(&database, "new", SCANNED_MAX).await;
    database.execute("analyze submissions").await;
    let course = Selection { course_id: Some("old".to_owned()), ..Selection::default() };
    let page = selection::page(&database.pool, TENANT, &course, None, 10).await.unwrap();
    assert_eq!((page.rows.len(), page.next), (3, None));
    assert_eq!(selection::count(&database.pool, TENANT, &course).await.unwrap(), Count { count: 3, is_exact: true });
}

#[actix::test]
async fn old_and_new_courses_are_offered() {
    let database = TestDatabase::fresh().await;
    let offered = async |tenant| {
        let scopes = choices::scopes(&database.pool, tenant).await.unwrap();
        scopes.courses.into_iter().map(|course| course.id).collect::<Vec<_>>()
    };
    add_submissions(&database, "old", 2).await;
    add_submissions(&database, "z", 1_000).await;
    assert_eq!(offered(TENANT).await, ["z", "old"]);
    assert_eq!(offered("other").await, [""; 0]);

    // So many courses precede both in the index that only the latest submissions reveal one of them.
    add_submissions(&database, "many", SCOPES_MAX).await;
    database.execute("update submissions set course_id = 'a' || user_id where course_id = 'many'").await;
    let courses = offered(TENANT).await;
    assert_eq!(courses.len(), SCOPES_MAX as usize + 1);
    assert_eq!(courses.last().unwrap(), "z");
}

#[actix::test]
async fn many_users_of_a_problem_are_a_lower_bound() {
    let database = TestDatabase::fresh().await;
    let read = async || activity::read(&database.pool, TENANT, "p", Uuid::nil()).await.unwrap();
    let accept_all = "insert into accepted_submissions (tenant, problem_id, user_id, submitted_at, submission_id)
                      select tenant, problem_id, user_id, created_at, id from submissions on conflict do nothing";
    let exact = Count { count: COUNTED_MAX, is_exact: true };
    let more = Count { count: COUNTED_MAX + 1, is_exact: false };

    add_submissions(&database, "course", COUNTED_MAX).await;
    database.execute(accept_all).await;
    assert_eq!(read().await.users_who_tried, exact);
    add_submissions(&database, "course", 1).await;
    let activity = read().await;
    assert_eq!((activity.users_who_tried, activity.users_who_solved), (more, exact));
    database.execute(accept_all).await;
    assert_eq!(read().await.users_who_solved, more);
}

#[actix::test]
#[ignore = "slow"]
async fn the_scan_for_outdated_verdicts_ends() {
    let database = TestDatabase::fresh().await;
    let old_version = upload_pairs(&database.pool, TENANT, "p", &[("1", "1")]).await.current.id;
    upload_pairs(&database.pool, TENANT, "p", &[("1", "2")]).await;
    let add_requests = format!(
        "analyze submissions;
         insert into judge_requests (submission_id, generation, body, problem_version)
         select id, 1, '', '{old_version}' from submissions on conflict do nothing"
    );
    for (added, is_exact) in [(SCANNED_MAX, true), (1, false)] {
        add_submissions(&database, "course", added).await;
        database.execute(&add_requests).await;
        assert_eq!(count_outdated(&database.pool, TENANT, "p").await.unwrap(), Count { count: 0, is_exact });
    }
}

#[actix::test]
async fn pages_show_the_rest_without_their_statistics() {
    let scene = api().await;
    upload_pairs(&scene.pool, "judge", "p", &[("1", "1")]).await;
    upload_pairs(&scene.pool, "judge", "p", &[("1", "2")]).await;
    let session = scene.session(ADMIN).await;
    let database = &scene.database.client;

    // A missing table fails a statement as a timeout does, but at once.
    rows(database, "alter table submission_counts rename to no_counts").await;
    let list = scene.page(&session, "submissions").await;
    assert!(list.status == 200 && list.text.contains("state=parked"), "{list:?}");

    rows(database, "alter table judge_requests rename to no_requests").await;
    let problem = scene.page(&session, "problems/p").await;
    for part in ["not loaded", "outdated=true", "time_limit_ms"] {
        assert!(problem.status == 200 && problem.text.contains(part), "{part}: {problem:?}");
    }
}

#[tokio::test]
async fn an_exclusion_skips_the_other_accepts_of_its_user_and_writes_one_row_of_deltas() {
    let database = TestDatabase::fresh().await;
    add_submissions(&database, "course", 3_000).await;
    let accept_all = "update submissions set verdict = 'accepted', counted_verdict = 'accepted', user_id = 'ann'";
    database.execute(accept_all).await;
    database.execute("set enable_seqscan = off; set plan_cache_mode = force_generic_plan; begin").await;
    let blocks = async || {
        let fetched = "select sum(pg_stat_get_xact_blocks_fetched(indexrelid))
                       from pg_index where indrelid = 'accepted_submissions'::regclass";
        database.row(fetched).await.parse::<u64>().unwrap()
    };
    let before = blocks().await;
    database.execute("update submissions set excluded_at = now() where idempotency_key like '7__'").await;
    assert!((100..1_000).contains(&(blocks().await - before)));
    assert_eq!(database.row("select count(*) from accepted_submissions where not counts").await, "100");
    assert_eq!(database.row("select cardinality(submits) from counter_moves").await, "100");
}
