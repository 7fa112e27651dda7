//! The judger's languages.

use judge_relay_operations::Outcome;
use judge_relay_operations::common::api_client::Request;
use judge_relay_operations::delivery::languages::{self, LanguageList};

use super::Backend;

impl Backend<'_> {
    pub(crate) async fn languages(self) -> Outcome<LanguageList> {
        match self {
            Backend::Database(session) => Ok(languages::list(session.pool).await?),
            Backend::Service(service) => service.json(Request::get("/v1/languages")).await,
        }
    }
}
