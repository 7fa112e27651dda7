//! Finds the names that a Java source needs: that of its file, and that of the class to start.

use crate::job::File;
use crate::problem::Included;
use crate::tokenizer::{self, is_in_word};

/// Leaves room for the names of inner classes within the 255 bytes of a file name.
const NAME_BYTES_MAX: usize = 128;

/// The package and the top-level classes of a source.
#[derive(Default)]
pub struct Outline<'a> {
    pub package: Option<String>,
    /// It has methods outside of any class, as Java 25 allows. It is then one class, with the name of its file.
    pub is_compact: bool,
    classes: Vec<Class<'a>>,
}

struct Class<'a> {
    name: &'a str,
    is_public: bool,
    has_main: bool,
    /// A `main` that every version of Java starts. Java 25 also starts one without `public`, `static` or parameter.
    has_classic_main: bool,
}

impl<'a> Outline<'a> {
    /// Accepts any text; the compiler reports the errors.
    pub fn read(source: &'a str) -> Outline<'a> {
        let tokens = tokenizer::code("java", source);
        let mut outline = Outline { package: package(&tokens), ..Outline::default() };
        let mut depth = 0_usize;
        let mut is_public = false;
        let mut is_interface = false;
        let mut member_start = 0;
        for index in 0..tokens.len() {
            if matches!(tokens[index], ";" | "{" | "}") {
                member_start = index;
            }
            match (depth, &tokens[index..]) {
                (_, ["{" | "(", ..]) => depth += 1,
                (_, ["}" | ")", ..]) => depth = depth.saturating_sub(1),
                (0, ["public", ..]) => is_public = true,
                (0, ["void", "main", "(", ..]) => return Outline { is_compact: true, ..Outline::default() },
                (0, ["class" | "interface" | "enum" | "record", name, ..]) if is_name(name) => {
                    outline.classes.push(Class { name, is_public, has_main: false, has_classic_main: false });
                    is_public = false;
                    is_interface = tokens[index] == "interface";
                }
                (1, ["void", "main", "(", rest @ ..]) => {
                    if let Some(class) = outline.classes.last_mut() {
                        class.has_main = true;
                        let modifiers = &tokens[std::mem::replace(&mut member_start, index)..index];
                        let is_visible = is_interface || modifiers.contains(&"public");
                        class.has_classic_main |= is_visible && modifiers.contains(&"static") && takes_strings(rest);
                    }
                }
                _ => {}
            }
        }
        outline
    }

    pub fn declares(&self, name: &str) -> bool {
        self.classes.iter().any(|class| class.name == name)
    }

    /// The class with a method `main`. Among several, a classic `main` comes first, then `usual`, then the public one.
    pub fn main_class(&self, usual: &'a str) -> &'a str {
        let candidates = self.classes.iter().filter(|class| class.has_main);
        let best = candidates.min_by_key(|class| (!class.has_classic_main, class.name != usual, !class.is_public));
        best.map_or(usual, |class| class.name)
    }

    pub fn public_class(&self) -> Option<&'a str> {
        self.classes.iter().find(|class| class.is_public).map(|class| class.name)
    }
}

/// The class of a compact source at this path, unless no class can have that name.
pub fn class_of_file(path: &str) -> Option<&str> {
    let stem = path.rsplit('/').next()?.strip_suffix(".java")?;
    (is_name(stem) && !stem.starts_with(char::is_numeric)).then_some(stem)
}

/// Whether the problem has this class in this package.
pub fn is_included(included: &Included<File>, package: Option<&str>, class: &str) -> bool {
    let name = package.map_or_else(|| class.to_owned(), |package| format!("{package}.{class}"));
    included.files.contains_key(&(name.replace('.', "/") + ".java")) || included.driver == Some(name)
}

/// Whether the parameters at the start of these tokens are one array of strings.
fn takes_strings(tokens: &[&str]) -> bool {
    let parameters = tokens.split(|token| matches!(*token, "(" | ")")).next().unwrap_or_default();
    let has = |token| parameters.contains(&token);
    // An annotation's parentheses may have cut the list short.
    has("@") || (has("String") && (has("[") || has(".")) && !has(","))
}

fn package(tokens: &[&str]) -> Option<String> {
    let rest = tokens.strip_prefix(&["package"])?;
    let name: String = rest.iter().copied().take_while(|token| *token != ";").collect();
    (name.len() <= NAME_BYTES_MAX && name.split('.').all(is_name)).then_some(name)
}

fn is_name(token: &str) -> bool {
    (1..=NAME_BYTES_MAX).contains(&token.len()) && token.chars().all(is_in_word)
}
