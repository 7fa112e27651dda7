//! Secrets stay where they belong: not in logs, not in errors, not in what Debug prints.

use judge_relay_config::Config;
use judge_relay_fake_controller::Config as FakeConfig;
use judge_relay_lab::variables::{ADMIN_TOKEN, variables_for};

use crate::harness::app::TestApp;
use crate::harness::database::rows;
use crate::harness::wait::until_equal;

/// Secret of the callback key in these tests.
const CALLBACK_SECRET: &str = "5f0e3a7b9c1d2e4f6a8b0c2d4e6f8a1b3c5d7e9f";

/// The configuration of these variables, or its problems, as Debug prints them; a later variable wins.
fn printed(changes: &[(&str, &str)]) -> String {
    let mut variables = variables_for(
        "postgres://relay:password-of-postgresql@db.example/relay",
        "redis://:password-of-redis@redis.example:6379/0",
        "http://controller.example/c/v1",
        8080,
    );
    variables.push(("JUDGE_RELAY_CALLBACK_KEYS".to_owned(), format!("k1:{CALLBACK_SECRET}")));
    variables.extend(changes.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())));
    let get =
        |name: &str| variables.iter().rev().find(|(variable, _)| variable == name).map(|(_, value)| value.clone());
    format!("{:?}", Config::read(&get))
}

#[test]
fn a_configuration_and_its_problems_print_no_secret() {
    let secrets = ["password-of", CALLBACK_SECRET, FakeConfig::SECRET_KEY, ADMIN_TOKEN];
    let bad: [&[(&str, &str)]; 7] = [
        &[],
        &[("DATABASE_URL", "mysql://relay:password-of-postgresql@db/relay")],
        &[("DATABASE_URL", "postgres//relay:password-of-postgresql@db/relay")],
        &[("REDIS_URL", "http://:password-of-redis@redis")],
        &[("JUDGE_RELAY_CALLBACK_KEYS", "k1:password-of-callbacks,k2:password-of-callbacks")],
        &[("JUDGE_RELAY_ADMIN_TOKEN", "password-of-admin")],
        &[("BASE_URL", "http://relay:password-of-base@localhost"), ("HENG_BASE_URL", "ftp://password-of-controller")],
    ];
    for (at, changes) in bad.into_iter().enumerate() {
        let printed = printed(changes);
        assert_eq!(printed.starts_with("Ok("), at == 0, "{printed}");
        for secret in secrets {
            assert!(!printed.contains(secret), "{secret}: {printed}");
        }
    }
}

#[actix::test]
async fn no_line_of_the_log_has_a_secret_however_much_is_logged() {
    let keys = format!("k1:{CALLBACK_SECRET}");
    let service = TestApp::builder().variable("JUDGE_RELAY_CALLBACK_KEYS", &keys).log("trace").serve().await;
    let token = r#"{"name":"made","tenant":"default","role":"client"}"#;
    let json = [("Content-Type", "application/json")];
    let made = service.send("POST", "/v1/admin/tokens", ADMIN_TOKEN, &json, token).await;
    assert_eq!(made.status, 201, "{made:?}");
    let token: serde_json::Value = serde_json::from_str(&made.text).unwrap();
    let token = token["token"].as_str().unwrap();
    service.submit("fine", "// verdict: ac").await;
    service.submit("refused", "// verdict: system_error").await;
    let database = &service.database.client;
    let is_judged = "select count(*) > 0 from submissions where state = 'judged'";
    until_equal(is_judged, ["t"], async || rows(database, is_judged).await).await;
    let (update, finish) = service.fake().with_journal(|journal| {
        let job = journal.jobs().next().unwrap();
        (job.update_url.clone(), job.finish_url.clone())
    });
    // Forged, and after the fact; the stores go away once.
    assert_eq!(service.send("POST", &finish.replace("g=1", "g=2"), ADMIN_TOKEN, &[], "{}").await.status, 404);
    assert_eq!(service.send("POST", &finish, ADMIN_TOKEN, &[], "no finish").await.status, 200);
    service.terminate();
    assert_eq!(service.ended().await.code(), Some(0));
    let log = service.log();
    assert!(log.contains(" TRACE ") && log.contains("judge_relay"), "there is a log");
    let tag = |url: &str| url.split("t=").nth(1).unwrap().to_owned();
    let secrets = [
        ("callback key", CALLBACK_SECRET.to_owned()),
        ("controller's secret key", FakeConfig::SECRET_KEY.to_owned()),
        ("administrator's token", ADMIN_TOKEN.to_owned()),
        ("made token", token.to_owned()),
        ("tag of an update", tag(&update)),
        ("tag of a finish", tag(&finish)),
    ];
    for (name, secret) in secrets {
        let line = log.lines().find(|line| line.contains(&secret));
        assert_eq!(line, None, "the {name} is in the log");
    }
}
