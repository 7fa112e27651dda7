//! Nothing moves under the pointer, a confirmation does what it says, and one slow query costs one panel.

use serde_json::{Value, json};

use super::{ACCEPTED, Dashboard, on_dashboard};
use crate::delivery::journey::read_until;
use crate::harness::database::{connect, until};

const BUTTON_TOPS: &str =
    "[...document.querySelectorAll('#lanes button')].map((one) => one.getBoundingClientRect().top + scrollY)";

impl Dashboard {
    /// Where the buttons of the lanes are, in three widths of the window. The height of the notices is left out,
    /// because a new width changes it.
    async fn button_positions(&self) -> Vec<Value> {
        let tops = format!("return {BUTTON_TOPS}.map((top) => top - document.querySelector('#notices').offsetHeight)");
        let mut all = Vec::new();
        for width in [390, 1000, 1280] {
            self.browser.size(width, 900).await;
            all.push(self.browser.run(&tops).await);
        }
        all
    }

    /// Waits for a dialog with this question and these buttons.
    async fn asks(&self, expected: &str) {
        let texts =
            "[...document.querySelectorAll('dialog h2, dialog button')].map((one) => one.innerText).join(' / ')";
        self.browser.until(&format!("{texts} === {}", json!(expected))).await;
    }
}

#[test]
#[ignore = "slow"]
fn all_notices_can_be_read_and_none_moves_a_button() {
    const ALL_FIT: &str = "((list) => list.scrollHeight <= list.clientHeight)(document.querySelector('.notices'))";
    const HAS_BUTTON: &str = "document.querySelector('#all-notices').checkVisibility()";
    on_dashboard(async |dashboard| {
        let browser = &dashboard.browser;
        let set_lanes = async |verb: &str| {
            for lane in ["contest", "default", "rejudge", "run"] {
                dashboard.call(&format!("/v1/admin/lanes/{lane}:{verb}"), &Value::Null).await;
            }
        };
        for width in [390, 1000, 1280] {
            browser.size(width, 900).await;
            dashboard.go("").await;
            browser.until("document.querySelector('#lanes button')").await;
            let before = browser.run(&format!("return {BUTTON_TOPS}")).await;
            set_lanes("pause").await;
            browser
                .until(&format!("document.querySelectorAll('[data-code=lane_paused]').length === 4 && {HAS_BUTTON}"))
                .await;
            assert_eq!(browser.run(&format!("return {BUTTON_TOPS}")).await, before);

            browser.press("#all-notices").await;
            browser.until(&format!("{ALL_FIT} && !{HAS_BUTTON}")).await;
            dashboard.go("").await;
            browser.until(&format!("{ALL_FIT} && !{HAS_BUTTON}")).await;
            set_lanes("resume").await;
            browser.until_it_says("Nothing needs attention.").await;
        }
    });
}

#[test]
#[ignore = "slow"]
fn panels_fail_one_by_one_and_move_no_button() {
    on_dashboard(async |dashboard| {
        let browser = &dashboard.browser;
        let stale = |ids: &str| {
            format!("[...document.querySelectorAll('section:has(.stale)')].map((one) => one.id).join() === '{ids}'")
        };
        dashboard.go("").await;
        browser.until(&stale("")).await;
        let before = dashboard.button_positions().await;
        let database = connect(dashboard.app.database_url()).await;

        database.batch_execute("begin; lock table dead_letters").await.unwrap();
        browser.until(&stale("notices")).await;
        browser.until("!document.body.innerText.includes('Nothing needs attention')").await;
        database.batch_execute("rollback").await.unwrap();
        dashboard.refuse_two().await;

        database.batch_execute("begin; lock table journey_statistics").await.unwrap();
        browser.until(&stale("throughput,journey")).await;
        for lane in ["contest", "default", "rejudge"] {
            dashboard.call(&format!("/v1/admin/lanes/{lane}:pause"), &Value::Null).await;
        }
        browser.until_it_says("Lane rejudge is paused").await;
        browser.until("/\\d s old/.test(document.querySelector('#journey .stale').innerText)").await;
        browser.until("document.querySelector('.tile[data-key=verdicts] .big').innerText === '–'").await;
        assert_eq!(dashboard.button_positions().await, before);
        dashboard.keep_picture("overview-stale").await;
        database.batch_execute("rollback").await.unwrap();
        browser.until(&stale("")).await;

        dashboard.go("lanes").await;
        database.batch_execute("begin; lock table lanes").await.unwrap();
        browser.until_it_says("This page has not been updated since").await;
        browser.until("document.querySelector('tr[data-key=contest]')").await;
        database.batch_execute("rollback").await.unwrap();
        browser.until("document.querySelector('#outdated:empty')").await;
    });
}

#[test]
#[ignore = "slow"]
fn a_confirmation_names_its_object_and_does_what_it_says_although_the_page_changes() {
    on_dashboard(async |dashboard| {
        let browser = &dashboard.browser;
        let database = connect(dashboard.app.database_url()).await;
        browser.press("tr[data-key=default] button").await;
        dashboard.asks("Pause lane default? / Go back / Pause lane default").await;
        browser.until_it_says("0 submissions are waiting.").await;
        // A colleague is faster, and the button behind the dialog becomes "Resume".
        dashboard.call("/v1/admin/lanes/default:pause", &Value::Null).await;
        browser.until("document.querySelector('form[data-url$=\"default:resume\"]')").await;
        browser.press("dialog button[value=yes]").await;
        until(&database, "select string_agg(action, ' ') from operator_actions", "lane.pause lane.pause").await;

        let id = dashboard.submit("one", ACCEPTED).await;
        database.batch_execute("update submissions set external_id = '77000'").await.unwrap();
        for (language, expected) in [
            ("zh", "撤回提交 77000？ / 保留 / 撤回提交 77000"),
            ("en", "Cancel submission 77000? / Keep it / Cancel submission 77000"),
        ] {
            dashboard.go(&format!("look?language={language}&to=submissions/{id}")).await;
            browser.press("form[data-url$=':cancel'] button").await;
            dashboard.asks(expected).await;
            dashboard.check(&format!("confirmation-{language}")).await;
            browser.press("dialog button:focus").await;
        }

        dashboard.open_form("rejudges").await;
        browser.run("document.querySelector('[name=\"selection.verdict\"]').value = 'wrong_answer'").await;
        browser.press("[name=shadow]").await;
        browser.press("form.act button").await;
        browser.until_it_says("Still queued with the old tests: 1.").await;
        browser.press("dialog [name=include_queued]").await;
        dashboard.asks("Rejudge 1 submission? / Go back / Rejudge 1 submission").await;
        dashboard.check("confirmation-queued").await;
        browser.press("dialog button[value=yes]").await;
        browser.until("location.pathname.includes('rejudges/')").await;
        until(&database, "select generation from submissions", "2").await;
        dashboard.call("/v1/admin/lanes/default:resume", &Value::Null).await;
        read_until(&dashboard.app, &id, "judged").await;

        dashboard.go(&format!("submissions/{id}")).await;
        browser.press("form[data-url$=':exclude'] button").await;
        browser.write("dialog [name=reason]", "copied <b>it</b>").await;
        browser.press("dialog button[value=yes]").await;
        browser.until_it_says("copied <b>it</b>").await;
        dashboard.keep_picture("submission-excluded").await;
        dashboard.go("submissions?state=excluded").await;
        browser.press("form[data-url$=':include']:not([data-with-chosen]) button").await;
        dashboard.asks("Include 1 submission? / Go back / Include 1 submission").await;
        browser.press("dialog button[value=yes]").await;
        until(&database, "select accepts from problem_stats_now", "1").await;
    });
}
