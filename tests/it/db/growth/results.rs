//! A page of results, a ranking and a page of submissions cost only as much as their own rows.

use judge_relay_lab::stores::{PrivatePostgres, StoreOptions};
use judge_relay_operations::Session;
use judge_relay_operations::reports::results::feedback::Reader;
use judge_relay_store::db::migrations;
use judge_relay_store::reports::journey::verdicts;
use judge_relay_store::reports::result_table::{self, PageQuery, ResultFilter};
use judge_relay_store::reports::selection::{self, Selection};
use tokio_postgres::Client;
use uuid::Uuid;

use super::plans::{PlanLog, Statements};
use crate::harness::database::{connect, pool, rows};
use crate::harness::engine::PATIENCE;
use crate::harness::problems::upload_pairs;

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
    let backend = connect(&postgres.url()).await;
    let pool = pool(&postgres.url(), 1);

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

const STUDENTS: usize = 100;
/// Each student has this many submissions in the class.
const TRIES: usize = 5;
/// A reader may take this many statements, including those of functions, which is far fewer than one for each student.
const STATEMENTS_MAX: usize = 25;

/// A class whose submissions have the first of two versions of a problem, and solve one of two groups by turns.
async fn class() -> (PrivatePostgres, Client) {
    let postgres = PrivatePostgres::start(&StoreOptions::disposable().setting("autovacuum", "off")).unwrap();
    migrations::run(&postgres.url()).await.unwrap();
    let uploads = pool(&postgres.url(), 2);
    let first = upload_pairs(&uploads, "judge", "p", &[("1", "1")]).await.current.id;
    upload_pairs(&uploads, "judge", "p", &[("2", "2")]).await;
    let database = connect(&postgres.url()).await;
    let rows = format!(
        r#"set session_replication_role = replica;
        insert into submissions (
            id, tenant, idempotency_key, user_id, problem_id, course_id, lane, state, verdict_generation,
            verdict_judge_id, verdict, counted_verdict, judged_at, score, max_score, group_scores
        )
        select
            new_id(), 'judge', n, 'user' || n / {TRIES}, 'p', 'class', 'default', 'judged', 1,
            new_id(), 'wrong_answer', 'wrong_answer', now(), 1, 2,
            format(
                '[{{"name": "a", "score": %s, "max_score": 1}}, {{"name": "b", "score": %s, "max_score": 1}}]',
                n % 2, 1 - n % 2
            )::jsonb
        from generate_series(0, {STUDENTS} * {TRIES} - 1) n;

        insert into judge_requests (submission_id, generation, body, problem_version)
        select id, 1, '{{}}', '{first}' from submissions;

        insert into results (id, judge_id, submission_id, generation, disposition, body, report, via, received_at)
        select
            id, verdict_judge_id, id, 1, 'applied', '{{}}',
            jsonb_build_object('result', jsonb_build_object('extra', jsonb_build_object(
                'user', jsonb_build_object('compileMessage', id)
            ))),
            'callback', now()
        from submissions;

        insert into counted_scores (
            tenant, problem_id, user_id, submission_id, submitted_at, course_id, score, max_score, group_results
        )
        select tenant, problem_id, user_id, id, created_at, course_id, 1, 2, group_results_of(group_scores)
        from submissions;

        insert into problem_scales (
            tenant, problem_id, scope_kind, scope_id, max_score, group_names, group_points, adds_best_groups,
            have_groups_changed
        ) values ('judge', 'p', 'course', 'class', 100, '["a", "b"]', '{{30, 70}}', true, true)"#
    );
    database.batch_execute(&rows).await.unwrap();
    (postgres, database)
}

#[tokio::test]
async fn outdated_results_by_groups_take_no_json_and_no_statement_for_each_cell() {
    let (postgres, database) = class().await;
    database.batch_execute("update submissions set group_scores = '\"reading this fails\"'").await.unwrap();
    let mut log = PlanLog::start(&postgres, &database).await;
    let backend = connect(&postgres.url()).await;
    let pool = pool(&postgres.url(), 1);

    let filter = ResultFilter { course_id: Some("class".to_owned()), ..ResultFilter::default() };
    let query = PageQuery { tenant: "judge", filter: &filter, after: "", limit: 1_000 };
    let page = result_table::read(&pool, query).await.unwrap();
    assert_eq!(page.cells.iter().filter(|cell| cell.is_combined && cell.score == Some(100.0)).count(), STUDENTS);
    assert_eq!(page.outdated.len(), STUDENTS);
    let perfect = "select count(*) from best_scores_now where scope_id = 'class' and score = 100";
    assert_eq!(rows(&backend, perfect).await, [STUDENTS.to_string()]);

    let executions = log.take_executions();
    assert!(executions.len() <= STATEMENTS_MAX, "{executions:#?}");
    // The tables have no statistics, as in a contest that has just begun.
    let most = executions.iter().map(|(_, work)| work.rows).max().unwrap();
    assert!(most < 30 * (STUDENTS * TRIES) as u64, "{executions:#?}");
}

#[tokio::test]
async fn feedback_is_read_in_pages_of_limited_size() {
    let (postgres, database) = class().await;
    let stored = rows(&database, "select id from submissions order by id desc").await;
    let mut ids = Vec::from_iter(stored.iter().map(|id| id.parse::<Uuid>().unwrap()));
    ids.insert(1, Uuid::nil());
    let mut log = PlanLog::start(&postgres, &database).await;
    let pool = pool(&postgres.url(), 1);

    let mut reader =
        Reader::new(Session { pool: &pool, tenant: "judge", by: "test", store_limit: PATIENCE }, ids.clone().into());
    for id in &ids {
        let reported = reader.read(*id).await.unwrap();
        let message = reader.feedback(reported).await.unwrap().and_then(|feedback| feedback.details.compile_message);
        assert_eq!(message, (!id.is_nil()).then(|| id.to_string()));
    }
    let executions = log.take_executions();
    assert!(executions.len() <= STATEMENTS_MAX, "{executions:#?}");

    let enlarge = format!("update results set body = repeat(' ', 1 << 20)::bytea where id >= '{}'", stored[9]);
    database.batch_execute(&enlarge).await.unwrap();
    assert_eq!(verdicts::read(&pool, "judge", &ids[2..]).await.unwrap().len(), 2);
    assert!(verdicts::read(&pool, "other", &ids).await.unwrap().iter().all(Option::is_none));
}
