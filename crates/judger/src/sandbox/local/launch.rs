//! What an isolation needs to start the watcher for one command.

use std::io;
use std::path::{Path, PathBuf};
use std::process::{Child, Stdio};

use crate::sandbox::{Limits, TASKS_MAX};

/// The working folder within [`Launch::folder`].
pub const WORKING_FOLDER: &str = "w";

/// Starts the watcher in a process group of its own, so that Ctrl-C drains the judger instead of ending the programs.
/// The child's error output is a pipe with the report.
pub trait Launcher: Send + Sync {
    fn launch(&self, launch: Launch<'_>) -> io::Result<Child>;
}

pub struct Launch<'a> {
    /// The command's own folder. It has the [`WORKING_FOLDER`], and a file for each descriptor, named by its number.
    pub folder: &'a Path,
    /// Those files of the folder that are hard links to cached files, by their relative paths.
    pub linked: Vec<PathBuf>,
    /// Those files of the folder that the watcher opens for writing.
    pub written: Vec<PathBuf>,
    pub stdin: Stdio,
    pub stdout: Stdio,
    pub environment: Vec<(&'a str, &'a str)>,
    pub limits: Limits,
    pub arguments: &'a [String],
}

impl Launch<'_> {
    pub fn watcher_arguments(&self) -> Vec<String> {
        let Limits { cpu, wall, memory, stack, output } = self.limits;
        let numbers = [cpu.as_millis() as u64, wall.as_millis() as u64, memory, output + 1, stack, TASKS_MAX];
        numbers.iter().map(u64::to_string).chain(self.arguments.iter().cloned()).collect()
    }
}
