//! The cells of the drill: each link with each fault that applies to it.

use std::sync::LazyLock;

use super::harmless::{HARMLESS, Harmless};
use super::proxy::Action;
use crate::drill::cells::Cell;

const PAGE: &str = "<html>This is the proxy.</html>";
const FORBIDDEN: Action = Action::Respond { status: 403, body: PAGE };

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Link {
    Jobs,
    Polls,
    Callbacks,
    Data,
    Sandbox,
    Disk,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Fault {
    pub link: Link,
    pub action: Action,
    /// Whether small bodies and files still pass.
    pub is_large_only: bool,
}

#[derive(Clone, Copy, Debug)]
pub(super) enum Situation {
    Fault(Fault),
    Harmless(Harmless),
}

const LINKS: [(&str, Link); 6] = [
    ("jobs", Link::Jobs),
    ("polls", Link::Polls),
    ("callbacks", Link::Callbacks),
    ("data", Link::Data),
    ("sandbox", Link::Sandbox),
    ("disk", Link::Disk),
];
const ACTIONS: [(&str, Action); 10] = [
    ("refused", Action::Refuse),
    ("silent", Action::Ignore),
    ("stalled", Action::Stall),
    ("cut", Action::Cut),
    ("crawling", Action::Trickle { seconds: 60 }),
    ("4xx", FORBIDDEN),
    ("5xx", Action::Respond { status: 503, body: PAGE }),
    ("page", Action::Respond { status: 200, body: PAGE }),
    ("large", Action::Refuse),
    ("large-4xx", FORBIDDEN),
];

pub(super) static CELLS: LazyLock<Vec<Cell<Situation>>> = LazyLock::new(|| {
    let mut cells = Vec::new();
    let mut add = |row, column, situation| cells.push(Cell::new(row, column, situation));
    for (row, link) in LINKS {
        for (column, action) in ACTIONS {
            let fault = Fault { link, action, is_large_only: column.starts_with("large") };
            if fault.applies() {
                add(row, column, Situation::Fault(fault));
            }
        }
    }
    for (column, harmless) in HARMLESS {
        add("harmless", column, Situation::Harmless(harmless));
    }
    cells
});

impl Fault {
    /// A disk that hangs freezes the judger, which the drill `standby` covers.
    fn applies(self) -> bool {
        let is_refusal = matches!(self.action, Action::Refuse);
        match self.link {
            link if matches!(self.action, Action::Trickle { .. }) => link == Link::Data,
            Link::Jobs => true,
            Link::Polls => !self.is_large_only,
            Link::Callbacks | Link::Data | Link::Sandbox => is_refusal || !self.is_large_only,
            Link::Disk => is_refusal,
        }
    }

    /// The size from which a body or file fails. Only those of the drill's large submissions are large.
    pub fn bytes_min(self) -> usize {
        match self.link {
            _ if !self.is_large_only => 0,
            Link::Callbacks => 2 << 10,
            _ => 32 << 10,
        }
    }

    /// How many seconds a verdict may take beside a standby.
    pub fn takeover_seconds(self) -> f64 {
        let is_probed = matches!(self.link, Link::Polls | Link::Callbacks | Link::Sandbox) && !self.is_large_only;
        if is_probed { 20.0 } else { 45.0 }
    }
}

impl Link {
    /// A notice names the link with one of these phrases.
    pub fn phrases(self) -> &'static [&'static str] {
        match self {
            Link::Jobs => &["receive jobs", "judge has been unreachable", "rejecting all requests", "jobs are sent"],
            Link::Polls => &["isn't reporting its status"],
            Link::Callbacks => &["can't reach the service", "deliver results"],
            Link::Data => &["download test data"],
            Link::Sandbox => &["No sandbox", "to its sandbox"],
            Link::Disk => &["on its disk"],
        }
    }
}
