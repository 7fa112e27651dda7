//! Variables as people set them.

use judge_relay_base::environment::clean;
use judge_relay_config::{Config, DATABASE_URL, REDIS_URL, known_variables, unknown_variable};
use judge_relay_fake_controller::Config as Fake;
use judge_relay_lab::variables::{ADMIN_TOKEN, variables_for};
use proptest::prelude::*;
use proptest::test_runner::TestRunner;

use super::{is_refused, judges_one};
use crate::harness::app::TestApp;
use crate::harness::command::run_on;

fn read(written: impl Fn(&str, &str) -> String) -> Result<Config, Vec<String>> {
    let given = variables_for("postgres://db.example/relay", "redis://redis.example/0", "http://c.example/c/v1", 8080);
    Config::read(&|name: &str| {
        let default = known_variables().find(|variable| variable.name == name)?.default;
        Some(written(name, given.iter().find(|(other, _)| other == name).map(|(_, value)| &**value).or(default)?))
    })
}

#[test]
fn whitespace_and_quotes_are_removed_from_every_variable_and_inner_line_breaks_are_refused() {
    let shown = |config: Config| format!("{config:?} {} {}", config.database_url.expose(), config.redis_url.expose());
    let plain = shown(read(|_, value| value.to_owned()).unwrap());
    for form in ["{}\n", " {}\r\n", "\"{}\"", "'{}'\n", "\u{feff}{}\u{a0}", "\" {}\n\""] {
        assert_eq!(shown(read(|_, value| form.replace("{}", value)).unwrap()), plain, "{form:?}");
    }
    for variable in known_variables() {
        let problems = read(|name, value| if name == variable.name { "hunter\n2" } else { value }.to_owned())
            .unwrap_err()
            .concat();
        assert!(
            problems.contains(&format!("{} has a line break", variable.name)) && !problems.contains("hunter"),
            "{problems}"
        );
    }
}

#[actix::test]
async fn secrets_with_a_newline_work_and_a_mistyped_variable_is_reported() {
    let (secret, token) = (format!("{}\n", Fake::SECRET_KEY), format!("\"{ADMIN_TOKEN}\"\n"));
    let variables = [("HENG_SK", &*secret), ("JUDGE_RELAY_ADMIN_TOKEN", &token), ("JUDGE_RELAY_INFLIGHT_CAP", "9")];
    let service = TestApp::builder().variables(&variables).log("'warn'\n").serve().await;
    judges_one(&service, service.database_url()).await;
    assert!(service.log().contains("the closest is JUDGE_RELAY_IN_FLIGHT_CAP"), "{}", service.log());
    for command in [&["migrate"][..], &["lanes", "list"]] {
        let output = run_on(&format!("'{}'\n", service.database.stores.database_url), command);
        assert!(output.status.success(), "{output:?}");
    }
}

#[test]
fn variables_that_kubernetes_sets_for_a_service_give_no_warning() {
    for name in
        ["SERVICE_HOST", "SERVICE_PORT_HTTP", "PORT", "PORT_8080_TCP_ADDR", "REDIS_PORT", "DB_RW_SERVICE_PORT", "BATCH"]
    {
        assert_eq!(unknown_variable(&format!("JUDGE_RELAY_{name}"), "tcp://192.0.2.1:8080"), None);
    }
    assert!(unknown_variable("JUDGE_RELAY_PORT", "8080").is_some());
    assert!(unknown_variable("JUDGE_RELAY_REDIS_URL", "").unwrap().ends_with("is REDIS_URL"));
}

#[actix::test]
async fn an_unusable_url_ends_the_start_and_its_wrong_part_is_named() {
    let cases = [
        (&DATABASE_URL, "jdbc:postgresql://u:hunter2@db/x", "must begin with"),
        (&DATABASE_URL, "postgres://u:hunter2@db:port/x", "port"),
        (&DATABASE_URL, "postgres://u:hunter2@/x", "host"),
        (&DATABASE_URL, "postgres://u:a@hunter2@db/x", "%40"),
        (&DATABASE_URL, "postgres://u:hunter2@db/x?sslmode=strict", "sslmode"),
        (&DATABASE_URL, "postgres://u:hunter2@db/x?sslrootcert=/missing.pem", "sslrootcert: /missing.pem"),
        (&DATABASE_URL, "postgres://u:hunter2@db/x?sslrootcert=/dev/null", "PEM"),
        (&DATABASE_URL, "postgres://u:hunter2@db/x?pgbouncer=true", "pgbouncer"),
        (&DATABASE_URL, "host=db password=hunter2 passfile=/x", "unsupported option `passfile`"),
        (&DATABASE_URL, "host=db password=hunter2 keepalives_count=many", "keepalives_count"),
        (&DATABASE_URL, "host=db password='hunter2", "quote"),
        (&DATABASE_URL, "host=db password=a hunter2 user=u", "name=value"),
        (&REDIS_URL, "rediss://:hunter2@redis?sslcert=/client.crt", "both sslcert and sslkey"),
        (&REDIS_URL, "redis://:hunter2@redis:port", "port"),
        (&REDIS_URL, "redis://:hunter2@redis/zero", "database number"),
        (&REDIS_URL, "redis://:hunter2/x@redis", "%2F"),
        (&REDIS_URL, "rediss://:hunter2@redis?sslrootcert=/missing.pem", "sslrootcert"),
        (&REDIS_URL, "rediss://:hunter2@redis#insecure", "#insecure"),
        (&REDIS_URL, "redis+sentinel://:hunter2@one", "master"),
        (&REDIS_URL, "redis+sentinel://:hunter2@one:x/main", "port"),
        (&REDIS_URL, "redis+sentinel://:hunter2@one,/main", "host"),
    ];
    for (variable, url, part) in cases {
        let problem = variable.complete(url).unwrap_err();
        assert!(
            problem.contains("_URL ") && problem.contains(part) && !problem.contains("hunter2"),
            "{url}: {problem}"
        );
    }
    is_refused(&[("DATABASE_URL", "postgres://127.0.0.1:port/x")], "DATABASE_URL cannot be used").await;
    is_refused(&[("REDIS_URL", "redis://127.0.0.1:port")], "REDIS_URL cannot be used").await;
}

#[test]
fn no_url_panics_or_shows_its_password() {
    let urls = "(postgres|redis|rediss\\+sentinel)://u:hunter2@(db|é|[:/?&=,@%#\\[\\]\\\\ '5]|options=|-c|sslmode=|host=){0,12}";
    let property = |urls: Vec<String>| {
        for url in urls {
            let problems = [DATABASE_URL.complete(&url).err(), REDIS_URL.complete(&url).err()];
            prop_assert!(!problems.iter().flatten().any(|problem| problem.contains("hunter2")));
            prop_assert_eq!(clean(&url).and_then(|once| clean(&once)), clean(&url));
        }
        Ok(())
    };
    TestRunner::deterministic()
        .run(&prop::collection::vec(prop::string::string_regex(urls).unwrap(), 20), property)
        .unwrap();
}
