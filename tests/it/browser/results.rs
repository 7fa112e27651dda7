//! A teacher goes from the results to the case that one student fails.

use super::{ADMIN_TOKEN, Dashboard, json};
use crate::harness::app::TestApp;
use crate::harness::course::{SECRET, upload_echo};
use crate::harness::database::{connect, rows, until};
use crate::harness::problems::{upload_zip, zip_of_pairs};

const HOMEWORK: &str = "
    select enqueue_source(problem, student, language, source, gen_random_uuid()::text, course_id => 'cs1')
    from (values
        ('echo', 'ann', 'python', 'print(1)'),
        ('echo', 'ann', 'python', 'print(*[input()] * 2)'),
        ('copy', 'ann', 'python', 'print(input())'),
        ('echo', 'bob', 'python', 'print(\"hello hello\")'),
        ('copy', 'bob', 'python', 'print(1)'),
        ('echo', '<b>Maximiliane Oberhuber</b>', 'cobol', '')
    ) homework (problem, student, language, source)";

#[actix::test]
#[ignore = "slow"]
async fn from_the_table_to_a_case() {
    let app = TestApp::builder().judger("python").in_process().await;
    let url = app.database_url().to_owned();
    let database = connect(&url).await;
    upload_echo(&app.database, json!({"name": "Say it twice", "policy": "all"})).await;
    let pool = crate::harness::database::pool(&url, 2);
    let points = serde_json::from_value(json!({"points": "10"})).unwrap();
    upload_zip(&pool, "default", "copy", &zip_of_pairs(&[("1", "1"), ("2", "2")]), points).await.unwrap();
    rows(&database, HOMEWORK).await;
    until(&database, "select count(*) from submissions where state in ('judged', 'parked')", "6").await;
    let dashboard = Dashboard::open(app, ADMIN_TOKEN).await;
    let browser = &dashboard.browser;

    dashboard.go("results").await;
    browser.press("[data-key=course_id] a[title=cs1]").await;
    browser.until("location.search === '?course_id=cs1'").await;
    for text in ["<b>Maximiliane", "5 / 10", "attempts before: 1", "Unjudged"] {
        browser.until_it_says(text).await;
    }
    let file = browser.run("return fetch(document.querySelector('a.csv').href).then((file) => file.text())").await;
    assert!(file.as_str().unwrap().contains(r#""bob","","0","5","5","0""#), "{file}");
    browser.press("[data-key=bob] td:last-child a").await;
    browser.until("document.querySelector('h1').innerText.startsWith('bob · Say it twice')").await;
    assert_eq!(browser.run("return document.querySelector('#cases').innerText.includes('WA')").await, false);
    let submission = browser.run("return location.pathname.replace('/dashboard/', '')").await;
    browser.press("#cases tr[data-result=wrong_answer] a").await;
    browser.until("location.pathname.endsWith('/cases/2')").await;
    browser.until_it_says(SECRET).await;

    dashboard.go("problems/echo").await;
    let figures = "return [...document.querySelectorAll('#activity :is(dd, td)')].map((one) => one.innerText)";
    assert_eq!(browser.run(figures).await, json!(["2", "1", "2 (secret1)", "2", "1 (sample1)", "1"]));
    browser.press("[data-opens=try]").await;
    browser.write("#program [name=source]", "print(input())").await;
    browser.press("#program [data-run]").await;
    browser.until_it_says("First difference on line 1").await;
    browser.write("[data-run-input]", "typed").await;
    browser.press("#program [data-run]").await;
    browser.until("document.querySelector('#ended-run')?.innerText.includes('typed')").await;
    let badges = "return [...document.querySelectorAll('#ended-run .badge')].map((badge) => badge.textContent)";
    assert_eq!(browser.run(badges).await, json!(["Finished", "Finished"]));

    let points = serde_json::from_value(json!({"points": "10"})).unwrap();
    let three_cases = zip_of_pairs(&[("1", "1"), ("2", "2"), ("3", "3")]);
    upload_zip(&pool, "default", "copy", &three_cases, points).await.unwrap();
    rows(&database, "select enqueue_source('copy', 'cy', 'python', 'print(1)', 'cy', course_id => 'cs1')").await;
    until(&database, "select state from submissions where user_id = 'cy'", "judged").await;
    dashboard.go("results?course_id=cs1&to=2999-01-01T00:00:00Z").await;
    for text in ["3.33 / 10", "older version of the problem: 2", "--course cs1 --outdated", "as late: 0"] {
        browser.until_it_says(text).await;
    }
    let download = "return fetch(document.querySelector('a.csv + a').href).then((file) => file.text())";
    assert!(browser.run(download).await.as_str().unwrap().contains(r#""cy";"";"0";"3,33333"#));

    browser.press(".outdated-results button").await;
    browser.press("dialog button[value=yes]").await;
    browser.until("location.pathname.includes('/rejudges/')").await;
    dashboard.go("results?course_id=cs1").await;
    browser.until_it_says("A comparison is already waiting.").await;

    dashboard.go("dead-letters").await;
    browser.until_it_says("The judge rejected it: ").await;
    let pages = [
        ("results", "results?course_id=cs1"),
        ("student", submission.as_str().unwrap()),
        ("problem-activity", "problems/echo"),
        ("parked-cause", "dead-letters"),
    ];
    dashboard.check_in_all_views(&pages.map(|(name, page)| (name, page.to_owned()))).await;

    // Cy's only submission is in this course. The page is now in Chinese, and as wide as a phone.
    dashboard.go("results?course_id=cs1").await;
    browser.press("[data-opens=erase]").await;
    browser.write("#erasure [name=user_id]", "cY\n").await;
    browser.until_it_says("此编号没有可删除的数据").await;
    dashboard.go("results?course_id=cs1&user_id=cy").await;
    browser.press("[data-opens=erase]").await;
    browser.press("#erasure button").await;
    browser.write("dialog [name=typed_id]", "c").await;
    assert_eq!(browser.run("return document.querySelector('dialog [value=yes]').disabled").await, true);
    dashboard.check("erasure").await;
    browser.write("dialog [name=typed_id]", "y").await;
    let remaining = "select count(*) from submissions where user_id = 'cy' and excluded_at is null";
    assert_eq!(rows(&database, remaining).await, ["1"]);
    browser.press("dialog [value=yes]").await;
    browser.until_it_says("用户数据已删除").await;
    assert_eq!(rows(&database, "select count(*) from submissions where user_id = 'cy'").await, ["0"]);
}
