//! The environment variables of a private stack, and the format of the files that keep them.

use std::collections::BTreeMap;

use anyhow::{anyhow, bail, ensure};
use judge_relay_base::environment::clean;
use rand::distr::{Alphanumeric, SampleString};

use crate::DATA_VARIABLE;
use crate::settings::closest_name;

/// The settings that have none of our prefixes.
const UNPREFIXED: [&str; 6] = ["DATABASE_URL", "PGPASSWORD", "REDIS_URL", "BASE_URL", "RUST_LOG", "TMPDIR"];

/// Variables of the service and the judger. No `Debug`: they hold secrets.
#[derive(Clone, Default)]
pub struct Variables(BTreeMap<String, String>);

impl Variables {
    /// Those that this process has.
    pub fn from_process() -> Variables {
        let mut variables = Variables::default();
        for (name, value) in std::env::vars_os() {
            let value = value.to_string_lossy().into_owned();
            // The process that reads a malformed value reports it.
            variables.set(&name.to_string_lossy(), clean(&value).unwrap_or(value));
        }
        variables.only(is_setting)
    }

    /// New random credentials.
    pub(crate) fn secrets() -> Variables {
        let random = || Alphanumeric.sample_string(&mut rand::rng(), 43);
        let mut secrets = Variables::default();
        secrets.set("JUDGE_RELAY_ADMIN_TOKEN", random());
        secrets.set("JUDGE_RELAY_CALLBACK_KEYS", format!("first:{}", random()));
        secrets.set("HENG_AK", "judge-relay");
        secrets.set("HENG_SK", random());
        secrets
    }

    /// Reads lines of `NAME=value`, of which the last with a name counts. An error quotes nothing: it may be a secret.
    pub(crate) fn parse(text: &str) -> anyhow::Result<Variables> {
        let mut variables = Variables::default();
        for (number, line) in (1..).zip(text.trim_start_matches('\u{feff}').lines().map(str::trim)) {
            if line.is_empty() || line.starts_with('#') {
                continue;
            }
            let rule = "must be NAME=value, with a variable from `serve --help` or `judger --help`";
            let Some((name, value)) = line.trim_start_matches("export ").split_once('=') else {
                bail!("line {number} {rule}");
            };
            ensure!(is_setting(name.trim()), "line {number} {rule}; the closest is {}", closest_name(name.trim()));
            variables.set(name.trim(), clean(value).map_err(|rule| anyhow!("line {number} {rule}"))?);
        }
        Ok(variables)
    }

    /// The text that [`Self::parse`] reads. A list with one item per line becomes one line.
    pub(crate) fn to_lines(&self) -> String {
        self.0.iter().map(|(name, value)| format!("{name}={}\n", value.replace(['\r', '\n'], ""))).collect()
    }

    pub fn get(&self, name: &str) -> Option<&str> {
        self.0.get(name).map(String::as_str)
    }

    /// An empty value unsets the variable.
    pub fn set(&mut self, name: &str, value: impl Into<String>) {
        let value = value.into();
        if value.is_empty() {
            self.0.remove(name);
        } else {
            self.0.insert(name.to_owned(), value);
        }
    }

    /// Sets a variable unless it is set.
    pub fn set_default(&mut self, name: &str, value: impl Into<String>) {
        self.0.entry(name.to_owned()).or_insert_with(|| value.into());
    }

    /// Takes those of `defaults` that are not set here.
    pub fn add_defaults(&mut self, defaults: Variables) {
        for (name, value) in defaults.0 {
            self.set_default(&name, value);
        }
    }

    /// A copy of those whose names pass the test.
    pub fn only(&self, is_kept: impl Fn(&str) -> bool) -> Variables {
        let mut kept = self.clone();
        kept.0.retain(|name, _| is_kept(name));
        kept
    }

    pub fn into_pairs(self) -> Vec<(String, String)> {
        self.0.into_iter().collect()
    }
}

fn is_setting(name: &str) -> bool {
    let has_prefix = ["JUDGE_RELAY_", "JUDGER_", "HENG_"].iter().any(|prefix| name.starts_with(prefix));
    (has_prefix || UNPREFIXED.contains(&name)) && name != DATA_VARIABLE
}
