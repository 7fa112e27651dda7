//! A service with the real judger, used as a course site uses it.

use judge_relay_lab::judger::PrivateJudger;
use serde_json::{Value, json};
use tokio_postgres::Client;
use uuid::Uuid;

use super::database::{connect, pool, rows, until};
use super::problems::{upload_zip, zip_of};
use super::socket::session_of;
use crate::faults::service::{Answer, Service};

/// The input of the secret case of the problem `echo`.
pub const SECRET: &str = "swordfish";

pub async fn start_judger(languages: &str) -> PrivateJudger {
    let options = ["--sandbox", "local", "--only-languages", languages];
    let mut judger = PrivateJudger::start(env!("CARGO_BIN_EXE_judge-relay").into(), &options, None).unwrap();
    judger.until_ready().await.unwrap();
    judger
}

/// Waits until the service knows the judger's features and languages.
pub async fn until_judger_is_known(database: &Client) {
    until(database, "select 'jobs' = any(features) from controller_state", "t").await;
    let has_python = r#"select report @> '{"sandboxes": [{"languages": ["python"]}]}' from controller_reports"#;
    until(database, has_python, "t").await;
}

/// Uploads the problem `echo`, whose answer is its input twice. It has one sample and one secret case.
pub async fn upload_echo(database_url: &str, options: Value) {
    let zip = zip_of(&[
        ("sample1.in", "hello\n".to_owned()),
        ("sample1.out", "hello hello\n".to_owned()),
        ("secret1.in", format!("{SECRET}\n")),
        ("secret1.out", format!("{SECRET} {SECRET}\n")),
    ]);
    upload_zip(&pool(database_url, 2), "default", "echo", &zip, serde_json::from_value(options).unwrap())
        .await
        .unwrap();
}

pub struct Site {
    pub service: Service,
    pub database: Client,
    _judger: PrivateJudger,
}

impl Site {
    /// It has the tokens `client`, `viewer` and `operator`, and the problem `echo`.
    pub async fn start(languages: &str) -> Site {
        let judger = start_judger(languages).await;
        let url = judger.base_url();
        let variables = [("HENG_BASE_URL", &*url), ("JUDGE_RELAY_WEBHOOK_ALLOW", "127.0.0.1")];
        let service = Service::start(&variables, "info").await;
        let database = connect(&service.stores.database_url).await;
        let tokens = "insert into api_tokens (token_hash, name, tenant, role)
                      select sha256(role::bytea), role, 'default', role
                      from unnest(array['client', 'viewer', 'operator']) role";
        rows(&database, tokens).await;
        until_judger_is_known(&database).await;
        upload_echo(&service.stores.database_url, json!({"policy": "all"})).await;
        Site { service, database, _judger: judger }
    }

    /// Reads a route or a page.
    pub async fn get(&self, token: &str, path: &str) -> Answer {
        let bearer = format!("Bearer {token}");
        self.service.call("GET", path, &[("Authorization", &bearer), ("Cookie", &session_of(token))], "").await.unwrap()
    }

    pub async fn read(&self, token: &str, path: &str) -> Value {
        let answer = self.get(token, path).await;
        assert_eq!(answer.status, 200, "{path}: {answer:?}");
        serde_json::from_str(&answer.text).unwrap()
    }

    /// The answer must have this status.
    pub async fn post(&self, token: &str, path: &str, body: &Value, status: u16) -> Value {
        let bearer = format!("Bearer {token}");
        let headers = [("Authorization", &*bearer), ("Content-Type", "application/json")];
        let answer = self.service.call("POST", path, &headers, &body.to_string()).await.unwrap();
        assert_eq!(answer.status, status, "{path}: {answer:?}");
        serde_json::from_str(&answer.text).unwrap()
    }

    /// Submits a Python program for `echo`, and returns its id once it is judged.
    pub async fn judge(&self, source: &str) -> String {
        let submit = format!("select enqueue_source('echo', 'ann', 'python', $${source}$$, '{}')", Uuid::new_v4());
        let id = rows(&self.database, &submit).await.remove(0);
        until(&self.database, &format!("select state from submissions where id = '{id}'"), "judged").await;
        id
    }

    /// What a command prints; it must succeed.
    pub fn print(&self, arguments: &[&str]) -> String {
        let output = self.service.command(arguments).output().unwrap();
        assert!(output.status.success(), "{output:?}");
        String::from_utf8(output.stdout).unwrap()
    }
}
