//! Configurations that cannot work end the start, with every problem named: nothing is found out by the first submission.

use std::process::{Command, Stdio};

use judge_relay_config::{Config, known_variables};
use judge_relay_lab::variables::variables_for;

fn problems(changes: &[(&str, &str)]) -> Vec<String> {
    let mut variables =
        variables_for("postgres://db.example/relay", "redis://redis.example/0", "http://c.example/c/v1", 8080);
    variables.extend(changes.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())));
    let get =
        |name: &str| variables.iter().rev().find(|(variable, _)| variable == name).map(|(_, value)| value.clone());
    Config::read(&get).err().unwrap_or_default()
}

#[test]
fn without_a_required_variable_serve_names_it_and_ends_with_its_own_code() {
    let mut command = Command::new(env!("CARGO_BIN_EXE_judge-relay"));
    command.arg("serve").env_clear().stdin(Stdio::null());
    let output = command.output().unwrap();
    assert_eq!(output.status.code(), Some(64));
    let text = String::from_utf8(output.stderr).unwrap();
    for variable in known_variables().filter(|variable| variable.default.is_none()) {
        assert!(text.contains(variable.name), "{} is missing in {text}", variable.name);
    }
}

#[test]
fn what_would_fail_at_the_first_submission_or_callback_is_found_at_the_start() {
    assert_eq!(problems(&[]), Vec::<String>::new());
    let bad = [
        ("BASE_URL", "http://localhost:8080"),
        ("BASE_URL", "http://judge-relay:8080"),
        ("BASE_URL", ""),
        ("HENG_BASE_URL", "controller.example"),
        ("JUDGE_RELAY_CALLBACK_KEYS", "k1:short"),
        ("JUDGE_RELAY_CALLBACK_KEYS", "no-colon"),
        ("JUDGE_RELAY_ADMIN_TOKEN", "short"),
        ("JUDGE_RELAY_DEDUP_TTL_MS", "10000"),
        ("JUDGE_RELAY_LEASE_MS", "0"),
        ("JUDGE_RELAY_BATCH", "many"),
        ("JUDGE_RELAY_IN_FLIGHT_CAP", "0"),
        ("JUDGE_RELAY_DEADLINE_CEILING_MS", "1000"),
        ("JUDGE_RELAY_RETRY_MAX_MS", "1"),
        ("JUDGE_RELAY_MIGRATE", "perhaps"),
        ("HENG_OBSERVER_AK", "without-a-secret"),
        ("HENG_OBSERVER_SK", "without-a-key"),
        ("HENG_SIGNED_PREFIX", "c/v1"),
        ("HENG_ADDRESSES", "judger-a:8180,judger-b"),
        ("HENG_ADDRESSES", "http://judger-a:8180"),
        ("JUDGE_RELAY_RESERVE_MIN", "0"),
        ("HENG_CA_FILE", "/does/not/exist.pem"),
    ];
    for (name, value) in bad {
        let problems = problems(&[(name, value)]);
        assert!(problems.iter().any(|problem| problem.contains(name)), "{name}={value}: {problems:?}");
    }
    let all =
        problems(&[("BASE_URL", "http://localhost"), ("JUDGE_RELAY_BATCH", "0"), ("DATABASE_URL", "mysql://db/x")]);
    assert_eq!(all.len(), 3, "all at once: {all:?}");
}
