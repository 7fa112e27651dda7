//! Tables of runs and evidence, with the decision for each.

use std::time::Duration;

use super::Symptom::{CutOutput, DialogueCpuLimit, Error, MemoryLimit, MemoryShare, ShellCode};
use super::{
    Check, Conditions, Decision, Evidence, ExtraTime, PassedCheck, Placement, Run, Step, Symptom, allows_direct_pipes,
    conditions_after, decide,
};
use crate::sandbox::{End, ErrorOutput, Limits, Outcome};

const SECOND: Duration = Duration::from_secs(1);
const LIMITS: Limits = Limits { cpu: SECOND, wall: Duration::from_secs(4), memory: 100, stack: 0, output: 0 };
const KILLED: Symptom = Symptom::Killed { memory: 50 };
const WALL_LIMIT: Symptom = Symptom::WallLimit { interactor_time: Duration::ZERO };
const BUSY_INTERACTOR: Symptom = Symptom::WallLimit { interactor_time: Duration::from_secs(20) };

/// A failed run of a case, after which a healthy sandbox has passed its check.
fn failed(case: usize, symptom: Symptom) -> Run {
    Run {
        step: Step::Case(case),
        sandbox: "first".to_owned(),
        conditions: Conditions::default(),
        symptom: Some(symptom),
        is_time_out: symptom.is_same_kind(WALL_LIMIT) || symptom == DialogueCpuLimit,
        is_out_of_memory: matches!(symptom, MemoryLimit | MemoryShare),
        needs_drained_pipes: false,
        evidence: Evidence { check: Some(PassedCheck { slowdown: 1 }), ..Evidence::default() },
    }
}

fn impaired(mut run: Run) -> Run {
    run.evidence.is_impaired = true;
    run
}

fn slowed(slowdown: u32) -> Run {
    let mut run = failed(0, WALL_LIMIT);
    run.evidence.check = Some(PassedCheck { slowdown });
    run
}

/// The decisions on a job's runs. Each repetition has the conditions that were decided for it.
fn decisions(runs: impl IntoIterator<Item = Run>) -> String {
    let mut repeated = Vec::new();
    let mut conditions = Conditions::default();
    let mut words = Vec::new();
    for mut run in runs {
        run.conditions = std::mem::take(&mut conditions);
        words.push(match decide(&run, &repeated) {
            Decision::Count => "count",
            Decision::Check(_) => "check",
            Decision::Repeat(next) => {
                conditions = next;
                repeated.push(run);
                if next.is_alone { "alone" } else { "repeat" }
            }
        });
    }
    words.join(" ")
}

#[test]
fn symptoms_of_ends() {
    for (end, memory, expected) in [
        (End::Exited(0), 50, None),
        (End::CpuLimit, 50, None),
        (End::OutputLimit, 50, None),
        (End::Exited(1), 50, Some(Error)),
        (End::Signalled(11), 50, Some(Error)),
        (End::Exited(126), 50, Some(ShellCode)),
        (End::Exited(137), 50, Some(ShellCode)),
        (End::Signalled(9), 50, Some(KILLED)),
        (End::WallLimit, 50, Some(WALL_LIMIT)),
        (End::MemoryLimit, 50, Some(KILLED)),
        (End::MemoryLimit, 110, Some(MemoryLimit)),
        (End::MemoryLimit, 111, None),
    ] {
        let outcome = Outcome {
            end,
            cpu: SECOND,
            wall: SECOND,
            memory,
            limits: LIMITS,
            messages: Vec::new(),
            error_output: ErrorOutput::default(),
            output: None,
            kept_file: None,
        };
        assert_eq!(Symptom::of_end(&outcome), expected, "{end:?} with {memory}");
    }
}

#[test]
fn evidence_comes_first() {
    for (symptom, is_alone, check) in [
        (Error, false, Check::Languages),
        (Symptom::SourceError, false, Check::Room),
        (ShellCode, false, Check::Languages),
        (CutOutput, false, Check::Languages),
        (MemoryLimit, false, Check::Languages),
        (WALL_LIMIT, false, Check::Speed),
        (MemoryShare, false, Check::Room),
        (KILLED, false, Check::Room),
        (KILLED, true, Check::Memory(50)),
    ] {
        let mut run = failed(0, symptom);
        run.evidence.check = None;
        run.conditions.is_alone = is_alone;
        assert_eq!(decide(&run, &[]), Decision::Check(check), "{symptom:?}");
        assert_eq!(decide(&run, &vec![failed(0, symptom); 3]), Decision::Check(check), "{symptom:?}");
    }
}

#[test]
fn the_second_failure_counts() {
    for (symptom, expected) in [
        (Error, "count count"),
        (Symptom::SourceError, "count count"),
        (ShellCode, "repeat count"),
        (CutOutput, "repeat count"),
        (MemoryLimit, "repeat count"),
        (WALL_LIMIT, "repeat count"),
        (BUSY_INTERACTOR, "repeat count"),
        (DialogueCpuLimit, "repeat count"),
        (KILLED, "alone count"),
        (MemoryShare, "alone count"),
        (Symptom::EarlyExit, "count count"),
    ] {
        assert_eq!(decisions(vec![failed(0, symptom); 2]), expected, "{symptom:?}");
        assert_eq!(decisions(vec![impaired(failed(0, symptom)); 2]), expected, "{symptom:?}");
    }
}

#[test]
fn a_job_has_two_second_chances() {
    for (symptoms, expected) in [
        ([CutOutput; 4], "repeat repeat count count"),
        ([ShellCode, CutOutput, ShellCode, CutOutput], "repeat repeat count count"),
        ([DialogueCpuLimit, CutOutput, DialogueCpuLimit, CutOutput], "repeat repeat count count"),
        ([WALL_LIMIT, MemoryLimit, CutOutput, CutOutput], "repeat repeat repeat repeat"),
        ([CutOutput, CutOutput, BUSY_INTERACTOR, KILLED], "repeat repeat repeat alone"),
    ] {
        assert_eq!(decisions((0..).zip(symptoms).map(|(case, symptom)| failed(case, symptom))), expected);
    }
}

#[test]
fn direct_pipes_take_one_second_chance() {
    let cut = |case| failed(case, CutOutput);
    let direct = Run { symptom: None, needs_drained_pipes: true, ..failed(0, Error) };
    assert_eq!(decisions([direct.clone(), cut(0), cut(1)]), "repeat repeat count");
    for (repeated, is_allowed) in [
        (vec![], true),
        (vec![cut(0), failed(1, WALL_LIMIT), impaired(cut(2))], true),
        (vec![cut(0), cut(1)], false),
        (vec![direct], false),
    ] {
        assert_eq!(allows_direct_pipes(&repeated), is_allowed, "{repeated:?}");
    }
}

#[test]
fn a_dialogue_tries_the_other_placement() {
    for placement in [Placement::OneCore, Placement::AnyCores] {
        let first =
            Run { conditions: Conditions { placement, ..Conditions::default() }, ..failed(0, DialogueCpuLimit) };
        let Decision::Repeat(conditions) = decide(&first, &[]) else { panic!("{first:?} counts") };
        assert_ne!(conditions.placement, placement);
        let failed_again = Run { conditions, ..first.clone() };
        let passed = Run { symptom: None, ..failed_again.clone() };
        let repeated = [first];
        assert_eq!(conditions_after(&passed, &repeated, conditions), conditions);
        assert_eq!(conditions_after(&failed_again, &repeated, conditions).placement, placement);
    }
}

#[test]
fn borrowers_leave_before_the_placement_changes() {
    let alone = |case| failed(case, DialogueCpuLimit);
    let mut crowded = alone(0);
    crowded.evidence.had_borrower = true;
    assert_eq!(decide(&crowded, &[]), Decision::Repeat(Conditions::default()));
    assert_eq!(decisions([crowded, alone(0), alone(0), alone(1), alone(2)]), "repeat repeat count repeat count");
}

#[test]
fn an_impaired_sandbox_earns_more() {
    let cut = |case| failed(case, CutOutput);
    let runs = [impaired(cut(0)), cut(1), cut(2), cut(3), impaired(cut(4))];
    assert_eq!(decisions(runs), "repeat repeat repeat count repeat");
}

#[test]
fn each_sandbox_warms_its_cache() {
    let elsewhere = Run { sandbox: "second".to_owned(), ..failed(0, MemoryLimit) };
    assert_eq!(decisions([failed(0, MemoryLimit), elsewhere.clone(), elsewhere]), "repeat repeat count");
}

#[test]
fn a_larger_excess_of_memory_refutes_nothing() {
    let far_over = Run { symptom: None, ..failed(0, MemoryLimit) };
    let within = Run { is_out_of_memory: false, ..far_over.clone() };
    for earlier in [failed(0, MemoryLimit), failed(0, MemoryShare)] {
        assert!(!far_over.refutes(&earlier) && within.refutes(&earlier), "{earlier:?}");
    }
    assert!(far_over.refutes(&failed(0, KILLED)));
}

#[test]
fn running_alone_does_not_settle_a_memory_share() {
    let alone = Conditions { is_alone: true, ..Conditions::default() };
    let run = Run { conditions: alone, ..failed(0, MemoryShare) };
    assert_eq!(decide(&run, &[]), Decision::Repeat(Conditions { has_most_slots: true, ..alone }));
}

#[test]
fn a_slower_host_gets_a_third_run() {
    assert_eq!(decisions([2, 4].map(slowed)), "repeat count");
    assert_eq!(decisions([2, 5, 30].map(slowed)), "repeat repeat count");
}

#[test]
fn repetitions_get_only_wall_time() {
    assert_eq!(ExtraTime::default().widen(LIMITS).wall, LIMITS.wall);
    for (run, seconds) in [(slowed(1), 4), (slowed(10), 21), (failed(0, BUSY_INTERACTOR), 43)] {
        let Decision::Repeat(conditions) = decide(&run, &[]) else { panic!("{run:?} counts") };
        let widened = conditions.extra_time.widen(LIMITS);
        assert_eq!((widened.cpu, widened.wall.as_secs()), (SECOND, seconds));
    }
}

#[test]
fn borrowers_excuse_only_time_outs() {
    for (is_time_out, had_borrower, expected) in
        [(true, true, "repeat"), (true, false, "count"), (false, true, "count")]
    {
        let evidence = Evidence { had_borrower, ..Evidence::default() };
        assert_eq!(decisions([Run { symptom: None, is_time_out, evidence, ..failed(0, Error) }]), expected);
    }
}

#[test]
fn alerts_need_evidence() {
    for symptom in [Error, ShellCode, CutOutput, MemoryLimit, WALL_LIMIT, BUSY_INTERACTOR] {
        assert!(!failed(0, symptom).blames_sandbox(), "{symptom:?}");
    }
    for run in [failed(0, KILLED), slowed(10), impaired(failed(0, CutOutput))] {
        assert!(run.blames_sandbox(), "{run:?}");
    }
}
