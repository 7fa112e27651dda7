//! Shadow batches: rejudged for comparison, then applied or discarded, despite crashes and concurrent changes.

use std::assert_matches;

use judge_relay::actors::operator::rejudge_runner::pass;
use judge_relay_protocol::SubmissionId;
use judge_relay_store::audit::Answered;
use judge_relay_store::operator::exclusions::{self, ExclusionChange, ExclusionOrder};
use judge_relay_store::operator::rejudge_batches as batches;
use judge_relay_store::operator::rejudge_batches::shadows::{Choice, Unfinished};
use judge_relay_store::operator::rejudge_batches::{BatchRow, Control, NewBatch, differences, shadows};
use judge_relay_store::reports::selection::Selection;
use judge_relay_supervision::Progress;
use uuid::Uuid;

use crate::harness::app::{ByHand, TestApp};
use crate::harness::command::{json_of, run};
use crate::harness::engine::with_source;
use crate::harness::seed::TENANT;
use crate::harness::sweep::{cut_points, polled};
use crate::harness::wait::Wait;

pub(super) async fn judged(relay: &TestApp<ByHand>, problem: &str, number: usize) -> Vec<SubmissionId> {
    let mut ids = Vec::new();
    for _ in 0..number {
        let mut item = with_source("// verdict: wa");
        (item.problem_id, item.request) = (problem.to_owned(), super::with_data(&item.request));
        ids.push(relay.submit_item(item).await);
    }
    relay.run_until_settled().await;
    ids
}

/// From now on the judge answers otherwise for these.
pub(super) async fn changes_its_mind(relay: &TestApp<ByHand>, ids: &[SubmissionId], word: &str) {
    for id in ids {
        let sql = format!(
            "update judge_requests set body = replace(body, 'verdict: wa', 'verdict: {word}') where submission_id = '{id}'"
        );
        relay.database.execute(&sql).await;
    }
}

async fn make(relay: &TestApp<ByHand>, problem: &str) -> Uuid {
    make_for(relay, Selection { problem_id: Some(problem.to_owned()), ..Selection::default() }).await
}

async fn make_for(relay: &TestApp<ByHand>, selection: Selection) -> Uuid {
    let batch = NewBatch {
        id: Uuid::now_v7(),
        tenant: TENANT.to_owned(),
        reason: None,
        created_by: "ann".to_owned(),
        selection,
        patch: None,
        lane: "rejudge".to_owned(),
        open_max: 100,
        is_shadow: true,
        repeat: 1,
        include_queued: None,
        idempotency_key: None,
    };
    batches::create(&relay.engine().pool, &batch).await.unwrap();
    batch.id
}

pub(super) async fn read(relay: &TestApp<ByHand>, id: Uuid) -> BatchRow {
    batches::read(&relay.engine().pool, TENANT, id).await.unwrap().expect("it is there")
}

pub(super) async fn apply(relay: &TestApp<ByHand>, id: Uuid, but: &[Uuid]) {
    let answered =
        shadows::apply(&relay.engine().pool, TENANT, id, Choice::Except(but), Unfinished::Refuse, "ann").await.unwrap();
    assert_eq!(answered, Answered::Done(()));
}

/// Passes of everything until the batch is in this state and nothing moves any more.
pub(super) async fn run_until(relay: &TestApp<ByHand>, id: Uuid, state: &str) -> BatchRow {
    let wait = Wait::new();
    loop {
        while pass(relay.engine()).await.expect("PostgreSQL answers") == Progress::More {}
        let batch = read(relay, id).await;
        if batch.state.as_str() == state && batch.finished_at.is_some() {
            relay.run_until_settled().await;
            return batch;
        }
        relay.round().await;
        relay.time_passes().await;
        wait.pause(format!("not {state}: {batch:#?}")).await;
    }
}

/// Everything that a rejudge would touch.
async fn what_stands(relay: &TestApp<ByHand>) -> Vec<String> {
    let sql = format!(
        "select to_jsonb(s)::text from submissions s where tenant = '{TENANT}'
         union all select to_jsonb(o)::text from outbox_events o join submissions s on s.id = o.aggregate_id where s.tenant = '{TENANT}'
         union all select to_jsonb(p)::text from problem_stats_now p where tenant = '{TENANT}'
         union all select to_jsonb(u)::text from user_stats_now u where tenant = '{TENANT}' order by 1"
    );
    relay.database.rows(&sql).await
}

const VERDICTS: &str =
    "select generation, verdict, count(*) from submissions where tenant = 'tenant' group by 1, 2 order by 1, 2";

#[actix::test]
async fn nothing_that_stands_is_touched_until_an_operator_applies_the_differences() {
    let relay = &TestApp::builder().by_hand().await;
    let ids = judged(relay, "p", 5).await;
    changes_its_mind(relay, &ids[..3], "ac").await;
    let before = what_stands(relay).await;
    let id = make(relay, "p").await;
    let batch = run_until(relay, id, "compared").await;
    assert_eq!((batch.items.judged, batch.changes.len()), (5, 1), "{batch:#?}");
    assert_eq!((batch.changes[0].after.as_str(), batch.changes[0].count), ("accepted", 3));
    assert_eq!(what_stands(relay).await, before);

    let differences = differences::list(&relay.engine().pool, TENANT, id, &Default::default(), None, 10).await.unwrap();
    let differences: Vec<_> = differences
        .iter()
        .map(|row| {
            (row.submission_id, row.before.as_ref().map(|one| one.as_str()), row.after.as_str(), row.state.as_str())
        })
        .collect();
    let expected = |id: &SubmissionId| (id.0, Some("wrong_answer"), "accepted", "judged");
    assert_eq!(differences, ids[..3].iter().map(expected).collect::<Vec<_>>());

    apply(relay, id, &[ids[0].0]).await;
    let batch = run_until(relay, id, "done").await;
    assert_eq!((batch.items.applied, batch.items.excluded, batch.items.judged), (4, 1, 0), "{batch:#?}");
    assert_eq!(batch.changes[0].count, 2, "the one that was left out hasn't changed");
    assert_eq!(relay.database.rows(VERDICTS).await, ["1 wrong_answer 1", "2 accepted 2", "2 wrong_answer 2"]);
    let solved = format!("select submits, accepts from problem_stats_now where tenant = '{TENANT}'");
    assert_eq!(relay.database.row(&solved).await, "5 2");
    let again = shadows::apply(&relay.engine().pool, TENANT, id, Choice::Except(&[]), Unfinished::LeaveOut, "ann")
        .await
        .unwrap();
    assert_matches!(again, Answered::Refused(_));
}

#[actix::test]
async fn what_was_rejudged_or_cancelled_meanwhile_is_left_out_and_reported() {
    let relay = &TestApp::builder().by_hand().await;
    let ids = judged(relay, "p", 2).await;
    relay.database.execute("update lanes set paused = true where name = 'default'").await;
    let mut waiting = with_source("// verdict: wa");
    waiting.problem_id = "p".to_owned();
    let waiting = relay.submit_item(waiting).await;
    changes_its_mind(relay, &ids, "ac").await;
    let id = make(relay, "p").await;
    let wait = Wait::new();
    while read(relay, id).await.state.as_str() != "compared" {
        pass(relay.engine()).await.unwrap();
        relay.round().await;
        wait.pause(format!("{:#?}", read(relay, id).await)).await;
    }
    relay.database.cancel(waiting).await;
    relay.database.rejudge(ids[0]).await;
    relay.database.execute("update lanes set paused = false").await;
    relay.run_until_settled().await;
    apply(relay, id, &[]).await;
    let batch = run_until(relay, id, "done").await;
    assert_eq!((batch.items.applied, batch.items.overtaken), (1, 2), "{batch:#?}");
    let last = "select max(last_generation) from submissions where tenant = 'tenant'";
    assert_eq!(relay.database.row(last).await, "2", "nobody was judged a third time");
    assert_eq!(relay.standing(waiting).await, "cancelled 0 ∅");
}

#[actix::test]
async fn an_exclusion_does_not_overtake_a_submission_that_was_already_cancelled() {
    let relay = &TestApp::builder().by_hand().await;
    let id = relay.submit_item(with_source("// verdict: wa")).await;
    relay.database.cancel(id).await;
    let batch = make_for(relay, Selection { ids: Some(vec![id.0]), ..Selection::default() }).await;
    run_until(relay, batch, "compared").await;
    for change in [ExclusionChange::Exclude, ExclusionChange::Include] {
        let order = ExclusionOrder { change, tenant: TENANT, by: "ann", reason: None, target: "one" };
        exclusions::change(&relay.database.pool, &[id], &order).await.unwrap();
    }
    apply(relay, batch, &[]).await;
    let batch = run_until(relay, batch, "done").await;
    assert_eq!((batch.items.applied, batch.items.overtaken), (1, 0), "{batch:#?}");
}

#[actix::test]
async fn only_the_named_are_applied_and_later_submissions_are_reported() {
    let relay = &TestApp::builder().by_hand().await;
    let ids = judged(relay, "p", 3).await;
    changes_its_mind(relay, &ids[..2], "ac").await;
    let id = make(relay, "p").await;
    assert_eq!(run_until(relay, id, "compared").await.arrived.unwrap().count, 0);
    let later = judged(relay, "p", 1).await[0];
    judged(relay, "other", 1).await;
    let output = run(&relay.database, &["rejudge", "apply", &id.to_string(), "--only", &ids[1].to_string()]);
    let text = String::from_utf8_lossy(&output.stdout);
    assert!(text.contains(&format!("keep the old tests: 1\n  {later}")), "{output:?}");
    let batch = run_until(relay, id, "done").await;
    assert_eq!((batch.items.applied, batch.items.excluded), (1, 2));
    assert_eq!(relay.database.rows(VERDICTS).await, ["1 wrong_answer 4", "2 accepted 1"]);
    judged(relay, "p", 1).await;
    assert_eq!(read(relay, id).await.arrived.unwrap().examples, [later.0], "what comes after it is no part of it");
}

#[actix::test]
#[ignore = "slow"]
async fn a_runner_that_dies_at_any_await_applies_every_verdict_once() {
    let relay = &TestApp::builder().by_hand().await;
    let mut number = 0;
    // Every third place: each round is a journey of its own, and what dies where is covered by the batches' own sweep, too.
    for polls in cut_points().step_by(3) {
        let problem = format!("p{polls}");
        let ids = judged(relay, &problem, 2).await;
        changes_its_mind(relay, &ids, "ac").await;
        let id = make(relay, &problem).await;
        let first = polled(pass(relay.engine()), polls).await;
        let second = polled(pass(relay.engine()), polls).await;
        run_until(relay, id, "compared").await;
        apply(relay, id, &[]).await;
        let third = polled(pass(relay.engine()), polls).await;
        let batch = run_until(relay, id, "done").await;
        assert_eq!((batch.items.applied, batch.items.failed), (2, 0), "{polls}: {batch:#?}");
        let generations = format!(
            "select generation, verdict, count(*) from submissions where tenant = '{TENANT}' and problem_id = '{problem}' group by 1, 2"
        );
        assert_eq!(relay.database.rows(&generations).await, ["2 accepted 2"], "{polls}");
        number += 1;
        if first.is_some() && second.is_some() && third.is_some() {
            break;
        }
    }
    assert!(number > 3, "only {number} places were cut");
}

#[actix::test]
async fn a_discarded_batch_leaves_nothing_open_and_a_failing_judge_no_dead_letter() {
    let builder = TestApp::builder().variable("JUDGE_RELAY_ATTEMPTS_MAX", "1");
    let relay = &builder.by_hand().await;
    let ids = judged(relay, "p", 2).await;
    changes_its_mind(relay, &ids[..1], "system_error").await;
    changes_its_mind(relay, &ids[1..], "never").await;
    let before = what_stands(relay).await;
    let id = make(relay, "p").await;
    let wait = Wait::new();
    while read(relay, id).await.items.parked == 0 {
        pass(relay.engine()).await.unwrap();
        relay.round().await;
        wait.pause(format!("{:#?}", read(relay, id).await)).await;
    }
    let control = batches::control(&relay.engine().pool, TENANT, id, Control::Cancel, "ann").await.unwrap();
    assert_eq!(control, Answered::Done(()));
    let batch = run_until(relay, id, "cancelled").await;
    assert_eq!((batch.items.parked, batch.items.cancelled), (1, 1), "{batch:#?}");
    assert_eq!(relay.database.row("select count(*) from dead_letters where resolved_at is null").await, "0");
    assert_eq!(what_stands(relay).await, before);
}

fn make_repeated(relay: &TestApp<ByHand>) -> Uuid {
    let (batch, _) = json_of(&relay.database, &["rejudge", "--json", "batch", "--problem=p", "--shadow", "--repeat=3"]);
    batch["id"].as_str().unwrap().parse().unwrap()
}

/// Starts what the batch can start.
pub(super) async fn start_run(relay: &TestApp<ByHand>) {
    while pass(relay.engine()).await.unwrap() == Progress::More {}
}

#[actix::test]
async fn repeated_runs_reveal_unstable_verdicts_and_the_last_run_is_applied() {
    let relay = &TestApp::builder().by_hand().await;
    // Each user's verdict before the batch and in its three runs.
    let plan =
        [("same", "wa wa wa wa"), ("loses", "ac wa wa wa"), ("gains", "wa wa ac ac"), ("flickers", "ac ac tle ac")];
    for (user, verdicts) in plan {
        let mut item = with_source(&format!("// verdict: {}", &verdicts[..2]));
        (item.problem_id, item.user_id, item.external_id) = ("p".to_owned(), user.to_owned(), Some(user.to_owned()));
        relay.submit_item(item).await;
    }
    relay.run_until_settled().await;
    relay.database.execute("select note_names('{tenant}', '{user}', '{flickers}', '{Ann}')").await;
    let before = what_stands(relay).await;
    let id = make_repeated(relay);
    for run in 1..=3 {
        start_run(relay).await;
        assert_eq!(read(relay, id).await.items.begun, 4, "run {run}");
        for (user, verdicts) in plan {
            let verdict = verdicts.split(' ').nth(run).unwrap();
            let sql = format!(
                "update judge_requests set body = regexp_replace(body, 'verdict: [a-z]+', 'verdict: {verdict}')
                 where submission_id = (select id from submissions where user_id = '{user}' and tenant <> 'tenant')"
            );
            relay.database.execute(&sql).await;
        }
        relay.run_until_settled().await;
    }
    assert_eq!((run_until(relay, id, "compared").await.unstable, relay.jobs()), (Some(2), 16));
    assert_eq!(what_stands(relay).await, before);

    let diff = |filter| json_of(&relay.database, &["rejudge", "--json", "diff", &id.to_string(), filter]).0;
    for (filter, expected) in [
        ("--language=cpp", "loses gains flickers"),
        ("--language=go", ""),
        ("--problem=other", ""),
        ("--change=loses_accepted", "loses"),
        ("--change=gains_accepted", "gains"),
        ("--change=unstable", "gains flickers"),
        ("--old-verdict=wrong_answer", "gains"),
        ("--new-verdict=wrong_answer", "loses"),
    ] {
        let rows = diff(filter);
        let found: Vec<_> = rows.as_array().unwrap().iter().map(|row| row["external_id"].as_str().unwrap()).collect();
        assert_eq!(found.join(" "), expected, "{filter}");
    }
    let row = &diff("--user=flickers")[0];
    assert_eq!(row["runs"], serde_json::json!(["accepted", "time_limit_exceeded", "accepted"]));
    assert_eq!(row["user_name"], "Ann");
    apply(relay, id, &[]).await;
    run_until(relay, id, "done").await;
    assert_eq!(relay.database.rows(VERDICTS).await, ["2 accepted 2", "2 wrong_answer 2"]);
}

#[actix::test]
async fn a_repeated_batch_pauses_between_runs_and_can_be_discarded_during_one() {
    let relay = &TestApp::builder().by_hand().await;
    judged(relay, "p", 1).await;
    let before = what_stands(relay).await;
    let id = make_repeated(relay);
    start_run(relay).await;
    relay.run_until_settled().await;
    for (control, shadow) in
        [(Control::Pause, "1 judged"), (Control::Resume, "2 pending"), (Control::Cancel, "1 judged")]
    {
        batches::control(&relay.engine().pool, TENANT, id, control, "ann").await.unwrap();
        start_run(relay).await;
        assert_eq!(
            relay.database.row("select generation, state from submissions where tenant <> 'tenant'").await,
            shadow
        );
    }
    run_until(relay, id, "cancelled").await;
    assert_eq!((what_stands(relay).await, relay.jobs()), (before, 2));
}

#[actix::test]
async fn shadows_are_marked_to_be_hidden_from_clients() {
    let relay = &TestApp::builder().by_hand().await;
    let original = judged(relay, "p", 1).await[0].0;
    run_until(relay, make(relay, "p").await, "compared").await;
    let shadow: Uuid = relay.database.row("select shadow_id from rejudge_items").await.parse().unwrap();
    for (id, is_internal) in [(original, false), (shadow, true)] {
        let journey = judge_relay_store::reports::journey::journey(&relay.database.pool, TENANT, id).await.unwrap();
        assert_eq!(journey.unwrap().is_internal, is_internal);
    }
}
