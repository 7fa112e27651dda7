//! When PostgreSQL is down and its disk on this machine is full, the commands blame the disk.

use std::fs::File;
use std::io::Write;
use std::process::Command;

use judge_relay_lab::ports::free_port;

/// Mounts a small file system in a namespace of its own, and runs `status` before and after filling it.
const SCRIPT: &str = r#"
    mount -t tmpfs -o size=20m tmpfs "$JUDGE_RELAY_DATABASE_DISK_PATH"
    "$0" status >"$1/roomy" || true
    head -c 4m /dev/zero >"$JUDGE_RELAY_DATABASE_DISK_PATH/filler"
    "$0" status >"$1/full" || true"#;

fn in_namespace() -> Command {
    let mut unshare = Command::new("unshare");
    unshare.args(["--map-root-user", "--mount"]);
    unshare
}

fn can_mount() -> bool {
    let mount = in_namespace().args(["mount", "-t", "tmpfs", "tmpfs", "/tmp"]).output();
    let can_mount = mount.is_ok_and(|output| output.status.success());
    if !can_mount {
        let path = std::env::var_os("TEST_SKIPS_FILE").unwrap_or("/dev/stderr".into());
        let mut skips = File::options().create(true).append(true).open(path).unwrap();
        writeln!(skips, "process::full_disk skipped what needs user namespaces").unwrap();
    }
    can_mount
}

#[test]
fn the_status_names_the_folder_of_up_only_if_its_disk_is_full() {
    if !can_mount() {
        return;
    }
    let disk = tempfile::tempdir().unwrap();
    let outputs = tempfile::tempdir().unwrap();
    let ran = in_namespace()
        .args(["sh", "-ec", SCRIPT, env!("CARGO_BIN_EXE_judge-relay")])
        .arg(outputs.path())
        .env_remove("REDIS_URL")
        .env("DATABASE_URL", format!("postgres://relay@127.0.0.1:{}/relay", free_port().unwrap()))
        .env("JUDGE_RELAY_SET_BY_UP", "DATABASE_URL")
        .env("JUDGE_RELAY_DATABASE_DISK_PATH", disk.path())
        .output()
        .unwrap();
    assert!(ran.status.success(), "{ran:?}");
    let [roomy, full] = ["roomy", "full"].map(|name| std::fs::read_to_string(outputs.path().join(name)).unwrap());
    assert!(roomy.contains("PostgreSQL is unreachable") && !roomy.contains("disk"), "{roomy}");
    assert!(full.contains("PostgreSQL's disk is full") && !full.contains("unreachable"), "{full}");
    assert!(full.contains(&format!("the disk that holds {}", disk.path().display())), "{full}");
}
