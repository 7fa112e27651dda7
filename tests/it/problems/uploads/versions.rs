//! What an upload changes, and when it changes nothing.

use futures_util::future::join_all;
use judge_relay_judging::problem::{Convention, FileHash, UploadOptions};
use judge_relay_store::problems::upload::{NewVersion, add_version};
use judge_relay_store::problems::{self, files};

use super::{MIB, STORED, large_zip};
use crate::harness::database::TestDatabase;
use crate::harness::problems::{upload_pairs, upload_zip, zip_of, zip_of_pairs};
use crate::harness::seed::TENANT;

#[tokio::test]
async fn each_change_is_a_version_and_versions_share_their_files() {
    let database = TestDatabase::fresh().await;
    let mut results = Vec::new();
    for answer in ["3", "3", "4", "3"] {
        let uploaded = upload_pairs(&database.pool, TENANT, "p", &[("1 2", answer)]).await;
        results.push((uploaded.current.version, uploaded.changed));
    }
    assert_eq!(results, [(1, true), (1, false), (2, true), (3, true)]);
    let slower = UploadOptions { time_limit_ms: Some(5_000), ..UploadOptions::default() };
    let uploaded = upload_zip(&database.pool, TENANT, "p", &zip_of_pairs(&[("1 2", "3")]), slower).await.unwrap();
    assert_eq!(uploaded.current.version, 4);
    assert_eq!(database.row(STORED).await, "4 2 2");
    let audit = "select details ->> 'version' from operator_actions where (action, target, tenant) = ('problem.upload', 'p', 'tenant') order by id";
    assert_eq!(database.rows(audit).await, ["1", "2", "3", "4"]);

    let hash = uploaded.current.data_sha256;
    assert_eq!(files::read(&database.pool, "other", &hash).await.unwrap(), None);
    assert_eq!(upload_pairs(&database.pool, "other", "p", &[("1 2", "3")]).await.current.version, 1);
    assert_eq!(database.row(STORED).await, "5 3 3", "tenants share no file");
}

#[tokio::test]
async fn uploads_at_once_get_distinct_numbers_and_equal_ones_share_one() {
    let database = TestDatabase::fresh().await;
    let pool = &database.pool;
    let different =
        (0..6).map(async |n| upload_pairs(pool, TENANT, "p", &[("1", &n.to_string())]).await.current.version);
    let mut numbers = join_all(different).await;
    numbers.sort_unstable();
    assert_eq!(numbers, [1, 2, 3, 4, 5, 6]);

    let zip = large_zip(2 * MIB);
    let equal = (0..4).map(async |_| upload_zip(pool, TENANT, "q", &zip, UploadOptions::default()).await.unwrap());
    let equal = join_all(equal).await;
    assert_eq!(equal.iter().filter(|uploaded| uploaded.changed).count(), 1);
    let hash = &equal[0].current.data_sha256;
    assert_eq!(FileHash::of(&files::read(pool, TENANT, hash).await.unwrap().unwrap()).to_string(), *hash);
}

#[tokio::test]
async fn an_upload_that_fails_halfway_leaves_nothing_usable_and_the_next_one_completes_it() {
    let database = TestDatabase::fresh().await;
    let (pool, zip) = (&database.pool, large_zip(2 * MIB));
    database.execute("alter table problem_file_chunks add constraint breaks check (number < 2)").await;
    assert!(upload_zip(pool, TENANT, "p", &zip, UploadOptions::default()).await.is_err());
    assert_eq!(database.row(STORED).await, "0 1 2");
    let hash = database.row("select sha256 from problem_files").await;
    assert_eq!(files::read(pool, TENANT, &hash).await.unwrap(), None);

    database.execute("alter table problem_file_chunks drop constraint breaks").await;
    upload_zip(pool, TENANT, "p", &zip, UploadOptions::default()).await.unwrap();
    assert_eq!(FileHash::of(&files::read(pool, TENANT, &hash).await.unwrap().unwrap()).to_string(), hash);
}

#[tokio::test]
async fn only_a_repair_is_reported() {
    let database = TestDatabase::fresh().await;
    let warnings = async || upload_pairs(&database.pool, TENANT, "p", &[("1", "1")]).await.warnings.concat();
    assert!(!warnings().await.contains("repaired"));
    database.execute("update problem_file_chunks set content = set_byte(content, 0, 0)").await;
    assert!(warnings().await.contains("repaired"));
    assert!(!warnings().await.contains("repaired"));
}

#[tokio::test]
async fn no_version_is_added_whose_file_lacks_a_chunk() {
    let database = TestDatabase::fresh().await;
    let id =
        upload_zip(&database.pool, TENANT, "p", &large_zip(MIB), UploadOptions::default()).await.unwrap().current.id;
    let version = problems::version(&mut database.pool.get().await.unwrap(), id).await.unwrap().unwrap();
    database.execute("delete from problem_file_chunks where number = 1").await;
    let new = NewVersion {
        tenant: TENANT,
        problem_id: "q",
        definition: &version.definition,
        details: &version.details,
        based_on: None,
        tried_as: None,
        by: "the test",
    };
    assert!(add_version(&database.pool, new).await.unwrap_err().message().contains("upload again"));
    assert_eq!(database.rows("select problem_id from problem_versions").await, ["p"]);
}

#[tokio::test]
async fn a_forgotten_checker_and_an_unknown_judge_get_warnings() {
    let database = TestDatabase::fresh().await;
    let zip = zip_of(&[("1.in", "1"), ("1.out", "1"), ("check.cpp", "int main() {}")]);
    let warnings =
        async |options| upload_zip(&database.pool, TENANT, "p", &zip, options).await.unwrap().warnings.join("\n");
    let checked = warnings(UploadOptions { checker: Some("check.cpp".to_owned()), ..UploadOptions::default() }).await;
    assert!(!checked.contains("has none") && !checked.contains("reached the judge"), "{checked}");
    let compared = warnings(UploadOptions { comparison: Some(Convention::Icpc), ..UploadOptions::default() }).await;
    assert!(compared.contains("version 1 had a checker") && compared.contains("reached the judge"), "{compared}");
}

#[tokio::test]
async fn points_need_the_judger() {
    let database = TestDatabase::fresh().await;
    let zip = zip_of(&[("1.in", "1"), ("1.out", "1"), ("c.cpp", "#include \"testlib.h\"")]);
    let upload = async |points: &str| {
        let options = serde_json::from_value(serde_json::json!({"checker": "c.cpp", "points": points})).unwrap();
        let uploaded = upload_zip(&database.pool, TENANT, "p", &zip, options).await;
        uploaded.map(|uploaded| uploaded.current.convention).map_err(|error| format!("{error:?}"))
    };
    database.execute("update controller_state set is_judger = false").await;
    assert!(upload("10").await.unwrap_err().contains("needs scores"));
    assert_eq!(upload("none").await, Ok(Convention::Heng));

    database.execute("update controller_state set is_judger = true").await;
    assert_eq!(upload("10").await, Ok(Convention::Testlib));
}

#[tokio::test]
async fn details_make_a_version_only_if_they_change() {
    let database = TestDatabase::fresh().await;
    let pool = &database.pool;
    let first = upload_pairs(pool, TENANT, "p", &[("1", "1")]).await.current.id;
    for (options, changed) in
        [("{}", false), (r#"{"open": true}"#, true), ("{}", true), (r#"{"policy": "all"}"#, false)]
    {
        let zip = zip_of_pairs(&[("1", "1")]);
        let uploaded = upload_zip(pool, TENANT, "p", &zip, serde_json::from_str(options).unwrap()).await.unwrap();
        assert_eq!(uploaded.changed, changed, "{options}");
    }
    let old = problems::version(&mut pool.get().await.unwrap(), first).await.unwrap().unwrap();
    let new = NewVersion {
        tenant: TENANT,
        problem_id: "p",
        definition: &old.definition,
        details: &old.details,
        based_on: Some(first),
        tried_as: None,
        by: "the test",
    };
    assert_eq!(add_version(pool, new).await.unwrap(), problems::upload::Addition::Overtaken);
}
