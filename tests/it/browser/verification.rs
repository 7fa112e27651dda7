//! A jury member uploads problems that are tried and verified, and mends those that fail.

use std::path::Path;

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

/// Fills in the page's upload form, up to the confirmation.
async fn upload(dashboard: &Dashboard, path: &Path, zip: &[u8]) {
    std::fs::write(path, zip).unwrap();
    dashboard.browser.press("[data-opens=upload]").await;
    dashboard.browser.write("[name=zip]", path.to_str().unwrap()).await;
    dashboard.browser.press("form[data-uploading] button").await;
}

/// Closes the dialog that follows an upload, and returns its text.
async fn close_warnings(dashboard: &Dashboard) -> String {
    let text = dashboard.browser.until("document.querySelector('dialog[aria-label*=\":\"]')?.innerText").await;
    dashboard.browser.press("dialog button").await;
    text.to_string()
}

async fn until_checks_are(dashboard: &Dashboard, text: &str) {
    dashboard
        .browser
        .until(&format!("document.querySelector('#checks')?.textContent.trim() === {}", json!(text)))
        .await;
}

#[actix::test]
async fn a_broken_checker_is_mended_and_verified() {
    let app = TestApp::builder().judger("cpp,python").in_process().await;
    let dashboard = Dashboard::open(app, ADMIN_TOKEN).await;
    let browser = &dashboard.browser;
    let database = &dashboard.app.database.client;
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("split (1).zip");
    let choose = async |checker: &str| upload(&dashboard, &path, &package(checker)).await;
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
    let output = browser.until("document.querySelector('dialog samp')?.innerText").await;
    assert!(output.as_str().unwrap().lines().any(|line| line.starts_with("validate.cc:8:")), "{output}");
    check("upload-rejected").await;
    browser.press("dialog button").await;
    browser.run("document.querySelector('form[data-uploading] details').open = true").await;
    browser.press("[name=skip_trial]").await;
    browser.press("form[data-uploading] button").await;
    browser.until_it_says("even if its checker or other programs don't work").await;
    confirm().await;
    browser.until_it_says("split · Version 1").await;
    browser.until_it_says("Not tried").await;
    browser.press("#trial button").await;
    confirm().await;
    browser.until_it_says("validate.cc:8:").await;
    browser.press(".jury-source summary").await;
    browser.until("document.querySelector('.jury-source [data-line=\"8\"]')?.innerText.includes('return WRONG')").await;

    rows(database, "select enqueue_source('split', 'ann', 'python', 'print(1, 2)', 'early')").await;
    let has_failed = "select count(*) > 0 from results r join submissions s on s.id = r.submission_id
                      where r.disposition = 'system_error' and s.user_id = 'ann'";
    until(database, has_failed, "t").await;
    dashboard.go("problems/split").await;
    browser.until_it_says("checker or interactor of problem split failed").await;
    browser.press(".jury-source summary").await;
    check("checker-broken").await;

    choose(CHECKER).await;
    confirm().await;
    browser.until_it_says("split · Version 2").await;
    until_checks_are(&dashboard, "Passed the trial Not verified").await;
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
    until_checks_are(&dashboard, "Passed the trial Didn't pass verification").await;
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
    until_checks_are(&dashboard, "Passed the trial Didn't pass verification").await;
}

fn exercise(driver: &str, solution: &str) -> Vec<u8> {
    zip_of(&[
        ("1.in", "2\n"),
        ("1.out", "4\n"),
        ("include/python/main.py", driver),
        ("submissions/accepted/model.py", solution),
    ])
}

#[actix::test]
async fn an_upload_waits_for_its_trial_and_its_verification() {
    const DRIVER: &str = "import solution\nprint(solution.twice(int(input())))\n";
    const SOLUTION: &str = "def twice(number): return 2 * number\n";
    let dashboard = Dashboard::open(TestApp::builder().judger("python").in_process().await, ADMIN_TOKEN).await;
    let browser = &dashboard.browser;
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("twice.zip");
    let confirm = async || browser.press("dialog button[value=yes]").await;

    // A first upload doesn't wait for a paused lane. Only its response says so.
    dashboard.call("/v1/admin/lanes/default:pause", &json!(null)).await;
    dashboard.go("problems").await;
    upload(&dashboard, &path, &exercise(DRIVER, SOLUTION)).await;
    confirm().await;
    let warnings = close_warnings(&dashboard).await;
    assert!(!warnings.contains("guess"), "{warnings}");
    until_checks_are(&dashboard, "Hasn't passed the trial Not verified").await;
    browser.until_it_says("Driver Being tried").await;
    dashboard.call("/v1/admin/lanes/default:resume", &json!(null)).await;
    until_checks_are(&dashboard, "Passed the trial Not verified").await;

    dashboard.call("/v1/admin/lanes/default:pause", &json!(null)).await;
    let driver = format!("# Version 2\n{DRIVER}");
    upload(&dashboard, &path, &exercise(&driver, SOLUTION)).await;
    confirm().await;
    browser.until_it_says("The trial hasn't finished yet").await;
    dashboard.check("trial-unfinished").await;
    assert_eq!(dashboard.read("/v1/admin/problems/twice").await["version"], 1);
    dashboard.call("/v1/admin/lanes/default:resume", &json!(null)).await;
    confirm().await;
    browser.until_it_says("twice · Version 2").await;

    upload(&dashboard, &path, &exercise(&driver, &SOLUTION.replace('2', "3"))).await;
    browser.press("dialog [name=verify]").await;
    dashboard.check("upload-verify").await;
    confirm().await;
    browser.until("!document.querySelector('dialog [value=yes]') && document.querySelector('dialog')").await;
    browser.until_it_says("model.py").await;
    assert_eq!(dashboard.read("/v1/admin/problems/twice").await["version"], 2);

    dashboard.go("problems/twice").await;
    upload(&dashboard, &path, &exercise(&driver, &SOLUTION.replace("2 *", "number +"))).await;
    browser.press("dialog [name=verify]").await;
    confirm().await;
    browser.until_it_says("twice · Version 3").await;
    until_checks_are(&dashboard, "Passed the trial Passed verification").await;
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
