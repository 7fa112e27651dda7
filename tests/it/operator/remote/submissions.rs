//! `submissions`, `run` and `status`.

use std::io::Write;
use std::process::Stdio;

use judge_relay_lab::variables::ADMIN_TOKEN;
use regex::Regex;
use serde_json::json;
use tempfile::TempDir;
use tokio::io::{AsyncBufReadExt, BufReader};

use super::{Said, Site, local, remote, remote_as, same, with_token};
use crate::harness::app::TestApp;
use crate::harness::course::{SECRET, course_site, judge_echo, upload_echo};
use crate::harness::database::until;
use crate::harness::proxy::Proxy;
use crate::harness::wait::until_contains;

pub(super) const RIGHT: &str = "word = input(); print(word, word)";
pub(super) const WRONG: &str = "print(input())";

/// Adds submissions of that many users to the course `cs1`. They stay pending, so that nothing changes.
pub(super) async fn add_pending(site: &Site, count: usize) {
    site.database.execute("update lanes set paused = true").await;
    for numbers in Vec::from_iter(0..count).chunks(100) {
        let item = |number: &usize| {
            json!({
                "idempotency_key": format!("key-{number}"), "external_id": format!("group-{}", number / 250),
                "problem_id": "echo", "user_id": format!("user-{number}"), "scope": {"course": "cs1"},
                "language": "python", "source": WRONG,
            })
        };
        let batch = json!({"items": Vec::from_iter(numbers.iter().map(item))});
        let answer = site.act(ADMIN_TOKEN, "/v1/submissions:batch", &batch).await.json_with(200);
        assert_eq!(answer["items"][0]["status"], 202, "{answer}");
    }
}

fn file(folder: &TempDir, name: &str, text: &str) -> String {
    let path = folder.path().join(name);
    std::fs::write(&path, text).unwrap();
    path.to_str().unwrap().to_owned()
}

/// Runs a command that judges a program both ways, and compares all but IDs and measurements. Returns the text.
async fn alike(site: &Site, arguments: &[&str]) -> Said {
    let numbers = Regex::new(r"\d+").unwrap();
    let shape = |said: &Said| {
        let Said { stdout, stderr, code } = said.masked();
        (numbers.replace_all(&stdout, "0").into_owned(), stderr, code)
    };
    let as_json = [arguments, &["--json"]].concat();
    assert_eq!(shape(&remote(site, &as_json).await), shape(&local(site, &as_json).await), "{as_json:?}");
    let said = remote(site, arguments).await;
    assert_eq!(shape(&said), shape(&local(site, arguments).await), "{arguments:?}");
    said
}

#[track_caller]
pub(super) fn assert_refused(said: &Said, words: &str) {
    assert!(said.code == 1 && said.stderr.contains(words) && said.stderr.lines().count() == 1, "{said:?}");
}

#[actix::test]
async fn lists_counts_and_searches_are_the_same() {
    let site = TestApp::builder().serve().await;
    upload_echo(&site.database, json!({})).await;
    add_pending(&site, 430).await;
    until(&site.database.client, "select count(*) from submission_changes", "0").await;
    let rows = async |line: &str| {
        let said = same(&site, &Vec::from_iter(["submissions"].into_iter().chain(line.split(' ')))).await;
        assert_eq!(said.code, 0, "{said:?}");
        said.stdout.matches("user-").count()
    };
    let middle = site.database.row("select id from submissions where user_id = 'user-300'").await;
    assert_eq!(rows("list").await, 50);
    assert_eq!(rows("list --limit 410").await, 410);
    assert_eq!(rows(&format!("list --limit 10000 --after {middle}")).await, 300);
    assert_eq!(rows("list --external-id group-1 --limit 999 --course cs1 --in-lane default --state open").await, 180);
    assert_eq!(rows("list --user user-7 --problem echo --from 2020-01-31 --to 2999-01-31T12:00:00+08:00").await, 1);
    assert_eq!(rows("list --search user-429 --language python").await, 1);
    assert_eq!(rows("list --contest final --verdict WA --stuck 5 --outdated").await, 0);
    assert_eq!(rows(&format!("find {}", &middle[24..])).await, 1);

    assert_eq!(same(&site, &["submissions", "count"]).await.stdout, "430\n");
    assert_eq!(same(&site, &["submissions", "count", "--search", "user-429"]).await.stdout, "1\n");
    let first = same(&site, &["submissions", "find", "group-0"]).await;
    let next = first.stderr.split_whitespace().last().unwrap();
    assert_eq!(first.stdout.matches("user-").count(), 200);
    assert_eq!(rows(&format!("find group-0 --after {next}")).await, 50);

    assert_refused(&same(&site, &["submissions", "list", "--in-lane", "fast"]).await, "--in-lane must be one of");
    assert_refused(&same(&site, &["submissions", "count", "--course", ""]).await, "--course must");
    assert_refused(&same(&site, &["submissions", "list", "--after", "nothing"]).await, "has no submission");
}

#[actix::test]
async fn a_submission_is_shown_in_the_same_way_as_far_as_the_role_allows() {
    let site = course_site("python").await;
    // The service's own answer to this path is a 404.
    let endpoint = json!({"name": "site", "url": site.url("/nothing")});
    site.act(ADMIN_TOKEN, "/v1/admin/webhooks", &endpoint).await.json_with(201);
    let id = judge_echo(&site, WRONG).await;
    until_contains("HTTP", async || local(&site, &["submissions", "show", &id]).await.stdout).await;
    site.print(&["webhooks", "disable", "site"]);
    let rejudged = remote(&site, &["rejudge", "submission", &id, "--wait"]).await;
    assert!(rejudged.code == 0 && rejudged.stdout.contains("verdict: wrong_answer"), "{rejudged:?}");
    until(&site.database.client, "select count(*) from outbox_events where published_at is null", "0").await;

    let shown = same(&site, &["submissions", "show", &id, "--delivery", "--request", "--report"]).await.stdout;
    for part in [SECRET, WRONG, "generation 2", "site (disabled): SubmissionJudged", "report:\n{"] {
        assert!(shown.contains(part), "{part}: {shown}");
    }
    assert_refused(&same(&site, &["submissions", "show", "nothing"]).await, "has no submission");
    assert_refused(&same(&site, &["submissions", "show", &uuid::Uuid::nil().to_string()]).await, "no such submission");

    assert!(remote_as(&site, "client", &["submissions", "show", &id]).await.stdout.contains("wrong_answer"));
    let viewed = remote_as(&site, "viewer", &["submissions", "show", &id, "--json"]).await;
    assert!(viewed.code == 0 && !viewed.stdout.contains(SECRET), "{viewed:?}");
    let webhook = &viewed.json()["webhooks"][0];
    assert_eq!((&webhook["endpoint"], &webhook["last_request"]), (&json!("site"), &json!(null)));
    assert_refused(&remote_as(&site, "viewer", &["submissions", "show", &id, "--request"]).await, "operator, admin");
}

#[actix::test]
async fn a_file_is_submitted_in_the_same_way() {
    let site = course_site("python").await;
    let folder = TempDir::new().unwrap();
    let wrong = file(&folder, "wrong.py", WRONG);
    let right = file(&folder, "right.py", RIGHT);
    let submit = |file, more: &[&'static str]| {
        [&["submissions", "submit", file, "--problem", "echo", "--user", "ann"], more].concat()
    };
    let judged = alike(&site, &submit(&wrong, &["--wait"])).await;
    assert!(judged.code == 0 && judged.stdout.contains("wrong_answer") && judged.stdout.contains(SECRET), "{judged:?}");
    let as_client = remote_as(&site, "client", &submit(&wrong, &["--wait"])).await.stdout;
    assert!(as_client.contains("hello hello") && !as_client.contains(SECRET), "{as_client}");

    let first = remote(&site, &submit(&right, &["--key", "k"])).await.stdout;
    let repeated = same(&site, &submit(&right, &["--key", "k"])).await.stdout;
    assert_eq!(repeated, format!("{}, created earlier with this key\n", first.trim_end()));
    assert_refused(&same(&site, &submit(&wrong, &["--key", "k"])).await, "has different content");
    assert_refused(&same(&site, &submit(&wrong, &["--key", "a\nb"])).await, "key must be");
    assert_refused(&same(&site, &submit(&wrong, &["--course", ""])).await, "--course must");
    assert_refused(&same(&site, &["submissions", "submit", &file(&folder, "a.json", "{")]).await, "must be JSON");
    let body = json!({"problem_id": "echo", "user_id": "bob", "language": "cobol", "source": "STOP RUN."});
    site.until_judger_is_known().await;
    let warned = alike(&site, &["submissions", "submit", &file(&folder, "b.json", &format!("\u{feff}{body}"))]).await;
    assert!(warned.code == 0 && warned.stderr.starts_with("warning: $.language"), "{warned:?}");
    assert_refused(&remote_as(&site, "viewer", &submit(&right, &[])).await, "client, operator, admin");

    let path = folder.path().to_str().unwrap();
    let nil = uuid::Uuid::nil().to_string();
    for line in [&["submit", path, "--problem", "echo"][..], &["import", &right], &["imports"], &["undo-import", &nil]]
    {
        assert_refused(&remote(&site, &[&["submissions"], line].concat()).await, "needs the database");
    }
}

#[actix::test]
async fn a_run_is_the_same() {
    let site = course_site("python").await;
    site.until_judger_is_known().await;
    let folder = TempDir::new().unwrap();
    let program = file(&folder, "main.py", WRONG);
    let input = file(&folder, "in.txt", "one");
    let own = alike(&site, &["run", &program, "--input", &input, "--expected", &file(&folder, "out.txt", "two")]).await;
    assert!(own.code == 0 && own.stdout.contains("received \"one\""), "{own:?}");
    let several = [&*file(&folder, "start.py", "import main; exit(3)"), &program];
    let crashed = alike(&site, &["run", several[0], several[1], "--problem", "echo", "--case", "1"]).await.stdout;
    assert!(crashed.contains("exit code 3") && crashed.contains("hello hello"), "{crashed}");
    assert!(alike(&site, &["run", &file(&folder, "bad.py", "(")]).await.stdout.contains("SyntaxError"));

    assert_refused(&same(&site, &["run", &program, "--problem", "echo", "--case", "2"]).await, "--case must");
    assert_refused(&same(&site, &["run", &program, "--time-limit-ms", "1"]).await, "--time-limit-ms must");
    assert_refused(&remote_as(&site, "viewer", &["run", &program]).await, "client, operator, admin");
}

/// Runs a command on a program, and loses the response to the request that stores it.
/// `rows` counts the submissions and runs afterward.
async fn with_lost_response(site: &Site, arguments: &[&str], rows: &str) -> Said {
    let folder = TempDir::new().unwrap();
    let pipe = folder.path().join("main.py");
    assert!(std::process::Command::new("mkfifo").arg(&pipe).status().unwrap().success());
    let proxy = Proxy::before(site.base.trim_start_matches("http://").parse().unwrap()).await;
    let mut command = with_token(&format!("http://{}", proxy.address()), "client", arguments);
    let disturb = async {
        // The pipe opens when the command reads its program, which it does after its other requests.
        let path = pipe.clone();
        let mut program = tokio::task::spawn_blocking(|| std::fs::File::create(path).unwrap()).await.unwrap();
        proxy.swallow_answers();
        program.write_all(RIGHT.as_bytes()).unwrap();
        drop(program);
        until(&site.database.client, "select count(*) from submissions", rows).await;
        proxy.cut();
        proxy.restore();
    };
    let (said, ()) = tokio::join!(Said::by(command.arg(&pipe)), disturb);
    assert_eq!(site.database.row("select count(*) from submissions").await, rows);
    said
}

#[actix::test]
async fn a_lost_response_creates_nothing_twice_and_a_wait_survives_a_restart() {
    let site = course_site("python").await;
    site.until_judger_is_known().await;
    let submit = ["submissions", "submit", "--problem", "echo", "--user", "ann"];
    let stored = with_lost_response(&site, &submit, "1").await;
    assert_eq!((stored.masked().stdout.as_str(), stored.code), ("submission *\n", 0), "{stored:?}");
    assert_refused(&with_lost_response(&site, &["run"], "2").await, "may have been carried out");

    site.database.execute("update lanes set paused = true").await;
    let folder = TempDir::new().unwrap();
    let mut command = with_token(&site.base, "client", &submit);
    command.args([&file(&folder, "main.py", RIGHT), "--wait"]);
    let mut waiter = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    let mut progress = BufReader::new(waiter.stderr.take().unwrap()).lines();
    assert!(progress.next_line().await.unwrap().unwrap().starts_with("Waiting for the verdict"));
    site.kill();
    site.start_again().await;
    site.database.execute("update lanes set paused = false").await;
    let ended = waiter.wait_with_output().await.unwrap();
    assert!(
        ended.status.success() && String::from_utf8_lossy(&ended.stdout).contains("verdict: accepted"),
        "{ended:?}"
    );
}

#[actix::test]
async fn the_status_has_the_same_notices_and_exit_code() {
    let site = course_site("python").await;
    site.until_judger_is_known().await;
    site.database.execute("update lanes set paused = true where name = 'default'").await;
    let calm = remote_as(&site, "viewer", &["status"]).await;
    for part in ["note Lane default is paused", "default paused 0\n", "slots busy", "judge: available"] {
        assert!(calm.code == 0 && calm.masked().stdout.contains(part), "{part}: {calm:?}");
    }
    assert_refused(&remote_as(&site, "client", &["status"]).await, "viewer, operator, admin");

    site.database.park(site.database.submit(1).await[0]).await;
    let urgent = |said: &Said| said.stdout.lines().find(|line| line.starts_with("URGENT")).map(str::to_owned);
    let far = remote(&site, &["status"]).await;
    let near = local(&site, &["status"]).await;
    assert_eq!((urgent(&far).unwrap(), far.code), (urgent(&near).unwrap(), 1));
    assert!(remote(&site, &["status", "--json"]).await.json()["problems"].to_string().contains("dead_letters"));
    assert_eq!(remote(&site, &["status", "--tenant", "default"]).await.code, 0);
}
