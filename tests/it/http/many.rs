//! Lists with every condition, counts, and what is done to all that a selection has: previewed, executed, on record.

use serde_json::{Value, json};

use super::CLIENT;
use super::operators::{OPERATOR, RECORD, scene};
use crate::harness::app::{ApiOnly, TestApp};

async fn listed(scene: &TestApp<ApiOnly>, conditions: &str) -> Vec<String> {
    let answer = scene.get(&format!("/v1/submissions?{conditions}"), CLIENT).await;
    assert_eq!(answer.status, 200, "{answer:?}");
    let items = answer.json()["items"].as_array().expect("a list").clone();
    items.iter().map(|item| item["id"].as_str().expect("an id").to_owned()).collect()
}

#[actix::test]
async fn lists_and_counts_take_the_same_conditions() {
    let scene = scene().await;
    let (one, parked) = (scene.made("one").await, scene.parked("parked").await);
    assert_eq!(listed(&scene, "state=open&lane=default").await, [parked.clone(), one.clone()]);
    assert_eq!(listed(&scene, &format!("q={parked}")).await, std::slice::from_ref(&parked));
    assert_eq!(listed(&scene, &format!("state=pending&q={}", &parked[..6])).await, [one]);
    assert!(listed(&scene, "stuck_seconds=3600").await.is_empty());
    assert!(listed(&scene, "to=2020-01-01T00:00:00Z").await.is_empty());
    assert!(listed(&scene, "q=nothing").await.is_empty(), "a text that finds nothing is no missing condition");
    let count = scene.get("/v1/submissions:count?state=parked", CLIENT).await.json();
    assert_eq!(count, json!({"count": 1, "is_exact": true}));
}

#[actix::test]
async fn everything_that_matches_is_redriven_or_cancelled_after_a_look_at_it() {
    let scene = scene().await;
    let parked = scene.parked("parked").await;
    scene.made("pending").await;
    let body = |dry_run: bool| json!({"selection": {"problem_id": "p"}, "dry_run": dry_run});
    let redrive = "/v1/admin/submissions:redrive";
    let dry = scene.act(OPERATOR, redrive, &body(true)).await.json();
    assert_eq!((&dry["count"], &dry["is_exact"], &dry["examples"][0]["id"]), (&json!(1), &json!(true), &json!(parked)));
    assert_eq!(scene.one(RECORD).await, "", "nothing was done");
    let done = scene.act(OPERATOR, redrive, &body(false)).await.json();
    let item =
        json!({"id": parked, "outcome": "redriven", "reason": null, "cancelled_generation": null, "state": null});
    assert_eq!(done, json!({"dry_run": false, "done": 1, "refused": [], "items": [item], "next": null}));
    let cancel = "/v1/admin/submissions:cancel";
    assert_eq!(scene.act(OPERATOR, cancel, &body(true)).await.json()["count"], 2);
    assert_eq!(scene.act(OPERATOR, cancel, &body(false)).await.json()["done"], 2);
    assert_eq!(scene.act(OPERATOR, cancel, &body(false)).await.json()["done"], 0, "they are cancelled already");
    let named = json!({"selection": {"ids": [parked], "state": "cancelled"}});
    let refused = scene.act(OPERATOR, cancel, &named).await.json();
    assert_eq!((&refused["done"], &refused["refused"][0]["id"]), (&json!(0), &json!(parked)), "{refused}");
    let record = "operator of judge: submissions.redrive: done: 1; operator of judge: submissions.cancel: done: 2; \
                  operator of judge: submissions.cancel: none of them could be cancelled: 0";
    assert_eq!(scene.one(RECORD).await, record);
    let reported = "select count(*)::text from outbox_events where event_type = 'SubmissionCancelled'";
    assert_eq!(scene.one(reported).await, "2");
    assert_eq!(scene.act(OPERATOR, cancel, &json!({"selection": {}})).await.paths(), ["$.selection"]);
    scene.act(CLIENT, cancel, &body(false)).await.problem(403);
    assert_eq!(scene.act(OPERATOR, cancel, &Value::Null).await.status, 415);
}

#[actix::test]
async fn the_selection_of_a_preview_leaves_out_later_submissions() {
    let scene = scene().await;
    for verb in ["exclude", "cancel"] {
        let path = format!("/v1/admin/submissions:{verb}");
        scene.made(verb).await;
        let dry = scene.act(OPERATOR, &path, &json!({"selection": {"problem_id": "p"}, "dry_run": true})).await.json();
        scene.made(&format!("after-{verb}")).await;
        let done = scene.act(OPERATOR, &path, &json!({"selection": dry["selection"]})).await.json();
        assert_eq!((&done["done"], &done["refused"]), (&dry["count"], &json!([])), "{dry}");
        let newest = "select state || (excluded_at is null) from submissions order by created_at desc limit 1";
        assert_eq!(scene.one(newest).await, "pendingtrue");
    }
}

#[actix::test]
async fn the_bound_of_a_preview_leaves_out_later_dead_letters() {
    let scene = scene().await;
    let path = "/v1/admin/dead-letters:redrive";
    scene.parked("shown").await;
    let dry = scene.act(OPERATOR, path, &json!({"cause_class": "refused_400", "dry_run": true})).await.json();
    let late = scene.parked("late").await;
    let done = scene.act(OPERATOR, path, &json!({"cause_class": "refused_400", "before": dry["before"]})).await.json();
    assert_eq!((&done["redriven"], &done["left"]), (&json!(1), &json!(0)), "{done}");
    assert_eq!(listed(&scene, "state=parked").await, [late]);
}
