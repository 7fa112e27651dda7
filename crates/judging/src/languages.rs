//! The programming languages that the judger has built in: their names and extensions, and what they can be used for.
//!
//! Their commands are in the judger's `built_in.toml`. `tests/it/judging/languages/table.rs` compares this table with that
//! file, and with the other lists that cannot be derived from it.
//!
//! To add a language:
//!
//! 1. Add a row to the table in this file. Make the language optional, because operators may have already defined it
//!    themselves.
//! 2. Run `cargo test --test it judging::languages::table` to see what's still missing: the language's commands,
//!    aliases, test programs and row in the manual.
//! 3. If commands aren't enough, for example because the language needs its own retries or hints, implement `Specifics`
//!    in a module under `crates/judger/src/languages`.
//! 4. To have the tests run its programs, list it in `crates/judger/tests/judger/contract.rs`, and install it in
//!    `deploy/go-judge/add-languages` and `.github/workflows/ci.yml`.
//! 5. If its toolchain has files outside `/usr`, list them in `crates/judger/src/sandbox/local/toolchains.rs` and
//!    `deploy/go-judge/mount.yaml`.
//! 6. Mention it in the README and in the comment in `deploy/go-judge/Dockerfile`.
//!
//! To allow checkers in the language, add it to the default image and to `printing` in
//! `crates/operations/src/problems/verify/checker.rs`. To allow drivers, teach `crates/package/src/included/drivers.rs`
//! how to find them.

use std::path::Path;

use serde::{Deserialize, Serialize};

#[derive(Debug)]
pub struct BuiltInLanguage {
    pub name: &'static str,
    /// The SQL function `built_in_language()` has the same aliases, so a change needs a migration.
    pub aliases: &'static [&'static str],
    /// The extension of the source files that we write, without the dot.
    pub extension: &'static str,
    /// Further extensions by which we recognise a source file.
    pub other_extensions: &'static [&'static str],
    /// A judge need not have the language, and an operator's own language may take its name or an alias.
    pub is_optional: bool,
    pub in_packages: PackageSupport,
}

/// Which programs of an uploaded problem may be written in a language. Each level includes the earlier ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum PackageSupport {
    Solutions,
    /// Also checkers and interactors. The default sandbox image must have the language.
    Checkers,
    /// Also drivers, which start in place of the submission.
    Drivers,
}

/// If two languages have the same extension, a file is in the first of them.
pub const BUILT_IN_LANGUAGES: &[BuiltInLanguage] = &[
    BuiltInLanguage {
        name: "c",
        aliases: &[],
        extension: "c",
        other_extensions: &[],
        is_optional: false,
        in_packages: PackageSupport::Drivers,
    },
    BuiltInLanguage {
        name: "cpp",
        aliases: &["cxx", "c++"],
        extension: "cpp",
        other_extensions: &["C", "cc", "cxx", "c++"],
        is_optional: false,
        in_packages: PackageSupport::Drivers,
    },
    BuiltInLanguage {
        name: "csharp",
        aliases: &[],
        extension: "cs",
        other_extensions: &[],
        is_optional: true,
        in_packages: PackageSupport::Solutions,
    },
    BuiltInLanguage {
        name: "go",
        aliases: &["golang"],
        extension: "go",
        other_extensions: &[],
        is_optional: true,
        in_packages: PackageSupport::Checkers,
    },
    BuiltInLanguage {
        name: "java",
        aliases: &[],
        extension: "java",
        other_extensions: &[],
        is_optional: false,
        in_packages: PackageSupport::Drivers,
    },
    BuiltInLanguage {
        name: "javascript",
        aliases: &["js", "node", "nodejs"],
        extension: "js",
        other_extensions: &["cjs", "mjs"],
        is_optional: true,
        in_packages: PackageSupport::Drivers,
    },
    BuiltInLanguage {
        name: "kotlin",
        aliases: &[],
        extension: "kt",
        other_extensions: &[],
        is_optional: true,
        in_packages: PackageSupport::Solutions,
    },
    BuiltInLanguage {
        name: "pascal",
        aliases: &[],
        extension: "pas",
        other_extensions: &[],
        is_optional: true,
        in_packages: PackageSupport::Solutions,
    },
    BuiltInLanguage {
        name: "php",
        aliases: &[],
        extension: "php",
        other_extensions: &[],
        is_optional: true,
        in_packages: PackageSupport::Solutions,
    },
    BuiltInLanguage {
        name: "python",
        aliases: &["py", "py3", "python3"],
        extension: "py",
        other_extensions: &["py3"],
        is_optional: false,
        in_packages: PackageSupport::Drivers,
    },
    BuiltInLanguage {
        name: "pypy",
        aliases: &["pypy3"],
        extension: "py",
        other_extensions: &[],
        is_optional: true,
        in_packages: PackageSupport::Drivers,
    },
    BuiltInLanguage {
        name: "ruby",
        aliases: &[],
        extension: "rb",
        other_extensions: &[],
        is_optional: true,
        in_packages: PackageSupport::Solutions,
    },
    BuiltInLanguage {
        name: "rust",
        aliases: &[],
        extension: "rs",
        other_extensions: &[],
        is_optional: false,
        in_packages: PackageSupport::Checkers,
    },
];

impl BuiltInLanguage {
    /// The language with this [canonical](canonical_language) name.
    pub fn named(name: &str) -> Option<&'static BuiltInLanguage> {
        BUILT_IN_LANGUAGES.iter().find(|language| language.name == name)
    }

    /// Its name and its aliases.
    pub fn names(&self) -> impl Iterator<Item = &'static str> {
        std::iter::once(self.name).chain(self.aliases.iter().copied())
    }

    fn has_extension(&self, extension: &str) -> bool {
        self.extension == extension || self.other_extensions.contains(&extension)
    }
}

/// One name for all names of a built-in language; any other name in lower case. For the names that an operator has
/// added, see [`SiteLanguages`](crate::site_languages::SiteLanguages).
pub fn canonical_language(name: &str) -> String {
    let name = name.to_ascii_lowercase();
    let aliased = BUILT_IN_LANGUAGES.iter().find(|language| language.aliases.contains(&name.as_str()));
    aliased.map_or(name, |language| language.name.to_owned())
}

/// The built-in language of a source file. The exact spelling is tried first, because `.C` is C++.
pub fn language_of_extension(extension: &str) -> Option<&'static str> {
    let find = |spelling: &str| BUILT_IN_LANGUAGES.iter().find(|language| language.has_extension(spelling));
    let language = find(extension).or_else(|| find(&extension.to_ascii_lowercase()))?;
    Some(language.name)
}

/// Tells the language of a file. The extensions in the judger's languages file win over the built-in ones.
pub struct Extensions(pub Vec<KnownLanguage>);

impl Extensions {
    pub fn language_of(&self, file: &Path) -> Option<&str> {
        let extension = file.extension()?.to_str()?;
        let named = self.0.iter().find(|language| language.extensions.contains(&extension.to_ascii_lowercase()));
        named.map(|language| language.name.as_str()).or(language_of_extension(extension))
    }
}

/// The extension for a canonical name; `txt` if the language is not built in.
pub fn extension_of(name: &str) -> &'static str {
    BuiltInLanguage::named(name).map_or("txt", |language| language.extension)
}

/// Whether a package may have such programs in the language with this canonical name.
pub fn supports(name: &str, programs: PackageSupport) -> bool {
    BuiltInLanguage::named(name).is_some_and(|language| language.in_packages >= programs)
}

/// A language as a judger reports it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct KnownLanguage {
    pub name: String,
    pub aliases: Vec<String>,
    /// The file extensions that the operator has given it, in lower case and without dot.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub extensions: Vec<String>,
    /// The time factor that the operator has given it, in percent.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub time_percent: Option<u32>,
    /// The distinct versions of its toolchain in the sandboxes where it works now.
    pub versions: Vec<String>,
    /// It is built in, the operator has not asked for it, and no sandbox has had it since the judger started.
    pub is_unused: bool,
}
