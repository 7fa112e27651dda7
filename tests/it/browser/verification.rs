//! A jury member uploads a problem with a broken checker, mends it, and verifies it.

use super::{ADMIN_TOKEN, Dashboard, json};
use crate::harness::app::TestApp;
use crate::harness::database::{rows, until};
use crate::harness::problems::{upload_zip, zip_of};

const HEADER: &str = "#include <fstream>\n#include <iostream>\nconst int ACCEPTED = 42, WRONG = 43;\n";
const CHECKER: &str = r#"#include "validate.h"
int main(int, char **arguments) {
    int wanted, one, other;
    std::ifstream(arguments[1]) >> wanted;
    std::cin >> one >> other;
    if (one + other == wanted) return ACCEPTED;
    std::ofstream(std::string(arguments[3]) + "/judgemessage.txt") << "the <b>sum</b> is " << one + other;
    return WRONG;
}
"#;

fn package(checker: &str) -> Vec<u8> {
    zip_of(&[
        ("problem.yaml", "name: Split\nvalidation: custom\n"),
        ("data/secret/1.in", "10\r\n"),
        ("data/secret/1.ans", "5 5\n"),
        ("output_validators/v/validate.h", HEADER),
        ("output_validators/v/validate.cc", checker),
        ("submissions/accepted/right.py", "print(1, int(input()) - 1)"),
        ("submissions/accepted/old.py2", ""),
        ("submissions/wrong_answer/crash.py", "print(misspelt_name)"),
        ("submissions/wrong_answer/small.py", "print(1, 1)"),
    ])
}

#[actix::test]
async fn a_broken_checker_is_mended_and_verified() {
    let app = TestApp::builder().judger("cpp,python").in_process().await;
    let dashboard = Dashboard::open(app, ADMIN_TOKEN).await;
    let browser = &dashboard.browser;
    let database = &dashboard.app.database.client;
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("split (1).zip");
    let choose = async |checker: &str| {
        std::fs::write(&path, package(checker)).unwrap();
        browser.press("[data-opens=upload]").await;
        browser.write("[name=zip]", path.to_str().unwrap()).await;
        browser.press("form[data-uploading] button").await;
    };
    let confirm = async || browser.press("dialog button[value=yes]").await;
    let check = async |name: &str| {
        for width in [390, 1280] {
            browser.size(width, 900).await;
            dashboard.check(&format!("{name}-{width}")).await;
        }
    };

    dashboard.go("problems").await;
    choose(&CHECKER.replace("return WRONG;", "return WRONG")).await;
    browser.until_it_says("set it with the field “Time limit (ms)”").await;
    let dialog = browser.until("document.querySelector('dialog').innerText").await.to_string();
    assert!(!dialog.contains("--") && !dialog.contains("keep_bytes"), "{dialog}");
    dashboard.keep_picture("upload-warnings").await;
    confirm().await;
    browser.until_it_says("split · Version 1").await;
    browser.until_it_says("validate.cc:8:").await;
    browser.press(".jury-source summary").await;
    browser.until("document.querySelector('.jury-source [data-line=\"8\"]')?.innerText.includes('return WRONG')").await;

    rows(database, "select enqueue_source('split', 'ann', 'python', 'print(1, 2)', 'early')").await;
    until(database, "select count(*) > 0 from results where disposition = 'system_error'", "t").await;
    dashboard.go("problems/split").await;
    browser.until_it_says("checker or interactor of problem split failed").await;
    browser.press(".jury-source summary").await;
    check("checker-broken").await;

    choose(CHECKER).await;
    confirm().await;
    browser.until_it_says("split · Version 2").await;
    browser.until_it_says("Compiles").await;
    dashboard.call("/v1/admin/lanes/rejudge:pause", &json!(null)).await;
    browser.press("[data-opens=verification]").await;
    confirm().await;
    browser.until_it_says("Solutions judged: 0 / 3").await;
    browser.press("#verification form[data-url*=':stop'] button").await;
    confirm().await;
    browser.until_it_says("an operator stopped it").await;
    browser.press("#verification form button").await;
    confirm().await;
    browser.until_it_says("Solutions judged: 0 / 3").await;
    dashboard.call("/v1/admin/lanes/rejudge:resume", &json!(null)).await;
    browser.until_it_says("Solutions with the expected verdict: 2 / 3").await;
    browser.until_it_says("NameError: name 'misspelt_name'").await;
    check("verification").await;
    let shadow = browser.run("return document.querySelector('[data-key$=\"small.py\"] a').href").await;
    browser.press("[data-key=derived] button").await;
    confirm().await;
    browser.until_it_says("split · Version 3").await;
    browser.until_it_says("derived by verifying the same solutions in version 2").await;
    assert_eq!(dashboard.read("/v1/admin/problems/split").await["time_limit_guessed"], false);

    browser.go(shadow.as_str().unwrap()).await;
    browser.until("document.querySelector('.checker-message pre')?.innerText === 'the <b>sum</b> is 2'").await;
    check("checker-message").await;

    dashboard.switch_to(&dashboard.token("reader", "viewer").await).await;
    let verified =
        dashboard.app.database.row("select id from problem_versions where number = 2 and tenant = 'default'").await;
    dashboard.go(&format!("problems/{verified}")).await;
    browser.until_it_says("split · Version 2").await;
    assert_eq!(browser.run("return document.querySelector('#checker, #verification')").await, json!(null));
}

#[actix::test]
async fn failed_tests_come_first() {
    let dashboard = Dashboard::open(TestApp::builder().judger("python").in_process().await, ADMIN_TOKEN).await;
    let database = &dashboard.app.database;
    let mut files = vec![("problem.yaml".to_owned(), "problem_format_version: 2025-09\ntype: scoring\n")];
    for (test, number) in [("1-push", "1\n"), ("2-pop", "2\n")] {
        let texts = [("test_group.yaml", "max_score: 50\n"), ("test.in", number), ("test.ans", number)];
        files.extend(texts.map(|(name, text)| (format!("data/secret/{test}/{name}"), text)));
    }
    upload_zip(&database.pool, "default", "stack", &zip_of(&files), Default::default()).await.unwrap();
    rows(&database.client, "select enqueue_source('stack', 'ann', 'python', 'print(1)', 'key')").await;
    until(&database.client, "select state from submissions", "judged").await;
    dashboard.go(&format!("submissions/{}", database.row("select id from submissions").await)).await;
    let text = dashboard.browser.until(r"document.querySelector('#groups')?.innerText.replace(/\s+/g, ' ')").await;
    assert!(text.as_str().unwrap().contains("Not passed: 1 2-pop 0 / 50 Passed: 1 1-push 50 / 50"), "{text}");
    dashboard.check("groups").await;
}

#[actix::test]
async fn a_phone_folds_the_filters() {
    let dashboard = Dashboard::open(TestApp::builder().in_process().await, ADMIN_TOKEN).await;
    let browser = &dashboard.browser;
    dashboard.submit("one", super::ACCEPTED).await;
    let filters_are = |is_visible: bool| {
        let filters = "[...document.querySelectorAll('[name=from], .facet-rows')]";
        format!("{filters}.every((filter) => filter.checkVisibility() === {is_visible})")
    };
    dashboard.go("submissions?from=2020-01-01T00:00").await;
    browser.until(&filters_are(true)).await;
    browser.size(390, 844).await;
    browser.until(&filters_are(false)).await;
    browser.until_it_says("Show filters (1)").await;
    browser.until("document.querySelector('tr[data-key]').getBoundingClientRect().bottom < innerHeight").await;
    dashboard.check("filters-folded").await;
    browser.press("#unfold-filters summary").await;
    browser.until(&filters_are(true)).await;
    dashboard.check("filters-unfolded").await;
}
