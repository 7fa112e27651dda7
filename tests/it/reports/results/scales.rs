//! A user's result by the score mode and the current points. The table, the export and the SQL view must agree.

use judge_relay_judging::problem::UploadOptions;
use judge_relay_judging::problem::scoring::ScoreMode::{self, Max, MaxSubtask};
use judge_relay_operations::reports::results::{self, ResultFilter};
use judge_relay_operations::reports::sources::Extent;
use judge_relay_protocol::SubmissionId;
use judge_relay_protocol::submission::Applied;
use judge_relay_store::db::migrations;
use judge_relay_store::operator::exclusions::{self, ExclusionChange, ExclusionOrder};
use judge_relay_store::operator::rejudge_batches::shadows::{self, Choice, Unfinished};
use judge_relay_store::operator::rejudge_batches::{self, NewBatch};
use judge_relay_store::problems::deletion;
use serde_json::{Value, json};
use uuid::Uuid;

use crate::db::migrations::{RESULT_RULES, rewind};
use crate::harness::database::TestDatabase;
use crate::harness::problems::{upload_zip, zip_of_pairs};
use crate::harness::seed::{TENANT, incoming};
use crate::reports::sources::{export, session};

/// A problem with two cases, and the submissions of one user.
struct Task {
    database: TestDatabase,
    /// The names and points of the current version's groups.
    groups: Vec<(String, f64)>,
    ids: Vec<Uuid>,
}

impl Task {
    async fn new(points: &str, mode: ScoreMode) -> Task {
        let mut task = Task { database: TestDatabase::fresh().await, groups: Vec::new(), ids: Vec::new() };
        task.reuse(points, mode).await;
        task
    }

    /// Also moves the course to the new points.
    async fn upload(&mut self, points: &str, mode: ScoreMode) {
        self.reuse(points, mode).await;
        self.rejudge(json!({"course_id": "cs1"}), false).await;
    }

    /// Creates a batch that no actor works on.
    async fn rejudge(&self, selection: Value, is_shadow: bool) -> Uuid {
        let batch = NewBatch {
            id: Uuid::now_v7(),
            tenant: TENANT.to_owned(),
            reason: None,
            created_by: "ann".to_owned(),
            selection: serde_json::from_value(selection).unwrap(),
            patch: None,
            lane: "rejudge".to_owned(),
            open_max: 1,
            is_shadow,
            repeat: 1,
            include_queued: None,
            idempotency_key: None,
        };
        rejudge_batches::create(&self.database.pool, &batch).await.unwrap();
        batch.id
    }

    /// Returns the upload's warnings.
    async fn reuse(&mut self, points: &str, mode: ScoreMode) -> Vec<String> {
        let options = UploadOptions { points: Some(points.to_owned()), score_mode: Some(mode), ..Default::default() };
        let zip = zip_of_pairs(&[("1", "1"), ("2", "2")]);
        let uploaded = upload_zip(&self.database.pool, TENANT, "p", &zip, options).await.unwrap();
        self.groups = uploaded.current.groups.into_iter().map(|group| (group.name, group.points)).collect();
        uploaded.warnings
    }

    /// Judges a submission that earns these points in the groups. Its source is its number, from 0.
    async fn earn_in(&mut self, course: &str, scores: &[f64]) {
        let database = &self.database;
        let number = self.ids.len();
        let sql = format!(
            "select enqueue_source('p', 'ann', 'cpp', '{number}', '{number}', '{TENANT}', course_id => '{course}')"
        );
        let id = SubmissionId(database.row(&sql).await.parse().unwrap());
        let groups = self.groups.iter().zip(scores);
        let groups: Vec<Value> =
            groups.map(|((name, points), score)| json!({"name": name, "score": score, "max_score": points})).collect();
        let max_score: f64 = self.groups.iter().map(|(_, points)| points).sum();
        let score = json!({"score": scores.iter().sum::<f64>(), "max_score": max_score, "groups": groups});
        let body = json!({"result": {"cases": [{"kind": "WrongAnswer"}], "score": score}}).to_string();
        let applied = database.apply(&[incoming(&database.accepted(id).await, body.as_bytes())]).await;
        assert!(matches!(applied[0], Applied::Verdict(_)), "{applied:?}");
        self.ids.push(id.0);
    }

    async fn earn(&mut self, scores: &[f64]) {
        self.earn_in("cs1", scores).await;
    }

    /// `expected` has the score and the maximum, and `earned_by` the numbers of the submissions behind them.
    async fn assert_result(&self, expected: &str, earned_by: &[usize]) {
        let database = &self.database;
        let last = self.ids[*earned_by.last().unwrap()];
        let filter = ResultFilter { course_id: Some("cs1".to_owned()), ..ResultFilter::default() };
        let table = results::whole(session(database), &filter).await.unwrap();
        let cell = &table.items[0].cells["p"];
        assert_eq!(format!("{} {}", cell.score.unwrap(), cell.max_score.unwrap()), expected);
        assert_eq!((cell.submission_id, cell.combined), (Some(last), earned_by.len() > 1), "{expected}");

        let view = "select score, max_score, submission_id from best_scores_now where scope_id = 'cs1'";
        assert_eq!(database.row(view).await, format!("{expected} {last}"));

        let mut files = export(session(database), Extent::Counted).await;
        let list = files.remove("submissions.csv").unwrap();
        assert_eq!(list.lines().count(), 1 + earned_by.len(), "{list}");
        assert!(earned_by.iter().all(|number| list.contains(&self.ids[*number].to_string())), "{list}");
        for number in earned_by.iter().filter(|_| !cell.expired) {
            let folder = if cell.combined { format!("p/ann/{}", self.ids[*number]) } else { "p/ann".to_owned() };
            assert_eq!(files[&format!("{folder}/main.cpp")], number.to_string());
        }
    }
}

#[tokio::test]
async fn the_best_of_each_group_adds_up() {
    let mut task = Task::new("1=30,2=70", MaxSubtask).await;
    task.earn(&[0.0, 0.0]).await;
    task.assert_result("0 100", &[0]).await;
    task.earn(&[30.0, 0.0]).await;
    task.earn_in("other", &[30.0, 70.0]).await;
    task.assert_result("30 100", &[1]).await;
    task.earn(&[10.0, 35.5]).await;
    task.assert_result("65.5 100", &[1, 3]).await;
    task.earn(&[0.0, 70.0]).await;
    task.earn(&[30.0, 0.0]).await;
    task.assert_result("100 100", &[1, 4]).await;

    let order =
        ExclusionOrder { change: ExclusionChange::Exclude, tenant: TENANT, by: "ann", reason: None, target: "one" };
    exclusions::change(&task.database.pool, &[SubmissionId(task.ids[1])], &order).await.unwrap();
    task.assert_result("100 100", &[4, 5]).await;
    task.upload("1=30,2=70", Max).await;
    task.assert_result("70 100", &[4]).await;
}

#[tokio::test]
async fn a_sum_outlives_its_submissions_and_its_problem() {
    let mut task = Task::new("1=30,2=70", MaxSubtask).await;
    task.earn(&[30.0, 0.0]).await;
    task.earn(&[0.0, 70.0]).await;
    // From now on, the records of the scores are read alongside the submissions.
    task.database.execute("update sweeps set removed = 1 where kind = 'verdicts'").await;
    task.assert_result("100 100", &[0, 1]).await;
    task.database.execute("delete from submissions").await;
    task.assert_result("100 100", &[0, 1]).await;
    deletion::delete(&task.database.pool, TENANT, "p", "ann").await.unwrap();
    task.assert_result("100 100", &[0, 1]).await;
}

#[tokio::test]
async fn an_old_score_keeps_its_share_of_the_total() {
    let mut task = Task::new("100", Max).await;
    task.earn(&[50.0]).await;
    task.upload("10", Max).await;
    task.assert_result("5 10", &[0]).await;
    task.earn(&[5.0]).await;
    task.assert_result("5 10", &[0]).await;
    task.earn(&[10.0]).await;
    task.assert_result("10 10", &[2]).await;
    task.upload("1000", Max).await;
    task.earn(&[500.0]).await;
    task.assert_result("1000 1000", &[2]).await;
}

#[tokio::test]
async fn an_old_group_keeps_its_share_of_that_group() {
    let mut task = Task::new("1=30,2=70", Max).await;
    task.earn(&[0.0, 70.0]).await;
    task.upload("1=60,2=40", Max).await;
    task.assert_result("40 100", &[0]).await;
    task.earn(&[60.0, 0.0]).await;
    task.assert_result("60 100", &[1]).await;
    task.upload("1=1,2=2", MaxSubtask).await;
    task.assert_result("3 3", &[0, 1]).await;
}

#[tokio::test]
async fn other_groups_are_never_combined() {
    let mut task = Task::new("100", MaxSubtask).await;
    task.earn(&[50.0]).await;
    task.upload("1=4,2=6", MaxSubtask).await;
    task.earn(&[4.0, 0.0]).await;
    task.assert_result("5 10", &[0]).await;
    task.earn(&[0.0, 3.0]).await;
    task.assert_result("7 10", &[1, 2]).await;
}

#[tokio::test]
async fn a_group_that_gets_points_counts_only_with_full_marks() {
    let mut task = Task::new("1=0,2=70", Max).await;
    task.earn(&[0.0, 35.0]).await;
    task.upload("1=30,2=70", Max).await;
    task.assert_result("35 100", &[0]).await;
    task.upload("1=0,2=70", Max).await;
    task.earn(&[0.0, 70.0]).await;
    task.upload("1=30,2=70", Max).await;
    task.assert_result("100 100", &[1]).await;
}

#[tokio::test]
async fn a_course_keeps_its_points_until_a_rejudge_names_it() {
    let mut task = Task::new("10", Max).await;
    task.earn(&[5.0]).await;
    let warnings = task.reuse("100", Max).await;
    assert!(warnings.concat().contains("rejudge batch --problem p --course cs1 --outdated"), "{warnings:?}");
    task.earn(&[80.0]).await;
    task.earn_in("other", &[20.0]).await;
    task.assert_result("8 10", &[1]).await;
    let others = "select scope_id, score, max_score from best_scores_now where scope_id <> 'cs1' order by 1";
    assert_eq!(task.database.rows(others).await, [" 80 100", "other 20 100"]);

    task.rejudge(json!({"problem_id": "p"}), false).await;
    task.rejudge(json!({"course_id": "cs1", "user_id": "ann"}), false).await;
    task.rejudge(json!({"course_id": "cs1", "problem_id": "q"}), false).await;
    let comparison = task.rejudge(json!({"course_id": "cs1"}), true).await;
    task.assert_result("8 10", &[1]).await;
    task.database.execute("update rejudge_batches set state = 'compared' where is_shadow").await;
    let pool = &task.database.pool;
    shadows::apply(pool, TENANT, comparison, Choice::Except(&[]), Unfinished::Refuse, "ann").await.unwrap();
    task.assert_result("80 100", &[1]).await;
}

#[tokio::test]
async fn a_course_keeps_its_groups_and_its_score_mode() {
    let mut task = Task::new("1=30,2=70", MaxSubtask).await;
    task.earn(&[30.0, 0.0]).await;
    task.earn(&[0.0, 35.0]).await;
    task.reuse("1=1,2=1", Max).await;
    task.assert_result("65 100", &[0, 1]).await;
    task.earn(&[0.0, 1.0]).await;
    task.assert_result("100 100", &[0, 2]).await;
}

#[tokio::test]
async fn scores_with_the_same_other_groups_are_combined() {
    let mut task = Task::new("100", MaxSubtask).await;
    task.earn(&[10.0]).await;
    task.reuse("1=4,2=6", MaxSubtask).await;
    task.earn(&[4.0, 0.0]).await;
    task.earn(&[0.0, 3.0]).await;
    task.assert_result("70 100", &[1, 2]).await;
    task.reuse("1=6,2=4", MaxSubtask).await;
    task.earn(&[6.0, 0.0]).await;
    task.assert_result("70 100", &[1, 2]).await;
}

#[tokio::test]
async fn the_upgrade_gives_a_course_the_points_of_its_first_score() {
    let mut task = Task::new("1=3,2=7", MaxSubtask).await;
    task.earn(&[3.0, 0.0]).await;
    task.upload("1=50,2=50", MaxSubtask).await;
    task.earn(&[0.0, 25.0]).await;
    task.assert_result("75 100", &[0, 1]).await;
    task.database.execute("delete from problem_scales where scope_kind <> 'all'").await;
    rewind(&task.database, RESULT_RULES).await;
    let as_json =
        "update counted_scores set group_scores = s.group_scores from submissions s where s.id = submission_id";
    task.database.execute(as_json).await;
    migrations::run(&task.database.stores.database_url).await.unwrap();
    let view = "select score, max_score from best_scores_now where scope_id = 'cs1'";
    assert_eq!(task.database.row(view).await, "6.5 10");
}

#[tokio::test]
async fn a_teachers_grade_is_marked_while_its_hand_in_earns_a_part() {
    let mut task = Task::new("1=3,2=7", MaxSubtask).await;
    task.earn(&[2.0, 0.0]).await;
    let graded = r#"
        insert into chosen_submissions
        select tenant, course_id, '', problem_id, user_id, id, created_at, created_at, generation from submissions;
        insert into hand_ins (tenant, course_id, contest_id, problem_id, user_id, submission_id, graded_at, memory)
        select tenant, course_id, '', problem_id, user_id, id, created_at, '{"cell": {"by_hand": "9"}}'
        from submissions"#;
    task.database.execute(graded).await;
    let filter = ResultFilter { course_id: Some("cs1".to_owned()), ..ResultFilter::default() };
    for (scores, expected) in [([0.0, 7.0], Some("9")), ([3.0, 0.0], None)] {
        task.earn(&scores).await;
        let table = results::whole(session(&task.database), &filter).await.unwrap();
        assert_eq!(table.items[0].cells["p"].teacher_grade.as_deref(), expected, "{scores:?}");
    }
}
