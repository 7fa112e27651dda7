//! Makes the commands for one program from the tables of its language.

use std::collections::BTreeMap;
use std::sync::Arc;

use judge_relay_judging::java_outline::Outline;
use judge_relay_judging::job::{Defaults, File, Program};
use judge_relay_judging::problem::further_files::{is_source, looks_like_option};
use judge_relay_judging::problem::stored::LanguageOptions;
use judge_relay_judging::problem::{FurtherFiles, Included, NamedFiles};
use serde_json::Value;

use super::environment::{for_compiler, with_common_variables};
use super::layout::{Layout, Surroundings};
use super::named_paths::NamedPaths;
use super::placeholders::{Placeholders, SOURCE, with_sources};
use super::retry::Retry;
use super::specifics::{self, Specifics};
use super::table::Table;
use super::{Hint, Language, Precompiled, hints};
use crate::content::Content;
use crate::sandbox::PROGRAM;

pub const ONLINE_JUDGE: &str = "ONLINE_JUDGE";
const MIB: u64 = 1 << 20;
const LONG_FORM_STACK_BYTES: u64 = 64 * MIB;
/// The least memory that a Java virtual machine needs beside its heap.
const JVM_BYTES: u64 = 16 * MIB;
pub const CLASS_OPTION: &str = "className";
const IN_FOLDER: &str = r#"cd "./$0" && exec "$@""#;
/// A program with one of these texts creates its own folders, and may need them to be new or empty.
const FOLDER_CREATORS: [&str; 3] = ["createDirector", "create_director", "mkdir"];
const OWN_PIPES: &str = include_str!("own_pipes.bash");
/// A string with only the folder's name.
pub const BARE_TMP: &str = "\"/tmp\"";
/// A source that contains one of these may need `/tmp`, or `/dev/shm` for a semaphore or shared memory.
const SHARED_FOLDER_USES: [&str; 10] = [
    "tmpfile(",
    "tmpnam(",
    "sem_open(",
    "shm_open(",
    "multiprocessing",
    "ProcessPoolExecutor",
    "\"/tmp",
    BARE_TMP,
    "'/tmp",
    "/dev/shm",
];
/// A source with one of these texts runs under [`OWN_PIPES`].
const STREAM_PATHS: [&str; 3] = ["/dev/std", "/dev/fd/", "/proc/self/fd/"];
const OUTPUT_PATHS: [&str; 2] = ["/dev/stdout", "/fd/1"];
/// The beginnings of the macros by which C, C++ and Pascal learn when they are compiled. Pascal ignores their case.
const COMPILE_TIME_MACROS: [&str; 4] = ["__DATE", "__TIME", "%DATE", "%TIME"];

/// How one program is compiled and run.
#[derive(Clone)]
pub struct Recipe {
    pub language: Arc<Language>,
    /// The name of the source file.
    pub source: String,
    /// Replaces the text of the source.
    pub text: Option<String>,
    /// The texts of the submission's further files, by their paths.
    pub further_files: BTreeMap<String, String>,
    /// Empty if the language has no compiler.
    pub compile: Vec<String>,
    /// Further arguments of `compile`, which warn a submitter of likely mistakes.
    pub warnings: Vec<String>,
    /// The kind of precompiled file that `compile` can use.
    pub precompiled: Option<Precompiled>,
    /// Whether each compilation of the source itself may give another program.
    pub may_use_compile_time: bool,
    pub run: Vec<String>,
    /// The name under which `run` finds the compiled program, or the source of a language without a compiler.
    pub run_name: String,
    /// The language's own files for `run`, with their names.
    pub run_files: Vec<(String, Content)>,
    pub may_use_signals: bool,
    /// The signs in the sources that the program needs `/tmp` or `/dev/shm`.
    pub shared_folder_uses: Vec<&'static str>,
    /// `NAME=value`, for both commands.
    pub environment: Vec<String>,
    /// A command that reports a syntax error in [`SOURCE`] without running it. May be empty.
    syntax_check: Vec<String>,
    /// Further `NAME=value`, with which the run writes its output at once. May be empty.
    pub unbuffered: Vec<String>,
    pub testlib: Option<Content>,
    /// The stack of the run.
    pub stack_bytes: u64,
    /// The bytes that the run may use above the memory limit.
    pub extra_memory: u64,
    /// What to try in place of `compile` after a compile error.
    pub retries: Vec<Retry>,
    /// Each begins the compiler's message if it can explain the result of a case.
    pub hints: Vec<Hint>,
}

impl Recipe {
    /// The name of [`Recipe::testlib`] beside the source.
    pub const TESTLIB: &str = "testlib.h";

    /// The recipe of the same program, once its files have been downloaded.
    pub fn for_source(
        &self,
        program: &Program,
        text: &str,
        included_text: &str,
        named_files: &NamedFiles,
    ) -> Result<Recipe, String> {
        let request = Request::of(program, &self.language, text, self.testlib.as_ref());
        Request { included_text, named_files: Some(named_files), ..request }.recipe()
    }

    pub fn compiler_environment(&self) -> Vec<String> {
        for_compiler(&self.compile, &self.environment)
    }

    /// The paths of the submitter's files in the working folder.
    pub fn own_files(&self) -> Vec<String> {
        self.further_files.keys().chain([&self.source]).cloned().collect()
    }

    /// The command that checks the syntax of a script, if the language has one.
    pub fn syntax_check(&self, path: &str) -> Option<Vec<String>> {
        let has_check = !self.syntax_check.is_empty() && self.compile.is_empty();
        has_check.then(|| with_sources(&self.syntax_check, &[as_argument(path)]))
    }
}

/// The values of `{className}` and `{public_class}`.
pub struct ClassNames {
    /// The class to start, with its package.
    pub main: String,
    /// The name of the file, without extension.
    pub file: String,
}

impl ClassNames {
    pub fn both(class: &str) -> ClassNames {
        ClassNames { main: class.to_owned(), file: class.to_owned() }
    }

    /// What comes from the source has only letters, digits, `_` and `.`, so it is safe in a shell command.
    pub fn of(outline: &Outline<'_>, main_class: &str) -> ClassNames {
        let main = match &outline.package {
            Some(package) if !main_class.contains('.') => format!("{package}.{main_class}"),
            _ => main_class.to_owned(),
        };
        let file = outline.public_class().unwrap_or(main_class);
        ClassNames { main, file: file.to_owned() }
    }
}

/// What a recipe depends on.
pub struct Request<'a> {
    pub language: &'a Arc<Language>,
    pub options: &'a LanguageOptions,
    pub defaults: Defaults,
    pub memory: u64,
    /// The source. Empty if it is not at hand.
    pub text: &'a str,
    pub testlib: Option<&'a Content>,
    pub included: Option<&'a Included<File>>,
    /// The included sources together. Empty if they are not at hand.
    pub included_text: &'a str,
    /// `None` if they are not at hand.
    pub named_files: Option<&'a NamedFiles>,
    /// The submission's files, until they have a [`Request::layout`].
    pub further_files: Option<&'a FurtherFiles>,
    pub layout: Option<&'a Layout>,
    pub defines_eval: bool,
}

impl<'a> Request<'a> {
    pub fn of(program: &'a Program, language: &'a Arc<Language>, text: &'a str, testlib: Option<&'a Content>) -> Self {
        Request {
            language,
            options: &program.options,
            defaults: program.defaults,
            memory: program.limits.memory_bytes,
            text,
            testlib,
            included: program.included.as_deref(),
            included_text: "",
            named_files: None,
            further_files: program.further_files.as_deref(),
            layout: None,
            defines_eval: program.defines_eval,
        }
    }

    pub fn recipe(&self) -> Result<Recipe, String> {
        if let Some(files) = self.further_files {
            return self.recipe_with(files);
        }
        let table = self.table();
        self.check_commands()?;
        let placeholders = self.placeholders(table)?;
        let mut environment = with_common_variables(placeholders.fill_all(&table.environment));
        if self.defaults == (Defaults::Contest { online_judge: true }) {
            environment.push(format!("{ONLINE_JUDGE}=1"));
        }
        let mut run = Vec::new();
        let folder = self.working_folder();
        if !folder.is_empty() {
            run.extend(["sh", "-c", IN_FOLDER, folder].map(str::to_owned));
        }
        let is_named = |text: &&str| self.mentions(text);
        if STREAM_PATHS.iter().any(is_named) {
            run.extend(["bash", "-c", OWN_PIPES, "bash"].map(str::to_owned));
            run.push(OUTPUT_PATHS.iter().any(is_named).to_string());
        }
        run.extend(placeholders.fill_all(&table.run));
        // In the long form, a byte order mark in plain text is a part of the output.
        let drops_mark = self.defaults != Defaults::Heng || !table.compile.is_empty();
        let without_mark = self.text.strip_prefix('\u{feff}').filter(|_| drops_mark);
        let source = self.source_name(&placeholders);
        let compile = self.specifics().first_try(self, placeholders.fill_all(&table.compile));
        let run_name =
            if compile.is_empty() { source.clone() } else { format!("{folder}{PROGRAM}{}", table.program_suffix) };
        let mut recipe = Recipe {
            language: Arc::clone(self.language),
            run_files: self.run_files(&placeholders, &source),
            hints: self.hints(&source),
            source,
            // With further files, the start may be another file than the job's source.
            text: without_mark.or(self.layout.map(|_| self.text)).map(str::to_owned),
            further_files: self.further_files().map(|(path, text)| (path.to_owned(), text.to_owned())).collect(),
            retries: self.retries()?,
            compile,
            warnings: table.warnings.clone(),
            precompiled: None,
            may_use_compile_time: self.text.is_empty()
                || names_compile_time(self.text)
                || self.further_files().any(|(_, text)| names_compile_time(text)),
            may_use_signals: true,
            shared_folder_uses: SHARED_FOLDER_USES.into_iter().filter(is_named).collect(),
            run,
            run_name,
            environment,
            syntax_check: placeholders.fill_all_but_sources(&table.syntax_check),
            unbuffered: table.unbuffered.clone(),
            testlib: self.testlib.cloned(),
            stack_bytes: self.stack_bytes(),
            extra_memory: u64::from(table.extra_memory_mib) * MIB,
        };
        self.specifics().complete(self, &mut recipe);
        Ok(recipe)
    }

    fn recipe_with(&self, files: &FurtherFiles) -> Result<Recipe, String> {
        let named = self.named_files.into_iter().flat_map(|named| named.input.iter().chain(&named.output));
        let run_files = self.table().run_files.keys().map(String::as_str);
        let surroundings = Surroundings {
            language: &self.language.name,
            included: self.included,
            included_text: self.included_text,
            other_paths: named
                .map(String::as_str)
                .chain(run_files)
                .chain(self.testlib.map(|_| Recipe::TESTLIB))
                .collect(),
        };
        let spare_name = surroundings.spare_name(self.text);
        let submission = surroundings.choose_start(self.text, &spare_name, files);
        let alone = Request { text: submission.text, further_files: None, ..*self };
        let mut layout = surroundings.place(&submission, &alone.source_name(&alone.placeholders(alone.table())?));
        let placed = Request { layout: Some(&layout), ..alone };
        let (working_folder, source_folders) = placed.run_folders(&layout.source);
        layout.working_folder = working_folder;
        // A run gets no compiled sources, and a sandbox creates a folder only for a file.
        layout.files.extend(source_folders.iter().map(|folder| (format!("{folder}.keep"), String::new())));
        let text = layout.forwarder.as_deref().unwrap_or(submission.text);
        Request { text, layout: Some(&layout), ..alone }.recipe()
    }

    /// The working folder, and the folders of sources into which the program may write.
    fn run_folders(&self, source: &'a str) -> (String, Vec<String>) {
        let paths = self.named_paths(source);
        let working_folder = if self.may_leave_top() { paths.working_folder(source) } else { String::new() };
        let creates_folders = FOLDER_CREATORS.iter().any(|word| self.mentions(word));
        let source_folders = if creates_folders { Vec::new() } else { paths.source_folders(&working_folder) };
        (working_folder, source_folders)
    }

    /// The problem's files are at the top. A start without a path is looked up in the working folder.
    fn may_leave_top(&self) -> bool {
        self.included.is_none()
            && self.named_files.is_some_and(NamedFiles::is_empty)
            && self.specifics().start(self).is_none()
    }

    fn working_folder(&self) -> &'a str {
        self.layout.map_or("", |layout| &layout.working_folder)
    }

    fn named_paths(&self, source: &'a str) -> NamedPaths<'a> {
        let mut files = vec![(source, self.text)];
        files.extend(self.further_files());
        let included = self.included.into_iter().flat_map(|included| included.files.keys());
        let named = self.named_files.into_iter().flat_map(|named| named.input.iter().chain(&named.output));
        files.extend(included.chain(named).map(|path| (path.as_str(), "")));
        NamedPaths::find(&self.language.name, &files)
    }

    fn run_files(&self, placeholders: &Placeholders<'_>, source: &str) -> Vec<(String, Content)> {
        let path = |name| format!("{}{}", self.working_folder(), placeholders.fill(name).replace(SOURCE, source));
        self.table().run_files.iter().map(|(name, text)| (path(name), text.clone().into())).collect()
    }

    /// The path and the text of each further file. Only a data file keeps its byte order mark.
    pub fn further_files(&self) -> impl Iterator<Item = (&'a str, &'a str)> {
        let language = self.language.name.as_str();
        self.layout.into_iter().flat_map(|layout| &layout.files).map(move |(path, text)| {
            (path.as_str(), if is_source(language, path) { text.trim_start_matches('\u{feff}') } else { text.as_str() })
        })
    }

    fn hints(&self, source: &str) -> Vec<Hint> {
        let language = self.language.name.as_str();
        let further = self.further_files().filter(|(path, _)| is_source(language, path)).map(|(_, text)| text);
        let sources: Vec<&str> = further.chain([self.text]).collect();
        let has_driver = self.included.is_some_and(|included| included.driver.is_some());
        let mut found =
            hints::find(language, &self.table().prompts, &sources, has_driver.then_some(self.included_text));
        if self.layout.is_some() || self.included.is_some() {
            found.extend(self.named_paths(source).hints(self.working_folder()));
        }
        found.extend(self.language.toolchain_hint(self.text));
        found.extend(self.layout.and_then(|layout| Hint::of_left_out(layout.left_out.clone())));
        found
    }

    /// The driver, if an interpreter starts it.
    pub fn script_driver(&self) -> Option<&'a String> {
        self.included.filter(|included| included.compiled.is_empty())?.driver.as_ref()
    }

    /// The commands of an operator's language could pass over the included sources.
    fn check_commands(&self) -> Result<(), String> {
        let Table { compile, run, .. } = self.table();
        let has = |command: &[String], placeholder| command.iter().any(|argument| argument.contains(placeholder));
        if self.layout.is_some() && !has(if compile.is_empty() { run } else { compile }, SOURCE) {
            let name = &self.language.name;
            return Err(format!(
                "language {name} must use {SOURCE} for a program of several files; change --languages"
            ));
        }
        let Some(included) = self.included else { return Ok(()) };
        let starts_class = included.driver.as_ref().is_some_and(|driver| !included.files.contains_key(driver));
        let rule = if self.script_driver().is_some() && !(compile.is_empty() && has(run, SOURCE)) {
            "no compile, and {source} in run"
        } else if !included.compiled.is_empty() && !has(compile, SOURCE) {
            "{source} in compile"
        } else if starts_class && !has(run, "{className}") {
            "{className} in run"
        } else {
            return Ok(());
        };
        Err(format!("language {} must have {rule} for this problem; change --languages", self.language.name))
    }

    fn source_name(&self, placeholders: &Placeholders<'_>) -> String {
        if let Some(layout) = self.layout {
            return layout.source.clone();
        }
        let usual = placeholders.fill(&self.table().source);
        let asked = self.included.and_then(|included| included.submission.clone());
        asked.filter(|_| !self.specifics().needs_own_name(self, &usual)).unwrap_or(usual)
    }

    /// The arguments that [`SOURCE`] stands for.
    fn sources(&self, submission: String) -> Vec<String> {
        if let Some(driver) = self.script_driver() {
            return vec![driver.clone()];
        }
        if let Some(start) = self.specifics().start(self) {
            return start;
        }
        if self.table().compile.is_empty() && !self.working_folder().is_empty() {
            return vec![as_argument(submission.strip_prefix(self.working_folder()).unwrap_or(&submission))];
        }
        let mut arguments = self.specifics().before_sources(self);
        arguments.extend(self.included.iter().flat_map(|included| included.compiled.clone()));
        if !self.included.is_some_and(|included| included.includes_submission) {
            arguments.push(submission);
        }
        arguments.extend(self.layout.iter().flat_map(|layout| layout.compiled.clone()));
        arguments
    }

    /// The texts of the submission's files and of the included sources.
    pub fn texts(&self) -> impl Iterator<Item = &'a str> {
        self.further_files().map(|(_, text)| text).chain([self.text, self.included_text])
    }

    /// Whether the submission or an included source has this text.
    pub fn mentions(&self, part: &str) -> bool {
        self.texts().any(|text| text.contains(part))
    }

    pub fn specifics(&self) -> &'static dyn Specifics {
        specifics::by_table(&self.language.name, self.table())
    }

    pub fn table(&self) -> &'a Table {
        match self.defaults {
            Defaults::Heng => &self.language.tables.long_form,
            Defaults::Contest { .. } => &self.language.tables.contest,
        }
    }

    fn stack_bytes(&self) -> u64 {
        match self.defaults {
            Defaults::Heng => self.memory.min(LONG_FORM_STACK_BYTES),
            Defaults::Contest { .. } => self.memory,
        }
    }

    /// An option that the request does not set has its default in `defaults`.
    pub fn placeholders(&self, defaults: &Table) -> Result<Placeholders<'a>, String> {
        let mut values = self.sizes();
        values.insert("program", PROGRAM.to_owned());
        if self.defaults == (Defaults::Contest { online_judge: true }) {
            values.insert("online_judge", ONLINE_JUDGE.to_owned());
        }
        for (name, own_default) in &self.table().options {
            let default = defaults.options.get(name).unwrap_or(own_default);
            let given = self.options.get(name).unwrap_or(&Value::Null);
            values.insert(name.as_str(), default.value(given).map_err(|rule| format!("options.{name} {rule}"))?);
        }
        if let Some(class) = values.remove(CLASS_OPTION) {
            let names = self.specifics().class_names(self, &class);
            let driver = self.included.and_then(|included| included.driver.clone());
            values.insert(CLASS_OPTION, driver.unwrap_or(names.main));
            values.insert("public_class", names.file);
        }
        let placeholders = Placeholders { values, sources: Vec::new() };
        let sources = self.sources(self.source_name(&placeholders));
        Ok(Placeholders { sources, ..placeholders })
    }

    fn sizes(&self) -> BTreeMap<&'a str, String> {
        let memory = self.memory;
        // One array must fit into the old generation, so that alone gets nearly the whole limit.
        let old_heap = memory.saturating_sub(JVM_BYTES).max(4 * MIB);
        let young_heap = (memory / 8).clamp(16 * MIB, 64 * MIB);
        let kib = |bytes: u64| (bytes / 1024).to_string();
        BTreeMap::from([
            ("memory_mib", (memory / MIB).to_string()),
            ("most_memory_kib", kib(memory / 8 * 7)),
            ("most_stack_kib", kib(self.stack_bytes() / 8 * 7)),
            ("heap_kib", kib(memory * 3 / 2)),
            ("initial_heap_kib", kib(memory * 3 / 8)),
            ("fitted_heap_kib", kib(old_heap + young_heap)),
            ("young_heap_kib", kib(young_heap)),
        ])
    }
}

/// Whether a file that a compiler reads may put the time of the compilation into the program.
pub fn names_compile_time(text: &str) -> bool {
    let text = text.to_ascii_uppercase();
    COMPILE_TIME_MACROS.iter().any(|name| text.contains(name))
}

fn as_argument(path: &str) -> String {
    if looks_like_option(path) { format!("./{path}") } else { path.to_owned() }
}
