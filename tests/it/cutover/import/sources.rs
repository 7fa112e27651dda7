//! Imported sources: which are stored, and that they are stored exactly.

use judge_relay_judging::job::SOURCE_BYTES_MAX;
use judge_relay_judging::problem::stored::StoredRequest;
use judge_relay_store::reports::search::{Search, Terms, index};
use judge_relay_store::reports::selection::Selection;
use serde_json::json;

use super::{import_file, outcome, warnings};
use crate::harness::command::json_of;
use crate::harness::database::TestDatabase;
use crate::harness::engine::PATIENCE;
use crate::harness::problems::{upload_by_command, upload_pairs};
use crate::harness::seed::TENANT;

fn row(id: usize, problem: &str, language: &str, source: &str) -> String {
    let row = json!({
        "id": id, "user": "ann", "problem": problem, "verdict": "WA", "created_at": 1_700_000_000,
        "language": language, "code": source,
    });
    format!("{row}\n")
}

async fn programs(database: &TestDatabase) -> Vec<StoredRequest> {
    let bodies = database.rows("select body from judge_requests order by submission_id").await;
    bodies.iter().map(|body| StoredRequest::read(body).unwrap()).collect()
}

#[tokio::test]
async fn the_dry_run_says_why_rows_cannot_be_rejudged() {
    let database = TestDatabase::fresh().await;
    let url = &database.stores.database_url;
    upload_by_command(&database, "p", &[("1", "1")], &["--languages", "cpp,python"]);
    let rows = [
        row(1, "p", "Python3", "print('a\\n')"),
        row(2, "p", "G++ -std=c++17", &"x".repeat(SOURCE_BYTES_MAX)),
        row(3, "p", "cpp", &"x".repeat(SOURCE_BYTES_MAX + 1)),
        row(4, "p", "cpp", ""),
        row(5, "p", "python", "a = 'a'\\nprint(a)"),
        row(6, "p", "cpp", "half").replace("half", "\\ud800"),
        row(7, "p", "", "x"),
        row(8, "p", "Python2", "x"),
        row(9, "p", "Java", "x"),
        row(10, "absent", "cpp", "x"),
        row(11, "p", "cpp", r#"["a", "b"]"#),
    ];
    let file = rows.concat();
    assert_eq!(warnings(&import_file(url, &file, &["--with-sources=false"])), json!({}));
    let options = ["--dry-run", "--update", "--with-sources", "--language", "g++ -std=c++17=cpp"];
    let dry = import_file(url, &file, &options);
    let expected = json!({
        "source_too_large": 1, "no_source": 1, "source_escaped": 1, "source_encoding": 1, "no_language": 1,
        "unknown_language": 1, "language_not_allowed": 1, "problem_not_uploaded": 1, "source_is_list": 1,
    });
    assert_eq!((&dry["can_be_rejudged"], warnings(&dry)), (&json!(2), expected));
    assert_eq!(dry["incomplete"], 8, "a row without a source has lost nothing");
    assert_eq!(dry["warnings"]["unknown_language"], json!({"rows": 1, "first_line": 8, "examples": ["Python2"]}));
    assert_eq!(import_file(url, &file, &options[2..])["warnings"]["needs_update"]["rows"], 2);
    assert_eq!(programs(&database).await, []);

    assert_eq!(outcome(&import_file(url, &file, &options[1..])), "2 updated, 9 unchanged");
    assert_eq!(import_file(url, &file, &options)["can_be_rejudged"], 2);
    let languages: Vec<String> = programs(&database).await.into_iter().map(|program| program.language).collect();
    assert_eq!(languages, ["python3", "cpp"]);
}

#[tokio::test]
async fn incomplete_rows_are_listed_in_a_file_that_completes_them() {
    let database = TestDatabase::fresh().await;
    let folder = tempfile::tempdir().unwrap();
    let import = |name: &str, options: &[&str]| {
        let path = folder.path().join(name);
        let (report, code) =
            json_of(&database, &[&["submissions", "import", "--json", path.to_str().unwrap()], options].concat());
        format!("{}, {} incomplete, exit code {code}", outcome(&report), report["incomplete"])
    };
    upload_by_command(&database, "p", &[("1", "1")], &[]);
    let file = "id,user,problem,verdict,created_at,score,language,code\n\
                1,ann,p,WA,1700000000,,Python 3,print(1)\n\
                2,ann,p,WA,1700000000,,Python 2,print 2\n\
                3,ann,later,WA,1700000000,70,,\n\
                4,ann,later,WA,1700000000,70,c,main;\n";
    std::fs::write(folder.path().join("old.csv"), file).unwrap();
    assert_eq!(import("old.csv", &[]), "4 imported, 3 incomplete, exit code 1");
    let on_purpose = import("old.csv", &["--with-sources=false", "--column", "score="]);
    assert_eq!(on_purpose, "4 unchanged, 0 incomplete, exit code 0");

    upload_by_command(&database, "later", &[("1", "1")], &["--points", "100"]);
    let completed = import("old.refused.csv", &["--update", "--language", "Python 2=pypy"]);
    assert_eq!(completed, "3 updated, 0 incomplete, exit code 0");
    assert_eq!(database.row("select count(*) from submissions where score = 70").await, "2");
    let sources = Vec::from_iter(programs(&database).await.into_iter().map(|program| program.source));
    assert_eq!(sources, ["print(1)", "print 2", "main;"]);
}

#[tokio::test]
async fn a_search_finds_an_updated_row_by_its_new_language() {
    let database = TestDatabase::fresh().await;
    let url = &database.stores.database_url;
    upload_pairs(&database.pool, TENANT, "p", &[("1", "1")]).await;
    let found = async |language: &str| {
        while index::step(&database.pool).await.unwrap() {}
        let terms = Terms { text: None, language: Some(language.to_owned()) };
        let search = Search::start(&database.pool, TENANT, &terms, PATIENCE).await.unwrap();
        search.page(&Selection::default(), None, 10, PATIENCE).await.unwrap().rows.len()
    };
    import_file(url, &row(1, "p", "python", "print(1)"), &["--with-sources=false"]);
    assert_eq!(found("python").await, 0);
    import_file(url, &row(1, "p", "python", "print(1)"), &["--update"]);
    assert_eq!(found("python").await, 1);
    import_file(url, &row(1, "p", "cpp", "int main() {}"), &["--update"]);
    assert_eq!(database.rows("select language from submission_search").await, ["cpp"]);
    assert_eq!([found("python").await, found("cpp").await], [0, 1]);

    // Earlier releases left the index as it was.
    database.execute("update submission_search set language = null, tokens = '{}'").await;
    assert_eq!(found("cpp").await, 0);
    database.execute(include_str!("../../../../migrations/2027-01-08-082852_imported_languages/up.sql")).await;
    assert_eq!(found("cpp").await, 1);
}

#[tokio::test]
async fn an_update_succeeds_although_the_search_index_fails() {
    let database = TestDatabase::fresh().await;
    let url = &database.stores.database_url;
    upload_pairs(&database.pool, TENANT, "p", &[("1", "1")]).await;
    import_file(url, &row(1, "p", "python", "print(1)"), &[]);
    database.execute("alter table submission_search add constraint rejects_all check (false) not valid").await;

    assert_eq!(outcome(&import_file(url, &row(1, "p", "cpp", "int main() {}"), &["--update"])), "1 updated");
    let audit = "select details -> 'updated' from operator_actions where action = 'submission.import' order by id";
    assert_eq!(database.rows(audit).await, ["0", "1"]);

    database.execute("alter table submission_search drop constraint rejects_all").await;
    while index::step(&database.pool).await.unwrap() {}
    assert_eq!(database.rows("select language from submission_search").await, ["cpp"]);
}

#[tokio::test]
async fn an_update_that_stops_indexes_the_rows_that_it_has_changed() {
    let database = TestDatabase::fresh().await;
    upload_pairs(&database.pool, TENANT, "p", &[("1", "1")]).await;
    import_file(&database.stores.database_url, &row(1, "p", "python", "print(1)"), &[]);
    let file = tempfile::NamedTempFile::new().unwrap();
    let with_unclosed_quote = "id,user,problem,verdict,created_at,language,code\n\
                               1,ann,p,WA,1700000000,cpp,int main() {}\n\
                               2,\"bob,p,WA,1700000000,cpp,int main() {}\n\
                               3,cy,p,WA,1700000000,cpp,int main() {}\n\
                               4,five\",p,WA,1700000000,cpp,int main() {}\n";
    std::fs::write(&file, with_unclosed_quote).unwrap();

    let (report, _) =
        json_of(&database, &["submissions", "import", "--json", "--update", file.path().to_str().unwrap()]);
    assert!(report["error"].is_string() && report["updated"] == 1, "{report}");
    assert_eq!(database.rows("select language from submission_search").await, ["cpp"]);
}

#[tokio::test]
async fn an_update_leaves_an_older_backlog_of_the_search_index() {
    let database = TestDatabase::fresh().await;
    let url = &database.stores.database_url;
    upload_pairs(&database.pool, TENANT, "p", &[("1", "1")]).await;
    let rows: String = (1..=3_000).map(|id| row(id, "p", "python", "print(1)")).collect();
    import_file(url, &rows, &[]);

    import_file(url, &row(1, "p", "cpp", "int main() {}"), &["--update"]);
    assert_eq!(database.row("select count(*) from submission_search where language = 'cpp'").await, "1");
    let indexed: usize = database.row("select count(*) from submission_search").await.parse().unwrap();
    assert!(indexed < 1_500, "{indexed} submissions were indexed");
}

#[tokio::test]
async fn a_source_keeps_its_white_space_but_not_a_tables_padding() {
    let database = TestDatabase::fresh().await;
    upload_pairs(&database.pool, TENANT, "p", &[("1", "1")]).await;
    let source = " print(\"a\\n\",\r\n\t1)\n";
    let table = |id: u32, separator: &str, cell: &str| {
        let start = format!("id,user,problem,verdict,submitted_at,language,source\n{id},ann,p,WA,1700000000,py,");
        format!("{}{cell}\n", start.replace(',', separator))
    };
    let files = [
        (row(1, "p", "py", source), "none"),
        (table(2, ",", &format!("\"{}\"", source.replace('"', "\"\""))), "none"),
        (table(3, "\t", r#" print("a\\n",\r\n\t1)\n"#), "backslash"),
        (table(4, " | ", "print(1)  "), "none"),
    ];
    for (file, escapes) in files {
        import_file(&database.stores.database_url, &file, &["--escapes", escapes]);
    }
    let stored: Vec<String> = programs(&database).await.into_iter().map(|program| program.source).collect();
    assert_eq!(stored, [source, source, source, "print(1)"]);
}

#[tokio::test]
async fn an_update_leaves_a_submission_outdated() {
    let database = TestDatabase::fresh().await;
    let import = |file: &str| import_file(&database.stores.database_url, file, &["--update"]);
    let stored = "select number, score from submissions, judge_requests, problem_versions v
                  where v.id = problem_version and strpos(body, v.id::text) > 0";
    let file = row(1, "p", "c", "first");
    let scored = file.replace('}', r#","score":1,"max_score":2}"#);
    upload_pairs(&database.pool, TENANT, "p", &[("1", "1")]).await;
    import(&file);
    upload_pairs(&database.pool, TENANT, "p", &[("1", "2")]).await;
    assert_eq!(outcome(&import(&file)), "1 unchanged");
    for changed in [&scored, &row(1, "p", "c", "second")] {
        assert_eq!(outcome(&import(changed)), "1 updated");
        assert_eq!(database.row(stored).await, "1 1");
    }
    assert_eq!(programs(&database).await[0].source, "second");
    assert_eq!(outcome(&import(&scored.replace("first", "second"))), "1 unchanged");
}

#[tokio::test]
async fn guessed_escapes_damage_no_source() {
    let database = TestDatabase::fresh().await;
    upload_pairs(&database.pool, TENANT, "p", &[("1", "1")]).await;
    let import = |id: u32, separator: &str, contest: &str, cell: &str| {
        let header = "id,user,problem,verdict,submitted_at,contest,language,source";
        let file = format!("{header}\n{id},ann,p,WA,1700000000,{contest},py,\"{cell}\"\n").replace(',', separator);
        warnings(&import_file(&database.stores.database_url, &file, &[]))
    };
    let source = "a = \\\n1\nprint(\"a\\n\")\n";
    // CSV with the nulls of tools that escape with backslashes.
    assert_eq!(import(1, ",", "\\N", &source.replace('"', "\"\"")), json!({}));
    assert_eq!(import(2, "\t", "NULL", &source.replace('"', "\"\"")), json!({}));
    // MySQL's INTO OUTFILE, with and without a null that shows its escapes.
    let escaped = source.replace('\\', "\\\\").replace('"', "\\\"").replace('\n', "\\\n");
    assert_eq!(import(3, ",", "\\N", &escaped), json!({}));
    assert_eq!(import(4, ",", "7", "a = 1\\\nprint(a)\\\n"), json!({"source_escaped": 1}));
    let stored: Vec<String> = programs(&database).await.into_iter().map(|program| program.source).collect();
    assert_eq!(stored, [source; 3]);
}
