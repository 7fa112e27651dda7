//! Moves a submission into the package of the problem's driver.

use judge_relay_judging::java_outline::{Outline, is_included};
use judge_relay_judging::job::File;
use judge_relay_judging::problem::Included;
use judge_relay_judging::tokenizer;

use crate::languages::Hint;
use crate::languages::adaptation::{Adaptation, Sources};

/// Moves the sources that share the start's package, unless the included sources are in that package or name one
/// of their classes. A source is emptied if the problem has its class there, as with the `Main` of an IDE.
pub fn in_drivers_package(sources: &Sources<'_>, included: &Included<File>, included_text: &str) -> Option<Adaptation> {
    let package = Outline::read(sources.start).package;
    let is_in_package = |source: &&str| Outline::read(source).package == package;
    let moved = sources.further.values().copied().chain([sources.start]).filter(is_in_package);
    let outlines: Vec<Outline<'_>> = moved.map(Outline::read).collect();
    let own_package = package.as_deref()?;
    let drivers_package = included.driver.as_ref()?.rsplit_once('.').map(|(package, _)| package);
    let prefix: Vec<&str> = own_package.split('.').flat_map(|name| [name, "."]).collect();
    let names_own_class = |window: &[&str]| match window.strip_prefix(prefix.as_slice()) {
        Some(&[class]) => class == "*" || outlines.iter().any(|outline| outline.declares(class)),
        _ => false,
    };
    let statement = [&["package"], &prefix[..prefix.len() - 1], &[";"]].concat();
    let uses_package = |window: &[&str]| window == statement || names_own_class(window);
    let included_code = tokenizer::code("java", included_text);
    if drivers_package == Some(own_package) || included_code.windows(prefix.len() + 1).any(uses_package) {
        return None;
    }
    let is_taken = |class: &str| outlines.len() > 1 && is_included(included, drivers_package, class);
    let taken = outlines.iter().filter_map(Outline::public_class).filter(|class| is_taken(class));
    let left_out: Vec<String> = taken.map(|class| format!("{class}.java")).collect();
    let change = |source: &str| match Outline::read(source) {
        outline if outline.package != package => None,
        outline if outline.public_class().is_some_and(is_taken) => Some(String::new()),
        _ => in_package(drivers_package, source),
    };
    sources.adapted(change, Hint::of_left_out(left_out).into_iter().chain([Hint::PackageIgnored]).collect())
}

/// Replaces the first statement of a Java source, which names its package.
fn in_package(package: Option<&str>, source: &str) -> Option<String> {
    let tokens = tokenizer::without_comments("java", source);
    let start = tokens.first()?.start;
    let end = tokens.iter().find(|token| token.text == ";")?.end();
    let mut statement = package.map(|package| format!("package {package};")).unwrap_or_default();
    statement.extend(source[start..end].matches(['\r', '\n']));
    Some([&source[..start], &statement, &source[end..]].concat())
}
