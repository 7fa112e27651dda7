//! The counters' sums: what verdicts have moved is in the views at once and in the tables after a sum, once, whoever sums.
//! Not what a verdict moves: `accounting`.

use futures_util::future::join_all;
use judge_relay_store::delivery::counters;
use judge_relay_store::delivery::submissions::NewSubmission;

use crate::harness::database::{TestDatabase, connect, until};
use crate::harness::seed::{finish, new_submission};

const TABLES: [&str; 4] = ["problem_stats", "user_stats", "scope_user_stats", "first_accepts"];
/// For each scope, the key of the submission whose time the first accept has.
const FIRST_KEYS: &str = "select scope_kind, idempotency_key from first_accepts join submissions on created_at = first_accepted_at order by 1";

fn scoped(user: &str, problem: &str, key: &str) -> NewSubmission {
    NewSubmission {
        user_id: user.to_owned(),
        problem_id: problem.to_owned(),
        contest_id: Some("contest".to_owned()),
        course_id: Some("course".to_owned()),
        ..new_submission(key)
    }
}

impl TestDatabase {
    /// Every row of the four tables, or of the four views.
    async fn counters(&self, suffix: &str) -> Vec<String> {
        let mut all = Vec::new();
        for table in TABLES {
            // Three columns exist only in the view of first accepts.
            let row = "to_jsonb(c) - 'submission_id' - 'earlier_unjudged' - 'arrived_at'";
            all.extend(self.rows(&format!("select ({row})::text from {table}{suffix} c order by 1")).await);
        }
        all
    }

    async fn sum_all(&self, at_once: i64) {
        while counters::sum(&self.pool, at_once).await.unwrap() > 0 {}
    }
}

#[tokio::test]
async fn a_verdict_is_in_the_views_at_once_and_in_the_tables_after_the_sum() {
    let database = TestDatabase::fresh().await;
    let first = database.judged(scoped("ann", "a", "1"), "Accepted").await;
    database.judged(scoped("ann", "a", "2"), "Accepted").await;
    database.judged(scoped("bob", "b", "3"), "CompileError").await;
    let now = database.counters("_now").await;
    let solved = "select user_id, submits, accepts from user_stats_now order by 1";
    assert_eq!(database.rows(solved).await, ["ann 2 1", "bob 1 0"]);
    assert_eq!(database.counters("").await, Vec::<String>::new());
    database.sum_all(1).await;
    assert_eq!(database.counters("").await, now);
    assert_eq!(database.counters("_now").await, now);

    // Above what is summed already.
    database.rejudge(first.submission).await;
    let again = database.accepted(first.submission).await;
    database.apply(&[finish(&again, "WrongAnswer")]).await;
    assert_eq!(database.rows(solved).await, ["ann 2 1", "bob 1 0"], "the other one still solves it");
    let now = database.counters("_now").await;
    database.sum_all(10).await;
    assert_eq!(database.counters("").await, now);
}

/// Each accept is taken back by the next judging: summed in another order, a count would fall below zero or stay above it.
#[tokio::test]
async fn several_processes_that_sum_at_once_sum_each_move_once_and_in_its_order() {
    let database = TestDatabase::fresh().await;
    let mut submissions = Vec::new();
    for n in 0..3 {
        submissions.push(database.judged(scoped("ann", "a", &n.to_string()), "Accepted").await.submission);
    }
    for kind in ["WrongAnswer", "Accepted", "WrongAnswer", "Accepted", "CompileError"] {
        for submission in &submissions {
            database.rejudge(*submission).await;
            let again = database.accepted(*submission).await;
            database.apply(&[finish(&again, kind)]).await;
        }
    }
    let now = database.counters("_now").await;
    join_all([1, 2, 1, 3].map(|at_once| database.sum_all(at_once))).await;
    assert_eq!(database.counters("").await, now);
    assert_eq!(database.rows("select submits, accepts from scope_user_stats").await, ["0 0", "0 0"]);
    assert_eq!(database.row("select count(*) from counter_moves").await, "0");
}

#[tokio::test]
async fn each_scope_has_the_time_of_its_own_first_accept() {
    let database = TestDatabase::fresh().await;
    database.judged(NewSubmission { contest_id: None, course_id: None, ..scoped("ann", "a", "1") }, "Accepted").await;
    database.judged(NewSubmission { contest_id: None, ..scoped("ann", "a", "2") }, "Accepted").await;
    database.judged(scoped("ann", "a", "3"), "Accepted").await;
    database.sum_all(10).await;
    assert_eq!(database.rows(FIRST_KEYS).await, ["all 1", "contest 3", "course 2"]);
}

#[tokio::test]
async fn a_sum_that_waited_for_another_replica_keeps_the_earlier_accept_that_it_could_not_see() {
    let database = TestDatabase::fresh().await;
    let early = database.submit_all(&[scoped("ann", "a", "early")]).await[0];
    database.judged(scoped("ann", "a", "late"), "Accepted").await;
    database.sum_all(10).await;
    database.judged(scoped("ann", "a", "latest"), "Accepted").await;

    let replica = connect(&database.stores.database_url).await;
    replica.batch_execute("begin; select from first_accepts for update").await.unwrap();
    let overtake = async {
        let blocked =
            "select count(*) from pg_stat_activity where datname = current_database() and wait_event_type = 'Lock'";
        until(&database.client, blocked, "1").await;
        database.apply(&[finish(&database.accepted(early).await, "Accepted")]).await;
        let write = "update first_accepts set first_accepted_at = (select min(created_at) from submissions); commit";
        replica.batch_execute(write).await.unwrap();
    };
    let (summed, ()) = tokio::join!(counters::sum(&database.pool, 10), overtake);
    assert_eq!(summed.unwrap(), 1);
    assert_eq!(database.rows(FIRST_KEYS).await, ["all early", "contest early", "course early"]);
}

/// Writes down whose turn it is.
const TURNS: &str = "
    create table locked (at serial, counter text);
    create function locks() returns trigger language plpgsql as $$
    begin
        insert into locked (counter) values (tg_table_name);
        return new;
    end $$;
    create trigger locks before insert on first_accepts for each row execute function locks();
    create trigger locks before insert on scope_user_stats for each row execute function locks();
    create trigger locks before insert on user_stats for each row execute function locks();
    create trigger locks before insert on problem_stats for each row execute function locks()";

/// Whoever locks the same rows in different orders waits for each other.
#[tokio::test]
async fn with_and_without_contests_the_counters_are_locked_in_the_same_order() {
    let database = TestDatabase::fresh().await;
    database.execute(TURNS).await;
    for (contest, expected) in [
        (None, "first_accepts, problem_stats, user_stats"),
        (Some("contest"), "first_accepts, scope_user_stats, problem_stats, user_stats"),
    ] {
        let item = |n: usize| NewSubmission {
            user_id: format!("user {n}"),
            contest_id: contest.map(str::to_owned),
            ..new_submission(&format!("{n} {contest:?}"))
        };
        let submissions = database.submit_all(&(0..5).map(item).collect::<Vec<_>>()).await;
        let mut finishes = Vec::new();
        for submission in submissions {
            finishes.push(finish(&database.accepted(submission).await, "Accepted"));
        }
        database.execute("truncate locked").await;
        database.apply(&finishes).await;
        counters::sum(&database.pool, 10).await.unwrap();
        let order = "select string_agg(counter, ', ' order by first)
                     from (select counter, min(at) as first from (
                               select *, at - row_number() over (partition by counter order by at) as run from locked
                           ) row group by counter, run) part";
        assert_eq!(database.row(order).await, expected);
    }
}
