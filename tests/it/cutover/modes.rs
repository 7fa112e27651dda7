//! Which submissions are live, and that a key keeps its answer.

use judge_relay_store::audit::Answered;
use judge_relay_store::cutover::{CONTESTS_MAX, keys};
use judge_relay_store::delivery::submissions::{self, Mode, NewSubmission, Submitted};
use judge_relay_store::upkeep::retention::{Keep, sweep};
use sha2::{Digest, Sha256};
use uuid::Uuid;

use super::{cutover, enqueue, judged_shadow, numbered, submit, try_cutover, until_one_waits_for_a_lock};
use crate::harness::command::run;
use crate::harness::database::{TestDatabase, connect, rows};
use crate::harness::seed::{TENANT, finish, new_submission, request_text};

#[tokio::test]
async fn the_watermark_comes_first_then_the_contests_then_the_percentage() {
    let database = TestDatabase::fresh().await;
    let cases = [("19:59:59", "spring"), ("20:00:00", "spring"), ("19:59:59", "other"), ("20:00:00", "other")];
    for (command, expected) in [
        ("show", "live live live live"),
        ("verdict-order leverage", "live live live live"),
        ("set --contest finals", "live live live live"),
        ("shadow", "shadow shadow shadow shadow"),
        ("set --percent 99", "shadow shadow shadow shadow"),
        ("set --contest spring", "live live shadow shadow"),
        ("set --contest other --contest spring", "live live live live"),
        ("set --remove-contest spring", "shadow shadow live live"),
        ("set --no-contests --contest spring", "live live shadow shadow"),
        ("set --contest finals", "live live shadow shadow"),
        ("set --live-from 2020-01-31T12:00:00Z", "shadow live shadow shadow"),
        ("set --percent 100", "shadow live shadow live"),
        ("set --live-from none", "live live live live"),
        ("shadow", "shadow shadow shadow shadow"),
        ("set --live-from 2020-01-31T20:00:00+08:00 --percent 100", "shadow live shadow live"),
    ] {
        cutover(&database, command);
        for ((time, contest), expected) in cases.into_iter().zip(expected.split(' ')) {
            let (time, key) = (format!("2020-01-31T{time}+08:00"), Uuid::new_v4().to_string());
            let call = enqueue(&key, &format!(", contest_id => '{contest}', submitted_at => '{time}'"));
            assert_eq!(database.row(&call).await, expected, "{command}: {time} {contest}");
            let mut item = NewSubmission { contest_id: Some(contest.to_owned()), ..numbered(&key) };
            item.options.submitted_at = Some(time.parse().unwrap());
            assert_eq!(submit(&database, &item).await == Submitted::New, expected == "live");
        }
    }
    assert_eq!(database.row(&enqueue("now", "")).await, "live");
    cutover(&database, "shadow");
    let output = run(&database, &["cutover", "set", "--live-from", "2999-01-01T00:00:00Z", "--percent", "100"]);
    assert!(String::from_utf8_lossy(&output.stdout).contains("Warning: --live-from is in the future"), "{output:?}");
    assert_eq!(database.row(&enqueue("too-early", "")).await, "shadow");
    assert_eq!(submissions::submit(&database.pool, "other", &[numbered("1")]).await.unwrap(), [Submitted::New]);
}

#[tokio::test]
async fn a_change_that_would_do_more_or_less_than_it_says_is_rejected() {
    let database = TestDatabase::fresh().await;
    let is_rejected = |command: &str, reason: &str| {
        let before = cutover(&database, "show");
        let (output, code) = try_cutover(&database, command);
        assert!(code == 1 && output["refused"].as_str().unwrap().starts_with(reason), "{command}: {output}");
        assert_eq!(cutover(&database, "show"), before, "{command}");
    };
    cutover(&database, "shadow");
    is_rejected("set --live-from 2020-01-01", "--live-from must come with what goes live");
    is_rejected("set --live-from 2999-01-01 --percent 0", "--live-from must come with what goes live");

    assert_eq!(cutover(&database, "set --live-from 2999-01-01 --contest spring")["percent"], 0);
    assert_eq!(cutover(&database, "set --live-from 2998-01-01")["live_from"], "2998-01-01T00:00:00Z");
    is_rejected("set --live-from none", "--live-from can't be removed by itself");
    cutover(&database, "set --live-from none --percent 0");
    is_rejected("set --live-from 2999-01-01 --percent 100", "--live-from must not be in the future");

    is_rejected("set --remove-contest sprnig", "--remove-contest must name only listed contests");
    is_rejected("set --remove-contest spring --contest spring", "--remove-contest must not name");
    let others: String = (1..CONTESTS_MAX).map(|number| format!(" --contest {number}")).collect();
    cutover(&database, &format!("set --contest spring{others}"));
    is_rejected("set --contest autumn", "--contest must not make the list longer");
}

#[tokio::test]
async fn users_become_live_in_the_order_of_the_documented_hash() {
    let database = TestDatabase::fresh().await;
    for percent in [1, 30, 99] {
        cutover(&database, &format!("set --percent {percent}"));
        let item =
            |user| NewSubmission { user_id: format!("用户{user}"), ..new_submission(&format!("{percent}-{user}")) };
        let items: Vec<NewSubmission> = (0..300).map(item).collect();
        for (item, outcome) in items.iter().zip(submissions::submit(&database.pool, TENANT, &items).await.unwrap()) {
            let hash = Sha256::digest(format!("{TENANT}\n{}", item.user_id));
            let is_live = u32::from_be_bytes(hash[..4].try_into().unwrap()) % 100 < percent;
            assert_eq!(outcome, if is_live { Submitted::New } else { Submitted::Shadow(item.id) });
        }
    }
}

#[tokio::test]
async fn a_key_keeps_its_mode_until_the_caller_asks_for_live() {
    let database = TestDatabase::fresh().await;
    let (older, live, shadow) = (numbered("older"), numbered("live"), numbered("shadow"));
    submit(&database, &older).await;
    // As an earlier version stored it.
    database.execute("delete from submission_keys").await;
    submit(&database, &live).await;
    cutover(&database, "shadow");
    judged_shadow(&database, &shadow, "Accepted").await;
    assert_eq!(submit(&database, &numbered("older")).await, Submitted::Known(older.id));
    assert_eq!(submit(&database, &numbered("live")).await, Submitted::Known(live.id));

    cutover(&database, "set --percent 100");
    let mut again = numbered("shadow");
    assert_eq!(submit(&database, &again).await, Submitted::Shadow(shadow.id));
    let other_content = NewSubmission { content_hash: [9; 32], ..again.clone() };
    assert_eq!(submit(&database, &other_content).await, Submitted::KeyTaken(shadow.id));
    again.options.mode = Some(Mode::Live);
    assert_eq!(submit(&database, &again).await, Submitted::New);
    again.options.mode = Some(Mode::Shadow);
    assert_eq!(submit(&database, &again).await, Submitted::Known(again.id));
}

#[tokio::test]
async fn a_retry_during_a_change_of_the_rule_gets_the_first_answer() {
    let database = TestDatabase::fresh().await;
    let (first, retry) = tokio::join!(connect(&database.stores.database_url), connect(&database.stores.database_url));
    for (mode, change) in [("live", "shadow"), ("shadow", "set --percent 100")] {
        let call = enqueue(mode, "");
        assert_eq!(rows(&first, &format!("begin; {call}")).await, [mode]);
        cutover(&database, change);
        let (answer, _) = tokio::join!(rows(&retry, &call), async {
            until_one_waits_for_a_lock(&database).await;
            rows(&first, "commit").await
        });
        assert_eq!(answer, [mode]);
    }
    assert_eq!(database.row("select count(*) from submissions").await, "2");
}

#[tokio::test]
async fn a_shadow_has_low_priority_and_no_counters_or_events() {
    let database = TestDatabase::fresh().await;
    cutover(&database, "shadow");
    let item = NewSubmission { lane: "contest".to_owned(), contest_id: Some("spring".to_owned()), ..numbered("1") };
    judged_shadow(&database, &item, "Accepted").await;
    assert_eq!(database.row("select lane, verdict from submissions").await, "rejudge accepted");
    let events = "outbox_events where destination = 'events' and superseded_at is null";
    for source in [
        "problem_stats_now",
        "user_stats_now",
        "scope_user_stats_now",
        "first_solves_now",
        "balloons_now",
        "event_log_queue",
        events,
    ] {
        assert_eq!(database.row(&format!("select count(*) from {source}")).await, "0", "{source}");
    }
}

#[tokio::test]
async fn a_cancelled_key_never_gets_a_live_verdict() {
    let database = TestDatabase::fresh().await;
    let cancel = async |key: &str| keys::cancel(&database.pool, TENANT, key, "ann").await.unwrap();
    let attempt = database.accepted(database.submit_all(&[numbered("judging")]).await[0]).await;
    for name in ["absent", "judging", "absent", "judging"] {
        assert!(matches!(cancel(&format!("key-{name}")).await, Answered::Done(_)));
        assert_eq!(submit(&database, &numbered(name)).await, Submitted::KeyCancelled);
    }
    database.apply(&[finish(&attempt, "Accepted")]).await;
    let error = database.client.simple_query(&enqueue("key-absent", ", mode => 'live'")).await.unwrap_err();
    assert_eq!(error.code().unwrap().code(), "55000");

    let caller = connect(&database.stores.database_url).await;
    rows(&caller, &format!("begin; {}", enqueue("uncommitted", ""))).await;
    tokio::join!(cancel("uncommitted"), async {
        until_one_waits_for_a_lock(&database).await;
        rows(&caller, "commit").await
    });
    assert_eq!(database.rows("select state, verdict from submissions").await, ["cancelled ∅"; 2]);

    let judged = database.judged(numbered("judged"), "Accepted").await.submission;
    database.rejudge(judged).await;
    assert!(matches!(cancel("key-judged").await, Answered::Refused(_)));
    assert_eq!(submit(&database, &numbered("judged")).await, Submitted::Known(judged));
}

#[tokio::test]
async fn retention_frees_a_key_with_its_submission() {
    let database = TestDatabase::fresh().await;
    database.judged(numbered("live"), "Accepted").await;
    cutover(&database, "shadow");
    judged_shadow(&database, &numbered("shadow"), "Accepted").await;
    judged_shadow(&database, &numbered("both"), "Accepted").await;
    database.execute("delete from outbox_events; update submissions set updated_at = '2020-01-01'").await;
    assert_eq!(database.row(&enqueue("key-both", ", mode => 'live'")).await, "live");
    sweep(&database.pool, &Keep { history: 0, reports: 0, submissions: 1, actions: 0 }, 100).await.1.unwrap();
    assert_eq!(database.rows("select idempotency_key, mode from submission_keys").await, ["key-both live"]);
}

#[tokio::test]
async fn the_options_of_enqueue_work_with_integer_ids_and_last_for_one_call() {
    let database = TestDatabase::fresh().await;
    let call = format!(
        "begin; select submission_mode(enqueue($${}$$::jsonb, 7, 8, 9, contest_id => 10, submitted_at => now(), mode => 'shadow',
                                               user_name => '李雷', problem_name => '', contest_name => 'Spring'))",
        request_text(1)
    );
    assert_eq!(database.row(&call).await, "shadow");
    assert_eq!(database.row(&format!("{}; commit", enqueue("plain", ""))).await, "live");
    let names = database.rows("select tenant, kind, id, name from display_names order by kind").await;
    assert_eq!(names, ["default contest 10 Spring", "default user 7 李雷"]);
    for option in ["mode => 'on'", "submitted_at => 'infinity'", "contest_name => 'x'"] {
        let error = database.client.simple_query(&enqueue("bad", &format!(", {option}"))).await.unwrap_err();
        let (error, name) = (error.as_db_error().unwrap(), option.split(' ').next().unwrap());
        assert!(error.code().code() == "22023" && error.message().starts_with(&format!("{name} must")), "{error}");
    }
}
