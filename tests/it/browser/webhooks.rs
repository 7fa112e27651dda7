//! The webhook pages, from the creation of an endpoint to its deletion.

use super::{ACCEPTED, ADMIN_TOKEN, Dashboard, json, jury, search};
use crate::events::webhooks::receiver::Receiver;
use crate::harness::app::TestApp;

const VARIABLES: [(&str, &str); 2] =
    [("JUDGE_RELAY_WEBHOOK_ALLOW", "127.0.0.1"), ("JUDGE_RELAY_WEBHOOK_TIMEOUT_MS", "600000")];

#[actix::test]
#[ignore = "slow"]
async fn an_administrator_finds_why_a_webhook_fails() {
    const CAUSE: &str = "<b>Data too long</b> for column 'user' at \
        org.example.backend.verdicts.persistence.VerdictRepositoryImplementation.storeTheVerdictOfSubmission\
        (VerdictRepositoryImplementation.java:120)";
    let app = TestApp::builder().variables(&VARIABLES).in_process().await;
    let dashboard = Dashboard::open(app, ADMIN_TOKEN).await;
    let receiver = Receiver::start().await;
    let browser = &dashboard.browser;
    let endpoint =
        json!({ "name": "backend", "url": receiver.url(), "event_types": ["SubmissionJudged"], "details": true });
    dashboard.call("/v1/admin/webhooks", &endpoint).await;
    jury::submit(&dashboard, 1, 2, 0, ACCEPTED).await;
    receiver.answer(200).await;
    jury::submit(&dashboard, 2, 1, 1, ACCEPTED).await;
    let failed = receiver.next().await.answer_with(500, "Retry-After: 3600\r\n", CAUSE).await;

    dashboard.go("webhooks").await;
    browser.press("tr[data-key=backend] a").await;
    browser.until_it_says("The last request failed.").await;
    browser.until_it_says(CAUSE).await;
    browser.press("form[data-url$=':test'] button").await;
    browser.press("dialog button[value=yes]").await;
    browser.until_it_says("The test event has no result yet.").await;
    receiver.next().await.answer_with(302, "Location: /accounts/login/\r\n", "bad signature").await;
    browser.until_it_says("The redirect leads to /accounts/login/").await;
    browser.until_it_says("The test event failed.").await;
    browser
        .until("document.body.innerText.includes('bad signature') && !document.body.innerText.includes(': done')")
        .await;

    browser.press("a[href$='/deliveries']").await;
    browser.until("document.querySelectorAll('tr[data-key]').length === 2").await;
    search(browser, &[("search", "knap emile")]).await;
    browser.until("document.querySelectorAll('tr[data-key]').length === 1").await;
    browser.until_it_says("Émile Zola").await;
    let submission = browser.run("return document.querySelector('td a[href*=\"submissions/\"]').pathname").await;
    browser.press("form[data-url$=':repeat'] button").await;
    browser.until_it_says("Resend 1 delivery?").await;
    browser.press("dialog button.plain").await;
    let csv = browser.run("return fetch(document.querySelector('a.csv').href).then((file) => file.text())").await;
    assert!(csv.as_str().is_some_and(|csv| csv.lines().count() == 2 && csv.contains(CAUSE)), "{csv}");
    browser.press("tr[data-key] a[href*=position]").await;
    browser.until_it_says("Latest requests").await;
    browser.until_it_says(CAUSE).await;
    let position = browser.run("return location.search").await;
    let delivery = format!("webhooks/backend/deliveries{}", position.as_str().unwrap());
    assert_eq!(dashboard.read(&format!("/v1/admin/{delivery}")).await["items"][0]["payload"], failed.event);
    let payload = browser.run("return document.querySelector('.json').textContent").await;
    assert!(payload.as_str().unwrap().contains(failed.event["id"].as_str().unwrap()), "{payload}");

    let pages = [
        ("webhook-failing", "webhooks/backend".to_owned()),
        ("webhook-failing-deliveries", "webhooks/backend/deliveries".to_owned()),
        ("webhook-delivery", delivery),
        ("submission-webhook", submission.as_str().unwrap().trim_start_matches("/dashboard/").to_owned()),
    ];
    dashboard.check_in_all_views(&pages).await;
    browser.size(1280, 900).await;
    dashboard.go("look?language=en&to=lanes").await;
    dashboard.switch_to(&dashboard.token("the tenant's", "admin").await).await;
    for (_, page) in &pages {
        dashboard.go(page).await;
        browser.until_it_says("only the environment's administrator can see its response").await;
        browser.until("!/Data too long|bad signature|accounts/.test(document.body.innerHTML)").await;
    }
}

#[actix::test]
#[ignore = "slow"]
async fn an_administrator_creates_tests_enables_repeats_and_deletes_an_endpoint() {
    let app = TestApp::builder().variables(&VARIABLES).in_process().await;
    let dashboard = Dashboard::open(app, ADMIN_TOKEN).await;
    let receiver = Receiver::start().await;
    let browser = &dashboard.browser;
    let confirm = async |form: &str| {
        browser.press(&format!("form[{form}] button")).await;
        browser.press("dialog button[value=yes]").await;
    };
    dashboard.open_form("webhooks").await;
    browser.write("main [name=name]", "backend").await;
    browser.write("[name=url]", &receiver.url().replace("//", "//me:sesame@")).await;
    browser.press("form[data-reveal] button").await;
    browser.until_it_says("http://***@127.0.0.1").await;
    browser.press("dialog button[value=yes]").await;
    browser.until_it_says("whsec_").await;
    browser.until("!(document.body.innerHTML + document.querySelector('[name=url]').value).includes('sesame')").await;

    dashboard.go("webhooks/backend").await;
    browser.press("[name=event_types][value=SubmissionJudged]").await;
    browser.write("[name=event_types][data-kind=list]", "Other").await;
    confirm("data-method=PATCH").await;
    browser.until_it_says("Other is no built-in event type").await;
    browser.press("dialog button").await;
    browser.until_it_says("Change endpoint backend:").await;
    assert_eq!(dashboard.read("/v1/admin/webhooks/backend").await["event_types"], json!(["SubmissionJudged", "Other"]));
    // The custom name now has a box, so another change keeps it.
    dashboard.go("webhooks/backend").await;
    let sends = async |types: &str| {
        browser.press("form[data-method=PATCH] button").await;
        browser
            .until(&format!("document.querySelector('dialog dl > :last-child dd')?.textContent === '{types}'"))
            .await;
        browser.press("dialog button.plain").await;
    };
    browser.press("[name=event_types][value=SubmissionJudged]").await;
    sends("Other").await;
    browser.press("[name=event_types][value='*']").await;
    sends("All events except the start of judging").await;
    browser.write("[name=event_types][data-kind=list]", "Third").await;
    browser.until("!document.querySelector('[name=event_types]:checked')").await;
    confirm("data-url$=':test'").await;
    assert_eq!(receiver.answer(204).await.headers["authorization"], "Basic bWU6c2VzYW1l");
    browser.until_it_says("The test event was delivered.").await;
    browser.until("!document.querySelector(\"form[data-url$=':enable']\")").await;
    dashboard.submit("key", ACCEPTED).await;
    receiver.answer(410).await;
    browser.until_it_says("The receiver returned a 410.").await;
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
}
