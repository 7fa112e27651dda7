//! Each limit of a grading, at its value and just beyond.

use std::io::Write;
use std::time::Duration;

use judge_relay_grading_operations::{GradebookFile, Input, Limits, Options, Origin, Report, grade};
use judge_relay_operations::delivery::submissions::from_file::Template;
use judge_relay_operations::{Outcome, Session};
use judge_relay_store::Pool;

use super::grading_route::{ACCEPTED, site};
use crate::harness::problems::zip_of;

const GRADEBOOK: &str = "Student,ID,Section,p (7)\nPoints Possible,,,5\nAnn,101,A,\nBob,102,A,\n";

async fn grade_within(pool: &Pool, download: &[u8], limits: Limits) -> Outcome<Report> {
    let mut file = tempfile::tempfile().unwrap();
    file.write_all(download).unwrap();
    let options = Options {
        template: Template { problem: "p".to_owned(), ..Template::default() },
        origin: Origin::AnyPlatform,
        pattern: None,
        encoding: None,
        gradebook: Some(GradebookFile { name: "export".into(), content: GRADEBOOK.into() }),
        column: None,
        policy: Default::default(),
        confirms: false,
        rejudges: false,
        answers: Default::default(),
        with_feedback: true,
        limits,
    };
    let session = Session { pool, tenant: "default", by: "test", store_limit: Duration::MAX };
    grade(session, Input::Uploaded(file), &options, &|_| ()).await.map(Option::unwrap)
}

#[actix::test]
async fn a_limit_refuses_all_or_skips_one() {
    let site = site(&[]).await;
    let mut project = vec![("main.py".to_owned(), ACCEPTED), ("unused.py".to_owned(), "#")];
    project.extend((0..50).map(|number| (format!("node_modules/m{number}/index.js"), "f()")));
    let project = zip_of(&project);
    let download = zip_of(&[("ann_101_9001_a.py", ACCEPTED.as_bytes()), ("bob_102_9002_a.zip", &project)]);
    let within = async |limits| grade_within(&site.database.pool, &download, limits).await;
    let exact = Limits {
        unpacked_bytes: (ACCEPTED.len() + project.len()) as u64,
        hand_ins: 2,
        // Two files stand for all libraries.
        zipped_files: 4,
        zipped_files_of_hand_in: 4,
        source_bytes_of_hand_in: ACCEPTED.len() + 1,
        gradebook_cells: 16,
        earlier_submissions: 2,
        earlier_users: 2,
        ..Limits::of_replica(0)
    };
    // These come first, because a hand-in that was once accepted needs no search.
    for (limits, remark) in [
        (Limits { zipped_files_of_hand_in: 3, ..exact }, "more than 3 files"),
        (Limits { source_bytes_of_hand_in: ACCEPTED.len(), ..exact }, "remove the libraries"),
        (Limits { planning_steps: 1, ..exact }, "takes too long"),
    ] {
        let mut rows = within(limits).await.unwrap().hand_ins;
        rows.retain(|row| row.grade.is_none());
        assert_eq!(Vec::from_iter(rows.iter().map(|row| &row.student)), ["Bob (102)"], "{remark}");
        assert!(rows[0].remark().unwrap().contains(remark), "{:?}", rows[0].remarks);
    }
    assert!(within(exact).await.unwrap().is_complete());

    for (limits, refusal) in [
        (Limits { unpacked_bytes: exact.unpacked_bytes - 1, ..exact }, "its files have more than"),
        (Limits { hand_ins: 1, ..exact }, "more than 1 hand-ins"),
        (Limits { zipped_files: 3, ..exact }, "more than 3 files in all"),
        (Limits { gradebook_cells: 15, ..exact }, "more than 15 cells"),
        (Limits { earlier_submissions: 1, ..exact }, "more than 1 submissions"),
        (Limits { earlier_users: 1, ..exact }, "or 1 users"),
        (Limits { planning_time: Duration::ZERO, ..exact }, "takes too long"),
    ] {
        let error = format!("{:?}", within(limits).await.err());
        assert!(error.contains(refusal), "{refusal}: {error}");
    }
    let feedback = within(Limits { feedback_bytes: 16, ..exact }).await.unwrap().feedback;
    assert_eq!(feedback.files[0].text, "Feedback\n(The rest is left out.)\n");
}
