//! A teacher grades a download from Moodle, and takes both files away.

use std::fs;

use super::{ACCEPTED, json, on_dashboard};
use crate::harness::problems::{upload_pairs, zip_of};
use crate::harness::wait::until_contains;

const GRADE: &str = "#grading button";
const WORKSHEET: &str = "Identifier,Full name,Grade,Maximum grade\nParticipant 1,Ann,3,10\nParticipant 2,<b>Bob,,10\n";
/// Like a proxy, it ends a response after its first event. `cuts` has the progress that each such response shows.
const CUTTING_PROXY: &str = r"
    GRADING_PAUSES_MS.fill(0);
    const send = fetch;
    const cut = () => new Response(`data: ${JSON.stringify({ progress: { done: cuts.shift(), total: 2 } })}\n\n`);
    window.fetch = (url, request) => (String(url).includes('/gradings') && cuts.length ? cut() : send(url, request));";

#[test]
fn a_teacher_grades_a_download() {
    on_dashboard(async |dashboard| {
        let browser = &dashboard.browser;
        let folder = tempfile::tempdir().unwrap();
        let file = |name: &str| folder.path().join(name).to_str().unwrap().to_owned();
        let hand_ins = [("Ann_1_assignsubmission_file/a.cpp", ACCEPTED), ("Bob_2_assignsubmission_file/<i>.pdf", "")];
        fs::write(file("all.zip"), zip_of(&hand_ins)).unwrap();
        fs::write(file("sheet.csv"), WORKSHEET).unwrap();
        let upload = async |output| upload_pairs(&dashboard.app.database.pool, "default", "p", &[("1", output)]).await;
        let fill_form = async || {
            for (name, text) in [
                ("problem_id", "p"),
                ("course_id", "cs1"),
                ("hand_ins", &file("all.zip")),
                ("gradebook", &file("sheet.csv")),
            ] {
                browser.write(&format!("#grading [name={name}]"), text).await;
            }
        };
        upload("1").await;

        dashboard.go("problems").await;
        browser.press("main summary").await;
        browser.write("[name=zip]", &file("all.zip")).await;
        browser.press("form[data-uploading] button").await;
        browser.press("dialog a").await;
        fill_form().await;
        browser.run(&format!("window.cuts = [1, 1, 1, 1, 0]; {CUTTING_PROXY}")).await;
        browser.press(GRADE).await;
        browser.until_it_says("a proxy's timeout").await;
        assert_eq!(browser.run("return cuts").await, json!([0]));
        browser.press(GRADE).await;
        browser.until_it_says("use the field “Keep the grades that the gradebook has”").await;
        let students = "return [...document.querySelectorAll('#grades bdi')].map((name) => name.textContent)";
        assert_eq!(browser.run(students).await, json!(["<b>Bob (Participant 2)", "Ann"]));
        dashboard.check("grading-en").await;

        browser.devtools("Browser.setDownloadBehavior", json!({"behavior": "allow", "downloadPath": file("")})).await;
        for (name, text) in [("grades.csv", "Ann,10,10"), ("feedback.zip", "Ann_1_assignsubmission_file/feedback.txt")]
        {
            browser.press(&format!("[download='{name}']")).await;
            until_contains(text, async || String::from_utf8_lossy(&fs::read(file(name)).unwrap_or_default()).into())
                .await;
        }

        upload("2").await;
        dashboard.go("look?language=zh&to=grading").await;
        browser.size(390, 900).await;
        fill_form().await;
        browser.press(GRADE).await;
        let rejudge = browser.until("document.querySelector('#grades:focus #grades-rejudge')?.href").await;
        dashboard.check("grading-zh").await;
        browser.go(rejudge.as_str().unwrap()).await;
        browser.until("document.querySelector('.outdated-results [name$=course]')?.value === 'cs1'").await;
    });
}
