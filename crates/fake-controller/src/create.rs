//! `POST /judges`: from a request that was read to the job and its answer, or to whatever a switch makes of it.

use std::sync::Arc;
use std::time::SystemTime;

use judge_relay_protocol::heng::json::{self, Value};
use judge_relay_protocol::heng::request::{self, Expected};
use judge_relay_protocol::heng::signing::{self, BodyRefusal, Received};

use super::answer::Answer;
use super::clock::seconds;
use super::config::KeyRole;
use super::head::Head;
use super::journal::{CreateAnswer, JobRecord, RequestRefusal};
use super::judge::{Kind, Task};
use super::switches::{LoseAnswer, OrphanAnswer, StatusAnswer, When};
use super::world::{Job, JobFaults, Shared, World};
use super::{auth, directive, runs};

/// What becomes of a connection after a request.
#[derive(Debug)]
pub(super) enum Reply {
    /// An answer.
    Answer(Answer),
    /// Closed without one.
    Close,
    /// Reset without one.
    Reset,
    /// Left open without one.
    Hang,
}

/// The response to the client after its job is recorded.
enum Fate {
    Answer(Answer),
    Lose(LoseAnswer),
    AfterFirstCallback(Arc<Job>),
}

/// What a switch does in front of the controller; none when the request gets through.
pub(super) async fn in_front(shared: &Shared, body: &[u8]) -> Option<Answer> {
    let (status, delay) = shared.with(|world| {
        let World { switches, random, .. } = world;
        let is_spared = body == b"{}" && matches!(switches.create_status.when, When::Next(_));
        (if is_spared { None } else { switches.create_status.take(random) }, switches.create_delay.take(random))
    });
    if let Some(delay) = delay {
        tokio::time::sleep(seconds(delay)).await;
    }
    let answer = Answer::gateway(status?);
    shared.with(|world| world.journal.refused(RequestRefusal::Switch));
    Some(answer)
}

/// What is left of the controller's reply behind a proxy.
pub(super) fn through_proxy(shared: &Shared, reply: Reply) -> Reply {
    match (reply, shared.with(|world| world.switches.create_error_page)) {
        (Reply::Answer(answer), Some(status)) if answer.status >= 400 => {
            Reply::Answer(Answer::gateway(StatusAnswer { status, ..StatusAnswer::default() }))
        }
        (reply, _) => reply,
    }
}

/// Parses the body as the controller's body parser does, which comes before everything else, and computes what is signed.
pub(super) fn receive(head: &Head, body: &[u8]) -> Result<Received, (RequestRefusal, Answer)> {
    if let Some(encoding) = head.content_encoding.as_deref().filter(|encoding| *encoding != "identity") {
        let encoding = encoding.to_lowercase();
        return Err((RequestRefusal::UnsupportedBody, Answer::unsupported("content encoding", &encoding)));
    }
    let headers = [
        (signing::CONTENT_TYPE, head.content_type.as_deref().unwrap_or_default()),
        (signing::ACCESS_KEY, head.access_key.as_deref().unwrap_or_default()),
        (signing::NONCE, head.nonce.as_deref().unwrap_or_default()),
        (signing::TIMESTAMP, head.timestamp.as_deref().unwrap_or_default()),
    ];
    signing::received_canonical(&head.method, &head.target, &headers, body).map_err(|refusal| match refusal {
        BodyRefusal::Malformed(_) => (RequestRefusal::NotJson, Answer::bad_request(syntax_message(body))),
        BodyRefusal::TooLarge => (RequestRefusal::BodyTooLarge, Answer::too_large()),
        BodyRefusal::Charset(charset) => {
            (RequestRefusal::UnsupportedBody, Answer::unsupported("charset", &charset.to_uppercase()))
        }
    })
}

/// What JavaScript says of a body that is not JSON, or neither an object nor a list.
fn syntax_message(body: &[u8]) -> String {
    let text = String::from_utf8_lossy(body);
    let offset = match json::parse(body) {
        Err(error) => error.offset,
        Ok(_) => text.len() - text.trim_start().len(),
    };
    match text.get(offset..).and_then(|rest| rest.chars().next()) {
        None => "Unexpected end of JSON input".to_owned(),
        Some(character) => {
            let position = text[..offset].encode_utf16().count();
            format!("Unexpected token {character} in JSON at position {position}")
        }
    }
}

/// Everything after the route is known.
pub(super) async fn create(shared: &Arc<Shared>, head: &Head, received: Received) -> Reply {
    if let Err(answer) = auth::guard(shared, head, &received.canonical, &[KeyRole::User]) {
        return Reply::Answer(answer);
    }
    if has_constructor(&received.body) {
        let finish_url = received.body.get("callbackUrls").and_then(|urls| urls.get("finish")?.as_str());
        shared.change(|world| world.journal.rejected(finish_url.unwrap_or_default()));
        return Reply::Answer(Answer::server_error());
    }
    let problems = request::validate(&received.body, Expected::Present);
    let requested = requested(&received.body);
    let Some(requested) = requested.filter(|_| problems.is_empty()) else {
        let messages: Vec<String> = problems.iter().map(|problem| problem.controller_message()).collect();
        shared.change(|world| world.journal.refused(RequestRefusal::Invalid));
        return Reply::Answer(Answer::bad_request(messages));
    };
    let body_sha256 = received.canonical.lines().last().unwrap_or_default().to_owned();
    let fate = shared.change(|world| world.record_job(requested, body_sha256));
    runs::start(shared);
    settle(shared, fate).await
}

/// Do a program's options have a truthy field `constructor`? The controller throws while it converts such a body.
fn has_constructor(body: &Value) -> bool {
    let field = |program| body.get("judge")?.get(program)?.get("environment")?.get("options")?.get("constructor");
    ["user", "spj", "interactor"].into_iter().filter_map(field).any(|value| match value {
        Value::Null => false,
        Value::Bool(value) => *value,
        Value::Number(number) => number.as_f64() != 0.0,
        Value::String(text) => !text.is_empty(),
        Value::Array(_) | Value::Object(_) => true,
    })
}

async fn settle(shared: &Shared, fate: Fate) -> Reply {
    match fate {
        Fate::Answer(answer) => Reply::Answer(answer),
        Fate::Lose(LoseAnswer::Close) => Reply::Close,
        Fate::Lose(LoseAnswer::Reset) => Reply::Reset,
        Fate::Lose(LoseAnswer::Hang) => Reply::Hang,
        Fate::Lose(LoseAnswer::AnswerAfter(delay)) => {
            tokio::time::sleep(seconds(delay)).await;
            Reply::Answer(Answer::created())
        }
        Fate::AfterFirstCallback(job) => {
            // A job whose callback is never tried must not keep its creator waiting for ever.
            let limit = shared.config.timing.callback_timeout;
            if tokio::time::timeout(limit, job.tried.notified()).await.is_err() {
                log::debug!("no callback of job {} was tried before its 201", job.number);
            }
            Reply::Answer(Answer::created())
        }
    }
}

/// What a valid body asks for.
struct RequestedJob {
    update_url: String,
    finish_url: String,
    source: Option<Arc<str>>,
    task: Task,
}

fn requested(body: &Value) -> Option<RequestedJob> {
    let urls = body.get("callbackUrls")?;
    let url = |child: &str| urls.get(child).and_then(Value::as_str).map(str::to_owned);
    let judge = body.get("judge")?;
    let user = judge.get("user")?;
    let source = user.get("source")?.get("content").and_then(Value::as_text).map(|text| Arc::from(text.to_lossy()));
    let runtime = user.get("limit")?.get("runtime")?;
    let limit = |child: &str| runtime.get(child).and_then(Value::as_number).map(|number| number.as_f64() as u64);
    let test = body.get("test")?;
    let kind = match judge.get("type")?.as_str()? {
        "special" => Kind::Special,
        "interactive" => Kind::Interactive,
        _ => Kind::Normal,
    };
    let task = Task {
        kind,
        cases: test.get("cases")?.as_array().map_or(1, <[Value]>::len),
        fuse: test.get("policy")?.as_str() == Some("fuse"),
        cpu_limit: limit("cpuTime")?,
        memory_limit: limit("memory")?,
        directive: source.as_deref().map(directive::parse).unwrap_or_default(),
    };
    Some(RequestedJob { update_url: url("update")?, finish_url: url("finish")?, source, task })
}

impl World {
    /// Records and queues the job and chooses the response, according to the switches.
    fn record_job(&mut self, requested: RequestedJob, body_sha256: String) -> Fate {
        if self.switches.create_500_not_created.take(&mut self.random).is_some() {
            self.journal.refused(RequestRefusal::Switch);
            return Fate::Answer(Answer::server_error());
        }
        let RequestedJob { update_url, finish_url, source, task } = requested;
        if let Some(status) = task.directive.status {
            self.journal.refused(RequestRefusal::Switch);
            return Fate::Answer(Answer::gateway(StatusAnswer { status, ..StatusAnswer::default() }));
        }
        let faults = self.draw_faults();
        // The journal finds a job by its number, so these count jobs and nothing else.
        let number = self.journal.counters.created;
        let job = Job { number, update_url, finish_url, task, faults, tried: Default::default() };
        let job = Arc::new(job);
        let orphan = self.switches.create_orphan.take(&mut self.random);
        let (answer, fate) = self.fate(&job, orphan);
        if self.journal.is_detailed() {
            self.journal.created(JobRecord {
                number,
                update_url: job.update_url.clone(),
                finish_url: job.finish_url.clone(),
                body_sha256,
                created_at: SystemTime::now(),
                source,
                answer,
                orphan: orphan.is_some(),
                lost: false,
                runs: 0,
                updates_tried: 0,
                finishes_tried: 0,
                finishes_delivered: 0,
            });
        } else {
            self.journal.counters.created += 1;
        }
        self.jobs.insert(number, job.clone());
        if orphan.is_none() {
            self.enqueue(job);
        }
        fate
    }

    fn draw_faults(&mut self) -> JobFaults {
        let Self { switches, random, .. } = self;
        JobFaults {
            lost: switches.job_lost.take(random).is_some(),
            rejudge: switches.job_rejudge.take(random),
            twice_at_once: switches.job_twice_at_once.take(random).is_some(),
            duplicate: switches.cb_dup_finish.take(random),
            late_update: switches.cb_late_update.take(random).is_some(),
            odd_body: switches.cb_odd_body.take(random),
        }
    }

    fn fate(&mut self, job: &Arc<Job>, orphan: Option<OrphanAnswer>) -> (CreateAnswer, Fate) {
        let Self { switches, random, .. } = self;
        let created = Fate::Answer(Answer::created());
        match orphan {
            Some(OrphanAnswer::Created) => return (CreateAnswer::Created, created),
            Some(OrphanAnswer::Reset) => return (CreateAnswer::Nothing, Fate::Lose(LoseAnswer::Reset)),
            None => {}
        }
        if switches.create_500_created.take(random).is_some() {
            return (CreateAnswer::ServerError, Fate::Answer(Answer::server_error()));
        }
        if let Some(how) = switches.create_lose_answer.take(random) {
            let is_late = matches!(how, LoseAnswer::AnswerAfter(_));
            let answer = if is_late { CreateAnswer::Created } else { CreateAnswer::Nothing };
            return (answer, Fate::Lose(how));
        }
        if switches.cb_before_201.take(random).is_some() {
            return (CreateAnswer::Created, Fate::AfterFirstCallback(job.clone()));
        }
        (CreateAnswer::Created, created)
    }
}
