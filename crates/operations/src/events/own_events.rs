//! Publishing the judge's own events. The SQL function `write_own_event` has the rules, which `publish()` shares.

use std::sync::{Arc, LazyLock};

use judge_relay_base::fair_semaphore::FairSemaphore;
use judge_relay_store::StoreError;
use judge_relay_store::events::own_events::{self, Committed, NewEvent, Written};
use serde_json::value::RawValue;

use crate::common::command::Input;
use crate::{InvalidField, OperationError, Outcome, Session, command};

/// Concurrent writes. They share their few connections with all reads and the dashboard.
static WRITE_SLOTS: LazyLock<Arc<FairSemaphore>> = LazyLock::new(|| FairSemaphore::new(2));

command! {
    /// One of your own events.
    #[schema(as = OwnEventBody)]
    pub struct PublishEvent {
        /// The kind of object that changed. The name `submission` is reserved.
        #[schema(example = "contest", min_length = 1, max_length = 128)]
        pub aggregate_type: String,
        /// The ID of the object that the event is about.
        #[schema(example = "42", min_length = 1, max_length = 128)]
        pub aggregate_id: String,
        /// What happened. The names of the service's built-in event types are reserved.
        #[schema(example = "RegistrationClosed", min_length = 1, max_length = 128)]
        pub event_type: String,
        /// A JSON object of up to 65,536 bytes, nested up to 32 levels deep.
        #[schema(value_type = std::collections::BTreeMap<String, serde_json::Value>)]
        pub payload: Box<RawValue>,
        /// The version of the payload's format. The default is 1.
        #[schema(minimum = 1, maximum = 32767)]
        pub schema_version: Option<i32>,
    }
}

/// Commits an event. Also returns whether an earlier call with this idempotency key has committed it.
pub async fn publish(
    session: Session<'_>,
    key: Result<String, InvalidField>,
    input: Input<PublishEvent>,
) -> Outcome<(Committed, bool)> {
    let (command, idempotency_key) = input.validated(|command, validation| {
        validation.id("$.aggregate_type", Some(&command.aggregate_type));
        validation.id("$.aggregate_id", Some(&command.aggregate_id));
        validation.id("$.event_type", Some(&command.event_type));
        (command, key.map_err(|problem| validation.report(&problem.path, problem.rule)).unwrap_or_default())
    })?;
    let PublishEvent { aggregate_type, aggregate_id, event_type, payload, schema_version } = command;
    let (payload, schema_version) = (payload.get(), schema_version.unwrap_or(1).into());
    let event = NewEvent { aggregate_type, aggregate_id, event_type, payload, schema_version, idempotency_key };
    let slot = WRITE_SLOTS.acquire(session.tenant, session.store_limit).await;
    let slot = slot.map_err(|refusal| StoreError::of_queue(refusal, session.store_limit))?;
    let written = session.store(own_events::write(session.pool, session.tenant, &event)).await?;
    slot.note_completed();
    match written {
        Written::New(event) => Ok((event, false)),
        Written::Repeated(event) => Ok((event, true)),
        Written::KeyTaken(other) => Err(OperationError::KeyTaken("Event", other.event_id)),
        Written::Invalid { problems } => {
            let path = |name| if name == "tenant" { "query tenant".to_owned() } else { format!("$.{name}") };
            let invalid = |(name, rule): (String, String)| InvalidField::new(path(name), rule);
            Err(OperationError::Invalid(problems.into_iter().map(invalid).collect()))
        }
    }
}
