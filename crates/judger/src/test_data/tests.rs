//! Single downloads of uploaded files.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;
use std::thread;

use clap::Parser;
use futures_util::FutureExt;
use judge_relay_http_client::{http_client, resolve};
use judge_relay_protocol::webhook::address::AddressPolicy;

use super::*;
use crate::{Options, metrics};

/// Its sandbox is never contacted.
fn settings() -> Settings {
    let options = Options::parse_from(["judger", "--sandbox", "http://127.0.0.1:5050", "--download-allow", "loopback"]);
    Settings::new(&options, Some("token".to_owned()), actix::Arbiter::current()).unwrap()
}

fn test_data() -> TestData {
    TestData::new(&Arc::new(settings()))
}

/// A file whose server responds to one request.
fn served_file() -> WantedFile {
    let server = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}/", server.local_addr().unwrap());
    thread::spawn(move || {
        let (mut stream, _) = server.accept().unwrap();
        BufReader::new(&stream).lines().map_while(Result::ok).find(String::is_empty);
        stream.write_all(b"HTTP/1.1 200 OK\r\ncontent-length: 1\r\n\r\n3").unwrap();
    });
    let sha256 = Content::from("3".to_owned()).hash;
    WantedFile { file: File::Uploaded { url, sha256 }, ..WantedFile::example() }
}

async fn transfer(data: &TestData, wanted: &WantedFile) -> Result<Rc<Archive>, Setback> {
    data.transfer(wanted, &data.turns.claim(&Default::default()), Cause::Other, Duration::ZERO, &Cell::default()).await
}

#[actix::test]
async fn a_panic_fails_only_its_download() {
    let data = test_data();
    // The download panics when it tries to change this.
    let _borrowed = data.received.borrow();
    let result = transfer(&data, &served_file()).now_or_never();
    assert!(matches!(result, Some(Err(Setback::Refused(error))) if error.to_string().contains("panicked")));
}

/// The counters belong to the process, so no other unit test may download anything.
#[actix::test]
async fn downloads_are_counted_and_follow_the_address_rules() {
    each_use_of_a_file_counts_once().await;
    a_tenants_address_rules_hold_only_for_its_own_urls().await;
}

/// Loopback stands in for a private network: only the trusted tenant's client may reach it.
async fn a_tenants_address_rules_hold_only_for_its_own_urls() {
    let mut settings = settings();
    let tls = Arc::new(judge_relay_base::tls::client_config(None).unwrap());
    settings.guarded_clients.others = http_client(AddressPolicy::new(&[], &[]), TIME_LIMIT, tls, resolve);
    let data = TestData::new(&Arc::new(settings));
    for (tenant, is_allowed) in [("default", true), ("", true), ("school", false)] {
        let File::Uploaded { url, .. } = served_file().file else { unreachable!() };
        let reader = Reader { tenant: tenant.to_owned(), service_files: None };
        match data.file(&File::Remote { url, sha256: None }, &reader).await {
            Ok(_) => assert!(is_allowed, "{tenant}"),
            Err(error) => assert!(!is_allowed && format!("{error:#}").contains("--download-allow"), "{error:#}"),
        }
    }
    let reader = Reader { tenant: "school".to_owned(), service_files: None };
    assert!(transfer(&data, &WantedFile { reader, ..served_file() }).await.is_ok());
}

async fn each_use_of_a_file_counts_once() {
    let data = test_data();
    let wanted = served_file();
    let counts = || {
        let text = metrics::render(&Default::default(), &[]).unwrap();
        Vec::from_iter(text.lines().filter_map(|line| Some(line.split_once("downloads_total{outcome=")?.1.to_owned())))
    };
    assert!(transfer(&data, &wanted).await.is_ok());
    data.file(&wanted.file, &wanted.reader).await.unwrap();
    assert_eq!(counts(), [r#""downloaded"} 1"#]);
    data.file(&wanted.file, &wanted.reader).await.unwrap();
    assert_eq!(counts(), [r#""cached"} 1"#, r#""downloaded"} 1"#]);
}
