//! SharedReader: reads the submissions that many requests ask for with one statement.
//!
//! Boundary: none; repeating its work is harmless.
//! Takes: requests for a submission, its live status or PostgreSQL's time, from each party in turn.
//! Leaves: an answer for each caller, and nothing in PostgreSQL.
//! If it dies here: the requests of its statements get 503, and it starts again with the same queues.
//! Poison: a read that panics is divided, until only the requests for one key fail.
//!
//! Intake does the shared reads of tokens, lanes and languages, because no submission is accepted without them.

use std::sync::Arc;
use std::time::Duration;

use chrono::{DateTime, Utc};
use judge_relay_operations::delivery::languages::LanguageNames;
use judge_relay_store::db::clock;
use judge_relay_store::delivery::lanes;
use judge_relay_store::delivery::live_status::{self, LiveStatus};
use judge_relay_store::operator::tokens::{self, Token};
use judge_relay_store::reports::journey::{self, EncodedJourney, Journey, JourneyKey};
use judge_relay_store::{Pool, StoreResult};
use judge_relay_supervision::{Escalation, Policy};
use uuid::Uuid;

use super::actor::ActorLoops;
use super::lookup::{Batches, Lookup};
use super::recent::Recent;
use crate::limits::party;
use crate::limits::read_queue::WAIT_LIMIT;
use crate::pools::ApiPools;
use crate::within;

const NAME: &str = "SharedReader";
/// For rows that are found by an index, and are small.
const SMALL_ROWS: Batches = Batches { at_once: 1, callers: 1_024 };
/// A journey reads many tables, and can have some hundred KiB.
const JOURNEYS_PER_STATEMENT: usize = 32;

/// Whether a read begins or ends a wait.
#[derive(Clone, Copy)]
pub(crate) enum ReadFor {
    Request,
    /// Thousands of waits can begin or end together. So they may queue for longer, and apart from other reads.
    Wait,
}

/// Whether a token was valid when this replica last looked it up.
#[derive(Clone, Copy)]
pub(crate) enum TokenHistory {
    /// It does not queue behind made-up tokens.
    WasValid,
    Unknown,
}

pub(crate) struct SharedReads {
    limit: Duration,
    tokens: Lookup<[u8; 32], Option<Token>>,
    lanes: Recent<Arc<[String]>>,
    languages: Recent<Arc<LanguageNames>>,
    clock: Lookup<(), DateTime<Utc>>,
    statuses: Lookup<Uuid, Option<(String, LiveStatus)>>,
    journeys: Lookup<JourneyKey, Option<EncodedJourney>>,
}

impl SharedReads {
    /// The actor, still without loops. A replica takes submissions and verdicts without it.
    pub(crate) fn actor() -> ActorLoops {
        ActorLoops::new(Policy::new(NAME, Escalation::BackOffToAMinute))
    }

    /// `limit` bounds the wait in a queue, and then each statement.
    pub(crate) fn new(
        pools: &ApiPools,
        limit: Duration,
        intake: &mut ActorLoops,
        reader: &mut ActorLoops,
    ) -> SharedReads {
        let pool = pools.lookups.clone();
        let tokens = async move |hashes: &[[u8; 32]]| find_tokens(&pool, hashes, limit).await;

        let pool = pools.lookups.clone();
        let lanes =
            async move || Ok(within(limit, lanes::list(&pool)).await?.into_iter().map(|lane| lane.name).collect());

        let pool = pools.lookups.clone();
        let languages = async move || within(limit, LanguageNames::read(&pool)).await.map(Arc::new);

        let pool = pools.verdicts.clone();
        let clock = async move |_: &[()]| Ok(vec![within(limit, clock::now(&pool)).await?]);

        let pool = pools.verdicts.clone();
        let statuses = async move |ids: &[Uuid]| {
            let mut found = within(limit, live_status::read_all(&pool, ids)).await?;
            Ok(ids.iter().map(|id| found.remove(id)).collect())
        };

        let pool = pools.verdicts.clone();
        let journey_batches = Batches { at_once: pool.size(), callers: JOURNEYS_PER_STATEMENT };
        let journeys = async move |keys: &[JourneyKey]| within(limit, journey::journeys(&pool, keys)).await;

        SharedReads {
            limit,
            tokens: Lookup::new(intake, SMALL_ROWS, tokens),
            lanes: Recent::new(intake, lanes),
            languages: Recent::new(intake, languages),
            clock: Lookup::new(reader, SMALL_ROWS, clock),
            statuses: Lookup::new(reader, SMALL_ROWS, statuses),
            journeys: Lookup::new(reader, journey_batches, journeys),
        }
    }

    /// The valid token with this hash.
    pub(crate) async fn token(&self, hash: [u8; 32], history: TokenHistory) -> StoreResult<Option<Token>> {
        let party = match history {
            TokenHistory::WasValid => "valid",
            TokenHistory::Unknown => "unknown",
        };
        self.tokens.get(party, hash, self.limit).await
    }

    pub(crate) async fn lanes(&self) -> StoreResult<Arc<[String]>> {
        self.lanes.get(&party::current(), self.limit).await
    }

    pub(crate) async fn languages(&self) -> StoreResult<Arc<LanguageNames>> {
        self.languages.get(&party::current(), self.limit).await
    }

    /// PostgreSQL's time.
    pub(crate) async fn now(&self, purpose: ReadFor) -> StoreResult<DateTime<Utc>> {
        let (party, limit) = self.queueing(purpose);
        self.clock.get(&party, (), limit).await
    }

    /// The tenant and the status of a submission or run.
    pub(crate) async fn status(&self, id: Uuid, purpose: ReadFor) -> StoreResult<Option<(String, LiveStatus)>> {
        let (party, limit) = self.queueing(purpose);
        self.statuses.get(&party, id, limit).await
    }

    pub(crate) async fn journey(&self, key: JourneyKey, purpose: ReadFor) -> StoreResult<Option<Journey>> {
        let (party, limit) = self.queueing(purpose);
        self.journeys.get(&party, key, limit).await?.map(|journey| journey.decode()).transpose()
    }

    /// The party of a read, and how long it may queue.
    fn queueing(&self, purpose: ReadFor) -> (Arc<str>, Duration) {
        match purpose {
            ReadFor::Request => (party::current(), self.limit),
            ReadFor::Wait => (format!("waits of {}", party::current()).into(), self.limit.max(WAIT_LIMIT)),
        }
    }
}

async fn find_tokens(pool: &Pool, hashes: &[[u8; 32]], limit: Duration) -> StoreResult<Vec<Option<Token>>> {
    let mut found = within(limit, tokens::find(pool, hashes)).await?;
    let used: Vec<Vec<u8>> =
        found.iter().filter(|(_, token)| token.should_note_use).map(|(hash, _)| hash.clone()).collect();
    // The callers wait for this write, and so do those in the queue. So it gets less time.
    if !used.is_empty()
        && let Err(error) = within(limit / 2, tokens::note_use(pool, &used)).await
    {
        log::debug!("cannot record the last use of tokens: {error}");
    }
    Ok(hashes.iter().map(|hash| found.remove(&hash[..]).filter(|token| !token.has_expired())).collect())
}
