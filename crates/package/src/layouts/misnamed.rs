//! Finds files of settings and folders that a layout does not read, because their name or place is slightly wrong.

use std::collections::BTreeMap;

use judge_relay_judging::problem::Layout;

use super::{Origin, unread};
use crate::some_of;
use crate::tree::{Tree, split_extension, split_folder};

/// A kind of file with settings.
struct Kind {
    name: &'static str,
    /// `None` for a downloaded version.
    layout: Option<Layout>,
    place: Place,
    /// A file with a line that begins with one of these, in lower case and without spaces, has such settings.
    markers: &'static str,
}

#[derive(Clone, Copy)]
enum Place {
    /// This folder of the problem.
    Folder(&'static str),
    /// Any folder of an ICPC package's cases.
    WithCases,
}

const TOP: Place = Place::Folder("");
const GROUP_KEYS: &str = "output_validator_ grader_flags: accept_score: max_score: score_aggregation: on_reject:";
const PROBLEM_KEYS: &str = "limits: validation: validator_flags: problem_format_version:";

const KINDS: [Kind; 10] = [
    Kind { name: "problem.yaml", layout: Some(Layout::Icpc), place: TOP, markers: PROBLEM_KEYS },
    Kind { name: "domjudge-problem.ini", layout: Some(Layout::Icpc), place: TOP, markers: "timelimit= special_" },
    Kind { name: ".timelimit", layout: Some(Layout::Icpc), place: TOP, markers: "" },
    Kind { name: "testdata.yaml", layout: Some(Layout::Icpc), place: Place::WithCases, markers: GROUP_KEYS },
    Kind { name: "test_group.yaml", layout: Some(Layout::Icpc), place: Place::WithCases, markers: "" },
    Kind { name: "problem.xml", layout: Some(Layout::Polygon), place: TOP, markers: "<judging" },
    Kind { name: "task.yaml", layout: Some(Layout::Cms), place: TOP, markers: "n_input: infile: memlimit:" },
    Kind { name: "GEN", layout: Some(Layout::Cms), place: Place::Folder("gen/"), markers: "#st:" },
    Kind { name: "config.yaml", layout: Some(Layout::Hydro), place: TOP, markers: "time: subtasks: checker_type:" },
    Kind { name: super::download::SETTINGS, layout: None, place: TOP, markers: "\"definition\":" },
];

/// A file is searched for markers only if its name has one of these. Test data and sources do not.
const NAME_PARTS: [&str; 9] = [".ya", ".yml", ".ini", ".xml", ".json", "problem", "config", "task", "gen"];

const SETTINGS_EXTENSIONS: [&str; 4] = ["ini", "json", "xml", "yaml"];

/// The folders that a layout reads.
const FOLDERS: [(Layout, &str); 4] = [
    (Layout::Icpc, "output_validator output_validators include submissions graders"),
    (Layout::Cms, "check cor gen sol submissions"),
    (Layout::Hydro, "submissions"),
    (Layout::Ioi, "checker grader graders solution solutions subtasks tests"),
];

/// Without one of these, programs would be judged by other rules. The names are in their plain form.
const JUDGING_FOLDERS: [&str; 5] = ["check", "checker", "cor", "include", "outputvalidator"];

/// A file or folder that isn't read.
enum Unread {
    /// Verdicts or scores would be different if it were.
    Rules(String),
    /// It's probably a leftover, or it doesn't affect judging.
    Hint(String),
}

/// A file whose name differs from that of settings only in ways that leave no doubt.
pub struct NearMiss {
    pub path: String,
    pub meant: String,
    kind: &'static Kind,
}

impl NearMiss {
    /// Whether a problem of this origin reads the file once it has the name that was meant.
    pub fn suits(&self, origin: &Origin) -> bool {
        self.kind.is_read_in(split_folder(&self.path).0, origin)
    }
}

impl Kind {
    fn is_read_in(&self, folder: &str, origin: &Origin) -> bool {
        let Some(inner) = folder.strip_prefix(&origin.folder) else { return false };
        self.layout == origin.layout
            && match self.place {
                Place::Folder(own) => inner == own,
                Place::WithCases => holds_cases(inner),
            }
    }

    fn is_marked(&self, head: &str) -> bool {
        let mut lines = head.split(['\n', '\r']).map(|line| line.to_lowercase().replace(char::is_whitespace, ""));
        lines.any(|line| self.markers.split_whitespace().any(|marker| line.starts_with(marker)))
    }
}

fn holds_cases(folder: &str) -> bool {
    folder == "data/" || folder.starts_with("data/sample/") || folder.starts_with("data/secret/")
}

/// A name without what editors, file managers and habits change: letter case, `.yml`, separators, a second extension.
fn essence(name: &str) -> String {
    let name = name.to_lowercase().replace(".yml", ".yaml").replace([' ', '-', '_'], "");
    let name = name.strip_suffix(".txt").unwrap_or(&name);
    let (stem, extension) = split_extension(name);
    if split_extension(stem).1 == extension && !extension.is_empty() { stem } else { name }.to_owned()
}

fn kind_by_name(all: &Tree, path: &str) -> Option<&'static Kind> {
    let own = essence(split_folder(path).1);
    let kind = KINDS.iter().find(|kind| essence(kind.name) == own)?;
    // `gen/gen` is often a compiled generator.
    (kind.name != "GEN" || kind.is_marked(&all.head(path))).then_some(kind)
}

/// The near misses of settings that are not there under their right name.
pub fn near_misses(all: &Tree) -> Vec<NearMiss> {
    let mut by_meant = BTreeMap::new();
    for path in all.below("") {
        let Some(kind) = kind_by_name(all, path) else { continue };
        let folder = split_folder(path).0;
        let meant = format!("{folder}{}", kind.name);
        if read_name(all, folder, kind).is_none() {
            by_meant.entry(meant.clone()).or_insert(NearMiss { path: path.to_owned(), meant, kind });
        }
    }
    by_meant.into_values().collect()
}

/// The name under which a folder has this kind of settings.
fn read_name(all: &Tree, folder: &str, kind: &Kind) -> Option<&'static str> {
    let other = (kind.layout == Some(Layout::Hydro)).then_some("config.yml");
    [kind.name].into_iter().chain(other).find(|name| all.has(&format!("{folder}{name}")))
}

/// Returns the rules that look like a part of the problem and aren't read. Other such files only get a warning.
pub fn findings(all: &Tree, origin: &Origin, warnings: &mut Vec<String>) -> Vec<String> {
    let is_relevant = |path: &&str| !unread::is_skipped(path.strip_prefix(&origin.folder).unwrap_or(path));
    let files = all.below("").filter(is_relevant).filter_map(|path| unread_file(all, origin, path));
    let mut findings = Vec::new();
    let mut hints = Vec::new();
    for unread in unread_folders(all, origin).into_iter().chain(files) {
        match unread {
            Unread::Rules(finding) => findings.push(finding),
            Unread::Hint(hint) => hints.push(hint),
        }
    }
    warnings.extend(hints.into_iter().take(unread::FINDINGS_MAX));
    findings
}

fn unread_file(all: &Tree, origin: &Origin, path: &str) -> Option<Unread> {
    let (folder, name) = split_folder(path);
    let inner = path.strip_prefix(&origin.folder).unwrap_or(path);
    let shown = all.spelling(path);
    if origin.layout == Some(Layout::Icpc) && holds_cases(split_folder(inner).0) {
        let own_case = format!("{folder}{}.in", name.strip_suffix(".yaml").unwrap_or(name));
        if all.has(&own_case) {
            return None;
        }
    }
    let has_real_file = |kind: &Kind| match kind.place {
        Place::Folder(own) => read_name(all, &format!("{}{own}", origin.folder), kind).is_some(),
        Place::WithCases => read_name(all, folder, kind).is_some() || !holds_cases(split_folder(inner).0),
    };
    let is_possible = |kind: &Kind| kind.layout == origin.layout || origin.layout == Some(Layout::Pairs);
    let misnamed = |kind: &Kind| format!("{shown} has settings, but is not read; if they apply, name it {}", kind.name);
    let Some(kind) = kind_by_name(all, path) else {
        // Beside the real file, it is a backup or a template.
        let kind = kind_by_content(all, path).filter(|kind| is_possible(kind) && !has_real_file(kind))?;
        // A generator's script or template may contain the same keys.
        let is_settings = SETTINGS_EXTENSIONS.contains(&split_extension(&essence(name)).1);
        return Some(if is_settings { Unread::Rules(misnamed(kind)) } else { Unread::Hint(misnamed(kind)) });
    };
    match read_name(all, folder, kind) {
        // A converted package may keep its earlier settings, and the reader of pairs reports those itself.
        Some(read) if read == name && kind.layout != origin.layout => None,
        Some(read) if read == name && kind.is_read_in(folder, origin) => None,
        Some(read) if read == name => {
            let finding = format!("{shown} is not read, because it is in the wrong folder; move it");
            let is_leftover = match kind.place {
                Place::Folder(_) => has_real_file(kind),
                Place::WithCases => folder != origin.folder,
            };
            Some(if is_leftover { Unread::Hint(finding) } else { Unread::Rules(finding) })
        }
        Some(read) => Some(Unread::Hint(format!("{shown} is not read, because {read} is beside it; keep one"))),
        None => is_possible(kind).then(|| Unread::Rules(misnamed(kind))),
    }
}

fn kind_by_content(all: &Tree, path: &str) -> Option<&'static Kind> {
    let name = split_folder(path).1.to_lowercase();
    if name.starts_with("timelimit") {
        return KINDS.iter().find(|kind| kind.name == ".timelimit");
    }
    let is_data_or_text = matches!(split_extension(&name).1, "in" | "out" | "ans" | "md" | "tex" | "html" | "pdf");
    if is_data_or_text || crate::programs::is_source(path) || !NAME_PARTS.iter().any(|part| name.contains(part)) {
        return None;
    }
    let head = all.head(path);
    KINDS.iter().find(|kind| kind.is_marked(&head))
}

fn unread_folders(all: &Tree, origin: &Origin) -> Option<Unread> {
    let (_, known) = FOLDERS.iter().find(|(layout, _)| Some(*layout) == origin.layout)?;
    let plain = |name: &str| essence(name).trim_end_matches('s').to_owned();
    let paths = all.below(&origin.folder).map(|path| &path[origin.folder.len()..]);
    let mut folders: Vec<&str> = paths.filter_map(|path| Some(path.split_once('/')?.0)).collect();
    folders.dedup();
    folders.retain(|folder| known.split(' ').all(|name| name != *folder));
    folders.retain(|folder| known.split(' ').any(|name| plain(name) == plain(folder)));
    if folders.is_empty() {
        return None;
    }
    let is_there = |name: &str| all.has_below(&format!("{}{name}/", origin.folder));
    let has_real_folder = |folder: &str| known.split(' ').any(|name| plain(name) == plain(folder) && is_there(name));
    let has_rules = folders.iter().any(|folder| JUDGING_FOLDERS.contains(&&*plain(folder)) && !has_real_folder(folder));
    let finding =
        format!("these folders are not read: {}; the names are {}", some_of(folders), known.replace(' ', ", "));
    Some(if has_rules { Unread::Rules(finding) } else { Unread::Hint(finding) })
}
