//! Finds the mistakes in a source that a verdict does not explain, and words all of the judger's hints. None quotes a
//! case's data, so the submitter may see a hint even if all cases are secret.

use judge_relay_judging::job::hints::{HintCode, ReportedHint, WORKS_ELSEWHERE};
use judge_relay_judging::tokenizer;

use super::prompts::Prompts;
use super::specifics;

/// A driver with one of these texts is taken to keep what a submission prints out of the output.
const REDIRECTIONS: [&str; 4] = ["dup2", "rdbuf", "setOut", "stdout"];
/// So many paths fit into a hint, and leave room for the compiler's own message.
const PATHS_MAX: usize = 3;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Hint {
    /// In C, `main` has another type than `int`.
    MainWithoutInt,
    /// The program asks for its input.
    Prompt,
    /// The text from the language's table.
    Toolchain { text: String, is_about_output: bool },
    /// In Java, more than one object buffers the standard input.
    SeveralReaders,
    /// In JavaScript, the lines that arrive between two questions are lost.
    LostLines,
    /// JavaScript calls this function to read, which only browsers or other judges have.
    MissingReader(&'static str),
    /// A class of the submission has the name of one that the problem may take from Java's library.
    HiddenClass { package: &'static str, class: &'static str },
    /// Says why an `#include` finds no file here.
    Include(String),
    /// The same for a path that is used when the program runs.
    Path(String),
    /// The program runs in this folder, and not at the top.
    WorkingFolder(String),
    /// These files of the submission had to give way to the problem's.
    FilesLeftOut(Vec<String>),
    /// In C and C++, the driver's `main` is used.
    MainRenamed,
    /// In Java, the submission was moved to the driver's package.
    PackageIgnored,
    /// The source was compiled without `ONLINE_JUDGE`.
    MacroUndefined,
    /// The compiler has used up this much CPU time.
    CompilerTimeout { limit_ms: u64 },
}

impl Hint {
    pub fn of_left_out(paths: Vec<String>) -> Option<Hint> {
        (!paths.is_empty()).then_some(Hint::FilesLeftOut(paths))
    }

    pub fn reported(&self) -> ReportedHint {
        ReportedHint { code: self.code(), text: self.text() }
    }

    fn code(&self) -> HintCode {
        match self {
            Hint::MainWithoutInt => HintCode::MainWithoutInt,
            Hint::Prompt => HintCode::Prompt,
            Hint::Toolchain { .. } => HintCode::Toolchain,
            Hint::SeveralReaders => HintCode::SeveralReaders,
            Hint::LostLines => HintCode::LostLines,
            Hint::MissingReader(_) => HintCode::MissingReader,
            Hint::HiddenClass { .. } => HintCode::HiddenClass,
            Hint::Include(_) => HintCode::Include,
            Hint::Path(_) => HintCode::Path,
            Hint::WorkingFolder(_) => HintCode::WorkingFolder,
            Hint::FilesLeftOut(_) => HintCode::FilesLeftOut,
            Hint::MainRenamed => HintCode::MainRenamed,
            Hint::PackageIgnored => HintCode::PackageIgnored,
            Hint::MacroUndefined => HintCode::MacroUndefined,
            Hint::CompilerTimeout { .. } => HintCode::CompilerTimeout,
        }
    }

    fn text(&self) -> String {
        let text = match self {
            Hint::MainWithoutInt => {
                "main must return int. With `void main`, the program ends with an arbitrary exit code, and any code \
                 but 0 is a runtime error. Write `int main(void)`, and end it with `return 0;`."
            }
            Hint::Prompt => {
                "your program prints a prompt before it reads, such as \"Name: \". A prompt is part of the output, \
                 which must match the expected output. Remove it, or if the task asks for a prompt, use exactly its \
                 words."
            }
            Hint::Toolchain { text, .. } => text,
            Hint::SeveralReaders => &format!(
                "{WORKS_ELSEWHERE} it seems to create more than one Scanner or reader on System.in, or to use one \
                 beside IO.readln. Here the input comes from a file, and the first one reads ahead and leaves \
                 nothing for the next. Create one, and use it everywhere."
            ),
            Hint::LostLines => &format!(
                "{WORKS_ELSEWHERE} it seems to ask one question of readline after another. Here the input comes \
                 from a file, and the lines that arrive between two questions are lost. Read all lines first, as with \
                 `fs.readFileSync(0, 'utf8').split('\\n')`."
            ),
            Hint::MissingReader(name) => &format!(
                "your program calls {name}(), which Node.js does not have. Read the input with \
                 `require('fs').readFileSync(0, 'utf8').split('\\n')`."
            ),
            Hint::HiddenClass { package, class } => &format!(
                "your class {class} ({class}.java) hides the library's java.{package}.{class} from the problem's \
                 code. Rename it, unless the task asks for a class of that name."
            ),
            Hint::WorkingFolder(folder) => {
                &format!("your program ran in the folder {folder}, because its paths seem to begin there.")
            }
            Hint::Include(text) | Hint::Path(text) => &format!("{WORKS_ELSEWHERE} {text}"),
            Hint::FilesLeftOut(paths) => &text_of_left_out(paths),
            Hint::MainRenamed => "the problem has its own main function, so yours was renamed to unused_main.",
            Hint::PackageIgnored => "the problem does not use your package, so that line was ignored.",
            Hint::MacroUndefined => "the source compiles only without ONLINE_JUDGE, so that was left undefined.",
            Hint::CompilerTimeout { limit_ms } => &format!(
                "{WORKS_ELSEWHERE} the compiler did not finish within its limit of {} s. Use fewer sources and \
                 headers, or compute less at compile time.",
                *limit_ms as f64 / 1000.0
            ),
        };
        text.to_owned()
    }
}

fn text_of_left_out(paths: &[String]) -> String {
    let shown = paths[..paths.len().min(PATHS_MAX)].join(", ");
    match paths.len() {
        1 => format!(
            "your {shown} was left out, because the problem uses a file or module of that name. If your program needs \
             it, rename it."
        ),
        count => format!(
            "{count} of your files were left out, because the problem uses files or modules of those names. Rename \
             those that your program needs: {shown}{}",
            if count > PATHS_MAX { ", ..." } else { "." }
        ),
    }
}

/// A submission, as the hints of its language see it.
pub struct Scanned<'a> {
    pub language: &'a str,
    /// The start is the last.
    pub sources: &'a [&'a str],
    /// The tokens of each source, without comments.
    pub files: Vec<Vec<&'a str>>,
    /// The text of the included sources, if one of them starts the program.
    pub driver: Option<&'a str>,
}

impl Scanned<'_> {
    /// Students try their functions in a `main` of their own, which does not run beside a driver.
    pub fn may_run(&self, tokens: &[&str]) -> bool {
        self.driver.is_none() || !specifics::by_name(self.language).has_own_start(tokens)
    }
}

/// `prompts` are those of the language's table.
pub fn find(language: &str, prompts: &Prompts, sources: &[&str], driver: Option<&str>) -> Vec<Hint> {
    let scanned = sources.iter().map(|source| tokenizer::without_comments(language, source));
    let files = scanned.map(|tokens| tokens.iter().map(|token| token.text).collect()).collect();
    let program = Scanned { language, sources, files, driver };
    let specifics = specifics::by_name(language);
    let is_redirected = driver.is_some_and(|text| REDIRECTIONS.iter().any(|word| text.contains(word)));
    let asks = |(source, tokens): (&&str, &Vec<&str>)| {
        program.may_run(tokens) && (prompts.is_printed(language, source) || specifics.reads_with_prompt(tokens))
    };
    let prompt = (!is_redirected && sources.iter().zip(&program.files).any(asks)).then_some(Hint::Prompt);
    prompt.into_iter().chain(specifics.hints(&program)).collect()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;
    use std::sync::LazyLock;

    use judge_relay_judging::languages::BUILT_IN_LANGUAGES;

    use super::*;
    use crate::languages::table::{self, Tables};

    static TABLES: LazyLock<BTreeMap<String, Tables>> = LazyLock::new(|| table::read("").unwrap());

    fn find(language: &str, sources: &[&str], driver: Option<&str>) -> Vec<Hint> {
        super::find(language, &TABLES[language].contest.prompts, sources, driver)
    }

    #[test]
    fn a_long_list_of_files_is_cut() {
        assert!(text_of_left_out(&["a", "b", "c"].map(String::from)).ends_with(": a, b, c."));
        assert!(text_of_left_out(&["a", "b", "c", "d"].map(String::from)).ends_with(": a, b, c, ..."));
    }

    #[test]
    fn main_without_int() {
        for (source, is_found) in [
            ("void main() {}", true),
            ("void /* start */\r\nmain (void) {}", true),
            ("double main() {}", true),
            ("int main(void) {} // void main()", false),
            ("/* void main() */ int main() { puts(\"void main()\"); }", false),
            ("void main_menu() {} main() {}", false),
        ] {
            assert_eq!(find("c", &["", source], None) == [Hint::MainWithoutInt], is_found, "{source}");
        }
        assert_eq!(find("c", &["void main() {}"], Some("int main() {}")), []);
        assert_eq!(find("java", &["static void main(String[] a) {}"], None), []);
    }

    #[test]
    fn awaited_questions() {
        let ask = "async function ask() { return await lines.question(''); }";
        for (source, is_found) in [
            ("const a = await ask(); const b = await ask();", true),
            ("while (true) { sum += await ask(); }", true),
            ("for (const a of b) { if (a) {} sum += await ask(); }", true),
            ("for (let i = 0; i < 2; i++) sum += await ask();", true),
            ("for (const a of b) { f(a); } while (a) f(); line = await ask();", false),
            ("for (const word of (await ask()).split(' ')) {}", false),
            ("const line = await ask(); for (const word of line) {} // await ask()", false),
            ("lines.question('', (a) => lines.question('', print));", false),
        ] {
            assert_eq!(find("javascript", &[ask, source], None) == [Hint::LostLines], is_found, "{source}");
        }
        assert_eq!(find("javascript", &["a = await next(); b = await next();"], None), []);
    }

    #[test]
    fn repeated_questions() {
        let promised = "const ask = () => new Promise((done) => lines.question('', done))\n";
        let reopened = "function ask(done) { const lines = createInterface(io); lines.question('', done); }";
        let shared = "const lines = createInterface(io); function ask(done) { lines.question('', done); }";
        for (ask, source, is_found) in [
            (promised, "async function menu() { if (await ask()) menu(); } menu();", true),
            (promised, "const a = async () => { x = (await ask()).trim(); b() }; function b() { a() } a()", true),
            (promised, "class A { async run() { await ask(); this.run(); } } new A().run();", true),
            (promised, "ask().then((a) => ask().then(print));", true),
            (promised, "(async function loop() { await ask(); loop(); })();", true),
            ("const ask = util.promisify(lines.question).bind(lines);", "ask().then(ask)", true),
            (promised, "ask().then(keep).then(ask).then(print);", true),
            (promised, "function menu() { ask().then(menu); } menu();", true),
            (promised, "ask().then(parse).then(print);", false),
            (promised, "function f(n) { return f(n - 1); } async function main() { f(await ask()); } main();", false),
            (reopened, "ask((a) => ask(print));", true),
            (reopened, "function menu() { ask(() => menu()); } menu();", true),
            (reopened, "ask(print); module.exports = { ask };", false),
            (shared, "function menu() { ask(() => menu()); } menu();", false),
            (shared, "new Promise((done) => ask((a) => ask(done))).then(print);", false),
            ("", "createInterface(io).question('', () => createInterface(io).question('', print));", true),
            ("", "const question = () => lines.question(''); question().then(print);", false),
            (
                "",
                "function main() { l = createInterface(io); const f = () => l.question('', () => f()); f() } main()",
                false,
            ),
        ] {
            assert_eq!(find("javascript", &[ask, source], None) == [Hint::LostLines], is_found, "{source}");
        }
    }

    #[test]
    fn prompts() {
        for (language, source, is_found) in [
            ("python", "input('Name: ')", true),
            ("python", "half = 4 // int(input(\n    f\"{name}\"))", true),
            ("pypy", "# Ann's\nrun(input=1)\ninput(question)", true),
            ("python", "print('Name?', end='')\r\n\r\nname = input()", true),
            ("python", "input(); input(''); input( # 'Name: '\n)", false),
            ("python", "# input('Name: ')\n'''it's\ninput('Name: ')'''\nprint(\"input('Name: ')\")", false),
            ("python", "form.input('Name: '); my_input('Name: ')", false),
            ("python", "input = sys.stdin.readline\ninput(9)", false),
            ("python", "def input(prompt): pass\ninput('Name: ')", false),
            ("python", "print('Name:', file=sys.stderr)\ninput()", false),
            ("c", "int main() { printf(\"Enter a number\\n\"); fflush(stdout); scanf(\"%d\", &n); }", true),
            ("c", "printf(\"Sum: %d\", sum); scanf(\"%d\", &n);", false),
            ("c", "puts(\"Sums:\"); puts(sum); scanf(\"%d\", &n);", false),
            ("c", "puts(\"?\"); scanf(\"%d\", &n); // puts(\"Name:\"); gets(name);", false),
            ("cpp", "std::cout << \"请输入：\" << std::endl; std::cin >> n;", true),
            ("cpp", "cout << \"Sum: \" << sum; cin >> n;", false),
            ("java", "System.out.print(\"Age: \"); int age = in.nextInt();", true),
            ("java", "int age = Integer.parseInt(IO.readln(\"Age: \"));", true),
            ("java", "import static java.lang.IO.*; void main() { readln(question); }", true),
            ("java", "IO.print(\"Age: \"); var age = IO.readln();", true),
            ("java", "IO.readln(); IO.readln(\"\"); readln(file); own.readln(file);", false),
            ("java", "class IO {} IO.readln(file);", false),
            ("java", "System.err.print(\"Age: \"); int age = in.nextInt();", false),
        ] {
            assert_eq!(find(language, &[source], None) == [Hint::Prompt], is_found, "{source}");
        }
    }

    #[test]
    fn each_language_knows_its_prompts() {
        let programs = [
            ("c", "printf(\"TEXT\"); scanf(\"%d\", &n);"),
            ("cpp", "cout << \"TEXT\";\ngetline(cin, name);"),
            ("csharp", "Console.Write(\"TEXT\"); var name = Console.ReadLine();"),
            ("go", "fmt.Print(\"TEXT\")\nvar n int\nfmt.Scan(&n)"),
            ("java", "System.out.println(\"TEXT\");\nint age =\n    in.nextInt();"),
            ("javascript", "console.log('TEXT')\nconst text = fs.readFileSync(0)"),
            ("kotlin", "print(\"TEXT\")\nval name = readln()"),
            ("pascal", "begin Write('TEXT'); ReadLn(name) end."),
            ("php", "<?php echo \"TEXT\";\n$name = trim(fgets(STDIN));"),
            ("python", "print('TEXT'); name = input()"),
            ("pypy", "print('TEXT')\nname = sys.stdin.readline()"),
            ("ruby", "print \"TEXT\"\nname = gets.chomp"),
            ("rust", "print!(\"TEXT\"); stdout().flush(); let mut s = String::new(); stdin().read_line(&mut s);"),
        ];
        assert!(programs.iter().map(|(name, _)| name).eq(BUILT_IN_LANGUAGES.iter().map(|language| &language.name)));
        for (language, source) in programs {
            assert_eq!(find(language, &[&source.replace("TEXT", "Name: ")], None), [Hint::Prompt], "{source}");
            assert_eq!(find(language, &[&source.replace("TEXT", "YES")], None), [], "{source}");
        }
        for (language, source) in [
            ("rust", "eprint!(\"Name: \"); stdin().read_line(&mut s);"),
            ("ruby", "STDERR.puts \"Name: \"\ngets"),
            ("go", "fmt.Println(\"Sums:\")\nshow(sums)\nfmt.Scan(&n)"),
            ("php", "<?php echo \"Sum: \" . $sum; fgets(STDIN);"),
        ] {
            assert_eq!(find(language, &[source], None), [], "{source}");
        }
    }

    #[test]
    fn a_question_needs_an_output() {
        for (options, question, is_found) in [
            ("{ input: process.stdin, output: process.stdout }", "'Side: '", true),
            ("process.stdin, process.stdout", "text", true),
            ("{ input, output }", "''", false),
            ("{ input: process.stdin }", "'Side: '", false),
        ] {
            let source =
                format!("lines = createInterface({options}); lines.question({question}, process.stdout.write)");
            assert_eq!(find("javascript", &[&source], None) == [Hint::Prompt], is_found, "{source}");
        }
    }

    #[test]
    fn node_lacks_some_readers() {
        for (source, driver, missing) in [
            ("const side = Number(prompt());", None, Some("prompt")),
            ("while (line = readline()) print(line); // readline", None, Some("readline")),
            ("function readline() { return lines[at++]; } readline();", None, None),
            ("const prompt = () => lines.pop(); prompt();", None, None),
            ("const { prompt } = require('./io'); prompt();", None, None),
            ("lines.prompt();", None, None),
            ("class Reader { readLine() { return 1; } }", None, None),
            ("readline();", Some("globalThis.readline = next"), None),
        ] {
            assert_eq!(
                find("javascript", &[source], driver),
                Vec::from_iter(missing.map(Hint::MissingReader)),
                "{source}"
            );
        }
    }

    #[test]
    fn a_driver_may_hide_the_prompt() {
        assert_eq!(find("python", &["input('Name: ')"], Some("import solution")), [Hint::Prompt]);
        assert_eq!(find("python", &["input('Name: ')"], Some("with redirect_stdout(sys.stderr):")), []);
    }

    #[test]
    fn a_driver_does_not_run_the_prompt_in_main() {
        for (language, source) in [
            ("python", "if __name__ == '__main__':\n    print(twice(input('Number: ')))"),
            ("c", "int main() { printf(\"Number: \"); scanf(\"%d\", &n); }"),
        ] {
            assert_eq!(find(language, &[source], None), [Hint::Prompt]);
            assert_eq!(find(language, &[source], Some("twice(2)")), []);
        }
    }

    #[test]
    fn any_text_is_read() {
        let parts = ["\"", "'", "'''", "R\"", "(", "\\", "#", "/*", "//", "\n", "é", "1", "input", "\u{feff}"];
        for number in 0..parts.len().pow(4) {
            let source: String = (0..4).map(|place| parts[number / parts.len().pow(place) % parts.len()]).collect();
            assert_eq!(find("c", &[&source], None), []);
            assert!(find("python", &[&source], None).is_empty() || source.contains("input"), "{source}");
        }
    }
}
