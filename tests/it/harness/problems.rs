//! Uploaded problems for tests.

use std::io::Write;

use judge_relay_judging::problem::UploadOptions;
use judge_relay_operations::problems::upload::{Input, Upload, UploadedProblem};
use judge_relay_operations::problems::verify::Demands;
use judge_relay_operations::{Outcome, Session};
use judge_relay_store::Pool;

use super::command::run;
use super::database::TestDatabase;
use super::engine::PATIENCE;

/// A zip of these names and contents, uncompressed.
pub fn zip_of(files: &[(impl AsRef<str>, impl AsRef<[u8]>)]) -> Vec<u8> {
    let mut bytes = Vec::new();
    let mut zip = rawzip::ZipArchiveWriter::new(&mut bytes);
    for (name, content) in files {
        if name.as_ref().ends_with('/') {
            zip.new_dir(name.as_ref()).create().unwrap();
            continue;
        }
        let (mut entry, config) = zip.new_file(name.as_ref()).start().unwrap();
        let mut writer = config.wrap(&mut entry);
        writer.write_all(content.as_ref()).unwrap();
        let descriptor = writer.finish().unwrap().1;
        entry.finish(descriptor).unwrap();
    }
    zip.finish().unwrap();
    bytes
}

/// A zip of `1.in`, `1.out` and so on, with these inputs and answers.
pub fn zip_of_pairs(cases: &[(&str, &str)]) -> Vec<u8> {
    let files =
        (1..).zip(cases).flat_map(|(n, (input, answer))| [(format!("{n}.in"), input), (format!("{n}.out"), answer)]);
    zip_of(&files.collect::<Vec<_>>())
}

/// Uploads a zip as the route does, but without a trial.
pub async fn upload_zip(
    pool: &Pool,
    tenant: &str,
    problem_id: &str,
    zip: &[u8],
    options: UploadOptions,
) -> Outcome<UploadedProblem> {
    let mut file = tempfile::tempfile().unwrap();
    file.write_all(zip).unwrap();
    let session = Session { pool, tenant, by: "the test", store_limit: PATIENCE };
    let upload = Upload::begin(session.tenant, problem_id, options)?.keep_options(false);
    let upload = upload.demand(Demands { skips_trial: true, ..Demands::default() });
    upload.finish(session, Input::Uploaded(file), 256 << 20, (), std::future::pending()).await
}

/// Uploads these inputs and answers with the default options. `current.id` and `current.version` name the version.
pub async fn upload_pairs(pool: &Pool, tenant: &str, problem_id: &str, cases: &[(&str, &str)]) -> UploadedProblem {
    upload_zip(pool, tenant, problem_id, &zip_of_pairs(cases), UploadOptions::default()).await.unwrap()
}

/// Uploads these inputs and answers with `problems upload` and only these options.
pub fn upload_by_command(database: &TestDatabase, problem_id: &str, cases: &[(&str, &str)], options: &[&str]) {
    let zip = tempfile::NamedTempFile::with_suffix(".zip").unwrap();
    std::fs::write(&zip, zip_of_pairs(cases)).unwrap();
    let upload = ["problems", "upload", problem_id, zip.path().to_str().unwrap(), "--keep-options=false"];
    let output = run(database, &[&upload, options].concat());
    assert!(output.status.success(), "{output:?}");
}
