//! Submitting only a source for an uploaded problem, by HTTP, SQL and command line.

use judge_relay_operations::delivery::submissions::body::read_submission;
use serde_json::{Value, json};

use super::{ADMIN, CLIENT, STRANGER, api, submission, with};
use crate::harness::app::{ApiOnly, TestApp, paths_of};
use crate::harness::command::{run, run_on};
use crate::harness::database::{connect, rows};
use crate::harness::seed::TENANT;
use crate::harness::socket::session_of;

/// Uploads a version of the problem `p` with cases of these names.
fn upload(database_url: &str, tenant: &str, cases: &[&str]) {
    let folder = tempfile::tempdir().unwrap();
    for file in cases.iter().flat_map(|case| [format!("{case}.in"), format!("{case}.out")]) {
        std::fs::write(folder.path().join(file), "1\n").unwrap();
    }
    let output =
        run_on(database_url, &["problems", "upload", "p", folder.path().to_str().unwrap(), "--tenant", tenant]);
    assert!(output.status.success(), "{output:?}");
}

async fn scene() -> TestApp<ApiOnly> {
    let scene = api().await;
    upload(scene.database_url(), "judge", &["small"]);
    scene
}

fn short(changes: &Value) -> Value {
    let mut body = json!({"problem_id": "p", "user_id": "u", "language": "cpp", "source": "int main() {}"});
    body.as_object_mut().unwrap().extend(changes.as_object().unwrap().clone());
    body
}

/// The id that `enqueue_source()` returns for a body, or the SQLSTATE with the error's detail.
async fn by_sql(client: &tokio_postgres::Client, key: &str, body: &Value) -> Result<Value, (String, Value)> {
    let call = "select enqueue_source(b ->> 'problem_id', b ->> 'user_id', b ->> 'language', b ->> 'source', $2, tenant => 'judge',
                                      options => b -> 'options', mode => b ->> 'mode', user_name => b ->> 'user_name')::text
                from cast($1::text as jsonb) b";
    match client.query_one(call, &[&body.to_string(), &key]).await {
        Ok(row) => Ok(json!(row.get::<_, String>(0))),
        Err(error) => {
            let error = error.as_db_error().unwrap();
            Err((error.code().code().to_owned(), serde_json::from_str(error.detail().unwrap_or("null")).unwrap()))
        }
    }
}

#[actix::test]
async fn http_and_sql_store_the_same_text_and_know_each_other_s_keys() {
    let scene = scene().await;
    let client = &scene.database.client;
    let ascii: String = (1..=127_u8).map(char::from).collect();
    for (at, changes) in [
        json!({"source": "", "options": {}}),
        json!({"source": ascii + "é判😀\u{2028}", "language": "GNU C++ 17"}),
        json!({"options": {"stackSize": 512.0, "className": "A\n.0", "Z": false, "n": -999_999_999_999_999_i64}}),
        json!({"mode": "shadow"}),
    ]
    .iter()
    .enumerate()
    {
        let (body, http, sql) = (short(changes), format!("{at}-http"), format!("{at}-sql"));
        let id = scene.submit(&http, &body).await.json()["id"].clone();
        assert_eq!(by_sql(client, &http, &body).await, Ok(id), "{body}");
        let id = by_sql(client, &sql, &body).await.unwrap();
        assert_eq!(scene.submit(&sql, &body).await.json()["id"], id, "{body}");
        let distinct = format!(
            "select count(*), count(distinct (r.body, r.case_count, r.cpu_time_ms, r.compile_time_ms)), min(r.case_count)
             from submissions s join judge_requests r on r.submission_id = s.id join problem_versions v on v.id = r.problem_version
             where idempotency_key like '{at}-%'"
        );
        assert_eq!(rows(client, &distinct).await, ["2 1 1"], "{body}");
    }
}

#[actix::test]
async fn http_and_sql_refuse_the_same_with_the_same_words() {
    let scene = scene().await;
    let client = &scene.database.client;
    for (field, values) in [
        ("problem_id", json!(["unknown", ""])),
        ("language", json!([null, "", "c\"", "c\\", "é", "c\n", "c".repeat(65)])),
        ("source", json!([null, "\n".repeat(51_000)])),
        (
            "options",
            json!([[], "a", {"a": {}}, {"a": null}, {"a": 0.5}, {"a": 1e15}, {"1": 1}, {"a b": 1}, {"a": "x".repeat(505)}]),
        ),
    ] {
        for value in values.as_array().unwrap() {
            let body = short(&json!({field: value}));
            let problem = scene.submit("k", &body).await.problem(422);
            assert_eq!(paths_of(&problem), [format!("$.{field}")]);
            assert_eq!(by_sql(client, "k", &body).await, Err(("22023".to_owned(), problem["problems"].clone())));
        }
    }
    assert_eq!(scene.submit("k", &with("/source", json!("x"))).await.paths(), ["$.source"]);
    assert_eq!(scene.post("/v1/submissions", STRANGER, "k", &short(&json!({}))).await.paths(), ["$.problem_id"]);
    assert_eq!(rows(client, "select count(*) from submission_keys").await, ["0"], "a refusal uses up no key");
}

#[actix::test]
async fn a_retry_is_the_same_submission_after_an_upload_that_leaves_less_room() {
    let scene = scene().await;
    let client = &scene.database.client;
    let room: usize = rows(client, "select source_room from problem_versions").await[0].parse().unwrap();
    let refusal = scene.submit("k", &short(&json!({"source": "x".repeat(room + 1)}))).await.problem(422);
    assert!(refusal["problems"][0]["rule"].as_str().unwrap().contains(&format!("at most {room} bytes")), "{refusal}");
    let largest = short(&json!({"source": "x".repeat(room)}));
    let id = scene.submit("k", &largest).await.json()["id"].clone();

    upload(scene.database_url(), "judge", &["small", "large"]);
    assert_eq!(scene.submit("new", &largest).await.paths(), ["$.source"]);
    let again = scene.submit("k", &largest).await;
    assert_eq!((&again.json()["id"], again.header("idempotency-replayed")), (&id, Some("true")));
    assert_eq!(by_sql(client, "k", &largest).await.as_ref(), Ok(&id));
    for changes in [json!({"source": "y"}), json!({"language": "c"}), json!({"options": {"o2": false}})] {
        let mut other = largest.clone();
        other.as_object_mut().unwrap().extend(changes.as_object().unwrap().clone());
        scene.submit("k", &other).await.problem(409);
        assert_eq!(by_sql(client, "k", &other).await.unwrap_err().0, "23505");
    }
    let newer = scene.submit("new", &short(&json!({}))).await.json()["id"].clone();
    for (id, version) in [(id, 1), (newer, 2)] {
        let read = scene.get(&format!("/v1/submissions/{}", id.as_str().unwrap()), CLIENT).await.json();
        assert_eq!(read["problem_version"], version);
    }
}

#[actix::test]
async fn a_batch_may_mix_the_forms_and_a_refusal_names_its_item() {
    let scene = scene().await;
    let items = [
        short(&json!({"idempotency_key": "a", "problem_id": "unknown"})),
        with("/idempotency_key", json!("b")),
        short(&json!({"idempotency_key": "c", "source": "x".repeat(102_400)})),
        short(&json!({"idempotency_key": "d"})),
        short(&json!({"idempotency_key": "d"})),
    ];
    let answers = scene.act(CLIENT, "/v1/submissions:batch", &json!({"items": items})).await.json()["items"].clone();
    let statuses: Vec<&Value> = answers.as_array().unwrap().iter().map(|answer| &answer["status"]).collect();
    assert_eq!(json!(statuses), json!([422, 202, 422, 202, 202]));
    assert_eq!(paths_of(&answers[0]["problem"]), ["$.items[0].problem_id"]);
    assert_eq!(paths_of(&answers[2]["problem"]), ["$.items[2].source"]);
    let stored = "select idempotency_key, problem_version is null from submissions join judge_requests on submission_id = id order by 1";
    assert_eq!(rows(&scene.database.client, stored).await, ["b t", "d f"]);
}

#[actix::test]
async fn the_sql_function_needs_its_grant_and_keeps_to_the_bound_tenants() {
    let scene = scene().await;
    let client = connect(scene.database_url()).await;
    let role = format!("role_{}", uuid::Uuid::new_v4().simple());
    rows(&client, &format!("create role {role}")).await;
    for (change, expected) in [
        ("select 1".to_owned(), Some("42501")),
        (format!("grant execute on function enqueue_source to {role}"), Some("42501")),
        (format!("insert into enqueue_bindings values ('{role}', 'other')"), Some("42501")),
        (format!("insert into enqueue_bindings values ('{role}', 'judge')"), None),
    ] {
        rows(&client, &format!("reset session authorization; {change}; set session authorization {role}")).await;
        let refusal = by_sql(&client, "k", &short(&json!({}))).await.err();
        assert_eq!(refusal.as_ref().map(|(code, _)| code.as_str()), expected, "{change}");
    }
}

#[actix::test]
async fn odd_display_names_are_repaired_alike_on_every_way() {
    let scene = scene().await;
    let client = &scene.database.client;
    let spaces: String = ('\u{1}'..='\u{3000}').filter(|c| c.is_whitespace() || c.is_control()).collect();
    let long = "李".repeat(199);
    for (at, (given, expected)) in [
        ("Ann Lee\r\n".to_owned(), "Ann Lee".to_owned()),
        (format!("{spaces}Bob{spaces}Mu\u{308}ller"), "Bob Müller".to_owned()),
        (format!("{long}😀😀"), format!("{long}😀")),
        (format!("{long} x"), long.clone()),
    ]
    .into_iter()
    .enumerate()
    {
        let body = |way: &str| short(&json!({"user_id": format!("{at}-{way}"), "user_name": given}));
        assert_eq!(scene.submit(&format!("{at}-http"), &body("http")).await.status, 202);
        by_sql(client, &format!("{at}-sql"), &body("sql")).await.unwrap();
        let call = "select enqueue($1::text::jsonb, $2::text, 'p', $2, user_name => $3)";
        client.execute(call, &[&submission()["request"].to_string(), &format!("{at}-long"), &given]).await.unwrap();
        let names = rows(client, &format!("select name from display_names where id like '{at}-%'")).await;
        assert_eq!(names, [expected.as_str(); 3]);
    }
    let cut = r#"{"problem_id":"p","user_id":"u","language":"c","source":"","user_name":"a\u0000b\ud83d","problem_name":"\n"}"#;
    let options = read_submission(cut, "k", &["default".to_owned()]).unwrap().options;
    assert_eq!((options.user_name.as_deref(), options.problem_name), (Some("a b\u{fffd}"), None));
}

#[actix::test]
async fn a_request_that_cannot_work_is_accepted_with_warnings_wherever_it_is_shown() {
    let scene = scene().await;
    let hopeless = with("/request/test/cases", json!([]));
    let answer = scene.submit("k", &hopeless).await.json();
    let (id, warnings) = (answer["id"].as_str().unwrap(), &answer["warnings"]);
    assert_eq!((warnings.as_array().unwrap().len(), &warnings[0]["path"]), (1, &json!("$.request.test.cases")));
    assert_eq!(&scene.submit("k", &hopeless).await.json()["warnings"], warnings);
    assert_eq!(&scene.get(&format!("/v1/submissions/{id}"), CLIENT).await.json()["warnings"], warnings);
    let message = warnings[0]["message"].as_str().unwrap();
    assert!(scene.page(&session_of(ADMIN), &format!("submissions/{id}")).await.text.contains(message));
    let shown = run_on(scene.database_url(), &["submissions", "show", id, "--tenant", "judge"]).stdout;
    assert!(String::from_utf8(shown).unwrap().contains(message));
    assert_eq!(scene.submit("sound", &short(&json!({}))).await.json().get("warnings"), None);
}

#[actix::test]
async fn the_command_submits_a_file_and_waits_for_the_verdict_with_the_names_of_the_cases() {
    let relay = &TestApp::builder().by_hand().await;
    let url = relay.database.stores.database_url.clone();
    upload(&url, TENANT, &["first", "second"]);
    let folder = tempfile::tempdir().unwrap();
    let file = |name: &str| {
        std::fs::write(folder.path().join(name), "public class Sum {} // verdict: wa").unwrap();
        folder.path().join(name).to_str().unwrap().to_owned()
    };
    let java = file("Sum.java");
    let unknown = file("sum.x");
    let submit = |arguments: &str| {
        let output = run(&relay.database, &format!("submissions submit {arguments}").split(' ').collect::<Vec<_>>());
        (output.status.code().unwrap(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
    };
    for (arguments, expected) in [
        (java.clone(), "pass --problem and --user"),
        (format!("{unknown} --problem p --user ann"), "pass --language"),
        (format!("{java} --problem q --user ann"), "--problem must name an uploaded problem"),
    ] {
        let (code, said) = submit(&arguments);
        assert!(code == 1 && said.contains(expected), "{said}");
    }

    let arguments = format!("{java} --problem p --user ann --option stackSize=512 --contest spring --key k");
    let command = format!("submissions submit {arguments} --wait");
    let same_url = url.clone();
    let waiting = std::thread::spawn(move || run_on(&same_url, &command.split(' ').collect::<Vec<_>>()));
    relay.until("select count(*) from submissions where contest_id = 'spring'", "1").await;
    let environment = relay.database.row("select body::json #>> '{judge,user,environment}' from judge_requests").await;
    assert_eq!(environment, r#"{"language":"java","options":{"className":"Sum","stackSize":512}}"#);
    upload(&url, TENANT, &["renamed"]);
    relay.run_until_settled().await;
    let output = waiting.join().unwrap();
    let said = String::from_utf8(output.stdout).unwrap();
    assert!(output.status.success() && said.contains("\nverdict: wrong_answer\n") && said.contains("second"), "{said}");

    let (_, said) = submit(&format!("{java} --problem p --user ann --key gone --json"));
    let id = serde_json::from_str::<Value>(&said).unwrap()["id"].as_str().unwrap().to_owned();
    assert!(run(&relay.database, &["cancel", &id]).status.success());
    let (code, said) = submit(&format!("{java} --problem p --user ann --key gone --wait"));
    assert!(code == 1 && said.contains("cancelled"), "{said}");
}

#[actix::test]
async fn another_language_is_refused_with_the_list() {
    let scene = scene().await;
    let client = &scene.database.client;
    let in_c = short(&json!({"language": "c"}));
    let earlier = scene.submit("earlier", &in_c).await.json()["id"].clone();
    let example = concat!(env!("CARGO_MANIFEST_DIR"), "/docs/examples/largest");
    assert!(run_on(scene.database_url(), &["problems", "upload", "p", example, "--tenant", "judge"]).status.success());

    let problems =
        json!([{"path": "$.language", "rule": "must be one that the problem takes: cpp, java, pypy, python"}]);
    assert_eq!(scene.submit("later", &in_c).await.json()["problems"], problems);
    assert_eq!(by_sql(client, "later", &in_c).await, Err(("22023".to_owned(), problems)));
    assert_eq!(scene.submit("earlier", &in_c).await.json()["id"], earlier);
    assert_eq!(by_sql(client, "earlier", &in_c).await, Ok(earlier));
    assert!(scene.submit("later", &short(&json!({"language": "C++"}))).await.json()["id"].is_string());
}
