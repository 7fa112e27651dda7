//! Recognizes a program that failed because Landlock keeps it out of `/tmp` and `/dev/shm`.
//!
//! Without namespaces, those folders would be shared with every other program. The kernel doesn't report what it has
//! refused, so we go by what the source uses and how the program ended.

use judge_relay_judging::job::result::Kind;

use super::rulings::{Ruling, is_judge_failure};

/// How the runtimes report `EACCES`, in lower case.
const REFUSALS: [&str; 3] = ["permission denied", "permissiondenied", "accessdenied"];
const MESSAGE: &str = "the program uses /tmp or /dev/shm, as tmpfile() and multiprocessing do, but the Landlock \
    sandbox can't provide them. To judge it, install bubblewrap, allow user namespaces and restart the judger";

/// The ruling that replaces `kind`, for a program whose source suggests that it uses these folders.
pub fn ruling(kind: Kind, language: &str, error_output: &str) -> Option<Ruling> {
    let errors = error_output.to_ascii_lowercase();
    let was_refused = REFUSALS.iter().any(|refusal| errors.contains(refusal));
    // These programs get a null pointer, and crash without saying why.
    let may_hide_refusal = kind == Kind::RuntimeError && matches!(language, "c" | "cpp");
    let has_failed = kind != Kind::Accepted && !is_judge_failure(kind);
    (has_failed && (was_refused || may_hide_refusal)).then(|| Ruling::new(Kind::SystemUnsupported, MESSAGE))
}
