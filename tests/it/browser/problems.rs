//! The pages of problems: uploading, mending, comparing, changing limits, restoring and deleting.

use super::{ACCEPTED, json, on_dashboard};
use crate::harness::database::{connect, pool, rows, until};
use crate::harness::problems::{upload_pairs, zip_of, zip_of_pairs};

#[test]
#[ignore = "slow"]
fn an_operator_uploads_a_problem_mends_it_and_sees_the_outdated_verdicts() {
    on_dashboard(async |dashboard| {
        let (browser, folder) = (&dashboard.browser, tempfile::tempdir().unwrap());
        let upload = async |name: &str, zip: Vec<u8>| {
            let path = folder.path().join(name);
            std::fs::write(&path, zip).unwrap();
            browser.write("[name=zip]", path.to_str().unwrap()).await;
            browser.press("form[data-uploading] button").await;
        };
        let confirm = async || browser.press("dialog button[value=yes]").await;
        dashboard.go("problems").await;
        browser.press("[data-opens=upload]").await;
        browser.write("[name=problem_id]", "spring/<b>A").await;
        browser.write("[name=time_limit_ms]", "1500").await;
        upload("broken.zip", zip_of(&[("7.in", "1")])).await;
        browser.until_it_says("7.in").await;
        browser.press("dialog button").await;
        upload("first.zip", zip_of_pairs(&[("1 2", "3")])).await;
        browser.until_it_says("This problem has no points").await;
        confirm().await;
        browser.until_it_says("spring/<b>A · Version 1").await;
        assert_eq!(dashboard.read("/v1/admin/problems").await["items"][0]["time_limit_ms"], json!(1500));

        let database = connect(dashboard.app.database_url()).await;
        rows(&database, &format!("select enqueue_source('spring/<b>A', 'u', 'cpp', '{ACCEPTED}', 'k')")).await;
        until(&database, "select count(verdict) from submissions", "1").await;
        browser.press("[data-opens=upload]").await;
        browser.until_it_says("Current options: time_limit_ms=1500").await;
        upload("limit.zip", zip_of(&[("1.in", "1"), ("1.out", "1"), (".timelimit", "3")])).await;
        browser.until_it_says("A kept option never overrides a rejection").await;
        browser.press("dialog button").await;
        upload("second.zip", zip_of_pairs(&[("1 2", "3"), ("<i>2 2", "4")])).await;
        // The upload has kept the time limit.
        let changes = "document.querySelector('.problem-changes')?.textContent";
        assert_eq!(browser.until(changes).await, "added Case 2");
        dashboard.keep_picture("problem-upload").await;
        confirm().await;
        browser.until_it_says("Verdicts from older versions: 1").await;

        browser.press("button.with-reason").await;
        browser.write("dialog [name=reason]", "a second case").await;
        confirm().await;
        until(&database, "select reason, state from rejudge_batches", "a second case compared").await;
        browser.until("document.querySelector('#replacements')").await;
        assert_eq!(browser.until(changes).await, "added Case 2");
        browser.press("[data-key=discard] button").await;
        confirm().await;
        until(&database, "select state from rejudge_batches", "cancelled").await;

        let id = rows(&database, "select id from problem_versions where number = 2").await.remove(0);
        let page = format!("problems/{id}");
        let case = format!("{page}/cases/2");
        dashboard.go(&case).await;
        browser.until_it_says("<i>2 2").await;
        dashboard.go(&page).await;
        browser.press("#limits > summary").await;
        browser.write("#limits [name=time_limit_ms]", "700").await;
        browser.press("#limits button").await;
        confirm().await;
        browser.until_it_says("1500 → 700").await;
        dashboard.go(&page).await;
        browser.press("form[data-url$=restore] button").await;
        confirm().await;
        browser.until_it_says("700 → 1500").await;

        let id = rows(&database, "select id from problem_versions where number = 4").await.remove(0);
        let show_encodings = async || {
            let unfold = "const list = document.querySelector(`${location.hash} select[name=encoding], \
                              ${location.hash} [data-source-encoding]`);
                          list.closest('[hidden]')?.removeAttribute('hidden');
                          list.closest('details').open = true;
                          return list.checkVisibility();";
            assert_eq!(browser.run(unfold).await, json!(true));
        };
        let forms = [("upload-form", "problems#upload".to_owned()), ("program-form", format!("problems/{id}#try"))];
        dashboard.check_opened_in_all_views(&forms, show_encodings).await;
        let pages =
            [("problems", "problems".to_owned()), ("problem-case", case), ("problem", format!("problems/{id}"))];
        dashboard.check_in_all_views(&pages).await;
        browser.press("form[data-method=DELETE] button").await;
        confirm().await;
        browser.until_it_says("尚未上传题目").await;
    });
}

#[test]
#[ignore = "slow"]
fn a_new_id_may_be_part_of_an_old_one() {
    on_dashboard(async |dashboard| {
        let browser = &dashboard.browser;
        let url = dashboard.app.database_url().to_owned();
        upload_pairs(&pool(&url, 1), "default", "add", &[("1 2", "3")]).await;
        let database = connect(&url).await;
        rows(&database, &format!("select enqueue_source('add', 'u', 'cpp', '{ACCEPTED}', 'k')")).await;
        until(&database, "select count(search_text) from names where id = 'add'", "1").await;
        let zip = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&zip, zip_of_pairs(&[("1", "1")])).unwrap();

        dashboard.go("problems").await;
        browser.press("[data-opens=upload]").await;
        browser.write("[name=problem_id]", "A").await;
        browser.write("[name=time_limit_ms]", "1000").await;
        browser.write("[name=zip]", zip.path().to_str().unwrap()).await;
        browser.press("form[data-uploading] button").await;
        browser.press("dialog button[value=yes]").await;
        browser.until_it_says("A · Version 1").await;
    });
}
