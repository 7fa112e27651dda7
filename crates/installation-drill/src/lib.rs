//! A drill that tests a running installation through its HTTP API. See this crate's README.md.

mod actors;
mod client;
mod load;
mod programs;
mod report;

use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context, anyhow, ensure};
use hyper::Method;

use chrono::{DateTime, TimeDelta, Utc};
use clap::{Args, value_parser};
use judge_relay_cli::{asked_to_stop, err};
use judge_relay_operations::common::fields::parse_id;
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::time::{Instant, sleep, timeout};
use url::Url;
use uuid::Uuid;

use self::actors::FailedActors;
use self::client::{Client, Failure, Page, Request};
use self::load::Load;
use self::programs::Language;
pub use self::report::InstallationReport;

/// The user of all submissions, and the beginning of the names of the tokens.
const NAME: &str = judge_relay_store::operator::tokens::DRILL_NAME;
/// The token of a drill that was killed stops working after this. It is longer than the longest drill.
const TOKEN_LIFETIME: TimeDelta = TimeDelta::hours(24);
/// For each of the two steps of the clean-up. Together they fit into the 30 s that a pod has after SIGTERM.
const CLEAN_UP_LIMIT: Duration = Duration::from_secs(12);

/// What to drill, and how.
#[derive(Args)]
pub struct Settings {
    /// The service's URL, such as http://judge-relay:8080.
    #[arg(long, value_parser = service_url)]
    url: Url,
    /// A PEM file of certificate authorities to trust for that URL, in addition to the system's.
    #[arg(long, value_name = "FILE")]
    ca_file: Option<PathBuf>,
    /// The tenant to run the drill in. It must not be used for anything else.
    #[arg(long, default_value = NAME, value_parser = parse_id)]
    tenant: String,
    /// The lane to queue the submissions in.
    #[arg(long, default_value = "default")]
    lane: String,
    /// The language of the programs. Defaults to the first of cpp, c and python that the judge offers.
    #[arg(long, value_enum)]
    language: Option<Language>,
    /// The number of submissions per second. The load pauses whenever 30 seconds' worth of submissions are waiting for
    /// a verdict.
    #[arg(long, value_name = "N", default_value_t = 2, value_parser = value_parser!(u32).range(1..=100))]
    rate: u32,
    /// How long to wait for an API response, for an actor and for the final verdicts.
    #[arg(long, value_name = "SECONDS", default_value_t = 300, value_parser = value_parser!(u64).range(1..=3_600))]
    wait: u64,
    /// Leave the actors alone, so that you can disrupt the installation yourself. The first SIGTERM or Ctrl-C stops the
    /// load and starts the check.
    #[arg(long)]
    load_only: bool,
    /// With --load-only, stop the load after this many seconds.
    #[arg(long, value_name = "SECONDS", requires = "load_only", default_value_t = 3_600, value_parser = value_parser!(u64).range(1..=43_200))]
    duration: u64,
}

fn service_url(text: &str) -> Result<Url, &'static str> {
    let is_plain = |url: &Url| url.password().is_none() && url.query().is_none() && url.fragment().is_none();
    let url = Url::parse(text).ok().filter(|url| ["http", "https"].contains(&url.scheme()) && is_plain(url));
    url.ok_or("must be an http:// or https:// URL without password or query, such as http://judge-relay:8080")
}

struct Drill<'a> {
    settings: &'a Settings,
    /// With the administrator's token.
    admin: Client,
    /// Names its token, and begins the keys of its submissions.
    name: String,
    load: Load<'a>,
    failed_actors: FailedActors,
}

/// Runs the drill. Whatever goes wrong with the installation is in the report. Errors: the CA file cannot be used.
pub async fn run(settings: &Settings, admin_token: &str) -> anyhow::Result<InstallationReport> {
    let began = Instant::now();
    let name = format!("{NAME}-{}", Uuid::now_v7().simple());
    let admin = Client::new(settings, admin_token)?;
    let load = Load::new(settings, name.clone());
    let drill = Drill { settings, admin, name, load, failed_actors: FailedActors::default() };
    let mut problems = Vec::new();
    match drill.unless_interrupted(drill.prepare_tenant()).await {
        Err(error) => problems.push(error),
        Ok(()) => {
            problems.extend(drill.unless_interrupted(drill.exercise()).await.err());
            problems.extend(drill.clean_up().await.err());
        }
    }
    Ok(InstallationReport::of(&drill.load, &drill.failed_actors, &problems, began.elapsed()))
}

impl Drill<'_> {
    async fn unless_interrupted(&self, work: impl Future<Output = anyhow::Result<()>>) -> anyhow::Result<()> {
        let interrupted = async {
            asked_to_stop().await;
            if self.settings.load_only && self.load.has_verdict() {
                self.load.end();
                asked_to_stop().await;
            }
        };
        tokio::select! {
            done = work => done,
            () = interrupted => Err(anyhow!("the drill was interrupted")),
        }
    }

    /// Refuses a tenant that others use, and revokes the expired tokens of drills that were killed.
    async fn prepare_tenant(&self) -> anyhow::Result<()> {
        #[derive(Deserialize)]
        struct Token {
            name: String,
            expires_at: Option<DateTime<Utc>>,
        }
        let read = |path| Request::new(Method::GET, path).query("tenant", &self.settings.tenant);
        let advice = "the drill cannot begin; check --url and JUDGE_RELAY_ADMIN_TOKEN";
        let tokens: Page<Token> = self.admin.call(&read("/v1/admin/tokens")).await.context(advice)?;
        let newest: Page<Value> = self.admin.call(&read("/v1/submissions").query("limit", "1")).await?;
        ensure!(
            tokens.items.iter().all(|token| token.name.starts_with(NAME))
                && newest.items.iter().all(|submission| submission["user_id"] == NAME),
            "the tenant {} has tokens or submissions of others; give the drill a new one with --tenant",
            self.settings.tenant
        );
        let now = judge_relay_base::clock::now();
        for token in tokens.items.iter().filter(|token| token.expires_at.is_some_and(|at| at < now)) {
            self.revoke(&token.name).await?;
        }
        Ok(())
    }

    async fn exercise(&self) -> anyhow::Result<()> {
        let client = self.admin.with_token(&self.create_token().await.context("the drill's token cannot be created")?);
        let disturb = async {
            self.load.until_first_verdict().await?;
            err!("the load is running");
            if self.settings.load_only {
                sleep(Duration::from_secs(self.settings.duration)).await;
                return Ok(());
            }
            self.failed_actors.fail_each(&self.admin).await
        };
        self.load.run_beside(&client, self.language().await?, disturb).await
    }

    async fn language(&self) -> anyhow::Result<Language> {
        if let Some(language) = self.settings.language {
            return Ok(language);
        }
        let deadline = Instant::now() + self.admin.wait;
        loop {
            let list: Value = self.admin.call(&Request::new(Method::GET, "/v1/languages")).await?;
            let items = list["items"].as_array().into_iter().flatten();
            let offered: Vec<&str> = items.filter_map(|language| language["name"].as_str()).collect();
            let chosen = Language::among(&offered);
            // A judger that has just started lists each language only after its self-test.
            let is_testing = !list["reported_at"].is_null() && (offered.is_empty() || chosen.is_err());
            if !is_testing || Instant::now() >= deadline {
                return chosen;
            }
            sleep(Duration::from_secs(1)).await;
        }
    }

    async fn create_token(&self) -> Result<String, Failure> {
        #[derive(Deserialize)]
        struct Created {
            token: String,
        }
        let expires_at = judge_relay_base::clock::now() + TOKEN_LIFETIME;
        let token =
            json!({ "name": self.name, "tenant": self.settings.tenant, "role": "client", "expires_at": expires_at });
        let request = Request::new(Method::POST, "/v1/admin/tokens").body(token);
        let created: Created = match self.admin.call(&request).await {
            // An earlier try has created it, and its answer was lost.
            Err(Failure::Status(409, _)) => {
                self.revoke(&self.name).await?;
                self.admin.call(&request).await?
            }
            other => other?,
        };
        Ok(created.token)
    }

    async fn revoke(&self, name: &str) -> Result<(), Failure> {
        match self.admin.call(&Request::new(Method::DELETE, &format!("/v1/admin/tokens/{name}"))).await {
            Err(Failure::Status(404, _)) => Ok(()),
            other => other,
        }
    }

    /// Revokes the token, and cancels what has no verdict, so that it does not end as a dead letter.
    async fn clean_up(&self) -> anyhow::Result<()> {
        let revoked = timeout(CLEAN_UP_LIMIT, self.revoke(&self.name)).await;
        let cancel = async {
            for id in self.load.without_verdict() {
                let request = Request::new(Method::POST, &format!("/v1/submissions/{id}:cancel"));
                self.admin.send::<Value>(&request.query("tenant", &self.settings.tenant)).await.ok();
            }
        };
        timeout(CLEAN_UP_LIMIT, cancel).await.ok();
        let (tenant, name) = (&self.settings.tenant, &self.name);
        ensure!(
            matches!(revoked, Ok(Ok(()))),
            "the drill's token could not be revoked. It expires in a day; or run: judge-relay tokens --tenant {tenant} revoke {name}"
        );
        Ok(())
    }
}
