//! The dashboard as people use it: a real browser, the whole service, real stores. What it answers to whom is in `http/dashboard`.
//!
//! Pictures of every page are left in `target/dashboard`, for manual review.
//!
//! To include every language, width and theme, run the tests with `env JUDGE_RELAY_ALL_VIEWS=1`.

mod appeal;
mod broken_checker;
mod comparison;
mod confirmations;
mod cutover;
mod disqualifications;
mod driver;
mod edits;
mod grading;
mod grading_questions;
mod guidance;
mod jury;
mod names;
mod on_call;
mod overview;
mod pages;
mod polling;
mod problems;
mod proxy;
mod reader;
mod results;
mod safety;
mod sessions;
mod verification;
mod webhooks;
mod why_wrong;

use std::path::{Path, PathBuf};

use judge_relay_fake_controller::{StatusAnswer, When};
use judge_relay_lab::variables::ADMIN_TOKEN;
use serde_json::{Value, json};

use self::driver::Browser;
use crate::delivery::journey::{read_until, submit};
use crate::harness::app::{InProcess, TestApp};
use crate::harness::database::connect;
use crate::harness::seed::request_text;

const ACCEPTED: &str = "int main(){} // verdict: accepted";

struct Dashboard {
    app: TestApp<InProcess>,
    /// Where the browser finds the service.
    dashboard_url: String,
    browser: Browser,
}

impl Dashboard {
    /// Somebody with this token is signed in, by the form.
    async fn open(app: TestApp<InProcess>, token: &str) -> Dashboard {
        let dashboard_url = app.base.clone();
        Dashboard::open_at(dashboard_url, app, token).await
    }

    async fn open_at(dashboard_url: String, app: TestApp<InProcess>, token: &str) -> Dashboard {
        let dashboard = Dashboard { app, dashboard_url, browser: Browser::open().await };
        dashboard.browser.size(1280, 900).await;
        dashboard.sign_in(token).await;
        dashboard
    }

    async fn sign_in(&self, token: &str) {
        self.go("lanes").await;
        self.browser.write("input[name=token]", token).await;
        self.browser.press("form button").await;
        self.browser.until("document.querySelector('h1')?.innerText === 'Lanes'").await;
    }

    async fn keep_picture(&self, name: &str) {
        std::fs::write(pictures().join(format!("{name}.png")), self.browser.picture().await).unwrap();
    }

    /// What axe and `checks.js` find wrong with the page as it is.
    async fn faults(&self) -> Vec<String> {
        if self.browser.run("return !window.axe").await == true {
            let axe = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/clients/node_modules/axe-core/axe.min.js");
            self.browser.run(&std::fs::read_to_string(axe).expect("scripts/install --system installs axe")).await;
        }
        serde_json::from_value(self.browser.run(include_str!("checks.js")).await).unwrap()
    }

    /// Keeps a picture of the page, which must have no faults.
    async fn check(&self, name: &str) {
        self.keep_picture(name).await;
        assert_eq!(self.faults().await, [""; 0], "{name}");
    }

    /// Creates a token of the tenant `default`.
    async fn token(&self, name: &str, role: &str) -> String {
        let made = self.call("/v1/admin/tokens", &json!({ "name": name, "tenant": "default", "role": role })).await;
        made["token"].as_str().unwrap().to_owned()
    }

    async fn switch_to(&self, token: &str) {
        self.browser.press("form[action$=sign-out] button").await;
        self.browser.until("document.querySelector('input[name=token]')").await;
        self.sign_in(token).await;
    }

    async fn go(&self, page: &str) {
        self.browser.go(&format!("{}/dashboard/{page}", self.dashboard_url)).await;
    }

    /// Goes to a page and presses the button in its header that opens its form.
    async fn open_form(&self, page: &str) {
        self.go(page).await;
        self.browser.press("[data-opens]").await;
    }

    async fn submit(&self, key: &str, source: &str) -> String {
        let made = submit(&self.app, key, source).await;
        made["id"].as_str().unwrap().to_owned()
    }

    async fn call(&self, path: &str, body: &Value) -> Value {
        let answer = self.app.act(ADMIN_TOKEN, path, body).await;
        assert!(answer.status < 300, "{answer:?}");
        answer.json()
    }

    async fn read(&self, path: &str) -> Value {
        self.app.get(path, ADMIN_TOKEN).await.json()
    }

    /// Two submissions that the controller refuses: they are parked, each with a dead letter.
    async fn refuse_two(&self) -> [String; 2] {
        let mut ids = ["refused-1", "refused-2"].map(str::to_owned);
        for id in &mut ids {
            let refusal = StatusAnswer { status: 400, ..StatusAnswer::default() };
            self.app.fake().set(|switches| switches.create_status = When::Next(1).with(refusal));
            *id = self.submit(id, ACCEPTED).await;
            read_until(&self.app, id, "parked").await;
        }
        ids
    }
}

fn on_dashboard(test: impl AsyncFnOnce(&Dashboard)) {
    let open = async { Dashboard::open(TestApp::builder().in_process().await, ADMIN_TOKEN).await };
    actix::System::new().block_on(async { test(&open.await).await });
}

#[actix::test]
async fn an_operator_finds_what_is_stuck_follows_it_redrives_a_group_and_rejudges() {
    let app = TestApp::builder().in_process().await;
    let dashboard = Dashboard::open(app, ADMIN_TOKEN).await;
    let browser = &dashboard.browser;
    browser.press("tr[data-key=default] button").await;
    browser.press("dialog button[value=yes]").await;
    browser.until("document.querySelector('tr[data-key=default]').innerText.includes('Paused')").await;

    let id = dashboard.submit("stuck", ACCEPTED).await;
    dashboard.go("").await;
    browser.until_it_says("Lane default is paused; submissions waiting: 1").await;
    dashboard.go("submissions?state=pending").await;
    browser.press(&format!("a[title='{id}']")).await;
    browser.until_it_says("Lane default is paused, so nothing will happen until an operator resumes it.").await;

    // The page changes by itself: what was left in it is still there when the verdict is.
    browser.run("window.isTheSamePage = true").await;
    dashboard.call("/v1/admin/lanes/default:resume", &Value::Null).await;
    browser.until("document.querySelector('h1').innerText.includes('Accepted') && window.isTheSamePage").await;

    let refused = dashboard.refuse_two().await;
    dashboard.go("dead-letters").await;
    browser.until("document.querySelector('#parked-count').textContent === '2'").await;
    browser.press("form.act[data-url$='dead-letters:redrive'] button").await;
    browser.until_it_says("2 match.").await;
    browser.until(&format!("document.querySelector('dialog').innerText.includes('{}')", refused[0])).await;
    browser.press("dialog button[value=yes]").await;
    browser.until_it_says("Nothing is parked.").await;
    browser.until("!document.querySelector('#parked-count').checkVisibility()").await;
    for id in &refused {
        read_until(&dashboard.app, id, "judged").await;
    }

    dashboard.open_form("rejudges").await;
    browser.write("[name='selection.problem_id']", "1000").await;
    browser.write("[name=reason]", "new tests").await;
    browser.press("[name=shadow]").await;
    browser.press("form.act button").await;
    browser.until_it_says("3 match.").await;
    browser.press("dialog button[value=yes]").await;
    browser.until("/rejudges\\/[0-9a-f-]{36}$/.test(location.pathname)").await;
    browser.until("document.querySelector('h1')?.innerText === 'new tests Finished'").await;
    compare_and_apply(&dashboard).await;
}

/// All three verdicts would change. An operator reviews the differences and applies two of them.
async fn compare_and_apply(dashboard: &Dashboard) {
    let browser = &dashboard.browser;
    let other = "update judge_requests set body = replace(body, 'verdict: accepted', 'verdict: wrong_answer')";
    connect(dashboard.app.database_url()).await.batch_execute(other).await.unwrap();
    dashboard.open_form("rejudges").await;
    browser.write("[name='selection.problem_id']", "1000").await;
    browser.press("form.act button").await;
    browser.until_it_says("3 match. They'll be rejudged for comparison.").await;
    browser.press("dialog button[value=yes]").await;
    browser.until_it_says("An operator can now apply or discard the new verdicts.").await;
    let rows = "[...document.querySelectorAll('tr[data-key]')].map((row) => row.lastChild.innerText).sort().join()";
    browser.until(&format!("{rows} === 'Not applied,Not applied,Not applied'")).await;
    for width in [390, 1280] {
        browser.size(width, 900).await;
        dashboard.check(&format!("comparison-{width}")).await;
    }

    // What is unticked on one page is left out from every page.
    let batch = browser.run("return location.pathname.split('/').pop()").await;
    let batch = format!("rejudges/{}", batch.as_str().unwrap());
    dashboard.go(&format!("{batch}?limit=1")).await;
    browser.press("input[data-applies]").await;
    browser.press("a[rel=next]").await;
    browser.until("location.search.includes('after=') && document.querySelector('input[data-applies]:checked')").await;
    browser.press("form[data-url$=':apply'] button").await;
    browser.until_it_says("2 verdicts will change.").await;
    browser.press("dialog button[value=yes]").await;
    browser.until("!document.querySelector('dialog') && !document.querySelector(\"form[data-url$=':apply']\")").await;
    dashboard.go(&batch).await;
    browser.until(&format!("{rows} === 'Applied,Applied,Left out by an operator'")).await;
    dashboard.go("submissions?verdict=wrong_answer").await;
    browser.until("document.querySelectorAll('tr[data-key]').length === 2").await;
}

/// Fills a page's search in and looks.
async fn search(browser: &Browser, fields: &[(&str, &str)]) {
    for (name, value) in fields {
        browser.run(&format!("document.querySelector('main form [name={name}]').value = '{value}'")).await;
    }
    browser.press("main form[role=search] button").await;
    for (name, value) in fields {
        let kept = format!("new URLSearchParams(location.search).get('{name}') === '{value}'");
        browser
            .until(&format!("{kept} && document.querySelector('main form [name={name}]').value === '{value}'"))
            .await;
    }
}

#[actix::test]
#[ignore = "slow"]
async fn an_operator_looks_by_time_and_by_state_and_gives_up_what_was_only_compared() {
    let app = TestApp::builder().in_process().await;
    let dashboard = Dashboard::open(app, ADMIN_TOKEN).await;
    let browser = &dashboard.browser;
    let refused = dashboard.refuse_two().await;
    let judged = dashboard.submit("judged", ACCEPTED).await;
    read_until(&dashboard.app, &judged, "judged").await;

    dashboard.go("submissions").await;
    let rows = |count: usize| format!("document.querySelectorAll('tr[data-key]').length === {count}");
    search(browser, &[("from", "2020-01-01T00:00"), ("to", "2099-01-01T00:00")]).await;
    browser.until(&rows(3)).await;
    search(browser, &[("from", "2098-01-01T00:00")]).await;
    browser.until(&rows(0)).await;

    // Only what is still parked can be chosen. The key of a group's row has a space.
    let dead_letters = |rows: usize, boxes: usize| {
        let count = |selector: &str| format!("document.querySelectorAll(`{selector}`).length");
        format!("{} === {rows} && {} === {boxes}", count("tr[data-key]:not([data-key*=' '])"), count("input[name=ids]"))
    };
    dashboard.go("dead-letters").await;
    browser.until(&dead_letters(2, 2)).await;
    dashboard.call(&format!("/v1/admin/submissions/{}:redrive", refused[0]), &Value::Null).await;
    search(browser, &[("state", "resolved")]).await;
    browser.until(&dead_letters(1, 0)).await;
    search(browser, &[("state", "all")]).await;
    browser.until(&dead_letters(2, 1)).await;

    let shadow = json!({ "selection": { "ids": [judged] }, "shadow": true });
    let batch = dashboard.call("/v1/admin/rejudge-batches", &shadow).await;
    dashboard.go(&format!("rejudges/{}", batch["id"].as_str().unwrap())).await;
    browser.until_it_says("An operator can now apply or discard the new verdicts.").await;
    browser.press("form[data-url$=':cancel'] button").await;
    browser.until_it_says("0 verdicts will change.").await;
    browser.press("dialog button[value=yes]").await;
    browser.until_it_says("The new verdicts were discarded. Nothing has changed.").await;
}

/// Presses a button, reads how many it would be about, and confirms.
async fn command(browser: &Browser, button: &str, matching: &str) {
    browser.press(button).await;
    browser.until_it_says(matching).await;
    browser.press("dialog button[value=yes]").await;
    browser.until("!document.querySelector('dialog')").await;
}

#[actix::test]
#[ignore = "slow"]
async fn an_operator_acts_on_chosen_rows_on_all_that_match_and_on_one() {
    let app = TestApp::builder().in_process().await;
    let dashboard = Dashboard::open(app, ADMIN_TOKEN).await;
    let browser = &dashboard.browser;
    let refused = dashboard.refuse_two().await;
    dashboard.go("submissions?state=parked&problem_id=1000").await;
    browser.press("form[data-url$='submissions:redrive']:not([data-with-chosen]) button").await;
    browser.until(&format!("document.querySelector('dialog')?.innerText.includes('{}')", refused[1])).await;
    browser.press("dialog button.plain").await;
    command(browser, "form[data-url$='submissions:redrive']:not([data-with-chosen]) button", "2 match.").await;
    for id in &refused {
        read_until(&dashboard.app, id, "judged").await;
    }

    dashboard.call("/v1/admin/lanes/default:pause", &Value::Null).await;
    let one = dashboard.submit("one", ACCEPTED).await;
    let other = dashboard.submit("other", ACCEPTED).await;
    dashboard.go("submissions?state=pending&lane=default").await;
    browser.press(&format!("input[value='{one}']")).await;
    command(browser, "form[data-url$='submissions:cancel'][data-with-chosen] button", "1 match.").await;
    read_until(&dashboard.app, &one, "cancelled").await;
    browser.until("document.querySelectorAll('tr[data-key]').length === 1").await;
    command(browser, "form[data-url$='submissions:cancel']:not([data-with-chosen]) button", "1 match.").await;
    read_until(&dashboard.app, &other, "cancelled").await;

    dashboard.go(&format!("submissions/{one}")).await;
    command(browser, "form[data-url$=':rejudge'] button", "It will be rejudged").await;
    dashboard.call("/v1/admin/lanes/default:resume", &Value::Null).await;
    browser.until("document.querySelector('h1').innerText.includes('Accepted')").await;

    dashboard.open_form("submissions").await;
    browser.press("#long-form summary").await;
    for (name, value) in [("problem_id", "by hand"), ("user_id", "somebody"), ("request", &*request_text(1))] {
        let field = format!("document.querySelector(\"#long-form [name={name}]\")");
        browser.run(&format!("{field}.value = {}", json!(value))).await;
    }
    browser.press("#long-form button").await;
    browser.until("/submissions\\/[0-9a-f-]{36}$/.test(location.pathname)").await;
    browser.until_it_says("by hand").await;
}

#[actix::test]
#[ignore = "slow"]
async fn behind_a_proxy_that_adds_a_prefix_everything_leads_on_and_is_live() {
    let app = TestApp::builder().in_process().await;
    let dashboard_url = proxy::before(app.base.clone());
    let dashboard = Dashboard::open_at(dashboard_url, app, ADMIN_TOKEN).await;
    let browser = &dashboard.browser;
    browser.clicks();
    browser.press("tr[data-key=default] button").await;
    browser.press("dialog button[value=yes]").await;
    assert_eq!(browser.clicks(), 2);
    browser.until("document.querySelector('tr[data-key=default]').innerText.includes('Paused')").await;
    browser.press("nav a").await;
    browser.until("location.pathname === '/judge/dashboard/'").await;
    browser.until_it_says("Lane default is paused").await;
    browser.run("window.isTheSamePage = true").await;
    dashboard.call("/v1/admin/lanes/default:resume", &Value::Null).await;
    browser.until("!document.body.innerText.includes('Lane default is paused') && window.isTheSamePage").await;
    browser.press("form[action$=sign-out] button").await;
    browser
        .until("document.querySelector('input[name=token]') && location.pathname.startsWith('/judge/dashboard')")
        .await;
}

fn pictures() -> PathBuf {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).with_file_name("dashboard");
    std::fs::create_dir_all(&folder).unwrap();
    folder
}
