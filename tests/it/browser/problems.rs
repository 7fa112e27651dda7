//! The pages of problems: uploading, mending, and the offer to compare.

use super::{ACCEPTED, json, on_dashboard};
use crate::harness::database::{connect, rows, until};
use crate::harness::problems::{zip_of, zip_of_pairs};

#[test]
fn an_operator_uploads_a_problem_mends_it_and_sees_the_outdated_verdicts() {
    on_dashboard(async |dashboard| {
        let (browser, folder) = (&dashboard.browser, tempfile::tempdir().unwrap());
        let upload = async |name: &str, zip: Vec<u8>| {
            let path = folder.path().join(name);
            std::fs::write(&path, zip).unwrap();
            browser.write("[name=zip]", path.to_str().unwrap()).await;
            browser.press("form[data-uploading] button").await;
            browser.press("dialog button[value=yes]").await;
        };
        dashboard.go("problems").await;
        browser.press("main summary").await;
        browser.write("[name=problem_id]", "spring/<b>A").await;
        browser.write("[name=time_limit_ms]", "1500").await;
        upload("broken.zip", zip_of(&[("7.in", "1")])).await;
        browser.until_it_says("7.in").await;
        browser.press("dialog button").await;
        upload("first.zip", zip_of_pairs(&[("1 2", "3")])).await;
        browser.until_it_says("spring/<b>A · Version 1").await;
        assert_eq!(dashboard.read("/v1/admin/problems").await["items"][0]["time_limit_ms"], json!(1500));

        let database = connect(&dashboard.stack.postgres.url()).await;
        rows(&database, &format!("select enqueue_source('spring/<b>A', 'u', 'cpp', '{ACCEPTED}', 'k')")).await;
        until(&database, "select count(verdict) from submissions", "1").await;
        browser.press("details:has(> form[data-uploading]) > summary").await;
        browser.write("[name=time_limit_ms]", "1500").await;
        upload("second.zip", zip_of_pairs(&[("1 2", "3"), ("2 2", "4")])).await;
        browser.until_it_says("Verdicts from older versions: 1").await;

        let id = rows(&database, "select id from problem_versions where number = 2").await.remove(0);
        dashboard
            .check_in_all_views(&[("problems", "problems".to_owned()), ("problem", format!("problems/{id}"))])
            .await;
    });
}
