//! Who learns why a program failed, with the real judger.

use std::collections::BTreeSet;

use judge_relay_api::endpoints;
use judge_relay_lab::variables::ADMIN_TOKEN;
use judge_relay_operations::Session;
use judge_relay_operations::reports::plain_text::text_of_submission;
use judge_relay_operations::reports::results::feedback::Reader;
use serde_json::{Value, json};

use crate::events::webhooks::receiver::Receiver;
use crate::harness::app::{Processes, TestApp};
use crate::harness::cases::run_cases;
use crate::harness::course::{SECRET, course_site, course_site_with, judge_echo, upload_echo};
use crate::harness::database::{rows, until};
use crate::harness::engine::PATIENCE;
use crate::harness::problems::{upload_zip, zip_of};

const COPIES_INPUT: &str = "import sys\ntext = input()\nprint(text)\nprint(text, file=sys.stderr)";

/// Every route that reads, and the pages that can show this submission.
fn reads_of(id: &str) -> Vec<String> {
    let routes = endpoints().into_iter().filter(|one| one.method == "GET").map(|one| one.path.to_string());
    let further = [
        "/v1/events?details=true",
        "/v1/submissions/{id}?report=full",
        "/v1/admin/outbox/rows?submission_id={id}",
        "/dashboard/submissions",
        "/dashboard/submissions/{id}",
        "/dashboard/submissions/{id}/report",
        "/dashboard/",
        "/dashboard/dead-letters",
        "/dashboard/dead-letters?format=csv",
        "/dashboard/relay/outbox?submission_id={id}",
    ];
    let paths = routes.chain(further.map(str::to_owned));
    let paths = paths.map(|path| path.replace("{id}", id).replace("{generation}", "1").replace("{problem_id}", "echo"));
    paths.filter(|path| !path.contains('{')).collect()
}

#[actix::test]
async fn secret_cases_stay_secret() {
    let site = course_site("python").await;
    let receiver = Receiver::start().await;
    let endpoint = json!({"name": "site", "url": receiver.url(), "details": true});
    site.act(ADMIN_TOKEN, "/v1/admin/webhooks", &endpoint).await.json_with(201);

    for (comparison, ending, verdict) in [
        ("heng", "", "wrong_answer"),
        ("icpc", "", "wrong_answer"),
        ("heng", "\nraise ValueError(text)", "runtime_error"),
    ] {
        upload_echo(&site.database, json!({"comparison": comparison, "policy": "all"})).await;
        let id = judge_echo(&site, &format!("{COPIES_INPUT}{ending}")).await;
        let webhook = receiver.answer(200).await;
        assert!(!webhook.body.contains(SECRET), "{}", webhook.body);
        let details = &webhook.event["details"];
        assert_eq!(details["explanations"][0]["output"]["text"], "hello\n", "{details}");
        assert_eq!([&details["cases"][1]["name"], &details["cases"][1]["verdict"]], ["secret1", verdict]);
        let path = format!("/v1/submissions/{id}");
        assert_eq!(site.read(&path, "client").await["explanations"], details["explanations"]);
        assert_eq!(site.read(&path, "viewer").await["explanations"], Value::Null);

        // This one passes the sample, so the secret case is the first that fails.
        let passing = COPIES_INPUT.replace("print(text)", "print(text, 'hello')\nif text == 'hello': exit()");
        let id = judge_echo(&site, &format!("{passing}{ending}")).await;
        assert!(!receiver.answer(200).await.body.contains(SECRET));
        let read = site.read(&format!("/v1/submissions/{id}"), "operator").await;
        for part in ["input", "expected", "output", "error_output"] {
            assert!(read["explanations"][0][part]["text"].as_str().unwrap().contains(SECRET), "{read}");
        }
        assert_eq!(read["sandbox"], "local");
        assert!(site.visit(&format!("/dashboard/submissions/{id}"), "operator").await.text.contains(SECRET));
        for path in reads_of(&id) {
            for token in ["client", "viewer"] {
                assert!(!site.visit(&path, token).await.text.contains(SECRET), "{path} shows it to a {token}");
            }
        }
    }
    assert!(!site.visit("/v1/events?details=true", "operator").await.text.contains(SECRET));
    let events =
        rows(&site.database.client, "select payload from outbox_events union all select payload from event_log").await;
    assert!(!events.concat().contains(SECRET) && !site.log().contains(SECRET));

    // A new version's changed lines are as secret as its cases.
    let changed = zip_of(&[("secret1.in", "other"), ("secret1.out", "other")]);
    upload_zip(&site.database.pool, "default", "echo", &changed, Default::default()).await.unwrap();
    assert!(site.visit("/dashboard/problems/echo", "operator").await.text.contains(SECRET));
    for path in ["/dashboard/problems/echo", "/v1/admin/problems/echo"] {
        let text = site.visit(path, "viewer").await.text;
        assert!(text.contains(" B") && text.contains("secret1") && !text.contains(SECRET), "{path}: {text}");
    }
}

/// It rejects the output `wrong`, and throws an exception on any other.
const CRASHING_CHECKER: &str = "import sys\ntext = input()\nif text == 'wrong': sys.exit(43)\nfloat(text)";

/// Uploads the problem `echo` with [`CRASHING_CHECKER`]. The input of its second case is secret.
async fn upload_crashing_checker(site: &TestApp<Processes>) {
    let files = [
        ("sample1.in", "hello\n".to_owned()),
        ("sample1.out", "1\n".to_owned()),
        ("secret1.in", format!("{SECRET}\n")),
        ("secret1.out", "1\n".to_owned()),
        ("check.py", CRASHING_CHECKER.to_owned()),
    ];
    let options = serde_json::from_value(json!({"checker": "check.py", "convention": "icpc", "policy": "all"}));
    upload_zip(&site.database.pool, "default", "echo", &zip_of(&files), options.unwrap()).await.unwrap();
}

#[actix::test]
async fn only_operators_read_a_crashed_checker() {
    let site = course_site_with("python", &[("JUDGE_RELAY_ATTEMPTS_MAX", "1")]).await;
    upload_crashing_checker(&site).await;
    let receiver = Receiver::start().await;
    let endpoint = json!({"name": "site", "url": receiver.url(), "details": true});
    site.act(ADMIN_TOKEN, "/v1/admin/webhooks", &endpoint).await.json_with(201);

    // The first case decides this verdict, so clients and events get the case in which the checker crashes.
    let judged = judge_echo(&site, "print(input().replace('hello', 'wrong'))").await;
    let webhook = receiver.answer(200).await;
    assert_eq!(webhook.event["details"]["cases"][1]["verdict"], "system_error");
    assert!(!webhook.body.contains(SECRET), "{}", webhook.body);
    let source = format!("print('{SECRET}')");
    let parked = site.database.row(&format!("select enqueue_source('echo', 'bob', 'python', $${source}$$, 'k')")).await;
    until(&site.database.client, &format!("select state from submissions where id = '{parked}'"), "parked").await;
    let dead_letter = site.database.row(&format!("select id from dead_letters where submission_id = '{parked}'")).await;
    let run = json!({"problem_id": "echo", "language": "python", "source": source});
    let run = site.post("/v1/runs", "client", "run", &run).await.json()["id"].as_str().unwrap().to_owned();
    until(&site.database.client, &format!("select state from submissions where id = '{run}'"), "cancelled").await;

    let exception = format!("could not convert string to float: '{SECRET}'");
    for path in [
        format!("/v1/submissions/{judged}"),
        format!("/v1/submissions/{parked}"),
        format!("/v1/admin/dead-letters/{dead_letter}"),
        format!("/v1/runs/{run}"),
    ] {
        let failure = &site.read(&path, "operator").await["checker_failure"];
        assert!(failure["error_output"]["text"].as_str().unwrap().trim_end().ends_with(&exception), "{failure}");
        assert_eq!(failure["case"]["output"]["text"], format!("{SECRET}\n"));
    }
    let pages = [
        format!("/dashboard/submissions/{judged}"),
        format!("/dashboard/submissions/{parked}"),
        format!("/dashboard/dead-letters/{dead_letter}"),
        format!("/dashboard/runs/{run}"),
    ];
    for page in &pages {
        assert!(site.visit(page, "operator").await.text.contains(&exception), "{page}");
    }
    for [command, id] in [["submissions", &judged], ["submissions", &parked], ["dead-letters", &dead_letter]] {
        let shown = site.print(&[command, "show", id]);
        assert!(shown.contains(&format!("\n    ValueError: {exception}\n")), "{shown}");
    }

    let reads = [&judged, &parked, &dead_letter, &run].into_iter().flat_map(|id| reads_of(id));
    for path in reads.chain(pages).collect::<BTreeSet<_>>() {
        for token in ["client", "viewer"] {
            assert!(!site.visit(&path, token).await.text.contains(SECRET), "{path} shows it to a {token}");
        }
    }
    for path in ["/v1/status", "/v1/events?details=true", "/v1/admin/dead-letters", "/dashboard/", "/metrics"] {
        assert!(!site.visit(path, ADMIN_TOKEN).await.text.contains(SECRET), "{path}");
    }
    // Parts of these columns are shown to others.
    let stored = "select payload::text from outbox_events union all select payload::text from event_log
                  union all select concat(summary, message) from dead_letters
                  union all select concat(reason, report -> 'result') from results
                  union all select model::text from controller_state";
    assert!(!rows(&site.database.client, stored).await.concat().contains(SECRET));
    let status = String::from_utf8(site.command(&["status"]).output().unwrap().stdout).unwrap();
    assert!(status.contains("echo") && !status.contains(SECRET), "{status}");
    assert!(!site.log().contains(SECRET));
}

/// Each case uploads the version of `echo` that it needs.
#[actix::test]
async fn failures_are_explained() {
    let site = course_site("python").await;
    run_cases(
        &site,
        &[
            &open_problems_explain_all_cases,
            &the_command_line_explains,
            &team_messages,
            &checker_messages,
            &a_drivers_lines,
        ],
    )
    .await;
}

async fn checker_messages(site: &TestApp<Processes>) {
    let checker = "import sys\nsys.exit('expected ' + open(sys.argv[3]).read().strip())";
    let cases = [("sample1.in", "1"), ("sample1.out", "hello"), ("secret1.in", "2"), ("secret1.out", SECRET)];
    let zip = zip_of(&[&cases[..], &[("check.py", checker)]].concat());
    let messages = async |id: &str, token| {
        let cases = site.read(&format!("/v1/submissions/{id}"), token).await["cases"].take();
        json!(
            [0, 1].map(|at| (cases[at]["public"].clone(), cases[at]["extraMessage"].to_string().contains("expected")))
        )
    };
    for is_open in [true, false] {
        let options = json!({"checker": "check.py", "convention": "heng", "policy": "all", "open": is_open});
        upload_zip(&site.database.pool, "default", "echo", &zip, serde_json::from_value(options).unwrap())
            .await
            .unwrap();
        let id = judge_echo(site, "print(0)").await;
        assert_eq!(messages(&id, "operator").await, json!([[true, true], [is_open, true]]));
        assert_eq!(messages(&id, "client").await, json!([[true, true], [is_open, is_open]]));
        for path in ["", "?report=full", "/results/1"].map(|end| format!("/v1/submissions/{id}{end}")) {
            assert_eq!(site.visit(&path, "client").await.text.contains(SECRET), is_open, "{path}");
        }
        // This is what retention leaves after a cancelled rejudge.
        let later = format!("update judge_requests set generation = 2 where submission_id = '{id}'");
        site.database.client.batch_execute(&later).await.unwrap();
        assert_eq!(messages(&id, "client").await, json!([[false, false], [false, false]]));
    }
}

async fn a_drivers_lines(site: &TestApp<Processes>) {
    let zip = zip_of(&[
        ("sample1.in", "1"),
        ("sample1.out", "1"),
        ("include/python/main.py", "from lib import tests  # marzipan"),
        ("include/python/lib/tests.py", "import solution\nprint(solution.one('marzipan'))"),
    ]);
    upload_zip(&site.database.pool, "default", "echo", &zip, serde_json::from_value(json!({})).unwrap()).await.unwrap();
    let source = "def one(word): return 1 // 0";
    let id = judge_echo(site, source).await;
    let run = json!({"problem_id": "echo", "language": "python", "source": source});
    let run = site.post("/v1/runs", "client", "traceback", &run).await.json()["id"].take();
    let check = async |path: &str, token| {
        let text = site.visit(path, token).await.text;
        assert!(text.contains("return 1 // 0") && text.contains("ZeroDivisionError"), "{path}: {text}");
        assert_eq!(text.contains("marzipan"), token == "operator", "{path}: {text}");
    };
    for token in ["client", "operator"] {
        check(&format!("/v1/submissions/{id}"), token).await;
        check(&format!("/v1/runs/{}?wait=60", run.as_str().unwrap()), token).await;
    }
    check(&format!("/v1/submissions/{id}/results/1"), "client").await;
}

async fn team_messages(site: &TestApp<Processes>) {
    let validator = "open('teammessage.txt', 'w').write('You printed ' + input())\nexit(43)";
    let mut files = vec![
        ("sample1.in", "hello\n".to_owned()),
        ("sample1.out", "1\n".to_owned()),
        ("secret1.in", format!("{SECRET}\n")),
        ("secret1.out", "1\n".to_owned()),
        ("check.py", validator.to_owned()),
    ];
    let options = json!({"checker": "check.py", "convention": "icpc", "policy": "all", "include_in_runs": false});
    let upload = async |files: &[(&str, String)]| {
        let options = serde_json::from_value(options.clone()).unwrap();
        upload_zip(&site.database.pool, "default", "echo", &zip_of(files), options).await.unwrap();
    };
    upload(&files).await;
    let id = judge_echo(site, "print(input())").await;
    let secret = format!("You printed {SECRET}");
    for (token, expected) in [
        ("operator", json!([["You printed hello", true], [secret, false]])),
        ("client", json!([["You printed hello", true], [null, null]])),
        ("viewer", json!([[null, null], [null, null]])),
    ] {
        let cases = site.read(&format!("/v1/submissions/{id}"), token).await["cases"].take();
        let messages = [0, 1].map(|index| [&cases[index]["teamMessage"], &cases[index]["teamMessagePublic"]]);
        assert_eq!(json!(messages), expected, "{token}");
    }
    for path in reads_of(&id) {
        assert!(!site.visit(&path, "client").await.text.contains(&secret), "{path}");
        assert!(!site.visit(&path, "viewer").await.text.contains("You printed"), "{path}");
    }
    assert!(site.visit(&format!("/dashboard/submissions/{id}"), "operator").await.text.contains(&secret));
    let shown = site.print(&["submissions", "show", &id]);
    assert!(shown.contains(&format!("hidden from contestants\n  message for the submitter:\n    {secret}")), "{shown}");

    let session = Session { pool: &site.database.pool, tenant: "default", by: "the test", store_limit: PATIENCE };
    let feedback = async || {
        let mut reader = Reader::new(session, [].into());
        let reported = reader.read(id.parse().unwrap()).await.unwrap();
        text_of_submission(reader.feedback(reported).await.unwrap().as_ref())
    };
    let text = feedback().await;
    assert!(text.contains("You printed hello") && !text.contains(SECRET), "{text}");
    // A program could print this file, and the validator would quote it.
    files.push(("include/python/key.txt", String::new()));
    upload(&files).await;
    assert!(!feedback().await.contains("You printed"));
}

async fn open_problems_explain_all_cases(site: &TestApp<Processes>) {
    upload_echo(&site.database, json!({"open": true})).await;
    let id = judge_echo(site, "print('hello hello')").await;
    let difference = json!({"line": 1, "expected": format!("{SECRET} {SECRET}"), "received": "hello hello"});
    for path in [format!("/v1/submissions/{id}"), format!("/v1/submissions/{id}/results/1")] {
        let read = site.read(&path, "client").await;
        assert_eq!(read["explanations"][0]["difference"], difference, "{read}");
        assert!(read["cases"][0]["wallTime"].is_u64() && read["sandbox"].is_null(), "{read}");
    }
}

async fn the_command_line_explains(site: &TestApp<Processes>) {
    upload_echo(&site.database, json!({"policy": "all"})).await;
    let id = judge_echo(site, r"print('hello\x1b[2J')").await;
    let shown = site.print(&["submissions", "show", &id]);
    for part in ["case 1 (sample1): wrong_answer", r#"expected "hello hello""#, "output:\n    hello\\u{1b}[2J"] {
        assert!(shown.contains(part), "{part} in {shown}");
    }
    assert!(!shown.contains('\x1b') && !shown.contains("published"), "{shown}");
    assert!(site.print(&["submissions", "show", &id, "--delivery"]).contains("published"));
    let json: Value = serde_json::from_str(&site.print(&["submissions", "show", &id, "--json"])).unwrap();
    assert_eq!(json["explanations"][0]["output"]["text"], "hello\x1b[2J\n");
    assert!(json["timeline"].to_string().contains("published"));

    let file = tempfile::NamedTempFile::with_suffix(".py").unwrap();
    std::fs::write(&file, "int(input())").unwrap();
    let file = file.path().to_str().unwrap();
    for command in [&["submissions", "submit", "--user", "ann", "--wait"][..], &["run"]] {
        let shown = site.print(&[command, &[file, "--problem", "echo"]].concat());
        assert!(shown.contains("runtime_error, exit code 1") && shown.contains("ValueError"), "{shown}");
    }
    assert!(site.print(&["run", file, "--input", file]).contains("with base 10: 'int(input())'"));
}
