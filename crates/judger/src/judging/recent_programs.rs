//! The programs that users have just compiled in one sandbox, so that a run and then a submission compile only once.
//!
//! A program isn't reused in a rejudge, if it uses `__DATE__` or `__TIME__`, if it comes with an included file larger
//! than 1 MiB, or if the sandbox runs without isolation.

use std::collections::VecDeque;
use std::rc::Rc;
use std::time::{Duration, Instant};

use judge_relay_judging::job::Limits;
use judge_relay_judging::job::result::CompilerResult;

use super::compiler::{READ_SOURCE_BYTES_MAX, Sources};
use crate::cache::ENTRY_BYTES_MIN;
use crate::content::Content;
use crate::languages::{Recipe, names_compile_time};
use crate::sandbox::{File, SandboxError};

/// From the compilation on. It is short, because the judger does not notice an upgrade of the compiler.
const LIFETIME: Duration = Duration::from_secs(5 * 60);

/// All that the compiler is given, and the tenant. A precompiled file changes no program.
#[derive(PartialEq)]
pub struct Key {
    /// By name, the hash of each file.
    files: Vec<(String, String)>,
    tenant: String,
    arguments: Vec<String>,
    environment: Vec<String>,
    limits: Limits,
}

impl Key {
    /// `None` if the program must not be kept. `source` is the text that is compiled.
    pub async fn new(
        recipe: &Recipe,
        source: &Content,
        sources: &Sources,
        limits: Limits,
    ) -> Result<Option<Key>, SandboxError> {
        let Some(tenant) = sources.tenant.clone().filter(|_| !recipe.may_use_compile_time) else { return Ok(None) };
        // A source can include any file, whatever its name is.
        for (_, content) in &sources.included {
            if content.size > READ_SOURCE_BYTES_MAX
                || names_compile_time(&String::from_utf8_lossy(&content.read().await?))
            {
                return Ok(None);
            }
        }
        let mut files = vec![(recipe.source.clone(), source.hash.clone())];
        files.extend(recipe.testlib.iter().map(|testlib| (Recipe::TESTLIB.to_owned(), testlib.hash.clone())));
        files.extend(sources.included.iter().map(|(path, content)| (path.clone(), content.hash.clone())));
        files.extend(recipe.further_files.iter().map(|(path, text)| (path.clone(), Content::from(text.clone()).hash)));
        let arguments = [&recipe.compile[..], &recipe.warnings].concat();
        Ok(Some(Key { files, tenant, arguments, environment: recipe.environment.clone(), limits }))
    }
}

/// What a compiler has made.
#[derive(Clone)]
pub struct RecentProgram {
    pub file: Rc<File>,
    pub report: CompilerResult,
    /// When the compiler started.
    pub began_at: Instant,
}

struct Entry {
    key: Key,
    program: RecentProgram,
    bytes: u64,
    /// A full store can cut a program without an error, so only one that has run is given out.
    has_run: bool,
}

pub struct RecentPrograms {
    /// The newest first.
    entries: VecDeque<Entry>,
    bytes_max: u64,
}

impl RecentPrograms {
    pub fn new(bytes_max: u64) -> RecentPrograms {
        RecentPrograms { entries: VecDeque::new(), bytes_max }
    }

    pub fn find(&self, key: &Key) -> Option<RecentProgram> {
        self.entries.iter().find(|entry| entry.has_run && entry.key == *key).map(|entry| entry.program.clone())
    }

    pub fn add(&mut self, key: Key, program: RecentProgram, size: u64) {
        // A rejudge has compiled it again, and the earlier program may be outdated.
        self.entries.retain(|entry| entry.key != key || entry.program.began_at >= program.began_at);
        // The message is in the judger's memory, and may be larger than the program.
        let bytes = (size + program.report.message.len() as u64).max(ENTRY_BYTES_MIN);
        // A program that can never fit must not push out the others first.
        if bytes > self.bytes_max {
            return;
        }
        self.entries.push_front(Entry { key, program, bytes, has_run: false });
        let mut sum = 0;
        self.entries.retain(|entry| {
            sum += entry.bytes;
            sum <= self.bytes_max
        });
    }

    /// Notes that a program has run to its end, with no sign of a fault.
    pub fn confirm(&mut self, file: &Rc<File>) {
        if let Some(entry) = self.entries.iter_mut().find(|entry| Rc::ptr_eq(&entry.program.file, file)) {
            entry.has_run = true;
        }
    }

    pub fn expire(&mut self, now: Instant) {
        self.entries.retain(|entry| now < entry.program.began_at + LIFETIME);
    }

    pub fn clear(&mut self) {
        self.entries.clear();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ROOM: u64 = 3 * ENTRY_BYTES_MIN;

    fn key(tenant: char) -> Key {
        let limits = Limits { cpu_ms: 1, memory_bytes: 1, output_bytes: 1 };
        Key { files: Vec::new(), tenant: tenant.into(), arguments: Vec::new(), environment: Vec::new(), limits }
    }

    fn add(programs: &mut RecentPrograms, tenant: char, size: u64, now: Instant) {
        let file = Rc::new(File::of_no_sandbox());
        let report = CompilerResult { time: 0, message: String::new() };
        programs.add(key(tenant), RecentProgram { file: Rc::clone(&file), report, began_at: now }, size);
        programs.confirm(&file);
    }

    fn kept(programs: &RecentPrograms) -> String {
        ('a'..='z').filter(|tenant| programs.find(&key(*tenant)).is_some()).collect()
    }

    #[test]
    fn the_oldest_make_room() {
        let mut programs = RecentPrograms::new(ROOM);
        for (tenant, size, expected) in [
            ('a', 1, "a"),
            ('b', 1, "ab"),
            ('c', 1, "abc"),
            ('d', 1, "bcd"),
            ('e', ROOM + 1, "bcd"),
            ('f', ENTRY_BYTES_MIN + 1, "df"),
            ('g', ROOM, "g"),
        ] {
            add(&mut programs, tenant, size, Instant::now());
            assert_eq!(kept(&programs), expected);
        }
    }

    #[test]
    fn a_message_takes_room() {
        let mut programs = RecentPrograms::new(ROOM);
        add(&mut programs, 'a', 1, Instant::now());
        let report = CompilerResult { time: 0, message: "x".repeat(2 * ENTRY_BYTES_MIN as usize) };
        let program = RecentProgram { file: Rc::new(File::of_no_sandbox()), report, began_at: Instant::now() };
        programs.add(key('b'), program, 1);
        assert_eq!(kept(&programs), "");
    }

    #[test]
    fn programs_expire() {
        let mut programs = RecentPrograms::new(ROOM);
        let start = Instant::now();
        add(&mut programs, 'a', 1, start);
        add(&mut programs, 'b', 1, start + Duration::from_millis(1));
        programs.expire(start + LIFETIME);
        assert_eq!(kept(&programs), "b");
    }
}
