//! What the uploader says beside the files. `crates/package` checks the values.

use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use super::scoring::ScoreMode;
use super::{CheckerPoints, Convention, Policy};
use crate::encoding::Encoding;
use crate::named_enum;

named_enum! {
    /// How the files of a problem are arranged.
    #[derive(ToSchema)]
    pub enum Layout {
        Pairs = "pairs",
        Icpc = "icpc",
        Polygon = "polygon",
        Hydro = "hydro",
        Cms = "cms",
        Ioi = "ioi",
    }
}

/// Each option wins over what a package says.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct UploadOptions {
    /// The CPU time limit for each case, from 200 to 60000. The default is the package's limit, or 2000 if it doesn't
    /// set one.
    pub time_limit_ms: Option<u32>,
    /// The memory limit, from 4 to 2048. The default is the package's limit. If there isn't one, it's 2048 for an ICPC
    /// package and 256 for pairs.
    pub memory_limit_mib: Option<u32>,
    /// The output limit, from 4 to 128. The default is the package's limit. If there isn't one, it's 8 for an ICPC
    /// package and 64 otherwise, or twice the size of the largest expected output if that's more.
    pub output_limit_mib: Option<u32>,
    /// Time limit multipliers for individual languages, such as `java=2,python=3.5`.
    pub time_factors: Option<String>,
    /// The default is `fuse` for a package and `all` for pairs.
    #[param(inline)]
    pub policy: Option<Policy>,
    /// The rules for comparing output: `heng`, `icpc` or `cms`. By default, a package uses its own method and pairs use
    /// `heng`.
    #[param(inline)]
    pub comparison: Option<Convention>,
    /// The path to a checker's source code within the uploaded files. If there's also an interactor, the checker judges
    /// the file that the interactor writes.
    pub checker: Option<String>,
    /// The path to an interactor's source code within the uploaded files.
    pub interactor: Option<String>,
    /// How the checker or interactor is called. The default is `testlib` if it uses testlib.h, `cms` if it uses the
    /// IOI's version of testlib.h, and `heng` otherwise.
    #[param(inline)]
    pub convention: Option<Convention>,
    /// Arguments for the ICPC output comparison or validator, such as `float_tolerance 1e-6`.
    pub arguments: Option<String>,
    /// Keep the test data byte for byte. By default, byte order marks are removed from text files and CRLF is converted
    /// to LF, and Git LFS pointers, RTF files and pairs' expected outputs that aren't UTF-8 are rejected.
    pub keep_bytes: Option<bool>,
    /// The encoding of any sources, settings, file names and pairs' text that aren't valid UTF-8, such as `gbk` or
    /// `windows-1252`. A package's cases are never converted from it.
    #[param(value_type = Option<String>)]
    pub encoding: Option<Encoding>,
    /// Don't compare the file that a testlib interactor writes with the expected output.
    pub ignore_interactor_file: Option<bool>,
    /// By default, the layout is detected from the files. `pairs` ignores all settings files.
    #[param(inline)]
    pub layout: Option<Layout>,
    /// The problem's title. The default is the package's title.
    pub name: Option<String>,
    /// The cases whose data submitters can see, such as `1,2,small/*`, or `none`. The default is the package's samples,
    /// or the cases whose name or folder starts with the word `sample` or `samples`.
    pub samples: Option<String>,
    /// Let submitters see the data of all test cases.
    pub open: Option<bool>,
    /// How points are awarded. `100` gives each case a share of the points, `easy/*=30,hard/*=70` creates
    /// all-or-nothing groups, and `none` makes the problem pass-fail. The default is the package's scoring.
    pub points: Option<String>,
    /// How a user's submissions make up their result. `max` counts the best submission, and `max_subtask` adds up the
    /// best result for each group. The default is the package's setting, or `max_subtask` for an IOI task and `max`
    /// otherwise.
    #[param(inline)]
    pub score_mode: Option<ScoreMode>,
    /// The kind of score that the checker or interactor reports. With testlib, `fraction`, `percent` or `points` sets
    /// the unit of `quitp`. The default is the package's setting, or `pc_only` or `icpc` for pairs with points.
    #[param(inline)]
    pub checker_points: Option<CheckerPoints>,
    /// The languages that submissions can use, such as `c,cpp`, or `all`. The default is the package's setting. If the
    /// problem has drivers, you can only choose from their languages.
    pub languages: Option<String>,
    /// The name, without an extension, that the submitted file gets alongside the included files. The default is
    /// `solution`, or the task's name for a CMS task.
    pub submission_name: Option<String>,
    /// Make the included files available to runs, which can then print them. The default is true for pairs and false
    /// for a package.
    pub include_in_runs: Option<bool>,
}

impl UploadOptions {
    /// The options that have a value, by name.
    pub fn given(&self) -> serde_json::Map<String, serde_json::Value> {
        let serde_json::Value::Object(mut fields) = serde_json::json!(self) else { return serde_json::Map::new() };
        fields.retain(|_, value| !value.is_null());
        fields
    }

    /// Whether they say how the output is judged.
    pub fn states_judging(&self) -> bool {
        self.comparison.is_some() || self.checker.is_some() || self.interactor.is_some()
    }
}
