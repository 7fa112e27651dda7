//! Two tasks of a jury that knows only names, with the number of clicks that each takes.

use serde_json::json;

use super::{ACCEPTED, Dashboard, on_dashboard};
use crate::harness::database::{connect, rows, until};
use crate::harness::seed::request_text;

const USERS: [&str; 3] = ["欧阳 娜娜", "Émile Zola", "Ann Lee"];
const PROBLEMS: [&str; 2] = ["Shortest Path", "Knapsack"];

pub(super) async fn submit(dashboard: &Dashboard, external_id: usize, user: usize, problem: usize, source: &str) {
    let request = request_text(3).replace("int main(){}", source);
    let sql = format!(
        "select enqueue($${request}$$, '70{user}', '80{problem}', '{external_id}', external_id => '{external_id}'),
                note_names('{{default,default}}', '{{user,problem}}', '{{70{user},80{problem}}}', array['{}', '{}'])",
        USERS[user], PROBLEMS[problem]
    );
    rows(&connect(dashboard.app.database_url()).await, &sql).await;
}

/// Waits until the table has exactly the rows with these external ids.
async fn until_rows(dashboard: &Dashboard, expected: &str) {
    let ids = "[...document.querySelectorAll('tr[data-key] a.code')].map((one) => one.innerText).join(' ')";
    dashboard.browser.until(&format!("{ids} === '{expected}'")).await;
}

#[test]
#[ignore = "slow"]
fn a_hanging_submission_is_found_from_a_users_name_in_three_clicks() {
    on_dashboard(async |dashboard| {
        let browser = &dashboard.browser;
        let database = connect(dashboard.app.database_url()).await;
        submit(dashboard, 1, 0, 0, ACCEPTED).await;
        submit(dashboard, 2, 2, 0, ACCEPTED).await;
        submit(dashboard, 3, 1, 0, "// verdict: ac, slow 1000000s").await;
        until(&database, "select count(*) from judge_attempts where answered_at is not null", "3").await;
        // The service indexes without being asked.
        until(&database, "select count(*) from submission_search", "3").await;
        dashboard.go("").await;
        browser.clicks();

        browser.press("nav a[href$=submissions]").await;
        browser.write("main [name=q]", "EMILEzo\n").await;
        until_rows(dashboard, "3").await;
        browser.press("tr[data-key] a.code").await;
        browser.until_it_says("The judge will send the result.").await;
        browser.until_it_says("Émile Zola").await;
        assert_eq!(browser.clicks(), 3);
        dashboard.check("task-hanging-submission").await;

        // Only matching rows are announced, and none appears by itself.
        dashboard.go("submissions?q=阳娜").await;
        for (external_id, user) in [(4, 2), (5, 0), (6, 0)] {
            submit(dashboard, external_id, user, 1, ACCEPTED).await;
        }
        browser.until("document.querySelector('#new-rows').innerText === '2 new'").await;
        until_rows(dashboard, "1").await;
        rows(&database, "select note_names('{default,default}', '{user,problem}', '{700,801}', array[repeat('阳娜', 100), repeat('W', 200)])").await;
        browser.press("#new-rows button").await;
        until_rows(dashboard, "6 5 1").await;
        for width in [1440, 1024, 390] {
            browser.size(width, 900).await;
            let overflow = "return [...document.querySelectorAll('html, main .scroll')].map((one) => one.scrollWidth > one.clientWidth)";
            assert_eq!(browser.run(overflow).await, json!([false, false]), "long names at {width} px");
        }
    });
}

#[test]
#[ignore = "slow"]
fn a_problem_is_rejudged_compared_and_applied_but_for_one_in_seven_clicks() {
    on_dashboard(async |dashboard| {
        let browser = &dashboard.browser;
        let database = connect(dashboard.app.database_url()).await;
        for (external_id, user, problem, source) in
            [(1, 0, 0, ACCEPTED), (2, 1, 0, ACCEPTED), (3, 2, 0, "// verdict: tle"), (4, 0, 1, ACCEPTED)]
        {
            submit(dashboard, external_id, user, problem, source).await;
        }
        let verdicts = "select string_agg(left(coalesce(verdict, '-'), 1), '' order by external_id) from submissions where tenant = 'default'";
        until(&database, verdicts, "aata").await;
        rows(&database, "update judge_requests set body = regexp_replace(body, 'verdict: [a-z]+', 'verdict: wa')")
            .await;
        dashboard.go("").await;
        browser.clicks();

        browser.press("nav a[href$=rejudges]").await;
        browser.press("[data-opens]").await;
        browser.until("document.activeElement.name === 'selection.problem_id'").await;
        browser.keys("shortest path").await;
        browser.press("form.act button").await;
        browser.until_it_says("3 match. They'll be rejudged for comparison.").await;
        browser.press("dialog button[value=yes]").await;
        browser.until_it_says("An operator can now apply or discard the new verdicts.").await;
        browser.press("tr:has(a[title^='Émile']) [data-applies]").await;
        let row =
            browser.run("return document.querySelector('tr[data-key]').innerText.trim().replace(/\\s+/g, ' ')").await;
        assert_eq!(row, "1 欧阳 娜娜 Shortest Path cpp Accepted Wrong answer Not applied");
        assert_eq!(rows(&database, verdicts).await, ["aata"]);
        dashboard.check("task-rejudge").await;
        browser.press("form[data-url$=':apply'] button").await;
        browser.until_it_says("2 verdicts will change.").await;
        browser.press("dialog button[value=yes]").await;
        browser.until_it_says("The new verdicts were applied").await;
        assert_eq!(rows(&database, verdicts).await, ["wawa"]);
        assert_eq!(browser.clicks(), 7);

        browser.press("[data-facet='change=loses_accepted']").await;
        until_rows(dashboard, "1 2").await;
        browser.press("a.new-verdict").await;
        browser.until_it_says("This is a hidden submission").await;
        browser.until("document.querySelector('#source pre') && !document.querySelector('main form.act')").await;

        dashboard.open_form("rejudges").await;
        browser.write("[name='selection.problem_id']", "800").await;
        browser.press("form.act > details:not(.more-filters) > summary").await;
        browser.press("[data-group=tests] summary").await;
        browser.write("[name='patch.test']", "{").await;
        let message = "document.querySelector(\"[name='patch.test']\").validationMessage";
        browser.until(&format!("{message}.startsWith(`This isn't valid JSON`)")).await;
        // Backspace.
        browser.write("[name='patch.test']", "\u{e003}").await;
        browser.write("[name='patch.limits.user.runtime.cpuTime']", "2000").await;
        browser.press("form.act button").await;
        browser.until_it_says("The patch is valid for all 3 requests").await;
    });
}

#[test]
#[ignore = "slow"]
fn the_box_in_the_header_covers_all_pages_and_the_confirmation_lists_what_is_applied() {
    on_dashboard(async |dashboard| {
        let browser = &dashboard.browser;
        let database = connect(dashboard.app.database_url()).await;
        for (external_id, user) in (1..).zip([0, 1, 0, 1, 1]) {
            submit(dashboard, external_id, user, 0, ACCEPTED).await;
        }
        let verdicts = "select string_agg(left(coalesce(verdict, '-'), 1), '' order by external_id) from submissions where tenant = 'default'";
        until(&database, verdicts, "aaaaa").await;
        rows(&database, "update judge_requests set body = regexp_replace(body, 'verdict: [a-z]+', 'verdict: wa')")
            .await;
        dashboard.open_form("rejudges").await;
        browser.write("[name='selection.problem_id']", "800").await;
        browser.press("form.act button").await;
        browser.press("dialog button[value=yes]").await;
        browser.until_it_says("An operator can now apply or discard the new verdicts.").await;
        let batch = format!("rejudges/{}", rows(&database, "select id from rejudge_batches").await[0]);
        submit(dashboard, 6, 0, 0, ACCEPTED).await;
        let confirmation_lists = async |expected: &str| {
            browser.press("form[data-url$=':apply'] button").await;
            let listed =
                "[...document.querySelectorAll('dialog td:first-child')].map((one) => one.innerText).join(' ')";
            browser.until(&format!("{listed} === '{expected}'")).await;
        };

        // With a filter, it covers all that the filter shows.
        dashboard.go(&format!("{batch}?limit=1&user_id=701")).await;
        browser.press("[data-all]").await;
        confirmation_lists("1 3").await;

        dashboard.go(&format!("{batch}?limit=2")).await;
        browser.press("[data-all]").await;
        browser.press("[data-applies]").await;
        confirmation_lists("1").await;
        browser
            .until("/^1 verdict will change.*still use the old tests: 1/.test(document.querySelector('dialog p').innerText)")
            .await;
        dashboard.check("apply-confirmation").await;
        browser.press("dialog button[value=yes]").await;
        browser.until_it_says("The new verdicts were applied").await;
        until(&database, verdicts, "waaaaa").await;
        browser.until("document.querySelectorAll('#arrived a').length === 1").await;
    });
}
