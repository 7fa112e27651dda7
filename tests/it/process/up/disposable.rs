//! `judge-relay up --disposable` as a site's tests run it.

use std::fs;
use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};

use serde_json::Value;

use super::assert_refused;
use super::installation::DataFolder;
use crate::harness::wait::eventually;
use crate::process::demo::{children_of, runs};

#[test]
fn it_is_ready_when_it_prints_and_ends_with_its_parent() {
    let folder = DataFolder::new();
    let mut parent = Command::new("sh");
    parent.args(["-c", r#""$0" up --disposable & wait"#, env!("CARGO_BIN_EXE_judge-relay")]);
    parent.env_clear().envs(&folder.environment).current_dir(&folder.parent);
    parent.env("JUDGER_ONLY_LANGUAGES", "python").env("JUDGER_ISOLATION", "bubblewrap,landlock,none");
    for name in ["DATABASE_URL", "REDIS_URL", "BASE_URL", "HENG_BASE_URL", "JUDGE_RELAY_LISTEN", "JUDGE_RELAY_DATA"] {
        parent.env(name, "of-the-site");
    }
    let mut parent = parent.stdout(Stdio::piped()).spawn().unwrap();
    let mut line = String::new();
    BufReader::new(parent.stdout.take().unwrap()).read_line(&mut line).unwrap();
    let access: Value = serde_json::from_str(&line).unwrap();
    let field = |name: &str| access[name].as_str().unwrap();

    let authorization = format!("Authorization: Bearer {}", field("client_token"));
    let url = format!("{}/v1/languages", field("url"));
    let languages = Command::new("curl").args(["-sS", "--noproxy", "*", "-H", &authorization, &url]).output();
    let count = Command::new("psql").args([field("database_url"), "-Atc", "select count(*) from submissions"]).output();
    let mut processes = children_of(parent.id());
    processes.extend(children_of(processes[0]));
    parent.kill().unwrap();
    parent.wait().unwrap();

    assert_eq!(serde_json::from_slice::<Value>(&languages.unwrap().stdout).unwrap()["items"][0]["name"], "python");
    assert_eq!(count.unwrap().stdout, b"0\n");
    eventually("all processes end", || !processes.iter().any(|process| runs(*process)));
    let left: Vec<_> = fs::read_dir(&folder.parent).unwrap().collect();
    assert!(left.is_empty(), "{left:?}");
}

#[test]
fn it_takes_no_data_folder() {
    assert_refused(DataFolder::new().up().args(["--disposable", "--data", "other"]), "leave out --data");
}
