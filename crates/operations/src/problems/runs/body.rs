//! The command that starts a run, and its limits.

use std::collections::BTreeMap;

use judge_relay_judging::job::SOURCE_BYTES_MAX;
use judge_relay_judging::job::run::{CASES_MAX, OwnInput};
use judge_relay_judging::problem::FurtherFiles;
use judge_relay_judging::problem::stored::LanguageOptions;
use serde_json::value::RawValue;

use crate::command;
use crate::common::command::{FieldValue, Validation, list_of_commands};
use crate::common::fields::Fields;
use crate::delivery::languages::LanguageNames;
use crate::delivery::submissions::short_form;

/// The most bytes of all inputs and expected outputs together.
const CASES_BYTES_MAX: usize = 256 << 10;

command! {
    /// A program to run.
    #[schema(as = RunBody)]
    pub struct StartRun {
        /// The program's language. Use a name that the judger knows.
        #[schema(example = "python")]
        pub language: String,
        /// The program's source code, or its main file if there are several. It can be up to 256 KiB.
        pub source: String,
        /// Language options, as in a submission.
        #[schema(value_type = Option<Object>)]
        pub options: Option<Box<RawValue>>,
        /// The cases to run, up to 256 KiB in total. The default is the problem's first 10 samples or, if you don't
        /// specify a problem, one empty input.
        #[schema(min_items = 1, max_items = 10)]
        pub cases: Option<Vec<RunInput>>,
        /// An uploaded problem. The run uses the samples, limits and output comparison of its current version.
        pub problem_id: Option<String>,
        /// The user who requested the run. Users take turns, and each user can have up to 5 unfinished runs.
        pub user_id: Option<String>,
        /// The numbers of the problem's public cases to run, starting at 1. Use this instead of `cases`. The cases run
        /// in the problem's order.
        #[schema(min_items = 1, max_items = 10)]
        pub case_numbers: Option<Vec<usize>>,
        /// Keep `cases` byte for byte. Otherwise, byte order marks are removed and CRLF is converted to LF, as in an
        /// upload. The default is the option that the problem was uploaded with, or false.
        pub keep_bytes: Option<bool>,
        /// The CPU time limit for each case. The default is the problem's limit, or 2000 without a problem.
        #[schema(minimum = 200, maximum = 10_000)]
        pub time_limit_ms: Option<i32>,
        /// The memory limit. The default is the problem's limit, or 256 without a problem.
        #[schema(minimum = 4, maximum = 1_024)]
        pub memory_limit_mib: Option<i32>,
        /// The relative path of `source` alongside `files`. It doesn't have any effect without `files`.
        pub source_path: Option<String>,
        /// The contents of additional files, keyed by relative path, as in a submission.
        pub files: Option<BTreeMap<String, String>>,
    }
}

command! {
    /// One input for a run.
    pub struct RunInput {
        /// The standard input.
        pub input: String,
        /// The expected output. If you leave it out, any output is accepted.
        pub expected_output: Option<String>,
    }
}

impl FieldValue for Vec<RunInput> {
    fn read_value(fields: &mut Fields<'_>, name: &str) -> Option<Self> {
        list_of_commands(fields, name, CASES_MAX)
    }
}

impl RunInput {
    pub(super) fn into_stored(self, keeps_bytes: bool) -> OwnInput {
        let stored = |text| if keeps_bytes { text } else { judge_relay_package::as_test_data(text) };
        OwnInput { input: stored(self.input), expected_output: self.expected_output.map(stored) }
    }
}

impl StartRun {
    pub(super) fn further_files(&self) -> Option<FurtherFiles> {
        FurtherFiles::new(self.source_path.clone(), self.files.clone()?)
    }

    /// Returns the options of the language.
    pub(super) fn validate(&self, languages: &LanguageNames, validation: &mut Validation) -> LanguageOptions {
        validation.check("$.language", short_form::language(&self.language).err());
        validation.check("$.language", languages.flaw(&self.language).as_deref());
        if self.source.len() > SOURCE_BYTES_MAX {
            validation.report("$.source", "must have at most 262144 bytes (256 KiB)");
        }
        let problems = self.further_files().map(|files| files.problems(&self.language, &self.source));
        for problem in problems.unwrap_or_default() {
            validation.report(&format!("$.{}", problem.field()), problem.to_string());
        }
        validation.count("$.cases", self.cases.as_deref(), CASES_MAX);
        let texts = self.cases.iter().flatten().flat_map(|case| case.expected_output.iter().chain([&case.input]));
        if texts.map(String::len).sum::<usize>() > CASES_BYTES_MAX {
            validation
                .report("$.cases", "must have at most 256 KiB together; upload larger ones as a problem's samples");
        }
        validation.count("$.case_numbers", self.case_numbers.as_deref(), CASES_MAX);
        if self.case_numbers.is_some() && (self.cases.is_some() || self.problem_id.is_none()) {
            validation.report("$.case_numbers", "must be given with a problem, and without inputs of your own");
        }
        validation.id("$.problem_id", self.problem_id.as_deref());
        validation.id("$.user_id", self.user_id.as_deref());
        validation.range("$.time_limit_ms", self.time_limit_ms, 200, 10_000);
        validation.range("$.memory_limit_mib", self.memory_limit_mib, 4, 1_024);
        let options = self.options.as_deref().map(short_form::options);
        options.and_then(|options| validation.parsed("$.options", options)).unwrap_or_default()
    }
}
