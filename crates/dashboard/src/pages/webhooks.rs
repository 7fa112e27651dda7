//! The tenant's webhook endpoints, and one endpoint with its deliveries.

use chrono::TimeDelta;
use judge_relay_api::admin::webhooks::find_deliveries;
use judge_relay_api::auth::Permission;
use judge_relay_api::error::ApiError;
use judge_relay_operations::webhooks::find;
use judge_relay_protocol::states::DeliveryState;
use judge_relay_protocol::webhook::secrets::{OVERLAP_SECONDS, OVERLAP_SECONDS_MAX};
use judge_relay_store::webhooks::WebhookAttempt;
use judge_relay_store::webhooks::deliveries::{STATES, WebhookDelivery};
use judge_relay_store::webhooks::endpoints::{self, WebhookEndpoint};
use maud::{Markup, html};

use crate::context::PageContext;
use crate::labels::Label as L;
use crate::layout::Page;
use crate::parts::{badge, condition, copyable, empty, maybe_time, number, pager, span, time, time_input, verbatim};

/// The list of endpoints.
pub(super) async fn page(context: &PageContext) -> Result<Page, ApiError> {
    context.caller.must(Permission::ManageTokens)?;
    let all = context.api.store(endpoints::list(&context.api.pool, Some(&context.caller.tenant))).await?;
    let body = html! {
        div.lead { div { h1 { (context.label(L::Webhooks)) } p.quiet { (context.label(L::WebhooksHelp)) } } }
        form.act.sheet.bar data-url=(context.api("admin/webhooks")) data-reveal="secret"
            data-confirm=(context.label(L::NewEndpointConfirm)) data-ask=(context.label(L::NewEndpointEffect)) {
            label { span { (context.label(L::Name)) } input name="name" required maxlength="64" autocomplete="off"; }
            (settings(context, "", "*", false, None))
            button { (context.label(L::NewEndpoint)) }
        }
        section.sheet.bare { @if all.is_empty() { (empty(context, L::NoEndpoints)) } @else {
            div.scroll { table.cards {
                (heading(context, &[L::Name, L::State, L::EndpointUrl, L::Waiting, L::Behind, L::Parked]))
                tbody { @for endpoint in &all {
                    tr data-key=(endpoint.name) {
                        td { a href=(context.to(&format!("webhooks/{}", endpoint.name))) { (verbatim(&endpoint.name)) } }
                        td {
                            (badge(context, &endpoint.state))
                            @if let Some(at) = endpoint.paused_until { " " (context.label(L::EndpointPausedUntil)) " " (time(context, at)) }
                        }
                        td.code { (endpoint.url) }
                        td { (number(endpoint.pending)) }
                        td { (lag(context, endpoint)) }
                        td { (number(endpoint.parked)) }
                        td { (action(context, endpoint, "", [L::DeleteEndpoint, L::DeleteEndpointNamed, L::DeleteEndpointEffect])) }
                    }
                } }
            } }
        } }
    };
    Ok(Page::live(context.label(L::Webhooks), body))
}

/// The state and settings of one endpoint.
pub(super) async fn endpoint(context: &PageContext, name: &str) -> Result<Page, ApiError> {
    context.caller.must(Permission::ManageTokens)?;
    let endpoint = find(context.api.session(&context.caller), name).await?;
    let url = |verb: &str| context.api(&format!("admin/webhooks/{name}{verb}"));
    let fact = |label, value: Markup| html! { div { dt { (context.label(label)) } dd { (value) } } };
    let reason = endpoint.disabled_reason.as_deref().map(|reason| match reason {
        "gone" => L::EndpointGone,
        "failing" => L::EndpointFailedTooLong,
        _ => L::EndpointDisabledByHand,
    });
    let body = html! {
        div.lead {
            h1 { (verbatim(name)) " " (badge(context, &endpoint.state)) }
            div.bar {
                a href=(context.to(&format!("webhooks/{name}/deliveries"))) { (context.label(L::WebhookDeliveries)) }
                (action(context, &endpoint, ":test", [L::SendTestEvent, L::SendTestEventNamed, L::SendTestEventEffect]))
                @if reason.is_some() {
                    (action(context, &endpoint, ":enable", [L::EnableEndpoint, L::EnableEndpointNamed, L::EnableEndpointEffect]))
                } @else {
                    (action(context, &endpoint, ":enable", [L::RetryDeliveriesNow, L::RetryDeliveriesNamed, L::EnableEndpointEffect]))
                    (action(context, &endpoint, ":disable", [L::DisableEndpoint, L::DisableEndpointNamed, L::DisableEndpointEffect]))
                }
            }
        }
        form.act.sheet.bar data-method="PATCH" data-url=(url(""))
            data-confirm=(context.named(L::ChangeEndpointNamed, name)) data-ask=(context.label(L::ChangeEndpointEffect)) {
            (settings(context, &endpoint.url, &endpoint.event_types.join(", "), endpoint.details, endpoint.concurrency_max))
            button { (context.label(L::Save)) }
        }
        form.act.sheet.bar data-url=(url(":rotate")) data-reveal="secret"
            data-confirm=(context.named(L::RotateSecretNamed, name)) data-ask=(context.label(L::RotateSecretEffect)) {
            label {
                span { (context.label(L::SecretOverlap)) }
                input type="number" name="overlap_seconds" data-kind="number" min="0" max=(OVERLAP_SECONDS_MAX) value=(OVERLAP_SECONDS);
            }
            button.plain { (context.label(L::RotateSecret)) }
        }
        section.sheet { dl.facts {
            (fact(L::Waiting, html! { (number(endpoint.pending)) }))
            (fact(L::Behind, html! { (lag(context, &endpoint)) }))
            (fact(L::Parked, html! { (number(endpoint.parked)) }))
            (fact(L::ExpiredUnsent, html! { (number(endpoint.expired)) }))
            @if let Some(limit) = endpoint.concurrency { (fact(L::EndpointConcurrency, html! { (limit) })) }
            @if let Some(reason) = reason { (fact(L::Reason, html! { (context.label(reason)) })) }
            @if let Some(at) = endpoint.failing_since { (fact(L::EndpointFailingSince, time(context, at))) }
            @if let Some(at) = endpoint.paused_until { (fact(L::EndpointPausedUntil, time(context, at))) }
            @if let Some(at) = endpoint.old_secrets_expire_at.iter().max() { (fact(L::OldSecretsUntil, time(context, *at))) }
            @if let Some(last) = &endpoint.last_attempt { (fact(L::LastWebhookRequest, attempt(context, last))) }
            @if let Some(test) = &endpoint.test_result { (fact(L::LastTestEvent, attempt(context, test))) }
        } }
    };
    Ok(Page::live(name, body))
}

/// The deliveries of one endpoint. The filter is also the selection of a repeat.
pub(super) async fn deliveries(context: &PageContext, name: &str) -> Result<Page, ApiError> {
    context.caller.must(Permission::ManageTokens)?;
    let (rows, next) = find_deliveries(&context.api, &context.caller, name, &context.query).await?;
    let mut selection =
        ["state", "event_id", "aggregate_id", "from", "to"].map(|field| (field, context.given(field))).to_vec();
    selection.retain(|(_, value)| !value.is_empty());
    let body = html! {
        div.lead {
            h1 { a href=(context.to(&format!("webhooks/{name}"))) { (verbatim(name)) } " · " (context.label(L::WebhookDeliveries)) }
            @if !selection.is_empty() { (repeat(context, name, L::RepeatMatching, &selection)) }
        }
        form.sheet.bar {
            // The shared label for `pending` speaks of judging.
            label { span { (context.label(L::State)) } select name="state" {
                option value="" { (context.label(L::Any)) }
                @for (state, label) in STATES.into_iter().zip([L::Waiting, L::Delivered, L::Parked]) {
                    option value=(state) selected[state == context.given("state")] { (context.label(label)) }
                }
            } }
            (condition(context, "event_id", L::DeliveryEventId))
            (condition(context, "aggregate_id", L::DeliveryAggregate))
            (time_input(context, "from", L::PublishedFrom))
            (time_input(context, "to", L::PublishedBefore))
            input type="hidden" name="tenant" value=(context.caller.tenant);
            button { (context.label(L::Search)) }
        }
        section.sheet.bare {
            @if rows.is_empty() { (empty(context, L::NoDeliveries)) } @else {
                div.scroll { table.cards {
                    (heading(context, &[L::DeliveryEventId, L::DeliveryAggregate, L::State, L::LastWebhookRequest, L::NextWebhookRequest]))
                    tbody { @for row in &rows { (delivery(context, name, row)) } }
                } }
            }
            (pager(context, next.as_deref()))
        }
    };
    Ok(Page::still(context.label(L::WebhookDeliveries), body))
}

fn delivery(context: &PageContext, name: &str, row: &WebhookDelivery) -> Markup {
    html! {
        tr data-key=(row.position) {
            td { (copyable(context, &row.event_id.to_string())) br; (verbatim(&row.event_type)) " " (time(context, row.logged_at)) }
            td { (copyable(context, &row.aggregate_id)) br; (verbatim(&row.aggregate_type)) }
            td { @if row.state == DeliveryState::Pending { span.badge { (context.label(L::Waiting)) } } @else { (badge(context, &row.state)) } }
            td { @if let Some(last) = row.history.first() {
                details { summary { (context.message(&last.summary())) } @for one in &row.history { p { (attempt(context, one)) } } }
            } @else { "–" } }
            td { (maybe_time(context, row.due_at)) }
            td { (repeat(context, name, L::RepeatDelivery, &[("event_id", &row.event_id.to_string())])) }
        }
    }
}

fn repeat(context: &PageContext, name: &str, label: L, selection: &[(&str, &str)]) -> Markup {
    html! {
        form.act data-url=(context.api(&format!("admin/webhooks/{name}:repeat"))) data-preview="count"
            data-confirm=(context.label(L::SendAgain)) data-ask=(context.label(L::RepeatEffect)) {
            @for (field, value) in selection { input type="hidden" name={ "selection." (field) } value=(value); }
            button.plain { (context.label(label)) }
        }
    }
}

fn settings(
    context: &PageContext,
    url: &str,
    event_types: &str,
    details: bool,
    concurrency_max: Option<i32>,
) -> Markup {
    html! {
        label { span { (context.label(L::EndpointUrl)) } input type="url" name="url" value=(url) size="36" required autocomplete="off"; }
        label { span { (context.label(L::EndpointEventTypes)) } input name="event_types" value=(event_types) data-kind="list" required; }
        label {
            span { (context.label(L::Verdict)) }
            select name="details" data-kind="json" {
                option value="false" { (context.label(L::WithoutDetails)) }
                option value="true" selected[details] { (context.label(L::WithDetails)) }
            }
        }
        label {
            span { (context.label(L::EndpointConcurrencyMax)) }
            input type="number" name="concurrency_max" value=[concurrency_max] min="1" max="100" placeholder="–" data-kind="number" data-empty="null";
        }
    }
}

/// A button with a confirmation. Without a verb it deletes the endpoint.
fn action(context: &PageContext, endpoint: &WebhookEndpoint, verb: &str, [label, confirm, effect]: [L; 3]) -> Markup {
    let (method, class) = if verb.is_empty() { ("DELETE", "danger") } else { ("POST", "plain") };
    html! {
        form.act data-method=(method) data-url=(context.api(&format!("admin/webhooks/{}{verb}", endpoint.name)))
            data-confirm=(context.named(confirm, &endpoint.name)) data-ask=(context.label(effect)) {
            button.(class) { (context.label(label)) }
        }
    }
}

fn heading(context: &PageContext, labels: &[L]) -> Markup {
    html! { thead { tr { @for label in labels { th { (context.label(*label)) } } th { span.skip { (context.label(L::Actions)) } } } } }
}

fn lag(context: &PageContext, endpoint: &WebhookEndpoint) -> String {
    span(context.preferences, TimeDelta::seconds(endpoint.lag_seconds as i64))
}

fn attempt(context: &PageContext, attempt: &WebhookAttempt) -> Markup {
    html! { (context.message(&attempt.summary())) " · " (attempt.duration_ms) " ms · " (time(context, attempt.at)) }
}
