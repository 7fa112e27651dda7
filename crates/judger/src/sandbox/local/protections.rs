//! The protections of the local sandbox that depend on the machine, and what to tell the operator of missing ones.

use std::path::Path;

use judge_relay_protocol::named_enum;
use rustix::process::{Resource, getrlimit};

use super::{Isolation, restriction, user};

/// The largest memory limit, which is also a program's stack.
const STACK_BYTES_MAX: u64 = 2 << 30;

const NO_ISOLATION: &str = "programs run without isolation, so they can read and change this user's files and use the \
    network; install bubblewrap, allow user namespaces, and unset JUDGER_ISOLATION";
const ONLY_LANDLOCK: &str = "under Landlock, programs see the command lines of other processes and can fill the disk; \
    install bubblewrap and allow user namespaces; on Ubuntu 24.04, see \
    /usr/share/doc/judge-relay/examples/bwrap.apparmor, or deploy/bwrap.apparmor in the sources";
const ROOT: &str = "programs run as root, because another user cannot be set or cannot reach a toolchain or the work \
    folder; install the toolchains for all users, and start judge-relay as an ordinary user";
const NO_FILE_LIMIT: &str =
    "a program's files can exceed its memory limit between two measurements; install bubblewrap 0.7 or newer";
const NO_FILTER: &str = "programs can make any system call; use a kernel with seccomp, and 64-bit toolchains";
const NO_PROCESS_LIMIT: &str = "a program can start any number of processes between two measurements; use the systemd \
    unit, or bubblewrap on Linux 5.14 or newer";
const NO_CGROUP: &str = "without a cgroup, a program can take memory that the rest of the machine needs; use cgroup v2 \
    and deploy/judge-relay.service, which has Delegate=yes";
const NO_CHILDREN: &str = "a program's child processes are not measured; use a kernel with CONFIG_PROC_CHILDREN";

named_enum! {
    pub enum Protection {
        /// Each command has a user of its own. Only root can do that.
        OwnUser = "own_user",
        ReadOnlyInput = "read_only_input",
        SystemCallFilter = "system_call_filter",
        /// The kernel bounds the size of each folder.
        FileLimit = "file_limit",
        /// The kernel refuses too many processes.
        ProcessLimit = "process_limit",
        Cgroup = "cgroup",
    }
}

/// What is missing on this machine, each with its fix.
pub fn warnings(isolation: Isolation, protections: &[Protection]) -> Vec<String> {
    let lacks = |protection| !protections.contains(&protection);
    let is_bubblewrap = isolation == Isolation::Bubblewrap;
    let finds_children = is_bubblewrap || Path::new("/proc/thread-self/children").exists();
    let runs_as_root = isolation != Isolation::None && user::is_root() && lacks(Protection::OwnUser);
    let conditions = [
        (isolation == Isolation::None, NO_ISOLATION),
        (isolation == Isolation::Landlock, ONLY_LANDLOCK),
        (runs_as_root, ROOT),
        (is_bubblewrap && lacks(Protection::FileLimit) && lacks(Protection::Cgroup), NO_FILE_LIMIT),
        (is_bubblewrap && lacks(Protection::SystemCallFilter), NO_FILTER),
        (lacks(Protection::ProcessLimit), NO_PROCESS_LIMIT),
        (lacks(Protection::Cgroup), NO_CGROUP),
        (lacks(Protection::Cgroup) && !finds_children, NO_CHILDREN),
    ];
    let mut warnings: Vec<&str> = conditions.into_iter().filter_map(|(holds, text)| holds.then_some(text)).collect();
    if isolation == Isolation::Landlock && lacks(Protection::OwnUser) {
        warnings.extend(restriction::landlock_gaps());
    }
    let library = runs_as_root.then(private_library).flatten();
    warnings.into_iter().map(str::to_owned).chain(low_stack()).chain(library).collect()
}

fn private_library() -> Option<String> {
    Some(format!(
        "programs stay root, because other users cannot read the library {}; run `chmod -R a+rX` on it or remove it, \
         and restart judge-relay",
        user::PRIVATE_LIBRARY.as_ref()?.display()
    ))
}

fn low_stack() -> Option<String> {
    let bytes = getrlimit(Resource::Stack).maximum.filter(|bytes| *bytes < STACK_BYTES_MAX)?;
    Some(format!(
        "programs get a stack of at most {} MiB, so deep recursion may crash; raise the hard limit that `ulimit -Hs` \
         shows, or set LimitSTACK=8M:infinity in the unit",
        bytes >> 20
    ))
}
