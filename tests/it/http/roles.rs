//! Every address for operators: who may call it, and the command that does the same from a shell.
//!
//! What each of them does is the other files' subject.

use std::collections::BTreeSet;
use std::process::Command;

use judge_relay_api::endpoints;
use judge_relay_operations::operator::tokens::Role;

use super::{api, token_row};

/// Method and address, the least role that may call it, and the command that does the same. A new address needs its line here, and so its
/// command.
const ADDRESSES: &[(&str, &str, Role, &str)] = &[
    ("POST", "/v1/admin/submissions:redrive", Role::Operator, "redrive"),
    ("POST", "/v1/admin/submissions:cancel", Role::Operator, "cancel"),
    ("POST", "/v1/admin/submissions:exclude", Role::Operator, "exclude"),
    ("POST", "/v1/admin/submissions:include", Role::Operator, "include"),
    ("POST", "/v1/admin/submissions/{id}:redrive", Role::Operator, "redrive"),
    ("POST", "/v1/admin/submissions/{id}:rejudge", Role::Operator, "rejudge submission"),
    ("POST", "/v1/admin/submissions/{id}:cancel", Role::Operator, "cancel"),
    ("POST", "/v1/admin/submissions/{id}:exclude", Role::Operator, "exclude"),
    ("POST", "/v1/admin/submissions/{id}:include", Role::Operator, "include"),
    ("GET", "/v1/admin/submissions/{id}/judgings", Role::Viewer, "submissions show"),
    ("GET", "/v1/admin/submissions/{id}/webhooks", Role::Viewer, "submissions show"),
    ("GET", "/v1/admin/submissions/{id}/request", Role::Operator, "submissions show"),
    ("GET", "/v1/admin/submissions/{id}/source", Role::Operator, "submissions show"),
    ("GET", "/v1/admin/submissions/{id}/report", Role::Operator, "submissions show"),
    ("POST", "/v1/admin/dead-letters:redrive", Role::Operator, "redrive"),
    ("POST", "/v1/admin/dead-letters:dismiss", Role::Operator, "dead-letters dismiss"),
    ("GET", "/v1/admin/dead-letters", Role::Viewer, "dead-letters list"),
    ("GET", "/v1/admin/dead-letters/{id}", Role::Viewer, "dead-letters show"),
    ("GET", "/v1/admin/dead-letter-groups", Role::Viewer, "dead-letters groups"),
    ("GET", "/v1/admin/quarantine", Role::Viewer, "quarantine list"),
    ("POST", "/v1/admin/quarantine:skip", Role::Operator, "quarantine skip"),
    ("POST", "/v1/admin/quarantine/{id}:repair", Role::Operator, "quarantine repair"),
    ("GET", "/v1/admin/quarantine/{id}", Role::Viewer, "quarantine show"),
    ("POST", "/v1/admin/rejudge-batches", Role::Operator, "rejudge batch"),
    ("GET", "/v1/admin/rejudge-batches", Role::Viewer, "rejudge list"),
    ("POST", "/v1/admin/rejudge-batches/{id}:pause", Role::Operator, "rejudge pause"),
    ("POST", "/v1/admin/rejudge-batches/{id}:resume", Role::Operator, "rejudge resume"),
    ("POST", "/v1/admin/rejudge-batches/{id}:cancel", Role::Operator, "rejudge cancel"),
    ("POST", "/v1/admin/rejudge-batches/{id}:apply", Role::Operator, "rejudge apply"),
    ("GET", "/v1/admin/rejudge-batches/{id}/differences", Role::Viewer, "rejudge diff"),
    ("GET", "/v1/admin/rejudge-batches/{id}/items", Role::Viewer, "rejudge items"),
    ("POST", "/v1/admin/rejudge-batches/{id}/items:cancel", Role::Operator, "rejudge cancel-items"),
    ("GET", "/v1/admin/rejudge-batches/{id}", Role::Viewer, "rejudge show"),
    ("GET", "/v1/admin/problems", Role::Viewer, "problems list"),
    ("GET", "/v1/admin/problems/{problem_id}", Role::Viewer, "problems show"),
    ("PUT", "/v1/admin/problems/{problem_id}", Role::Operator, "problems upload"),
    ("PATCH", "/v1/admin/problems/{problem_id}", Role::Operator, "problems set"),
    ("DELETE", "/v1/admin/problems/{problem_id}", Role::Operator, "problems delete"),
    ("POST", "/v1/admin/problems/{problem_id}/versions/{number}:restore", Role::Operator, "problems restore"),
    ("GET", "/v1/admin/problems/{problem_id}/cases/{number}", Role::Operator, "problems case"),
    ("GET", "/v1/admin/problems/{problem_id}/zip", Role::Operator, "problems download"),
    ("POST", "/v1/admin/problems/{problem_id}/verifications", Role::Operator, "problems verify"),
    ("POST", "/v1/admin/problems/{problem_id}/verifications:stop", Role::Operator, "problems verify"),
    ("GET", "/v1/admin/problems/{problem_id}/deletion", Role::Viewer, "problems delete"),
    ("POST", "/v1/admin/problems/{problem_id}/gradings", Role::Operator, "submissions submit"),
    ("GET", "/v1/admin/gradings", Role::Viewer, "gradings list"),
    ("GET", "/v1/admin/problems/{problem_id}/gradings/report", Role::Operator, "gradings show"),
    ("POST", "/v1/admin/problems/{problem_id}/gradings/gradebook", Role::Operator, "gradings show"),
    ("POST", "/v1/admin/problems/{problem_id}/gradings/confirmation", Role::Operator, "gradings show"),
    ("POST", "/v1/admin/problems/{problem_id}/gradings/rejudge", Role::Operator, "gradings show"),
    ("DELETE", "/v1/admin/problems/{problem_id}/gradings/students", Role::Operator, "gradings delete"),
    ("DELETE", "/v1/admin/problems/{problem_id}/gradings", Role::Operator, "gradings delete"),
    ("GET", "/v1/admin/verifications/{id}", Role::Operator, "problems verify"),
    ("POST", "/v1/admin/verifications/{id}:stop", Role::Operator, "problems verify"),
    ("POST", "/v1/admin/verifications/{id}:store-time-limit", Role::Operator, "problems verify"),
    ("POST", "/v1/admin/event-replays", Role::Operator, "events replay"),
    ("GET", "/v1/admin/event-replays", Role::Viewer, "events list"),
    ("POST", "/v1/admin/event-replays/{id}:cancel", Role::Operator, "events cancel"),
    ("GET", "/v1/admin/event-replays/{id}", Role::Viewer, "events show"),
    ("GET", "/v1/admin/statistics", Role::Viewer, "statistics"),
    ("GET", "/v1/admin/lanes", Role::Viewer, "lanes list"),
    ("POST", "/v1/admin/lanes/{name}:pause", Role::Operator, "lanes pause"),
    ("POST", "/v1/admin/lanes/{name}:resume", Role::Operator, "lanes resume"),
    ("PATCH", "/v1/admin/lanes/{name}", Role::Operator, "lanes set"),
    ("GET", "/v1/admin/actors", Role::Viewer, "actors list"),
    ("POST", "/v1/admin/actors/{name}:restart", Role::Operator, "actors restart"),
    ("POST", "/v1/admin/actors/{name}:crash", Role::Operator, "actors crash"),
    ("GET", "/v1/admin/outbox", Role::Viewer, "outbox summary"),
    ("GET", "/v1/admin/outbox/rows", Role::Viewer, "outbox list"),
    ("GET", "/v1/admin/outbox/rows/{id}", Role::Viewer, "outbox show"),
    ("GET", "/v1/admin/streams", Role::Viewer, "streams"),
    ("GET", "/v1/admin/cutover", Role::Viewer, "cutover show"),
    ("PATCH", "/v1/admin/cutover", Role::Operator, "cutover set"),
    ("GET", "/v1/admin/cutover/differences", Role::Viewer, "cutover report"),
    ("GET", "/v1/admin/readers", Role::Viewer, "readers list"),
    ("DELETE", "/v1/admin/readers/{name}", Role::Operator, "readers forget"),
    ("GET", "/v1/admin/instances", Role::Viewer, "instances"),
    ("GET", "/v1/admin/data-losses", Role::Viewer, "data-loss list"),
    ("GET", "/v1/admin/data-losses/{id}/submissions", Role::Viewer, "data-loss show"),
    ("GET", "/v1/admin/audit", Role::Viewer, "audit"),
    ("GET", "/v1/admin/sources.zip", Role::Operator, "sources"),
    ("POST", "/v1/admin/users:disqualify", Role::Operator, "disqualify"),
    ("POST", "/v1/admin/users:reinstate", Role::Operator, "reinstate"),
    ("GET", "/v1/admin/disqualifications", Role::Viewer, "disqualifications"),
    ("POST", "/v1/admin/users:erase", Role::Admin, "erase"),
    ("POST", "/v1/admin/webhooks", Role::Admin, "webhooks create"),
    ("GET", "/v1/admin/webhooks", Role::Admin, "webhooks list"),
    ("POST", "/v1/admin/webhooks/{name}:enable", Role::Admin, "webhooks enable"),
    ("POST", "/v1/admin/webhooks/{name}:disable", Role::Admin, "webhooks disable"),
    ("POST", "/v1/admin/webhooks/{name}:test", Role::Admin, "webhooks test"),
    ("POST", "/v1/admin/webhooks/{name}:rotate", Role::Admin, "webhooks rotate"),
    ("POST", "/v1/admin/webhooks/{name}:repeat", Role::Admin, "webhooks repeat"),
    ("POST", "/v1/admin/webhooks/{name}:discard", Role::Admin, "webhooks discard"),
    ("GET", "/v1/admin/webhooks/{name}/deliveries", Role::Admin, "webhooks deliveries"),
    ("GET", "/v1/admin/webhooks/{name}", Role::Admin, "webhooks show"),
    ("PATCH", "/v1/admin/webhooks/{name}", Role::Admin, "webhooks set"),
    ("DELETE", "/v1/admin/webhooks/{name}", Role::Admin, "webhooks delete"),
    ("POST", "/v1/admin/tokens", Role::Admin, "tokens make"),
    ("GET", "/v1/admin/tokens", Role::Admin, "tokens list"),
    ("POST", "/v1/admin/tokens/{name}:rotate", Role::Admin, "tokens rotate"),
    ("PATCH", "/v1/admin/tokens/{name}", Role::Admin, "tokens set"),
    ("DELETE", "/v1/admin/tokens/{name}", Role::Admin, "tokens revoke"),
];

/// Whoever reads and lists submissions does it at an address that is not for operators alone.
const OTHER_READS: [(&str, &str); 4] = [
    ("/v1/status", "status"),
    ("/v1/submissions", "submissions list"),
    ("/v1/submissions:count", "submissions count"),
    ("/v1/submissions/{id}", "submissions show"),
];

#[test]
fn every_address_for_operators_has_its_command() {
    let listed: BTreeSet<(String, &str)> =
        ADDRESSES.iter().map(|(method, path, ..)| ((*method).to_owned(), *path)).collect();
    let endpoints = endpoints();
    let served = endpoints.iter().filter(|endpoint| endpoint.path.starts_with("/v1/admin/"));
    assert_eq!(served.map(|endpoint| (endpoint.method.to_string(), &*endpoint.path)).collect::<BTreeSet<_>>(), listed);
    let commands: BTreeSet<&str> =
        ADDRESSES.iter().map(|(.., command)| *command).chain(OTHER_READS.map(|(_, command)| command)).collect();
    for command in commands {
        let help =
            Command::new(env!("CARGO_BIN_EXE_judge-relay")).args(command.split(' ')).arg("--help").output().unwrap();
        let said = String::from_utf8_lossy(&help.stdout);
        // Between them are options that every one of them needs.
        let usage: Vec<&str> =
            said.lines().find(|line| line.starts_with("Usage: ")).unwrap_or_default().split(' ').collect();
        assert!(help.status.success() && command.split(' ').all(|word| usage.contains(&word)), "{command}: {help:?}");
    }
}

/// These names do not exist, so an authorised call changes nothing.
fn filled(path: &str) -> String {
    let path = path.replace("{id}", "01890000-0000-7000-8000-000000000000");
    path.replace("{name}", "nobody").replace("{problem_id}", "nobody").replace("{number}", "1")
}

#[actix::test]
async fn every_address_for_operators_lets_in_those_roles_that_it_is_for() {
    let scene = api().await;
    for role in Role::ALL {
        let token = format!("token of a {}", role.as_str());
        token_row(&scene.pool, &token, "roles", role.as_str()).await.expect("a token");
        for (method, path, least, _) in ADDRESSES {
            let body = if *method == "GET" { "" } else { "{}" };
            let answer = scene.send(method, &filled(path), &token, &[], body).await;
            if role as u8 >= *least as u8 {
                assert!(
                    ![401, 403, 500, 503].contains(&answer.status) || path.ends_with("streams"),
                    "{role:?} {method} {path}: {answer:?}"
                );
            } else {
                answer.problem(403);
            }
        }
    }
}
