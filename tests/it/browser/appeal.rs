//! A jury member answers "why did my verdict change?", and knows only the user's name.

use serde_json::{Value, json};

use super::{ACCEPTED, on_dashboard};
use crate::harness::database::{connect, pool, rows, until};
use crate::harness::problems::upload_pairs;

/// The rows of the judgings, without their times.
const JUDGINGS: &str = r"return [...document.querySelectorAll('#judgings tbody tr')]
    .map((row) => [...row.cells].slice(0, -1).map((cell) => cell.innerText.replace(/\s+/g, ' ').trim()).join('|'))";

/// A report with a case of each kind, for the pictures.
const EVERY_KIND: &str = "
    update results set report = jsonb_set(report, '{result,cases}', (
        select jsonb_agg(jsonb_build_object('kind', kind, 'time', 412, 'memory', 3500000))
        from unnest('{Accepted,WrongAnswer,PresentationError,TimeLimitExceeded,MemoryLimitExceeded,OutpuLimitExceeded,
                      RuntimeError,CompileError,CompileTimeLimitExceeded,CompileMemoryLimitExceed,CompileFileLimitExceed,
                      SystemError,Unjudged}'::text[]) as kind))
    where generation = 3";

#[test]
#[ignore = "slow"]
fn a_changed_verdict_is_explained_from_a_users_name_in_three_clicks() {
    on_dashboard(async |dashboard| {
        let url = dashboard.app.database_url().to_owned();
        let browser = &dashboard.browser;
        let database = connect(&url).await;
        let pool = pool(&url, 1);
        let verdict = "select generation, verdict from submissions where tenant = 'default' and state = 'judged'";
        upload_pairs(&pool, "default", "sum", &[("1 2", "3")]).await;
        let id =
            rows(&database, &format!("select enqueue_source('sum', '7', 'cpp', '{ACCEPTED}', 'k')")).await.remove(0);
        rows(&database, "select note_names('{default}', '{user}', '{7}', '{Émile Zola}')").await;
        until(&database, verdict, "1 accepted").await;
        until(&database, "select count(*) from submission_search", "1").await;

        upload_pairs(&pool, "default", "sum", &[("1 2", "3"), ("2 2", "4")]).await;
        rows(&database, "update judge_requests set body = replace(body, 'verdict: accepted', 'verdict: wa')").await;
        let comparison =
            json!({ "selection": { "problem_id": "sum" }, "shadow": true, "reason": "tests <b>too</b> weak" });
        let batch = dashboard.call("/v1/admin/rejudge-batches", &comparison).await["id"].as_str().unwrap().to_owned();
        until(&database, "select state from rejudge_batches", "compared").await;
        dashboard.call(&format!("/v1/admin/rejudge-batches/{batch}:apply"), &Value::Null).await;
        until(&database, verdict, "2 wrong_answer").await;
        let admin = rows(&database, "select created_by from rejudge_batches").await.remove(0);

        dashboard.switch_to(&dashboard.token("judy", "operator").await).await;
        browser.clicks();
        browser.press("nav a[href$=submissions]").await;
        browser.write("main [name=q]", "zola\n").await;
        browser.until("location.search.includes('zola') && document.querySelector('tr[data-key]')").await;
        browser.press("tr[data-key] a.code").await;
        browser.until("document.querySelector('#judgings')").await;
        assert_eq!(browser.clicks(), 3);
        let listed: Vec<String> = serde_json::from_value(browser.run(JUDGINGS).await).unwrap();
        assert!(
            listed[0].starts_with("2 current|Wrong answer|") && listed[0].contains("/2|Problem version 2 "),
            "{listed:?}"
        );
        let why = format!("|Compared by {admin}, applied by {admin} tests <b>too</b> weak Open the batch");
        assert!(listed[0].ends_with(&why), "{listed:?}");
        assert_eq!(listed[1..], ["1|Accepted|1/1|Problem version 1 2 000 ms · 256 MiB|First judging"]);
        browser.press("#judgings a[href*=rejudges]").await;
        browser.until(&format!("location.pathname.endsWith('{batch}')")).await;

        // A rejudge from the page takes a reason too.
        let page = format!("submissions/{id}");
        dashboard.go(&page).await;
        browser.press("form[data-url$=':rejudge'] button").await;
        browser.write("dialog [name=reason]", "appeal 12").await;
        browser.press("dialog button[value=yes]").await;
        until(&database, verdict, "3 wrong_answer").await;
        browser
            .until("/Rejudged by judy\\s+appeal 12/.test(document.querySelector('#judgings tbody tr').innerText)")
            .await;

        rows(&database, EVERY_KIND).await;
        dashboard.go(&page).await;
        let colours = "return new Set([...document.querySelectorAll('#cases .badge')].map((one) => getComputedStyle(one).backgroundColor)).size";
        assert_eq!(browser.run(colours).await, 13);
        browser.press(".records > summary").await;
        dashboard.check("task-appeal-details").await;
        dashboard.check_in_all_views(&[("task-appeal", page)]).await;
    });
}
