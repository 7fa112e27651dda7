//! A folder explains its grades: programs of several files, zips, submissions without a file, and the feedback.
//!
//! The cases share the service of `downloads_are_graded`.

use std::fs;
use std::process::Output;

use serde_json::{Value, json};
use tempfile::TempDir;
use uuid::Uuid;

use super::downloads::pattern_in_manual;
use crate::harness::app::{Processes, TestApp};
use crate::harness::course::SECRET;
use crate::harness::problems::{upload_zip, zip_of};

pub(super) const RIGHT: &str = "print(*[input()] * 2)";
pub(super) const WRONG: &str = "int(input())";
pub(super) const MAIN: &str = "import util\r\nutil.echo()";
pub(super) const UTIL: &str = "def echo(): print(*[input()] * 2)";

/// A teacher's working folder, with the hand-ins in `download`, and a new course.
pub(super) struct Assignment<'a> {
    site: &'a TestApp<Processes>,
    pub folder: TempDir,
    pub course: String,
}

impl Assignment<'_> {
    pub fn new(site: &TestApp<Processes>) -> Assignment<'_> {
        Assignment { site, folder: tempfile::tempdir().unwrap(), course: Uuid::now_v7().to_string() }
    }

    fn write(&self, name: &str, content: impl AsRef<[u8]>) {
        let file = self.folder.path().join("download").join(name);
        fs::create_dir_all(file.parent().unwrap()).unwrap();
        fs::write(file, content).unwrap();
    }

    pub fn read(&self, path: &str) -> String {
        fs::read_to_string(self.folder.path().join(path)).unwrap()
    }

    fn grade(&self, options: &[&str]) -> Output {
        let line = ["submissions", "submit", "download", "--problem", "echo", "--course", &self.course];
        self.site.command(&line).args(options).current_dir(&self.folder).output().unwrap()
    }

    /// Standard output, followed by standard error.
    fn grade_with_exit_code(&self, exit_code: i32, options: &[&str]) -> String {
        let output = self.grade(options);
        assert_eq!(output.status.code(), Some(exit_code), "{output:?}");
        String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
    }

    fn report(&self, options: &[&str]) -> Value {
        serde_json::from_slice(&self.grade(&[options, &["--json"]].concat()).stdout).unwrap()
    }
}

fn column(list: &Value, field: &str) -> Value {
    list.as_array().unwrap().iter().map(|item| item[field].clone()).collect()
}

/// The user and the number of solved problems of each row.
fn solved(report: &Value) -> Value {
    report["results"]["items"].as_array().unwrap().iter().map(|row| json!([row["user_id"], row["solved"]])).collect()
}

pub(super) async fn files_that_use_each_other_are_one_program(site: &TestApp<Processes>) {
    let assignment = Assignment::new(site);
    assignment.write("ann_1_11_echo.py", RIGHT);
    assignment.write("ann_1_12_test.py", "import echo");
    assignment.write("bob_2_21_echo.py", WRONG);
    assignment.write("bob_2_22_util.py", "pass");
    let utf_16: Vec<u8> = format!("\u{feff}{MAIN}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    assignment.write("cy_3_31_echo.py", utf_16);
    assignment.write("cy_3_32_util-1.py", UTIL);
    assignment.write("dee_4_41_hw.zip", zip_of(&[("hw/echo.py", MAIN), ("hw/util.py", UTIL)]));
    let all_files = ["--pattern", pattern_in_manual("Canvas")];
    let one_name = ["--pattern", r"[a-z]+_(?<user>\d+)_\d+_echo\.py"];
    let text = assignment.grade_with_exit_code(0, &all_files);
    assert!(text.contains("4 submitted") && text.contains("beside the programs: 1 (ann_1_12_test.py"), "{text}");
    assert!(assignment.grade_with_exit_code(0, &one_name).contains("0 submitted, 4 unchanged"));
    let report = assignment.report(&all_files);
    assert_eq!(solved(&report), json!([["1", 1], ["2", 0], ["3", 1], ["4", 1]]));
    assert_eq!(report["submissions"][2]["uses"], json!(["download/cy_3_32_util-1.py"]));
}

pub(super) async fn a_draft_earns_nothing(site: &TestApp<Processes>) {
    let assignment = Assignment::new(site);
    let options = ["--pattern", "(?<user>[^/]+)/.+"];
    assignment.write("ann/first.py", RIGHT);
    assert_eq!(solved(&assignment.report(&options)), json!([["ann", 1]]));
    for user in ["ann", "bob"] {
        assignment.write(&format!("{user}/first.py"), RIGHT);
        assignment.write(&format!("{user}/main.py"), WRONG);
    }
    for _ in 0..2 {
        let text = assignment.grade_with_exit_code(1, &options);
        assert!(text.contains("check bob: main.py seems to be the main file, but does worse than first.py"), "{text}");
        assert_eq!(text.matches(" withheld").count(), 2, "{text}");
    }
    assert_eq!(solved(&assignment.report(&options)), json!([["ann", 0], ["bob", 0]]));
    let chosen = assignment.report(&["--pattern", "(?<user>[^/]+)/first.py"]);
    assert_eq!(solved(&chosen), json!([["ann", 1], ["bob", 1]]));
}

pub(super) async fn an_included_rival_stays(site: &TestApp<Processes>) {
    let assignment = Assignment::new(site);
    assignment.write("ann/final.py", RIGHT);
    assignment.write("ann/main.py", WRONG);
    assert_eq!(solved(&assignment.report(&[])), json!([["ann", 0]]));
    site.print(&["include", "--course", &assignment.course]);
    // The results agree with the grade, which comes from the main file.
    assert_eq!(solved(&assignment.report(&[])), json!([["ann", 0]]));
    let counts =
        format!("select count(*), count(excluded_at) from submissions where course_id = '{}'", assignment.course);
    assert_eq!(site.database.row(&counts).await, "2 0");
}

pub(super) async fn a_reinstated_students_rival_stays_excluded(site: &TestApp<Processes>) {
    let assignment = Assignment::new(site);
    let course = &assignment.course;
    assignment.write("ann/final.py", RIGHT);
    assignment.write("ann/main.py", WRONG);
    site.print(&["disqualify", "--user", "ann", "--course", course]);
    assert_eq!(solved(&assignment.report(&[])), json!([]));
    site.print(&["reinstate", "--user", "ann", "--course", course]);
    let counted = format!("select verdict from submissions where course_id = '{course}' and excluded_at is null");
    assert_eq!(site.database.rows(&counted).await, ["runtime_error"]);
    assert_eq!(solved(&assignment.report(&[])), json!([["ann", 0]]));
}

pub(super) async fn a_zip_is_read_like_a_folder(site: &TestApp<Processes>) {
    let assignment = Assignment::new(site);
    let project = zip_of(&[
        ("My Work/main.py", MAIN),
        ("My Work/util.py", UTIL),
        ("My Work/venv/bin/activate_this.py", RIGHT),
        ("My Work/html/doxygen.css", ""),
        ("My Work/html/search/search.js", "init();"),
        ("My Work/.idea/a.py", RIGHT),
        ("__MACOSX/My Work/._main.py", RIGHT),
    ]);
    assignment.write("ann.zip", &project);
    assignment.write("bob/work.ZIP", &project);
    assignment.write("cy/echo.py", RIGHT);
    assignment.write("cy/old.zip", &project);
    assignment.write("notes.zip", "no zip");
    assignment.write("all.zip", zip_of(&[("ann.py", RIGHT), ("bob.py", RIGHT)]));
    assignment.write("starter.zip", zip_of(&[("a.py", MAIN), ("b.py", MAIN), ("util.py", UTIL)]));
    let text = assignment.grade_with_exit_code(0, &["--feedback", "feedback"]);
    assert!(text.contains("notes.zip: the zip cannot be read") && text.contains("several programs"), "{text}");
    assert_eq!(solved(&assignment.report(&[])), json!([["ann", 1], ["bob", 1], ["cy", 1]]));
    assert!(assignment.read("feedback/ann.zip.feedback.txt").contains("== main.py ==\njudged with: util.py\n"));

    let modules: Vec<(String, &str)> = (0..1_000).map(|number| (format!("m{number}.py"), "")).collect();
    let imports = |count: usize| String::from_iter((0..count).map(|number| format!("import m{number}\n"))) + RIGHT;
    let with_modules = |used: usize, count: usize| {
        let main = imports(used);
        zip_of(&[&modules[..count], &[("main.py".to_owned(), main.as_str())]].concat())
    };
    for (zip, exit_code, message) in [
        (with_modules(99, 999), 0, "dee: accepted"),
        (with_modules(100, 100), 1, "at most 100 files"),
        (with_modules(0, 1_000), 1, "more than 1000 sources"),
        (zip_of(&[("main.py", RIGHT)])[..40].to_vec(), 1, "cut short"),
        (zip_of(&[("main.py", MAIN), ("util.py", &"#".repeat(2 << 20))]), 1, "util.py must have at most"),
    ] {
        assignment.write("dee/work.zip", zip);
        let text = assignment.grade_with_exit_code(exit_code, &[]);
        assert!(text.contains(message), "{text}");
    }
}

pub(super) async fn a_plain_zip_is_not_guessed_at(site: &TestApp<Processes>) {
    let assignment = Assignment::new(site);
    let course = &assignment.course;
    let grade = |files: &[(&str, &str)], options: &[&str]| {
        fs::write(assignment.folder.path().join("all.zip"), zip_of(files)).unwrap();
        let mut command = site.command(&["submissions", "submit", "all.zip", "--problem", "echo", "--course", course]);
        let output = command.args(options).current_dir(&assignment.folder).output().unwrap();
        (output.status.code(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
    };
    let users = format!("select distinct user_id from submissions where course_id = '{course}' order by 1");

    // The last name fits Canvas by chance.
    let project = [("zed/total.py", MAIN), ("zed/util.py", UTIL), ("zed/lab_1_2_notes.txt", "")];
    let (code, text) = grade(&project, &[]);
    assert!(code == Some(1) && text.contains("--outer-folder must be") && text.contains("total, util"), "{text}");
    assert!(site.database.rows(&users).await.is_empty());
    let (code, text) = grade(&project, &["--outer-folder", "student"]);
    assert!(code == Some(0) && text.contains("zed: accepted"), "{text}");

    let class = [("week2/ann/main.py", RIGHT), ("week2/bob/main.py", RIGHT), ("notes.txt", "")];
    let (code, text) = grade(&class, &[]);
    assert!(code == Some(0) && text.contains("outside the class's folder: notes.txt"), "{text}");
    assert_eq!(site.database.rows(&users).await, ["ann", "bob", "zed"]);

    let empty = [("week2/ann/saves/", ""), ("week2/cem/", ""), ("week2/dee/src/.DS_Store", "")];
    let (code, text) = grade(&[class, empty].concat(), &[]);
    assert_eq!(code, Some(1), "{text}");
    for (student, is_empty) in [("ann", false), ("cem", true), ("dee", true)] {
        assert_eq!(text.contains(&format!("all.zip/week2/{student}: the folder is empty")), is_empty, "{text}");
    }
}

pub(super) async fn a_report_beside_a_zip_is_no_program(site: &TestApp<Processes>) {
    let assignment = Assignment::new(site);
    assignment.write("ann/hw.zip", zip_of(&[("echo.py", "import setup\nsetup.echo()"), ("setup.py", UTIL)]));
    assignment.write("ann/report.pdf", "%PDF");
    assignment.write("bob/echo.txt", RIGHT);
    for options in [&["--language", "python"][..], &["--language", "python", "--pattern", "(?<user>[^/]+)/.+"]] {
        let report = assignment.report(options);
        assert_eq!(solved(&report), json!([["ann", 1], ["bob", 1]]));
        assert_eq!(report["submissions"].as_array().unwrap().len(), 2, "{report}");
    }
}

pub(super) async fn an_accepted_file_keeps_its_key(site: &TestApp<Processes>) {
    let assignment = Assignment::new(site);
    let source = format!("try: import debug\nexcept ImportError: pass\n{RIGHT}");
    assignment.write("ann/echo.py", &source);
    let id = assignment.report(&[])["submissions"][0]["id"].clone();
    let body = json!({
        "problem_id": "echo", "user_id": "ann", "language": "python", "source": source,
        "options": {}, "scope": {"contest": null, "course": assignment.course},
    });
    let key = format!("select idempotency_key from submissions where id = '{}'", id.as_str().unwrap());
    assert_eq!(
        site.database.row(&key).await,
        format!("folder-{}", Uuid::new_v5(&Uuid::nil(), body.to_string().as_bytes()))
    );

    assignment.write("ann/debug.py", "print('debugging')");
    assignment.grade_with_exit_code(0, &[]);
    assert_eq!(column(&assignment.report(&[])["submissions"], "id"), json!([id]));
}

pub(super) async fn an_accepted_project_keeps_its_key(site: &TestApp<Processes>) {
    let assignment = Assignment::new(site);
    let main = format!("\u{feff}{MAIN}");
    assignment.write("ann/lab 1.py", &main);
    assignment.write("ann/util.py", UTIL);
    assignment.write("ann/old/util.py", UTIL);
    // 0.7.0 sent no path for a start with a blank.
    let body = json!({
        "problem_id": "echo", "user_id": "ann", "language": "python", "source": main,
        "options": {}, "scope": {"contest": null, "course": assignment.course},
        "source_path": null, "files": {"util.py": UTIL},
    });
    let key = format!("folder-{}", Uuid::new_v5(&Uuid::nil(), body.to_string().as_bytes()));
    fs::write(assignment.folder.path().join("body.json"), body.to_string()).unwrap();
    let mut submit = site.command(&["submissions", "submit", "body.json", "--key", &key, "--wait"]);
    assert!(submit.current_dir(&assignment.folder).output().unwrap().status.success());
    let text = assignment.grade_with_exit_code(0, &[]);
    assert!(text.contains("[1/1] ann: accepted (unchanged)") && !text.contains("from elsewhere"), "{text}");

    assignment.write("ann/util.py", "def echo(): pass");
    assert!(assignment.grade_with_exit_code(0, &[]).contains("[1/1] ann: wrong_answer"));
}

pub(super) async fn several_tries_give_one_result(site: &TestApp<Processes>) {
    let assignment = Assignment::new(site);
    assignment.write("ann/echo.py", "print(*[input()] * int(open(f'level{1}.txt').read()))");
    assignment.write("ann/level1.txt", "2");
    assignment.write("bob/demo.py", "import util\nprint('demo')");
    assignment.write("bob/echo.py", MAIN);
    assignment.write("bob/util.py", UTIL);
    let options = ["--pattern", "(?<user>[^/]+)/.+", "--feedback", "feedback"];
    for counts in ["2 submitted, 0 unchanged", "0 submitted, 2 unchanged"] {
        let text = assignment.grade_with_exit_code(0, &options);
        assert!(text.contains(counts) && text.contains("[2/2]") && !text.contains("from elsewhere"), "{text}");
        for user in ["ann", "bob"] {
            let text = assignment.read(&format!("feedback/{user}/feedback.txt"));
            assert!(text.matches("verdict: ").count() == 1 && text.contains("verdict: accepted"), "{text}");
        }
    }
    let report = assignment.report(&options);
    assert_eq!(solved(&report), json!([["ann", 1], ["bob", 1]]));

    let best = report["submissions"][0]["id"].as_str().unwrap();
    assert!(site.command(&["exclude", best]).output().unwrap().status.success());
    // Her other try doesn't take its place.
    assert_eq!(solved(&assignment.report(&options)), json!([["bob", 1]]));
}

pub(super) async fn an_unfair_zero_is_explained(site: &TestApp<Processes>) {
    let assignment = Assignment::new(site);
    assignment.write("ann/echo.py", MAIN);
    assignment.write("ann/Util.py", UTIL);
    assignment.write("bob/echo.py", format!("open(f'level{{1}}.txt')\n{RIGHT}"));
    assignment.write("bob/level1.txt", "x".repeat(256 << 10));
    let text = assignment.grade_with_exit_code(1, &[]);
    assert!(text.lines().any(|line| line.starts_with("check ann: ") && line.contains("Util.py")), "{text}");
    assert!(text.contains("check bob: echo.py was judged without level1.txt, because"), "{text}");
}

pub(super) async fn a_crash_names_what_was_left_out(site: &TestApp<Processes>) {
    let assignment = Assignment::new(site);
    let source = format!("open('.env')\n{RIGHT}");
    assignment.write("ann/echo.py", &source);
    assignment.write("ann/.env", "");
    assignment.write("bob.zip", zip_of(&[("hw/echo.py", source.as_str()), ("hw/.env", "")]));
    assignment.write("cy/echo.py", WRONG);
    assignment.write("cy/.gitignore", "");
    assignment.write("cy/.env", "");
    let text = assignment.grade_with_exit_code(1, &[]);
    for user in ["ann", "bob"] {
        assert!(text.contains(&format!("check {user}: echo.py was judged without .env,")), "{text}");
    }
    assert!(!text.contains("check cy"), "{text}");
}

pub(super) async fn a_project_keeps_its_folders(site: &TestApp<Processes>) {
    let assignment = Assignment::new(site);
    let source = format!("open('saves/last.txt', 'w')\n{RIGHT}");
    assignment.write("ann/echo.py", &source);
    fs::create_dir(assignment.folder.path().join("download/ann/saves")).unwrap();
    assignment.write("bob.zip", zip_of(&[("hw/src/echo.py", source.as_str()), ("hw/saves/.gitkeep", "")]));
    assignment.write("cy/echo.py", &source);
    assignment.write("cy/saves/output1.txt", "old");
    assignment.write("dee/echo.py", &source);
    let report = assignment.report(&[]);
    assert_eq!(solved(&report), json!([["ann", 1], ["bob", 1], ["cy", 1], ["dee", 0]]));
    assert_eq!(report["submissions"][0]["uses"], json!([]));
    assert!(assignment.grade_with_exit_code(0, &[]).contains("0 submitted, 4 unchanged"));
}

pub(super) async fn a_driver_gets_the_file_that_it_asks_for(site: &TestApp<Processes>) {
    let driver = ("include/python/main.py", "from solution import echo\necho()");
    let problem = zip_of(&[("1.in", "a\n"), ("1.out", "a a\n"), driver]);
    upload_zip(&site.database.pool, "default", "function", &problem, Default::default()).await.unwrap();
    let assignment = Assignment::new(site);
    assignment.write("ann/main.py", "import solution\nprint('mine')");
    assignment.write("ann/solution.py", "from util import echo");
    assignment.write("ann/util.py", UTIL);
    let mut command = site.command(&["submissions", "submit", "download", "--problem", "function", "--json"]);
    let output = command.current_dir(&assignment.folder).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    assert_eq!(solved(&serde_json::from_slice(&output.stdout).unwrap()), json!([["ann", 1]]));
}

pub(super) async fn submissions_without_a_file_are_named(site: &TestApp<Processes>) {
    let assignment = Assignment::new(site);
    for user in ["ann", "bob", "cy"] {
        assignment.write(&format!("{user}.py"), RIGHT);
    }
    assert_eq!(assignment.report(&[])["unexplained_submissions"], json!([]));
    fs::remove_file(assignment.folder.path().join("download/bob.py")).unwrap();
    assignment.write("cy.py", WRONG);
    let course = &assignment.course;
    let from_site = format!("enqueue_source('echo', 'dee', 'python', 'pass', 'folder-1', course_id => '{course}')");
    let from_site = site.database.row(&format!("select {from_site}")).await;

    let unexplained = &assignment.report(&[])["unexplained_submissions"];
    assert_eq!(column(unexplained, "user_id"), json!(["dee"]), "Bob's hand-in is still part of the grading");
    let text = assignment.grade_with_exit_code(0, &["--feedback", "feedback"]);
    assert!(text.contains(&from_site), "{text}");
    assert!(assignment.read("feedback/cy.py.feedback.txt").contains("solved: no"));
    assert_eq!(column(&assignment.report(&[])["results"]["items"], "solved"), json!([1, 1, 0, 0]));
    site.print(&["exclude", "--course", course, "--user", "bob", "--reason", "late"]);

    assignment.write("bob.py", RIGHT);
    let text = assignment.grade_with_exit_code(0, &[]);
    assert!(text.contains("are excluded: 1.") && text.contains("download/bob.py"), "{text}");
}

pub(super) async fn another_courses_submissions_are_named(site: &TestApp<Processes>) {
    let assignment = Assignment::new(site);
    assignment.write("ann.py", RIGHT);
    assignment.grade_with_exit_code(0, &[]);
    let mut without_course = site.command(&["submissions", "submit", "download", "--problem", "echo"]);
    let output = without_course.current_dir(&assignment.folder).output().unwrap();
    let text = String::from_utf8(output.stdout).unwrap();
    assert!(text.contains("from elsewhere"), "{text}");
}

pub(super) async fn feedback_follows_the_hand_ins(site: &TestApp<Processes>) {
    let assignment = Assignment::new(site);
    let zoe = "Zoe\u{308}_1_assignsubmission_file";
    assignment.write(&format!("{zoe}/a_try.py"), WRONG);
    assignment.write(&format!("{zoe}/src/echo.py"), RIGHT);
    assignment.write("Bob_2_assignsubmission_file_echo.py", WRONG);
    let options = |feedback| ["--pattern", pattern_in_manual("Moodle"), "--feedback", feedback];
    std::os::unix::fs::symlink("download", assignment.folder.path().join("link")).unwrap();
    for feedback in ["download", ".", "new/../link/feedback"] {
        assert!(assignment.grade_with_exit_code(2, &options(feedback)).contains("beside the hand-ins"));
    }

    assignment.grade_with_exit_code(0, &options("feedback"));
    let text = assignment.read(&format!("feedback/{zoe}/feedback.txt"));
    let headings: Vec<&str> = text.lines().filter(|line| line.starts_with("==")).collect();
    assert_eq!(headings, ["== src/echo.py =="], "{text}");
    assert!(text.starts_with("Feedback for Zoë\nsolved: yes\n"), "{text}");
    let text = assignment.read("feedback/Bob_2_assignsubmission_file_echo.py.feedback.txt");
    assert!(text.contains("ValueError") && text.contains("hello hello") && !text.contains(SECRET), "{text}");

    // The name of Bob's feedback is then too long, and his old feedback is left over.
    let download = assignment.folder.path().join("download");
    let long_name = format!("Bob_2_assignsubmission_file_{}.py", "e".repeat(220));
    fs::rename(download.join("Bob_2_assignsubmission_file_echo.py"), download.join(long_name)).unwrap();
    let text = assignment.grade_with_exit_code(1, &options("feedback"));
    assert!(text.contains("users: 1; not written: 1") && text.contains("has not written: 1, such as"), "{text}");
}
