//! The dashboard says what to do: on a new installation, after a mistake, and while a notice is urgent.

use super::{json, on_dashboard};
use crate::harness::database::until;
use crate::harness::problems::{upload_zip, zip_of_pairs};

const MARKED: &str = "[...document.querySelectorAll('[aria-invalid=true]')].map((field) => field.name)";

#[test]
fn a_new_user_is_shown_what_to_do_and_a_mistake_is_named_by_its_label() {
    on_dashboard(async |dashboard| {
        let browser = &dashboard.browser;
        // The lanes are in the longest group. A browser's own bars leave this much of a screen of 1366 × 768.
        browser.size(1366, 650).await;
        let menu = "const menu = document.querySelector('#menu'); return menu.scrollHeight - menu.clientHeight";
        assert_eq!(browser.run(menu).await, 0);
        browser.write("tr[data-key=default] [name=in_flight_cap]", "7\n").await;
        browser.until("/Cap\\s+7/.test(document.querySelector('dialog')?.innerText)").await;
        browser.press("dialog button[value=yes]").await;
        until(&dashboard.app.database.client, "select name from lanes where in_flight_cap = 7", "default").await;
        // Saving one field leaves alone what someone else has changed since, even in a field that was typed in.
        browser.until("document.querySelector('[form=lane-default][name=in_flight_cap]').defaultValue === '7'").await;
        browser.write("[form=lane-default][name=weight]", "0\n").await;
        browser.press("dialog button.plain").await;
        browser.press("#lane-default [type=reset]").await;
        dashboard.app.database.execute("update lanes set in_flight_cap = 9, weight = 3 where name = 'default'").await;
        browser
            .until("[...document.querySelectorAll('[form=lane-default]')].map((one) => one.value).join() === '3,9,0'")
            .await;
        browser.write("[form=lane-default][name=reserve]", "\u{e009}a\u{e000}01\n").await;
        browser.until("document.querySelector('dialog dl')?.textContent === 'Reserve01'").await;
        dashboard.app.database.execute("update lanes set in_flight_cap = 8 where name = 'default'").await;
        browser.press("dialog button[value=yes]").await;
        let lane = "select weight, in_flight_cap, reserve from lanes where name = 'default'";
        until(&dashboard.app.database.client, lane, "3 8 1").await;

        dashboard.go("").await;
        for width in [390, 1280] {
            browser.size(width, 900).await;
            dashboard.check(&format!("first-steps-{width}")).await;
            let top = "return document.querySelector('#first-steps').getBoundingClientRect().top < 200";
            assert_eq!(browser.run(top).await, true, "{width}");
        }
        browser.press("#first-steps a").await;
        browser.until("document.activeElement.name === 'zip'").await;
        dashboard.go("submissions").await;
        browser.until_it_says("Upload a problem first").await;
        let zip = zip_of_pairs(&[("1", "1")]);
        upload_zip(&dashboard.app.database.pool, "default", "sum", &zip, Default::default()).await.unwrap();
        dashboard.go("submissions").await;
        browser.until_it_says("Open a problem to submit").await;
        dashboard.go("submissions?user_id=ann").await;
        browser.until_it_says("remove a filter").await;

        dashboard.go("results?course_id=cs1&contest_id=spring").await;
        browser.until_it_says("Course must not be given together with a contest").await;
        assert_eq!(browser.run(&format!("return {MARKED}")).await, json!(["course_id"]));
        dashboard.check("wrong-filter").await;
        browser.press("#wrong-filters a").await;
        browser.until("location.search === '?contest_id=spring'").await;

        dashboard.open_form("rejudges").await;
        browser.press("form.act button").await;
        browser.until_it_says("Fill in at least one of these fields: Problem, User, Contest, Course").await;
        browser.press("dialog button").await;
        browser.until("document.activeElement.name === 'selection.problem_id'").await;
        browser.write("[name='selection.scope.course']", "cs1").await;
        browser.press("form.act button").await;
        browser.until_it_says("0 match.").await;
        assert_eq!(browser.run(&format!("return {MARKED}")).await, json!([]));

        dashboard.open_form("tokens").await;
        browser.write("main [name=name]", "site").await;
        browser.run("document.querySelector('[name=expires_at]').value = '2020-01-01T10:00'").await;
        browser.press("form.act button").await;
        browser.until_it_says("Expires (UTC) must be in the future").await;
        assert_eq!(browser.run(&format!("return {MARKED}")).await, json!(["expires_at"]));
    });
}

#[test]
fn every_page_counts_urgent_notices() {
    on_dashboard(async |dashboard| {
        let browser = &dashboard.browser;
        let is_urgent = "document.querySelector('#urgent-count').checkVisibility()";
        dashboard.go("audit").await;
        browser.until(&format!("(pollCounts(), !{is_urgent})")).await;
        dashboard.refuse_two().await;
        browser.until(&format!("(pollCounts(), {is_urgent})")).await;
        for page in ["lanes", "settings", "nowhere"] {
            dashboard.go(page).await;
            browser.until_it_says("Urgent: 1").await;
        }

        let other = json!({ "name": "other", "tenant": "other", "role": "viewer" });
        dashboard.switch_to(dashboard.call("/v1/admin/tokens", &other).await["token"].as_str().unwrap()).await;
        browser.until(&format!("!{is_urgent}")).await;
    });
}
