//! The running service with real receivers, managed from the command line.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{BufRead, BufReader, Write};
use std::process::{Command, Stdio};

use judge_relay_lab::variables::ADMIN_TOKEN;
use serde_json::{Value, json};

use super::log_events;
use super::receiver::{Received, Receiver};
use crate::harness::app::{Processes, TestApp};
use crate::harness::database::{rows, until};
use crate::harness::wait::until_contains;

const ALLOW: (&str, &str) = ("JUDGE_RELAY_WEBHOOK_ALLOW", "127.0.0.1");

/// A request outlasts the test, unless the test answers it.
pub async fn start() -> TestApp<Processes> {
    let variables = [
        ALLOW,
        ("JUDGE_RELAY_WEBHOOK_TIMEOUT_MS", "600000"),
        ("JUDGE_RELAY_WEBHOOK_RETRY_BASE_MS", "10"),
        ("JUDGE_RELAY_WEBHOOK_ATTEMPTS_MAX", "3"),
    ];
    TestApp::builder().variables(&variables).log("judge_relay=debug").serve().await
}

/// Runs a command that must exit with `code`, and returns its JSON.
pub async fn run(service: &TestApp<Processes>, arguments: &str, code: i32) -> Value {
    let mut command = Command::new(env!("CARGO_BIN_EXE_judge-relay"));
    command
        .args(arguments.split(' '))
        .arg("--json")
        .env_clear()
        .envs([ALLOW, ("DATABASE_URL", service.database_url())]);
    let output = tokio::task::spawn_blocking(move || command.output()).await.unwrap().unwrap();
    assert_eq!(output.status.code(), Some(code), "{arguments}: {output:?}");
    serde_json::from_slice(&output.stdout).unwrap()
}

/// Asks the Python library of Standard Webhooks.
fn verifies(received: &Received, endpoint: &Value) -> bool {
    let script =
        "import json, sys, standardwebhooks as s; s.Webhook(sys.argv[1]).verify(sys.argv[2], json.loads(sys.argv[3]))";
    let output = Command::new(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/clients/.venv/bin/python"))
        .args([
            "-c",
            script,
            endpoint["secret"].as_str().unwrap(),
            &received.body,
            &json!(received.headers).to_string(),
        ])
        .output()
        .expect("scripts/install --system has run");
    assert!(
        output.status.success() || String::from_utf8_lossy(&output.stderr).contains("No matching signature"),
        "{output:?}"
    );
    output.status.success()
}

async fn until_shown(service: &TestApp<Processes>, path: &str, text: &str) {
    until_contains(text, async || service.get(path, ADMIN_TOKEN).await.text).await;
}

#[actix::test]
async fn another_library_verifies_every_secret_of_a_rotation_and_no_secret_is_shown_twice() {
    let service = start().await;
    let database = &service.database.client;
    let receiver = Receiver::start().await;
    let first = run(&service, &format!("webhooks create hook --url {}", receiver.url()), 0).await;
    log_events(database, "default", "a1").await;
    let before = receiver.next().await;
    let second = run(&service, "webhooks rotate hook", 0).await;
    let before = before.answer(500, "").await;
    let during = receiver.next().await;
    let expire =
        r#"update webhook_endpoints set secrets = jsonb_set(secrets, '{1,expires_at}', '"2020-01-01T00:00:00Z"')"#;
    rows(database, expire).await;
    let (during, after) = (during.answer(500, "").await, receiver.answer(200).await);
    for (received, valid) in [(&before, [true, false]), (&during, [true, true]), (&after, [false, true])] {
        assert_eq!([&first, &second].map(|endpoint| verifies(received, endpoint)), valid);
        assert_eq!(before.event["id"], received.headers["webhook-id"]);
        assert!(received.body.contains("12345678901234567890.10"), "{}", received.body);
    }

    let third = run(&service, "webhooks rotate hook --overlap-seconds 0", 0).await;
    run(&service, "webhooks disable hook", 0).await;
    for (status, code) in [(410, 1), (204, 0)] {
        let (result, test) = tokio::join!(run(&service, "webhooks test hook", code), receiver.answer(status));
        assert!(result["test_result"]["status"] == status && test.event["type"] == "WebhookTest", "{result}");
        assert!(verifies(&test, &third) && !verifies(&test, &second));
    }
    assert!(!run(&service, "webhooks list", 0).await.to_string().contains("whsec_"));
    let audit = run(&service, "audit", 0).await.to_string();
    assert!(audit.contains("webhook.rotate"), "{audit}");
    for text in [audit, service.log()] {
        assert!(!text.contains("whsec_") && !text.contains("token=private"), "{text}");
    }
}

#[actix::test]
async fn the_credentials_of_a_url_are_sent_as_a_header_and_never_shown() {
    const ENCODED: &str = "Z2F0ZWtlZXBlcjpzZXNhbWVALw==";
    let service = start().await;
    let database = &service.database.client;
    let receiver = Receiver::start().await;
    let url = |login: &str| receiver.url().replace("//", &format!("//{login}@"));
    let created = run(&service, &format!("webhooks create hook --url {}", url("gatekeeper:sesame%40%2F")), 0).await;
    assert_eq!(created["url"], url("***"));
    let echo = async |status| {
        let received = receiver.next().await;
        assert_eq!(received.headers["authorization"], format!("Basic {ENCODED}"));
        assert_eq!(received.headers["host"], format!("127.0.0.1:{}", receiver.port()));
        received.answer_with(status, "Location: /login?password=sesame\r\n", ENCODED).await
    };
    log_events(database, "default", "a1").await;
    for status in [500, 302, 200] {
        assert!(verifies(&echo(status).await, &created));
    }
    until(database, "select state from webhook_deliveries", "delivered").await;
    let (tested, _) = tokio::join!(run(&service, "webhooks test hook", 1), echo(401));
    let mut shown = format!("{created} {tested}");
    for command in ["webhooks list", "webhooks show hook", "webhooks deliveries hook", "audit"] {
        shown += &run(&service, command, 0).await.to_string();
    }
    shown += &service.log();
    assert!(["gatekeeper", "sesame", ENCODED].iter().all(|secret| !shown.contains(secret)), "{shown}");

    run(&service, &format!("webhooks set hook --url {}", receiver.url()), 0).await;
    let (_, plain) = tokio::join!(run(&service, "webhooks test hook", 0), receiver.answer(200));
    assert!(!plain.headers.contains_key("authorization"));
}

#[actix::test]
async fn a_discard_on_the_command_line_can_be_limited_to_its_preview() {
    let service = start().await;
    let database = &service.database.client;
    let receiver = Receiver::start().await;
    run(&service, &format!("webhooks create hook --url {}", receiver.url()), 0).await;
    run(&service, "webhooks disable hook", 0).await;
    log_events(database, "default", "a b c d e").await;
    until(database, "select count(*) from webhook_deliveries", "5").await;
    let park = async |aggregates: &str| {
        let parked = "update webhook_deliveries set state = 'parked', due_at = null";
        rows(database, &format!("{parked} where aggregate_id ~ '[{aggregates}]'")).await;
    };
    let discarded =
        "select string_agg(aggregate_id, '' order by position) from webhook_deliveries where state = 'discarded'";
    let discard = "webhooks discard hook --state parked";
    park("bc").await;
    let positions = run(&service, discard, 1).await["selection"]["positions"].to_string();
    park("d").await;
    run(&service, &format!("{discard} --confirm --position {}", positions.trim_matches(['[', ']'])), 0).await;
    assert_eq!(rows(database, discarded).await, ["bc"]);

    // `script` gives the command a terminal.
    for (answer, meanwhile, expected) in [("n", "e", "bc"), ("y", "a", "bcde")] {
        let mut terminal = Command::new("script")
            .args(["-qec", &format!("'{}' {discard}", env!("CARGO_BIN_EXE_judge-relay")), "/dev/null"])
            .env_clear()
            .env("DATABASE_URL", service.database_url())
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let mut lines = BufReader::new(terminal.stdout.take().unwrap()).lines();
        assert!(lines.any(|line| line.unwrap().contains("Continue?")));
        park(meanwhile).await;
        writeln!(terminal.stdin.as_ref().unwrap(), "{answer}").unwrap();
        assert_eq!(terminal.wait().unwrap().success(), answer == "y");
        assert_eq!(rows(database, discarded).await, [expected]);
    }
}

#[actix::test]
async fn complete_verdicts_arrive_while_other_endpoints_hang() {
    let service = start().await;
    let database = &service.database.client;
    let slow = Receiver::start().await;
    let quick = Receiver::start().await;
    // More requests than the service has database connections.
    for number in 0..7 {
        run(&service, &format!("webhooks create slow{number} --url {}", slow.url()), 0).await;
    }
    rows(database, r#"update webhook_endpoints set pace = '{"limit": 16}'"#).await;
    let types = "--event-types SubmissionJudging,SubmissionJudged";
    run(&service, &format!("webhooks create quick --details {types} --url {}", quick.url()), 0).await;
    log_events(database, "default", "a b c d e f g h i j k l m n o p q").await;
    let mut hanging = Vec::new();
    while hanging.len() < 7 * 16 {
        hanging.push(slow.next().await);
    }
    let id = service.submit("key", "// verdict: wrong_answer").await;
    let (judging, judged) = (quick.answer(200).await.event, quick.answer(200).await.event);
    assert_eq!(
        [&judging["type"], &judged["aggregate_id"], &judged["data"]["verdict"]],
        ["SubmissionJudging", &id, "wrong_answer"]
    );
    assert_eq!(judged["details"]["cases"].as_array().unwrap().len(), 2);

    until(database, "select count(*) from webhook_deliveries where state = 'delivered'", "2").await;
    run(&service, "webhooks set quick --details=false", 0).await;
    run(&service, &format!("webhooks repeat quick --event {}", judged["id"].as_str().unwrap()), 0).await;
    let again = quick.answer(200).await.event;
    assert!(again["id"] == judged["id"] && again["details"].is_null(), "{again}");
    for (options, code) in [("", 1), (" --dry-run", 0), (" --confirm", 0)] {
        assert_eq!(run(&service, &format!("webhooks delete quick{options}"), code).await["name"], "quick");
    }
    run(&service, "webhooks show quick", 1).await;
    assert_eq!(rows(database, "select count(*) from judging_event_subscriptions").await, ["0"]);
}

#[actix::test]
async fn parked_deliveries_and_disabled_endpoints_are_reported() {
    let service = start().await;
    let database = &service.database.client;
    let receiver = Receiver::start().await;
    run(&service, &format!("webhooks create hook --url {}", receiver.url()), 0).await;
    log_events(database, "default", "a1 a2").await;
    receiver.answer(500).await;
    let rejected = receiver.next().await;
    log_events(database, "default", "b1").await;
    receiver.answer(200).await;
    until(database, "select count(*) from webhook_deliveries where state = 'delivered'", "1").await;
    rejected.answer(503, "Retry-After: 3600\r\n").await;
    until_shown(&service, "/v1/admin/webhooks/hook", r#""paused_until":"2"#).await;
    until_shown(&service, "/v1/status", "webhook_paused").await;
    run(&service, "webhooks enable hook", 0).await;
    assert_eq!(receiver.answer(400).await.event["type"], "a1");
    assert_eq!(receiver.answer(410).await.event["type"], "a2");
    for (path, text) in [
        ("/v1/status", "webhook_disabled"),
        ("/v1/status", "webhook_parked"),
        ("/metrics", r#"webhook_endpoint_state{name="hook",state="disabled",tenant="default"} 1"#),
        ("/metrics", r#"webhook_requests_total{outcome="parked"} 1"#),
    ] {
        until_shown(&service, path, text).await;
    }
    let parked = run(&service, "webhooks deliveries hook --state parked", 0).await;
    assert_eq!([0, 1].map(|number| &parked[0]["history"][number]["status"]), [400, 503]);
    for (options, code) in [("", 1), (" --dry-run", 0), (" --confirm", 0)] {
        assert_eq!(run(&service, &format!("webhooks discard hook --state parked{options}"), code).await["count"], 1);
    }
    assert_eq!(run(&service, "webhooks repeat hook --state discarded", 0).await["count"], 1);
    run(&service, "webhooks enable hook", 0).await;
    assert_eq!(
        [receiver.answer(200).await, receiver.answer(200).await].map(|one| one.event["type"].clone()),
        ["a1", "a2"]
    );
}

#[actix::test]
async fn a_delivery_is_found_by_its_user_and_repeated_by_its_position() {
    let service = start().await;
    let database = &service.database.client;
    let receiver = Receiver::start().await;
    run(&service, &format!("webhooks create hook --url {}", receiver.url()), 0).await;
    let mut events = Vec::new();
    for user in ["ann", "bo"] {
        let body =
            json!({"problem_id": "p", "user_id": user, "request": crate::delivery::journey::request("")}).to_string();
        let headers = [("Idempotency-Key", user), ("Content-Type", "application/json")];
        assert_eq!(service.send("POST", "/v1/submissions", ADMIN_TOKEN, &headers, &body).await.status, 202);
        events.push(receiver.answer(200).await.event);
    }
    until(database, "select count(*) from webhook_deliveries where state = 'delivered'", "2").await;
    until(database, "select count(*) from submission_search", "2").await;

    let found = run(&service, "webhooks deliveries hook --search ann", 0).await;
    assert_eq!([&found[0]["event_id"], &found[1]], [&events[0]["id"], &Value::Null]);
    let position = format!("hook --position {}", found[0]["position"]);
    assert_eq!(run(&service, &format!("webhooks deliveries {position}"), 0).await[0]["payload"], events[0]);
    assert_eq!(run(&service, &format!("webhooks repeat {position}"), 0).await["count"], 1);
    assert_eq!(receiver.answer(200).await.event, events[0]);
    run(&service, "webhooks repeat hook --position 1000", 1).await;
}

#[actix::test]
async fn own_events_arrive_signed_and_in_order() {
    let service = start().await;
    let database = &service.database.client;
    let receiver = Receiver::start().await;
    let endpoint = run(&service, &format!("webhooks create hook --url {}", receiver.url()), 0).await;
    let publish = "select publish('contest', 42, 'Opened', '{}'); select publish('contest', 42, 'Closed', '{}')";
    for id in rows(database, publish).await {
        let received = receiver.answer(200).await;
        assert_eq!([&received.event["id"], &received.event["aggregate_id"]], [id.as_str(), "42"]);
        assert!(verifies(&received, &endpoint));
    }
}

#[actix::test]
async fn the_request_in_the_manual_has_a_valid_signature_and_the_form_of_a_real_one() {
    let manual = include_str!("../../../../docs/guides/webhooks.md");
    let between = |start: &str, end: &str| manual.split_once(start).unwrap().1.split_once(end).unwrap().0;
    let (head, body) = between("POST /webhook HTTP/1.1\n", "\n```").split_once("\n\n").unwrap();
    let headers: BTreeMap<_, _> = head.lines().map(|line| line.split_once(": ").unwrap()).collect();
    let signer = standardwebhooks::Webhook::new(&format!("whsec_{}", between("`whsec_", "`"))).unwrap();
    let signature = signer.sign(headers["webhook-id"], headers["webhook-timestamp"].parse().unwrap(), body.as_bytes());
    assert_eq!(signature.unwrap(), headers["webhook-signature"]);
    assert_eq!(body.len().to_string(), headers["content-length"]);

    let service = start().await;
    let receiver = Receiver::start().await;
    run(&service, &format!("webhooks create hook --url {}", receiver.url()), 0).await;
    service.submit("key", "// verdict: wrong_answer").await;
    let real = receiver.answer(200).await;
    assert_eq!(headers.into_keys().collect::<BTreeSet<_>>(), real.headers.keys().map(String::as_str).collect());
    let fields = |event: &Value| {
        [event, &event["data"]].map(|object| object.as_object().unwrap().keys().cloned().collect::<BTreeSet<_>>())
    };
    assert_eq!(fields(&serde_json::from_str(body).unwrap()), fields(&real.event));
}
