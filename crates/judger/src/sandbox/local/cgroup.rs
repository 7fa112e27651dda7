//! A cgroup v2 for each command, below the one that systemd has delegated to this program.
//!
//! ```text
//! judge-relay.service       delegated; a cgroup with children may hold no process
//! ├── judge-relay-services  `up` with all its parts, or only the judger; also the watchers
//! └── judge-relay-programs  limited as a whole, so that the services keep their share
//!     └── …                 one for each command
//! ```

use std::fs::{self, File};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::time::Duration;
use std::{io, process, thread};

use anyhow::{Context, ensure};
use uuid::Uuid;

const ROOT: &str = "/sys/fs/cgroup";
const SERVICES: &str = "judge-relay-services";
const PROGRAMS: &str = "judge-relay-programs";
/// The part of the machine's memory that all commands together may use.
const PROGRAMS_MEMORY_PERCENT: u64 = 75;
const REMOVAL_TRIES: u32 = 200;
const REMOVAL_PAUSE: Duration = Duration::from_millis(10);

/// The parent of the commands' cgroups.
#[derive(Clone)]
pub struct Cgroups {
    programs: PathBuf,
}

impl Cgroups {
    /// Divides the delegated cgroup, unless `up` has done so. Must be called before this process has children.
    pub fn claim() -> anyhow::Result<Cgroups> {
        let membership = fs::read_to_string("/proc/self/cgroup")?;
        let own = membership.lines().find_map(|line| line.strip_prefix("0::/")).context("there is no cgroup v2")?;
        let mut delegated = Path::new(ROOT).join(own);
        if delegated.ends_with(SERVICES) {
            delegated.pop();
        }
        ensure!(is_delegated(&delegated), "no cgroup v2 is delegated to this process");
        let own_id = process::id().to_string();
        let members = fs::read_to_string(delegated.join("cgroup.procs"))?;
        ensure!(members.lines().all(|id| id == own_id), "other processes share the delegated cgroup");

        fs::create_dir_all(delegated.join(SERVICES))?;
        fs::write(delegated.join(SERVICES).join("cgroup.procs"), own_id)?;
        let programs = delegated.join(PROGRAMS);
        fs::create_dir_all(&programs)?;
        for parent in [&delegated, &programs] {
            let controllers = parent.join("cgroup.subtree_control");
            fs::write(&controllers, "+memory +pids").context("the controllers memory and pids are not delegated")?;
            // With this controller, siblings get equal shares of a busy machine. A user's own systemd may lack it.
            drop(fs::write(&controllers, "+cpu"));
        }
        let memory = available_memory(&delegated)? / 100 * PROGRAMS_MEMORY_PERCENT;
        fs::write(programs.join("memory.max"), memory.to_string())?;
        // A killed judger leaves empty cgroups. The kernel refuses to remove any other entry.
        for entry in fs::read_dir(&programs)?.flatten() {
            drop(fs::remove_dir(entry.path()));
        }
        Ok(Cgroups { programs })
    }

    pub fn add(&self, memory: u64, tasks: u64) -> io::Result<Cgroup> {
        let cgroup = Cgroup { path: self.programs.join(Uuid::new_v4().simple().to_string()) };
        fs::create_dir(&cgroup.path)?;
        cgroup.set("memory.max", memory)?;
        cgroup.set("pids.max", tasks)?;
        // The kernel kills all its processes or none, so a shell or a compiler cannot hide the kill of a child.
        cgroup.set("memory.oom.group", 1)?;
        // A kernel without swap lacks this file.
        drop(cgroup.set("memory.swap.max", 0));
        Ok(cgroup)
    }
}

/// systemd marks a delegated cgroup since version 251. Before that, it only gave it to the unit's user.
fn is_delegated(cgroup: &Path) -> bool {
    let is_marked = |name: &str| {
        let mut value = [0_u8];
        rustix::fs::getxattr(cgroup, name, &mut value[..]).is_ok() && value == *b"1"
    };
    let is_ours = |path: &Path| path.metadata().is_ok_and(|found| found.uid() == rustix::process::geteuid().as_raw());
    is_marked("user.delegate") || is_marked("trusted.delegate") || (is_ours(cgroup) && !is_ours(&cgroup.join("..")))
}

/// The machine's memory, or the lowest limit of this cgroup and those above it.
fn available_memory(cgroup: &Path) -> anyhow::Result<u64> {
    let total_kib = value(&fs::read_to_string("/proc/meminfo")?, "MemTotal:").context("the memory is unknown")?;
    let limit = |path: &Path| fs::read_to_string(path.join("memory.max")).ok()?.trim().parse::<u64>().ok();
    Ok(cgroup.ancestors().filter_map(limit).fold(total_kib << 10, u64::min))
}

/// The number that follows this word.
fn value(text: &str, name: &str) -> Option<u64> {
    text.split_whitespace().skip_while(|word| *word != name).nth(1)?.parse().ok()
}

/// Why the kernel has killed a command for lack of memory.
#[derive(Clone, Copy)]
pub enum MemoryKill {
    OwnLimit,
    /// The host, or all commands together, had too little.
    Shortage,
}

/// The cgroup of one command. Dropping it ends its processes, and blocks until they are gone.
pub struct Cgroup {
    path: PathBuf,
}

impl Cgroup {
    fn set(&self, name: &str, value: u64) -> io::Result<()> {
        fs::write(self.path.join(name), value.to_string())
    }

    /// By name, the files with which the watcher puts the command into the cgroup and measures it.
    pub fn watcher_files(&self) -> io::Result<[(&'static str, File); 3]> {
        Ok([
            ("cgroup.procs", File::options().write(true).open(self.path.join("cgroup.procs"))?),
            ("cpu.stat", File::open(self.path.join("cpu.stat"))?),
            ("memory.stat", File::open(self.path.join("memory.stat"))?),
        ])
    }

    /// The kernel counts `oom` in the cgroup whose limit was reached, and `oom_kill` in that of the victim.
    pub fn memory_kill(&self) -> io::Result<Option<MemoryKill>> {
        let events = fs::read_to_string(self.path.join("memory.events"))?;
        let has = |event| value(&events, event).is_some_and(|count| count > 0);
        Ok(has("oom_kill").then(|| if has("oom") { MemoryKill::OwnLimit } else { MemoryKill::Shortage }))
    }
}

impl Drop for Cgroup {
    fn drop(&mut self) {
        for _ in 0..REMOVAL_TRIES {
            if !fs::remove_dir(&self.path).is_err_and(|error| error.kind() == io::ErrorKind::ResourceBusy) {
                return;
            }
            drop(self.set("cgroup.kill", 1));
            thread::sleep(REMOVAL_PAUSE);
        }
    }
}
