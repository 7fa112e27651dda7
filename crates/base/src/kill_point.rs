//! Points between two steps at which a drill kills the process, to test recovery. Without the feature `kill-points`
//! they are no-ops.
//!
//! `JUDGE_RELAY_KILL_POINT=appended:3` sends SIGKILL when the process reaches that point for the third time. Nothing is
//! unwound, no destructor runs, and no connection is closed gracefully.

/// A kill point, named after the step that was just completed or is in progress.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KillPoint {
    /// A submission is checked, and not written. One statement writes and commits it, so no point lies between the two.
    Checked,
    /// A submission is committed, and not answered.
    Submitted,
    /// Rows of one lane are leased, others are still being claimed.
    Claiming,
    /// Rows are leased, and not in Redis.
    Claimed,
    /// Entries are in Redis, and their rows not marked.
    Appended,
    /// An attempt has its row, and was not sent.
    Begun,
    /// The controller has answered, and the answer is not recorded.
    Posted,
    /// The answer is recorded, and the entry not acked.
    Recorded,
    /// A callback is found authentic, and not applied.
    Verified,
    /// A verdict is decided in a transaction that is not yet committed.
    Applying,
    /// A verdict is committed, and its callback not answered.
    Applied,
    /// A verdict that waited in Redis is committed, and its entry not acked.
    BufferedApplied,
    /// Some kinds of expired rows are removed, others not.
    Sweeping,
    /// Own events are queued for the event log, and not logged.
    OwnForwarded,
    /// Own events are read from the log, and not in Redis.
    OwnRead,
    /// Own events are in Redis.
    OwnAppended,
    /// An archive file is verified, and its rows are still queued.
    Archived,
    /// A step of a disqualification, reinstatement or erasure is committed, and not recorded.
    UserChanging,
}

impl KillPoint {
    /// Whether this build includes kill points.
    pub const ARE_BUILT: bool = cfg!(feature = "kill-points");

    /// Those of the drill `own-events`.
    pub const OF_OWN_EVENTS: [KillPoint; 4] =
        [KillPoint::OwnForwarded, KillPoint::OwnRead, KillPoint::OwnAppended, KillPoint::Archived];

    /// All that a submission passes, in that order.
    pub const ALL: [KillPoint; 13] = [
        KillPoint::Checked,
        KillPoint::Submitted,
        KillPoint::Claiming,
        KillPoint::Claimed,
        KillPoint::Appended,
        KillPoint::Begun,
        KillPoint::Posted,
        KillPoint::Recorded,
        KillPoint::Verified,
        KillPoint::Applying,
        KillPoint::Applied,
        KillPoint::BufferedApplied,
        KillPoint::Sweeping,
    ];

    /// The name and a description.
    pub const fn names(self) -> (&'static str, &'static str) {
        match self {
            KillPoint::Checked => ("checked", "after a submission's check, before it is written"),
            KillPoint::Submitted => ("submitted", "after a submission's commit, before its 202"),
            KillPoint::Claiming => ("claiming", "in the middle of a claim"),
            KillPoint::Claimed => ("claimed", "after the claim, before XADD"),
            KillPoint::Appended => ("appended", "after XADD, before the rows are marked"),
            KillPoint::Begun => ("begun", "after the attempt's row, before its POST"),
            KillPoint::Posted => ("posted", "after the POST, before its record"),
            KillPoint::Recorded => ("recorded", "after the POST's record, before XACK"),
            KillPoint::Verified => ("verified", "after a callback's check, before its verdict is applied"),
            KillPoint::Applying => ("applying", "in a verdict's transaction, before its commit"),
            KillPoint::Applied => ("applied", "after a verdict's commit, before the callback's 2xx"),
            KillPoint::BufferedApplied => {
                ("unspilled", "after the commit of a verdict that waited in Redis, before XACK")
            }
            KillPoint::Sweeping => ("sweeping", "in the middle of the clean-up"),
            KillPoint::OwnForwarded => ("own-forwarded", "after own events are taken, before they are logged"),
            KillPoint::OwnRead => ("own-read", "after own events are logged, before XADD"),
            KillPoint::OwnAppended => ("own-appended", "after the XADD of own events"),
            KillPoint::Archived => ("archived", "after an archive file is written, before its rows are deleted"),
            KillPoint::UserChanging => ("user-changing", "after a step of a change to a user, before its record"),
        }
    }

    /// Kills the process if a drill has armed this point.
    #[cfg(not(feature = "kill-points"))]
    #[inline(always)]
    pub const fn pass(self) {}

    /// Kills the process if a drill has armed this point.
    #[cfg(feature = "kill-points")]
    pub fn pass(self) {
        armed::pass(self);
    }
}

/// The variable that a drill sets to `<point>:<occurrence>`.
pub const VARIABLE: &str = "JUDGE_RELAY_KILL_POINT";

#[cfg(feature = "kill-points")]
mod armed {
    use std::sync::LazyLock;
    use std::sync::atomic::{AtomicU64, Ordering};

    use rustix::process::{Signal, getpid, kill_process};

    use super::{KillPoint, VARIABLE};

    /// The armed point and its remaining count.
    static DEATH: LazyLock<Option<(KillPoint, AtomicU64)>> = LazyLock::new(|| {
        let setting = std::env::var(VARIABLE).ok()?;
        let death = read(&setting);
        if death.is_none() {
            log::error!("{VARIABLE}={setting:?} is not a kill point; use a value like appended:3");
        }
        death
    });

    pub(super) fn read(setting: &str) -> Option<(KillPoint, AtomicU64)> {
        let (name, passing) = setting.split_once(':')?;
        let mut points = KillPoint::ALL.into_iter().chain(KillPoint::OF_OWN_EVENTS).chain([KillPoint::UserChanging]);
        let point = points.find(|point| point.names().0 == name)?;
        let passing: u64 = passing.parse().ok()?;
        (passing > 0).then(|| (point, AtomicU64::new(passing)))
    }

    pub(super) fn pass(here: KillPoint) {
        let Some((point, left)) = &*DEATH else { return };
        if *point == here && left.fetch_sub(1, Ordering::Relaxed) == 1 {
            log::warn!("exiting at a kill point: {}", here.names().1);
            // The kernel stops all threads together, so no other thread continues either.
            kill_process(getpid(), Signal::KILL).ok();
        }
    }
}

#[cfg(all(test, feature = "kill-points"))]
mod tests {
    use super::*;

    #[test]
    fn the_variable_names_a_point_and_an_occurrence() {
        for point in KillPoint::ALL {
            let (found, left) = armed::read(&format!("{}:3", point.names().0)).unwrap();
            assert_eq!((found, left.into_inner()), (point, 3));
        }
        for nonsense in ["", "appended", "appended:0", "appended:x", "nowhere:1"] {
            assert!(armed::read(nonsense).is_none(), "{nonsense}");
        }
    }
}
