//! How much a grading may take. In a replica, it must fit the memory that docs/operating/performance.md counts for it.

use std::cell::Cell;
use std::time::{Duration, Instant};

use judge_relay_operations::OperationError;

const VERIFICATION_WAIT: Duration = Duration::from_secs(60);

#[derive(Clone, Copy)]
pub struct Limits {
    pub unpacked_bytes: u64,
    pub hand_ins: usize,
    /// The files within all students' zips, apart from libraries and builds. Only an uploaded download is checked.
    pub zipped_files: usize,
    /// The same for one student.
    pub zipped_files_of_hand_in: usize,
    pub source_bytes_of_hand_in: usize,
    /// The steps of a hand-in's [`Budget`](judge_relay_grading::projects::budget::Budget).
    pub planning_steps: usize,
    /// For searching the files of all hand-ins.
    pub planning_time: Duration,
    /// The hand-ins that await a verdict at once. Each holds its plan, and takes a turn beside other users.
    pub open_hand_ins: usize,
    pub gradebook_cells: usize,
    /// The hand-ins share it evenly.
    pub feedback_bytes: usize,
    /// The submissions that the problem already has in the course. The report compares them with the hand-ins.
    pub earlier_submissions: usize,
    /// The users of those submissions.
    pub earlier_users: usize,
    /// How long the report waits for the problem's verification once the class has been judged.
    pub verification_wait: Duration,
}

impl Limits {
    pub const COMMAND: Limits = Limits {
        unpacked_bytes: 2 << 30,
        hand_ins: usize::MAX,
        zipped_files: usize::MAX,
        zipped_files_of_hand_in: usize::MAX,
        source_bytes_of_hand_in: 16 << 20,
        planning_steps: usize::MAX,
        planning_time: Duration::MAX,
        open_hand_ins: usize::MAX,
        gradebook_cells: usize::MAX,
        feedback_bytes: usize::MAX,
        earlier_submissions: usize::MAX,
        earlier_users: usize::MAX,
        verification_wait: VERIFICATION_WAIT,
    };

    /// `upload_bytes` is the size of the largest upload.
    pub const fn of_replica(upload_bytes: u64) -> Limits {
        Limits {
            unpacked_bytes: 2 * upload_bytes,
            hand_ins: 2_000,
            zipped_files: 50_000,
            zipped_files_of_hand_in: 2_000,
            source_bytes_of_hand_in: 1 << 20,
            planning_steps: 1_000_000,
            planning_time: Duration::from_secs(300),
            open_hand_ins: 32,
            gradebook_cells: 200_000,
            feedback_bytes: 16 << 20,
            earlier_submissions: 50_000,
            earlier_users: 5_000,
            verification_wait: VERIFICATION_WAIT,
        }
    }
}

/// A limit that refuses the whole grading.
#[derive(Debug, thiserror::Error)]
pub(super) enum Excess {
    #[error("the download has more than {0} hand-ins; grade it in parts")]
    HandIns(usize),
    #[error("the students' zips have more than {0} files in all; grade the download in parts")]
    ZippedFiles(usize),
    #[error("the search for the students' programs takes too long; grade the download in parts")]
    PlanningTime,
    #[error("the problem has more than {submissions} submissions or {users} users here; grade in a new course")]
    Earlier { submissions: usize, users: usize },
}

impl From<Excess> for OperationError {
    fn from(excess: Excess) -> Self {
        OperationError::NotNow(excess.to_string())
    }
}

/// What is left of [`Limits::planning_time`].
pub(super) struct PlanningTime(pub Cell<Duration>);

impl PlanningTime {
    /// Runs work that blocks the thread. The grading can be stopped before it.
    pub async fn spend<T>(&self, work: impl FnOnce() -> T) -> Result<T, Excess> {
        tokio::task::yield_now().await;
        let began = Instant::now();
        let result = work();
        self.0.set(self.0.get().checked_sub(began.elapsed()).ok_or(Excess::PlanningTime)?);
        Ok(result)
    }
}
