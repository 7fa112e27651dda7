//! Error responses that many routes share in the OpenAPI document, defined once so that they are described alike.

use std::collections::BTreeMap;

use utoipa::IntoResponses;
use utoipa::openapi::{ContentBuilder, Ref, RefOr, Response, ResponseBuilder};

use super::error::PROBLEM_JSON;

fn problem(description: &str) -> RefOr<Response> {
    let details = ContentBuilder::new().schema(Some(Ref::from_schema_name("ProblemDetails"))).build();
    ResponseBuilder::new().description(description).content(PROBLEM_JSON, details).build().into()
}

/// Defines a type to list in a route's `responses`.
macro_rules! shared {
    ($($(#[$about:meta])+ $name:ident { $($status:literal $description:literal)+ })+) => {$(
        $(#[$about])+
        pub(super) struct $name;

        impl IntoResponses for $name {
            fn responses() -> BTreeMap<String, RefOr<Response>> {
                BTreeMap::from([$(($status.to_owned(), problem($description))),+])
            }
        }
    )+};
}

shared! {
    /// Of routes with the parameter `wait`.
    WithWait {
        "401" "No valid token"
        "503" "PostgreSQL does not answer, too many waits are open, or the replica shuts down; repeat after Retry-After"
    }
    /// For routes that need a token.
    WithToken {
        "401" "No valid token"
        "503" "PostgreSQL does not answer"
    }
    /// For the start of a run.
    ForRuns {
        "403" "The role may not submit"
        "409" "The judge or a replica does not support runs"
        "422" "The request is invalid; all problems are listed"
        "429" "The tenant or the user has too many unfinished runs; repeat after Retry-After"
    }
    /// For routes that viewers may use.
    ForViewers {
        "401" "No valid token"
        "403" "The role may not see it"
        "503" "PostgreSQL does not answer"
    }
    /// For routes that operators may use.
    ForOperators {
        "401" "No valid token"
        "403" "Not an operator"
        "503" "PostgreSQL does not answer"
    }
    /// For the controls that all tenants share.
    ForSharedControls {
        "401" "No valid token"
        "403" "The token lacks the right shared_controls"
        "503" "PostgreSQL does not answer"
    }
    /// For routes that take a JSON body.
    WithBody {
        "400" "The body is not JSON"
        "408" "The body came too slowly"
        "413" "Too large"
        "415" "Not declared as JSON, or compressed"
        "503" "PostgreSQL does not answer, or too many bodies are in progress; send it again after Retry-After"
    }
}
