//! The resource limits of `docs/reference/security.md`, on a real process.

use futures_util::StreamExt;
use futures_util::future::join_all;
use futures_util::stream::FuturesUnordered;
use judge_relay_lab::variables::ADMIN_TOKEN;
use serde_json::{Value, json};

use crate::harness::app::{Processes, TestApp};
use crate::harness::database::{connect, rows, until};
use crate::harness::socket::{Socket, follow, status_of};
use crate::harness::wait::{until_contains, until_equal};

const MIB: usize = 1 << 20;
const NEVER: &str = "600000";
const SIGN_IN: &str =
    "POST /dashboard/sign-in HTTP/1.1\r\nHost: test\r\nContent-Type: application/x-www-form-urlencoded\r\n";
const CHUNKED: &str = "Transfer-Encoding: chunked\r\n\r\n1\r\na\r\n";

/// Sends the head of a batch.
async fn batch(service: &TestApp<Processes>, token: &str, tenant: &str, bytes: usize) -> Socket {
    let head = format!(
        "POST /v1/submissions:batch?tenant={tenant} HTTP/1.1\r\nHost: test\r\nAuthorization: Bearer {token}\r\n\
         Content-Type: application/json\r\nContent-Length: {bytes}\r\n\r\n"
    );
    Socket::open(&service.base, &head).await
}

async fn until_metric(service: &TestApp<Processes>, name: &str, value: usize) {
    until_contains(&format!("judge_relay_{name} {value}\n"), async || service.get("/metrics", ADMIN_TOKEN).await.text)
        .await;
}

/// Makes an authenticated request, which leaves the connection open.
async fn authenticate(socket: &mut Socket) {
    socket
        .send(&format!("HEAD /v1/admin/lanes HTTP/1.1\r\nHost: test\r\nAuthorization: Bearer {ADMIN_TOKEN}\r\n\r\n"))
        .await;
    let head = socket.head().await;
    assert!(status_of(&head) == 200 && !head.contains("connection: close"), "{head}");
}

#[actix::test]
async fn bodies_share_a_budget_of_which_a_tenant_gets_half() {
    let service = TestApp::builder()
        .variable("JUDGE_RELAY_BODY_BYTES", "16777216")
        .variable("JUDGE_RELAY_BODY_TIMEOUT_MS", NEVER)
        .serve()
        .await;
    let first = batch(&service, ADMIN_TOKEN, "a", 8 * MIB).await;
    until_metric(&service, "http_body_bytes", 8 * MIB).await;
    let mut refused = batch(&service, ADMIN_TOKEN, "a", 2).await;
    refused.send("{}").await;
    let refused = refused.head().await;
    assert!(status_of(&refused) == 503 && refused.contains("retry-after: 2"), "{refused}");
    service.submit("of-another-tenant", "// verdict: ac").await;
    let second = batch(&service, ADMIN_TOKEN, "b", 8 * MIB).await;
    until_metric(&service, "http_body_bytes", 16 * MIB).await;
    assert_eq!(status_of(&batch(&service, ADMIN_TOKEN, "c", 2).await.head().await), 503);
    assert_eq!(status_of(&batch(&service, "made-up", "c", MIB).await.head().await), 401);
    drop((first, second));
    until_metric(&service, "http_body_bytes", 0).await;
}

/// Sends 64 batches of 8 MiB at once, each for another tenant. Returns how many were taken.
async fn full_batches(service: &TestApp<Processes>) -> usize {
    let request = crate::delivery::journey::request(&"x".repeat(82_000));
    let item =
        |n: usize| json!({"idempotency_key": n.to_string(), "problem_id": "p", "user_id": "u", "request": request});
    let mut body = json!({"items": (0..100).map(item).collect::<Vec<Value>>()}).to_string();
    body.push_str(&" ".repeat(8 * MIB - body.len()));
    let mut sockets = Vec::new();
    for tenant in 0..64 {
        sockets.push(batch(service, ADMIN_TOKEN, &tenant.to_string(), body.len()).await);
    }
    let statuses = join_all(sockets.iter_mut().map(async |socket| {
        socket.send(&body).await;
        status_of(&socket.head().await)
    }));
    let statuses = statuses.await;
    assert!(statuses.iter().all(|status| [200, 503].contains(status)), "{statuses:?}");
    statuses.iter().filter(|status| **status == 200).count()
}

#[actix::test]
#[ignore = "slow"]
async fn sixty_four_full_batches_at_once_stay_below_the_stated_memory() {
    let service = TestApp::builder().serve().await;
    service.send("POST", "/v1/admin/lanes/default:pause", ADMIN_TOKEN, &[], "").await;
    full_batches(&service).await;
    let peak = service.peak_memory_mib();
    assert!(peak < 400, "{peak} MiB");
    until_metric(&service, "http_body_bytes", 0).await;
}

#[actix::test]
#[ignore = "slow"]
async fn waits_and_bodies_at_their_limits_stay_below_the_sum_of_the_formula() {
    use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
    let files = getrlimit(Resource::Nofile).maximum;
    setrlimit(Resource::Nofile, Rlimit { current: files, maximum: files }).unwrap();
    // A busy machine cannot open the default number of long polls before the first of them ends.
    let variables = [("JUDGE_RELAY_RESERVE_MIN", "16"), ("JUDGE_RELAY_WAITS_MAX", "2000")];
    let saved_mib = (10_000 - 2_000) * 64 / 1024;
    let service = TestApp::builder().variables(&variables).serve().await;
    let database = connect(service.database_url()).await;
    for key in 0..16 {
        service.submit(&key.to_string(), "// verdict: never").await;
    }
    until(&database, "select count(*) from judge_attempts where state = 'accepted'", "16").await;
    let urls: Vec<String> =
        service.fake().with_journal(|journal| journal.jobs().map(|job| job.finish_url.clone()).collect());
    rows(&database, "update lanes set paused = true").await;

    let parked = "insert into submissions (id, tenant, idempotency_key, user_id, problem_id, lane, state)
                  select gen_random_uuid(), 'w' || n % 2, n, 'u', 'p', 'default', 'parked' from generate_series(1, 2000) n
                  returning '/v1/submissions/' || id || '?wait=60&tenant=' || tenant";
    let without_waits = service.peak_memory_mib();
    let mut waits = Vec::new();
    for paths in rows(&database, parked).await.chunks(250) {
        for path in paths {
            // The second request keeps the wait open on a machine that needs over a minute for all.
            let head = format!("GET {path} HTTP/1.1\r\nHost: test\r\nAuthorization: Bearer {ADMIN_TOKEN}\r\n\r\n");
            waits.push(Socket::open(&service.base, &head.repeat(2)).await);
        }
        until_metric(&service, "http_waits_open", waits.len()).await;
    }
    let with_waits = service.peak_memory_mib();
    // The formula has 64 KiB for a wait. One with a second request takes about 70 in an unoptimised build.
    assert!(with_waits < without_waits + 2_000 * 96 / 1024, "from {without_waits} to {with_waits} MiB");

    let extra = json!({"user": {"compileMessage": "x".repeat(10 * MIB - 200)}});
    let result = json!({"result": {"cases": [{"kind": "WrongAnswer"}], "extra": extra}}).to_string();
    let finishes = join_all(urls.iter().map(|url| service.try_send("POST", url, ADMIN_TOKEN, &[], &result)));
    let (finishes, batches) = tokio::join!(finishes, full_batches(&service));
    let finishes = finishes.iter().flatten().filter(|answer| answer.status == 200).count();
    let peak = service.peak_memory_mib();
    println!(
        "{without_waits} MiB at first, {with_waits} MiB with the waits, {peak} MiB with all; \
         {batches} batches and {finishes} finishes were stored"
    );
    let manual = include_str!("../../../docs/operating/performance.md").split_once("| Total | | ").unwrap().1;
    assert!(peak + saved_mib < manual.split(' ').next().unwrap().replace(',', "").parse().unwrap(), "{peak} MiB");
}

#[actix::test]
#[ignore = "slow"]
async fn an_invalid_batch_does_not_grow_in_memory_or_in_its_answer() {
    let service = TestApp::builder().serve().await;
    let before = service.peak_memory_mib();
    let many = |item: &str, count: usize| format!("{item},").repeat(count - 1) + item;
    let cases = |cases: String| format!(r#"{{"items":[{{"request":{{"test":{{"cases":[{cases}]}}}}}}]}}"#);
    let nested = |open: &str, inner: String, close: &str| cases(open.repeat(450) + &inner + &close.repeat(450));
    for (body, rule) in [
        (format!(r#"{{"items":[{}]}}"#, many("0", 4_000_000)), "(it has 4000000)"),
        (format!("{{{}}}", many(r#""a":0"#, 1_300_000)), "only once"),
        (cases(many("0", 2_000_000)), "more than 60000 values"),
        (nested("[", many("{}", 50_000), "]"), "more problems"),
        (nested(&format!(r#"{{"{}":"#, r"\u0001".repeat(64)), format!("[{}]", many("0.5", 500)), "}"), "more problems"),
    ] {
        let json = [("Content-Type", "application/json")];
        let answer = service.send("POST", "/v1/submissions:batch", ADMIN_TOKEN, &json, &body).await;
        assert!(answer.text.contains(rule) && answer.text.len() < 50_000, "{answer:?}");
        let grown = service.peak_memory_mib().saturating_sub(before);
        assert!(grown < 80, "{rule}: {grown} MiB");
    }
}

#[actix::test]
async fn slow_headers_and_bodies_lose_their_connection_and_their_bytes() {
    let service = TestApp::builder()
        .variable("JUDGE_RELAY_ANONYMOUS_TIMEOUT_MS", "2000")
        .variable("JUDGE_RELAY_BODY_TIMEOUT_MS", "500")
        .serve()
        .await;
    let mut kept = Socket::open(&service.base, "").await;
    authenticate(&mut kept).await;
    let mut slow = vec![
        (batch(&service, ADMIN_TOKEN, "a", MIB).await, 408),
        (Socket::open(&service.base, "").await, 408),
        (Socket::open(&service.base, "GET /healthz HTTP/1.1\r\nHo").await, 408),
        (Socket::open(&service.base, "GET /healthz HTTP/1.1\r\nHost: test\r\n\r\nGET /hea").await, 200),
    ];
    for (request, status) in [
        (format!("{SIGN_IN}Content-Length: 100\r\n\r\ntoken="), 408),
        (format!("{SIGN_IN}{CHUNKED}"), 408),
        (format!("POST /v1/submissions HTTP/1.1\r\nHost: test\r\n{CHUNKED}"), 401),
        (format!("POST /heng/finish/a/b HTTP/1.1\r\nHost: test\r\n{CHUNKED}"), 404),
        ("POST /heng/finish/a/b HTTP/1.1\r\nHost: test\r\nContent-Length: 0\r\n\r\n".to_owned(), 404),
    ] {
        // As behind a proxy, where another caller has used the connection before.
        let mut reused = Socket::open(&service.base, "").await;
        authenticate(&mut reused).await;
        reused.send(&request).await;
        slow.extend([(reused, status), (Socket::open(&service.base, &request).await, status)]);
    }
    for (case, (mut socket, status)) in slow.into_iter().enumerate() {
        let answer = socket.until_closed().await;
        assert!(answer.is_empty() || answer.contains("connection: close"), "case {case}: {answer}");
        // The limit of the whole connection may come first.
        assert!(status_of(&answer) == status || status == 408 && answer.is_empty(), "case {case}: {answer}");
    }
    until_metric(&service, "http_limited_total{limit=\"body_time\"}", 1).await;
    until_metric(&service, "http_body_bytes", 0).await;
    authenticate(&mut kept).await;
}

#[actix::test]
async fn idle_anonymous_connections_are_limited_and_keep_nobody_out() {
    let service = TestApp::builder()
        .variable("JUDGE_RELAY_ANONYMOUS_CONNECTIONS", "8")
        .variable("JUDGE_RELAY_ANONYMOUS_TIMEOUT_MS", NEVER)
        .serve()
        .await;
    let mut kept = Socket::open(&service.base, "").await;
    authenticate(&mut kept).await;
    let mut idle = join_all((0..40).map(|_| Socket::open(&service.base, "GET /"))).await;
    let closing: FuturesUnordered<_> = idle.iter_mut().map(Socket::until_closed).collect();
    closing.take(32).count().await;
    for path in ["/healthz", "/readyz", "/metrics"] {
        assert_eq!(service.get(path, ADMIN_TOKEN).await.status, 200);
    }
    service.submit("key", "// verdict: ac").await;
    until(&service.database.client, "select state from submissions", "judged").await;
    authenticate(&mut kept).await;
    let signed = service.fake().with_journal(|journal| journal.jobs().next().unwrap().finish_url.clone());
    assert!(
        !service.send("POST", &signed, ADMIN_TOKEN, &[], "{}").await.closes(),
        "a signed callback is not anonymous"
    );
}

#[actix::test]
async fn live_updates_have_places_for_each_token_and_tenant() {
    let service = TestApp::builder().serve().await;
    let tokens = "insert into api_tokens (token_hash, name, tenant, role)
                  select sha256(name::bytea), name, 'one', 'viewer' from unnest(array['a', 'b', 'c']) name";
    rows(&connect(service.database_url()).await, tokens).await;
    let open = async |token: &str| {
        let mut socket = follow(&service.base, "/dashboard/lanes", token).await;
        (status_of(&socket.head().await), socket)
    };
    let mut pages = Vec::new();
    for (token, count, status) in
        [("made-up", 3, 401), ("a", 32, 200), ("a", 2, 503), ("b", 32, 200), ("c", 1, 503), (ADMIN_TOKEN, 1, 200)]
    {
        for _ in 0..count {
            pages.push(open(token).await);
            assert_eq!(pages.last().unwrap().0, status, "{token}");
        }
    }
    drop(pages);
    until_equal("a page after the others were closed", 200, async || open("a").await.0).await;
}
