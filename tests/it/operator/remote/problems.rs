//! Problems and languages.

use std::ffi::OsStr;
use std::fs;
use std::io::{Read, Seek};
use std::os::unix::ffi::OsStrExt;
use std::path::Path;

use judge_relay_judging::problem::UploadOptions;
use judge_relay_lab::variables::ADMIN_TOKEN;
use judge_relay_package::{Bounds, zip_for_service};
use serde_json::json;
use tempfile::TempDir;

use super::{Said, Site, local, remote, same, with_token};
use crate::harness::app::TestApp;
use crate::harness::database::{connect, until};
use crate::harness::problems::{upload_pairs, zip_of_pairs};
use crate::harness::proxy::Proxy;
use crate::harness::wait::until_contains;

fn folder_of(files: &[(&str, &str)]) -> TempDir {
    let folder = tempfile::tempdir().unwrap();
    for (path, content) in files {
        let path = folder.path().join(path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, content).unwrap();
    }
    folder
}

fn path_in(folder: &TempDir, path: &str) -> String {
    folder.path().join(path).to_str().unwrap().to_owned()
}

/// Does the same to the problem `one` with the database and to `two` with a token.
async fn change(site: &Site, verb: &str, rest: &[&str]) -> Said {
    let direct = local(site, &[&["problems", verb, "one"], rest].concat()).await;
    let said = remote(site, &[&["problems", verb, "two"], rest].concat()).await;
    let renamed = Said { stdout: said.stdout.replace("two", "one"), ..said.clone() };
    assert_eq!(renamed.masked(), direct.masked(), "{verb} {rest:?}");
    said
}

#[actix::test]
async fn problems_are_changed_and_shown_in_the_same_way() {
    let site = TestApp::builder().serve().await;
    same(&site, &["problems", "list"]).await;
    let folder = folder_of(&[("a/1.in", "1\r\n"), ("a/1.out", "2\n"), ("a/2.in", "3\n"), ("a/2.out", "4\n")]);
    let path = &*path_in(&folder, "a");
    let options = ["--name", "A & B = 100%+", "--samples", "1", "--open=false", "--policy", "fuse"];
    assert_eq!(change(&site, "upload", &[&[path][..], &options].concat()).await.code, 0);
    fs::write(folder.path().join("a/2.out"), "5\n").unwrap();
    let preview = change(&site, "upload", &[path, "--dry-run", "--json"]).await.json();
    assert_eq!(preview["changed_files"][0]["lines"][1]["text"], "5");
    for (verb, rest, code) in [
        ("upload", &[path, "--keep-options=false"][..], 0),
        ("upload", &[path, "--json"], 0),
        ("upload", &[path, "--time-limit-ms", "1"], 1),
        ("upload", &[path, "--samples", "9", "--json"], 1),
        ("upload", &["/nonexistent"], 1),
        ("set", &["--memory-limit-mib", "64"], 0),
        ("set", &["--memory-limit-mib", "1"], 1),
        ("set", &[], 1),
        ("restore", &["1", "--json"], 0),
        ("restore", &["9"], 1),
        ("verify", &["--stop"], 0),
        ("verify", &["--lane", "none"], 1),
    ] {
        assert_eq!(change(&site, verb, rest).await.code, code, "{verb} {rest:?}");
    }

    for id in (0..201).map(|number| format!("p{number}")).chain(["a/b c:d?#%2F.é".to_owned(), "..".to_owned()]) {
        upload_pairs(&site.database.pool, "default", &id, &[("1\n", "1\n")]).await;
    }
    for (words, code) in [
        (&["list"][..], 0),
        (&["list", "--search", "B 100%"], 0),
        (&["show", "two"], 0),
        (&["show", "two", "--number", "2"], 0),
        (&["show", "a/b c:d?#%2F.é"], 0),
        (&["show", ".."], 0),
        (&["show", "two", "--number", "9"], 1),
        (&["show", "none"], 1),
        (&["show", ""], 1),
        (&["case", "two", "2", "--number", "2"], 0),
        (&["case", "two", "3"], 1),
        (&["delete", "two"], 1),
        (&["delete", "two", "--dry-run"], 0),
        (&["delete", "none", "--confirm"], 1),
        (&["download", "two", "-"], 0),
        (&["download", "two", path], 1),
        (&["upload", "", path], 1),
    ] {
        assert_eq!(same(&site, &[&["problems"], words].concat()).await.code, code, "{words:?}");
    }
    assert_eq!(change(&site, "delete", &["--confirm"]).await.code, 0);
    assert_eq!(remote(&site, &["problems", "show", "two"]).await.code, 1);
}

#[actix::test]
async fn the_service_reads_the_same_problem_from_files_as_they_lie_on_a_disk() {
    let site = TestApp::builder().variable("JUDGE_RELAY_UPLOAD_BYTES", "1048576").serve().await;
    let folder = folder_of(&[
        ("a/1.IN", "1\n"),
        ("a/1.out", "2\n"),
        ("a/.git/HEAD", "private"),
        ("jury/check.cpp", "#include \"linked/same.h\"\n#include \"../lib/zero.h\"\nint main() { return same(); }\n"),
        ("lib/same.h", "#include \"../lib/zero.h\"\nint same() { return ZERO; }\n"),
        ("lib/zero.h", "#define ZERO 0\n"),
    ]);
    std::os::unix::fs::symlink("../lib", folder.path().join("jury/linked")).unwrap();
    let cases = folder.path().join("a");
    for extension in ["in", "out"] {
        // 样 in GBK.
        let name = [b"\xd1\xf9.", extension.as_bytes()].concat();
        std::os::unix::fs::symlink("1.out", cases.join(OsStr::from_bytes(&name))).unwrap();
    }
    fs::write(folder.path().join("a.zip"), zip_of_pairs(&[("1\n", "2\n")])).unwrap();
    let checker = path_in(&folder, "jury/check.cpp");
    let is_unchanged = async |path: &Path| {
        let path = path.to_str().unwrap();
        let words =
            ["problems", "upload", "p", path, "--encoding", "gbk", "--checker", &checker, "--skip-trial", "--json"];
        assert_eq!(local(&site, &words).await.json()["changed"], true);
        assert_eq!(remote(&site, &words).await.json()["changed"], false, "{path}");
    };
    is_unchanged(&cases).await;
    assert_eq!(remote(&site, &["problems", "show", "p", "--json"]).await.json()["cases"], json!(["1", "样"]));
    is_unchanged(&folder.path().join("a.zip")).await;
    for name in ["2.in", "2.out"] {
        fs::write(cases.join(name), "123456789\n".repeat(100_000)).unwrap();
    }
    is_unchanged(&cases).await;

    site.database.execute("update problem_file_chunks set content = repeat('x', length(content))::bytea").await;
    let said = remote(&site, &["problems", "upload", "p", cases.to_str().unwrap(), "--checker", &checker]).await;
    assert!(said.stdout.contains("is repaired"), "{said:?}");

    fs::write(cases.join("statement.pdf"), Vec::from_iter(rand::random_iter::<u8>().take(1 << 20))).unwrap();
    let said = remote(&site, &["problems", "upload", "p", cases.to_str().unwrap()]).await;
    assert!(said.code == 1 && said.stderr.contains("more than 1048576 bytes as a zip"), "{said:?}");
}

#[actix::test]
async fn a_verification_ends_in_the_same_way_even_if_the_replica_restarts() {
    let site = TestApp::builder().judger("python").serve().await;
    for words in [&["languages"][..], &["languages", "--json"]] {
        let said = remote(&site, words).await.masked();
        assert!(said.stdout.contains("python") && said == local(&site, words).await.masked(), "{said:?}");
    }
    let folder = folder_of(&[("1.in", "1\n"), ("1.out", "2\n"), ("submissions/accepted/a.py", "print(2)\n")]);
    let path = &*path_in(&folder, "");
    let upload = ["problems", "upload", "p", path, "--verify", "--time-limit-ms", "9000", "--json"];
    let verify = ["problems", "verify", "p", "--json"];
    for (arguments, passed) in [(&upload[..], "verified"), (&verify, "passed")] {
        // No submission can get its verdict until this is released.
        let gate = connect(site.database_url()).await;
        gate.batch_execute("begin; lock table judge_attempts in share mode").await.unwrap();
        let mut command = with_token(&site.base, ADMIN_TOKEN, arguments);
        let restart = async {
            until(&site.database.client, "select count(*) from verifications where finished_at is null", "1").await;
            site.restart().await;
            gate.batch_execute("rollback").await.unwrap();
        };
        let (said, ()) = tokio::join!(Said::by(&mut command), restart);
        assert!(said.code == 0 && said.json()[passed] == true, "{said:?}");
    }
    assert_eq!(site.database.row("select count(*) from operator_actions where action = 'problem.upload'").await, "1");

    let stored = change(&site, "upload", &[path]).await;
    assert!(stored.stdout.contains("(a guess)"), "{stored:?}");
    let derived = remote(&site, &["problems", "verify", "two", "--store-time-limit", "--json"]).await;
    assert!(derived.code == 0 && derived.json()["stored_version"] == 2, "{derived:?}");

    fs::write(folder.path().join("submissions/accepted/a.py"), "print(3)\n").unwrap();
    let rejected = change(&site, "upload", &[path, "--verify", "--time-limit-ms", "9000"]).await;
    assert!(rejected.code == 1 && rejected.stderr.contains("wrong_answer"), "{rejected:?}");
}

#[actix::test]
async fn a_resent_upload_reports_its_version_and_never_replaces_a_newer_one() {
    let site = TestApp::builder().serve().await;
    let proxy = Proxy::before(site.base.trim_start_matches("http://").parse().unwrap()).await;
    let gate = connect(site.database_url()).await;
    for (id, is_overtaken) in [("alone", false), ("overtaken", true)] {
        upload_pairs(&site.database.pool, "default", id, &[("1\n", "1\n")]).await;
        let folder = folder_of(&[("1.in", "1\n"), ("1.out", id)]);
        let words = ["problems", "upload", id, &path_in(&folder, ""), "--json"];
        let mut command = with_token(&format!("http://{}", proxy.address()), ADMIN_TOKEN, &words);
        gate.batch_execute("begin; lock table problem_file_chunks in share mode").await.unwrap();
        let lose_the_response = async {
            let blocked = "select count(*) from pg_stat_activity
                           where datname = current_database() and wait_event_type = 'Lock'
                               and query ~ 'insert into problem_file_chunks'";
            until(&site.database.client, blocked, "1").await;
            proxy.swallow_answers();
            gate.batch_execute("rollback").await.unwrap();
            let newest = format!("select max(number) from problem_versions where problem_id = '{id}'");
            until(&site.database.client, &newest, "2").await;
            if is_overtaken {
                upload_pairs(&site.database.pool, "default", id, &[("1\n", "3\n")]).await;
            }
            proxy.cut();
            proxy.restore();
        };
        let (said, ()) = tokio::join!(Said::by(&mut command), lose_the_response);
        let uploaded = said.json();
        if is_overtaken {
            assert!(said.code == 1 && uploaded["refused"].to_string().contains("in the meantime"), "{said:?}");
        } else {
            let reported = json!([uploaded["version"], uploaded["changed"], uploaded["changes"][0]["subject"]]);
            assert_eq!(reported, json!([2, true, "answer"]), "{said:?}");
        }
    }
}

#[actix::test]
async fn a_long_verification_is_polled_until_it_is_stopped_or_overtaken() {
    let site = TestApp::builder().judger("python").serve().await;
    let endless = "import signal\nsignal.pause()\n";
    let folder = folder_of(&[("1.in", "1\n"), ("1.out", "2\n"), ("submissions/accepted/a.py", endless)]);
    let path = &*path_in(&folder, "");
    let interrupted = async |id: &str, interruption: &[&str]| {
        upload_pairs(&site.database.pool, "default", id, &[("1\n", "1\n")]).await;
        let interrupt = async {
            let polls = r#"route="/v1/admin/verifications/{id}""#;
            until_contains(polls, async || site.get("/metrics", ADMIN_TOKEN).await.text).await;
            assert_eq!(local(&site, interruption).await.code, 0);
        };
        let upload = ["problems", "upload", id, path, "--verify", "--time-limit-ms", "60000"];
        tokio::join!(remote(&site, &upload), interrupt).0
    };
    let stopped = interrupted("p", &["problems", "verify", "p", "--stop"]).await;
    assert!(stopped.code == 1 && stopped.stderr.contains("ended early"), "{stopped:?}");
    site.restart().await;
    let overtaken = interrupted("q", &["problems", "set", "q", "--time-limit-ms", "500"]).await;
    assert!(overtaken.code == 1 && overtaken.stderr.contains("in the meantime"), "{overtaken:?}");
}

#[test]
fn a_file_in_the_working_folder_is_only_sent_if_the_problem_has_none_of_that_name() {
    let options = UploadOptions { checker: Some("src/main.rs".to_owned()), ..UploadOptions::default() };
    let is_sent = |own_file| {
        let folder = folder_of(&[(own_file, "")]);
        let mut zip = Vec::new();
        let mut file = zip_for_service(folder.path(), &options, &Bounds::default()).unwrap();
        file.rewind().and_then(|()| file.read_to_end(&mut zip)).unwrap();
        String::from_utf8_lossy(&zip).contains(r#""src/main.rs":"#)
    };
    assert_eq!(["src/main.rs", "sum/src/main.rs", "jury/main.rs"].map(is_sent), [false, false, true]);
}
