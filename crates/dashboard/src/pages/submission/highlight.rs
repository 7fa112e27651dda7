//! Syntax highlighting as CSS classes.
//!
//! Sources are untrusted and grammars can be slow. So one thread at a time does the work, with limits on size and time. A page waits
//! only briefly; a later live update finds the result in the cache.

use std::collections::VecDeque;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Arc, LazyLock, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use judge_relay_base::visible;
use maud::{Markup, html};
use sha2::{Digest, Sha256};
use syntect::easy::ScopeRangeIterator;
use syntect::parsing::{ParseState, Scope, ScopeStack, SyntaxSet};
use tokio::sync::oneshot;

/// A larger source is not highlighted.
pub(super) const BYTES_MAX: usize = 64 * 1024;
/// Nor is a longer line, because the time is checked only between lines.
const LINE_BYTES_MAX: usize = 500;
/// Highlighting ends at this depth of nesting.
const DEPTH_MAX: usize = 200;
/// The work may take this many times as long as a page waits for it. The remaining lines stay plain.
const TIME_FACTOR: u32 = 10;
const CACHED_MAX: usize = 32;
/// A grammar takes about 25 MiB once it has been used, so only this many stay compiled.
const GRAMMARS_MAX: usize = 3;

/// The CSS class of each scope. The first that fits counts.
static CLASSES: LazyLock<Vec<(Scope, &str)>> = LazyLock::new(|| {
    let classes = [
        ("comment", "hl-comment"),
        ("string", "hl-string"),
        ("constant", "hl-constant"),
        ("keyword.operator", ""),
        ("keyword", "hl-keyword"),
        ("storage", "hl-keyword"),
        ("entity.name", "hl-name"),
        ("variable.function", "hl-name"),
        ("support", "hl-name"),
    ];
    classes.into_iter().filter_map(|(scope, class)| Some((Scope::new(scope).ok()?, class))).collect()
});

/// The highlighted lines at the start of a source.
pub(in crate::pages) type Lines = Arc<Vec<Markup>>;
type Cache = VecDeque<([u8; 32], Lines)>;

static CACHE: Mutex<Cache> = Mutex::new(VecDeque::new());
/// The thread that highlights holds this lock.
static GRAMMARS: LazyLock<tokio::sync::Mutex<Grammars>> = LazyLock::new(Default::default);

#[derive(Default)]
struct Grammars {
    set: SyntaxSet,
    used: Vec<&'static str>,
}

impl Grammars {
    /// Loading the set again is the only way to free what syntect has compiled.
    fn prepare(&mut self, extension: &'static str) -> &SyntaxSet {
        if !self.used.contains(&extension) {
            if matches!(self.used.len(), 0 | GRAMMARS_MAX) {
                *self = Grammars { set: SyntaxSet::load_defaults_newlines(), used: Vec::new() };
            }
            self.used.push(extension);
        }
        &self.set
    }
}

fn cache() -> MutexGuard<'static, Cache> {
    CACHE.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Highlights a source. The result is empty if that takes longer than `patience`.
pub(in crate::pages) async fn lines(source: &str, extension: &'static str, patience: Duration) -> Lines {
    if source.len() > BYTES_MAX {
        return Lines::default();
    }
    let key: [u8; 32] = Sha256::new().chain_update(extension).chain_update(":").chain_update(source).finalize().into();
    let cached = || cache().iter().find(|(other, _)| *other == key).map(|(_, lines)| Arc::clone(lines));
    let work = async {
        let mut grammars = GRAMMARS.lock().await;
        if cached().is_some() {
            return None;
        }
        let (source, (running, ended)) = (source.to_owned(), oneshot::channel::<()>());
        // Not the runtime's blocking pool, for which a shutdown would wait.
        let thread = std::thread::Builder::new().name("highlight".to_owned()).spawn(move || {
            let _running = running;
            let lines = catch_unwind(AssertUnwindSafe(|| {
                highlight(grammars.prepare(extension), &source, extension, patience * TIME_FACTOR)
            }))
            .unwrap_or_default();
            let mut cache = cache();
            cache.push_front((key, Arc::new(lines)));
            cache.truncate(CACHED_MAX);
        });
        thread.ok()?;
        ended.await.ok()
    };
    if cached().is_none() {
        _ = tokio::time::timeout(patience, work).await;
    }
    cached().unwrap_or_default()
}

fn highlight(set: &SyntaxSet, source: &str, extension: &str, limit: Duration) -> Vec<Markup> {
    // syntect has no grammars for these two, so close relatives stand in.
    let extension = match extension {
        "ts" => "js",
        "kt" => "scala",
        other => other,
    };
    let Some(syntax) = set.find_syntax_by_extension(extension) else { return Vec::new() };
    let (mut parser, mut scopes, started) = (ParseState::new(syntax), ScopeStack::new(), Instant::now());
    let in_time = source.lines().take(super::source::LINES_MAX).take_while(|_| started.elapsed() < limit);
    in_time.map_while(|text| line(set, text, &mut parser, &mut scopes)).collect()
}

fn line(set: &SyntaxSet, text: &str, parser: &mut ParseState, scopes: &mut ScopeStack) -> Option<Markup> {
    if text.len() > LINE_BYTES_MAX {
        return Some(plain(text));
    }
    let text = format!("{text}\n");
    let operations = parser.parse_line(&text, set).ok()?;
    let mut runs: Vec<(&str, String)> = Vec::new();
    for (range, operation) in ScopeRangeIterator::new(&operations, &text) {
        scopes.apply(operation).ok().filter(|()| scopes.len() < DEPTH_MAX)?;
        let known = scopes
            .as_slice()
            .iter()
            .rev()
            .find_map(|scope| CLASSES.iter().find(|(prefix, _)| prefix.is_prefix_of(*scope)));
        let (class, part) = (known.map_or("", |(_, class)| class), text.get(range)?.trim_end_matches('\n'));
        match runs.last_mut() {
            Some((last, run)) if *last == class => run.push_str(part),
            _ if part.is_empty() => {}
            _ => runs.push((class, part.to_owned())),
        }
    }
    Some(
        html! { @for (class, run) in runs { @if class.is_empty() { (plain(&run)) } @else { span.(class) { (plain(&run)) } } } },
    )
}

/// Source text without colours. Control characters become escapes, so that they cannot hide or reorder code.
pub(in crate::pages) fn plain(text: &str) -> Markup {
    html! { (text.split('\t').map(visible::line).collect::<Vec<_>>().join("\t")) }
}
