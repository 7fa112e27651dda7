//! A failover: the name leads to another server, and connections to the old one stay open.

use std::assert_matches;

use judge_relay_lab::stores::{PrivateRedis, StoreOptions};
use judge_relay_protocol::health::HealthCause;
use judge_relay_stream::{StreamError, StreamOptions, Streams};

use super::{LANE, MINUTE, event, is_now};
use crate::harness::proxy::Proxy;
use crate::harness::stores::connect_redis;

fn streams(url: &str) -> Streams {
    let options = StreamOptions { prefix: "{test}".to_owned(), size: 3, connect_limit: MINUTE, response_limit: MINUTE };
    Streams::new(url, &options).unwrap()
}

#[tokio::test]
async fn connections_to_a_server_that_has_become_a_replica_are_thrown_away() {
    let (old, new) =
        (PrivateRedis::start(&StoreOptions::disposable()), PrivateRedis::start(&StoreOptions::disposable()));
    let (old, new) = (old.unwrap(), new.unwrap());
    let (tcp_proxy, through) = Proxy::before_redis(&old.url()).await;
    let streams_under_test = streams(&through);
    for server in [&old, &new] {
        streams(&server.url()).create(LANE).await.unwrap();
    }
    // Several connections are open when it happens.
    let append = async |number| streams_under_test.append(&[event(number)], MINUTE).await;
    let opened = futures_util::future::join_all((0..3).map(append)).await;
    assert!(opened.iter().all(|appended| is_now(&appended.as_ref().unwrap()[0])));

    let mut admin = connect_redis(&old.url()).await.unwrap();
    let _: () = redis::cmd("REPLICAOF").arg("127.0.0.1").arg(1).query_async(&mut admin).await.unwrap();
    tcp_proxy.redirect_to_redis(&new.url());
    let refused = streams_under_test.create(LANE).await;
    assert_matches!(refused, Err(StreamError::Unavailable { cause: HealthCause::RedisReadOnly, .. }));
    for number in 10..16 {
        assert!(is_now(&append(number).await.unwrap()[0]), "every connection leads to the new one");
    }
    assert_eq!(streams(&new.url()).depth(LANE).await.unwrap().length, 6);
}

#[tokio::test]
async fn a_refused_write_has_its_cause() {
    for (command, expected) in [
        ("CONFIG SET maxmemory 1", HealthCause::RedisFull),
        ("ACL SETUSER default -set", HealthCause::RedisReadOnly),
        ("CONFIG SET min-replicas-to-write 1", HealthCause::RedisReadOnly),
    ] {
        let server = PrivateRedis::start(&StoreOptions::disposable()).unwrap();
        server.tell(command).unwrap();
        let refused = streams(&server.url()).takes_writes().await;
        assert_matches!(refused, Err(StreamError::Unavailable { cause, .. }) if cause == expected);
    }
}
