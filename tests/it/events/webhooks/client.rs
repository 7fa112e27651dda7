//! The HTTP client, against receivers that the tests have started.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use chrono::DateTime;
use judge_relay::actors::events::webhook_sender::client::{Client, Request};
use judge_relay_base::tls;
use judge_relay_http_client::Resolver;
use judge_relay_protocol::webhook::delivery::DeliveryOutcome;
use tokio::io::AsyncWriteExt;
use tokio::net::{TcpListener, TcpSocket, TcpStream};

use super::addresses::{addresses, policy};
use super::receiver::Receiver;
use crate::harness::engine::PATIENCE;

fn client(allow: &str, resolver: Resolver) -> Client {
    Client::new(policy(allow, ""), PATIENCE, Arc::new(tls::client_config(None).unwrap()), resolver)
}

pub(super) fn request_to(url: String) -> Request {
    let (id, signature) = ("id".to_owned(), "v1,x".to_owned());
    Request { url, credentials: None, id, at: DateTime::UNIX_EPOCH, signature, body: "{}".into() }
}

fn request(receiver: &Receiver) -> Request {
    request_to(receiver.url().replace("127.0.0.1", "localhost"))
}

/// A listener whose queue is full, so that the kernel ignores further attempts to connect.
async fn silent(address: SocketAddr) -> (TcpListener, TcpStream) {
    let socket = TcpSocket::new_v4().unwrap();
    socket.bind(address).unwrap();
    let listener = socket.listen(0).unwrap();
    (listener, TcpStream::connect(address).await.unwrap())
}

#[actix::test]
async fn the_client_passes_refusing_and_silent_addresses_uses_only_checked_ones_and_follows_no_redirect() {
    let by_name = Receiver::start().await;
    let at = |last| SocketAddr::from(([127, 0, 0, last], by_name.port()));
    let not_listening = TcpSocket::new_v4().unwrap();
    not_listening.bind(at(2)).unwrap();
    let _silent = [silent(at(3)).await, silent(at(4)).await, silent(at(5)).await];
    let checked = Receiver::on(at(6)).await;
    let resolver: Resolver = |_| addresses("127.0.0.1 127.0.0.2 127.0.0.3 127.0.0.4 127.0.0.5 127.0.0.6");
    let (client, request) = (client("127.0.0.2/31,127.0.0.4/30", resolver), request(&by_name));
    let redirect = async { checked.next().await.answer(307, &format!("Location: {}\r\n", by_name.url())).await };
    let ((outcome, _), received) = tokio::select! {
        both = async { tokio::join!(client.send(&request), redirect) } => both,
        _ = by_name.next() => panic!("the client used an address that did not pass"),
    };
    assert_eq!(outcome, DeliveryOutcome::Answered(307, None));
    assert_eq!(received.headers["host"], format!("localhost:{}", by_name.port()));
}

#[actix::test]
async fn the_client_reports_a_refused_address_an_unknown_name_and_a_timeout() {
    let receiver = Receiver::start().await;
    let request = request(&receiver);
    for refused in [&request, &request_to(receiver.url())] {
        let (outcome, attempt) = client("", |_| addresses("127.0.0.1")).send(refused).await;
        assert_eq!(outcome, DeliveryOutcome::NotSent);
        assert!(attempt.summary().starts_with("the URL must not lead to a loopback"), "{attempt:?}");
    }
    let (outcome, attempt) = client("", |_| Vec::new()).send(&request).await;
    assert_eq!((outcome, &*attempt.summary()), (DeliveryOutcome::NotSent, "the host name cannot be resolved"));

    let client = client("loopback", |_| addresses("127.0.0.1"));
    let silence = async {
        let open = receiver.next().await;
        tokio::time::pause();
        open
    };
    assert_eq!(tokio::join!(client.send(&request), silence).0.0, DeliveryOutcome::NoAnswer);
    // The receiver does not answer the TLS handshake, so it cannot have the event.
    let (outcome, attempt) = client.send(&request_to(receiver.url().replace("http:", "https:"))).await;
    assert!(outcome == DeliveryOutcome::NotSent && attempt.summary().contains("timed out"), "{attempt:?}");
}

#[actix::test]
async fn interim_answers_are_skipped() {
    let receiver = Receiver::start().await;
    let (client, request) = (client("loopback", |_| addresses("127.0.0.1")), request(&receiver));
    let answer = async {
        let mut open = receiver.next().await;
        for interim in ["100 Continue", "102 Processing", "103 Early Hints\r\nRetry-After: 1"] {
            open.stream.write_all(format!("HTTP/1.1 {interim}\r\n\r\n").as_bytes()).await.unwrap();
        }
        open.answer(429, "Retry-After: 7\r\n").await
    };
    let ((outcome, _), _) = tokio::join!(client.send(&request), answer);
    assert_eq!(outcome, DeliveryOutcome::Answered(429, Some(Duration::from_secs(7))));
}

#[actix::test]
async fn malformed_headers_are_tolerated() {
    let receiver = Receiver::start().await;
    let request = request(&receiver);
    for headers in ["Retry-After:\r\n 7\r\n", "Retry-After : 7\r\n", "no colon\r\nA B: c\r\nRetry-After: 7\r\n"] {
        let client = client("loopback", |_| addresses("127.0.0.1"));
        let answer = async { receiver.next().await.answer(429, headers).await };
        let ((outcome, _), _) = tokio::join!(client.send(&request), answer);
        assert_eq!(outcome, DeliveryOutcome::Answered(429, Some(Duration::from_secs(7))), "{headers:?}");
    }
}

#[actix::test]
async fn the_beginning_of_a_failed_answer_is_kept_as_storable_text() {
    let receiver = Receiver::start().await;
    let (client, request) = (client("loopback", |_| addresses("127.0.0.1")), request(&receiver));
    let (long, cut) = ("张".repeat(1_000), "张".repeat(85));
    for (status, body, kept) in
        [(200, "fine", None), (500, "", None), (500, "a\0\r\nb", Some("a\\u{0}\nb")), (400, &*long, Some(&*cut))]
    {
        let answer = async { receiver.next().await.answer_with(status, "", body).await };
        let ((_, attempt), _) = tokio::join!(client.send(&request), answer);
        assert_eq!((attempt.answer.as_deref(), attempt.answer_is_private), (kept, status != 200));
    }
}

#[actix::test]
async fn the_target_of_a_redirect_is_kept() {
    let receiver = Receiver::start().await;
    let client = client("loopback", |_| addresses("127.0.0.1"));
    let request = request(&receiver);
    let longest = "x".repeat(256);
    let too_long = format!("{longest}y");
    for (status, target, kept) in [(308, "/判/", Some("/判/")), (302, &*too_long, Some(&*longest)), (201, "/1", None)]
    {
        let answer = async { receiver.next().await.answer(status, &format!("Location: {target}\r\n")).await };
        let ((_, attempt), _) = tokio::join!(client.send(&request), answer);
        assert_eq!(attempt.location.as_deref(), kept);
        assert!(!attempt.summary().contains(target), "{attempt:?}");
    }
}
