//! Fits a function, as a student has saved it, to the problem's driver. Every line keeps its number.

use super::java::Outline;
use super::tokens::{places, tokens};

/// A changed source, which is tried after the original has failed to compile.
pub struct Adaptation {
    pub text: String,
    /// Tells the author what was changed.
    pub note: &'static str,
}

/// Renames the function `main` in C or C++. A flag of the linker would allow every duplicate symbol, and would not help
/// a driver that includes the source.
pub fn without_main(source: &str) -> Option<Adaptation> {
    let tokens = tokens(source);
    let mut text = String::new();
    let mut copied = 0;
    let mut depth = 0_usize;
    for (index, place) in places(source).into_iter().enumerate() {
        match tokens[index..] {
            ["{", ..] => depth += 1,
            ["}", ..] => depth = depth.saturating_sub(1),
            ["main", "(", ..] => {
                // g++ lets only `main` do without a type.
                let lacks_type = depth == 0 && matches!(tokens[..index], [] | [.., ";" | "}" | ">"]);
                text += &source[copied..place.start];
                text += if lacks_type { "int unused_main" } else { "unused_main" };
                copied = place.end;
            }
            _ => {}
        }
    }
    let note = "Note: the problem has its own main function, so yours was renamed to unused_main.\n";
    (copied > 0).then(|| Adaptation { text: text + &source[copied..], note })
}

/// Moves a Java source from its own package into that of the class `driver`, unless the included sources name it.
pub fn in_package_of(driver: &str, included_text: &str, source: &str) -> Option<Adaptation> {
    let outline = Outline::read(source);
    let own_package = outline.package.as_deref()?;
    let drivers_package = driver.rsplit_once('.').map(|(package, _)| package);
    let prefix: Vec<&str> = own_package.split('.').flat_map(|name| [name, "."]).collect();
    let names_own_class = |window: &[&str]| match window.strip_prefix(prefix.as_slice()) {
        Some(&[class]) => class == "*" || outline.declares(class),
        _ => false,
    };
    if drivers_package == Some(own_package) || tokens(included_text).windows(prefix.len() + 1).any(names_own_class) {
        return None;
    }
    let places = places(source);
    let start = places.first()?.start;
    let end = places.into_iter().find(|place| &source[place.clone()] == ";")?.end;
    let mut statement = drivers_package.map(|package| format!("package {package};")).unwrap_or_default();
    statement.extend(source[start..end].matches(['\r', '\n']));
    let text = [&source[..start], &statement, &source[end..]].concat();
    Some(Adaptation { text, note: "Note: the problem does not use your package, so that line was ignored.\n" })
}
