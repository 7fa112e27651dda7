//! Submissions by the names that people know: in parked work, the audit log, the fields that choose, and CSV downloads.

use serde_json::{Value, json};

use super::operators::{OPERATOR, scene};
use super::{ADMIN, CLIENT, token_row};
use crate::harness::app::{ApiOnly, TestApp};
use crate::harness::database::{connect, rows};
use crate::harness::problems::{upload_zip, zip_of_pairs};
use crate::harness::socket::session_of;

/// Parks `run-1` of Łukasz Øre, `run-2` of a user whose name is a formula, and `run-3`, on which another actor gave up.
async fn with_three_parked() -> (TestApp<ApiOnly>, [String; 3]) {
    let scene = scene().await;
    let ids = [scene.parked("1").await, scene.parked("2").await, scene.parked("3").await];
    let named = format!(
        "update submissions set external_id = 'run-' || idempotency_key, user_id = 'u' || idempotency_key;
         select note_names('{{judge,judge,judge}}', '{{user,user,problem}}', '{{u1,u2,p}}', array['Łukasz Øre', '=1+\"1\"', 'Two Sums']);
         update dead_letters set boundary = 'PelReaper' where submission_id = '{}'",
        ids[2]
    );
    rows(&connect(scene.database_url()).await, &named).await;
    // A list waits only briefly for the index.
    while judge_relay_store::reports::search::index::step(&scene.pool).await.unwrap() {}
    (scene, ids)
}

async fn each(scene: &TestApp<ApiOnly>, path: &str, field: &str) -> Vec<Value> {
    let answer = scene.get(path, OPERATOR).await;
    assert_eq!(answer.status, 200, "{answer:?}");
    answer.json()["items"].as_array().unwrap().iter().map(|item| item[field].clone()).collect()
}

/// The records of a download, with the header first.
async fn download(scene: &TestApp<ApiOnly>, token: &str, page: &str) -> Vec<csv::StringRecord> {
    let answer = scene.page(&session_of(token), page).await;
    assert_eq!((answer.status, answer.header("content-type")), (200, Some("text/csv; charset=utf-8")), "{answer:?}");
    let text = answer.text.strip_prefix('\u{feff}').unwrap();
    csv::ReaderBuilder::new().has_headers(false).from_reader(text.as_bytes()).records().map(Result::unwrap).collect()
}

#[actix::test]
async fn parked_work_is_found_by_names_and_a_group_is_redriven_alone() {
    let (scene, ids) = with_three_parked().await;
    for (search, expected) in
        [("sums+ore", &ids[..1]), ("RUN-2", &ids[1..2]), (&ids[2][24..], &ids[2..]), ("ore+run-2", &[])]
    {
        let found = each(&scene, &format!("/v1/admin/dead-letters?search={search}"), "submission_id").await;
        assert_eq!(json!(found), json!(expected), "{search}");
    }
    assert_eq!(each(&scene, "/v1/admin/dead-letter-groups", "redrivable").await, [2, 1]);
    assert_eq!(each(&scene, "/v1/admin/dead-letter-groups?search=lukasz", "dismissable").await, [0]);

    let path = "/v1/admin/dead-letters:redrive";
    let done = scene.act(OPERATOR, path, &json!({"cause_class": "refused_400", "boundary": "PelReaper"})).await.json();
    let item = &done["items"][0];
    assert_eq!(json!([done["matched"], item["external_id"], item["problem_name"]]), json!([1, "run-3", "Two Sums"]));
    assert_eq!(scene.one("select count(*)::text from submissions where state = 'parked'").await, "2");
    let both = json!({"ids": [item["dead_letter_id"]], "boundary": "PelReaper"});
    assert_eq!(scene.act(OPERATOR, path, &both).await.paths(), ["$.boundary"]);
}

#[actix::test]
async fn a_group_of_one_problem_is_changed_alone() {
    let (scene, ids) = with_three_parked().await;
    let changes = format!(
        "update submissions set problem_id = 'q' where id = '{}';
         insert into dead_letters (id, boundary, cause_class, summary, message, submission_id, generation)
         values (gen_random_uuid(), 'A', 'odd', '', '', null, null), (gen_random_uuid(), 'A', 'odd', '', '', '{}', 7)",
        ids[1], ids[0]
    );
    scene.database.execute(&changes).await;
    let session = scene.session(ADMIN).await;
    let page = scene.page(&session, "dead-letters").await.text;
    for group in ["refused_400 JudgeDispatcher p", "refused_400 JudgeDispatcher q", "odd A p", "odd A "] {
        assert!(page.contains(&format!(r#"data-key="{group}""#)), "{group}: {page}");
    }
    assert!(!page.contains("all-problems"));
    assert!(scene.page(&session, "dead-letters?cause_class=refused_400").await.text.contains("all-problems"));

    let redrive = "/v1/admin/dead-letters:redrive";
    let done = scene.act(OPERATOR, redrive, &json!({"cause_class": "refused_400", "problem_id": "q"})).await.json();
    assert_eq!(json!([done["matched"], done["items"][0]["submission_id"]]), json!([1, ids[1]]));
    let dismiss = async |mut body: Value| {
        body["reason"] = json!("seen");
        body["cause_class"] = json!("odd");
        body["dry_run"] = json!(true);
        scene.act(ADMIN, "/v1/admin/dead-letters:dismiss", &body).await
    };
    for (group, submission) in
        [(json!({"problem_id": "p"}), json!(ids[0])), (json!({"without_problem": true}), json!(null))]
    {
        let found = dismiss(group).await.json();
        assert_eq!(json!([found["matched"], found["items"][0]["submission_id"]]), json!([1, submission]));
    }
    assert_eq!(dismiss(json!({"problem_id": "p", "without_problem": true})).await.paths(), ["$.without_problem"]);
    let with_ids = json!({"ids": [done["items"][0]["dead_letter_id"]], "problem_id": "q"});
    assert_eq!(scene.act(OPERATOR, redrive, &with_ids).await.paths(), ["$.problem_id"]);
    let by_command =
        scene.print(&["redrive", "--tenant=judge", "--cause-class=refused_400", "--problem=q", "--dry-run"]);
    assert!(!by_command.contains(&ids[0]), "{by_command}");
}

#[actix::test]
async fn the_menu_counts_the_tenants_parked_items() {
    let (scene, ids) = with_three_parked().await;
    token_row(&scene.pool, "stranger", "other", "viewer").await.unwrap();
    for (token, added, shown) in [(OPERATOR, 0, "3"), (OPERATOR, 96, "99"), (OPERATOR, 1, "99+"), ("stranger", 0, "")] {
        let more = format!(
            "insert into dead_letters (id, boundary, cause_class, summary, message, submission_id)
             select gen_random_uuid(), 'A', 'odd', '', '', '{}' from generate_series(1, {added})",
            ids[0]
        );
        scene.database.execute(&more).await;
        let page = scene.page(&session_of(token), "audit").await.text;
        assert!(page.contains(&format!(r#"id="parked-count">{shown}<"#)), "{shown}: {page}");
    }
}

#[actix::test]
async fn the_audit_log_is_searched_by_the_submissions_of_single_and_bulk_actions() {
    let (scene, ids) = with_three_parked().await;
    scene.act(OPERATOR, &format!("/v1/admin/submissions/{}:cancel", ids[2]), &Value::Null).await;
    scene.act(OPERATOR, "/v1/admin/dead-letters:redrive", &json!({"cause_class": "refused_400"})).await;
    for (search, expected) in [
        ("run-3", "submission.cancel"),
        ("lukasz+redrive", "dead_letters.redrive"),
        ("sums", "dead_letters.redrive submission.cancel"),
        ("lukasz+cancel", ""),
        ("lukasz+run-2", ""),
    ] {
        let found = each(&scene, &format!("/v1/admin/audit?search={search}"), "action").await;
        assert_eq!(found, expected.split_whitespace().collect::<Vec<_>>(), "{search}");
    }
    let records = download(&scene, OPERATOR, "audit?q=run-3&format=csv").await;
    assert_eq!((records.len(), &records[0][8], &records[1][8]), (2, "external_id", "run-3"));
}

#[actix::test]
async fn a_field_offers_the_tenants_ids_by_words_of_their_names() {
    let (scene, _) = with_three_parked().await;
    token_row(&scene.pool, "stranger", "other", "viewer").await.unwrap();
    for (token, query, expected) in [
        (OPERATOR, "kind=problem&q=sum+tw", json!([{"id": "p", "name": "Two Sums"}])),
        (OPERATOR, "kind=problem&q=", json!([{"id": "p", "name": "Two Sums"}])),
        (OPERATOR, "kind=user&q=u3", json!([{"id": "u3", "name": null}])),
        (OPERATOR, "kind=user&q=sums", json!([])),
        ("stranger", "kind=problem&q=sum", json!([])),
    ] {
        assert_eq!(scene.page(&session_of(token), &format!("choices?{query}")).await.json(), expected, "{query}");
    }
}

#[actix::test]
async fn the_palette_finds_all_of_the_tenants_places_and_no_others() {
    let (scene, _) = with_three_parked().await;
    token_row(&scene.pool, "stranger", "other", "viewer").await.unwrap();
    upload_zip(&scene.pool, "judge", "winter-sum", &zip_of_pairs(&[("1", "1")]), Default::default()).await.unwrap();
    // The first two rows are too old for the lists of courses and contests, and sort after all others.
    let scopes =
        "insert into submissions (id, tenant, idempotency_key, user_id, problem_id, lane, course_id, contest_id)
                  select lpad(n::text, 32, '0')::uuid, 'judge', 'more' || n, 'u2', 'p', 'default',
                      case when n % 2 = 0 then scope end, case when n % 2 = 1 then scope end
                  from generate_series(1, 1100) n, concat(case when n <= 2 then 'winter-' else 'a' end, n) scope";
    rows(&scene.database.client, scopes).await;
    while judge_relay_store::reports::search::index::step(&scene.pool).await.unwrap() {}
    for (token, expected) in [(OPERATOR, &["winter-sum", "winter-2", "winter-1"][..]), ("stranger", &[])] {
        let places = scene.page(&session_of(token), "places?q=Winter").await.json();
        assert_eq!(Vec::from_iter(places.as_array().unwrap().iter().map(|place| &place["text"])), expected);
    }
}

#[actix::test]
async fn a_download_has_the_language_and_scores_and_names_on_every_page() {
    let (scene, _) = with_three_parked().await;
    let scored = r#"
        insert into submissions (
            id, tenant, idempotency_key, user_id, problem_id, course_id, lane, score, max_score, group_scores
        )
        select lpad(n::text, 32, '0')::uuid, 'judge', 'more' || n, 'u2', 'p', 'scored', 'default', 12.50, 100,
               '[{"name": "easy", "score": 12.5, "max_score": 30}, {"name": "hard", "score": 0, "max_score": 70}]'
        from generate_series(1, 1001) n;
        insert into judge_requests (submission_id, generation, body)
        select id, 1, '{"judge":{"user":{"environment":{"language":"Python3"}}}}'
        from submissions where course_id = 'scored'"#;
    rows(&scene.database.client, scored).await;
    let columns = ["user_name", "language", "score", "max_score", "groups"];
    // The first download comes before the search index has the languages.
    for _ in 0..2 {
        let records = download(&scene, OPERATOR, "submissions?course_id=scored&format=csv").await;
        let places = columns.map(|column| records[0].iter().position(|name| name == column).unwrap());
        assert_eq!(records.len(), 1002);
        for record in &records[1..] {
            assert_eq!(places.map(|at| &record[at]), ["'=1+\"1\"", "python", "12.5", "100", "easy: 12.5; hard: 0"]);
        }
        while judge_relay_store::reports::search::index::step(&scene.pool).await.unwrap() {}
    }
}

#[actix::test]
async fn a_download_has_every_matching_row_and_no_formula() {
    let (scene, _) = with_three_parked().await;
    let more = "insert into submissions (id, tenant, idempotency_key, user_id, problem_id, lane)
                select lpad(n::text, 32, '0')::uuid, 'judge', 'more' || n, 'u2', 'p', 'default'
                from generate_series(1, 1050) n";
    rows(&scene.database.client, more).await;
    // A search waits only briefly for the index, which a busy machine may not finish in time.
    while judge_relay_store::reports::search::index::step(&scene.pool).await.unwrap() {}
    let records = download(&scene, OPERATOR, "submissions?user_id=u2&limit=5&format=csv").await;
    let ids: std::collections::HashSet<&str> = records[1..].iter().map(|record| &record[0]).collect();
    assert_eq!((records.len(), ids.len(), &records[0][3], &records[1][3]), (1052, 1051, "user_name", "'=1+\"1\""));

    token_row(&scene.pool, "viewer", "judge", "viewer").await.unwrap();
    let records = download(&scene, "viewer", "dead-letters?search=ore&format=csv").await;
    assert_eq!((records.len(), &records[1][4], &records[1][11]), (2, "the judge refused the request", "Łukasz Øre"));
    for (token, page, status) in
        [(CLIENT, "audit?", 403), (OPERATOR, "lanes?", 404), (OPERATOR, "submissions?state=x&", 422)]
    {
        assert_eq!(scene.page(&session_of(token), &format!("{page}format=csv")).await.status, status, "{page}");
    }
}
