//! The callback endpoint: endless finishes of one attempt do not fill the disk, and still take effect.

use futures_util::StreamExt;
use futures_util::stream::iter;
use judge_relay_protocol::CallbackKind;

use super::{at_controller, deliver};
use crate::harness::app::{ByHand, TestApp, post_to};
use crate::harness::seed::finish_body;
use crate::harness::wait::until_equal;

const COUNT: usize = 1_000;
const KEPT: &str = "select count(*), count(*) filter (where disposition = 'applied') from results";

/// Posts them concurrently, retrying if the endpoint is busy.
async fn storm(url: &str, body: impl Fn(usize) -> Vec<u8>) {
    let one = async |number: usize| {
        let body = body(number);
        until_equal("the status", 200, async || post_to(url, &body).await.status).await;
    };
    iter((0..COUNT).map(one)).buffer_unordered(32).collect::<Vec<()>>().await;
}

/// A finish that says the same as any other of its verdict, and is another one.
fn another(kind: &str, number: usize) -> Vec<u8> {
    let text = String::from_utf8(finish_body(&[kind, kind])).unwrap();
    text.replacen(r#""time":15"#, &format!(r#""time":{number}"#), 1).into_bytes()
}

/// At least this many are counted: what was sent again because its answer was late may be two.
async fn counted(relay: &TestApp<ByHand>, column: &str, count: usize) {
    relay.until(&format!("select sum({column}) >= {count} from judge_attempts"), "t").await;
}

#[actix::test]
async fn of_a_thousand_different_finishes_of_one_attempt_sixteen_are_kept_and_all_are_counted() {
    let relay = &TestApp::builder().by_hand().await;
    let (id, url) = at_controller(relay).await;
    deliver(&url, &another("Accepted", COUNT)).await;
    storm(&url, |number| another("WrongAnswer", number)).await;
    assert_eq!(relay.database.row(KEPT).await, "16 1");
    counted(relay, "conflict_count", COUNT).await;
    assert_eq!(relay.standing(id).await, "judged 1 accepted");
    relay.run_until_settled().await;
}

#[actix::test]
async fn a_thousand_copies_of_one_finish_are_one_row_and_a_thousand_counted() {
    let relay = &TestApp::builder().by_hand().await;
    let (_, url) = at_controller(relay).await;
    deliver(&url, &another("Accepted", 0)).await;
    storm(&url, |_| another("Accepted", 0)).await;
    assert_eq!(relay.database.row(KEPT).await, "1 1");
    counted(relay, "duplicate_count", COUNT).await;
    relay.run_until_settled().await;
}

#[actix::test]
async fn the_first_usable_finish_counts_and_is_kept_however_many_came_before_it() {
    let relay = &TestApp::builder().by_hand().await;
    let (id, url) = at_controller(relay).await;
    storm(&url, |number| another("SystemError", number)).await;
    assert_eq!(relay.database.row(KEPT).await, "16 0");
    deliver(&url, &another("Accepted", 7)).await;
    assert_eq!(relay.database.row(KEPT).await, "17 1");
    assert_eq!(relay.standing(id).await, "judged 1 accepted");
    relay.run_until_settled().await;
}

#[actix::test]
async fn finishes_of_an_older_generation_are_bounded_too() {
    let relay = &TestApp::builder().by_hand().await;
    let (id, url) = at_controller(relay).await;
    deliver(&url, &another("Accepted", 0)).await;
    relay.database.rejudge(id).await;
    storm(&url, |number| another("WrongAnswer", number)).await;
    assert_eq!(relay.database.row(KEPT).await, "16 1");
    counted(relay, "conflict_count", COUNT - 15).await;
    relay.publish().await;
    relay.dispatch().await;
    deliver(&relay.callback_url(id, CallbackKind::Finish).await, &another("Accepted", 1)).await;
    relay.run_until_settled().await;
}
