//! What the uploader says beside the files. `crates/package` checks the values.

use serde::{Deserialize, Serialize};
use utoipa::IntoParams;

use super::{Convention, Policy};

/// Each option wins over what a package says.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct UploadOptions {
    /// Processor time for one case, from 200 to 60000. Default: the package's, else 2000.
    pub time_limit_ms: Option<u32>,
    /// From 4 to 2048. Default: the package's, else 2048 for an ICPC package and 256 for pairs.
    pub memory_limit_mib: Option<u32>,
    /// From 4 to 128. Default: the package's, else 8 for an ICPC package and 64 for pairs, or twice the largest answer.
    pub output_limit_mib: Option<u32>,
    /// Factors of the time limit by language, such as `java=2,python=3.5`.
    pub time_factors: Option<String>,
    /// Default: `fuse` for an ICPC package, `all` for pairs.
    #[param(inline)]
    pub policy: Option<Policy>,
    /// Compare the output by these rules. Default: the package's way, and `heng` for pairs.
    #[param(inline)]
    pub comparison: Option<Convention>,
    /// The path of a checker's source among the uploaded files.
    pub checker: Option<String>,
    /// The path of an interactor's source among the uploaded files.
    pub interactor: Option<String>,
    /// How that checker or interactor is called. Default: `heng`, which testlib follows too.
    #[param(inline)]
    pub convention: Option<Convention>,
    /// Arguments of the ICPC comparison or validator, such as `float_tolerance 1e-6`.
    pub arguments: Option<String>,
    /// Keep the test data byte for byte. Default: text files lose a byte order mark, and CRLF becomes LF.
    pub keep_bytes: Option<bool>,
}
