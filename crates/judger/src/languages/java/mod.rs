//! What is special to Java.

pub mod class_archive;
mod hints;
pub mod libraries;
pub mod package;

use judge_relay_judging::java_outline::{Outline, class_of_file};
use judge_relay_judging::job::Defaults;

use super::adaptation::{Adaptation, Sources};
use super::hints::Scanned;
use super::layout::Layout;
use super::recipe::{CLASS_OPTION, ClassNames, Request};
use super::specifics::Specifics;
use super::{Hint, Precompiled, Recipe};

pub struct Java;

impl Specifics for Java {
    /// A submission must have the name of its public class. If that is taken, the compiler says so.
    fn needs_own_name(&self, request: &Request<'_>, usual: &str) -> bool {
        request.included.is_some_and(|included| {
            !included.files.contains_key(usual)
                && (included.driver.is_none() || Outline::read(request.text).public_class().is_some())
        })
    }

    fn class_names(&self, request: &Request<'_>, class: &str) -> ClassNames {
        if request.defaults == Defaults::Heng {
            return ClassNames::both(class);
        }
        let outline = Outline::read(request.text);
        if let Some(class) = request.layout.filter(|_| outline.is_compact).and_then(|one| class_of_file(&one.source)) {
            return ClassNames::of(&outline, class);
        }
        let is_given = request.options.get(CLASS_OPTION).is_some_and(|given| given == class);
        // The command line passes the name of the file, which may be that of a class without `main`.
        ClassNames::of(&outline, if is_given && !outline.declares(class) { class } else { outline.main_class(class) })
    }

    fn adaptation(&self, request: &Request<'_>, sources: &Sources<'_>) -> Option<Adaptation> {
        package::in_drivers_package(sources, request.included?, request.included_text)
    }

    fn complete(&self, request: &Request<'_>, recipe: &mut Recipe) {
        recipe.precompiled = class_archive::suits(&request.table().compile).then_some(Precompiled::ClassArchive);
        if let Some(included) = request.included {
            libraries::add_to_class_path(included.jars(), &mut recipe.environment, &mut recipe.run);
            libraries::extend_class_path(&mut recipe.run, &libraries::resource_path(included.files.keys()));
        }
        if let Some(layout) = request.layout {
            libraries::extend_class_path(&mut recipe.run, &resource_path(layout));
        }
    }

    fn hints(&self, program: &Scanned<'_>) -> Vec<Hint> {
        let readers = hints::has_several_readers(program.files.iter().filter(|tokens| program.may_run(tokens)))
            .then_some(Hint::SeveralReaders);
        let hidden =
            program.driver.and_then(|driver| hints::hidden_class(program.sources.last()?, program.sources, driver));
        readers.into_iter().chain(hidden).collect()
    }

    fn reads_with_prompt(&self, tokens: &[&str]) -> bool {
        hints::readln_arguments(tokens).any(|first| !matches!(first, ")" | "\"\""))
    }
}

/// The folders in which a submission may find resources, each after a colon. Maven's and the start's come first.
fn resource_path(layout: &Layout) -> String {
    let mut folders = libraries::resource_folders(layout.files.keys());
    folders.sort_by_key(|folder| (!folder.ends_with("main/resources/"), !layout.source.starts_with(folder)));
    folders.into_iter().flat_map(|folder| [":".to_owned(), layout.way_to(folder)]).collect()
}
