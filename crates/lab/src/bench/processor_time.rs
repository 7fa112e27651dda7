//! CPU time and memory per component, read from /proc. The service and the stores are separate processes; the fake
//! controller is a thread of this one, identified by its name.

use std::ops::Sub;
use std::{fs, io};

use serde::{Deserialize, Serialize};

const CONTROLLER_THREAD: &str = "fake-controller";
/// Linux shows processor time to programs in hundredths of a second, on every platform that this runs on.
const MILLISECONDS_PER_TICK: f64 = 10.0;

/// Processor time, milliseconds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ProcessorTime {
    /// The service, all its replicas.
    pub service: f64,
    /// PostgreSQL, all its processes.
    pub postgres: f64,
    /// Redis, all its threads.
    pub redis: f64,
    /// The fake controller's thread.
    pub controller: f64,
    /// The bench itself, all other threads of this process: HTTP clients, baselines.
    pub bench: f64,
}

impl ProcessorTime {
    /// Reads what was used since each of them began.
    pub(super) fn read(postgres: u32, redis: u32, service: &[u32]) -> io::Result<ProcessorTime> {
        let mut time = ProcessorTime { redis: of_process(redis)?, ..ProcessorTime::default() };
        for id in service {
            time.service += of_process(*id)?;
        }
        time.postgres = of_process(postgres)? + of_ended_children(postgres)?;
        let children = fs::read_to_string(format!("/proc/{postgres}/task/{postgres}/children"))?;
        for child in children.split_whitespace().filter_map(|id| id.parse().ok()) {
            // One that has ended meanwhile is among the ended children next time.
            time.postgres += of_process(child).unwrap_or(0.0);
        }
        for thread in fs::read_dir("/proc/self/task")? {
            let path = thread?.path();
            let (Ok(name), Ok(stat)) = (fs::read_to_string(path.join("comm")), fs::read_to_string(path.join("stat")))
            else {
                continue;
            };
            let used = ticks(&stat, [13, 14]);
            match name.trim_end() {
                CONTROLLER_THREAD => time.controller += used,
                _ => time.bench += used,
            }
        }
        Ok(time)
    }

    /// What the service and its stores used, without the controller and the clients.
    pub fn ours(&self) -> f64 {
        self.service + self.postgres + self.redis
    }
}

impl Sub for ProcessorTime {
    type Output = ProcessorTime;

    fn sub(self, earlier: ProcessorTime) -> ProcessorTime {
        ProcessorTime {
            service: self.service - earlier.service,
            postgres: self.postgres - earlier.postgres,
            redis: self.redis - earlier.redis,
            controller: self.controller - earlier.controller,
            bench: self.bench - earlier.bench,
        }
    }
}

/// Memory that a process has in use, and the most that it ever had, bytes.
pub(super) fn resident_bytes(id: u32) -> io::Result<(f64, f64)> {
    let status = fs::read_to_string(format!("/proc/{id}/status"))?;
    let of = |name: &str| {
        let kibibytes =
            status.lines().find_map(|line| line.strip_prefix(name)?.split_whitespace().next()?.parse::<f64>().ok());
        kibibytes
            .map(|kibibytes| kibibytes * 1024.0)
            .ok_or_else(|| io::Error::other(format!("/proc/{id}/status has no {name}")))
    };
    Ok((of("VmRSS:")?, of("VmHWM:")?))
}

/// What one process has used, milliseconds. Errors: it has ended.
pub(crate) fn of_process(id: u32) -> io::Result<f64> {
    Ok(ticks(&fs::read_to_string(format!("/proc/{id}/stat"))?, [13, 14]))
}

/// What the children have used that a process has waited for, and theirs, milliseconds.
pub(super) fn of_ended_children(id: u32) -> io::Result<f64> {
    Ok(ticks(&fs::read_to_string(format!("/proc/{id}/stat"))?, [15, 16]))
}

/// The sum of two fields of a `stat` file, counted from 0, in milliseconds. The second field is a name in parentheses that may
/// contain anything, so fields are counted from its end.
fn ticks(stat: &str, fields: [usize; 2]) -> f64 {
    let rest = stat.rsplit_once(") ").map_or("", |(_, rest)| rest);
    let field = |index: usize| rest.split(' ').nth(index - 2).and_then(|text| text.parse::<f64>().ok()).unwrap_or(0.0);
    fields.into_iter().map(field).sum::<f64>() * MILLISECONDS_PER_TICK
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_with_parentheses_and_spaces_does_not_shift_the_fields() {
        let stat = "7 (a b) c) S 1 7 7 0 -1 4194304 100 0 0 0 12 34 56 78 20 0 1 0 100 1000 10";
        assert_eq!(ticks(stat, [13, 14]), 460.0);
        assert_eq!(ticks(stat, [15, 16]), 1340.0);
    }

    #[test]
    fn this_process_is_found_in_proc() {
        let id = std::process::id();
        assert!(ProcessorTime::read(id, id, &[id]).is_ok());
        let (now, most) = resident_bytes(id).unwrap();
        assert!(now > 0.0 && most >= now, "{now} {most}");
    }
}
