//! The stores as operators have them: behind TLS and poolers, with limits, not yet started, hanging, or replaced.

mod dead_clients;
mod durability;
mod hanging;
mod ipv6;
mod kept;
mod limits;
mod passwords;
mod poolers;
mod reports;
mod restricted;
mod start;
mod strings;
mod tls;
mod turns;
mod values;
mod views;

use std::time::Duration;

use judge_relay_lab::stores::{Listen, StoreOptions};
use judge_relay_stream::{StreamOptions, Streams};

use crate::harness::app::{Processes, TestApp};
use crate::harness::database::{connect, until};
use crate::harness::process::PRODUCTION_TIMEOUTS;
use crate::harness::wait::until_contains;

fn on_loopback() -> StoreOptions {
    StoreOptions::disposable().listen(Listen::Loopback)
}

fn port_of(url: &str) -> u16 {
    url::Url::parse(url).unwrap().port().unwrap()
}

/// With the limits of the service.
fn streams(url: &str) -> Streams {
    let (connect_limit, response_limit) = (Duration::from_secs(1), Duration::from_secs(2));
    Streams::new(url, &StreamOptions { prefix: "{test}".to_owned(), size: 3, connect_limit, response_limit }).unwrap()
}

async fn redis_answers(url: &str, words: &str) -> String {
    let streams = streams(url);
    until_contains(words, async || format!("{:?}", streams.now_ms().await)).await
}

async fn judges_one(service: &TestApp<Processes>, database_url: &str) {
    let id = service.submit("one", "// verdict: ac").await;
    until(&connect(database_url).await, &format!("select verdict from submissions where id = '{id}'"), "accepted")
        .await;
}

async fn is_refused(variables: &[(&str, &str)], words: &str) {
    let service = TestApp::builder().variables(&[variables, &[PRODUCTION_TIMEOUTS]].concat()).log("info").spawn().await;
    assert_eq!(service.ended().await.code(), Some(64), "{}", service.log());
    assert!(service.log().contains(words), "{}", service.log());
}
