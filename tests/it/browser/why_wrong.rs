//! "Why is this wrong?": a teacher runs and submits programs, and reads the explanations.

use super::{ADMIN_TOKEN, Dashboard, json};
use crate::harness::app::TestApp;
use crate::harness::course::upload_echo;

const RUN: &str = "#program [data-run]";
const SUBMIT: &str = "#program button:not([data-run])";

async fn fill_form(dashboard: &Dashboard, fields: &[(&str, &str)]) {
    dashboard.open_form("submissions").await;
    for (name, text) in fields {
        dashboard.browser.write(&format!("#program [name={name}]"), text).await;
    }
}

/// Presses Submit, and returns the submission's page once that has an explanation.
async fn submit(dashboard: &Dashboard) -> String {
    let browser = &dashboard.browser;
    browser.write("#program [name=user_id]", "ann").await;
    browser.press(SUBMIT).await;
    browser.until("document.querySelector('#history') && document.querySelector('.explanation')").await;
    browser.run("return location.pathname.replace('/dashboard/', '')").await.as_str().unwrap().to_owned()
}

#[actix::test]
#[ignore = "slow"]
async fn a_teacher_sees_why() {
    let app = TestApp::builder().judger("python").in_process().await;
    upload_echo(&app.database, json!({})).await;
    let dashboard = Dashboard::open(app, ADMIN_TOKEN).await;
    let browser = &dashboard.browser;

    fill_form(&dashboard, &[("source", r"print(input() + '\x1b[31m\u200b\t\r')")]).await;
    browser.write("[data-run-input]", "<b>bold</b>").await;
    browser.press(RUN).await;
    browser.until_it_says("<b>bold</b>U+001B[31mU+200B").await;
    assert_eq!(browser.run("return document.querySelector('.explanation b')").await, json!(null));
    dashboard.check("run").await;

    fill_form(&dashboard, &[("problem_id", "echo"), ("source", "print(input() * 2)")]).await;
    browser.press(RUN).await;
    browser.until_it_says("First difference on line 1").await;
    let missing_blank = submit(&dashboard).await;
    let marks = "return [...document.querySelectorAll('.explanation mark')].map((mark) => mark.textContent)";
    assert_eq!(browser.run(marks).await, json!([" ", "", "hellohello\n", " ", "", "swordfishswordfish\n"]));

    let source = "# coding=gbk\nword = input()\nprint(word, {'hello': word}[word]) # ";
    fill_form(&dashboard, &[("problem_id", "echo"), ("'scope.course'", "autumn")]).await;
    let choose_file = format!(
        "const chooser = document.querySelector('[data-source-file]');
         const chosen = new DataTransfer();
         chosen.items.add(new File([{}, Uint8Array.of(0xc4, 0xe3)], 'echo.py'));
         chooser.files = chosen.files;
         chooser.dispatchEvent(new Event('change', {{ bubbles: true }}));",
        json!(source)
    );
    browser.run(&choose_file).await;
    browser.until_it_says("Choose its encoding").await;
    browser.press("dialog button").await;
    let choose_encoding = "const list = document.querySelector('[data-source-encoding]');
         list.value = 'GBK';
         list.dispatchEvent(new Event('change', { bubbles: true }));
         return list.checkVisibility();";
    assert_eq!(browser.run(choose_encoding).await, json!(true));
    browser.until("document.querySelector('#program [name=source]').value.endsWith('# 你')").await;
    let exception = submit(&dashboard).await;
    for text in ["autumn", "KeyError", "line 3, in <module>", "exit code 1", "Secret: only operators can see this"] {
        browser.until_it_says(text).await;
    }
    dashboard.check_in_all_views(&[("missing-blank", missing_blank), ("exception", exception)]).await;
}
