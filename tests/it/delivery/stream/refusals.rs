//! Commands that an ACL forbids.

use judge_relay_lab::stores::{PrivateRedis, StoreOptions};
use judge_relay_stream::{Appended, StreamOptions, Streams};

use super::{LANE, MINUTE, event};

#[tokio::test]
async fn a_script_names_the_refused_command() {
    let server = PrivateRedis::start(&StoreOptions::disposable()).unwrap();
    let options = StreamOptions { prefix: "{test}".to_owned(), size: 1, connect_limit: MINUTE, response_limit: MINUTE };
    let streams = Streams::new(&server.url(), &options).unwrap();
    streams.create(LANE).await.unwrap();
    server.tell("ACL SETUSER default -xadd -xdel -xinfo|consumers").unwrap();

    let appended = streams.append(&[event(1)], MINUTE).await.unwrap();
    assert!(matches!(&appended[..], [Appended::Refused(why)] if why.contains("(XADD)")), "{appended:?}");
    let error = streams.ack(&streams.key(LANE), &["1-1".to_owned()]).await.unwrap_err();
    assert!(error.to_string().contains("(XDEL)"), "{error}");
    let error = streams.delete_consumers(LANE, MINUTE, &[]).await.unwrap_err();
    assert!(error.to_string().contains("(XINFO CONSUMERS)"), "{error}");
}
