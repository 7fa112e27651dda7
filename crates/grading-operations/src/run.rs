//! What all steps of one grading share.

use std::collections::BTreeSet;

use chrono::{DateTime, Utc};
use judge_relay_grading::download::file_types::Extensions;
use judge_relay_grading::grades::scaling::Scaling;
use judge_relay_operations::common::retry::again;
use judge_relay_operations::delivery::submissions::from_file::{self, Template};
use judge_relay_operations::reports::results::ResultFilter;
use judge_relay_operations::{Outcome, Session};
use judge_relay_store::db::clock;
use judge_relay_store::problems::{self, Version};
use judge_relay_store::upkeep::erasure::recent::{self, Erasures};

use super::limits::PlanningTime;
use super::options::{Observer, Options, Progress};
use super::store::gradings;
use super::stored::GradingKey;

pub(super) struct Run<'a> {
    pub session: Session<'a>,
    pub options: &'a Options,
    /// Selects the problem's results in the contest or course.
    pub filter: ResultFilter,
    pub key: GradingKey,
    /// What the stored grading remembers.
    pub scaling: Option<Scaling>,
    pub extensions: Extensions,
    pub time: PlanningTime,
    /// By the database's clock.
    began_at: DateTime<Utc>,
    observer: Observer<'a>,
}

impl<'a> Run<'a> {
    pub async fn begin(session: Session<'a>, options: &'a Options, observer: Observer<'a>) -> Outcome<Run<'a>> {
        let Template { problem, course, contest, .. } = &options.template;
        let key = GradingKey { problem_id: problem.clone(), course_id: course.clone(), contest_id: contest.clone() };
        Ok(Run {
            session,
            options,
            filter: options.template.result_filter(),
            scaling: again(async || gradings::scaling(session.pool, session.tenant, &key).await).await?,
            key,
            extensions: again(async || from_file::extensions(session.pool).await).await?,
            time: PlanningTime(options.limits.planning_time.into()),
            began_at: again(async || clock::now(session.pool).await).await?,
            observer,
        })
    }

    /// `None` if the problem does not exist.
    pub async fn current_version(&self) -> Outcome<Option<Version>> {
        let Session { pool, tenant, .. } = self.session;
        let problem = &self.options.template.problem;
        Ok(again(async || problems::numbered(&mut *pool.get().await?, tenant, problem, None).await).await?)
    }

    /// Those of the users whom an administrator has erased, or begun to erase, during this grading.
    pub async fn erased(&self, users: &[&str]) -> Outcome<BTreeSet<String>> {
        let erasures = Erasures {
            tenant: self.session.tenant,
            contest_id: self.options.template.contest.as_deref(),
            course_id: self.options.template.course.as_deref(),
            since: self.began_at,
        };
        let erased = again(async || recent::erased_users(self.session.pool, erasures, users).await).await?;
        Ok(erased.into_iter().collect())
    }

    pub async fn is_erased(&self, user: &str) -> Outcome<bool> {
        Ok(!self.erased(&[user]).await?.is_empty())
    }

    pub fn report(&self, progress: Progress<'_>) {
        (self.observer)(progress);
    }

    /// Asks the teacher to check a user's hand-in.
    pub fn ask_to_check(&self, user: &str, why: &str) {
        self.report(Progress::Warning(format!("check {user}: {why}")));
    }
}
