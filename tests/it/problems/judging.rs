//! From a submission in the short form to its verdict: the built request, its signed URLs, and the judge's rules.

use std::fs;

use judge_relay_judging::problem::FileHash;
use judge_relay_lab::variables::ADMIN_TOKEN;
use judge_relay_protocol::callback_url::CallbackKeys;
use judge_relay_store::problems::files::CHUNK_BYTES;
use serde_json::{Value, json};
use uuid::Uuid;

use crate::harness::app::{Builder, Processes, TestApp};
use crate::harness::cases::run_cases;
use crate::harness::command::run_on;
use crate::harness::database::{rows, until};
use crate::harness::seed::TENANT;

const OLD_KEY: &str = "old:0123456789abcdef0123456789abcdef";
const NEW_KEY: &str = "new:fedcba9876543210fedcba9876543210";
/// Accepts the answer in any base that Python knows.
const VALIDATOR: &str =
    "import sys\nsys.exit(42 if int(sys.stdin.read() or '0', 0) == int(open(sys.argv[2]).read()) else 43)\n";

fn builder() -> Builder {
    TestApp::builder().variable("JUDGE_RELAY_ADMIN_TENANT", TENANT).log("debug")
}

/// Uploads a problem whose answer is the number of lines. Its zip has several chunks.
fn upload(service: &TestApp<Processes>, problem: &str, options: &[&str]) {
    let folder = tempfile::tempdir().unwrap();
    let lines = 3 * CHUNK_BYTES / 32;
    let random: String = (0..lines).map(|line| format!("{}\n", FileHash::of(&line.to_le_bytes()))).collect();
    let mut files = vec![("1.in", "a\nb\n".to_owned()), ("1.out", "2\n".to_owned())];
    files.extend([("2.in", random), ("2.out", format!("{lines}\n"))]);
    files.extend(options.contains(&"--checker").then(|| ("validator.py", VALIDATOR.to_owned())));
    files.iter().for_each(|(name, text)| fs::write(folder.path().join(name), text).unwrap());
    let command = [&["problems", "upload", problem, folder.path().to_str().unwrap()], options].concat();
    let output = run_on(service.database_url(), &command);
    assert!(output.status.success(), "{output:?}");
}

/// Returns the query for its state and verdict.
async fn submit(service: &TestApp<Processes>, problem: &str, source: &str) -> String {
    let body = json!({"problem_id": problem, "user_id": "u", "language": "python3", "source": source}).to_string();
    let key = Uuid::new_v4().to_string();
    let headers = [("Idempotency-Key", &*key), ("Content-Type", "application/json")];
    let answer = service.send("POST", "/v1/submissions", ADMIN_TOKEN, &headers, &body).await;
    assert_eq!(answer.status, 202, "{answer:?}");
    let id = serde_json::from_str::<Value>(&answer.text).unwrap()["id"].as_str().unwrap().to_owned();
    format!("select state, counted_verdict from submissions where id = '{id}'")
}

/// Each case has a problem of its own.
#[actix::test]
async fn real_programs_are_judged() {
    // The judger has no --download-allow, and the service is on loopback.
    let service = builder().judger("python").serve().await;
    run_cases(
        &service,
        &[&the_judger_downloads_an_uploaded_problem_and_gives_real_verdicts, &real_programs_get_scores],
    )
    .await;
}

async fn the_judger_downloads_an_uploaded_problem_and_gives_real_verdicts(service: &TestApp<Processes>) {
    let database = &service.database.client;
    until(database, "select is_judger from controller_state", "t").await;
    let limits = ["--time-limit-ms", "200", "--time-factors", "python=50"];
    upload(service, "lines", &[&limits[..], &["--checker", "validator.py", "--convention", "icpc"]].concat());

    let slow = "import sys, time\nwhile time.process_time() < 0.3: pass\nprint(hex(len(sys.stdin.readlines())))";
    let right = submit(service, "lines", slow).await;
    let wrong = submit(service, "lines", "print(2)").await;
    until(database, &right, "judged accepted").await;
    until(database, &wrong, "judged wrong_answer").await;
    assert!(!service.log().contains("ticket="), "{}", service.log());
}

#[actix::test]
async fn a_signed_url_opens_one_file_until_it_expires() {
    let service = builder().variable("JUDGE_RELAY_CALLBACK_KEYS", &format!("{NEW_KEY},{OLD_KEY}")).serve().await;
    let database = &service.database.client;
    upload(&service, "lines", &[]);
    let found = rows(database, "select id, definition ->> 'data' from problem_versions").await.remove(0);
    let (version, hash) = found.split_once(' ').unwrap();
    let (version, hash): (Uuid, FileHash) = (version.parse().unwrap(), hash.parse().unwrap());
    let url =
        |version, hash, expires| CallbackKeys::parse(OLD_KEY).unwrap().file_url(&service.base, version, hash, expires);

    let zip = hex::decode(service.get(&url(version, hash, i64::MAX), "").await.text).unwrap();
    assert!(zip.len() > 2 * CHUNK_BYTES && FileHash::of(&zip) == hash);
    for (url, status) in [
        (url(version, hash, 1), 410),
        (url(version, hash, 1).replace("ticket=1.", "ticket=99999999999."), 404),
        (url(Uuid::nil(), hash, i64::MAX), 404),
        (url(Uuid::nil(), hash, i64::MAX).replace(&Uuid::nil().to_string(), &version.to_string()), 404),
        (url(version, FileHash::of(b"other"), i64::MAX), 404),
    ] {
        assert_eq!(service.get(&url, ADMIN_TOKEN).await.status, status, "{url}");
    }
}

#[actix::test]
async fn damage_is_found_and_an_upload_repairs_it() {
    let service = builder().variable("JUDGE_RELAY_CALLBACK_KEYS", NEW_KEY).serve().await;
    let database = &service.database.client;
    upload(&service, "lines", &[]);
    let found = rows(database, "select id, definition ->> 'data' from problem_versions").await.remove(0);
    let (version, hash) = found.split_once(' ').unwrap();
    let keys = CallbackKeys::parse(NEW_KEY).unwrap();
    let url = keys.file_url(&service.base, version.parse().unwrap(), hash.parse().unwrap(), i64::MAX) + "&verify=true";
    for damage in [
        "update problem_file_chunks set content = set_byte(content, 9, get_byte(content, 9) # 1) where number = 1",
        "update problem_file_chunks set content = substr(content, 2) where number = 2",
        "delete from problem_file_chunks where number = 1",
        "update problem_files set bytes = bytes - 1",
    ] {
        database.batch_execute(damage).await.unwrap();
        let refusal = service.get(&url, "").await;
        assert!(refusal.status == 503 && refusal.text.contains("file-damaged"), "{damage}: {}", refusal.status);
        upload(&service, "lines", &[]);
        assert_eq!(service.get(&url, "").await.status, 200, "{damage}");
    }
}

#[actix::test]
async fn heng_controller_gets_pairs_with_a_deadline_that_fits_but_never_the_icpc_rules() {
    let service = builder().serve().await;
    let database = &service.database.client;
    upload(&service, "lines", &["--time-limit-ms", "1000", "--time-factors", "python=30"]);
    until(database, &submit(&service, "lines", "# verdict: ac").await, "judged accepted").await;
    assert_eq!(rows(database, "select running_limit_ms from judge_attempts").await, ["210000"]);

    // As if it had been uploaded for another judge.
    let icpc = r#"update problem_versions set definition = definition || '{"judging": {"icpc_comparison": {"arguments": []}}}'"#;
    database.batch_execute(icpc).await.unwrap();
    until(database, &submit(&service, "lines", "# verdict: ac").await, "parked ∅").await;
    let parked = rows(database, "select cause_class, message from dead_letters").await;
    assert!(parked[0].starts_with("unusable_problem the problem needs the ICPC rules"), "{parked:?}");
    assert_eq!(service.fake().with_journal(|journal| journal.jobs().len()), 1);
}

async fn real_programs_get_scores(service: &TestApp<Processes>) {
    let database = &service.database.client;
    upload(service, "scored", &["--time-limit-ms", "10000", "--points", "1=40,2=60"]);
    let programs = [
        ("print(2)", "judged wrong_answer"),
        ("print(max(3, len(open(0).readlines())))", "judged wrong_answer"),
        ("print(len(open(0).readlines()))", "judged accepted"),
    ];
    for (source, expected) in programs {
        until(database, &submit(service, "scored", source).await, expected).await;
    }
    let scores = "select score from submissions where problem_id = 'scored' order by id";
    assert_eq!(rows(database, scores).await, ["40", "60", "100"]);
}
