//! `results` and `sources`.

use serde_json::json;
use tempfile::TempDir;

use super::submissions::{RIGHT, WRONG, add_pending, assert_refused};
use super::{local, remote, remote_as, same};
use crate::harness::course::{course_site, judge_echo, upload_echo};
use crate::reports::sources::unpack;

#[actix::test]
async fn results_and_sources_are_the_same() {
    let site = course_site("python").await;
    judge_echo(&site, WRONG).await;
    judge_echo(&site, RIGHT).await;
    upload_echo(&site.database, json!({"time_limit_ms": 3_000})).await;
    add_pending(&site, 1_010).await;

    let table = same(&site, &["results"]).await.stdout;
    assert!(
        table.matches("user-").count() == 1_010 && table.contains("yes (1)") && table.contains("--outdated"),
        "{table}"
    );
    let csv = same(&site, &["results", "--course", "cs1", "--problem", "echo", "--csv", "-", "--decimal-comma"]).await;
    assert_eq!(csv.stdout.lines().count(), 1_011);
    let early = ["results", "--user", "ann", "--to", "2020-01-31T20:00:00.5+08:00", "--trust-submitted-at=false"];
    assert!(same(&site, &early).await.stdout.contains("Left out as late: 2."));
    assert!(same(&site, &["results", "--contest", "final"]).await.stdout.starts_with("No submission counts"));
    assert_refused(&remote(&site, &["results", "--feedback", "/nonexistent"]).await, "--feedback needs the database");

    let folder = TempDir::new().unwrap();
    let zip = folder.path().join("sources.zip");
    let path = zip.to_str().unwrap();
    let take = || {
        let files = unpack(&std::fs::read(&zip).unwrap()).unwrap();
        std::fs::remove_file(&zip).unwrap();
        files
    };
    for (options, sources) in [
        (&["--problem", "echo", "--all"][..], 1_012),
        (&["--problem", "echo", "--user", "ann", "--json"], 1),
        (&["--contest", "final"], 0),
    ] {
        let arguments = [&["sources", path], options].concat();
        let said = remote(&site, &arguments).await;
        let files = take();
        assert!(said.stdout.contains(&format!(": {sources}")) && files.len() == sources + 1, "{said:?}");
        assert_eq!((said, files), (local(&site, &arguments).await, take()));
    }
    assert_refused(&remote_as(&site, "viewer", &["sources", path, "--problem", "echo"]).await, "operator, admin");
    assert!(!zip.exists());
    std::fs::write(&zip, "mine").unwrap();
    assert_refused(&same(&site, &["sources", path, "--problem", "echo"]).await, "exists");
}
