//! Reads a problem as its author meant it: with links that were saved as files, and with misnamed settings.
//!
//! If the corrected files are rejected, they're read as they are, because the correction may have been wrong. Settings
//! that are left unread that way still get the upload rejected.

use judge_relay_judging::problem::Layout;

use super::misnamed::{self, NearMiss};
use super::{Origin, download, read_as_named, unread};
use crate::tree::Tree;
use crate::tree::text_links::TextLinks;
use crate::{Context, Error, Package, some_of};

pub fn read(all: &Tree, context: Context<'_>) -> Result<Package, Error> {
    let is_download = download::is_among(all);
    let keeps_bytes = context.options.keep_bytes.unwrap_or(is_download);
    let mut links = if keeps_bytes { TextLinks::default() } else { TextLinks::find(all) };
    let mut names = if is_download { Vec::new() } else { misnamed::near_misses(all) };
    let mut warnings = Vec::new();
    let mut first_refusal = None;
    // Each round that does not end the loop gives up some of the corrections.
    let (mut package, tree, origin) = loop {
        match attempt(all, &links, &names, context) {
            Ok((package, tree, origin)) if names.iter().all(|name| name.suits(&origin)) => {
                break (package, tree, origin);
            }
            Ok((.., origin)) => names.retain(|name| name.suits(&origin)),
            Err(error @ Error::Io(_)) => return Err(error),
            Err(error) if !names.is_empty() => {
                first_refusal = first_refusal.or(Some(Error::Refused(format!("{error}; {}", read_as(all, &names)))));
                names.clear();
            }
            Err(error) if !links.certain.is_empty() => {
                first_refusal = first_refusal.or(Some(error));
                links.doubtful.extend(std::mem::take(&mut links.certain).into_keys());
            }
            Err(error) => return Err(first_refusal.unwrap_or(error)),
        }
    };
    if !names.is_empty() {
        warnings.push(read_as(all, &names));
    }
    if !is_download {
        let findings = misnamed::findings(&tree, &origin, &mut warnings);
        let is_meant = context.given.states_judging() || context.given.layout == Some(Layout::Pairs);
        unread::report(findings, is_meant, &mut warnings).map_err(|error| first_refusal.unwrap_or(error))?;
    }
    warnings.extend(link_warnings(&links));
    warnings.append(&mut package.warnings);
    package.warnings = warnings;
    Ok(package)
}

fn attempt(
    all: &Tree,
    links: &TextLinks,
    names: &[NearMiss],
    context: Context<'_>,
) -> Result<(Package, Tree, Origin), Error> {
    let tree = all.corrected(&links.certain, names.iter().map(|name| (&*name.path, &*name.meant)))?;
    let (package, origin) = read_as_named(&tree, context)?;
    Ok((package, tree, origin))
}

fn read_as(all: &Tree, names: &[NearMiss]) -> String {
    let pairs: Vec<String> =
        names.iter().map(|name| format!("{} → {}", all.spelling(&name.path), name.meant)).collect();
    format!("these files are read under their usual names: {}", some_of(pairs.iter().map(String::as_str)))
}

fn link_warnings(links: &TextLinks) -> Vec<String> {
    let mut warnings = Vec::new();
    if !links.certain.is_empty() {
        warnings.push(format!(
            "these files hold only a path, as Git for Windows saves a symbolic link, and are read as links: {}",
            some_of(links.certain.keys().map(String::as_str))
        ));
    }
    if !links.doubtful.is_empty() {
        warnings.push(format!(
            "these files look like symbolic links that were saved as text, and are taken as they are: {}; replace \
             them with copies, or confirm them with the option keep_bytes",
            some_of(links.doubtful.iter().map(String::as_str))
        ));
    }
    warnings
}
