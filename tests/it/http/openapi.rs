//! The names that generated clients depend on. `tests/clients` validates the document and runs such clients.

use std::collections::BTreeSet;

#[test]
fn every_operation_has_an_id_of_its_own() {
    let (document, mut ids) = (judge_relay_api::document(), BTreeSet::new());
    for operation in document["paths"].as_object().unwrap().values().flat_map(|item| item.as_object().unwrap().values())
    {
        let id = operation["operationId"].as_str().unwrap();
        assert!(ids.insert(id), "two routes are called {id}");
    }
    for id in ["create_submission", "get_submission", "list_submissions", "get_status", "admin_pause_rejudge_batch"] {
        assert!(ids.contains(id), "{id}: {ids:?}");
    }
}
