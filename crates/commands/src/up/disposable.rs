//! `up --disposable`: an empty installation for a site's tests.

use std::io::{self, Write};
use std::os::unix::process::parent_id;
use std::pin::pin;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context, ensure};
use hyper::header::{AUTHORIZATION, CONTENT_TYPE};
use hyper::{Request, StatusCode};
use judge_relay_base::tls::system_client_config;
use judge_relay_cli::{asked_to_stop, err};
use judge_relay_http_client::{read_whole, send, trusted_client};
use judge_relay_stack::{PrivateStack, Storage, Variables};
use serde_json::{Value, json};

use super::{choose_sandbox, complete, languages};

const LOOK_EVERY: Duration = Duration::from_millis(200);
const REQUEST_LIMIT: Duration = Duration::from_secs(60);
const SETTINGS: [(&str, &str); 4] = [
    // The site under test runs on this machine.
    ("JUDGE_RELAY_WEBHOOK_ALLOW", "loopback"),
    // Machines that run tests are often overloaded.
    ("JUDGE_RELAY_STORE_TIMEOUT_FACTOR", "10"),
    // No result is worth waiting for at the end.
    ("JUDGER_DRAIN_MS", "500"),
    ("JUDGE_RELAY_DRAIN_MS", "1000"),
];

/// Runs until a signal arrives or the parent process ends.
pub(super) async fn run(judge: Option<String>) -> anyhow::Result<()> {
    let started = Instant::now();
    let mut stop = pin!(stopped_or_orphaned(parent_id()));
    let mut starting = tokio::task::spawn_blocking(move || start(judge.as_deref()));
    let mut stack = tokio::select! {
        // A start in progress cannot be cancelled, and exiting now would leave its files behind.
        () = &mut stop => return starting.await??.stop(),
        stack = &mut starting => stack??,
    };
    let access = Access::of(&stack);
    tokio::select! {
        () = stack.supervise(stop) => {}
        Err(error) = access.print_when_ready(started) => return Err(error),
    }
    stack.stop()
}

/// The kernel's signal for a parent's death won't do: it's also sent when only the thread that started us ends.
async fn stopped_or_orphaned(parent: u32) {
    let orphaned = async {
        while parent_id() == parent {
            tokio::time::sleep(LOOK_EVERY).await;
        }
    };
    tokio::select! {
        () = asked_to_stop() => {}
        () = orphaned => {}
    }
}

fn start(judge: Option<&str>) -> anyhow::Result<PrivateStack> {
    let mut variables = Variables::from_process().only(is_inherited);
    for (name, value) in SETTINGS {
        variables.set(name, value);
    }
    complete(&mut variables, judge);
    if let Some(warning) = choose_sandbox(&mut variables, None)? {
        err!("{warning}");
    }
    PrivateStack::start(&Storage::Temporary, variables)
}

/// The judger's settings describe this machine's languages and sandboxes. The others may be the site's own, such as
/// `DATABASE_URL`, or lead to a real installation's data.
fn is_inherited(name: &str) -> bool {
    (name.starts_with("JUDGER_") && name != "JUDGER_LISTEN") || ["RUST_LOG", "TMPDIR"].contains(&name)
}

/// How to reach the installation. No `Debug`: it holds secrets.
struct Access {
    url: String,
    admin_token: String,
    database_url: String,
    redis_url: String,
}

impl Access {
    fn of(stack: &PrivateStack) -> Access {
        Access {
            url: stack.base_url(),
            admin_token: stack.token().to_owned(),
            database_url: stack.database_url().to_owned(),
            redis_url: stack.redis_url().to_owned(),
        }
    }

    async fn print_when_ready(&self, started: Instant) -> anyhow::Result<()> {
        let has_language = languages::until_tested(&self.database_url, started).await;
        ensure!(has_language, "no language passed its self-test; set RUST_LOG=info to see why");
        let access = json!({
            "url": self.url,
            "admin_token": self.admin_token,
            "client_token": self.make_client_token().await.context("cannot create the client token")?,
            "database_url": self.database_url,
            "redis_url": self.redis_url,
        });
        // A closed pipe is an error too, because the parent may have ended before we could note its ID.
        writeln!(io::stdout(), "{access}").context("cannot print the installation's address")
    }

    async fn make_client_token(&self) -> anyhow::Result<Value> {
        let client = trusted_client(REQUEST_LIMIT, Arc::new(system_client_config()));
        let request = Request::post(format!("{}/v1/admin/tokens", self.url))
            .header(AUTHORIZATION, format!("Bearer {}", self.admin_token))
            .header(CONTENT_TYPE, "application/json");
        let token = json!({"name": "site", "role": "client", "tenant": "default"});
        let (head, body) = send(&client, request, token.to_string(), REQUEST_LIMIT).await?.into_parts();
        ensure!(head.status == StatusCode::CREATED, "the service responded with {}", head.status);
        let made: Value = serde_json::from_slice(&read_whole(body, usize::MAX, REQUEST_LIMIT).await?)?;
        Ok(made["token"].clone())
    }
}
