//! Files by URL: zips, the cache, addresses and limits.

use std::io::Write;
use std::sync::atomic::{AtomicUsize, Ordering};

use serde_json::{Value, json};
use sha2::{Digest, Sha256};

use crate::cases::run_cases;
use crate::harness::{JUDGES, Rig, Sandbox, by_url, kinds_of, plain, with};
use crate::typed;
use crate::web::{Web, answer};

fn judger(flags: &[&str]) -> Rig {
    Rig::new(Sandbox::Local, "plaintext", &[&["--download-allow", "127.0.0.1"], flags].concat())
}

#[test]
fn from_allowed_addresses() {
    run_cases(
        &judger(&[]),
        &[
            &cases_name_paths_in_a_zip_and_dynamic_files_win,
            &a_file_without_a_hash_is_revalidated,
            &each_hop_must_lead_to_an_allowed_address,
            &a_hash_opens_no_cache_of_others,
        ],
    );
}

#[test]
fn from_other_addresses() {
    run_cases(
        &Rig::new(Sandbox::Local, "plaintext", &[]),
        &[&loopback_is_refused, &of_the_service_only_the_files_of_problems_are_exempt_from_the_address_rules],
    );
}

pub fn zip<'a>(files: impl IntoIterator<Item = (&'a str, &'a [u8])>) -> Vec<u8> {
    let mut bytes = Vec::new();
    let mut zip = rawzip::ZipArchiveWriter::new(&mut bytes);
    for (name, content) in files {
        let method =
            if content.is_empty() { rawzip::CompressionMethod::STORE } else { rawzip::CompressionMethod::DEFLATE };
        let (mut entry, config) = zip.new_file(name).compression_method(method).start().unwrap();
        let descriptor = if content.is_empty() {
            config.wrap(&mut entry).finish().unwrap().1
        } else {
            let mut writer = config.wrap(flate2::write::DeflateEncoder::new(&mut entry, flate2::Compression::fast()));
            writer.write_all(content).unwrap();
            let (encoder, descriptor) = writer.finish().unwrap();
            encoder.finish().unwrap();
            descriptor
        };
        entry.finish(descriptor).unwrap();
    }
    zip.finish().unwrap();
    bytes
}

/// The expected output, which must be 3, is this file.
fn expecting(file: Value) -> Value {
    with(plain(), "/dynamicFiles/1/file", file)
}

fn hashed(url: &str, bytes: impl AsRef<[u8]>) -> Value {
    with(by_url(url), "/hashsum", hex::encode(Sha256::digest(bytes)))
}

fn cases_name_paths_in_a_zip_and_dynamic_files_win(rig: &Rig) {
    let web = Web::start();
    let bytes = zip([("a/b/1.in", &b""[..]), ("a/b/1.out", b"3"), ("0.out", b"4")]);
    let cases = json!([{"input": "./a/b/1.in", "output": "a/b/1.out"}, {"input": "0.in", "output": "0.out"}]);
    let request = with(with(plain(), "/test/cases", cases), "/data", hashed(&web.file("/zip", bytes.clone()), bytes));
    let jobs = [(); 3].map(|()| rig.submit(&request));
    assert_eq!(jobs.map(|job| kinds_of(&rig.result(job))), ["Accepted Accepted"; 3]);
    assert_eq!(web.requests("/zip").len(), 1);
}

#[test]
fn the_names_in_a_zip_are_never_used_as_paths() {
    let folder = tempfile::tempdir().unwrap();
    let rig = judger(&["--work-dir", folder.path().to_str().unwrap()]);
    // The writer removes `..`, so the name is changed afterwards.
    let mut bytes = zip([("xx/out", &b"3"[..])]);
    while let Some(at) = bytes.windows(6).position(|window| window == b"xx/out") {
        bytes[at..at + 2].copy_from_slice(b"..");
    }
    let request = with(plain(), "/data", by_url(&rig.web.file("/zip", bytes)));
    rig.expect(&with(request, "/test/cases/0/output", "../out"), "Accepted");
    assert_eq!(folder.path().read_dir().unwrap().count(), 1);
}

fn a_file_without_a_hash_is_revalidated(rig: &Rig) {
    let web = Web::start();
    let serve = |tag: &'static str, body: &'static [u8]| {
        web.on("/file", move |request| match request.header("if-none-match") {
            Some(known) if known == tag => answer(304, "", b""),
            _ => answer(200, &format!("etag: {tag}\r\n"), body),
        })
    };
    let request = expecting(by_url(&serve("\"1\"", b"3")));
    rig.expect(&request, "Accepted");
    rig.expect(&request, "Accepted");
    assert_eq!(web.requests("/file")[1].header("if-none-match"), Some("\"1\""));
    serve("\"2\"", b"4");
    rig.expect(&request, "WrongAnswer");
    web.file("/file", "3");
    rig.expect(&request, "Accepted");
}

#[test]
fn the_cache_drops_what_was_used_least_recently() {
    // Room for two files.
    let rig = judger(&["--cache-bytes", "131072"]);
    let texts = ["3", "3 ", "3\n"];
    for number in [0, 1, 0, 2, 0, 1] {
        let url = rig.web.file(&format!("/file/{number}"), texts[number]);
        rig.expect(&expecting(hashed(&url, texts[number])), "Accepted");
    }
    assert_eq!([0, 1, 2].map(|number| rig.web.requests(&format!("/file/{number}")).len()), [1, 2, 1]);
}

fn each_hop_must_lead_to_an_allowed_address(rig: &Rig) {
    let web = Web::start();
    let file = web.file("/file", "3");
    let redirect = |path, to: String| web.on(path, move |_| answer(302, &format!("location: {to}\r\n"), b""));
    rig.expect(&expecting(by_url(&redirect("/moved", "/file".to_owned()))), "Accepted");
    rig.expect_message(&expecting(by_url(&redirect("/loop", "/loop".to_owned()))), "SystemError", "5 redirects");
    let elsewhere = redirect("/elsewhere", file.replace("127.0.0.1", "127.0.0.2"));
    rig.expect_message(&expecting(by_url(&elsewhere)), "SystemError", "--download-allow");
}

fn loopback_is_refused(rig: &Rig) {
    rig.expect_message(&expecting(by_url(&rig.web.file("/file", "3"))), "SystemError", "--download-allow");
    assert!(rig.web.requests("/file").is_empty());
}

fn of_the_service_only_the_files_of_problems_are_exempt_from_the_address_rules(rig: &Rig) {
    let other = Web::start();
    let kinds = |job: &str, url: String| {
        let finish = format!("/relay/heng/finish/{job}");
        let urls = json!({"update": rig.web.url("/update"), "finish": rig.web.url(&finish)});
        let request = with(expecting(by_url(&url)), "/callbackUrls", urls);
        assert_eq!(rig.signed("POST", JUDGES, &request.to_string()).word(), "201");
        kinds_of(&rig.web.until_request(&finish).json()["result"])
    };
    assert_eq!(kinds("a", rig.web.file("/relay/heng/file/0-1/ab?ticket=1", "3")), "Accepted");
    rig.web.file("/relay/metrics", "3");
    let moved = rig.web.on("/relay/heng/file/0", |_| answer(302, "location: /relay/metrics\r\n", b""));
    for (job, url) in [
        ("b", rig.web.url("/relay/heng/file/../../metrics")),
        ("c", rig.web.file("/relay/heng/file/..%2f..%2fmetrics", "3")),
        ("d", other.file("/relay/heng/file/0-1/ab", "3")),
        ("e", moved),
    ] {
        assert_eq!(kinds(job, url), "SystemError", "{job}");
    }
}

#[test]
fn a_download_that_fails_is_a_system_error_with_its_reason_and_without_secrets() {
    let rig = judger(&["--download-bytes", "2000000", "--unpacked-bytes", "3000000"]);
    let fails = |file, message| rig.expect_message(&expecting(file), "SystemError", message);
    fails(hashed(&rig.web.file("/other", "3"), "4"), "differs from hashsum");
    fails(by_url(&rig.web.on("/short", |_| b"HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\n3".to_vec())), "ended before");
    let chunked = b"HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n1\r\n3\r\n";
    fails(by_url(&rig.web.on("/chunked", |_| chunked.to_vec())), "ended before");
    fails(by_url(&rig.web.file("/large", vec![b' '; 2_000_001])), "--download-bytes");
    let unannounced = [&b"HTTP/1.0 200 OK\r\n\r\n"[..], &vec![b' '; 2_000_001]].concat();
    fails(by_url(&rig.web.on("/unannounced", move |_| unannounced.clone())), "--download-bytes");

    let secret = rig.web.on("/gone?key=hidden", |_| answer(404, "", b"")).replace("//", "//user:hidden@");
    let message = rig.expect(&expecting(by_url(&secret)), "SystemError").to_string();
    assert!(message.contains("/gone: the server answers 404") && !message.contains("hidden"), "{message}");
    assert_eq!(rig.web.requests("/gone")[0].header("authorization"), Some("Basic dXNlcjpoaWRkZW4="));

    let tries = AtomicUsize::new(0);
    let flaky = rig.web.on("/flaky", move |_| answer([503, 200][tries.fetch_add(1, Ordering::Relaxed)], "", b"3"));
    rig.expect(&expecting(by_url(&flaky)), "Accepted");

    let hinted =
        rig.web.on("/hinted", |_| [b"HTTP/1.1 103 Early Hints\r\n\r\n".to_vec(), answer(200, "", b"3")].concat());
    rig.expect(&expecting(by_url(&hinted)), "Accepted");

    let zeros = vec![0; 2_000_001];
    let mut damaged = zip([("a", &b"some text"[..])]);
    damaged[33] ^= 1;
    for (bytes, message) in [
        (b"no zip".to_vec(), "not a zip"),
        (damaged, "damaged"),
        (zip([("a", &zeros[..])]), "--download-bytes"),
        (zip([("a", &zeros[1..]), ("b", &zeros[1..])]), "--unpacked-bytes"),
        (zip(vec![("a", &b""[..]); 10_001]), "more than 10000 entries"),
    ] {
        rig.expect_message(&with(plain(), "/data", by_url(&rig.web.file("/zip", bytes))), "SystemError", message);
    }
}

#[test]
fn a_server_that_hangs_frees_the_slot() {
    let rig = judger(&["--download-ms", "200"]);
    let web = rig.web.clone();
    let url = rig.web.on("/hangs", move |_| web.until_request("/job/1/finish").body.into_bytes());
    rig.expect_message(&expecting(by_url(&url)), "SystemError", "--download-ms");
}

fn a_hash_opens_no_cache_of_others(rig: &Rig) {
    let web = Web::start();
    let hash = hex::encode(Sha256::digest("3"));
    let found = web.file("/found", "3");
    let missing = web.on("/missing", |_| answer(404, "", b""));
    let job = |tenant: &str, kind: &str, url: &str| {
        let job = with(typed::job("plaintext", "3", &[("", "")]), "/origin/tenant", tenant);
        with(job, "/files/1.out", json!({kind: {"url": url, "sha256": hash}}))
    };
    rig.expect(&job("a", "uploaded", &found), "Accepted");
    // Not even the owner's clients may read an uploaded problem.
    rig.expect(&job("a", "remote", &missing), "SystemError");
    rig.expect(&job("a", "remote", &found), "Accepted");
    rig.expect(&job("a", "remote", &missing), "Accepted");
    rig.expect(&job("b", "remote", &missing), "SystemError");
    // These requests name no tenant.
    rig.expect(&expecting(hashed(&found, "3")), "Accepted");
    rig.expect(&expecting(hashed(&missing, "3")), "SystemError");
}

#[test]
fn a_deleted_work_folder_costs_a_download() {
    for sandbox in [Sandbox::Local, Sandbox::GoJudge] {
        let parent = tempfile::tempdir().unwrap();
        let flags = ["--download-allow", "loopback", "--work-dir", parent.path().to_str().unwrap()];
        let rig = Rig::new(sandbox, "plaintext", &flags);
        // A few bytes would stay in memory, and an exact copy of the output would be accepted by its hash.
        let answer = format!("3{}", "\n".repeat(300));
        let request = expecting(hashed(&rig.web.file("/file", &*answer), &answer));
        rig.expect(&request, "Accepted");
        std::fs::remove_dir_all(parent.path().read_dir().unwrap().next().unwrap().unwrap().path()).unwrap();
        rig.expect(&request, "Accepted");
        assert_eq!(rig.web.requests("/file").len(), 2);
    }
}
