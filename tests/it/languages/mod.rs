//! Ordinary programs in each language, from `submissions submit` to the verdict of a real judger.

mod defaults;
mod listing;
mod operators_file;
mod sources;
mod table;

use std::fs;

use judge_relay_lab::judger::PrivateJudger;
use serde_json::Value;
use tempfile::TempDir;

use crate::faults::service::Service;
use crate::harness::command::run_on;
use crate::harness::database::{connect, until};
use crate::harness::seed::TENANT;

/// A service and a judger. The problem `p` has a limit of 256 MiB, and its input and answer are `é`.
struct Site {
    service: Service,
    folder: TempDir,
    _judger: PrivateJudger,
}

impl Site {
    /// `changes` is the text of the languages file.
    async fn start(languages: &str, changes: &str) -> Site {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("languages.toml");
        fs::write(&file, changes).unwrap();
        let sandbox = std::env::var("GO_JUDGE_URL").unwrap_or_else(|_| "local".to_owned());
        let options = ["--sandbox", &sandbox, "--only-languages", languages, "--languages", file.to_str().unwrap()];
        let mut judger = PrivateJudger::start(env!("CARGO_BIN_EXE_judge-relay").into(), &options, None).unwrap();
        judger.until_ready().await.unwrap();
        let url = judger.base_url();
        let service = Service::start(&[("JUDGE_RELAY_ADMIN_TENANT", TENANT), ("HENG_BASE_URL", &url)], "info").await;
        let database = connect(&service.stores.database_url).await;
        until(&database, "select report -> 'languages' -> 0 is not null from controller_reports", "t").await;
        let site = Site { service, folder, _judger: judger };
        site.upload("é", &[]);
        site
    }

    /// Makes a new version of `p`, with this text as input and answer.
    fn upload(&self, text: &str, options: &[&str]) -> Value {
        let folder = tempfile::tempdir().unwrap();
        for name in ["1.in", "1.out"] {
            fs::write(folder.path().join(name), format!("{text}\n")).unwrap();
        }
        let command = ["problems", "upload", "p", folder.path().to_str().unwrap()];
        let limits = ["--time-limit-ms", "20000", "--memory-limit-mib", "256"];
        self.command(&[&command[..], &limits, options].concat())
    }

    fn command(&self, arguments: &[&str]) -> Value {
        let output = run_on(&self.service.stores.database_url, &[arguments, &["--json"]].concat());
        serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{output:?}"))
    }

    fn submit(&self, name: &str, source: &[u8], options: &[&str]) -> Value {
        let file = self.folder.path().join(name);
        fs::write(&file, source).unwrap();
        let command = ["submissions", "submit", file.to_str().unwrap(), "--problem", "p", "--user", "u", "--wait"];
        self.command(&[&command[..], options].concat())
    }

    #[track_caller]
    fn expect(&self, verdict: &str, language: &str, source: &str) {
        let result = self.submit("source", source.as_bytes(), &["--language", language]);
        assert_eq!(result["verdict"], verdict, "{source}\n{result:#}");
    }
}
