//! The commands with only `JUDGE_RELAY_URL` and `JUDGE_RELAY_TOKEN`, compared with the same commands on the database.

mod actions;
mod connection;
mod exports;
mod problems;
mod rejudges;
mod submissions;

use std::process::Stdio;

use judge_relay_lab::variables::ADMIN_TOKEN;
use regex::Regex;
use serde_json::{Value, json};
use tokio::process::Command;

use crate::harness::app::{Processes, TestApp};

type Site = TestApp<Processes>;

/// What a command printed, and its exit code.
#[derive(Clone, Debug, PartialEq)]
struct Said {
    stdout: String,
    stderr: String,
    code: i32,
}

impl Said {
    async fn by(command: &mut Command) -> Said {
        let output = command.output().await.unwrap();
        let text = |bytes| String::from_utf8_lossy(bytes).into_owned();
        Said { stdout: text(&output.stdout), stderr: text(&output.stderr), code: output.status.code().unwrap() }
    }

    fn json(&self) -> Value {
        serde_json::from_str(&self.stdout).unwrap_or_else(|error| panic!("{error}: {self:?}"))
    }

    /// Without what differs between two runs of an action: IDs, times, the operator's name, the widths of columns, and
    /// the hint that a wait prints once it has taken long.
    fn masked(&self) -> Said {
        let varying =
            r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|\d{4}-\d\d-\d\dT[\d:.]+Z|command line|environment-admin";
        let varying = Regex::new(varying).unwrap();
        let padding = Regex::new(" +").unwrap();
        let mask = |text| padding.replace_all(&varying.replace_all(text, "*"), " ").into_owned();
        let hints = Regex::new(r"(?m)^.*( is held by | has not ended yet).*\n").unwrap();
        let stderr = hints.replace_all(&self.stderr, "");
        Said { stdout: mask(&self.stdout), stderr: mask(&stderr), code: self.code }
    }
}

/// A command that has nothing but a URL and a token.
fn with_token(url: &str, token: &str, arguments: &[&str]) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_judge-relay"));
    command.args(arguments).env_clear().env("JUDGE_RELAY_URL", url).env("JUDGE_RELAY_TOKEN", token);
    command.stdin(Stdio::null()).kill_on_drop(true);
    command
}

async fn local(site: &Site, arguments: &[&str]) -> Said {
    Said::by(&mut site.command(arguments).into()).await
}

async fn remote(site: &Site, arguments: &[&str]) -> Said {
    remote_as(site, ADMIN_TOKEN, arguments).await
}

async fn remote_as(site: &Site, token: &str, arguments: &[&str]) -> Said {
    Said::by(&mut with_token(&site.base, token, arguments)).await
}

/// Runs a command that changes nothing both ways, as text and as JSON. Returns the text.
async fn same(site: &Site, arguments: &[&str]) -> Said {
    let as_json = [&arguments[..1], &["--json"], &arguments[1..]].concat();
    assert_eq!(remote(site, &as_json).await, local(site, &as_json).await, "{as_json:?}");
    let said = remote(site, arguments).await;
    assert_eq!(said, local(site, arguments).await, "{arguments:?}");
    said
}

/// Creates a token that has its role as its name.
async fn token_of(site: &Site, role: &str) -> String {
    let made =
        site.act(ADMIN_TOKEN, "/v1/admin/tokens", &json!({"name": role, "role": role, "tenant": "default"})).await;
    made.json_with(201)["token"].as_str().unwrap().to_owned()
}
