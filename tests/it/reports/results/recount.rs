//! The table equals a recount after random verdicts, rejudges, cancellations, exclusions and retention.

use std::collections::BTreeMap;
use std::time::Duration;

use chrono::{DateTime, Utc};
use judge_relay_operations::Session;
use judge_relay_operations::reports::results::{self, ResultFilter, ResultRow};
use judge_relay_protocol::SubmissionId;
use judge_relay_protocol::random::Random;
use judge_relay_protocol::submission::Applied;
use judge_relay_store::operator::exclusions::{self, ExclusionChange, ExclusionOrder};
use judge_relay_store::upkeep::retention::{self, Keep};
use serde_json::{Value, json};

use crate::harness::database::TestDatabase;
use crate::harness::problems::upload_pairs;
use crate::harness::seed::{TENANT, incoming};

const RESULTS: [(&str, f64); 5] =
    [("Accepted", 100.0), ("WrongAnswer", 0.0), ("WrongAnswer", 40.5), ("RuntimeError", 40.5), ("CompileError", 0.0)];

/// What the test knows of a submission, without asking the database.
struct Known {
    id: SubmissionId,
    at: DateTime<Utc>,
    /// The `submitted_at` of the request.
    stated_at: Option<DateTime<Utc>>,
    user: &'static str,
    problem: &'static str,
    contest: &'static str,
    course: &'static str,
    kind: Option<&'static str>,
    score: Option<f64>,
    is_open: bool,
    is_excluded: bool,
}

impl Known {
    fn time_in(&self, filter: &ResultFilter) -> DateTime<Utc> {
        self.stated_at.filter(|_| filter.trust_submitted_at).map_or(self.at, |stated| stated.min(self.at))
    }

    fn counts_in(&self, filter: &ResultFilter) -> bool {
        let matches = |wanted: &Option<String>, own| wanted.as_ref().is_none_or(|wanted| wanted == own);
        (self.is_open || self.kind.is_some())
            && !self.is_excluded
            && matches(&filter.contest_id, self.contest)
            && matches(&filter.course_id, self.course)
            && matches(&filter.user_id, self.user)
            && matches(&filter.problem_id, self.problem)
            && filter.to.is_none_or(|deadline| self.time_in(filter) < deadline)
    }
}

struct Class {
    database: TestDatabase,
    random: Random,
    /// In the order of their arrival.
    known: Vec<Known>,
}

impl Class {
    async fn new(seed: u64) -> Class {
        let database = TestDatabase::fresh().await;
        upload_pairs(&database.pool, TENANT, "scored", &[("1", "1")]).await;
        let groups = json!({"groups": [{"name": "all", "points": 100, "rule": "each", "cases": [0], "requires": []}]});
        database.execute(&format!("update problem_versions set definition = definition || '{groups}'")).await;
        upload_pairs(&database.pool, TENANT, "plain", &[("1", "1")]).await;
        Class { database, random: Random::new(seed), known: Vec::new() }
    }

    fn pick<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.random.below(choices.len() as u64) as usize]
    }

    async fn submit(&mut self) {
        let user = self.pick(&["ann", "Bob", "cy", "dee", "émile"]);
        let problem = self.pick(&["scored", "plain"]);
        let contest = self.pick(&["a", "b"]);
        let course = self.pick(&["a", "a", "b"]);
        let key = self.known.len();
        let stated_at = match key % 4 {
            0 => None,
            1 => Some("2999-01-01T00:00:00Z".parse().unwrap()),
            // These fall before, on and after the deadlines of `filters`.
            _ => Some(self.known[key * 2 / 3].at),
        };
        let stated = stated_at.map_or("null".to_owned(), |at| format!("'{}'", at.to_rfc3339()));
        let sql = format!(
            "select enqueue_source('{problem}', '{user}', 'cpp', '', '{key}', '{TENANT}',
                                   contest_id => '{contest}', course_id => '{course}', submitted_at => {stated})"
        );
        let id = SubmissionId(self.database.row(&sql).await.parse().unwrap());
        let at = self.database.row(&format!("select to_json(created_at) from submissions where id = '{id}'")).await;
        let at = serde_json::from_str(&at).unwrap();
        self.known.push(Known {
            id,
            at,
            stated_at,
            user,
            problem,
            contest,
            course,
            kind: None,
            score: None,
            is_open: true,
            is_excluded: false,
        });
    }

    /// Takes a submission one random step further.
    async fn change(&mut self, index: usize) {
        let (kind, score) = self.pick(&RESULTS);
        let database = &self.database;
        let one = &mut self.known[index];
        if one.is_open && self.random.happens(0.85) {
            let points = json!({"score": score, "max_score": 100, "groups": []});
            let body = json!({"result": {"cases": [{"kind": kind}], "score": points}}).to_string();
            let applied = database.apply(&[incoming(&database.accepted(one.id).await, body.as_bytes())]).await;
            assert!(matches!(applied[0], Applied::Verdict(_)), "{applied:?}");
            one.kind = Some(kind);
            one.score = (one.problem == "scored").then_some(score);
            one.is_open = false;
        } else if one.is_open {
            database.cancel(one.id).await;
            one.is_open = false;
        } else if one.kind.is_some() && self.random.happens(0.3) {
            let change = if one.is_excluded { ExclusionChange::Include } else { ExclusionChange::Exclude };
            let order = ExclusionOrder { change, tenant: TENANT, by: "ann", reason: None, target: "one" };
            exclusions::change(&database.pool, &[one.id], &order).await.unwrap();
            one.is_excluded = !one.is_excluded;
        } else {
            database.rejudge(one.id).await;
            one.is_open = true;
        }
    }

    async fn work(&mut self, submissions: usize) {
        for _ in 0..submissions {
            self.submit().await;
            self.change(self.known.len() - 1).await;
            let earlier = self.random.below(self.known.len() as u64);
            self.change(earlier as usize).await;
        }
    }

    fn filters(&self) -> [ResultFilter; 8] {
        let all = ResultFilter::default;
        let to = Some(self.known[self.known.len() / 2].at);
        [
            all(),
            ResultFilter { to, ..all() },
            ResultFilter { to, trust_submitted_at: true, ..all() },
            ResultFilter { to: Some(self.known[6].at), trust_submitted_at: true, ..all() },
            ResultFilter { course_id: Some("a".into()), ..all() },
            ResultFilter { contest_id: Some("b".into()), to, ..all() },
            ResultFilter { contest_id: Some("a".into()), problem_id: Some("plain".into()), ..all() },
            ResultFilter { user_id: Some("cy".into()), ..all() },
        ]
    }

    /// Reads the table in pages of two users.
    async fn table(&self, filter: &ResultFilter) -> Vec<ResultRow> {
        let session = Session { pool: &self.database.pool, tenant: TENANT, by: "ann", store_limit: Duration::MAX };
        let mut rows: Vec<ResultRow> = Vec::new();
        let mut late = 0;
        let mut next = Some(String::new());
        while let Some(after) = next {
            let page = results::page(session, filter, &after, 2).await.unwrap();
            assert!(page.items.len() <= 2);
            rows.extend(page.items);
            late += page.late_submissions;
            next = page.next;
        }
        if rows.iter().all(|row| row.expired_submissions == 0) {
            let count = |filter: &ResultFilter| self.known.iter().filter(|one| one.counts_in(filter)).count() as i64;
            assert_eq!(late, count(&ResultFilter { to: None, ..filter.clone() }) - count(filter), "{filter:?}");
        }
        rows
    }

    fn recount(&self, filter: &ResultFilter) -> Vec<Value> {
        let mut users: BTreeMap<&str, BTreeMap<&str, Vec<&Known>>> = BTreeMap::new();
        let mut counted = Vec::from_iter(self.known.iter().filter(|one| one.counts_in(filter)));
        counted.sort_by_key(|one| (one.time_in(filter), one.id.0));
        for one in counted {
            users.entry(one.user).or_default().entry(one.problem).or_default().push(one);
        }
        users.iter().map(|(user, problems)| row_of(user, problems, filter)).collect()
    }

    async fn assert_views_agree(&self) {
        let mut cells = Vec::new();
        let filter = ResultFilter { course_id: Some("a".into()), trust_submitted_at: true, ..ResultFilter::default() };
        for row in self.table(&filter).await {
            cells.extend(row.cells.values().filter_map(|cell| cell.submission_id).map(|id| id.to_string()));
        }
        cells.sort();
        let views = "select submission_id from best_scores_now where (scope_kind, scope_id) = ('course', 'a')
                     union
                     select submission_id from first_accepts_now
                     where (scope_kind, scope_id) = ('course', 'a') and accepted_count > 0
                     order by 1";
        assert_eq!(cells, self.database.rows(views).await);
    }
}

fn row_of(user: &str, problems: &BTreeMap<&str, Vec<&Known>>, filter: &ResultFilter) -> Value {
    let cells: BTreeMap<_, _> = problems.iter().map(|(problem, all)| (problem, cell_of(all, filter))).collect();
    json!({
        "user_id": user,
        "user_name": null,
        "solved": cells.values().filter(|cell| cell["solved"] == true).count(),
        "score": cells.values().filter_map(|cell| cell["score"].as_f64()).reduce(|sum, score| sum + score),
        "unjudged": cells.values().any(|cell| cell["unjudged"] == true),
        "expired_submissions": 0,
        "cells": cells,
    })
}

fn cell_of(all: &[&Known], filter: &ResultFilter) -> Value {
    let accepted = all.iter().position(|one| one.kind == Some("Accepted"));
    let score = all.iter().filter_map(|one| one.score).reduce(f64::max);
    let best = if score.is_some() { all.iter().position(|one| one.score == score) } else { accepted };
    let before = &all[..best.unwrap_or(all.len())];
    json!({
        "solved": accepted.is_some(),
        "solved_at": accepted.map(|index| all[index].time_in(filter)),
        "score": score,
        "max_score": score.map(|_| 100.0),
        "combined": false,
        "submission_id": best.map(|index| all[index].id),
        "submitted_at": best.map(|index| all[index].time_in(filter)),
        "expired": false,
        "attempts": before.iter().filter(|one| one.kind.is_some_and(|kind| kind != "CompileError")).count(),
        "unjudged": all.iter().any(|one| one.is_open),
        "withheld": false,
        "teacher_grade": null,
        "outdated": false,
        "last_submission_id": all.last().unwrap().id,
    })
}

#[tokio::test]
async fn the_table_equals_a_recount() {
    let mut class = Class::new(1).await;
    for _ in 0..8 {
        class.work(8).await;
        for filter in class.filters() {
            assert_eq!(json!(class.table(&filter).await), json!(class.recount(&filter)), "{filter:?}");
        }
        class.assert_views_agree().await;
    }
}

#[tokio::test]
async fn retention_leaves_no_wrong_figure() {
    let mut class = Class::new(2).await;
    class.work(50).await;
    let database = &class.database;
    let age = "update outbox_events set superseded_at = '2000-01-01' where superseded_at is not null;
               update outbox_events set published_at = '2000-01-01' where published_at is not null;
               update submissions set updated_at = '2000-01-01'
               where user_id in ('Bob', 'cy') or user_id = 'dee' and idempotency_key::int % 2 = 0";
    database.publish_the_rest().await;
    database.execute(age).await;
    let keep = Keep { history: 0, reports: 0, submissions: 1, actions: 0 };
    retention::sweep(&database.pool, &keep, 1_000).await.1.unwrap();

    class.assert_views_agree().await;
    let whole = class.table(&ResultFilter::default()).await;
    let affected = whole.iter().filter(|row| row.expired_submissions > 0).map(|row| row.user_id.as_str());
    assert_eq!(affected.collect::<Vec<_>>(), ["Bob", "cy", "dee"]);
    for filter in class.filters() {
        let table = class.table(&filter).await;
        for expected in class.recount(&filter) {
            let row = json!(table.iter().find(|row| expected["user_id"] == row.user_id));
            for (problem, cell) in expected["cells"].as_object().unwrap() {
                let found = &row["cells"][problem];
                for field in ["score", "solved_at", "submission_id", "submitted_at"] {
                    assert_eq!(found[field], cell[field], "{field} in {row} of {filter:?}");
                }
                if row["expired_submissions"].as_i64() > Some(0) {
                    assert_eq!(found["attempts"], Value::Null);
                } else {
                    // A cell that had only compile errors is gone.
                    assert_eq!(found["attempts"].as_i64().unwrap_or(0), cell["attempts"], "{row} of {filter:?}");
                }
            }
        }
    }
}
