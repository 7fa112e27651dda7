//! The `expected` field of the routes that change settings.

use futures_util::future::join_all;
use serde_json::{Value, json};

use super::{ADMIN, api};

#[actix::test]
async fn only_one_of_several_changes_that_expect_the_same_value_is_made() {
    let scene = api().await;
    let endpoint = json!({"name": "site", "url": "https://site.test/hook"});
    assert_eq!(scene.act(ADMIN, "/v1/admin/webhooks", &endpoint).await.status, 201);
    let numbers = [11, 12, 13].map(Value::from);
    let times = ["2091", "2092", "2093"].map(|year| json!(format!("{year}-01-01T00:00:00.500Z")));
    for (route, field, stored, values) in [
        ("lanes/default", "weight", json!(4), &numbers),
        ("cutover", "percent", json!(100), &numbers),
        ("webhooks/site", "concurrency_max", Value::Null, &numbers),
        ("tokens/client%20of%20judge", "expires_at", Value::Null, &times),
    ] {
        let path = format!("/v1/admin/{route}");
        let change = async |value: &Value, expected: Value| {
            scene.send("PATCH", &path, ADMIN, &[], json!({field: value, "expected": expected}).to_string()).await
        };
        let answers = join_all(values.iter().map(|value| change(value, json!({field: stored})))).await;
        let (made, refused): (Vec<_>, Vec<_>) = answers.iter().partition(|answer| answer.status == 200);
        assert_eq!(made.len(), 1, "{route}: {answers:?}");
        for answer in refused {
            assert!(answer.problem(409)["detail"].as_str().unwrap().contains(field), "{answer:?}");
        }
        let current = &made[0].json()[field];
        assert_eq!(change(&values[0], json!({field: current})).await.status, 200, "{route}");
        assert_eq!(change(&values[0], json!({"misspelled": 1})).await.paths(), ["$.expected"], "{route}");
    }
}
