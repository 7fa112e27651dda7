//! How the dispatcher makes a request of a submission in the short form, with URLs that are signed for this attempt.

use std::time::Duration;

use judge_relay_protocol::problem::stored::StoredRequest;
use judge_relay_protocol::problem::{Convention, Definition, request};

use super::DispatcherState;

/// How long a file's URL outlasts the longest deadline. Deadlines are extended while the judge is busy or down.
const URL_MARGIN: Duration = Duration::from_secs(24 * 60 * 60);

impl DispatcherState {
    /// The error says why the submission must be parked.
    pub(super) async fn build_request(&self, stored: &str, definition: &str) -> Result<String, String> {
        let submission = StoredRequest::read(stored).ok_or("the stored request is damaged")?;
        let definition: Definition = serde_json::from_str(definition).map_err(
            |_| "a newer version of judge-relay uploaded the problem; update all replicas, then redrive the submission",
        )?;
        if definition.judging.convention() == Convention::Icpc && self.judge_ignores_icpc_rules().await {
            return Err(
                "the problem needs the ICPC rules, which this judge would ignore; use the current judge-relay \
                        judger and redrive the submission, or upload the problem with heng's comparison and rejudge it"
                    .to_owned(),
            );
        }
        let callbacks = &self.engine.config.callbacks;
        let expires = (judge_relay_base::clock::now() + self.rules.deadlines.ceiling + URL_MARGIN).timestamp();
        let url = |hash| callbacks.keys.file_url(&callbacks.base_url, submission.version, hash, expires);
        request::build(&definition, &submission, url)
    }

    /// The upload has checked this too, but the judge may have been replaced since.
    async fn judge_ignores_icpc_rules(&self) -> bool {
        if self.controller.knows_icpc_rules() != Some(true) {
            // A fault shows again in the POST.
            drop(self.controller.check().await);
        }
        self.controller.knows_icpc_rules() == Some(false)
    }
}
