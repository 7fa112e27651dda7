//! The cutover page: the rule, its warning, and a difference.

use super::{ACCEPTED, json, on_dashboard};
use crate::harness::database::{connect, rows, until};

#[test]
#[ignore = "slow"]
fn an_operator_sets_a_watermark_and_sees_where_a_shadow_differs() {
    on_dashboard(async |dashboard| {
        let browser = &dashboard.browser;
        dashboard.go("cutover").await;
        browser.press("main summary").await;
        let save = async || {
            browser.press("form[data-method=PATCH] button").await;
            browser.press("dialog button[value=yes]").await;
        };
        // The open page still shows 100 percent.
        let database = connect(dashboard.app.database_url()).await;
        rows(&database, "insert into cutover_rules (tenant, percent) values ('default', 0)").await;
        browser.run("document.querySelector('[name=live_from]').value = '2099-01-31T12:00:30'").await;
        save().await;
        browser.until_it_says("must come with what goes live at that time").await;
        browser.press("dialog button").await;
        browser.write("[name=add_contests]", "spring, final").await;
        save().await;
        let warning = "Until 2099-01-31 12:00:30 UTC, new submissions are only judged as shadows.";
        browser.until_it_says(warning).await;
        let rule = dashboard.read("/v1/admin/cutover").await;
        assert_eq!((&rule["contests"], &rule["percent"]), (&json!(["spring", "final"]), &json!(0)));
        dashboard.go("").await;
        browser.until_it_says(warning).await;

        dashboard.submit("same", ACCEPTED).await;
        dashboard.submit("different", ACCEPTED).await;
        until(&database, "select count(verdict) from submissions", "2").await;
        let old = "update submission_keys
                   set old_time_ms = 777, old_verdict = case idempotency_key when 'same' then 'accepted' else 'wrong_answer' end";
        rows(&database, old).await;
        dashboard.go("cutover").await;
        browser.until_it_says("50 %").await;
        browser.until_it_says("777 ms").await;
        dashboard.check_in_all_views(&[("cutover", "cutover".to_owned())]).await;
    });
}
