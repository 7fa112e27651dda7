//! What an upload must know beside its files and options: the judge, and what is stored under the problem's id.

use judge_relay_judging::problem::{Definition, Details, UploadOptions};

/// The default is a new ID and `judge-relay judger`.
#[derive(Debug, Default)]
pub struct Destination {
    /// Whether the judge is known to be heng-controller. This only chooses defaults, so the caller must check the result.
    pub is_heng: bool,
    /// The problem's current version.
    pub current: Option<(Definition, Details)>,
    /// The options of that version that apply to this upload too, although it doesn't give them. `None` if the
    /// problem is new, or if the uploader wants to keep nothing.
    pub kept: Option<UploadOptions>,
}
