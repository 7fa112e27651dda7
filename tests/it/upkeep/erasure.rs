//! An erasure deletes all of one user, and nothing of the others. `http::rights` tests who may start one.

use judge_relay_protocol::controller::judge::JudgeKind;
use judge_relay_protocol::submission::Applied;
use judge_relay_store::delivery::submissions::{self, Mode, NewSubmission};
use judge_relay_store::delivery::{controller, counters};
use judge_relay_store::operator::cancel;
use judge_relay_store::operator::rejudge_batches;
use judge_relay_store::recovery::reconciliation;
use judge_relay_store::reports::search::index;
use judge_relay_store::upkeep::erasure::{self, Step, UserInScope};
use judge_relay_store::upkeep::retention::{Keep, sweep};
use serde_json::{Value, json};
use tokio::task::spawn_blocking;
use uuid::Uuid;

use crate::harness::command::{json_of, run, run_on};
use crate::harness::database::{TestDatabase, until};
use crate::harness::seed::{TENANT, incoming, new_submission};
use crate::harness::settled::violations;
use crate::http::{ADMIN, api, submission};

/// It is in the user's id, name, keys, sources and outputs.
pub(super) const MARK: &str = "quokka";
pub(super) const USER: UserInScope<'static> =
    UserInScope { tenant: TENANT, user_id: MARK, contest_id: None, course_id: None };
const NOTHING: [&str; 0] = [];

pub(super) fn of_user(user: &str, course: &str) -> NewSubmission {
    let mut submission = new_submission(&format!("{user}-{}", Uuid::new_v4()));
    submission.user_id = user.to_owned();
    submission.course_id = Some(course.to_owned());
    submission.external_id = Some(submission.id.to_string());
    submission.options.user_name = Some(format!("Dr {user}"));
    submission.options.submitted_at = Some(judge_relay_base::clock::now());
    submission.request = submission.request.replace("int main(){}", user);
    submission
}

/// What the replicas do: they log and publish the events, delete entries from Redis, and keep running.
pub(super) const LOG_EVENTS: &str = "select append_event_log(10000, true)";
const DELETE_ENTRIES: &str = "update erased_submissions set due_at = null";
pub const KEEP_RUNNING: &str = "insert into instances (instance_id, hostname, version, heartbeat_at)
    values (gen_random_uuid(), 'pod', 'test', now() + interval '5 minutes')";

async fn replicas_work(database: &TestDatabase) {
    database.publish_the_rest().await;
    database.execute(&[LOG_EVENTS, KEEP_RUNNING].join(";")).await;
}

/// Takes steps until the erasure waits or has finished.
pub(super) async fn advance(database: &TestDatabase, user: UserInScope<'_>) -> Step {
    loop {
        match erasure::step(&database.pool, user, "ann").await.unwrap() {
            Step::Progress { .. } => {}
            end => return end,
        }
    }
}

/// Like `advance`, but goes on if only Redis is left. `erased_events` tests that part.
async fn advance_without_redis(database: &TestDatabase, user: UserInScope<'_>) -> Step {
    advance(database, user).await;
    database.execute(DELETE_ENTRIES).await;
    advance(database, user).await
}

pub(super) async fn erase(database: &TestDatabase, user: UserInScope<'_>) {
    erasure::begin(&database.pool, user, "ann").await.unwrap();
    advance(database, user).await;
    replicas_work(database).await;
    assert_eq!(advance_without_redis(database, user).await, Step::Finished);
    database.publish_the_rest().await;
}

/// Lets retention delete all finished submissions.
pub(super) async fn expire_all(database: &TestDatabase) {
    replicas_work(database).await;
    let age = "update submissions set updated_at = '2020-01-01';
               update outbox_events set published_at = '2020-01-01' where published_at is not null";
    database.execute(age).await;
    sweep(&database.pool, &Keep { history: 0, reports: 0, submissions: 1, actions: 0 }, 100).await.1.unwrap();
    assert_eq!(database.row("select count(*) from submissions").await, "0");
}

/// The tables that have the mark anywhere, also as bytes.
async fn tables_with_mark(database: &TestDatabase) -> Vec<String> {
    let mut found = Vec::new();
    for table in database.rows("select tablename from pg_tables where schemaname = current_schema() order by 1").await {
        let search = format!("select 1 from {table} t where t::text ~ '{MARK}|{}' limit 1", hex::encode(MARK));
        found.extend(database.rows(&search).await.first().map(|_| table));
    }
    found
}

/// Adds the shadow that a comparison makes of each submission.
const COMPARE: &str = "
    insert into submissions (id, tenant, idempotency_key, user_id, problem_id, lane, state)
    select gen_random_uuid(), '~shadow:' || tenant, gen_random_uuid() || ':' || id, user_id, problem_id, lane,
        'cancelled'
    from submissions where tenant = 'tenant'";

/// A table that names a user or a submission must be erased in `crates/store/src/upkeep/erasure` and filled in the next
/// test, or else be listed in `docs/operating/erasure.md`.
#[tokio::test]
async fn no_table_is_forgotten() {
    const ERASED: &str = "
        accepted_submissions.submission_id accepted_submissions.user_id counted_scores.submission_id
        counted_scores.user_id counter_moves.user_ids crash_suspects.submission_id dead_letters.submission_id
        first_accepts.user_id hand_ins.submission_id hand_ins.user_id
        chosen_submissions.submission_id chosen_submissions.user_id imported_submissions.submission_id
        judge_attempts.submission_id judge_requests.submission_id rejudge_keys.submission_id results.submission_id
        scope_user_stats.user_id submission_changes.submission_ids submission_search.submission_id
        submission_search.user_id submissions.user_id user_stats.user_id disqualifications.user_id
        unfinished_user_changes.user_id";
    const WITHOUT_USER: &str = "
        erased_submissions.submission_id event_log_held.submission_id event_replay_items.submission_id
        missing_submissions.submission_id rejudge_items.submission_id";
    const KEPT_FOR_A_WEEK: &str = "recent_erasures.user_hash";
    let database = TestDatabase::fresh().await;
    let columns = "select table_name || '.' || column_name
                   from information_schema.columns join information_schema.tables using (table_schema, table_name)
                   where table_schema = current_schema() and table_type = 'BASE TABLE'
                       and column_name ~ 'user|submission_id'";
    let mut found = database.rows(columns).await;
    let mut known: Vec<&str> =
        [ERASED, WITHOUT_USER, KEPT_FOR_A_WEEK].into_iter().flat_map(str::split_whitespace).collect();
    found.sort();
    known.sort_unstable();
    assert_eq!(found, known);
}

#[tokio::test]
async fn no_table_keeps_the_user() {
    let database = TestDatabase::fresh().await;
    database.judged(of_user(MARK, "old"), "Accepted").await;
    database.judged(of_user(MARK, "old"), "WrongAnswer").await;
    expire_all(&database).await;

    let judged = database.judged(of_user(MARK, "cs1"), "Accepted").await.submission;
    database.rejudge(judged).await;
    database.parked(of_user(MARK, "cs1")).await;
    let mut shadow = of_user(MARK, "cs1");
    shadow.options.mode = Some(Mode::Shadow);
    submissions::submit(&database.pool, TENANT, &[of_user(MARK, "cs2"), shadow]).await.unwrap();
    let other_records = format!(
        "insert into archive_switch default values;
         insert into submissions (id, tenant, idempotency_key, user_id, problem_id, lane)
         values (gen_random_uuid(), '~shadow:~shadow:{TENANT}', 'run', '{MARK}', '(run)', 'run');
         insert into imported_submissions (tenant, external_id, submission_id, identity_hash, result_hash)
         select tenant, '{MARK}' || submission_id, submission_id, 0, 0 from accepted_submissions;
         insert into counted_scores
         select tenant, problem_id, user_id, submission_id, submitted_at, contest_id, course_id, 1, 1
         from accepted_submissions where course_id = 'old';
         insert into chosen_submissions
         values ('{TENANT}', 'cs1', '', 'problem', '{MARK}', '{judged}', now(), now(), 1);
         insert into hand_ins values ('{TENANT}', 'cs1', '', 'problem', '{MARK}', null, now());
         insert into disqualifications values (gen_random_uuid(), '{TENANT}', '{MARK}', '', 'cs1', null, 'ann');
         insert into unfinished_user_changes
         values (gen_random_uuid(), 'disqualify', '{TENANT}', '{MARK}', '', 'cs1', 'ann');
         insert into rejudge_keys (tenant, idempotency_key, submission_id, body_hash)
         values ('{TENANT}', '{MARK}', '{judged}', '');
         insert into outbox_repairs (id, event_id, repaired_by, payload_before, payload_after)
         select event_id, event_id, 'ann', payload, payload from outbox_events;
         insert into rejudge_batches (id, tenant, created_by, selection, lane, open_max)
         values (gen_random_uuid(), '{TENANT}', 'ann', jsonb_build_object('user_id', '{MARK}'), 'rejudge', 1);
         update dead_letters set payload = '{MARK}'"
    );
    database.execute(&other_records).await;
    index::step(&database.pool).await.unwrap();

    erase(&database, USER).await;
    assert_eq!(tables_with_mark(&database).await, NOTHING);
    assert_eq!(reconciliation::read(&database.pool).await.unwrap().committed, 2, "only the expired ones count");

    let audit = "select actor, sum((details ->> 'count')::int) from operator_actions
                 where details ->> 'deleted' = 'submissions' group by 1";
    assert_eq!(database.rows(audit).await, ["ann 5"]);
    let entries = database.row("select count(*) from operator_actions").await;
    assert_eq!(erasure::step(&database.pool, USER, "ann").await.unwrap(), Step::Finished);
    assert_eq!(database.row("select count(*) from operator_actions").await, entries);
}

#[tokio::test]
async fn others_keep_their_results_and_become_first() {
    let database = TestDatabase::fresh().await;
    let first = database.judged(of_user(MARK, "cs1"), "Accepted").await.submission;
    database.judged(of_user("bob", "cs1"), "Accepted").await;
    let foreign = of_user(MARK, "cs1");
    submissions::submit(&database.pool, "other", std::slice::from_ref(&foreign)).await.unwrap();
    cancel::cancel(&database.pool, "other", foreign.id, "ann").await.unwrap();

    erase(&database, USER).await;
    assert_eq!(database.rows("select distinct user_id from first_solves_now").await, ["bob"]);
    assert_eq!(database.rows("select submits, accepts from problem_stats_now").await, ["1 1"]);
    let left = database.rows("select tenant, user_id, state from submissions order by 1").await;
    assert_eq!(left, ["other quokka cancelled", "tenant bob judged"]);
    let events = format!("select payload ->> 'change' from event_log where aggregateid = '{first}' order by position");
    assert_eq!(database.rows(&events).await, ["∅", "excluded"]);
    assert_eq!(violations(&database.client).await, NOTHING);
}

#[tokio::test]
async fn a_namesake_in_another_course_stays() {
    let database = TestDatabase::fresh().await;
    database.judged(of_user(MARK, "cs1"), "Accepted").await;
    expire_all(&database).await;
    database.judged(NewSubmission { contest_id: Some("exam".to_owned()), ..of_user(MARK, "cs1") }, "Accepted").await;
    let namesake = database.judged(of_user(MARK, "cs2"), "WrongAnswer").await.submission;
    database.execute(COMPARE).await;

    let preview = erasure::remaining(&database.pool, USER).await.unwrap();
    let scopes: Vec<_> = preview.scopes.iter().map(|scope| (&*scope.id, scope.submissions, scope.expired)).collect();
    assert_eq!(scopes, [("exam", 1, 0), ("cs1", 1, 1), ("cs2", 1, 0)]);
    assert_eq!((preview.submissions, preview.expired, preview.shadows_and_runs), (2, 1, 2));
    let elsewhere = erasure::elsewhere(&database.pool, UserInScope { course_id: Some("cs1"), ..USER }).await.unwrap();
    let scopes: Vec<_> = elsewhere.scopes.iter().map(|scope| (&*scope.id, scope.submissions)).collect();
    assert_eq!((elsewhere.submissions, scopes), (1, vec![("cs2", 1)]), "the exam goes with its course");

    erase(&database, UserInScope { course_id: Some("cs1"), ..USER }).await;
    let originals =
        "select case when course_id is null then right(idempotency_key, 36) else id::text end from submissions";
    assert_eq!(database.rows(originals).await, vec![namesake.to_string(); 2]);
    assert_eq!(database.rows("select submits, accepts from user_stats_now").await, ["1 0"]);
    assert_eq!(database.rows("select scope_id from scope_user_stats_now").await, ["cs2"]);
    assert_eq!(database.rows("select scope_id from first_accepts_now").await, NOTHING);
    assert_eq!(database.rows("select name from display_names where kind = 'user'").await, ["Dr quokka"]);

    erase(&database, UserInScope { course_id: Some("cs2"), ..USER }).await;
    assert_eq!(tables_with_mark(&database).await, NOTHING);
}

#[tokio::test]
async fn a_late_result_is_awaited() {
    let database = TestDatabase::fresh().await;
    let submission = database.submit_all(&[of_user(MARK, "cs1")]).await[0];
    let attempt = database.accepted(submission).await;
    advance(&database, USER).await;
    replicas_work(&database).await;
    assert_eq!(advance_without_redis(&database, USER).await, Step::Waiting);

    assert_eq!(database.apply(&[incoming(&attempt, MARK.as_bytes())]).await, [Applied::Stale]);
    assert_eq!(advance_without_redis(&database, USER).await, Step::Finished);
    assert_eq!(tables_with_mark(&database).await, NOTHING);
}

#[tokio::test]
async fn each_duty_of_the_replicas_is_awaited() {
    let duties = [LOG_EVENTS, KEEP_RUNNING];
    for last in duties {
        let database = TestDatabase::fresh().await;
        database.judged(of_user(MARK, "cs1"), "Accepted").await;
        advance(&database, USER).await;

        for duty in duties.into_iter().filter(|duty| *duty != last) {
            database.execute(duty).await;
        }
        assert_eq!(advance_without_redis(&database, USER).await, Step::Waiting, "{last}");
        database.execute(last).await;
        assert_eq!(advance_without_redis(&database, USER).await, Step::Finished, "{last}");
    }
}

#[tokio::test]
async fn the_judges_retry_is_awaited() {
    for (judge, too_short, enough) in [(JudgeKind::Judger, 15, 21), (JudgeKind::Heng, 70, 81)] {
        let database = TestDatabase::fresh().await;
        controller::store_judge(&database.pool, judge).await.unwrap();
        database.judged(of_user(MARK, "cs1"), "Accepted").await;
        advance(&database, USER).await;
        replicas_work(&database).await;
        for (seconds, expected) in [(too_short, Step::Waiting), (enough, Step::Finished)] {
            let run_on = format!("update instances set heartbeat_at = started_at + interval '{seconds} seconds'");
            database.execute(&run_on).await;
            assert_eq!(advance_without_redis(&database, USER).await, expected, "{seconds}");
        }
    }
}

#[tokio::test]
async fn the_hash_of_the_id_expires() {
    let database = TestDatabase::fresh().await;
    erase(&database, USER).await;
    for (days, left) in [(6, "1"), (8, "0")] {
        database.execute(&format!("update recent_erasures set erased_at = now() - interval '{days} days'")).await;
        sweep(&database.pool, &Keep { history: 0, reports: 0, submissions: 0, actions: 0 }, 100).await.1.unwrap();
        assert_eq!(database.row("select count(*) from recent_erasures").await, left);
    }
}

#[tokio::test]
async fn a_rejudge_meanwhile_is_cancelled_too() {
    let database = TestDatabase::fresh().await;
    let submission = database.judged(of_user(MARK, "cs1"), "Accepted").await.submission;
    assert_eq!(advance(&database, USER).await, Step::Waiting);
    database.rejudge(submission).await;
    erase(&database, USER).await;
    assert_eq!(tables_with_mark(&database).await, NOTHING);
    assert_eq!(violations(&database.client).await, NOTHING);
}

#[actix::test]
async fn the_route_needs_a_confirmation() {
    let app = api().await;
    app.submit("key", &submission()).await.json_with(202);
    let send = async |body| app.act(ADMIN, "/v1/admin/users:erase", &body).await;
    let user = &submission()["user_id"];
    assert_eq!(send(json!({"user_id": user})).await.paths(), ["$.confirm"]);
    let both = json!({"user_id": user, "contest_id": "a", "course_id": "b", "confirm": true});
    assert_eq!(send(both).await.paths(), ["$.course_id"]);

    let preview = send(json!({"user_id": user, "dry_run": true, "confirm": true})).await.json_with(200);
    assert_eq!([&preview["submissions"], &preview["finished"]], [&json!(1), &json!(false)]);
    assert!(preview["warning"].as_str().unwrap().contains("Moodle"));
    assert_eq!(app.database.row("select state from submissions").await, "pending");
}

#[tokio::test]
async fn the_command_needs_a_confirmation() {
    let database = TestDatabase::fresh().await;
    let submission = database.submit_all(&[of_user(MARK, "cs1")]).await[0];
    database.cancel(submission).await;
    replicas_work(&database).await;
    let run = |options: &[&str]| json_of(&database, &[&["erase", "--json", "--user", MARK], options].concat());
    assert_eq!([run(&[]).1, run(&["--dry-run"]).1], [1, 0]);
    let url = database.stores.database_url.clone();
    let confirmed = spawn_blocking(move || run_on(&url, &["erase", "--json", "--user", MARK, "--confirm"]));
    until(&database.client, "select count(*) from erased_submissions", "1").await;
    database.execute(DELETE_ENTRIES).await;
    let confirmed = confirmed.await.unwrap();
    let output: Value = serde_json::from_slice(&confirmed.stdout).unwrap();
    let exit_code = confirmed.status.code();
    assert_eq!(json!([output["deleted"], output["found"], exit_code]), json!([1, true, 0]));
    let (repeated, exit_code) = run(&["--confirm"]);
    assert_eq!(json!([repeated["finished"], repeated["found"], exit_code]), json!([true, false, 0]));
}

#[tokio::test]
async fn the_command_suggests_other_ids() {
    let database = TestDatabase::fresh().await;
    database.judged(of_user("Old Timer", "cs1"), "Accepted").await;
    expire_all(&database).await;
    // The replicas sum the counters, and the search forgets the user.
    counters::sum(&database.pool, counters::SUM_VERDICTS_MAX).await.unwrap();
    database.execute("delete from names").await;
    let mut from_canvas = of_user("4711", "cs1");
    from_canvas.options.user_name = Some("Berg, Jon".to_owned());
    let others = ["Eva Twin", "Eva Twin (71)", "Eva Twin (B)", "Eva Twine"].map(|user| of_user(user, "cs1"));
    database.submit_all(&[&others[..], &[from_canvas]].concat()).await;
    submissions::submit(&database.pool, "other", &[of_user("Jon Berg", "cs1"), of_user("Eva Twin (9)", "cs1")])
        .await
        .unwrap();

    for (options, found, similar) in [
        (&["Jon Berg", "--confirm"][..], false, json!(["4711"])),
        (&["4712", "--confirm"], false, json!([])),
        (&["old timer", "--confirm"], false, json!(["Old Timer"])),
        (&["%_", "--confirm"], false, json!([])),
        (&["Old Timer", "--course", "cs1", "--dry-run"], true, json!([])),
        (&["Eva Twin", "--dry-run"], true, json!(["Eva Twin (71)"])),
        (&["Eva Twin (71)", "--dry-run"], true, json!(["Eva Twin"])),
    ] {
        let (output, exit_code) = json_of(&database, &[&["erase", "--json", "--user"], options].concat());
        let ids = Vec::from_iter(output["similar_users"].as_array().unwrap().iter().map(|user| &user["user_id"]));
        assert_eq!(json!([output["found"], ids, exit_code]), json!([found, similar, 0]), "{options:?}");
    }

    let output = run(&database, &["erase", "--user", "4711", "--course", "CS1", "--confirm"]);
    let text = String::from_utf8(output.stdout).unwrap();
    assert!(text.starts_with(r#"Nothing is stored under the ID "4711" in the course "CS1""#), "{text}");
    assert!(text.contains("cs1") && !text.contains("is erased"), "{text}");

    // Only the search for suggestions calls this function.
    database.execute("alter function pg_catalog.strpos(text, text) rename to missing").await;
    let (output, exit_code) = json_of(&database, &["erase", "--json", "--user", "Jon Berg", "--confirm"]);
    assert_eq!(json!([output["finished"], output["similar_users"], exit_code]), json!([true, [], 0]));
}

#[tokio::test]
async fn a_comparison_does_not_wait_for_the_user() {
    let database = TestDatabase::fresh().await;
    database.judged(of_user(MARK, "cs1"), "Accepted").await;
    database.judged(of_user("bob", "cs1"), "Accepted").await;
    let compared = format!(
        "insert into rejudge_batches (id, tenant, created_by, selection, lane, open_max)
         values (gen_random_uuid(), '{TENANT}', 'ann', '{{}}', 'rejudge', 1);
         insert into rejudge_items (batch_id, submission_id, state, generation, shadow_id, verdict_after)
         select b.id, s.id, 'judged', 1, gen_random_uuid(), 'accepted' from rejudge_batches b, submissions s"
    );
    database.execute(&compared).await;
    database.execute("update rejudge_batches set state = 'compared', finished_at = now()").await;
    let listed = async || rejudge_batches::list(&database.pool, TENANT, None, 1).await.unwrap()[0].items;
    assert_eq!(listed().await.judged, 2);

    erase(&database, USER).await;
    assert_eq!(database.rows("select state from rejudge_items order by 1").await, ["cancelled", "judged"]);
    assert_eq!(listed().await.judged, 1);
}
