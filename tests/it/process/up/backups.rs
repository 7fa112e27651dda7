//! `backup` and `restore`.

use std::fs;

use rustix::process::Signal;

use super::installation::DataFolder;
use crate::harness::cases::run_cases;

#[test]
fn a_backup_keeps_data_roles_and_files() {
    let mut installation = DataFolder::new();
    installation.start(&["--stores-only"]);
    installation.shell(
        r#"sql "create table kept as select 42; create role backend; alter database postgres set work_mem = '7MB'"
        (cd "$JUDGE_RELAY_DATA" && mkdir -p own/empty && echo text >own/postgres && ln -s own/postgres link)
        umask 0
        judge-relay backup running.tar"#,
    );
    assert_eq!(installation.shell("stat -c %a running.tar"), "600");
    let state = r#"sql 'table kept'; sql "select 'backend'::regrole"; sql 'show work_mem'
        cd "$JUDGE_RELAY_DATA"; cat settings.env link; readlink link; ls -A . own"#;
    let before = installation.shell(state);
    installation.end(Signal::TERM);
    installation.shell("judge-relay backup stopped.tar");

    for backup in ["running.tar", "stopped.tar"] {
        installation.restore(backup);
        installation.start(&["--stores-only"]);
        assert_eq!(installation.shell(state), before);
        installation.end(Signal::TERM);
    }
}

#[test]
fn a_backup_made_by_hand_becomes_a_copy() {
    let mut installation = DataFolder::new();
    installation.start(&["--stores-only"]);
    let address = installation.shell("echo $RELAY");
    installation.shell(
        r#"judge-relay migrate
        judge-relay webhooks create site --url "$RELAY/hook"
        mkdir backup && cp "$JUDGE_RELAY_DATA/settings.env" backup
        echo "JUDGER_WORK_DIR=$PWD" >>backup/settings.env
        echo "HENG_ADDRESSES=${RELAY#http://}" >>backup/settings.env
        echo "JUDGE_RELAY_PROBE_LISTEN=${RELAY#http://}" >>backup/settings.env
        printf JUDGER_SANDBOX=%s "$RELAY" >>backup/settings.env
        pg_dumpall --dbname "$DATABASE_URL" --file backup/dump.sql"#,
    );
    installation.end(Signal::TERM);

    assert!(installation.restore("backup --copy").contains("JUDGER_WORK_DIR in settings.env leads out"));
    installation.start(&["--stores-only"]);

    assert!(installation.shell("judge-relay webhooks list").contains("disabled"));
    assert_ne!(installation.shell("echo $RELAY"), address);
    let settings = fs::read_to_string(installation.path("current.env")).unwrap();
    assert!(settings.contains("JUDGER_SANDBOX=local\n") && !settings.contains("HENG_ADDRESSES=127"));
    assert!(!settings.contains("JUDGE_RELAY_PROBE_LISTEN=127"));
}

#[tokio::test]
async fn failures_leave_no_files() {
    let mut installation = DataFolder::new();
    installation.start(&["--stores-only"]);
    run_cases(&installation, &[&a_refusal_leaves_nothing_behind, &a_killed_backup_leaves_no_file]).await;
}

async fn a_refusal_leaves_nothing_behind(installation: &DataFolder) {
    installation.shell(
        r#"judge-relay backup whole.tar
        mkdir unpacked && tar -xf whole.tar -C unpacked
        mkdir -p moved/postgres/data && touch moved/settings.env && echo DATABASE_URL=postgres://db >moved/current.env
        head -c 700 whole.tar >cut.tar
        mkdir new cut && tar -xf whole.tar -C cut && gunzip cut/dump.sql.gz && truncate -s -60 cut/dump.sql"#,
    );
    for (command, reason) in [
        ("backup -", "cannot go to standard output"),
        ("backup whole.tar", "name a new file"),
        (r#"backup "$JUDGE_RELAY_DATA/inside.tar""#, "outside it"),
        ("backup new/b.tar --data nowhere", "must name a folder of"),
        (r#"restore whole.tar --data "$JUDGE_RELAY_DATA""#, "new or empty folder"),
        ("backup new/b.tar --data moved", "no PostgreSQL of its own"),
        ("restore unpacked --data new", "name its tar file"),
        ("restore cut.tar --data new", "is damaged"),
        ("restore cut/dump.sql --data new", "was not made by"),
        ("restore cut --data new", "is damaged"),
    ] {
        let output = installation.shell(&format!("! judge-relay {command} 2>&1"));
        assert!(output.contains(reason), "{command}: {output}");
        assert_eq!(installation.shell("ls -A new"), "", "{command}");
    }
}

async fn a_killed_backup_leaves_no_file(installation: &DataFolder) {
    // The table's lock holds the dump. The two files are those of backups on NFS, of which one still runs.
    let left = installation.shell(
        r#"mkdir out && echo part | tee out/.judge-relay-unfinished-{killed,running} >&2
        exec 8<out/.judge-relay-unfinished-running && flock 8
        sql 'create table held ()' >&2
        exec 9> >(psql "$DATABASE_URL" >&2) && echo 'begin; lock held;' >&9
        locks() { sql "select count(*) from pg_locks where relation = 'held'::regclass"; }
        until [ "$(locks)" = 1 ]; do sleep 0.05; done
        judge-relay backup out/b.tar 9>&- &
        until [ "$(locks)" = 2 ]; do sleep 0.05; done
        kill -KILL $!; wait $! || ls -A out"#,
    );
    assert_eq!(left, ".judge-relay-unfinished-running");
}

#[test]
fn a_restore_says_when_the_backup_began() {
    let installation = DataFolder::stopped();
    installation.shell(
        r#"before=$(date +%s)
        judge-relay backup b.tar && tar -xf b.tar
        began=$(stat -c %Y dump.sql.gz)
        (( before <= began && began <= $(date +%s) ))
        touch -d 2024-02-03T04:05:06Z dump.sql.gz && tar -cf old.tar dump.sql.gz settings.env"#,
    );
    let output = installation.restore("old.tar");
    assert!(output.contains("requests since 2024-02-03T04:05:06Z"), "{output}");
}

#[test]
fn the_nightly_script_keeps_the_last_seven() {
    let installation = DataFolder::stopped();
    let nightly = concat!("BACKUPS='my backups' sh '", env!("CARGO_MANIFEST_DIR"), "/docs/examples/nightly-backup'");
    installation.shell("mkdir 'my backups' && touch 'my backups'/nightly-{200{1..8}-01-01T000000Z,site}.tar");

    installation.shell(&format!("! JUDGE_RELAY_DATA=nowhere {nightly}"));
    assert_eq!(installation.shell("ls 'my backups' | wc -l"), "9", "a failed backup deletes nothing");

    let kept = installation.shell(&format!("{nightly}; ls 'my backups'"));
    assert!(kept.starts_with("nightly-2003-") && kept.ends_with("Z.tar\nnightly-site.tar"), "{kept}");
}
