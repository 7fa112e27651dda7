//! The cells of the drill, and their faults.

use std::fmt;

use super::usage::Usage;
use crate::drill::cells::Cell;

const LOCKED: &str = "locked";
const REVOKED: &str = "revoked";
const REFUSED: &str = "refused";
pub(in crate::drill) const ROWS: [&str; 3] = [LOCKED, REVOKED, REFUSED];

/// That of `CREATE INDEX`, and that of `VACUUM FULL`.
const LOCK_MODES: [&str; 2] = ["share", "access exclusive"];
const RIGHTS: [&str; 2] = ["insert, update, delete", "all"];

#[derive(Clone, Debug)]
pub(super) enum Fault {
    Lock {
        table: String,
        mode: &'static str,
    },
    Revoke {
        table: String,
        rights: &'static str,
    },
    /// The command is written as in an ACL, such as `xinfo|groups`.
    Refuse {
        command: String,
    },
}

/// The faults of a cell follow each other. A table first loses its writes, and then its reads too, which the status
/// itself may need.
pub(super) fn cells(usage: &Usage) -> Vec<Cell<Vec<Fault>>> {
    let mut cells = Vec::new();
    for table in &usage.tables {
        let locks = LOCK_MODES.map(|mode| Fault::Lock { table: table.clone(), mode });
        let revocations = RIGHTS.map(|rights| Fault::Revoke { table: table.clone(), rights });
        cells.extend([Cell::new(LOCKED, table, locks.to_vec()), Cell::new(REVOKED, table, revocations.to_vec())]);
    }
    for command in &usage.commands {
        cells.push(Cell::new(REFUSED, &command.replace('|', "-"), vec![Fault::Refuse { command: command.clone() }]));
    }
    cells
}

impl Fault {
    /// Commands such as `time` are also English words, so they count only in quotes or in capitals.
    pub fn is_named_in(&self, notice: &str) -> bool {
        let has_word = |word: &str| notice.split(|c: char| !c.is_alphanumeric() && c != '_').any(|one| one == word);
        match self {
            Fault::Lock { table, .. } | Fault::Revoke { table, .. } => has_word(table),
            Fault::Refuse { command } => {
                notice.contains(&format!("'{command}'")) || command.to_uppercase().split('|').all(has_word)
            }
        }
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Fault::Lock { mode, .. } => write!(f, "{mode} lock"),
            Fault::Revoke { rights, .. } => write!(f, "revoke {rights}"),
            Fault::Refuse { .. } => f.write_str("ACL"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_whole_name_counts() {
        let lock = Fault::Lock { table: "event_log".to_owned(), mode: "share" };
        let refusal = |command: &str| Fault::Refuse { command: command.to_owned() };
        for (fault, notice, is_named) in [
            (lock.clone(), "permission denied for table event_log (SQLSTATE 42501)", true),
            (lock, "permission denied for table event_log_queue", false),
            (refusal("time"), "no permissions to run the 'time' command", true),
            (refusal("time"), "no answer in time", false),
            (refusal("set"), "SETEX is refused", false),
            (refusal("xinfo|groups"), "XINFO GROUPS is refused", true),
            (refusal("xinfo|groups"), "XINFO STREAM is refused", false),
        ] {
            assert_eq!(fault.is_named_in(notice), is_named, "{fault:?} in {notice}");
        }
    }
}
