//! Source code, diff, judgings, history and counts on the pages of submissions, and the preview of a patch.

use serde_json::{Value, json};

use super::journeys::Tracked;
use super::{ADMIN, CLIENT, api, request, submission, token_row, with};
use crate::harness::app::{ApiOnly, TestApp};
use crate::harness::socket::session_of;

async fn submit(scene: &TestApp<ApiOnly>, body: &Value) -> String {
    let answer = scene.submit(&uuid::Uuid::new_v4().to_string(), body).await;
    answer.json()["id"].as_str().unwrap_or_else(|| panic!("{answer:?}")).to_owned()
}

fn program(language: &str, source: &str) -> Value {
    let mut body = with("/request/judge/user/source/content", json!(source));
    body["request"]["judge"]["user"]["environment"]["language"] = json!(language);
    body
}

async fn page(scene: &TestApp<ApiOnly>, address: &str) -> String {
    let answer = scene.page(&session_of(ADMIN), address).await;
    assert_eq!(answer.status, 200, "{answer:?}");
    answer.text
}

/// The content of the elements between two marks, without the elements of these names.
fn text_between(page: &str, from: &str, to: &str, left_out: &[&str]) -> String {
    let html = page.split_once(from).unwrap().1.split_once(to).unwrap().0;
    let parts = html.split('<').filter(|part| !left_out.iter().any(|name| part.starts_with(name)));
    parts.filter_map(|part| Some(part.split_once('>')?.1)).collect()
}

impl Tracked {
    /// Apart from `foreign` error texts, the status and the history are Chinese, and their times are in the reader's zone.
    pub async fn assert_translated(&self, foreign: &[&str]) {
        let (path, cookie) = (
            format!("/dashboard/submissions/{}", self.id),
            format!("{}; judge-relay-zone=Asia/Shanghai", session_of(ADMIN)),
        );
        let page = self.scene.send("GET", &path, "", &[("Cookie", &cookie), ("Accept-Language", "zh")], "").await.text;
        for section in ["data-key=\"status\"", "data-key=\"history\"", "data-key=\"steps\""] {
            let text = text_between(&page, section, "</section>", &["bdi", "code"]);
            let names = ["PostgreSQL", "Redis", "UTC+8", " ms", "BASE_URL"];
            let rest = foreign.iter().chain(&names).fold(text, |text, known| text.replace(known, ""));
            assert!(!rest.contains(|one: char| one.is_ascii_alphabetic()), "{rest}");
        }
    }
}

#[actix::test]
async fn operators_get_source_diff_and_download_and_viewers_get_none_of_them() {
    let scene = api().await;
    submit(&scene, &program("lua5.4", "local kept = 1\r\nreturn 'hidden-old'\r\n")).await;
    submit(&scene, &with("/user_id", json!("another"))).await;
    submit(&scene, &with("/problem_id", json!("another"))).await;
    let source = "local kept = 1\nreturn 'hidden-new' -- </pre><b>判\u{202e}\0";
    let id = submit(&scene, &program("Lua", source)).await;

    let whole = page(&scene, &format!("submissions/{id}")).await;
    assert!(whole.contains(r#"<span data-line="2"><span class="hl-keyword">return</span>"#), "{whole}");
    assert!(whole.contains(r"&lt;/pre&gt;&lt;b&gt;判\u{202e}\u{0}"), "{whole}");
    let diff = page(&scene, &format!("submissions/{id}?view=diff")).await;
    assert_eq!(text_between(&diff, "<del ", "</del>", &[]), "return 'hidden-old'\n");
    assert!(text_between(&diff, "<ins ", "</ins>", &[]).starts_with("return 'hidden-new'"));
    let route = format!("/v1/admin/submissions/{id}/source");
    let download = scene.get(&route, ADMIN).await;
    assert_eq!(download.text, source);
    assert_eq!(download.header("content-disposition").unwrap(), format!("attachment; filename=\"{id}.lua\""));

    token_row(&scene.pool, "viewer-token", "judge", "viewer").await.unwrap();
    for (address, status) in
        [(format!("submissions/{id}"), 200), (format!("submissions/{id}?view=diff"), 200), (format!("api{route}"), 403)]
    {
        let answer = scene.page(&session_of("viewer-token"), &address).await;
        assert_eq!((answer.status, answer.text.contains("hidden-")), (status, false), "{address}");
    }
    assert_eq!(scene.page(&session_of(ADMIN), &format!("api{route}")).await.text, source);
}

#[actix::test]
async fn sources_beyond_the_limits_are_shown_plain_and_missing_ones_are_explained() {
    let scene = api().await;
    let long_line = "return 1 ".repeat(100);
    for (body, expected) in [
        (program("lua", &"return 1 -- a comment\n".repeat(3_000)), "Source code larger than 64 KiB isn't highlighted"),
        (program("lua", &long_line), &*long_line),
        (program("unknown", &"\n".repeat(40_000)), "This only covers the first 5"),
        (
            with("/request/judge/user/source", json!({"type": "url", "url": "https://example.com/a.c"})),
            "fetches this source",
        ),
    ] {
        let id = submit(&scene, &body).await;
        let text = page(&scene, &format!("submissions/{id}")).await;
        assert!(text.contains(expected) && !text.contains("class=\"hl-") && text.len() < 300_000, "{expected}");
        page(&scene, &format!("submissions/{id}?view=diff")).await;
    }
    let id = submit(&scene, &submission()).await;
    scene.database.client.batch_execute("delete from judge_requests").await.unwrap();
    let text = page(&scene, &format!("submissions/{id}")).await;
    assert!(text.contains("can't be rejudged") && !text.contains(":rejudge") && !text.contains("rejudge-batches"));
    scene.get(&format!("/v1/admin/submissions/{id}/source"), ADMIN).await.problem(404);
}

#[actix::test]
async fn cases_and_compiler_message_precede_a_history_with_folded_attempts() {
    let tracked = Tracked::begin().await;
    tracked.run("update judge_requests set case_count = 3").await;
    let failed = "insert into judge_attempts (judge_id, submission_id, generation, state, close_reason, started_at, finished_at, deadline_at)
                  select gen_random_uuid(), id, 1, 'closed', reason, at, at, at
                  from submissions, unnest('{door,door,deadline,probe,sender_died}'::text[]) with ordinality as r (reason, n),
                       lateral (select clock_timestamp() + n * interval '1 microsecond' as at) t";
    tracked.run(failed).await;
    let cases = ["Accepted", "WrongAnswer", "Unjudged"].map(|kind| json!({"kind": kind, "time": 7, "memory": 2048}));
    let result = json!({"result": {"cases": cases, "extra": {"user": {"compileMessage": "a warning"}}}});
    tracked.finish(tracked.dispatched().await, &result).await;
    let scene = &tracked.scene;

    let text = page(scene, &format!("submissions/{}", tracked.id)).await;
    assert!(
        ["compiler", "source", "cases", "history"].map(|id| text.find(&format!("id=\"{id}\"")).unwrap()).is_sorted()
    );
    let cases = text_between(&text, "id=\"cases\"", "</section>", &[]);
    assert!(cases.contains("Time limit 1\u{202f}000 ms") && cases.contains("2Wrong answer7 ms0.1 MiB"), "{cases}");
    let history = text_between(&text, "id=\"history\"", "</section>", &[]);
    assert!(history.contains("Judging 1 produced a verdict. Wrong answer") && !history.contains("stream"), "{history}");
    assert!(text_between(&text, "data-key=\"steps\"", "</section>", &[]).contains("entry 17-0 in the stream"));
    assert!(!text.contains("id=\"judgings\""));
    let folded = text_between(&text, "class=\"repeated\"", "</details>", &[]);
    assert!(
        folded.starts_with("Retried attempts: 5") && folded.contains("the judge couldn't accept it yet × 2"),
        "{folded}"
    );
    assert_eq!(folded.matches("Sent to the judge.").count(), 5);
    tracked.assert_translated(&[]).await;

    submit(scene, &program("python", "pass")).await;
    let list = page(scene, "submissions").await;
    assert!(list.contains("1 of 3 cases passed") && list.contains("#2 Wrong answer"), "{list}");
    for (query, expected) in
        [("", ["2", "1", "1"]), ("language=python", ["1", "1", "0"]), ("verdict=wrong_answer", ["1", "0", "1"])]
    {
        let list = page(scene, &format!("submissions?{query}")).await;
        let count = |state| {
            text_between(&list, &format!("data-facet=\"state={state}\""), "</a>", &[])
                .split_once(' ')
                .unwrap()
                .1
                .to_owned()
        };
        assert_eq!(["", "open", "judged"].map(count), expected, "{query}");
    }
    assert_eq!(
        scene.get("/v1/submissions:count?language=cpp", CLIENT).await.json(),
        json!({"count": 1, "is_exact": true})
    );
    for (query, expected) in [("search=X", 1), ("q=X", 0)] {
        assert_eq!(
            scene.get(&format!("/v1/submissions?{query}"), CLIENT).await.json()["items"].as_array().unwrap().len(),
            expected
        );
    }
}

#[actix::test]
async fn every_judging_is_listed_with_its_outcome_its_changes_and_who_ordered_it() {
    let tracked = Tracked::begin().await;
    let (scene, path) = (&tracked.scene, format!("/v1/admin/submissions/{}", tracked.id));
    let result = json!({"result": {"cases": [{"kind": "TimeLimitExceeded", "time": 1_001, "memory": 1}]}});
    tracked.finish(tracked.dispatched().await, &result).await;
    token_row(&scene.pool, "judy", "judge", "operator").await.unwrap();
    let rejudge = async |key: &str, body: Value| scene.post(&format!("{path}:rejudge"), "judy", key, &body).await;
    assert_eq!(rejudge("long", json!({"reason": "x".repeat(129)})).await.paths(), ["$.reason"]);
    let patch = json!({"limits": {"user": {"runtime": {"cpuTime": 2_500}}}});
    assert_eq!(rejudge("first", json!({"patch": patch, "reason": "<b>slow judger"})).await.status, 202);
    assert_eq!(rejudge("second", json!({})).await.status, 202);
    let listed = async |fields: &[&str]| -> Value {
        let answer = scene.get(&format!("{path}/judgings"), ADMIN).await.json();
        let row = |item: &Value| fields.iter().map(|field| item[field].clone()).collect::<Value>();
        answer["items"].as_array().unwrap().iter().map(row).collect()
    };
    assert_eq!(
        listed(&["generation", "state", "verdict", "is_current", "cases"]).await,
        json!([
            [1, "judged", "time_limit_exceeded", true, ["time_limit_exceeded"]],
            [2, "overtaken", null, false, []],
            [3, "pending", null, false, []],
        ])
    );
    assert_eq!(
        listed(&["time_limit_ms", "patch_parts", "ordered_by", "reason"]).await,
        json!([
            [1_000, [], null, null],
            [2_500, ["judge.user.limit.runtime.cpuTime"], "operator of judge", "<b>slow judger"],
            [2_500, [], "operator of judge", null],
        ])
    );
    let text = page(scene, &format!("submissions/{}", tracked.id)).await;
    assert!(text.contains("Changed: limits") && text.contains("&lt;b&gt;slow judger"), "{text}");

    scene.post(&format!("{path}:cancel"), ADMIN, "cancel", &json!({})).await;
    assert_eq!(listed(&["state"]).await, json!([["judged"], ["overtaken"], ["cancelled"]]));

    // A verdict without an event, such as an imported one, is still known after it was replaced.
    tracked.run("delete from outbox_events where generation = 1").await;
    tracked.run("update submissions set generation = 3, verdict_generation = 3, verdict = 'accepted', counted_verdict = 'accepted'").await;
    assert_eq!(listed(&["verdict"]).await, json!([["time_limit_exceeded"], [null], ["accepted"]]));
    scene.get(&format!("/v1/admin/submissions/{}/judgings", uuid::Uuid::nil()), ADMIN).await.problem(404);
}

#[actix::test]
async fn a_preview_tries_the_patch_on_the_stored_requests() {
    let scene = api().await;
    let user = &request()["judge"]["user"];
    submit(&scene, &submission()).await;
    submit(&scene, &with("/request/judge", json!({"type": "special", "user": user, "spj": user}))).await;
    let preview = async |mut body: Value| {
        (body["selection"], body["dry_run"]) = (json!({"problem_id": "p"}), json!(true));
        scene.post("/v1/admin/rejudge-batches", ADMIN, "key", &body).await
    };
    let fits = preview(json!({"patch": {"limits": {"user": user["limit"]}}})).await.json();
    assert_eq!(fits["patch"], json!({"checked": 2, "failed": 0, "problems": []}));
    let partly = preview(json!({"patch": {"limits": {"spj": user["limit"]}}})).await.json();
    assert_eq!(
        (&partly["patch"]["failed"], &partly["patch"]["problems"][0]["path"]),
        (&json!(1), &json!("$.patch.limits.spj"))
    );
    let test = json!({"cases": request()["test"]["cases"], "policy": "some"});
    assert_eq!(preview(json!({"patch": {"test": test}})).await.paths(), ["$.patch.test.policy"]);
    for body in [json!({"repeat": 2}), json!({"repeat": 0, "shadow": true}), json!({"repeat": 21, "shadow": true})] {
        assert_eq!(preview(body).await.paths(), ["$.repeat"]);
    }
}
