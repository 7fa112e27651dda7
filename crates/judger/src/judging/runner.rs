//! One sandbox, with the test data and the compiled programs that it keeps for later jobs.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::Bytes;
use tokio::sync::SemaphorePermit;

use super::compiler::Compilation;
use super::precompiled_files::PrecompiledFiles;
use super::recent_programs::RecentPrograms;
use crate::cache::{Cache, ENTRY_BYTES_MIN};
use crate::content::Content;
use crate::digests::Digests;
use crate::memory;
use crate::network::{Direction, Route, SMALL_FILE_BYTES};
use crate::sandbox::{Command, File, Outcome, Sandbox, SandboxError};

/// Checkers, interactors and known good programs.
const PROGRAMS_MAX: u64 = 40;
/// Beside the test data, users' programs may take its room divided by this.
const RECENT_PROGRAMS_DIVISOR: u64 = 8;
/// A store that cannot take this much is of no use for any job.
pub(super) const ROOM_MIN: usize = 4 << 20;

pub struct Runner {
    pub name: String,
    pub sandbox: Arc<dyn Sandbox>,
    /// How many cases it runs at once.
    pub slots: usize,
    /// The slots of the judger's largest sandbox.
    pub most_slots: usize,
    /// `None` if its files need no turns on the network.
    pub route: Option<Route>,
    /// `None` if fetching an output costs nothing.
    pub digests: Option<Digests>,
    /// Each step holds a clone while it waits for a large file.
    transfers: Rc<()>,
    uploads: Cache<Rc<File>>,
    pub(super) programs: Cache<Compilation>,
    pub(super) recent_programs: RefCell<RecentPrograms>,
    pub(super) precompiled_files: RefCell<PrecompiledFiles>,
    /// How long the last passed self-test of each language has taken.
    pub(super) test_durations: RefCell<BTreeMap<String, Duration>>,
    /// When a command last ended here.
    pub ran_at: Cell<Option<Instant>>,
}

/// A whole file from a sandbox.
pub(super) struct Fetched {
    pub bytes: Bytes,
    pub reservation: Option<SemaphorePermit<'static>>,
}

impl Runner {
    pub fn new(name: String, sandbox: Arc<dyn Sandbox>, cache_bytes: u64) -> Runner {
        Runner {
            name,
            sandbox,
            slots: 1,
            most_slots: 1,
            route: None,
            digests: None,
            transfers: Rc::default(),
            uploads: Cache::new(cache_bytes),
            programs: Cache::new(PROGRAMS_MAX * ENTRY_BYTES_MIN),
            recent_programs: RefCell::new(RecentPrograms::new(cache_bytes / RECENT_PROGRAMS_DIVISOR)),
            precompiled_files: RefCell::default(),
            test_durations: RefCell::default(),
            ran_at: Cell::default(),
        }
    }

    pub fn forget_files(&self) {
        self.uploads.clear();
        self.forget_programs();
    }

    pub fn forget_programs(&self) {
        self.programs.clear();
        self.recent_programs.borrow_mut().clear();
        self.precompiled_files.borrow_mut().clear();
    }

    pub fn forget_expired_programs(&self) {
        self.recent_programs.borrow_mut().expire(Instant::now());
    }

    /// Deletes all cached files, and fails if the store is still full. Nothing else may run in the sandbox.
    pub(super) async fn make_room(&self) -> Result<(), SandboxError> {
        self.forget_files();
        self.precompiled_files.borrow_mut().pause_all();
        self.sandbox.check().await?;
        self.check_room(ROOM_MIN).await
    }

    /// Fails unless the sandbox's store can take so many more bytes.
    pub async fn check_room(&self, bytes: usize) -> Result<(), SandboxError> {
        self.sandbox.put(&Content::filler(bytes)).await.map(drop)
    }

    /// The content as a file of the sandbox, which keeps it for later jobs.
    pub(super) async fn upload(&self, content: &Content) -> Result<Rc<File>, SandboxError> {
        let _transfer = self.count_transfer(content.size);
        let renew = async |cached| match cached {
            Some(file) => Ok((file, content.size)),
            None => {
                let file = self.in_turn(Direction::ToSandbox, content.size, self.sandbox.put(content)).await?;
                Ok((Rc::new(file), content.size))
            }
        };
        self.uploads.get(&content.hash, renew).await
    }

    pub fn has_upload(&self, hash: &str) -> bool {
        self.uploads.peek(hash).is_some()
    }

    pub(super) fn is_uploading(&self, hash: &str) -> bool {
        self.uploads.is_renewing(hash)
    }

    pub fn uploaded_bytes(&self) -> u64 {
        self.uploads.bytes()
    }

    /// Reserves memory for the file and so many further bytes. No request is open during the wait for that or for the
    /// network, so neither counts against the sandbox.
    pub(super) async fn fetch(&self, file: &File, further_bytes: u64) -> Result<Fetched, SandboxError> {
        let beginning = self.sandbox.get(file, SMALL_FILE_BYTES).await?;
        let size = beginning.size;
        let _transfer = self.count_transfer(size);
        let rest = async {
            let reservation = memory::reserve(size + further_bytes).await;
            let bytes =
                if size > SMALL_FILE_BYTES { self.sandbox.complete(file, beginning).await? } else { beginning.bytes };
            Ok(Fetched { bytes, reservation })
        };
        self.in_turn(Direction::FromSandbox, size, rest).await
    }

    /// How many steps wait for a large file to cross the network.
    pub fn transfers(&self) -> usize {
        Rc::strong_count(&self.transfers) - 1
    }

    fn count_transfer(&self, bytes: u64) -> Option<Rc<()>> {
        (self.route.is_some() && bytes > SMALL_FILE_BYTES).then(|| Rc::clone(&self.transfers))
    }

    async fn in_turn<T>(&self, direction: Direction, bytes: u64, transfer: impl Future<Output = T>) -> T {
        match &self.route {
            Some(route) => route.in_turn(direction, bytes, transfer).await,
            None => transfer.await,
        }
    }

    pub(super) async fn run<const N: usize>(&self, commands: [Command<'_>; N]) -> Result<[Outcome; N], SandboxError> {
        self.run_all(&commands).await?.try_into().map_err(|_| lacks_result())
    }

    /// Returns an outcome for each command.
    pub(super) async fn run_all(&self, commands: &[Command<'_>]) -> Result<Vec<Outcome>, SandboxError> {
        let outcomes = self.sandbox.run(commands).await?;
        self.ran_at.set(Some(Instant::now()));
        if outcomes.len() == commands.len() { Ok(outcomes) } else { Err(lacks_result()) }
    }
}

pub(super) fn lacks_result() -> SandboxError {
    SandboxError::Failed("the answer lacks the result of a command".to_owned())
}
