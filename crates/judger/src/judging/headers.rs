//! The precompiled headers of one sandbox. The first job that can use one builds it there, for its compiler flags.

use std::cell::{Cell, RefCell};
use std::collections::HashMap;
use std::rc::Rc;
use std::time::Duration;

use judge_relay_protocol::job::Limits;
use tokio::sync::OnceCell;
use tokio::time::Instant;

use super::Runner;
use crate::languages::{Recipe, header};
use crate::sandbox::Descriptor::{Discard, Empty, Message};
use crate::sandbox::{Command, End, File, PROGRAM, SandboxError};

/// Further sets of flags get no header. To replace one would cost more than a compilation saves.
const HEADERS_MAX: usize = 3;
const BUILD_LIMITS: Limits = Limits { cpu_ms: 60_000, memory_bytes: 2 << 30, output_bytes: 256 << 20 };
const MESSAGE_BYTES: usize = 300;
/// How long no header is built after a failed build, or after the sandbox has lacked room.
const PAUSE: Duration = Duration::from_secs(30 * 60);

type Header = OnceCell<Rc<File>>;

#[derive(Default)]
pub struct Headers {
    /// By the compiler's environment and arguments.
    built: RefCell<HashMap<Vec<String>, Rc<Header>>>,
    paused_until: Cell<Option<Instant>>,
}

impl Headers {
    pub fn clear(&self) {
        self.built.borrow_mut().clear();
    }

    pub fn pause(&self) {
        self.paused_until.set(Some(Instant::now() + PAUSE));
    }

    fn place_for(&self, recipe: &Recipe) -> Option<Rc<Header>> {
        let key = [&recipe.environment[..], &recipe.compile].concat();
        let mut built = self.built.borrow_mut();
        // A build that has failed or was abandoned keeps no place.
        built.retain(|_, header| header.initialized() || Rc::strong_count(header) > 1);
        (built.len() < HEADERS_MAX || built.contains_key(&key)).then(|| Rc::clone(built.entry(key).or_default()))
    }
}

impl Runner {
    /// `None` if the source must be compiled without a header. That is never an error.
    pub(super) async fn header_for(&self, recipe: &Recipe) -> Option<Rc<File>> {
        if !recipe.can_use_header {
            return None;
        }
        let build = async || {
            if self.headers.paused_until.get().is_some_and(|end| Instant::now() < end) {
                return Err(());
            }
            let built = self.build_header(recipe).await.unwrap_or_else(|error| {
                log::warn!("sandbox {} cannot precompile bits/stdc++.h, so C++ compiles slower: {error}", self.name);
                self.headers.pause();
                None
            });
            built.map(Rc::new).ok_or(())
        };
        self.headers.place_for(recipe)?.get_or_try_init(build).await.ok().cloned()
    }

    /// `None` if the compiler does not know a flag, which says nothing of the sandbox.
    async fn build_header(&self, recipe: &Recipe) -> Result<Option<File>, SandboxError> {
        let source = self.sandbox.put(&header::SOURCE.to_owned().into()).await?;
        let descriptors = vec![Empty, Discard, Message(MESSAGE_BYTES)];
        let command = Command {
            environment: &recipe.environment,
            files: vec![(&recipe.source, &source)],
            kept_file: Some(PROGRAM),
            ..Command::new(header::build_command(&recipe.compile), descriptors, BUILD_LIMITS.into())
        };
        let [outcome] = self.run([command]).await?;
        let message = outcome.messages.concat();
        match (outcome.end, outcome.kept_file) {
            (End::Exited(0), Some(file)) => Ok(Some(file)),
            _ if message.contains("unrecognized command") => Ok(None),
            (end, _) => Err(SandboxError::Failed(format!("the compiler {end}: {message:?}"))),
        }
    }
}
