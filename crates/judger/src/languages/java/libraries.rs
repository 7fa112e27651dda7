//! The libraries of a problem in Java: its jars, its resources, and the test frameworks that its sources import.

use std::collections::BTreeSet;

use judge_relay_judging::java_outline::Outline;
use judge_relay_judging::problem::further_files::{folders_of, is_source};
use judge_relay_judging::tokenizer;

use crate::languages::layout::folder;

pub const VARIABLE: &str = "CLASSPATH=";
const FLAGS: [&str; 3] = ["-cp", "-classpath", "--class-path"];
/// The packages that are never a submission's. Any other package that is missing may be the submitter's fault.
const FRAMEWORKS: [&str; 7] =
    ["junit.", "org.assertj.", "org.hamcrest.", "org.junit.", "org.mockito.", "org.opentest4j.", "org.testng."];

/// The compiler gets the jars by a variable, so that no shell reads their names. They come after the program's own
/// classes, which the compiler prefers too. No placeholder is needed, so an operator's commands get them as well.
pub fn add_to_class_path<'a>(jars: impl Iterator<Item = &'a str>, environment: &mut Vec<String>, run: &mut [String]) {
    let further: String = jars.flat_map(|jar| [":", jar]).collect();
    if further.is_empty() {
        return;
    }
    match environment.iter_mut().find(|pair| pair.starts_with(VARIABLE)) {
        Some(pair) => *pair += &further,
        None => environment.push(format!("{VARIABLE}.{further}")),
    }
    extend_class_path(run, &further);
}

/// The folders above the data files among these paths. Each is empty or ends with `/`.
pub fn resource_folders<'a>(paths: impl Iterator<Item = &'a String>) -> Vec<&'a str> {
    let data = paths.filter(|path| !is_source("java", path) && !path.ends_with(".jar"));
    let above = data.flat_map(|path| folders_of(path).chain([path.as_str()])).map(folder);
    Vec::from_iter(above.collect::<BTreeSet<_>>())
}

/// The folders in which a problem's sources may find their resources, each after a colon. Maven's for tests is first.
pub fn resource_path<'a>(paths: impl Iterator<Item = &'a String>) -> String {
    let mut folders = resource_folders(paths);
    folders.sort_by_key(|folder| !folder.ends_with("test/resources/"));
    folders.into_iter().flat_map(|folder| [":", folder, "."]).collect()
}

/// Each entry of `further` begins with a colon.
pub fn extend_class_path(run: &mut [String], further: &str) {
    if let Some(class_path) = run.iter_mut().skip_while(|argument| !FLAGS.contains(&argument.as_str())).nth(1) {
        *class_path += further;
    }
}

/// Statements that import what these sources take from test frameworks, unless the sources are that framework. Each
/// ends with `.*`, which works for a class too, so that two classes of one name do not collide.
pub fn framework_imports(sources: &[String]) -> String {
    let packages: Vec<String> = sources.iter().filter_map(|text| Some(Outline::read(text).package? + ".")).collect();
    let is_included = |framework: &str| packages.iter().any(|package| package.starts_with(framework));
    let needed: Vec<&str> = FRAMEWORKS.into_iter().filter(|framework| !is_included(framework)).collect();
    let mut names = BTreeSet::new();
    for text in sources {
        names.extend(tokenizer::code("java", text).split(|token| *token == ";").filter_map(
            |statement| match statement {
                ["import", "static", name @ .., ".", _] | ["import", name @ .., ".", "*"] | ["import", name @ ..] => {
                    Some(name.concat() + ".")
                }
                _ => None,
            },
        ));
    }
    names.retain(|name| needed.iter().any(|framework| name.starts_with(framework)));
    names.iter().map(|name| format!("import {name}*;\n")).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn words(text: &str) -> Vec<String> {
        text.split_whitespace().map(str::to_owned).collect()
    }

    #[test]
    fn jars_extend_the_class_path() {
        for (before, after) in [("", "CLASSPATH=.:a.jar:b.jar"), ("CLASSPATH=/own", "CLASSPATH=/own:a.jar:b.jar")] {
            let mut environment = words(before);
            let mut run = words("java -cp program Main");
            add_to_class_path(["a.jar", "b.jar"].into_iter(), &mut environment, &mut run);
            assert_eq!(environment, [after]);
            assert_eq!(run, words("java -cp program:a.jar:b.jar Main"));
        }
    }

    #[test]
    fn data_files_are_resources() {
        let path = |files| resource_path(words(files).iter());
        assert_eq!(path("Main.java lib/a.jar"), "");
        assert_eq!(path("a/A.java rows.csv test/resources/b.txt"), ":test/resources/.:.:test/.");
    }

    #[test]
    fn only_frameworks_are_imported() {
        let tests = "package a; import static org.junit.Assert.fail; import org.junit.Test; import org.mockito.*;
            import org.example.Stack; // import org.testng.Assert;"
            .to_owned();
        let all = "import org.junit.Assert.*;\nimport org.junit.Test.*;\nimport org.mockito.*;\n";
        assert_eq!(framework_imports(std::slice::from_ref(&tests)), all);
        assert_eq!(framework_imports(&[tests, "package org.junit;".to_owned()]), "import org.mockito.*;\n");
    }
}
