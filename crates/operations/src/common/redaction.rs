//! Removes foreign text from what a caller reads: errors of the controller, the judgers and the stores, and panic messages.
//!
//! Such text can quote programs, addresses and credentials. Text about one submission is for the operators of its tenant. Text about the
//! service may stem from any tenant, so it is for the environment's administrator only.

use judge_relay_store::delivery::controller::status::ControllerStatus;
use judge_relay_store::delivery::instances::actors::{ActorSnapshot, InstanceActors};
use judge_relay_store::events::quarantine::Quarantined;
use judge_relay_store::events::webhooks::WebhookAttempt;
use judge_relay_store::events::webhooks::deliveries::{SubmissionWebhook, WebhookDelivery};
use judge_relay_store::events::webhooks::endpoints::WebhookEndpoint;
use judge_relay_store::operator::dead_letters::{DeadLetter, Group};
use judge_relay_store::operator::rejudge_batches::BatchRow;
use judge_relay_store::operator::rejudge_batches::differences::Difference;
use judge_relay_store::operator::rejudge_batches::items::Item;
use judge_relay_store::reports::journey::Journey;
use judge_relay_store::reports::outbox_reads::{OutboxPage, WholeOutboxRow};
use judge_relay_supervision::{ActorStatus, PassOutcome};

use crate::delivery::self_test::Arrival;
use crate::operator::dead_letters::DeadLetterDetails;

/// Whose foreign text a reader may see.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Clearance {
    Nothing,
    OwnTenant,
    Everything,
}

impl Clearance {
    fn tenant_text(self, text: Option<&mut String>) {
        self.replace_below(Clearance::OwnTenant, text, "the error text is shown to operators only");
    }

    /// Replaces text about the service.
    pub fn service_text(self, text: Option<&mut String>) {
        self.replace_below(Clearance::Everything, text, "the error text is in the service's log");
    }

    fn replace_below(self, needed: Clearance, text: Option<&mut String>, own_sentence: &str) {
        if let Some(text) = text.filter(|_| self < needed) {
            own_sentence.clone_into(text);
        }
    }

    /// The value as a reader with this clearance may see it.
    pub fn view<T: Redact>(self, mut value: T) -> T {
        value.redact(self);
        value
    }
}

/// A value with foreign text.
pub trait Redact {
    /// Puts a sentence of our own in place of each text that the reader may not see.
    fn redact(&mut self, clearance: Clearance);
}

impl<T: Redact> Redact for Vec<T> {
    fn redact(&mut self, clearance: Clearance) {
        self.iter_mut().for_each(|item| item.redact(clearance));
    }
}

impl<T: Redact> Redact for Option<T> {
    fn redact(&mut self, clearance: Clearance) {
        self.iter_mut().for_each(|item| item.redact(clearance));
    }
}

impl Redact for Journey {
    fn redact(&mut self, clearance: Clearance) {
        clearance.service_text(self.blocked_by.as_mut());
        self.checker_failure.take_if(|_| clearance < Clearance::OwnTenant);
        for attempt in &mut self.attempts {
            match attempt.close_reason.as_deref() {
                // The cause of an outage may be the answer to another tenant's request.
                Some("door") => clearance.replace_below(
                    Clearance::Everything,
                    attempt.answer.as_mut(),
                    "the judge could not take it yet",
                ),
                _ => clearance.tenant_text(attempt.answer.as_mut()),
            }
        }
        self.intents.iter_mut().for_each(|intent| clearance.tenant_text(intent.last_error.as_mut()));
        self.results.iter_mut().for_each(|result| clearance.tenant_text(result.reason.as_mut()));
        for dead_letter in &mut self.dead_letters {
            clearance.replace_below(Clearance::OwnTenant, Some(&mut dead_letter.message), &dead_letter.summary);
        }
    }
}

impl Redact for DeadLetter {
    fn redact(&mut self, clearance: Clearance) {
        clearance.replace_below(Clearance::OwnTenant, Some(&mut self.message), &self.summary);
    }
}

impl Redact for DeadLetterDetails {
    fn redact(&mut self, clearance: Clearance) {
        self.dead_letter.redact(clearance);
        if clearance < Clearance::OwnTenant {
            self.payload_redacted = self.payload.take().is_some();
            self.checker_failure = None;
        }
    }
}

impl Redact for Group {
    fn redact(&mut self, clearance: Clearance) {
        self.example.redact(clearance);
    }
}

impl Redact for Quarantined {
    fn redact(&mut self, clearance: Clearance) {
        clearance.tenant_text(self.reason.as_mut());
    }
}

impl Redact for OutboxPage {
    fn redact(&mut self, clearance: Clearance) {
        self.rows.iter_mut().for_each(|row| clearance.tenant_text(row.last_error.as_mut()));
    }
}

impl Redact for WholeOutboxRow {
    fn redact(&mut self, clearance: Clearance) {
        if let Some(serde_json::Value::String(text)) = self.columns.get_mut("last_error") {
            clearance.tenant_text(Some(text));
        }
    }
}

impl Redact for BatchRow {
    fn redact(&mut self, clearance: Clearance) {
        self.failures.iter_mut().for_each(|failure| clearance.tenant_text(Some(&mut failure.message)));
    }
}

/// A tenant chooses the URL, so the answers would let it read from the service's network.
impl Redact for WebhookAttempt {
    fn redact(&mut self, clearance: Clearance) {
        if self.answer_is_private && clearance < Clearance::Everything {
            self.answer = None;
            self.location = None;
        }
    }
}

impl Redact for WebhookEndpoint {
    fn redact(&mut self, clearance: Clearance) {
        self.last_attempt.redact(clearance);
        self.test_result.redact(clearance);
    }
}

impl Redact for WebhookDelivery {
    fn redact(&mut self, clearance: Clearance) {
        self.history.redact(clearance);
    }
}

impl Redact for SubmissionWebhook {
    fn redact(&mut self, clearance: Clearance) {
        self.last_request.redact(clearance);
    }
}

impl Redact for Item {
    fn redact(&mut self, clearance: Clearance) {
        clearance.tenant_text(self.message.as_mut());
    }
}

impl Redact for Difference {
    fn redact(&mut self, clearance: Clearance) {
        clearance.tenant_text(self.message.as_mut());
    }
}

impl Redact for ControllerStatus {
    fn redact(&mut self, clearance: Clearance) {
        match &self.summary {
            Some(summary) => clearance.replace_below(Clearance::Everything, self.cause.as_mut(), summary),
            None => clearance.service_text(self.cause.as_mut()),
        }
        clearance.service_text(self.observer_error.as_mut());
        // A sandbox that is starting has no error text yet, and the notices recognise it by its fault.
        let tested = self.sandboxes.iter_mut().flatten().filter(|sandbox| !sandbox.is_starting());
        let of_sandboxes = tested.flat_map(|sandbox| {
            sandbox.failed_languages.iter_mut().map(|failed| &mut failed.reason).chain(&mut sandbox.fault)
        });
        let of_standbys = self.unready_standbys.iter_mut().map(|standby| &mut standby.error);
        let of_link = self.link_failure.iter_mut().map(|failure| &mut failure.error);
        for text in of_sandboxes.chain(of_standbys).chain(of_link).chain(&mut self.service_error) {
            clearance.replace_below(Clearance::Everything, Some(text), "the error text is in the judger's log");
        }
    }
}

impl Redact for Arrival {
    fn redact(&mut self, clearance: Clearance) {
        let own = "BASE_URL does not lead to this service; the log says why";
        clearance.replace_below(Clearance::Everything, self.problem.as_mut(), own);
    }
}

impl Redact for ActorStatus {
    fn redact(&mut self, clearance: Clearance) {
        clearance.service_text(self.blocked_by.as_mut());
        clearance.service_text(self.last_failure.as_mut().map(|failure| &mut failure.text));
        if let Some(PassOutcome::Error(text)) = self.last_pass.as_mut().map(|pass| &mut pass.outcome) {
            clearance.service_text(Some(text));
        }
    }
}

impl Redact for ActorSnapshot {
    fn redact(&mut self, clearance: Clearance) {
        clearance.service_text(self.blocked_by.as_mut());
        clearance.service_text(self.last_failure.as_mut().map(|failure| &mut failure.text));
        clearance.service_text(self.last_pass.as_mut().and_then(|pass| pass.error.as_mut()));
    }
}

impl Redact for InstanceActors {
    fn redact(&mut self, clearance: Clearance) {
        self.actors.redact(clearance);
    }
}
