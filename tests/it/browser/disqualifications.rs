//! A jury disqualifies a user who hasn't submitted in the contest yet, then everywhere, and reinstates the user.

use super::{ACCEPTED, on_dashboard};
use crate::delivery::journey::read_until;

#[test]
fn a_user_is_disqualified_and_reinstated() {
    on_dashboard(async |dashboard| {
        let browser = &dashboard.browser;
        let id = dashboard.submit("copied", ACCEPTED).await;
        read_until(&dashboard.app, &id, "judged").await;
        let submission = format!("/v1/submissions/{id}");
        let user = dashboard.read(&submission).await["user_id"].as_str().unwrap().to_owned();

        for (rows, contest, preview) in [(1, "next", "0 match."), (2, "", "1 match.")] {
            dashboard.open_form("disqualifications").await;
            browser.write("#disqualify [name=user_id]", &user).await;
            browser.write("#disqualify [name=contest_id]", &format!("{contest}\n")).await;
            browser.until_it_says(preview).await;
            browser.write("dialog [name=reason]", "jury account").await;
            browser.press("dialog button[value=yes]").await;
            browser.until(&format!("document.querySelectorAll('tr[data-key]').length === {rows}")).await;
        }
        browser.until_it_says("jury account").await;
        let pages = [
            ("disqualifications", "disqualifications#disqualify".to_owned()),
            ("submission-disqualified", format!("submissions/{id}")),
        ];
        dashboard.check_in_all_views(&pages).await;
        dashboard.go("look?language=en&to=settings").await;
        dashboard.go(&format!("submissions/{id}")).await;
        browser.until_it_says("The user is disqualified").await;

        dashboard.go("disqualifications").await;
        browser.press("tr[data-key] button").await;
        browser.until_it_says("1 match.").await;
        browser.press("dialog button[value=yes]").await;
        browser.until("document.querySelectorAll('tr[data-key]').length === 1").await;
        assert_eq!(dashboard.read("/v1/admin/disqualifications").await["items"][0]["contest_id"], "next");
        assert!(dashboard.read(&submission).await["excluded_at"].is_null());
    });
}
