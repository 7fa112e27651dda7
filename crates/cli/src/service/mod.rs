//! The service as a command calls it: with a token, and with patience while a replica restarts.

pub mod address;
mod failure;
pub(crate) mod pages;

use std::cell::Cell;
use std::fs::File;
use std::io::{Seek, Write};
use std::time::Duration;

use http_body_util::BodyExt;
use hyper::Response;
use hyper::body::Incoming;
use hyper::header::CONTENT_TYPE;
use judge_relay_config::URL_VARIABLE;
use judge_relay_http_client::{ExchangeError, read_whole, root_cause};
use judge_relay_operations::common::api_client::{Answer, ApiClient, Method, Request, is_loopback};
use judge_relay_operations::common::retry::OUTAGE_MAX;
use judge_relay_operations::operator::caller::CallerReport;
use judge_relay_operations::operator::tokens::Role;
use judge_relay_operations::{OperationError, Outcome};
use serde::de::DeserializeOwned;
use tokio::time::{Instant, sleep, timeout};

use self::address::Address;
use self::failure::{Failure, version_problem};

/// How long the first request may take, so that a wrong URL fails quickly. It's also tried again for this long.
const FIRST_LIMIT: Duration = Duration::from_secs(10);
const FIRST_OUTAGE_MAX: Duration = Duration::from_secs(2);
/// How long a read or a pause in a response's body may take.
const READ_LIMIT: Duration = Duration::from_secs(90);
/// How long an action or an export may take. The service allows an upload an hour to arrive, and an hour for its trial.
const WORK_LIMIT: Duration = Duration::from_hours(2);
pub(crate) const PAUSE: Duration = Duration::from_millis(500);
const DOWNLOAD_RESTARTS_MAX: u32 = 2;
const ANSWER_BYTES_MAX: usize = 1 << 30;
const ERROR_BYTES_MAX: usize = 8 << 20;

pub(crate) struct Service {
    client: ApiClient,
    /// For messages: the URL, and the proxy if there is one.
    place: String,
    /// The value of `--tenant`.
    asked_tenant: Option<String>,
    /// `None` until the service has answered.
    caller: Option<CallerReport>,
}

impl Service {
    /// Checks that the address leads to a service of this version, and that the token reaches the tenant.
    pub(crate) async fn connect(Address { url, token }: Address, asked_tenant: Option<String>) -> Outcome<Service> {
        let client = ApiClient::remote(url.as_str(), &token, None)
            .map_err(|error| OperationError::Service(format!("{error:#}")))?;
        if url.scheme() == "http" && !is_loopback(&url) {
            err!("judge-relay: warning: {URL_VARIABLE} uses plain HTTP, so others can read your token; use https");
        }
        let proxy = client.proxy().map(|proxy| format!(" (through the proxy {})", proxy.url())).unwrap_or_default();
        let place = format!("{}{proxy}", client.url(0, ""));
        let mut service = Service { client, place, asked_tenant, caller: None };
        let caller: CallerReport = service.json(Request::get("/v1/caller")).await?;
        if let Some(problem) = version_problem(&caller.version) {
            return Err(service.failed(&problem));
        }
        service.caller = Some(caller);
        Ok(service)
    }

    pub(crate) fn tenant(&self) -> &str {
        self.caller.as_ref().map_or("", |caller| &caller.tenant)
    }

    /// Whether the token may see the operators' lists.
    pub(crate) fn may_inspect(&self) -> bool {
        self.caller.as_ref().is_some_and(|caller| caller.role != Role::Client.as_str())
    }

    pub(crate) fn upload_bytes(&self) -> u64 {
        self.caller.as_ref().map_or(0, |caller| caller.upload_bytes)
    }

    /// The body of a successful response.
    pub(crate) async fn json<T: DeserializeOwned>(&self, request: Request) -> Outcome<T> {
        self.parse(&self.answer(request).await?)
    }

    pub(crate) fn parse<T: DeserializeOwned>(&self, answer: &Answer) -> Outcome<T> {
        // serde's own message may quote a stranger's response.
        serde_json::from_slice(&answer.body).map_err(|error| {
            self.failed(&format!(
                "the response isn't what this version of judge-relay expects (line {}, column {}). Check {URL_VARIABLE}.",
                error.line(),
                error.column()
            ))
        })
    }

    /// A successful response.
    pub(crate) async fn answer(&self, request: Request) -> Outcome<Answer> {
        let limit = if request.method() == Method::GET { READ_LIMIT } else { WORK_LIMIT };
        self.exchange(request, limit, async |response| Ok(Answer::read(response, ANSWER_BYTES_MAX, limit).await?)).await
    }

    /// Receives a successful response into a temporary file, so that a repeated request leaves nothing twice.
    pub(crate) async fn download(&self, request: Request) -> Outcome<File> {
        let tries = Cell::new(0);
        // A replica whose export fails halfway can only close the connection, and would do so every time.
        let receive = async |response| match (receive_file(response).await, tries.replace(tries.get() + 1)) {
            (Err(Failure::Passing(why)), DOWNLOAD_RESTARTS_MAX..) => {
                Err(Failure::Lasting(format!("{why} The download keeps breaking off. The service's log may say why.")))
            }
            (received, _) => received,
        };
        self.exchange(request, WORK_LIMIT, receive).await
    }

    async fn exchange<T>(
        &self,
        request: Request,
        limit: Duration,
        receive: impl AsyncFn(Response<Incoming>) -> Result<T, Failure>,
    ) -> Outcome<T> {
        let request = request.query_if("tenant", self.asked_tenant.as_ref());
        let (limit, outage_max) =
            if self.caller.is_some() { (limit, OUTAGE_MAX) } else { (FIRST_LIMIT, FIRST_OUTAGE_MAX) };
        let mut outage = Duration::ZERO;
        loop {
            let sent_at = Instant::now();
            let why = match async { receive(self.open(&request, limit).await?).await }.await {
                Ok(received) => return Ok(received),
                Err(Failure::Refused(error)) => return Err(error),
                Err(Failure::Forbidden(advice)) => return Err(self.forbidden(&advice)),
                Err(Failure::Lasting(why)) => return Err(self.failed(&why)),
                Err(Failure::Passing(why)) if !request.is_repeatable() => {
                    let doubt = "The action may have been carried out, so check that before you repeat the command.";
                    return Err(self.failed(&format!("{why} {doubt}")));
                }
                Err(Failure::Unsent(why) | Failure::Passing(why)) => why,
            };
            // A long transfer that breaks off was no outage until then.
            outage += sent_at.elapsed().min(FIRST_LIMIT) + PAUSE;
            if outage > outage_max {
                return Err(self.failed(&why));
            }
            sleep(PAUSE).await;
        }
    }

    async fn open(&self, request: &Request, limit: Duration) -> Result<Response<Incoming>, Failure> {
        let response = self.client.open(request, limit).await?;
        let is_page =
            response.headers().get(CONTENT_TYPE).is_some_and(|kind| kind.as_bytes().starts_with(b"text/html"));
        if response.status().is_success() && !is_page {
            return Ok(response);
        }
        let (head, body) = response.into_parts();
        Err(Failure::of_response(&head, &read_whole(body, ERROR_BYTES_MAX, FIRST_LIMIT).await.unwrap_or_default()))
    }

    fn forbidden(&self, advice: &str) -> OperationError {
        OperationError::Service(match (&self.caller, &self.asked_tenant) {
            (Some(CallerReport { name, role, .. }), _) => {
                format!("the token {name:?}, whose role is {role}, doesn't have the right to do this. {advice}")
            }
            (None, Some(tenant)) => {
                format!("the token doesn't belong to the tenant {tenant:?}. Leave out --tenant, or use another token.")
            }
            (None, None) => advice.to_owned(),
        })
    }

    fn failed(&self, why: &str) -> OperationError {
        OperationError::Service(format!("{}: {why}", self.place))
    }
}

async fn receive_file(response: Response<Incoming>) -> Result<File, Failure> {
    let unwritable = |error| Failure::Lasting(format!("can't write a temporary file: {error}. Check TMPDIR."));
    let mut body = response.into_body();
    let mut file = tempfile::tempfile().map_err(unwritable)?;
    while let Some(frame) = timeout(READ_LIMIT, body.frame()).await.map_err(|_| ExchangeError::TimedOut(READ_LIMIT))? {
        let frame = frame.map_err(|error| ExchangeError::Broken(root_cause(&error).to_string()))?;
        file.write_all(&frame.into_data().unwrap_or_default()).map_err(unwritable)?;
    }
    file.rewind().map_err(unwritable)?;
    Ok(file)
}
