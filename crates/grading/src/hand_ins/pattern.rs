//! `--pattern`: selects the files of a folder by their paths, and finds the hand-ins that would get no grade.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use judge_relay_judging::encoding::Encoding;
use regex::Regex;
use unicode_normalization::UnicodeNormalization;

use super::files::{Found, Program, members_with_program, plain_files};
use super::namesakes::Namesakes;
use super::skip::Skip;
use crate::download::file_types::{Extensions, is_archive, may_hide_program};
use crate::download::paths::is_windows_litter;
use crate::download::{paths, platforms, zips};

const EXAMPLE: &str = r"'(?<user>[^/]+)/solution\.py'";

#[derive(Debug, thiserror::Error)]
pub enum PatternError {
    #[error("must be a regular expression such as {EXAMPLE}\n{0}")]
    Syntax(#[from] regex::Error),
    #[error("must capture the user in a group (?<user>...), as in {EXAMPLE}")]
    NoUser,
}

/// Matches a whole path below the folder, and has the group `user`.
#[derive(Clone)]
pub struct Pattern(Regex);

impl Pattern {
    pub fn parse(text: &str) -> Result<Pattern, PatternError> {
        if !Regex::new(text)?.capture_names().any(|name| name == Some("user")) {
            return Err(PatternError::NoUser);
        }
        Ok(Pattern(Regex::new(&format!("^(?:{})$", text.nfc()))?))
    }

    /// `path` is the text that must match for this file.
    fn read(&self, folder: &Path, file: &Path, path: &str, namesakes: &Namesakes) -> Result<Match, Skip> {
        if is_windows_litter(file) {
            return Err(Skip::Hidden);
        }
        let groups = self.0.captures(path).ok_or(Skip::NoMatch)?;
        let user = groups.name("user").ok_or(Skip::NoMatch)?;
        if user.as_str().contains(char::REPLACEMENT_CHARACTER) {
            return Err(Skip::NameIsNotUnicode);
        }
        let name = groups.name("name").map(|name| name.as_str().to_owned()).filter(|name| !name.is_empty());
        // `path` is composed, so the folder's name is taken from `file`.
        let depth = own_folder(path, user).map(|own_folder| own_folder.matches('/').count());
        let parts = file.strip_prefix(folder).unwrap_or(file).iter();
        let own_folder = depth.filter(|depth| *depth < parts.clone().count()).map(|depth| parts.take(depth).collect());
        let renamed = path.rsplit_once('.').map_or_else(|| format!("{path}x"), |(stem, end)| format!("{stem}x.{end}"));
        let program = Program {
            user: namesakes.user(user.as_str(), path),
            name,
            file: file.to_owned(),
            own_folder,
            is_by_pattern: true,
            is_named_by_pattern: !is_archive(Path::new(path)) && !self.0.is_match(&renamed),
        };
        Ok(Match { program, hand_in: HandIn::of(path, user), chosen: None })
    }

    /// Matches the files within a zip: as if the zip were a folder, or as if each had been handed in instead of it.
    fn read_zip(&self, folder: &Path, zip: &Path, namesakes: &Namesakes, encoding: Option<Encoding>) -> Option<Match> {
        let path = relative(folder, zip);
        let own_name = platforms::recognise(&path).and_then(|known| known.file_name);
        let own_name = paths::file_name(own_name.unwrap_or(&path));
        let before_name = &path[..path.len() - own_name.len()];
        let mut matches = Vec::new();
        let mut chosen = BTreeSet::new();
        for member in zips::members(zip, encoding).ok()? {
            let within = relative(zip, &member);
            if zips::is_bulk(&within) {
                continue;
            }
            let paths = [
                format!("{}/{within}", zips::without_extension(&path)),
                [before_name, paths::file_name(&within)].concat(),
            ];
            if let Some(one) = paths.iter().find_map(|path| self.read(folder, zip, path, namesakes).ok()) {
                matches.push(one);
                chosen.insert(member);
            }
        }
        let last = matches.pop()?;
        let has_one_user = matches.iter().all(|one| one.program.user == last.program.user);
        has_one_user.then_some(Match { chosen: Some(chosen), ..last })
    }
}

struct Match {
    program: Program,
    hand_in: HandIn,
    /// For a zip that does not match itself: its files that do.
    chosen: Option<BTreeSet<PathBuf>>,
}

/// The files that one student has handed in.
struct HandIn {
    /// Two files of one user with different origins may be from two students of one name.
    origin: String,
    /// What the paths of all these files begin with. `None` if only the pattern tells whose a file is.
    prefix: Option<String>,
}

impl HandIn {
    /// `user` is the user's id in `path`. An ambiguous layout joins folders only if the pattern captures its id.
    fn of(path: &str, user: regex::Match<'_>) -> HandIn {
        if let Some(known) =
            platforms::recognise_for(user.as_str(), path).filter(|known| known.prefix.len() >= user.end())
            && (!known.layout.is_ambiguous || !path.contains('/') || known.student == user.as_str())
        {
            let is_canvas_id = known.layout.is_ambiguous && known.student == user.as_str();
            let origin = if is_canvas_id { known.owner() } else { known.student.to_owned() };
            return HandIn { origin, prefix: Some(known.prefix.to_owned()) };
        }
        let own_folder = own_folder(path, user);
        let top_folder = path.split_once('/').map_or("", |(top, _)| top);
        HandIn { origin: own_folder.unwrap_or(top_folder).to_owned(), prefix: own_folder.map(str::to_owned) }
    }
}

/// The beginning of `path`, up to the slash after the user's id.
fn own_folder<'a>(path: &'a str, user: regex::Match<'_>) -> Option<&'a str> {
    path[user.end()..].find('/').map(|slash| &path[..=user.end() + slash])
}

/// macOS writes `ö` as two characters. Composing them gives a student the same id in every download.
fn relative(folder: &Path, file: &Path) -> String {
    paths::composed(file.strip_prefix(folder).unwrap_or(file))
}

/// If the language is given and no match has a known extension, every match but an archive counts as a program,
/// except beside a zip that has one. `enrolled` has the names of the gradebook by their numbers.
pub fn find(
    folder: &Path,
    pattern: &Pattern,
    is_language_given: bool,
    extensions: &Extensions,
    enrolled: &BTreeMap<u64, &str>,
    encoding: Option<Encoding>,
) -> Found {
    let mut others = Vec::new();
    let files = plain_files(folder, &mut others);
    let mut by_user: BTreeMap<String, Vec<Match>> = BTreeMap::new();
    let paths: Vec<String> = files.iter().map(|file| relative(folder, file)).collect();
    let namesakes = Namesakes::find(&paths, enrolled);
    for (file, path) in files.iter().zip(&paths) {
        match pattern.read(folder, file, path, &namesakes) {
            Ok(one) => by_user.entry(one.program.user.clone()).or_default().push(one),
            Err(why) => others.push((file.clone(), why)),
        }
    }

    let has_language = |one: &Match| extensions.language_of(&one.program.file).is_some();
    let takes_all = is_language_given && !by_user.values().flatten().any(has_language);
    // A zip beside a program that the pattern names is only a copy, or an older version.
    let with_match: BTreeSet<String> = by_user.keys().cloned().collect();
    others.retain(|(file, why)| {
        let is_unmatched_zip = matches!(why, Skip::NoMatch) && zips::is_zip(file);
        let within = is_unmatched_zip.then(|| pattern.read_zip(folder, file, &namesakes, encoding)).flatten();
        let Some(one) = within.filter(|one| !with_match.contains(&one.program.user)) else { return true };
        by_user.entry(one.program.user.clone()).or_default().push(one);
        false
    });
    let owner = |one: &Match| Some((one.hand_in.prefix.clone()?, one.program.user.clone()));
    let users_by_prefix: BTreeMap<String, String> = by_user.values().flatten().filter_map(owner).collect();
    let mut found = Found::default();
    for matches in by_user.into_values() {
        add_user(&mut found, matches, extensions, takes_all, encoding);
    }

    for (file, why) in others {
        let path = relative(folder, &file);
        let user = path.match_indices(['/', '_']).find_map(|(end, _)| users_by_prefix.get(&path[..=end]));
        let is_beside_match = user.is_some();
        let why = match why {
            Skip::NoMatch if is_beside_match => Skip::BesideProgram,
            Skip::NoMatch if is_archive(&file) && !zips::is_zip(&file) => Skip::Archive,
            Skip::Hidden if !is_hidden_hand_in(&path, &file, &files) => Skip::Hidden,
            why if is_beside_match || why.is_failure() => why,
            why => Skip::WholeHandIn(Box::new(why)),
        };
        if let (Skip::BesideProgram, Some(files)) = (&why, user.and_then(|user| found.hand_ins.get_mut(user))) {
            files.push(file.clone());
        }
        found.skipped.push((file, why));
    }
    found
}

fn add_user(
    found: &mut Found,
    matches: Vec<Match>,
    extensions: &Extensions,
    takes_all: bool,
    encoding: Option<Encoding>,
) {
    if matches.iter().any(|one| one.hand_in.origin != matches[0].hand_in.origin) {
        found.skipped.extend(matches.into_iter().map(|one| (one.program.file, Skip::Namesakes(one.program.user))));
        return;
    }
    let is_zip_with_program =
        |file: &Path| zips::is_zip(file) && members_with_program(file, extensions, encoding).is_ok();
    let takes_all = takes_all && !matches.iter().any(|one| is_zip_with_program(&one.program.file));
    let programs_before = found.programs.len();
    // Each with its reason for a hand-in that has no program.
    let mut others = Vec::new();
    for one in matches {
        let files = found.hand_ins.entry(one.program.user.clone()).or_default();
        let file = one.program.file.clone();
        found.owners.insert(file.clone(), one.program.user.clone());
        if !zips::is_zip(&file) {
            files.push(file.clone());
            if is_archive(&file) {
                others.push((file, Skip::Archive));
            } else if takes_all || extensions.language_of(&file).is_some() {
                found.programs.push(one.program);
            } else {
                others.push((file.clone(), Skip::without_program(&file)));
            }
            continue;
        }
        match members_with_program(&file, extensions, encoding) {
            // If extensions tell nothing, the zip may have the real program.
            Err(why @ Skip::ZipWithoutProgram) if !takes_all => {
                let members = zips::members(&file, encoding).unwrap_or_default();
                files.extend(members.into_iter().filter(|member| may_hide_program(member)));
                others.push((file, why));
            }
            Err(why) => {
                files.push(file.clone());
                others.push((file, why));
            }
            Ok(members) => {
                files.extend(members.iter().cloned());
                for file in members {
                    let is_chosen = one.chosen.as_ref().is_none_or(|chosen| chosen.contains(&file));
                    if is_chosen && extensions.language_of(&file).is_some() {
                        found.programs.push(Program { file, ..one.program.clone() });
                    } else {
                        others.push((file, Skip::NoMatch));
                    }
                }
            }
        }
    }
    let has_program = found.programs.len() > programs_before;
    found
        .skipped
        .extend(others.into_iter().map(|(file, why)| (file, if has_program { Skip::BesideProgram } else { why })));
}

/// Whether a subfolder has only hidden files, or a student's name begins with a dot.
fn is_hidden_hand_in(path: &str, hidden: &Path, files: &[PathBuf]) -> bool {
    match hidden.parent().filter(|_| path.contains('/')) {
        Some(parent) => !files.iter().any(|file| file.starts_with(parent) && !is_windows_litter(file)),
        None => !path.starts_with("._") && platforms::recognise(path).is_some(),
    }
}
