//! `problems verify` before a real judger.

use judge_relay_lab::variables::ADMIN_TOKEN;
use serde_json::{Value, json};

use super::properties::{files_of, folder};
use crate::harness::app::{Processes, TestApp};
use crate::harness::cases::run_cases;
use crate::harness::command::run_on;
use crate::harness::database::{connect, rows};
use crate::harness::seed::TENANT;

const CASES: &str = "@1.in\n1\n@1.out\n1\n@2.in\n2\n@2.out\n2\n";
const AGREEING: &str = "@submissions/accepted/echo.py\nprint(input())\n@submissions/accepted/echo.go\n\
                        @submissions/wrong_answer/then_crash.py\nprint(0 // (int(input()) - 2))\n";
const DIFFERING: &str = "@submissions/accepted/one.py\nprint(1)\n@submissions/accepted/unknown.rs\n";

#[actix::test]
async fn verify_compares_verdicts_with_folders_and_counts_nothing() {
    let service = start("python").await;
    let url = service.database.stores.database_url.clone();
    let database = connect(service.database_url()).await;
    let verify = async |solutions: &str| {
        let (url, folder) = (url.clone(), folder(&files_of(format!("{CASES}{solutions}").as_bytes())));
        let commands = move || {
            let uploaded = run_on(&url, &["problems", "upload", "p", folder.path().to_str().unwrap()]);
            assert!(uploaded.status.success(), "{uploaded:?}");
            run_on(&url, &["problems", "verify", "p", "--json"])
        };
        let output = tokio::task::spawn_blocking(commands).await.unwrap();
        let report: Value = serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{output:?}"));
        (report, output.status.code().unwrap())
    };
    let outcomes = |report: &Value| -> Value {
        let solutions = report["solutions"].as_array().unwrap().iter();
        solutions.map(|one| json!([one["verdict"], one["failing_case"], one["agrees"]])).collect()
    };
    assert_eq!(verify("").await.1, 1, "nothing was verified");

    let (report, code) = verify(AGREEING).await;
    assert_eq!((outcomes(&report), code), (json!([["accepted", null, true], ["wrong_answer", "1", true]]), 0));
    assert_eq!(report["skipped"][0]["path"], "accepted/echo.go");
    let slowest = &report["slowest_accepted"];
    assert_eq!(json!([slowest["path"], slowest["time_limit_ms"]]), json!(["accepted/echo.py", 2000]));

    let of_two_files =
        "@submissions/accepted/two/main.py\nimport echo\n@submissions/accepted/two/echo.py\nprint(input())\n";
    let (report, code) = verify(of_two_files).await;
    assert_eq!((outcomes(&report), code), (json!([["accepted", null, true]]), 0));

    let (report, code) = verify(DIFFERING).await;
    assert_eq!((outcomes(&report), code), (json!([["wrong_answer", "2", false]]), 1));
    assert!(report["solutions"][0]["message"].as_str().unwrap().starts_with("first difference"), "{report:#}");
    assert_eq!(
        report["skipped"],
        json!([{"path": "accepted/unknown.rs", "reason": "no sandbox has the language rust"}])
    );

    for sql in [
        &format!("select from submissions where tenant <> '~shadow:{TENANT}' or state not in ('judged', 'cancelled')"),
        "select from problem_stats_now",
        "select from user_stats_now",
        "select from first_solves_now",
        "select from outbox_events where destination = 'events' and superseded_at is null",
        "select from event_log",
        "select from dead_letters where resolved_at is null",
    ] {
        assert_eq!(rows(&database, &format!("select exists ({sql})")).await, ["f"], "{sql}");
    }
}

/// Each case has a problem of its own.
#[actix::test]
async fn limits_points_and_warnings() {
    let service = start("python").await;
    run_cases(
        &service,
        &[
            &verify_derives_the_limit_and_checks_points,
            &a_strict_checker_and_a_misspelt_language_get_warnings,
            &a_part_of_the_points_gives_a_limit,
            &the_checker_gets_an_empty_output,
            &a_grader_scores_several_passes,
            &a_second_pass_must_be_reached,
            &each_icpc_format_has_its_rule,
            &a_package_states_its_expectations,
            &python_2_is_named,
            &a_manager_talks_to_two_processes,
            &a_manager_that_reads_to_the_end_is_named,
        ],
    )
    .await;
}

async fn verify_derives_the_limit_and_checks_points(service: &TestApp<Processes>) {
    let files = "@problem.yaml\nproblem_format_version: 2025-09\ntype: scoring\nlimits: {time_resolution: 20}\n\
                 @data/secret/1.in\n1\n@data/secret/1.ans\n1\n@data/secret/2.in\n2\n@data/secret/2.ans\n2\n\
                 @submissions/accepted/slow.py\nimport time\nn = input()\n\
                 while n == '1' and time.process_time() < 2.2: sum(range(9999))\nprint(n)\n\
                 @submissions/partially_accepted/half.py\nprint(2)\n@submissions/partially_accepted/none.py\nprint(0)\n";
    let folder = folder(&files_of(files.as_bytes()));
    let uploaded = problems(service, &["upload", "derived", folder.path().to_str().unwrap()]).await;
    assert_eq!(uploaded["time_limit_guessed"], true, "{uploaded:#}");

    let report = problems(service, &["verify", "derived", "--store-time-limit"]).await;
    let solutions = report["solutions"].as_array().unwrap().iter();
    let outcomes: Value = solutions.map(|one| json!([one["score"], one["agrees"]])).collect();
    assert_eq!(outcomes, json!([[100.0, true], [50.0, true], [0.0, false]]), "{report:#}");
    let shown = problems(service, &["show", "derived"]).await;
    let facts = ["version", "time_limit_ms", "time_limit_guessed"].map(|name| &shown[name]);
    assert_eq!(json!(facts), json!([2, 20_000, false]));
}

async fn a_strict_checker_and_a_misspelt_language_get_warnings(service: &TestApp<Processes>) {
    for (expected, warnings) in [("open(sys.argv[3]).read()", 0), ("'yes\\n'", 1)] {
        let files = format!(
            "@1.in\n@1.out\n\"é\" \\n\n@submissions/accepted/a.py\nprint('yes')\n\
             @c.py\nimport sys\nprint('ok' if open(sys.argv[2]).read() in ('yes\\n', {expected}) else 'wrong')\n"
        );
        let folder = folder(&files_of(files.as_bytes()));
        let path = folder.path().to_str().unwrap();
        let uploaded =
            problems(service, &["upload", "strict", path, "--checker=c.py", "--time-factors=pyhton=2,py=2"]).await;
        let text = uploaded["warnings"].to_string();
        assert!(text.contains("names pyhton") && !text.contains("names python"), "{text}");
        let report = problems(service, &["verify", "strict"]).await;
        assert_eq!(report["passed"], true, "{report:#}");
        assert_eq!(report["warnings"].as_array().unwrap().len(), warnings, "{report:#}");
    }
}

async fn the_checker_gets_an_empty_output(service: &TestApp<Processes>) {
    let cases = "@1.in\n@1.out\n\n@2.in\n@2.out\n7\n@submissions/accepted/a.py\nprint(7)\n";
    let words = "import sys\noutput, answer = (set(open(path).read().split()) for path in sys.argv[2:])";
    for (decision, expected) in [
        ("exit(not answer <= output)", &[][..]),
        ("exit(not output <= answer)", &["accepts an empty output for 2,"]),
        ("exit(not answer)", &["for the jury's answer of 1;", "accepts an empty output for 2,"]),
    ] {
        let folder = folder(&files_of(format!("{cases}@c.py\n{words}\n{decision}\n").as_bytes()));
        let path = folder.path().to_str().unwrap();
        let upload = ["upload", "empty", path, "--checker=c.py", "--convention=testlib", "--time-limit-ms=9000"];
        let uploaded = problems(service, &upload).await;
        let warnings = uploaded["warnings"].as_array().unwrap();
        assert_eq!(warnings.len(), expected.len(), "{uploaded:#}");
        assert!(warnings.iter().zip(expected).all(|(one, part)| one.to_string().contains(part)), "{uploaded:#}");
    }

    for (decision, passes) in [("exit(not answer <= output)", true), ("assert answer <= output", false)] {
        let folder = folder(&files_of(format!("{cases}@c.py\n{words}\n{decision}\n").as_bytes()));
        let path = folder.path().to_str().unwrap();
        problems(service, &["upload", "empty", path, "--checker=c.py", "--convention=testlib", "--skip-trial"]).await;
        let report = problems(service, &["verify", "empty"]).await;
        assert_eq!(json!([report["solutions"][0]["agrees"], report["passed"]]), json!([true, passes]), "{report:#}");
    }

    let folder = folder(&files_of(format!("{cases}@c.py\nprint('ok')\n").as_bytes()));
    problems(service, &["upload", "empty", folder.path().to_str().unwrap(), "--checker=c.py", "--convention=heng"])
        .await;
    let report = problems(service, &["verify", "empty"]).await;
    assert!(report["warnings"].to_string().contains("the input, the program's output and the answer"), "{report:#}");
    assert_eq!(report["passed"], true, "{report:#}");
}

#[actix::test]
async fn a_failing_checker_is_quoted() {
    let service = start("python").await;
    let files = format!("{CASES}@submissions/accepted/a.py\n@v.py\nraise SystemExit('the jury is beaten')");
    let folder = folder(&files_of(files.as_bytes()));
    let path = folder.path().to_str().unwrap();
    problems(&service, &["upload", "p", path, "--checker=v.py", "--convention=icpc", "--skip-trial"]).await;
    let report = problems(&service, &["verify", "p"]).await;
    assert!(report["solutions"][0]["message"].as_str().unwrap().contains("the jury is beaten"), "{report:#}");
    assert!(report["warnings"].to_string().contains("check the checker"), "{report:#}");

    let warnings = problems(&service, &["verify", "p", "--timeout=0"]).await["warnings"].to_string();
    assert!(warnings.contains("not tried") && !warnings.contains("check the checker"), "{warnings}");
}

#[actix::test]
async fn mistakes_in_a_problems_programs_are_shown() {
    let service = start("cpp,python").await;
    run_cases(&service, &[&an_upload_compiles_its_checker, &a_crash_shows_its_error_output]).await;
    let notices = service.read("/v1/status", ADMIN_TOKEN).await["problems"].to_string();
    assert!(!notices.contains("checker_failing") && !notices.contains("dead_letters"), "{notices}");
}

async fn an_upload_compiles_its_checker(service: &TestApp<Processes>) {
    let header = "@output_validator/v.h\nint one();\nint two();\n";
    let skipped = "#ifdef LOCAL\n#include \"v.h\"\n#endif\n";
    for (kind, files, expected) in [
        ("", format!("{header}@output_validator/v.cc\n{skipped}int main() {{ return 42 }}\n"), Some("v.cc:4:")),
        ("", format!("{header}three\n@output_validator/v.cc\n#include \"v.h\"\nint main() {{}}\n"), Some("v.h:3:")),
        ("", format!("{header}@output_validator/v.cc\n#include \"v.h\"\nint main() {{ return 42; }}\n"), None),
        ("interactive", "@output_validator/talk.py\n\nprint(\n".to_owned(), Some("talk.py\", line 2")),
        ("interactive", "@output_validator/talk.py\nimport sys\nopen(sys.argv[1])\n".to_owned(), None),
        ("interactive", "@output_validator/talk.py\nprint('ok')\ndef ask(): input('Guess: ')\n".to_owned(), None),
    ] {
        let files = format!("@problem.yaml\nvalidation: custom {kind}\n@data/secret/1.in\n@data/secret/1.ans\n{files}");
        let folder = folder(&files_of(files.as_bytes()));
        let path = folder.path().to_str().unwrap().to_owned();
        let url = service.database_url().to_owned();
        let upload =
            move || run_on(&url, &["problems", "upload", "compiled", &path, "--time-limit-ms=1000", "--timeout=3600"]);
        let output = tokio::task::spawn_blocking(upload).await.unwrap();
        let text = String::from_utf8_lossy(if expected.is_some() { &output.stderr } else { &output.stdout });
        assert_eq!(output.status.code(), Some(expected.is_some().into()), "{output:?}");
        assert_eq!(text.contains("does not compile"), expected.is_some(), "{text}");
        assert!(expected.map_or(!text.contains("warning"), |place| text.contains(place)), "{text}");
    }
}

async fn a_crash_shows_its_error_output(service: &TestApp<Processes>) {
    let files = format!("{CASES}@submissions/accepted/a.py\n@include/python/main.py\nimport solution\nmisspelt_name\n");
    let folder = folder(&files_of(files.as_bytes()));
    problems(service, &["upload", "crash", folder.path().to_str().unwrap()]).await;
    let url = service.database_url().to_owned();
    let output = tokio::task::spawn_blocking(move || run_on(&url, &["problems", "verify", "crash"])).await.unwrap();
    assert!(String::from_utf8_lossy(&output.stdout).contains("NameError: name 'misspelt_name'"), "{output:?}");
}

async fn a_part_of_the_points_gives_a_limit(service: &TestApp<Processes>) {
    let package = "@problem.yaml\nproblem_format_version: 2025-09\ntype: scoring\n\
                   @data/secret/1.in\n1\n@data/secret/1.ans\n1\n@data/secret/2.in\n2\n@data/secret/2.ans\n1\n\
                   @output_validator/v.py\nif open(0).read() != '1\\n': exit(43)\n\
                   print(0.9, file=open('score_multiplier.txt', 'w'), flush=True)\nexit(42)\n";
    for (solution, score, passes) in [("print(input())", 45.0, false), ("print(1)", 90.0, true)] {
        let folder = folder(&files_of(format!("{package}@submissions/accepted/a.py\n{solution}\n").as_bytes()));
        problems(service, &["upload", "partial", folder.path().to_str().unwrap()]).await;
        let report = problems(service, &["verify", "partial", "--store-time-limit"]).await;
        assert_eq!(report["solutions"][0]["score"], score, "{report:#}");
        assert_eq!(report["stored_version"].is_number(), passes, "{report:#}");
        assert_eq!(report["passed"], passes, "{report:#}");
        assert_eq!(report["warnings"].to_string().contains("a part of the points"), passes, "{report:#}");
    }
}

async fn verification(service: &TestApp<Processes>, id: &str, files: &str, time_limit_ms: u32) -> Value {
    let folder = folder(&files_of(files.as_bytes()));
    let time_limit = format!("--time-limit-ms={time_limit_ms}");
    problems(service, &["upload", id, folder.path().to_str().unwrap(), &time_limit]).await;
    problems(service, &["verify", id]).await
}

/// The verdict and score of each solution, and the warnings.
async fn verified(service: &TestApp<Processes>, id: &str, files: &str) -> Value {
    let report = verification(service, id, files, 9000).await;
    let solutions = report["solutions"].as_array().unwrap().iter();
    json!([Vec::from_iter(solutions.map(|one| [&one["verdict"], &one["score"]])), report["warnings"]])
}

async fn a_grader_scores_several_passes(service: &TestApp<Processes>) {
    let files = "@problem.yaml\ntype: scoring\nvalidation: custom score multi-pass\n\
                 @data/testdata.yaml\ngrading: custom\nrange: 0 40\n@data/secret/1.in\n1\n@data/secret/1.ans\n\
                 @graders/g.py\nmark, number = input().split()\nprint(mark, 10 * float(number))\n\
                 @data/secret/testdata.yaml\ngrading: default\n\
                 @output_validators/v.py\nimport sys\nis_first = open(sys.argv[1]).read() == '1\\n'\n\
                 open(sys.argv[3] + ('nextpass.in' if is_first else 'score.txt'), 'w').write(input())\nexit(42)\n\
                 @submissions/accepted/a.py\nprint(2 * int(input()))\n\
                 @submissions/partially_accepted/b.py\nprint(1 + int(input()))\n";
    assert_eq!(verified(service, "passes", files).await, json!([[["accepted", 40.0], ["wrong_answer", 30.0]], []]));
}

async fn a_second_pass_must_be_reached(service: &TestApp<Processes>) {
    for (cases_with_two_passes, passes) in [("[]", false), ("['2']", true)] {
        let files = format!(
            "@problem.yaml\nvalidation: custom multi-pass\n@submissions/accepted/a.py\n\
             @data/secret/1.in\n1\n@data/secret/1.ans\n@data/secret/2.in\n2\n@data/secret/2.ans\n\
             @output_validators/v.py\nimport sys\n\
             if open(sys.argv[1]).read().strip() in {cases_with_two_passes}: open(sys.argv[3] + 'nextpass.in', 'w')\n\
             exit(42)\n"
        );
        let report = verification(service, "one-pass", &files, 9000).await;
        assert_eq!(report["solutions"][0]["agrees"], true, "{report:#}");
        assert_eq!(report["passed"], passes, "{report:#}");
        assert_eq!(report["warnings"].to_string().contains("second pass"), !passes, "{report:#}");
    }
}

async fn each_icpc_format_has_its_rule(service: &TestApp<Processes>) {
    let crashes_later = "print(0 // (int(input()) - 2))";
    let files = format!(
        "@data/secret/1.in\n1\n@data/secret/1.ans\n1\n@data/secret/2.in\n2\n@data/secret/2.ans\n2\n\
         @submissions/run_time_error/a.py\n{crashes_later}\n\
         @submissions/time_limit_exceeded/a.py\nif input() == '2':\n    while True: pass\n\
         @submissions/wrong_answer/a.py\n{crashes_later}\n@submissions/wrong_answer/b.py\nprint(1 // (2 - int(input())))\n"
    );
    let first = json!(["wrong_answer", "secret/1"]);
    let crash = json!(["runtime_error", "secret/2"]);
    let timeout = json!(["time_limit_exceeded", "secret/2"]);
    for (format, expected) in [
        ("legacy", json!([[crash, true], [timeout, true], [first, true], [crash, false]])),
        ("2025-09", json!([[first, false], [first, false], [crash, false], [crash, false]])),
    ] {
        // The format is the only difference, and it's enough for a new version.
        let limits = "limits: {memory: 256, time_multipliers: {ac_to_time_limit: 5}}";
        let files = format!("{files}@problem.yaml\nproblem_format_version: {format}\n{limits}\n");
        let report = verification(service, "worst-case", &files, 1000).await;
        let solutions = report["solutions"].as_array().unwrap().iter();
        let outcomes: Value =
            solutions.map(|one| json!([[one["verdict"], one["failing_case"]], one["agrees"]])).collect();
        assert_eq!(outcomes, expected, "{report:#}");
    }
}

async fn a_package_states_its_expectations(service: &TestApp<Processes>) {
    let crashes_later = "print(0 // (int(input()) - 2))";
    let files = format!(
        "@problem.yaml\nproblem_format_version: 2025-09\ntype: scoring\n\
         @data/secret/1.in\n1\n@data/secret/1.ans\n1\n@data/secret/2.in\n2\n@data/secret/2.ans\n2\n\
         @output_validator/v.py\nif open(0).read() != '1\\n': exit(43)\n\
         print(0.5, file=open('score_multiplier.txt', 'w'), flush=True)\nexit(42)\n\
         @submissions/own/a.py\nprint(1)\n@submissions/own/b.py\nprint(input())\n\
         @submissions/own/c.py\n{crashes_later}\n\
         @submissions/run_time_error/a.py\nprint(1 // (2 - int(input())))\n\
         @submissions/run_time_error/b.py\n{crashes_later}\n@submissions/wrong_answer/a.py\n{crashes_later}\n\
         @submissions/submissions.yaml\nwrong_answer: {{permitted: [WA, RTE]}}\n\
         own: {{permitted: [AC, WA], score: 50}}\n"
    );
    let report = verification(service, "expectations", &files, 9000).await;
    let solutions = report["solutions"].as_array().unwrap();
    let agrees: Value = solutions.iter().map(|one| one["agrees"].clone()).collect();
    assert_eq!(agrees, json!([true, false, false, true, false, true]), "{report:#}");
    assert_eq!(solutions[1]["message"], "submissions.yaml requires a score from 50 to 50");
    assert_eq!(solutions[2]["failing_case"], "secret/2");
}

async fn python_2_is_named(service: &TestApp<Processes>) {
    let files = format!(
        "{CASES}@submissions/accepted/a.py\nif 1: print input()\n@submissions/accepted/b.py\nprint(raw_input())\n\
         @submissions/accepted/c.py\nraw_input = input\nprint (raw_input() + 1, 'print x') # print x\n"
    );
    let report = verification(service, "python-2", &files, 9000).await;
    assert!(report["warnings"].to_string().contains("don't run: accepted/a.py, accepted/b.py. "), "{report:#}");
}

async fn a_manager_talks_to_two_processes(service: &TestApp<Processes>) {
    let files = "@task.yaml\nname: index\nn_input: 1\nnum_processes: 2\n@input/input0.txt\n\
                 @check/manager.py\nimport sys\nprint(sum(int(open(path).readline()) for path in sys.argv[1::2]) / 2)\n\
                 @submissions/accepted/a.py\nprint(1)\n\
                 @submissions/partially_accepted/b.py\nimport sys\nprint(sys.argv[1])\n";
    assert_eq!(verified(service, "managed", files).await, json!([[["accepted", 100.0], ["wrong_answer", 50.0]], []]));
}

/// Its crash looks like a reaction to a missing reply, so the solution gets the blame.
async fn a_manager_that_reads_to_the_end_is_named(service: &TestApp<Processes>) {
    let files = "@task.yaml\nname: crash\nn_input: 1\n@input/input0.txt\n\
                 @check/manager.py\nimport sys\nopen(sys.argv[1]).read()\nexit(1)\n\
                 @submissions/accepted/a.py\nprint(1)\n";
    let report = verification(service, "to-the-end", files, 9000).await;
    assert_eq!(report["passed"], false, "{report:#}");
    assert!(report["solutions"][0].to_string().contains("the manager then failed"), "{report:#}");
}

/// A service that has the status of its judger.
pub(super) async fn start(languages: &str) -> TestApp<Processes> {
    TestApp::builder().judger(languages).log("info").serve().await
}

/// The JSON of a subcommand of `problems`.
pub(super) async fn problems(service: &TestApp<Processes>, arguments: &[&str]) -> Value {
    let url = service.database.stores.database_url.clone();
    // The cases of a test take turns in one slot.
    let last: &[&str] = if arguments[0] == "upload" { &["--json", "--timeout=3600"] } else { &["--json"] };
    let words: Vec<String> = [&["problems"], arguments, last].concat().into_iter().map(str::to_owned).collect();
    let run = move || run_on(&url, &words.iter().map(String::as_str).collect::<Vec<_>>());
    let output = tokio::task::spawn_blocking(run).await.unwrap();
    serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{output:?}"))
}
