//! Whoever is on call goes from the overview to the exception of a checker, and redrives one problem.

use super::{ADMIN_TOKEN, Dashboard, json};
use crate::harness::app::TestApp;
use crate::harness::database::{rows, until};
use crate::harness::problems::{upload_zip, zip_of};

const CHECKER: &str = "import sys
for step in range(40):
    print('checking step', step, file=sys.stderr)
def read_number(stream):
    return float(stream.readline())
read_number(sys.stdin)";

const SUBMISSIONS: &str = "
    select enqueue_source(problem, student, 'python', 'print(\"root is\", 2)', gen_random_uuid()::text)
    from (values ('root', 'ann'), ('mean', 'ann')) submitted (problem, student)";

#[actix::test]
#[ignore = "slow"]
async fn from_the_overview_to_the_exception() {
    let app = TestApp::builder().judger("python").variable("JUDGE_RELAY_ATTEMPTS_MAX", "1").in_process().await;
    let files = [("1.in", "4\n"), ("1.out", "2\n"), ("check.py", CHECKER)].map(|(name, text)| (name, text.to_owned()));
    for (problem, name) in [("root", "Square root"), ("mean", "Mean")] {
        let options = serde_json::from_value(json!({"checker": "check.py", "convention": "icpc", "name": name}));
        upload_zip(&app.database.pool, "default", problem, &zip_of(&files), options.unwrap()).await.unwrap();
    }
    rows(&app.database.client, SUBMISSIONS).await;
    until(&app.database.client, "select count(*) from submissions where state = 'parked'", "2").await;
    let dashboard = Dashboard::open(app, ADMIN_TOKEN).await;
    let browser = &dashboard.browser;

    browser.size(390, 844).await;
    dashboard.go("").await;
    let top = |selector| format!("document.querySelector('{selector}').getBoundingClientRect().top");
    browser.until(&format!("{} < {} && {} < {}", top("h1"), top("#notices"), top("#notices"), top(".glance"))).await;
    browser.until("document.querySelector('.tile.bad[data-key=parked] a')?.innerText === '2'").await;
    browser.press(".tile[data-key=parked] a").await;
    browser.press("#parked-groups [data-key$=mean] td.wide a").await;
    browser.until_it_says("ValueError: could not convert string to float").await;
    let errors = "document.querySelector('#checker-failure .capped')";
    let bottom = |element: &str| format!("{element}.getBoundingClientRect().bottom");
    browser.until(&format!("{} <= {}", bottom(&format!("{errors}.firstChild")), bottom(errors))).await;
    let dead_letter = browser.run("return location.pathname.replace('/dashboard/', '')").await;
    let submission = dashboard.app.database.row("select id from submissions where problem_id = 'mean'").await;
    let pages = [
        ("checker-overview", String::new()),
        ("checker-parked", "dead-letters".to_owned()),
        ("checker-cause", "dead-letters?cause_class=attempt_budget_spent".to_owned()),
        ("checker-dead-letter", dead_letter.as_str().unwrap().to_owned()),
        ("checker-submission", format!("submissions/{submission}")),
    ];
    for width in [1280, 390] {
        browser.size(width, 900).await;
        for (name, page) in &pages {
            dashboard.go(page).await;
            dashboard.check(&format!("{name}-{width}")).await;
        }
    }

    dashboard.go("dead-letters").await;
    browser.press("#parked-groups [data-key$=mean] button").await;
    browser.press("dialog button[value=yes]").await;
    let redriven = "select problem_id from dead_letters d join submissions s on s.id = d.submission_id
                    where d.resolved_at is not null";
    until(&dashboard.app.database.client, redriven, "mean").await;
}
