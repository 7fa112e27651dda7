//! Helps the environment's administrator, who can choose any tenant, to choose one that exists.

use judge_relay_store::db::known_tenants;
use maud::{Markup, html};

use crate::context::PageContext;
use crate::labels::Label as L;

/// How many tenants the Tenant box suggests.
const SUGGESTED_MAX: i64 = 200;

/// What the frame of a page says about tenants. It leaves out anything that can't be read.
#[derive(Default)]
pub(crate) struct Tenants {
    suggested: Vec<String>,
    is_unknown: bool,
}

impl Tenants {
    pub(crate) async fn read(context: &PageContext) -> Tenants {
        let PageContext { api, caller, .. } = context;
        if !caller.is_environment_admin {
            return Tenants::default();
        }
        let suggested = api.store(known_tenants::with_tokens(&api.pool, SUGGESTED_MAX)).await.unwrap_or_default();
        let is_own = caller.sees_other_tenants(api);
        let is_known = is_own || api.store(known_tenants::exists(&api.pool, &caller.tenant)).await.unwrap_or(true);
        Tenants { suggested, is_unknown: !is_known }
    }

    /// The Tenant box.
    pub(crate) fn chooser(&self, context: &PageContext) -> Markup {
        html! { @if context.caller.is_environment_admin { form method="get" {
            label {
                span.quiet { (context.label(L::Tenant)) }
                input name="tenant" value=(context.caller.tenant) maxlength="128" list="tenants";
            }
            datalist #tenants { @for tenant in &self.suggested { option value=(tenant) {} } }
        } } }
    }

    /// A warning if the chosen tenant doesn't exist, because its pages would merely look empty.
    pub(crate) fn warning(&self, context: &PageContext) -> Markup {
        html! { @if self.is_unknown {
            p.tile.warn #unknown-tenant role="status" { (context.named(L::UnknownTenant, &context.caller.tenant)) }
        } }
    }
}
