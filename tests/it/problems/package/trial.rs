//! The trial of an upload before a real judger.

use judge_relay_lab::variables::ADMIN_TOKEN;
use serde_json::{Value, json};

use super::properties::files_of;
use super::verify::start;
use crate::harness::app::{Answer, Processes, TestApp};
use crate::harness::problems::zip_of;
use crate::harness::wait::until_equal;

const CASE: &str = "@1.in\n1\n@1.out\n7\n";
const READ: &str = "import sys\noutput, answer = (open(path).read().split() for path in sys.argv[2:4])\n";
const HEALTHY: &str = "print('ok' if output == answer else 'wrong')";

async fn put(service: &TestApp<Processes>, id: &str, files: &str, options: &str) -> Answer {
    let files = files_of(format!("{CASE}{files}").as_bytes());
    let files = Vec::from_iter(files.into_iter().map(|(path, content)| (String::from_utf8(path).unwrap(), content)));
    let path = format!("/v1/admin/problems/{id}?time_limit_ms=9000&timeout_seconds=3600&{options}");
    service.send("PUT", &path, ADMIN_TOKEN, &[], zip_of(&files)).await
}

async fn put_checker(service: &TestApp<Processes>, id: &str, decision: &str, options: &str) -> Answer {
    put(service, id, &format!("@c.py\n{READ}{decision}\n"), &format!("checker=c.py&{options}")).await
}

/// The current version's number, and its checks.
async fn state(service: &TestApp<Processes>, id: &str) -> Value {
    let problem = service.read(&format!("/v1/admin/problems/{id}"), ADMIN_TOKEN).await;
    json!([problem["version"], problem["tried"], problem["verified"]])
}

fn assert_rejected(answer: &Answer, words: &str) {
    let rule = answer.problem(422)["problems"][0]["rule"].to_string();
    assert!(rule.contains(words), "{rule}");
}

#[actix::test]
async fn only_what_would_misjudge_is_rejected() {
    let service = start("c,python").await;
    // Trials take turns in one slot, so these would gain nothing by running at once.
    checkers_in_python(&service).await;
    a_checker_in_c(&service).await;
    drivers(&service).await;
    a_driver_that_does_not_fit(&service).await;
    a_missing_language(&service).await;
    solutions(&service).await;
    let notices = service.read("/v1/status", ADMIN_TOKEN).await["problems"].to_string();
    assert!(!notices.contains("checker_failing") && !notices.contains("dead_letters"), "{notices}");
}

async fn checkers_in_python(service: &TestApp<Processes>) {
    assert_eq!(put_checker(service, "py", HEALTHY, "").await.json_with(201)["warnings"], json!([]));
    for (decision, cause) in [
        ("print(", "does not compile"),
        ("assert output == answer\nprint('ok')", "fails on an empty output"),
        ("exit(output != answer)", "no ruling on the answer"),
        ("print('Correct' if output == answer else 'wrong')", "no ruling on the answer"),
        ("print('ok' if output == answer else 'Actual 0')", "no ruling on an empty output"),
    ] {
        assert_rejected(&put_checker(service, "py", decision, "").await, cause);
    }
    assert_eq!(state(service, "py").await, json!([1, true, null]));

    for (decision, warning) in [
        ("print('wrong')", "gives wrong_answer for the jury's answer"),
        ("print('ok' if output and output[1] else 'wrong')", "gives no verdict for the jury's answer"),
        ("print('ok')", "accepts an empty output"),
    ] {
        let uploaded = put_checker(service, "py", decision, "").await.json_with(201);
        assert!(uploaded["warnings"].to_string().contains(warning) && uploaded["tried"] == true, "{uploaded:#}");
    }

    let reports_failure = "print(0)\nprint('Judge Failure' if output else 'wrong', file=sys.stderr)";
    let files = format!("@c.py\nimport sys\noutput = open(sys.argv[3]).read()\n{reports_failure}\n");
    let uploaded = put(service, "cms", &files, "checker=c.py&convention=cms").await.json_with(201);
    assert!(uploaded["warnings"].to_string().contains("a failure of its own"), "{uploaded:#}");

    put_checker(service, "py", "print(", "skip_trial=true").await.json_with(201);
    assert_eq!(state(service, "py").await, json!([5, false, null]));
    let restored = service.act(ADMIN_TOKEN, "/v1/admin/problems/py/versions/4:restore", &Value::Null).await;
    assert_eq!(restored.json_with(201)["tried"], true);
}

async fn a_checker_in_c(service: &TestApp<Processes>) {
    let upload = async |source| put(service, "c", &format!("@k.c\n{source}\n"), "checker=k.c&convention=testlib").await;
    assert_rejected(&upload("int main() { return 1 }").await, "k.c:1:");
    service.get("/v1/admin/problems/c", ADMIN_TOKEN).await.problem(404);
    assert_eq!(upload("int main() { return 1; }").await.json_with(201)["tried"], true);
    assert_eq!(state(service, "c").await, json!([1, true, null]));
}

async fn drivers(service: &TestApp<Processes>) {
    const STACK: &str = "#include \"solution.c\"\n";
    const MODEL: &str = "\n@submissions/accepted/a.c\ntypedef int Stack;";
    for (file, driver, is_broken) in [
        ("c/main.c", "int f(void);\nint main() { return f() }", true),
        ("c/main.c", "int f(void);\nint main() { return f(); }", false),
        ("c/main.c", &format!("{STACK}int main() {{ Stack stack; return pop(&stack); }}"), false),
        ("c/main.c", &format!("{STACK}int main() {{ Stack stack = 0; return stack }}{MODEL}"), true),
        ("python/main.py", "from solution import f\nprint(f()", true),
        ("python/main.py", "from solution import f\nprint(f())", false),
    ] {
        let answer = put(service, "driven", &format!("@include/{file}\n{driver}\n"), "").await;
        if is_broken {
            assert_rejected(&answer, "the driver does not compile");
        } else {
            assert_eq!(answer.json_with(201)["tried"], true, "{driver}");
        }
    }
}

async fn a_driver_that_does_not_fit(service: &TestApp<Processes>) {
    let files = "@include/c/main.c\nint main() { return two; }\n@submissions/accepted/a.c\nint one;\n";
    let uploaded = put(service, "unfit", files, "").await.json_with(201);
    assert!(uploaded["warnings"].to_string().contains("a.c does not compile with its driver"), "{uploaded:#}");
}

async fn a_missing_language(service: &TestApp<Processes>) {
    let uploaded = put(service, "rust", "@k.rs\nfn main() {}\n", "checker=k.rs").await.json_with(201);
    assert_eq!(uploaded["tried"], false);
    assert_eq!(uploaded["warnings"], json!(["the checker was not tried: no sandbox has the language rust"]));

    let java = "@submissions/accepted/A.java\nclass A { public static void main(String[] words) {} }\n";
    assert_rejected(&put(service, "java", java, "verify=true").await, "no sandbox has the language java");
    let both = format!("{java}@submissions/accepted/a.py\nprint(7)\n");
    // A verification that has skipped something doesn't spare the next upload its own.
    for status in [201, 200] {
        let uploaded = put(service, "java", &both, "verify=true").await.json_with(status);
        assert!(uploaded["warnings"].to_string().contains("A.java was skipped"), "{uploaded:#}");
    }
}

async fn solutions(service: &TestApp<Processes>) {
    let upload = async |printed, options| {
        put(service, "solved", &format!("@submissions/accepted/a.py\nprint({printed})\n"), options).await
    };
    assert_rejected(&put(service, "solved", "", "verify=true").await, "needs a model solution");
    upload(7, "").await.json_with(201);
    assert_eq!(state(service, "solved").await, json!([1, null, null]));
    assert_eq!(upload(7, "verify=true").await.json_with(200)["verified"], true);
    assert_rejected(&upload(8, "verify=true").await, "a.py gets wrong_answer in case 1");
    assert_eq!(state(service, "solved").await, json!([1, null, true]));
}

#[actix::test]
async fn a_late_trial_is_resumed_and_unchanged_programs_never_wait() {
    let service = start("python").await;
    let lane = async |action| {
        service.act(ADMIN_TOKEN, &format!("/v1/admin/lanes/default:{action}"), &Value::Null).await.json_with(200)
    };
    lane("pause").await;
    let first = put_checker(&service, "p", HEALTHY, "").await.json_with(201);
    assert!(first["tried"] == false && first["warnings"].to_string().contains("not tried in time"), "{first:#}");
    lane("resume").await;
    until_equal("the first version", json!([1, true, null]), async || state(&service, "p").await).await;

    lane("pause").await;
    assert_eq!(put_checker(&service, "p", HEALTHY, "name=Seven").await.json_with(201)["tried"], true);
    let edited = format!("{HEALTHY} # edited");
    let late = put_checker(&service, "p", &edited, "").await;
    assert_eq!(late.problem(503)["type"], "urn:judge-relay:trial-unfinished");
    lane("resume").await;
    let unfinished = "select count(*) from verifications where finished_at is null";
    until_equal("unfinished trials", "0", async || service.database.row(unfinished).await).await;
    assert_eq!(state(&service, "p").await, json!([2, true, null]));

    lane("pause").await;
    put_checker(&service, "p", &edited, "").await.json_with(201);
    assert_eq!(state(&service, "p").await, json!([3, true, null]));
}
