//! Which of several changes of a problem wins while an upload waits for its trial. No judge takes the trial's jobs.

use std::future::pending;
use std::io::Write;
use std::sync::Arc;

use judge_relay_judging::problem::UploadOptions;
use judge_relay_operations::problems::manage::{self, SetLimits};
use judge_relay_operations::problems::upload::{Input, Upload, UploadedProblem};
use judge_relay_operations::problems::verify::{self, Demands, StartVerification};
use judge_relay_operations::{OperationError, Outcome, Session};

use crate::harness::database::TestDatabase;
use crate::harness::engine::PATIENCE;
use crate::harness::problems::{upload_zip, zip_of};
use crate::harness::wait::until_equal;

const PATIENT: u16 = PATIENCE.as_secs() as u16;
const OPEN: &str = "select count(*) from submissions where state = 'pending'";
const VERSIONS: &str = "select count(*) from problem_versions where tenant = 'default'";
const END_TRIAL: &str = "update verifications set finished_at = clock_timestamp(), revision = revision + 1";
/// Nothing renews this report, so it's dated ahead.
const REPORT_JUDGER: &str = "with known as (update controller_state set is_judger = true)
    update controller_reports set report = jsonb_build_object('at', clock_timestamp() + interval '1 hour',
        'judgers', '[{\"name\": \"local\", \"capacity\": 2, \"load\": 0}]'::jsonb)";

fn session(database: &TestDatabase) -> Session<'_> {
    Session { pool: &database.pool, tenant: "default", by: "the test", store_limit: PATIENCE }
}

/// Checkers with different comments count as different programs.
async fn upload_with(
    database: &TestDatabase,
    comment: &str,
    timeout_seconds: u16,
    slot: Arc<()>,
    stop: impl Future<Output = ()>,
) -> Outcome<UploadedProblem> {
    let mut file = tempfile::tempfile().unwrap();
    file.write_all(&zip_of(&[("1.in", "1"), ("1.out", "1"), ("c.py", &format!("print('ok') # {comment}"))])).unwrap();
    let options = UploadOptions { checker: Some("c.py".to_owned()), ..UploadOptions::default() };
    let session = session(database);
    let demands = Demands { timeout_seconds: Some(timeout_seconds), ..Demands::default() };
    Upload::begin(session.tenant, "p", options)?
        .demand(demands)
        .finish(session, Input::Uploaded(file), 1 << 20, slot, stop)
        .await
}

async fn upload(database: &TestDatabase, comment: &str) -> Outcome<UploadedProblem> {
    upload_with(database, comment, PATIENT, Arc::default(), pending()).await
}

/// The problem has one version, from before a judger was running.
async fn with_problem() -> TestDatabase {
    let database = TestDatabase::fresh().await;
    let first = upload(&database, "first").await.unwrap();
    assert_eq!(first.checks.tried, Some(false));
    assert!(first.warnings.concat().contains("were not tried"), "{first:?}");
    database.execute(REPORT_JUDGER).await;
    database
}

async fn until_waiting(database: &TestDatabase) {
    until_equal("open trials", "1", async || database.row(OPEN).await).await;
}

#[tokio::test]
async fn any_later_change_withdraws_a_candidate() {
    for change in ["same upload", "set", "restore"] {
        let database = with_problem().await;
        let session = session(&database);
        let later = async {
            until_waiting(&database).await;
            let limits = SetLimits { time_limit_ms: Some(500), ..SetLimits::default() };
            match change {
                "same upload" => upload(&database, "first").await,
                "set" => manage::set_limits(session, "p", limits.into()).await,
                _ => manage::restore(session, "p", 1).await,
            }
        };
        let (candidate, later) = tokio::join!(upload(&database, "second"), later);
        assert!(matches!(&candidate, Err(OperationError::NotNow(why)) if why.contains("meantime")), "{candidate:?}");
        assert_eq!(database.row(VERSIONS).await, later.unwrap().current.version.to_string(), "{change}");
        assert_eq!(database.row(OPEN).await, "0", "{change}");
    }
}

#[tokio::test]
async fn a_later_candidate_takes_the_place() {
    let database = with_problem().await;
    let earlier = async {
        let outcome = upload(&database, "second").await;
        database.execute(END_TRIAL).await;
        outcome
    };
    let later = async {
        until_waiting(&database).await;
        upload(&database, "third").await
    };
    let (earlier, later) = tokio::join!(earlier, later);
    assert!(matches!(earlier, Err(OperationError::NotNow(_))), "{earlier:?}");
    assert_eq!(later.unwrap().current.version, 2);
    assert!(!upload(&database, "third").await.unwrap().changed);
}

#[tokio::test]
async fn a_waiting_upload_holds_no_slot_and_can_be_resumed() {
    let database = with_problem().await;
    let slot = Arc::new(());
    let stop = async {
        until_waiting(&database).await;
        assert_eq!(Arc::strong_count(&slot), 1);
    };
    let stopped = upload_with(&database, "second", PATIENT, Arc::clone(&slot), stop).await;
    assert!(matches!(stopped, Err(OperationError::TrialUnfinished(..))), "{stopped:?}");
    let late = upload_with(&database, "second", 0, Arc::default(), pending()).await;
    assert!(matches!(late, Err(OperationError::TrialUnfinished(..))), "{late:?}");
    database.execute(END_TRIAL).await;
    assert_eq!(database.row(VERSIONS).await, "1");

    let resumed = upload_with(&database, "second", 0, Arc::default(), pending()).await;
    assert_eq!(resumed.unwrap().current.version, 2);
    assert_eq!(database.row("select count(*) from submissions").await, "1");
}

#[tokio::test]
async fn an_upload_goes_live_if_its_judger_is_gone_at_the_deadline() {
    let database = with_problem().await;
    let stop_judger = "create function stop_judger() returns trigger language plpgsql as
        $$ begin update controller_reports set report = report - 'judgers'; return null; end $$;
        create trigger stop_judger after insert on verifications execute function stop_judger()";
    database.execute(stop_judger).await;
    let uploaded = upload_with(&database, "second", 0, Arc::default(), pending()).await.unwrap();
    assert_eq!(uploaded.current.version, 2);
    assert_eq!(uploaded.checks.tried, Some(false));
}

#[tokio::test]
async fn a_trial_does_not_wait_for_another_tenants_solutions() {
    let database = with_problem().await;
    let zip = zip_of(&[("1.in", ""), ("1.out", ""), ("submissions/accepted/a.py", "")]);
    upload_zip(&database.pool, "other", "p", &zip, UploadOptions::default()).await.unwrap();
    let other = Session { tenant: "other", ..session(&database) };
    let id = verify::start(other, "p", StartVerification::default().into()).await.unwrap().id;
    verify::advance(other, id).await.unwrap();
    assert_eq!(database.row(OPEN).await, "1");

    upload_with(&database, "second", 0, Arc::default(), pending()).await.unwrap_err();
    assert_eq!(database.row(OPEN).await, "2");
}

#[tokio::test]
async fn a_candidate_that_was_never_tried_stays_out() {
    for (change, reason) in [("stop", "stopped"), ("timeout", "timed out"), ("deletion", "meantime")] {
        let database = with_problem().await;
        let session = session(&database);
        let interrupt = async {
            until_waiting(&database).await;
            match change {
                "stop" => assert_eq!(verify::stop_all(session, "p").await.unwrap().items[0].version, 2),
                "timeout" => database.execute("update verifications set deadline_at = clock_timestamp()").await,
                _ => assert_eq!(manage::delete(session, "p").await.unwrap().versions, 1),
            }
        };
        let (candidate, ()) = tokio::join!(upload(&database, "second"), interrupt);
        assert!(matches!(&candidate, Err(OperationError::NotNow(why)) if why.contains(reason)), "{candidate:?}");
        assert_eq!(database.row(VERSIONS).await, if change == "deletion" { "0" } else { "1" });
        assert_eq!(database.row(OPEN).await, "0", "{change}");
    }
}
