//! The time until a whole class has its verdicts, if all hand in at once.

use std::thread;

use super::bare::{self, Bare};
use super::catalogue::{CLASS, Workload};
use super::{submission, upload, write_cases};
use crate::bench::BenchSettings;
use crate::bench::environment::BenchEnvironment;
use crate::bench::load::{self, Clients, Job};
use crate::bench::report::Figure;
use crate::bench::rounds::timed;

pub const TITLE: &str = "a class in C and Python, at once";

pub(super) async fn measure(here: &BenchEnvironment, options: &BenchSettings) -> anyhow::Result<Figure> {
    let students = CLASS.len() * options.programs;
    let cores = thread::available_parallelism()?.get();
    let problem = tempfile::tempdir()?;
    let inputs = write_cases(&CLASS[0], CLASS[0].cases, problem.path())?;
    upload(here, &CLASS[0], problem.path())?;
    let clients = Clients::new(&here.urls, students, Job::default());
    let mut judged_ms = Vec::new();
    let mut bare_ms = Vec::new();
    for _ in 0..options.rounds {
        let hand_in = async |student: usize| {
            clients.judge(&submission(work_of(student), &format!("student-{student}")), "accepted").await
        };
        let judge_bare = |student| Bare::new(work_of(student))?.judge(&inputs);
        bare_ms.push(timed(async { bare::on_all_cores(students, judge_bare) }).await? * 1e3);
        judged_ms.push(timed(load::all(0, students, students, hand_in)).await? * 1e3);
    }
    let note = format!("{students} submissions with {} cases each; the baseline takes {cores} at a time", inputs.len());
    Ok(Figure::in_rounds("judger/class_ms", &format!("{TITLE}, ms"), judged_ms, bare_ms).note(note))
}

fn work_of(student: usize) -> &'static Workload {
    &CLASS[student % CLASS.len()]
}
