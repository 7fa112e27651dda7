//! The scripts of `completions`, in the shells that the package serves.

use std::fs;
use std::process::Command;

use tempfile::TempDir;

use crate::harness::command::{in_terminal, run_on};

/// What is typed before Tab, and the word that it completes to.
const LINES: [(&str, &str); 7] = [
    ("subm", "submissions"),
    ("problems upl", "upload"),
    ("dead-letters --json gro", "groups"),
    ("up --da", "--data"),
    ("submissions list --in-l", "--in-lane"),
    ("submissions submit --platform moo", "moodle"),
    ("submissions submit compl", "completion"),
];

/// A folder with the shell's script in the file `completion`.
fn folder_for(shell: &str) -> TempDir {
    let folder = TempDir::new().unwrap();
    fs::write(folder.path().join("completion"), run_on("", &["completions", shell]).stdout).unwrap();
    folder
}

/// Types each line with Tab and Enter. A function in place of the program prints the line as the shell has run it.
fn press_tab(shell: &str, options: &str, setup: &str) {
    let folder = folder_for(shell);
    let place = folder.path().display();
    let typed: String = LINES.iter().map(|(line, _)| format!("judge-relay {line}\t\n")).collect();
    let keys = format!("cd {place}; {setup}; judge-relay() {{ echo \"ran:$*.\"; }}\n{typed}exit\n");
    let screen = in_terminal(&format!("HOME={place} {shell} {options} -i"), &keys);
    for (line, word) in LINES {
        let start = line.trim_end_matches(|letter| letter != ' ');
        assert!(screen.contains(&format!("ran:{start}{word}.")), "{line}: {screen}");
    }
}

#[test]
fn bash_completes() {
    press_tab("bash", "--norc", "source ./completion");
}

#[test]
fn zsh_completes() {
    press_tab("zsh", "-f", "autoload compinit; compinit -u -D; source ./completion");
}

#[test]
fn fish_completes() {
    let folder = folder_for("fish");
    for (line, word) in LINES {
        let script = format!("source completion; complete --do-complete 'judge-relay {line}'");
        let mut fish = Command::new("fish");
        fish.args(["--no-config", "-c", &script]).env("HOME", folder.path()).current_dir(&folder);
        let output = fish.output().expect("scripts/install --system installs fish");
        assert_eq!(String::from_utf8_lossy(&output.stdout).split_whitespace().next(), Some(word), "{output:?}");
    }
}
