//! A contest with points moves here, with real programs: import, shadow, live, a corrected test and a rejudge.

use std::collections::BTreeMap;

use judge_relay_lab::variables::ADMIN_TOKEN;
use serde_json::{Value, json};

use super::cutover;
use super::import::{import_file, outcome};
use crate::harness::app::{Processes, TestApp};
use crate::harness::database::until;
use crate::harness::problems::upload_by_command;
use crate::harness::seed::TENANT;

/// The submissions, by external id: the user, and the highest number that the program echoes rightly.
const SUBMISSIONS: [(&str, u32); 6] = [("ann", 3), ("bob", 4), ("bob", 1), ("cy", 2), ("ann", 1), ("dee", 4)];
const SHADOW: usize = 3;
/// The last answer of the site's tests, and what it should be.
const WRONG_ANSWER: u32 = 3;
const RIGHT_ANSWER: u32 = 4;

fn source(id: usize) -> String {
    format!("number = int(input())\nprint(min(number, {}))\n", SUBMISSIONS[id].1)
}

/// The inputs are 1 to 4, and each is worth 10 points.
fn score(id: usize, last_answer: u32) -> u32 {
    let (_, highest) = SUBMISSIONS[id];
    (1..=4).zip([1, 2, 3, last_answer]).map(|(input, answer)| 10 * u32::from(highest.min(input) == answer)).sum()
}

fn upload(app: &TestApp<Processes>, last_answer: u32, points: &str) {
    let last_answer = last_answer.to_string();
    let cases = [("1", "1"), ("2", "2"), ("3", "3"), ("4", &*last_answer)];
    upload_by_command(&app.database, "echo", &cases, &["--points", points, "--time-limit-ms", "5000"]);
}

/// Imports the first submissions, with the old pipeline's results.
fn import(app: &TestApp<Processes>, count: usize) -> String {
    let row = |id: usize| {
        let score = score(id, WRONG_ANSWER);
        let result = if score == 40 { "Accepted" } else { "Partially Accepted" };
        json!({
            "id": id, "user_id": SUBMISSIONS[id].0, "problem_id": "echo", "contest_id": "spring", "result": result,
            "create_time": 1_700_000_000 + id, "statistic_info": {"score": score}, "max_score": 40,
            "language": "Python 3.8", "code": source(id),
        })
    };
    let file: Value = (0..count).map(row).collect();
    let options = ["--update", "--with-sources", "--language", "Python 3.8=python"];
    outcome(&import_file(app.database_url(), &file.to_string(), &options))
}

async fn judge(app: &TestApp<Processes>, id: usize, mode: &str) {
    let body = json!({
        "external_id": id.to_string(), "user_id": SUBMISSIONS[id].0, "problem_id": "echo",
        "scope": {"contest": "spring"}, "language": "python", "source": source(id),
    });
    assert_eq!(app.post("/v1/submissions", ADMIN_TOKEN, &id.to_string(), &body).await.json_with(202)["mode"], mode);
    until(&app.database.client, &format!("select state from submissions where external_id = '{id}'"), "judged").await;
}

async fn assert_results_equal_a_recount(app: &TestApp<Processes>, last_answer: u32) {
    let mut best = BTreeMap::new();
    for (id, (user, _)) in SUBMISSIONS.into_iter().enumerate() {
        let points = best.entry(user).or_insert(0);
        *points = score(id, last_answer).max(*points);
    }
    let recount: Vec<String> = best.iter().map(|(user, points)| format!("{user} {points}")).collect();
    let table = app.read("/v1/results?contest_id=spring", ADMIN_TOKEN).await;
    let line = |row: &Value| format!("{} {}", row["user_id"].as_str().unwrap(), row["score"].as_f64().unwrap());
    assert_eq!(table["items"].as_array().unwrap().iter().map(line).collect::<Vec<_>>(), recount);
    let view = "select user_id, score from best_scores_now where scope_id = 'spring' order by 1";
    assert_eq!(app.database.rows(view).await, recount);

    let accepted: Vec<usize> = (0..SUBMISSIONS.len()).filter(|id| score(*id, last_answer) == 40).collect();
    let counters = app.database.row("select submits, accepts from problem_stats_now where tenant = 'tenant'").await;
    assert_eq!(counters, format!("{} {}", SUBMISSIONS.len(), accepted.len()));
    let first = app.database.row("select user_id from first_solves_now where scope_id = 'spring'").await;
    assert_eq!(first, SUBMISSIONS[accepted[0]].0);
}

/// Attaches the shadow's old verdict. Returns the dashboard's page.
async fn attach(app: &TestApp<Processes>, score: Option<u32>) -> String {
    let body = json!({"items": [{"external_id": SHADOW.to_string(), "verdict": "Partially Accepted", "score": score}]});
    assert_eq!(app.act(ADMIN_TOKEN, "/v1/old-verdicts", &body).await.json()["items"], json!(["attached"]));
    app.visit("/dashboard/cutover", ADMIN_TOKEN).await.text
}

#[actix::test]
async fn the_results_equal_a_recount() {
    let app = &TestApp::builder().variable("JUDGE_RELAY_ADMIN_TENANT", TENANT).judger("python").serve().await;
    app.until_judger_is_known().await;
    // The points of this upload are a mistake, which the shadow reveals.
    upload(app, WRONG_ANSWER, "100");
    cutover(&app.database, "shadow");
    assert_eq!(import(app, SHADOW), "3 imported");

    judge(app, SHADOW, "shadow").await;
    assert!(attach(app, None).await.contains("Scores weren't compared"));
    let page = attach(app, Some(score(SHADOW, WRONG_ANSWER))).await;
    assert!(page.contains("<b>20</b>") && page.contains("<b>50</b>") && !page.contains("weren't compared"), "{page}");
    let difference = &cutover(&app.database, "report")["differences"][0];
    assert_eq!([&difference["old_score"], &difference["score"]], [20.0, 50.0]);
    upload(app, WRONG_ANSWER, "40");

    cutover(&app.database, "set --contest spring");
    for id in SHADOW + 1..SUBMISSIONS.len() {
        judge(app, id, "live").await;
    }
    assert_eq!(import(app, SUBMISSIONS.len()), "1 imported, 3 unchanged, 2 live");
    assert_results_equal_a_recount(app, WRONG_ANSWER).await;

    upload(app, RIGHT_ANSWER, "40");
    let imported = app.database.rows("select submission_id from imported_submissions order by 1").await;
    app.print(&["rejudge", "submission", &imported[0], "--wait"]);
    let preview = app.print(&["rejudge", "--json", "batch", "--problem", "echo", "--outdated", "--shadow", "--wait"]);
    let preview: Value = preview.parse().unwrap();
    app.print(&["rejudge", "apply", preview["id"].as_str().unwrap(), "--wait"]);
    assert_eq!(import(app, SUBMISSIONS.len()), "4 unchanged, 2 live");
    assert_results_equal_a_recount(app, RIGHT_ANSWER).await;

    for (id, submission) in imported.iter().enumerate() {
        let shown: Value = app.print(&["submissions", "show", submission, "--json"]).parse().unwrap();
        assert_eq!(shown["judgings"][0]["score"], f64::from(score(id, WRONG_ANSWER)), "{shown}");
    }
}
