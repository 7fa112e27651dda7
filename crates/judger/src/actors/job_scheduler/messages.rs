//! The messages of JobScheduler, and what it does for each.

use std::sync::Arc;

use actix::fut::wrap_future;
use actix::{Context, Handler, Message, MessageResult, ResponseActFuture};
use futures_util::future::join_all;
use judge_relay_protocol::judger_status::{JudgerStatus, SandboxStatus};

use super::member::Member;
use super::{JobScheduler, Queued};
use crate::actors::sandbox_monitor::Sandboxes;
use crate::job::{CallbackUrls, Job};
use crate::judging::Runner;
use crate::languages::Language;
use crate::sandbox::SandboxError;

/// The most jobs that the judger holds, with those whose result is undelivered.
const JOBS_MAX: usize = 10_000;

#[derive(Message)]
#[rtype("Result<(), Refusal>")]
pub struct Submit {
    pub job: Job,
    pub urls: CallbackUrls,
    /// The results that CallbackSender holds.
    pub undelivered: usize,
}

pub enum Refusal {
    /// The judger is draining or full.
    NotNow,
    /// No sandbox can judge the request, for this reason.
    Language(String),
}

impl Handler<Submit> for JobScheduler {
    type Result = Result<(), Refusal>;

    fn handle(&mut self, Submit { job, urls, undelivered }: Submit, ctx: &mut Context<Self>) -> Self::Result {
        if self.is_draining || self.queue.len() + self.running.len() + undelivered >= JOBS_MAX {
            return Err(Refusal::NotNow);
        }
        if let Some(reason) = self.refusal(&job) {
            return Err(Refusal::Language(reason));
        }
        self.accepted += 1;
        self.queue.insert(self.accepted, Queued { job: Arc::new(job), urls, failures: 0 });
        self.dispatch(ctx);
        Ok(())
    }
}

/// All sandboxes that there are now.
#[derive(Message)]
#[rtype("()")]
pub struct Found {
    pub sandboxes: Sandboxes,
    /// Hosts that have never had an address.
    pub unresolved: Vec<String>,
}

impl Handler<Found> for JobScheduler {
    type Result = ();

    fn handle(&mut self, Found { sandboxes, unresolved }: Found, ctx: &mut Context<Self>) {
        for name in self.members.keys().filter(|name| !sandboxes.contains_key(*name)).cloned().collect::<Vec<_>>() {
            log::info!("sandbox {name} is no longer among the addresses of its host");
            self.members.remove(&name);
            self.take_back(&name, ctx);
        }
        let cache_bytes = self.settings.options.sandbox_cache_bytes;
        for (name, sandbox) in sandboxes {
            self.members.entry(name.clone()).or_insert_with(|| Member::new(name, Runner::new(sandbox, cache_bytes)));
        }
        for host in unresolved.iter().filter(|host| !self.unresolved.contains(host)) {
            log::warn!("sandbox {host}: {UNRESOLVED}");
        }
        self.unresolved = unresolved;
        self.finish_hopeless(ctx);
        self.dispatch(ctx);
    }
}

const UNRESOLVED: &str = "the host name has no address; check --sandbox";

/// The result of a check. The answer lists the languages whose self-test is due.
#[derive(Message)]
#[rtype("Vec<Arc<Language>>")]
pub struct Checked {
    pub sandbox: String,
    pub fault: Option<SandboxError>,
}

impl Handler<Checked> for JobScheduler {
    type Result = Vec<Arc<Language>>;

    fn handle(&mut self, Checked { sandbox, fault }: Checked, ctx: &mut Context<Self>) -> Self::Result {
        let Some(member) = self.members.get_mut(&sandbox) else { return Vec::new() };
        let Some(fault) = fault else {
            return self.settings.languages.all().iter().filter(|one| member.is_due(&one.name)).cloned().collect();
        };
        member.fail(fault.to_string());
        self.take_back(&sandbox, ctx);
        self.dispatch(ctx);
        Vec::new()
    }
}

/// The result of a self-test.
#[derive(Message)]
#[rtype("()")]
pub struct Tested {
    pub sandbox: String,
    pub language: Arc<Language>,
    pub result: Result<(), String>,
}

impl Handler<Tested> for JobScheduler {
    type Result = ();

    fn handle(&mut self, Tested { sandbox, language, result }: Tested, ctx: &mut Context<Self>) {
        if let Some(member) = self.members.get_mut(&sandbox) {
            member.record(&language.name, result);
        }
        self.finish_hopeless(ctx);
        self.dispatch(ctx);
    }
}

/// Asks for the queue and the sandboxes.
#[derive(Message)]
#[rtype(JudgerStatus)]
pub struct GetStatus;

impl Handler<GetStatus> for JobScheduler {
    type Result = MessageResult<GetStatus>;

    fn handle(&mut self, _: GetStatus, _: &mut Context<Self>) -> Self::Result {
        let members = self.members.values().map(|member| member.status(self.settings.slots, self.load(member)));
        let unresolved = self.unresolved.iter().map(|host| SandboxStatus {
            name: host.clone(),
            fault: Some(UNRESOLVED.to_owned()),
            ..SandboxStatus::default()
        });
        MessageResult(JudgerStatus {
            draining: self.is_draining,
            queued: self.queue.len(),
            running: self.running.len(),
            sandboxes: members.chain(unresolved).collect(),
            ..JudgerStatus::default()
        })
    }
}

/// From now on, no job is accepted or started.
#[derive(Message)]
#[rtype("()")]
pub struct Drain;

impl Handler<Drain> for JobScheduler {
    type Result = ();

    fn handle(&mut self, _: Drain, _: &mut Context<Self>) {
        self.is_draining = true;
    }
}

/// Ends the running jobs, and deletes the judger's files in the sandboxes.
#[derive(Message)]
#[rtype("()")]
pub struct Close;

impl Handler<Close> for JobScheduler {
    type Result = ResponseActFuture<Self, ()>;

    fn handle(&mut self, _: Close, ctx: &mut Context<Self>) -> Self::Result {
        self.is_draining = true;
        let members = std::mem::take(&mut self.members);
        members.keys().for_each(|name| self.take_back(name, ctx));
        Box::pin(wrap_future(async move {
            let close = async |member: &Member| {
                member.runner.forget_files();
                member.runner.sandbox.check().await
            };
            join_all(members.values().map(close)).await;
        }))
    }
}
