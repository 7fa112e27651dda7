//! The crash sweep: a seed interleaves the actors of several processes and crashes (cuts) them. One such run is a
//! `Story`. `TEST_SWEEP_SEEDS=5000` runs more seeds. `TEST_SWEEP_SEED=4711 TEST_SWEEP_SEEDS=1` repeats one, and with
//! `--nocapture` shows every request. Redis's clock and PostgreSQL's timeouts are not controlled, so a repeat can
//! diverge on a busy machine.

mod callers;
mod cuts;
mod replica;
mod scheduler;
mod speech;
mod story;
mod wire;
mod world;

use std::thread;
use std::time::Duration;

use self::cuts::Cuts;
use self::story::{ASKS, PLACES, Story};
use self::world::Simulation;

/// The seeds of every run.
const FEW_SEEDS: u64 = 20;
/// Enough seeds to cover every cut point.
const SEEDS: u64 = 210;
/// The number of seeds that are repeated to check determinism.
const REPEATED_SEEDS: u64 = 6;
/// Within this many runs, two consecutive ones must be identical.
const RUNS_MAX: usize = 6;
/// Worlds concurrently: most of a story is waiting.
const THREADS: u64 = 4;
/// Seeds of one world; its controller keeps every job.
const WORLD: usize = 500;

fn number(variable: &str) -> Option<u64> {
    std::env::var(variable).ok().map(|text| text.parse().unwrap_or_else(|_| panic!("{variable} is no number: {text}")))
}

/// Runs these seeds, each in a reset world.
fn tell(seeds: Vec<u64>) -> (Cuts, Vec<String>) {
    actix::System::new().block_on(async {
        let (mut cuts, mut found, is_single) = (Cuts::default(), Vec::new(), seeds.len() == 1);
        for seeds in seeds.chunks(WORLD) {
            let mut world = Simulation::new().await;
            for seed in seeds {
                let (log, wrong) = Story::tell(*seed, &mut world, &mut cuts).await;
                if is_single {
                    println!("{}", log.join("\n"));
                }
                if !wrong.is_empty() {
                    let log: Vec<String> = log.into_iter().filter(|line| !line.starts_with(ASKS)).collect();
                    let (log, wrong) = (log.join("\n  "), wrong.join("\n  "));
                    found.push(format!("seed {seed}:\n  {log}\nand in the end:\n  {wrong}\n"));
                }
            }
        }
        (cuts, found)
    })
}

#[test]
fn whoever_takes_turns_and_whoever_is_cut_every_promise_is_kept() {
    sweep(number("TEST_SWEEP_SEED").unwrap_or(0), number("TEST_SWEEP_SEEDS").unwrap_or(FEW_SEEDS));
}

#[test]
#[ignore = "slow"]
fn promises_are_kept_at_every_cut_point() {
    sweep(0, SEEDS);
}

fn sweep(first: u64, count: u64) {
    let worker = |at| {
        let seeds = (first..first + count).filter(|seed| seed % THREADS == at).collect();
        thread::spawn(move || tell(seeds))
    };
    let workers: Vec<_> = (0..THREADS).map(worker).collect();
    let (mut cuts, mut found) = (Cuts::default(), Vec::new());
    for worker in workers {
        let (more, wrong) = worker.join().expect("the stories are told to their ends");
        cuts.add(more);
        found.extend(wrong);
    }
    println!("{count} seeds; cuts after so many steps, of passes that came so far:\n{}", cuts.table());
    let again =
        "tell one again with TEST_SWEEP_SEED=… TEST_SWEEP_SEEDS=1 cargo test --test it recovery::interleaving::whoever";
    assert!(found.is_empty(), "{}\n{again}", found.join("\n"));
    if count >= SEEDS {
        let never: Vec<&str> = PLACES.iter().map(|(kind, _)| *kind).filter(|kind| cuts.of(kind) == 0).collect();
        assert!(never.is_empty() && cuts.missing().is_empty(), "never cut: {never:?}, {:#?}", cuts.missing());
    }
}

/// Events count as published as soon as they are leased: a crash between the two loses them. The Reconciler is kept from
/// finding them.
const MARKS_TOO_EARLY: &str = "
    create function marks_too_early() returns trigger language plpgsql as $$
    begin
        if new.destination = 'events' and old.claim_until is null and new.claim_until is not null then
            new.published_at := clock_timestamp();
            new.stream_id := '0-1';
            new.claimed_by := null;
            new.claim_until := null;
        end if;
        return new;
    end
    $$;
    create trigger marks_too_early before update on outbox_events for each row execute function marks_too_early();
    create function skips() returns trigger language plpgsql as 'begin return null; end';
    create trigger never_compares before insert on stream_losses for each row when (new.stream = 'events') execute function skips()";

/// A sweep that can't fail would show nothing.
#[test]
#[ignore = "slow"]
fn a_mark_before_the_append_is_found() {
    let found = actix::System::new().block_on(async {
        let mut world = Simulation::new().await;
        world.patience = Duration::from_secs(1);
        world.database.execute(MARKS_TOO_EARLY).await;
        for seed in (0..).filter(|seed| story::cuts_publishing_of_events(*seed)).take(SEEDS as usize) {
            let (_, wrong) = Story::tell(seed, &mut world, &mut Cuts::default()).await;
            if wrong.iter().any(|what| what.contains("is not in the events stream")) {
                return wrong.join("\n");
            }
        }
        "nothing".to_owned()
    });
    println!("found: {found}");
    assert!(found.contains("was published and is not in the events stream"), "{SEEDS} seeds found {found}");
}

/// Repeating a seed reproduces the same statements in the same order, which makes failures debuggable. On an overloaded
/// machine, PostgreSQL's timeouts can make runs diverge; the seed is then run again.
#[test]
#[ignore = "slow"]
fn a_seed_tells_the_same_story_again() {
    let first = number("TEST_SWEEP_SEED").unwrap_or(0);
    let count = number("TEST_SWEEP_SEEDS").unwrap_or(REPEATED_SEEDS);
    actix::System::new().block_on(async {
        let mut world = Simulation::new().await;
        for seed in first..first + count {
            let (mut before, mut parted) = (Vec::new(), Vec::<String>::new());
            while parted.len() < RUNS_MAX {
                let (log, _) = Story::tell(seed, &mut world, &mut Cuts::default()).await;
                if log == before {
                    break;
                }
                let same = log.iter().zip(&before).take_while(|(one, other)| one == other).count();
                parted.push(format!("after {same} of {} lines: {}", log.len(), log[same..].join("\n  ")));
                before = log;
            }
            println!("seed {seed} was told {} times", parted.len() + 1);
            assert!(parted.len() < RUNS_MAX, "seed {seed} parts each time, {}", parted.join("\n"));
        }
    });
}
