//! One sandbox, with the test data and the compiled programs that it keeps for later jobs.

use std::rc::Rc;
use std::sync::Arc;

use bytes::Bytes;
use tokio::sync::{Semaphore, SemaphorePermit};

use super::compiler::Compilation;
use super::headers::Headers;
use super::idle_slots::IdleSlots;
use crate::cache::{Cache, ENTRY_BYTES_MIN};
use crate::content::Content;
use crate::sandbox::{Command, File, Outcome, Sandbox, SandboxError};

/// Checkers, interactors and known good programs.
const PROGRAMS_MAX: u64 = 40;
/// More than a sandbox can have slots.
const TURNS: u32 = 1 << 10;
/// A store that cannot take this much is of no use for any job.
pub(super) const ROOM_MIN: usize = 4 << 20;

pub struct Runner {
    pub name: String,
    pub sandbox: Arc<dyn Sandbox>,
    uploads: Cache<Rc<File>>,
    pub(super) programs: Cache<Compilation>,
    pub(super) headers: Headers,
    pub idle_slots: IdleSlots,
    turns: Semaphore,
}

impl Runner {
    pub fn new(name: String, sandbox: Arc<dyn Sandbox>, cache_bytes: u64) -> Runner {
        Runner {
            name,
            sandbox,
            uploads: Cache::new(cache_bytes),
            programs: Cache::new(PROGRAMS_MAX * ENTRY_BYTES_MIN),
            headers: Headers::default(),
            idle_slots: IdleSlots::default(),
            turns: Semaphore::new(TURNS as usize),
        }
    }

    pub fn forget_files(&self) {
        self.uploads.clear();
        self.programs.clear();
        self.headers.clear();
    }

    /// Every compilation and every case holds a turn. One that must run alone waits until no other does.
    pub(super) async fn turn(&self, is_alone: bool) -> Option<SemaphorePermit<'_>> {
        self.turns.acquire_many(if is_alone { TURNS } else { 1 }).await.ok()
    }

    /// Waits for the running cases, and deletes all cached files. If the store is full even then, no job is to blame.
    pub(super) async fn make_room(&self) -> Result<(), SandboxError> {
        let _turn = self.turn(true).await;
        self.forget_files();
        self.headers.pause();
        self.sandbox.check().await?;
        self.check_room(ROOM_MIN).await
    }

    /// Fails unless the sandbox's store can take so many more bytes.
    pub(super) async fn check_room(&self, bytes: usize) -> Result<(), SandboxError> {
        self.sandbox.put(&Bytes::from(vec![b'.'; bytes]).into()).await.map(drop)
    }

    /// The content as a file of the sandbox, which keeps it for later jobs.
    pub(super) async fn upload(&self, content: &Content) -> Result<Rc<File>, SandboxError> {
        let renew = async |cached| match cached {
            Some(file) => Ok((file, content.size)),
            None => Ok((Rc::new(self.sandbox.put(content).await?), content.size)),
        };
        self.uploads.get(&content.hash, renew).await
    }

    pub(super) async fn run<const N: usize>(&self, commands: [Command<'_>; N]) -> Result<[Outcome; N], SandboxError> {
        let outcomes = self.sandbox.run(&commands).await?;
        outcomes.try_into().map_err(|_| SandboxError::Failed("the answer lacks the result of a command".to_owned()))
    }
}
