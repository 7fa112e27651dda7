//! A disqualification, reinstatement or erasure is finished whatever happens to its caller, and what must not count is
//! never visible as counting.

use std::sync::Arc;

use judge_relay::actors::operator::user_change_finisher::UserChangeFinisher;
use judge_relay::actors::periodic::Periodic;
use judge_relay_operations::operator::user_changes::{Next, Worker, step};
use judge_relay_operations::reports::status::{Facts, NoticeCode};
use judge_relay_store::delivery::submissions::{NewSubmission, Submitted};
use judge_relay_store::operator::dead_letters::TenantScope;
use judge_relay_store::operator::disqualifications;
use judge_relay_store::operator::exclusions::{self, ExclusionChange, ExclusionOrder};
use judge_relay_store::operator::user_changes::{UserChange, UserInScope, claim};
use judge_relay_store::upkeep::erasure;
use judge_relay_supervision::Progress;
use tokio::task::{JoinHandle, spawn_blocking};
use uuid::Uuid;

use crate::harness::app::{ByHand, TestApp};
use crate::harness::command::run_on;
use crate::harness::database::{TestDatabase, connect, rows, until};
use crate::harness::seed::{TENANT, new_submission};
use crate::harness::wait::until_equal;
use crate::upkeep::erasure::KEEP_RUNNING;

const CHEAT: UserInScope<'static> = UserInScope { tenant: TENANT, user_id: "cheat", contest_id: None, course_id: None };
const IN_COURSE: UserInScope<'static> = UserInScope { course_id: Some("cs1"), ..CHEAT };
/// The user's submissions, and those of them that are excluded.
const COUNTS: &str = "select count(*), count(excluded_at) from submissions where user_id = 'cheat'";
const UNFINISHED: &str = "select kind from unfinished_user_changes order by kind";
const EXPIRE_LEASES: &str = "update unfinished_user_changes set lease_until = created_at";
const HOLD_LEASES: &str = "update unfinished_user_changes set lease_until = 'infinity'";
const WAITING: &str =
    "select count(*) from pg_stat_activity where datname = current_database() and wait_event_type = 'Lock'";
const NOTHING: [&str; 0] = [];

fn in_course(course: &str) -> NewSubmission {
    let submission = new_submission(&Uuid::new_v4().to_string());
    NewSubmission { user_id: "cheat".to_owned(), course_id: Some(course.to_owned()), ..submission }
}

/// One more than a step changes.
async fn submit_two_pages(database: &TestDatabase) {
    database.submit_all(&Vec::from_iter((0..501).map(|_| in_course("cs1")))).await;
}

async fn disqualify(database: &TestDatabase, user: UserInScope<'_>) -> UserChange {
    disqualifications::add(&database.pool, user, None, "ann").await.unwrap().1
}

async fn reinstate(database: &TestDatabase, user: UserInScope<'_>) -> UserChange {
    disqualifications::remove(&database.pool, user, None, "ann").await.unwrap().1
}

async fn caller_step(database: &TestDatabase, change: &mut UserChange) -> Next {
    step(&database.pool, change, Worker::Caller).await.unwrap().0
}

async fn pass(relay: &TestApp<ByHand>) -> anyhow::Result<Progress> {
    UserChangeFinisher(Arc::clone(relay.engine())).pass().await
}

/// Lets the leases expire, and runs the actor until nothing is due.
async fn take_over(relay: &TestApp<ByHand>) {
    relay.database.execute(EXPIRE_LEASES).await;
    until_equal("the loop iteration", Progress::Idle, async || pass(relay).await.unwrap()).await;
}

#[actix::test]
async fn an_abandoned_change_is_finished() {
    let relay = &TestApp::builder().by_hand().await;
    let database = &relay.database;
    submit_two_pages(database).await;
    disqualify(database, CHEAT).await;
    database.execute(HOLD_LEASES).await;
    assert_eq!(pass(relay).await.unwrap(), Progress::Idle, "the caller still has its lease");
    take_over(relay).await;
    assert_eq!(database.row(COUNTS).await, "501 501");

    assert_eq!(caller_step(database, &mut reinstate(database, CHEAT).await).await, Next::Continue);
    assert_eq!(database.row(COUNTS).await, "501 1");
    database.execute(EXPIRE_LEASES).await;
    pass(relay).await.unwrap();
    assert_eq!(database.row(COUNTS).await, "501 0", "it continues where the caller stopped");
    assert_eq!(database.rows(UNFINISHED).await, NOTHING);
}

#[tokio::test]
async fn a_disqualification_is_stored_only_with_its_change() {
    let database = TestDatabase::fresh().await;
    database.execute("alter table unfinished_user_changes add check (false)").await;
    disqualifications::add(&database.pool, CHEAT, None, "ann").await.unwrap_err();
    assert_eq!(database.row("select count(*) from disqualifications").await, "0");
}

#[tokio::test]
async fn a_step_renews_the_callers_lease() {
    let database = TestDatabase::fresh().await;
    submit_two_pages(&database).await;
    let mut change = disqualify(&database, CHEAT).await;
    database.execute(EXPIRE_LEASES).await;
    caller_step(&database, &mut change).await;
    let is_renewed = "select lease_until > created_at + interval '10 seconds' from unfinished_user_changes";
    assert_eq!(database.row(is_renewed).await, "t");
}

#[actix::test]
async fn an_earlier_caller_cannot_finish_the_opposite_change() {
    let relay = &TestApp::builder().by_hand().await;
    let database = &relay.database;
    submit_two_pages(database).await;
    let mut earlier = disqualify(database, CHEAT).await;
    caller_step(database, &mut earlier).await;
    reinstate(database, CHEAT).await;
    assert_eq!(caller_step(database, &mut earlier).await, Next::Finished);
    assert_eq!(database.row(COUNTS).await, "501 500");
    assert_eq!(database.rows(UNFINISHED).await, ["reinstate"]);
    take_over(relay).await;
    assert_eq!(database.row(COUNTS).await, "501 0");
}

#[actix::test]
async fn changes_in_overlapping_scopes_are_all_finished() {
    let relay = &TestApp::builder().by_hand().await;
    let database = &relay.database;
    database.submit_all(&["cs1", "cs2"].map(in_course)).await;
    caller_step(database, &mut disqualify(database, CHEAT).await).await;
    reinstate(database, CHEAT).await;
    caller_step(database, &mut disqualify(database, IN_COURSE).await).await;
    assert_eq!(database.rows(UNFINISHED).await, ["reinstate"]);
    take_over(relay).await;
    assert_eq!(database.rows("select course_id from submissions where excluded_at is not null").await, ["cs1"]);
}

#[actix::test]
async fn an_abandoned_erasure_is_finished_in_its_operators_name_and_only_in_its_scope() {
    let relay = &TestApp::builder().by_hand().await;
    let database = &relay.database;
    for course in ["cs1", "cs2"] {
        database.judged(in_course(course), "Accepted").await;
    }
    erasure::begin(&database.pool, IN_COURSE, "eve").await.unwrap();
    disqualify(database, IN_COURSE).await;
    assert_eq!(database.rows(UNFINISHED).await, ["disqualify", "erase"]);
    take_over(relay).await;
    assert_eq!(database.rows(UNFINISHED).await, ["erase"], "it's waiting for the replicas");

    database.publish_the_rest().await;
    database.execute(&format!("select append_event_log(10000, true); {KEEP_RUNNING}")).await;
    take_over(relay).await;
    database.execute("update erased_submissions set due_at = null").await;
    take_over(relay).await;
    assert_eq!(database.rows(UNFINISHED).await, NOTHING);
    assert_eq!(database.rows("select course_id, excluded_at from submissions").await, ["cs2 ∅"]);
    assert_eq!(database.rows("select distinct actor from operator_actions where action = 'user.erase'").await, ["eve"]);
}

#[actix::test]
async fn a_failing_change_holds_up_no_other() {
    let relay = &TestApp::builder().by_hand().await;
    let database = &relay.database;
    database.submit_all(&["cs1", "cs2"].map(in_course)).await;
    database.execute("alter table submissions add check (course_id <> 'cs1' or excluded_at is null)").await;
    disqualify(database, IN_COURSE).await;
    disqualify(database, UserInScope { course_id: Some("cs2"), ..CHEAT }).await;
    database.execute(EXPIRE_LEASES).await;
    pass(relay).await.unwrap_err();
    pass(relay).await.unwrap();
    assert_eq!(database.row(COUNTS).await, "2 1");
    database.execute(EXPIRE_LEASES).await;
    assert_eq!(claim(&database.pool).await.unwrap().unwrap().course_id.unwrap(), "cs1");
}

#[tokio::test]
async fn the_status_names_only_old_changes_of_its_tenant() {
    let database = TestDatabase::fresh().await;
    let notices = async |tenant| {
        let whose = TenantScope { tenant, include_unowned: true };
        let all = Facts::read(&database.pool, whose, Some(0.0)).await.unwrap().problems().into_iter();
        let codes = [NoticeCode::ExclusionsUnfinished, NoticeCode::ErasureUnfinished];
        let mut texts = Vec::from_iter(all.filter(|notice| codes.contains(&notice.code)).map(|notice| notice.text));
        texts.sort();
        texts
    };
    let begin_both = async || {
        let erasure = erasure::begin(&database.pool, UserInScope { user_id: "eva", ..CHEAT }, "ann").await.unwrap();
        [erasure, disqualify(&database, CHEAT).await]
    };
    begin_both().await;
    database.execute(EXPIRE_LEASES).await;
    assert_eq!(notices(TENANT).await, NOTHING);

    database.execute("update unfinished_user_changes set created_at = now() - interval '3 hours 1 minute'").await;
    // A retry must not hide the age.
    let changes = begin_both().await;
    let expected = [
        "An erasure that ann started has been unfinished for 3 h",
        "Disqualifying or reinstating the user cheat has been unfinished for 3 h",
    ];
    assert_eq!(notices(TENANT).await, expected);
    assert_eq!(notices("other").await, NOTHING);
    for mut change in changes {
        assert_eq!(caller_step(&database, &mut change).await, Next::Finished);
    }
    assert_eq!(notices(TENANT).await, NOTHING);
}

/// Imports one submission of the user in the background.
fn import(database: &TestDatabase, verdict: &str) -> JoinHandle<()> {
    let (url, file) = (database.stores.database_url.clone(), tempfile::NamedTempFile::new().unwrap());
    std::fs::write(&file, format!("id,user,problem,verdict,submitted_at\n1,cheat,p,{verdict},1700000000")).unwrap();
    spawn_blocking(move || {
        let output = run_on(&url, &["submissions", "import", "--update", file.path().to_str().unwrap()]);
        assert!(output.status.success(), "{output:?}");
    })
}

/// Makes a transaction fail if it would commit a submission that counts.
const REFUSE_COUNTING_ROWS: &str = "
    create function refuse() returns trigger language plpgsql as $$ begin
        assert (select excluded_at is not null from submissions where id = new.id), 'it counts';
        return null;
    end $$;
    create constraint trigger refuse after insert or update on submissions initially deferred
    for each row execute function refuse()";

#[tokio::test]
async fn an_import_never_commits_a_counting_row_of_a_disqualified_user() {
    for is_update in [false, true] {
        let database = TestDatabase::fresh().await;
        if is_update {
            import(&database, "WA").await.unwrap();
        }
        disqualify(&database, CHEAT).await;
        database.execute(REFUSE_COUNTING_ROWS).await;
        import(&database, "AC").await.unwrap();
        assert_eq!(database.row("select verdict, is_disqualified from submissions").await, "accepted t");
        assert_eq!(database.row("select count(*) from problem_stats_now where submits <> 0").await, "0");
    }
}

#[tokio::test]
async fn a_change_waits_for_an_import_that_has_missed_it() {
    for (was_disqualified, expected) in [(false, "1 1"), (true, "1 0")] {
        let database = &TestDatabase::fresh().await;
        if was_disqualified {
            disqualify(database, CHEAT).await;
        }
        let wait_at_commit = "
            create function hold() returns trigger language plpgsql as
                'begin perform pg_advisory_xact_lock(1); return null; end';
            create constraint trigger hold after insert on submissions initially deferred
            for each row execute function hold()";
        database.execute(wait_at_commit).await;
        let blocker = connect(&database.stores.database_url).await;
        rows(&blocker, "select pg_advisory_lock(1)").await;
        let importing = import(database, "AC");
        until(&database.client, WAITING, "1").await;

        let mut change =
            if was_disqualified { reinstate(database, CHEAT).await } else { disqualify(database, CHEAT).await };
        let release = async {
            let waits_or_has_finished =
                async || database.row(WAITING).await == "2" || database.rows(UNFINISHED).await.is_empty();
            until_equal("the step", true, waits_or_has_finished).await;
            rows(&blocker, "select pg_advisory_unlock(1)").await;
        };
        assert_eq!(tokio::join!(caller_step(database, &mut change), release).0, Next::Finished);
        importing.await.unwrap();
        assert_eq!(database.row(COUNTS).await, expected);
    }
}

#[tokio::test]
async fn a_draft_is_excluded_from_the_start_and_only_once() {
    let database = TestDatabase::fresh().await;
    let draft = in_course("cs1");
    let submit = async |new| exclusions::submit_excluded(&database.pool, TENANT, new, "ann", "a draft").await.unwrap();
    database.execute(REFUSE_COUNTING_ROWS).await;
    assert_eq!(submit(&draft).await, [Submitted::New]);
    database.accept(draft.id).await;
    assert_eq!(database.row("select verdict, exclusion_reason from submissions").await, "accepted a draft");
    let events = "select event_type, payload -> 'excluded' from outbox_events where destination = 'events'";
    assert_eq!(database.rows(events).await, ["SubmissionJudged true"]);
    assert_eq!(database.row("select count(*) from balloons_now").await, "0");

    database.execute("drop function refuse cascade").await;
    let order =
        ExclusionOrder { change: ExclusionChange::Include, tenant: TENANT, by: "ann", reason: None, target: "" };
    exclusions::change(&database.pool, &[draft.id], &order).await.unwrap();
    assert_eq!(submit(&draft).await, [Submitted::Known(draft.id)]);
    assert_eq!(database.row(COUNTS).await, "1 0");
}
