//! Which of our crates may depend on which.

use std::collections::BTreeSet;
use std::process::Command;

/// The crates of ours that `cargo tree` lists with these arguments, without the `judge-relay-` prefix.
fn our_crates(arguments: &[&str]) -> BTreeSet<String> {
    let mut command = Command::new(env!("CARGO"));
    let output = command.args(["tree", "--frozen", "--prefix=none"]).args(arguments).output().expect("cargo");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let tree = String::from_utf8_lossy(&output.stdout);
    tree.lines().filter_map(|line| line.strip_prefix("judge-relay-")?.split(' ').next()).map(str::to_owned).collect()
}

/// The supervisor must be usable without the judge, and the decisions must stay free of the I/O in `base`.
#[test]
fn the_supervisor_and_the_decisions_are_independent() {
    let rules: [(&str, &[&str]); 4] =
        [("base", &[]), ("supervision", &["base"]), ("judging", &[]), ("protocol", &["judging"])];
    for (name, allowed) in rules {
        let mut used = our_crates(&["--all-features", "--package", &format!("judge-relay-{name}")]);
        assert!(used.remove(name), "cargo tree didn't list {name} itself");
        used.retain(|dependency| !allowed.contains(&dependency.as_str()));
        assert!(used.is_empty(), "{name} must not depend on {used:?}");
    }
}

/// Someone who reads the relay or its operations never meets the grading.
#[test]
fn only_frontends_and_tools_depend_on_grading() {
    let dependents = our_crates(&["--workspace", "--all-features", "--invert=judge-relay-grading"]);
    assert!(dependents.contains("api"), "{dependents:?}");
    let allowed = ["grading", "grading-operations", "api", "dashboard", "cli", "commands", "installation-drill"];
    let others = Vec::from_iter(dependents.iter().filter(|name| !allowed.contains(&name.as_str())));
    assert!(others.is_empty(), "{others:?} must not depend on grading");
}

#[test]
fn the_image_has_the_installation_drill_but_not_the_lab() {
    let linked = our_crates(&["--edges=normal", "--no-default-features", "--package=judge-relay"]);
    assert!(linked.contains("installation-drill"), "{linked:?}");
    assert!(!linked.contains("lab") && !linked.contains("demo"), "{linked:?}");
}
