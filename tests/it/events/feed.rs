//! The feed, the live status and the lag of consumers, through a running service.

use std::time::{Duration, Instant};

use judge_relay_lab::variables::ADMIN_TOKEN;
use judge_relay_protocol::SubmissionId;
use judge_relay_protocol::callback_url::CallbackKeys;
use serde_json::{Value, json};
use tokio_postgres::Client;
use uuid::Uuid;

use crate::events::event_log::event;
use crate::harness::app::{Processes, TestApp};
use crate::harness::database::{rows, until};
use crate::harness::socket::{Socket, status_of};
use crate::harness::wait::Wait;
use crate::http::{CLIENT, STRANGER, api, with};

pub const KEYS: &str = "test:0123456789abcdef0123456789abcdef";
const PAUSE: &str = "update lanes set paused = true";

async fn start(variables: &[(&str, &str)]) -> TestApp<Processes> {
    TestApp::builder().variables(variables).serve().await
}

async fn call(service: &TestApp<Processes>, method: &str, path: &str, status: u16) -> Value {
    let answer = service.send(method, path, ADMIN_TOKEN, &[], "").await;
    assert_eq!(answer.status, status, "{path}: {answer:?}");
    serde_json::from_str(&answer.text).unwrap_or_default()
}

async fn get(service: &TestApp<Processes>, path: &str) -> Value {
    call(service, "GET", path, 200).await
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_else(|| panic!("{value} is no text"))
}

fn each(page: &Value, pointer: &str) -> Value {
    page["items"].as_array().unwrap().iter().map(|item| item.pointer(pointer).cloned().unwrap_or_default()).collect()
}

pub async fn live_url(service: &TestApp<Processes>, id: &str) -> String {
    text(&get(service, &format!("/v1/submissions/{id}/live-url")).await["url"]).to_owned()
}

async fn open(service: &TestApp<Processes>, path: &str, header: &str) -> Socket {
    Socket::open(&service.base, &format!("GET {path} HTTP/1.1\r\nHost: test\r\nConnection: close\r\n{header}\r\n\r\n"))
        .await
}

async fn long_poll(service: &TestApp<Processes>, path: &str) -> Socket {
    open(service, path, &format!("Authorization: Bearer {ADMIN_TOKEN}")).await
}

async fn browse(service: &TestApp<Processes>, path: &str) -> Socket {
    open(service, path, "Origin: https://judge.example").await
}

/// The answer to a wait of 60 s, which must not have run out.
async fn woken(mut socket: Socket) -> String {
    tokio::time::timeout(Duration::from_secs(45), socket.until_closed())
        .await
        .expect("the wait ends before its timeout")
}

fn body(answer: &str) -> Value {
    assert_eq!(status_of(answer), 200, "{answer}");
    serde_json::from_str(answer.split_once("\r\n\r\n").unwrap().1).unwrap()
}

/// Waits until a series has a value that `is_expected`, and returns it.
async fn metric(service: &TestApp<Processes>, series: &str, is_expected: impl Fn(f64) -> bool) -> f64 {
    let prefix = format!("judge_relay_{series} ");
    let wait = Wait::new();
    loop {
        let metrics = service.get("/metrics", ADMIN_TOKEN).await.text;
        match metrics.lines().find_map(|line| line.strip_prefix(&prefix)?.parse().ok()) {
            Some(value) if is_expected(value) => return value,
            value => wait.pause(format!("{series} is {value:?}")).await,
        }
    }
}

async fn open_waits(service: &TestApp<Processes>, count: usize) {
    metric(service, "http_waits_open", |open| open == count as f64).await;
}

/// A restarted actor makes a pass at once.
async fn run_now(service: &TestApp<Processes>, database: &Client, actor: &str) {
    until(database, "select count(*) from instance_actors", "1").await;
    call(service, "POST", &format!("/v1/admin/actors/{actor}:restart"), 202).await;
}

#[actix::test]
async fn the_feed_waits_for_its_tenants_next_event_while_redis_is_down() {
    // Takes connections and never answers.
    let redis = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let service = start(&[("REDIS_URL", &format!("redis://{}", redis.local_addr().unwrap()))]).await;
    let database = &service.database.client;
    let id = service.submit("a", "").await;
    let waiting = long_poll(&service, "/v1/events?wait=60").await;
    open_waits(&service, 1).await;
    rows(database, &event("another", 1, 2)).await;
    until(database, "select count(*) from event_log", "1").await;
    call(&service, "POST", &format!("/v1/submissions/{id}:cancel"), 200).await;
    let page = body(&woken(waiting).await);
    assert_eq!(each(&page, "/type"), json!(["SubmissionCancelled"]));
    assert_eq!(each(&page, "/data/submission_id"), json!([id]));
    let empty = json!({"items": [], "next": page["next"], "has_more": false});
    assert_eq!(get(&service, &format!("/v1/events?wait=1&after={}", text(&page["next"]))).await, empty);
    assert_eq!(get(&service, "/v1/events?after=now").await, empty);
}

#[actix::test]
async fn verdicts_have_the_details_of_their_generation_or_a_link() {
    let service = start(&[]).await;
    let database = &service.database.client;
    get(&service, "/v1/events?judging=true").await;
    let id = service.submit("a", "// verdict: ac").await;
    until(database, "select count(*) from event_log", "2").await;
    call(&service, "POST", &format!("/v1/admin/submissions/{id}:rejudge"), 202).await;
    until(database, "select count(*) from event_log", "4").await;
    let messages = "update results set report = jsonb_set(report, '{result,extra}', jsonb_build_object('user',
                        jsonb_build_object('compileMessage', case generation when 1 then 'first' else repeat('x', 20000) end)))";
    rows(database, messages).await;

    let all = get(&service, "/v1/events?judging=true").await;
    assert_eq!(each(&all, "/type"), json!(["SubmissionJudging", "SubmissionJudged"].repeat(2)));
    assert_eq!(each(&all, "/details"), json!([null, null, null, null]));
    let first = get(&service, "/v1/events?details=true&limit=1&wait=60").await;
    assert_eq!(each(&first, "/details/compile_message"), json!(["first"]));
    assert_eq!((each(&first, "/details/cases/0/kind"), &first["has_more"]), (json!(["Accepted"]), &json!(true)));
    let second = get(&service, &format!("/v1/events?details=true&after={}", text(&first["next"]))).await;
    assert_eq!(each(&second, "/details"), json!([null]));
    let link = text(&second["items"][0]["details_url"]);
    assert_eq!(text(&get(&service, link).await["compile_message"]).len(), 20_000);

    rows(
        database,
        "insert into api_tokens (token_hash, name, tenant, role) values (sha256('v'), 'v', 'default', 'viewer')",
    )
    .await;
    for path in ["/v1/events?details=true", link] {
        let answer = open(&service, path, "Authorization: Bearer v").await.until_closed().await;
        assert!(answer.contains(r#""compile_message":null"#), "{answer}");
    }
    rows(database, "delete from results").await;
    assert_eq!(each(&get(&service, "/v1/events?details=true").await, "/details"), json!([null, null]));
    call(&service, "GET", link, 404).await;
}

#[actix::test]
async fn lag_is_reported_before_retention_expires_a_cursor() {
    let service = start(&[]).await;
    let database = &service.database.client;
    let stale = get(&service, "/v1/events?reader=gone&judging=true").await;
    // The tenant is read as a range of an index, so the other one must sort after it here, and before it in the test above.
    rows(database, &(event("default", 1, 2) + &event("default", 1, 3) + &event("outside", 2, 2))).await;
    until(database, "select count(*) from event_log", "3").await;
    rows(database, "update event_log set logged_at = logged_at - interval '8 days'").await;
    let page = get(&service, "/v1/events?reader=crashed").await;
    get(&service, &format!("/v1/events?reader=well&after={}", text(&page["next"]))).await;
    assert_eq!(each(&get(&service, "/v1/admin/readers").await, "/events"), json!([2, 2, 0]));

    until(database, "select count(published_at) from outbox_events", "3").await;
    let key = format!("{{{}}}:events", service.database.stores.redis_prefix.trim_end_matches(':'));
    let old =
        format!("{}-0", rows(database, "select 1000 * extract(epoch from now() - interval '4 days')::bigint").await[0]);
    let mut commands = redis::pipe();
    commands.atomic().del(&key).xadd(&key, &old, &[("event_type", "old")]);
    for (group, from) in [("judge-relay", "0"), ("unread", "0"), ("unacknowledged", "0"), ("current", "$")] {
        commands.xgroup_create(&key, group, from);
    }
    commands.cmd("XREADGROUP").arg(&["GROUP", "unacknowledged", "one", "STREAMS", &key, ">"][..]);
    commands.exec(&mut redis::Client::open(&*service.database.stores.redis_url).unwrap()).unwrap();
    run_now(&service, database, "GaugeCollector").await;
    for labels in [
        r#"kind="reader",name="crashed",tenant="default""#,
        r#"kind="group",name="events/unread",tenant="""#,
        r#"kind="group",name="events/unacknowledged",tenant="""#,
    ] {
        metric(&service, &format!("event_consumer_retention_ratio{{{labels}}}"), |ratio| (0.55..0.6).contains(&ratio))
            .await;
    }
    let wait = Wait::new();
    loop {
        // The status does not wait long for the stores.
        let problems = get(&service, "/v1/status").await["problems"].to_string();
        if ["crashed", "gone", "events/unread", "events/unacknowledged"].iter().all(|name| problems.contains(name)) {
            assert_eq!(problems.matches("consumer_lag").count(), 4, "{problems}");
            break;
        }
        wait.pause(problems).await;
    }

    let age = "update event_log set logged_at = logged_at - interval '7 days' where position = 1;
               update feed_readers set seen_at = seen_at - (case name when 'gone' then 31 else 29 end) * interval '1 day';
               update judging_event_subscriptions set expires_at = expires_at - interval '32 days'";
    rows(database, age).await;
    run_now(&service, database, "RetentionSweeper").await;
    until(database, "select count(*) from event_log", "2").await;
    until(database, "select count(*) from judging_event_subscriptions", "0").await;
    assert_eq!(each(&get(&service, "/v1/admin/readers").await, "/name"), json!(["crashed", "well"]));
    let gone = call(&service, "GET", &format!("/v1/events?after={}", text(&stale["next"])), 410).await;
    let rest = get(&service, &format!("/v1/events?after={}", text(&gone["oldest_cursor"]))).await;
    assert_eq!(each(&rest, "/sequence"), json!([3]));
}

#[actix::test]
async fn a_long_poll_and_a_browser_follow_a_submission() {
    let service = start(&[("JUDGE_RELAY_ANONYMOUS_TIMEOUT_MS", "1000")]).await;
    let database = &service.database.client;
    rows(database, PAUSE).await;
    service.fake().set(|switches| switches.judge_parallel = 0);
    let id = service.submit("a", "// verdict: ac").await;
    let (path, url) = (format!("/v1/submissions/{id}?wait=60"), live_url(&service, &id).await);
    let (poll, mut browser) = (long_poll(&service, &path).await, browse(&service, &url).await);
    let head = browser.read_until(|text| text.contains(r#""state":"pending""#)).await;
    assert!(head.contains("access-control-allow-origin: *") && head.contains("text/event-stream"), "{head}");
    open_waits(&service, 2).await;
    // Also outlasts the limit for anonymous connections.
    let pending = get(&service, &path.replace("=60", "=3")).await;
    assert_eq!(pending["state"], "pending");

    rows(database, "update lanes set paused = false").await;
    let answer = woken(poll).await;
    assert!(body(&answer)["state"] == "judging" && !answer.contains("access-control"), "{answer}");
    let outdated = long_poll(&service, &format!("{path}&version={}", text(&pending["version"]))).await;
    assert_eq!(body(&woken(outdated).await)["state"], "judging");
    service.fake().set(|switches| switches.judge_parallel = 1);
    let rest = woken(browser).await;
    assert!(rest.contains(r#""state":"judging""#) && rest.contains(r#""verdict":"accepted""#), "{rest}");

    let judged = body(&woken(long_poll(&service, &path).await).await);
    let version = text(&judged["version"]);
    assert_eq!(status_of(&open(&service, &url, &format!("Last-Event-ID: {version}")).await.head().await), 204);
    open_waits(&service, 0).await;
    let poll = long_poll(&service, &format!("{path}&version={version}")).await;
    open_waits(&service, 1).await;
    call(&service, "POST", &format!("/v1/admin/submissions/{id}:rejudge"), 202).await;
    assert_eq!(body(&woken(poll).await)["generation"], 2);
}

#[actix::test]
async fn a_signed_url_opens_one_submission_until_it_expires_by_the_databases_clock() {
    let rotated = format!("new:{},{KEYS}", "n".repeat(32));
    let service = start(&[("JUDGE_RELAY_CALLBACK_KEYS", &rotated), ("JUDGE_RELAY_CLOCK_OFFSET_MS", "7200000")]).await;
    let database = &service.database.client;
    rows(database, PAUSE).await;
    let (id, other) = (service.submit("a", "").await, service.submit("b", "").await);
    let now: i64 = rows(database, "select extract(epoch from now())::bigint").await[0].parse().unwrap();
    let (keys, submission) = (CallbackKeys::parse(KEYS).unwrap(), SubmissionId(id.parse().unwrap()));
    let url = |seconds| format!("/v1/submissions/{id}/live?ticket={}", keys.ticket(submission, now + seconds));
    let expiring = browse(&service, &url(3)).await;
    for (url, status) in [
        (url(600), 200),
        (url(-2), 410),
        (url(600).replace(&id, &other), 404),
        (url(-2).replace("ticket=", "ticket=1"), 404),
    ] {
        let head = browse(&service, &url).await.head().await;
        assert!(status_of(&head) == status && head.contains("access-control-allow-origin: *"), "{url}: {head}");
    }
    woken(expiring).await;
    let ticket = keys.ticket(submission, now);
    for at in 0..ticket.len() {
        for other in ["", ".x", "+", "00", "é"] {
            assert_eq!(keys.verify_ticket(submission, &[&ticket[..at], other, &ticket[at + 1..]].concat()), None);
        }
    }
}

#[actix::test]
async fn waits_are_limited_and_end_on_shutdown() {
    let service = start(&[("JUDGE_RELAY_WAITS_MAX", "4")]).await;
    let database = &service.database.client;
    rows(database, PAUSE).await;
    let id = service.submit("a", "").await;
    let (url, status) = (live_url(&service, &id).await, format!("/v1/submissions/{id}?wait=60"));
    let feed = |tenant| format!("/v1/events?wait=60&tenant={tenant}");
    get(&service, "/v1/events?wait=1").await;
    let mut sockets = Vec::new();
    for (accepted, refused, limit) in [
        (url.clone(), url, "1 live status streams per tenant"),
        (status, feed("default"), "2 open waits per tenant"),
        (feed("second"), feed("default"), "2 open waits per tenant"),
        (feed("second"), feed("third"), "4 open waits."),
    ] {
        sockets.push(long_poll(&service, &accepted).await);
        open_waits(&service, sockets.len()).await;
        let answer = woken(long_poll(&service, &refused).await).await;
        assert!(status_of(&answer) == 503 && answer.contains(limit) && answer.contains("retry-after"), "{answer}");
    }
    get(&service, "/v1/events").await;
    service.terminate();
    // A wait that was merely cut off has no answer, and such a stream no last chunk.
    assert!(woken(sockets.remove(0)).await.ends_with("\r\n0\r\n\r\n"));
    for socket in sockets {
        body(&woken(socket).await);
    }
    assert!(service.ended().await.success());
}

#[actix::test]
async fn a_wait_ends_when_its_client_leaves_and_other_requests_are_still_answered() {
    let service = start(&[]).await;
    let database = &service.database.client;
    rows(database, PAUSE).await;
    let id = service.submit("a", "").await;
    let status = format!("/v1/submissions/{id}?wait=60");
    let _stays = long_poll(&service, &status).await;
    for path in [status.clone(), "/v1/events?wait=60".to_owned(), live_url(&service, &id).await] {
        let mut socket = long_poll(&service, &path).await;
        open_waits(&service, 2).await;
        socket.finish().await;
        assert_eq!(status_of(&woken(socket).await), 200, "{path}");
        open_waits(&service, 1).await;
    }
    for path in [status, format!("/v1/submissions/{id}")] {
        let mut socket = long_poll(&service, &path).await;
        socket.finish().await;
        assert_eq!(body(&woken(socket).await)["state"], "pending");
    }
}

#[actix::test]
async fn a_token_that_is_revoked_during_a_wait_gets_nothing() {
    let service = start(&[]).await;
    let database = &service.database.client;
    rows(database, PAUSE).await;
    rows(
        database,
        "insert into api_tokens (token_hash, name, tenant, role) values (sha256('c'), 'c', 'default', 'client')",
    )
    .await;
    let path = format!("/v1/submissions/{}", service.submit("a", "").await);
    let wait = async |path: &str| open(&service, &format!("{path}?wait=60"), "Authorization: Bearer c").await;
    let sockets = [wait(&path).await, wait("/v1/events").await];
    open_waits(&service, 2).await;
    call(&service, "DELETE", "/v1/admin/tokens/c", 204).await;
    call(&service, "POST", &format!("{path}:cancel"), 200).await;
    for socket in sockets {
        assert_eq!(status_of(&woken(socket).await), 401);
    }
}

#[actix::test]
async fn two_thousand_waits_share_one_query_and_leave_intake_its_connections() {
    use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
    let files = getrlimit(Resource::Nofile).maximum;
    setrlimit(Resource::Nofile, Rlimit { current: files, maximum: files }).unwrap();
    let service = start(&[]).await;
    let database = &service.database.client;
    rows(database, PAUSE).await;
    let parked = "insert into submissions (id, tenant, idempotency_key, user_id, problem_id, lane, state)
                  select gen_random_uuid(), 'default', n, 'u', 'p', 'default', 'parked' from generate_series(1, 2000) n
                  returning id";
    let ids = rows(database, parked).await;
    let mut sockets = Vec::new();
    for chunk in ids.chunks(200) {
        for id in chunk {
            sockets.push(long_poll(&service, &format!("/v1/submissions/{id}?wait=60")).await);
        }
        open_waits(&service, sockets.len()).await;
    }
    let began = Instant::now();
    let before = metric(&service, "http_wait_polls_total", |_| true).await;
    for key in 0..20 {
        let id = service.submit(&format!("new-{key}"), "").await;
        get(&service, &format!("/v1/submissions/{id}")).await;
    }
    let polls = metric(&service, "http_wait_polls_total", |polls| polls >= before + 3.0).await - before;
    assert!(polls <= 1.0 + 4.0 * began.elapsed().as_secs_f64(), "{polls} queries in {:?}", began.elapsed());

    rows(database, &format!("update submissions set state = 'cancelled' where id = '{}'", ids[1_999])).await;
    assert_eq!(body(&woken(sockets.pop().unwrap()).await)["state"], "cancelled");
    open_waits(&service, 1_999).await;
    service.terminate();
    for socket in sockets {
        let answer = woken(socket).await;
        assert!(status_of(&answer) == 200 || answer.contains("shutting-down"), "{answer}");
    }
    assert!(service.ended().await.success());
}

#[actix::test]
async fn bad_parameters_and_too_many_readers_are_refused() {
    let scene = api().await;
    let answer = scene.get("/v1/events?cursor=1&after=1&wait=61&limit=0&reader=a%00&details=1&judging=", CLIENT).await;
    let names = ["cursor", "after", "wait", "limit", "reader", "details", "judging"];
    assert_eq!(answer.paths(), names.map(|name| format!("query {name}")));
    let path = format!("/v1/submissions/{}", Uuid::nil());
    assert_eq!(scene.get(&format!("{path}?wait=-1&unknown=1"), CLIENT).await.paths(), ["query wait"]);
    scene.get(&format!("{path}?wait=60"), CLIENT).await.problem(404);
    rows(&scene.database.client, "insert into feed_readers select 'judge', n, 0 from generate_series(1, 100) n").await;
    assert_eq!(scene.get("/v1/events?reader=101", CLIENT).await.paths(), ["query reader"]);
    assert_eq!(scene.get("/v1/events?reader=100", CLIENT).await.status, 200);
    assert_eq!(scene.get("/v1/events?reader=101", STRANGER).await.status, 200);
}

#[actix::test]
async fn lists_take_up_to_a_hundred_external_ids() {
    let scene = api().await;
    for (token, id) in [(CLIENT, "1"), (CLIENT, "100"), (CLIENT, "101"), (STRANGER, "2")] {
        scene.post("/v1/submissions", token, id, &with("/external_id", json!(id))).await;
    }
    let query: String = (1..=100).map(|id| format!("external_id={id}&")).collect();
    let list = async |more: &str| scene.get(&format!("/v1/submissions?{query}{more}"), CLIENT).await;
    let first = list("limit=1").await.json();
    let second = scene.get(text(&first["next_url"]), CLIENT).await.json();
    assert_eq!([each(&first, "/external_id"), each(&second, "/external_id")], [json!(["100"]), json!(["1"])]);
    assert_eq!(second["next"], Value::Null);
    assert_eq!(scene.get(&format!("/v1/submissions:count?{query}"), CLIENT).await.json()["count"], 2);
    assert_eq!(each(&list("q=1").await.json(), "/external_id"), json!(["1"]));
    assert_eq!(list("external_id=101").await.paths(), ["query external_id"]);
    assert_eq!(scene.get("/v1/submissions?external_id=1&external_id=%00", CLIENT).await.paths(), ["query external_id"]);
}
