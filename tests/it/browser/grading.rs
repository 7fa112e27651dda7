//! A teacher grades a download from Moodle, and takes both files away.

use std::fs;

use super::{ACCEPTED, ADMIN_TOKEN, Dashboard, json, on_dashboard};
use crate::harness::app::TestApp;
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
/// It has no slot for a grading while `isBusy` is set.
const BUSY_SERVICE: &str = r"
    window.isBusy = true;
    const send = fetch;
    const headers = { 'Content-Type': 'application/problem+json' };
    const busy = () => new Response(JSON.stringify({ type: 'urn:judge-relay:busy', retry_after: 1 }), { headers });
    window.fetch = (url, request) => (String(url).includes('/gradings') && isBusy ? busy() : send(url, request));";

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
        browser.press("[data-opens=upload]").await;
        browser.write("[name=zip]", &file("all.zip")).await;
        browser.press("form[data-uploading] button").await;
        browser.press("dialog a").await;
        fill_form().await;
        browser.run(&format!("window.cuts = [1, 1, 1, 1, 0]; {CUTTING_PROXY}")).await;
        browser.press(GRADE).await;
        browser.until_it_says("a proxy's timeout").await;
        assert_eq!(browser.run("return cuts").await, json!([0]));
        browser.press(GRADE).await;
        browser.until_it_says("keep a grade that was entered by hand: Ann").await;
        let students = "return [...document.querySelectorAll('#grades-rows bdi')].map((name) => name.textContent)";
        assert_eq!(browser.run(students).await, json!(["<b>Bob (Participant 2)", "Ann"]));
        dashboard.check("grading-en").await;

        // The stored grading needs only the gradebook.
        dashboard.go("grading").await;
        browser.press("#gradings [name=open]").await;
        browser.press("#grades-rows summary").await;
        browser.until_it_says("Feedback for Ann").await;
        assert_eq!(browser.run(students).await, json!(["Bob (2)", "Ann"]));
        dashboard.check("grading-stored-feedback").await;
        browser.write("#grading [name=gradebook]", &file("sheet.csv")).await;
        browser.run("document.querySelector('#grading [name=keep_grades]').click()").await;
        browser.press("#grades [name=fill]").await;
        browser.until_it_says("Grades replaced: 1").await;

        browser.devtools("Browser.setDownloadBehavior", json!({"behavior": "allow", "downloadPath": file("")})).await;
        for (name, text) in [("grades.csv", "Ann,10,10"), ("feedback.zip", "Ann_1_assignsubmission_file/feedback.txt")]
        {
            browser.press(&format!("[download='{name}']")).await;
            until_contains(text, async || String::from_utf8_lossy(&fs::read(file(name)).unwrap_or_default()).into())
                .await;
        }

        let open_stored = async || {
            browser.press("#gradings [name=open]").await;
            browser.until("document.querySelector('#grades [name=fill]')").await;
            browser.run("document.querySelector('#grading details').open = true").await;
        };
        dashboard.check_opened_in_all_views(&[("grading-stored", "grading".to_owned())], open_stored).await;

        upload("2").await;
        dashboard.go("look?language=zh&to=grading").await;
        browser.size(390, 900).await;
        fill_form().await;
        browser.run("document.querySelector('#grading [name=course_id]').value = 'CS1'").await;
        browser.press(GRADE).await;
        browser.until_it_says("已有名为 cs1 的课程").await;
        browser.press("dialog button.plain").await;
        browser.run("document.querySelector('#grading [name=course_id]').value = 'cs1'").await;
        // The problem's name is as good as its ID.
        browser.run("document.querySelector('#problems option').label = 'Median'").await;
        browser.run("document.querySelector('#grading [name=problem_id]').value = 'median'").await;
        browser.press(GRADE).await;
        let rejudge = browser.until("document.querySelector('#grades:focus #grades-rejudge')?.href").await;
        dashboard.check("grading-zh").await;
        browser.go(rejudge.as_str().unwrap()).await;
        browser.until("document.querySelector('.outdated-results [name$=course]')?.value === 'cs1'").await;
    });
}

#[test]
fn a_teacher_corrects_a_wrong_case_in_one_tab() {
    actix::System::new().block_on(async {
        let app = TestApp::builder().judger("python").in_process().await;
        let dashboard = Dashboard::open(app, ADMIN_TOKEN).await;
        let browser = &dashboard.browser;
        let folder = tempfile::tempdir().unwrap();
        let file = |name: &str| folder.path().join(name).to_str().unwrap().to_owned();
        let problem = |answer| {
            let cases = [("even", "2", "4"), ("large", "50", answer), ("odd", "3", "6")];
            zip_of(
                &cases
                    .map(|(name, input, output)| [(format!("{name}.in"), input), (format!("{name}.out"), output)])
                    .concat(),
            )
        };
        let program = |number| if number < 9 { "print(2 * int(input()))" } else { "print(4)" };
        let hand_in = |number| (format!("Student {number}_{number}_assignsubmission_file/a.py"), program(number));
        fs::write(file("class.zip"), zip_of(&Vec::from_iter((0..12).map(hand_in)))).unwrap();
        fs::write(file("twice.zip"), problem("101")).unwrap();
        fs::write(file("corrected.zip"), problem("100")).unwrap();
        let look = async |name: &str| {
            for width in [390, 1280] {
                browser.size(width, 900).await;
                dashboard.check(&format!("grading-{name}-{width}")).await;
            }
        };

        let texts = async |selector: &str| {
            let all = format!("[...document.querySelectorAll('{selector}')]");
            browser.until(&format!("{all}.map((one) => one.textContent.trim()).join('|') || null")).await
        };

        for (language, course, remark) in
            [("en", "cs1", "fails cases 2, 3: wrong answer"), ("zh", "cs2", "未通过测试点 2, 3：答案错误")]
        {
            dashboard.go(&format!("look?language={language}&to=problems")).await;
            browser.press("[data-opens=upload]").await;
            browser.write("[name=zip]", &file("twice.zip")).await;
            browser.write("[name=points]", "10").await;
            browser.press("form[data-uploading] button").await;
            browser.press("dialog button[value=yes]").await;
            browser.until("/problems\\/[0-9a-f-]{36}$/.test(location.pathname)").await;

            dashboard.go("grading?problem_id=twice").await;
            for (name, text) in [("course_id", course), ("hand_ins", &file("class.zip"))] {
                browser.write(&format!("#grading [name={name}]"), text).await;
            }
            browser.press(GRADE).await;
            browser
                .until("document.querySelector('#grades:focus .grades-alarm')?.innerText.includes('2 (large)')")
                .await;
            assert_eq!(browser.run("return document.querySelectorAll('[data-grade=missing]').length").await, 12);
            assert_eq!(texts("#grades-doubted pre").await, "50|101|100");
            browser.until("document.querySelector('#grades-doubted a').pathname.endsWith('/cases/2')").await;
            assert!(texts("#grades-counts").await.to_string().contains("13"), "12 hand-ins and the case");
            look(&format!("warning-{language}")).await;

            // A confirmation in another course, from the report or from the stored grading, doesn't count in this one.
            let grade_in = async |course: &str| {
                let set_course = format!("document.querySelector('#grading [name=course_id]').value = '{course}'");
                browser.run(&format!("{set_course}; document.querySelector('#grades').replaceChildren()")).await;
                browser.write("#grading [name=hand_ins]", &file("class.zip")).await;
                browser.press(GRADE).await;
                browser.until("document.querySelector('#grades:focus [name=confirm]')").await;
            };
            grade_in(language).await;
            if language == "zh" {
                dashboard.go("grading").await;
                browser.press("#gradings [data-course=zh]").await;
            }
            browser.press("#grades [name=confirm]").await;
            browser.until("document.querySelector('#grades-mean')?.innerText === '5.83'").await;
            grade_in(course).await;
            if language == "zh" {
                // The stored grading doesn't need the download for any of this.
                browser.go(browser.run("return location.href").await.as_str().unwrap()).await;
                browser.until("document.querySelector('#grades:focus [name=fill]')").await;
            }

            let heading = texts("#grades-problem").await;
            browser.write("#correction [name=zip]", &file("corrected.zip")).await;
            browser.press("#correction button").await;
            assert_eq!(texts("dialog :is(dd, del, ins)").await, "twice|corrected.zip|101|100");
            browser.until("/B → \\d+ B/.test(document.querySelector('dialog li:has(ins)').innerText)").await;
            browser.press("dialog button[value=yes]").await;
            browser.until("document.querySelector('#grades:focus [name=rejudge]')").await;
            assert_ne!(texts("#grades-problem").await, heading, "the version");
            assert_eq!(browser.run("return document.querySelectorAll('#grades-table th').length").await, 3);
            look(&format!("outdated-{language}")).await;
            browser.press("#grades [name=rejudge]").await;
            browser.until("document.querySelector('#grades:focus #grades-mean')?.innerText === '8.33'").await;
            assert_eq!(browser.run("return document.querySelector('.grades-alarm')").await, json!(null));
            if language == "en" {
                browser.until("document.querySelector('#grades code')?.innerText === 'submissions/accepted/'").await;
            }
            assert_eq!(texts("#grades-rows tr:has([data-grade=partial]) .wide").await, [remark; 3].join("|"));
            look(&format!("corrected-{language}")).await;
        }
    });
}

#[test]
fn a_stored_grading_of_a_contest_is_repeated_without_a_course() {
    on_dashboard(async |dashboard| {
        let browser = &dashboard.browser;
        upload_pairs(&dashboard.app.database.pool, "default", "p", &[("1", "1")]).await;
        let zip = tempfile::Builder::new().suffix(".zip").tempfile().unwrap();
        fs::write(&zip, zip_of(&[("Ann_1_assignsubmission_file/a.cpp", ACCEPTED)])).unwrap();
        let grade = async || {
            browser.write("#grading [name=hand_ins]", zip.path().to_str().unwrap()).await;
            browser.press(GRADE).await;
        };
        dashboard.go("grading?problem_id=p").await;
        grade().await;
        browser.until("document.activeElement.matches('[name=course_id]:invalid')").await;
        browser.run("document.querySelector('#grading [name=contest_id]').value = 'final'").await;
        browser.press(GRADE).await;
        browser.until("document.querySelector('#grades-rows tr')").await;

        dashboard.go("grading").await;
        browser.press("#gradings [name=open]").await;
        browser.until("document.querySelector('#grades [name=fill]')").await;
        grade().await;
        browser.until("document.querySelector('#grades-rows tr') && !document.querySelector('[name=fill]')").await;
    });
}

#[test]
fn the_page_waits_for_a_slot_and_names_her_file() {
    on_dashboard(async |dashboard| {
        let browser = &dashboard.browser;
        upload_pairs(&dashboard.app.database.pool, "default", "p", &[("1", "1")]).await;
        let zip = tempfile::Builder::new().prefix("week").suffix(".zip").tempfile().unwrap();
        fs::write(&zip, "cut short").unwrap();
        dashboard.go("grading").await;
        for (name, text) in [("problem_id", "p"), ("course_id", "cs1"), ("hand_ins", zip.path().to_str().unwrap())] {
            browser.write(&format!("#grading [name={name}]"), text).await;
        }
        browser.run(BUSY_SERVICE).await;
        browser.press(GRADE).await;
        browser.until_it_says("Other gradings are running").await;
        browser.run("window.isBusy = false").await;
        browser.until_it_says(&format!("{} cannot be unpacked", zip.path().file_name().unwrap().display())).await;
    });
}
