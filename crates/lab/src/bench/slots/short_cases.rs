//! What a case costs the judger with 256 slots, and with 8. The sandboxes are stand-ins that run no programs.

use std::net::TcpListener;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use actix_web::http::KeepAlive;
use actix_web::{App, HttpRequest, HttpResponse, HttpServer, web};
use anyhow::{Context, bail, ensure};
use serde_json::{Value, json};
use uuid::Uuid;

use super::end_to_end::just_before;
use super::environment::{BenchEnvironment, Plan};
use super::load::{Clients, Job};
use super::report::Figure;
use super::{BenchSettings, ProgressSink, TENANT, median, processor_time};
use crate::judger::PrivateJudger;
use crate::programs::ONE_LINE;
use crate::sql::{baseline, totals};

const SANDBOXES: usize = 32;
/// Of each sandbox. The baseline has one sandbox.
const SLOTS: usize = 8;
/// Of each submission. A smaller `--count` lowers it.
const CASES_MAX: usize = 20;
/// Every command takes this long, and prints [`OUTPUT`].
const RUN_TIME: Duration = Duration::from_millis(100);
/// The judger's self-tests expect this too.
const OUTPUT: &str = "ok\n";
const LOOK_EVERY: Duration = Duration::from_millis(500);

/// How many commands the stand-ins have answered in this round.
static ANSWERED: AtomicUsize = AtomicUsize::new(0);

/// One value for each round.
#[derive(Default)]
struct Measured {
    case_ms: Vec<f64>,
    cases_per_second: Vec<f64>,
}

pub(super) async fn measure(options: &BenchSettings, progress: ProgressSink<'_>) -> anyhow::Result<Vec<Figure>> {
    let mut server = HttpServer::new(|| App::new().default_service(web::to(answer))).workers(1).disable_signals();
    // By default, actix closes a connection that a busy judger leaves unused for 5 s.
    server = server.client_request_timeout(Duration::ZERO).keep_alive(KeepAlive::Os);
    let mut sandboxes = Vec::new();
    for _ in 0..SANDBOXES {
        let listener = TcpListener::bind("127.0.0.1:0")?;
        sandboxes.push(format!("http://{}={SLOTS}", listener.local_addr()?));
        server = server.listen(listener)?;
    }
    let server = server.run();
    let handle = server.handle();
    let comparing = async {
        let figures = compare(&sandboxes, options, progress).await;
        handle.stop(false).await;
        figures
    };
    let (served, figures) = tokio::join!(server, comparing);
    served.context("the stand-in sandboxes have failed")?;
    figures
}

async fn compare(
    sandboxes: &[String],
    options: &BenchSettings,
    progress: ProgressSink<'_>,
) -> anyhow::Result<Vec<Figure>> {
    let few = judge_in(&sandboxes[..1], options, progress).await?;
    let many = judge_in(sandboxes, options, progress).await?;
    let slots = SANDBOXES * SLOTS;
    let cases = cases_each(options);
    let fed = 1e3 / median(&many.case_ms);
    let allowed = slots as f64 / RUN_TIME.as_secs_f64();
    Ok(vec![
        Figure::in_rounds("slots/case_ms", "the judger's CPU time for a case, ms", many.case_ms, few.case_ms)
            .note(format!("{slots} stand-in slots beside {SLOTS}; a submission has {cases} cases of {RUN_TIME:?}")),
        Figure::alone("slots/fed_per_second", "  cases/s that would take a whole core", fed),
        Figure::alone("slots/per_second", "  cases/s that were judged", median(&many.cases_per_second))
            .note(format!("the slots allow at most {allowed:.0}")),
    ])
}

/// Starts an installation with these sandboxes, and judges all rounds in it.
async fn judge_in(
    sandboxes: &[String],
    options: &BenchSettings,
    progress: ProgressSink<'_>,
) -> anyhow::Result<Measured> {
    let arguments = ["--sandbox", &sandboxes.join(","), "--only-languages", ONE_LINE.language];
    let mut judger = PrivateJudger::start(std::env::current_exe()?, &arguments, None)?;
    judger.until_ready().await?;
    let judger_id = judger.process_id().context("the judger has ended")?;
    let mut here = BenchEnvironment::without_service(Plan::of(options)).await?;
    here.serve(1, &[("HENG_BASE_URL", judger.base_url())]).await?;
    let clients =
        Clients::new(&here.urls, 1, Job { request: request(cases_each(options))?.to_string(), lanes: Vec::new() });

    let per_sandbox = options.programs.min(4 * SLOTS);
    let count = per_sandbox * sandboxes.len();
    let cases = count * cases_each(options);
    let mut measured = Measured::default();
    for round in 0..options.rounds {
        progress(&format!("slots: round {} with {} slots", round + 1, sandboxes.len() * SLOTS));
        ANSWERED.store(0, Ordering::Relaxed);
        let began = just_before();
        let used_before_ms = processor_time::of_process(judger_id)?;
        for first in (round * count..(round + 1) * count).step_by(per_sandbox) {
            clients.submit_batch(first..first + per_sandbox).await?;
        }
        // The jobs advance together, so on a busy host the wait for the first verdict would look like a standstill.
        let answered = async || Ok(i64::try_from(ANSWERED.load(Ordering::Relaxed).min(cases))?);
        here.until("cases", i64::try_from(cases)?, answered).await?;
        let judged = async || {
            tokio::time::sleep(LOOK_EVERY).await;
            Ok(baseline::judged(&here.pool, TENANT, began).await?.judged)
        };
        here.until("verdicts", i64::try_from(count)?, judged).await?;
        measured.case_ms.push((processor_time::of_process(judger_id)? - used_before_ms) / cases as f64);
        measured.cases_per_second.push(cases as f64 / baseline::judged(&here.pool, TENANT, began).await?.seconds);
    }
    let accepted = totals::read(&here.pool).await?.verdicts.get("accepted").copied().unwrap_or(0);
    let submitted = i64::try_from(count * options.rounds)?;
    ensure!(accepted == submitted, "{accepted} of {submitted} submissions are accepted");
    Ok(measured)
}

fn cases_each(options: &BenchSettings) -> usize {
    options.programs.min(CASES_MAX)
}

/// A judge request all of whose cases expect [`OUTPUT`].
fn request(cases: usize) -> anyhow::Result<Value> {
    let mut request = ONE_LINE.request(cases);
    let Value::Array(files) = &mut request["dynamicFiles"] else { bail!("the request has no files") };
    for file in files.iter_mut().filter(|file| file["name"].as_str().is_some_and(|name| name.ends_with(".out"))) {
        file["file"]["content"] = OUTPUT.into();
    }
    Ok(request)
}

/// Answers as go-judge does, but keeps no files.
async fn answer(request: HttpRequest, body: web::Bytes) -> HttpResponse {
    let answer = match (request.method().as_str(), request.path()) {
        ("GET", "/config") => json!({"fixSymlinkEscape": true, "runnerConfig": {"cgroupType": 2}}),
        ("GET", path) if path.starts_with("/file/") => return HttpResponse::Ok().body(OUTPUT),
        ("POST", "/file") => json!(Uuid::new_v4().to_string()),
        ("POST", "/run") => {
            tokio::time::sleep(RUN_TIME).await;
            ANSWERED.fetch_add(1, Ordering::Relaxed);
            let run: Value = serde_json::from_slice(&body).unwrap_or_default();
            json!([result_of(&run["cmd"][0])])
        }
        _ => json!({}),
    };
    HttpResponse::Ok().json(answer)
}

fn result_of(command: &Value) -> Value {
    let output_name = command["files"][1]["name"].as_str().unwrap_or_default();
    let cached = command["copyOutCached"].as_array().into_iter().flatten().filter_map(Value::as_str);
    let ids: Value = cached.map(|name| (name.trim_end_matches('?'), Uuid::new_v4().to_string())).collect();
    json!({"status": "Accepted", "files": {output_name: OUTPUT}, "fileIds": ids})
}
