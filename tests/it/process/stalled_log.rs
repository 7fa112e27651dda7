//! The reader of a process's log stops reading.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;
use std::process::Command;
use std::time::{Duration, Instant};

use judge_relay_supervision::EXIT_THREAD_STUCK;
use rustix::io::ioctl_fionbio;
use rustix::process::{Pid, Signal, kill_process};

use crate::harness::app::TestApp;
use crate::harness::engine::PATIENCE;

/// Fills the log's pipe after the line with `last_read`, and makes the process log by asking it to stop.
fn exit_code(command: &mut Command, last_read: &str) -> Option<i32> {
    let (reader, mut writer) = std::io::pipe().unwrap();
    let mut process = command.env_remove("RUST_LOG").stderr(writer.try_clone().unwrap()).spawn().unwrap();
    BufReader::new(&reader).lines().map(Result::unwrap).find(|line| line.contains(last_read)).unwrap();
    ioctl_fionbio(&writer, true).unwrap();
    while writer.write_all(b".").is_ok() {}
    ioctl_fionbio(&writer, false).unwrap();
    kill_process(Pid::from_child(&process), Signal::TERM).unwrap();
    let started = Instant::now();
    while process.try_wait().unwrap().is_none() && started.elapsed() < PATIENCE {
        std::thread::sleep(Duration::from_millis(100));
    }
    process.kill().unwrap();
    process.wait().unwrap().code()
}

#[actix::test]
#[ignore = "slow"]
async fn the_service_ends() {
    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    let controller = format!("http://{}/c/v1", silent.local_addr().unwrap());
    let app = TestApp::builder().variable("HENG_BASE_URL", &controller).without_actors().await;
    let mut serve = app.command(&["serve"]);
    assert_eq!(exit_code(&mut serve, "ready:"), Some(EXIT_THREAD_STUCK));
}

#[test]
#[ignore = "slow"]
fn the_judger_ends() {
    let folder = tempfile::tempdir().unwrap();
    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    let sandbox = silent.local_addr().unwrap().to_string();
    let mut judger = Command::new(env!("CARGO_BIN_EXE_judge-relay"));
    judger.args(["judger", "--listen", "127.0.0.1:0", "--sandbox", &format!("http://{sandbox}")]);
    judger.env("JUDGER_WORK_DIR", folder.path()).env("HENG_AK", "key").env("HENG_SK", "made-up".repeat(5));
    assert_eq!(exit_code(&mut judger, &sandbox), Some(EXIT_THREAD_STUCK));
}
