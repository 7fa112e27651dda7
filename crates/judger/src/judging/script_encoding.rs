//! Makes an interpreter read a script as UTF-8, even if it still declares the encoding that it was converted from.

use std::io;

use judge_relay_judging::coding_declaration;
use judge_relay_judging::problem::included::BYTES_MAX;

use crate::content::Content;

/// The file as the sandbox gets it. A script that isn't UTF-8 was never converted, so its declaration still holds.
pub async fn corrected(path: &str, content: Content) -> io::Result<Content> {
    let is_script = path.rsplit_once('.').is_some_and(|(_, extension)| coding_declaration::applies_to(extension));
    if !is_script || content.size > BYTES_MAX {
        return Ok(content);
    }
    let bytes = content.read().await?;
    Ok(str::from_utf8(&bytes).ok().and_then(coding_declaration::corrected).map_or(content, Content::from))
}
