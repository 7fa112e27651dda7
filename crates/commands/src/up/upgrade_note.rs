//! Tells the operator of a newer PostgreSQL. The old one then looks unused, but its removal would lock the data in.

use std::path::Path;
use std::time::Duration;

use judge_relay_cli::SYSTEM_FOLDER;
use judge_relay_stack::stores::NewerPostgres;
use judge_relay_stack::{DataFolder, quoted};

use crate::installation::start_command;

/// A system is upgraded while `up` runs.
const LOOK_EVERY: Duration = Duration::from_secs(30);

/// Updates the note that the status shows, and returns it.
pub(super) fn update(folder: &DataFolder) -> Option<String> {
    let note = folder.newer_postgres().map(|newer| text(folder.path(), &newer));
    if let Err(error) = folder.set_upgrade_note(note.as_deref()) {
        log::warn!("{error:#}");
    }
    note
}

/// Never returns.
pub(super) async fn keep_updated(folder: &DataFolder) {
    loop {
        tokio::time::sleep(LOOK_EVERY).await;
        update(folder);
    }
}

fn text(folder: &Path, newer: &NewerPostgres) -> String {
    let stop = if folder == Path::new(SYSTEM_FOLDER) {
        "run: sudo systemctl stop judge-relay &&"
    } else {
        "stop `judge-relay up` and run:"
    };
    format!(
        "The data needs PostgreSQL {}. To move it to PostgreSQL {}, {stop} {}",
        newer.data_version,
        newer.version,
        commands(folder, newer).join(" && ")
    )
}

fn commands(folder: &Path, newer: &NewerPostgres) -> Vec<String> {
    let word = |path: &Path| quoted(&path.to_string_lossy());
    let data = word(folder);
    // If the folder is a link, the data stays on the disk to which it leads.
    let target = word(&folder.canonicalize().unwrap_or_else(|_| folder.to_owned()));
    let old = format!("{target}.{}", newer.data_version);
    let with_path = match &newer.path_entry {
        Some(programs) => format!("env PATH={}:\"$PATH\" ", word(programs)),
        None => String::new(),
    };
    let (as_owner, as_root, backup) = match folder == Path::new(SYSTEM_FOLDER) {
        // The unit's user cannot write beside its folder.
        true => ("sudo --user=judge-relay ", "sudo ", format!("/var/tmp/judge-relay.{}.tar", newer.data_version)),
        false => ("", "", format!("{old}.tar")),
    };
    vec![
        format!("{as_owner}judge-relay backup {backup} --data {data}"),
        format!("{as_root}mv -T {target} {old}"),
        format!("{as_root}mkdir {target}"),
        format!("{as_root}{with_path}judge-relay restore {backup} --data {data}"),
        start_command(folder),
    ]
}
