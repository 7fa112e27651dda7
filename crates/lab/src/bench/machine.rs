//! The machine and build that were measured. Figures from different ones are not comparable.

use std::{fmt, fs};

use serde::{Deserialize, Serialize};

/// The machine and the program that measured it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Machine {
    /// Cores that this process may use. Stores, controller and clients share them with the service.
    pub cores: usize,
    /// The processor's model name.
    pub processor: String,
    /// Memory, MiB.
    pub memory_mib: u64,
    /// The kernel version.
    pub kernel: String,
    /// PostgreSQL's version.
    pub postgresql: String,
    /// Redis' version.
    pub redis: String,
    /// `release` or `debug`.
    pub profile: String,
    /// The version of this program.
    pub version: String,
    /// When this program was built, seconds since 1970: the version alone does not tell two builds apart.
    pub built_at: u64,
    /// When it was measured, seconds since 1970.
    pub measured_at: u64,
}

impl Machine {
    /// This machine, with the versions of its stores.
    pub(super) fn this(postgresql: String, redis: String) -> Machine {
        let read = |path: &str| fs::read_to_string(path).unwrap_or_default();
        let after = |text: &str, name: &str| {
            let line = text.lines().find_map(|line| line.strip_prefix(name).map(str::to_owned));
            line.unwrap_or_default().trim_start_matches([' ', '\t', ':']).trim_end().to_owned()
        };
        let memory =
            after(&read("/proc/meminfo"), "MemTotal").split(' ').next().and_then(|kib| kib.parse::<u64>().ok());
        let built_at = std::env::current_exe().and_then(fs::metadata).and_then(|program| program.modified());
        Machine {
            cores: std::thread::available_parallelism().map_or(1, usize::from),
            processor: after(&read("/proc/cpuinfo"), "model name"),
            memory_mib: memory.unwrap_or(0) / 1024,
            kernel: read("/proc/sys/kernel/osrelease").trim().to_owned(),
            postgresql,
            redis,
            profile: judge_relay_base::version::PROFILE.to_owned(),
            version: env!("CARGO_PKG_VERSION").to_owned(),
            built_at: built_at.map_or(0, seconds),
            measured_at: seconds(std::time::SystemTime::now()),
        }
    }

    /// The differences from another machine, one sentence each, ignoring the time of measurement.
    pub(super) fn differences(&self, earlier: &Machine) -> Vec<String> {
        let pairs = [
            ("cores", self.cores.to_string(), earlier.cores.to_string()),
            ("processor", self.processor.clone(), earlier.processor.clone()),
            ("memory, MiB", self.memory_mib.to_string(), earlier.memory_mib.to_string()),
            ("kernel", self.kernel.clone(), earlier.kernel.clone()),
            ("PostgreSQL", self.postgresql.clone(), earlier.postgresql.clone()),
            ("Redis", self.redis.clone(), earlier.redis.clone()),
            ("build", self.profile.clone(), earlier.profile.clone()),
            ("version", self.version.clone(), earlier.version.clone()),
            ("built", format_time(self.built_at), format_time(earlier.built_at)),
        ];
        let differs = pairs.into_iter().filter(|(_, now, then)| now != then);
        differs.map(|(what, now, then)| format!("{what}: {now} now, {then} then")).collect()
    }

    /// When it was measured, for people.
    pub(super) fn measured(&self) -> String {
        format_time(self.measured_at)
    }
}

fn seconds(time: std::time::SystemTime) -> u64 {
    time.duration_since(std::time::UNIX_EPOCH).map_or(0, |since| since.as_secs())
}

fn format_time(seconds: u64) -> String {
    let time = i64::try_from(seconds).ok().and_then(|seconds| chrono::DateTime::from_timestamp(seconds, 0));
    time.map_or("unknown".to_owned(), |time| time.format("%Y-%m-%d %H:%M UTC").to_string())
}

impl fmt::Display for Machine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Machine { cores, processor, memory_mib, kernel, postgresql, redis, profile, version, .. } = self;
        write!(
            f,
            "judge-relay {version}, {profile} build. {cores} cores ({processor}), {memory_mib} MiB, Linux {kernel}, shared by the service, \
             PostgreSQL {postgresql} (fsync on), Redis {redis} (AOF everysec), the fake controller and the clients."
        )?;
        if profile == "debug" {
            write!(f, "\nA debug build: these figures say nothing about speed.")?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn this_machine_knows_itself_and_names_what_differs() {
        let now = Machine::this("15".to_owned(), "7".to_owned());
        assert!(now.cores > 0 && now.memory_mib > 0 && !now.kernel.is_empty() && now.built_at > 0, "{now:?}");
        assert!(now.differences(&Machine { measured_at: 0, ..now.clone() }).is_empty());
        let then = Machine { cores: now.cores + 1, postgresql: "14".to_owned(), ..now.clone() };
        let differences = now.differences(&then);
        assert_eq!(differences.len(), 2, "{differences:?}");
        assert_eq!(differences[1], "PostgreSQL: 15 now, 14 then");
    }
}
