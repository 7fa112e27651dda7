//! The way to the service and the sandboxes: dead replicas and sandboxes, slow hosts, and IPv6.

use std::io::Write;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr, TcpListener};
use std::thread;
use std::time::Duration;

use judge_relay_judger::stand_in::{Impairment, Traits};
use judge_relay_protocol::judger_status::{Challenge, PollQuery, ServiceProbe};
use serde_json::json;
use socket2::{Domain, SockFilter, SockRef, Socket, Type};

use crate::harness::{GoJudge, JUDGES, Rig, Sandbox, by_url, kinds_of, plain, until, with};
use crate::sandboxes::{judger, slow, until_fault, until_working};
use crate::web::{self, Message, Web, answer};

/// From now on, the packets to this socket vanish, as if its host had lost power.
fn cut_off(socket: SockRef<'_>) {
    let keep_no_byte = SockFilter::new((libc::BPF_RET | libc::BPF_K) as u16, 0, 0, 0);
    socket.attach_filter(&[keep_no_byte]).unwrap();
}

/// Like a load balancer, the kernel gives each connection to a random one of the listeners at an address.
fn replica_at(address: SocketAddr) -> TcpListener {
    let socket = Socket::new(Domain::IPV4, Type::STREAM, None).unwrap();
    socket.set_reuse_port(true).unwrap();
    socket.bind(&address.into()).unwrap();
    socket.listen(128).unwrap();
    socket.into()
}

/// Submits a job whose callbacks and expected output are at this service. Returns the path of its finish.
fn submit(rig: &Rig, service: &str, job: u32) -> String {
    let finish = format!("/heng/finish/{job:02}");
    let request = with(plain(), "/dynamicFiles/1/file", by_url(&format!("{service}/heng/file/{job}")));
    let urls = json!({"update": rig.web.url("/update"), "finish": format!("{service}{finish}")});
    assert_eq!(rig.signed("POST", JUDGES, &with(request, "/callbackUrls", urls).to_string()).word(), "201");
    finish
}

/// With one connection for each of its two tries, almost every second download would fail.
#[test]
fn new_connections_avoid_dead_replicas() {
    let living = replica_at((Ipv4Addr::LOCALHOST, 0).into());
    let dead = [(); 2].map(|()| replica_at(living.local_addr().unwrap()));
    dead.iter().for_each(|replica| cut_off(replica.into()));
    let service = Web::at(living);
    let rig = Rig::new(Sandbox::Local, "plaintext", &["--slots", "8"]);
    let finishes = Vec::from_iter((0..8).map(|job| {
        service.file(&format!("/heng/file/{job}"), "3");
        submit(&rig, &service.url(""), job)
    }));
    for finish in finishes {
        assert_eq!(kinds_of(&service.until_request(&finish).json()["result"]), "Accepted");
    }
}

#[test]
fn a_download_outlives_its_replica() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let rig = Rig::new(Sandbox::Local, "plaintext", &[]);
    let finish = submit(&rig, &format!("http://{}", listener.local_addr().unwrap()), 1);
    let (dying, _) = listener.accept().unwrap();
    Message::read(&dying).unwrap();
    cut_off((&dying).into());
    let (mut second, _) = listener.accept().unwrap();
    assert_eq!(Message::read(&second).unwrap().word(), "/heng/file/1");
    second.write_all(&answer(200, "", b"3")).unwrap();
    let service = Web::at(listener);
    assert_eq!(kinds_of(&service.until_request(&finish).json()["result"]), "Accepted");
}

#[test]
fn a_slow_replica_is_not_dead() {
    let service = Web::start();
    service.on("/heng/file/1", |_| {
        // Longer than the judger waits for a silent host.
        thread::sleep(Duration::from_secs(5));
        answer(200, "", b"3")
    });
    let rig = Rig::new(Sandbox::Local, "plaintext", &[]);
    let finish = submit(&rig, &service.url(""), 1);
    assert_eq!(kinds_of(&service.until_request(&finish).json()["result"]), "Accepted");
    assert_eq!(service.requests("/heng/file/1").len(), 1);
}

#[test]
fn everything_may_have_an_ipv6_address() {
    let sandbox = GoJudge::at((Ipv6Addr::LOCALHOST, 0).into(), Traits::default());
    let rig = judger(&[&sandbox], "plaintext", &["--listen", "[::]:0"]).ready();
    for host in [Ipv4Addr::LOCALHOST.into(), Ipv6Addr::LOCALHOST.into()] {
        assert_eq!(web::call(SocketAddr::new(host, rig.address.port()), "GET", "/readyz", &[], "").word(), "200");
    }
    let service = Web::at(TcpListener::bind("[::1]:0").unwrap());
    service.file("/heng/file/1", "3");
    let finish = submit(&rig, &service.url(""), 1);
    assert_eq!(kinds_of(&service.until_request(&finish).json()["result"]), "Accepted");
}

#[test]
fn the_jobs_of_a_dead_sandbox_are_repeated_elsewhere_and_it_is_used_again() {
    let dying = GoJudge::start();
    let other = GoJudge::start();
    let rig = judger(&[&dying, &other], "shell", &[]);
    until_working(&rig, 2);
    dying.server.hang(true);
    let jobs = [rig.submit(&slow()), rig.submit(&slow())];
    let address = dying.address;
    drop(dying);
    assert_eq!(jobs.map(|job| kinds_of(&rig.result(job))), ["Accepted"; 2]);
    until_working(&rig, 1);
    assert!(rig.get("/metrics").body.contains(&format!("judge_relay_judger_sandbox_up{{sandbox=\"{address}\"}} 0")));

    drop(other);
    until_working(&rig, 0);
    assert_eq!(rig.get("/readyz").word(), "503");
    let waiting = rig.submit(&slow());
    let _returned = GoJudge::at(address, Traits::default());
    assert_eq!(kinds_of(&rig.result(waiting)), "Accepted");
    assert!(jobs.iter().all(|job| rig.web.requests(&format!("/job/{job}/finish")).len() == 1));
}

#[test]
fn a_poll_probes_the_service() {
    let rig = Rig::new(Sandbox::Local, "plaintext", &[]);
    assert_eq!(rig.status().service, Some(ServiceProbe::Unknown));
    let probe = |status: u16, body: &'static str| {
        let url = rig.web.on(&format!("/{status}/{body}"), move |_| answer(status, "", body.as_bytes()));
        let query = PollQuery { is_beside_others: true, challenge: Some(Challenge { url, proof: "proof".to_owned() }) };
        let target = format!("/c/v1{}", query.target());
        let rig = &rig;
        move || serde_json::from_value::<ServiceProbe>(rig.signed("GET", &target, "").json()["service"].take()).unwrap()
    };
    until(probe(200, "proof"), |result| *result == ServiceProbe::Reached);
    until(probe(200, "page"), |result| matches!(result, ServiceProbe::Failed { .. }));
    until(probe(503, "urn:judge-relay:busy"), |result| *result == ServiceProbe::Unknown);
    until(probe(503, "page"), |result| matches!(result, ServiceProbe::Failed { .. }));
}

#[test]
fn a_sandbox_whose_runs_hang_is_reported_and_keeps_its_job() {
    let sandbox = GoJudge::start();
    let rig = judger(&[&sandbox], "shell", &[]).ready();
    sandbox.server.impair(Some(Impairment::HungRuns));
    let job = rig.submit(&slow());
    until_fault(&rig, "it hangs");
    assert_eq!(rig.status().running, 1);
    sandbox.server.impair(None);
    assert_eq!(kinds_of(&rig.result(job)), "Accepted");
    let fault_under_load = || {
        assert_eq!(kinds_of(&rig.result(rig.submit(&slow()))), "Accepted");
        rig.status().sandboxes.remove(0).fault
    };
    until(fault_under_load, Option::is_none);
}
