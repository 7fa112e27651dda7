//! `/v1/admin/lanes`: who sees and who changes them, what is answered, what is on record.

use serde_json::{Value, json};

use super::operators::{OPERATOR, RECORD, scene};
use super::{ADMIN, CLIENT, token_row};
use crate::harness::app::{ApiOnly, TestApp};

const LANES: &str = "/v1/admin/lanes";

impl TestApp<ApiOnly> {
    async fn lane(&self, name: &str) -> Value {
        let lanes = self.get(LANES, OPERATOR).await.json();
        let mut lanes = lanes["items"].as_array().expect("a list").clone().into_iter();
        lanes.find(|lane| lane["name"] == name).expect("the lane")
    }
}

#[actix::test]
async fn the_lanes_are_shown_as_they_are_set_with_what_waits() {
    let scene = scene().await;
    for key in ["a", "b"] {
        scene.made(key).await;
    }
    let lane = scene.lane("default").await;
    assert_eq!((&lane["weight"], &lane["in_flight_cap"], &lane["reserve"]), (&json!(4), &Value::Null, &json!(0)));
    assert_eq!((&lane["paused"], &lane["waiting"], &lane["in_flight"]), (&json!(false), &json!(2), &json!(0)));
    assert_eq!(scene.lane("contest").await["waiting"], 0);
}

#[actix::test]
async fn a_lane_is_paused_and_resumed_and_the_relay_is_woken() {
    let scene = scene().await;
    let wakes = scene.wakes();
    for (verb, paused) in [("pause", true), ("pause", true), ("resume", false)] {
        let answer = scene.act(OPERATOR, &format!("{LANES}/default:{verb}"), &Value::Null).await;
        assert_eq!((answer.status, &answer.json()["paused"]), (200, &json!(paused)), "{answer:?}");
    }
    assert_eq!(scene.wakes(), wakes + 3);
    let record = "operator of judge: lane.pause: done: 1; operator of judge: lane.pause: it was so already: 0; \
                  operator of judge: lane.resume: done: 1";
    assert_eq!(scene.one(RECORD).await, record);
    scene.act(OPERATOR, &format!("{LANES}/none:pause"), &Value::Null).await.problem(404);
}

#[actix::test]
async fn weight_cap_and_reserve_are_set_and_every_bad_number_is_named() {
    let scene = scene().await;
    let path = format!("{LANES}/rejudge");
    let set = async |body: Value| scene.send("PATCH", &path, OPERATOR, &[], body.to_string()).await;
    let answer = set(json!({"weight": 2, "in_flight_cap": 10, "reserve": 3})).await;
    assert_eq!(answer.status, 200, "{answer:?}");
    let lane = answer.json();
    assert_eq!((&lane["weight"], &lane["in_flight_cap"], &lane["reserve"]), (&json!(2), &json!(10), &json!(3)));
    assert_eq!(set(json!({"in_flight_cap": null})).await.json()["in_flight_cap"], Value::Null);
    assert_eq!(scene.lane("rejudge").await["weight"], 2, "what is left out stays");
    let paths = set(json!({"weight": 1001, "in_flight_cap": 0, "reserve": "x", "more": 1})).await.paths();
    assert_eq!(paths, ["$.more", "$.weight", "$.in_flight_cap", "$.reserve"]);
    assert_eq!(set(json!({})).await.paths(), ["$"]);
    let before = "select details #>> '{before,weight}' || ' ' || (details #>> '{after,weight}') from operator_actions
                  where action = 'lane.set' order by at limit 1";
    assert_eq!(scene.one(before).await, "1 2");
}

#[actix::test]
async fn reserves_must_leave_room_for_the_other_lanes() {
    let scene = scene().await;
    let set = async |lane: &str, body: Value| {
        scene.send("PATCH", &format!("{LANES}/{lane}"), OPERATOR, &[], body.to_string()).await
    };
    for (lane, change, status) in [
        ("contest", json!({"reserve": 512}), 409),
        ("contest", json!({"reserve": 500}), 200),
        ("default", json!({"reserve": 12}), 409),
        ("default", json!({"reserve": 11}), 200),
        ("default", json!({"in_flight_cap": 10}), 409),
        ("default", json!({"in_flight_cap": 10, "reserve": 10}), 200),
        ("default", json!({"reserve": 11}), 409),
    ] {
        assert_eq!(set(lane, change.clone()).await.status, status, "{lane} {change}");
    }
    // After the global cap has shrunk, reserves can be lowered step by step.
    scene.database.execute(r#"update controller_state set model = model || '{"cap": 100}'"#).await;
    assert_eq!(set("contest", json!({"reserve": 400, "weight": 2})).await.status, 200);
    let refused = set("contest", json!({"reserve": 401})).await.problem(409);
    assert!(refused["detail"].as_str().unwrap().contains("must be at most 89"), "{refused}");
    assert_eq!(scene.lane("contest").await["reserve"], 400);
}

#[actix::test]
async fn a_configured_cap_limits_the_reserves_before_anything_is_judged() {
    let scene = TestApp::builder().api_only(|options| options.in_flight_cap = Some(8)).await;
    for (reserve, status) in [(8, 409), (7, 200)] {
        let body = json!({"reserve": reserve}).to_string();
        assert_eq!(scene.send("PATCH", &format!("{LANES}/contest"), ADMIN, &[], body).await.status, status);
    }
}

#[actix::test]
async fn viewers_see_lanes_and_only_operators_change_them() {
    let scene = scene().await;
    token_row(&scene.pool, "v", "judge", "viewer").await.expect("a token");
    assert_eq!(scene.get(LANES, "v").await.status, 200);
    scene.get(LANES, CLIENT).await.problem(403);
    for token in ["v", CLIENT] {
        scene.act(token, &format!("{LANES}/default:pause"), &Value::Null).await.problem(403);
        scene.act(token, &format!("{LANES}/default:resume"), &Value::Null).await.problem(403);
        scene.send("PATCH", &format!("{LANES}/default"), token, &[], r#"{"weight":1}"#).await.problem(403);
    }
    assert_eq!(scene.lane("default").await["paused"], false);
}
