//! Lists a hand-in with its folders and hidden files, and names those that a failed program had to do without.

use std::collections::BTreeSet;
use std::path::{Component, Path, PathBuf};

use judge_relay_package::Archive;
use judge_relay_protocol::Verdict;
use judge_relay_protocol::problem::further_files::is_compiled;

use super::graded::Graded;
use super::tries::{Extent, Try};
use super::{doubts, names};
use crate::download::paths::composed;
use crate::download::zips;
use crate::hand_ins::files::{Program, plain_files};
use crate::hand_ins::skip::Skip;

#[derive(Default)]
pub struct Inventory {
    /// Without hidden folders and those of tools.
    pub folders: BTreeSet<PathBuf>,
    /// The files and folders that a program may need.
    relevant: BTreeSet<PathBuf>,
}

impl Inventory {
    /// `folder` has all hand-ins. `paths` are the visible files of the one that has `program`.
    pub fn read(folder: &Path, program: &Program, paths: &[PathBuf]) -> Inventory {
        let mut inventory = Inventory::default();
        let outer_files: BTreeSet<&Path> = paths.iter().map(|path| zips::on_disk(path)).collect();
        for file in outer_files {
            if zips::is_zip(file) && !paths.iter().any(|path| path == file) {
                for name in Archive::entries(file).unwrap_or_default() {
                    let name = composed(Path::new(&name)).replace('\\', "/");
                    inventory.add(file, &file.join(name.trim_matches('/')), name.ends_with('/'));
                }
            } else if program.own_folder.is_none() {
                inventory.add(file.parent().unwrap_or(folder), file, false);
            }
        }
        if let Some(own_folder) = &program.own_folder {
            let top = folder.join(own_folder);
            let mut skipped = Vec::new();
            for file in plain_files(&top, &mut skipped) {
                inventory.add(&top, &file, false);
            }
            for (path, why) in skipped {
                inventory.add(&top, &path, matches!(why, Skip::EmptyFolder));
            }
        }
        inventory
    }

    /// Adds an entry with its folders below `top`. A folder such as `node_modules` stands for all that it contains.
    fn add(&mut self, top: &Path, entry: &Path, is_folder: bool) {
        let Ok(relative) = entry.strip_prefix(top) else { return };
        let mut path = top.to_owned();
        for part in relative.components().filter(|part| matches!(part, Component::Normal(_))) {
            path.push(part);
            let slash = if is_folder || path != entry { "/" } else { "" };
            let name = composed(path.strip_prefix(top).unwrap_or(relative)) + slash;
            if names::may_be_needed(&name) {
                self.relevant.insert(path.clone());
            }
            if slash.is_empty() || part.as_os_str().as_encoded_bytes().starts_with(b".") || names::is_of_tool(&name) {
                return;
            }
            self.folders.insert(path.clone());
        }
    }

    /// Names what no try had, if the program has no points and has crashed or not compiled. The cause is usually the
    /// student's own mistake, so this withholds no grade.
    pub fn note(&self, tries: &[Try], best: &Graded) -> Option<String> {
        let start = &best.program.file;
        let judged = || tries.iter().filter(|one| one.start == *start && one.result().is_some());
        // A program that needs its data is expected to crash without it.
        let with_data = judged().filter(|one| one.extent != Extent::NoData);
        let has_crashed = with_data.filter_map(Try::result).any(|result| result.has_verdict(Verdict::RuntimeError));
        let has_failed = has_crashed || best.has_verdict(Verdict::CompileError);
        if best.has_points() || !has_failed {
            return None;
        }
        let files = judged().flat_map(|one| one.used.iter().chain(one.further_files.values())).chain([start]);
        let submitted: BTreeSet<&Path> = files.flat_map(|file| file.ancestors()).collect();
        let mut lacking: Vec<PathBuf> =
            self.relevant.iter().filter(|path| !submitted.contains(path.as_path())).cloned().collect();
        lacking.retain(|path| has_crashed || is_compiled_with(&composed(start), &composed(path)));
        lacking.sort_by_key(|path| path.components().count());
        let file = doubts::name_of(start);
        let others = doubts::list(&lacking);
        (!lacking.is_empty())
            .then(|| format!("{file} was judged without {others}; if it needs any of that, it must be graded by hand"))
    }
}

fn is_compiled_with(start: &str, other: &str) -> bool {
    let has_both = |language: &str| is_compiled(language, start) && is_compiled(language, other);
    has_both("cpp") || has_both("java") || other.ends_with(".jar")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::projects::tries::Progress;

    /// The note for a hand-in of which only the first entry was submitted.
    fn note(entries: &str, verdict: &str, score: f64) -> Option<String> {
        let top = Path::new("ann");
        let mut inventory = Inventory::default();
        for entry in entries.split(' ') {
            inventory.add(top, &top.join(entry), entry.ends_with('/'));
        }
        let start = top.join(entries.split(' ').next().unwrap());
        let program = Program { file: start.clone(), ..Program::default() };
        let verdict = Some(verdict.to_owned());
        let best = Graded { program, verdict, score: score.try_into().ok(), ..Graded::default() };
        let progress = Progress::Ended(Box::new(best.clone()));
        inventory.note(&[Try { start, progress, ..Try::default() }], &best)
    }

    #[test]
    fn a_failure_names_what_was_left_out() {
        for (entries, verdict, expected) in [
            ("src/a.py .env logs/ saves/.gitkeep", "runtime_error", ".env, logs, saves"),
            ("a.js package.json node_modules/b/c.js", "runtime_error", "node_modules, package.json"),
            ("a.c b.c .env", "compile_error", "b.c"),
            ("A.java lib/b.jar", "compile_error", "b.jar"),
        ] {
            let line = note(entries, verdict, 0.0).unwrap();
            assert!(line.contains(&format!("without {expected};")), "{line}");
        }
    }

    #[test]
    fn an_ordinary_mistake_gets_no_note() {
        let litter = "A.java A.class .DS_Store .git/HEAD __MACOSX/b/._a README.md Makefile out/log.txt old.zip";
        assert_eq!(note(litter, "runtime_error", 0.0), None);
        assert_eq!(note("a.py b.py .env", "compile_error", 0.0), None);
        assert_eq!(note("a.py .env", "wrong_answer", 0.0), None);
        assert_eq!(note("a.py .env", "runtime_error", 5.0), None);
    }

    #[test]
    fn a_crash_without_data_gets_no_note() {
        let mut inventory = Inventory::default();
        inventory.add(Path::new("ann"), Path::new("ann/.env"), false);
        let ended = |extent, verdict: &str| {
            let result = Graded { verdict: Some(verdict.to_owned()), ..Graded::default() };
            Try { extent, progress: Progress::Ended(Box::new(result)), ..Try::default() }
        };
        for (crashed, has_note) in [(Extent::NoData, false), (Extent::Whole, true)] {
            let tries = [ended(Extent::Found, "wrong_answer"), ended(crashed, "runtime_error")];
            assert_eq!(inventory.note(&tries, tries[0].result().unwrap()).is_some(), has_note, "{crashed:?}");
        }
    }
}
