//! Form fields for the id of a problem, user or contest, in which part of its name is enough. `chooser.js` is their script.

use actix_web::{HttpRequest, HttpResponse, web};
use judge_relay_api::Api;
use judge_relay_api::error::ApiError;
use judge_relay_api::query::Parameters;
use judge_relay_store::reports::names::NameKind;
use judge_relay_store::reports::search::choices::{self, Scopes};
use maud::{Markup, html};
use serde_json::json;

use crate::context::PageContext;
use crate::labels::Label as L;
use crate::panels;

/// How many matches a field offers.
const OFFERED_MAX: i64 = 20;

/// Whether the id in a field can be one that the service does not know yet.
#[derive(Clone, Copy, PartialEq)]
enum IsNew {
    Never,
    Rarely,
    Often,
}

/// The field of a filter, or of a command's selection.
pub(crate) fn field(context: &PageContext, name: &str, kind: NameKind) -> Markup {
    input(context, name, kind, IsNew::Never)
}

/// A required field whose id may be a new one. The script asks before it replaces the text.
pub(crate) fn new_or_known(context: &PageContext, name: &str, kind: NameKind) -> Markup {
    input(context, name, kind, IsNew::Rarely)
}

/// A required field whose text is taken as the id. The script asks only if the text is the whole name of another id.
pub(crate) fn often_new(context: &PageContext, name: &str, kind: NameKind) -> Markup {
    input(context, name, kind, IsNew::Often)
}

fn input(context: &PageContext, name: &str, kind: NameKind, is_new: IsNew) -> Markup {
    let may_be_new = is_new != IsNew::Never;
    let hint = if is_new == IsNew::Often { L::NewOrKnownId } else { L::IdOrPartOfName };
    let label = match kind {
        NameKind::User => L::User,
        NameKind::Problem => L::Problem,
        NameKind::Contest => L::Contest,
    };
    html! { label {
        span { (context.label(label)) }
        input name=(name) value=[(!may_be_new).then(|| context.given(name))] required[may_be_new] maxlength="128" autocomplete="off"
            placeholder=(context.label(hint)) data-may-be-new[may_be_new] data-whole-name[is_new == IsNew::Often]
            data-choices=(context.to(&format!("choices?kind={}", kind.as_str())))
            data-which=(context.label(L::WhichIsMeant)) data-as-typed=(context.label(L::UseAsId));
    } }
}

/// The tenant's contests and courses. They're only suggestions, so a slow query leaves them out.
pub(crate) async fn scopes(context: &PageContext) -> Scopes {
    let tenant = context.caller.tenant.clone();
    let scopes = panels::load(context, &context.caller.tenant, async move |pool| choices::scopes(pool, &tenant).await);
    scopes.await.last().cloned().unwrap_or_default()
}

/// `/dashboard/choices`: the ids and names of a `kind` that match the text `q`, as JSON. Without a text, the recent ones.
pub(crate) async fn choices(api: &web::Data<Api>, request: &HttpRequest) -> Result<HttpResponse, ApiError> {
    let context = PageContext::open(api, request, "choices").await?;
    let mut parameters = Parameters::of(&context.query);
    let kind = parameters.word("kind", &NameKind::ALL.map(NameKind::as_str));
    let text = parameters.text("q");
    parameters.check()?;
    let kind = NameKind::ALL.into_iter().find(|one| Some(one.as_str()) == kind.as_deref()).unwrap_or(NameKind::Problem);
    let tenant = &context.caller.tenant;
    let found = match text {
        Some(text) => api.store(choices::matching(&api.pool, tenant, kind, &text, OFFERED_MAX)).await?,
        None => api.store(choices::recent(&api.pool, tenant)).await?,
    };
    let found = found.iter().filter(|one| one.kind == kind.as_str());
    Ok(HttpResponse::Ok().json(found.map(|one| json!({ "id": one.id, "name": one.name })).collect::<Vec<_>>()))
}
