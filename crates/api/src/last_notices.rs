//! The notices that `/v1/status` last read in full, for when PostgreSQL is too busy to read them again.

use std::collections::VecDeque;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use judge_relay_operations::reports::status::Notice;

use super::{Caller, Permission};

const KEPT_FOR: Duration = Duration::from_secs(60);
const AUDIENCES_MAX: usize = 256;

/// Everything about a caller that decides which notices it gets, and how much they reveal.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Audience {
    tenant: String,
    is_environment_admin: bool,
    is_operator: bool,
    sees_other_tenants: bool,
}

impl Audience {
    pub(crate) fn of(caller: &Caller, sees_other_tenants: bool) -> Audience {
        Audience {
            tenant: caller.tenant.clone(),
            is_environment_admin: caller.is_environment_admin,
            is_operator: caller.may(Permission::Operate),
            sees_other_tenants,
        }
    }
}

type Entry = (Audience, Instant, Vec<Notice>);

/// The latest notices of each audience, oldest first.
#[derive(Default)]
pub(crate) struct LastNotices(Mutex<VecDeque<Entry>>);

impl LastNotices {
    pub(crate) fn keep(&self, audience: Audience, notices: Vec<Notice>, now: Instant) {
        let mut entries = self.entries(now);
        entries.retain(|(other, ..)| *other != audience);
        if entries.len() == AUDIENCES_MAX {
            entries.pop_front();
        }
        entries.push_back((audience, now, notices));
    }

    pub(crate) fn get(&self, audience: &Audience, now: Instant) -> Option<Vec<Notice>> {
        self.entries(now).iter().find(|(other, ..)| other == audience).map(|(.., notices)| notices.clone())
    }

    fn entries(&self, now: Instant) -> MutexGuard<'_, VecDeque<Entry>> {
        let mut entries = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        entries.retain(|(_, read_at, _)| now.duration_since(*read_at) < KEPT_FOR);
        entries
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn viewer(tenant: &str) -> Audience {
        let tenant = tenant.to_owned();
        Audience { tenant, is_environment_admin: false, is_operator: false, sees_other_tenants: false }
    }

    #[test]
    fn only_the_same_audience_gets_the_latest_notices_and_only_for_a_minute() {
        let last = LastNotices::default();
        let now = Instant::now();
        let notices = Notice::completed(Vec::new(), None);
        last.keep(viewer("a"), Vec::new(), now);
        last.keep(viewer("a"), notices.clone(), now);
        for other in [
            viewer("b"),
            Audience { is_operator: true, ..viewer("a") },
            Audience { is_environment_admin: true, ..viewer("a") },
            Audience { sees_other_tenants: true, ..viewer("a") },
        ] {
            assert_eq!(last.get(&other, now), None, "{other:?}");
        }
        assert_eq!(last.get(&viewer("a"), now + Duration::from_secs(59)), Some(notices));
        assert_eq!(last.get(&viewer("a"), now + Duration::from_secs(60)), None);
    }

    #[test]
    fn the_oldest_audience_makes_room() {
        let last = LastNotices::default();
        let now = Instant::now();
        for tenant in 0..=AUDIENCES_MAX {
            last.keep(viewer(&tenant.to_string()), Vec::new(), now);
        }
        assert_eq!((last.get(&viewer("0"), now), last.get(&viewer("1"), now)), (None, Some(Vec::new())));
    }
}
