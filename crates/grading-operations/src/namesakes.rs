//! Moodle's users are names. Without the worksheet, only earlier assignments show that a hand-in's name is shared.

use std::collections::{BTreeMap, BTreeSet};

use judge_relay_grading::download::{Download, platforms};
use judge_relay_grading::hand_ins::files::Program;
use judge_relay_grading::projects::graded::Graded;
use judge_relay_operations::common::retry::again;
use judge_relay_operations::reports::results::{self, PAGE_MAX, ResultFilter};
use judge_relay_operations::{Outcome, Session};

use super::run::Run;
use super::store::submissions;
use super::submitter::GRADING_KEY_PREFIX;

/// A user of this download, and an absent user of the course who looks like a numbered or renamed namesake.
pub struct Namesake {
    pub user: String,
    pub renamed: String,
}

impl Namesake {
    /// The rest of a line for the teacher.
    pub fn describe(&self) -> String {
        let Namesake { user, renamed } = self;
        format!(
            "this hand-in counts for {user}, but may be from {renamed}. To tell them apart, use the whole course's \
             worksheet as --gradebook"
        )
    }
}

pub(super) async fn find(run: &Run<'_>, download: &Download, programs: &[Program]) -> Outcome<Vec<Namesake>> {
    let is_named_by_moodle = |program: &&Program| {
        let path = download.relative(&program.file);
        platforms::recognise(&path).and_then(|path| path.student_name) == Some(program.user.as_str())
    };
    let present: BTreeSet<&String> = programs.iter().filter(is_named_by_moodle).map(|program| &program.user).collect();
    let all_problems = ResultFilter { problem_id: None, ..run.filter.clone() };
    let mut namesakes = Vec::new();
    let mut next = (!present.is_empty()).then(String::new);
    while let Some(after) = next {
        let page = results::page(run.session, &all_problems, &after, PAGE_MAX).await?;
        for other in page.items.iter().map(|row| &row.user_id).filter(|other| !present.contains(other)) {
            let users = present.iter().filter(|user| is_renamed(user, other));
            namesakes.extend(users.map(|user| Namesake { user: (*user).clone(), renamed: other.clone() }));
        }
        next = page.next;
    }
    Ok(namesakes)
}

/// A student gets another user id when a namesake appears. Her earlier submissions and exclusions do not follow.
/// Returns each such user with her former id.
pub(super) async fn former_ids(
    run: &Run<'_>,
    download: &Download,
    graded: &[&Graded],
) -> Outcome<Vec<(String, String)>> {
    let Session { pool, tenant, .. } = run.session;
    let with_plain_name = |Graded { program, .. }: &Graded| {
        let path = download.relative(&program.file);
        let name = platforms::recognise(&path)?.student_name?;
        is_renamed(name, &program.user).then(|| (program.user.clone(), name.to_owned()))
    };
    let numbered: BTreeMap<String, String> = graded.iter().copied().filter_map(with_plain_name).collect();
    let mut former = Vec::new();
    for (user, name) in numbered {
        let filter = ResultFilter { user_id: Some(name.clone()), ..run.filter.clone() };
        let read = async || submissions::with_key_prefix(pool, tenant, &filter, GRADING_KEY_PREFIX).await;
        if !again(read).await?.is_empty() {
            former.push((user, name));
        }
    }
    Ok(former)
}

pub(super) fn warn_of_former_ids(run: &Run<'_>, former_ids: &[(String, String)]) {
    for (user, name) in former_ids {
        let why = format!(
            "an earlier run may have graded this student as {name}. If you have excluded that submission, exclude the \
             new one too"
        );
        run.ask_to_check(user, &why);
    }
}

/// Whether `other` is the name with a mark behind it: one or two letters, a number, or anything in brackets.
fn is_renamed(name: &str, other: &str) -> bool {
    let Some(rest) = other.strip_prefix(name) else { return false };
    let is_apart = rest.starts_with(|c: char| !c.is_alphabetic() || c.is_ascii_uppercase());
    let letters = rest.chars().filter(|c| c.is_alphabetic()).count();
    let continues_number = name.ends_with(char::is_numeric) && rest.starts_with(char::is_numeric);
    is_apart && !continues_number && (letters <= 2 || rest.trim_start().starts_with(['(', '[']))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mark_tells_a_renamed_namesake() {
        for other in ["Ann Lee B", "Ann LeeB", "Ann Lee-b", "Ann Lee 20301", "Ann Lee2", "Ann Lee (physics)"] {
            assert!(is_renamed("Ann Lee", other), "{other}");
        }
        for other in ["Ann Lee", "Ann Leeds", "Ann Lee Kim", "Ann Lee-Smith", "Joann Lee"] {
            assert!(!is_renamed("Ann Lee", other), "{other}");
        }
        assert!(is_renamed("王伟", "王伟 B") && !is_renamed("王伟", "王伟明") && !is_renamed("Team 1", "Team 12"));
    }
}
