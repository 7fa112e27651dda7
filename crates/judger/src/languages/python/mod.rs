//! What is special to Python and PyPy.

pub mod imports;

use std::collections::BTreeSet;

use judge_relay_judging::problem::further_files::folders_of;
use judge_relay_judging::tokenizer::imports::python_modules;
use serde_json::Value;

use super::Recipe;
use super::layout::{Layout, folder, name};
use super::recipe::Request;
use super::specifics::Specifics;

/// Contains only our `sitecustomize.py`.
const HOOK_FOLDER: &str = "judge-relay-python/";

pub struct Python;

impl Specifics for Python {
    /// Python allows a relative import only in a script that is started as a module of its package.
    fn start(&self, request: &Request<'_>) -> Option<Vec<String>> {
        let path = request.layout?.source.strip_suffix(".py").filter(|path| path.contains('/'))?;
        imports::needs_package(request.text).then(|| vec!["-m".to_owned(), path.replace('/', ".")])
    }

    /// A script in a subfolder must find the modules at the top too. With those folders in `PYTHONPATH`, a file such as
    /// `operator.py` would replace a module that Python needs to start, so a hook adds them once it has started.
    fn complete(&self, request: &Request<'_>, recipe: &mut Recipe) {
        let started = request.script_driver().or(request.layout.map(|layout| &layout.source));
        let Some(script) = started.filter(|script| script.ends_with(".py")) else { return };
        let roots = request.layout.map_or_else(|| vec![""], |layout| module_roots(layout, request.text));
        if roots == [folder(script)] {
            return;
        }
        let way_to = |to: &str| request.layout.map_or_else(|| format!("{to}."), |layout| layout.way_to(to));
        let paths = Vec::from_iter(roots.into_iter().map(way_to));
        // With -S, Python loads neither the hook nor the host's modules.
        let path = if recipe.run.iter().any(|argument| argument == "-S") {
            paths.join(":")
        } else {
            let hook = format!("import os, sys\nsys.path[:0] = map(os.path.abspath, {})\n", Value::from(paths));
            recipe.run_files.push((format!("{HOOK_FOLDER}sitecustomize.py"), hook.into()));
            way_to(HOOK_FOLDER)
        };
        recipe.environment.insert(0, format!("PYTHONPATH={path}"));
    }

    fn reads_with_prompt(&self, tokens: &[&str]) -> bool {
        gives_prompt(tokens)
    }

    fn has_own_start(&self, tokens: &[&str]) -> bool {
        tokens.contains(&"__name__")
    }
}

/// The top, and each folder above the start from which the start imports its own package.
fn module_roots<'a>(layout: &'a Layout, start_text: &str) -> Vec<&'a str> {
    let modules = python_modules(start_text);
    let imported: BTreeSet<&str> = modules.iter().map(|module| imports::package_of(module)).collect();
    let roots = folders_of(&layout.source).skip(1).filter(|package| imported.contains(name(package))).map(folder);
    [""].into_iter().chain(roots).collect()
}

/// Whether Python's own function `input` gets a prompt.
fn gives_prompt(tokens: &[&str]) -> bool {
    let mut has_prompt = false;
    let tokens: Vec<&str> = [";"].iter().chain(tokens).copied().filter(|token| *token != "\n").collect();
    for start in 0..tokens.len() {
        match tokens[start..] {
            ["." | "(" | ",", "input", "=", ..] | [_, "input", "=", "=", ..] | [".", "input", ..] => {}
            ["def" | "as", "input", ..] | [_, "input", "=", ..] => return false,
            [_, "input", "(", ")", ..] | [_, "input", "(", "''" | "\"\"", ")", ..] => {}
            [_, "input", "(", ..] => has_prompt = true,
            _ => {}
        }
    }
    has_prompt
}
