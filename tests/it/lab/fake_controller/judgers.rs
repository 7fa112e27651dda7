//! What a client can learn about the controller and its judgers, and how judgers fail.

use std::time::Duration;

use judge_relay_fake_controller::{Config, FakeController, Flush, Journal, Restart};
use judge_relay_protocol::heng::signing::Credentials;
use serde_json::{Value, json};

use super::client::{Request, exchange, job, job_body, status, status_of};
use super::sink::{Act, Sink};
use super::{PATIENCE, accepting, start};

type KeyPair = (&'static str, &'static str);

const USER: KeyPair = (Config::ACCESS_KEY, Config::SECRET_KEY);
const JUDGER: KeyPair = (Config::JUDGER_ACCESS_KEY, Config::JUDGER_SECRET_KEY);
const OBSERVER: KeyPair = (Config::OBSERVER_ACCESS_KEY, Config::OBSERVER_SECRET_KEY);
/// Stays in `preparing` for longer than any test.
const LONG: &str = "// verdict: ac, slow 360000s";
const HOUR: Duration = Duration::from_secs(3600);

/// A GET is signed with an empty content type and the hash of `{}`.
async fn get(controller: &FakeController, path: &str, (key, secret): KeyPair) -> (u16, Value) {
    let Request { nonce, timestamp, .. } = Request::new("");
    let signature = Credentials::new(key, secret).signature(&format!(
        "GET\n/c/v1{path}\n\ncontent-type=&x-heng-accesskey={key}&x-heng-nonce={nonce}&x-heng-timestamp={timestamp}\n\
         44136fa355b3678a1146ad16f7e8649e94fb4fc21fe77e8310c060f61caaff8a\n"
    ));
    let request = format!(
        "GET /c/v1{path} HTTP/1.1\r\nHost: fake\r\nx-heng-accesskey: {key}\r\nx-heng-nonce: {nonce}\r\n\
         x-heng-timestamp: {timestamp}\r\nx-heng-signature: {signature}\r\n\r\n"
    );
    let answer = exchange(controller.address(), request).await;
    (status_of(&answer), serde_json::from_str(answer.split_once("\r\n\r\n").unwrap().1).unwrap())
}

/// `inDb`, `inQueue` and `cbQueue`.
async fn counts(controller: &FakeController) -> [u64; 3] {
    let (_, body) = get(controller, "/judger/systemStatus", OBSERVER).await;
    ["inDb", "inQueue", "cbQueue"].map(|name| body["controller"]["task"][name].as_u64().unwrap())
}

/// One field of every listed judger.
async fn judgers(controller: &FakeController, pointer: &str) -> Value {
    let (_, body) = get(controller, "/judger/systemStatus", OBSERVER).await;
    body["judgers"].as_array().unwrap().iter().map(|judger| json!(judger.pointer(pointer))).collect()
}

fn with_judgers(count: usize, report_interval: Duration) -> FakeController {
    let mut config = accepting();
    config.switches.judge_parallel = count;
    config.timing.report_interval = report_interval;
    config.timing.retry_expire = HOUR;
    config.timing.callback_timeout = HOUR;
    start(config)
}

async fn create(controller: &FakeController, sink: &Sink, source: &str, count: usize) {
    for _ in 0..count {
        assert_eq!(status(controller.address(), job(sink, "a", source)).await, Some(201));
    }
}

#[actix::test]
async fn three_requests_tell_a_wrong_role_from_a_wrong_secret_and_an_unknown_key() {
    let controller = with_judgers(1, HOUR);
    for (key, expected) in [
        (USER, [400, 200, 403]),
        (OBSERVER, [403, 200, 200]),
        (JUDGER, [403, 200, 403]),
        ((OBSERVER.0, "wrong"), [403; 3]),
        (("unknown", USER.1), [500; 3]),
    ] {
        let check = Request { access_key: key.0, secret_key: key.1, ..Request::new("{}") };
        let answers = [
            status(controller.address(), check.signed()).await.unwrap(),
            get(&controller, "/key/allRoleType", key).await.0,
            get(&controller, "/judger/systemStatus", key).await.0,
        ];
        assert_eq!(answers, expected, "{key:?}");
    }
    assert_eq!(get(&controller, "/key/allRoleType", USER).await.1, json!(["admin", "observer", "judger", "user"]));
    assert_eq!(controller.journal().counters.created, 0);
}

#[actix::test]
async fn a_truthy_constructor_in_the_options_always_gives_500() {
    let (controller, sink) = (with_judgers(1, HOUR), Sink::agreeing());
    for (value, expected) in [("\"x\"", 500), ("\"x\"", 500), ("{}", 500), ("0", 201), ("null", 201)] {
        let options = format!("{{\"constructor\":{value}}}");
        let body = job_body(sink.address(), "a", "", 1, "all").replace("{}", &options);
        assert_eq!(status(controller.address(), Request::new(body).signed()).await, Some(expected), "{value}");
    }
    let journal = controller.journal();
    assert_eq!((journal.counters.created, journal.rejections().len()), (2, 3));
    assert!(journal.rejections().all(|record| record.finish_url.ends_with("/a/finish")));
}

#[actix::test]
async fn jobs_wait_until_a_judger_connects_and_start_in_order() {
    let (controller, sink) = (with_judgers(0, HOUR), Sink::agreeing());
    create(&controller, &sink, "// verdict: ac, slow 1s", 3).await;
    assert_eq!((counts(&controller).await, judgers(&controller, "/status").await), ([3, 3, 0], json!([])));
    controller.set(|switches| switches.judge_parallel = 1);
    controller.wait_until(PATIENCE, Journal::is_quiet).await.unwrap();
    assert_eq!((counts(&controller).await, judgers(&controller, "/report").await), ([0; 3], json!([null])));
    let journal = controller.journal();
    assert!(journal.runs().map(|run| run.job).eq(0..3));
    assert!(journal.runs().flat_map(|run| [run.started_at, run.ended_at.unwrap()]).is_sorted());
    controller.set(|switches| switches.judge_parallel = 0);
    assert_eq!(judgers(&controller, "/status").await, json!(["closed"]));
}

#[actix::test]
async fn the_capacities_of_the_judgers_add_up_to_the_slots() {
    for slots in [2, 64, 100, 1024] {
        let listed = judgers(&with_judgers(slots, HOUR), "/info/maxTaskCount").await;
        assert_eq!(listed.as_array().unwrap().iter().filter_map(Value::as_u64).sum::<u64>(), slots as u64);
    }
}

#[actix::test]
async fn failed_callbacks_and_the_one_in_flight_are_not_counted_and_reports_lag() {
    let controller = with_judgers(1, HOUR);
    let mut sink = Sink::new(|before, _| if before == 0 { Act::status(503) } else { Act::Hang });
    create(&controller, &sink, "", 1).await;
    sink.next_bodies(2).await;
    assert_eq!(counts(&controller).await, [1, 0, 1]);
    assert_eq!(judgers(&controller, "/report/judge/total").await, json!([0]));
}

#[actix::test]
async fn dead_judgers_stay_online_and_their_jobs_counted_after_a_restart_with_the_same_id() {
    let (controller, sink) = (with_judgers(1, Duration::from_millis(5)), Sink::agreeing());
    create(&controller, &sink, LONG, 1).await;
    let compiling = async || judgers(&controller, "/report/judge/preparing/compiling").await;
    tokio::time::timeout(PATIENCE, async { while compiling().await != json!([1]) {} }).await.unwrap();
    controller.restart(Restart { lose_held: true, ..Restart::default() }).await;
    assert_eq!(judgers(&controller, "/status").await, json!(["online", "online"]));
    assert_eq!((counts(&controller).await, compiling().await), ([1, 0, 0], json!([1, 0])));
    controller.restart(Restart::default()).await;
    assert_eq!(judgers(&controller, "/status").await, json!(["closed", "online", "online"]));
}

#[actix::test]
async fn a_broken_judger_gets_every_job_while_the_others_work() {
    let (controller, sink) = (with_judgers(4, HOUR), Sink::agreeing());
    controller.set(|switches| switches.judge_broken = 1);
    create(&controller, &sink, LONG, 8).await;
    controller.wait_until(PATIENCE, |journal| journal.counters.finishes_delivered == 5).await.unwrap();
    let journal = controller.journal();
    assert_eq!(journal.runs().map(|run| run.slot).collect::<Vec<_>>(), [0, 1, 2, 3, 0, 0, 0, 0]);
    assert_eq!(journal.callbacks_of(7).map(|record| record.body.contains("SystemError")).collect::<Vec<_>>(), [true]);
}

#[actix::test]
async fn a_flush_loses_queued_and_running_jobs_with_or_without_the_keys() {
    let (controller, sink) = (with_judgers(1, HOUR), Sink::agreeing());
    create(&controller, &sink, LONG, 2).await;
    controller.flush(Flush { keep_keys: true });
    assert_eq!(counts(&controller).await, [0; 3]);
    assert!(controller.journal().jobs().all(|job| job.lost));
    create(&controller, &sink, "", 1).await;
    controller.wait_until(PATIENCE, |journal| journal.counters.finishes_delivered == 1).await.unwrap();
    assert_eq!(status(controller.address(), "POST /_fake/flush HTTP/1.1\r\nHost: fake\r\n\r\n").await, Some(200));
    assert_eq!(status(controller.address(), job(&sink, "a", "")).await, Some(500));
}
