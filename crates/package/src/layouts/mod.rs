//! Finds the layout of the files and the problem's folder, and calls the reader of that layout.

pub mod download;
mod hydro;
mod icpc;
mod pairs;
mod polygon;
mod unread;

use std::collections::BTreeSet;

use judge_relay_protocol::job::Feature;
use judge_relay_protocol::problem::Layout;

use crate::draft::Draft;
use crate::tree::{PACKAGE_FILES, Tree, common_folder, split_folder};
use crate::{Context, Error, refuse, some_of};

/// Returns the problem's own folder, and what its files say.
pub fn read(all: &Tree, context: Context<'_>, warnings: &mut Vec<String>) -> Result<(Tree, Draft), Error> {
    let options = context.options;
    if options.layout != Some(Layout::Pairs)
        && let Some(folder) = only(folders_with(all, |name, _| name == download::SETTINGS))?
    {
        let tree = all.within(folder);
        return download::read(&tree).map(|draft| (tree, draft));
    }
    let plain = all.within(common_folder(all.below("")));
    // Version 0.2.0 read such files as pairs. Whoever gave it the rules as options still gets the same definition.
    let was_pairs = icpc_settings(all).is_empty() && !plain.is_icpc_package() && pairs::has_usual_names(&plain);
    let states_rules = options.time_limit_ms.is_some() || options.states_judging();
    let mut layout = options.layout.unwrap_or_else(|| detect(all));
    let lacks_rules = layout == Layout::Icpc && context.lacks(Feature::Icpc);
    if options.layout.is_none() && layout != Layout::Pairs && was_pairs && (states_rules || lacks_rules) {
        let cause = if states_rules { "options state the time limit or the judging" } else { "judge lacks its rules" };
        warnings.push(format!(
            "the files have the layout {layout}, but are read as plain pairs, because the {cause}; choose with the \
             option layout={layout} or layout=pairs"
        ));
        layout = Layout::Pairs;
    }
    let Some(folder) = only(folders_of(all, layout))? else {
        refuse!("the files do not have the layout {layout}; add its file of settings, or leave out the option layout")
    };
    let tree = all.within(folder);
    let mut draft = match layout {
        Layout::Pairs => {
            let is_meant = options.layout.is_some() || (was_pairs && states_rules);
            unread::report(unread::beside_pairs(&tree, options), is_meant, warnings)?;
            return pairs::read(&tree, options, warnings).map(|draft| (tree, draft));
        }
        Layout::Icpc => icpc::read(&tree, context, warnings)?,
        Layout::Polygon => polygon::read(&tree, options)?,
        Layout::Hydro => Draft { name: hydro::title(all, folder), ..hydro::read(&tree, context, warnings)? },
    };
    let is_meant = options.states_judging() || (layout == Layout::Icpc && states_rules);
    unread::report(unread::in_package(&tree, &draft, options), is_meant, warnings)?;
    draft.pinned_layout = was_pairs.then_some(layout);
    Ok((tree, draft))
}

fn detect(all: &Tree) -> Layout {
    // A package that was converted to the ICPC format may still have its earlier settings.
    let has_cases =
        |folder: &&str| ["sample", "secret"].iter().any(|set| all.has_below(&format!("{folder}data/{set}/")));
    if icpc_settings(all).iter().any(has_cases) {
        return Layout::Icpc;
    }
    let mut layouts = [Layout::Polygon, Layout::Hydro, Layout::Icpc].into_iter();
    layouts.find(|layout| !folders_of(all, *layout).is_empty()).unwrap_or(Layout::Pairs)
}

/// The folders that look like a problem in this layout.
fn folders_of(all: &Tree, layout: Layout) -> BTreeSet<&str> {
    match layout {
        Layout::Pairs => BTreeSet::from([common_folder(all.below(""))]),
        Layout::Polygon => {
            folders_with(all, |name, path| name == polygon::SETTINGS && all.head(path).contains("<judging"))
        }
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
