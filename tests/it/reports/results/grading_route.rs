//! The route that grades a download: its refusals, and how it stops and continues.

use std::fs;

use http_body_util::BodyExt;
use hyper::body::Incoming;
use judge_relay_store::upkeep::erasure::{self, Step, UserInScope};
use serde_json::{Value, json};

use crate::harness::app::{Answer, Processes, TestApp, open};
use crate::harness::course::{FORM_TYPE, form_of};
use crate::harness::problems::{upload_pairs, zip_of};
use crate::harness::wait::until_equal;
use crate::reports::sources::unpack;

const ROUTE: &str = "p/gradings?course_id=c";
pub(super) const ACCEPTED: &str = "print(1) # // verdict: accepted";

/// It has the fake judge, the problem `p` and the token `operator`.
pub(super) async fn site(variables: &[(&str, &str)]) -> TestApp<Processes> {
    let site = TestApp::builder().variables(variables).serve().await;
    let token = "insert into api_tokens (token_hash, name, tenant, role)
                 values (sha256('operator'), 'operator', 'default', 'operator')";
    site.database.execute(token).await;
    upload_pairs(&site.database.pool, "default", "p", &[("1", "1")]).await;
    site
}

async fn post(site: &TestApp<Processes>, address: &str, body: &[u8]) -> Answer {
    site.send("POST", &format!("/v1/admin/problems/{address}"), "operator", &[("Content-Type", FORM_TYPE)], body).await
}

/// No response may name the temporary folder, or use the name under which a file was sent.
pub(super) async fn last_event(site: &TestApp<Processes>, address: &str, files: &[(&str, &[u8])]) -> Value {
    let Answer { status, text, .. } = post(site, address, &form_of(files)).await;
    assert!(status == 200 && !text.contains("judge-relay-grading") && !text.contains("sent-name"), "{text}");
    last_event_of(&text)
}

fn last_event_of(stream: &str) -> Value {
    stream.lines().filter_map(|line| line.strip_prefix("data: ")).next_back().unwrap().parse().unwrap()
}

/// Returns the rest of the response, once a heartbeat shows that the download is unpacked.
async fn begin(site: &TestApp<Processes>, form: &[u8]) -> Incoming {
    let headers = [("Authorization", "Bearer operator"), ("Content-Type", FORM_TYPE)];
    let mut body =
        open("POST", &site.url(&format!("/v1/admin/problems/{ROUTE}")), &headers, form).await.unwrap().into_body();
    loop {
        let line = body.frame().await.unwrap().unwrap().into_data().unwrap();
        if String::from_utf8_lossy(&line).contains("\"total\":40") {
            return body;
        }
    }
}

#[actix::test]
async fn a_stopped_grading_continues() {
    let temporary = tempfile::tempdir().unwrap();
    let site = site(&[("TMPDIR", temporary.path().to_str().unwrap())]).await;
    let folders = async || fs::read_dir(&temporary).unwrap().count();
    let submissions = async || site.database.row("select count(*) from submissions").await;
    let download = zip_of(&Vec::from_iter((100..140).map(|user| (format!("ann_{user}_9001_a.py"), ACCEPTED))));
    let form = form_of(&[("hand_ins", &download)]);
    site.print(&["lanes", "pause", "default"]);

    let leaving = [begin(&site, &form).await, begin(&site, &form).await];
    let staying = begin(&site, &form).await;
    post(&site, ROUTE, &form).await.problem(503);
    let problem = zip_of(&[("1.in", "1"), ("1.out", "1")]);
    assert_eq!(site.send("PUT", "/v1/admin/problems/next", "operator", &[], &problem).await.status, 201);
    until_equal("the open hand-ins", "32", submissions).await;
    drop(leaving);
    until_equal("the folders after a disconnect", 1, folders).await;
    until_equal("the status with a free slot", 422, async || post(&site, ROUTE, b"x").await.status).await;

    assert_eq!(site.drain().await, Some(0));
    assert!(String::from_utf8_lossy(&staying.collect().await.unwrap().to_bytes()).contains("shutting-down"));
    assert_eq!(folders().await, 0);

    site.start_again().await;
    let _killed = begin(&site, &form).await;
    site.kill();
    assert_eq!(folders().await, 1);
    site.start_again().await;
    until_equal("the folders after a start", 0, folders).await;

    site.print(&["lanes", "resume", "default"]);
    let report = &last_event(&site, ROUTE, &[("hand_ins", &download)]).await["report"];
    assert_eq!(json!([report["unchanged"], report["complete"], submissions().await]), json!([32, true, "40"]));
}

#[actix::test]
async fn an_erased_student_is_not_submitted_again() {
    let site = site(&[]).await;
    let download = zip_of(&Vec::from_iter((100..140).map(|user| (format!("ann_{user}_9001_a.py"), ACCEPTED))));
    site.print(&["lanes", "pause", "default"]);
    let grading = begin(&site, &form_of(&[("hand_ins", &download)])).await;
    until_equal("the open hand-ins", "32", async || site.database.row("select count(*) from submissions").await).await;

    // The grading is waiting for 100, will wait for 110, and has yet to submit 138 and 139.
    site.database.execute(crate::upkeep::erasure::KEEP_RUNNING).await;
    for (user_id, course_id) in [("100", None), ("110", Some("c")), ("138", Some("other")), ("139", None)] {
        let user = UserInScope { tenant: "default", user_id, contest_id: None, course_id };
        until_equal(user_id, Step::Finished, async || erasure::step(&site.database.pool, user, "ann").await.unwrap())
            .await;
    }
    site.print(&["lanes", "resume", "default"]);
    let event = last_event_of(&String::from_utf8_lossy(&grading.collect().await.unwrap().to_bytes()));
    let rows = event["report"]["hand_ins"].as_array().unwrap_or_else(|| panic!("{event}"));
    let erased = rows.iter().filter(|row| row["remark"].to_string().contains("was erased"));
    assert_eq!(Vec::from_iter(erased.map(|row| &row["student"])), ["100", "110", "139"]);
    let stored = "select count(*), count(*) filter (where user_id in ('100', '110', '139')) from submissions";
    assert_eq!(site.database.row(stored).await, "37 0");

    let later_grading = last_event(&site, ROUTE, &[("hand_ins", &download)]).await;
    assert_eq!(later_grading["report"]["complete"], true);
}

#[actix::test]
async fn a_retried_submit_notices_an_erasure() {
    let site = site(&[]).await;
    // The first two submits fail, and the erasure of 100 becomes visible during the first.
    let erase_during_first_try = "
        create sequence tries;
        create function fail_twice() returns trigger language plpgsql as $$ begin
            if nextval('tries') in (1, 2) then raise 'not now' using errcode = 'lock_not_available'; end if;
            return new;
        end $$;
        create trigger fails before insert on submissions for each row execute function fail_twice();
        alter table recent_erasures rename to later_erasures;
        insert into later_erasures (tenant, user_hash, contest_id, course_id, erased_at)
        values ('default', sha256('100'), '', '', 'infinity');
        create view recent_erasures as select * from later_erasures where (select is_called from tries)";
    site.database.execute(erase_during_first_try).await;
    let download = zip_of(&[("ann_100_9001_a.py", ACCEPTED), ("bob_101_9002_a.py", ACCEPTED)]);
    last_event(&site, ROUTE, &[("hand_ins", &download)]).await;
    assert_eq!(site.database.rows("select user_id from submissions").await, ["101"]);
}

#[actix::test]
async fn the_export_follows_the_latest_grading() {
    let site = site(&[]).await;
    let folder = tempfile::tempdir().unwrap();
    for (number, version) in ["draft", "final", "draft"].into_iter().enumerate() {
        let source = format!("# {version}\n{ACCEPTED}");
        let route = format!("{ROUTE}&replace_hand_ins=true");
        last_event(&site, &route, &[("hand_ins", &zip_of(&[("ann_101_9001_a.py", &source)]))]).await;
        let zip = folder.path().join(number.to_string());
        site.print(&["sources", zip.to_str().unwrap(), "--course", "c"]);
        assert_eq!(unpack(&fs::read(zip).unwrap()).unwrap()["p/101/main.py"], source);
    }
}

/// `tar` packs the files with these options.
fn tar_of(files: &[(&str, &[u8])], options: &str) -> Vec<u8> {
    let folder = tempfile::tempdir().unwrap();
    for (path, content) in files {
        let file = folder.path().join(path);
        fs::create_dir_all(file.parent().unwrap()).unwrap();
        fs::write(file, content).unwrap();
    }
    let packed = std::process::Command::new("tar").args([options, "-", "."]).current_dir(&folder).output().unwrap();
    assert!(packed.status.success());
    packed.stdout
}

/// Each row's student, whether it needs the teacher, and its remark.
fn rows_of(event: &Value) -> Vec<(&str, bool, &str)> {
    let rows = event["report"]["hand_ins"].as_array().unwrap_or_else(|| panic!("{event}")).iter();
    let mut rows = Vec::from_iter(rows.map(|row| {
        (row["student"].as_str().unwrap(), row["needs_teacher"] == true, row["remark"].as_str().unwrap_or_default())
    }));
    rows.sort_unstable();
    rows
}

#[actix::test]
async fn a_plain_zip_is_graded_with_its_tar_files() {
    let site = site(&[]).await;
    let work = [("größe/a.py", ACCEPTED.as_bytes())];
    let compressed = tar_of(&work, "-czf");
    let download = zip_of(&[
        ("week2/ann.py", ACCEPTED.as_bytes()),
        ("week2/bob.tar.gz", &compressed),
        ("week2/cy/work.tar-1.gz", &compressed),
        ("week2/dee.TAR", &tar_of(&work, "-cf")),
        ("week2/eve/work.tgz", &compressed[..compressed.len() / 2]),
        ("week2/fay.ipynb", b"{}"),
        ("week2/gus.zip", b"cut short"),
        ("week2/Thumbs.db", b""),
    ]);
    let event = last_event(&site, &format!("{ROUTE}&outer_folder=class"), &[("hand_ins", &download)]).await;
    let needs = Vec::from_iter(rows_of(&event).into_iter().map(|(student, needs_teacher, _)| (student, needs_teacher)));
    assert_eq!(needs[..4], [("ann", false), ("bob", false), ("cy", false), ("dee", false)], "{event}");
    assert_eq!(needs[4..], [("eve", true), ("fay", true), ("gus", true)], "{event}");

    let event = last_event(&site, ROUTE, &[("hand_ins", &download), ("gradebook", b"Student,ID")]).await;
    assert!(event["error"].to_string().contains("Grade it without one"), "{event}");
}

#[actix::test]
async fn files_that_were_not_read_need_the_teacher() {
    let site = site(&[]).await;
    let (right, wrong) = (ACCEPTED.as_bytes(), "pass # // verdict: wa".as_bytes());
    let finished = zip_of(&[("a.py", ACCEPTED)]);
    let download = zip_of(&[
        ("Ann_1_assignsubmission_file/a.py", right),
        ("Ann_1_assignsubmission_file/notes.ipynb", b"{}"),
        ("Bob_2_assignsubmission_file/a.py", wrong),
        ("Bob_2_assignsubmission_file/work.ipynb", b"{}"),
        ("Cy_3_assignsubmission_file/all.zip", &zip_of(&[("start.py", wrong), ("done.zip", &finished)])),
        ("Dee_4_assignsubmission_file/a.py", wrong),
        ("Dee_4_assignsubmission_file/more.zip", &zip_of(&[("inner.zip", &finished)])),
        ("Eve_5_assignsubmission_file/all.zip", &zip_of(&[("a.py", wrong), ("notes.pdf", b"")])),
        ("late from Flo.py", right),
    ]);
    let event = last_event(&site, ROUTE, &[("hand_ins", &download)]).await;
    let expected =
        [(false, ""), (true, "work.ipynb"), (true, "done.zip"), (true, "inner.zip"), (false, ""), (true, "path")];
    let rows = rows_of(&event);
    assert_eq!(rows.len(), expected.len(), "{event}");
    for ((student, needs_teacher, remark), (is_needed, word)) in rows.into_iter().zip(expected) {
        assert!(needs_teacher == is_needed && remark.contains(word), "{student}: {remark}");
    }
}

#[test]
fn other_programs_can_read_the_feedback_zip() {
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("a.zip"), judge_relay_package::pack([("Zoë 李/feedback.txt", "ok")]).unwrap())
        .unwrap();
    let script = r#"unzip -q a.zip && cat 'Zoë 李/feedback.txt' && python3 -c "
import datetime, zipfile
[entry] = zipfile.ZipFile('a.zip').infolist()
print('', entry.filename, datetime.datetime(*entry.date_time).year > 2000)""#;
    let mut shell = std::process::Command::new("sh");
    let output = shell.args(["-c", script]).env("LC_ALL", "C.UTF-8").current_dir(&folder).output().unwrap();
    assert_eq!(String::from_utf8_lossy(&output.stdout), "ok Zoë 李/feedback.txt True\n", "{output:?}");
}

#[actix::test]
async fn bad_input_is_named() {
    let site = site(&[]).await;
    let download = zip_of(&[("ann_101_9001_a.py", ACCEPTED), ("bob_102_9002_a.py", &"#".repeat(2 << 20))]);
    let file = ("hand_ins", &download[..]);
    let form = form_of(&[file]);
    let long_pattern = format!("pattern=(?%3Cuser%3E{})", "a".repeat(492));
    for (query, body, field) in [
        ("platform=ilias", &form[..], "query platform"),
        ("pattern=a.py", &form, "query pattern"),
        (&long_pattern, &form, "query pattern"),
        ("scale=true", &form, "query scale"),
        ("", &download, "$"),
        ("", &form[..form.len() - 20], "$"),
        ("", &[&vec![b' '; 2 << 20], &form[..]].concat(), "$"),
        ("", &form_of(&[file, file]), "$"),
        ("", &form_of(&[file, ("gradebook", &vec![b'a'; (4 << 20) + 1])]), "$.gradebook"),
    ] {
        assert_eq!(post(&site, &format!("{ROUTE}&{query}"), body).await.paths(), [field], "{query}");
    }
    assert_eq!(post(&site, "p/gradings", &form).await.paths(), ["query course_id"]);
    for (zip, rule) in [
        (download[..60].to_vec(), "cut short"),
        (zip_of(&[("1.in", "")]), "skipped hand-ins.zip/1.in"),
        (zip_of(&[("ann_101_9001_a.pdf", "")]), "skipped hand-ins.zip/ann_101_9001_a.pdf"),
    ] {
        let line = last_event(&site, ROUTE, &[("hand_ins", &zip)]).await;
        assert!(line["error"]["problems"].to_string().contains(rule), "{line}");
    }
    assert_eq!(site.database.row("select count(*) from submissions").await, "0");

    let empty_input = String::from_utf8(form_of(&[("gradebook", b"")])).unwrap().replace("Übung 1/sent-name", "");
    let with_empty_input = [empty_input.trim_end_matches("--next-file--\r\n").as_bytes(), &form].concat();
    assert!(post(&site, ROUTE, &with_empty_input).await.text.contains(r#"{"report":"#));

    let report = &last_event(&site, ROUTE, &[file]).await["report"];
    assert!(report["hand_ins"][0]["remark"].to_string().contains("bob_102_9002_a.py must have at most"), "{report}");
    assert_eq!(json!([report["complete"], report["hand_ins"][1]["solved"]]), json!([false, true]));
}
