//! The address check with a fake resolver, the parsers, and the client that uses them.

use std::net::{IpAddr, Ipv4Addr};
use std::sync::Arc;
use std::time::Duration;

use chrono::DateTime;
use judge_relay::actors::events::webhook_sender::client::{Client, Request, Resolver};
use judge_relay_protocol::webhook::address::{AddressPolicy, AddressRefused, parse_ranges};
use judge_relay_protocol::webhook::delivery::{DeliveryOutcome, retry_after};
use judge_relay_protocol::webhook::parse_url;
use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use tokio::io::AsyncWriteExt;

use super::receiver::Receiver;
use crate::harness::engine::PATIENCE;

fn policy(allow: &str, deny: &str) -> AddressPolicy {
    AddressPolicy::new(&parse_ranges(allow).unwrap(), &parse_ranges(deny).unwrap())
}

fn addresses(list: &str) -> Vec<IpAddr> {
    list.split_whitespace().map(|address| address.parse().unwrap()).collect()
}

#[test]
fn only_allowed_addresses_of_a_name_are_returned() {
    let url = parse_url("https://judge.example/").unwrap();
    let by_default = "127.0.0.1 127.9.9.9 ::1 0.0.0.0 :: 169.254.1.1 fe80::1 169.254.169.254 100.100.100.200 168.63.129.16 fd00:ec2::254
                      ::ffff:127.0.0.1 ::127.0.0.1 64:ff9b::169.254.169.254 2002:7f00:1:: 224.0.0.1 255.255.255.255 ff02::1";
    for (allow, deny, allowed, refused) in [
        ("", "", "10.0.0.1 172.16.0.1 192.168.0.1 fd12::1 192.0.2.1 2001:db8::1 64:ff9b::192.0.2.1", by_default),
        ("loopback, link-local", "", "127.0.0.1 ::1 169.254.1.1", "169.254.169.254 0.0.0.0"),
        ("metadata", "", "169.254.169.254", "169.254.1.1"),
        ("private,0.0.0.0/0", "", "10.0.0.1", "100.100.100.200 fd00:ec2::254 127.0.0.1"),
        ("10.1.0.0/16", "private,10.1.0.5", "10.1.0.4 192.0.2.1", "10.2.0.1 10.1.0.5 fd12::1 ::ffff:10.2.0.1"),
        ("10.1.0.0/16,loopback", "0.0.0.0/0,::/0,loopback", "10.1.0.4", "10.2.0.1 192.0.2.1 127.0.0.1"),
    ] {
        let check = |list: &str| policy(allow, deny).check(&url, |_| addresses(list));
        assert_eq!(check(&format!("{refused} {allowed}")), Ok(addresses(allowed)), "allow {allow}, deny {deny}");
        assert_eq!(check(refused), Err(AddressRefused));
    }
    assert!(parse_ranges("10.0.0.0/33").is_err() && parse_ranges("judge.example").is_err());
}

#[test]
fn retry_after_is_seconds_or_a_date() {
    let now = "2030-01-31T12:00:00Z".parse().unwrap();
    let headers = ["120", "Thu, 31 Jan 2030 12:01:00 GMT", "Thu, 31 Jan 2030 11:00:00 GMT", "-1", "soon"];
    assert_eq!(
        headers.map(|text| retry_after(text, now).map(|wait| wait.as_secs())),
        [Some(120), Some(60), None, None, None]
    );
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn the_notation_of_an_address_makes_no_difference(first in prop::sample::select(vec![0_u32, 10, 127]), rest in 0..1_u32 << 24) {
        let number = first << 24 | rest;
        let dotted = Ipv4Addr::from(number);
        let hosts = format!("{dotted} {dotted}. {number} {number:#x} 0{number:o} {first}.{rest} [::ffff:{dotted}]");
        for host in hosts.split(' ') {
            prop_assert_eq!(policy("", "").parse_url(&format!("http://{host}/")).is_ok(), first == 10, "{}", host);
        }
    }

    #[test]
    fn parsers_take_any_text_and_a_saved_url_is_stable(text in r"(https?://)?[a-f0-9.:/,@%\[\]\\é]{0,12}\PC{0,3}") {
        drop((parse_ranges(&text), retry_after(&text, DateTime::UNIX_EPOCH)));
        if let Ok(url) = parse_url(&text) {
            prop_assert_eq!(parse_url(url.as_str()), Ok(url));
        }
    }
}

fn client(allow: &str, timeout: Duration, resolver: Resolver) -> Client {
    Client::new(policy(allow, ""), timeout, Arc::new(judge_relay_base::tls::client_config(None).unwrap()), resolver)
}

fn request(receiver: &Receiver) -> Request {
    let url = receiver.url().replace("127.0.0.1", "localhost");
    Request { url, id: "id".to_owned(), at: DateTime::UNIX_EPOCH, signature: "v1,x".to_owned(), body: "{}".into() }
}

#[actix::test]
async fn the_client_connects_to_the_checked_addresses_in_turn_and_follows_no_redirect() {
    let by_name = Receiver::start().await;
    let not_listening = tokio::net::TcpSocket::new_v4().unwrap();
    not_listening.bind(([127, 0, 0, 2], by_name.port()).into()).unwrap();
    let checked = Receiver::on(([127, 0, 0, 3], by_name.port()).into()).await;
    let (client, request) = (client("loopback", PATIENCE, |_| addresses("127.0.0.2 127.0.0.3")), request(&by_name));
    let redirect = async { checked.next().await.answer(307, &format!("Location: {}\r\n", by_name.url())).await };
    let ((outcome, _), received) = tokio::select! {
        both = async { tokio::join!(client.send(&request), redirect) } => both,
        _ = by_name.next() => panic!("the client used an address that was not checked"),
    };
    assert_eq!(outcome, DeliveryOutcome::Answered(307, None));
    assert_eq!(received.headers["host"], format!("localhost:{}", by_name.port()));
}

#[actix::test]
async fn the_client_reports_a_refused_address_an_unknown_name_and_a_timeout() {
    let receiver = Receiver::start().await;
    // No request can be built with this header, so nothing connects even without the check.
    let unsendable = Request { signature: "\n".to_owned(), ..request(&receiver) };
    let (outcome, attempt) = client("", PATIENCE, |_| addresses("127.0.0.1")).send(&unsendable).await;
    assert!(
        outcome == DeliveryOutcome::NotSent && attempt.summary().contains("JUDGE_RELAY_WEBHOOK_ALLOW"),
        "{attempt:?}"
    );
    let (outcome, attempt) = client("", PATIENCE, |_| Vec::new()).send(&unsendable).await;
    assert!(outcome == DeliveryOutcome::NotSent && attempt.summary().contains("resolved"), "{attempt:?}");

    let (client, request) = (client("loopback", PATIENCE, |_| addresses("127.0.0.1")), request(&receiver));
    let silence = async {
        let open = receiver.next().await;
        tokio::time::pause();
        open
    };
    assert_eq!(tokio::join!(client.send(&request), silence).0.0, DeliveryOutcome::NoAnswer);
}

#[actix::test]
async fn a_connection_that_still_owes_its_final_answer_is_not_reused() {
    let receiver = Receiver::start().await;
    let (client, request) = (client("loopback", PATIENCE, |_| addresses("127.0.0.1")), request(&receiver));
    let interim = async {
        let mut open = receiver.next().await;
        open.stream.write_all(b"HTTP/1.1 103 Early Hints\r\n\r\n").await.unwrap();
        open
    };
    let ((first, _), _open) = tokio::join!(client.send(&request), interim);
    let ((second, _), _) = tokio::join!(client.send(&request), receiver.answer(500));
    assert_eq!([first, second], [DeliveryOutcome::NoAnswer, DeliveryOutcome::Answered(500, None)]);
}
