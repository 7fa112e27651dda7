//! A hand-in is judged even if we couldn't read all of it. Bytes that can't be decoded are usually in a comment, and an
//! inner archive or a notebook is usually a copy. If it then fails, they may be the reason, so its grade is withheld.

use std::collections::BTreeSet;
use std::path::PathBuf;

use super::doubts::Doubt;
use super::graded::Graded;
use super::tries::{Project, Start};
use crate::download::Download;
use crate::download::file_types::may_hide_program;
use crate::download::paths::file_name;
use crate::download::zips::{Reader, is_bulk};

/// `best` is the project's result, which isn't accepted. `paths` are all files of the hand-in.
pub fn doubt(project: &Project, best: &Graded, paths: &[PathBuf], download: &Download) -> Option<Doubt> {
    if best.is_excluded || best.verdict.is_none() {
        return None;
    }
    let of_encoding = of_texts(project, download).or_else(|| of_names(paths, download));
    let is_about_unread_file = of_encoding.is_none();
    let text = of_encoding.or_else(|| of_unopened(paths, download))?;
    let (user, file) = (best.program.user.clone(), best.program.file.clone());
    Some(Doubt { user, file, text, withholds_grade: true, is_about_unread_file, ..Doubt::default() })
}

fn of_texts(project: &Project, download: &Download) -> Option<String> {
    let results = project.main_files().flat_map(Start::results).map(|(_, result)| result);
    let judged: BTreeSet<&PathBuf> = results.flat_map(|one| one.used.iter().chain([&one.program.file])).collect();
    let mut reader = Reader::new(download.encoding);
    judged.into_iter().find_map(|file| Some(reader.decode(file).ok()?.invalid?.with_advice()))
}

fn of_names(paths: &[PathBuf], download: &Download) -> Option<String> {
    let paths = Vec::from_iter(paths.iter().map(|path| download.relative(path)));
    let name = paths.iter().flat_map(|path| path.split('/')).find(|name| name.contains(char::REPLACEMENT_CHARACTER))?;
    Some(format!("the file name {name:.30} isn't valid UTF-8; rename it, or name its zip's encoding with --encoding"))
}

/// An archive that was opened isn't among the paths, because its files are.
fn of_unopened(paths: &[PathBuf], download: &Download) -> Option<String> {
    let mut unopened = paths.iter().filter(|path| may_hide_program(path)).map(|path| download.relative(path));
    let path = unopened.find(|path| !is_bulk(path))?;
    let name = file_name(&path);
    let cause = format!("{name:.60} wasn't read, and may contain the program");
    Some(format!("{cause}. Unpack it or export its code, or remove it"))
}
