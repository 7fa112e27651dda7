//! The manual's recipes for further languages and libraries.

use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt;
use std::process::Command;

use judge_relay_judger::Isolation;

use crate::harness::{Rig, Sandbox, languages_file, with};
use crate::skips::isolated_judger;
use crate::typed::{CPU, job};

const SQLITE: &str = include_str!("../../../../docs/examples/sqlite.toml");
const TYPESCRIPT: &str = include_str!("../../../../docs/examples/typescript.toml");
/// `scripts/install --system` puts TypeScript into this folder.
const CLIENT_TESTS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/clients");

#[test]
fn sql() {
    let languages = languages_file(SQLITE);
    let tables = "create table pets (name, age); insert into pets values ('Zoë', 3), ('Rex', null);";
    let query = |source| job("sql", source, &[(tables, "Rex|NULL\nZoë|3\n"); 2]);
    for sandbox in [Sandbox::Local, Sandbox::GoJudge] {
        let rig = Rig::new(sandbox, "sql", &["--languages", languages.to_str().unwrap()]);
        rig.expect(&query("select * from pets order by name"), "Accepted Accepted");
        rig.expect(&query("select * from pets where age > 1;"), "WrongAnswer WrongAnswer");
        rig.expect(&query("select * from cats;"), "RuntimeError RuntimeError");
    }
}

#[test]
fn typescript() {
    // The repository may lie in a folder that a program's user cannot enter.
    let folder = tempfile::Builder::new().permissions(Permissions::from_mode(0o755)).tempdir_in("/tmp").unwrap();
    let path = folder.path().to_str().unwrap();
    let copy =
        r#"cp -R --parents node_modules/{typescript,@typescript,@types/node,undici-types} "$0"; chmod -R a+rX "$0""#;
    assert!(Command::new("bash").args(["-ec", copy, path]).current_dir(CLIENT_TESTS).status().unwrap().success());
    let recipe = TYPESCRIPT.replace("/usr/local/lib/typescript", path);
    let languages = languages_file(&format!("{recipe}paths = ['{path}']"));
    let rig = Rig::new(Sandbox::Local, "typescript", &["--languages", languages.to_str().unwrap()]);

    let source = "import fs from 'node:fs'; enum Factor { Triple = 3 }
        const given: number = Number(fs.readFileSync(0, 'utf8')); console.log(Factor.Triple * given)";
    rig.expect(&job("ts", source, &[("14", "42")]), "Accepted");
    let result = rig.expect(&job("ts", "const n: number = '42'; console.log(n)", &[("14", "42")]), "CompileError");
    assert!(result["extra"].to_string().contains("main.ts(1,7): error"), "{result}");
}

#[test]
fn matplotlib() {
    let languages = languages_file("python.environment = ['OPENBLAS_NUM_THREADS=1']");
    let flags = ["--languages", languages.to_str().unwrap()];
    let source = "import matplotlib.pyplot as plt; plt.plot([1, 2]); plt.title('Año'); plt.savefig('a.png'); \
        plt.show(); print(open('a.png', 'rb').read()[1:4].decode())";
    let plot = with(job("python", source, &[("", "PNG")]), "/program/limits/memory_bytes", 256 << 20);
    let plot = with(plot, CPU, 60_000);
    for rig in Isolation::DEFAULT.iter().filter_map(|&isolation| isolated_judger(isolation, "python", &flags)) {
        rig.expect(&plot, "Accepted");
    }
}
