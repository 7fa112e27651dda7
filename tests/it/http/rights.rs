//! Every route, with every role and a foreign tenant, against what the manual says of them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use hmac::{Hmac, KeyInit, Mac};
use judge_relay_api::endpoints;
use judge_relay_protocol::SubmissionId;
use serde_json::{Value, json};
use tokio_postgres::{Client, Statement};
use uuid::Uuid;

use super::other_routes::OTHER_ROUTES;
use super::{ADMIN, SOURCE, api_with, submission};
use crate::harness::app::{Answer, ApiOnly, TestApp};
use crate::harness::course::{FORM_TYPE, form_of};
use crate::harness::database::{connect, rows};
use crate::harness::engine::PATIENCE;
use crate::harness::socket::{Socket, follow, session_of, status_of};

/// In all data of the tenant `judge`.
const DATA: &str = "private-data";
/// In all error texts about its submissions.
const TENANT_ERROR: &str = "tenant-error";
/// In all error texts about the service.
const SERVICE_ERROR: &str = "service-error";

/// The first two cells of each row of a table of the manual.
fn table(heading: &str) -> impl Iterator<Item = (&'static str, &'static str)> {
    let mut blocks = include_str!("../../../docs/reference/security.md").split("\n\n");
    blocks.find(|block| block.starts_with(&format!("| {heading} |"))).unwrap().lines().skip(2).map(|row| {
        let cells: Vec<&str> = row.split('|').map(str::trim).collect();
        (cells[1], cells[2])
    })
}

#[derive(Clone, Copy, Debug)]
struct Route {
    needs: &'static str,
    method: &'static str,
    path: &'static str,
}

impl Route {
    /// From its name, such as `GET /v1/status`, with or without backticks.
    fn named(name: &'static str, needs: &'static str) -> Route {
        let (method, path) = name.trim_matches('`').split_once(' ').unwrap();
        Route { needs, method, path }
    }
}

/// The API's routes that need a token, and all others.
fn routes() -> impl Iterator<Item = Route> {
    let sections = include_str!("../../../docs/reference/routes.md").split("\n### ");
    let with_token = sections.filter_map(|section| {
        let (needs, _) = section.split_once("\nPermission: [")?.1.split_once(']')?;
        Some(Route::named(section.lines().next()?, needs))
    });
    let others =
        OTHER_ROUTES.iter().flat_map(|&(needs, names)| names.iter().map(move |&name| Route::named(name, needs)));
    with_token.chain(others)
}

/// The page of routes is generated, so it would follow a mistake in the code. These rules do not.
#[test]
fn permissions_follow_the_rules() {
    const PRIVATE_PARTS: [&str; 7] =
        ["/request", "/source", "/sources.zip", "/report", "/zip", "/cases/{number}", "/verifications/{id}"];
    for route in routes().filter(|route| route.path.starts_with("/v1/") && !route.path.ends_with("/live")) {
        let is_read = route.method == "GET";
        let expected = match route.path.split('/').skip(2).collect::<Vec<_>>()[..] {
            ["admin", "tokens" | "webhooks" | "users:erase", ..] => "manage",
            ["admin", "lanes" | "actors", ..] if !is_read => "control",
            ["admin", ..] if !is_read || PRIVATE_PARTS.iter().any(|end| route.path.ends_with(end)) => "operate",
            ["admin" | "status", ..] => "inspect",
            ["runs" | "problems", ..] => "submit",
            _ if is_read => "read",
            _ => "submit",
        };
        assert_eq!(route.needs, expected, "{route:?}");
    }
}

/// actix cannot list its routes, so those outside the API's table are read from the source.
fn mounted_in(source: &str, prefix: &str) -> Vec<String> {
    let mounts = source.split(".route(\"").skip(1).chain(source.split("resource(\"").skip(1));
    let route = |rest: &str| {
        let (path, rest) = rest.split_once('"').unwrap();
        let method = rest.split_once("web::").unwrap().1.split_once('(').unwrap().0.to_uppercase();
        format!("{method} {prefix}{}", path.trim_start_matches(prefix).replace(":.*", ""))
    };
    mounts.map(route).collect()
}

#[test]
fn every_route_is_listed() {
    let mut served: BTreeSet<String> = endpoints().iter().map(|one| format!("{} {}", one.method, one.path)).collect();
    served.extend(mounted_in(include_str!("../../../src/app/callback_endpoint.rs"), "/heng"));
    served.extend(mounted_in(include_str!("../../../crates/dashboard/src/lib.rs"), "/dashboard"));
    assert!(served.remove("GET /dashboard/{page}"));
    for line in include_str!("../../../crates/dashboard/src/pages/mod.rs").lines() {
        let Some((pattern, _)) = line.trim().strip_prefix('[').and_then(|arm| arm.split_once(']')) else { continue };
        // The binding `ref id @ ..` takes the rest of the path.
        let pattern = pattern.replace("ref ", "").replace(" @ ..", "");
        let part = |part: &str| if part.starts_with('"') { part.replace('"', "") } else { format!("{{{part}}}") };
        served.insert(format!("GET /dashboard/{}", pattern.split(", ").map(part).collect::<Vec<_>>().join("/")));
    }
    let listed: BTreeSet<String> = routes().map(|route| format!("{} {}", route.method, route.path)).collect();
    let different: Vec<_> = served.symmetric_difference(&listed).collect();
    assert!(different.is_empty(), "docs/reference/routes.md and other_routes.rs differ from the code: {different:?}");
}

#[derive(Clone, Copy, Debug)]
struct Caller {
    token: &'static str,
    /// Empty: the token is not valid.
    role: &'static str,
    tenant: &'static str,
    shared_controls: bool,
}

const fn caller(token: &'static str, role: &'static str, tenant: &'static str, shared_controls: bool) -> Caller {
    Caller { token, role, tenant, shared_controls }
}

const CALLERS: [Caller; 11] = [
    caller("", "", "", false),
    caller("made-up", "", "", false),
    caller("their-client", "client", "other", false),
    caller("their-viewer", "viewer", "other", false),
    caller("their-operator", "operator", "other", false),
    caller("their-admin", "admin", "other", true),
    caller("our-client", "client", "judge", false),
    caller("our-viewer", "viewer", "judge", false),
    caller("our-operator", "operator", "judge", true),
    caller("our-admin", "admin", "judge", false),
    caller(ADMIN, "admin", "judge", true),
];

async fn store_tokens(database: &Client) {
    for Caller { token, role, tenant, shared_controls } in CALLERS {
        if !role.is_empty() && token != ADMIN {
            let sql = format!(
                "insert into api_tokens (token_hash, name, tenant, role, shared_controls)
                 values (sha256('{token}'), '{token}', '{tenant}', '{role}', {shared_controls})"
            );
            rows(database, &sql).await;
        }
    }
}

impl Caller {
    fn may(self, needs: &str) -> bool {
        static ROLES: LazyLock<BTreeMap<&str, &str>> = LazyLock::new(|| table("Permission").collect());
        ROLES[needs].split(", ").any(|role| role == self.role) && (needs != "control" || self.shared_controls)
    }

    /// The status with which the manual says that the route refuses this caller.
    fn refusal(self, route: Route) -> Option<u16> {
        match route.needs {
            "nothing" => None,
            _ if self.role.is_empty() => Some(401),
            needs if !self.may(needs) => Some(403),
            "control" => None,
            _ if route.path.ends_with("/metrics") => (self.tenant != "judge").then_some(403),
            // A loss concerns all tenants; each sees its own part.
            _ if route.path.contains("data-losses") => None,
            _ if route.path.ends_with("users:reinstate") => (self.tenant != "judge").then_some(404),
            // Each tenant uploads its own problem of that id.
            _ if route.method == "PUT" => None,
            _ => (self.tenant != "judge" && route.path.contains('{')).then_some(404),
        }
    }

    fn assert_content(self, route: Route, text: &str) {
        let is_own = self.tenant == "judge" && route.needs != "nothing";
        let operates = is_own && self.may("operate");
        let is_environment = is_own && self.token == ADMIN;
        for (mark, may) in
            [(DATA, is_own), (SOURCE, operates), (TENANT_ERROR, operates), (SERVICE_ERROR, is_environment)]
        {
            assert!(may || !text.contains(mark), "{route:?} shows {mark} to {self:?}: {text}");
        }
        if route.path.starts_with("/dashboard/") && !self.may("control") {
            assert!(
                !text.contains("v1/admin/lanes") && !text.contains("v1/admin/actors"),
                "{route:?} has controls for {self:?}"
            );
        }
    }

    /// Calls with a bearer token, or below `/dashboard` as a browser does.
    async fn call(self, scene: &TestApp<ApiOnly>, method: &str, path: &str, body: &Value) -> Answer {
        let mac = Hmac::<sha2::Sha256>::new_from_slice(self.token.as_bytes()).unwrap();
        let form = hex::encode(mac.chain_update("judge-relay dashboard form").finalize().into_bytes());
        let (cookie, key) = (session_of(self.token), Uuid::new_v4().to_string());
        let mut headers = vec![("Cookie", &*cookie), ("X-Judge-Relay-Form", &form), ("Idempotency-Key", &key)];
        let bearer = if path.starts_with("/dashboard") { "" } else { self.token };
        let mut path = path.to_owned();
        if path.ends_with("/gradings/rejudge") || path.ends_with("/gradings/students") {
            path += if method == "DELETE" { "?course_id=c&user_id=ann" } else { "?course_id=c" };
        }
        let body = match body {
            _ if method == "PUT" => crate::harness::problems::zip_of_pairs(&[("1", "1")]),
            _ if path.ends_with("/gradebook") => b"Identifier,Name,Grade,Maximum\nParticipant 1,Ann,,10".to_vec(),
            _ if method == "POST" && path.ends_with("/gradings") => {
                path += "?course_id=c";
                headers.push(("Content-Type", FORM_TYPE));
                form_of(&[("hand_ins", &crate::harness::problems::zip_of(&[("ann_101_9001_a.pdf", "")]))])
            }
            Value::Null => Vec::new(),
            json => json.to_string().into_bytes(),
        };
        scene.send(method, &path, bearer, &headers, body).await
    }
}

/// The stored zip of one case, which is as secret as a source.
fn test_data() -> Vec<u8> {
    let folder = tempfile::tempdir().unwrap();
    for name in ["1.in", "1.out"] {
        std::fs::write(folder.path().join(name), SOURCE).unwrap();
    }
    let input = judge_relay_package::Input::Local(folder.path().into());
    let package =
        judge_relay_package::read(input, &Default::default(), &Default::default(), &Default::default()).unwrap();
    let mut zip = vec![0; package.files[0].size as usize];
    package.read_at(&package.files[0], 0, &mut zip).unwrap();
    zip
}

/// Makes one object of each kind in the tenant `judge`, all with the same id.
pub async fn objects(database: &Client) -> Uuid {
    static TEMPLATE: LazyLock<String> = LazyLock::new(|| {
        let sql = include_str!("rights.sql").replace("$request", &super::request().to_string());
        sql.replace("$zip", &hex::encode(test_data()))
    });
    let id = Uuid::now_v7();
    let sql = TEMPLATE.replace("$id", &id.to_string()).replace("$run", &SubmissionId::of_run(id).to_string());
    database.batch_execute(&sql).await.unwrap();
    id
}

/// The address of each GET route and page that a token can read, for the [`objects`] with this id.
pub fn readable_addresses(id: Uuid) -> impl Iterator<Item = String> {
    let reads = routes().filter(|route| route.is_plain() && route.method == "GET");
    reads.filter_map(move |route| route.addresses(id).pop())
}

impl Route {
    /// Is it tested with tokens alone? Callbacks and the session's own routes have their own tests below.
    fn is_plain(self) -> bool {
        let is_session = self.path.starts_with("/dashboard") && (self.needs == "nothing" || self.method == "POST");
        !is_session && !self.path.ends_with("/live") && !self.path.starts_with("/heng/")
    }

    /// Where it is served for these objects.
    fn addresses(self, id: Uuid) -> Vec<String> {
        let path = self.path.replace("lanes/{name}", "lanes/rejudge").replace("actors/{name}", "actors/OutboxPoller");
        // The sign-in page repeats its URL, so this name has no mark.
        let path = path.replace("webhooks/{name}", "webhooks/{id}");
        let path = path.replace("runs/{id}", &format!("runs/{}", SubmissionId::of_run(id)));
        let mut path = path
            .replace("{name}", &format!("{DATA}-{id}"))
            .replace("{id}", &id.to_string())
            .replace("{problem_id}", &id.to_string())
            .replace("{number}", "1")
            .replace("{generation}", "1");
        if path.ends_with("outbox/rows") || path.ends_with("relay/outbox") {
            path.push_str(&format!("?submission_id={id}"));
        }
        if path.ends_with("/sources.zip") {
            // The caller's own audit log repeats this name, so it has no mark.
            path.push_str(&format!("?problem_id={id}"));
        }
        if !path.starts_with("/v1/") { vec![path] } else { vec![format!("/dashboard/api{path}"), path] }
    }

    /// A valid body that names the objects of the tenant `judge`.
    fn body(self, caller: Caller, id: Uuid) -> Value {
        match self.path.trim_start_matches("/v1/admin/") {
            "/v1/submissions" => submission(),
            "/v1/runs" => json!({"language": "python", "source": ""}),
            "/v1/events" => super::own_events::event(),
            "/v1/submissions:batch" => json!({"items": [super::with("/idempotency_key", json!(Uuid::new_v4()))]}),
            "dead-letters:redrive" | "rejudge-batches/{id}/items:cancel" => json!({"ids": [id]}),
            "dead-letters:dismiss" | "quarantine:skip" => json!({"ids": [id], "reason": "test"}),
            "quarantine/{id}:repair" => json!({"payload": {
                "tenant": "judge", "submission_id": id, "generation": 2, "sequence": 1, "cause": "c", "message": "m",
            }}),
            "/v1/keys:cancel" => json!({"idempotency_key": Uuid::new_v4()}),
            "/v1/old-verdicts" => json!({"items": [{"idempotency_key": id, "verdict": "accepted"}]}),
            "problems/{problem_id}" if self.method == "PATCH" => json!({"time_limit_ms": 1234}),
            "users:erase" => json!({"user_id": id, "confirm": true}),
            "users:disqualify" => json!({"user_id": Uuid::new_v4()}),
            "users:reinstate" => json!({"user_id": id}),
            "cutover" => json!({"percent": 100}),
            "lanes/{name}" => json!({"weight": 2}),
            "webhooks" => json!({"name": Uuid::new_v4(), "url": "https://judge.example/"}),
            "webhooks/{name}" if self.method == "PATCH" => json!({"details": true}),
            "webhooks/{name}:repeat" | "webhooks/{name}:discard" => json!({"selection": {"state": "parked"}}),
            "actors/{name}:crash" => json!({"how": "stop"}),
            "tokens" => json!({"name": Uuid::new_v4(), "tenant": caller.tenant, "role": "client"}),
            "tokens/{name}" if self.method == "PATCH" => json!({"expires_at": "2099-01-01T00:00:00Z"}),
            path if !path.contains('{') => json!({"selection": {"ids": [id]}}),
            _ => Value::Null,
        }
    }

    /// Brings the objects into the state in which the route acts.
    async fn prepare(self, database: &Client) -> Uuid {
        let id = objects(database).await;
        if self.path.ends_with("users:erase") {
            rows(database, &format!("insert into user_stats (tenant, user_id) values ('judge', '{id}')")).await;
        }
        if self.path == "/v1/runs" {
            rows(database, "update controller_state set is_judger = true").await;
        }
        if self.path == "/v1/runs/{id}:cancel" {
            let run = SubmissionId::of_run(id);
            rows(database, &format!("update submissions set state = 'pending' where id = '{run}'")).await;
        }
        if self.path == "/v1/old-verdicts" {
            let shadow = format!(
                "update submissions set tenant = '~shadow:judge' where id = '{id}';
                 insert into submission_keys (tenant, idempotency_key, mode) values ('judge', '{id}', 'shadow')"
            );
            rows(database, &shadow).await;
        }
        if self.path.ends_with(":store-time-limit") {
            let current = format!("(select id from problem_versions where problem_id = '{id}' and number = 2)");
            rows(database, &format!("update verifications set version_id = {current} where id = '{id}'")).await;
        }
        if self.path.ends_with("/gradings/confirmation") || self.path.ends_with("/gradings/gradebook") {
            // A zero is withheld in a download of three, and goes into the gradebook otherwise.
            let batch_size = if self.path.ends_with("/confirmation") { 3 } else { 1 };
            let zero = format!(
                "update submissions
                 set state = 'judged', generation = 1, verdict = 'wrong_answer', counted_verdict = 'wrong_answer'
                 where id = '{id}';
                 update hand_ins set details = details::jsonb || jsonb_build_object('batch_size', {batch_size})
                 where submission_id = '{id}'"
            );
            rows(database, &zero).await;
        }
        if self.path.ends_with("/gradings/rejudge") || self.path.ends_with("/gradings/students") {
            let in_course = format!(
                "update gradings set course_id = 'c' where problem_id = '{id}';
                 update hand_ins set course_id = 'c', user_id = 'ann' where submission_id = '{id}'"
            );
            rows(database, &in_course).await;
        }
        if self.path.ends_with("items:cancel") {
            let waiting = format!("update rejudge_items set state = 'waiting', message = null where batch_id = '{id}'");
            rows(database, &waiting).await;
        }
        if self.path.starts_with("/v1/admin/problems/") {
            rows(database, "update rejudge_batches set state = 'cancelled'").await;
        }
        let change = match self.path.trim_start_matches("/v1/admin/") {
            "rejudge-batches/{id}:resume" => "rejudge_batches set state = 'paused'",
            "rejudge-batches/{id}:apply" => "rejudge_batches set state = 'compared', is_shadow = true",
            "rejudge-batches/{id}/items:cancel" => "rejudge_batches set is_shadow = true",
            path if path.contains("verifications") && path.ends_with(":stop") => "verifications set finished_at = null",
            "dead-letters:dismiss" => "dead_letters set generation = 1",
            "/v1/submissions/{id}:cancel" => {
                "submissions set verdict_generation = null, verdict = null, counted_verdict = null, judged_at = null"
            }
            path if path.ends_with(":exclude") => "submissions set state = 'judged', generation = 1",
            path if path.ends_with(":include") => {
                "submissions set state = 'judged', generation = 1, excluded_at = judged_at"
            }
            _ => return id,
        };
        rows(database, &format!("update {change} where id = '{id}'")).await;
        id
    }
}

async fn scene() -> (TestApp<ApiOnly>, Client) {
    let scene = api_with(super::tenants::failing_actor(SERVICE_ERROR).await).await;
    let database = connect(scene.database_url()).await;
    store_tokens(&database).await;
    (scene, database)
}

#[actix::test]
async fn every_read_shows_each_caller_only_what_the_manual_allows() {
    let (scene, database) = scene().await;
    let id = objects(&database).await;
    let mut shown = BTreeSet::new();
    for route in routes().filter(|route| route.is_plain() && route.method == "GET") {
        rows(&database, "update instances set heartbeat_at = clock_timestamp()").await;
        rows(&database, "update controller_reports set polled_at = clock_timestamp()").await;
        // The problem's open submissions keep it from being deleted.
        let allowed = if route.path.ends_with("/deletion") { 409 } else { 200 };
        for (path, caller) in route.addresses(id).iter().flat_map(|path| CALLERS.map(|caller| (path, caller))) {
            let answer = caller.call(&scene, "GET", path, &Value::Null).await;
            assert_eq!(answer.status, caller.refusal(route).unwrap_or(allowed), "{path} {caller:?}: {answer:?}");
            caller.assert_content(route, &answer.text);
            let marks =
                [DATA, SOURCE, TENANT_ERROR, SERVICE_ERROR].into_iter().filter(|mark| answer.text.contains(mark));
            shown.extend(marks.map(|mark| (caller.token, mark, route.path)));
            if caller.tenant == "other" && route.needs != "nothing" {
                let named = format!("{}?tenant=judge", path.split('?').next().unwrap());
                assert_eq!(caller.call(&scene, "GET", &named, &Value::Null).await.status, 403, "{named} {caller:?}");
            }
            if route.path.starts_with("/dashboard/") {
                assert_live(&scene, route, path, caller).await;
            }
        }
    }
    let expected = [
        ("our-client", DATA, "/v1/submissions /v1/submissions/{id} /v1/events"),
        ("our-viewer", DATA, "/v1/admin/readers /v1/status /v1/admin/problems /dashboard/problems/{id}"),
        ("our-operator", SOURCE, "/v1/admin/problems/{problem_id}/cases/{number}"),
        ("our-operator", TENANT_ERROR, "/v1/admin/verifications/{id} /dashboard/problems/{id}"),
        ("our-operator", SOURCE, "/v1/admin/submissions/{id}/request /v1/admin/dead-letters/{id}"),
        ("our-operator", TENANT_ERROR, "/v1/submissions/{id} /v1/admin/dead-letters /v1/admin/quarantine"),
        (
            "our-operator",
            TENANT_ERROR,
            "/v1/admin/outbox/rows /v1/admin/rejudge-batches/{id} /dashboard/submissions/{id}",
        ),
        ("our-operator", TENANT_ERROR, "/v1/admin/rejudge-batches/{id}/items"),
        (ADMIN, SERVICE_ERROR, "/v1/status /v1/submissions/{id} /v1/admin/actors /dashboard/ /dashboard/actors"),
    ];
    for (token, mark, paths) in expected {
        paths
            .split(' ')
            .for_each(|path| assert!(shown.contains(&(token, mark, path)), "{path} hides {mark} from {token}"));
    }
}

async fn assert_live(scene: &TestApp<ApiOnly>, route: Route, path: &str, caller: Caller) {
    let is_complete = |text: &str| text.contains("\n\n") || text.contains("problem+json");
    let text = follow(&scene.url(""), path, caller.token).await.read_until(is_complete).await;
    // Once the stream is open, a refusal is an event with the error page.
    let in_page = text.split_once("data-status=\"").map(|(_, rest)| rest[..3].parse().unwrap());
    assert_eq!(status_of(&text) == 200, caller.may("inspect"), "{path} {caller:?}: {text}");
    assert_eq!(in_page.unwrap_or(status_of(&text)), caller.refusal(route).unwrap_or(200), "{path} {caller:?}: {text}");
    caller.assert_content(route, &text);
}

/// Changes with every write to the objects, and with every action on record for their tenant that a role allowed.
const VERSIONS: &str = "
    select row(
        (select xmin from submissions where id = $1::text::uuid),
        (select xmin from dead_letters where id = $1::text::uuid),
        (select xmin from rejudge_batches where id = $1::text::uuid),
        (select xmin from event_replays where id = $1::text::uuid),
        (select xmin from webhook_endpoints where id = $1::text::uuid),
        (select memory from hand_ins where submission_id = $1::text::uuid),
        array(select xmin from outbox_events where aggregate_id = $1::text::uuid order by event_id),
        array(select xmin from api_tokens where name = $2 order by token_hash),
        (select count(*) from operator_actions where tenant = 'judge' and details -> 'caller_role' is null),
        (select count(*) from submissions where tenant = 'judge'),
        (select row(count(*), max(updated_at))::text from submissions where tenant = '~shadow:~shadow:judge'),
        (select count(*) from own_events where tenant = 'judge'),
        (select count(old_verdict) from submission_keys)
    )::text";

/// The [`objects`] with one id, and their [`VERSIONS`] at one moment.
struct Snapshot {
    id: Uuid,
    versions: String,
}

impl Snapshot {
    async fn take(database: &Client, versions: &Statement, id: Uuid) -> Snapshot {
        let row = database.query_one(versions, &[&id.to_string(), &format!("{DATA}-{id}")]).await.unwrap();
        Snapshot { id, versions: row.get(0) }
    }
}

#[actix::test]
async fn every_write_is_done_only_for_the_callers_that_the_manual_allows() {
    let (scene, database) = scene().await;
    let versions = database.prepare(VERSIONS).await.unwrap();
    for route in routes().filter(|route| route.is_plain() && route.method != "GET") {
        // A refused call leaves its objects to the next one.
        let mut untouched = None;
        for (caller, mount) in CALLERS.into_iter().flat_map(|caller| [(caller, 0), (caller, 1)]) {
            let before = match untouched.take() {
                Some(snapshot) => snapshot,
                None => Snapshot::take(&database, &versions, route.prepare(&database).await).await,
            };
            let path = &route.addresses(before.id)[mount];
            let body = route.body(caller, before.id);
            let answer = caller.call(&scene, route.method, path, &body).await;
            let refusal = Some(answer.status).filter(|status| *status >= 300);
            assert_eq!(refusal, caller.refusal(route), "{path} {caller:?}: {answer:?}");
            caller.assert_content(route, &answer.text);
            if caller.tenant == "other" {
                caller.call(&scene, route.method, &format!("{path}?tenant=judge"), &body).await.problem(403);
            }
            let acts = refusal.is_none() && caller.tenant == "judge" && route.needs != "control";
            let after = Snapshot::take(&database, &versions, before.id).await;
            assert_eq!(after.versions != before.versions, acts, "{path} {caller:?}: {answer:?}");
            untouched = refusal.is_some().then_some(after);
        }
    }
}

#[actix::test]
async fn callbacks_and_sessions_follow_the_manual_whatever_token_is_sent() {
    let service = TestApp::builder().serve().await;
    store_tokens(&service.database.client).await;
    let id = service.submit("key", "// verdict: ac").await;
    let live = crate::events::feed::live_url(&service, &id).await;
    service.fake().wait_until(PATIENCE, |journal| journal.jobs().next().is_some()).await.unwrap();
    let [update, finish] = service.fake().with_journal(|journal| {
        let job = journal.jobs().next().unwrap();
        [&job.update_url, &job.finish_url].map(|url| url.replace(&service.base, ""))
    });
    for (route, caller) in
        routes().filter(|route| !route.is_plain()).flat_map(|route| CALLERS.map(|caller| (route, caller)))
    {
        let (method, token, path) = (route.method, caller.token, route.path.to_owned());
        let cases = match (route.needs, route.path) {
            // tests/it/problems/judging.rs has valid tickets.
            ("ticket", "/heng/file/{version}/{sha256}") => vec![(format!("/heng/file/{id}/{}", "0".repeat(64)), 404)],
            ("ticket", _) => vec![(live.clone(), 200), (path.replace("{id}", &id), 404)],
            ("nothing", "/v1/submissions/{id}/live") => vec![(live.clone(), 204)],
            ("signature", path) => {
                let signed = if path.contains("update") { &update } else { &finish };
                vec![(signed.clone(), 200), (signed.replace("g=1", "g=2"), 404)]
            }
            (needs, "/dashboard/sign-in") => vec![(path, if caller.may(needs) { 303 } else { 401 })],
            ("nothing", "/dashboard") => vec![(path, 308)],
            ("nothing", "/dashboard/translate") => vec![(path, 200)],
            ("nothing", "/dashboard/look" | "/dashboard/sign-out") => vec![(path, 303)],
            ("nothing", "/dashboard/assets/{name}") => vec![(path.replace("{name}", "icon.svg"), 200)],
            ("nothing", "/dashboard/manual/{path}") => vec![(path.replace("{path}", "README.md"), 200)],
            ("nothing", "/heng/proof/{key_id}/{question}") => {
                vec![(format!("/heng/proof/demo/{}", Uuid::new_v4()), 200)]
            }
            _ => panic!("{route:?} needs a case here"),
        };
        let token = if token == ADMIN { judge_relay_lab::variables::ADMIN_TOKEN } else { token };
        for (path, status) in cases {
            let body = format!("form=x&token={token}");
            let request = format!(
                "{method} {path} HTTP/1.1\r\nHost: test\r\nConnection: close\r\nAuthorization: Bearer {token}\r\n\
                 Content-Type: application/x-www-form-urlencoded\r\nContent-Length: {}\r\n\r\n{body}",
                body.len()
            );
            let head = Socket::open(&service.base, &request).await.head().await;
            assert_eq!(status_of(&head), status, "{path} {caller:?}: {head}");
            let is_signed_in = path.ends_with("sign-in") && status == 303;
            assert_eq!(head.contains("set-cookie"), is_signed_in, "{path} {caller:?}: {head}");
        }
    }
}
