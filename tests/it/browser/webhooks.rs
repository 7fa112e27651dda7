//! The webhook pages, from the creation of an endpoint to its deletion.

use super::{ACCEPTED, ADMIN_TOKEN, Dashboard, json, stack_with};
use crate::webhooks::receiver::Receiver;

#[test]
fn an_administrator_creates_tests_enables_repeats_and_deletes_an_endpoint() {
    let stack = stack_with(&[("JUDGE_RELAY_WEBHOOK_ALLOW", "127.0.0.1"), ("JUDGE_RELAY_WEBHOOK_TIMEOUT_MS", "600000")]);
    actix::System::new().block_on(async {
        let (dashboard, receiver) = (Dashboard::open(stack, ADMIN_TOKEN).await, Receiver::start().await);
        let browser = &dashboard.browser;
        let confirm = async |form: &str| {
            browser.press(&format!("form[{form}] button")).await;
            browser.press("dialog button[value=yes]").await;
        };
        dashboard.go("webhooks").await;
        browser.write("main [name=name]", "backend").await;
        browser.write("[name=url]", &receiver.url()).await;
        confirm("data-reveal").await;
        browser.until_it_says("whsec_").await;

        dashboard.go("webhooks/backend").await;
        browser.run("document.querySelector('[name=event_types]').value = 'SubmissionJudged, Other'").await;
        confirm("data-method=PATCH").await;
        browser.until_it_says("Other is no built-in event type").await;
        browser.press("dialog button").await;
        browser.until_it_says("Change endpoint backend:").await;
        assert_eq!(
            dashboard.read("/v1/admin/webhooks/backend").await["event_types"],
            json!(["SubmissionJudged", "Other"])
        );
        confirm("data-url$=':test'").await;
        receiver.answer(204).await;
        browser.until_it_says("HTTP 204").await;
        dashboard.submit("key", ACCEPTED).await;
        receiver.answer(410).await;
        browser.until_it_says("The receiver answered 410.").await;
        confirm("data-url$=':enable'").await;
        let first = receiver.answer(200).await;
        browser.until_it_says("HTTP 200").await;
        confirm("data-url$=':rotate'").await;
        browser.until_it_says("whsec_").await;

        let pages = [
            ("webhooks", "webhooks"),
            ("webhook", "webhooks/backend"),
            ("webhook-deliveries", "webhooks/backend/deliveries?from=2020-01-01T00:00"),
        ];
        dashboard.check_in_all_views(&pages.map(|(name, page)| (name, page.to_owned()))).await;
        dashboard.go(&format!("look?language=en&to={}", pages[2].1)).await;
        confirm("data-url$=':repeat'").await;
        assert_eq!(receiver.answer(200).await.body, first.body);
        dashboard.go("look?language=zh&to=webhooks").await;
        confirm("data-method=DELETE").await;
        browser.until_it_says("还没有端点").await;
    });
}
