//! What the uploader says beside the files. `crates/package` checks the values.

use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use super::{CheckerPoints, Convention, Policy};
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
    /// Processor time for one case, from 200 to 60000. Default: the package's, else 2000.
    pub time_limit_ms: Option<u32>,
    /// From 4 to 2048. Default: the package's, else 2048 for an ICPC package and 256 for pairs.
    pub memory_limit_mib: Option<u32>,
    /// From 4 to 128. Default: the package's, else 8 for an ICPC package and 64 otherwise, or twice the largest answer.
    pub output_limit_mib: Option<u32>,
    /// Factors of the time limit by language, such as `java=2,python=3.5`.
    pub time_factors: Option<String>,
    /// Default: `fuse` for a package, `all` for pairs.
    #[param(inline)]
    pub policy: Option<Policy>,
    /// Compare the output by the rules `heng`, `icpc` or `cms`. Default: the package's way, and `heng` for pairs.
    #[param(inline)]
    pub comparison: Option<Convention>,
    /// The path of a checker's source among the uploaded files. After an interactor it judges the interactor's file.
    pub checker: Option<String>,
    /// The path of an interactor's source among the uploaded files.
    pub interactor: Option<String>,
    /// How that checker or interactor is called. Default: `testlib` with testlib.h, `cms` with the IOI's, else `heng`.
    #[param(inline)]
    pub convention: Option<Convention>,
    /// Arguments of the ICPC comparison or validator, such as `float_tolerance 1e-6`.
    pub arguments: Option<String>,
    /// Keep the test data byte for byte. Default: text files lose a byte order mark, and CRLF becomes LF.
    pub keep_bytes: Option<bool>,
    /// Do not compare the file that a testlib interactor writes with the answer.
    pub ignore_interactor_file: Option<bool>,
    /// Default: what the files show. `pairs` ignores all files of settings.
    #[param(inline)]
    pub layout: Option<Layout>,
    /// The problem's title. Default: the package's.
    pub name: Option<String>,
    /// The cases whose data submitters may see, such as `1,2,small/*`, or `none`. Default: the package's, or those
    /// whose name or folder begins with `sample`.
    pub samples: Option<String>,
    /// Submitters may see the data of all cases.
    pub open: Option<bool>,
    /// `100` gives each case a share, `easy/*=30,hard/*=70` makes groups that count only as a whole, and `none` makes
    /// the problem pass-fail. Default: the package's.
    pub points: Option<String>,
    /// Which numbers the checker or interactor reports. For testlib, `fraction`, `percent` or `points` is the unit of
    /// `quitp`. Default: the package's, and `pc_only` or `icpc` for pairs with points.
    #[param(inline)]
    pub checker_points: Option<CheckerPoints>,
    /// The languages that submissions may have, such as `c,cpp`, or `all`. Default: the package's. With drivers, only
    /// their languages are possible.
    pub languages: Option<String>,
    /// The name of the submission's file beside included files, without extension. Default: `solution`, or the name of
    /// a CMS task.
    pub submission_name: Option<String>,
    /// Runs get the included files, and can print them. Default: true for pairs, false for a package.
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
