//! The kinds of file that a sandbox builds once, so that later compilations take less time.

use super::Recipe;
use super::c::header;
use super::java::class_archive;
use crate::sandbox::PROGRAM;

/// Words of the errors that a damaged file can cause, or a header that doesn't suit a later `#pragma GCC`.
const SIGNS_OF_FAULT: [&str; 5] = ["PCH", "precompiled", "internal compiler error", "inlining failed", "No space left"];

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Precompiled {
    Header,
    ClassArchive,
}

/// How to build a precompiled file. Recipes with equal plans share one file, so a plan contains none of a user's code.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct BuildPlan {
    pub kind: Precompiled,
    pub source_name: String,
    pub source: &'static str,
    pub environment: Vec<String>,
    /// Writes the file under the name [`PROGRAM`].
    pub command: Vec<String>,
}

impl Precompiled {
    pub const ALL: [Precompiled; 2] = [Precompiled::Header, Precompiled::ClassArchive];

    pub fn plan(self, recipe: &Recipe) -> BuildPlan {
        match self {
            Precompiled::Header => BuildPlan {
                kind: self,
                source_name: recipe.source.clone(),
                source: header::SOURCE,
                environment: recipe.environment.clone(),
                command: header::build_command(&recipe.compile),
            },
            Precompiled::ClassArchive => BuildPlan {
                kind: self,
                source_name: class_archive::SOURCE_NAME.to_owned(),
                source: class_archive::SOURCE,
                environment: class_archive::build_environment(&recipe.environment),
                command: class_archive::build_command(PROGRAM),
            },
        }
    }

    /// The file's place in the compiler's working folder.
    pub fn path(self) -> &'static str {
        match self {
            Precompiled::Header => header::PATH,
            Precompiled::ClassArchive => class_archive::PATH,
        }
    }

    /// Tells a compiler to use the file.
    pub fn add_to(self, arguments: &mut Vec<String>, environment: &mut Vec<String>) {
        match self {
            Precompiled::Header => arguments.extend(header::ARGUMENTS.map(str::to_owned)),
            Precompiled::ClassArchive => environment.push(class_archive::variable()),
        }
    }

    /// Whether a source that failed with this message might compile without the file.
    pub fn may_have_caused(message: &str) -> bool {
        !message.contains(": error: ") || SIGNS_OF_FAULT.iter().any(|sign| message.contains(sign))
    }

    /// What a failed build means for the operator. It follows "the sandbox can't" in a sentence.
    pub fn loss(self) -> &'static str {
        match self {
            Precompiled::Header => "precompile bits/stdc++.h, so C++ compiles more slowly",
            Precompiled::ClassArchive => "build a class archive for javac, so Java compiles more slowly",
        }
    }
}
