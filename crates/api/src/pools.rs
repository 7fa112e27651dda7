//! How the API's requests share their connections to PostgreSQL.
//!
//! The intake has connections of its own, and all other requests share the rest. Each kind of request may ask for only a
//! few of those at once, so no kind waits long behind another. Within a kind, the parties take turns.

use judge_relay_store::Pool;

use crate::limits::party;

/// With fewer shared connections, a table of results and a search can hold all of them for seconds.
const ENOUGH_FOR_REPORTS: usize = 4;

pub(crate) struct ApiPools {
    pub(crate) intake: Pool,
    /// For what a user waits for: verdicts, events and runs.
    pub(crate) verdicts: Pool,
    /// For the judger's downloads.
    pub(crate) downloads: Pool,
    /// For the few tasks that look up tokens, lanes and languages, or poll for all waits.
    pub(crate) lookups: Pool,
    /// For every other request.
    pub(crate) others: Pool,
}

impl ApiPools {
    /// The reserved connections of `shared` are the intake's.
    pub(crate) fn new(shared: &Pool) -> ApiPools {
        let size = shared.size();
        let intake = shared.reserved();
        let up_to = |most| shared.limited(most, party::current);
        let one_of_intake = || intake.limited(1, party::current);
        let has_enough = size >= ENOUGH_FOR_REPORTS;
        ApiPools {
            intake: intake.clone(),
            verdicts: if has_enough { up_to(size) } else { up_to(size).or_else(one_of_intake()) },
            downloads: up_to(size).or_else(one_of_intake()),
            lookups: shared.clone().or_else(intake.clone()),
            others: up_to(if has_enough { size * 3 / 4 } else { size }),
        }
    }
}
