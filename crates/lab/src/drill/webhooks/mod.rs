//! The drill `webhooks`: a judge on MariaDB (`judge.py`) submits, and gets its verdicts only by webhook, while it, the replicas and
//! Redis are killed. Its table of verdicts must then equal the service's, in order.

use std::collections::{HashMap, HashSet};
use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::{Child, Stdio};
use std::time::SystemTime;

use anyhow::{bail, ensure};
use serde::Deserialize;
use serde_json::{Value, json};

use super::catalogue::{Drill, Kind, Size};
use super::client::Client;
use super::environment::DrillEnvironment;
use super::fault::Plan;
use super::oracle::status::Part;
use super::recorder::Recorder;
use super::report::{DrillFigure, DrillReport};
use super::run::{DrillParameters, note_deadlocks, summary};
use super::scenarios::body;
use super::waiting::{eventually, until_true};
use super::watch::jobs_of;
use crate::ports::free_port;
use crate::stores::{PrivateMariaDb, ends_with_owner};
use crate::variables::ADMIN_TOKEN;

pub(super) const DRILL: Drill = Drill {
    name: "webhooks",
    boundary: "from the event log to the database of a webhook's receiver",
    what: "A site on MariaDB gets its verdicts only by webhook. The site, the replicas and Redis are killed. \
           The site must apply each verdict once, and in order.",
    size: Size { count: 4_000, replicas: 2, seconds: 60.0 },
    dies_at_points: false,
    kind: Kind::Webhooks,
};

/// In the judge's format. The fake controller reports one case for each of these submissions.
const VERDICTS: &str = "
    select concat_ws(' ', payload ->> 'external_id', generation, payload ->> 'verdict', 1) from outbox_events
    where event_type = 'SubmissionJudged' order by (payload ->> 'external_id')::integer, aggregate_sequence";
const ALL_DELIVERED: &str = "
    not exists (select from submissions where state <> 'judged')
    and (select count(*) from webhook_deliveries where state = 'delivered')
        = (select count(*) from outbox_events where destination = 'events')";

/// The judge's tables.
#[derive(Deserialize)]
struct Tables {
    submitted: HashMap<String, String>,
    verdicts: Vec<String>,
    ignored: HashMap<String, f64>,
}

/// The judge's process. Dropping it sends SIGKILL.
struct Judge(Child);

impl Judge {
    fn start(python: &Path, settings: &Value, logs: &Path) -> anyhow::Result<Judge> {
        let log = File::options().create(true).append(true).open(logs.join("judge.log"))?;
        let mut command = ends_with_owner(python)?;
        command.args(["-c", include_str!("judge.py")]).env("JUDGE", settings.to_string());
        Ok(Judge(command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(log).spawn()?))
    }
}

impl Drop for Judge {
    fn drop(&mut self) {
        if let Err(error) = self.0.kill().and_then(|()| self.0.wait()) {
            log::warn!("the drill's judge may still run: {error}");
        }
    }
}

/// A Python with the judge's packages: that of the source tree's tests, or the one in PATH.
pub(super) fn python() -> anyhow::Result<PathBuf> {
    for python in
        [concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/clients/.venv/bin/python"), "python3"].map(PathBuf::from)
    {
        if ends_with_owner(&python)?.args(["-c", "import pymysql, standardwebhooks"]).output()?.status.success() {
            return Ok(python);
        }
    }
    bail!(
        "the drill webhooks needs two Python packages: activate a virtual environment, and run \
         `pip install pymysql standardwebhooks`"
    )
}

pub(super) async fn run(parameters: &DrillParameters<'_>) -> anyhow::Result<DrillReport> {
    let python = python()?;
    let Size { count, replicas, seconds } = parameters.size;
    let mariadb = tokio::task::spawn_blocking(PrivateMariaDb::start).await??;
    let mut variables = vec![("JUDGE_RELAY_WEBHOOK_ALLOW", "127.0.0.1"), ("JUDGE_RELAY_WEBHOOK_ATTEMPTS_MAX", "20")];
    if parameters.is_short {
        variables.extend([("JUDGE_RELAY_WEBHOOK_RETRY_MAX_MS", "300"), ("JUDGE_RELAY_LOST_AFTER_MS", "10000")]);
    }
    let variables = variables.into_iter().map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
    let plan = Plan { variables, breaks: Some(Part::Redis), ..Plan::default() };
    let environment = DrillEnvironment::start(&plan, parameters).await?;
    let client = Client::new(environment.replicas.urls());
    let port = free_port()?;
    let began = SystemTime::now();
    let ask = async |sql: &str| environment.database.ask(sql).await;
    let until = async |condition: &str| until_true(parameters, &environment.database, condition).await;

    let url = format!("http://127.0.0.1:{port}");
    let endpoint =
        client.send("/v1/admin/webhooks", None, &json!({ "name": "judge", "url": url, "details": true }), 201).await?;
    let mut settings = json!({
        "socket": mariadb.socket(), "port": port, "secret": endpoint["secret"], "token": ADMIN_TOKEN,
        "replicas": environment.replicas.urls(), "count": count, "seconds": seconds, "failure_rate": 0.2,
        "bodies": [body("a", "default", "accepted"), body("b", "default", "wrong_answer")],
    });
    let mut judge = Judge::start(&python, &settings, parameters.logs)?;

    let record = Recorder::start(parameters, &environment.database);
    let kills = if parameters.is_short { 3 } else { 12 };
    for kill in 0..kills {
        until(&format!("(select count(*) from submissions) >= {}", count * (kill + 1) / (kills + 1))).await?;
        match kill % 3 {
            0 => {
                until("exists (select from webhook_deliveries where state = 'delivered')").await?;
                record.fault("SIGKILL of the site; rejudges while it is down").await?;
                drop(judge);
                // Several verdicts of each of these submissions then wait at once, close together in the log.
                until("not exists (select from submissions where state = 'pending')").await?;
                let ids = ask("select id from submissions where state = 'judged' order by id desc limit 8").await?;
                for _ in 0..3 {
                    futures_util::future::try_join_all(ids.iter().map(|id| client.rejudge(id))).await?;
                    let ids = ids.join(",");
                    until(&format!("'judged' = all(select state from submissions where id = any('{{{ids}}}'))"))
                        .await?;
                }
                judge = Judge::start(&python, &settings, parameters.logs)?;
                // The judge verifies with the older secret until its next start.
                let rotated = client.send("/v1/admin/webhooks/judge:rotate", None, &json!({}), 200).await?;
                settings["secret"] = rotated["secret"].clone();
            }
            1 => {
                record.fault("SIGKILL of every replica").await?;
                for number in 0..replicas {
                    environment.replicas.kill_and_start(number).await?;
                }
            }
            _ => {
                record.fault("SIGKILL of Redis").await?;
                environment.kill_and_start_redis().await?;
            }
        }
    }

    until(&format!("(select count(*) from submissions) >= {count} and {ALL_DELIVERED}")).await?;
    let reader = Client::new(vec![url]);
    let tables = eventually(parameters, async || {
        let tables: Tables = serde_json::from_value(reader.get("/").await?)?;
        ensure!(tables.submitted.len() == count, "the site has submitted {} of {count}", tables.submitted.len());
        Ok(tables)
    })
    .await?;
    drop(judge);
    let observe = async || {
        let jobs = environment.controller.with_journal(jobs_of);
        environment.replicas.observations(tables.submitted.clone(), Some(jobs)).await
    };
    let findings = environment.examine(observe).await?;

    let mut report = summary(began, None, &findings);
    report.violations = [environment.replicas.anomalies(), client.heard().anomalies, findings.violations].concat();
    record.add_to(&mut report);
    report.figures.push(DrillFigure::new("kills", kills as f64, ""));
    compare(&mut report, &ask(VERDICTS).await?, &tables);
    note_deadlocks(&mut report, environment.keep_logs(parameters.logs).await?);
    Ok(report)
}

fn compare(report: &mut DrillReport, expected: &[String], tables: &Tables) {
    let applied: HashSet<_> = tables.verdicts.iter().collect();
    let ignored = |reason| tables.ignored.get(reason).copied().unwrap_or_default();
    report.lost += expected.iter().filter(|verdict| !applied.contains(verdict)).count() as u64;
    report.doubled += (tables.verdicts.len() - applied.len()) as u64;
    report.figures.push(DrillFigure::new("verdicts applied in MariaDB", tables.verdicts.len() as f64, ""));
    report.figures.push(DrillFigure::new("duplicate requests ignored", ignored("duplicate"), ""));
    if ignored("signature") > 0.0 {
        report.violations.push(format!("the site rejected {} signatures", ignored("signature")));
    }
    if let Some(row) = (0..=expected.len()).find(|row| expected.get(*row) != tables.verdicts.get(*row)) {
        let (found, expected) = (tables.verdicts.get(row), expected.get(row));
        report.violations.push(format!(
            "the site applied {found:?} in place of {expected:?} (submission, generation, verdict, cases)"
        ));
    }
}
