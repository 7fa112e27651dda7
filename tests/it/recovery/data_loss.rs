//! PostgreSQL goes back in time. A copy of all tables imitates the backup; the failover drills use real standbys.

use std::sync::Arc;
use std::time::Duration;

use judge_relay::actors::Engine;
use judge_relay::actors::periodic::Periodic;
use judge_relay::actors::recovery::loss_detector::{Evidence, LossDetector};
use judge_relay_protocol::position::Watermark;
use judge_relay_protocol::{CallbackKind, Destination, Generation, JudgeId, SubmissionId};
use judge_relay_store::recovery::data_losses::{self, MissingSubmission};
use judge_relay_store::recovery::lost_results::Confirmed;
use judge_relay_store::recovery::watermarks;
use judge_relay_supervision::Progress;
use uuid::Uuid;

use super::{publish_events, until_contains};
use crate::harness::app::post_to;
use crate::harness::app::{ByHand, TestApp};
use crate::harness::command::json_of;
use crate::harness::database::TestDatabase;
use crate::harness::process::{Timer, reborn};
use crate::harness::seed::{CASES, TENANT, finish_body, new_submission};
use crate::http::{ADMIN, api, token_row};

const LOSSES: &str = "select count(*) from data_losses where is_confirmed";

/// Runs statements for each table, with `%1$I` for its name and `%2$s` for its columns.
async fn for_each_table(relay: &TestApp<ByHand>, statements: &str) {
    let sql = format!(
        "select format('{statements};', table_name, string_agg(quote_ident(column_name), ','))
         from information_schema.columns join pg_tables on (schemaname, tablename) = (table_schema, table_name)
         where table_schema = 'public' and is_generated = 'NEVER' group by table_name"
    );
    let all = relay.database.rows(&sql).await.concat();
    relay.database.execute(&format!("begin; set local session_replication_role = replica; {all} commit")).await;
}

async fn back_up(relay: &TestApp<ByHand>) {
    for_each_table(relay, "create schema if not exists backup; create table backup.%1$I as table %1$I").await;
}

async fn restore(relay: &TestApp<ByHand>) {
    for_each_table(
        relay,
        "delete from %1$I; insert into %1$I (%2$s) overriding system value select %2$s from backup.%1$I",
    )
    .await;
}

/// Passes of a LossDetector that has just started, until nothing is left to do.
async fn detect(engine: &Arc<Engine>) {
    let mut passes = LossDetector::new(Arc::clone(engine));
    while passes.pass().await.unwrap() == Progress::More {}
}

async fn rise_to(relay: &TestApp<ByHand>, engine: &Arc<Engine>, number: u32) {
    until_contains("t", async || {
        detect(engine).await;
        relay.database.row(&format!("select max(number) >= {number} from watermarks")).await
    })
    .await;
}

async fn finish(url: String) {
    let answer = post_to(&url, finish_body(&["Accepted"; CASES])).await;
    assert_eq!(answer.status, 200);
}

async fn url_of(relay: &TestApp<ByHand>, id: SubmissionId) -> String {
    relay.callback_url(id, CallbackKind::Finish).await
}

#[actix::test]
async fn a_restore_is_reported_with_its_range_and_every_submission_that_left_a_trace() {
    let relay = &TestApp::builder().by_hand().await;
    let engine = relay.engine();
    let database = &relay.database;
    relay.fake().set(|s| s.judge_updates = false);
    database.judged(new_submission("survives"), "Accepted").await;
    detect(engine).await;
    back_up(relay).await;
    let in_events = database.judged(new_submission("judged"), "Accepted").await.submission;
    publish_events(database, engine).await;
    let confirmed = relay.send("// verdict: never").await;
    let late = relay.send("// verdict: never").await;
    let dispatched = relay.submit("// verdict: never").await;
    relay.publish().await;
    let mut item = new_submission("waits");
    item.lane = "contest".to_owned();
    let in_stream = relay.submit_item(item).await;
    relay.publish().await;
    finish(url_of(relay, confirmed).await).await;
    let late_url = url_of(relay, late).await;
    rise_to(relay, engine, 2).await;
    assert_eq!(database.row(LOSSES).await, "0");
    let last_write = database.row("select clock_timestamp()").await;

    restore(relay).await;
    database.execute("update lanes set paused = true where name = 'contest'").await;
    assert_eq!(relay.process.fresh_dispatcher_state().pass().await.unwrap(), 1);
    let mut passes = LossDetector::new(Arc::clone(engine));
    while passes.pass().await.unwrap() == Progress::More {}
    finish(late_url).await;
    passes.pass().await.unwrap();

    let range = format!(
        "select lost_from = (select max(written_at) from backup.watermarks), lost_until > '{last_write}' from data_losses"
    );
    assert_eq!(database.row(&range).await, "t t");
    let (shown, _) = json_of(database, &["data-loss", "--json", "show"]);
    let listed: Vec<MissingSubmission> = serde_json::from_value(shown["submissions"].clone()).unwrap();
    let found: Vec<_> = listed.iter().map(|one| (SubmissionId(one.submission_id), &*one.found_in)).collect();
    assert_eq!(
        found,
        [
            (in_events, "events"),
            (confirmed, "callback"),
            (late, "callback"),
            (dispatched, "work_stream"),
            (in_stream, "work_stream")
        ]
    );
    assert_eq!(listed[0].tenant.as_deref(), Some(TENANT));
    assert!(shown["note"].as_str().unwrap().contains("may be incomplete"));

    let status = || json_of(database, &["status", "--json"]).0["problems"].to_string();
    assert!(status().contains("at least 5 submissions are missing"), "{}", status());
    let acknowledge = |id: &str| json_of(database, &["data-loss", "--json", "acknowledge", id]).1;
    assert_eq!((acknowledge(&Uuid::nil().to_string()), acknowledge(shown["loss"]["id"].as_str().unwrap())), (1, 0));
    detect(engine).await;
    assert!(!status().contains("data_loss"), "{}", status());
}

#[actix::test]
async fn either_copy_reveals_a_loss_even_after_the_number_has_risen_again() {
    for keeps_redis in [true, false] {
        let relay = &TestApp::builder().by_hand().await;
        let old = relay.engine();
        let new = reborn(relay.engine(), Uuid::new_v4());
        detect(old).await;
        back_up(relay).await;
        rise_to(relay, old, 2).await;
        restore(relay).await;
        if !keeps_redis {
            relay.flush_redis().await;
        }
        rise_to(relay, &new, 3).await;
        assert_eq!(relay.database.row(LOSSES).await, if keeps_redis { "1" } else { "0" });
        detect(old).await;
        assert_eq!(relay.database.row("select after_number, is_confirmed from data_losses").await, "1 t");
    }
}

#[actix::test]
async fn confirmed_finishes_are_judged_again_at_once_even_if_no_watermark_was_lost() {
    let relay = &TestApp::builder().by_hand().await;
    let engine = relay.engine();
    let database = &relay.database;
    relay.fake().set(|s| s.judge_updates = false);
    let send = async || relay.send("// verdict: never").await;
    let kept = send().await;
    let running = send().await;
    let judging = send().await;
    finish(url_of(relay, kept).await).await;
    let published = relay.submit("// verdict: never").await;
    relay.publish().await;
    let unpublished = relay.submit("// verdict: never").await;
    let promotion = "update watermarks set timeline = timeline - 1";
    detect(engine).await;
    database.execute(promotion).await;
    rise_to(relay, engine, 2).await;
    assert_eq!(database.row("select is_confirmed, resent from data_losses").await, "f 0", "a clean failover");

    back_up(relay).await;
    relay.publish().await;
    relay.dispatch().await;
    for id in [judging, published, unpublished] {
        finish(url_of(relay, id).await).await;
    }
    restore(relay).await;
    database.execute(&format!("delete from data_losses; {promotion}")).await;
    for sent in [3, 0] {
        detect(engine).await;
        relay.publish().await;
        assert_eq!(relay.dispatch().await, sent);
    }
    assert_eq!(database.row("select is_confirmed, resent from data_losses").await, "t 3");
    assert_eq!(relay.jobs(), 8);
    for id in [running, judging, published, unpublished] {
        assert_eq!(relay.standing(id).await, "judging 1 ∅");
        finish(url_of(relay, id).await).await;
    }
    relay.run_until_settled().await;
}

#[actix::test]
async fn a_finish_that_still_waits_in_redis_is_not_judged_again_until_redis_has_lost_it() {
    let relay = &TestApp::builder().without_results_loop().short_timers(&[Timer::PostgresConnect]).by_hand().await;
    relay.fake().set(|s| s.judge_updates = false);
    let id = relay.send("// verdict: never").await;
    detect(relay.engine()).await;
    relay.postgresql.cut();
    finish(url_of(relay, id).await).await;
    relay.postgresql.restore();
    until_contains("true", async || relay.engine().pool.answers().await.to_string()).await;
    relay.database.execute("update watermarks set timeline = 0").await;
    detect(relay.engine()).await;
    assert_eq!(relay.database.row("select resent from data_losses").await, "0");
    relay.flush_redis().await;
    detect(relay.engine()).await;
    assert_eq!(relay.database.row("select is_confirmed, resent from data_losses").await, "f 1");
}

#[tokio::test(start_paused = true)]
async fn finishes_are_remembered_for_fifteen_minutes_and_up_to_the_stated_number() {
    let evidence = Evidence::default();
    let confirm = |number| {
        let (submission, judge_id) = (SubmissionId(Uuid::nil()), JudgeId(Uuid::nil()));
        evidence.confirm(Confirmed { submission, generation: Generation(number), judge_id, was_buffered: false });
    };
    (0..100_000).for_each(confirm);
    tokio::time::advance(Duration::from_secs(15 * 60)).await;
    confirm(0);
    assert_eq!((evidence.finishes().len(), evidence.finishes()[0].generation), (100_000, Generation(1)));
    tokio::time::advance(Duration::from_secs(1)).await;
    confirm(0);
    assert_eq!(evidence.finishes().len(), 2);
}

#[actix::test]
async fn the_api_shows_a_tenant_only_its_own_missing_submissions() {
    let scene = api().await;
    token_row(&scene.pool, "viewer-of-judge", "judge", "viewer").await.unwrap();
    let lost = Watermark { number: 9, timeline: 1, written_at: Default::default() };
    watermarks::check_and_advance(&scene.pool, &[lost]).await.unwrap();
    let loss = data_losses::recent(&scene.pool).await.unwrap()[0].id;
    let named = [Some("judge"), Some("other"), None, Some("judge")].map(|tenant| MissingSubmission {
        tenant: tenant.map(str::to_owned),
        ..MissingSubmission::bare(Uuid::now_v7(), "events")
    });
    data_losses::note_missing(&scene.pool, loss, &named).await.unwrap();
    for (token, expected) in [("viewer-of-judge", vec![0, 3]), (ADMIN, vec![0, 2, 3])] {
        assert_eq!(scene.get("/v1/admin/data-losses", token).await.json()["items"][0]["missing"], expected.len());
        let mut next = Some(format!("/v1/admin/data-losses/{loss}/submissions?limit=1"));
        for at in expected {
            let page = scene.get(&next.unwrap(), token).await.json();
            assert_eq!(page["items"], serde_json::json!([named[at]]));
            next = page["next_url"].as_str().map(str::to_owned);
        }
        assert_eq!(next, None);
    }
    scene.get(&format!("/v1/admin/data-losses/{}/submissions", Uuid::nil()), ADMIN).await.problem(404);
}

#[actix::test]
async fn an_entry_that_was_dropped_on_the_old_primary_is_due_again_at_once() {
    let relay = &TestApp::builder().by_hand().await;
    let engine = relay.engine();
    detect(engine).await;
    relay.submit("// verdict: ac").await;
    relay.publish().await;
    let taken = engine.streams.read_new("straggler", &[(Destination::of_lane("default"), 1)]).await.unwrap();
    engine.streams.ack_entries(taken.iter()).await.unwrap();
    relay.database.execute("update watermarks set timeline = timeline - 1").await;
    rise_to(relay, engine, 2).await;
    relay.publish().await;
    assert_eq!((taken.len(), relay.dispatch().await), (1, 1));
}

#[actix::test]
async fn the_lost_range_lasts_until_the_last_replica_has_left_the_old_primary() {
    let relay = &TestApp::builder().by_hand().await;
    let database = &relay.database;
    let straggler = reborn(relay.engine(), Uuid::new_v4());
    // Both see this watermark of the old timeline, and it survives. It stays the newest until the trigger is dropped.
    let old = "insert into watermarks (number, system, timeline) values (1, 1, 0);
               create function skip() returns trigger language plpgsql as 'begin return null; end';
               create trigger skip before insert on watermarks for each row execute function skip()";
    database.execute(old).await;
    detect(&straggler).await;
    database.execute("drop function skip cascade").await;
    rise_to(relay, relay.engine(), 2).await;
    let last_write = database.row("select clock_timestamp()").await;
    detect(&straggler).await;
    assert_eq!(database.row(&format!("select lost_until > '{last_write}' from data_losses")).await, "t");
}

#[tokio::test]
async fn the_watermarks_of_another_database_are_one_loss_that_claims_no_number() {
    let database = TestDatabase::fresh().await;
    for number in 1..=3 {
        let advanced = async || format!("{:?}", watermarks::check_and_advance(&database.pool, &[]).await.unwrap().1);
        until_contains(&format!("number: {number}, timeline"), advanced).await;
        let written_at = judge_relay_store::db::clock::now(&database.pool).await.unwrap();
        let foreign = Watermark { number: 100 + number, timeline: 1, written_at };
        watermarks::check_and_advance(&database.pool, &[foreign]).await.unwrap();
        database.execute(&format!("delete from watermarks where number > {number}")).await;
    }
    assert_eq!(database.row(LOSSES).await, "1");
    let status = json_of(&database, &["status", "--json"]).0["problems"].to_string();
    assert!(
        status.contains("the service can't tell which submissions are missing") && !status.contains("at least"),
        "{status}"
    );
}
