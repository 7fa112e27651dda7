//! Recognizes a program that failed because Landlock keeps it out of `/tmp` and `/dev/shm`.
//!
//! Without namespaces, those folders would be shared with every other program. The kernel doesn't report what it has
//! refused, so we go by what the program uses and how it ended.

use judge_relay_judging::job::result::Kind;

use super::cases::{CaseOutcome, CaseRun};
use super::rulings::{Ruling, is_judge_failure};
use crate::languages::BARE_TMP;
use crate::sandbox::SandboxError;

/// How the runtimes report `EACCES`, in lower case.
const REFUSALS: [&str; 3] = ["permission denied", "permissiondenied", "accessdenied"];
const MESSAGE: &str = "the program uses /tmp or /dev/shm, as tmpfile() and multiprocessing do, but the Landlock \
    sandbox can't provide them. To judge it, install bubblewrap, allow user namespaces and restart the judger";
const SEARCHED_BYTES_MAX: u64 = 16 << 20;

/// The ruling that replaces the outcome's, if the program may have failed for lack of these folders.
pub async fn ruling(case: &CaseRun<'_>, outcome: &CaseOutcome) -> Result<Option<Ruling>, SandboxError> {
    let compiled = &case.user.compiled;
    let uses = &compiled.recipe.shared_folder_uses;
    let kind = outcome.ruling.kind;
    let has_failed = kind != Kind::Accepted && !is_judge_failure(kind);
    if !has_failed || uses.is_empty() || !case.runner.sandbox.refuses_shared_folders() {
        return Ok(None);
    }
    let errors = outcome.run.error_output.text.to_ascii_lowercase();
    let mut was_refused = REFUSALS.iter().any(|refusal| errors.contains(refusal));
    // These programs get a null pointer, and crash without saying why.
    if !was_refused && kind == Kind::RuntimeError && matches!(&*compiled.recipe.language.name, "c" | "cpp") {
        let program = case.runner.sandbox.get(&compiled.file, SEARCHED_BYTES_MAX).await?;
        was_refused = program.size > SEARCHED_BYTES_MAX || may_contain(&program.bytes, uses);
    }
    Ok(was_refused.then(|| Ruling::new(Kind::SystemUnsupported, MESSAGE)))
}

/// False if the compiler has dropped all these texts of the source, as it does with comments and `#ifdef`.
fn may_contain(program: &[u8], uses: &[&str]) -> bool {
    // The C library brings this path into every static program, and the linker merges a bare "/tmp" into it.
    let text = String::from_utf8_lossy(program).replace("/var/tmp", "");
    // Other processors build short strings from pieces, and a stripped program doesn't name its functions.
    let is_readable = cfg!(target_arch = "x86_64") && text.contains(".symtab") && !uses.contains(&BARE_TMP);
    !is_readable || uses.iter().any(|one| text.contains(one.trim_matches(['"', '\'', '('])))
}
