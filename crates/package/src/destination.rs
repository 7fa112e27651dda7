//! What an upload must know beside its files and options: the judge, and what is stored under the problem's id.

use judge_relay_judging::job::Features;
use judge_relay_judging::problem::{Definition, Details, UploadOptions};

#[derive(Debug)]
pub struct Destination {
    /// What the judge and all replicas can do. It only chooses defaults: the caller must check the result.
    pub features: Features,
    /// The problem's current version.
    pub current: Option<(Definition, Details)>,
    /// The options of that version that apply to this upload too, although it doesn't give them.
    pub kept: UploadOptions,
}

impl Default for Destination {
    /// A new id, and the judger of this release.
    fn default() -> Destination {
        Destination { features: Features::all(), current: None, kept: UploadOptions::default() }
    }
}
