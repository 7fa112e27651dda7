//! A student's tar file has the files that tar unpacks from it.

use std::fs;
use std::process::Command;

use judge_relay_package::{Archive, Error};
use tempfile::TempDir;

/// Runs a script in a folder with two files. It must write `../a.tgz`, compressed or not, and not print anything.
fn packed(script: &str) -> TempDir {
    let folder = tempfile::tempdir().unwrap();
    let script = format!("mkdir work; cd work; printf old >main.py; printf util >util.py; {script}");
    let output = Command::new("sh").args(["-ec", &script]).current_dir(&folder).output().unwrap();
    assert!(output.status.success() && output.stderr.is_empty(), "{script}: {output:?}");
    folder
}

fn open(folder: &TempDir) -> Result<Archive, Error> {
    Archive::open(&folder.path().join("a.tgz"), None)
}

#[test]
fn the_files_are_those_that_tar_unpacks() {
    for script in [
        "tar czf ../a.tgz main.py *.py",
        "tar czf ../a.tgz --hard-dereference main.py ./main.py . .",
        "tar cf ../a.tgz .; printf new >main.py; tar rf ../a.tgz main.py",
        // The link keeps the old content.
        "ln main.py copy.py; tar cf ../a.tgz main.py copy.py; rm main.py; printf new >main.py; tar rf ../a.tgz main.py",
        "mkdir .old lib; ln main.py .old; ln main.py lib; tar czf ../a.tgz .old main.py lib",
        "ln -s util.py lib.py; tar cf ../a.tgz .; rm lib.py; printf own >lib.py; tar rf ../a.tgz lib.py",
        "touch lib; tar cf ../a.tgz .; rm lib; mkdir lib; mv util.py lib; tar rf ../a.tgz lib",
        "tar czf ../a.tgz .; truncate -s 10240 ../a.tgz",
        "tar cf ../all .; (head -c 700 ../all | gzip; tail -c +701 ../all | gzip) >../a.tgz",
        "tar cf ../a.tgz main.py; truncate -s 1024 ../a.tgz",
        "mkdir lib; cp main.py lib; tar czf ../a.tgz --format=v7 .",
        "cp main.py $(printf %0150d 1).py; tar czf ../a.tgz --format=pax --pax-option=comment=global .",
        "mkdir lib; cp main.py lib; mkfifo pipe; tar czf ../a.tgz --listed-incremental=../state .",
    ] {
        let folder = packed(&format!(
            "{script}; mkdir ../out; cd ../out; tar xf ../a.tgz; find * -type f | LC_ALL=C sort >../paths"
        ));
        let mut archive = open(&folder).unwrap_or_else(|error| panic!("{script}: {error}"));
        let paths = Vec::from_iter(archive.paths());
        assert_eq!(paths, Vec::from_iter(fs::read_to_string(folder.path().join("paths")).unwrap().lines()), "{script}");
        for path in paths {
            let unpacked = fs::read(folder.path().join("out").join(&path)).unwrap();
            assert_eq!(archive.read(&path, 100).unwrap(), unpacked, "{path} of {script}");
        }
    }
}

#[test]
fn an_odd_file_does_not_spoil_the_others() {
    let folder = packed(
        r#"for at in 1 2 3 4 5 6; do printf x | dd of=data bs=1M seek=$at status=none; done
        touch "$(printf 'a\033b')" "$(printf 'Icon\r')"
        tar czf ../a.tgz --sparse --format=gnu --sort=name ."#,
    );
    let mut archive = open(&folder).unwrap();
    assert_eq!(Vec::from_iter(archive.paths()), ["a?b", "data", "main.py", "util.py"]);
    assert_eq!(archive.read("main.py", 100).unwrap(), b"old");
    assert!(archive.read("data", 100).is_err());
}

#[test]
fn damage_and_excess_are_rejected() {
    for (script, message) in [
        ("tar cf ../a.tgz main.py; truncate -s 513 ../a.tgz", "cut short"),
        ("tar czf ../a.tgz .; truncate -s -4 ../a.tgz", "cannot be read"),
        ("tar czf ../a.tgz .; truncate -s 60 ../a.tgz; truncate -s 10240 ../a.tgz", "cannot be read"),
        ("tar czf ../a.tgz .; truncate -s 10240 ../a.tgz; echo more >>../a.tgz", "other data after its end"),
        ("yes main.py | head -n 20001 | tar czf ../a.tgz -T -", "more than 20000 files"),
        ("head -c 1M /dev/zero | gzip >one; for _ in $(seq 257); do cat one; done >../a.tgz", "more than 256 MiB"),
        (
            "tar czf ../a.tgz --format=pax $(seq -f --pax-option=k%g:=$(printf %0100000d 1) 11) main.py",
            "headers have more than",
        ),
    ] {
        let error = open(&packed(script)).err().unwrap_or_else(|| panic!("{script}")).to_string();
        assert!(error.contains(message), "{script}: {error}");
    }
}
