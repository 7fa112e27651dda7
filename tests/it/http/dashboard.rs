//! The dashboard without a browser: who gets in, what each role is shown, and what keeps other sites out. How it works in a browser is in
//! `tests/it/browser`.

use std::collections::HashMap;

use futures_util::StreamExt;
use http_body_util::BodyExt;
use judge_relay_lab::sql::baseline;
use judge_relay_store::delivery::instances;
use serde_json::{Value, json};
use url::Url;
use uuid::Uuid;

use super::operators::{OPERATOR, RECORD, scene};
use super::{ADMIN, CLIENT, SOURCE, api_without_stores, token_row};
use crate::harness::app::{Answer, ApiOnly, TestApp, open};
use crate::harness::wait::until_equal;

const VIEWER: &str = "viewer-secret-token";
const FORM: (&str, &str) = ("Content-Type", "application/x-www-form-urlencoded");

impl TestApp<ApiOnly> {
    async fn sign_in(&self, token: &str, headers: &[(&str, &str)]) -> Answer {
        let headers = [&[FORM], headers].concat();
        self.send("POST", "/dashboard/sign-in", "", &headers, format!("token={token}&to=lanes")).await
    }

    /// The cookie as the browser sends it.
    pub async fn session(&self, token: &str) -> String {
        let answer = self.sign_in(token, &[]).await;
        assert_eq!((answer.status, answer.header("location")), (303, Some("./lanes")), "{answer:?}");
        let cookie = answer.header("set-cookie").expect("a cookie");
        cookie.split(';').next().expect("its value").to_owned()
    }

    pub async fn page(&self, session: &str, page: &str) -> Answer {
        self.send("GET", &format!("/dashboard/{page}"), "", &[("Cookie", session)], "").await
    }
}

/// The values of an attribute.
pub(super) fn values<'a>(page: &'a str, attribute: &str) -> Vec<&'a str> {
    page.split(&format!(" {attribute}=\"")).skip(1).filter_map(|rest| rest.split('"').next()).collect()
}

#[actix::test]
async fn the_token_is_kept_where_no_script_reads_it_and_no_page_shows_it() {
    let scene = scene().await;
    let cookie = scene.sign_in(OPERATOR, &[]).await.header("set-cookie").expect("a cookie").to_owned();
    assert!(cookie.contains("; HttpOnly; SameSite=Strict") && !cookie.contains("Secure"), "{cookie}");
    assert!(!cookie.contains("Path"), "it must hold for the folder that the browser sees, behind any proxy: {cookie}");
    let over_tls = scene.sign_in(OPERATOR, &[("X-Forwarded-Proto", "https")]).await;
    assert!(over_tls.header("set-cookie").is_some_and(|cookie| cookie.contains("; Secure")), "{over_tls:?}");
    let session = scene.session(OPERATOR).await;
    let kept = session.split_once('=').expect("a value").1;
    for page in ["", "lanes", "submissions"] {
        let text = scene.page(&session, page).await.text;
        assert!(!text.contains(OPERATOR) && !text.contains(kept), "{page} shows the token");
    }
}

#[actix::test]
async fn only_people_get_in_and_a_revoked_token_ends_the_session() {
    let scene = scene().await;
    for (token, said) in [("made-up", "was revoked or has expired"), (CLIENT, "for your site&#39;s backend")] {
        let answer = scene.sign_in(token, &[]).await;
        assert_eq!((answer.status, answer.header("set-cookie")), (401, None), "{answer:?}");
        assert!(answer.text.contains(said) || answer.text.contains(&said.replace("&#39;", "'")), "{}", answer.text);
    }
    let bearer = scene.get("/dashboard/", OPERATOR).await;
    assert_eq!(bearer.status, 401, "a browser's page is no way around the cookie");
    let session = scene.session(OPERATOR).await;
    assert_eq!(scene.page(&session, "lanes").await.status, 200);
    let name = "/v1/admin/tokens/operator%20of%20judge";
    assert_eq!(scene.send("DELETE", name, ADMIN, &[], "").await.status, 204);
    let after = scene.page(&session, "lanes").await;
    assert_eq!((after.status, values(&after.text, "name").contains(&"token")), (401, true), "{}", after.text);
}

#[actix::test]
async fn nothing_is_done_for_another_site() {
    let scene = scene().await;
    let session = scene.session(OPERATOR).await;
    let page = scene.page(&session, "lanes").await;
    let form = values(&page.text, "data-form")[0].to_owned();
    let pause = async |headers: &[(&str, &str)]| {
        let headers = [&[("Cookie", &*session)], headers].concat();
        scene.send("POST", "/dashboard/api/v1/admin/lanes/default:pause", "", &headers, "").await
    };
    let refused = pause(&[]).await.problem(403);
    assert_eq!(refused["type"], "urn:judge-relay:not-from-our-pages");
    pause(&[("X-Judge-Relay-Form", "made-up")]).await.problem(403);
    assert_eq!(scene.one(RECORD).await, "");
    assert_eq!(pause(&[("X-Judge-Relay-Form", &form)]).await.json()["paused"], true);
    assert_eq!(scene.one(RECORD).await, "operator of judge: lane.pause: done: 1");
    let sign_out = async |header: (&str, &str)| {
        scene.send("POST", "/dashboard/sign-out", "", &[header, ("Cookie", &*session)], "").await
    };
    for header in [("Sec-Fetch-Site", "same-site"), ("Origin", "https://other.test")] {
        let refused = sign_out(header).await;
        assert_eq!((refused.status, refused.header("set-cookie")), (403, None));
    }
    let signed_out = sign_out(("Sec-Fetch-Site", "same-origin")).await;
    assert!(signed_out.header("set-cookie").is_some_and(|cookie| cookie.contains("Max-Age=0")));
    let policy = page.header("content-security-policy").expect("a policy");
    assert!(policy.contains("script-src 'self'") && !policy.contains("unsafe"), "{policy}");
    let from_a_mail = scene.send("GET", "/dashboard/lanes", "", &[("Sec-Fetch-Site", "cross-site")], "").await;
    assert!(from_a_mail.text.contains("http-equiv=\"refresh\""), "{}", from_a_mail.text);
}

#[actix::test]
async fn links_lead_on_and_keep_the_query_and_the_tenant() {
    let scene = scene().await;
    for (page, target) in
        [("sign-in", "./"), ("manual/", "../manual/docs/README.md"), ("manual", "./manual/docs/README.md")]
    {
        assert_eq!(scene.page("a=b", page).await.header("location"), Some(target), "{page}");
    }
    let form = scene.page("a=b", "audit?q=pause").await;
    assert!(form.text.contains("language=zh&amp;to=audit%3Fq%3Dpause"), "{}", form.text);

    let session = scene.session(ADMIN).await;
    let missing = scene.page(&session, "webhooks/none?tenant=other").await.text;
    assert!(missing.contains(r#"<a href="../?tenant=other">Overview</a>"#), "{missing}");
    assert!(missing.contains(r#"<option value="other">"#) && !missing.contains("unknown-tenant"), "{missing}");
    assert!(scene.page(&session, "lanes?tenant=ohter").await.text.contains("unknown-tenant"));
    assert!(!scene.page(&scene.session(OPERATOR).await, "lanes").await.text.contains("<datalist"));
}

#[actix::test]
async fn a_problem_opens_by_any_id() {
    let scene = scene().await;
    let session = scene.session(OPERATOR).await;
    for (id, path, root) in [
        ("week1/a", "week1/a", "../../"),
        ("a/cases/1", "a%2Fcases%2F1", "../"),
        ("ö? %41", "%C3%B6%3F%20%2541", "../"),
    ] {
        crate::harness::problems::upload_pairs(&scene.pool, "judge", id, &[("1", "1")]).await;
        let page = scene.page(&session, &format!("problems/{path}")).await;
        assert!(page.status == 200 && page.text.contains(&format!("<title>{id}")), "{page:?}");
        assert_eq!(values(&page.text, "data-root"), [root]);
    }
    for unknown in ["problems/week1/b", "problems/%00", "problems/"] {
        assert_eq!(scene.page(&session, unknown).await.status, 404, "{unknown}");
    }
}

/// Nothing judges here: a batch that only compares is made to look as if all was judged again, with one difference.
const COMPARED: &str = "
    with batch as (
        update rejudge_batches set state = 'compared' where is_shadow and state = 'running' returning id
    ), item as (
        insert into rejudge_items (batch_id, submission_id, state, generation, verdict_before, verdict_after)
        select id, gen_random_uuid(), 'judged', 1, 'accepted', 'wrong_answer' from batch
    )
    select id::text from batch";

/// Every page, with something on it. The last one has the differences of a batch that only compares.
async fn pages(scene: &TestApp<ApiOnly>) -> Vec<String> {
    let id = scene.parked("k").await;
    let dead_letter = scene.get("/v1/admin/dead-letters", OPERATOR).await.json()["items"][0]["id"].clone();
    let batch = scene.act(OPERATOR, "/v1/admin/rejudge-batches", &json!({"selection": {"problem_id": "p"}})).await;
    let replay = scene.act(OPERATOR, "/v1/admin/event-replays", &json!({"selection": {"problem_id": "p"}})).await;
    let id_of = |value: &Value| value.as_str().expect("an id").to_owned();
    let mut pages: Vec<String> = [
        "",
        "submissions",
        "submissions?problem_id=p&user_id=",
        "submissions?from=2026-01-31T12:00&to=",
        "dead-letters",
        "dead-letters?state=all",
        "quarantine",
        "problems",
        "rejudges",
        "replays",
        "disqualifications",
        "lanes",
        "actors",
        "relay",
        "relay/outbox",
        "relay/outbox?destination=events&state=due",
        "charts?span=day",
        "audit?action=lane",
    ]
    .map(str::to_owned)
    .to_vec();
    let problem = crate::harness::problems::upload_pairs(&scene.pool, "judge", "uploaded", &[("1", "1")]).await;
    pages.push(format!("problems/{}", problem.current.id));
    pages.push(format!("submissions/{id}"));
    pages.push(format!("submissions/{id}/request"));
    pages.push(format!("relay/outbox/{}", scene.one("select event_id::text from outbox_events limit 1").await));
    pages.push(format!("dead-letters/{}", id_of(&dead_letter)));
    pages.push(format!("rejudges/{}", id_of(&batch.json()["id"])));
    pages.push(format!("replays/{}", id_of(&replay.json()["id"])));
    let shadow = json!({"selection": {"problem_id": "p"}, "shadow": true});
    assert_eq!(scene.act(OPERATOR, "/v1/admin/rejudge-batches", &shadow).await.status, 201);
    pages.push(format!("rejudges/{}", scene.one(COMPARED).await));
    pages
}

/// The number of finished submissions. A page may read only those that it lists.
const HISTORY: usize = 30_000;
const HISTORY_IS_SETTLED: &str = "
    with mark as (
        insert into stream_marks (destination, settled_until)
        select destination, clock_timestamp() from unnest(array['events', 'judge:default']) as destination
        on conflict (destination) do update set settled_until = excluded.settled_until returning 1
    )
    select count(*)::text from mark";
/// A session reports its read statistics when it ends at the latest; the remaining one is asked to flush them.
const ENDED: &str = "
    select count(pg_terminate_backend(pid))::text from pg_stat_activity
    where datname = current_database() and pid <> pg_backend_pid()";
const FORGOTTEN: &str = "select pg_stat_reset()::text";
const READ: &str = "
    select coalesce(string_agg(relname || ' ' || coalesce(seq_tup_read, 0) + coalesce(idx_tup_fetch, 0), ', '), '')
    from pg_stat_user_tables where coalesce(seq_tup_read, 0) + coalesce(idx_tup_fetch, 0) > 10000";

impl TestApp<ApiOnly> {
    /// Waits until all sessions have reported their read statistics.
    async fn statistics_are_flushed(&self) {
        until_equal(ENDED, "0", async || self.one(ENDED).await).await;
        self.one("select pg_stat_force_next_flush()::text").await;
    }
}

#[actix::test]
async fn no_page_reads_a_history_that_it_does_not_show() {
    let scene = scene().await;
    let session = scene.session(OPERATOR).await;
    let pages = pages(&scene).await;
    baseline::finished(&scene.pool, "judge", 1, HISTORY).await.expect("rows");
    baseline::vacuum(&scene.pool).await.expect("statistics");
    instances::heartbeat(&scene.pool, Uuid::new_v4(), "test").await.expect("a row");
    assert_eq!(scene.one(HISTORY_IS_SETTLED).await, "2");
    for page in pages {
        scene.statistics_are_flushed().await;
        scene.one(FORGOTTEN).await;
        // The service's thread learns that its connections were closed in the turn in which it answers anything, but perhaps after the answer.
        assert_eq!(scene.get("/healthz", "").await.status, 200);
        assert_eq!(scene.page(&session, &page).await.status, 200, "{page}");
        scene.statistics_are_flushed().await;
        assert_eq!(scene.one(READ).await, "", "rows read for the page /{page}");
    }
}

#[actix::test]
async fn operators_see_every_page_and_all_that_leads_on_is_relative() {
    let scene = scene().await;
    let session = scene.session(OPERATOR).await;
    let has_first_steps = async || scene.page(&session, "").await.text.contains("Get started");
    assert!(has_first_steps().await);
    for page in pages(&scene).await {
        for language in ["en", "zh"] {
            let cookies = format!("{session}; judge-relay-language={language}");
            let answer = scene.page(&cookies, &page).await;
            assert_eq!(answer.status, 200, "{page}: {}", answer.text);
            assert!(answer.text.contains(&format!("<html lang=\"{language}\"")), "{page}");
            let buttons = answer.text.split("<button").skip(1).filter_map(|rest| rest.split("</button>").next());
            let mut actions = buttons.chain(values(&answer.text, "data-confirm"));
            assert_eq!(actions.find(|label| label.contains("取消")), None, "{page}: that reads as \"do nothing\"");
            for attribute in ["href", "src", "action", "data-url", "data-then"] {
                let absolute =
                    values(&answer.text, attribute).into_iter().find(|to| to.starts_with('/') || to.contains("://"));
                assert_eq!(absolute, None, "{page} would leave the proxy's prefix");
            }
            assert_eq!(
                (answer.text.matches(" style=").count(), answer.text.matches(" onclick=").count()),
                (0, 0),
                "{page}"
            );
        }
    }
    assert!(!has_first_steps().await);
    let pages = pages(&scene).await;
    let request = pages.iter().find(|page| page.ends_with("/request")).expect("the page of a program");
    let program = scene.page(&session, request).await;
    assert!(program.text.contains(SOURCE), "{}", program.text);
    assert_eq!(scene.page(&session, "nowhere").await.status, 404);
    assert_eq!(scene.page(&session, "tokens").await.status, 403, "for administrators");
    assert_eq!(scene.page(&session, "submissions?state=lost").await.status, 422);
}

/// Where a page's relative links and pictures lead.
fn targets(base: &Url, page: &str) -> Vec<Url> {
    let links = values(page, "href").into_iter().chain(values(page, "src"));
    links.filter(|link| !link.starts_with("https://")).map(|link| base.join(link).expect("a link")).collect()
}

/// After you edit a page, touch `crates/dashboard/build.rs`, or a debug build keeps its old copy of the manual.
#[actix::test]
async fn every_help_link_and_every_link_in_the_manual_resolves_without_a_token() {
    let scene = scene().await;
    let session = scene.session(ADMIN).await;
    let overview = scene.page(&session, "").await;
    let policy = overview.header("content-security-policy").expect("a policy");
    let root = Url::parse(&scene.url("/dashboard/")).expect("a URL");
    let menu = overview.text.split("<nav").nth(1).and_then(|rest| rest.split("</nav>").next()).expect("the menu");
    let mut links = Vec::new();
    for page in values(menu, "href").into_iter().chain(["./settings", "./submissions/x", "./runs/x"]) {
        let text = scene.page(&session, &page[2..]).await.text;
        assert!(values(&text, "id").contains(&"help"), "{page}");
        links.extend(targets(&root.join(page).expect("a link"), &text));
    }
    let mut files: HashMap<String, String> = HashMap::new();
    while let Some(link) = links.pop() {
        let path = link.path();
        if !path.starts_with("/dashboard/manual/") {
            continue;
        }
        if !files.contains_key(path) {
            let answer = scene.get(path, "").await;
            assert_eq!(answer.status, 200, "{link}");
            let own_policy = answer.header("content-security-policy").expect("a policy");
            let is_diagram = path.ends_with(".svg") && own_policy.contains("style-src 'sha256-");
            assert!(own_policy == policy || is_diagram && !own_policy.contains("unsafe"), "{link}: {own_policy}");
            if path.ends_with(".md") {
                links.extend(targets(&link, &answer.text));
            }
            files.insert(path.to_owned(), answer.text);
        }
        assert!(link.fragment().is_none_or(|anchor| files[path].contains(&format!("<a name=\"{anchor}\">"))), "{link}");
    }
    assert!(files.len() > 80, "only {} files were reached", files.len());
    for absent in ["src/main.rs", "docs/schema/tables.sql", "docs"] {
        assert_eq!(scene.get(&format!("/dashboard/manual/{absent}"), "").await.status, 404, "{absent}");
    }
}

#[actix::test]
async fn a_wrong_filter_keeps_the_menu_and_the_form() {
    let scene = scene().await;
    let session = scene.session(OPERATOR).await;
    for (page, field) in [
        ("submissions?user_id=a%00b", "user_id"),
        ("submissions?zone=Mars&from=2030-01-01T10:00", "zone"),
        ("results?course_id=cs1&contest_id=spring", "course_id"),
        ("problems?limit=0", "limit"),
        ("dead-letters?state=lost", "state"),
        ("quarantine?colour=red", "colour"),
        ("charts?from=2999-01-01T10:00", "from"),
        ("relay/outbox?state=lost", "state"),
        ("cutover?to=never", "to"),
        ("audit?from=never", "from"),
    ] {
        let Answer { status, text, .. } = scene.page(&session, page).await;
        assert_eq!((status, values(&text, "data-path")), (422, vec![field]), "{page}");
        assert!(text.contains("<nav") && values(&text, "role").contains(&"search"), "{page}: {text}");
        assert!(values(&text, "data-url").is_empty(), "{page} offers an action");
    }
    assert!(scene.page(&session, "nowhere").await.text.contains("<nav"));
}

/// Controller and judgers may quote the program wherever they are quoted themselves.
const QUOTED: &str = "
    with letter as (
        update dead_letters set message = 'the controller refused it: int main() { return 42; }'
    ), attempt as (
        insert into judge_attempts (judge_id, submission_id, generation, state, close_reason, answer, deadline_at, finished_at)
        select gen_random_uuid(), id, 1, 'closed', 'refused', 'int main() { return 42; }', clock_timestamp(), clock_timestamp()
        from submissions
    ), result as (
        insert into results (id, judge_id, submission_id, generation, disposition, reason, body, via, received_at)
        select gen_random_uuid(), gen_random_uuid(), id, 1, 'system_error', 'int main() { return 42; }', '', 'callback', clock_timestamp()
        from submissions returning 1
    )
    select count(*)::text from result";

#[actix::test]
async fn viewers_see_no_source_no_payload_and_no_button() {
    let scene = scene().await;
    token_row(&scene.pool, VIEWER, "judge", "viewer").await.expect("a token");
    let session = scene.session(VIEWER).await;
    let pages = pages(&scene).await;
    assert_ne!(scene.one(QUOTED).await, "0");
    let submission = pages.iter().find_map(|page| page.strip_prefix("submissions/").filter(|id| !id.contains('/')));
    let submission = format!("/v1/submissions/{}", submission.expect("the page of a submission"));
    for path in [&*submission, "/v1/admin/dead-letters", "/v1/admin/dead-letter-groups"] {
        assert!(scene.get(path, OPERATOR).await.text.contains(SOURCE), "{path}: nothing is hidden from an operator");
        assert!(!scene.get(path, VIEWER).await.text.contains(SOURCE), "{path} quotes a program to a viewer");
    }
    for page in &pages {
        let answer = scene.page(&session, page).await;
        let is_for_operators = page.ends_with("/request");
        assert_eq!(answer.status, if is_for_operators { 403 } else { 200 }, "{page}: {}", answer.text);
        assert!(!answer.text.contains(SOURCE), "{page} shows a program");
        assert!(
            !answer.text.contains("data-url=") && !answer.text.contains("type=\"checkbox\""),
            "{page} lets a viewer act"
        );
    }
    let differences = scene.page(&session, pages.last().expect("a page")).await.text;
    assert!(differences.contains("Wrong answer"), "{differences}");
}

#[actix::test]
async fn cookies_of_other_applications_can_have_any_encoding() {
    let scene = scene().await;
    let session = scene.session(OPERATOR).await;
    let answer = scene.page(&format!("name=Søren; {session}; 名字=李"), "lanes").await;
    assert_eq!(answer.status, 200, "{}", answer.text);
}

#[actix::test]
async fn without_postgresql_the_page_says_so() {
    let scene = api_without_stores().await;
    let session = scene.session(ADMIN).await;
    let answer = scene.page(&session, "").await;
    assert_eq!(answer.status, 503, "{}", answer.text);
    assert!(answer.text.contains("use PostgreSQL right now") && !answer.text.contains("secret-"), "{}", answer.text);
    assert_eq!(scene.page(&session, "manual/docs/operating/failure-modes.md").await.status, 200);
}

#[actix::test]
async fn a_followed_page_comes_as_events_that_end_with_the_drain() {
    let scene = scene().await;
    let session = scene.session(OPERATOR).await;
    let headers = [("Cookie", &*session), ("Accept", "text/event-stream")];
    let answer = open("GET", &scene.url("/dashboard/lanes"), &headers, b"").await.expect("an answer");
    let mut events = answer.into_body().into_data_stream();
    let first = events.next().await.expect("an event").expect("whole");
    let first = String::from_utf8_lossy(&first);
    assert!(first.starts_with("event: page\ndata: ") && first.contains("default"), "{first}");
    scene.registry.drain();
    while let Some(event) = events.next().await {
        event.expect("the stream ends in good order");
    }
}
