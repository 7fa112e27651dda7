//! CallbackSender: delivers each job's callbacks in order, and repeats the last one until the service confirms it.
//!
//! Boundary: the callback may or may not have reached the service.
//! Takes: `Callbacks` from JobScheduler, and `ProbeService` and `DropResult` from the HTTP server.
//! Leaves: nothing once the service has confirmed a callback.
//! If it dies here: it keeps its callbacks and sends them again; the service ignores duplicates.
//! Poison: a callback that is never confirmed delays no other job's.

mod service_probe;

use std::collections::{HashMap, VecDeque};
use std::rc::Rc;
use std::time::Duration;

use actix::fut::wrap_future;
use actix::{Actor, ActorFutureExt, AsyncContext, Context, Handler, Message, MessageResult, StreamHandler, Supervised};
use bytes::Bytes;
use hyper::Method;
use hyper::header::CONTENT_TYPE;
use judge_relay_http_client::HttpClient;
use judge_relay_judging::job::result::{Finish, Update};
use judge_relay_protocol::judger_status::{Challenge, ServiceProbe};
use judge_relay_protocol::link::{FailedTries, FailedTry, Link, LinkFailure, ServiceResponse};
use tokio::sync::Semaphore;
use tokio::time::{Instant, sleep, timeout};
use url::Url;
use uuid::Uuid;

use self::service_probe::ServiceAccess;
use crate::http_client;
use crate::job::{AdmittedJob, LogIds};
use crate::metrics::Counter;
use crate::settings::Settings;
use crate::tasks::Tasks;

const CONCURRENCY: usize = 64;
const ANSWER_BYTES_MAX: u64 = 64 << 10;
const TIMEOUT: Duration = Duration::from_secs(10);
const RETRY_BASE: Duration = Duration::from_millis(200);
const RETRY_MAX: Duration = Duration::from_secs(5);

#[derive(Message)]
#[rtype("()")]
pub struct Callbacks(pub Vec<Callback>);

#[derive(Clone)]
pub struct Callback {
    job: Uuid,
    log_ids: LogIds,
    url: Url,
    body: Bytes,
    is_finish: bool,
}

impl Callback {
    pub fn update(job: &AdmittedJob, update: &Update) -> Callback {
        Callback {
            job: job.spec.id,
            log_ids: job.log_ids.clone(),
            url: job.update_url.clone(),
            body: serde_json::to_vec(update).unwrap_or_default().into(),
            is_finish: false,
        }
    }

    pub fn finish(job: &AdmittedJob, finish: &Finish) -> Callback {
        Callback {
            job: job.spec.id,
            log_ids: job.log_ids.clone(),
            url: job.finish_url.clone(),
            body: serde_json::to_vec(finish).unwrap_or_default().into(),
            is_finish: true,
        }
    }
}

/// Asks for the jobs whose finish is not confirmed.
#[derive(Message)]
#[rtype(Undelivered)]
pub struct ListUndelivered;

pub struct Undelivered {
    pub jobs: Vec<Uuid>,
    pub failure: Option<LinkFailure>,
}

/// Gives up a job's finish if it has failed, because the service no longer needs it.
#[derive(Message)]
#[rtype("()")]
pub struct DropResult(pub Uuid);

/// Asks whether the service was reached recently, and tries the challenge if a probe is due.
#[derive(Message)]
#[rtype(ServiceProbe)]
pub struct ProbeService(pub Option<Challenge>);

/// The end of one try to send a job's first callback.
struct Tried {
    job: Uuid,
    log_ids: LogIds,
    /// The pause before this try.
    wait: Duration,
    result: Result<(), FailedTry>,
}

pub struct CallbackSender {
    tries: Tasks<Tried>,
    client: HttpClient,
    patient_client: HttpClient,
    update_permits: Rc<Semaphore>,
    /// For the jobs that have ended, so that their further callbacks pass the updates of all others.
    finish_permits: Rc<Semaphore>,
    /// By job. The first of each is being sent.
    pending: HashMap<Uuid, VecDeque<Callback>>,
    /// Of the pending finishes that go to the service, by job.
    failures: HashMap<Uuid, FailedTries>,
    /// Only the first failure in a row is logged.
    is_failing: bool,
    service: ServiceAccess,
}

impl CallbackSender {
    pub fn new(settings: &Settings) -> CallbackSender {
        CallbackSender {
            tries: Tasks::default(),
            client: settings.client.clone(),
            patient_client: settings.patient_client.clone(),
            update_permits: Rc::new(Semaphore::new(CONCURRENCY)),
            finish_permits: Rc::new(Semaphore::new(CONCURRENCY)),
            pending: HashMap::new(),
            failures: HashMap::new(),
            is_failing: false,
            service: ServiceAccess::default(),
        }
    }

    fn send_first(&mut self, job: Uuid, wait: Duration) {
        let Some(callback) = self.pending.get(&job).and_then(VecDeque::front).cloned() else {
            self.pending.remove(&job);
            return;
        };
        let client = if wait.is_zero() { self.client.clone() } else { self.patient_client.clone() };
        let has_ended = self.pending[&job].iter().any(|pending| pending.is_finish);
        let permits = Rc::clone(if has_ended { &self.finish_permits } else { &self.update_permits });
        self.tries.spawn(async move {
            if !wait.is_zero() {
                sleep(wait).await;
            }
            let _permit = permits.acquire().await;
            let log_ids = callback.log_ids.clone();
            let answer = timeout(TIMEOUT, post(&client, callback)).await;
            Tried {
                job,
                log_ids,
                wait,
                result: answer.unwrap_or_else(|_| Err(failed(format!("no answer within {TIMEOUT:?}")))),
            }
        });
    }

    fn record(&mut self, ids: &LogIds, result: &Result<(), FailedTry>) {
        Counter::Callbacks.count(if result.is_ok() { "confirmed" } else { "failed" });
        if result.is_ok() {
            self.service.note_confirmed_callback(Instant::now());
        }
        match (result, std::mem::replace(&mut self.is_failing, result.is_err())) {
            (Err(FailedTry { error: why, .. }), false) => {
                log::warn!(
                    submission_id = ids.submission, attempt_id:% = ids.attempt;
                    "a callback fails, and is repeated: {why}. Check the service's BASE_URL"
                )
            }
            (Ok(()), true) => log::info!("callbacks are confirmed again"),
            _ => {}
        }
    }
}

/// The error does not have the URL's path, which is secret.
async fn post(client: &HttpClient, Callback { url, body, log_ids, .. }: Callback) -> Result<(), FailedTry> {
    let request = http_client::request(Method::POST, &url).header(CONTENT_TYPE, "application/json");
    let origin = || url.origin().ascii_serialization();
    let broken = |error| failed(format!("{}: {error}", origin()));
    let response = http_client::send(client, request, body).await.map_err(broken)?;
    let status = response.status();
    let body = http_client::read(response, ANSWER_BYTES_MAX).await;
    // Another program than the service may confirm with any body.
    if status.is_success() && log_ids.submission.is_none() {
        return Ok(());
    }
    match ServiceResponse::of(status.as_u16(), &body.map_err(broken)?) {
        ServiceResponse::Confirmed => Ok(()),
        ServiceResponse::Busy | ServiceResponse::Refused => {
            Err(FailedTry { is_by_service: true, ..failed(format!("{} answers {status}", origin())) })
        }
        ServiceResponse::Foreign => {
            Err(failed(format!("{}: {status} from something that is not this service", origin())))
        }
    }
}

fn failed(error: String) -> FailedTry {
    FailedTry { link: Link::Results, error, is_by_service: false }
}

impl Actor for CallbackSender {
    type Context = Context<Self>;

    fn started(&mut self, ctx: &mut Context<Self>) {
        self.tries.attach(ctx);
        // A restart has dropped the probe.
        self.service = ServiceAccess::default();
        for job in self.pending.keys().copied().collect::<Vec<_>>() {
            self.send_first(job, Duration::ZERO);
        }
    }
}

impl Supervised for CallbackSender {}

impl StreamHandler<Tried> for CallbackSender {
    fn handle(&mut self, Tried { job, log_ids, wait, result }: Tried, _: &mut Context<Self>) {
        self.record(&log_ids, &result);
        let callbacks = self.pending.entry(job).or_default();
        let earlier = self.failures.remove(&job);
        let is_result = log_ids.submission.is_some() && callbacks.front().is_some_and(|first| first.is_finish);
        if is_result && let Err(failed) = &result {
            self.failures.insert(job, FailedTries::after(earlier.as_ref(), failed.clone(), Instant::now().into_std()));
        }
        // A later callback makes a failed update worthless.
        if result.is_ok() || (callbacks.len() > 1 && !callbacks[0].is_finish) {
            callbacks.pop_front();
            self.send_first(job, Duration::ZERO);
        } else {
            self.send_first(job, (wait * 2).clamp(RETRY_BASE, RETRY_MAX));
        }
    }
}

impl Handler<Callbacks> for CallbackSender {
    type Result = ();

    fn handle(&mut self, Callbacks(new): Callbacks, _: &mut Context<Self>) {
        for callback in new {
            let job = callback.job;
            let callbacks = self.pending.entry(job).or_default();
            // Of the updates that wait, only the newest is worth sending.
            if callbacks.len() > 1 && !callback.is_finish {
                callbacks.pop_back_if(|last| !last.is_finish);
            }
            callbacks.push_back(callback);
            if callbacks.len() == 1 {
                self.send_first(job, Duration::ZERO);
            }
        }
    }
}

impl Handler<ListUndelivered> for CallbackSender {
    type Result = MessageResult<ListUndelivered>;

    fn handle(&mut self, _: ListUndelivered, _: &mut Context<Self>) -> Self::Result {
        let finishes = self.pending.values().flatten().filter(|callback| callback.is_finish);
        let jobs = finishes.map(|callback| callback.job).collect();
        MessageResult(Undelivered { jobs, failure: FailedTries::worst(self.failures.values()) })
    }
}

impl Handler<DropResult> for CallbackSender {
    type Result = ();

    fn handle(&mut self, DropResult(job): DropResult, _: &mut Context<Self>) {
        if self.failures.remove(&job).is_some() {
            self.pending.remove(&job);
        }
    }
}

impl Handler<ProbeService> for CallbackSender {
    type Result = MessageResult<ProbeService>;

    fn handle(&mut self, ProbeService(challenge): ProbeService, ctx: &mut Context<Self>) -> Self::Result {
        if let Some(challenge) = challenge.filter(|_| self.service.begin_probe(Instant::now())) {
            let client = self.client.clone();
            let probe = wrap_future::<_, Self>(async move { service_probe::probe(&client, &challenge).await });
            ctx.spawn(probe.map(|result, sender, _| sender.service.end_probe(result, Instant::now())));
        }
        MessageResult(self.service.result(Instant::now()))
    }
}

#[cfg(test)]
mod tests {
    use clap::Parser;
    use judge_relay_protocol::JudgeId;
    use tokio::io::{AsyncBufReadExt, BufReader};
    use tokio::net::TcpListener;

    use super::*;
    use crate::Options;

    #[actix::test]
    async fn an_ended_job_passes_hanging_updates() {
        let server = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let origin = format!("http://{}", server.local_addr().unwrap());
        let callback = |job, path: &str| Callback {
            job,
            log_ids: LogIds { submission: None, attempt: JudgeId(job) },
            url: Url::parse(&format!("{origin}/{path}")).unwrap(),
            body: Bytes::new(),
            is_finish: path == "finish",
        };
        let options = Options::parse_from(["judger", "--sandbox", origin.as_str()]);
        let settings = Settings::new(&options, None, actix::Arbiter::current()).unwrap();
        let mut sender = CallbackSender::new(&settings);
        // Hanging updates hold all their permits.
        sender.update_permits.try_acquire_many(CONCURRENCY as u32).unwrap().forget();
        let running = Uuid::from_u128(1);
        let ended = Uuid::from_u128(2);
        sender.pending.insert(running, [callback(running, "other")].into());
        sender.pending.insert(ended, [callback(ended, "update"), callback(ended, "finish")].into());
        let _address = sender.start();

        // The server responds to nothing, and a failed update gives way to the finish.
        for path in ["update", "finish"] {
            let (stream, _) = timeout(3 * TIMEOUT, server.accept()).await.expect("a callback").unwrap();
            let request = BufReader::new(stream).lines().next_line().await.unwrap();
            assert_eq!(request, Some(format!("POST /{path} HTTP/1.1")));
        }
    }
}
