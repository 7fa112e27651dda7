//! The callback endpoint: callers that are slow, or hang up.

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use url::{Position, Url};

use super::{accepted, at_controller};
use crate::harness::app::{TestApp, post_to};
use crate::harness::wait::Wait;

async fn connect(url: &str) -> TcpStream {
    let url = Url::parse(url).unwrap();
    TcpStream::connect((url.host_str().unwrap(), url.port().unwrap())).await.unwrap()
}

/// The bytes of a POST with an accepted result.
fn finish_request(url: &str) -> Vec<u8> {
    let target = &Url::parse(url).unwrap()[Position::BeforePath..];
    let body = accepted();
    let head = format!("POST {target} HTTP/1.1\r\nhost: relay\r\ncontent-length: {}\r\n\r\n", body.len());
    [head.into_bytes(), body].concat()
}

async fn is_answered_with_200(stream: &mut TcpStream) {
    let mut answer = [0; 12];
    stream.read_exact(&mut answer).await.unwrap();
    assert_eq!(&answer, b"HTTP/1.1 200");
}

#[actix::test]
async fn a_finish_that_is_cut_off_and_repeated_counts_once() {
    let relay = &TestApp::builder().by_hand().await;
    for shuts_down in [false, true] {
        for sent in [10, 60, 200, usize::MAX] {
            let (id, url) = at_controller(relay).await;
            let bytes = finish_request(&url);
            let mut stream = connect(&url).await;
            stream.write_all(&bytes[..sent.min(bytes.len())]).await.unwrap();
            if shuts_down {
                stream.shutdown().await.unwrap();
            }
            drop(stream);
            let mut stream = connect(&url).await;
            stream.write_all(&bytes).await.unwrap();
            is_answered_with_200(&mut stream).await;
            assert_eq!(relay.standing(id).await, "judged 1 accepted");
        }
    }
    relay.run_until_settled().await;
    assert_eq!(relay.database.row("select submits, accepts from user_stats_now").await, "8 1");
}

#[actix::test]
async fn callbacks_beyond_the_permits_are_asked_to_retry() {
    let relay = &TestApp::builder().variable("JUDGE_RELAY_CALLBACK_CONCURRENCY", "1").by_hand().await;
    let (slow, slow_url) = at_controller(relay).await;
    let (quick, quick_url) = at_controller(relay).await;
    let bytes = finish_request(&slow_url);
    let (start, rest) = bytes.split_at(bytes.len() - 10);
    let mut stream = connect(&slow_url).await;
    stream.write_all(start).await.unwrap();
    // As soon as the slow one has the only permit.
    let wait = Wait::new();
    loop {
        let answer = post_to(&quick_url, "not a finish").await;
        if answer.status == 503 {
            assert_eq!(answer.header("retry-after"), Some("30"));
            break;
        }
        wait.pause(answer.status).await;
    }
    // What is not authentic needs no permit to be refused.
    let forged = format!("{quick_url}0");
    assert_eq!(post_to(&forged, "").await.status, 404);
    stream.write_all(rest).await.unwrap();
    is_answered_with_200(&mut stream).await;
    assert_eq!(relay.standing(slow).await, "judged 1 accepted");
    assert_eq!(post_to(&quick_url, accepted()).await.status, 200);
    assert_eq!(relay.standing(quick).await, "judged 1 accepted");
}
