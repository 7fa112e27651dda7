//! A service with the real judger, used as a course site uses it.

use serde_json::{Value, json};
use uuid::Uuid;

use super::app::{Processes, TestApp};
use super::database::{TestDatabase, until};
use super::problems::{upload_zip, zip_of};

/// The input of the secret case of the problem `echo`.
pub const SECRET: &str = "swordfish";

/// It has the tokens `client`, `viewer` and `operator`, and the problem `echo`.
pub async fn course_site(languages: &str) -> TestApp<Processes> {
    course_site_with(languages, &[]).await
}

/// The same with further variables.
pub async fn course_site_with(languages: &str, variables: &[(&str, &str)]) -> TestApp<Processes> {
    let builder = TestApp::builder().judger(languages).variable("JUDGE_RELAY_WEBHOOK_ALLOW", "127.0.0.1");
    let site = builder.variables(variables).log("info").serve().await;
    let tokens = "insert into api_tokens (token_hash, name, tenant, role)
                  select sha256(role::bytea), role, 'default', role
                  from unnest(array['client', 'viewer', 'operator']) role";
    site.database.execute(tokens).await;
    upload_echo(&site.database, json!({"policy": "all"})).await;
    site
}

/// Uploads the problem `echo`, whose answer is its input twice. It has one sample and one secret case.
pub async fn upload_echo(database: &TestDatabase, options: Value) {
    let zip = zip_of(&[
        ("sample1.in", "hello\n".to_owned()),
        ("sample1.out", "hello hello\n".to_owned()),
        ("secret1.in", format!("{SECRET}\n")),
        ("secret1.out", format!("{SECRET} {SECRET}\n")),
    ]);
    upload_zip(&database.pool, "default", "echo", &zip, serde_json::from_value(options).unwrap()).await.unwrap();
}

/// Submits a Python program for `echo`, and returns its id once it is judged.
pub async fn judge_echo(site: &TestApp<Processes>, source: &str) -> String {
    let submit = format!("select enqueue_source('echo', 'ann', 'python', $${source}$$, '{}')", Uuid::new_v4());
    let id = site.database.row(&submit).await;
    until(&site.database.client, &format!("select state from submissions where id = '{id}'"), "judged").await;
    id
}

/// The content type of [`form_of`].
pub const FORM_TYPE: &str = "multipart/form-data; boundary=next-file";

/// A multipart body with these files, by the names of their fields.
pub fn form_of(files: &[(&str, &[u8])]) -> Vec<u8> {
    let mut body = Vec::new();
    for (name, content) in files {
        let head = format!("Content-Disposition: form-data; name=\"{name}\"; filename=\"Übung 1/sent-name\"");
        body.extend([b"--next-file\r\n", head.as_bytes(), b"\r\n\r\n", content, b"\r\n"].concat());
    }
    body.extend(b"--next-file--\r\n");
    body
}
