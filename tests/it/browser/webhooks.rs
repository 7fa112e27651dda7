//! The webhook pages, from the creation of an endpoint to its deletion.

use super::{ACCEPTED, ADMIN_TOKEN, Dashboard, FakeConfig, Stack, StackOptions, StoreOptions, json, pictures};
use crate::webhooks::receiver::Receiver;

#[test]
fn an_administrator_creates_tests_enables_repeats_and_deletes_an_endpoint() {
    let variables = [("JUDGE_RELAY_WEBHOOK_ALLOW", "127.0.0.1"), ("JUDGE_RELAY_WEBHOOK_TIMEOUT_MS", "600000")];
    let variables = variables.map(|(name, value)| (name.to_owned(), value.to_owned())).to_vec();
    let stack =
        Stack::start(StackOptions { stores: StoreOptions::disposable(), controller: FakeConfig::default(), variables })
            .unwrap();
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

        for (number, page) in
            ["webhooks", "webhooks/backend", "webhooks/backend/deliveries?from=2020-01-01T00:00"].iter().enumerate()
        {
            dashboard.go(page).await;
            for width in [390, 1280] {
                browser.size(width, 900).await;
                std::fs::write(pictures().join(format!("webhooks-{number}-{width}.png")), browser.picture().await)
                    .unwrap();
                assert_eq!(browser.run(include_str!("checks.js")).await, json!([]), "{page}, {width} px");
            }
        }
        confirm("data-url$=':repeat'").await;
        assert_eq!(receiver.answer(200).await.body, first.body);
        dashboard.go("look?language=zh&to=webhooks").await;
        confirm("data-method=DELETE").await;
        browser.until_it_says("还没有端点").await;
    });
}
