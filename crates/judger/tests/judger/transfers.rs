//! Large test data and outputs on their way between the judger and its sandboxes.

use std::assert_matches;
use std::io::Write;
use std::net::TcpListener;
use std::thread;
use std::time::Duration;

use judge_relay_judger::stand_in::Impairment;
use serde_json::{Value, json};

use crate::downloads::zip;
use crate::harness::{GoJudge, Rig, Sandbox, kinds_of, until, with};
use crate::links::job_with_data;
use crate::sandboxes::{judger, until_fault, until_working};
use crate::typed;
use crate::web::{Message, answer};

/// The most that the first request for an output asks for.
const FIRST_PART: usize = 128 << 10;
const FLAGS: [&str; 2] = ["--download-allow", "loopback"];

fn numbers(bytes: usize) -> String {
    (0..).flat_map(|number: u32| format!("{number},").into_bytes()).take(bytes).map(char::from).collect()
}

/// A job whose input and expected output are the same.
fn copying(source: &str, bytes: usize) -> Value {
    let text = numbers(bytes);
    typed::job("shell", source, &[(&text, &text)])
}

/// A job of an uploaded problem with so many bytes of input.
fn counting(rig: &Rig, bytes: usize) -> Value {
    let data = zip([("1.in", &vec![b'7'; bytes][..]), ("1.out", bytes.to_string().as_bytes())]);
    let job = job_with_data(&rig.web.file(&format!("/{bytes}"), data.clone()), &data);
    with(with(job, "/files", json!({})), "/program", typed::program("shell", "wc -c"))
}

#[test]
fn an_output_is_fetched_once() {
    let sandbox = GoJudge::start();
    let rig = judger(&[&sandbox], "shell", &[]).ready();
    sandbox.server.impair(Some(Impairment::NoDigests));
    for bytes in [0, FIRST_PART, FIRST_PART + 1, 1_500_000] {
        let before = sandbox.server.sent_bytes();
        rig.expect(&copying("cat", bytes), "Accepted");
        assert_eq!(sandbox.server.sent_bytes() - before, bytes);
    }
    rig.expect(&copying("head -c -1; printf x", FIRST_PART + 1), "WrongAnswer");

    sandbox.server.impair(Some(Impairment::IgnoredRanges));
    rig.expect(&copying("cat", FIRST_PART + 1), "Accepted");
    sandbox.server.impair(Some(Impairment::ShortRanges));
    rig.expect_message(&copying("cat", FIRST_PART + 9), "SystemError", "right length");
}

#[test]
fn jobs_go_to_their_test_data() {
    let sandboxes = [GoJudge::start(), GoJudge::start()];
    let rig = judger(&sandboxes.each_ref(), "shell", &FLAGS);
    until_working(&rig, 2);
    let problems = [16_000_000, 16_000_001].map(|bytes| counting(&rig, bytes));
    let judged_in = [0, 1, 1, 0].map(|problem| {
        let before = sandboxes[0].server.sent_bytes();
        rig.expect(&problems[problem], "Accepted");
        usize::from(sandboxes[0].server.sent_bytes() == before)
    });
    assert_matches!(judged_in, [0, 1, 1, 0] | [1, 0, 0, 1]);
}

#[test]
fn a_silent_sandbox_keeps_its_test_data() {
    let sandbox = GoJudge::start();
    let rig = judger(&[&sandbox], "shell", &FLAGS).ready();
    let job = counting(&rig, 100);
    let input_after_job = || {
        rig.expect(&job, "Accepted");
        until(|| sandbox.files("judger-upload"), |files| files.len() == 1).remove(0)
    };
    let first = input_after_job();
    sandbox.server.hang(true);
    until_fault(&rig, "does not answer within");
    sandbox.server.hang(false);
    assert_eq!(input_after_job(), first);

    // A server may also have restarted in its silence.
    sandbox.call("DELETE", &format!("/file/{first}"), "");
    assert_ne!(input_after_job(), first);
}

#[test]
fn only_the_first_lost_file_costs_no_try() {
    const TRIES: u32 = 3;
    let sandbox = GoJudge::start();
    let rig = judger(&[&sandbox], "shell", &[]).ready();
    let job = copying("cat", 10);
    sandbox.server.impair(Some(Impairment::LostFiles(TRIES)));
    rig.expect(&job, "Accepted");
    sandbox.server.impair(Some(Impairment::LostFiles(TRIES + 1)));
    rig.expect_message(&job, "SystemError", "has lost a file");
}

#[test]
fn waiting_for_transfers_shows() {
    let sandbox = GoJudge::start();
    let rig = judger(&[&sandbox], "shell", &["--drain-ms", "0"]).ready();
    sandbox.server.impair(Some(Impairment::HungUploads));
    rig.submit(&with(copying(typed::SLEEP, FIRST_PART + 1), typed::CPU, 60_000));
    until(|| rig.status(), |status| status.waits_for_transfers);
    sandbox.server.impair(None);
    until(|| rig.status(), |status| !status.waits_for_transfers && status.running == 1);
}

/// Each download gets 60 kB/s for 25 s. The server takes no further request, so none may start again.
#[test]
#[ignore = "slow"]
fn downloads_that_share_a_line_do_not_crawl() {
    let rig = Rig::new(Sandbox::Local, "plaintext", &["--download-allow", "loopback", "--slots", "6"]);
    let server = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}/", server.local_addr().unwrap());
    let mut downloads = Vec::new();
    for _ in 0..6 {
        let noise: Vec<u8> = rand::random_iter().take(1_500_000).collect();
        let data = zip([("a", &noise[..])]);
        downloads.push((job_with_data(&url, &data), answer(200, "", &data)));
    }
    for (job, response) in downloads {
        rig.submit(&job);
        let (mut stream, _) = server.accept().unwrap();
        Message::read(&stream).unwrap();
        thread::spawn(move || {
            for piece in response.chunks(6_000) {
                stream.write_all(piece).unwrap();
                thread::sleep(Duration::from_millis(100));
            }
        });
    }
    for job in 1..=rig.last_job() {
        assert_eq!(kinds_of(&rig.result(job)), "Accepted");
    }
}

#[test]
fn a_job_leaves_a_sandbox_that_gets_no_data() {
    let sandboxes = [GoJudge::start(), GoJudge::start()];
    let rig = judger(&sandboxes.each_ref(), "shell", &FLAGS);
    until_working(&rig, 2);
    let job = counting(&rig, 16_000_000);
    rig.expect(&job, "Accepted");
    sandboxes.iter().for_each(|sandbox| sandbox.server.impair(Some(Impairment::HungUploads)));
    let jobs = [rig.submit(&job), rig.submit(&job)];
    assert_eq!(jobs.map(|job| kinds_of(&rig.result(job))), ["Accepted"; 2]);
    let metrics = rig.get("/metrics").body;
    for sandbox in &sandboxes {
        assert!(!metrics.contains(&format!("repeats_total{{sandbox=\"{}\"", sandbox.address)), "{metrics}");
    }
}
