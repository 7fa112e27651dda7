//! What a version of a problem says beside its [`Definition`](super::Definition).

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

/// A replica or a judge that does not know one of these fields may judge without it, so unknown fields are ignored.
/// A version that was stored without details has the defaults.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Details {
    /// The title that the package gives to the problem.
    pub name: Option<String>,
    /// Indexes of the cases whose data submitters may see.
    pub samples: BTreeSet<usize>,
    /// Whether submitters may see the data of all cases.
    pub is_open: bool,
    /// Whether submissions are compiled with `ONLINE_JUDGE`.
    pub online_judge: bool,
    /// Neither the files nor the options state a time limit.
    pub is_time_limit_guessed: bool,
    /// The [`UploadOptions`](super::UploadOptions) that were given, by name. `None` if they are not known.
    pub options: Option<serde_json::Map<String, serde_json::Value>>,
}
