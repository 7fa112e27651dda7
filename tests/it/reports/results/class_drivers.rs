//! Gradings of problems with drivers, which can be wrong in one language only. The real judger gives the verdicts.

use serde_json::json;

use super::class::{Class, column, download, files_of};
use crate::harness::app::{Processes, TestApp};
use crate::harness::cases::run_cases;
use crate::harness::course::course_site;
use crate::harness::database::until;
use crate::harness::problems::zip_of;

const IN_PYTHON: &str = "def twice(n): return 2 * n";
const IN_C: &str = "long twice(long n) { return 2 * n; }";
const PYTHON_MODEL: (&str, &str) = ("submissions/accepted/model.py", IN_PYTHON);
const C_MODEL: (&str, &str) = ("submissions/accepted/model.c", IN_C);
const PYTHON_DRIVER: (&str, &str) =
    ("include/python/main.py", "from solution import twice\nprint(twice(int(input())))");
const C_PATH: &str = "include/c/main.c";
const C_DRIVER: &str = r#"#include <stdio.h>
long twice(long);
int main(void) { long n; scanf("%ld", &n); printf("%ld", twice(n)); /* jury */ }"#;

#[actix::test]
async fn a_driver_is_checked_in_its_language() {
    let site = course_site("python,c").await;
    run_cases(
        &site,
        &[
            &a_driver_that_does_not_compile_gives_no_zeros,
            &a_drivers_syntax_error_ends_the_wait,
            &a_syntax_error_in_a_c_driver_gives_no_grade,
            &a_broken_driver_withholds_only_its_language,
            &feedback_has_the_exception_without_the_drivers_lines,
            &a_wrong_signature_breaks_a_verified_driver,
            &python_does_not_vouch_for_the_c_driver,
            &only_a_class_without_an_accept_follows_other_courses,
        ],
    )
    .await;
}

/// Each program is in the language of its file.
fn mixed(programs: &[(&str, &str)]) -> Vec<u8> {
    let path = |number: usize, file| format!("Student {number}_{number}_assignsubmission_file/{file}");
    zip_of(&Vec::from_iter(programs.iter().zip(10..).map(|((file, text), number)| (path(number, file), *text))))
}

async fn a_driver_that_does_not_compile_gives_no_zeros(site: &TestApp<Processes>) {
    let driver = "#include <stdio.h>\n#include \"solution.c\"\nint main(void) { printf(\"%d\", twice(2)); }";
    let right = "int twice(int n) { return 2 * n; }";
    let class = Class::new(site, &[("include/c/main.c", &driver.replace("(2)", "(two)"))]).await;
    let three = download("a.c", &[right; 3]);
    let report = class.grade(&three, "").await;
    assert_eq!(json!([report["complete"], column(&report, "grade")]), json!([false, [null, null, null]]));
    assert!(report["problem_warnings"][0]["details"].as_str().unwrap().contains("main.c"), "{report}");
    assert!(!files_of(&report).contains("main.c"), "{}", files_of(&report));
    let report = class.grade(&three, "write_zeros=true").await;
    assert_eq!(json!([report["complete"], column(&report, "grade")]), json!([true, [0.0, 0.0, 0.0]]));
    assert_eq!(report["problem_warnings"], json!([]));

    class.upload(&[("include/c/main.c", driver)]).await;
    let other_signature = "int twice(int n, int m) { return n + m; }";
    let report = class.grade(&download("a.c", &[other_signature, right, right]), "rejudge=true").await;
    assert_eq!(json!([report["problem_warnings"], column(&report, "grade")]), json!([[], [0.0, 10.0, 10.0]]));
}

async fn a_drivers_syntax_error_ends_the_wait(site: &TestApp<Processes>) {
    let driver = "from solution import twice\nprint(twice(int(input())))";
    let class = Class::new(site, &[("include/python/main.py", driver.strip_suffix(')').unwrap()), PYTHON_MODEL]).await;
    let download = download("a.py", &[IN_PYTHON; 2]);
    let report = class.grade(&download, "").await;
    assert!(report["problem_warnings"][0]["details"].as_str().unwrap().contains("SyntaxError"), "{report}");
    assert_eq!(json!([report["complete"], column(&report, "grade")]), json!([false, [null, null]]));
    assert!(!files_of(&report).contains("SyntaxError"));

    class.upload(&[("include/python/main.py", driver)]).await;
    let report = class.grade(&download, "").await;
    assert_eq!(json!([report["outdated"], report["problem_warnings"]]), json!([true, []]));
    assert_eq!(column(&class.grade(&download, "rejudge=true").await, "grade"), json!([10.0, 10.0]));
}

async fn a_syntax_error_in_a_c_driver_gives_no_grade(site: &TestApp<Processes>) {
    let class = Class::new(site, &[(C_PATH, &C_DRIVER.replace("; /*", " /*"))]).await;
    let download = download("a.c", &[IN_C]);
    let report = class.grade(&download, "").await;
    assert_eq!(json!([report["complete"], column(&report, "grade")]), json!([false, [null]]));
    assert!(report["problem_warnings"][0]["details"].as_str().unwrap().contains("main.c:3"), "{report}");

    class.upload(&[(C_PATH, C_DRIVER)]).await;
    assert_eq!(column(&class.grade(&download, "rejudge=true").await, "grade"), json!([10.0]));
}

async fn a_broken_driver_withholds_only_its_language(site: &TestApp<Processes>) {
    let broken = C_DRIVER.replace("twice(n))", "twice(m))");
    let class = Class::new(site, &[(C_PATH, &broken), PYTHON_DRIVER, PYTHON_MODEL]).await;
    let download = mixed(&[("a.py", IN_PYTHON), ("a.c", IN_C), ("a.c", IN_C), ("a.c", &IN_C.replace("n;", "typo;"))]);
    let report = class.grade(&download, "").await;
    assert_eq!(column(&report, "grade"), json!([10.0, null, null, null]), "{report}");
    assert!(report["problem_warnings"][0]["details"].to_string().contains("main.c:3"), "{report}");
    assert_eq!(files_of(&report).matches("Feedback for").count(), 1);

    for query in ["write_zeros=true", ""] {
        let report = class.grade(&download, query).await;
        assert_eq!(column(&report, "grade"), json!([10.0, 0.0, 0.0, 0.0]), "{report}");
        assert!(column(&report, "remark")[3].to_string().contains("typo"), "{report}");
        let files = files_of(&report);
        assert!(files.contains("2 * typo") && !files.contains("jury"), "{files}");
    }
}

async fn feedback_has_the_exception_without_the_drivers_lines(site: &TestApp<Processes>) {
    let driver = "from solution import twice  # jury\nprint(twice(int(input())))  # jury";
    let samples = [("sample1.in", "3"), ("sample1.out", "6"), ("sample2.in", "\n4"), ("sample2.out", "8")];
    let class = Class::new(site, &[&samples[..], &[(PYTHON_DRIVER.0, driver)]].concat()).await;
    let programs = [IN_PYTHON, "def twice(n): return n + 2", "def Twice(n): return 2 * n"];
    let files = files_of(&class.grade(&download("a.py", &programs), "write_zeros=true").await);
    assert!(files.contains("ImportError") && files.contains("ValueError") && !files.contains("jury"), "{files}");
}

async fn a_wrong_signature_breaks_a_verified_driver(site: &TestApp<Processes>) {
    let class = Class::new(site, &[(C_PATH, C_DRIVER), C_MODEL]).await;
    let report = class.grade(&download("a.c", &[&IN_C.replace("twice", "double_it")]), "").await;
    assert_eq!(json!([report["warnings"], column(&report, "grade")]), json!([[], [0.0]]));
    assert!(files_of(&report).matches("undefined reference to `twice'").count() == 2, "{}", files_of(&report));
}

async fn python_does_not_vouch_for_the_c_driver(site: &TestApp<Processes>) {
    let files = [("large.in", "5000000000"), ("large.out", "10000000000"), PYTHON_DRIVER, PYTHON_MODEL];
    let reads_int = C_DRIVER.replace(r#"long n; scanf("%ld""#, r#"int n; scanf("%d""#);
    let class = Class::new(site, &[&files[..], &[(C_PATH, &reads_int)]].concat()).await;
    let report = class.grade(&mixed(&[&[("a.py", IN_PYTHON)][..], &[("a.c", IN_C); 10]].concat()), "").await;
    let warning = report["warnings"][0].to_string();
    assert!(warning.contains("no program in c"), "{report}");
    assert_eq!(report["doubted_cases"][0]["case"]["name"], "large");
    assert_eq!(column(&report, "needs_teacher"), json!([&[false][..], &[true; 10]].concat()));
    assert_eq!(report["unchecked"], json!({"expected_outputs": false, "drivers": ["c"]}));
}

/// Every verdict of a problem queues a review of the gradings with `has_unchecked_driver`.
async fn only_a_class_without_an_accept_follows_other_courses(site: &TestApp<Processes>) {
    let class = Class::new(site, &[PYTHON_DRIVER]).await;
    let follows = format!("select has_unchecked_driver from gradings where problem_id = '{}'", class.id);
    class.grade(&download("a.py", &["def twice(n): return 0"]), "").await;
    until(&site.database.client, &follows, "t").await;
    class.grade(&download("a.py", &[IN_PYTHON]), "").await;
    until(&site.database.client, &follows, "f").await;
}
