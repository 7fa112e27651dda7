//! The drill that enables each fault of the fake controller in turn.

use judge_relay_fake_controller::{
    DuplicateAfter, DuplicateFinish, LoseAnswer, OddBody, OrphanAnswer, Random, Rejudge, Restart, StatusAnswer,
    Switches, When,
};

use super::catalogue::{Size, calm};
use super::fault::{Act, ControllerUpset, DrillFault, Plan, Trigger};

/// A case of the judge's own failure, as the judger reports it.
const JUDGE_FAILED: &str = r#"{"result":{"cases":[{"kind":"SystemError","time":0,"memory":0}]}}"#;

/// A temporary fault: its name, its duration in time units, and its switches.
type Passing = (&'static str, f64, fn(&mut Switches));

const TROUBLES: &[Passing] = &[
    ("answers lost", 1.0, |s| s.create_lose_answer = When::Chance(0.5).with(LoseAnswer::Close)),
    ("answers reset", 1.0, |s| s.create_lose_answer = When::Chance(0.5).with(LoseAnswer::Reset)),
    ("answers 7 s late", 1.0, |s| s.create_lose_answer = When::Chance(0.3).with(LoseAnswer::AnswerAfter(7.0))),
    ("answers never come", 1.0, |s| s.create_lose_answer = When::Chance(0.2).with(LoseAnswer::Hang)),
    ("500, and the job made", 1.0, |s| s.create_500_created = When::Chance(0.5).into()),
    ("500, and no job", 1.0, |s| s.create_500_not_created = When::Chance(0.5).into()),
    ("jobs written down and never queued", 1.0, |s| s.create_orphan = When::Chance(0.2).with(OrphanAnswer::Created)),
    ("kept connections reset", 1.0, |s| s.create_reset_reused = When::Chance(0.5).into()),
    ("its clock 90 s ahead", 1.0, |s| s.auth_skew = 90.0),
    ("jobs that never end", 1.0, |s| s.job_lost = When::Chance(0.2).into()),
    ("jobs judged three times", 1.0, |s| s.job_rejudge = When::Chance(0.5).with(Rejudge { runs: 3, differ: false })),
    ("jobs judged twice at once", 1.0, |s| s.job_twice_at_once = When::Chance(0.5).into()),
    ("callbacks before the answer", 1.0, |s| s.cb_before_201 = When::Chance(0.5).into()),
    ("finishes sent twice", 1.0, |s| s.cb_dup_finish = When::Chance(0.5).into()),
    ("finishes sent twice, the second another", 1.0, |s| {
        let differing = DuplicateFinish { differ: true, after: DuplicateAfter::Acknowledged };
        s.cb_dup_finish = When::Chance(0.5).with(differing);
    }),
    ("updates after the finish", 1.0, |s| s.cb_late_update = When::Chance(0.5).into()),
    ("callbacks whose answer it does not hear", 1.0, |s| s.cb_abort_after_send = When::Chance(0.3).into()),
    ("finishes that report its own failure", 1.0, |s| {
        s.cb_odd_body = When::Chance(0.2).with(OddBody::Text(JUDGE_FAILED.to_owned()));
    }),
    ("empty finishes", 1.0, |s| s.cb_odd_body = When::Chance(0.2).into()),
    ("updates of a state that nobody knows", 1.0, |s| s.cb_odd_body = When::Chance(0.5).with(OddBody::UnknownState)),
    ("429 with Retry-After", 1.0, |s| s.create_status = When::Always.with(status(429, Some(2)))),
    ("503 of the gateway", 1.0, |s| s.create_status = When::Always.with(status(503, None))),
    ("all requests rejected, 403", 3.0, |s| s.create_status = When::Always.with(status(403, None))),
    ("all requests rejected, 404", 3.0, |s| s.create_status = When::Always.with(status(404, None))),
];

/// The drill's duration in time units: all faults, plus time for the restarts.
const UNITS: f64 = 32.0;

fn status(status: u16, retry_after: Option<u32>) -> StatusAnswer {
    StatusAnswer { status, retry_after, location: None }
}

/// One after the other, in an order that the seed decides.
pub(super) fn controller_faults(size: &Size, random: &mut Random) -> Plan {
    let unit = size.seconds / UNITS;
    let mut acts: Vec<Act> = TROUBLES
        .iter()
        .map(|(name, units, set)| Act::Trouble { trouble: ControllerUpset { name, set: *set }, seconds: unit * units })
        .collect();
    let restart = |flush| Act::RestartController { restart: Restart { flush, lose_held: flush, down_seconds: 2.0 } };
    acts.extend([restart(false), restart(true)]);
    random.shuffle(&mut acts);
    let track = acts.into_iter().map(|act| DrillFault { when: Trigger::Later(0.2), act }).collect();
    // What the controller has lost comes back at its deadline; a production system would wait for minutes.
    let variables = [
        ("JUDGE_RELAY_DEADLINE_FLOOR_MS", "5000"),
        ("JUDGE_RELAY_DEADLINE_QUEUE_MS", "5000"),
        ("JUDGE_RELAY_DEADLINE_FACTOR", "1"),
    ];
    let variables = variables.map(|(name, value)| (name.to_owned(), value.to_owned())).to_vec();
    Plan { tracks: vec![track], calm: calm(), variables, ..Plan::default() }
}
