//! Tries the local sandbox before a stack starts.

use std::path::Path;

use anyhow::{anyhow, ensure};
use clap::ValueEnum;
use judge_relay_judger::{Isolation, WorkFolder, WorkingIsolation, check_local_sandbox_in};

use crate::{Variables, temporary_files};

const ISOLATION: &str = "JUDGER_ISOLATION";
const NO_ISOLATION: &str =
    "WARNING: Programs run without isolation, with resource limits only. Submit only programs that you trust.";
const EXPOSED_DATABASE: &str = "bubblewrap doesn't work here, and this kernel's Landlock would let a program empty the \
    database's files. Install bubblewrap and allow user namespaces, or use Linux 6.2 or later. If you trust every \
    program, set JUDGER_ISOLATION=landlock";

/// Sets `JUDGER_ISOLATION` to the first of its values, or else of `default`, that works here. Returns a warning if
/// that is `none`. The judger logs which other protections are missing. `data` is the folder of `up`.
pub fn choose(variables: &mut Variables, default: &[Isolation], data: Option<&Path>) -> anyhow::Result<Option<String>> {
    let sandboxes = variables.get("JUDGER_SANDBOX").unwrap_or_default();
    if variables.get("HENG_BASE_URL").is_some() || !sandboxes.split(',').any(is_local) {
        return Ok(None);
    }
    let allowed = variables.get(ISOLATION).map(parse).transpose()?;
    let parent = temporary_files::of_judger(variables);
    let folder = WorkFolder::of_installation(Path::new(parent), data).map_err(|error| {
        anyhow!("cannot make a folder in {parent}: {error}. Set JUDGER_WORK_DIR to a writable folder")
    })?;
    let found = check_local_sandbox_in(&folder, allowed.as_deref().unwrap_or(default)).map_err(anyhow::Error::msg)?;
    ensure!(is_acceptable(found, allowed.as_deref(), default), EXPOSED_DATABASE);
    variables.set(ISOLATION, found.isolation.to_string());
    Ok((found.isolation == Isolation::None).then(|| NO_ISOLATION.to_owned()))
}

/// The stores run as the judger's user. We put their files at risk only if the operator `allowed` the isolation, or if
/// the stack would even run without any, as the demo does.
fn is_acceptable(found: WorkingIsolation, allowed: Option<&[Isolation]>, default: &[Isolation]) -> bool {
    !found.exposes_files || allowed.is_some() || default.contains(&Isolation::None)
}

/// Whether an entry of `JUDGER_SANDBOX` is `local`, with or without a number of slots.
pub fn is_local(entry: &str) -> bool {
    entry.split('=').next().map(str::trim) == Some("local")
}

fn parse(list: &str) -> anyhow::Result<Vec<Isolation>> {
    let one = |word: &str| {
        <Isolation as ValueEnum>::from_str(word.trim(), false)
            .map_err(|_| anyhow!("{ISOLATION} takes bubblewrap, landlock and none, comma-separated, but not {word:?}"))
    };
    list.split(',').map(one).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_old_landlock_must_be_asked_for() {
        let landlock = |exposes_files| WorkingIsolation { isolation: Isolation::Landlock, exposes_files };
        assert!(!is_acceptable(landlock(true), None, Isolation::DEFAULT));
        assert!(is_acceptable(landlock(false), None, Isolation::DEFAULT));
        assert!(is_acceptable(landlock(true), Some(&[Isolation::Landlock]), Isolation::DEFAULT));
        assert!(is_acceptable(landlock(true), None, Isolation::ANY));
    }
}
