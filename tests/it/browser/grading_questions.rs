//! The Grading page asks instead of guessing, and a teacher can undo a wrong answer.

use std::fs;

use tempfile::TempDir;

use super::{ADMIN_TOKEN, Dashboard, json};
use crate::harness::app::TestApp;
use crate::harness::problems::{upload_zip, zip_of, zip_of_pairs};

const RIGHT: &str = "print(input())";

/// Only our own judger supports points.
fn with_judger(test: impl AsyncFnOnce(&Dashboard)) {
    let open = async { Dashboard::open(TestApp::builder().judger("python").in_process().await, ADMIN_TOKEN).await };
    actix::System::new().block_on(async { test(&open.await).await });
}

/// The Grading page for a problem with 12 points.
struct Teacher<'a> {
    dashboard: &'a Dashboard,
    folder: TempDir,
}

impl Teacher<'_> {
    async fn new(dashboard: &Dashboard) -> Teacher<'_> {
        let options = serde_json::from_value(json!({ "points": "12" })).unwrap();
        upload_zip(&dashboard.app.database.pool, "default", "p", &zip_of_pairs(&[("1", "1")]), options).await.unwrap();
        dashboard.go("grading?problem_id=p").await;
        dashboard.browser.write("#grading [name=course_id]", "cs1").await;
        Teacher { dashboard, folder: tempfile::tempdir().unwrap() }
    }

    async fn choose(&self, field: &str, name: &str, content: impl AsRef<[u8]>) {
        let file = self.folder.path().join(name);
        fs::write(&file, content).unwrap();
        self.dashboard.browser.write(&format!("#grading [name={field}]"), file.to_str().unwrap()).await;
    }

    /// Waits until the page has finished its last action.
    async fn press(&self, selector: &str) {
        let browser = &self.dashboard.browser;
        browser.until("!busyForms.has(document.querySelector('#grading'))").await;
        browser.press(selector).await;
    }

    /// Waits for the report with these students and grades.
    async fn sees(&self, rows: &str) {
        let cells = "document.querySelectorAll('#grades:focus #grades-rows :is(bdi, [data-grade])')";
        self.dashboard.browser.until(&format!("[...{cells}].map((one) => one.textContent).join() === '{rows}'")).await;
    }
}

#[test]
fn a_teacher_says_who_the_students_are_and_removes_wrong_ones() {
    with_judger(async |dashboard| {
        let browser = &dashboard.browser;
        let teacher = Teacher::new(dashboard).await;
        let counted = async || {
            let query = "select user_id from submissions where excluded_at is null order by 1";
            dashboard.app.database.rows(query).await
        };
        teacher.choose("hand_ins", "a.zip", zip_of(&[("zed/ann.py", RIGHT), ("zed/bob.py", RIGHT)])).await;
        teacher.press("#grading button").await;
        browser.until_it_says("If it's the class, the students are ann, bob. If it's one student, you get zed.").await;
        dashboard.check("grading-outer-folder").await;
        assert!(counted().await.is_empty());
        browser.press("dialog button[value=class]").await;
        teacher.sees("ann,12,bob,12").await;
        assert_eq!(
            browser.run("return document.querySelector('#grades-counts').innerText").await,
            "2 hand-ins · 0 need your attention"
        );
        browser.until("document.querySelector('#gradings [data-course=cs1]')").await;

        teacher.press("[name=remove][data-user=ann]").await;
        browser.press("dialog button.plain").await;
        teacher.press("[name=remove][data-user=bob]").await;
        browser.until_it_says("Remove bob from this grading?").await;
        browser.press("dialog button[value=yes]").await;
        teacher.sees("ann,12").await;
        assert_eq!(counted().await, ["ann"]);

        // The answer was about the other zip.
        teacher.choose("hand_ins", "b.zip", zip_of(&[("cem/total.py", RIGHT)])).await;
        teacher.press("#grading button").await;
        browser.press("dialog button[value=student]").await;
        teacher.sees("cem,12").await;

        browser.press("footer a[lang=zh]").await;
        teacher.sees("ann,12,cem,12").await;
        for user in ["ann", "cem"] {
            teacher.press(&format!("[name=remove][data-user={user}]")).await;
            browser.press("dialog button[value=yes]").await;
        }
        browser.until("!document.querySelector('#gradings, #grades *, dialog[open]') && !location.search").await;
    });
}

#[test]
fn an_answer_stays_with_its_files() {
    with_judger(async |dashboard| {
        let browser = &dashboard.browser;
        let teacher = Teacher::new(dashboard).await;
        let download = |folder: &str, program: &str| {
            let ann = (format!("{folder}_assignsubmission_file/a.py"), program);
            zip_of(&[ann, ("Bob_2_assignsubmission_file/a.py".to_owned(), RIGHT)])
        };
        let worksheet = "Identifier,Full name,Grade,Maximum grade\nParticipant 1,Ann,,100\nParticipant 2,Bob,9,100\n";
        let wrong = "print(0)";
        let bob = "Bob,9 (entered by hand)";
        teacher.choose("hand_ins", "first.zip", download("Ann_1", RIGHT)).await;
        teacher.choose("gradebook", "sheet.csv", worksheet).await;
        teacher.press("#grading button").await;
        browser.until_it_says("Scale the grades?").await;
        dashboard.check("grading-scale").await;
        browser.press("dialog button[value=true]").await;
        teacher.sees(&format!("Ann,100,{bob}")).await;

        teacher.choose("hand_ins", "later.zip", download("Ann_1", wrong)).await;
        teacher.press("#grading button").await;
        teacher.sees(&format!("Ann,0,{bob}")).await;

        teacher.choose("hand_ins", "first-again.zip", download("Ann_1", RIGHT)).await;
        teacher.press("#grading button").await;
        browser
            .until("document.querySelector('#grades:focus #grades-replace_hand_ins')?.innerText.includes('Ann')")
            .await;
        for width in [390, 1280] {
            browser.size(width, 900).await;
            dashboard.check(&format!("grading-question-{width}")).await;
        }
        // The button is about the report's files and class, and not about the form's.
        teacher.choose("hand_ins", "later-again.zip", download("Ann_1", wrong)).await;
        browser.run("document.querySelector('#grading [name=course_id]').value = 'cs2'").await;
        teacher.press("[name=answer][value='replace_hand_ins=true']").await;
        teacher.sees(&format!("Ann,100,{bob}")).await;
        assert_eq!(dashboard.app.database.rows("select distinct course_id from submissions").await, ["cs1"]);

        // The next download doesn't inherit that answer.
        browser.run("document.querySelector('#grading [name=course_id]').value = 'cs1'").await;
        teacher.press("#grading button").await;
        teacher.press("[name=answer][value='replace_hand_ins=false']").await;
        browser.until("document.querySelector('#grades:focus') && !document.querySelector('[name=answer]')").await;

        // A filling asks too.
        teacher.press("#gradings [name=open]").await;
        teacher.choose("gradebook", "old.csv", worksheet.replace("Ann,,", "Ann,0,")).await;
        teacher.press("#grades [name=fill]").await;
        teacher.press("[name=answer][value='update_grades=false']").await;
        teacher.sees(&format!("Ann,0 (entered by hand),{bob}")).await;
        let next_query = browser.run("return resent(shownRequest, {}).url.search").await;
        assert_eq!(next_query, "?course_id=cs1&keep_grades=true");
    });
}
