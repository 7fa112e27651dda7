//! `/dashboard/places`: the uploaded problems, courses and contests that the command palette offers for the text `q`.

use actix_web::{HttpRequest, HttpResponse, web};
use judge_relay_api::Api;
use judge_relay_api::error::ApiError;
use judge_relay_api::query::Parameters;
use judge_relay_operations::problems::report;
use judge_relay_store::reports::names::NameKind;
use judge_relay_store::reports::search::choices;
use serde_json::json;
use url::form_urlencoded::byte_serialize;

use crate::context::PageContext;
use crate::labels::Label as L;

/// How many matches of each kind are offered.
const OFFERED_MAX: u8 = 5;

pub(crate) async fn places(api: &web::Data<Api>, request: &HttpRequest) -> Result<HttpResponse, ApiError> {
    let context = PageContext::open(api, request, "places").await?;
    let mut parameters = Parameters::of(&context.query);
    let text = parameters.text("q").unwrap_or_default();
    parameters.check()?;
    let place = |group, id: &str, name: Option<&str>, address: &str| {
        let text = name.map_or_else(|| id.to_owned(), |name| format!("{name} · {id}"));
        json!({ "text": text, "group": context.label(group), "address": context.to(address) })
    };
    let mut places = Vec::new();
    for problem in report::list(api.session(&context.caller), &text, None, OFFERED_MAX.into()).await?.items {
        places.push(place(
            L::Problem,
            &problem.problem_id,
            problem.name.as_deref(),
            &format!("problems/{}", problem.id),
        ));
    }
    let (pool, tenant) = (&api.pool, &context.caller.tenant);
    let courses = api.store(choices::matching_courses(pool, tenant, &text, OFFERED_MAX.into())).await?;
    let contests = api.store(choices::matching(pool, tenant, NameKind::Contest, &text, OFFERED_MAX.into())).await?;
    for (group, scopes) in [(L::Course, courses), (L::Contest, contests)] {
        for scope in scopes {
            let address =
                format!("results?{}_id={}", scope.kind, String::from_iter(byte_serialize(scope.id.as_bytes())));
            places.push(place(group, &scope.id, scope.name.as_deref(), &address));
        }
    }
    Ok(HttpResponse::Ok().json(places))
}
