//! The events in the OpenAPI document: the payload of each type, and the request that a webhook endpoint gets.
//!
//! The store serialises [`JudgedData`], and writes the other fields and payloads in SQL.
//! `tests/clients/test_schemas.py` compares real ones with these types.
#![expect(dead_code, reason = "only for the OpenAPI document")]

use judge_relay_protocol::webhook::TEST_EVENT;
use judge_relay_store::delivery::transitions::JudgedData;
use serde_json::{Value, json};
use utoipa::{PartialSchema, ToSchema};
use uuid::Uuid;

/// The submission is being sent to the judge. There's one of these events for each attempt.
#[derive(ToSchema)]
struct SubmissionData {
    /// The submission's tenant.
    tenant: String,
    /// Its ID.
    submission_id: Uuid,
    /// Your own ID for the submission.
    external_id: Option<String>,
    /// The submission's generation, which starts at 1 and goes up with each rejudge.
    generation: i32,
    /// The event's position among the submission's events.
    sequence: i64,
    /// True if the user has been erased and the event was blanked. In that case, `user_id` and `verdict` are empty, and
    /// earlier verdicts, scores and measurements are null or missing.
    #[schema(nullable = false)]
    erased: Option<bool>,
}

/// The service has stopped trying to judge the submission until an operator redrives it.
#[derive(ToSchema)]
struct ParkedData {
    /// The category of the cause.
    cause: String,
    /// A human-readable description of the cause.
    message: String,
    /// The verdict from an earlier generation that still stands.
    standing_verdict: Option<String>,
    /// The generation of `standing_verdict`.
    standing_verdict_generation: Option<i32>,
    /// The score that goes with `standing_verdict`, if there is one.
    standing_score: Option<f64>,
    /// The problem's maximum score for that verdict.
    standing_max_score: Option<f64>,
}

/// The submission or its rejudge was canceled. If `change` is present, the submission was excluded or included instead.
#[derive(ToSchema)]
struct CancelledData {
    /// `cancelled`, or `judged` if the submission still has a verdict. With `change`, it can be any state.
    state: String,
    /// The verdict from an earlier generation that still stands.
    standing_verdict: Option<String>,
    /// The generation of `standing_verdict`.
    standing_verdict_generation: Option<i32>,
    /// The score that goes with `standing_verdict`, if there is one.
    standing_score: Option<f64>,
    /// The problem's maximum score for that verdict.
    standing_max_score: Option<f64>,
    /// `excluded` or `included`. When this field is present, the event's `generation` doesn't stand for a new judging.
    change: Option<String>,
    /// Whether the verdict is excluded from now on, which means that it doesn't count. Only present with `change`.
    excluded: Option<bool>,
    /// Only present with `change`.
    user_id: Option<String>,
    /// Only present with `change`.
    problem_id: Option<String>,
    /// Only present with `change`.
    contest_id: Option<String>,
    /// Only present with `change`.
    course_id: Option<String>,
}

/// An administrator is testing the endpoint. This event isn't retried, and it doesn't appear in the feed.
#[derive(ToSchema)]
struct TestData {
    /// The endpoint's name.
    endpoint: String,
}

/// Adds a webhook for each event type, and the schema of its payload, such as `SubmissionJudgedData`.
pub(super) fn add_to(document: &mut Value) {
    let payloads = [
        ("SubmissionJudging", json!(SubmissionData::schema())),
        ("SubmissionJudged", of_submission::<JudgedData<'_>>()),
        ("SubmissionParked", of_submission::<ParkedData>()),
        ("SubmissionCancelled", of_submission::<CancelledData>()),
        (TEST_EVENT, json!(TestData::schema())),
    ];
    let event = json!({"$ref": "#/components/schemas/Event"});
    for (name, payload) in payloads {
        let data = json!({"$ref": format!("#/components/schemas/{name}Data")});
        let typed = json!({"type": "object", "properties": {"type": {"const": name}, "data": data}});
        document["webhooks"][name] = webhook(name, &payload["description"], json!({"allOf": [event, typed]}));
        document["components"]["schemas"][format!("{name}Data")] = payload;
    }
    let own = json!("An event that your backend published, with the type and payload that it chose.");
    document["webhooks"]["OwnEvent"] = webhook("OwnEvent", &own, event);
}

/// The fields of `T`, and those that every event of a submission has.
fn of_submission<T: PartialSchema>() -> Value {
    let (mut schema, common) = (json!(T::schema()), json!(SubmissionData::schema()));
    for (name, field) in common["properties"].as_object().into_iter().flatten() {
        schema["properties"][name] = field.clone();
    }
    schema["required"] =
        [&common, &schema].iter().filter_map(|one| one["required"].as_array()).flatten().cloned().collect();
    schema
}

fn webhook(name: &str, summary: &Value, body: Value) -> Value {
    let header = |name: &str, description: &str| json!({"name": name, "in": "header", "required": true, "description": description, "schema": {"type": "string"}});
    json!({"post": {
        "operationId": format!("on{name}"),
        // With a tag of any route, openapi-generator would overwrite the class of those routes.
        "tags": ["receiver"],
        "summary": summary,
        "description": "The service sends this request to your endpoint and signs it according to the \
            Standard Webhooks specification.",
        "parameters": [
            header("webhook-id", "The event's ID, which is the same in every request for this event"),
            header("webhook-timestamp", "The time of this request, in Unix seconds"),
            header(
                "webhook-signature",
                "One signature for each valid secret, separated by spaces. Each is in Base64, prefixed with `v1,`",
            ),
        ],
        "requestBody": {"required": true, "content": {"application/json": {"schema": body}}},
        "responses": {
            "2XX": {"description": "You've stored the event, you've already seen it, or you don't need it"},
            "410": {"description": "The service disables the endpoint"},
            "429": {"description": "The service retries the event and sends the endpoint fewer concurrent requests"},
            "default": {
                "description": "The service retries the event. If you send `Retry-After`, it pauses the whole endpoint \
                    for that long",
            },
        },
    }})
}
