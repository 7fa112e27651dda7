//! Gradings of problems with drivers, which can be wrong in one language only. The real judger gives the verdicts.

use serde_json::json;

use super::class::{Class, column, download, files_of};
use crate::harness::app::{Processes, TestApp};
use crate::harness::cases::run_cases;
use crate::harness::course::course_site;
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
            &only_the_students_own_mistake_is_a_zero,
            &a_broken_header_gives_no_zeros,
            &a_driver_that_crashes_gives_no_zero,
            &feedback_has_the_exception_without_an_unproven_drivers_lines,
            &a_wrong_signature_breaks_a_verified_driver,
            &python_does_not_vouch_for_the_c_driver,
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
    let class = Class::new(site, &[("include/c/main.c", &driver.replace(';', ""))]).await;
    let three = download("a.c", &[right; 3]);
    let report = class.grade(&three, "").await;
    assert_eq!(json!([report["complete"], column(&report, "grade")]), json!([false, [null, null, null]]));
    assert!(report["problem_warnings"][0]["details"].as_str().unwrap().contains("main.c"), "{report}");
    assert!(!files_of(&report).contains("main.c"), "{}", files_of(&report));
    let report = class.grade(&three, "write_zeros=true").await;
    assert_eq!(json!([report["complete"], column(&report, "grade")]), json!([true, [0.0, 0.0, 0.0]]));
    assert_eq!(report["problem_warnings"].as_array().unwrap().len(), 1);

    class.upload(&[("include/c/main.c", driver)]).await;
    let other_signature = "int twice(int n, int m) { return n + m; }";
    let report = class.grade(&download("a.c", &[other_signature, right, right]), "rejudge=true").await;
    assert_eq!(json!([report["problem_warnings"], column(&report, "grade")]), json!([[], [0.0, 10.0, 10.0]]));
    // Submissions have now passed this version.
    let report = class.grade(&download("a.c", &[other_signature; 3]), "").await;
    assert_eq!(column(&report, "grade"), json!([0.0, 0.0, 0.0]));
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

async fn only_the_students_own_mistake_is_a_zero(site: &TestApp<Processes>) {
    let broken = C_DRIVER.replace("; /*", " /*");
    let class = Class::new(site, &[(C_PATH, &broken), PYTHON_DRIVER, PYTHON_MODEL]).await;
    let download = mixed(&[("a.py", IN_PYTHON), ("a.c", IN_C), ("a.c", &IN_C.replace("2 * n", "2 * typo"))]);
    for (query, grades) in [("", json!([10.0, null, 0.0])), ("write_zeros=true", json!([10.0, 0.0, 0.0]))] {
        let report = class.grade(&download, query).await;
        assert_eq!(column(&report, "grade"), grades, "{report}");
        assert!(report["problem_warnings"][0]["details"].to_string().contains("main.c:3"), "{report}");
        assert!(column(&report, "remark")[2].to_string().contains("typo"), "{report}");
        let files = files_of(&report);
        assert!(files.contains("2 * typo") && !files.contains("jury"), "{files}");
    }
}

async fn a_broken_header_gives_no_zeros(site: &TestApp<Processes>) {
    let with_header = |source: &str| format!("#include \"pair.h\"\n{source}");
    let driver = C_DRIVER.replace("long twice(long);", &with_header("long twice(long);"));
    let class = Class::new(site, &[(C_PATH, &driver), ("include/c/pair.h", "struct pair { int a, b; }")]).await;
    let report = class.grade(&download("a.c", &[&with_header(IN_C)]), "").await;
    assert_eq!(json!([report["complete"], column(&report, "grade")]), json!([false, [null]]), "{report}");

    class.upload(&[(C_PATH, &driver), ("include/c/pair.h", "struct pair { int a, b; };")]).await;
    let report = class.grade(&download("a.c", &[&with_header(&IN_C.replace(';', ""))]), "").await;
    assert_eq!(json!([report["problem_warnings"], column(&report, "grade")]), json!([[], [0.0]]));
}

async fn feedback_has_the_exception_without_an_unproven_drivers_lines(site: &TestApp<Processes>) {
    let driver = "from solution import twice  # jury\nprint(twice(int(input())))  # jury";
    let samples = [("sample1.in", "3"), ("sample1.out", "6"), ("sample2.in", "\n4"), ("sample2.out", "8")];
    let class = Class::new(site, &[&samples[..], &[(PYTHON_DRIVER.0, driver)]].concat()).await;
    let programs = [IN_PYTHON, "def twice(n): return n + 2", "def Twice(n): return 2 * n"];
    let files = files_of(&class.grade(&download("a.py", &programs), "").await);
    assert!(files.contains("ImportError") && files.contains("ValueError") && !files.contains("jury"), "{files}");
}

async fn a_driver_that_crashes_gives_no_zero(site: &TestApp<Processes>) {
    let driver = "from solution import twice\nprint(twice(int(sys.stdin.read())))";
    let class = Class::new(site, &[(PYTHON_DRIVER.0, driver)]).await;
    let report = class.grade(&download("a.py", &[IN_PYTHON, "def twice(n) return n"]), "").await;
    assert_eq!(column(&report, "grade"), json!([null, 0.0]), "{report}");

    class.upload(&[PYTHON_DRIVER]).await;
    let report = class.grade(&download("a.py", &["def twice(n): return n // 0"]), "").await;
    assert_eq!(json!([report["problem_warnings"], column(&report, "grade")]), json!([[], [0.0]]));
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
    assert!(warning.contains("the grades in c") && warning.contains("2 (large)"), "{report}");
    assert_eq!(column(&report, "needs_teacher"), json!([&[false][..], &[true; 10]].concat()));
    assert_eq!(report["unchecked"], json!({"expected_outputs": false, "drivers": ["c"]}));
}
