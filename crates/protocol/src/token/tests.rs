//! Tries every grant by every manager. Three dates and "never" cover each order of the three expiries involved.

use std::collections::BTreeSet;

use chrono::{DateTime, Utc};

use super::grant::{Access, Grant, Manager, Settings};

const TENANTS: [&str; 2] = ["one", "two"];
const EXPIRIES: [Option<DateTime<Utc>>; 4] =
    [DateTime::from_timestamp(1, 0), DateTime::from_timestamp(2, 0), DateTime::from_timestamp(3, 0), None];

/// What a token can do in which tenant and in which second.
type Abilities<'a> = BTreeSet<(&'static str, &'a str, i64)>;

fn abilities(tenant: Option<&str>, shared_controls: bool, expires_at: Option<DateTime<Utc>>) -> Abilities<'_> {
    let mut all = Abilities::new();
    for tenant in TENANTS.into_iter().filter(|other| tenant.is_none_or(|tenant| tenant == *other)) {
        for second in 0..expires_at.map_or(4, |at| at.timestamp()) {
            all.insert(("use", tenant, second));
            all.extend(shared_controls.then_some(("control", tenant, second)));
        }
    }
    all
}

/// The abilities of a token once the settings are stored.
fn stored(token: Access<'_>, settings: Settings) -> Abilities<'_> {
    let shared_controls = settings.shared_controls.unwrap_or(token.shared_controls);
    abilities(Some(token.tenant), shared_controls, settings.expires_at.unwrap_or(token.expires_at))
}

fn tokens() -> impl Iterator<Item = Access<'static>> {
    let of = |tenant, shared_controls| EXPIRIES.map(|expires_at| Access { tenant, shared_controls, expires_at });
    TENANTS.into_iter().flat_map(move |tenant| [of(tenant, false), of(tenant, true)]).flatten()
}

fn managers() -> impl Iterator<Item = Manager<'static>> {
    tokens().flat_map(|Access { tenant, shared_controls, expires_at }| {
        [Some(tenant), None].map(|tenant| Manager { name: "ann", tenant, shared_controls, expires_at })
    })
}

fn grants() -> Vec<Grant<'static>> {
    let mut grants: Vec<_> = tokens().map(Grant::Rotate).collect();
    for shared_controls in [None, Some(false), Some(true)] {
        for expires_at in EXPIRIES.map(Some).into_iter().chain([None]) {
            let settings = Settings { shared_controls, expires_at };
            grants.extend(TENANTS.map(|tenant| Grant::Create(tenant, settings)));
            grants.extend(tokens().map(|token| Grant::Change(token, settings)));
        }
    }
    grants
}

#[test]
fn no_token_gives_more_than_it_has() {
    for manager in managers() {
        let own = abilities(manager.tenant, manager.shared_controls, manager.expires_at);
        for grant in grants() {
            let Ok(settings) = manager.decide(grant) else { continue };
            let given = match grant {
                Grant::Create(tenant, _) => {
                    stored(Access { tenant, shared_controls: true, expires_at: None }, settings)
                }
                Grant::Change(token, _) => &stored(token, settings) - &stored(token, Settings::default()),
                Grant::Rotate(token) => stored(token, settings),
            };
            assert!(given.is_subset(&own), "{manager:?} gives {:?} with {grant:?}", &given - &own);
        }
    }
}

#[test]
fn a_token_can_give_all_that_it_has() {
    for manager in managers() {
        let own = abilities(manager.tenant, manager.shared_controls, manager.expires_at);
        for grant in grants() {
            let (token, requested) = match grant {
                Grant::Create(tenant, settings) => {
                    (Access { tenant, shared_controls: manager.shared_controls, expires_at: None }, settings)
                }
                Grant::Change(token, settings) => (token, settings),
                Grant::Rotate(token) => (token, Settings::default()),
            };
            let wanted = stored(token, requested);
            if wanted.is_subset(&own) {
                let decided = manager.decide(grant).map(|settings| stored(token, settings));
                assert_eq!(decided, Ok(wanted), "{manager:?} with {grant:?}");
            }
        }
    }
}
