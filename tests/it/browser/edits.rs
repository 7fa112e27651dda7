//! A form saves only what was edited and shows what's stored, and a page whose subject is gone says so.

use super::{ADMIN_TOKEN, Dashboard, json, on_dashboard};
use crate::harness::database::until;

/// Selects a field's text, so that typing replaces it.
const SELECT_ALL: &str = "\u{e009}a\u{e000}";
const BACKSPACE: &str = "\u{e003}";

impl Dashboard {
    async fn replace_text(&self, field: &str, text: &str) {
        self.browser.write(field, &format!("{SELECT_ALL}{text}")).await;
    }

    async fn save_form(&self, form: &str) {
        self.browser.press(&format!("{form} button")).await;
        self.browser.press("dialog button[value=yes]").await;
    }

    async fn until_value(&self, field: &str, value: &str) {
        self.browser.until(&format!("document.querySelector('{field}').value === '{value}'")).await;
    }

    /// Waits until exactly these fields are marked as unsaved.
    async fn until_unsaved(&self, names: &str) {
        let marked = "[...document.querySelectorAll('[data-unsaved]')].map((one) => one.querySelector('[name]').name)";
        self.browser.until(&format!("{marked}.join() === '{names}'")).await;
    }
}

#[test]
#[ignore = "slow"]
fn two_tabs_edit_an_endpoint_without_overwriting_each_other() {
    const FORM: &str = "form[data-method=PATCH]";
    const OTHER_TYPES: &str = "[name=event_types][data-kind=list]";
    on_dashboard(async |dashboard| {
        let browser = &dashboard.browser;
        let database = &dashboard.app.database.client;
        let stored = "select url, concurrency_max from webhook_endpoints";
        dashboard.call("/v1/admin/webhooks", &json!({ "name": "site", "url": "https://site.test/0" })).await;
        let save_url = async |url: &str| {
            dashboard.replace_text("[name=url]", url).await;
            dashboard.save_form(FORM).await;
            browser.until(&format!("document.querySelector('[name=url]').defaultValue === '{url}'")).await;
        };
        dashboard.go("webhooks/site").await;
        save_url("https://site.test/a").await;
        browser.write("[name=concurrency_max]", "3").await;
        let [ann, bob] = browser.open_tab().await;
        dashboard.go("webhooks/site").await;
        save_url("https://site.test/b").await;

        browser.switch_tab(&ann).await;
        dashboard.until_value("[name=url]", "https://site.test/b").await;
        dashboard.until_unsaved("concurrency_max").await;
        dashboard.save_form(FORM).await;
        until(database, stored, "https://site.test/b 3").await;
        browser.until("document.querySelector('[name=concurrency_max]').defaultValue === '3'").await;

        // Both edit the URL. The live update that Ann gets meanwhile must not hide the conflict.
        dashboard.replace_text("[name=url]", "https://site.test/late").await;
        browser.switch_tab(&bob).await;
        dashboard.until_value("[name=concurrency_max]", "3").await;
        dashboard.replace_text("[name=concurrency_max]", "4").await;
        save_url("https://site.test/first").await;
        browser.switch_tab(&ann).await;
        dashboard.until_value("[name=concurrency_max]", "4").await;
        dashboard.save_form(FORM).await;
        browser.until_it_says("in the meantime; discard your edits").await;
        dashboard.check("edit-conflict").await;
        browser.press("dialog button").await;
        until(database, stored, "https://site.test/first 4").await;
        browser.press("[type=reset]").await;
        dashboard.until_value("[name=url]", "https://site.test/first").await;

        browser.write(OTHER_TYPES, "Oops").await;
        dashboard.save_form(FORM).await;
        browser.until_it_says("Oops is no built-in event type").await;
        browser.press("dialog button").await;
        browser.press("[name=event_types][value=Oops]").await;
        browser.press("[name=event_types][value=SubmissionJudged]").await;
        dashboard.save_form(FORM).await;
        until(database, "select event_types from webhook_endpoints", "{SubmissionJudged}").await;

        assert_eq!(dashboard.app.send("DELETE", "/v1/admin/webhooks/site", ADMIN_TOKEN, &[], "").await.status, 204);
        browser.until("document.querySelector('h1').innerText === 'It does not exist'").await;
        browser.until("document.querySelector('#live[data-state=still]') && !main.querySelector('form')").await;
    });
}

#[test]
#[ignore = "slow"]
fn an_open_cutover_page_does_not_undo_a_rollback() {
    on_dashboard(async |dashboard| {
        let browser = &dashboard.browser;
        dashboard.go("cutover").await;
        browser.press("main summary").await;
        dashboard.app.database.execute("insert into cutover_rules (tenant, percent) values ('default', 0)").await;
        browser.write("[name=percent]", "50").await;
        dashboard.save_form("form[data-method=PATCH]").await;
        browser.until_it_says("in the meantime; discard your edits").await;
        assert_eq!(dashboard.read("/v1/admin/cutover").await["percent"], 0);
    });
}

#[test]
#[ignore = "slow"]
fn an_unsaved_lane_looks_unsaved_until_it_is_saved() {
    const WEIGHT: &str = "[form=lane-contest][name=weight]";
    const RESERVE: &str = "[form=lane-default][name=reserve]";
    on_dashboard(async |dashboard| {
        let browser = &dashboard.browser;
        let database = &dashboard.app.database.client;
        let stored = "select string_agg(weight || '/' || reserve, ' ' order by name) from lanes
                      where name in ('contest', 'default')";
        dashboard.replace_text(WEIGHT, "30").await;
        browser.press("#lane-contest button").await;
        browser.press("dialog button.plain").await;
        dashboard.save_form("form[data-url$='contest:pause']").await;
        browser.until("document.querySelector('tr[data-key=contest]').innerText.includes('Paused')").await;

        dashboard.replace_text(RESERVE, "600").await;
        dashboard.save_form("#lane-default").await;
        browser.until_it_says("must be at most 511").await;
        browser.press("dialog button").await;
        dashboard.replace_text(RESERVE, "5").await;
        dashboard.save_form("#lane-default").await;
        browser.until(&format!("document.querySelector('{RESERVE}').defaultValue === '5'")).await;
        dashboard.until_unsaved("weight").await;
        dashboard.until_value(WEIGHT, "30").await;
        until(database, stored, "8/0 4/5").await;
        browser.until("document.querySelector('tr[data-key=contest]').innerText.includes('Not saved')").await;
        for (width, colours) in [(390, "dark"), (1280, "light")] {
            browser.prefer(colours).await;
            browser.size(width, 900).await;
            dashboard.check(&format!("lane-unsaved-{width}")).await;
        }

        dashboard.replace_text(RESERVE, BACKSPACE).await;
        dashboard.save_form("#lane-default").await;
        dashboard.until_value(RESERVE, "0").await;
        dashboard.save_form("#lane-contest").await;
        until(database, stored, "30/0 4/0").await;
        dashboard.until_unsaved("").await;
    });
}

#[test]
#[ignore = "slow"]
fn a_fix_in_the_quarantine_returns_to_the_list() {
    on_dashboard(async |dashboard| {
        let browser = &dashboard.browser;
        let database = &dashboard.app.database;
        dashboard.call("/v1/admin/lanes/default:pause", &json!(null)).await;
        dashboard.submit("one", super::ACCEPTED).await;
        let quarantine = "update outbox_events set quarantined_at = clock_timestamp(), last_error = 'no'
                          where destination = 'judge:default' and published_at is null returning event_id::text";
        let row = database.row(quarantine).await;
        dashboard.go(&format!("quarantine/{row}")).await;
        dashboard.save_form("form[data-url$=':redrive']").await;
        browser.until("location.pathname.endsWith('/quarantine') && document.querySelector('.empty')").await;
    });
}
