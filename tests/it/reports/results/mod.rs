//! The table of users by problems, and the grading of a folder.

mod class;
mod class_drivers;
mod class_proof;
mod class_verification;
mod decisions;
mod downloads;
mod folder;
mod gradebook;
mod grades;
mod grading_limits;
mod grading_route;
mod hand_ins;
mod recount;
mod scales;
mod stored_gradings;

use judge_relay_store::delivery::submissions::NewSubmission;
use judge_relay_store::reports::result_table::{self, ResultFilter};
use serde_json::Value;

use crate::harness::command::{run, run_on};
use crate::harness::database::TestDatabase;
use crate::harness::seed::new_submission;
use crate::http::operators::{OPERATOR, scene};
use crate::http::{ADMIN, CLIENT, api, submission};

#[tokio::test]
async fn the_csv_has_plain_values() {
    let database = TestDatabase::fresh().await;
    let new = |key, user: &str, problem: &str| NewSubmission {
        user_id: user.to_owned(),
        problem_id: problem.to_owned(),
        ..new_submission(key)
    };
    database.judged(new("1", "=Zoë, \"Z\"", "p10"), "WrongAnswer").await;
    database.judged(new("2", "=Zoë, \"Z\"", "p10"), "Accepted").await;
    database.judged(new("3", "bob", "p10"), "CompileError").await;
    database.submit_all(&[new("4", "bob", "p2")]).await;
    database.execute("update submissions set created_at = '2030-01-31 13:00+01'").await;
    let file = tempfile::NamedTempFile::new().unwrap();
    assert!(run(&database, &["results", "--csv", file.path().to_str().unwrap()]).status.success());
    let text = std::fs::read_to_string(file).unwrap();
    let lines: Vec<&str> = text.strip_prefix('\u{feff}').unwrap().split("\r\n").collect();
    assert!(lines[0].starts_with(r#""user_id","user_name","solved","score","p2","p10","unjudged","#), "{text}");
    assert_eq!(lines[1], r#""'=Zoë, ""Z""","","1","","","1","","0","","","1","2030-01-31 12:00:00","""#);
    assert_eq!(lines[2], r#""bob","","0","","","0","p2","0","0","","0","","""#);
}

#[actix::test]
async fn bad_parameters_are_named() {
    let scene = api().await;
    let answer = scene.get("/v1/results?course=x&to=friday&limit=1001", CLIENT).await;
    assert_eq!(answer.paths(), ["query course", "query to", "query limit"]);
    assert_eq!(scene.get("/v1/results.csv?course_id=a&contest_id=b", CLIENT).await.paths(), ["query course_id"]);
}

#[actix::test]
async fn a_late_delivery_counts_unless_only_arrivals_are_trusted() {
    let scene = scene().await;
    let mut body = submission();
    body["user_id"] = "punctual".into();
    body["submitted_at"] = "2020-01-01T00:00:00Z".into();
    assert_eq!(scene.submit("late", &body).await.status, 202);
    let session = scene.session(OPERATOR).await;
    for (query, counts) in [
        ("to=2020-01-01T00:00:01Z", true),
        ("to=2020-01-01T00:00:01Z&trust_submitted_at=false", false),
        ("to=2020-01-01T00:00:01Z&trust_submitted_at=true", true),
        ("to=2020-01-01T00:00:00Z", false),
    ] {
        let json = scene.get(&format!("/v1/results?{query}"), CLIENT).await;
        let csv = scene.get(&format!("/v1/results.csv?{query}"), CLIENT).await;
        let page = scene.page(&session, &format!("results?{query}")).await;
        assert_eq!(page.text.contains("submissions?user_id=punctual\""), counts, "{query}");
        let download = format!("{}\">Download", query.replace(':', "%3A").replace('&', "&amp;"));
        assert_eq!(page.text.contains(&download), counts, "{query}");
        for answer in [json, csv] {
            assert_eq!((answer.status, answer.text.contains("punctual")), (200, counts), "{query}");
        }
    }
    let results = ["results", "--tenant", "judge", "--deadline", "2020-01-01T00:00:01Z"];
    for (options, counts) in
        [(&[][..], true), (&["--trust-submitted-at"], true), (&["--trust-submitted-at=false"], false)]
    {
        let output = run_on(scene.database_url(), &[&results, options].concat());
        assert!(output.status.success(), "{output:?}");
        assert_eq!(String::from_utf8_lossy(&output.stdout).contains("punctual"), counts, "{options:?}");
    }
}

#[actix::test]
async fn a_date_is_no_deadline() {
    let scene = api().await;
    for route in ["results", "results.csv", "admin/sources.zip"] {
        let answer = scene.get(&format!("/v1/{route}?problem_id=p&to=2030-01-31"), ADMIN).await;
        assert_eq!(answer.paths(), ["query to"], "{route}");
        assert!(answer.text.contains("2030-01-31T12:00:00Z"), "{answer:?}");
    }
    let page = scene.page(&scene.session(ADMIN).await, "results?to=2030-01-31").await;
    assert!(page.text.contains("must be a time with its offset"), "{}", page.text);
    for command in [&["results"][..], &["sources", "-"]] {
        let output = run_on(scene.database_url(), &[command, &["--problem", "p", "--deadline", "2030-01-31"]].concat());
        assert_eq!(output.status.code(), Some(2));
        assert!(String::from_utf8_lossy(&output.stderr).contains("write 2030-02-01T00:00:00Z"), "{output:?}");
    }
}

#[actix::test]
async fn the_page_sorts_all_users_and_the_route_keeps_its_order() {
    let scene = scene().await;
    let solved = [("team10", "a"), ("team10", "b"), ("team2", "a")].map(|(user, problem)| (user, problem, "Accepted"));
    for (user, problem, kind) in solved.into_iter().chain([("team1", "a", "WrongAnswer")]) {
        let key = format!("{user}-{problem}");
        let new = NewSubmission { user_id: user.to_owned(), problem_id: problem.to_owned(), ..new_submission(&key) };
        scene.database.judged(new, kind).await;
    }
    scene.database.execute("update submissions set tenant = 'judge'").await;
    let session = scene.session(OPERATOR).await;
    for (query, expected) in [
        ("", "1 2 10"),
        ("sort=solved", "10 2 1"),
        ("sort=solved&limit=2", "10 2"),
        ("sort=solved&limit=2&skip=2", "1"),
        ("skip=4", ""),
    ] {
        let page = scene.page(&session, &format!("results?{query}")).await.text;
        let rows = page.split("<tr data-key=\"team").skip(1).map(|rest| rest.split_once('"').unwrap().0);
        assert_eq!(rows.collect::<Vec<_>>().join(" "), expected, "{query}");
        assert!(page.contains("solved by 2") && page.contains("solved by 1"), "{query}");
        assert_eq!(page.contains("skip=2\">"), query.ends_with("limit=2"), "{query}");
    }
    assert_eq!(scene.get("/v1/results", CLIENT).await.json()["items"][1]["user_id"], "team10");
}

#[actix::test]
async fn a_large_table_is_sorted_in_parts() {
    let scene = scene().await;
    let of_user = |number| NewSubmission { user_id: format!("u{number:04}"), ..new_submission(&format!("{number}")) };
    scene.database.submit_all(&Vec::from_iter((0..=1000).map(of_user))).await;
    scene.database.execute("update submissions set tenant = 'judge'").await;
    let session = scene.session(OPERATOR).await;
    let page = async |query: &str| scene.page(&session, &format!("results?{query}")).await.text;
    let last_of_part = page("skip=900").await;
    assert!(last_of_part.contains("too large to sort") && last_of_part.contains("?after=u0999\""));
    assert!(page("after=u0999").await.contains("u1000"));
    let in_scope = page("problem_id=problem&skip=1000").await;
    assert!(in_scope.contains("u1000") && !in_scope.contains("too large to sort"));
}

/// The unit tests of `shared_tables` decide when a table is reused. This is what tells them about an action.
#[actix::test]
async fn an_operators_action_shows_in_a_shared_table() {
    let scene = scene().await;
    let of_user = |number| NewSubmission { user_id: format!("u{number:03}"), ..new_submission(&format!("{number}")) };
    scene.database.submit_all(&Vec::from_iter((0..=600).map(of_user))).await;
    scene.database.execute("update submissions set tenant = 'judge'").await;
    let session = scene.session(OPERATOR).await;
    let is_shown = async || scene.page(&session, "results").await.text.contains("<tr data-key=\"u000\"");
    assert!(is_shown().await);
    let id = scene.database.row("select id from submissions where user_id = 'u000'").await;
    let answer = scene.act(OPERATOR, &format!("/v1/admin/submissions/{id}:exclude"), &Value::Null).await;
    assert_eq!(answer.status, 200, "{answer:?}");
    assert!(!is_shown().await);

    let course = ResultFilter { course_id: Some("c".to_owned()), ..ResultFilter::default() };
    let read = async |tenant: &str, filter: &ResultFilter| {
        result_table::latest_actions(&scene.pool, tenant, filter).await.unwrap()
    };
    let whole = ResultFilter::default();
    for change in [
        "insert into rejudge_batches (id, tenant, created_by, selection, lane, open_max)
         values (new_id(), 'judge', 'ann', '{}', 'rejudge', 1)",
        "update rejudge_batches set state = 'done', selected_at = now(), finished_at = now()",
        "insert into chosen_submissions values ('judge', 'c', '', 'p', 'u001', null, now(), now(), null)",
        r#"insert into operator_actions (id, actor, action, target, outcome, details)
           values (lpad('', 32, '0')::uuid, 'ann', 'user.erase', 'committed late', 'done', '{"tenant": "judge"}')"#,
    ] {
        let before = [read("judge", &course).await, read("judge", &whole).await, read("other", &whole).await];
        scene.database.execute(change).await;
        assert_ne!(read("judge", &course).await, before[0], "{change}");
        assert_ne!(read("judge", &whole).await, before[1], "{change}");
        assert_eq!(read("other", &whole).await, before[2], "{change}");
    }
}
