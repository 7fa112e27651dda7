//! No setting is lost or overridden silently, in random histories of uploads, downloads, `set` and `restore`.
//!
//! The model only knows who spoke last about each setting. A step must give exactly that, or be rejected.

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;

use judge_relay_package::{Input, unpack};
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use serde_json::{Value, json};
use tempfile::TempDir;

use super::command;
use crate::harness::database::TestDatabase;

/// Each option, with the two values that files state and the two that options and edited downloads have.
const SETTINGS: [(&str, [&str; 2], [&str; 2]); 6] = [
    ("time-limit-ms", ["1000", "2000"], ["700", "800"]),
    ("memory-limit-mib", ["64", "128"], ["70", "80"]),
    ("points", ["30", "60"], ["7", "8"]),
    ("samples", ["none", "sample"], ["1", "none"]),
    ("arguments", ["float_tolerance 1e-4", "float_tolerance 1e-6"], ["case_sensitive", "space_change_sensitive"]),
    ("name", ["A", "B"], ["C", "D"]),
];
/// So many of those, from the start, can be changed with `set`.
const LIMITS: usize = 2;
const STEPS: usize = 30;

type Settings = BTreeMap<&'static str, String>;

/// What the model knows of one version.
#[derive(Clone, Default)]
struct Expected {
    settings: Settings,
    /// What the author's files stated when they were last uploaded.
    files: Settings,
    /// A download has changed a setting since then.
    is_edited: bool,
}

struct History<'a> {
    database: &'a TestDatabase,
    problem: String,
    random: StdRng,
    folder: TempDir,
    /// What the author's files state now.
    files: Settings,
    current: Expected,
    versions: BTreeMap<i64, Expected>,
    downloads: Vec<(PathBuf, Settings)>,
    log: Vec<String>,
}

impl History<'_> {
    fn run(&mut self, verb: &str, arguments: &str) -> Value {
        let response = command(self.database, &format!("problems {verb} {} {arguments}", self.problem));
        self.log.push(format!("{verb} {arguments} {}", response["refused"]));
        response
    }

    /// Values for some of the first `count` settings, as options have them.
    fn choose(&mut self, count: usize, chance: f64) -> Settings {
        let mut chosen = Settings::new();
        for (name, _, values) in &SETTINGS[..count] {
            if self.random.random_bool(chance) {
                chosen.insert(*name, values[self.random.random_range(0..2)].to_owned());
            }
        }
        chosen
    }

    fn record(&mut self, response: &Value, expected: Expected) {
        let Some(version) = response["version"].as_i64() else { panic!("{}", self.log.join("\n")) };
        self.versions.insert(version, expected.clone());
        self.current = expected;
    }

    fn edit_files(&mut self) {
        let (name, values, _) = SETTINGS[self.random.random_range(0..SETTINGS.len())];
        let value = values[usize::from(self.files[name] == values[0])];
        self.log.push(format!("the files say {name}={value}"));
        self.files.insert(name, value.to_owned());
    }

    /// Writes an export of Hydro.
    fn write_files(&self) -> PathBuf {
        let folder = self.folder.path().join(format!("files-{}", self.log.len()));
        let data = folder.join("testdata");
        fs::create_dir_all(&data).unwrap();
        let [time, memory, points, samples, arguments, name] = SETTINGS.map(|(name, ..)| &self.files[name]);
        let other = if samples == "none" { "2" } else { "sample" };
        let checker = if arguments.ends_with('4') { "rcmp4" } else { "rcmp6" };
        let config = format!(
            "time: {time}ms\nmemory: {memory}m\nchecker_type: testlib\nchecker: {checker}\n\
             subtasks: [{{score: {points}, cases: [{{input: 1.in}}, {{input: {other}.in}}]}}]\n"
        );
        fs::write(folder.join("problem.yaml"), format!("title: {name}\n")).unwrap();
        fs::write(data.join("config.yaml"), config).unwrap();
        for case in ["1", other] {
            fs::write(data.join(format!("{case}.in")), "1\n").unwrap();
        }
        folder
    }

    fn upload_files(&mut self, chance: f64) {
        let folder = self.write_files().display().to_string();
        let given = self.choose(SETTINGS.len(), chance);
        let mut changed = self.files.clone();
        changed.retain(|name, value| self.current.files.get(name) != Some(&*value));
        let mut response = self.run("upload", &format!("{folder} {}", as_options(&given)));
        let mut settings = self.current.settings.clone();
        if response["refused"].is_string() {
            assert!(self.current.is_edited || !changed.is_empty(), "nothing conflicts:\n{}", self.log.join("\n"));
            if self.random.random_bool(0.5) {
                return;
            }
            response = self.run("upload", &format!("{folder} {} --keep-options=false", as_options(&given)));
            changed.clone_from(&self.files);
        }
        settings.extend(changed.into_iter().chain(given));
        self.record(&response, Expected { settings, files: self.files.clone(), is_edited: false });
    }

    fn download(&mut self) {
        let zip = self.folder.path().join(format!("{}.zip", self.log.len()));
        self.run("download", &zip.display().to_string());
        self.downloads.push((zip, self.current.settings.clone()));
    }

    /// It's often the newest download, and it often gets a corrected answer.
    fn upload_download(&mut self) {
        if self.downloads.is_empty() || self.random.random_bool(0.6) {
            self.download();
        }
        let index = self.random.random_range(0..self.downloads.len() * 2).min(self.downloads.len() - 1);
        let (zip, mut settings) = self.downloads[index].clone();
        let folder = tempfile::tempdir().unwrap();
        unpack(Input::Local(zip), folder.path(), 1 << 20, |_| 1 << 20, None).unwrap();
        if self.random.random_bool(0.7) {
            fs::write(folder.path().join("cases/1.out"), self.log.len().to_string()).unwrap();
        }
        let edits = self.choose(SETTINGS.len(), 0.1);
        let path = folder.path().join("judge-relay.json");
        let mut stored: Value = serde_json::from_slice(&fs::read(&path).unwrap()).unwrap();
        edits.iter().for_each(|(name, value)| edit(&mut stored, name, value));
        fs::write(path, stored.to_string()).unwrap();
        self.log.push(format!("download {index} gets {edits:?}"));
        let given = self.choose(LIMITS, 0.1);
        let response = self.run("upload", &format!("{} {}", folder.path().display(), as_options(&given)));
        settings.extend(edits.into_iter().chain(given));
        // Other cases or groups can come with the same values.
        let is_edited = self.current.is_edited
            || response["changes"].as_array().is_some_and(|all| all.iter().any(|one| one["subject"] != "answer"));
        self.record(&response, Expected { settings, is_edited, ..self.current.clone() });
    }

    fn set(&mut self) {
        let given = self.choose(LIMITS, 0.6);
        if !given.is_empty() {
            let response = self.run("set", &as_options(&given));
            let mut expected = self.current.clone();
            expected.settings.extend(given);
            self.record(&response, expected);
        }
    }

    fn restore(&mut self) {
        let number = self.random.random_range(1..=*self.versions.keys().last().unwrap());
        let response = self.run("restore", &number.to_string());
        self.record(&response, self.versions[&number].clone());
    }

    async fn check(&self) {
        let sql = format!(
            "select json_build_object('definition', definition, 'details', details)::text from problem_versions
             where problem_id = '{}' order by number desc limit 1",
            self.problem
        );
        let stored = serde_json::from_str(&self.database.row(&sql).await).unwrap();
        assert_eq!(settings_of(&stored), self.current.settings, "{}:\n{}", self.problem, self.log.join("\n"));
    }
}

fn as_options(settings: &Settings) -> String {
    settings.iter().map(|(name, value)| format!(" --{name} {value}")).collect()
}

/// Changes one setting in the `judge-relay.json` of a download.
fn edit(stored: &mut Value, name: &str, value: &str) {
    let number = || json!(value.parse::<u32>().unwrap());
    let last_group = stored["definition"]["groups"].as_array().unwrap().len() - 1;
    match name {
        "time-limit-ms" => stored["definition"]["limits"]["time_ms"] = number(),
        "memory-limit-mib" => stored["definition"]["limits"]["memory_mib"] = number(),
        "points" => stored["definition"]["groups"][last_group]["points"] = number(),
        "samples" => stored["details"]["samples"] = if value == "1" { json!([0]) } else { json!([]) },
        "arguments" => stored["definition"]["judging"]["icpc_comparison"]["arguments"] = json!([value]),
        _ => stored["details"]["name"] = json!(value),
    }
}

fn settings_of(stored: &Value) -> Settings {
    let definition = &stored["definition"];
    let points: f64 = definition["groups"].as_array().unwrap().iter().map(|one| one["points"].as_f64().unwrap()).sum();
    let samples: Vec<usize> = serde_json::from_value(stored["details"]["samples"].clone()).unwrap();
    let samples: String = samples.into_iter().map(|index| definition["cases"][index].as_str().unwrap()).collect();
    let arguments: Vec<String> =
        serde_json::from_value(definition["judging"]["icpc_comparison"]["arguments"].clone()).unwrap();
    let values = [
        definition["limits"]["time_ms"].to_string(),
        definition["limits"]["memory_mib"].to_string(),
        points.to_string(),
        if samples.is_empty() { "none".to_owned() } else { samples },
        arguments.join(" "),
        stored["details"]["name"].as_str().unwrap().to_owned(),
    ];
    SETTINGS.into_iter().map(|(name, ..)| name).zip(values).collect()
}

async fn check_seeds(seeds: std::ops::Range<u64>) {
    let database = TestDatabase::fresh().await;
    for seed in seeds {
        let mut history = History {
            database: &database,
            problem: format!("seed-{seed}"),
            random: StdRng::seed_from_u64(seed),
            folder: tempfile::tempdir().unwrap(),
            files: SETTINGS.into_iter().map(|(name, values, _)| (name, values[0].to_owned())).collect(),
            current: Expected::default(),
            versions: BTreeMap::new(),
            downloads: Vec::new(),
            log: Vec::new(),
        };
        history.upload_files(0.5);
        for _ in 0..STEPS {
            match history.random.random_range(0..12) {
                0..4 => history.upload_files(0.15),
                4..6 => history.edit_files(),
                6 => history.download(),
                7..10 => history.upload_download(),
                10 => history.set(),
                _ => history.restore(),
            }
            history.check().await;
        }
    }
}

#[tokio::test]
async fn no_setting_is_lost_or_overridden_silently() {
    check_seeds(0..4).await;
}

#[tokio::test]
#[ignore = "slow"]
async fn no_setting_is_lost_in_many_histories() {
    check_seeds(4..30).await;
}
