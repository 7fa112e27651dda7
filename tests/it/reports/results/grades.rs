//! What `results` hands out: warnings, both forms of the CSV, and the students' feedback.

use std::collections::BTreeMap;
use std::fs;

use serde_json::{Value, json};

use crate::harness::app::{Processes, TestApp};
use crate::harness::cases::run_cases;
use crate::harness::command::run;
use crate::harness::course::{SECRET, course_site, upload_echo};
use crate::harness::database::{TestDatabase, until};
use crate::harness::problems::{upload_zip, zip_of};
use crate::harness::seed::new_submission;

const RIGHT: &str = "print(*[input()] * 2)";

struct Course<'a> {
    site: &'a TestApp<Processes>,
    id: &'a str,
}

impl Course<'_> {
    async fn judge(&self, user: &str, language: &str, source: &str) {
        let course = self.id;
        let sql = format!(
            "select enqueue_source('echo', '{user}', '{language}', $${source}$$, gen_random_uuid()::text,
                                   course_id => '{course}')"
        );
        let id = self.site.database.row(&sql).await;
        until(&self.site.database.client, &format!("select state from submissions where id = '{id}'"), "judged").await;
    }

    /// Standard output, followed by standard error.
    fn results(&self, options: &[&str]) -> String {
        let output = self.site.command(&["results", "--course", self.id]).args(options).output().unwrap();
        assert!(output.status.success(), "{output:?}");
        String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
    }

    fn feedback(&self, user: &str) -> String {
        let folder = tempfile::tempdir().unwrap();
        self.results(&["--feedback", folder.path().to_str().unwrap()]);
        fs::read_to_string(folder.path().join(format!("{user}.txt"))).unwrap()
    }
}

/// Each case has a course of its own, and uploads the versions of `echo` that it needs.
#[actix::test]
async fn grades_and_feedback() {
    let site = course_site("python,c").await;
    run_cases(
        &site,
        &[
            &the_offered_rejudge_updates_old_results,
            &feedback_has_the_best_try_and_no_secret_case,
            &feedback_hides_cases_that_are_no_longer_open,
            &feedback_hides_an_interactors_texts,
            &feedback_quotes_no_secret_driver,
        ],
    )
    .await;
}

async fn the_offered_rejudge_updates_old_results(site: &TestApp<Processes>) {
    let course = Course { site, id: "cs1" };
    upload_echo(&site.database, json!({"points": "12"})).await;
    course.judge("ann", "python", RIGHT).await;
    upload_echo(&site.database, json!({"points": "3.125"})).await;
    course.judge("b.b,=1", "python", RIGHT).await;

    let table: Value = course.results(&["--json"]).parse().unwrap();
    assert_eq!(table["items"][0]["cells"]["echo"]["outdated"], true);
    assert_eq!(table["items"][1]["cells"]["echo"]["outdated"], false);
    let command = "judge-relay rejudge batch --problem echo --course cs1 --outdated --wait";
    assert!(course.results(&[]).contains(command));
    assert!(course.results(&["--csv", "-"]).contains(command));
    let cut = course.results(&["--deadline", "2020-01-31T00:00:00Z"]);
    assert!(cut.ends_with("before 2020-01-31T00:00:00Z (UTC) count. Left out as late: 2.\n"), "{cut}");

    let page = async || site.visit("/dashboard/results?course_id=cs1", "operator").await.text;
    assert!(page().await.contains(&format!("{command} --shadow")));
    for (condition, is_linked) in
        [("--course=cs1", true), ("--language=python", true), ("--course=cs2", false), ("--user=ann", false)]
    {
        let batch = site.print(&["rejudge", "batch", "--problem=echo", condition, "--shadow", "--wait", "--json"]);
        let batch: Value = batch.parse().unwrap();
        let id = batch["id"].as_str().unwrap();
        assert_eq!(page().await.contains(id), is_linked, "{condition}");
        site.print(&["rejudge", "cancel", id]);
        assert!(!page().await.contains(id));
    }

    let words: Vec<&str> = command.split(' ').skip(1).collect();
    assert!(site.command(&words).output().unwrap().status.success());
    let csv = course.results(&["--csv", "-", "--decimal-comma"]);
    assert!(csv.contains(r#""ann";"";"1";"3,125";"3,125";"#) && csv.contains(r#""b.b,'=1";"#), "{csv}");
    assert!(csv.ends_with(";\"\"\r\n"), "{csv}");
}

async fn feedback_has_the_best_try_and_no_secret_case(site: &TestApp<Processes>) {
    let course = Course { site, id: "best" };
    upload_echo(&site.database, json!({"points": "10"})).await;
    course.judge("ann", "python", RIGHT).await;
    for user in ["ann", "bob"] {
        course.judge(user, "python", "int(input())").await;
    }
    assert!(course.feedback("ann").contains("points: 10 of 10\nverdict: accepted"));

    let text = course.feedback("bob");
    assert!(text.contains("ValueError") && text.contains("hello hello"), "{text}");
    assert!(!text.contains(SECRET) && !text.contains("secret1"), "{text}");
    assert!(text.lines().any(|line| line.split_whitespace().eq(["2", "(secret)", "runtime", "error"])), "{text}");
    assert!(text.contains("verdict: runtime error") && !text.contains("runtime_error"), "{text}");
}

async fn feedback_hides_cases_that_are_no_longer_open(site: &TestApp<Processes>) {
    let course = Course { site, id: "closed" };
    upload_echo(&site.database, json!({"policy": "all", "open": true})).await;
    course.judge("ann", "python", "int(input())").await;
    assert!(course.feedback("ann").contains(SECRET));

    upload_echo(&site.database, json!({"policy": "all"})).await;
    let text = course.feedback("ann");
    assert!(text.contains("hello hello") && !text.contains(SECRET), "{text}");
}

async fn feedback_hides_an_interactors_texts(site: &TestApp<Processes>) {
    let course = Course { site, id: "interactive" };
    let zip = zip_of(&[
        ("problem.yaml", "validation: custom interactive"),
        ("output_validator/v.py", "exit(43)"),
        ("data/sample/1.in", SECRET),
        ("data/sample/1.ans", SECRET),
    ]);
    for is_open in [true, false] {
        let options = serde_json::from_value(json!({"open": is_open})).unwrap();
        upload_zip(&site.database.pool, "default", "echo", &zip, options).await.unwrap();
        if is_open {
            course.judge("ann", "python", "pass").await;
        }
        let text = course.feedback("ann");
        assert_eq!((text.contains(SECRET), text.contains("input: not shown")), (is_open, !is_open), "{text}");
    }
}

async fn feedback_quotes_no_secret_driver(site: &TestApp<Processes>) {
    let course = Course { site, id: "driver" };
    let zip = zip_of(&[
        ("sample1.in", "1\n"),
        ("sample1.out", "1\n"),
        ("include/python/main.py", "import solution\nprint(solution.one('password'))\n"),
        ("include/c/main.c", "#include \"solution.c\"\nint main(void) { return one(\"password\"); }\n"),
    ]);
    for is_public in [true, false] {
        let options = serde_json::from_value(json!({"include_in_runs": is_public})).unwrap();
        upload_zip(&site.database.pool, "default", "echo", &zip, options).await.unwrap();
        for (user, language, source, kept) in [
            ("ann", "python", "def one(): pass", "runtime error"),
            ("bob", "python", "def one(word): return word", "expected output"),
            ("cy", "c", "int one(void) { return misspelt; }", "return misspelt"),
            ("di", "c", "int one(void) { return 1; }", "too many arguments"),
        ] {
            course.judge(user, language, source).await;
            let text = course.feedback(user);
            let is_printed = is_public && user == "bob";
            assert_eq!((text.contains("password"), text.contains(kept)), (is_printed, true), "{text}");
        }
    }
}

#[tokio::test]
async fn each_user_has_a_file_inside_the_folder() {
    let database = TestDatabase::fresh().await;
    let long = [50, 51, 128].map(|length| "𠮷".repeat(length));
    let users = ["../up", "..", "a/b", "a\\b", "a_b", "Ann", "ann", "Jörg Ö", &long[0], &long[1], &long[2]];
    for (key, user) in users.into_iter().enumerate() {
        let mut new = new_submission(&key.to_string());
        new.user_id = user.to_owned();
        database.judged(new, "Accepted").await;
    }
    let outer = tempfile::tempdir().unwrap();
    let folder = outer.path().join("feedback");
    fs::create_dir(&folder).unwrap();
    std::os::unix::fs::symlink("../linked", folder.join("Jörg Ö.txt")).unwrap();

    let output = run(&database, &["results", "--feedback", folder.to_str().unwrap(), "--json"]);
    let report: Value = serde_json::from_slice(&output.stdout).unwrap();
    let mut owners = BTreeMap::new();
    for user in users {
        let name = report["feedback"][user].as_str().unwrap();
        assert!(fs::read_to_string(folder.join(name)).unwrap().starts_with(&format!("Feedback for {user}\n")));
        assert_eq!(owners.insert(name.to_lowercase(), user), None);
    }
    assert_eq!(fs::read_dir(&folder).unwrap().count(), users.len());
    assert_eq!(fs::read_dir(outer.path()).unwrap().count(), 1);
}
