//! What the previous version left in the tables continues after the migration.

use std::collections::BTreeSet;
use std::fs;
use std::process::Command;

use judge_relay::actors::operator::rejudge_runner;
use judge_relay_lab::variables::ADMIN_TOKEN;
use judge_relay_operations::events::payloads::Details;
use judge_relay_protocol::fair_order::FairTag;
use judge_relay_store::db::migrations;
use serde_json::Value;

use crate::db::migrations::{migrated_until, rewind};
use crate::db::schema::definitions;
use crate::events::webhooks::receiver::Receiver;
use crate::harness::app::{Processes, TestApp};
use crate::harness::command::run;
use crate::harness::database::{TestDatabase, until};
use crate::harness::engine::PATIENCE;
use crate::harness::problems::zip_of;
use crate::harness::settled::violations;
use crate::harness::wait::{Wait, until_equal};

#[actix::test]
async fn held_submissions_and_live_attempts_of_the_previous_version_are_judged() {
    let relay = &TestApp::builder().by_hand().await;
    relay.fake().set(|s| s.judge_parallel = 0);
    relay.send("// verdict: ac").await;
    relay.submit("// verdict: ac").await;
    rewind(&relay.database, "20261224230000").await;
    let previous =
        "update controller_state set failing_since = clock_timestamp(), failing = array(select id from submissions);
                    update outbox_events set cause = 'streak', available_at = occurred_at + interval '1 hour'
                    where published_at is null";
    relay.database.execute(previous).await;
    migrations::run(&relay.database.stores.database_url).await.unwrap();
    relay.fake().set(|s| s.judge_parallel = 1);
    // No wait is cut short here: the Reconciler must release the held one.
    let judged = async {
        let judged = "select count(verdict) from submissions";
        let wait = Wait::new();
        while relay.database.row(judged).await != "2" {
            relay.round().await;
            wait.pause(relay.database.row(judged).await).await;
        }
    };
    tokio::time::timeout(PATIENCE, judged).await.unwrap();
    assert_eq!(relay.jobs(), 2);
}

/// Replaces a new database with a dump. The migrations must keep its values, and arrive at the new database's schema.
async fn restore_and_migrate(database: &TestDatabase, fixture: &str) {
    let new = definitions(database).await;
    restore(database, fixture).await;
    migrate_intact(database).await;
    let upgraded = definitions(database).await;
    let differences: Vec<&str> = new.symmetric_difference(&upgraded).map(String::as_str).collect();
    assert!(differences.is_empty(), "{fixture} differs from a new database:\n{}", differences.join("\n\n"));
}

/// Replaces the database with a dump.
pub async fn restore(database: &TestDatabase, fixture: &str) {
    let url = &database.stores.database_url;
    database.execute("drop schema public cascade; create schema public").await;
    // Older versions of psql do not know \restrict, and a server may be built without lz4.
    let restore = r#"gunzip -c "$1" | grep -Ev '^\\.*restrict|COMPRESSION lz4;$' | psql -X -v ON_ERROR_STOP=1 "$2""#;
    let dump = format!("{}/tests/fixtures/{fixture}.sql.gz", env!("CARGO_MANIFEST_DIR"));
    let restored = Command::new("sh").args(["-c", restore, "sh", &dump, url]).output().unwrap();
    assert!(restored.status.success(), "{restored:?}");
}

async fn migrate_intact(database: &TestDatabase) {
    let url = &database.stores.database_url;
    // Every column of these tables, as the dump has them, except those that the migrations drop.
    let contents = "select format('select row(%s)::text collate \"C\" from %I order by 1',
                        string_agg(format('%I.%I', table_name, column_name), ','), table_name)
                    from information_schema.columns where table_schema = 'public' and table_name in ('submissions', 'judge_requests',
                        'judge_attempts', 'results', 'outbox_events', 'dead_letters', 'rejudge_batches', 'rejudge_items',
                        'event_replays', 'api_tokens', 'operator_actions', 'lanes', 'event_log', 'feed_readers', 'own_events',
                        'webhook_endpoints', 'webhook_deliveries', 'imported_submissions', 'submission_keys', 'cutover_rules',
                        'display_names', 'my_cursor', 'my_board', 'problem_versions', 'problem_files',
                        'problem_file_chunks', 'counted_scores', 'my_grades', 'verifications', 'disqualifications')
                    and column_name not in ('is_graced', 'format_version', 'purpose', 'headers', 'report_sanitised')
                    and (table_name, column_name) not in
                        (('submissions', 'fair_tag'), ('submissions', 'body_hash'), ('results', 'body_hash'),
                         ('counted_scores', 'group_scores')) group by table_name";
    let contents = database.rows(contents).await.join(";");
    // A migration names the submitter's files in a result's report.
    let contents = contents.replace("results.report", "results.report - 'own_files'");
    // Another adds this lane.
    let contents = contents.replace("from lanes", "from lanes where name <> 'run'");
    // A third gives each waiting intent its user's tag, and so becomes its writer.
    let waits = "destination <> 'events' and coalesce(published_at, superseded_at, quarantined_at) is null";
    let without_new_tags = |query: &str| {
        let columns = ["fair_tag", "written_by"].into_iter().filter(|_| query.contains("from outbox_events"));
        columns.fold(query.to_owned(), |query, column| {
            query.replace(&format!("outbox_events.{column}"), &format!("case when not ({waits}) then {column} end"))
        })
    };
    let contents = contents.split(';').map(without_new_tags).collect::<Vec<_>>().join(";");
    let before = database.rows(&contents).await;
    migrations::run(url).await.unwrap();
    assert_eq!(database.rows(&contents).await, before);
    let other_groups = "
        select count(*) from counted_scores c join submissions s on s.id = c.submission_id
        where s.group_scores -> 1 is not null and s.group_scores is distinct from (
            select jsonb_agg(jsonb_build_object('name', name, 'score', score, 'max_score', max_score))
            from rows from (
                jsonb_array_elements((c.group_results).names::jsonb), unnest((c.group_results).scores),
                unnest((c.group_results).max_scores)
            ) as one (name, score, max_score))";
    assert_eq!(database.row(other_groups).await, "0");
    let other_tags = format!(
        "select count(*) from outbox_events o join submissions s on s.id = aggregate_id
         where {waits} and o.fair_tag % {} <> user_tag(tenant, user_id)",
        FairTag::BEHIND
    );
    assert_eq!(database.row(&other_tags).await, "0");
}

#[tokio::test]
async fn a_score_keeps_its_groups_without_its_submission_and_in_a_site_s_own_view() {
    let groups = r#"[{"name": "a", "score": 0, "max_score": 40}, {"name": "b", "score": 7.5, "max_score": 60}]"#;
    for has_view in [false, true] {
        let database = migrated_until("20270110110752").await;
        database
            .execute(&format!(
                "insert into counted_scores (tenant, problem_id, user_id, submission_id, submitted_at, score, max_score, group_scores)
                 values ('default', 'p', 'ann', new_id(), now(), 7.5, 100, '{groups}')"
            ))
            .await;
        if has_view {
            database.execute("create view my_groups as select group_scores from counted_scores").await;
        }
        migrations::run(&database.stores.database_url).await.unwrap();
        let converted = database.row("select (group_results).* from counted_scores").await;
        assert_eq!(converted, r#"["a", "b"] {40,60} {0,7.5} {2}"#);
        let old_columns = "select count(*) from pg_attribute where (attrelid, attname) = ('counted_scores'::regclass, 'group_scores')";
        assert_eq!(database.row(old_columns).await == "1", has_view);
        if has_view {
            assert_eq!(database.row("select * from my_groups").await, groups);
        }
    }
}

#[tokio::test]
async fn only_the_default_cap_of_runs_is_removed() {
    let database = migrated_until("20261229110000").await;
    for (before, after) in [("8", "∅"), ("9", "9")] {
        database.execute(&format!("begin; update lanes set in_flight_cap = {before}")).await;
        database.execute(include_str!("../../../migrations/2026-12-29-110000_turns/up.sql")).await;
        let caps = "select in_flight_cap from lanes where name in ('default', 'run') order by name";
        assert_eq!(database.rows(caps).await, [before, after]);
        database.execute("rollback").await;
    }
}

/// `format-1.sql.gz` is a dump of a database that commit ee8b46a wrote, with submissions in every state.
#[actix::test]
async fn a_database_of_the_first_release_keeps_its_data_and_its_open_work_is_finished() {
    let relay = &mut TestApp::builder().by_hand().await;
    restore_and_migrate(&relay.database, "format-1").await;
    let states = "select state, count(*) from submissions where tenant = 'default' group by 1 order by 1";
    assert_eq!(relay.database.rows(states).await, ["cancelled 1", "judged 14", "judging 2", "parked 2", "pending 4"]);

    // The migration has closed the service's connections.
    until_equal("PostgreSQL answers", true, async || relay.engine().pool.answers().await).await;
    relay.die().await;
    let database = &relay.database;
    database
        .execute(
            "update judge_requests set body = regexp_replace(body, 'verdict: (never|system_error)', 'verdict: ac')",
        )
        .await;
    let batch = database.row("select id from rejudge_batches where state = 'compared'").await;
    let event = database.row("select event_id from outbox_events where quarantined_at is not null").await;
    for command in [
        "lanes resume default",
        "redrive --tenant default --cause-class attempt_budget_spent",
        &format!("rejudge --tenant default apply {batch}"),
        &format!("quarantine --tenant default skip {event} --reason invalid"),
    ] {
        let output = run(database, &command.split(' ').collect::<Vec<_>>());
        assert!(output.status.success(), "{command}: {output:?}");
    }
    // The controller has lost the two jobs that were being judged.
    relay.deadlines_pass(true).await;
    while rejudge_runner::pass(relay.engine()).await.unwrap() == judge_relay_supervision::Progress::More {}
    relay.rounds_until(states, "cancelled 1; judged 22").await;
    assert_eq!(database.row("select count(*) from rejudge_items where state = 'applied'").await, "4");
    assert_eq!(relay.jobs(), 8);
    // The quarantined row was added by hand and belongs to no change of state, which the final check would report.
    database
        .execute(&format!(
            "with gone as (delete from outbox_events where event_id = '{event}' returning aggregate_id)
             update submissions set last_sequence = last_sequence - 1 from gone where id = aggregate_id"
        ))
        .await;
    relay.run_until_settled().await;
}

/// `format-2.sql.gz` is a dump of a database that commit ffaa490 wrote. It adds imports, shadows, own events, a disabled webhook
/// endpoint, and a user's own table and view.
#[actix::test]
async fn a_database_of_the_second_release_keeps_its_data_and_its_consumers_continue() {
    let (database, receiver) = (TestDatabase::fresh().await, Receiver::start().await);
    restore_and_migrate(&database, "format-2").await;
    let states = "select string_agg(state || ' ' || count, ', ' order by state)
                  from (select state, count(*) from submissions where tenant = 'default' group by 1) counted";
    assert_eq!(database.row(states).await, "cancelled 1, judged 26, parked 2, pending 4");
    assert_eq!(database.row("select count(*) from webhook_deliveries where state = 'pending'").await, "33");
    database.execute(&format!("update webhook_endpoints set url = '{}'", receiver.url())).await;
    let variables = [
        ("JUDGE_RELAY_WEBHOOK_ALLOW", "127.0.0.1"),
        // The dump grows older.
        ("JUDGE_RELAY_KEEP_EVENTS_DAYS", "0"),
        ("JUDGE_RELAY_KEEP_HISTORY_DAYS", "0"),
    ];
    let service = TestApp::builder().database(database).variables(&variables).log("judge_relay=info").serve().await;
    let database = &service.database;

    operate(database, "lanes resume default");
    let batch = database.row("select id from rejudge_batches where state = 'compared'").await;
    operate(database, &format!("rejudge --tenant default apply {batch}"));
    until(&database.client, states, "cancelled 1, judged 30, parked 2").await;
    until(&database.client, "select count(*) from rejudge_items where state = 'applied'", "4").await;
    until(&database.client, "select count(*) from event_log", "41").await;

    let cursor = database.row("select cursor from my_cursor").await;
    let page = service.get(&format!("/v1/events?after={cursor}"), ADMIN_TOKEN).await;
    let page: Value = serde_json::from_str(&page.text).unwrap();
    let read: Vec<&str> = page["items"].as_array().unwrap().iter().map(|event| event["id"].as_str().unwrap()).collect();
    assert_eq!(read, database.rows("select id from event_log where position > 5 order by position").await);

    operate(database, "webhooks --tenant default enable backend");
    let mut missed: BTreeSet<String> = database.rows("select id from event_log").await.into_iter().collect();
    while !missed.is_empty() {
        missed.remove(&receiver.answer(200).await.headers["webhook-id"]);
    }

    let recount = "select problem_id, count(*), count(*) filter (where verdict = 'accepted') from submissions
                   where tenant = 'default' and verdict is not null and excluded_at is null group by 1 order by 1";
    let board = database.rows("select problem_id, submits, accepts from my_board order by 1").await;
    assert_eq!(board, database.rows(recount).await);
    // The oracle recounts the other counters. It also reports events that are still on their way to Redis.
    let wait = Wait::new();
    while let found @ [_, ..] = &violations(&database.client).await[..] {
        wait.pause(format!("{found:#?}")).await;
    }
}

/// Runs a command, which must succeed.
fn operate(database: &TestDatabase, command: &str) {
    let output = run(database, &command.split(' ').collect::<Vec<_>>());
    assert!(output.status.success(), "{command}: {output:?}");
}

/// Starts a real judger and a service on a restored database.
async fn start_judging(database: TestDatabase, languages: &str) -> TestApp<Processes> {
    operate(&database, "database original");
    let variables = [("JUDGE_RELAY_KEEP_EVENTS_DAYS", "0"), ("JUDGE_RELAY_KEEP_HISTORY_DAYS", "0")];
    TestApp::builder().database(database).judger(languages).variables(&variables).log("judge_relay=info").serve().await
}

/// `format-3.sql.gz` is a dump of a database that version 0.2.0 wrote. It adds uploaded problems and real verdicts.
#[actix::test]
async fn the_third_release_keeps_its_verdicts() {
    let database = TestDatabase::fresh().await;
    restore_and_migrate(&database, "format-3").await;
    let service = start_judging(database, "c,cpp,python,rust").await;
    let database = &service.database;

    operate(database, "lanes resume default");
    until(&database.client, "select state from submissions where external_id = 'waits'", "judged").await;
    let batch = database.row("select id from rejudge_batches where state = 'compared'").await;
    operate(database, &format!("rejudge --tenant default apply {batch}"));
    until(&database.client, "select state from rejudge_items", "applied").await;
    operate(database, "problems verify third --tenant default");

    let same = "from submissions where external_id like 'same-%'";
    let verdicts = format!("select external_id, verdict {same} order by 1");
    let before = database.rows(&verdicts).await;
    for id in database.rows(&format!("select id {same}")).await {
        operate(database, &format!("rejudge --tenant default submission {id}"));
    }
    until(&database.client, &format!("select count(*) {same} and verdict_generation = 2"), "8").await;
    assert_eq!(database.rows(&verdicts).await, before);
}

/// `format-4.sql.gz` is a dump of a database that version 0.3.0 wrote. It adds scores, explanations, a deleted problem
/// and a user's view of the best scores.
#[actix::test]
async fn the_fourth_release_keeps_its_scores() {
    let database = TestDatabase::fresh().await;
    restore_and_migrate(&database, "format-4").await;
    let service = start_judging(database, "c,cpp,python").await;
    let database = &service.database;

    operate(database, "lanes resume default");
    // The default tests install no Java.
    assert_rejudge_keeps_scores(database, "external_id like 'same-%' and external_id <> 'same-java'", 5).await;
    until(&database.client, "select score from my_grades where user_id = 'waits'", "100").await;
}

/// `format-5.sql.gz` is a dump of a database that version 0.4.0 wrote. It adds an exercise with drivers, points from a
/// checker, and a graded folder.
#[actix::test]
async fn the_fifth_release_keeps_its_grades() {
    let database = TestDatabase::fresh().await;
    restore_and_migrate(&database, "format-5").await;
    assert_hides_the_drivers_lines(&database).await;
    let service = start_judging(database, "c,cpp,python").await;
    let database = &service.database;

    operate(database, "lanes resume default");
    // The default tests install no Java, which is the language of s_17_3.
    assert_rejudge_keeps_scores(database, "user_id in ('half-right', 'ann', 'cem', 'Zoë Ng', '0042')", 5).await;
    until(&database.client, "select verdict from submissions where user_id = 'waits'", "accepted").await;
}

/// `format-6.sql.gz` is a dump of a database that version 0.5.0 wrote. It adds a graded Moodle download.
#[tokio::test]
async fn the_sixth_release_keeps_its_results() {
    assert_keeps_moodle_results("format-6").await;
}

/// `format-7.sql.gz` is a dump of the same course, which version 0.6.0 wrote.
#[tokio::test]
async fn the_seventh_release_keeps_its_results() {
    assert_keeps_moodle_results("format-7").await;
}

/// `format-8.sql.gz` is a dump of the same course, which version 0.7.0 wrote. It adds verifications, and a hand-in of
/// several files.
#[actix::test]
async fn the_eighth_release_keeps_its_results() {
    assert_rejudges_several_files("format-8").await;
}

/// `format-9.sql.gz` is a dump of the same course, which version 0.8.0 wrote.
#[actix::test]
async fn the_ninth_release_keeps_its_results() {
    assert_rejudges_several_files("format-9").await;
}

/// `format-10.sql.gz` is a dump of the same course, which version 0.9.0 wrote.
#[actix::test]
async fn the_tenth_release_keeps_its_results() {
    assert_rejudges_several_files("format-10").await;
}

/// `format-11.sql.gz` is a dump of the same course, which version 0.10.0 wrote.
#[actix::test]
async fn the_eleventh_release_keeps_its_results() {
    assert_rejudges_several_files("format-11").await;
}

/// `format-12.sql.gz` is a dump of the same course, which version 0.11.0 wrote. It adds problems with a grader, nested
/// groups, a manager and several passes.
#[actix::test]
async fn the_twelfth_release_keeps_its_results() {
    assert_rejudges_new_kinds("format-12").await;
}

/// `format-13.sql.gz` is a dump of the same course, which version 0.12.0 wrote.
#[actix::test]
async fn the_thirteenth_release_keeps_its_results() {
    assert_rejudges_new_kinds("format-13").await;
}

/// `format-14.sql.gz` is a dump of the same course, which version 0.13.0 wrote. It adds stored gradings and a
/// disqualified user.
#[actix::test]
async fn the_fourteenth_release_keeps_its_results() {
    assert_rejudges_new_kinds("format-14").await;
}

/// Version 0.12.0 didn't record the grades that it wrote. Ann's was 10, and Bo's was 5.
#[actix::test]
async fn the_grades_of_an_earlier_release_stay_ours() {
    let service = start_judging(assert_keeps_moodle_results("format-13").await, "python").await;
    operate(&service.database, "lanes resume default");
    let folder = tempfile::tempdir().unwrap();
    let hand_ins = ["Ann Lee_51", "Bo Chen_52"].map(|student| format!("{student}_assignsubmission_file/new.py"));
    let download = folder.path().join("download.zip");
    fs::write(&download, zip_of(&hand_ins.each_ref().map(|path| (path.as_str(), "def twice(n): return n + n"))))
        .unwrap();
    let sheet = |ann: &str, bo: &str| {
        format!(
            "Identifier,Full name,Grade,Maximum grade\nParticipant 51,Ann Lee,{ann},10\nParticipant 52,Bo Chen,{bo},10\n"
        )
    };
    let [gradebook, grades] = ["gradebook.csv", "grades.csv"].map(|name| folder.path().join(name));
    fs::write(&gradebook, sheet("7", "5")).unwrap();
    let [download, gradebook, filled] = [&download, &gradebook, &grades].map(|path| path.display());
    let submit = format!("submissions submit {download} --tenant default --problem twice --course cs2");
    operate(&service.database, &format!("{submit} --platform moodle --gradebook {gradebook} --grades {filled}"));
    let filled = fs::read_to_string(&grades).unwrap();
    assert!(filled.lines().skip(1).eq(sheet("7", "10").lines().skip(1)), "{filled}");
}

async fn assert_rejudges_new_kinds(fixture: &str) {
    let database = assert_keeps_moodle_results(fixture).await;
    let service = start_judging(database, "cpp,python").await;

    assert_rejudge_keeps_scores(&service.database, "user_id = 'dee'", 1).await;
    // The other submission to `several_passes` is close to its time limit, so a busy machine could change its verdict.
    let new_kinds = "tenant = 'default' and (user_id = 'several_passes-right'
        or problem_id in ('grader_scales_a_group', 'groups_within_groups', 'manager_with_two_processes'))";
    assert_rejudge_keeps_scores(&service.database, new_kinds, 7).await;
}

async fn assert_rejudge_keeps_scores(database: &TestDatabase, condition: &str, count: usize) {
    let selected = format!("from submissions where {condition}");
    let scores = format!("select user_id, verdict, score {selected} order by id");
    let before = database.rows(&scores).await;
    for id in database.rows(&format!("select id {selected}")).await {
        operate(database, &format!("rejudge --tenant default submission {id}"));
    }
    let rejudged = format!("select count(*) {selected} and verdict_generation = 2");
    until(&database.client, &rejudged, &count.to_string()).await;
    assert_eq!(database.rows(&scores).await, before);
}

async fn assert_rejudges_several_files(fixture: &str) {
    let database = assert_keeps_moodle_results(fixture).await;
    let service = start_judging(database, "python").await;
    let database = &service.database;

    let several_files = "from submissions where user_id = 'dee'";
    let id = database.row(&format!("select id {several_files}")).await;
    operate(database, &format!("rejudge --tenant default submission {id}"));
    let result = format!("select verdict_generation, verdict, score {several_files}");
    until(&database.client, &result, "2 accepted 10").await;
}

async fn assert_keeps_moodle_results(fixture: &str) -> TestDatabase {
    let database = TestDatabase::fresh().await;
    restore_and_migrate(&database, fixture).await;
    let scores = "select user_id, score from best_scores_now where scope_id = 'cs2' order by 1";
    assert_eq!(database.rows(scores).await, ["Ann Lee 10", "Bo Chen 5"]);
    let first = "select user_id from first_solves_now where scope_id = 'cs2'";
    assert_eq!(database.rows(first).await, ["Ann Lee"]);
    assert_hides_the_drivers_lines(&database).await;
    database
}

/// The traceback of Cem's syntax error quotes the problem's driver too.
async fn assert_hides_the_drivers_lines(database: &TestDatabase) {
    let report = "select report from results r join submissions s on s.id = r.submission_id
                  where user_id = 'cem' and disposition = 'applied'";
    let report: Value = serde_json::from_str(&database.row(report).await).unwrap();
    let quotes = |details: Details| {
        let text = &details.explanations[0].error_output.text;
        ["from solution import twice", "def twice(n) return 0"].map(|line| text.contains(line))
    };
    assert_eq!(quotes(Details::for_operators(&report)), [true, true]);
    assert_eq!(quotes(Details::of(&report)), [false, true]);
}
