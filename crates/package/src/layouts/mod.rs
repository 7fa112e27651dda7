//! Finds the layout of the files and the problem's folder, and calls the reader of that layout.

mod cms;
mod corrections;
pub mod download;
mod hydro;
mod icpc;
mod ioi;
mod misnamed;
pub mod pairs;
mod polygon;
mod unread;

use std::collections::BTreeSet;

use judge_relay_judging::problem::Layout;

pub use self::corrections::read;
use crate::draft::Draft;
use crate::tree::{PACKAGE_FILES, Tree, common_folder, split_folder};
use crate::{Context, Error, Package, complete, refuse, some_of};

/// Where in the upload a problem was found, and how it was read.
struct Origin {
    /// `None` for a downloaded version.
    layout: Option<Layout>,
    folder: String,
}

/// Takes each file for what its name says.
fn read_as_named(all: &Tree, context: Context<'_>) -> Result<(Package, Origin), Error> {
    let options = context.options;
    if options.layout != Some(Layout::Pairs)
        && let Some(folder) = only(folders_with(all, |name, _| name == download::SETTINGS))?
    {
        let tree = all.within(folder);
        let package = complete(&tree, download::read(&tree, options)?, context, Vec::new())?;
        return Ok((package, Origin { layout: None, folder: folder.to_owned() }));
    }
    read_as(all, options.layout.unwrap_or_else(|| detect(all)), context)
}

fn read_as(all: &Tree, layout: Layout, context: Context<'_>) -> Result<(Package, Origin), Error> {
    let options = context.options;
    let Some(folder) = only(folders_of(all, layout))? else {
        refuse!("the files do not have the layout {layout}; add its file of settings, or leave out the option layout")
    };
    let tree = all.within(folder);
    let origin = Origin { layout: Some(layout), folder: folder.to_owned() };
    let mut warnings = Vec::new();
    let draft = match layout {
        Layout::Pairs => {
            let draft = pairs::read(&tree, context, &mut warnings)?;
            return Ok((complete(&tree, draft, context, warnings)?, origin));
        }
        Layout::Icpc => icpc::read(&tree, context, &mut warnings)?,
        Layout::Polygon => polygon::read(&tree, context.given)?,
        Layout::Hydro => Draft { name: hydro::title(all, folder), ..hydro::read(&tree, context, &mut warnings)? },
        Layout::Cms => cms::read(&tree, context, &mut warnings)?,
        Layout::Ioi => ioi::read(&tree, context, &mut warnings)?,
    };
    let findings = unread::in_package(&tree, layout, &draft, options, &mut warnings);
    unread::report(findings, context.given.states_judging(), &mut warnings)?;
    warnings.extend(unread::cases(all, folder, layout, &draft)?);
    Ok((complete(&tree, draft, context, warnings)?, origin))
}

fn detect(all: &Tree) -> Layout {
    // A package that was converted to the ICPC format may still have its earlier settings.
    let has_cases =
        |folder: &&str| ["sample", "secret"].iter().any(|set| all.has_below(&format!("{folder}data/{set}/")));
    if icpc_settings(all).iter().any(has_cases) {
        return Layout::Icpc;
    }
    let mut layouts = [Layout::Polygon, Layout::Hydro, Layout::Icpc, Layout::Cms, Layout::Ioi].into_iter();
    layouts.find(|layout| !folders_of(all, *layout).is_empty()).unwrap_or(Layout::Pairs)
}

/// The folders that look like a problem in this layout.
fn folders_of(all: &Tree, layout: Layout) -> BTreeSet<&str> {
    match layout {
        Layout::Pairs => BTreeSet::from([common_folder(all.below(""))]),
        Layout::Polygon => {
            folders_with(all, |name, path| name == polygon::SETTINGS && all.head(path).contains("<judging"))
        }
        Layout::Cms => folders_with(all, |name, _| name == cms::SETTINGS),
        Layout::Ioi => folders_with(all, |name, path| ioi::is_marker(all, name, path)),
        Layout::Hydro => folders_with(all, |name, path| hydro::is_marker(all, name, path)),
        Layout::Icpc => Some(icpc_settings(all)).filter(|found| !found.is_empty()).unwrap_or_else(|| bare_icpc(all)),
    }
}

fn icpc_settings(all: &Tree) -> BTreeSet<&str> {
    folders_with(all, |name, _| PACKAGE_FILES.contains(&name))
}

/// The folders of ICPC packages without settings. With answers in `.out` files, they are plain pairs.
fn bare_icpc(all: &Tree) -> BTreeSet<&str> {
    let common = common_folder(all.below(""));
    if all.within(common).is_icpc_package() {
        return BTreeSet::from([common]);
    }
    let above_secret = |extension: &str| -> BTreeSet<&str> {
        let paths = all.below("").filter(|path| path.ends_with(extension));
        let folders = paths.filter_map(|path| Some(path.split_once("data/secret/")?.0));
        folders.filter(|folder| folder.is_empty() || folder.ends_with('/')).collect()
    };
    &above_secret(".ans") - &above_secret(".out")
}

/// `is_marker` gets the name and the path of each file.
fn folders_with(all: &Tree, is_marker: impl Fn(&str, &str) -> bool) -> BTreeSet<&str> {
    all.below("").filter(|path| is_marker(split_folder(path).1, path)).map(|path| split_folder(path).0).collect()
}

/// The folder that holds all the others.
fn only(folders: BTreeSet<&str>) -> Result<Option<&str>, Error> {
    match folders.first().copied() {
        Some(first) if !folders.iter().all(|folder| folder.starts_with(first)) => {
            refuse!("there are several problems, in {}; upload each by itself", some_of(folders))
        }
        first => Ok(first),
    }
}
