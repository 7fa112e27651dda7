//! Runs the manual's `sh` and `sql` blocks against the demo or `up`. The blocks of a page share one shell, and any
//! failing command fails the test.
//!
//! In a block, `# prints: TEXT` requires that text in its output. The line above a block may have one of these marks:
//!
//! * `<!-- printed above -->`: this `json` block must have the fields that the previous example printed.
//! * `<!-- keeps running -->`: the block starts `judge-relay up`. The previous one is stopped.
//! * `<!-- not run: REASON -->`: the block is skipped, but the names and options of its commands are checked.
#![allow(clippy::panic, clippy::expect_used, clippy::unwrap_used, reason = "all of it is tests")]

#[path = "tidy/pages.rs"]
mod pages;

use std::io::{BufRead, BufReader};
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::{LazyLock, mpsc};
use std::time::Duration;
use std::{fs, thread};

use judge_relay_lab::ports::free_port;
use pages::{pages, quoted};
use rustix::process::{Pid, Signal, kill_process, kill_process_group};
use serde_json::Value;
use tempfile::NamedTempFile;

/// Only ends a test that has failed, such as an example that polls for something that never happens.
const LIMIT: Duration = Duration::from_secs(900);

/// The pages whose examples need real judging. The others choose verdicts and delays with comments, as the fake controller reads them.
const REALLY_JUDGED: [&str; 9] = [
    "README.md",
    "docs/guides/exercises.md",
    "docs/guides/explanations.md",
    "docs/guides/problems.md",
    "docs/guides/results.md",
    "docs/guides/runs.md",
    "docs/operating/erasure.md",
    "docs/reference/languages.md",
    "docs/reference/request.md",
];

/// The pages that start `judge-relay up` themselves, and so need no demo.
const TUTORIAL: &str = "docs/start/tutorial.md";
const COURSE: &str = "docs/start/course.md";
const ONE_MACHINE: &str = "docs/start/one-machine.md";
/// Its examples continue those of [`ONE_MACHINE`].
const BACKUPS: &str = "docs/operating/backups.md";

/// Stops the last command that [`in_another_terminal`] has started.
const CTRL_C: &str = r#"if [ -n "${RUNNING-}" ]; then kill "$RUNNING"; wait "$RUNNING"; fi"#;

/// Makes every failure end the shell: by default, these clients exit with 0 after an error from the server.
const STRICT: &str = r#"
set -euo pipefail
shopt -s inherit_errexit
curl() { command curl --fail-with-body "$@"; }
psql() { command psql -v ON_ERROR_STOP=1 "$@"; }
redis-cli() { command redis-cli -e "$@"; }
"#;

/// A code block of shell commands or SQL.
struct Example {
    line: usize,
    script: String,
    is_run: bool,
    /// The JSON that the page shows as its output.
    shown: Option<Value>,
}

/// A block marked `keeps running` replaces the previous one of its kind. The page continues when it is ready.
fn in_another_terminal(script: &str, line: usize) -> String {
    let wait = format!(r#"until grep -q 'until Ctrl-C' ~/{line}.out; do kill -0 "$RUNNING"; sleep 0.1; done"#);
    format!("{CTRL_C}\n(\n{}\n) &\nRUNNING=$!\n{wait}", script.replacen("judge-relay up", "exec judge-relay up", 1))
}

/// The fields and types of a value, and its verdicts and scores. Ids and times differ from run to run.
fn shape(value: &Value) -> Value {
    let field = |(name, value): (&String, &Value)| {
        (
            name.clone(),
            if name == "verdict" || name == "score" {
                value.to_string().trim_end_matches(".0").into()
            } else {
                shape(value)
            },
        )
    };
    match value {
        Value::Object(fields) => Value::Object(fields.iter().map(field).collect()),
        Value::Array(items) => items.iter().map(shape).collect(),
        Value::String(_) => "string".into(),
        Value::Number(_) => "number".into(),
        Value::Bool(_) | Value::Null => value.clone(),
    }
}

fn examples(page: &str) -> Vec<Example> {
    let mut found: Vec<Example> = Vec::new();
    let mut lines = (1..).zip(page.lines());
    let mut previous = "";
    while let Some((line, text)) = lines.next() {
        let above = std::mem::replace(&mut previous, text.trim());
        let Some(language) = text.trim().strip_prefix("```") else { continue };
        let code: Vec<&str> = lines.by_ref().map(|(_, text)| text).take_while(|text| text.trim() != "```").collect();
        let script = match language {
            "sh" if above == "<!-- keeps running -->" => in_another_terminal(&code.join("\n"), line),
            "json" if above == "<!-- printed above -->" => {
                found.last_mut().unwrap().shown = Some(serde_json::from_str(&code.join("\n")).unwrap());
                continue;
            }
            "sh" => code.join("\n"),
            "sql" => format!("psql \"$DATABASE_URL\" <<'SQL'\n{}\nSQL", code.join("\n")),
            "text" | "json" => continue,
            _ => panic!("line {line}: a code block is sh, sql, json or text, not {language:?}: {code:?}"),
        };
        let reason = above.strip_prefix("<!-- not run:").and_then(|rest| rest.strip_suffix("-->"));
        assert!(reason.is_none_or(|reason| !reason.trim().is_empty()), "line {line}: no reason is given: {code:?}");
        found.push(Example { line, script, is_run: reason.is_none(), shown: None });
    }
    found
}

/// Runs the examples of a page in one shell, in order. Returns how many ran, or the first failure.
fn run(page: &str, exports: &str) -> Result<usize, String> {
    let examples: Vec<Example> = examples(page).into_iter().filter(|example| example.is_run).collect();
    // Examples read files under docs/, and write their own into the working directory.
    let directory = tempfile::tempdir().unwrap();
    std::os::unix::fs::symlink(concat!(env!("CARGO_MANIFEST_DIR"), "/docs"), directory.path().join("docs")).unwrap();
    let mut all = format!("{STRICT}{exports}");
    for Example { line, script, .. } in &examples {
        all.push_str(&format!("exec >~/{line}.out 2>&1\n{script}\ntouch ~/{line}.done\n"));
    }
    all.push_str(CTRL_C);
    // Without the caller's environment, no example can reach a server other than the demo's.
    let mut shell = Command::new("timeout")
        .args([&LIMIT.as_secs().to_string(), "bash", "-c", &all])
        .env_clear()
        .env("PATH", std::env::var_os("PATH").unwrap())
        .env("HOME", directory.path())
        .current_dir(&directory)
        .stdin(Stdio::null())
        .process_group(0)
        .spawn()
        .unwrap();
    let status = shell.wait().unwrap();
    // A failed page may have left commands in the background.
    kill_process_group(Pid::from_child(&shell), Signal::KILL).ok();
    for Example { line, script, shown, .. } in &examples {
        let output = fs::read_to_string(directory.path().join(format!("{line}.out"))).unwrap_or_default();
        if !directory.path().join(format!("{line}.done")).exists() {
            return Err(format!("{line}: failed with {status}\n{script}\n--- output:\n{output}"));
        }
        if shown.as_ref().is_some_and(|shown| shape(shown) != shape(&serde_json::from_str(&output).unwrap_or_default()))
        {
            return Err(format!("{line}: printed other JSON than the page shows\n--- output:\n{output}"));
        }
        let mut promised = script.lines().filter_map(|text| Some(text.split_once("# prints: ")?.1));
        if let Some(missing) = promised.find(|text| !output.contains(text)) {
            return Err(format!("{line}: did not print {missing}\n--- output:\n{output}"));
        }
    }
    Ok(examples.len())
}

/// `judge-relay demo --serve`, with the lines that it asks the user to paste.
struct Demo {
    process: Child,
    exports: String,
    /// The file of its standard output.
    report: NamedTempFile,
}

impl Demo {
    fn start(options: &[&str]) -> Demo {
        let report = NamedTempFile::new().unwrap();
        let mut command = Command::new(env!("CARGO_BIN_EXE_judge-relay"));
        command
            .args(["demo", "--serve"])
            .args(options)
            .env("JUDGE_RELAY_STORE_TIMEOUT_FACTOR", "10")
            .stdin(Stdio::null())
            .stdout(report.reopen().unwrap())
            .stderr(Stdio::piped());
        let mut demo = Demo { process: command.spawn().unwrap(), exports: String::new(), report };
        let stderr = BufReader::new(demo.process.stderr.take().unwrap());
        let (sender, lines) = mpsc::channel();
        // Reads to the end, so that later log lines cannot fill the pipe.
        thread::spawn(move || stderr.lines().map_while(Result::ok).for_each(|line| drop(sender.send(line))));
        let mut log = String::new();
        while !log.ends_with("until Ctrl-C.\n") {
            let line = lines.recv_timeout(LIMIT).unwrap_or_else(|error| panic!("no demo ({error}):\n{log}"));
            log.push_str(&format!("{line}\n"));
        }
        demo.exports = log.split_inclusive('\n').filter(|line| line.starts_with("export ")).collect();
        demo
    }
}

impl Drop for Demo {
    fn drop(&mut self) {
        kill_process(Pid::from_child(&self.process), Signal::INT).ok();
        self.process.wait().ok();
    }
}

/// Runs the examples of the pages that are, or are not, really judged. Returns their number.
fn run_pages(demo: &Demo, are_really_judged: bool) -> usize {
    let (mut count, mut problems) = (0, Vec::new());
    for (path, page) in pages().into_iter().filter(|(path, _)| REALLY_JUDGED.contains(&&**path) == are_really_judged) {
        if [TUTORIAL, COURSE, ONE_MACHINE, BACKUPS].contains(&&*path) {
            continue;
        }
        match run(&page, &demo.exports) {
            Ok(ran) => count += ran,
            Err(problem) => problems.push(format!("{path}:{problem}")),
        }
    }
    assert!(problems.is_empty(), "\n{}", problems.join("\n\n"));
    count
}

/// Runs a page as a new user would, but on free ports, with one language, and on any kernel.
fn run_without_demo(path: &str) {
    let text_of = |path: &str| pages().into_iter().find(|(name, _)| name == path).unwrap().1;
    let page = if path == BACKUPS { text_of(ONE_MACHINE) + &text_of(BACKUPS) } else { text_of(path) };
    let exports = format!(
        "export PATH='{}':$PATH PORT={} JUDGE_RELAY_LISTEN=127.0.0.1:{}\n\
         export JUDGE_RELAY_STORE_TIMEOUT_FACTOR=10\n\
         export TMPDIR=~ JUDGER_ONLY_LANGUAGES=python JUDGER_ISOLATION=bubblewrap,landlock,none\n",
        Path::new(env!("CARGO_BIN_EXE_judge-relay")).parent().unwrap().display(),
        free_port().unwrap(),
        free_port().unwrap(),
    );
    assert!(run(&page, &exports).unwrap_or_else(|problem| panic!("{path}:{problem}")) > 5);
}

#[test]
fn the_tutorial_works() {
    run_without_demo(TUTORIAL);
}

#[test]
fn the_course_guide_works() {
    run_without_demo(COURSE);
}

#[test]
#[ignore = "slow"]
fn a_backup_of_up_is_restored() {
    run_without_demo(BACKUPS);
}

/// The words of a demo's report. Numbers other than 0 differ from run to run, so each becomes `N`.
fn masked_words(report: &str) -> Vec<&str> {
    report.split_whitespace().map(|word| if word != "0" && word.parse::<f64>().is_ok() { "N" } else { word }).collect()
}

#[test]
fn examples_with_real_programs_work_against_the_demo_with_a_judger() {
    let demo = Demo::start(&["--judge", "local"]);
    let report = fs::read_to_string(&demo.report).unwrap();
    let (_, block) = include_str!("../README.md").split_once("```text\n").unwrap();
    let (shown, _) = block.split_once("```").unwrap();
    assert!(masked_words(&report).ends_with(&masked_words(shown)), "the README shows other last lines than:\n{report}");

    assert!(run_pages(&demo, true) > 0);
}

#[test]
fn examples_with_real_programs_work_when_tests_fail_or_frameworks_lack() {
    let demo = Demo::start(&["--judge", "local", "--no-crashes"]);
    for framework in ["pytest", "junit"] {
        let page = format!("```sh\nframework={framework}\n{}```", include_str!("fixtures/frameworks.sh"));
        run(&page, &demo.exports).unwrap_or_else(|problem| panic!("{framework}: {problem}"));
    }
}

#[test]
fn examples_with_real_programs_work_with_parameterised_tests() {
    let page = format!("```sh\n{}```", include_str!("fixtures/frameworks-rows.sh"));
    run(&page, "").unwrap_or_else(|problem| panic!("{problem}"));
}

#[test]
fn every_other_example_works_against_the_demo() {
    let demo = Demo::start(&[]);
    let count = run_pages(&demo, false);
    assert!(count >= 20, "only {count} examples were found");

    for broken in [
        "sh\ncurl -sS \"$RELAY/v1/nothing\" | jq .\ntrue",
        "sh\nredis-cli -u \"$REDIS_URL\" XLEN",
        "sh\njudge-relay lanes pause nothing",
        "sh\necho one # prints: two",
        "sql\nselect nothing;\nselect 1;",
    ] {
        assert!(run(&format!("```{broken}\n```"), &demo.exports).is_err(), "not noticed: {broken}");
    }
}

/// The first subcommand or option of a `judge-relay` command line that the program does not have. Values are not checked.
fn unknown_word(line: &str) -> Option<&str> {
    static PROGRAM: LazyLock<clap::Command> = LazyLock::new(|| {
        let mut program = judge_relay::commands::definition();
        program.build();
        program
    });
    let program = &*PROGRAM;
    // For these tools, judge-relay names a release or an object. A command follows only after `--`.
    let is_of_cluster = line.contains("helm ") || line.contains("kubectl ");
    let line = if is_of_cluster { line.split_once(" -- ")?.1 } else { line };
    let mut words = line.split_whitespace().take_while(|word| !word.starts_with(['#', '|', '>', '&']));
    let is_binary = |word: &str| word.rsplit(['/', '(']).next() == Some("judge-relay") && !word.starts_with("/var/");
    let name = words.find(|word| *word == "scripts/demo" || is_binary(word))?;
    let mut command = if name == "scripts/demo" { program.find_subcommand("demo").unwrap() } else { program };
    while let Some(word) = words.next() {
        if let Some(option) = word.strip_prefix("--") {
            match command.get_arguments().find(|known| known.get_long() == option.split('=').next()) {
                Some(known)
                    if known.get_action().takes_values() && command.has_subcommands() && !word.contains('=') =>
                {
                    words.next();
                }
                None if name == "scripts/demo" && matches!(word, "--release" | "--fake-judge") => {}
                None => return Some(word),
                Some(_) => {}
            }
        } else if command.has_subcommands() {
            let Some(subcommand) = command.find_subcommand(word) else { return Some(word) };
            command = subcommand;
        }
    }
    None
}

#[test]
fn commands_that_are_not_run_have_existing_names_and_options() {
    assert_eq!(unknown_word("judge-relay lanes --tenant a set default --weight 2 # --comment"), None);
    assert_eq!(unknown_word("target/release/judge-relay lanes stop default"), Some("stop"));
    assert_eq!(unknown_word("judge-relay bench --curves --everything"), Some("--everything"));
    assert_eq!(unknown_word("scripts/demo --release --stay"), Some("--stay"));
    assert_eq!(unknown_word("mv /var/lib/judge-relay old"), None);
    assert_eq!(unknown_word("helm test judge-relay --logs"), None);
    assert_eq!(unknown_word("kubectl exec deployment/judge-relay -- judge-relay inspect"), Some("inspect"));

    let mut problems = Vec::new();
    for (path, page) in pages() {
        let not_run = examples(&page).into_iter().filter(|example| !example.is_run);
        let scripts: Vec<String> = not_run.map(|example| example.script.replace("\\\n", " ")).collect();
        for line in scripts.iter().flat_map(|script| script.lines()).chain(quoted(&page)) {
            problems.extend(unknown_word(line).map(|word| format!("{path}: {word} is unknown in: {line}")));
        }
    }
    assert!(problems.is_empty(), "\n{}", problems.join("\n"));
}
