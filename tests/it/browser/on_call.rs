//! Tasks of whoever is on call, with the number of clicks that each takes.

use judge_relay_lab::variables::ADMIN_TOKEN;
use serde_json::{Value, json};

use super::{Dashboard, on_dashboard};
use crate::harness::app::TestApp;
use crate::harness::database::{connect, rows, until};

/// Waits until the audit log shows exactly these actors with these targets.
async fn until_entries(dashboard: &Dashboard, expected: &str) {
    let entries = "[...document.querySelectorAll('tr[data-key]')].map(({ cells }) => `${cells[1].innerText} ${cells[3].innerText}`)";
    dashboard.browser.until(&format!("{entries}.join(', ') === '{expected}'")).await;
}

#[test]
#[ignore = "slow"]
fn a_lane_is_paused_in_two_clicks_also_on_a_phone() {
    on_dashboard(async |dashboard| {
        let browser = &dashboard.browser;
        let database = connect(dashboard.app.database_url()).await;
        for (width, lane, paused) in [(1440, "contest", "contest"), (390, "rejudge", "contest rejudge")] {
            browser.size(width, 844).await;
            dashboard.go("").await;
            browser.clicks();
            browser.press(&format!("#lanes tr[data-key={lane}] button")).await;
            browser.press("dialog button[value=yes]").await;
            until(&database, "select string_agg(name, ' ' order by name) from lanes where paused", paused).await;
            browser.until_it_says(&format!("Lane {lane} is paused")).await;
            assert_eq!(browser.clicks(), 2);
        }

        // On a phone, the other pages are behind the menu.
        browser.press("button.menu").await;
        dashboard.keep_picture("phone-menu").await;
        browser.press("nav details:has([href$=actors]) summary").await;
        browser.press("nav a[href$=actors]").await;
        browser.press("#way summary").await;
        browser.press("tbody[data-key=PelReaper] button").await;
        browser.press("dialog button[value=yes]").await;
        until(&database, "select target from operator_actions where action = 'actor.restart'", "PelReaper").await;
    });
}

#[test]
#[ignore = "slow"]
fn who_paused_a_lane_is_found_in_three_clicks() {
    on_dashboard(async |dashboard| {
        let browser = &dashboard.browser;
        let database = connect(dashboard.app.database_url()).await;
        for action in ["default:pause", "default:resume", "contest:pause"] {
            dashboard.call(&format!("/v1/admin/lanes/{action}"), &Value::Null).await;
        }
        // The dates are in the future, because retention would remove old entries.
        let people = "update operator_actions set actor = case target when 'contest' then 'Ann' else 'Bo' end,
                          at = case target when 'contest' then '2090-03-02 01:00Z' else '2090-03-01 15:00Z' end::timestamptz";
        rows(&database, people).await;
        dashboard.go("").await;
        browser.clicks();

        browser.press("nav details:has([href$=audit]) summary").await;
        browser.press("nav a[href$=audit]").await;
        browser.write("main [name=q]", "Pause\n").await;
        until_entries(dashboard, "Ann contest, Bo default").await;
        assert_eq!(browser.clicks(), 3);
        dashboard.check("task-who-paused").await;

        dashboard.go("audit?q=default+pause").await;
        until_entries(dashboard, "Bo default").await;
        assert_eq!(dashboard.read("/v1/admin/audit?search=ann+PAUSE").await["items"].as_array().unwrap().len(), 1);
        assert_eq!(dashboard.read("/v1/admin/audit?search=%25").await["items"], json!([]));

        // The search finds the Chinese name of an action, and dates are those of the reader's zone.
        dashboard.go("look?language=zh&zone=Asia/Shanghai&to=audit").await;
        browser.write("main [name=q]", "暂停\n").await;
        until_entries(dashboard, "Ann contest, Bo default").await;
        browser.run("document.querySelector('[name=to]').value = '2090-03-02T00:00'").await;
        browser.press("main form button").await;
        until_entries(dashboard, "Bo default").await;
        browser.until_it_says("2090-03-01 23:00 UTC+8").await;
        browser.until_it_says("结束时间 (Asia/Shanghai)").await;
    });
}

#[test]
#[ignore = "slow"]
fn read_only_access_is_granted_in_five_clicks() {
    on_dashboard(async |dashboard| {
        let browser = &dashboard.browser;
        let permissions = json!({ "permissions": ["clipboardReadWrite", "clipboardSanitizedWrite"] });
        browser.devtools("Browser.grantPermissions", permissions).await;
        dashboard.go("").await;
        browser.clicks();

        browser.press("nav details:has([href$=tokens]) summary").await;
        browser.press("nav a[href$=tokens]").await;
        browser.press("[data-opens]").await;
        browser.keys("jury screen").await;
        browser.press("form[data-reveal] button").await;
        browser.press("dialog [data-copy]").await;
        assert_eq!(browser.clicks(), 5);
        browser.until_it_says("Copied").await;
        dashboard.check("task-read-only-access").await;
        let token = browser.run("return navigator.clipboard.readText()").await;
        browser.keys("\u{e00c}").await;
        browser.until("!document.querySelector('dialog')").await;

        dashboard.switch_to(token.as_str().unwrap()).await;
        browser.until("document.querySelector('.who').innerText.includes('viewer')").await;
        browser.until("document.querySelector('tr[data-key=default]') && !document.querySelector('form.act')").await;
    });
}

#[actix::test]
#[ignore = "slow"]
async fn an_actor_is_crashed_in_two_clicks_and_seen_to_be_back() {
    let app = TestApp::builder().variable("JUDGE_RELAY_DRILLS", "true").in_process().await;
    let dashboard = Dashboard::open(app, ADMIN_TOKEN).await;
    let browser = &dashboard.browser;
    let card = "document.querySelector('.way [data-key=ResultApplier]')";
    dashboard.go("actors").await;
    browser.until(&format!("{card}?.innerText.includes('No crashes')")).await;
    browser.clicks();
    browser.press(".way [data-key=ResultApplier] button").await;
    browser.press("dialog button[value=yes]").await;
    browser.until(&format!("{card}.matches('.crashed') && {card}.innerText.includes('Restarted')")).await;
    assert_eq!(browser.clicks(), 2);
    dashboard.check_in_all_views(&[("actor-crashed", "actors".to_owned())]).await;
}
