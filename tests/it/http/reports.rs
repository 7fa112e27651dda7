//! Reports of several megabytes in reads and pages.

use serde_json::{Value, json};

use super::journeys::Tracked;
use super::{ADMIN, CLIENT, token_row};

async fn judged_with(message: &str, cases: usize) -> (Tracked, Value) {
    let tracked = Tracked::begin().await;
    let attempt = tracked.dispatched().await;
    tracked.run("update judge_requests set case_count = 2000").await;
    let cases = vec![json!({"kind": "WrongAnswer", "time": 1, "memory": 1, "extraMessage": message}); cases];
    let report = json!({"result": {"cases": cases, "extra": {"user": {"compileMessage": message}}}});
    tracked.finish(attempt, &report).await;
    (tracked, report)
}

#[actix::test]
async fn a_large_report_is_truncated_and_can_be_downloaded() {
    for (message, cases) in [("错".repeat(500_000), 1), ("错".repeat(500), 2_000)] {
        let (tracked, report) = judged_with(&message, cases).await;
        let (scene, id, read) = (&tracked.scene, tracked.id, tracked.read().await);
        assert!(read["report_truncated"] == true && read.to_string().len() < 135_000);
        assert!(read["cases"][0]["extraMessage"].as_str().unwrap().ends_with("错…"));
        let path = format!("/v1/submissions/{id}?report=full");
        let mut all_cases = report["result"]["cases"].clone();
        for case in all_cases.as_array_mut().unwrap() {
            case["verdict"] = json!("wrong_answer");
            case["public"] = json!(false);
        }
        let full = scene.get(&path, CLIENT).await.json();
        assert!(full["report_truncated"] == false && full["compile_message"] == message && full["cases"] == all_cases);
        token_row(&scene.pool, "viewer", "judge", "viewer").await.unwrap();
        for path in [path, format!("/v1/submissions/{id}")] {
            let answer = scene.get(&path, "viewer").await;
            assert!(answer.status == 200 && !answer.text.contains('错'), "{path}");
        }
        let (session, download) = (scene.session(ADMIN).await, format!("api/v1/admin/submissions/{id}/report"));
        for page in [format!("submissions/{id}"), format!("submissions/{id}/report")] {
            let text = scene.page(&session, &page).await.text;
            assert!(text.len() < 200_000 && text.contains(&format!("{download}\" download")), "{page}: {}", text.len());
        }
        assert!(scene.page(&session, &download).await.json() == report);
    }
}

#[actix::test]
async fn the_longest_compiler_message_is_whole_and_a_page_reads_it_only_once() {
    let message = "e".repeat(102_400);
    let (tracked, _) = judged_with(&message, 1).await;
    let (session, page) = (tracked.scene.session(ADMIN).await, format!("submissions/{}", tracked.id));
    assert!(tracked.scene.page(&session, &page).await.text.contains(&message));
    // A second read of the report would find this.
    tracked.run("update results set report = '{}'").await;
    assert!(tracked.scene.page(&session, &page).await.text.contains(&message));
    assert_eq!(tracked.read().await["report_truncated"], false);
}
