//! The report of the demo with real programs: their verdicts, the crashes, and the count from PostgreSQL.

use judge_relay_base::table::table;
use judge_relay_lab::drill::oracle::Findings;
use judge_relay_lab::programs::Program;
use serde::Serialize;
use serde_json::Value;

use super::crashes::Crash;

/// The result of this demo.
#[derive(Debug, Serialize)]
pub struct ProgramsReport {
    /// Has every submission got its right verdict, exactly once?
    pub ok: bool,
    /// What is off, in sentences.
    pub problems: Vec<String>,
    pub programs: Vec<Judged>,
    pub crashes: Vec<Crash>,
    pub count: Count,
}

/// What became of one program.
#[derive(Debug, Serialize)]
pub struct Judged {
    what: &'static str,
    language: &'static str,
    expected: &'static str,
    /// Or the state of a submission that has none.
    verdict: String,
    /// Of the case that needed most.
    time_ms: u64,
    memory_bytes: u64,
    /// What may explain another verdict than the expected one.
    #[serde(skip)]
    explanation: String,
}

/// What PostgreSQL holds at the end.
#[derive(Debug, Serialize)]
pub struct Count {
    submissions: u64,
    verdicts: u64,
    /// Submissions that the service has confirmed, but that are missing or still open.
    lost: u64,
    /// Verdicts, their events and their additions to counters, beyond one for each submission.
    doubled: u64,
}

impl Judged {
    /// From the submission as the API shows it.
    pub fn of(program: &Program, submission: &Value) -> Judged {
        let cases = || submission["cases"].as_array().into_iter().flatten();
        let most = |field: &str| cases().filter_map(|case| case[field].as_u64()).max().unwrap_or(0);
        let explanation = submission["compile_message"].as_str().or(submission["where"]["holder"].as_str());
        Judged {
            what: program.what,
            language: program.language,
            expected: program.verdict.as_str(),
            verdict: submission["verdict"].as_str().or(submission["state"].as_str()).unwrap_or("missing").to_owned(),
            time_ms: most("time"),
            memory_bytes: most("memory"),
            explanation: explanation.unwrap_or_default().to_owned(),
        }
    }

    fn problem(&self) -> Option<String> {
        let Judged { what, language, expected, verdict, explanation, .. } = self;
        (verdict != expected).then(|| format!("{language}, {what}: {verdict} instead of {expected}. {explanation}"))
    }
}

impl Count {
    fn is_right(&self) -> bool {
        self.verdicts == self.submissions && self.lost == 0 && self.doubled == 0
    }

    fn sentence(&self) -> String {
        let Count { submissions, verdicts, lost, doubled } = self;
        format!("PostgreSQL counts {submissions} submissions and {verdicts} verdicts: {lost} lost, {doubled} doubled.")
    }
}

impl ProgramsReport {
    /// `repeats` are the further submissions of the same programs, which are checked but not listed.
    pub fn of(programs: Vec<Judged>, repeats: &[Judged], crashes: Vec<Crash>, found: &Findings) -> ProgramsReport {
        let count =
            Count { submissions: found.submissions, verdicts: found.judged, lost: found.lost, doubled: found.doubled };
        let mut problems: Vec<String> = programs.iter().chain(repeats).filter_map(Judged::problem).collect();
        if !count.is_right() {
            problems.push(count.sentence());
        }
        ProgramsReport { ok: problems.is_empty(), problems, programs, crashes, count }
    }

    /// The text for people. It ends with the count.
    pub fn table(&self) -> String {
        if self.programs.is_empty() {
            return "Nothing was judged: the demo needs C, C++ or Python in JUDGER_ONLY_LANGUAGES.".to_owned();
        }
        let row = |one: &Judged| {
            let mark = if one.problem().is_none() { "✓" } else { "✗" };
            let time = one.time_ms.to_string();
            let memory = one.memory_bytes.div_ceil(1 << 20).to_string();
            [mark, one.language, one.what, &one.verdict, &time, &memory].map(str::to_owned).to_vec()
        };
        let rows: Vec<Vec<String>> = self.programs.iter().map(row).collect();
        let mut text = table(&["", "language", "program", "verdict", "ms", "MiB"], &rows) + "\n\n";
        if !self.crashes.is_empty() {
            text += "While the demo kept resubmitting the quick programs:\n";
            for Crash { what, how, back_after_seconds } in &self.crashes {
                text += &format!("   {what:<16}  {how:<10}  and was back after {back_after_seconds:.1} s\n");
            }
            text += "\n";
        }
        if self.ok {
            return text + &format!("✓  Every program got its verdict.\n✓  {}", self.count.sentence());
        }
        text.extend(self.problems.iter().map(|problem| format!("✗  {problem}\n")));
        if self.count.is_right() {
            text += &format!("✓  {}", self.count.sentence());
        }
        text
    }
}

#[cfg(test)]
mod tests {
    use judge_relay_lab::programs::TRIVIAL;
    use serde_json::json;

    use super::*;

    fn judged(verdict: &str) -> Judged {
        Judged::of(&TRIVIAL, &json!({ "verdict": verdict }))
    }

    #[test]
    fn the_last_line_is_the_count_and_it_decides() {
        for (verdicts, lost, doubled, mark) in [(2, 0, 0, '✓'), (2, 1, 0, '✗'), (2, 0, 1, '✗'), (1, 0, 0, '✗')]
        {
            let found = Findings { submissions: 2, judged: verdicts, lost, doubled, ..Findings::default() };
            let report = ProgramsReport::of(vec![judged("accepted")], &[], Vec::new(), &found);
            assert_eq!(report.ok, mark == '✓');
            let count = format!("2 submissions and {verdicts} verdicts: {lost} lost, {doubled} doubled.");
            assert_eq!(report.table().lines().last(), Some(&*format!("{mark}  PostgreSQL counts {count}")));
        }
    }

    #[test]
    fn a_wrong_verdict_of_a_repeat_fails() {
        let repeats = [judged("wrong_answer")];
        let report = ProgramsReport::of(vec![judged("accepted")], &repeats, Vec::new(), &Findings::default());
        assert!(!report.ok && report.table().contains("wrong_answer instead of accepted"));
    }
}
