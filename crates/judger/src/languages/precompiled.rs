//! The files that a sandbox builds once, and that spare a compiler a part of its work for each submission.

use super::{Recipe, header};
use crate::sandbox::PROGRAM;

/// The built-in command for Java looks for this file.
const JAVAC_ARCHIVE: &str = "judge-relay-javac.jsa";
/// Makes javac load the classes that it needs for a usual submission.
const JAVAC_SAMPLE: &str = r#"
import java.util.*;
class Sample {
    public static void main(String[] arguments) throws Exception {
        List<Integer> numbers = new ArrayList<>(Arrays.asList(2, 1));
        numbers.sort((first, second) -> first - second);
        for (int number : numbers) System.out.println(new Scanner(System.in).next() + number);
    }
}"#;

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub enum Precompiled {
    /// See [`header`].
    Header,
    /// The classes of javac itself, which its virtual machine then need not load and verify. It ignores an archive
    /// that does not suit it.
    JavacArchive,
}

/// How a [`Precompiled`] is made. The command writes [`PROGRAM`].
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Plan {
    pub kind: Precompiled,
    pub source_name: String,
    pub source: &'static str,
    pub arguments: Vec<String>,
    pub environment: Vec<String>,
}

impl Precompiled {
    pub fn takes_javac_archive(compile: &[String]) -> bool {
        compile.iter().any(|argument| argument.contains(JAVAC_ARCHIVE))
    }

    pub fn plan(self, recipe: &Recipe) -> Plan {
        let environment = recipe.environment.clone();
        match self {
            Precompiled::Header => Plan {
                kind: self,
                source_name: recipe.source.clone(),
                source: header::SOURCE,
                arguments: header::build_command(&recipe.compile),
                environment,
            },
            Precompiled::JavacArchive => {
                // A JDK that makes no archive, as before version 13, gets an empty file and so is not asked again.
                let script = format!(
                    "javac -J-XX:+UseSerialGC -J-XX:-UsePerfData -J-XX:TieredStopAtLevel=1 \
                     -J-XX:ArchiveClassesAtExit=archive Sample.java && mv archive {PROGRAM} || : >{PROGRAM}"
                );
                let arguments = vec!["sh".to_owned(), "-c".to_owned(), script];
                Plan { kind: self, source_name: "Sample.java".to_owned(), source: JAVAC_SAMPLE, arguments, environment }
            }
        }
    }

    /// Its place in the compiler's working folder.
    pub fn path(self) -> &'static str {
        match self {
            Precompiled::Header => header::PATH,
            Precompiled::JavacArchive => JAVAC_ARCHIVE,
        }
    }

    /// The further arguments with which the compiler finds it.
    pub fn arguments(self) -> &'static [&'static str] {
        match self {
            Precompiled::Header => &header::ARGUMENTS,
            Precompiled::JavacArchive => &[],
        }
    }

    /// Whether a source that has failed with this message might compile without it.
    pub fn may_have_caused(self, message: &str) -> bool {
        match self {
            Precompiled::Header => header::may_have_caused(message),
            Precompiled::JavacArchive => !message.contains(": error: "),
        }
    }
}
