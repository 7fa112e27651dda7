//! Redis in states in which other clients have gone wrong: a cluster, and a server that is still reading its data.

use std::time::Duration;

use judge_relay_lab::ports::free_port;
use judge_relay_lab::stores::{Listen, PrivateRedis, StoreOptions};
use judge_relay_protocol::Destination;
use judge_relay_stream::{StreamError, StreamOptions, Streams};

use crate::harness::app::TestApp;
use crate::harness::database::until;
use crate::harness::stores::connect_redis;
use crate::harness::wait::until_ok;

async fn connection(redis: &PrivateRedis) -> redis::aio::MultiplexedConnection {
    connect_redis(&redis.url()).await.unwrap()
}

#[actix::test]
async fn a_submission_goes_the_whole_way_through_a_cluster() {
    let port = free_port().unwrap().to_string();
    let options = StoreOptions::disposable().listen(Listen::Loopback);
    let options = options.setting("cluster-enabled", "yes").setting("cluster-port", &port);
    let cluster = PrivateRedis::start(&options).unwrap();
    let mut redis = connection(&cluster).await;
    let slots = ["ADDSLOTSRANGE", "0", "16383"];
    let _: () = redis::cmd("CLUSTER").arg(&slots).query_async(&mut redis).await.unwrap();
    let service = TestApp::builder().redis_url(&cluster.url()).log("info").serve().await;
    service.submit("one", "// verdict: ac").await;
    let database = &service.database.client;
    until(database, "select verdict from submissions", "accepted").await;
    let reported = "select event_type from outbox_events where destination = 'events' and published_at is not null";
    until(database, reported, "SubmissionJudged").await;
    // It is a cluster indeed.
    let refused: redis::RedisResult<Vec<Option<String>>> =
        redis::cmd("MGET").arg(&["one", "other"]).query_async(&mut redis).await;
    assert!(refused.unwrap_err().to_string().contains("CrossSlot"));
}

#[actix::test]
async fn a_server_that_still_reads_its_data_is_unavailable_and_nothing_of_it_is_missing() {
    // So slowly that it is asked meanwhile: microseconds for each command of its file.
    let mut server = PrivateRedis::start(&StoreOptions::durable().setting("key-load-delay", "200")).unwrap();
    let options = StreamOptions {
        prefix: "{loading}".to_owned(),
        size: 1,
        connect_limit: Duration::from_millis(50),
        response_limit: Duration::from_secs(10),
    };
    let streams = Streams::new(&server.url(), &options).unwrap();
    until_ok(async || streams.create(&Destination::of_lane("default")).await).await;
    let mut commands = redis::pipe();
    for number in 0..10_000 {
        commands.set(number, "").ignore();
    }
    let _: () = commands.query_async(&mut connection(&server).await).await.unwrap();
    server.stop().unwrap();
    let url = server.url();
    let starting = std::thread::spawn(move || server.start_again().map(|()| server));
    let (mut says_so, mut is_unavailable) = (false, false);
    while !starting.is_finished() {
        let patient = redis::AsyncConnectionConfig::new().set_connection_timeout(None).set_response_timeout(None);
        let simple = redis::Client::open(&*url).unwrap().get_multiplexed_async_connection_with_config(&patient).await;
        if let Ok(mut simple) = simple {
            let answer: redis::RedisResult<()> = redis::cmd("EXISTS").arg("key").query_async(&mut simple).await;
            says_so |= answer.is_err_and(|error| error.to_string().contains("loading"));
        }
        match streams.missing(&Destination::of_lane("default")).await {
            Ok(missing) => assert_eq!(missing, None),
            Err(StreamError::Unavailable { .. }) => is_unavailable |= says_so,
            Err(other) => panic!("{other}"),
        }
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
    assert!(is_unavailable, "it was never asked while it was reading; said: {says_so}");
    let _server = starting.join().unwrap().unwrap();
    assert_eq!(until_ok(async || streams.missing(&Destination::of_lane("default")).await).await, None);
}
