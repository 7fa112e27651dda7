//! Canvas's paths have a name only as `leeann`. Its gradebook has `Lee, Ann`.

use std::collections::BTreeMap;

use judge_relay_grading::gradebook::Gradebook;
use judge_relay_grading::hand_ins::files::Program;
use judge_relay_operations::common::retry::again;
use judge_relay_operations::delivery::submissions::display_name;
use judge_relay_operations::{Outcome, Session};
use judge_relay_store::reports::names::{self, NameKind};

use super::run::Run;

/// Gives the users their names from the gradebook, or else from that of an earlier grading.
pub(super) async fn use_gradebook(
    run: &Run<'_>,
    programs: &mut [Program],
    gradebook: Option<&Gradebook>,
) -> Outcome<()> {
    let Session { pool, tenant, .. } = run.session;
    let enrolled = gradebook.map(Gradebook::names).unwrap_or_default();
    let users = || programs.iter().map(|program| (NameKind::User, program.user.as_str()));
    let stored = again(async || names::look_up(pool, tenant, users()).await).await?;
    let mut changed = BTreeMap::new();
    for Program { user, name, .. } in programs {
        let earlier = stored.get(NameKind::User, user);
        let in_gradebook = user.parse().ok().and_then(|number| enrolled.get(&number));
        match in_gradebook.map(|name| display_name::repaired(name)).filter(|name| !name.is_empty()) {
            Some(in_gradebook) => {
                if earlier != Some(&in_gradebook) {
                    changed.insert(user.clone(), in_gradebook.clone());
                }
                *name = Some(in_gradebook);
            }
            None if earlier.map(letters) == name.as_deref().map(letters) => *name = earlier.map(str::to_owned),
            None => {}
        }
    }
    // Only a new submission stores its user's name.
    let erased = run.erased(&Vec::from_iter(changed.keys().map(String::as_str))).await?;
    changed.retain(|user, _| !erased.contains(user));
    if !changed.is_empty() {
        again(async || names::note_users(pool, tenant, &changed).await).await?;
    }
    Ok(())
}

fn letters(name: &str) -> String {
    name.chars().filter(|c| c.is_alphanumeric()).flat_map(char::to_lowercase).collect()
}
