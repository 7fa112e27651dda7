//! How the faults of kill points, networks, refusals, clocks, callbacks and backlogs are drawn from the seed. Nothing runs here.

use judge_relay_base::kill_point::KillPoint;
use judge_relay_fake_controller::{Random, Switches, When};

use super::callbacks::Sort;
use super::catalogue::{Size, calm, plan, spread};
use super::fault::{Act, ControllerUpset, Disturbance, DrillFault, Line, Measured, Plan, Trigger, WriteRefusal};

/// Every kill point once, distributed over the replicas, which die concurrently.
pub(super) fn kill_points(size: &Size, random: &mut Random) -> Plan {
    let mut points = KillPoint::ALL;
    random.shuffle(&mut points);
    let mut tracks = vec![Vec::new(); size.replicas];
    for (number, point) in points.into_iter().enumerate() {
        let passing = match point {
            // Other replicas may apply what waits in Redis.
            KillPoint::BufferedApplied => 1,
            // Three kinds of rows are looked for when a process starts, and then once a minute.
            KillPoint::Sweeping => 1 + random.below(3),
            _ => 1 + random.below(6),
        };
        let replica = number % size.replicas;
        let act = Act::DieAt { replica, point, passing };
        tracks[replica].push(DrillFault { when: Trigger::Later(0.0), act });
    }
    Plan { has_proxies: true, submits_to_the_end: true, ..plan(tracks) }
}

/// All network faults for one connection. At the default size, some hangs are shorter and some longer than the service's timeouts.
pub(super) fn network(size: &Size, random: &mut Random, line: Line) -> Plan {
    let unit = size.seconds / 40.0;
    let mut acts = [
        (Disturbance::Cut, 3.0),
        (Disturbance::Silent, 2.0),
        (Disturbance::Silent, 12.0),
        (Disturbance::Deaf, 5.0),
        (Disturbance::Slow(50), 5.0),
    ]
    .map(|(how, seconds)| Act::Disturb { line, how, seconds: unit * seconds * (0.8 + 0.4 * random.fraction()) })
    .to_vec();
    random.shuffle(&mut acts);
    Plan { has_proxies: true, ..plan(vec![spread(size, random, acts)]) }
}

/// Stores that answer but refuse writes.
pub(super) fn refusals(size: &Size, random: &mut Random) -> Plan {
    let mut acts = [
        WriteRefusal::RedisMemory,
        WriteRefusal::RedisDisk,
        WriteRefusal::PostgresReadOnly,
        WriteRefusal::PostgresReadOnly,
    ]
    .map(|refusal| Act::Refuse { refusal, seconds: size.seconds * (0.07 + 0.2 * random.fraction()) })
    .to_vec();
    random.shuffle(&mut acts);
    plan(vec![spread(size, random, acts)])
}

/// The replicas, the stores and the controller all have different clocks.
pub(super) fn clocks(size: &Size, random: &mut Random) -> Plan {
    const HOUR: f64 = 3600.0;
    let turn = |replica: usize| {
        let seconds = (HOUR * (0.1 + 11.0 * random.fraction())) as i64;
        Act::Clock { replica, seconds: if replica.is_multiple_of(2) { seconds } else { -seconds } }
    };
    let turns = (0..size.replicas).map(turn).collect();
    let replicas = spread(size, random, turns);
    let length = size.seconds / 4.0;
    let skews: [ControllerUpset; 2] = [
        ControllerUpset { name: "its clock is an hour ahead", set: |switches| switches.auth_skew = HOUR },
        ControllerUpset { name: "its clock is two hours behind", set: |switches| switches.auth_skew = -2.0 * HOUR },
    ];
    let skews = skews.map(|trouble| Act::Trouble { trouble, seconds: length }).to_vec();
    plan(vec![replicas, spread(size, random, skews)])
}

/// Callbacks of every sort while submissions, rejudges and the controller's own callbacks continue.
pub(super) fn callback_storm(size: &Size, random: &mut Random) -> Plan {
    let share = |part: f64| (size.count as f64 * part).ceil() as usize;
    let mut waves = vec![
        Act::Callbacks { sort: Sort::Repeated, count: share(0.2) },
        Act::Callbacks { sort: Sort::Repeated, count: share(0.2) },
        Act::Callbacks { sort: Sort::Late, count: share(0.2) },
        Act::Callbacks { sort: Sort::Contradicting, count: share(0.1) },
        Act::Callbacks { sort: Sort::Contradicting, count: share(0.1) },
        Act::Callbacks { sort: Sort::Forged, count: share(0.3) },
    ];
    // Each is work for seconds on a machine that is busy with other things: none in the short forms.
    if size.count >= 1_000 {
        waves.push(Act::Callbacks { sort: Sort::Huge, count: 4 });
    }
    random.shuffle(&mut waves);
    let rejudges = vec![Act::Rejudge { count: share(0.03) }; 3];
    let always = ControllerUpset {
        name: "every third finish comes twice, with late progress behind it",
        set: |switches| {
            switches.cb_dup_finish = When::Chance(0.3).into();
            switches.cb_late_update = When::Chance(0.3).into();
            switches.job_twice_at_once = When::Chance(0.1).into();
        },
    };
    let tracks = vec![spread(size, random, waves), spread(size, random, rejudges)];
    Plan { always: Some(always), ..plan(tracks) }
}

/// Nearly no judger works for a quarter of the time. A machine that can do no more than twice the load needs as long again to catch up.
pub(super) fn backlog(size: &Size, random: &mut Random) -> Plan {
    let trouble = ControllerUpset { name: "all workers but one are gone", set: |switches| switches.judge_parallel = 1 };
    let act = Act::Trouble { trouble, seconds: 0.3 * size.seconds };
    let fault = DrillFault { when: Trigger::Seconds(size.seconds * (0.15 + 0.1 * random.fraction())), act };
    // So few at the controller that the others wait in PostgreSQL.
    let cap = (size.count / 20).clamp(64, 512);
    let variables = vec![("JUDGE_RELAY_IN_FLIGHT_CAP".to_owned(), cap.to_string())];
    Plan { measured: Measured::Backlog, variables, ..plan(vec![vec![fault]]) }
}

/// Nothing goes wrong.
pub(super) fn soak(_: &Size, _: &mut Random) -> Plan {
    Plan { measured: Measured::Growth, calm: Switches { judge_seconds: 0.05, ..calm() }, ..Plan::default() }
}
