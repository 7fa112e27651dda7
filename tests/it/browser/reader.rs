//! What helps the reader on every page: the time zone, the command palette, and notices of a lost connection or session.

use super::{ACCEPTED, ADMIN_TOKEN, Dashboard, on_dashboard};
use crate::harness::app::TestApp;
use crate::harness::database::{connect, rows, until};
use crate::harness::problems::upload_pairs;
use crate::harness::proxy::Proxy;

const ENTER: &str = "\u{e007}";

#[test]
#[ignore = "slow"]
fn times_are_shown_and_entered_in_the_zone_that_the_reader_picks() {
    on_dashboard(async |dashboard| {
        let browser = &dashboard.browser;
        let database = connect(dashboard.app.database_url()).await;
        dashboard.submit("one", ACCEPTED).await;
        rows(&database, "update submissions set created_at = '2020-03-01 20:00Z'").await;
        dashboard.go("submissions").await;
        browser.until_it_says("2020-03-01 20:00 UTC").await;
        browser.press("#zone").await;
        browser.press("option[value='Asia/Kolkata']").await;
        browser.press("#save").await;
        browser.until_it_says("2020-03-02 01:30 UTC+5:30").await;
        for (from, count) in [("2020-03-02T01:31", 0), ("2020-03-02T01:29", 1)] {
            super::search(browser, &[("from", from)]).await;
            browser.until(&format!("document.querySelectorAll('tr[data-key]').length === {count}")).await;
        }

        dashboard.open_form("tokens").await;
        browser.run("document.querySelector('[name=expires_at]').value = '2099-01-01T05:30'").await;
        browser.write("main [name=name]", "guest\n").await;
        until(&database, "select expires_at = '2099-01-01 00:00Z' from api_tokens", "t").await;
    });
}

#[test]
#[ignore = "slow"]
fn the_palette_opens_pages_searches_and_acts_without_a_mouse() {
    on_dashboard(async |dashboard| {
        let browser = &dashboard.browser;
        let database = connect(dashboard.app.database_url()).await;
        let command = async |text: &str| {
            browser.until("document.readyState === 'complete' && !document.querySelector('dialog')").await;
            browser.keys("/").await;
            browser.until("document.querySelector('dialog.palette')").await;
            browser.keys(text).await;
        };
        command("pause cont").await;
        dashboard.check("palette").await;
        browser.keys(ENTER).await;
        browser.until_it_says("Pause lane contest?").await;
        browser.keys(&format!("\u{e004}{ENTER}")).await;
        until(&database, "select name from lanes where paused", "contest").await;

        command(&format!("parked{ENTER}")).await;
        browser.until("location.pathname.endsWith('/dead-letters')").await;
        command(&format!("Ann Lee{ENTER}")).await;
        browser.until("location.href.endsWith('/submissions?q=Ann+Lee')").await;
        command(&format!("pause\u{e015}{ENTER}")).await;
        browser.until("location.href.endsWith('/audit?q=pause')").await;
        browser.until_it_says("Pause a lane").await;

        upload_pairs(&dashboard.app.database.pool, "default", "week1/sum", &[("1", "1")]).await;
        let submit = "select enqueue_source('week1/sum', 'ann', 'cpp', 'int main(){}'";
        rows(&database, &format!("{submit}, 'a', course_id => 'CS 101')")).await;
        rows(&database, &format!("{submit}, 'b', contest_id => 'spring&fall')")).await;
        until(&database, "select count(search_text) from names where id in ('week1/sum', 'spring&fall')", "2").await;
        for (text, found, arrived) in [
            ("k1/s", "week1/sumProblem", "document.querySelector('h1')?.innerText.startsWith('week1/sum')"),
            ("cs 1", "CS 101Course", "location.href.endsWith('/results?course_id=CS+101')"),
            ("fall", "spring&fallContest", "location.href.endsWith('/results?contest_id=spring%26fall')"),
        ] {
            command(text).await;
            browser.until(&format!("document.querySelector('#command-0').textContent === '{found}'")).await;
            browser.keys(ENTER).await;
            browser.until(arrived).await;
        }
    });
}

#[actix::test]
#[ignore = "slow"]
async fn a_lost_connection_shows_since_when_the_page_is_old() {
    let app = TestApp::builder().in_process().await;
    let proxy = Proxy::before(app.address).await;
    let dashboard = Dashboard::open_at(format!("http://{}", proxy.address()), app, ADMIN_TOKEN).await;
    let browser = &dashboard.browser;
    dashboard.go("wall").await;
    proxy.cut();
    let notice = r"/^Connection lost · This page has not been updated since [-\d ]*\d\d:\d\d:\d\d UTC\.$/";
    browser.until(&format!("{notice}.test(document.querySelector('#outdated').innerText)")).await;
    browser.until("document.querySelector('tr[data-key=default]')").await;
    dashboard.check("connection-lost").await;
    proxy.restore();
    browser.until("document.querySelector('#outdated:empty')").await;
}

#[test]
#[ignore = "slow"]
fn a_revoked_token_does_not_discard_typed_text() {
    on_dashboard(async |dashboard| {
        let browser = &dashboard.browser;
        let database = connect(dashboard.app.database_url()).await;
        dashboard.submit("one", ACCEPTED).await;
        until(&database, "select state from submissions", "judged").await;
        dashboard.switch_to(&dashboard.token("first", "operator").await).await;
        dashboard.open_form("rejudges").await;
        browser.write("[name='selection.problem_id']", "1000").await;
        browser.write("[name=reason]", "a long explanation").await;

        let revoked = dashboard.app.send("DELETE", "/v1/admin/tokens/first", ADMIN_TOKEN, &[], "").await;
        assert_eq!(revoked.status, 204);
        browser.until("document.querySelector('dialog#sign-in')").await;
        dashboard.check("session-ended").await;
        browser.write("dialog [name=token]", &format!("{}\n", dashboard.token("second", "operator").await)).await;
        browser.until("!document.querySelector('dialog')").await;
        browser.press("form.act button").await;
        browser.press("dialog button[value=yes]").await;
        until(&database, "select created_by, reason from rejudge_batches", "second a long explanation").await;
    });
}
