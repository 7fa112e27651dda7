//! Every page in several widths, themes and languages: checked, and kept as a picture.

use serde_json::{Value, json};

use super::overview::{HISTORY, observed};
use super::{ACCEPTED, ADMIN_TOKEN, Dashboard, jury};
use crate::harness::database::{connect, rows, until};

/// Both languages and themes, at the largest and the smallest width. `JUDGE_RELAY_ALL_VIEWS=1` takes all twelve.
const VIEWS: [(&str, u32, &str); 2] = [("en", 1440, "light"), ("zh", 390, "dark")];

/// A row that can never be published, as an operator finds it.
const QUARANTINED: &str = "
    with submission as (
        update submissions set last_sequence = last_sequence + 1 where external_id = '3' returning id, generation, last_sequence
    )
    insert into outbox_events (event_id, aggregate_id, aggregate_sequence, generation, destination, event_type, cause, payload,
                               quarantined_at, last_error)
    select gen_random_uuid(), id, last_sequence, generation, 'events', 'SubmissionJudged', 'verdict', '[1]',
           clock_timestamp(), 'its payload is not a JSON object'
    from submission returning event_id::text";

impl Dashboard {
    /// Takes the names of pictures, each with the address of its page.
    pub(super) async fn check_in_all_views(&self, pages: &[(&str, String)]) {
        self.check_opened_in_all_views(pages, async || {}).await;
    }

    /// The same for what only appears once `open` has acted on a page.
    pub(super) async fn check_opened_in_all_views(&self, pages: &[(&str, String)], open: impl AsyncFn()) {
        let takes_all = std::env::var_os("JUDGE_RELAY_ALL_VIEWS").is_some();
        let mut faults = Vec::new();
        for language in ["en", "zh"] {
            self.go(&format!("look?language={language}&to=settings")).await;
            for (name, page) in pages {
                self.go(page).await;
                open().await;
                for (width, colours) in
                    [1440, 1024, 390].into_iter().flat_map(|width| [(width, "light"), (width, "dark")])
                {
                    if takes_all || VIEWS.contains(&(language, width, colours)) {
                        self.browser.prefer(colours).await;
                        self.browser.size(width, 900).await;
                        let view = format!("{name}-{language}-{width}-{colours}");
                        faults.extend(self.faults().await.iter().map(|fault| format!("{view}: {fault}")));
                        self.keep_picture(&view).await;
                    }
                }
            }
        }
        assert!(faults.is_empty(), "{}", faults.join("\n"));
    }
}

/// Every page, with something on it. Webhooks and the cutover have tests of their own.
async fn pages(dashboard: &Dashboard) -> Vec<(&'static str, String)> {
    let database = connect(dashboard.app.database_url()).await;
    database.batch_execute(HISTORY).await.unwrap();
    let longer = format!("#include <cstdio>\\n{ACCEPTED}\\nint answer = 42;");
    for (external_id, user, source) in [(1, 0, "// verdict: wa"), (2, 0, &*longer), (3, 1, "// verdict: ce")] {
        jury::submit(dashboard, external_id, user, 0, source).await;
    }
    until(&database, "select count(verdict) from submissions", "3").await;
    let judged = rows(&database, "select id from submissions order by external_id").await;
    let [parked, _] = dashboard.refuse_two().await;
    let selection = json!({ "selection": { "problem_id": "800", "verdict": "wrong_answer" }, "reason": "new tests" });
    let batch = dashboard.call("/v1/admin/rejudge-batches", &selection).await;
    let replay = json!({ "selection": { "problem_id": "800" }, "reason": "scoreboard restored" });
    let replay = dashboard.call("/v1/admin/event-replays", &replay).await;
    dashboard.call("/v1/admin/lanes/contest:pause", &Value::Null).await;
    dashboard.token("scoreboard", "client").await;
    let id = |made: &Value| made["id"].as_str().unwrap().to_owned();
    let same =
        "wall submissions dead-letters quarantine rejudges replays lanes actors charts relay audit tokens settings";
    let mut pages = vec![("overview", String::new())];
    pages.extend(same.split(' ').map(|page| (page, page.to_owned())));
    let dead_letters = dashboard.read("/v1/admin/dead-letters").await;
    let row = rows(&database, QUARANTINED).await.remove(0);
    pages.extend([
        ("submission-judged", format!("submissions/{}", judged[1])),
        ("submission-diff", format!("submissions/{}?view=diff", judged[1])),
        ("submission-compile-error", format!("submissions/{}", judged[2])),
        ("submission-parked", format!("submissions/{parked}")),
        ("outbox", format!("relay/outbox?submission_id={}", judged[2])),
        ("request", format!("submissions/{}/request", judged[1])),
        ("report", format!("submissions/{}/report", judged[1])),
        ("dead-letter", format!("dead-letters/{}", id(&dead_letters["items"][0]))),
        ("quarantined", format!("quarantine/{row}")),
        ("rejudge", format!("rejudges/{}", id(&batch))),
        ("replay", format!("replays/{}", id(&replay))),
        ("manual", "manual/docs/operating/fair-order.md".to_owned()),
        ("error", "submissions?state=lost".to_owned()),
    ]);
    pages
}

#[actix::test]
#[ignore = "slow"]
async fn every_page_is_accessible_and_translated_and_a_viewer_has_no_button() {
    let app = observed().await;
    let dashboard = Dashboard::open(app, ADMIN_TOKEN).await;
    let browser = &dashboard.browser;
    let pages = pages(&dashboard).await;
    dashboard.check_in_all_views(&pages).await;

    browser.size(1280, 900).await;
    dashboard.go("look?language=en&to=lanes").await;
    dashboard.switch_to(&dashboard.token("a viewer", "viewer").await).await;
    for (name, page) in pages.iter().filter(|(name, _)| *name != "settings") {
        dashboard.go(page).await;
        let buttons = browser
            .run("return [...document.querySelectorAll('main button:not(.copy)')].map((one) => one.innerText)")
            .await;
        let only_reads = |button: &Value| button == "Search" || button == "Show all notices";
        assert!(buttons.as_array().unwrap().iter().all(only_reads), "{name} has {buttons} for a viewer");
        browser.until("!document.body.innerText.includes('int main')").await;
    }

    // An administrator without the right for shared controls, beside a token that has it.
    let on_call = json!({ "name": "on call", "tenant": "default", "role": "operator", "shared_controls": true });
    dashboard.call("/v1/admin/tokens", &on_call).await;
    dashboard.go("lanes").await;
    let admin = json!({ "name": "an admin", "tenant": "default", "role": "admin", "shared_controls": false });
    dashboard.switch_to(dashboard.call("/v1/admin/tokens", &admin).await["token"].as_str().unwrap()).await;
    let refused = "form:is([data-url*='/lanes/'], [data-url*='/actors/'], [data-url$='call:rotate'])";
    for page in ["", "lanes", "actors", "tokens"] {
        dashboard.go(page).await;
        assert_eq!(
            browser.run(&format!("return document.querySelectorAll({}).length", json!(refused))).await,
            0,
            "{page}"
        );
        dashboard.check(&format!("without-shared-controls-{page}")).await;
    }

    browser.devtools("Network.clearBrowserCookies", json!({})).await;
    dashboard.check_in_all_views(&[("sign-in", String::new())]).await;
}
