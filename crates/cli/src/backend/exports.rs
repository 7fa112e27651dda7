//! The results, and the sources behind them.

use std::fs::File;

use judge_relay_operations::Outcome;
use judge_relay_operations::common::api_client::Request;
use judge_relay_operations::reports::results::{self, PAGE_MAX, ResultFilter, ResultTable};
use judge_relay_operations::reports::sources::{Export, Extent};

use super::Backend;

impl Backend<'_> {
    pub(crate) async fn results(self, filter: &ResultFilter) -> Outcome<ResultTable> {
        match self {
            Backend::Database(session) => results::whole(session, filter).await,
            Backend::Service(service) => {
                let request = filtered("/v1/results", filter).query("limit", &PAGE_MAX.to_string());
                let page = |after: String| request.clone().query_if("after", (!after.is_empty()).then_some(after));
                results::join_pages(|after| service.json(page(after))).await
            }
        }
    }

    /// The zip, in a temporary file.
    pub(crate) async fn sources(self, filter: &ResultFilter, extent: Extent) -> Outcome<File> {
        match self {
            Backend::Database(session) => Export::begin(session, filter, extent).await?.into_file(session).await,
            Backend::Service(service) => {
                let request = filtered("/v1/admin/sources.zip", filter);
                service.download(request.query("all", &(extent == Extent::All).to_string())).await
            }
        }
    }
}

fn filtered(path: &str, filter: &ResultFilter) -> Request {
    let ResultFilter { contest_id, course_id, user_id, problem_id, to, trust_submitted_at } = filter;
    Request::get(path)
        .query_if("contest_id", contest_id.as_ref())
        .query_if("course_id", course_id.as_ref())
        .query_if("user_id", user_id.as_ref())
        .query_if("problem_id", problem_id.as_ref())
        .query_if("to", to.map(|at| at.to_rfc3339()))
        .query("trust_submitted_at", &trust_submitted_at.to_string())
}
