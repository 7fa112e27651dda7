//! A page of results, a ranking and a page of submissions cost only as much as their own rows.

use judge_relay_lab::stores::{PrivatePostgres, StoreOptions};
use judge_relay_store::db::migrations;
use judge_relay_store::reports::result_table::{self, PageQuery, ResultFilter};
use judge_relay_store::reports::selection::{self, Selection};

use super::plans::{PlanLog, Statements};
use crate::harness::database::{connect, pool, rows};

/// The small contest and course have one accepted submission from each of these users.
const SMALL: u64 = 20;
/// The same for the large ones.
const LARGE: u64 = 5_000;

fn history() -> String {
    format!(
        "set session_replication_role = replica;
         insert into submissions (
             id, tenant, idempotency_key, user_id, problem_id, contest_id, course_id, lane, state,
             verdict_generation, verdict, counted_verdict, judged_at, score, max_score
         )
         select
             new_id(), 'judge', scope || n, 'user' || n, 'p', scope, scope, 'default', 'judged',
             1, 'accepted', 'accepted', now(), 1, 1
         from (values ('small', {SMALL}), ('large', {LARGE})) scopes (scope, size), generate_series(1, size) n;

         insert into accepted_submissions (
             tenant, problem_id, user_id, submitted_at, submission_id, contest_id, course_id
         )
         select tenant, problem_id, user_id, created_at, id, contest_id, course_id from submissions;

         insert into counted_scores (
             tenant, problem_id, user_id, submission_id, submitted_at, contest_id, course_id, score, max_score
         )
         select tenant, problem_id, user_id, id, created_at, contest_id, course_id, 1, 1 from submissions;

         insert into submission_search (
             tenant, submission_id, user_id, problem_id, contest_id, language, search_text, tokens
         )
         select tenant, id, user_id, problem_id, contest_id, 'c++', '', '{{}}' from submissions;

         -- From now on, the table also reads the scores and accepts.
         update sweeps set removed = 1 where kind = 'verdicts';
         analyze"
    )
}

fn assert_reads_few_rows(reader: &str, statements: &Statements) {
    let most = statements.values().map(|work| work.rows).max().unwrap();
    assert!((SMALL..LARGE / 2).contains(&most), "{reader}: {statements:#?}");
}

#[tokio::test]
async fn a_few_results_are_read_without_the_others() {
    let postgres = PrivatePostgres::start(&StoreOptions::disposable().setting("autovacuum", "off")).unwrap();
    migrations::run(&postgres.url()).await.unwrap();
    let database = connect(&postgres.url()).await;
    database.batch_execute(&history()).await.unwrap();
    let mut log = PlanLog::start(&postgres, &database).await;
    let (backend, pool) = (connect(&postgres.url()).await, pool(&postgres.url(), 1));

    for (view, count) in [("best_scores_now", SMALL), ("balloons_now", SMALL), ("first_solves_now", 1)] {
        for kind in ["contest", "course"] {
            let query =
                format!("select * from {view} where (tenant, scope_kind, scope_id) = ('judge', '{kind}', 'small')");
            assert_eq!(rows(&backend, &query).await.len() as u64, count, "{query}");
            assert_reads_few_rows(&query, &log.take());
        }
    }

    let large = Some("large".to_owned());
    for filter in [
        ResultFilter { contest_id: large.clone(), ..ResultFilter::default() },
        ResultFilter { contest_id: large.clone(), problem_id: Some("p".to_owned()), ..ResultFilter::default() },
        ResultFilter { course_id: large.clone(), ..ResultFilter::default() },
    ] {
        let query = PageQuery { tenant: "judge", filter: &filter, after: "user1", limit: 20 };
        assert_eq!(result_table::read(&pool, query).await.unwrap().cells.len(), 20);
        assert_reads_few_rows(&format!("{filter:?}"), &log.take());
    }

    // A list calls `submission_language` only for the rows that are missing from the search index.
    let contest = Selection { contest_id: large, ..Selection::default() };
    let page = selection::page(&pool, "judge", &contest, None, 1_000).await.unwrap();
    assert_eq!(page.rows[999].language.as_deref(), Some("cpp"));
    let statements = log.take();
    assert!(!statements.keys().any(|text| text.contains("request_language")), "{statements:#?}");
}
