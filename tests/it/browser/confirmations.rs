//! A confirmation covers exactly what it showed, and the report afterward says what really happened.

use judge_relay_fake_controller::{StatusAnswer, When};
use serde_json::{Value, json};

use super::{ACCEPTED, Dashboard, on_dashboard};
use crate::delivery::journey::read_until;
use crate::harness::database::{connect, pool, rows, until};
use crate::harness::problems::upload_pairs;

const YES: &str = "dialog button[value=yes]";

/// The next request that isn't a dry run reaches the service, but its response is lost.
const LOSE_A_RESPONSE: &str = "
    const original = fetch;
    window.fetch = async (url, request) => {
        const response = await original(url, request);
        if (typeof request?.body !== 'string' || request.body.includes('dry_run')) return response;
        window.fetch = original;
        throw new TypeError('Failed to fetch');
    };";

async fn close_dialog(dashboard: &Dashboard) {
    dashboard.browser.press("dialog button.plain").await;
    dashboard.browser.until("!document.querySelector('dialog')").await;
}

#[test]
#[ignore = "slow"]
fn a_bulk_action_spares_arrivals_and_reports_what_it_changed() {
    on_dashboard(async |dashboard| {
        let browser = &dashboard.browser;
        let database = connect(dashboard.app.database_url()).await;
        let states = "select string_agg(state, ' ' order by created_at) from submissions where tenant = 'default'";
        dashboard.call("/v1/admin/lanes/default:pause", &Value::Null).await;
        let first = dashboard.submit("first", ACCEPTED).await;
        dashboard.submit("second", ACCEPTED).await;
        dashboard.go("submissions?state=open&problem_id=1000").await;
        browser.press("form[data-url$='submissions:cancel']:not([data-with-chosen]) button").await;
        browser.until_it_says("Cancel 2 submissions?").await;
        let late = dashboard.submit("late", ACCEPTED).await;
        browser.press(YES).await;
        browser.until_it_says("Cancel 2 submissions: done").await;
        assert_eq!(rows(&database, states).await, ["cancelled cancelled pending"]);

        browser.until("document.querySelectorAll('tr[data-key]').length === 1").await;
        browser.press(&format!("input[value='{late}']")).await;
        browser.press("form[data-url$='submissions:cancel'][data-with-chosen] button").await;
        browser.until_it_says("Cancel 1 submission?").await;
        dashboard.call("/v1/admin/lanes/default:resume", &Value::Null).await;
        read_until(&dashboard.app, &late, "judged").await;
        browser.press(YES).await;
        browser.until_it_says("Nothing was changed").await;
        browser.until(&format!("document.querySelector('dialog a[href*=\"{late}\"]')")).await;
        dashboard.check("nothing-was-changed").await;

        // A comparison undoes a cancellation.
        dashboard.go("submissions?state=cancelled").await;
        browser.press(&format!("input[value='{first}']")).await;
        browser.press("form[data-url$='rejudge-batches'][data-with-chosen] button").await;
        browser.until_it_says("Rejudge 1 submission?").await;
        browser.press(YES).await;
        browser.until_it_says("An operator can now apply or discard the new verdicts.").await;
        browser.press("form[data-url$=':apply'] button").await;
        browser.press(YES).await;
        until(&database, states, "judged cancelled judged").await;
    });
}

#[test]
#[ignore = "slow"]
fn trying_again_after_a_lost_response_creates_no_second_batch() {
    on_dashboard(async |dashboard| {
        let browser = &dashboard.browser;
        let database = connect(dashboard.app.database_url()).await;
        let id = dashboard.submit("one", ACCEPTED).await;
        read_until(&dashboard.app, &id, "judged").await;
        dashboard.open_form("rejudges").await;
        browser.write("[name='selection.problem_id']", "1000").await;
        browser.press("[name=shadow]").await;
        browser.run(LOSE_A_RESPONSE).await;
        browser.press("form.act button").await;
        browser.until_it_says("1 match.").await;
        let late = dashboard.submit("late", ACCEPTED).await;
        browser.press(YES).await;
        browser.until_it_says("Try again in a moment.").await;
        close_dialog(dashboard).await;

        browser.press("form.act button").await;
        browser.until_it_says("1 match.").await;
        browser.press(YES).await;
        browser.until("/rejudges\\/[0-9a-f-]{36}$/.test(location.pathname)").await;
        until(&database, "select string_agg(state || item_count, ' ') from rejudge_batches", "done1").await;
        assert_eq!(rows(&database, &format!("select generation from submissions where id = '{late}'")).await, ["1"]);
    });
}

#[test]
#[ignore = "slow"]
fn the_same_action_long_after_a_lost_response_is_a_new_one() {
    on_dashboard(async |dashboard| {
        let browser = &dashboard.browser;
        let database = connect(dashboard.app.database_url()).await;
        let id = dashboard.submit("one", ACCEPTED).await;
        read_until(&dashboard.app, &id, "judged").await;
        dashboard.open_form("rejudges").await;
        browser.write("[name='selection.problem_id']", "1000").await;
        browser.run(LOSE_A_RESPONSE).await;
        browser.press("form.act button").await;
        browser.press(YES).await;
        browser.until_it_says("Try again in a moment.").await;
        close_dialog(dashboard).await;

        browser.run("const now = Date.now; Date.now = () => now() + RETRY_WITHIN_MS").await;
        browser.press("form.act button").await;
        browser.press(YES).await;
        until(&database, "select count(*) from rejudge_batches", "2").await;
    });
}

#[test]
#[ignore = "slow"]
fn a_stale_comparison_is_repeated_and_two_tabs_share_its_ticks() {
    on_dashboard(async |dashboard| {
        let url = dashboard.app.database_url().to_owned();
        let browser = &dashboard.browser;
        let database = connect(&url).await;
        let pool = pool(&url, 1);
        let verdicts = "select string_agg(verdict, ' ' order by verdict) from submissions where tenant = 'default'";
        upload_pairs(&pool, "default", "sum", &[("1 2", "3")]).await;
        for user in ["ann", "bo"] {
            rows(&database, &format!("select enqueue_source('sum', '{user}', 'cpp', '{ACCEPTED}', '{user}')")).await;
        }
        until(&database, verdicts, "accepted accepted").await;
        rows(&database, "update judge_requests set body = replace(body, 'verdict: accepted', 'verdict: wa')").await;
        let comparison = json!({ "selection": { "problem_id": "sum" }, "shadow": true });
        let batch = dashboard.call("/v1/admin/rejudge-batches", &comparison).await["id"].as_str().unwrap().to_owned();
        dashboard.go(&format!("rejudges/{batch}")).await;
        browser.until_it_says("An operator can now apply or discard the new verdicts.").await;
        browser.press("form[data-url$=':apply'] button").await;
        browser.until_it_says("2 verdicts will change.").await;
        upload_pairs(&pool, "default", "sum", &[("1 2", "3"), ("2 2", "4")]).await;
        browser.press(YES).await;
        browser.until_it_says("which now has version 2").await;
        close_dialog(dashboard).await;
        browser.until_it_says("This comparison used version 1, but the current version is 2.").await;

        browser.press("#stale button").await;
        browser.press(YES).await;
        browser.until(&format!("!location.pathname.endsWith('{batch}')")).await;
        browser.until_it_says("An operator can now apply or discard the new verdicts.").await;
        browser.run("window.otherTab = open(location.href, '', 'popup')").await;
        let ticked = "otherTab.document.querySelectorAll('[data-applies]:checked').length";
        browser.until(&format!("otherTab.document.readyState === 'complete' && {ticked} === 2")).await;
        browser.press("input[data-applies]").await;
        browser.until(&format!("{ticked} === 1")).await;
        browser.run("otherTab.close()").await;
        browser.press("form[data-url$=':apply'] button").await;
        browser.press(YES).await;
        until(&database, verdicts, "accepted wrong_answer").await;
        browser.until_it_says("Submissions that were left out, and aren't counted here: 1").await;
        browser.until("document.querySelector('[data-change=loses]').innerText === '1'").await;
        dashboard.check_in_all_views(&[("stale-comparison", format!("rejudges/{batch}"))]).await;
    });
}

#[test]
#[ignore = "slow"]
fn an_erasure_in_one_course_says_what_remains() {
    on_dashboard(async |dashboard| {
        let browser = &dashboard.browser;
        let database = connect(dashboard.app.database_url()).await;
        dashboard.call("/v1/admin/lanes/default:pause", &Value::Null).await;
        for course in ["cs1", "cs2"] {
            let id = dashboard.submit(course, ACCEPTED).await;
            let enrol = format!("update submissions set user_id = 'bob', course_id = '{course}' where id = '{id}'");
            rows(&database, &enrol).await;
        }
        let says_what_remains =
            "/Submissions that remain: 1\\s+course.*\\s+cs2/i.test(document.querySelector('dialog')?.innerText)";
        dashboard.go("results?course_id=cs1&user_id=bob").await;
        browser.press("[data-opens=erase]").await;
        browser.press("#erasure button").await;
        browser.until(says_what_remains).await;
        browser.write("dialog [name=typed_id]", "bob").await;
        browser.press(YES).await;
        browser.until_it_says("The user has been erased from cs1.").await;
        browser.until(says_what_remains).await;
        dashboard.check("partial-erasure").await;
    });
}

#[test]
#[ignore = "slow"]
fn a_batch_and_a_submission_say_why_they_wait() {
    on_dashboard(async |dashboard| {
        let browser = &dashboard.browser;
        let id = dashboard.submit("one", ACCEPTED).await;
        read_until(&dashboard.app, &id, "judged").await;
        dashboard.call("/v1/admin/lanes/rejudge:pause", &Value::Null).await;
        let batch = dashboard.call("/v1/admin/rejudge-batches", &json!({ "selection": { "ids": [id] } })).await;
        dashboard.go(&format!("rejudges/{}", batch["id"].as_str().unwrap())).await;
        browser.until_it_says("Lane rejudge is paused, so these rejudges wait").await;

        dashboard.go(&format!("submissions/{id}")).await;
        assert_eq!(browser.run("return document.querySelector('.where [data-code]')").await, Value::Null);
        let outage = StatusAnswer { status: 503, ..StatusAnswer::default() };
        dashboard.app.fake().set(|switches| switches.create_status = When::Always.with(outage));
        dashboard.submit("other", ACCEPTED).await;
        browser.until_it_says("This may be delaying it:").await;
        dashboard.check("delayed-submission").await;
    });
}
