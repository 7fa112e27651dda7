//! Test data and results that fail on their way between the service and the judger.

use std::io::{ErrorKind, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::path::Path;
use std::sync::mpsc::{self, RecvTimeoutError, Sender};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use judge_relay_judger::stand_in::Impairment;
use judge_relay_protocol::flow::deferral::{MISSING_HEADER, Missing, STUCK_MAX};
use judge_relay_protocol::judger_status::JobState;
use judge_relay_protocol::link::Link;
use serde_json::{Value, json};
use sha2::{Digest, Sha256};

use crate::downloads::zip;
use crate::harness::{GoJudge, JOBS, LIMIT, NO_ISOLATION, Rig, Sandbox, job_id, kinds_of, plain, until, with};
use crate::web::{self, Message, answer};
use crate::{sandboxes, typed};

fn judger() -> Rig {
    Rig::new(Sandbox::Local, "plaintext", &["--download-allow", "loopback", "--slots", "1", "--isolation", "none"])
}

pub fn job_with_data(url: &str, data: &[u8]) -> Value {
    let file = json!({"uploaded": {"url": url, "sha256": hex::encode(Sha256::digest(data))}});
    with(typed::job("plaintext", "3", &[("", "3")]), "/data", file)
}

fn until_failing(rig: &Rig, link: Link, error: &str) {
    until(|| rig.status().link_failures, |all| all.iter().any(|one| one.link == link && one.error.contains(error)));
}

#[test]
fn jobs_wait_for_their_data_without_a_slot() {
    let rig = judger();
    let data = zip([("a", &b"1"[..])]);
    let job = job_with_data(&rig.web.on("/data", |_| answer(404, "", b"page")), &data);
    let waiting = [(); STUCK_MAX].map(|()| rig.submit(&job));
    until_failing(&rig, Link::Downloads, "answers 404");
    let deferral = rig.post(&job);
    assert_eq!(deferral.word(), "424");
    let missing = Missing(deferral.header(MISSING_HEADER).unwrap().parse().unwrap());
    until(|| rig.status().jobs, |all| all.iter().all(|job| job.missing == Some(missing)));
    rig.expect(&plain(), "Accepted");
    rig.web.file("/data", "page");
    rig.web.on("/data?verify=true", |_| answer(503, "", br#"{"type": "urn:judge-relay:file-damaged"}"#));
    until_failing(&rig, Link::Downloads, "upload the same files");
    assert!(!rig.status().link_failures[0].is_lasting);
    rig.web.file("/data?verify=true", "page");
    until_failing(&rig, Link::Downloads, "page of a proxy");
    rig.web.file("/data?verify=true", data);
    assert_eq!(waiting.map(|job| kinds_of(&rig.result(job))), ["Accepted"; STUCK_MAX]);
    assert_eq!(rig.status().link_failures, []);
}

#[test]
fn a_download_holds_no_slot() {
    let rig = judger();
    let data = zip([("a", &b"1"[..])]);
    let response = answer(200, "", &data);
    let web = rig.web.clone();
    let url = rig.web.on("/data", move |_| {
        web.until_request("/job/4/finish");
        response.clone()
    });
    let waiting = [(); 3].map(|()| rig.submit(&job_with_data(&url, &data)));
    rig.expect(&plain(), "Accepted");
    assert_eq!(waiting.map(|job| kinds_of(&rig.result(job))), ["Accepted"; 3]);
    assert_eq!(rig.web.requests("/data").len(), 1);
}

/// A job that needs its zip, which has so many bytes of noise. `serve` gets the zip, and returns its URL.
fn job_with_noise(bytes: usize, serve: impl FnOnce(Vec<u8>) -> String) -> Value {
    let noise: Vec<u8> = rand::random_iter().take(bytes).collect();
    let data = zip([("1.in", &b""[..]), ("1.out", b"3"), ("noise", &noise)]);
    with(job_with_data(&serve(data.clone()), &data), "/files", json!({}))
}

#[test]
fn waiting_jobs_keep_their_files() {
    const CACHE_BYTES: usize = 300_000;
    let flags = ["--download-allow", "loopback", "--slots", "1", "--cache-bytes", &CACHE_BYTES.to_string()];
    let rig = Rig::new(Sandbox::Local, "plaintext", &[&flags[..], &NO_ISOLATION].concat());
    for (problems, bytes) in [(1, CACHE_BYTES + 1), (10, CACHE_BYTES / 2)] {
        let paths = Vec::from_iter((0..problems).map(|problem| format!("/{bytes}/{problem}")));
        let all_sent = format!("/{bytes}/all-sent");
        let mut jobs = Vec::new();
        for path in &paths {
            let web = rig.web.clone();
            let all_sent = all_sent.clone();
            let job = job_with_noise(bytes, |data| {
                rig.web.on(path, move |_| {
                    web.until_request(&all_sent);
                    answer(200, "", &data)
                })
            });
            jobs.push(rig.submit(&job));
            rig.web.until_request(path);
        }
        web::call(rig.web.address, "GET", &all_sent, &[], "");
        for job in jobs {
            assert_eq!(kinds_of(&rig.result(job)), "Accepted");
        }
        assert!(paths.iter().all(|path| rig.web.requests(path).len() == 1), "{bytes}");
    }
}

#[test]
fn a_fault_of_a_sandbox_costs_no_further_download() {
    let sandbox = GoJudge::start();
    let flags = ["--download-allow", "loopback", "--cache-bytes", "300000"];
    let rig = sandboxes::judger(&[&sandbox], "plaintext", &flags).ready();
    sandbox.server.impair(Some(Impairment::LostFiles(1)));
    rig.expect(&job_with_noise(300_001, |data| rig.web.file("/data", data)), "Accepted");
    assert_eq!(rig.web.requests("/data").len(), 1);
}

/// The least noise that makes a download need a turn.
const LARGE: usize = (1 << 20) + 1;

/// A download that has begun, and waits for the test to send the rest.
struct StalledDownload {
    job: Value,
    server: TcpListener,
    response: Vec<u8>,
}

/// Sends a byte each second, so that the judger doesn't give up on a download however long the test takes.
struct Trickle {
    stop: Sender<()>,
    sender: JoinHandle<()>,
}

impl Trickle {
    fn start(mut stream: TcpStream, rest: Vec<u8>) -> Trickle {
        let (stop, stopped) = mpsc::channel();
        let sender = thread::spawn(move || {
            let mut sent = 0;
            loop {
                match stopped.recv_timeout(Duration::from_secs(1)) {
                    Ok(()) => return stream.write_all(&rest[sent..]).unwrap(),
                    Err(RecvTimeoutError::Timeout) if stream.write_all(&rest[sent..=sent]).is_ok() => sent += 1,
                    Err(_) => return,
                }
            }
        });
        Trickle { stop, sender }
    }

    fn finish(self) {
        self.stop.send(()).unwrap();
        self.sender.join().unwrap();
    }
}

impl StalledDownload {
    /// Packing takes seconds, so prepare all downloads first. One that has begun would count as silent meanwhile.
    fn prepare(user: &str) -> StalledDownload {
        let server = TcpListener::bind("127.0.0.1:0").unwrap();
        let mut response = Vec::new();
        let job = job_with_noise(LARGE, |data| {
            response = answer(200, "", &data);
            format!("http://{}/", server.local_addr().unwrap())
        });
        StalledDownload { job: with(job, "/origin/user", user), server, response }
    }

    /// Takes the next request, and sends the beginning of the response.
    fn begin(&self) -> TcpStream {
        let (mut stream, _) = self.server.accept().unwrap();
        Message::read(&stream).unwrap();
        stream.write_all(&self.response[..1_000]).unwrap();
        stream
    }

    /// Submits the job, and returns once the download has its turn. Only then does the judger store any of it.
    fn take_turn(&self, rig: &Rig, work: &Path) -> Trickle {
        let begun = || {
            let folder = work.read_dir().unwrap().next().unwrap().unwrap().path();
            let sizes = folder.read_dir().unwrap().filter_map(|file| Some(file.ok()?.metadata().ok()?.len()));
            sizes.filter(|size| (900..2_000).contains(size)).count()
        };
        let before = begun();
        rig.submit(&self.job);
        let trickle = Trickle::start(self.begin(), self.response[1_000..].to_vec());
        until(begun, |count| *count > before);
        trickle
    }

    fn expect_no_turn(&self) {
        let mut stream = self.begin();
        stream.set_read_timeout(Some(LIMIT)).unwrap();
        assert!(!stream.read(&mut [0]).is_err_and(|error| error.kind() == ErrorKind::WouldBlock));
    }

    fn send_all(&self) {
        self.begin().write_all(&self.response[1_000..]).unwrap();
    }
}

fn judger_in(work: &Path, slots: &str) -> Rig {
    // With --download-ms, a trickle doesn't fail for being slow.
    let flags = ["--download-allow", "loopback", "--download-ms", "600000", "--drain-ms", "0", "--slots", slots];
    let work = ["--work-dir", work.to_str().unwrap()];
    Rig::new(Sandbox::Local, "plaintext,shell", &[&flags[..], &work, &NO_ISOLATION].concat())
}

#[test]
fn large_downloads_take_turns() {
    let work = tempfile::tempdir().unwrap();
    let rig = judger_in(work.path(), "1");
    let [bob, bob_again, ann, cy] = ["bob", "bob", "ann", "cy"].map(StalledDownload::prepare);
    let small = job_with_noise(LARGE - 2_000, |data| rig.web.file("/small", data));
    let packed = zip([("a", &vec![0; LARGE][..])]);

    let bobs_download = bob.take_turn(&rig, work.path());
    rig.submit(&bob_again.job);
    bob_again.expect_no_turn();
    let anns_download = ann.take_turn(&rig, work.path());
    // A download that has failed needs a turn too, and doesn't count as failing while it waits for one.
    rig.submit(&cy.job);
    let (mut stream, _) = cy.server.accept().unwrap();
    Message::read(&stream).unwrap();
    stream.write_all(&answer(404, "", b"page")).unwrap();
    cy.expect_no_turn();
    until(|| rig.status().link_failures, Vec::is_empty);
    let packed_job = rig.submit(&job_with_data(&rig.web.file("/packed", packed.clone()), &packed));
    rig.web.until_request("/packed");
    rig.expect(&small, "Accepted");
    let results = rig.web.requests(&format!("/job/{packed_job}/finish"));
    assert!(results.is_empty(), "a small zip with large files waits for a turn");

    bobs_download.finish();
    anns_download.finish();
    thread::scope(|scope| {
        for download in [&bob_again, &cy] {
            scope.spawn(|| download.send_all());
        }
    });
    for job in 1..=rig.last_job() {
        assert_eq!(kinds_of(&rig.result(job)), "Accepted");
    }
}

/// The job's own step gets the checker, so the turn that it was waiting for stays free.
#[test]
fn a_job_that_has_its_file_stops_waiting_for_a_turn() {
    let work = tempfile::tempdir().unwrap();
    let rig = judger_in(work.path(), "2");
    let [first, second, third, later] = ["a", "b", "c", "d"].map(StalledDownload::prepare);
    let checker = StalledDownload::prepare("ann");
    let source = json!({"uploaded": checker.job["data"]["uploaded"]});
    let job = with(typed::three(typed::SLEEP), "/check", json!({"checker": typed::jury("testlib", "shell", "")}));
    let job = with(with(job, "/check/checker/program/source", source), typed::CPU, 60_000);

    let [download, _second, _third] = [&first, &second, &third].map(|one| one.take_turn(&rig, work.path()));
    let number = rig.submit(&job);
    let _too_slow_for_a_slot = checker.server.accept().unwrap();
    checker.expect_no_turn();
    download.finish();
    checker.send_all();
    let updates = || rig.web.requests(&format!("/job/{number}/update"));
    until(updates, |all| all.iter().any(|update| update.body.contains("judging")));

    let _later = later.take_turn(&rig, work.path());
    rig.expect(&plain(), "Accepted");
    let held = rig.status().jobs.into_iter().find(|held| held.id == job_id(number)).unwrap();
    assert_eq!(held.state, JobState::Running);
}

#[test]
fn a_missing_checker_defers_only_its_jobs() {
    let rig = Rig::new(Sandbox::Local, "plaintext,shell", &["--download-allow", "loopback", "--isolation", "none"]);
    let data = zip([("a", &b"1"[..])]);
    let job = job_with_data(&rig.web.file("/data", data.clone()), &data);
    let url = rig.web.on("/checker", |_| answer(404, "", b"page"));
    let source = json!({"uploaded": {"url": url, "sha256": hex::encode(Sha256::digest("checker"))}});
    let job = with(job, "/check", json!({"checker": typed::jury("testlib", "shell", "")}));
    let job = with(job, "/check/checker/program/source", source);
    for stuck in 1..=STUCK_MAX {
        rig.submit(&job);
        until(|| rig.status().jobs, |all| all.iter().filter(|job| job.missing.is_some()).count() == stuck);
    }
    assert_eq!(rig.post(&job).word(), "424");
    assert_eq!(rig.post(&with(job.clone(), "/data", Value::Null)).word(), "424", "other cases, the same checker");
    let sound = json!({"url": rig.web.file("/sound", "true"), "sha256": hex::encode(Sha256::digest("true"))});
    rig.expect(&with(job, "/check/checker/program/source/uploaded", sound), "Accepted");
}

#[test]
fn no_job_waits_for_a_deleted_or_damaged_file() {
    let rig = judger();
    let deleted = rig.web.on("/deleted", |_| answer(404, "", br#"{"type": "urn:judge-relay:url-invalid"}"#));
    rig.expect_message(&job_with_data(&deleted, b""), "SystemError", "404");
    rig.expect_message(&job_with_data(&rig.web.file("/damaged", "x"), b"x"), "SystemError", "not a zip");
}

#[test]
fn a_page_confirms_no_result() {
    let rig = judger();
    let id = job_id(1).to_string();
    let finish = rig.web.file(&format!("/heng/finish/{id}/1"), "page");
    let job = with(typed::job("plaintext", "3", &[("", "3")]), "/id", &*id);
    let job = with(job, "/callbacks", json!({"update": rig.web.url("/update"), "finish": finish}));
    assert_eq!(rig.signed("POST", JOBS, &job.to_string()).word(), "201");
    until_failing(&rig, Link::Results, "not this service");
    assert_eq!(rig.signed("DELETE", &format!("{JOBS}/{id}"), "").word(), "204");
    let status = rig.status();
    assert_eq!((status.undelivered, status.link_failures), (0, Vec::new()));
}
