//! A client's cancel either leaves a rejudge alone, or the operator learns of it.

use serde_json::{Value, json};

use crate::harness::database::{rows, until};
use crate::harness::site::Site;

fn notices(site: &Site) -> Vec<Value> {
    let output = site.service.command(&["status", "--json"]).output().unwrap();
    let status: Value = serde_json::from_slice(&output.stdout).unwrap();
    status["problems"].as_array().unwrap().iter().filter(|one| one["code"] == "rejudge_cancelled").cloned().collect()
}

#[actix::test]
async fn a_cancelled_rejudge_is_named() {
    let site = Site::start("python").await;
    let id = site.judge("").await;
    let other = site.judge("").await;
    site.print(&["lanes", "pause", "rejudge"]);
    site.print(&["rejudge", "batch", "--problem", "echo"]);
    until(&site.database, "select min(generation) from submissions", "2").await;
    let cancel = format!("/v1/submissions/{id}:cancel");
    site.post("client", &format!("{cancel}?only_unjudged=yes"), &json!({}), 422).await;
    site.post("client", &format!("{cancel}?only_unjudged=true"), &json!({}), 409).await;
    site.print(&["cancel", &other]);
    assert!(notices(&site).is_empty());

    assert_eq!(site.post("client", &cancel, &json!({}), 200).await["state"], "judged");
    let batch = rows(&site.database, "select id from rejudge_batches").await.remove(0);
    let named = site.read("viewer", &format!("/v1/admin/rejudge-batches/{batch}")).await["cancelled_by_client"].take();
    assert_eq!(named["submissions"], json!([id]));
    let command = named["command"].as_str().unwrap();
    assert!(site.print(&["rejudge", "show", &batch]).contains(command));
    assert!(site.get("viewer", &format!("/dashboard/rejudges/{batch}")).await.text.contains(command));
    // As release 0.3.0 records it.
    rows(&site.database, "update operator_actions set details = details - 'by_client'").await;
    assert!(notices(&site)[0]["text"].as_str().unwrap().ends_with(command));

    site.print(&["lanes", "resume", "rejudge"]);
    site.print(&command.split(' ').skip(1).collect::<Vec<_>>());
    until(&site.database, "select max(verdict_generation) from submissions", "3").await;
    assert!(notices(&site).is_empty());
}
