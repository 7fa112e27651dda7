//! What typed jobs add, from the API to a real judger with one slot: progress, cancelling, yielding and large sources.

use judge_relay_lab::judger::PrivateJudger;
use judge_relay_lab::variables::ADMIN_TOKEN;
use judge_relay_protocol::job::SOURCE_BYTES_MAX;
use judge_relay_protocol::problem::{CASES_MAX, UploadOptions};
use serde_json::{Value, json};
use tokio_postgres::Client;
use uuid::Uuid;

use crate::faults::service::Service;
use crate::harness::database::{connect, pool, rows, until};
use crate::harness::problems::{upload_zip, zip_of_pairs};
use crate::harness::seed::TENANT;
use crate::harness::socket::{Socket, session_of};

/// It is right in every case, and needs longer for all of them than a test waits.
const SLOW: &str = "import time\ntime.sleep(0.5)\nprint(1)";
/// It fails the first case, which ends its job.
const WRONG: &str = "print(2)";

struct Site {
    service: Service,
    database: Client,
    _judger: PrivateJudger,
}

impl Site {
    /// Its problem has the most cases that are allowed.
    async fn start() -> Site {
        let options = ["--sandbox", "local", "--slots", "1", "--only-languages", "python"];
        let mut judger = PrivateJudger::start(env!("CARGO_BIN_EXE_judge-relay").into(), &options, None).unwrap();
        judger.until_ready().await.unwrap();
        let variables = [("JUDGE_RELAY_ADMIN_TENANT", TENANT), ("HENG_BASE_URL", &judger.base_url())];
        let service = Service::start(&variables, "info").await;
        let database = connect(&service.stores.database_url).await;
        until(&database, "select 'jobs' = any(features) from controller_state", "t").await;
        let options: UploadOptions =
            serde_json::from_value(json!({"policy": "fuse", "time_limit_ms": 20_000})).unwrap();
        let zip = zip_of_pairs(&vec![("", "1\n"); CASES_MAX]);
        upload_zip(&pool(&service.stores.database_url, 2), TENANT, "p", &zip, options).await.unwrap();
        Site { service, database, _judger: judger }
    }

    async fn post(&self, path: &str, body: Value) -> Value {
        let key = Uuid::new_v4().to_string();
        let headers = [("Idempotency-Key", &*key), ("Content-Type", "application/json")];
        let answer = self.service.call("POST", path, &headers, &body.to_string()).await.unwrap();
        assert!(answer.status < 300, "{answer:?}");
        serde_json::from_str(&answer.text).unwrap()
    }

    async fn get(&self, path: &str) -> Value {
        serde_json::from_str(&self.service.get(path).await.unwrap().text).unwrap()
    }

    async fn submit(&self, lane: &str, source: &str) -> String {
        let body = json!({"problem_id": "p", "user_id": "u", "lane": lane, "language": "python", "source": source});
        self.post("/v1/submissions", body).await["id"].as_str().unwrap().to_owned()
    }

    async fn until_running(&self, id: &str) {
        let live = format!(
            "select max(cases_done) > 0 from judge_attempts where submission_id = '{id}' and finished_at is null"
        );
        until(&self.database, &live, "t").await;
    }

    async fn judges(&self, lane: &str, source: &str) {
        let id = self.submit(lane, source).await;
        until(&self.database, &format!("select verdict from submissions where id = '{id}'"), "wrong_answer").await;
    }
}

#[actix::test]
async fn progress_is_shown_everywhere() {
    let site = Site::start().await;
    let id = site.submit("default", SLOW).await;
    site.until_running(&id).await;
    let read = site.get(&format!("/v1/submissions/{id}")).await;
    let case = read["progress"]["cases_done"].as_u64().unwrap() + 1;
    assert!(read["where"]["holder"].as_str().unwrap().ends_with(&format!("case {case} of 2000")), "{read}");

    let url = site.get(&format!("/v1/submissions/{id}/live-url")).await;
    let request = format!("GET {} HTTP/1.1\r\nHost: test\r\n\r\n", url["url"].as_str().unwrap());
    let has_two_messages = |text: &str| text.matches(r#""cases_total":2000"#).count() > 1;
    assert!(has_two_messages(&Socket::open(&site.service.base, &request).await.read_until(has_two_messages).await));
    assert_eq!(site.get(&format!("/v1/submissions/{id}")).await["version"], read["version"]);

    let cookie = session_of(ADMIN_TOKEN);
    let page = site.service.call("GET", &format!("/dashboard/submissions/{id}"), &[("Cookie", &cookie)], "").await;
    assert!(page.unwrap().text.contains(r#" max="2000" aria-labelledby="current-case""#));
}

#[actix::test]
async fn obsolete_jobs_free_their_slot() {
    let site = Site::start().await;
    let id = site.submit("default", SLOW).await;
    site.until_running(&id).await;
    // A job does not yield to its user's next one.
    site.post(&format!("/v1/admin/submissions/{id}:rejudge"), json!({"lane": "default"})).await;
    site.until_running(&id).await;
    site.post(&format!("/v1/admin/submissions/{id}:cancel"), json!({})).await;
    site.judges("default", WRONG).await;
    until(&site.database, "select count(*) from withdrawn_jobs", "0").await;
}

#[actix::test]
async fn a_contest_passes_long_jobs() {
    let site = Site::start().await;
    let running = site.submit("default", SLOW).await;
    site.until_running(&running).await;
    site.submit("default", SLOW).await;
    until(&site.database, "select count(*) from judge_attempts where state = 'accepted'", "2").await;
    site.judges("contest", WRONG).await;
    let attempts = format!("select state from judge_attempts where submission_id = '{running}'");
    assert_eq!(rows(&site.database, &attempts).await, ["accepted"]);
}

#[actix::test]
async fn a_user_passes_anothers_backlog() {
    let site = Site::start().await;
    let running = site.submit("default", SLOW).await;
    site.until_running(&running).await;
    for _ in 0..30 {
        site.submit("default", SLOW).await;
    }
    let jobs =
        |condition| format!("select {condition} from judge_attempts a join submissions s on s.id = a.submission_id");
    let body = json!({"problem_id": "p", "user_id": "ann", "language": "python", "source": WRONG});
    site.post("/v1/submissions", body).await;
    until(&site.database, &jobs("bool_or(user_id = 'ann' and a.state = 'accepted')"), "t").await;
    // The stream runs empty, although the backlog goes on.
    let published = "count(*) = (select count(published_at) from outbox_events where destination = 'judge:default')";
    until(&site.database, &jobs(published), "t").await;
    assert_eq!(rows(&site.database, &jobs("count(*) < 16")).await, ["t"]);

    site.post(&format!("/v1/admin/submissions/{running}:cancel"), json!({})).await;
    until(&site.database, "select verdict from submissions where user_id = 'ann'", "wrong_answer").await;
}

#[actix::test]
async fn the_largest_source_is_judged() {
    let source = "\n".repeat(SOURCE_BYTES_MAX - WRONG.len()) + WRONG;
    let site = Site::start().await;
    site.judges("default", &source).await;
    let enqueue = "select enqueue_source('p', 'u', 'python', $1, md5($1), tenant => $2)";
    site.database.execute(enqueue, &[&source, &TENANT]).await.unwrap();

    let larger = source.replacen('\n', "é", 1);
    let rule = "must have at most 262144 bytes (256 KiB)";
    let error = site.database.execute(enqueue, &[&larger, &TENANT]).await.unwrap_err();
    assert_eq!(error.as_db_error().unwrap().message(), format!("source {rule}"));
    let body = json!({"problem_id": "p", "user_id": "u", "language": "python", "source": larger}).to_string();
    let headers = [("Idempotency-Key", "larger"), ("Content-Type", "application/json")];
    let refusal = site.service.call("POST", "/v1/submissions", &headers, &body).await.unwrap();
    assert!(refusal.status == 422 && refusal.text.contains(rule), "{refusal:?}");
}
